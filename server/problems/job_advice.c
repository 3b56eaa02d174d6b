/* Chooses the advice for a job: the commands that `baton status` suggests to the operator. The advice comes from the
 * first rule that applies. The table `rules` at the end of this file has their order.
 *
 * A rule normally advises the commands that end the problem once the operator has repaired the fault. It advises only a
 * command that shows information if the repair alone ends the problem, or if the command that would end it is not safe
 * (see advice.h). The unsafe command is then the rule's alternative.
 *
 * The rules leave most pauses and drains to hold.c, which adapts the advice afterwards.
 *
 * A *canary* is a host in an earlier stage of a rolling job. A job's *ancestors* are its parents and the jobs that they
 * in turn wait for. */
#include "problems/job.h"

#define PURPOSE_OF_GOING_ON "To go on without that host, so that the other hosts run the job"
#define PURPOSE_OF_WAIVER   "To go on without a success there, so that the other hosts run the job"
#define PURPOSE_OF_SCRIPT_REVOKE                                                                                       \
    "To give up on the run, once you have ended it on that host (revoking does not stop a script)"

/* ---- actions ---- */

static bool job_has_participants(const struct job_status *job)
{
    return slice_is_present(job->constraints.job) && !job->is_participant;
}

static struct advised_action action_on_job(enum advice_verb verb, const struct job_status *job)
{
    return (struct advised_action){verb, .job = job->id};
}

/* An action on the job. For a rolling job it is on JOB@HOST, with the host that caused the job's state, unless that
 * host runs the job under the plain id JOB. */
static struct advised_action action_on_culprit(enum advice_verb verb, const struct job_status *job)
{
    struct advised_action action = action_on_job(verb, job);
    if (job_has_participants(job) && !job->is_caused_by_plain) {
        action.host = job->cause.holder;
    }
    return action;
}

static struct advised_action action_on_host(enum advice_verb verb, struct slice host)
{
    return (struct advised_action){verb, .host = host};
}

static struct advised_action action_on_retry(enum advice_verb verb, const struct retry_facts *retry)
{
    return (struct advised_action){verb, .job = retry->job, .host = retry->host};
}

static struct advised_action trigger_of_remaining(const struct job_status *job)
{
    return (struct advised_action){ADVISE_TRIGGER, .job = job->id, .remaining = true};
}

/* Adds an action that only shows information, for a job that must not be triggered now. It also keeps advice_merge from
 * adding the triggers that the job's children advise. */
static void add_look(struct advice *advice, struct advised_action action)
{
    advice_add(advice, action);
    advice->bars_triggers = true;
}

static bool run_is_pending(const struct retry_facts *retry)
{
    return retry->pending.is_waiting || retry->pending.is_running;
}

static bool trigger_may_run_twice(const struct retry_facts *retry)
{
    return run_is_pending(retry) || retry->pending.may_be_waiting;
}

static struct advised_action history_of(struct advised_action trigger)
{
    return (struct advised_action){ADVISE_HISTORY, .job = trigger.job, .host = trigger.host};
}

static void add_look_at_skip(struct advice *advice, struct advised_action trigger)
{
    add_look(advice, history_of(trigger));
    advice_set_alternative(advice, "Once skip_if lets it run", trigger);
}

static void add_look_at_late_retry(struct advice *advice, struct advised_action trigger)
{
    add_look(advice, history_of(trigger));
    advice_set_alternative(advice, "If no host still waits to retry it, at the risk of a second run", trigger);
}

/* ---- reruns ---- */

static bool round_is_under_way(const struct job_status *job)
{
    return job->round->counts[ROUND_RUNNING] + job->round->counts[ROUND_WAITING] > 0;
}

/* Whether the job's problem is a missed turn in the newest round that included all hosts. That round is
 * `job->whole_round`, and not `job->round`, which may be a later retry on only some hosts. */
static bool problem_is_missed_turn(const struct job_status *job)
{
    const struct firing_image *record = &job->history.problem.view.record;
    const struct round *round = job->whole_round;
    return job->cause.kind == CAUSE_LAST_PROBLEM && !job->is_caused_by_plain && record->state == FIRING_MISSED &&
           record->planned_s == round->key.planned_s && record->trigger == round->key.trigger &&
           round->counts[ROUND_MISSED] > 0;
}

/* Whether to advise `trigger --remaining`, which covers all hosts that have to run again. */
static bool round_is_unfinished(const struct job_status *job)
{
    const size_t *counts = job->round->counts;
    /* If the problem is a trigger for a single host, that host may have succeeded in the round itself, and
     * `--remaining` would then leave it out. */
    bool is_of_one_host = job->cause.kind == CAUSE_LAST_PROBLEM && job->history.problem.view.record.is_solo;
    return job_has_participants(job) && !is_of_one_host &&
           (counts[ROUND_FAILED] > 1 || counts[ROUND_MISSED] > 0 || problem_is_missed_turn(job));
}

/* Whether the problem is a turn that was refused as `cooling_down` and is still open. `trigger --remaining` leaves out
 * a host with an open turn, although this host may never request the turn again. */
static bool turn_may_be_dropped(const struct job_status *job)
{
    return job_missed_for(job, FIRING_REASON_COOLING_DOWN) && job->history.problem.is_open;
}

