/* pools: the index over schedules that have constraints, a halt or a pause. Private to core.
 *
 * Each such schedule has an entry, and the entry has marks. All marks are in one ordered set:
 *
 *     (kind, name of a job, group or host, value, schedule id)
 *
 * A pool is the marks with one kind and name. Its size and its lowest value cost O(log n), so no acquire walks through the members
 * of its job. The index is derived from schedules, agents and drains, and is in no snapshot. An entry is replaced whenever its
 * schedule or its host changes. */
#ifndef BATON_CORE_STORE_POOLS_H
#define BATON_CORE_STORE_POOLS_H

#include "core/model/verdict.h"
#include "core/store/table.h"

/* The value is 0 unless it is stated. */
enum pool_kind {
    /* By job. */
    POOL_NAMED,        /* its constraints name the job: members and former members */
    POOL_MEMBER,       /* a placeholder included, as in the next seven */
    POOL_PARALLEL,     /* parallel; also of former members with a grant */
    POOL_PAUSE_LENGTH, /* LIMIT_TTL_MS − pause_ms, of members with a pause */
    POOL_HALTING,      /* members with `halts` … */
    POOL_GROUPED,      /* … with a group */
    POOL_DEPENDENT,    /* … with parents */
    POOL_TIMED,        /* … with a timetable */
    POOL_PROGRESS,     /* pool_progress of a member's newest planned firing */
    POOL_PLACEHOLDER,
    POOL_DOWN,      /* members whose host is not drained, has an agent down that lists them, and none up */
    POOL_GRANT,     /* the token; not those of plain JOB */
    POOL_PAUSE_END, /* the end of the pause after a run, which may have passed */
    POOL_HALT,
    /* By group. */
    POOL_GROUP_PAUSE_LENGTH,
    POOL_GROUP_DOWN,
    POOL_GROUP_PAUSE_END,
    POOL_GROUP_HALT,
    /* By host. */
    POOL_HOST, /* members */
};
#define POOL_KINDS (POOL_HOST + 1)

struct pool {
    enum pool_kind kind;
    struct slice name; /* absent: the pool is empty */
};

struct pool_mark {
    struct pool pool;
    uint64_t value;
    const struct pool_entry *entry;
};

struct pool_entry {
    struct slice id;
    struct slice job;  /* schedule_job */
    struct slice host; /* of JOB@HOST; else absent */
    struct rolling_image rolling;
    uint32_t slot;
    size_t n_marks;
    struct pool_mark *marks;
    uint8_t texts[];
};

static inline uint64_t pool_progress(int64_t instant_s, enum parent_verdict verdict)
{
    return (uint64_t)instant_s * PARENT_VERDICTS + verdict;
}

/* True for most tables, and then no constraint, halt or pause applies. */
static inline bool pools_are_empty(const struct lock_table *table)
{
    return table->pools.entries.count == 0;
}

void pools_open(struct lock_table *table);
void pools_close(struct lock_table *table);
/* The schedule in `slot` has become `draft`. */
void pools_update(struct lock_table *table, uint32_t slot, struct schedule_draft *draft);
void pools_remove(struct lock_table *table, struct slice schedule_id);
/* An agent or the drain of this host has changed. Overwrites table->other. */
void pools_update_host(struct lock_table *table, struct slice host);
void pools_check(const struct lock_table *table);

/* ---- reading: results are valid until the table's next change ---- */

const struct pool_entry *pools_find(const struct lock_table *table, struct slice schedule_id); /* NULL: it has none */

struct pool_cursor {
    struct ordered_cursor at;
    struct pool pool;
};
struct pool_cursor pool_seek(const struct lock_table *table, struct pool pool, uint64_t least_value);
const struct pool_mark *pool_next(struct pool_cursor *cursor); /* NULL: no more; so below */
const struct pool_mark *pool_first(const struct lock_table *table, struct pool pool, uint64_t least_value);
uint64_t pool_count(const struct lock_table *table, struct pool pool, uint64_t least_value);
/* The first mark of the kind whose name is `pool.name` or a later one; with `is_exclusive`, only a later one. */
const struct pool_mark *pools_first_from(const struct lock_table *table, struct pool pool, bool is_exclusive);

/* A walk through a pool without values, during which the table may change. Set `pool`, whose name must outlive it, and zero the rest. */
struct pool_walk {
    struct pool pool;
    size_t last_len;
    uint8_t last[LIMIT_NAME_BYTES];
};
const struct pool_entry *pool_walk_next(const struct lock_table *table, struct pool_walk *walk); /* NULL: no more */

#endif
