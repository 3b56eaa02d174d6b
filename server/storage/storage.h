/* storage: everything that a node keeps on disk: the Raft log (a write-ahead log, or WAL), the current term and vote,
 * the newest snapshot, and the node's identity. It owns the files of the data directory, and reaches them through
 * disk.h. It treats entries and snapshots as opaque bytes, and knows nothing of locks or the network.
 *
 * batond calls storage_open at startup, which reads and verifies the directory. The replica then takes what was loaded,
 * and calls storage_append for every new log entry. The subcommands in server/tools use storage without a running node.
 *
 * docs/internals/storage.md ("Rules") lists the guarantees. In short: an append is acknowledged only when it is
 * durable, an acknowledged block is never overwritten while it is needed, a write torn by a crash is distinguished from
 * corruption, missing files are detected, and a failed write to the log ends the process.
 *
 * Functions run on the event loop's thread, unless their comment says that they run on the pool (the loop's thread
 * pool).
 *
 * The WAL consists of fixed-size files, the *segments*. A record is one disk write to a segment, and holds any number
 * of entries. A *marker* is a record without entries. A snapshot is written and read in pieces, the *chunks*. */
#ifndef BATON_STORAGE_STORAGE_H
#define BATON_STORAGE_STORAGE_H

#include <stddef.h>
#include <stdint.h>

#include "base/check.h"
#include "base/error.h"
#include "base/histogram.h"
#include "base/loop.h"
#include "base/slice.h"
#include "storage/disk.h"

#define STORAGE_FORMAT 1u /* the version of the on-disk format, written into each file's header */

struct storage;

struct storage_entry {
    uint64_t term;
    uint8_t type; /* enum raft_entry_type */
    struct slice data;
};

/* This node's identity. The name and incarnation are stored first, and the rest when the node bootstraps or joins. By
 * the incarnation, other members notice that a node has lost its data. */
struct storage_identity {
    char name[257];
    uint8_t incarnation[16];
    uint8_t cluster_id[16]; /* zero until initialised */
    uint64_t node_id;       /* libraft's id; 0 until initialised */
    bool initialised;
    bool removed;          /* this node was removed from the cluster, and must not take part again */
    bool second_cluster;   /* this node founded a cluster while another had it as a member, and must not start again */
    struct slice spec;     /* the member list of the node's first start, in canonical form */
    struct slice founders; /* opaque to storage: the initial members' names and incarnations; may be empty */
};

struct storage_options {
    const struct disk *disk;
    const struct loop *loop;
    uint64_t segment_bytes; /* LIMIT_SEGMENT_BYTES, or less in tests; a multiple of the block size */
    /* The disk space to keep free in addition to the next segment and a snapshot as large as the newest one. */
    uint64_t snapshot_reserve_bytes;
    /* Called when a write, sync, rename or unlink fails (docs/internals/storage.md, rule 7), except in a function that
     * returns the error. A disk without room for the next segment is fatal only once the log can't go on (segment.c).
     * batond logs the error and exits with 1. The simulator returns, and storage then calls no other callback. */
    void (*fatal)(void *arg, const char *path, uint64_t offset, const char *what, int os_error);
    /* Called with a message for the log, such as the removal of a torn record. May be NULL. */
    void (*note)(void *arg, const char *sentence);
    void *arg;
    /* Opens the directory read-only and without its lock. A node may be running in it, and its writes in progress can
     * then look like corruption. The caller may use only the functions that read, and frees the storage with
     * storage_crash. `fatal` is never called. */
    bool only_look;
};

/* Reads and verifies the whole directory, synchronously. An empty or missing directory is a fresh one. Repairs begin
 * only after everything is verified.
 *
 * Errors include ERROR_LOCKED, ERROR_CORRUPT, ERROR_FOREIGN, ERROR_VERSION, ERROR_IO and ERROR_NO_SPACE. After an
 * error, nothing was changed unless a repair itself failed, and `text` has a message with the file, and with the offset
 * and advice where they apply. With `only_look`, `*storage` may be non-NULL after an error: it then has what was read
 * up to the error, and the caller must free it. */