/* The trigger that runs the job again. An unfinished round gets `trigger --remaining`, unless that could leave out the
 * host with the problem (turn_may_be_dropped). A failed or missed firing is rerun under its own planned time, with
 * `trigger --firing`.
 *
 * A firing that is still open cannot be rerun, so a plain trigger makes up for it. A host's turn in a rolling job and a
 * failed trigger also get a plain trigger, unless they were themselves reruns. */
static struct advised_action rerun_of(const struct job_status *job)
{
    if (round_is_unfinished(job) && !turn_may_be_dropped(job)) {
        return trigger_of_remaining(job);
    }
    const struct job_firing *problem = &job->history.problem;
    const struct firing_image *record = &problem->view.record;
    bool is_rolling = slice_is_present(job->constraints.job);
    struct advised_action rerun = action_on_culprit(ADVISE_TRIGGER, job);
    if (job->cause.kind == CAUSE_LAST_PROBLEM && !problem->is_run && !problem->is_open) {
        rerun.firing_s = record->trigger != 0 || is_rolling ? record->rerun_of_s : record->planned_s;
    }
    return rerun;
}

static void advise_rerun(struct advice *advice, const struct job_status *job)
{
    advice_add(advice, rerun_of(job));
}

/* ---- the host that halts the job ---- */

static bool is_halted(const struct job_status *job)
{
    return slice_is_present(job->halt.host) && job->state != JOB_NO_HOST;
}

/* Whether the job's cause is a failed host, and the job is halted by one of its own hosts. If several hosts have
 * failed, `job->cause` and `job->halt` may name different ones. The advice then follows the cause, since the operator
 * repairs the host that is named there. */
static bool cause_is_halt(const struct job_status *job)
{
    return job->cause.kind == CAUSE_HALT && slice_equal(job->halt.job, job->id) && !job->is_caused_by_plain;
}

static const struct retry_facts *halting_host(const struct job_status *job)
{
    return cause_is_halt(job) ? &job->cause.retry : &job->halt.retry;
}

static enum firing_reason halting_reason(const struct job_status *job)
{
    return cause_is_halt(job) ? job->history.problem.view.record.reason : job->halt.reason;
}

/* The action that waives a failure: `resume --halt` lets the other hosts go on although the failed host has not
 * succeeded. If other hosts have failed too, it names this host, so that their failures still count. */
static struct advised_action waiver_of(struct slice job_id, const struct retry_facts *failed)
{
    struct advised_action waiver = {ADVISE_RESUME, .job = job_id, .halt = true};
    if (failed->has_other_failures) {
        waiver.host = failed->host;
    }
    return waiver;
}

/* Whether waiving the failure is safe enough to advise. It is if the turn failed with an exit code, which shows that
 * the host survived the turn, and the host has no stage. A host with a stage may be a canary, whose failure must stop
 * the round. It is also safe if no host has the job any more, since the job can then do no harm. */
static bool waiver_is_safe(const struct job_status *job, const struct retry_facts *failed, enum firing_reason reason)
{
    bool has_no_hosts = !job->has_timetable && !job->is_participant && slice_equal(failed->job, job->id);
    return has_no_hosts || (reason == FIRING_REASON_EXIT_CODE && !failed->has_stage);
}

/* If this job missed a firing because another job in its group was halted, adds a rerun of this job after the actions
 * that end the halt. */
static void add_rerun_after_halt(struct advice *advice, const struct job_status *job)
{
    if (job_missed_for(job, FIRING_REASON_HALTED) && !slice_equal(job->halt.job, job->id) && job->has_agent &&
        !trigger_may_run_twice(&job->cause.retry)) {
        advice->n_root_actions = advice_size(advice);
        advise_rerun(advice, job);
    }
}

/* Returns the advice for a problem that the job has apart from the halt of another job in its group, since the end of
 * the halt does not clear such a problem. Advice that only shows information is left out, unless the job has to wait
 * for an ancestor. */
static struct advice advice_apart_from_halt(const struct job_status *job)
{
    struct advice own = {0};
    if (job->state != JOB_FAILING || slice_equal(job->halt.job, job->id) || job_missed_for(job, FIRING_REASON_HALTED)) {
        return own;
    }
    struct job_status unhalted = *job;
    unhalted.halt = (struct halt_status){0};
    own = job_advice(&unhalted);
    if (advice_only_reads(&own) && job->cause.ancestors.count == 0) {
        advice_close(&own);
        return (struct advice){0};
    }
    return own;
}

static bool advice_triggers(const struct advice *advice, struct slice job_id)
{
    for (size_t i = 0; i < advice_size(advice); i++) {
        if (advice_at(advice, i)->verb == ADVISE_TRIGGER && slice_equal(advice_at(advice, i)->job, job_id)) {
            return true;
        }
    }
    return false;
}

/* Adds `ending`, which ends the halt, and then the actions for the job's own problem. If those trigger the halted job
 * as an ancestor, they retry its failed host too, and a separate retry would run that host twice. */
static void add_end_of_halt(struct advice *advice, const struct job_status *job, struct advised_action ending)
{
    struct advice own = advice_apart_from_halt(job);
    if (ending.verb != ADVISE_TRIGGER || !advice_triggers(&own, job->halt.job)) {
        advice_add(advice, ending);
    }
    if (advice_size(&own) > 0) {
        advice->n_root_actions = advice_size(advice);
        advice->bars_triggers = own.bars_triggers;
    }
    for (size_t i = 0; i < advice_size(&own); i++) {
        advice_add(advice, *advice_at(&own, i));
    }
    advice_close(&own);
    add_rerun_after_halt(advice, job);
}

