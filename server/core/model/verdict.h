/* verdict: decides from a schedule's ledger whether one of its planned firings has succeeded, for the children that
 * wait for it. Private to core. */
#ifndef BATON_CORE_MODEL_VERDICT_H
#define BATON_CORE_MODEL_VERDICT_H

#include "core/model/schedule.h"

/* A rolling job has one verdict per participant. The verdict of the whole job is whichever of them comes first in this
 * list. */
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
    /* Chooses the deciding trigger if `instant_s` is 0. True: the parent's last trigger before the child's trigger
     * decides, if there is one. In all other cases, the parent's newest trigger decides. */
    bool prefers_earlier_trigger;
    /* A participant that has not tried the firing need not run it (PARENT_DRAINED) if its host has a pause of its own,
     * or has lost its turn to such a pause. A forced trigger must run all the same. */
    bool omits_paused_host;
    bool has_host_pause;
};

/* Returns the verdict on the parent's firing under feature version 5, which ignores the child's trigger. The firing
 * counts as a success if any of these has succeeded: the firing itself, a rerun of it, or a trigger at or after its
 * instant that is not a rerun. */
enum parent_verdict verdict_on_instant(struct schedule_draft *draft, const struct verdict_query *query);
/* Returns the verdict on the parent's firing from feature version 6 on. The main differences from verdict_on_instant
 * are:
 *
 * - If the child was triggered, and the parent was triggered between its firing and the child's trigger, the parent's
 *   trigger is judged instead of the firing. If the child's trigger is a rerun, only a rerun of the parent's firing
 *   counts for this.
 * - The verdict is PARENT_PENDING while a run of the firing holds a lock.
 * - If the firing has no record, or a reboot excuses its miss (ledger/reboots.h), the success of a later firing counts
 *   instead.
 * - A participant that joined its job after the firing is treated as if `is_excused` were set. */
enum parent_verdict verdict_on_firing(struct schedule_draft *draft, const struct verdict_query *query);

/* Returns the instant of the newest planned firing in the ledger, or 0 if there is none. Ignores records with
 * `is_ahead` or `is_unplanned`. */
int64_t verdict_newest_instant_s(struct schedule_draft *draft);
/* Returns the number of the newest trigger at or after `since_s`, or 0 if there is none. */
uint64_t verdict_newest_trigger(struct schedule_draft *draft, int64_t since_s);

#endif
