/* table: the lock table's layout in memory. Private to core.
 *
 *   index: slots, by schedule id (all; held; with a policy) and by holder
 *                 │ chunks[slot / 64]->schedules[slot % 64]
 *                 ▼
 *               schedule (packed, immutable)
 *                 ▲
 *                 │ likewise by slot
 *   heap: (deadline, slot), the earliest at [0]; forgetting: (time, slot), in order
 *                 ▲
 *                 │ handles[slot / 64][slot % 64]: a slot's position in the heap
 *
 *   groups: (name, slots) by name, their grants by fencing token;   freezes: by scope, and by deadline
 *
 * Every schedule has a slot, a small integer that is unrelated to the `slots` of a policy. The slot locates the
 * schedule's handle, which only the event loop uses, and its packed block, which a snapshot reads too. Look-ups and
 * lists use ordered sets of slots. There is no hash table: it would stall the loop when it grows at a million
 * schedules, would need a keyed hash against chosen collisions, and lists would still need the sets.
 *
 * Each group and each freeze is an immutable block too. A group's counters are kept apart, in struct group_use.
 *
 * Snapshots are copy-on-write. Taking one copies the list of chunks (125 KiB for a million schedules) and the addresses
 * of the other blocks, and increments `epoch`. Another thread may then be reading any chunk or block with an older
 * epoch. So a chunk is copied before its first change, and replaced memory goes to the `doomed` lists instead of
 * free(). When the snapshot is released, that memory moves to the `dead` lists, and each later log entry frees a
 * bounded part of it, so that neither step stalls the loop. Taking a snapshot normally allocates nothing, and chunks
 * are small, because a large allocation makes glibc consolidate all its free small blocks, which has taken 80 ms. */
#ifndef BATON_CORE_STORE_TABLE_H
#define BATON_CORE_STORE_TABLE_H

#include "core/lock_table.h"
#include "core/model/btree.h"
#include "core/model/schedule.h"
#include "core/store/blocks.h"
#include "core/store/fleet_sets.h"
#include "core/store/status_cache.h"

#define TABLE_CHUNK_SLOTS      64u
#define TABLE_NO_SLOT          UINT32_MAX
#define TABLE_NOT_DUE          UINT32_MAX
#define TABLE_SWEEP            256u /* how many dead blocks each log entry frees */
/* How many blocks are freed from the `dead` lists each time that a schedule or a `struct table_block` is put on the
 * `doomed` lists. A schedule's chunk may be doomed along with the schedule, so up to two blocks are doomed for every
 * four that are freed. The memory that the previous snapshot left behind is thus freed before the current snapshot has
 * held back as much, even if the log entries are few and large. */
#define TABLE_SWEEP_PER_DOOMED 4u

/* Times are clamped to these values, so that adding a duration cannot overflow. */
#define TABLE_TIME_MAX_MS (UINT64_MAX / 2)
#define TABLE_WALL_MAX_MS (INT64_MAX / 4)

static inline bool table_wall_is_sound(int64_t wall_ms)
{
    return wall_ms >= -TABLE_WALL_MAX_MS && wall_ms <= TABLE_WALL_MAX_MS;
}

struct table_handle {
    uint32_t slot;
    union {
        uint32_t heap_position; /* TABLE_NOT_DUE if the schedule has no live grant with a deadline */
        uint32_t next_free;     /* while the slot is free: the next free one or TABLE_NO_SLOT */
    };
};

struct table_chunk {
    union {
        uint64_t epoch;
        struct table_chunk *next_dead;
    };
    struct schedule *schedules[TABLE_CHUNK_SLOTS];
};

/* Lists of replaced schedules, chunks and other blocks that have not been freed yet, newest first. The `last_` pointers
 * let the `doomed` lists be joined to the `dead` lists in constant time, and are meaningful only in `doomed`. */
struct table_graveyard {
    struct schedule *schedules;
    struct schedule *last_schedule;
    struct table_chunk *chunks;
    struct table_chunk *last_chunk;
    struct table_block *blocks;
    struct table_block *last_block;
};

/* The copy-on-write snapshot. It is embedded in the table, and reused for each new snapshot. `chunks` has room for at
 * least `n_chunks`. */
struct lock_table_snapshot {
    struct table_image numbers;
    uint64_t n_schedules;
    struct table_chunk **chunks;
    size_t chunks_capacity;
    size_t n_chunks;
    uint32_t next_slot; /* the reader's position, like `next_group` and `next_freeze` */
    struct schedule_draft draft;
    const struct table_group *groups[LIMIT_GROUPS];
    size_t n_groups;
    size_t next_group;
    const struct table_freeze *freezes[LIMIT_FREEZES];
    size_t n_freezes;
    size_t next_freeze;
    struct fleet_snapshot fleet;
};

/* An entry of the deadline heap. `at_and_slot` has a schedule's earliest deadline in its high bits, and the schedule's
 * slot in its low bits; see deadline_heap.c. */
struct heap_entry {
    uint64_t at_and_slot;
    uint64_t token;
};