/* ---- missing hosts ---- */

/* Whether the job's cause names a host that is away, and that absence is what needs repair. A drained host doesn't
 * count, unless it has failed with `on_error: stop`: a drain doesn't clear such a failure. */
static bool cause_is_missing_host(const struct job_status *job)
{
    const struct job_cause *cause = &job->cause;
    bool names_halt = job_missed_for(job, FIRING_REASON_HALTED) && slice_is_present(job->halt.host);
    bool outlives_agent = cause->kind == CAUSE_OVERRUN && cause->agent == AGENT_STOPPED;
    return cause->retry.is_away && !names_halt && !outlives_agent &&
           (!freeze_is_in_force(&cause->retry.drain) || cause->kind == CAUSE_HALT);
}

/* Returns the facts about the host whose absence has caused a rolling job's problem, or NULL if there is none. A host
 * counts as absent (`is_away`) if its agent is down or has stopped, and the host is not rebooting. */
static const struct retry_facts *missing_host(const struct job_status *job)
{
    const struct retry_facts *halting = halting_host(job);
    if (cause_is_missing_host(job)) {
        return &job->cause.retry;
    }
    if (!halting->is_away || job->state == JOB_STUCK) {
        return NULL;
    }
    /* A job in the state `no_host` may have lost its last host during that host's turn. Only `job->halt` shows this,
     * and is_halted() returns false in that state, so it is checked separately. */
    bool died_in_turn = slice_equal(job->halt.job, job->id) && halting->is_unfinished;
    return is_halted(job) || died_in_turn ? halting : NULL;
}

static struct advised_action going_on_without(const struct retry_facts *missing)
{
    return (struct advised_action){ADVISE_RESUME, .job = missing->job, .without = missing->host};
}

static bool host_died_in_turn(const struct job_status *job)
{
    const struct retry_facts *missing = missing_host(job);
    return missing != NULL && missing->is_unfinished && missing->has_agent;
}

static bool retry_awaits_dead_host(const struct job_status *job)
{
    return host_died_in_turn(job) && missing_host(job)->pending.is_waiting;
}

static void advise_awaiting_dead_host(struct advice *advice, const struct job_status *job)
{
    const struct retry_facts *missing = missing_host(job);
    add_look(advice, action_on_host(ADVISE_HOSTS, missing->host));
    advice_set_alternative(advice, PURPOSE_OF_GOING_ON, going_on_without(missing));
}

/* Advises a trigger for the host that died in its turn. The trigger waits until that host returns, and the other hosts
 * wait until it has succeeded. */
static void advise_retry_of_dead_host(struct advice *advice, const struct job_status *job)
{
    const struct retry_facts *missing = missing_host(job);
    advice_add(advice, action_on_retry(ADVISE_TRIGGER, missing));
    advice_set_alternative(advice, PURPOSE_OF_GOING_ON, going_on_without(missing));
    add_rerun_after_halt(advice, job);
}

static bool host_is_missing(const struct job_status *job)
{
    return missing_host(job) != NULL;
}

/* Advises looking at the missing host, which the operator should start. Going on without the host is only the
 * alternative, because a job may have taken the host down, even in a turn that succeeded, and the status can't show
 * that. */
static void advise_start_of_host(struct advice *advice, const struct job_status *job)
{
    const struct retry_facts *missing = missing_host(job);
    bool holds_others_back = job->constraints.halts || missing->has_stage || !cause_is_missing_host(job);
    add_look(advice, action_on_host(ADVISE_HOSTS, missing->host));
    if (holds_others_back && !missing->is_unfinished_elsewhere) {
        advice_set_alternative(advice, PURPOSE_OF_GOING_ON, going_on_without(missing));
    } else {
        advice_set_alternative(advice, PURPOSE_OF_DRAIN, action_on_host(ADVISE_DRAIN, missing->host));
    }
}

/* The host that has to run again, or NULL. */
static const struct retry_facts *host_to_retry(const struct job_status *job)
{
    if (host_died_in_turn(job)) {
        return missing_host(job);
    }
    return job->state == JOB_FAILING && !host_is_missing(job) ? &job->cause.retry : NULL;
}

static bool canary_is_missing(const struct job_status *job)
{
    const struct retry_facts *retry = host_to_retry(job);
    return retry != NULL && slice_is_present(retry->missing_canary);
}

/* Advises looking at the canary, an absent host of an earlier stage. Triggering the host that has to run again is not
 * safe, because a trigger for a single host ignores the stages. */
static void advise_start_of_canary(struct advice *advice, const struct job_status *job)
{
    const struct retry_facts *retry = host_to_retry(job);
    const struct slice canary = retry->missing_canary;
    add_look(advice, action_on_host(ADVISE_HOSTS, canary));
    advice_set_alternative(advice, PURPOSE_OF_GOING_ON,
                           (struct advised_action){ADVISE_RESUME, .job = retry->job, .without = canary});
}

static bool drained_host_is_missing(const struct job_status *job)
{
    return job->state == JOB_FAILING && job->cause.retry.is_away;
}

static void advise_start_of_drained_host(struct advice *advice, const struct job_status *job)
{
    advice_add(advice, action_on_host(ADVISE_HOSTS, job->cause.holder));
    advice_set_alternative(advice, PURPOSE_OF_HOST_RM, action_on_host(ADVISE_HOST_RM, job->cause.holder));
}

