/* visits: which jobs the loop looks at in an iteration. An agent may have thousands of jobs, and an event usually
 * concerns one. The loop therefore *visits* a job only when its timer has expired, or when it was *touched*. Whoever
 * changes a job's state or one of its firings outside a visit must touch the job.
 *
 * Jobs are numbered as in `agent->job_states`. Those from `job_count` on, which are no longer configured, are always
 * visited. */
#ifndef BATON_AGENT_VISITS_H
#define BATON_AGENT_VISITS_H

#include "agent/agenda/agenda.h"
#include "base/clock.h"

struct visits {
    struct agenda timers; /* when the loop must wake for each job, on CLOCK_BOOTTIME */
    struct agenda due;    /* like `timers`, but 0 for a job that is touched */
    uint64_t now_ms;
    int64_t skew_ms; /* the wall clock minus CLOCK_BOOTTIME, as the timers assume it */
};

/* All jobs begin as touched. Returns false without memory. */
bool visits_open(struct visits *visits, int job_count, const struct moment *now);
void visits_close(struct visits *visits);

/* Begins an iteration. Touches all jobs if the wall clock has been set. */
void visits_begin(struct visits *visits, const struct moment *now);

void visits_touch(struct visits *visits, int index);
void visits_touch_all(struct visits *visits);

/* Returns the first job from `from` on that is to be visited. The caller checks that it exists. */
int visits_next(const struct visits *visits, int from);

/* Ends the visit of a job, and sets its timer to `wait_ms` from now; UINT64_MAX: never. */
void visits_end(struct visits *visits, int index, uint64_t wait_ms);
uint64_t visits_wait_ms(const struct visits *visits); /* until the first timer */

#endif
