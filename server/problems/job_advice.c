/* Chooses the advice for a job: the one command that `baton status` suggests as the next step. The advice comes from
 * the first rule that applies. The table `rules` at the end of this file has their order.
 *
 * A rule looks only at the present state of this job. If another job has to be dealt with first, the advice names that
 * job, and the rest follows once the state has changed. A command that is not safe (see advice.h) is only ever the
 * alternative.
 *
 * The rules ignore whether a run is already pending, which trigger_filter.c checks afterwards. They also leave most
 * pauses and drains to hold.c.
 *
 * A *canary* is a host in an earlier stage of a rolling job. */
#include "problems/job.h"
#include "problems/trigger_filter.h"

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

static bool needs_remaining_turns(const struct job_status *job)
{
    return round_is_unfinished(job) && !turn_may_be_dropped(job);
}

/* A firing that is still open cannot be rerun. A host's turn in a rolling job and a failed trigger are not rerun
 * either, unless they were themselves reruns. Nor is a firing that was missed for a parent, since its rerun would wait
 * for the parent's firing of that time. */
int64_t job_firing_to_rerun_s(const struct job_status *job)
{
    const struct job_firing *problem = &job->history.problem;
    const struct firing_image *record = &problem->view.record;
    if (job->cause.kind != CAUSE_LAST_PROBLEM || problem->is_run || problem->is_open || needs_remaining_turns(job) ||
        record->reason == FIRING_REASON_DEPENDENCY || job->cause.is_rerun_blocked) {
        return 0;
    }
    return record->trigger != 0 || slice_is_present(job->constraints.job) ? record->rerun_of_s : record->planned_s;
}

static void advise_rerun(struct advice *advice, const struct job_status *job)
{
    struct advised_action rerun = action_on_culprit(ADVISE_TRIGGER, job);
    rerun.firing_s = job_firing_to_rerun_s(job);
    advice_set(advice, needs_remaining_turns(job) ? trigger_of_remaining(job) : rerun);
}

/* ---- the host that halts the job ---- */

static bool is_halted(const struct job_status *job)
{
    return slice_is_present(job->halt.host) && job->state != JOB_NO_HOST;
}

