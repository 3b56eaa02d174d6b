/* job: the constraints, policy and counts that apply to all schedules of one job, mostly read from the pools (pools.h).
 * Private to core.
 *
 * Returned slices are valid until the table's next change. */
#ifndef BATON_CORE_STORE_JOB_H
#define BATON_CORE_STORE_JOB_H

#include "core/store/pools.h"

/* Merges `own`, the constraints of one schedule of `job`, with those of the job's participants, and returns the
 * constraints in force for that schedule. If the job has no participant, and no former participant has a grant, the
 * result is `own`. The result's `job` is present if the job is rolling.
 * - Where the job's hosts disagree, the strictest value wins: the lowest `parallel`, the longest turn pause, `halts` if
 *   any host has it, and the lowest `max_failures` among the hosts with `halts`. A former participant counts for
 *   `parallel` while it has a grant.
 * - If `own` has no group, or no parents, they are inherited from the first participant, by id, that has them. From
 *   feature version 6 on, while an undrained participant has an agent that is up, only the participants that an agent
 *   lists qualify for this.
 * - The stage and `reboots` are always those of `own`. */
struct constraints job_constraints(const struct lock_table *table, struct slice job, const struct constraints *own);
/* These two return `parallel` and `max_failures` as a number of hosts. A percentage refers to the job's undrained
 * participants, and is rounded down. `job_parallel` returns at least 1. */
uint32_t job_parallel(const struct lock_table *table, const struct constraints *in_force);
uint32_t job_max_failures(const struct lock_table *table, const struct constraints *in_force);
uint64_t job_longest_turn_pause_ms(const struct lock_table *table, struct pool pauses);

/* Reads the policy that applies to the schedule in the table's draft. If the schedule with the id `job` has a policy,
 * that policy applies, and its limits hold for each participant separately. Otherwise, or if `job` is absent, the
 * draft's own policy applies. Returns false if neither schedule has a policy. */
bool job_policy(const struct lock_table *table, struct slice job, struct policy *policy);
/* How many attempts at one occurrence the policy and the timetable allow for the schedule in the table's draft. */
uint32_t job_max_attempts(const struct lock_table *table);
/* Whether the schedule in the table's draft belongs to a rolling job, according to `job_constraints`. Besides current
 * and former participants, that can be true of the schedule whose id is just the job's name, without @HOST. */
bool job_draft_is_rolling(const struct lock_table *table);

/* Counts the live grants of all schedules of the job, including the one with the job's own id. */
uint64_t job_count_grants(const struct lock_table *table, struct slice job);
/* Whether the job runs only as JOB@HOST, so that the schedule JOB merely holds the job's policy or timetable. That is
 * assumed if the job has a participant with a timetable, and no agent lists the schedule JOB. */
bool job_runs_only_on_participants(const struct lock_table *table, struct slice job);
/* Whether an agent that is up lists the schedule. */
bool job_has_agent_up(const struct lock_table *table, struct slice schedule_id);
/* Whether the schedule in the table's draft is a participant whose host is drained. */
bool job_participant_is_drained(const struct lock_table *table);

/* Iterates over the schedules of a job: first the schedule whose id is `job`, if it exists, and then the schedules
 * whose constraints name the job, in the order of their ids. Commands for a whole job, such as a trigger or a stop,
 * find their targets this way. The table may change during the iteration. */
struct job_walk {
    struct pool_walk named;
    bool has_begun;
};
struct job_walk job_walk_begin(struct slice job);
/* Unpacks the next schedule into the table's draft, and returns its handle. Returns NULL at the end. */
struct table_handle *job_walk_next(struct lock_table *table, struct job_walk *walk);

#endif