enum error storage_open(const struct storage_options *options, struct storage **storage, struct error_text *text)
    MUST_CHECK;

/* Waits for the writes in flight, completes all unacknowledged requests with ERROR_CANCELED, frees the storage, and
 * calls `closed`, which may be NULL. With `orderly`, it first ends the log with a record that marks a clean shutdown,
 * if there is room. No snapshot writer or reader may still be open. */
void storage_close(struct storage *storage, bool orderly, void (*closed)(void *arg), void *arg);
/* Frees the storage and its open snapshot writers and readers at once, without calling back or touching the disk. It is
 * for the simulator's crashes and for `only_look`. Pending appends and publishes aren't accessed, so their owners may
 * already have freed them. */
void storage_crash(struct storage *storage);

/* Returns this node's identity, or NULL if none is stored yet. The result is valid until the identity changes. */
const struct storage_identity *storage_identity(const struct storage *storage);

/* Stores the name, member list and incarnation of a new node, before it contacts any other. Durable on return. */
enum error storage_identity_begin(struct storage *storage, const struct storage_identity *identity,
                                  struct error_text *text) MUST_CHECK;

/* Marks the identity as removed; synchronous, durable on return. */
enum error storage_identity_remove(struct storage *storage, struct error_text *text) MUST_CHECK;

/* Sets `second_cluster` in the identity; synchronous, durable on return. */
enum error storage_identity_mark_second_cluster(struct storage *storage, struct error_text *text) MUST_CHECK;

/* Initializes the directory: writes the log with its `first` entry, then term 1, and last the identity, marked
 * `initialised`. A joining node passes NULL for `first`, and starts with an empty log. Durable on return. After a crash
 * in between, the call can be repeated. */
enum error storage_bootstrap(struct storage *storage, const struct storage_identity *identity,
                             const struct storage_entry *first, struct error_text *text) MUST_CHECK;

/* ---- state loaded at startup ---- */

struct storage_snapshot_info {
    uint64_t index; /* the index of the last entry that it covers; 0: there is no snapshot */
    uint64_t term;
    uint64_t configuration_index;
    struct slice configuration; /* the members, in libraft's encoding; owned by storage until the next snapshot */
    uint64_t size;              /* the total size of the chunks' payloads, in bytes */
    uint64_t chunks;
    uint64_t checksum; /* XXH3-64 over the chunks' XXH3-64s (8 bytes little-endian each), in order */
};

struct storage_loaded {
    uint64_t term;
    uint64_t vote; /* the id of the node voted for in `term`; 0: none */
    struct storage_snapshot_info snapshot;
    /* The index of entries[0], or the next index if there are no entries. It is 1 if there is no snapshot. */
    uint64_t first_index;
    const struct storage_entry *entries; /* owned by storage until storage_loaded_release */
    size_t n_entries;
};
void storage_loaded(const struct storage *storage, struct storage_loaded *loaded);
/* Frees the entries that were read at start, once libraft has its copy. */
void storage_loaded_release(struct storage *storage);

/* The log's segment files, by number. `first` to `last` hold the log, and any after them, up to `highest`, are
 * preallocated. All are zero if the log wasn't read. */
struct storage_extent {
    uint64_t first;
    uint64_t last;
    uint64_t highest;
};
void storage_extent(const struct storage *storage, struct storage_extent *extent);

/* Subdirectories in which restore and recover build a replacement for the data directory: the first while it is being
 * written, the second once it is complete. storage_open refuses a data directory with such an unfinished
 * replacement. */
#define STORAGE_NEW_TMP "new.tmp"
#define STORAGE_NEW     "new"

/* Replaces the contents of the data directory with those of its subdirectory `from`, which is a complete data
 * directory. The old contents move to `keep`, which is NULL if there are none. No storage may be open in either.
 * Durable on return. After a crash in between, storage_open refuses the directory, and repeating this call finishes the
 * replacement. */
