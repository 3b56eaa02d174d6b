/* storage_private: defines struct storage, which all files of this folder share, from the parts in the other headers.
 * docs/internals/storage-format.md describes the bytes on disk.
 *
 * A *torn* record is one whose write a crash interrupted. */
#ifndef BATON_STORAGE_STORAGE_PRIVATE_H
#define BATON_STORAGE_STORAGE_PRIVATE_H

#include <inttypes.h>
#include <stdatomic.h>

#include "base/checksum.h"
#include "base/limits.h"
#include "storage/dual_copy.h"
#include "storage/file.h"
#include "storage/latency.h"
#include "storage/publish.h"
#include "storage/record.h"
#include "storage/segment.h"
#include "storage/snapshot.h"
#include "storage/span.h"
#include "storage/storage.h"
#include "storage/wal.h"

struct storage_space_check {
    struct work work;
    bool running;
    uint64_t at_ns;
    uint64_t free_bytes;
    uint64_t total_bytes;
    uint64_t found_free;
    uint64_t found_total;
    struct storage_failure failure;
};

struct storage {
    struct storage_options options;
    const struct disk *disk;
    const struct loop *loop;
    bool dead;        /* `fatal` was called, and no further callback runs */
    bool closing;     /* storage_close was called */
    unsigned pending; /* the number of disk writes and thread pool tasks in flight */

    bool known; /* `identity` has been read or stored */
    struct storage_identity identity;
    struct buffer identity_bytes; /* the memory that the slices of `identity` point into */
    struct storage_owner owner;
    uint64_t run;

    struct storage_slot vote, highest, newest;

    /* log */
    struct storage_begin begin; /* where the log begins: from the newest snapshot, else at segment 1 */
    struct storage_segment *segments;
    size_t n_segments, segments_capacity;
    size_t current;                     /* index in `segments` of the segment that is being written */
    uint64_t offset;                    /* the offset of the next record in that segment */
    uint64_t sequence;                  /* the sequence number of the next record */
    uint64_t chain;                     /* the chain checksum of the next record */
    uint64_t acked;                     /* all records up to this sequence are durable */
    uint64_t written_index;             /* the index after the last entry that is in a record */
    uint64_t next_index;                /* the index after the last entry, including queued ones */
    bool restart;                       /* the next record with entries discards all earlier entries */
    bool blocked;                       /* the next record waits for a new segment */
    uint64_t starved_ns;                /* when a full disk began to block the log; 0: not blocked */
    enum storage_record_kind last_kind; /* the kind of the last record; CLOSED if there is none */
    struct storage_log_write writes[LIMIT_LOG_WRITES];
    size_t next_write;
    struct storage_queue queue; /* appends to write; the head's first `taken` entries are already in a record */
    size_t taken;
    struct storage_queue held; /* appends that wait for the install of a snapshot */
    struct post flush;
    struct timer *marker;
    struct timer *space; /* retries making the next segment on a full disk */
    uint64_t spares[LIMIT_SPARE_SEGMENTS];
    size_t n_spares;
    struct storage_prepare prepare;
    struct storage_spans spans;
    uint64_t n_writes;
    struct histogram write_durations;
    struct latency latency;

    /* state loaded at startup */
    bool torn; /* the log ends in a torn record, whose bytes are still on disk */
    struct arena loaded_arena;
    struct storage_entry *loaded;
    size_t n_loaded, loaded_capacity;
    uint64_t loaded_first;

    /* snapshots */
    struct storage_snapshot_file *snapshots; /* a list, newest first; NULL: none */
    /* writers[0] writes this node's own snapshot, and writers[1] one from the leader. They are atomic because the
     * thread pool sets and clears them too. */
    _Atomic(struct storage_snapshot_writer *) writers[2];
    struct storage_snapshot_reader *readers;
    struct storage_publishing publishing;
    struct storage_sweep sweep;

    struct storage_space_check space_check;

    struct post close_post;
    bool close_started;
    bool orderly;
    void (*closed)(void *arg);
    void *closed_arg;
};

/* ---- shared helpers ---- storage.c */
/* Calls `fatal`, unless it was already called, and marks the storage as dead. */
void storage_fail(struct storage *storage, const struct storage_failure *failure);
/* The disk space to keep free for a snapshot, in addition to the next segment. */
uint64_t storage_reserve_bytes(const struct storage *storage);
void storage_note(struct storage *storage, const char *format, ...) PRINTF_LIKE(2, 3);
/* Marks one of the `pending` writes or tasks as completed. Call it last in a completion callback, because it frees the
 * storage if storage_close was waiting for this completion. */
void storage_settle(struct storage *storage);

/* ---- identity ---- identity.c */
/* Reads the identity file into storage->identity and storage->owner. Returns ERROR_NOT_FOUND if there is none. */
enum error storage_identity_read(struct storage *storage, struct error_text *text) MUST_CHECK;

/* ---- startup ---- replay.c, load.c */
/* Reads the log from storage->begin to the highest segment, and checks that it continues the newest snapshot. Sets the
 * loaded entries, the list of segments and the write position (`current`, `offset`, `sequence` and `chain`). Changes
 * nothing on disk. */
enum error storage_replay(struct storage *storage, struct error_text *text) MUST_CHECK;
/* Checks a segment file whose `number` is above the one recorded in log/highest. A segment is used only after its
 * number is recorded there, so this returns ERROR_CORRUPT if the file holds a record. */
enum error storage_replay_check_unused(struct storage *storage, uint64_t number, struct error_text *text) MUST_CHECK;
enum error storage_load(struct storage *storage, struct error_text *text) MUST_CHECK;

#endif
