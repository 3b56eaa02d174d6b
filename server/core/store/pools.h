/* pools: the index over schedules that have constraints, a halt or a pause. Private to core.
 *
 * Each such schedule has an entry, and the entry has marks. All marks are in one ordered set:
 *
 *     (kind, name of a job, group or host, key, value, schedule id)
 *
 * A pool is the marks with one kind, name and key. Its size and its lowest value cost O(log n), so no acquire walks through the participants
 * of its job. The index is derived from schedules, agents and drains, and is in no snapshot. An entry is replaced whenever its
 * schedule or its host changes. */
#ifndef BATON_CORE_STORE_POOLS_H
#define BATON_CORE_STORE_POOLS_H

#include "core/model/verdict.h"
#include "core/store/table.h"

/* Key and value are 0 unless they are stated. A participant is *absent* if agents of its host list it, none of them is up, and the host is
 * neither drained nor rebooting. It is *present* if it is neither absent nor drained. */
enum pool_kind {
    /* By job. A placeholder counts as a participant. */
    POOL_NAMED, /* its constraints name the job: participants and former participants */
    POOL_PARTICIPANT,
    POOL_JOINED,            /* joined_wall_ms, of participants */
    POOL_UNDRAINED,         /* 0 if its agent is up, else 1 */
    POOL_PARALLEL,          /* parallel, with key 1 if that is a percentage; also of former participants with a grant */
    POOL_TURN_PAUSE_LENGTH, /* LIMIT_TTL_MS − pause_ms, of participants with a pause */
    POOL_HALTING,           /* max_failures, with key 1 if that is a percentage, of participants with `halts` */
    POOL_GROUPED,           /* participants with a group; again with key 1 if an agent lists them */
    POOL_DEPENDENT,         /* likewise, with parents */
    POOL_TIMED,             /* participants with a timetable */
    POOL_PROGRESS, /* pool_progress of the newest planned firing, with key 1 for a triggered child; also of former participants with a grant */
    POOL_TRIGGERED, /* LIMIT_NUMBER_MAX − the number of the newest trigger since that firing */
    POOL_PLACEHOLDER,
    POOL_ABSENT,    /* 0 if one of its agents is down, 1 if all have stopped */
    POOL_HALT,      /* it has failed */
    POOL_OUT,       /* it has failed or is absent */
    POOL_FAILED,    /* undrained participants for which participant_has_failed holds, whatever their `on_error` */
    POOL_REBOOTING, /* participants whose host reboots: 1 if the participant has no grant and is not drained, else 0 */
    POOL_GRANT,     /* the token; not those of plain JOB */
    POOL_TURN_PAUSE_END, /* the end of the pause after a run, which may have passed */
    POOL_CURSOR,         /* the timetable's cursor, of present participants */
    POOL_STAGED,         /* participants that declare a stage */
    POOL_EPOCH,          /* LIMIT_NUMBER_MAX − the epoch of its stage report */
    POOL_FAULT,          /* the stage, of participants that have one and have failed or are absent */
    POOL_SUCCESS,        /* the wall clock of the last success, with the stage as key */
    /* By job, with firing_round as key. */
    POOL_UNFINISHED, /* the stage, of participants that have one and whose turn is running or to come; key 0: in any round */
    POOL_REPORT,  /* the epoch of the report, or 0 if one is due, of waiting participants that report their stage */
    POOL_SKIPPED, /* participants that have it as skipped_round_s */
    POOL_WAITING, /* pool_rank, of participants that are expected to ask for their turn */
    /* By group. */
    POOL_GROUP_TURN_PAUSE_LENGTH,
    POOL_GROUP_ABSENT, /* as POOL_ABSENT, of participants with `halts` */
    POOL_GROUP_TURN_PAUSE_END,
    POOL_GROUP_HALT,
    /* One for the table. */
    POOL_LAST_REBOOT, /* the end of last_reboot, or REBOOT_UNENDED_MS */
    /* By host. */
    POOL_HOST_REBOOT,   /* schedules whose grant has a reboot */
    POOL_HOST_MAJORITY, /* schedules whose reboot waits for a missing node */
    POOL_HOST_VANISHED, /* has_vanished */
    POOL_HOST,          /* participants */
};
#define POOL_KINDS (POOL_HOST + 1)

struct pool {
    enum pool_kind kind;
    struct slice name; /* absent: the pool is empty */
    uint64_t key;
};

static inline struct pool pool_of(enum pool_kind kind, struct slice name)
{
    return (struct pool){.kind = kind, .name = name};
}

#define REBOOT_UNENDED_MS (FIRING_NEVER_S * 1000)

static inline struct pool pool_of_last_reboots(void)
{
    return pool_of(POOL_LAST_REBOOT, slice_of("*"));
}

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
    bool is_absent;
    bool is_drained;
    bool has_cursor; /* a mark in POOL_CURSOR */
    bool has_grant;
    bool has_reboot;
    enum grant_phase phase; /* of the grant that has it */
    int64_t phase_wall_ms;
    /* The instants of its newest records with a success and with an attempt; 0: none. */
    int64_t succeeded_s; /* only with a mark in POOL_UNFINISHED */
    int64_t attempted_s; /* only if it is drained */
    size_t n_marks;
    struct pool_mark *marks;
    uint8_t texts[];
};

static inline uint64_t pool_progress(int64_t instant_s, enum parent_verdict verdict)
{
    return (uint64_t)instant_s * PARENT_VERDICTS + verdict;
}

/* Orders the participants of a round: by stage, then by their last start. */
uint64_t pool_rank(const struct schedule_image *image, uint32_t stage);
uint64_t pool_rank_of_stage(uint32_t stage); /* of a participant that has never started */
/* Whether the participant's last attempt failed, and no resume has waived that. */
bool participant_has_failed(const struct schedule_image *image);
/* Sets the marks and flags of a new entry. */
void pool_entry_mark(const struct lock_table *table, struct schedule_draft *draft, struct pool_entry *entry);

/* True for most tables, and then no constraint, halt or pause applies. */
static inline bool pools_are_empty(const struct lock_table *table)
{
    return table->pools.entries.count == 0;
}

void pools_open(struct lock_table *table);
void pools_close(struct lock_table *table);
/* The schedule in `slot` has become `draft`. Overwrites table->other if that begins or ends a reboot. */
void pools_update(struct lock_table *table, uint32_t slot, struct schedule_draft *draft);
void pools_remove(struct lock_table *table, struct slice schedule_id);
/* An agent or the drain of this host has changed. Overwrites table->other. */
void pools_update_host(struct lock_table *table, struct slice host);
void pools_update_participant(struct lock_table *table,
                              struct slice schedule_id); /* the same for one, if it has an entry */
void pools_check(const struct lock_table *table);

/* ---- reading: results are valid until the table's next change ---- */

const struct pool_entry *pools_find(const struct lock_table *table, struct slice schedule_id); /* NULL: it has none */
/* The entry with the next higher id; NULL: none. */
const struct pool_entry *pools_find_after(const struct lock_table *table, struct slice schedule_id);
/* Also finds a former participant. */
const struct pool_entry *pools_find_participant(const struct lock_table *table, struct slice job, struct slice host);
bool host_is_rebooting(const struct lock_table *table, struct slice host);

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
