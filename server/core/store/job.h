/* job: what holds for all schedules of one job, read from the pools. Private to core. The rules are in model/constraints.h.
 *
 * Slices are valid until the table's next change. */
#ifndef BATON_CORE_STORE_JOB_H
#define BATON_CORE_STORE_JOB_H

#include "core/store/pools.h"

/* The constraints in force for a schedule of `job` that has `own`. Their `job` is present if the job is rolling. */
struct constraints job_constraints(const struct lock_table *table, struct slice job, const struct constraints *own);
uint64_t job_longest_pause_ms(const struct lock_table *table, struct pool pauses);

/* The policy of the schedule `job` (may be absent), or else that of the table's draft. False: neither has one. */
bool job_policy(const struct lock_table *table, struct slice job, struct policy *policy);
/* Starts of one occurrence that policy and timetable allow in the table's draft. */
uint32_t job_max_attempts(const struct lock_table *table);

uint64_t job_count_grants(const struct lock_table *table, struct slice job); /* those of plain JOB included */
/* Whether the schedule only carries the policy or timetable of a rolling job: it has members, and no agent lists it. */
bool job_runs_only_on_members(const struct lock_table *table, struct slice job);
/* Whether the open draft is a member whose host is drained. */
bool job_member_is_drained(const struct lock_table *table);

struct job_halt {
    enum obstacle obstacle; /* NONE, HALT or HOST_DOWN */
    struct slice host;
    const struct pool_entry *entry; /* of the schedule that causes it */
};
/* What halts `holder` (absent: anybody else) in `job`. `in_force` has the group in force, which may be the policy's. */
struct job_halt job_find_halt(const struct lock_table *table, struct slice job, const struct constraints *in_force,
                              struct slice holder);

/* A walk through the schedule `job` and those whose constraints name it. The table may change meanwhile. */
struct job_walk {
    struct pool_walk named;
    bool has_begun;
};
struct job_walk job_walk_begin(struct slice job);
/* Opens the next one in the table's draft. NULL: no more. */
struct table_node *job_walk_next(struct lock_table *table, struct job_walk *walk);

#endif
