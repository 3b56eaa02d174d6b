/* job_halt: whether failed or absent hosts keep the others from starting. Private to core.
 *
 * A job is *halted* while more than `max_failures` of its hosts have failed or, with `halts` in force, are absent. Then only its failed
 * hosts start. A halted job also halts each group that one of these hosts has a halt in, or names together with `halts`.
 * Since feature version 7, a job that has participants is halted only with `halts` in force. */
#ifndef BATON_CORE_STORE_JOB_HALT_H
#define BATON_CORE_STORE_JOB_HALT_H

#include "core/store/pools.h"

struct job_halt {
    enum outcome_code code; /* HALTED or HOST_DOWN; DONE: there is no halt */
    struct slice host;
    const struct pool_entry *entry; /* of the schedule that causes it */
};
/* What halts `holder` (absent: anybody else), first in `job` and then in its group. `in_force` has the group in force, which may be
 * the policy's. The result is valid until the table's next change.
 *
 * Before feature version 6 a participant whose agents have stopped is not absent, and an absent one halts the failed hosts too. */
struct job_halt job_find_halt(const struct lock_table *table, struct slice job, const struct constraints *in_force,
                              struct slice holder);
bool job_is_halted(const struct lock_table *table, struct slice job); /* by its own hosts; since feature version 6 */
/* Whether the job is within `max_failures` with this schedule counted as failed, which the pools may not show yet. */
bool job_tolerates_failure(const struct lock_table *table, struct slice job, struct slice schedule_id);

#endif
