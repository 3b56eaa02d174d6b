/* The rules (job_rules.h) for a problem that lies with a host: one that is missing, is stuck in a run, or has halted
 * the job. A *canary* is a host in an earlier stage of a rolling job. */
#include "problems/job_rules.h"

#define PURPOSE_OF_GOING_ON "To go on without that host, so that the other hosts run the job"
#define PURPOSE_OF_WAIVER   "To go on without a success there, so that the other hosts run the job"
#define PURPOSE_OF_SCRIPT_REVOKE                                                                                       \
    "To give up on the run, once you have ended it on that host (revoking does not stop a script)"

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
        return nullptr;
    }
    /* A job in the state `no_host` may have lost its last host during that host's turn. Only `job->halt` shows this,
     * and is_halted() returns false in that state, so it is checked separately. */
    bool died_in_turn = slice_equal(job->halt.job, job->id) && halting->is_unfinished;
    return is_halted(job) || died_in_turn ? halting : nullptr;
}

static struct advised_action going_on_without(const struct retry_facts *missing)
{
    return (struct advised_action){ADVISE_RESUME, .job = missing->job, .without = missing->host};
}

static bool host_died_in_turn(const struct job_status *job)
{
    const struct retry_facts *missing = missing_host(job);
    return missing != nullptr && missing->is_unfinished && missing->has_agent;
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
    return missing_host(job) != nullptr;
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
    return job->state == JOB_FAILING && !host_is_missing(job) ? &job->cause.retry : nullptr;
}

static bool canary_is_missing(const struct job_status *job)
{
    const struct retry_facts *retry = host_to_retry(job);
    return retry != nullptr && slice_is_present(retry->missing_canary);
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

static bool hosts_are_forgotten(const struct job_status *job)
{
    return job->has_only_forgotten_hosts;
}

/* The removal is only the alternative, because the job may have been meant to move to another host. It is a purge,
 * since a job that loses only its timetable remains a job if it has a policy or a halt. */
static void advise_for_forgotten_hosts(struct advice *advice, const struct job_status *job)
{
    advise_look_at_hosts(advice, job);
    advice_set_alternative(advice, "If it is no longer needed, to remove it with its history",
                           (struct advised_action){ADVISE_SCHEDULE_RM, .job = job->id, .purge = true});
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
    advice_set(advice, (struct advised_action){ADVISE_STATUS, .job = is_hidden ? slice_of(nullptr) : job->halt.job});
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
    if (slice_equal(job->halt.job, job->id) && !halting_host(job)->has_left) {
        advice_set_alternative(advice, "To retry it first", action_on_retry(ADVISE_TRIGGER, halting_host(job)));
    }
}

static void advise_look_at_halt(struct advice *advice, const struct job_status *job)
{
    advice_set(advice, action_on_retry(ADVISE_HISTORY, halting_host(job)));
    advice_set_alternative(advice, PURPOSE_OF_WAIVER, waiver_of(job->halt.job, halting_host(job)));
}

/* ---- other problems of a host ---- */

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

static bool hosts_disagree(const struct job_status *job)
{
    return cause_is_double_runs(job->cause.kind);
}

static void advise_look_at_timetable(struct advice *advice, const struct job_status *job)
{
    advice_set(advice, action_on_job(ADVISE_SCHEDULE_GET, job));
}

/* ---- the rules ---- */

const struct rule job_host_rules[] = {
    /* No run ends this problem, only a change on the host. */
    {"hosts disagree", FAILING, hosts_disagree, advise_look_at_timetable},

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

    {"hosts are forgotten", ANY_STATE, hosts_are_forgotten, advise_for_forgotten_hosts},
    {"no host can start", ANY_STATE, no_host_can_start, advise_look_at_hosts},
    {"drained host is missing", ANY_STATE, drained_host_is_missing, advise_start_of_drained_host},

    /* Problems that a trigger would not end. */
    {"failed host cannot retry", FAILING, failed_host_cannot_retry, advise_waiver_of_failure},
    {"host does not list the job", FAILING, host_does_not_list_job, advise_for_unlisted},
    {"stage command fails", FAILING, stage_command_fails, advise_look_at_turns},
    {0},
};

const struct retry_facts *job_find_blocking_host(const struct job_status *job)
{
    return host_is_missing(job) ? missing_host(job) : is_halted(job) ? halting_host(job) : nullptr;
}

const struct retry_facts *job_find_runner(const struct job_status *job)
{
    if (job->state == JOB_PAUSED || job->state == JOB_STUCK || hosts_disagree(job)) {
        return nullptr;
    }
    if (host_is_missing(job)) {
        return host_died_in_turn(job) ? missing_host(job) : nullptr;
    }
    if (is_halted_by_other_job(job)) {
        return nullptr;
    }
    if (is_halted(job)) {
        return halting_host_has_agent(job) && halting_host(job)->state != RETRY_RUNNING ? halting_host(job) : nullptr;
    }
    const struct retry_facts *retry = &job->cause.retry;
    bool can_run = !retry->is_away && (retry->has_agent || job->cause.kind != CAUSE_HALT);
    return is_failing(job) && can_run ? retry : nullptr;
}
