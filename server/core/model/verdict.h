/* verdict: decides from a schedule's ledger whether one of its planned firings has succeeded, for the jobs that wait
 * for it. The schedule is the *parent*, and a job that names it in `after` is a *child*. Private to core.
 *
 * The *ledger* is a schedule's record of what became of each firing. A *trigger* is an extra firing that an admin
 * opens, and a *rerun* is a trigger that repeats a past firing. A *rolling job* runs on every host, and each of
 * these *participants* has its own schedule JOB@HOST. */
#ifndef BATON_CORE_MODEL_VERDICT_H
#define BATON_CORE_MODEL_VERDICT_H

#include "core/model/schedule.h"

/* The verdicts are in order of precedence: a rolling job as a whole gets the first one that any of its participants
 * has. */
enum parent_verdict { PARENT_PENDING, PARENT_FROZEN, PARENT_SUCCEEDED, PARENT_SKIPPED, PARENT_DRAINED };
#define PARENT_VERDICTS (PARENT_DRAINED + 1)

struct verdict_query {
    /* The planned instant of the parent's firing that is to be judged. For a child's acquire, that is the parent's last
     * instant at or before the child's firing (`struct parent_facts`). 0: there is none, and one of the parent's
     * triggers decides. */
    int64_t instant_s;
    bool is_excused;  /* the schedule need not run, e.g. as a drained or former participant (PARENT_DRAINED) */
    uint64_t trigger; /* the number of the child's trigger; 0: the child's firing is a planned one */
    bool is_rerun;    /* the child's trigger is a rerun */
    /* Applies if `instant_s` is 0: the parent's last trigger before the child's trigger decides, if there is one.
     * Otherwise the parent's newest trigger decides. */
    bool prefers_earlier_trigger;
};

/* The verdict under feature version 5, which ignores the child's trigger. The parent's firing counts as a success if it
 * has succeeded itself, if a rerun of it has, or if an ordinary trigger at or after its instant has. */
enum parent_verdict verdict_on_instant(struct schedule_draft *draft, const struct verdict_query *query);
/* The verdict from feature version 6 on. It differs from verdict_on_instant as follows:
 *
 * - If the child was triggered, a trigger of the parent that is older than the child's replaces the planned firing.
 * - The firing is pending while one of its runs holds a lock.
 * - If the firing has no record, or its miss is excused (ledger/reboots.h), a later success counts instead.
 * - A participant that joined its job after the firing is excused. */
enum parent_verdict verdict_on_firing(struct schedule_draft *draft, const struct verdict_query *query);

/* Returns the instant of the newest planned firing in the ledger, or 0 if there is none. Ignores records with
 * `is_ahead` or `is_unplanned`. */
int64_t verdict_newest_instant_s(struct schedule_draft *draft);
/* Returns the number of the newest trigger at or after `since_s`, or 0 if there is none. */
uint64_t verdict_newest_trigger(struct schedule_draft *draft, int64_t since_s);

#endif
