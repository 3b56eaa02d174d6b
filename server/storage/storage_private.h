/* storage_private: defines struct storage, which all files of this folder share, from the parts in the other headers.
 * docs/internals/storage-format.md describes the bytes on disk. */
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

struct storage_look {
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
    unsigned pending; /* writes and work in flight */

    bool known; /* there is an identity */
    struct storage_identity identity;
    struct buffer identity_bytes; /* the memory of its slices */
    struct storage_owner owner;
    uint64_t run;

    struct storage_slot vote, highest, newest;

    /* log */
    struct storage_begin begin; /* of the newest snapshot, or of the directory */
    struct storage_segment *segments;
    size_t n_segments, segments_capacity;
    size_t current;                     /* the segment for the next record, if it fits */
    uint64_t offset;                    /* of the next record, in that segment */
    uint64_t sequence;                  /* of the next record */
    uint64_t chain;                     /* of the next record */
    uint64_t acked;                     /* all records up to this sequence are durable */
    uint64_t written_index;             /* the index after the last entry that is in a record */
    uint64_t next_index;                /* the index after the last entry, including queued ones */
    bool restart;                       /* the next record with entries voids what the log holds */
    bool blocked;                       /* the next record, or an install, waits for a segment */
    uint64_t starved_ns;                /* since when a full disk has blocked the log; 0: it hasn't */
    enum storage_record_kind last_kind; /* of the last record; CLOSED when there is none */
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

    /* found at start */
    bool torn; /* the log ends in a torn record, whose bytes are still on disk */
    struct arena loaded_arena;
    struct storage_entry *loaded;
    size_t n_loaded, loaded_capacity;
    uint64_t loaded_first;

    /* snapshots */
    struct storage_snapshot_file *snapshots;              /* the newest first; NULL: none */
    _Atomic(struct storage_snapshot_writer *) writers[2]; /* taking, receiving; set and cleared on the pool, too */
    struct storage_snapshot_reader *readers;
    struct storage_publishing publishing;
    struct storage_sweep sweep;

    struct storage_look look;

    struct post close_post;
    bool close_started;
    bool orderly;
    void (*closed)(void *arg);
    void *closed_arg;
};

/* ---- life ---- storage.c */
/* Calls `fatal`, unless it was already called, and marks the storage as dead. */
void storage_fail(struct storage *storage, const struct storage_failure *failure);
/* The disk space to keep free for a snapshot, in addition to the next segment. */
uint64_t storage_reserve_bytes(const struct storage *storage);
void storage_note(struct storage *storage, const char *format, ...) PRINTF_LIKE(2, 3);
/* Counts a write or a task as completed. Call it last, because it frees the storage if a close was waiting for that. */
void storage_settle(struct storage *storage);

/* ---- identity ---- identity.c */
/* NOT_FOUND when there is none. */
enum error storage_identity_read(struct storage *storage, struct error_text *text) MUST_CHECK;

/* ---- start ---- replay.c, load.c */
/* Reads the log from storage.begin to storage.highest; sets segments, current, offset, sequence, chain and entries, and
 * fits it to the newest snapshot. Changes nothing on the disk. */
enum error storage_replay(struct storage *storage, struct error_text *text) MUST_CHECK;
/* CORRUPT when segment `number`, which is above the highest, holds a record. */
enum error storage_replay_check_unused(struct storage *storage, uint64_t number, struct error_text *text) MUST_CHECK;
enum error storage_load(struct storage *storage, struct error_text *text) MUST_CHECK;

#endif
