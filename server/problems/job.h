/* job: the problem and the notes of a job. core/status decides the job's state and its cause, and these functions add a
 * code, a text and advice. They are called while the response of GET /status is built. */
#ifndef BATON_PROBLEMS_JOB_H
#define BATON_PROBLEMS_JOB_H

#include "core/status.h"
#include "problems/hold.h"
#include "problems/problem.h"

void job_add_problem(const struct job_status *job, struct problem_list *list); /* nothing if it has none */
void job_add_notes(const struct job_status *job, struct problem_list *list);

/* ---- job_advice.c ---- */

/* Returns the advised actions for a job, also for one that is paused or about to have a problem. The caller closes the
 * result. */
struct advice job_advice(const struct job_status *job);
struct hold job_find_hold(const struct job_status *job);

/* For tests: the name of the rule that gives this advice (NULL: none applies), and of each rule in order (NULL after the last). */
const char *job_advice_rule(const struct job_status *job);
const char *job_advice_rule_at(size_t position);

/* ---- job_cause.c ---- */

/* Appends the cause to `text`, in sentences, and returns the problem's code. */
const char *job_describe_cause(const struct job_status *job, struct buffer *text);
struct slice job_cause_host(const struct job_status *job); /* absent: none, or unknown */
const char *job_firing_code(const struct job_firing *problem);

enum next_attempt job_next_attempt(const struct job_status *job); /* of the firing that is the job's cause */
bool job_is_being_retried(const struct job_status *job);          /* a run is under way that may end the problem */

/* Whether the job has no agent to take a firing, so that its problem ends when somebody runs its script by hand and the
 * script gets a firing. */
bool job_awaits_script(const struct job_status *job);

static inline bool job_missed_for(const struct job_status *job, enum firing_reason reason)
{
    return job->cause.kind == CAUSE_LAST_PROBLEM && job->history.problem.view.record.reason == reason;
}

#endif