/* The indexes over the schedules. These sets hold slots, ordered by schedule id:
 * - `by_id`: all schedules.
 * - `live`: those with a live grant, which includes a grant that is being revoked.
 * - `policies` and `timetables`: those with a policy, and those with a timetable.
 * - `triggered`: those with a timetable and an open or running trigger.
 *
 * `due` holds the `due_s` and the slot of each timetable. `holdings` holds the hash of the holder and the slot of each
 * live grant, ordered by hash and then by schedule id. */
struct table_index {
    struct ordered by_id;
    struct ordered live;
    struct ordered policies;
    struct ordered timetables;
    struct ordered triggered;
    struct ordered notifiers; /* slots of the schedules that have ever stored a notifier's state, by id */
    struct ordered due;
    struct ordered holdings;
    uint32_t *recent; /* a cache of `by_id`, indexed by the hash of an id; holds slot + 1, and may be stale */
    /* The seed for hashing holders' names. It is the table's address, so that clients can't choose colliding names. The
     * seed differs between nodes, but affects no result. */
    uint64_t holder_seed;
};

/* Addresses of struct pool_entry, by schedule id, and of their marks; see pools.h. */
struct table_pools {
    struct ordered entries;
    struct ordered marks;
};

/* The event listener, and the number of the current entry's next event. */
struct table_listener {
    void (*event)(void *arg, const struct event *event);
    void *arg;
    uint32_t next_number;
};

/* Copies of texts that an outcome shows but that the table does not store, usually because the command has just deleted
 * the item that the texts belong to. */
struct table_deleted {
    uint8_t id[LIMIT_NAME_BYTES]; /* a schedule id, a group's name or a freeze's scope */
    uint8_t text[LIMIT_REASON_BYTES];
    uint8_t name[LIMIT_NAME_BYTES]; /* the name of a policy's group, or the actor of a freeze or drain */
    struct buffer schedule;         /* a copy of the packed schedule whose timetable was deleted */
};

/* The texts that say what blocks an acquire or a firing. A refusal's outcome points to them, and so does the draft's
 * note until the draft is stored. */
struct table_blocker {
    uint8_t job[LIMIT_NAME_BYTES];
    uint8_t host[LIMIT_NAME_BYTES];
    uint8_t message[LIMIT_REASON_BYTES];
};

/* A `struct table_batch` holds the outcomes of one batch of renewals. The outcomes' texts are copied into the struct,
 * because a later renewal in the batch may replace the schedule that they point into. These two macros give the most
 * bytes of text that one grant and one run can have. */
#define BATCH_GRANT_BYTES (2u * LIMIT_NAME_BYTES + LIMIT_OCCURRENCE_BYTES)
#define BATCH_RUN_BYTES   (BATCH_GRANT_BYTES + LIMIT_NAME_BYTES + 2u * LIMIT_REASON_BYTES)
struct table_batch {
    struct outcome results[LIMIT_RENEWALS];
    struct grant_view holders[LIMIT_RENEWALS]; /* at most one holder for each outcome */
    uint8_t texts[LIMIT_RENEWALS * (BATCH_GRANT_BYTES + BATCH_RUN_BYTES)];
    size_t texts_len;
};

/* `draft` holds the unpacked schedule that the current command or read works on. The next command or read overwrites
 * it. */
struct lock_table {
    struct table_image numbers;
    uint64_t n_schedules;
    uint64_t held;
    uint64_t state_bytes;
    uint64_t expirations;

    struct table_index index;
    struct table_groups groups;
    struct table_freezes freezes;
    struct table_fleet fleet;
    struct table_pools pools;
    struct table_handle **handles; /* one array of TABLE_CHUNK_SLOTS handles for each chunk */
    struct table_chunk **chunks;
    size_t n_chunks;
    size_t chunks_capacity;
    uint32_t n_slots; /* slots that are in use or on the free list */
    uint32_t free_slot;

    struct heap_entry **heap; /* the deadline heap, in blocks; one entry per schedule with a grant that expires */
    size_t heap_len;
    size_t heap_blocks;
    size_t heap_capacity;  /* the capacity of the array `heap`, in blocks */
    uint64_t heap_base_ms; /* the state time up to which all deadlines have been processed */
    struct ordered forgetting;

    uint32_t epoch; /* incremented when a snapshot is taken; new blocks and chunks record it */
    bool has_snapshot;
    struct lock_table_snapshot snapshot;
    struct table_graveyard doomed; /* replaced memory that the current snapshot may still read */
    struct table_graveyard dead;   /* replaced memory that nothing reads, and that is freed gradually */

    struct schedule_draft draft;
    struct schedule_draft other; /* a second draft, to read another schedule or the old version of this one */
    struct buffer scratch;       /* the last draft was packed here */
    struct buffer spare_scratch;
    struct grant_view outcome_holders[LIMIT_SLOTS];
    struct run_view outcome_runs[LIMIT_SLOTS];
    struct grant_view view_holders[LIMIT_SLOTS];
    struct slice outcome_conflicts[LIMIT_DECLARERS];
    struct timetable_view outcome_timetable;
    struct firing_view outcome_firing;
    struct table_deleted deleted;
    struct table_blocker blocker;
    struct table_batch *batch; /* allocated in full, but its pages are touched only as far as a batch needs */
    struct table_listener listener;
    struct status_cache status;
};

#endif
