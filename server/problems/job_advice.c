/* Chooses the advice for a job: the one command that `baton status` suggests as the next step. The first rule that
 * applies (job_rules.h) names the command. Then trigger_filter.c and hold.c may replace it with one that shows why the
 * operator has to wait or decide. */
#include "problems/job_rules.h"
#include "problems/trigger_filter.h"

static const struct rule *const tables[] = {job_host_rules, job_run_rules}; /* the rules about hosts come first */

/* Returns NULL past the last rule. */
static const struct rule *rule_at(size_t position)
{
    for (size_t i = 0; i < _Countof(tables); i++) {
        for (const struct rule *rule = tables[i]; rule->name != nullptr; rule++) {
            if (position-- == 0) {
                return rule;
            }
        }
    }
    return nullptr;
}

static const struct rule *rule_find(const struct job_status *job)
{
    for (size_t i = 0; i < _Countof(tables); i++) {
        for (const struct rule *rule = tables[i]; rule->name != nullptr; rule++) {
            if ((rule->scope == ANY_STATE || is_failing(job)) && rule->applies(job)) {
                return rule;
            }
        }
    }
    return nullptr;
}

static bool advice_is_about_parent(const struct job_status *job)
{
    const struct rule *rule = rule_find(job);
    return rule != nullptr && rule->applies == job_waits_for_parent;
}

struct hold job_find_hold(const struct job_status *job)
{
    return hold_find(job, job_find_runner(job), advice_is_about_parent(job) ? &job->cause.parent : nullptr);
}

/* Describes what the rule's trigger would start: a parent, a host that holds the others back, or the job itself. */
static struct trigger_target find_target(const struct job_status *job)
{
    if (advice_is_about_parent(job)) {
        const struct blocking_parent *parent = &job->cause.parent;
        return (struct trigger_target){parent->id, .pending = parent->pending, .seen_token = parent->seen_token,
                                       .may_still_run = parent->may_still_run};
    }
    const struct retry_facts *host = job_find_blocking_host(job);
    const struct retry_facts *retry = host != nullptr ? host : &job->cause.retry;
    const struct advised_action subject =
        host != nullptr ? action_on_retry(ADVISE_TRIGGER, host) : action_on_culprit(ADVISE_TRIGGER, job);
    struct trigger_target target = {subject.job,
                                    subject.host,
                                    retry->pending,
                                    .seen_token = retry->seen_token,
                                    .has_agent = host != nullptr || job->has_agent,
                                    .is_away = retry->is_away,
                                    .was_skipped = retry->state == RETRY_SKIPPED};
    target.pending.is_running |= host != nullptr ? retry->state == RETRY_RUNNING : job_is_being_retried(job);
    if (!target.has_agent) { /* nobody takes a waiting firing by itself */
        target.pending.is_waiting = false;
        target.has_open_firing = retry->has_open_firing && job_needs_script(job);
    }
    if (retry == &job->cause.retry && (job->cause.kind == CAUSE_LAST_PROBLEM || job->cause.kind == CAUSE_HALT)) {
        target.may_still_run = job->history.problem.may_still_run && !job->history.problem.is_unreturned;
        target.is_result_unknown = job->history.problem.view.is_result_unknown;
    }
    return target;
}

struct advice job_advice(const struct job_status *job)
{
    struct advice advice = {0};
    const struct rule *rule = rule_find(job);
    if (rule != nullptr) {
        rule->advise(&advice, job);
        struct trigger_target target = find_target(job);
        if (slice_equal(advice.action.job, job->id) && !slice_is_present(advice.action.host)) {
            target.seen_token = job->seen_token; /* the trigger is for all hosts, not only the one that has failed */
        }
        trigger_filter(&target, &advice);
    }
    const struct hold hold = job_find_hold(job);
    hold_restrict_advice(&hold, job, &advice);
    return advice;
}

const char *job_advice_rule(const struct job_status *job)
{
    const struct rule *rule = rule_find(job);
    return rule != nullptr ? rule->name : nullptr;
}

const char *job_advice_rule_at(size_t position)
{
    const struct rule *rule = rule_at(position);
    return rule != nullptr ? rule->name : nullptr;
}
