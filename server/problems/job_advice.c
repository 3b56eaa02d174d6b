/* The safest action that ends a job's problem once its fault is repaired. An action only reads where the repair alone ends the
 * problem, or where no agent could run a trigger. */
#include "problems/job.h"

static bool job_has_members(const struct job_status *job)
{
    return slice_is_present(job->constraints.job) && !job->is_member;
}

static struct advised_action action_on_job(enum advice_verb verb, const struct job_status *job)
{
    return (struct advised_action){verb, .job = job->id};
}

/* On the job, or in a rolling job on the host that caused its state. */
static struct advised_action action_on_culprit(enum advice_verb verb, const struct job_status *job)
{
    struct advised_action action = action_on_job(verb, job);
    if (job_has_members(job) && !job->is_caused_by_plain) {
        action.host = job->cause.holder;
    }
    return action;
}

static struct advised_action action_on_host(enum advice_verb verb, const struct job_status *job)
{
    return (struct advised_action){verb, .host = job->cause.holder};
}

static struct advised_action trigger_of_remaining(const struct job_status *job)
{
    return (struct advised_action){ADVISE_TRIGGER, .job = job->id, .remaining = true};
}

static bool job_runs_on(const struct job_status *job, struct slice host)
{
    for (size_t i = 0; i < job->n_holders; i++) {
        if (slice_equal(job->holders[i].holder, host)) {
            return true;
        }
    }
    return false;
}

/* Of several failed or absent hosts, the operator repairs the one that the cause names. */
static struct halt_status halt_to_end(const struct job_status *job)
{
    const struct job_cause *cause = &job->cause;
    struct halt_status halt = job->halt;
    bool is_failure = cause->kind == CAUSE_HALT;
    if ((is_failure || cause->kind == CAUSE_MEMBER_DOWN) && slice_equal(halt.job, job->id) &&
        !job->is_caused_by_plain) {
        halt.host = cause->holder;
        halt.reason = is_failure ? job->history.problem.view.record.reason : FIRING_REASON_NONE;
        halt.agent = cause->agent;
        halt.can_retry = is_failure && cause->can_retry;
    }
    return halt;
}

/* Lets the other hosts go on without a success of the one that halts them. */
static struct advised_action waiver_of_halt(const struct halt_status *halt)
{
    if (halt->agent != AGENT_UP) {
        return (struct advised_action){ADVISE_RESUME, .job = halt->job, .without = halt->host};
    }
    if (halt->reason == FIRING_REASON_NONE) { /* of another team's job */
        return (struct advised_action){ADVISE_DRAIN, .host = halt->host};
    }
    return (struct advised_action){ADVISE_RESUME, .job = halt->job, .halt = true};
}

/* A success on the failed host is the safer way to end the halt, so it comes first if that host can retry. */
static void advise_for_halt(struct advice *advice, const struct job_status *job, const struct halt_status *halt)
{
    const struct advised_action retry = {ADVISE_TRIGGER, .job = halt->job, .host = halt->host};
    bool is_own = slice_equal(halt->job, job->id);
    if (!halt->can_retry) {
        struct advised_action waiver = waiver_of_halt(halt);
        if (waiver.halt && !slice_equal(halt->host, job->halt.host)) { /* other failures stay */
            waiver.host = halt->host;
        }
        advice_add(advice, waiver);
        if (is_own && halt->reason != FIRING_REASON_NONE) {
            advice_set_alternative(
                advice, halt->agent != AGENT_UP ? "To retry it once it is back" : "To retry it first", retry);
        }
        return;
    }
    const size_t *counts = job->round->counts;
    bool has_closed_round = is_own && counts[ROUND_MISSED] > 0 && counts[ROUND_WAITING] + counts[ROUND_RUNNING] == 0;
    bool is_retrying = is_own && job_runs_on(job, halt->host);
    advice_add(advice, has_closed_round || is_retrying ? trigger_of_remaining(job) : retry);
    advice_set_alternative(advice,
                           has_closed_round ? "To let later rounds go on without a success there"
                                            : "To go on without a success there",
                           waiver_of_halt(halt));
}

/* The token keeps the action from revoking a later run. Only --force ends a revoked lock sooner, which is not safe. */
static void advise_for_stuck(struct advice *advice, const struct job_status *job)
{
    struct advised_action revoke = action_on_culprit(ADVISE_REVOKE, job);
    revoke.token = job->cause.token;
    revoke.reason = slice_of("stuck");
    if (job->cause.is_revoked) {
        revoke.force = true;
        advice_add(advice, action_on_host(ADVISE_HOSTS, job));
        advice_set_alternative(advice, "If the job is certainly dead", revoke);
    } else {
        advice_add(advice, revoke);
    }
}

