#include "problems/trigger_filter.h"

/* Returns the purpose of a trigger as the alternative, or NULL if nothing speaks against advising it. */
static const char *purpose_of_risky_trigger(const struct trigger_target *target)
{
    const struct {
        bool applies;
        const char *purpose;
    } risks[] = {
        {target->pending.is_waiting, "A run is already waiting to start. To run the job a second time"},
        {target->pending.is_running, "A run is already under way. To run the job a second time"},
        {target->may_still_run, "Once the script has ended, if its work is not done"},
        {target->was_skipped, "Once skip_if lets it run"},
        {target->is_result_unknown && !target->has_agent,
         "If it did not run, to open a firing that you then run by hand"},
        {target->is_result_unknown, "If it did not run, or may run twice"},
    };
    for (size_t i = 0; i < _Countof(risks); i++) {
        if (risks[i].applies) {
            return risks[i].purpose;
        }
    }
    return nullptr;
}

/* Only a job's hosts know a result that a restore has lost. Without an agent, only the history names those hosts. */
static struct advised_action look_at(const struct trigger_target *target, bool is_pending)
{
    if (target->is_away) {
        return (struct advised_action){ADVISE_HOSTS, .host = target->host};
    }
    if (target->is_result_unknown && target->has_agent && !is_pending) {
        return (struct advised_action){ADVISE_HOSTS, .prefix = target->job};
    }
    return (struct advised_action){ADVISE_HISTORY, .job = target->job, .host = target->host};
}

void trigger_filter(const struct trigger_target *target, struct advice *advice)
{
    if (!advice->has_action || advice->action.verb != ADVISE_TRIGGER) {
        return;
    }
    const char *purpose = purpose_of_risky_trigger(target);
    if (purpose == nullptr) {
        if (target->has_open_firing) {
            advice_set(advice, (struct advised_action){ADVISE_FIRINGS, .job = target->job});
        } else {
            advice->action.has_seen = true;
            advice->action.seen_token = target->seen_token;
        }
        return;
    }
    /* While a run is pending, a rule's own alternative stays, such as going on without the host. A second run takes a
     * plain trigger, because `--firing` and `--remaining` leave out what is pending. */
    bool is_pending = target->pending.is_waiting || target->pending.is_running;
    const struct advised_action plain = {ADVISE_TRIGGER, .job = target->job, .host = target->host};
    bool keeps_alternative = advice->purpose != nullptr && (is_pending || target->is_away);
    if (!keeps_alternative && (!target->has_open_firing || target->is_result_unknown)) {
        advice_set_alternative(advice, purpose, target->is_result_unknown && !is_pending ? advice->action : plain);
    }
    advice_set(advice, look_at(target, is_pending));
}