static bool no_host_can_start(const struct job_status *job)
{
    return job->state == JOB_NO_HOST || job->cause.kind == CAUSE_CANNOT_START;
}

static void advise_look_at_hosts(struct advice *advice, const struct job_status *job)
{
    advice_add(advice, (struct advised_action){ADVISE_HOSTS, .prefix = job->id});
}

/* ---- stuck runs ---- */

/* The action that revokes the stuck run's lock. It includes the fencing token, so that it can't revoke a later run. */
static struct advised_action revocation_of(const struct job_status *job)
{
    struct advised_action revoke = action_on_culprit(ADVISE_REVOKE, job);
    revoke.token = job->cause.token;
    revoke.reason = slice_of("stuck");
    return revoke;
}

static bool lock_is_revoked(const struct job_status *job)
{
    return job->state == JOB_STUCK && job->cause.is_revoked;
}

static void advise_for_revoked_lock(struct advice *advice, const struct job_status *job)
{
    struct advised_action revoke = revocation_of(job);
    revoke.force = true;
    add_look(advice, action_on_host(ADVISE_HOSTS, job->cause.holder));
    advice_set_alternative(advice, "If the job is certainly dead, since another run can then start at once", revoke);
}

static bool holder_is_down(const struct job_status *job)
{
    return job->state == JOB_STUCK && job->cause.kind == CAUSE_HOST_DOWN;
}

static void advise_for_down_holder(struct advice *advice, const struct job_status *job)
{
    add_look(advice, action_on_host(ADVISE_HOSTS, job->cause.holder));
    advice_set_alternative(advice,
                           job->cause.is_scripted ? PURPOSE_OF_SCRIPT_REVOKE
                                                  : "To give up on the run, which kills it if that host is still alive",
                           revocation_of(job));
}

static bool run_overruns(const struct job_status *job)
{
    return job->state == JOB_STUCK;
}

static void advise_for_overrun(struct advice *advice, const struct job_status *job)
{
    add_look(advice, action_on_culprit(ADVISE_SHOW, job));
    advice_set_alternative(advice,
                           job->cause.is_scripted ? PURPOSE_OF_SCRIPT_REVOKE
                                                  : "To kill the run, which may leave its work half done",
                           revocation_of(job));
}

/* ---- halts ---- */

/* Whether the job is halted by an absent host of another job that the client's API token doesn't cover. Earlier rules
 * have handled the absent hosts that the client may see. */
static bool is_halted_by_hidden_host(const struct job_status *job)
{
    return is_halted(job) && halting_reason(job) == FIRING_REASON_NONE;
}

static void advise_for_hidden_host(struct advice *advice, const struct job_status *job)
{
    add_look(advice, (struct advised_action){.verb = ADVISE_HOSTS});
    advice_set_alternative(advice, PURPOSE_OF_DRAIN, action_on_host(ADVISE_DRAIN, job->halt.host));
}

static bool retry_of_halt_was_skipped(const struct job_status *job)
{
    return is_halted(job) && halting_host(job)->state == RETRY_SKIPPED;
}

static void advise_for_skipped_retry_of_halt(struct advice *advice, const struct job_status *job)
{
    add_look_at_skip(advice, action_on_retry(ADVISE_TRIGGER, halting_host(job)));
}

static bool halting_host_has_agent(const struct job_status *job)
{
    return is_halted(job) && halting_host(job)->has_agent;
}

static bool retry_of_halt_is_pending(const struct job_status *job)
{
    const struct retry_facts *failed = halting_host(job);
    return halting_host_has_agent(job) && (run_is_pending(failed) || failed->state == RETRY_RUNNING);
}

static void advise_awaiting_retry_of_halt(struct advice *advice, const struct job_status *job)
{
    const struct retry_facts *failed = halting_host(job);
    add_look(advice, action_on_retry(ADVISE_HISTORY, failed));
    advice_set_alternative(advice, PURPOSE_OF_WAIVER, waiver_of(job->halt.job, failed));
}

static bool retry_of_halt_is_late(const struct job_status *job)
{
    return halting_host_has_agent(job) && halting_host(job)->pending.may_be_waiting;
}

static void advise_for_late_retry_of_halt(struct advice *advice, const struct job_status *job)
{
    add_look_at_late_retry(advice, action_on_retry(ADVISE_TRIGGER, halting_host(job)));
}

/* Advises a trigger for the failed host. If hosts have missed this job's round and the round is over, it advises
 * `trigger --remaining`, which covers both the failed host and those that missed their turns. Those hosts still wait
 * until the failed one has succeeded. */
static void advise_retry_of_halt(struct advice *advice, const struct job_status *job)
{
    const struct retry_facts *failed = halting_host(job);
    const struct advised_action waiver = waiver_of(job->halt.job, failed);
    if (slice_equal(job->halt.job, job->id) && job->round->counts[ROUND_MISSED] > 0 && !round_is_under_way(job)) {
        advice_add(advice, trigger_of_remaining(job));
        advice_set_alternative(advice, "To let later rounds go on without a success there", waiver);
    } else {
        add_end_of_halt(advice, job, action_on_retry(ADVISE_TRIGGER, failed));
        advice_set_alternative(advice, PURPOSE_OF_WAIVER, waiver);
    }
}