/* Whether the job's problem is a host that is gone, and has failed or counts as absent. */
static bool job_has_lost_host(const struct job_status *job)
{
    if (job->cause.agent == AGENT_UP || job->is_member || (JOB_STATE_BIT(job->state) & JOB_STATES_PROBLEM) == 0) {
        return false;
    }
    return job->cause.kind == CAUSE_HOST_DOWN || job->cause.kind == CAUSE_MEMBER_DOWN
               ? job->constraints.halts
               : job->history.problem.view.record.state == FIRING_FAILED;
}

/* Whether the job's problem is a turn that was missed in the newest round for all hosts, which a retry may have followed. */
static bool problem_is_missed_turn(const struct job_status *job)
{
    const struct firing_image *record = &job->history.problem.view.record;
    const struct round *round = job->whole_round;
    return job->cause.kind == CAUSE_LAST_PROBLEM && !job->is_caused_by_plain && record->state == FIRING_MISSED &&
           record->planned_s == round->key.planned_s && record->trigger == round->key.trigger &&
           round->counts[ROUND_MISSED] > 0;
}

/* Whether to advise `trigger --remaining`: several hosts have to run again, or a round is under way, in which the host with the
 * problem may still have its turn. */
static bool round_is_unfinished(const struct job_status *job)
{
    const size_t *counts = job->round->counts;
    size_t n_left = counts[ROUND_FAILED] + counts[ROUND_MISSED];
    bool is_under_way = counts[ROUND_RUNNING] + counts[ROUND_WAITING] > 0;
    /* Its host may have succeeded in the round, and is then not among the remaining. */
    bool is_of_one_host = job->cause.kind == CAUSE_LAST_PROBLEM && job->history.problem.view.record.is_solo;
    return job_has_members(job) && !is_of_one_host &&
           (n_left > 1 || counts[ROUND_MISSED] > 0 || (is_under_way && n_left == 0) || problem_is_missed_turn(job));
}

/* Runs the firing again under its own name. One that is still open cannot be rerun, but a trigger makes up for it. So does a
 * host's turn in a rolling job, unless the turn was itself a rerun. */
static void advise_rerun(struct advice *advice, const struct job_status *job)
{
    const struct job_firing *problem = &job->history.problem;
    const struct firing_image *record = &problem->view.record;
    bool is_rolling = slice_is_present(job->constraints.job);
    if (round_is_unfinished(job)) {
        advice_add(advice, trigger_of_remaining(job));
        return;
    }
    struct advised_action rerun = action_on_culprit(ADVISE_TRIGGER, job);
    if (job->cause.kind == CAUSE_LAST_PROBLEM && !problem->is_run && !problem->is_open) {
        rerun.firing_s = record->trigger != 0 || is_rolling ? record->rerun_of_s : record->planned_s;
    }
    advice_add(advice, rerun);
}

/* The parents' success lets the child start. Its trigger is opened only then, since its window may be shorter than their runs. A
 * rerun would wait for the parents' firings of that time. */
static void advise_for_child(struct advice *advice, const struct job_status *job)
{
    for (size_t i = 0; i < job->cause.ancestors.count; i++) {
        const struct ancestor *ancestor = &job->cause.ancestors.list[i];
        advice_add(advice, (struct advised_action){ADVISE_TRIGGER, .job = ancestor->id,
                                                   .remaining = ancestor->has_round, .wait = true});
    }
    advice_add(advice, round_is_unfinished(job) ? trigger_of_remaining(job) : action_on_culprit(ADVISE_TRIGGER, job));
}

static void advise_for_overdue(struct advice *advice, const struct job_status *job)
{
    if (job->cause.n_others > 0) {
        advice_add(advice, action_on_job(ADVISE_TRIGGER, job));
    } else {
        advice_add(advice, action_on_culprit(ADVISE_TRIGGER, job));
    }
}

/* No agent of that host would run a trigger. It has the job under `baton run`, or has lost it without a withdrawal. */
static void advise_for_unlisted(struct advice *advice, const struct job_status *job)
{
    struct advised_action removal = action_on_culprit(ADVISE_SCHEDULE_RM, job);
    removal.timetable = true;
    advice_add(advice, action_on_culprit(ADVISE_FIRINGS, job));
    advice_set_alternative(advice, "If that host no longer has the job", removal);
}

/* A trigger would run the job a second time. */
static void advise_awaiting_start(struct advice *advice, const struct job_status *job)
{
    advice_add(advice, action_on_job(ADVISE_HISTORY, job));
    advice->awaits_start = true;
    advice_set_alternative(advice, "If it has not started a minute after the repair",
                           action_on_job(ADVISE_TRIGGER, job));
}

