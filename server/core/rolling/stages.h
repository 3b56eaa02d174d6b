/* stages: decides which participants of a rolling job may take their turn in a round. Private to core. Since feature
 * version 6.
 *
 * Stages. A participant waits while another with a lower stage is running or has yet to run. The details:
 * - It does not wait for participants that are drained, paused or absent, or that have skipped the firing, unless they
 *   are running.
 * - But if a participant has failed or is absent, its stage holds back the later stages until one participant of that
 *   stage succeeds. From feature version 7 on, the failure of a drained participant that has caused no halt does not
 *   hold back later rounds or triggers.
 * - A participant that gives up a firing during a pause or drain reports a skip. The others then don't wait for it
 *   after the pause or drain either, unless it requests the firing again.
 * - A forced trigger ignores pauses, so it waits for paused participants too.
 * - A trigger for the remaining hosts (`baton trigger --remaining`) leaves out the hosts that still have an open
 *   firing, so it waits for the lower stages in any round, not only in its own. From feature version 7 on, it waits
 *   only for participants that have not succeeded in the round that it continues.
 *
 * Reports. A participant with STAGING_REPORTED sends its stage with each acquire, and the others don't start until it
 * has reported for the round (`stages_find_hold`). A report that differs from that participant's last one begins a new
 * *epoch* of the job, which makes the reports of all other participants outdated. An acquire with an outdated report is
 * refused with OUTCOME_STAGE_REPORT_DUE, and the participant's next acquire counts as a new report. So the stage in a
 * request that has waited in the leader's queue is never mistaken for a new report.
 *
 * Order. Within a stage, the participant whose last start is oldest goes first, and the leader sorts its wait queue
 * that way. The table only keeps slots free for participants that go first but have not sent their acquire yet. To do
 * so, it refuses an acquire that has been in the queue only briefly (WAIT_BRIEF), or that an agent sends before it
 * queues. So a participant that does not ask delays the others by at most LIMIT_TURN_HOLD_MS.
 *
 * All functions work on the participant in the table's draft. */
#ifndef BATON_CORE_ROLLING_STAGES_H
#define BATON_CORE_ROLLING_STAGES_H

#include "core/store/pools.h"

/* A participant's place in a round. */
struct turn {
    uint64_t round; /* the value of `firing_round`; 0: the acquire belongs to no round */
    int64_t planned_s;
    int64_t began_s; /* `planned_s`, or for a trigger for the remaining hosts, the instant of the original round */
    uint32_t stage;
    bool is_forced;
    bool is_for_remaining;
};
struct turn turn_of_record(const struct firing_image *record, uint32_t stage);

static inline bool turn_is_planned(const struct turn *turn)
{
    return turn->round == (uint64_t)turn->planned_s;
}

/* Returns the report to store for the participant after its acquire has sent `stage`. The result's `until_s` is 0 if
 * the report is outdated, so that the participant must send a new report. `is_fresh` means that the acquire cannot have
 * waited in the queue, so its report is never outdated. */
struct stage_report stages_take_report(const struct lock_table *table, const struct turn *turn, uint32_t stage,
                                       bool is_fresh);

enum hold_kind {
    HOLD_NONE,
    HOLD_STAGE,  /* `host` has a lower stage, and has not finished */
    HOLD_FAULT,  /* `host` has failed or is absent, in a lower stage that has had no success */
    HOLD_REPORT, /* `host` has yet to report its stage */
    HOLD_TICK,   /* no tick has opened the round for `host` yet */
};

struct stage_hold {
    enum hold_kind kind;
    uint32_t stage;    /* the stage of `host`, for HOLD_STAGE and HOLD_FAULT */
    struct slice host; /* valid until the table's next change */
};
/* Finds another participant that keeps the draft's participant from starting its turn; HOLD_NONE: there is none. The
 * draft may hold a stage report that has not been stored yet. */
struct stage_hold stages_find_hold(const struct lock_table *table, const struct turn *turn);

/* Counts the waiting participants of the same stage that go before the draft's participant. */
uint64_t stages_count_ahead(const struct lock_table *table, const struct turn *turn);
/* Counts the other participants for which no tick has opened the round yet, since they may turn out to go first.
 * Returns 0 for a trigger, and if the draft's participant has no last start and so goes first anyway. */
uint64_t stages_count_unopened(const struct lock_table *table, const struct turn *turn);
/* Returns a pool cursor from which `pool_next` yields, in order, the participants that `stages_count_ahead` counts. */
struct pool_cursor stages_seek_ahead(const struct lock_table *table, const struct turn *turn);

#endif
