/* The safest command that ends a job's problem once its fault is repaired. A command only reads where the repair alone ends the
 * problem, or where no agent could run a trigger. */
#include <inttypes.h>
#include <stdio.h>

#include "core/model/instant.h"
#include "problems/job.h"

#define NONE slice_of(NULL)

static bool job_has_members(const struct job_status *job)
{
    return slice_is_present(job->constraints.job) && !job->is_member;
}

static void advise_reading(struct advice *advice, const char *verb, struct slice argument)
{
    advice_add(advice, verb, argument);
    advice->only_reads = true;
}

static void advise_for_member(struct advice *advice, const char *verb, struct slice job, struct slice host)
{
    struct buffer id = {0};
    buffer_printf(&id, "%.*s@%.*s", SLICE_PRINT(job), SLICE_PRINT(host));
    advice_add(advice, verb, buffer_slice(&id));
    buffer_close(&id);
}

/* For the job, or in a rolling job for the host that caused its state. */
static void advise_for_culprit(struct advice *advice, const char *verb, const struct job_status *job)
{
    if (job_has_members(job) && slice_is_present(job->cause.holder) && !job->is_caused_by_plain) {
        advise_for_member(advice, verb, job->id, job->cause.holder);
    } else {
        advice_add(advice, verb, job->id);
    }
}

