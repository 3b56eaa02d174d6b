/* The safest action that ends a job's problem once its fault is repaired. An action only reads where the repair alone ends the
 * problem, or where nothing could take a trigger. */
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

static struct advised_action action_on_retry(enum advice_verb verb, const struct retry_facts *retry)
{
    return (struct advised_action){verb, .job = retry->job, .host = retry->host};
}

/* Another trigger would be skipped too, or run the job twice. */
static void advise_looking(struct advice *advice, struct advised_action action)
{
    advice_add(advice, action);
    advice->bars_triggers = true;
}

static void advise_for_skipped(struct advice *advice, struct advised_action trigger)
{
    advise_looking(advice, (struct advised_action){ADVISE_HISTORY, .job = trigger.job, .host = trigger.host});
    advice_set_alternative(advice, "Once skip_if lets it run", trigger);
}

static void advise_readmission(struct advice *advice, const struct retry_facts *retry)
{
    if (retry->is_drained) {
        advice_add(advice, (struct advised_action){ADVISE_UNDRAIN, .host = retry->host});
    }
    if (slice_is_present(retry->freeze_scope)) {
        advice_add(advice, advised_end_of_freeze(retry->freeze_scope));
    }
}

/* A job may have killed the host, and must not get to the next one. A drain applies to all jobs, so no other job advises one either. */
static void advise_for_absence(struct advice *advice, const struct retry_facts *retry, bool halts)
{
    const struct advised_action look = {ADVISE_HOSTS, .host = retry->host};
    const struct advised_action drain = {ADVISE_DRAIN, .host = retry->host};
    const struct advised_action waiver = {ADVISE_RESUME, .job = retry->job, .without = retry->host};
    if (retry->is_unfinished && retry->has_agent) {
        advise_readmission(advice, retry);
        if (retry->state == RETRY_WAITING) {
            advise_looking(advice, look);
        } else {
            advice_add(advice, action_on_retry(ADVISE_TRIGGER, retry));
        }
        advice_set_alternative(advice, "To go on without that host, so that the other hosts run the job", waiver);
    } else if (retry->is_unfinished_elsewhere) {
        advice_add(advice, look);
        advice_set_alternative(advice, "If it stays away", drain);
    } else {
        advice_add(advice, halts ? waiver : drain);
    }
}

/* Of several failed hosts, the operator repairs the one that the cause names. */
static struct halt_status halt_to_end(const struct job_status *job)
{
    struct halt_status halt = job->halt;
    if (job->cause.kind == CAUSE_HALT && slice_equal(halt.job, job->id) && !job->is_caused_by_plain) {
        halt.host = job->cause.holder;
        halt.reason = job->history.problem.view.record.reason;
        halt.retry = job->cause.retry;
    }
    return halt;
}

/* Lets the other hosts go on without a success of the one that halts them. Other failures stay. */
static struct advised_action waiver_of_halt(const struct job_status *job, const struct halt_status *halt)
{
    struct advised_action waiver = {ADVISE_RESUME, .job = halt->job, .halt = true};
    if (!slice_equal(halt->host, job->halt.host)) {
        waiver.host = halt->host;
    }
    return waiver;
}

/* If the window has closed, one trigger serves the failed host and those that it has held back. They still wait for its success. */
static void advise_retry(struct advice *advice, const struct job_status *job, const struct halt_status *halt)
{
    const size_t *counts = job->round->counts;
    bool has_closed_round = slice_equal(halt->job, job->id) && counts[ROUND_MISSED] > 0 &&
                            counts[ROUND_WAITING] + counts[ROUND_RUNNING] == 0;
    if (halt->retry.state == RETRY_RUNNING) {
        advise_looking(advice, action_on_retry(ADVISE_HISTORY, &halt->retry));
    } else {
        advise_readmission(advice, &halt->retry);
        advice_add(advice,
                   has_closed_round ? trigger_of_remaining(job) : action_on_retry(ADVISE_TRIGGER, &halt->retry));
    }
    advice_set_alternative(advice,
                           has_closed_round ? "To let later rounds go on without a success there"
                                            : "To go on without a success there",
                           waiver_of_halt(job, halt));
}

