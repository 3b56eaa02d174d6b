/* stages: whose turn it is within a round. Private to core. Since feature version 6.
 *
 * Stages. A participant waits while one with a lower stage is running or has yet to run. Drained, paused, skipped and absent participants are not
 * waited for. But a stage in which a participant has failed or is absent holds the later ones until one of its participants succeeds.
 * A participant that gives a firing up during a pause or drain says so with a skip, and is not waited for afterwards either, unless it asks again.
 * A forced trigger passes pauses, so it waits for paused participants too. A trigger for the remaining hosts leaves out those that have an open
 * firing, so it waits for the lower stages in any round: from feature version 7 on, only for participants without a success in the round that it
 * continues. From then on, the failure of a drained participant that has caused no halt holds no later round or trigger.
 *
 * Reports. A participant with STAGING_REPORTED sends its stage with each acquire, and no participant starts while one has yet to report. A report
 * that differs from the participant's last one begins a new *epoch* of the job, which outdates the reports of all others. An acquire with an
 * outdated report is refused with OUTCOME_STAGE_REPORT_DUE, and the participant's next acquire counts as a new report. So a request that has
 * waited in the queue never passes for a new one.
 *
 * Order. Within a stage, the participant with the oldest last start goes first. The leader sorts its queue that way. The table only keeps a
 * slot free for participants that have not asked yet: against an acquire with WAIT_BRIEF, and against one that an agent sends before it
 * queues. The order is therefore no reason to wait for more than LIMIT_TURN_HOLD_MS.
 *
 * All functions are about the participant in the table's draft. */
#ifndef BATON_CORE_LEDGER_STAGES_H
#define BATON_CORE_LEDGER_STAGES_H

#include "core/store/pools.h"

/* A participant's place in a round. */
struct turn {
    uint64_t round; /* firing_round; 0: there is no round */
    int64_t planned_s;
    int64_t began_s; /* planned_s, or that of the round that it continues */
    uint32_t stage;
    bool is_forced;
    bool is_for_remaining;
};
struct turn turn_of_record(const struct firing_image *record, uint32_t stage);

static inline bool turn_is_planned(const struct turn *turn)
{
    return turn->round == (uint64_t)turn->planned_s;
}

/* The stored report after an acquire has sent `stage`. Its `until_s` is 0 if a new one is due. `is_fresh`: the acquire cannot have
 * waited. */
struct stage_report stages_take_report(const struct lock_table *table, const struct turn *turn, uint32_t stage,
                                       bool is_fresh);

enum hold_kind {
    HOLD_NONE,
    HOLD_STAGE,  /* `host` has a lower stage, and has not finished */
    HOLD_FAULT,  /* `host` has a lower stage without a success, and has failed or is absent */
    HOLD_REPORT, /* `host` has yet to report its stage */
    HOLD_TICK,   /* the round has not been opened for `host` yet */
};

struct stage_hold {
    enum hold_kind kind;
    uint32_t stage;    /* of `host`, with STAGE and FAULT */
    struct slice host; /* valid until the table's next change */
};
/* What keeps the participant from starting. Its report in the draft may be newer than the stored one. */
struct stage_hold stages_find_hold(const struct lock_table *table, const struct turn *turn);

/* How many participants go before it, and how many more may once the round is open for them. */
uint64_t stages_count_ahead(const struct lock_table *table, const struct turn *turn);
uint64_t stages_count_unopened(const struct lock_table *table, const struct turn *turn);
/* Before the first of the participants that go before it. */
struct pool_cursor stages_seek_ahead(const struct lock_table *table, const struct turn *turn);

#endif
