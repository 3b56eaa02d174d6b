/* job_halt: decides whether failed or absent hosts keep the other hosts of a job or group from starting. Private to
 * core.
 *
 * A job is halted while more than `max_failures` of its hosts have failed. Only the failed hosts may then start. If the
 * job has `on_error: stop` (the flag `halts`), absent hosts count towards `max_failures` too, except the host that is
 * requesting the lock. From feature version 7 on, a job that has participants is halted only with `on_error: stop`.
 *
 * A halted job also blocks the other jobs of a group. A failed host blocks the group whose slot its failed run had
 * taken. An absent host with `on_error: stop` blocks the group that its own settings name. */
#ifndef BATON_CORE_STORE_JOB_HALT_H
#define BATON_CORE_STORE_JOB_HALT_H

#include "core/store/pools.h"

struct job_halt {
    enum outcome_code code; /* OUTCOME_HALTED or OUTCOME_HOST_DOWN; OUTCOME_DONE if there is no halt */
    struct slice host;
    const struct pool_entry *entry; /* the entry of the schedule that causes the halt */
};
/* Finds the halt that keeps the host `holder` from starting, first in `job` and then in the job's group. Without a
 * `holder`, the result applies to a host that has not failed and whose agent is up. `in_force` holds the job's
 * settings, and its `group` must be the group that applies, which may come from the job's policy. The result is valid
 * until the table's next change.
 *
 * Before feature version 6, a participant whose agents have all stopped does not count as absent, and an absent
 * participant blocks the failed hosts too. */
struct job_halt job_find_halt(const struct lock_table *table, struct slice job, const struct constraints *in_force,
                              struct slice holder);
/* Whether the job is halted by its own hosts, ignoring its group. Uses the rule of feature version 6 and later. */
bool job_is_halted(const struct lock_table *table, struct slice job);
/* Whether the job can tolerate a failure of the schedule `schedule_id`: counting that schedule once, at most
 * `max_failures` of the job's hosts have failed or are absent. The result is the same before and after the failure is
 * stored. */
bool job_tolerates_failure(const struct lock_table *table, struct slice job, struct slice schedule_id);

#endif
