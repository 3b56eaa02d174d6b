/* verdict: what a schedule's ledger says about one planned firing, for the jobs that run after it. Private to core. */
#ifndef BATON_CORE_MODEL_VERDICT_H
#define BATON_CORE_MODEL_VERDICT_H

#include "core/model/schedule.h"

/* In order of precedence: a rolling job has the first verdict that any of its members has. */
enum parent_verdict { PARENT_PENDING, PARENT_FROZEN, PARENT_SUCCEEDED, PARENT_SKIPPED, PARENT_DRAINED };
#define PARENT_VERDICTS (PARENT_DRAINED + 1)

/* The firing has succeeded if its record has, or a rerun of it, or a plain trigger that was planned at or after it.
 * `instant_s` 0: the timetable has had no firing, and the newest trigger decides. `is_drained`: the schedule is a
 * member whose host is drained. */
enum parent_verdict verdict_on_instant(struct schedule_draft *draft, int64_t instant_s, bool is_drained);
int64_t verdict_newest_instant_s(struct schedule_draft *draft); /* of the planned records; 0: there is none */

#endif