/* Whether only a host of another job in the group halts this job. */
static bool is_halted_by_other_job(const struct job_status *job)
{
    return is_halted(job) && !job->is_halted && !slice_equal(job->halt.job, job->id) &&
           !slice_equal(job->halt.job, job->constraints.job);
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
    if (!halting->is_away || job->state == JOB_STUCK || is_halted_by_other_job(job)) {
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

/* Advises a trigger for the host that died in its turn. The trigger waits until that host returns, and the other hosts
 * wait until it has succeeded. */
static void advise_retry_of_dead_host(struct advice *advice, const struct job_status *job)
{
    const struct retry_facts *missing = missing_host(job);
    advice_set(advice, action_on_retry(ADVISE_TRIGGER, missing));
    advice_set_alternative(advice, PURPOSE_OF_GOING_ON, going_on_without(missing));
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
    advice_set(advice, action_on_host(ADVISE_HOSTS, missing->host));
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
    advice_set(advice, action_on_host(ADVISE_HOSTS, canary));
    advice_set_alternative(advice, PURPOSE_OF_GOING_ON,
                           (struct advised_action){ADVISE_RESUME, .job = retry->job, .without = canary});
}

static bool drained_host_is_missing(const struct job_status *job)
{
    return job->state == JOB_FAILING && job->cause.retry.is_away;
}

static void advise_start_of_drained_host(struct advice *advice, const struct job_status *job)
{
    advice_set(advice, action_on_host(ADVISE_HOSTS, job->cause.holder));
    advice_set_alternative(advice, PURPOSE_OF_HOST_RM, action_on_host(ADVISE_HOST_RM, job->cause.holder));
}

static bool no_host_can_start(const struct job_status *job)
{
    return job->state == JOB_NO_HOST || job->cause.kind == CAUSE_CANNOT_START;
}

static void advise_look_at_hosts(struct advice *advice, const struct job_status *job)
{
    advice_set(advice, (struct advised_action){ADVISE_HOSTS, .prefix = job->id});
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
    advice_set(advice, action_on_host(ADVISE_HOSTS, job->cause.holder));
    advice_set_alternative(advice, "If the job is certainly dead, since another run can then start at once", revoke);
}

static bool holder_is_down(const struct job_status *job)
{
    return job->state == JOB_STUCK && job->cause.kind == CAUSE_HOST_DOWN;
}

static void advise_for_down_holder(struct advice *advice, const struct job_status *job)
{
    advice_set(advice, action_on_host(ADVISE_HOSTS, job->cause.holder));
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
    advice_set(advice, action_on_culprit(ADVISE_SHOW, job));
    advice_set_alternative(advice,
                           job->cause.is_scripted ? PURPOSE_OF_SCRIPT_REVOKE
                                                  : "To kill the run, which may leave its work half done",
                           revocation_of(job));
}

/* ---- halts ---- */

/* Whether the job is halted by an absent host of another job that the client's API token doesn't cover. */
static bool is_halted_by_hidden_host(const struct job_status *job)
{
    return is_halted(job) && halting_reason(job) == FIRING_REASON_NONE && !slice_is_present(job->halt.retry.job);
}

static void advise_for_hidden_host(struct advice *advice, const struct job_status *job)
{
    advice_set(advice, (struct advised_action){.verb = ADVISE_HOSTS});
    advice_set_alternative(advice, PURPOSE_OF_DRAIN, action_on_host(ADVISE_DRAIN, job->halt.host));
}

static void advise_status_of_halted_job(struct advice *advice, const struct job_status *job)
{
    bool is_hidden = !slice_is_present(job->halt.retry.job);
    advice_set(advice, (struct advised_action){ADVISE_STATUS, .job = is_hidden ? slice_of(NULL) : job->halt.job});
}

static bool halting_host_has_agent(const struct job_status *job)
{
    return is_halted(job) && halting_host(job)->has_agent;
}

/* Advises a trigger for the failed host. If hosts have missed this job's round and the round is over, it advises
 * `trigger --remaining`, which covers both the failed host and those that missed their turns. Those hosts still wait
 * until the failed one has succeeded. */
static void advise_retry_of_halt(struct advice *advice, const struct job_status *job)
{
    const struct retry_facts *failed = halting_host(job);
    const struct advised_action waiver = waiver_of(job->halt.job, failed);
    bool has_misses = job->round->counts[ROUND_MISSED] > 0 && !job->history.problem.view.is_result_unknown;
    if (slice_equal(job->halt.job, job->id) && has_misses && !round_is_under_way(job)) {
        advice_set(advice, trigger_of_remaining(job));
        advice_set_alternative(advice, "To let later rounds go on without a success there", waiver);
    } else {
        advice_set(advice, action_on_retry(ADVISE_TRIGGER, failed));
        advice_set_alternative(advice, PURPOSE_OF_WAIVER, waiver);
    }
}

static bool halt_is_safe_to_waive(const struct job_status *job)
{
    return is_halted(job) && waiver_is_safe(job, halting_host(job), halting_reason(job));
}

static void advise_waiver_of_halt(struct advice *advice, const struct job_status *job)
{
    advice_set(advice, waiver_of(job->halt.job, halting_host(job)));
    if (slice_equal(job->halt.job, job->id)) {
        advice_set_alternative(advice, "To retry it first", action_on_retry(ADVISE_TRIGGER, halting_host(job)));
    }
}

static void advise_look_at_halt(struct advice *advice, const struct job_status *job)
{
    advice_set(advice, action_on_retry(ADVISE_HISTORY, halting_host(job)));
    advice_set_alternative(advice, PURPOSE_OF_WAIVER, waiver_of(job->halt.job, halting_host(job)));
}

/* ---- jobs that wait for their parents ---- */

/* A job's parents only delay its start. They don't concern a run that has begun, or the retry of a failed host. */
static bool waits_for_parent(const struct job_status *job)
{
    const struct pending_run *pending = &job->cause.retry.pending;
    return slice_is_present(job->cause.parent.id) && job->cause.kind != CAUSE_HALT &&
           (pending->is_waiting || (!pending->is_running && !pending->may_be_waiting));
}

static void advise_for_parent(struct advice *advice, const struct job_status *job)
{
    const struct blocking_parent *parent = &job->cause.parent;
    if (parent->has_problem || parent->is_hidden) {
        advice_set(advice, (struct advised_action){ADVISE_STATUS, .job = parent->id});
    } else {
        advice_set(advice, (struct advised_action){ADVISE_TRIGGER, .job = parent->id, .remaining = parent->has_round});
    }
}

/* ---- other failures ---- */

static bool script_has_to_run(const struct job_status *job)
{
    bool may_have_run = job_result_is_unknown(job) || job_script_may_still_run(job);
    return job_awaits_script(job) || (may_have_run && job->has_timetable && !job->has_agent);
}

/* Advises a trigger for the job's script to take. It is no rerun, since a script normally doesn't request reruns. */
static void advise_for_script(struct advice *advice, const struct job_status *job)
{
    advice_set(advice, action_on_culprit(ADVISE_TRIGGER, job));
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
        advice_set(advice, waiver);
    } else {
        advice_set(advice, action_on_culprit(ADVISE_HISTORY, job));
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
    advice_set(advice, action_on_culprit(ADVISE_FIRINGS, job));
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
    advice_set(advice, action_on_culprit(ADVISE_FIRINGS, job));
}

static bool is_overdue(const struct job_status *job)
{
    return job->cause.kind == CAUSE_OVERDUE && job->has_timetable && job->has_agent;
}

/* Triggers the overdue job, on all hosts if several are overdue. While a round is under way it triggers only the host
 * that the cause names, because a trigger for all hosts would run the job twice on those that are still waiting. */
static void advise_for_overdue(struct advice *advice, const struct job_status *job)
{
    bool is_for_all = job->cause.n_others > 0 && !round_is_under_way(job);
    advice_set(advice, is_for_all ? action_on_job(ADVISE_TRIGGER, job) : action_on_culprit(ADVISE_TRIGGER, job));
}

static bool can_be_rerun(const struct job_status *job)
{
    return job->has_timetable && (job->has_agent || job_missed_for(job, FIRING_REASON_SERVICE_DOWN) ||
                                  job_missed_for(job, FIRING_REASON_DEPENDENCY));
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
        advice_set(advice, (struct advised_action){ADVISE_GROUP_GET, .group = job->group});
    } else if (job_missed_for(job, FIRING_REASON_PREVIOUS_RUNNING) && job->n_holders > 0) {
        advice_set(advice, action_on_job(ADVISE_SHOW, job));
    } else if (job_script_may_still_run(job)) {
        advice_set(advice, action_on_culprit(ADVISE_HISTORY, job));
    } else {
        advice_set(advice, action_on_job(job->has_timetable ? ADVISE_FIRINGS : ADVISE_RUNS, job));
    }
}

static bool host_is_outdated(const struct job_status *job)
{
    return job->cause.kind == CAUSE_OUTDATED;
}

static void advise_look_at_timetable(struct advice *advice, const struct job_status *job)
{
    advice_set(advice, action_on_job(ADVISE_SCHEDULE_GET, job));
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
    {"host died in its turn", ANY_STATE, host_died_in_turn, advise_retry_of_dead_host},
    {"host is missing", ANY_STATE, host_is_missing, advise_start_of_host},

    /* Stuck runs. The advice never kills a run that may be alive. */
    {"lock is revoked", ANY_STATE, lock_is_revoked, advise_for_revoked_lock},
    {"holder is down", ANY_STATE, holder_is_down, advise_for_down_holder},
    {"overrun", ANY_STATE, run_overruns, advise_for_overrun},

    /* Halts. If the failed host can run a trigger, the advice ends the halt through a success of that host. */
    {"halt by a hidden host", ANY_STATE, is_halted_by_hidden_host, advise_for_hidden_host},
    {"halt by another job", ANY_STATE, is_halted_by_other_job, advise_status_of_halted_job},
    {"halt with an agent", ANY_STATE, halting_host_has_agent, advise_retry_of_halt},
    {"halt that is safe to waive", ANY_STATE, halt_is_safe_to_waive, advise_waiver_of_halt},
    {"halt without an agent", ANY_STATE, is_halted, advise_look_at_halt},

    {"no host can start", ANY_STATE, no_host_can_start, advise_look_at_hosts},
    {"drained host is missing", ANY_STATE, drained_host_is_missing, advise_start_of_drained_host},

    /* Problems that a trigger would not end. */
    {"failed host cannot retry", FAILING, failed_host_cannot_retry, advise_waiver_of_failure},
    {"host does not list the job", FAILING, host_does_not_list_job, advise_for_unlisted},
    {"stage command fails", FAILING, stage_command_fails, advise_look_at_turns},
    {"waits for a parent", FAILING, waits_for_parent, advise_for_parent},

    /* The remaining failures. The advice runs the job again if it can. */
    {"script has to run", FAILING, script_has_to_run, advise_for_script},
    {"overdue", FAILING, is_overdue, advise_for_overdue},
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
    if (is_halted_by_other_job(job)) {
        return NULL;
    }
    if (is_halted(job)) {
        return halting_host_has_agent(job) && halting_host(job)->state != RETRY_RUNNING ? halting_host(job) : NULL;
    }
    const struct retry_facts *retry = &job->cause.retry;
    bool can_run = !retry->is_away && (retry->has_agent || job->cause.kind != CAUSE_HALT);
    return is_failing(job) && can_run ? retry : NULL;
}

/* The parent that the job's advice is about, or NULL. */
static const struct blocking_parent *find_parent(const struct job_status *job)
{
    const struct rule *rule = rule_find(job);
    return rule != NULL && rule->advise == advise_for_parent ? &job->cause.parent : NULL;
}

struct hold job_find_hold(const struct job_status *job)
{
    return hold_find(job, find_runner(job), find_parent(job));
}

/* Describes what the rule's trigger would start: a parent, a host that holds the others back, or the job itself. */
static struct trigger_target find_target(const struct job_status *job)
{
    const struct blocking_parent *parent = find_parent(job);
    if (parent != NULL) {
        return (struct trigger_target){parent->id, .pending = parent->pending, .may_still_run = parent->may_still_run};
    }
    const struct retry_facts *host = host_is_missing(job) ? missing_host(job)
                                     : is_halted(job)     ? halting_host(job)
                                                          : NULL;
    const struct retry_facts *retry = host != NULL ? host : &job->cause.retry;
    const struct advised_action subject =
        host != NULL ? action_on_retry(ADVISE_TRIGGER, host) : action_on_culprit(ADVISE_TRIGGER, job);
    struct trigger_target target = {subject.job,
                                    subject.host,
                                    retry->pending,
                                    .has_agent = host != NULL || job->has_agent,
                                    .is_away = retry->is_away,
                                    .was_skipped = retry->state == RETRY_SKIPPED};
    target.pending.is_running |= host != NULL ? retry->state == RETRY_RUNNING : job_is_being_retried(job);
    if (!target.has_agent) { /* nobody takes a waiting firing by itself */
        target.pending.is_waiting = target.pending.may_be_waiting = false;
        target.has_open_firing = retry->has_open_firing && script_has_to_run(job);
    }
    if (retry == &job->cause.retry && (job->cause.kind == CAUSE_LAST_PROBLEM || job->cause.kind == CAUSE_HALT)) {
        target.is_start_retried = job->history.problem.is_awaited && job->has_agent;
        target.may_still_run = job->history.problem.may_still_run && !job->history.problem.is_unreturned;
        target.is_result_unknown = job->history.problem.view.is_result_unknown;
    }
    return target;
}

struct advice job_advice(const struct job_status *job)
{
    struct advice advice = {0};
    const struct rule *rule = rule_find(job);
    if (rule != NULL) {
        rule->advise(&advice, job);
        const struct trigger_target target = find_target(job);
        trigger_filter(&target, &advice);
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
