/* job: what holds for all schedules of one job, read from the pools. Private to core.
 *
 * Slices are valid until the table's next change. */
#ifndef BATON_CORE_STORE_JOB_H
#define BATON_CORE_STORE_JOB_H

#include "core/store/pools.h"

/* The constraints in force for a schedule of `job` that has `own`. Where hosts disagree, the most careful value wins:
 * the lowest `parallel` and `max_failures`, the longest pause, and `halts` if any participant has it. A former participant counts for `parallel`
 * while it has a grant. A schedule without a group or parents takes those of the first participant by id that has some; from feature
 * version 6 on, while an agent is up, only of participants with an agent. Stage and `reboots` are the schedule's own. The result's `job` is
 * present if the job is rolling. */
struct constraints job_constraints(const struct lock_table *table, struct slice job, const struct constraints *own);
uint32_t job_parallel(const struct lock_table *table, const struct constraints *in_force); /* in hosts */
uint32_t job_max_failures(const struct lock_table *table, const struct constraints *in_force);
uint64_t job_longest_turn_pause_ms(const struct lock_table *table, struct pool pauses);

/* The policy of the schedule `job` (may be absent), or else that of the table's draft. Its limits count for each participant
 * separately. False: neither has one. */
bool job_policy(const struct lock_table *table, struct slice job, struct policy *policy);
/* Starts of one occurrence that policy and timetable allow in the table's draft. */
uint32_t job_max_attempts(const struct lock_table *table);
/* Whether the table's draft is a participant of a rolling job, or its plain JOB. */
bool job_draft_is_rolling(const struct lock_table *table);

uint64_t job_count_grants(const struct lock_table *table, struct slice job); /* those of plain JOB included */
/* Whether plain JOB only carries the policy or timetable of a rolling job: it has participants with a timetable, and no
 * agent lists it. */
bool job_runs_only_on_participants(const struct lock_table *table, struct slice job);
bool job_has_agent_up(const struct lock_table *table, struct slice schedule_id); /* that lists it */
/* Whether the open draft is a participant whose host is drained. */
bool job_participant_is_drained(const struct lock_table *table);

/* A walk through the schedule `job` and then, by id, those whose constraints name it. A trigger, a stop and a resume
 * apply to all of these. The table may change meanwhile. */
struct job_walk {
    struct pool_walk named;
    bool has_begun;
};
struct job_walk job_walk_begin(struct slice job);
/* Opens the next one in the table's draft. NULL: no more. */
struct table_handle *job_walk_next(struct lock_table *table, struct job_walk *walk);

#endif