/* A success on the failed host is the safer way to end the halt, so it comes first if that host has an agent. */
static void advise_for_halt(struct advice *advice, const struct job_status *job, const struct halt_status *halt)
{
    const struct advised_action retry = action_on_retry(ADVISE_TRIGGER, &halt->retry);
    if (halt->retry.is_away) {
        advise_for_absence(advice, &halt->retry, true);
    } else if (halt->reason == FIRING_REASON_NONE) { /* an absence in another team's job */
        advice_add(advice, (struct advised_action){ADVISE_DRAIN, .host = halt->host});
    } else if (halt->retry.state == RETRY_SKIPPED) {
        advise_for_skipped(advice, retry);
    } else if (halt->retry.has_agent) {
        advise_retry(advice, job, halt);
    } else {
        advice_add(advice, waiver_of_halt(job, halt));
        if (slice_equal(halt->job, job->id)) {
            advice_set_alternative(advice, "To retry it first", retry);
        }
    }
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

/* Whether the cause names a host that is away, and still counts. A drain does not excuse a failure that halts. */
static bool job_has_lost_host(const struct job_status *job)
{
    const struct job_cause *cause = &job->cause;
    bool names_halt = job_missed_for(job, FIRING_REASON_HALTED) && slice_is_present(job->halt.host);
    bool outlives_agent = cause->kind == CAUSE_OVERRUN && cause->agent == AGENT_STOPPED;
    return cause->retry.is_away && !names_halt && !outlives_agent &&
           (!cause->retry.is_drained || cause->kind == CAUSE_HALT);
}

/* The cause then only says that no host is left. */
static bool last_host_died_in_turn(const struct job_status *job)
{
    const struct retry_facts *retry = &job->halt.retry;
    return job->state == JOB_NO_HOST && slice_equal(job->halt.job, job->id) && retry->is_away && retry->is_unfinished;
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

/* The turn is still open, so `trigger --remaining` would leave its host out. But that host may never ask for it again. */
static bool turn_may_be_dropped(const struct job_status *job)
{
    return job_next_attempt(job) == NEXT_ATTEMPT_LATE ||
           (job_missed_for(job, FIRING_REASON_COOLING_DOWN) && job->history.problem.is_open);
}

/* Whether an open firing waits for ancestors, none of which runs. It starts once they succeed, and another trigger would wait too. */
static bool job_awaits_idle_ancestors(const struct job_status *job)
{
    return job->cause.retry.awaits_parent && job->cause.ancestors.count > 0 && !job->cause.ancestors.has_running;
}

static void advise_ancestors(struct advice *advice, const struct job_status *job)
{
    for (size_t i = 0; i < job->cause.ancestors.count; i++) {
        const struct ancestor *ancestor = &job->cause.ancestors.list[i];
        advice_add(advice, (struct advised_action){ADVISE_TRIGGER, .job = ancestor->id,
                                                   .remaining = ancestor->has_round, .wait = !ancestor->is_scripted});
    }
}

/* Runs the firing again under its own name. One that is still open cannot be rerun, but a trigger makes up for it. So does a
 * host's turn in a rolling job, unless the turn was itself a rerun. */
static void advise_rerun(struct advice *advice, const struct job_status *job)
{
    const struct job_firing *problem = &job->history.problem;
    const struct firing_image *record = &problem->view.record;
    bool is_rolling = slice_is_present(job->constraints.job);
    if (job_awaits_idle_ancestors(job)) {
        advise_ancestors(advice, job);
        return;
    }
    if (round_is_unfinished(job) && !turn_may_be_dropped(job)) {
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
    advise_ancestors(advice, job);
    advice_add(advice, round_is_unfinished(job) ? trigger_of_remaining(job) : action_on_culprit(ADVISE_TRIGGER, job));
}

static void advise_for_overdue(struct advice *advice, const struct job_status *job)
{
    if (job_awaits_idle_ancestors(job)) {
        advise_ancestors(advice, job);
    } else if (job->cause.n_others > 0) {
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
    advise_looking(advice, action_on_job(ADVISE_HISTORY, job));
    advice_set_alternative(advice, "If it has not started a minute after the repair",
                           action_on_job(ADVISE_TRIGGER, job));
}

/* A script gets the open firing before any trigger, which would then be missed. It would not ask for a rerun either. */
static void advise_for_script(struct advice *advice, const struct job_status *job)
{
    advice_add(advice, action_on_job(job->cause.retry.has_open_firing ? ADVISE_FIRINGS : ADVISE_TRIGGER, job));
}

static void advise_for_failure(struct advice *advice, const struct job_status *job)
{
    const struct retry_facts *retry = &job->cause.retry;
    if (retry->state == RETRY_SKIPPED) {
        advise_for_skipped(advice, action_on_culprit(ADVISE_TRIGGER, job));
    } else if (job_is_being_retried(job)) {
        advise_looking(advice, action_on_culprit(ADVISE_HISTORY, job));
    } else if (job_awaits_script(job)) {
        advise_for_script(advice, job);
    } else if (job->cause.kind == CAUSE_OVERDUE && job->has_timetable && job->has_agent) {
        advise_for_overdue(advice, job);
    } else if (job->cause.kind == CAUSE_HALT && !retry->has_agent && (job->has_agent || !job->has_timetable)) {
        /* The failure is within max_failures, or no host has the job any more. */
        const struct slice whole_job = job->is_member ? job->constraints.job : job->id;
        advice_add(advice, (struct advised_action){ADVISE_RESUME, .job = whole_job, .halt = true});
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

/* The host that has to run again is drained and away. */
static void advise_for_drained(struct advice *advice, const struct job_status *job)
{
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
    } else if (job_has_lost_host(job)) {
        advise_for_absence(&advice, &job->cause.retry, job->constraints.halts);
    } else if (last_host_died_in_turn(job)) {
        advise_for_absence(&advice, &job->halt.retry, true);
    } else if (job->state == JOB_STUCK) {
        advise_for_stuck(&advice, job);
    } else if (has_halt && job->state != JOB_NO_HOST) {
        const struct halt_status halt = halt_to_end(job);
        advise_for_halt(&advice, job, &halt);
        if (job_missed_for(job, FIRING_REASON_HALTED) && !slice_equal(job->halt.job, job->id) && job->has_agent &&
            !advice_only_reads(&advice)) {
            advice.n_root_actions = advice_size(&advice);
            advise_rerun(&advice, job);
        }
    } else if (job->state == JOB_NO_HOST || job->cause.kind == CAUSE_CANNOT_START) {
        advice_add(&advice, (struct advised_action){ADVISE_HOSTS, .prefix = job->id});
    } else if (job->state == JOB_FAILING && job->cause.retry.is_away) {
        advise_for_drained(&advice, job);
    } else if (job->state == JOB_FAILING) {
        if (job->cause.retry.has_agent || job->cause.kind == CAUSE_LAST_PROBLEM) {
            advise_readmission(&advice, &job->cause.retry);
        }
        advise_for_failure(&advice, job);
    }
    return advice;
}