/* Whether the turn that halts the job was running when the state of a restore was saved, and so may have succeeded. */
static bool result_of_halt_is_unknown(const struct job_status *job)
{
    return halting_host_has_agent(job) && cause_is_halt(job) && job->history.problem.view.is_result_unknown;
}

static void advise_for_unknown_halt(struct advice *advice, const struct job_status *job)
{
    add_look(advice, (struct advised_action){ADVISE_HOSTS, .prefix = job->id});
    advice_set_alternative(advice, "If it did not succeed, or may run twice",
                           action_on_retry(ADVISE_TRIGGER, halting_host(job)));
}

static bool halt_is_safe_to_waive(const struct job_status *job)
{
    return is_halted(job) && waiver_is_safe(job, halting_host(job), halting_reason(job));
}

static void advise_waiver_of_halt(struct advice *advice, const struct job_status *job)
{
    add_end_of_halt(advice, job, waiver_of(job->halt.job, halting_host(job)));
    if (slice_equal(job->halt.job, job->id)) {
        advice_set_alternative(advice, "To retry it first", action_on_retry(ADVISE_TRIGGER, halting_host(job)));
    }
}

static void advise_look_at_halt(struct advice *advice, const struct job_status *job)
{
    add_look(advice, action_on_retry(ADVISE_HISTORY, halting_host(job)));
    advice_set_alternative(advice, PURPOSE_OF_WAIVER, waiver_of(job->halt.job, halting_host(job)));
}

/* ---- jobs that wait for their parents ---- */

static struct advised_action trigger_of_ancestor(const struct ancestor *ancestor)
{
    return (struct advised_action){ADVISE_TRIGGER, .job = ancestor->id, .remaining = ancestor->has_round,
                                   .wait = !ancestor->is_scripted};
}

/* The first ancestor that is pending or lacks a host, or NULL. */
static const struct ancestor *awaited_ancestor(const struct job_status *job)
{
    const struct ancestors *ancestors = &job->cause.ancestors;
    for (const struct ancestor *ancestor = ancestors->list; ancestor < ancestors->list + ancestors->count; ancestor++) {
        if (!ancestor_needs_trigger(ancestor)) {
            return ancestor;
        }
    }
    return NULL;
}

/* Adds triggers for the ancestors that need one, unless the trigger could be missed while it waits for a parent. Then
 * adds a look at the first ancestor that can't be triggered. A child whose firing is still open needs no more: that
 * firing starts by itself once the ancestors have succeeded. */
static void advise_for_ancestors(struct advice *advice, const struct job_status *job)
{
    const struct ancestors *ancestors = &job->cause.ancestors;
    for (const struct ancestor *ancestor = ancestors->list; ancestor < ancestors->list + ancestors->count; ancestor++) {
        if (ancestor_needs_trigger(ancestor) && !ancestor->has_awaited_ancestor) {
            advice_add(advice, trigger_of_ancestor(ancestor));
        }
    }
    const struct ancestor *awaited = awaited_ancestor(job);
    if (awaited != NULL) {
        add_look(advice, (struct advised_action){ADVISE_HISTORY, .job = awaited->id});
    }
}

static bool firing_awaits_ancestors(const struct job_status *job)
{
    return job->cause.retry.may_await_parent && job->cause.ancestors.count > 0;
}

static bool child_was_missed(const struct job_status *job)
{
    return job_missed_for(job, FIRING_REASON_DEPENDENCY) || (job_missed_turn(job) && job->cause.ancestors.count > 0);
}

static struct advised_action trigger_of_child(const struct job_status *job)
{
    return round_is_unfinished(job) ? trigger_of_remaining(job) : action_on_culprit(ADVISE_TRIGGER, job);
}

static bool missed_child_awaits_ancestor(const struct job_status *job)
{
    return child_was_missed(job) && awaited_ancestor(job) != NULL;
}

/* Advises looking at an ancestor that can't be triggered, because it is already pending or lacks a host. Triggering the
 * child is only the alternative: no `trigger --wait` for the ancestor comes first, so the window of the child's trigger
 * could close before the ancestor succeeds. The ancestors that can start now get their triggers first. */
static void advise_awaiting_ancestor(struct advice *advice, const struct job_status *job)
{
    advise_for_ancestors(advice, job);
    advice_set_alternative(advice, "To let it wait for its parents, at the risk of another miss",
                           trigger_of_child(job));
}

/* Advises triggers for the ancestors and then for the child. The child comes last, because its window may be shorter
 * than the ancestors' runs. It gets no rerun, because a rerun would wait for the parents' firings at the original
 * time. */
static void advise_for_missed_child(struct advice *advice, const struct job_status *job)
{
    advise_for_ancestors(advice, job);
    advice_add(advice, trigger_of_child(job));
}

/* ---- scripts that may still be running ---- */

static bool script_may_still_run(const struct job_status *job)
{
    return job_script_may_still_run(job) && !job_is_being_retried(job) &&
           !(job->has_agent && run_is_pending(&job->cause.retry));
}

/* Advises the history, which names the script's host. A script takes an open firing without a trigger, as in
 * advise_for_script. */
static void advise_for_running_script(struct advice *advice, const struct job_status *job)
{
    add_look(advice, action_on_culprit(ADVISE_HISTORY, job));
    if (job->has_timetable && (job->has_agent || !job->cause.retry.has_open_firing)) {
        advice_set_alternative(advice, "Once the script has ended, if its work is not done",
                               action_on_culprit(ADVISE_TRIGGER, job));
    }
}

