/* job_rules: the rules from which job_advice.c takes a job's advice, and the actions that they share.
 *
 * A rule looks only at the present state of one job, and names one step. If another job has to be dealt with first, the
 * step names that job. A command that is not safe (see advice.h) is only ever the alternative.
 *
 * The rules ignore whether a run is already pending, which trigger_filter.c checks afterwards. They also leave most
 * pauses and drains to hold.c. */
#ifndef BATON_PROBLEMS_JOB_RULES_H
#define BATON_PROBLEMS_JOB_RULES_H

#include "problems/job.h"

enum scope {
    ANY_STATE,
    FAILING, /* the rule applies only in the state `failing` */
};

/* A table of rules ends with a zeroed entry. */
struct rule {
    const char *name;
    enum scope scope;
    bool (*applies)(const struct job_status *job);
    void (*advise)(struct advice *advice, const struct job_status *job);
};

/* ---- job_host_rules.c ---- */

extern const struct rule job_host_rules[];

/* The host that holds the others back, because it is missing or has halted the job; NULL: there is none. */
const struct retry_facts *job_find_blocking_host(const struct job_status *job);
/* The job, or the host of a rolling job, whose next run would end the problem or the halt; NULL: no run would. */
const struct retry_facts *job_find_runner(const struct job_status *job);

/* ---- job_run_rules.c ---- */

extern const struct rule job_run_rules[];

bool job_waits_for_parent(const struct job_status *job);
bool job_needs_script(const struct job_status *job); /* no agent would run a trigger, so somebody runs the script */

/* ---- shared by both ---- */

static inline bool job_has_participants(const struct job_status *job)
{
    return slice_is_present(job->constraints.job) && !job->is_participant;
}

static inline struct advised_action action_on_job(enum advice_verb verb, const struct job_status *job)
{
    return (struct advised_action){verb, .job = job->id};
}

/* An action on the job. For a rolling job it is on JOB@HOST, with the host that caused the job's state, unless that
 * host runs the job under the plain id JOB. */
static inline struct advised_action action_on_culprit(enum advice_verb verb, const struct job_status *job)
{
    struct advised_action action = action_on_job(verb, job);
    if (job_has_participants(job) && !job->is_caused_by_plain) {
        action.host = job->cause.holder;
    }
    return action;
}

static inline struct advised_action action_on_host(enum advice_verb verb, struct slice host)
{
    return (struct advised_action){verb, .host = host};
}

static inline struct advised_action action_on_retry(enum advice_verb verb, const struct retry_facts *retry)
{
    return (struct advised_action){verb, .job = retry->job, .host = retry->host};
}

static inline struct advised_action trigger_of_remaining(const struct job_status *job)
{
    return (struct advised_action){ADVISE_TRIGGER, .job = job->id, .remaining = true};
}

static inline bool round_is_under_way(const struct job_status *job)
{
    return job->round->counts[ROUND_RUNNING] + job->round->counts[ROUND_WAITING] > 0;
}

static inline bool is_failing(const struct job_status *job)
{
    return job->state == JOB_FAILING;
}

#endif