static void advise_for_failure(struct advice *advice, const struct job_status *job)
{
    if (job->cause.kind == CAUSE_OVERDUE && job->has_timetable && job->has_agent) {
        advise_for_overdue(advice, job);
    } else if (job->cause.kind == CAUSE_HALT && !job->cause.can_retry && !job_runs_on(job, job->cause.holder) &&
               (job->has_agent || !job->has_timetable)) {
        /* The failure is within max_failures, or no host has the job any more. */
        const struct slice whole_job = job->is_member ? job->constraints.job : job->id;
        advice_add(advice, (struct advised_action){ADVISE_RESUME, .job = whole_job, .halt = true});
    } else if (job->cause.kind == CAUSE_MEMBER_DOWN) {
        advice_add(advice, action_on_host(ADVISE_DRAIN, job));
    } else if (job->cause.kind == CAUSE_LAST_PROBLEM && job->cause.is_unlisted && job->has_agent &&
               !job->is_caused_by_plain) {
        advise_for_unlisted(advice, job);
    } else if (job_missed_for(job, FIRING_REASON_DEPENDENCY)) {
        advise_for_child(advice, job);
    } else if (job_missed_for(job, FIRING_REASON_DECLINED) && job->history.problem.view.record.state == FIRING_OPEN) {
        /* The host tries its stage command again, and a trigger would ignore the stages. */
        advice_add(advice, action_on_culprit(ADVISE_FIRINGS, job));
    } else if (job->cause.kind == CAUSE_LAST_PROBLEM && job->history.problem.is_awaited && job->has_agent &&
               !slice_is_present(job->constraints.job)) {
        advise_awaiting_start(advice, job);
    } else if (job->has_timetable && (job->has_agent || job_missed_for(job, FIRING_REASON_SERVICE_DOWN))) {
        advise_rerun(advice, job);
    } else if (job_missed_for(job, FIRING_REASON_GROUP_FULL) && slice_is_present(job->group)) {
        advice_add(advice, (struct advised_action){ADVISE_GROUP_GET, .group = job->group});
    } else if (job_missed_for(job, FIRING_REASON_PREVIOUS_RUNNING) && job->n_holders > 0) {
        advice_add(advice, action_on_job(ADVISE_SHOW, job));
    } else {
        advice_add(advice, action_on_job(job->has_timetable ? ADVISE_FIRINGS : ADVISE_RUNS, job));
    }
}

/* The host that has to run again would take no trigger. */
static void advise_for_drained(struct advice *advice, const struct job_status *job)
{
    if (job->cause.agent == AGENT_UP) {
        advice_add(advice, action_on_host(ADVISE_UNDRAIN, job));
        advise_for_failure(advice, job);
        return;
    }
    advice_add(advice, action_on_host(ADVISE_HOSTS, job));
    advice_set_alternative(advice, "If it stays away", action_on_host(ADVISE_HOST_RM, job));
}

struct advice job_advice(const struct job_status *job)
{
    struct advice advice = {0};
    bool has_halt = slice_is_present(job->halt.host);
    if (slice_is_present(job->freeze.scope)) {
        advice_add(&advice, advised_end_of_freeze(job->freeze.scope));
        if (job->cause.kind == CAUSE_OVERDUE && job->has_agent) {
            advise_for_overdue(&advice, job);
        }
    } else if (job->state == JOB_NO_HOST && job->absent_host.is_drained) {
        advice_add(&advice, (struct advised_action){ADVISE_UNDRAIN, .host = job->absent_host.name});
    } else if (job_has_lost_host(job) && !(job->state == JOB_FAILING && has_halt)) {
        advice_add(&advice, (struct advised_action){ADVISE_RESUME, .job = job->id, .without = job->cause.holder});
    } else if (job->state == JOB_STUCK) {
        advise_for_stuck(&advice, job);
    } else if (has_halt && job->state != JOB_NO_HOST) {
        const struct halt_status halt = halt_to_end(job);
        advise_for_halt(&advice, job, &halt);
        if (job_missed_for(job, FIRING_REASON_HALTED) && !slice_equal(job->halt.job, job->id) && job->has_agent) {
            advice.begins_with_root = true;
            advise_rerun(&advice, job);
        }
    } else if (job->state == JOB_NO_HOST || job->cause.kind == CAUSE_CANNOT_START) {
        advice_add(&advice, (struct advised_action){ADVISE_HOSTS, .prefix = job->id});
    } else if (job->state == JOB_FAILING && job->cause.kind == CAUSE_LAST_PROBLEM && job->cause.is_drained) {
        advise_for_drained(&advice, job);
    } else if (job->state == JOB_FAILING) {
        advise_for_failure(&advice, job);
    }
    return advice;
}
