/* pools: the index over the schedules that have constraints, a halt, a turn pause or a failure that a resume has
 * waived. Private to core.
 *
 * Each such schedule has an *entry*, and the entry has a mark for each pool that the schedule is in. The marks of all
 * entries are in one set, ordered by:
 *
 *     (kind, name of a job, group or host, key, value, schedule id)
 *
 * The marks of one pool have the same kind, name and key, and so are adjacent. Finding a pool's size or its lowest
 * value costs O(log n), so no acquire iterates over the participants of its job. The index is derived from schedules,
 * agents and drains, and is not saved in snapshots. An entry is replaced whenever its schedule or its host changes. */
#ifndef BATON_CORE_STORE_POOLS_H
#define BATON_CORE_STORE_POOLS_H

#include "core/model/verdict.h"
#include "core/store/table.h"

/* The comment on each kind says which schedules are in the pool, and then gives the value and the key of their marks.
 * Value and key are 0 unless stated. A value of the form LIMIT − x makes the largest x sort first.
 *
 * A participant that no agent of its host lists is never absent. A participant is *present* if it is neither absent nor
 * drained. A placeholder still counts as a participant. */
enum pool_kind {
    /* ---- pools named after a job ---- */
    POOL_NAMED, /* schedules whose constraints name the job: current and former participants */
    POOL_PARTICIPANT,
    POOL_JOINED,    /* participants; value: `joined_wall_ms` */
    POOL_UNDRAINED, /* undrained participants; value: 0 if an agent that lists it is up, else 1 */
    /* Participants, and former ones with a grant. Value: `parallel`. Key: 1 if `parallel` is a percentage. */
    POOL_PARALLEL,
    POOL_TURN_PAUSE_LENGTH, /* participants with a turn pause; value: LIMIT_TTL_MS − `pause_ms` */
    POOL_HALTING,           /* participants with `halts`; value: `max_failures`; key: 1 for a percentage */
    POOL_GROUPED,           /* participants with a group; those that an agent lists are also under key 1 */
    POOL_DEPENDENT,         /* participants with parents; those that an agent lists are also under key 1 */
    POOL_TIMED,             /* participants with a timetable */
    /* Participants, and former ones with a grant. A job that runs after this job reads the pool to learn whether it may
     * start. The value combines the time of the schedule's newest planned firing with the verdict on that firing
     * (`pool_progress`). Each schedule has two marks: key 0 is for a planned firing of the dependent job, and key 1 for
     * a triggered firing. */
    POOL_PROGRESS,
    /* The schedules that are PARENT_FROZEN in POOL_PROGRESS, but can be PARENT_PENDING once the pauses of single hosts
     * are considered. Key: as in POOL_PROGRESS. */
    POOL_MAYBE_PENDING,
    /* The schedules of POOL_PROGRESS that were triggered since their newest planned firing. Value: LIMIT_NUMBER_MAX −
     * the number of the newest trigger. */
    POOL_TRIGGERED,
    POOL_PLACEHOLDER,
    POOL_ABSENT,    /* absent participants; value: 0 if one of its agents is down, 1 if all have stopped */
    POOL_HALT,      /* schedules with a halt, which a failed run has left */
    POOL_OUT,       /* schedules that have a halt or are absent */
    POOL_FAILED,    /* undrained participants for which `participant_has_failed` holds, whatever their `on_error` */
    POOL_REBOOTING, /* participants whose host is rebooting; value: 1 if undrained and without a grant, else 0 */
    POOL_GRANT,     /* one mark per live grant of a JOB@HOST schedule; value: the fencing token */
    POOL_TURN_PAUSE_END, /* schedules with a turn pause after a run; value: its end, which may have passed */
    POOL_CURSOR,         /* present participants with a timetable; value: the timetable's `next_s` */
    POOL_STAGED,         /* participants that declare a stage */
    POOL_EPOCH,          /* participants with a stage report; value: LIMIT_NUMBER_MAX − the report's epoch */
    POOL_FAULT,          /* participants with a stage that have failed or are absent; value: the stage */
    POOL_SUCCESS,        /* participants with a stage and a success; value: `last_success_wall_ms`; key: the stage */

    /* ---- pools named after a job, with a round (`firing_round`) as the key ---- */
    /* Participants that have a stage and have not finished their turn: the turn is running, or it is still to come and
     * the participant is present. Value: the stage. Under key 0 are the participants with an unfinished turn in any
     * round, not counting firings that are far ahead of the wall clock (`is_ahead`). */
    POOL_UNFINISHED,
    /* Present participants that report their stage at run time (STAGING_REPORTED), and whose turn is still to come.
     * Value: the `epoch` of the last report, or 0 if no report is valid for this round. */
    POOL_REPORT,
    POOL_SKIPPED, /* participants whose `skipped_round_s` is this round, skipped in a pause of the whole job */
    POOL_WAITING, /* participants that are expected to request their turn; value: `pool_rank` */

    /* ---- pools named after a group ---- */
    POOL_GROUP_TURN_PAUSE_LENGTH,
    POOL_GROUP_ABSENT, /* like POOL_ABSENT, but only participants with `halts` */
    POOL_GROUP_TURN_PAUSE_END,
    POOL_GROUP_HALT,

    /* ---- a single pool for the whole table ---- */
    POOL_LAST_REBOOT, /* schedules with a `last_reboot`; value: its end, or REBOOT_UNENDED_MS while it lasts */

