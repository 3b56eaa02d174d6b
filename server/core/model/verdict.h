/* verdict: what a schedule's ledger says about one planned firing, for the jobs that run after it. Private to core. */
#ifndef BATON_CORE_MODEL_VERDICT_H
#define BATON_CORE_MODEL_VERDICT_H

#include "core/model/schedule.h"

/* In order of precedence: a rolling job has the first verdict that any of its participants has. */
enum parent_verdict { PARENT_PENDING, PARENT_FROZEN, PARENT_SUCCEEDED, PARENT_SKIPPED, PARENT_DRAINED };
#define PARENT_VERDICTS (PARENT_DRAINED + 1)

struct verdict_query {
    int64_t instant_s; /* the parent's last planned one; 0: there has been none, and its newest trigger decides */
    bool is_excused;   /* the schedule is a drained or a former participant */
    uint64_t trigger;  /* of the child; 0: its firing is planned */
    bool is_rerun;     /* that trigger is */
    bool prefers_earlier_trigger; /* without an instant, the last trigger before the child's decides, if there is one */
};

/* The firing has succeeded if its record has, or a rerun of it, or a plain trigger that was planned at or after it. Ignores the child's
 * trigger. For feature version 5. */
enum parent_verdict verdict_on_instant(struct schedule_draft *draft, const struct verdict_query *query);
/* From feature version 6 on, in addition:
 *
 * - A trigger that is older than the child's takes the place of the planned firing.
 * - The firing is pending while one of its runs holds a lock.
 * - If it has no record, or its miss is excused (ledger/reboots.h), a later success counts. A participant that joined after it is excused. */
enum parent_verdict verdict_on_firing(struct schedule_draft *draft, const struct verdict_query *query);

int64_t verdict_newest_instant_s(struct schedule_draft *draft); /* of the planned records; 0: there is none */
uint64_t verdict_newest_trigger(struct schedule_draft *draft, int64_t since_s); /* its number; 0: there is none */

#endif