enum error storage_replace(const struct disk *disk, const char *from, const char *keep, struct error_text *text)
    MUST_CHECK;

/* ---- term and vote ---- These calls block until both copies on disk are durable. A failure calls `fatal`. */
void storage_set_term(struct storage *storage, uint64_t term); /* a new term clears the vote */
void storage_set_vote(struct storage *storage, uint64_t vote);
/* Stores a new term together with the vote that this node expects to cast in it, which saves an election one
 * synchronous write. Does nothing unless `term` is newer than the stored term. The vote hasn't been sent to any
 * candidate yet, so storage_set_vote may still replace it. */
void storage_foresee_vote(struct storage *storage, uint64_t term, uint64_t vote);

/* ---- log ---- */

/* A request to store entries. The caller keeps it, the array of entries and their payloads alive until `done`. Requests
 * complete in the order of submission: with ERROR_NONE once durable, or with ERROR_CANCELED if the storage is
 * closing. */
struct storage_append {
    void (*done)(struct storage_append *append, enum error error); /* ERROR_NONE or ERROR_CANCELED */
    void *data;
    /* private */
    uint64_t first_index;
    const struct storage_entry *entries;
    size_t n_entries;
    struct storage_append *next;
};

/* Queues entries for the log, starting at `first_index`. If that index already exists, the log is truncated there
 * first. A gap in the indexes fails a CHECK. No entry may exceed storage_entry_limit: one that doesn't fit into a
 * record fails a CHECK when it is written. `done` is never called before this returns. The write starts at
 * storage_flush or at the end of the loop iteration, so that a leader can send the entries to its followers first. */
void storage_append(struct storage *storage, struct storage_append *append, uint64_t first_index,
                    const struct storage_entry *entries, size_t n_entries);
/* Starts writing the queued entries now, unless LIMIT_LOG_WRITES records are in flight or the log must wait for a
 * segment or a snapshot from the leader. It doesn't wait for the disk. */
void storage_flush(struct storage *storage);
size_t storage_entry_limit(const struct storage *storage);  /* LIMIT_ENTRY_BYTES, or less with small segments */
uint64_t storage_next_index(const struct storage *storage); /* the index after the last entry, queued or stored */

/* ---- snapshots ----
 *
 * A snapshot is written to a temporary file on the pool (begin, write, finish), and then published from the loop. Two
 * writers can be open at once: one for this node's own snapshot, and one for a snapshot `received` from the leader. */

struct storage_snapshot_writer;
/* Opens the temporary file, discarding what an earlier attempt left. Runs on the pool or the loop. Returns ERROR_BUSY
 * while a writer of the same kind is open or being published. A writer's I/O errors are returned to the caller instead
 * of calling `fatal`, because nothing depends on the file until it is published. */
enum error storage_snapshot_begin(struct storage *storage, bool received, struct storage_snapshot_writer **writer,
                                  struct error_text *text) MUST_CHECK;
enum error storage_snapshot_write(struct storage_snapshot_writer *writer, struct slice chunk, struct error_text *text)
    MUST_CHECK;
uint64_t storage_snapshot_written(const struct storage_snapshot_writer *writer); /* the number of chunks so far */
/* Reads back and verifies chunk `number` of a snapshot that is being received. Runs on the pool. */
enum error storage_snapshot_reread(struct storage_snapshot_writer *writer, uint64_t number, struct buffer *chunk,
                                   struct error_text *text) MUST_CHECK;
/* Writes the closing record and syncs the file. Fills in the size, chunks and checksum of `info`; the caller sets its
 * other fields. Runs on the pool. */
enum error storage_snapshot_finish(struct storage_snapshot_writer *writer, struct storage_snapshot_info *info,
                                   struct error_text *text) MUST_CHECK;
/* Closes and unlinks the temporary file, and frees the writer. Runs on the pool or the loop. */
void storage_snapshot_discard(struct storage_snapshot_writer *writer);