/* The first ancestor that needs a trigger although its script may still be running, or NULL. */
static const struct ancestor *running_ancestor(const struct job_status *job)
{
    const struct ancestors *ancestors = &job->cause.ancestors;
    for (const struct ancestor *ancestor = ancestors->list; ancestor < ancestors->list + ancestors->count; ancestor++) {
        if (ancestor->may_still_run && ancestor_needs_trigger(ancestor)) {
            return ancestor;
        }
    }
    return NULL;
}

static bool has_running_ancestor(const struct job_status *job)
{
    return running_ancestor(job) != NULL;
}

static void advise_for_running_ancestor(struct advice *advice, const struct job_status *job)
{
    const struct ancestor *ancestor = running_ancestor(job);
    add_look(advice, (struct advised_action){ADVISE_HISTORY, .job = ancestor->id});
    advice_set_alternative(advice, "Once that job's script has ended, if its work is not done",
                           trigger_of_ancestor(ancestor));
}

/* ---- results that a restore has lost ---- */

/* The first ancestor that needs a trigger although it may have succeeded, or NULL. */
static const struct ancestor *unknown_ancestor(const struct job_status *job)
{
    const struct ancestors *ancestors = &job->cause.ancestors;
    for (const struct ancestor *ancestor = ancestors->list; ancestor < ancestors->list + ancestors->count; ancestor++) {
        if (ancestor->is_result_unknown && ancestor_needs_trigger(ancestor)) {
            return ancestor;
        }
    }
    return NULL;
}

static bool has_unknown_ancestor(const struct job_status *job)
{
    return unknown_ancestor(job) != NULL;
}

static void advise_for_unknown_ancestor(struct advice *advice, const struct job_status *job)
{
    const struct ancestor *ancestor = unknown_ancestor(job);
    add_look(advice, (struct advised_action){ADVISE_HISTORY, .job = ancestor->id});
    advice_set_alternative(advice, "If that job did not run before the restore, or may run twice",
                           trigger_of_ancestor(ancestor));
}

/* Advises a command that names the job's hosts, because only they know whether the job ran. Without an agent, only the
 * history names them, and the trigger is no rerun, as in advise_for_script. */
static void advise_for_unknown_result(struct advice *advice, const struct job_status *job)
{
    if (job->has_agent) {
        add_look(advice, (struct advised_action){ADVISE_HOSTS, .prefix = job->id});
        advice_set_alternative(advice, "If it did not run, or may run twice", rerun_of(job));
    } else {
        add_look(advice, action_on_job(ADVISE_HISTORY, job));
        advice_set_alternative(advice, "If it did not run, to open a firing that you then run by hand",
                               action_on_job(ADVISE_TRIGGER, job));
    }
}

static bool firing_result_is_unknown(const struct job_status *job)
{
    return job->has_timetable && job_result_is_unknown(job);
}

/* ---- other failures ---- */

static bool retry_was_skipped(const struct job_status *job)
{
    return job->cause.retry.state == RETRY_SKIPPED;
}

static void advise_for_skipped_retry(struct advice *advice, const struct job_status *job)
{
    add_look_at_skip(advice, action_on_culprit(ADVISE_TRIGGER, job));
}

/* Advises a trigger for the job's script to take, unless a firing is already open: the script would get that firing
 * first, and the trigger would be missed. The trigger is not a rerun, because a script normally doesn't request
 * reruns. */
static void advise_for_script(struct advice *advice, const struct job_status *job)
{
    advice_add(advice, action_on_job(job->cause.retry.has_open_firing ? ADVISE_FIRINGS : ADVISE_TRIGGER, job));
}

/* Whether a failed host has no agent that would run a trigger. Earlier rules have handled halts, so either the failure
 * is within `max_failures`, or no host has the job any more. */
static bool failed_host_cannot_retry(const struct job_status *job)
{
    return job->cause.kind == CAUSE_HALT && !job->cause.retry.has_agent && (job->has_agent || !job->has_timetable);
}

static void advise_waiver_of_failure(struct advice *advice, const struct job_status *job)
{
    const struct retry_facts *failed = &job->cause.retry;
    const struct advised_action waiver = waiver_of(job->is_participant ? job->constraints.job : job->id, failed);
    if (waiver_is_safe(job, failed, job->history.problem.view.record.reason)) {
        advice_add(advice, waiver);
    } else {
        add_look(advice, action_on_culprit(ADVISE_HISTORY, job));
        advice_set_alternative(advice, PURPOSE_OF_WAIVER, waiver);
    }
}

/* Whether the problem's host has agents, but none of them lists the job, so none would run a trigger. The host either
 * runs the job with `baton run`, or no longer has the job and never withdrew it. */
static bool host_does_not_list_job(const struct job_status *job)
{
    return job->cause.kind == CAUSE_LAST_PROBLEM && job->cause.is_unlisted && job->has_agent &&
           !job->is_caused_by_plain;
}

static void advise_for_unlisted(struct advice *advice, const struct job_status *job)
{
    struct advised_action removal = action_on_culprit(ADVISE_SCHEDULE_RM, job);
    removal.timetable = true;
    advice_add(advice, action_on_culprit(ADVISE_FIRINGS, job));
    advice_set_alternative(advice, "If that host no longer has the job, so that rounds go on without it", removal);
}