static void advise_going_without(struct advice *advice, struct slice job, struct slice host)
{
    advice_add(advice, "resume", job);
    advice_add_option(advice, "--without", host);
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

/* Of several failed hosts, the operator repairs the one that the cause names. If that one is up and cannot retry, the advice for it
 * would waive all failures, so the first host stays. */
static struct halt_status halt_to_end(const struct job_status *job)
{
    const struct job_cause *cause = &job->cause;
    struct halt_status halt = job->halt;
    if (cause->kind == CAUSE_HALT && halt.reason != FIRING_REASON_NONE && slice_equal(halt.job, job->id) &&
        !job->is_caused_by_plain && (cause->can_retry || cause->agent != AGENT_UP)) {
        halt.host = cause->holder;
        halt.agent = cause->agent;
        halt.can_retry = cause->can_retry;
    }
    return halt;
}

/* A resume goes on without the failed host. A success there is the safer way to end the halt. */
static void advise_for_halt(struct advice *advice, const struct job_status *job, const struct halt_status *halt)
{
    const size_t *counts = job->round->counts;
    bool is_own = slice_equal(halt->job, job->id);
    struct advice other = {0};
    struct advice *waiver = halt->can_retry ? &other : advice;
    if (halt->agent != AGENT_UP) {
        advise_going_without(waiver, halt->job, halt->host);
    } else if (halt->reason == FIRING_REASON_NONE) { /* of another team's job */
        advice_add(waiver, "drain", halt->host);
    } else {
        advice_add(waiver, "resume", halt->job);
        advice_add_option(waiver, "--halt", NONE);
    }
    if (halt->can_retry) {
        bool has_closed_round = counts[ROUND_MISSED] > 0 && counts[ROUND_WAITING] + counts[ROUND_RUNNING] == 0;
        if (is_own && (has_closed_round || job_runs_on(job, halt->host))) {
            advice_add(advice, "trigger", job->id);
            advice_add_option(advice, "--remaining", NONE);
        } else {
            advise_for_member(advice, "trigger", halt->job, halt->host);
        }
        advice_set_alternative(advice,
                               is_own && has_closed_round ? "To let later rounds go on without a success there"
                                                          : "To go on without a success there",
                               &other);
    } else if (is_own && halt->reason != FIRING_REASON_NONE) {
        advise_for_member(&other, "trigger", halt->job, halt->host);
        advice_set_alternative(advice, halt->agent != AGENT_UP ? "To retry it once it is back" : "To retry it first",
                               &other);
    }
}

/* The token keeps the command from revoking a later run. Only --force ends a revoked lock sooner, which is not safe. */
static void advise_for_stuck(struct advice *advice, const struct job_status *job)
{
    char token[24];
    (void)snprintf(token, sizeof token, "%" PRIu64, job->cause.token);
    struct advice forced = {0};
    struct advice *revoke = job->cause.is_revoked ? &forced : advice;
    advise_for_culprit(revoke, "revoke", job);
    advice_add_option(revoke, token, NONE);
    advice_add_option(revoke, "--reason", slice_of("stuck"));
    if (job->cause.is_revoked) {
        advice_add_option(&forced, "--force", NONE);
        advise_reading(advice, "hosts", job->cause.holder);
        advice_set_alternative(advice, "If the job is certainly dead", &forced);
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
    return job_has_members(job) &&
           (n_left > 1 || counts[ROUND_MISSED] > 0 || (is_under_way && n_left == 0) || problem_is_missed_turn(job));
}

/* Runs the firing again under its own name. One that is still open cannot be rerun, but a trigger makes up for it. So does a
 * host's turn in a rolling job, unless the turn was itself a rerun. */
static void advise_rerun(struct advice *advice, const struct job_status *job)
{
    const struct job_firing *problem = &job->history.problem;
    const struct firing_image *record = &problem->view.record;
    bool is_rolling = slice_is_present(job->constraints.job);
    int64_t instant_s = record->trigger != 0 || is_rolling ? record->rerun_of_s : record->planned_s;
    if (round_is_unfinished(job)) {
        advice_add(advice, "trigger", job->id);
        advice_add_option(advice, "--remaining", NONE);
        return;
    }
    advise_for_culprit(advice, "trigger", job);
    if (job->cause.kind == CAUSE_LAST_PROBLEM && instant_s != 0 && !problem->is_run && !problem->is_open) {
        char instant[INSTANT_TEXT_BYTES];
        instant_render(instant_s, instant);
        advice_add_option(advice, "--firing", slice_of(instant));
    }
}

/* The parents' success lets the child start. Its trigger is opened only then, since its window may be shorter than their runs. A
 * rerun would wait for the parents' firings of that time. */
static void advise_for_child(struct advice *advice, const struct job_status *job)
{
    for (size_t i = 0; i < job->cause.ancestors.count; i++) {
        const struct ancestor *ancestor = &job->cause.ancestors.list[i];
        advice_add(advice, "trigger", ancestor->id);
        if (ancestor->has_round) {
            advice_add_option(advice, "--remaining", NONE);
        }
        advice_add_option(advice, "--wait", NONE);
    }
    if (round_is_unfinished(job)) {
        advice_add(advice, "trigger", job->id);
        advice_add_option(advice, "--remaining", NONE);
    } else {
        advise_for_culprit(advice, "trigger", job);
    }
}

static void advise_for_overdue(struct advice *advice, const struct job_status *job)
{
    if (job->cause.n_others > 0) {
        advice_add(advice, "trigger", job->id);
    } else {
        advise_for_culprit(advice, "trigger", job);
    }
}

/* No agent of that host would run a trigger. It has the job under `baton run`, or has lost it without a withdrawal. */
static void advise_for_unlisted(struct advice *advice, const struct job_status *job)
{
    struct advice removal = {0};
    advise_for_culprit(&removal, "schedule rm", job);
    advice_add_option(&removal, "--timetable", NONE);
    advise_for_culprit(advice, "firings", job);
    advice->only_reads = true;
    advice_set_alternative(advice, "If that host no longer has the job", &removal);
}

/* A trigger would run the job a second time. */
static void advise_awaiting_start(struct advice *advice, const struct job_status *job)
{
    struct advice trigger = {0};
    advice_add(&trigger, "trigger", job->id);
    advise_reading(advice, "history", job->id);
    advice->awaits_start = true;
    advice_set_alternative(advice, "If it has not started a minute after the repair", &trigger);
}

static void advise_for_failure(struct advice *advice, const struct job_status *job)
{
    if (job->cause.kind == CAUSE_OVERDUE && job->has_timetable && job->has_agent) {
        advise_for_overdue(advice, job);
    } else if (job->cause.kind == CAUSE_HALT && !job->cause.can_retry && (job->has_agent || !job->has_timetable)) {
        /* The failure is within max_failures, or no host has the job any more. */
        advice_add(advice, "resume", job->is_member ? job->constraints.job : job->id);
        advice_add_option(advice, "--halt", NONE);
    } else if (job->cause.kind == CAUSE_MEMBER_DOWN) {
        advice_add(advice, "drain", job->cause.holder);
    } else if (job->cause.kind == CAUSE_LAST_PROBLEM && job->cause.is_unlisted && job->has_agent &&
               !job->is_caused_by_plain) {
        advise_for_unlisted(advice, job);
    } else if (job_missed_for(job, FIRING_REASON_DEPENDENCY)) {
        advise_for_child(advice, job);
    } else if (job_missed_for(job, FIRING_REASON_DECLINED) && job->history.problem.view.record.state == FIRING_OPEN) {
        /* The host tries its stage command again, and a trigger would ignore the stages. */
        advise_for_culprit(advice, "firings", job);
        advice->only_reads = true;
    } else if (job->cause.kind == CAUSE_LAST_PROBLEM && job->history.problem.is_awaited && job->has_agent &&
               !slice_is_present(job->constraints.job)) {
        advise_awaiting_start(advice, job);
    } else if (job->has_timetable && (job->has_agent || job_missed_for(job, FIRING_REASON_SERVICE_DOWN))) {
        advise_rerun(advice, job);
    } else if (job_missed_for(job, FIRING_REASON_GROUP_FULL) && slice_is_present(job->group)) {
        advise_reading(advice, "group get", job->group);
    } else if (job_missed_for(job, FIRING_REASON_PREVIOUS_RUNNING) && job->n_holders > 0) {
        advise_reading(advice, "show", job->id);
    } else {
        advise_reading(advice, job->has_timetable ? "firings" : "runs", job->id);
    }
}

/* The host that has to run again would take no trigger. */
static void advise_for_drained(struct advice *advice, const struct job_status *job)
{
    if (job->cause.agent == AGENT_UP) {
        advice_add(advice, "undrain", job->cause.holder);
        advise_for_failure(advice, job);
        return;
    }
    struct advice forget = {0};
    advice_add(&forget, "host rm", job->cause.holder);
    advise_reading(advice, "hosts", job->cause.holder);
    advice_set_alternative(advice, "If it stays away", &forget);
}

struct advice job_advice(const struct job_status *job)
{
    struct advice advice = {0};
    bool has_halt = slice_is_present(job->halt.host);
    if (slice_is_present(job->freeze.scope)) {
        bool is_wide = memchr(job->freeze.scope.base, '*', job->freeze.scope.len) != NULL;
        advice_add(&advice, is_wide ? "unfreeze" : "resume", job->freeze.scope);
        if (job->cause.kind == CAUSE_OVERDUE && job->has_agent) {
            advise_for_overdue(&advice, job);
        }
    } else if (job->state == JOB_NO_HOST && job->absent_host.is_drained) {
        advice_add(&advice, "undrain", job->absent_host.name);
    } else if (job_has_lost_host(job) && !(job->state == JOB_FAILING && has_halt)) {
        advise_going_without(&advice, job->id, job->cause.holder);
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
        advise_reading(&advice, "hosts --prefix", job->id);
    } else if (job->state == JOB_FAILING && job->cause.kind == CAUSE_LAST_PROBLEM && job->cause.is_drained) {
        advise_for_drained(&advice, job);
    } else if (job->state == JOB_FAILING) {
        advise_for_failure(&advice, job);
    }
    return advice;
}
