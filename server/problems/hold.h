/* hold: a pause of a job or a drain of a host that keeps a job from running again, and so from ending its problem.
 *
 * Somebody has set a hold on purpose, so the commands that `baton status` advises (advice.h) normally neither end nor
 * override it. The rules in job_rules.h choose those commands, and hold_restrict_advice then adapts them to the
 * hold. */
#ifndef BATON_PROBLEMS_HOLD_H
#define BATON_PROBLEMS_HOLD_H

#include "core/status.h"
#include "problems/advice.h"

/* The hold on one job. Its pointers and slices point into the job's struct job_status. */
struct hold {
    const struct freeze_view *freeze; /* the pause or drain; NULL: there is no hold */
    struct slice job;                 /* the job that has to run; may be another job, such as a parent */
    struct slice host;                /* the host on which it has to run; absent: any host */
    bool is_host_away;
};

/* Finds the pause or drain that keeps the job's problem from ending. `runner` describes the job or host that has to run
 * again, and may be NULL. `parent` is the job that this run waits for, whose hold counts too, or NULL. A
 * drain takes precedence over a pause, because a forced trigger doesn't override a drain. */
struct hold hold_find(const struct job_status *job, const struct retry_facts *runner,
                      const struct blocking_parent *parent);

/* Adapts a job's advice to its hold. Does nothing if there is no hold.
 *
 * Normally the advised action is replaced by one that shows the hold, and a command that ends or overrides the hold
 * becomes the alternative. A job in the state `paused` gets only that alternative. Ending the hold is advised directly
 * only if the hold is itself the problem: the pause after a restore, or an indefinite drain that leaves the job without
 * a host. */
void hold_restrict_advice(const struct hold *hold, const struct job_status *job, struct advice *advice);

/* Appends a sentence that says who has set the hold, and why. Appends nothing if there is no hold, or if the job's
 * state is `paused`. */
void hold_describe(const struct hold *hold, const struct job_status *job, struct buffer *text);

#endif