    /* ---- pools named after a host ---- */
    POOL_HOST_REBOOT,   /* schedules whose run is rebooting the host (`has_reboot`) */
    POOL_HOST_MAJORITY, /* schedules whose reboot waits for a missing node that the majority needs */
    POOL_HOST_VANISHED, /* former participants that left because their agent was gone for too long */
    POOL_HOST,          /* the host's participants, of all jobs */
};
#define POOL_KINDS (POOL_HOST + 1)

struct pool {
    enum pool_kind kind;
    struct slice name; /* the job, group or host; if absent, the pool is empty */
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
    bool has_attempt; /* in POOL_REPORT: the participant has had an attempt in that round */
};

struct pool_entry {
    struct slice id;
    struct slice job;  /* the job that its constraints name, or else its own id */
    struct slice host; /* HOST if it is JOB@HOST of a rolling job, or else absent */
    struct rolling_image rolling;
    uint32_t slot;
    bool is_absent;
    bool is_drained;
    bool has_cursor; /* it has a mark in POOL_CURSOR */
    bool has_grant;
    bool has_reboot;
    enum grant_phase phase; /* the phase of the grant that has the reboot */
    int64_t phase_wall_ms;
    /* The planned times of the participant's newest firing that succeeded, and of its newest firing with an attempt; 0
     * if there is none. Both are set only for a participant with a stage. */
    int64_t succeeded_s; /* set only if it has a mark in POOL_UNFINISHED with key 0 */
    int64_t attempted_s; /* set only if it is drained */
    size_t n_marks;
    struct pool_mark *marks;
    uint8_t texts[];
};

static inline uint64_t pool_progress(int64_t instant_s, enum parent_verdict verdict)
{
    return (uint64_t)instant_s * PARENT_VERDICTS + verdict;
}

/* Returns the number by which a participant is ordered within a round; the lowest goes first. Participants are ordered
 * by stage, and within a stage the participant whose last attempt began longest ago goes first. */
uint64_t pool_rank(const struct schedule_image *image, uint32_t stage);
uint64_t pool_rank_of_stage(uint32_t stage); /* the rank of a participant of this stage that has never started */
/* Whether the participant has a halt, or its last finished attempt failed and no resume has waived that failure. */
bool participant_has_failed(const struct schedule_image *image);
/* Sets the marks and flags of a new entry. */
void pool_entry_mark(const struct lock_table *table, struct schedule_draft *draft, struct pool_entry *entry);

/* Whether no schedule has an entry, so that no constraint, halt or turn pause applies. That is true for most tables. */
static inline bool pools_are_empty(const struct lock_table *table)
{
    return table->pools.entries.count == 0;
}

void pools_open(struct lock_table *table);
void pools_close(struct lock_table *table);
/* Updates the entry of the schedule in `slot`. Call it after storing `draft` in that slot. Overwrites `table->other` if
 * the change begins or ends a reboot. */
void pools_update(struct lock_table *table, uint32_t slot, struct schedule_draft *draft);
void pools_remove(struct lock_table *table, struct slice schedule_id);
/* Recomputes the entries of a host's participants, and drops their cached status, after the host's agents, its drain or
 * its reboot have changed. Overwrites `table->other`. */
void pools_update_host(struct lock_table *table, struct slice host);
/* Like `pools_update_host`, for one participant. Does nothing if the schedule is not a participant. */
void pools_update_participant(struct lock_table *table, struct slice schedule_id);
void pools_check(const struct lock_table *table);

/* ---- queries, whose results are valid until the table's next change ---- */

const struct pool_entry *pools_find(const struct lock_table *table, struct slice schedule_id); /* NULL if it has none */
/* Returns the first entry whose id sorts after `schedule_id`, or NULL if there is none. */
const struct pool_entry *pools_find_after(const struct lock_table *table, struct slice schedule_id);
/* Returns the entry of the current or former participant JOB@HOST, or NULL if there is none. */
const struct pool_entry *pools_find_participant(const struct lock_table *table, struct slice job, struct slice host);
bool host_is_rebooting(const struct lock_table *table, struct slice host);

struct pool_cursor {
    struct ordered_cursor at;
    struct pool pool;
};
struct pool_cursor pool_seek(const struct lock_table *table, struct pool pool, uint64_t least_value);
/* These two return NULL if the pool has no (further) mark with at least the `least_value` that was given. */
const struct pool_mark *pool_next(struct pool_cursor *cursor);
const struct pool_mark *pool_first(const struct lock_table *table, struct pool pool, uint64_t least_value);
uint64_t pool_count(const struct lock_table *table, struct pool pool, uint64_t least_value);
/* Steps from one pool to the next of the same kind. Returns the first mark of `pool`, or if `pool` is empty or
 * `is_exclusive` is set, the first mark of the next pool in the order of name and key. Returns NULL if the kind has no
 * further mark. */
const struct pool_mark *pools_first_from(const struct lock_table *table, struct pool pool, bool is_exclusive);

/* Iterates by schedule id over a pool whose marks all have the value 0. The table may change during the iteration. To
 * begin, set `pool` and zero the other fields. The pool's name must stay valid until the iteration ends. */
struct pool_walk {
    struct pool pool;
    size_t last_len;
    uint8_t last[LIMIT_NAME_BYTES];
};
const struct pool_entry *pool_walk_next(const struct lock_table *table, struct pool_walk *walk); /* NULL at the end */

#endif
