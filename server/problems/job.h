/* job: the problem and the notes of a job. core/status decides the job's state and its cause, and these functions add a
 * code, a text and advice: the command that the operator should run. They are called while the response of GET /status
 * is built. */
#ifndef BATON_PROBLEMS_JOB_H
#define BATON_PROBLEMS_JOB_H

#include "core/status.h"
#include "problems/hold.h"
#include "problems/problem.h"

/* Adds the job's problem, if it has one. */
void job_add_problem(const struct job_status *job, struct problem_list *list);
void job_add_notes(const struct job_status *job, struct problem_list *list);

/* ---- double_runs.c ---- */

/* These append the texts of CAUSE_SIDES, of the note for `has_two_lines`, and of CAUSE_RUNS_TWICE. */
void job_describe_sides(const struct job_status *job, struct buffer *text);
void job_describe_two_lines(const struct job_status *job, struct buffer *text);
void job_describe_second_runs(const struct job_status *job, struct buffer *text);

/* ---- job_advice.c ---- */

/* Returns the advice for a job, also for one that is paused or about to have a problem. The caller closes the
 * result. */
struct advice job_advice(const struct job_status *job);
struct hold job_find_hold(const struct job_status *job);

/* For tests. job_advice_rule returns the name of the rule that applies to the job, or NULL if none does.
 * job_advice_rule_at returns the name of the rule at `position` in the table of rules, or NULL past its end. */
const char *job_advice_rule(const struct job_status *job);
const char *job_advice_rule_at(size_t position);

/* ---- job_run_rules.c ---- */

/* The instant of the firing that `trigger --firing` would repeat to end the problem; 0: the job needs a new firing. */
int64_t job_firing_to_rerun_s(const struct job_status *job);

/* ---- job_cause.c ---- */

/* Appends the cause to `text`, in sentences, and returns the problem's code. */
const char *job_describe_cause(const struct job_status *job, struct buffer *text);
struct slice job_cause_host(const struct job_status *job); /* the host with the fault; absent: none, or unknown */
const char *job_firing_code(const struct job_firing *problem);

/* The state of the next attempt at the firing that is the job's problem. */
enum next_attempt job_next_attempt(const struct job_status *job);
/* Whether a run is under way that may end the job's problem. */
bool job_is_being_retried(const struct job_status *job);

/* Whether the job is failing and has no agent that could retry it, because a script takes its lock over HTTP. For a
 * retry, somebody has to run that script by hand, and the script has to be granted a firing. Returns false for a
 * rolling job, and while a retry is running. Also returns false if the firing was missed for a reason that has another
 * remedy, such as a full group, or if its result is unknown. */
bool job_awaits_script(const struct job_status *job);

/* Whether the job's problem is a firing that may have succeeded in the cluster from before a restore. */
static inline bool job_result_is_unknown(const struct job_status *job)
{
    return job->cause.kind == CAUSE_LAST_PROBLEM && job->history.problem.view.is_result_unknown;
}

/* Whether the job's problem is a run whose script has lost its lock, and may still be running. */
static inline bool job_script_may_still_run(const struct job_status *job)
{
    return (job->cause.kind == CAUSE_LAST_PROBLEM || job->cause.kind == CAUSE_HALT) &&
           job->history.problem.may_still_run;
}

static inline bool job_missed_for(const struct job_status *job, enum firing_reason reason)
{
    return job->cause.kind == CAUSE_LAST_PROBLEM && job->history.problem.view.record.reason == reason;
}

#endif
