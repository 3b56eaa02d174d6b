/* trigger_filter: keeps "Next:" from advising a trigger that could run a job twice, or that would be of no use.
 *
 * The rules in job_rules.h advise a trigger wherever another run would end the problem. This filter then decides, for
 * all of them, whether the operator has to wait or look first. */
#ifndef BATON_PROBLEMS_TRIGGER_FILTER_H
#define BATON_PROBLEMS_TRIGGER_FILTER_H

#include "core/status.h"
#include "problems/advice.h"

/* What is known about the job, or the host of a rolling job, that a trigger would start. */
struct trigger_target {
    struct slice job;
    struct slice host; /* absent: the job as a whole */
    struct pending_run pending;
    uint64_t seen_token;
    bool has_agent;
    bool is_away;           /* the host is absent */
    bool was_skipped;       /* skip_if has skipped the last trigger */
    bool has_open_firing;   /* no agent has the job, and its script would get an open firing instead of the trigger */
    bool may_still_run;     /* its script has lost the lock, and has not reported since */
    bool is_result_unknown; /* it may have succeeded in the cluster from before a restore */
};

/* If the advised action is a trigger that is not safe for `target`, replaces it with an action that shows why. The
 * trigger normally becomes the alternative. A trigger that stays gets `--seen`, so that it is still safe if the job
 * starts before the operator runs it. */
void trigger_filter(const struct trigger_target *target, struct advice *advice);

#endif
