/* job_halt: decides whether failed or absent hosts keep the other hosts of a job or group from starting. Private to
 * core. A *participant* is a host of a rolling job, which runs on every host. A *group* is a set of slots that several
 * jobs share.
 *
 * A job is *halted* while more than `max_failures` of its hosts have failed. With `halts` (`on_error: stop`) in force,
 * absent hosts, whose agents are down or have stopped (pools.h), count as well, except the host that is requesting the
 * lock. While a job is halted, only its failed hosts may start. From feature version 7 on, a job that has participants
 * is halted only if `halts` is in force.
 *
 * A halted job also halts the other jobs of a group. That applies to the group whose slot a failed run had taken, and
 * to the group in an absent participant's constraints, if those have `halts`. */
#ifndef BATON_CORE_STORE_JOB_HALT_H
#define BATON_CORE_STORE_JOB_HALT_H

#include "core/store/pools.h"

struct job_halt {
    enum outcome_code code; /* OUTCOME_HALTED or OUTCOME_HOST_DOWN; OUTCOME_DONE if there is no halt */
    struct slice host;
    const struct pool_entry *entry; /* the entry of the schedule that causes the halt */
};
/* Finds the halt that keeps the host `holder` from starting, first in `job` and then in the job's group. If no `holder`
 * is given, the result is for any host that has not failed and is not absent. `in_force->group` must be the group in
 * force, which may come from the policy. The result is valid until the table's next change.
 *
 * Before feature version 6, a participant whose agents have all stopped does not count as absent, and an absent
 * participant blocks the failed hosts too. */
struct job_halt job_find_halt(const struct lock_table *table, struct slice job, const struct constraints *in_force,
                              struct slice holder);
/* Whether the job is halted by its own hosts, ignoring its group. Uses the rule of feature version 6 and later. */
bool job_is_halted(const struct lock_table *table, struct slice job);
/* Whether the job's failed and absent hosts stay within `max_failures` if the schedule `schedule_id` counts as failed.
 * The index in pools.h need not show that failure yet. */
bool job_tolerates_failure(const struct lock_table *table, struct slice job, struct slice schedule_id);

#endif
