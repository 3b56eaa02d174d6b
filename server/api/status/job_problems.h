/* job_problems: what a job adds to the problems and notes, and the commands that end its problem. */
#ifndef BATON_API_STATUS_JOB_PROBLEMS_H
#define BATON_API_STATUS_JOB_PROBLEMS_H

#include "api/status/problem_list.h"
#include "core/status.h"

void job_add_problem(const struct job_status *job, struct problem_list *list); /* nothing if it has none */
void job_add_notes(const struct job_status *job, struct problem_list *list);

/* ---- advice.c ---- */

/* Also for a job that is paused, or about to have a problem. The caller closes it. */
struct advice job_advice(const struct job_status *job);

/* ---- jobs.c ---- */

const char *job_describe_cause(const struct job_status *job, struct buffer *text); /* sentences; returns the code */
void append_duration(struct buffer *text, uint64_t ms);                /* in its two largest units, as in "1h30m" */
void append_certificate_lapse(struct buffer *text, int64_t expired_s); /* a further sentence; nothing for 0 */

static inline bool job_missed_for(const struct job_status *job, enum firing_reason reason)
{
    return job->cause.kind == CAUSE_LAST_PROBLEM && job->history.problem.view.record.reason == reason;
}

#endif
