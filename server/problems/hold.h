/* hold: a pause or a drain that keeps a job from running again, and so from ending its problem.
 *
 * Somebody has set a hold on purpose, so advised actions neither end nor override it. The rules in job_advice.c ignore
 * holds, and hold_restrict_advice is applied to whatever they advise. */
#ifndef BATON_PROBLEMS_HOLD_H
#define BATON_PROBLEMS_HOLD_H

#include "core/status.h"
#include "problems/advice.h"

/* Points into the job's status. */
struct hold {
    const struct freeze_view *freeze; /* the pause or drain; NULL: there is no hold */
    struct slice job;                 /* that has to run */
    struct slice host;                /* where it has to run; absent: on any host */
    bool is_host_away;
};

/* `runner` is the job or host that has to run again, or NULL. Of several holds, a drain comes first, since a forced
 * trigger would not pass it. */
struct hold hold_find(const struct job_status *job, const struct retry_facts *runner);

/* Replaces the actions by one that shows the hold, and makes a command that gets past the hold the alternative. Only a
 * hold that is itself the problem is ended. */
void hold_restrict_advice(const struct hold *hold, const struct job_status *job, struct advice *advice);

/* Appends a sentence that says who has set the hold, and why. Nothing if there is no hold. */
void hold_describe(const struct hold *hold, const struct job_status *job, struct buffer *text);

#endif