/* Whether a host's `stage` command has failed in a turn that is still open. No trigger is advised, because the host
 * retries the command by itself, and a trigger would ignore the stages. */
static bool stage_command_fails(const struct job_status *job)
{
    return job_missed_for(job, FIRING_REASON_DECLINED) && job->history.problem.view.record.state == FIRING_OPEN;
}

static void advise_look_at_turns(struct advice *advice, const struct job_status *job)
{
    advice_add(advice, action_on_culprit(ADVISE_FIRINGS, job));
}

static bool start_is_retried(const struct job_status *job)
{
    return job->cause.kind == CAUSE_LAST_PROBLEM && job->history.problem.is_awaited && job->has_agent;
}

static void advise_awaiting_start(struct advice *advice, const struct job_status *job)
{
    add_look(advice, action_on_culprit(ADVISE_HISTORY, job));
    advice_set_alternative(advice, "If it has not started a minute after the repair, at the risk of a second run",
                           action_on_culprit(ADVISE_TRIGGER, job));
}

static bool job_has_pending_run(const struct job_status *job)
{
    return job_is_being_retried(job) || (job->has_agent && run_is_pending(&job->cause.retry));
}

static void advise_awaiting_run(struct advice *advice, const struct job_status *job)
{
    add_look(advice, action_on_culprit(ADVISE_HISTORY, job));
    advice_set_alternative(advice,
                           job->cause.retry.pending.is_waiting
                               ? "A run is already waiting to start. To run the job a second time"
                               : "A run is already under way. To run the job a second time",
                           action_on_culprit(ADVISE_TRIGGER, job));
}

static bool retry_is_late(const struct job_status *job)
{
    return job->has_agent && job->cause.retry.pending.may_be_waiting;
}

static void advise_for_late_retry(struct advice *advice, const struct job_status *job)
{
    add_look_at_late_retry(advice, action_on_culprit(ADVISE_TRIGGER, job));
}

static bool is_overdue(const struct job_status *job)
{
    return job->cause.kind == CAUSE_OVERDUE && job->has_timetable && job->has_agent;
}

/* Triggers the overdue job, on all hosts if several are overdue. While a round is under way it triggers only the host
 * that the cause names, because a trigger for all hosts would run the job twice on those that are still waiting.
 * Ancestors that have not succeeded are dealt with first, since the job's trigger would wait for them in vain. */
static void advise_for_overdue(struct advice *advice, const struct job_status *job)
{
    if (awaited_ancestor(job) != NULL) {
        advise_awaiting_ancestor(advice, job);
        return;
    }
    bool is_for_all = job->cause.n_others > 0 && !round_is_under_way(job);
    advise_for_ancestors(advice, job);
    advice_add(advice, is_for_all ? action_on_job(ADVISE_TRIGGER, job) : action_on_culprit(ADVISE_TRIGGER, job));
}

static bool can_be_rerun(const struct job_status *job)
{
    return job->has_timetable && (job->has_agent || job_missed_for(job, FIRING_REASON_SERVICE_DOWN));
}

static bool is_failing(const struct job_status *job)
{
    return job->state == JOB_FAILING;
}

/* Advises a command that shows what blocked the firing (a full group or a held lock), or else the job's history. It
 * advises no trigger, because the job has no agent that would run one. */
static void advise_without_agent(struct advice *advice, const struct job_status *job)
{
    if (job_missed_for(job, FIRING_REASON_GROUP_FULL) && slice_is_present(job->group)) {
        advice_add(advice, (struct advised_action){ADVISE_GROUP_GET, .group = job->group});
    } else if (job_missed_for(job, FIRING_REASON_PREVIOUS_RUNNING) && job->n_holders > 0) {
        advice_add(advice, action_on_job(ADVISE_SHOW, job));
    } else {
        advice_add(advice, action_on_job(job->has_timetable ? ADVISE_FIRINGS : ADVISE_RUNS, job));
    }
}

static bool host_is_outdated(const struct job_status *job)
{
    return job->cause.kind == CAUSE_OUTDATED;
}

static void advise_look_at_timetable(struct advice *advice, const struct job_status *job)
{
    advice_add(advice, action_on_job(ADVISE_SCHEDULE_GET, job));
}

/* ---- the rules ---- */

enum scope {
    ANY_STATE,
    FAILING, /* the rule applies only in the state `failing` */
};

