/* causes: which of status's cause codes the journal supports. */
#ifndef BATON_FLEET_JUDGE_CAUSES_H
#define BATON_FLEET_JUDGE_CAUSES_H

#include "history.h"

#define CAUSE_BIT(cause) (1U << (cause))
#define CAUSES_ALL       (CAUSE_BIT(CAUSE_COUNT) - 1)

/* The causes that describe a job's present state, not a firing. */
#define CAUSES_PRESENT                                                                                                 \
    (CAUSE_BIT(CAUSE_NO_HOST) | CAUSE_BIT(CAUSE_HOST_DOWN) | CAUSE_BIT(CAUSE_OVERRUN) | CAUSE_BIT(CAUSE_OVERDUE) |     \
     CAUSE_BIT(CAUSE_DISAGREEMENT) | CAUSE_BIT(CAUSE_RUNS_TWICE))

enum cause {
    CAUSE_EXIT_CODE,
    CAUSE_HOLDER_LOST,
    CAUSE_REVOKED,
    CAUSE_STOPPED,
    CAUSE_INTERRUPTED,
    CAUSE_MAX_RUNTIME,
    CAUSE_COULD_NOT_START,
    CAUSE_NOBODY_ASKED,
    CAUSE_PREVIOUS_RUNNING,
    CAUSE_COOLING_DOWN,
    CAUSE_FROZEN,
    CAUSE_DRAINED,
    CAUSE_GROUP_FULL,
    CAUSE_HALTED,
    CAUSE_DECLINED,
    CAUSE_DEPENDENCY,
    CAUSE_HOSTS_BUSY,
    CAUSE_CANCELLED,
    CAUSE_SERVICE_DOWN,
    CAUSE_NO_HOST,
    CAUSE_HOST_DOWN,
    CAUSE_OVERRUN,
    CAUSE_OVERDUE,
    CAUSE_DISAGREEMENT,
    CAUSE_RUNS_TWICE, /* never true, because every simulated host names its firings after its timetable */
    CAUSE_STAGE,
    CAUSE_REBOOTING,
    CAUSE_UNVERIFIED,
    CAUSE_UNKNOWN, /* a code that the judge doesn't know */
    CAUSE_COUNT,
};

enum cause cause_parse(const char *code);

/* Returns the set of causes that status could truthfully give for this run. */
unsigned grant_find_causes(const struct grant *grant);

/* Returns the set of causes that status could truthfully give for a turn that has not succeeded. */
unsigned turn_find_causes(const struct history *history, const struct firing *firing, int turn);

/* Returns the set of causes that may have kept the turn from starting before `until_ms`. */
unsigned turn_find_miss_causes(const struct history *history, const struct firing *firing, int turn, int64_t until_ms);

/* Returns when the job's run at `index` is overrunning, as docs/reference/status.md defines it. Time in outages doesn't
 * count toward `surely`. */
struct fact grant_find_overrun(const struct history *history, const struct job *job, size_t index);

/* When the job has had no success within `expected_every`. A rolling job needs one on this host. */
struct fact member_find_overdue(const struct history *history, const struct job *job, int host);

/* Returns when a success is first recorded, at or after `after_ms`, for a firing that is due at or after `due_ms`. A
 * rerun may not count. */
int64_t job_find_recovery(const struct job *job, int turn, int64_t due_ms, int64_t after_ms);

#endif
