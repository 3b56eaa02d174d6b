/* table: the lock table's layout in memory. Private to core.
 *
 *   index: slots, by schedule id (all; held; with a policy) and by holder
 *                 │ chunks[slot / 64]->schedules[slot % 64]
 *                 ▼
 *               schedule (packed, immutable)
 *                 ▲
 *                 │ the same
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
 * free(). Releasing the snapshot moves it to the `dead` lists, of which each later entry frees a bounded part, so that
 * neither step stalls the loop. Taking a snapshot allocates nothing, and chunks are small, because a large allocation
 * makes glibc consolidate all its free small blocks, which has taken 80 ms. */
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
#define TABLE_SWEEP            256u /* dead blocks freed with one entry */
/* Dead blocks freed with each one that is doomed (and perhaps its chunk): so those of one snapshot are gone before the next
 * has doomed as many, however few and large the entries are. */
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
        uint32_t heap_position; /* TABLE_NOT_DUE: it has no live grant that ends */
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

/* Replaced blocks and chunks, newest first; the last ones let all that is doomed be put before what is dead at once, and of
 * the dead they say nothing. */
struct table_graveyard {
    struct schedule *schedules;
    struct schedule *last_schedule;
    struct table_chunk *chunks;
    struct table_chunk *last_chunk;
    struct table_block *blocks;
    struct table_block *last_block;
};

/* Kept in the table and used again; `chunks` has room for n_chunks at least. */
struct lock_table_snapshot {
    struct table_image numbers;
    uint64_t n_schedules;
    struct table_chunk **chunks;
    size_t chunks_capacity;
    size_t n_chunks;
    uint32_t next_slot; /* where the reader is, and so below */
    struct schedule_draft draft;
    const struct table_group *groups[LIMIT_GROUPS];
    size_t n_groups;
    size_t next_group;
    const struct table_freeze *freezes[LIMIT_FREEZES];
    size_t n_freezes;
    size_t next_freeze;
    struct fleet_snapshot fleet;
};

/* When a live grant ends, and below that its slot; see deadline_heap.c. */
struct heap_entry {
    uint64_t at_and_slot;
    uint64_t token;
};

/* What is kept in order. `by_id`, `live` and `policies` have the slots of all schedules, of those with a live grant (one
 * that is being revoked lives), and of those with a policy, by schedule id. `holdings` has the hash of the holder
 * and the slot of each live grant, by hash and then by schedule id. `timetables` and
 * `triggered` (with an open or running trigger) have slots by schedule id, too; `due` has each timetable's due_s and slot. */
struct table_index {
    struct ordered by_id;
    struct ordered live;
    struct ordered policies;
    struct ordered timetables;
    struct ordered triggered;
    struct ordered notifiers; /* the schedules that have stored a notifier's state, also if they no longer have one */
    struct ordered due;
    struct ordered holdings;
    uint32_t *recent;     /* a cache of `by_id`: slot + 1 by the hash of an id; may be stale */
    uint64_t holder_seed; /* the table's address, so that clients can't choose colliding names; affects no result */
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

/* What was deleted last, or isn't there, for the answer. */
struct table_deleted {
    uint8_t id[LIMIT_NAME_BYTES]; /* name, scope */
    uint8_t text[LIMIT_REASON_BYTES];
    uint8_t name[LIMIT_NAME_BYTES]; /* of a policy's group, of who froze */
    struct buffer schedule;         /* a copy of the block whose timetable was deleted */
};

/* The answers of one batch of renewals; their texts are copied, since one schedule may change several times. */
#define BATCH_GRANT_BYTES (2u * LIMIT_NAME_BYTES + LIMIT_OCCURRENCE_BYTES)
#define BATCH_RUN_BYTES   (BATCH_GRANT_BYTES + LIMIT_NAME_BYTES + 2u * LIMIT_REASON_BYTES)
struct table_batch {
    struct outcome results[LIMIT_RENEWALS];
    struct grant_view holders[LIMIT_RENEWALS]; /* one for each at most */
    uint8_t texts[LIMIT_RENEWALS * (BATCH_GRANT_BYTES + BATCH_RUN_BYTES)];
    size_t texts_len;
};

/* `draft` holds the schedule of the command that is applied, and is valid until the next one. */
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
    struct table_handle **handles; /* arrays of TABLE_CHUNK_SLOTS, as many as there are chunks */
    struct table_chunk **chunks;
    size_t n_chunks;
    size_t chunks_capacity;
    uint32_t n_slots; /* used or free */
    uint32_t free_slot;

    struct heap_entry **heap; /* blocks; one entry for each schedule with a live grant that ends */
    size_t heap_len;
    size_t heap_blocks;
    size_t heap_capacity;  /* of the list of blocks */
    uint64_t heap_base_ms; /* the state's time when all that was due had ended */
    struct ordered forgetting;

    uint32_t epoch; /* of the newest snapshot */
    bool has_snapshot;
    struct lock_table_snapshot snapshot;
    struct table_graveyard doomed; /* replaced since the current snapshot was taken */
    struct table_graveyard dead;   /* nobody reads them any more */

    struct schedule_draft draft;
    struct schedule_draft other; /* what that was before, or whose grants a full group shows: when it is needed whole */
    struct buffer scratch;
    struct grant_view outcome_holders[LIMIT_SLOTS];
    struct run_view outcome_runs[LIMIT_SLOTS];
    struct grant_view view_holders[LIMIT_SLOTS];
    struct slice outcome_conflicts[LIMIT_DECLARERS];
    struct timetable_view outcome_timetable;
    struct firing_view outcome_firing;
    struct table_deleted deleted;
    struct table_batch *batch; /* its memory is touched as far as batches go */
    struct table_listener listener;
    struct status_cache status;
};

#endif
