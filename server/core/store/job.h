/* job: the constraints, policy and counts that apply to all schedules of one job, mostly read from the pools (pools.h).
 * Private to core.
 *
 * Returned slices are valid until the table's next change.
 *
 * A *rolling job* runs on every host. A *participant* is one of its hosts, with the schedule JOB@HOST. Its
 * *constraints* are the settings that its client sends. They include the *turn pause* between the runs of two hosts,
 * the *parents* that the job runs after, and `halts`, with which failed hosts stop the others. The table's *draft* is
 * the unpacked schedule that the current command or read works on. */
#ifndef BATON_CORE_STORE_JOB_H
#define BATON_CORE_STORE_JOB_H

#include "core/store/pools.h"

/* Returns the constraints in force for a schedule of `job` whose own constraints are `own`. If the job has no
 * participant, and no former one with a grant, the result is `own`. The result's `job` is present if the job is
 * rolling.
 * - Where the job's hosts disagree, the strictest value wins: the lowest `parallel`, the longest turn pause, `halts` if
 *   any participant has it, and the lowest `max_failures` of those with `halts`. A former participant counts for
 *   `parallel` while it has a grant.
 * - A schedule without a group or without parents takes them from the first participant, by id, that has them. From
 *   feature version 6 on, while an undrained participant's agent is up, only participants with an agent count for this.
 * - The stage and `reboots` are always those of `own`. */
struct constraints job_constraints(const struct lock_table *table, struct slice job, const struct constraints *own);
/* These two return `parallel` and `max_failures` as a number of hosts. A percentage refers to the job's undrained
 * participants, and is rounded down. `job_parallel` returns at least 1. */
uint32_t job_parallel(const struct lock_table *table, const struct constraints *in_force);
uint32_t job_max_failures(const struct lock_table *table, const struct constraints *in_force);
uint64_t job_longest_turn_pause_ms(const struct lock_table *table, struct pool pauses);

/* Reads the policy that applies to the table's draft: that of the schedule `job` if there is one, or else the draft's
 * own. `job` may be absent. The limits of a job's policy apply to each participant separately. Returns false if neither
 * schedule has a policy. */
bool job_policy(const struct lock_table *table, struct slice job, struct policy *policy);
/* How many attempts at one occurrence the policy and the timetable allow for the schedule in the table's draft. */
uint32_t job_max_attempts(const struct lock_table *table);
/* Whether the schedule in the table's draft belongs to a rolling job, according to `job_constraints`. It may be a
 * current or former participant, or the schedule with that job's own id (plain JOB). */
bool job_draft_is_rolling(const struct lock_table *table);

/* Counts the live grants of all schedules of the job, including the one with the job's own id. */
uint64_t job_count_grants(const struct lock_table *table, struct slice job);
/* Whether the schedule with the job's own id (plain JOB) never runs, and only holds the policy or timetable of a
 * rolling job. That is so if the job has a participant with a timetable, and no agent lists plain JOB. */
bool job_runs_only_on_participants(const struct lock_table *table, struct slice job);
/* Whether an agent that is up lists the schedule. */
bool job_has_agent_up(const struct lock_table *table, struct slice schedule_id);
/* Whether the schedule in the table's draft is a participant whose host is drained. */
bool job_participant_is_drained(const struct lock_table *table);

/* Iterates over the schedules of a job: first the one whose id is `job`, if it exists, and then, by id, those whose
 * constraints name the job. Commands for a whole job, such as a trigger or a stop, find their targets this way. The
 * table may change during the iteration. */
struct job_walk {
    struct pool_walk named;
    bool has_begun;
};
struct job_walk job_walk_begin(struct slice job);
/* Unpacks the next schedule into the table's draft, and returns its handle. Returns NULL at the end. */
struct table_handle *job_walk_next(struct lock_table *table, struct job_walk *walk);

#endif
