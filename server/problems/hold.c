/* Adapts a job's advice (advice.h) to a hold (hold.h). */
#include "problems/hold.h"

#include "problems/text.h"

static struct hold hold_of_runner(const struct retry_facts *runner, const struct freeze_view *freeze)
{
    return (struct hold){freeze, .job = runner->job, .host = runner->host, .is_host_away = runner->is_away};
}

struct hold hold_find(const struct job_status *job, const struct retry_facts *runner,
                      const struct blocking_parent *parent)
{
    if (freeze_is_in_force(&job->absent_host_drain)) {
        return (struct hold){&job->absent_host_drain, .job = job->id, .host = job->absent_host.name};
    }
    if (runner != nullptr && freeze_is_in_force(&runner->drain)) {
        return hold_of_runner(runner, &runner->drain);
    }
    struct hold inherited = {0};
    if (parent != nullptr && freeze_is_in_force(&parent->hold)) {
        inherited = (struct hold){&parent->hold, .job = parent->id, .host = parent->held_host};
    }
    if (inherited.freeze != nullptr && inherited.freeze->is_drain) {
        return inherited;
    }
    if (freeze_is_in_force(&job->freeze)) {
        return (struct hold){&job->freeze, .job = job->id};
    }
    if (runner != nullptr && freeze_is_in_force(&runner->pause)) {
        return hold_of_runner(runner, &runner->pause);
    }
    return inherited;
}

/* ---- advice ---- */

static bool hold_is_the_problem(const struct hold *hold, const struct job_status *job)
{
    return freeze_is_of_restore(hold->freeze) || (hold->freeze == &job->absent_host_drain && hold->freeze->is_endless);
}

static struct advised_action action_to_end(const struct hold *hold)
{
    if (hold->freeze->is_drain) {
        return (struct advised_action){ADVISE_UNDRAIN, .host = hold->host};
    }
    enum advice_verb verb = freeze_is_of_restore(hold->freeze) ? ADVISE_UNFREEZE : ADVISE_RESUME;
    return (struct advised_action){verb, .job = hold->freeze->scope};
}

static struct advised_action action_to_show(const struct hold *hold)
{
    if (hold->freeze->is_drain) {
        return (struct advised_action){ADVISE_HOSTS, .host = hold->host};
    }
    struct slice prefix = hold->freeze->scope;
    if (prefix.base[prefix.len - 1] == '*') {
        prefix.len--;
    }
    return (struct advised_action){ADVISE_FREEZES, .job = prefix.len > 0 ? prefix : slice_of(nullptr)};
}

/* Whether `action` triggers the job that the hold pauses. */
static bool action_can_be_forced(const struct advised_action *action, const struct hold *hold)
{
    return !hold->freeze->is_drain && action->verb == ADVISE_TRIGGER && slice_equal(action->job, hold->job);
}

static void set_forced_alternative(struct advice *advice, const char *purpose, struct advised_action trigger)
{
    trigger.force = true;
    advice_set_alternative(advice, purpose, trigger);
}

static void set_ending_alternative(struct advice *advice, const struct hold *hold)
{
    advice_set_alternative(advice,
                           hold->freeze->is_drain ? "To end the drain, so that this host runs jobs again"
                                                  : "To end the pause, so that every job that it covers can start",
                           action_to_end(hold));
}

/* Chooses the alternative for a job that has a hold. `usual` is the advice that the job would get without the hold.
 *
 * If the hold is on one host, an alternative that goes on without that host stays: an absent host would not run the job
 * even without the hold, and the other hosts wait for a failed one in spite of the hold. Otherwise a forced trigger is
 * preferred to ending a pause, because it leaves the other jobs paused. */
static void choose_alternative(struct advice *advice, const struct hold *hold, const struct advice *usual)
{
    bool has_alternative = usual->purpose != nullptr;
    bool frees_other_hosts = slice_is_present(hold->host) && usual->alternative.halt;
    if (has_alternative && (hold->is_host_away || frees_other_hosts)) {
        advice_set_alternative(advice, usual->purpose, usual->alternative);
    } else if (usual->has_action && action_can_be_forced(&usual->action, hold)) {
        set_forced_alternative(advice, "To run only this job in spite of the pause", usual->action);
    } else if (has_alternative && action_can_be_forced(&usual->alternative, hold)) {
        set_forced_alternative(advice, "To run only this job in spite of the pause, at the risk of a second run",
                               usual->alternative);
    } else {
        set_ending_alternative(advice, hold);
    }
}

void hold_restrict_advice(const struct hold *hold, const struct job_status *job, struct advice *advice)
{
    if (hold->freeze == nullptr) {
        return;
    }
    struct advice restricted = {0};
    if (hold_is_the_problem(hold, job)) {
        advice_set(&restricted, action_to_end(hold));
    } else if (job->state == JOB_PAUSED) { /* the job has no problem, and its status already shows the pause */
        set_ending_alternative(&restricted, hold);
    } else {
        advice_set(&restricted, action_to_show(hold));
        choose_alternative(&restricted, hold, advice);
    }
    advice_close(advice);
    *advice = restricted;
}

/* ---- text ---- */

void hold_describe(const struct hold *hold, const struct job_status *job, struct buffer *text)
{
    if (hold->freeze == nullptr ||
        job->state == JOB_PAUSED) { /* the cause of a paused job already describes the pause */
        return;
    }
    if (hold->freeze->is_drain) {
        buffer_printf(text, " Host %.*s is drained ", SLICE_PRINT(hold->host));
    } else if (slice_is_present(hold->host)) {
        buffer_printf(text, " %.*s@%.*s is paused ", SLICE_PRINT(hold->job), SLICE_PRINT(hold->host));
    } else if (slice_equal(hold->job, job->id)) {
        buffer_printf(text, " It is paused ");
    } else {
        buffer_printf(text, " The job %.*s is paused ", SLICE_PRINT(hold->job));
    }
    append_actor_and_reason(text, hold->freeze);
    if (strchr(".!?", text->base[text->len - 1]) == nullptr) {
        buffer_printf(text, ".");
    }
}
