/* verdict: what a schedule's ledger says about one planned firing, for the jobs that run after it. Private to core. The rules are in
 * constraints.h. */
#ifndef BATON_CORE_MODEL_VERDICT_H
#define BATON_CORE_MODEL_VERDICT_H

#include "core/model/schedule.h"

/* Of a rolling job's members, the first one that applies to any. */
enum parent_verdict { PARENT_PENDING, PARENT_FROZEN, PARENT_SUCCEEDED, PARENT_SKIPPED, PARENT_DRAINED };
#define PARENT_VERDICTS (PARENT_DRAINED + 1)

/* `instant_s` 0: the timetable has had no firing. `is_drained`: it is a member whose host is. */
enum parent_verdict verdict_on_instant(struct schedule_draft *draft, int64_t instant_s, bool is_drained);
int64_t verdict_newest_instant_s(struct schedule_draft *draft); /* of the planned records; 0: there is none */

#endif