static const struct rule {
    const char *name;
    enum scope scope;
    bool (*applies)(const struct job_status *job);
    void (*advise)(struct advice *advice, const struct job_status *job);
} rules[] = {
    /* No run ends this problem, only a change on the host. */
    {"host is outdated", FAILING, host_is_outdated, advise_look_at_timetable},

    /* Missing hosts. The advice never continues a round past a missing host. */
    {"canary is missing", ANY_STATE, canary_is_missing, advise_start_of_canary},
    {"retry waits for a dead host", ANY_STATE, retry_awaits_dead_host, advise_awaiting_dead_host},
    {"host died in its turn", ANY_STATE, host_died_in_turn, advise_retry_of_dead_host},
    {"host is missing", ANY_STATE, host_is_missing, advise_start_of_host},

    /* Stuck runs. The advice never kills a run that may be alive. */
    {"lock is revoked", ANY_STATE, lock_is_revoked, advise_for_revoked_lock},
    {"holder is down", ANY_STATE, holder_is_down, advise_for_down_holder},
    {"overrun", ANY_STATE, run_overruns, advise_for_overrun},

    /* Halts. If the failed host can run a trigger, the advice ends the halt through a success of that host. */
    {"halt by a hidden host", ANY_STATE, is_halted_by_hidden_host, advise_for_hidden_host},
    {"halt with a skipped retry", ANY_STATE, retry_of_halt_was_skipped, advise_for_skipped_retry_of_halt},
    {"halt with a pending retry", ANY_STATE, retry_of_halt_is_pending, advise_awaiting_retry_of_halt},
    {"halt with a late retry", ANY_STATE, retry_of_halt_is_late, advise_for_late_retry_of_halt},
    {"halt with an unknown result", ANY_STATE, result_of_halt_is_unknown, advise_for_unknown_halt},
    {"halt with an agent", ANY_STATE, halting_host_has_agent, advise_retry_of_halt},
    {"halt that is safe to waive", ANY_STATE, halt_is_safe_to_waive, advise_waiver_of_halt},
    {"halt without an agent", ANY_STATE, is_halted, advise_look_at_halt},

    {"no host can start", ANY_STATE, no_host_can_start, advise_look_at_hosts},
    {"drained host is missing", ANY_STATE, drained_host_is_missing, advise_start_of_drained_host},

    /* A script that has lost its lock. The advice never starts a second run beside it. */
    {"script may still run", FAILING, script_may_still_run, advise_for_running_script},
    {"script of a parent may still run", FAILING, has_running_ancestor, advise_for_running_ancestor},

    /* Problems that a trigger alone would not end. */
    {"retry was skipped", FAILING, retry_was_skipped, advise_for_skipped_retry},
    {"script has to run", FAILING, job_awaits_script, advise_for_script},
    {"failed host cannot retry", FAILING, failed_host_cannot_retry, advise_waiver_of_failure},
    {"host does not list the job", FAILING, host_does_not_list_job, advise_for_unlisted},

    /* A parent that may have succeeded before a restore. The advice never repeats it. */
    {"result of a parent is unknown", FAILING, has_unknown_ancestor, advise_for_unknown_ancestor},

    /* Jobs that are already running or waiting to run. The advice never triggers them. */
    {"stage command fails", FAILING, stage_command_fails, advise_look_at_turns},
    {"start is retried", FAILING, start_is_retried, advise_awaiting_start},
    {"firing waits for a parent", FAILING, firing_awaits_ancestors, advise_for_ancestors},
    {"run is pending", FAILING, job_has_pending_run, advise_awaiting_run},
    {"retry is late", FAILING, retry_is_late, advise_for_late_retry},

    /* The remaining failures. The advice runs the job again if it can, unless the job may have succeeded. */
    {"result is unknown", FAILING, firing_result_is_unknown, advise_for_unknown_result},
    {"overdue", FAILING, is_overdue, advise_for_overdue},
    {"missed for a parent that cannot be triggered", FAILING, missed_child_awaits_ancestor, advise_awaiting_ancestor},
    {"missed for a parent", FAILING, child_was_missed, advise_for_missed_child},
    {"rerun", FAILING, can_be_rerun, advise_rerun},
    {"no agent", FAILING, is_failing, advise_without_agent},
};
#define RULES (sizeof rules / sizeof rules[0])

static const struct rule *rule_find(const struct job_status *job)
{
    for (const struct rule *rule = rules; rule < rules + RULES; rule++) {
        if ((rule->scope == ANY_STATE || is_failing(job)) && rule->applies(job)) {
            return rule;
        }
    }
    return NULL;
}

/* The job, or the host of a rolling job, whose next run would end the problem or the halt; NULL: no run would. */
static const struct retry_facts *find_runner(const struct job_status *job)
{
    if (job->state == JOB_PAUSED || job->state == JOB_STUCK || host_is_outdated(job)) {
        return NULL;
    }
    if (host_is_missing(job)) {
        return host_died_in_turn(job) ? missing_host(job) : NULL;
    }
    if (is_halted(job)) {
        return halting_host_has_agent(job) && halting_host(job)->state != RETRY_RUNNING ? halting_host(job) : NULL;
    }
    const struct retry_facts *retry = &job->cause.retry;
    bool can_run = !retry->is_away && (retry->has_agent || job->cause.kind != CAUSE_HALT);
    return is_failing(job) && can_run ? retry : NULL;
}

struct hold job_find_hold(const struct job_status *job)
{
    const struct retry_facts *runner = find_runner(job);
    /* The retry of a host that has halted the job doesn't wait for parents. For a missing host, they matter only once
     * that host is back. */
    return hold_find(job, runner, runner != NULL && !is_halted(job) && !host_is_missing(job));
}

struct advice job_advice(const struct job_status *job)
{
    struct advice advice = {0};
    const struct rule *rule = rule_find(job);
    if (rule != NULL) {
        rule->advise(&advice, job);
    }
    const struct hold hold = job_find_hold(job);
    hold_restrict_advice(&hold, job, &advice);
    return advice;
}

const char *job_advice_rule(const struct job_status *job)
{
    const struct rule *rule = rule_find(job);
    return rule != NULL ? rule->name : NULL;
}

const char *job_advice_rule_at(size_t position)
{
    return position < RULES ? rules[position].name : NULL;
}