/* storage_snapshot_publish durably makes a finished snapshot the newest one. It drops the segments that are no longer
 * needed, and the older snapshot once no reader has that open. It takes ownership of the writer. A failure calls
 * `fatal`.
 *
 * With `trailing` > 0, the log keeps at least that many of the entries that the snapshot covers, if it has that many.
 * With 0, the snapshot is one from the leader and replaces the whole log: the next index is info->index + 1 at once,
 * and appends may follow before `done`. Such an install needs no free space, and is allowed only if the log doesn't
 * contain the snapshot's last entry (same index and term). */
struct storage_publish {
    void (*done)(struct storage_publish *publish, enum error error); /* ERROR_NONE or ERROR_CANCELED */
    void *data;
    /* private */
    struct work work;
    void *impl;
};
void storage_snapshot_publish(struct storage *storage, struct storage_publish *publish,
                              struct storage_snapshot_writer *writer, const struct storage_snapshot_info *info,
                              unsigned trailing);

struct storage_trailing {
    unsigned entries;
    uint64_t bytes; /* the size of the entries' WAL records, which is more than the entries take in memory */
};
/* Computes the `trailing` argument of storage_snapshot_publish for a snapshot at `index`: how many of the entries that
 * the snapshot covers can stay in the log without exceeding `most.entries` or `most.bytes`. The result is at least 1,
 * even if that entry's record exceeds `most.bytes`. */
unsigned storage_snapshot_trailing(const struct storage *storage, uint64_t index, struct storage_trailing most);

/* Whether a snapshot with this size and number of chunks fits on the disk, by the last check of free space. */
bool storage_snapshot_fits(const struct storage *storage, const struct storage_snapshot_info *info);
/* Deletes the segment files that are kept for recycling, in the background. */
void storage_release_spares(struct storage *storage);

/* The newest published snapshot; index 0 when there is none. */
void storage_snapshot_newest(const struct storage *storage, struct storage_snapshot_info *info);

struct storage_snapshot_reader;
/* Opens the newest snapshot. Its file stays readable while the reader is open, even if a newer one is published. */
enum error storage_snapshot_open(struct storage *storage, struct storage_snapshot_reader **reader,
                                 struct error_text *text) MUST_CHECK;
void storage_snapshot_reader_info(const struct storage_snapshot_reader *reader, struct storage_snapshot_info *info);
/* Replaces the contents of `chunk` with the payload of chunk `number`, or returns ERROR_CORRUPT. Runs on the pool.
 * Chunks can be read in any order, but sequential reads are fastest. */
enum error storage_snapshot_read(struct storage_snapshot_reader *reader, uint64_t number, struct buffer *chunk,
                                 struct error_text *text) MUST_CHECK;
void storage_snapshot_reader_close(struct storage_snapshot_reader *reader);

/* ---- statistics ---- */
struct storage_figures {
    uint64_t log_bytes_since_snapshot;   /* the size of the WAL records after the newest snapshot */
    uint64_t entry_bytes_since_snapshot; /* the size of the entries' payloads in those records */
    uint64_t free_bytes;                 /* measured at most once a second */
    bool reserve_ok;                     /* the next segment, a snapshot and snapshot_reserve_bytes fit */
    bool space_low;                      /* little space is free: the operator should free some */
    bool segment_ready;                  /* the next segment exists, or can be made by recycling a file */
    uint64_t segment_bytes;              /* the size of a segment */
    /* Dropping the log up to this index frees its oldest segment. UINT64_MAX if that segment is still being written. */
    uint64_t oldest_last_index;
    bool appending;                          /* an append is in flight or queued */
    uint64_t writes;                         /* records written since start */
    const struct histogram *write_durations; /* the time until each record was durable; owned and updated by storage */
    uint64_t slow_write_ms;                  /* a write's duration if the disk counts as slow (latency.h); else 0 */
    const char *log_mode;                    /* "aio" or "pool" */
};
void storage_figures(struct storage *storage, struct storage_figures *figures);

#endif
