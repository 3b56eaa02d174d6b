/* The promises about firings, checked against the true time and against what agents really ran. Nothing here asks the model. */
#include <string.h>

#include "audit_private.h"
#include "jobs.h"

#define RECENT_S 30 /* this many seconds have too few firings to raise the floor */

static struct followed_job *job_named(struct audit *audit, struct slice schedule_id)
{
    for (unsigned i = 0; i < JOBS; i++) {
        if (slice_equal(schedule_id, slice_of(jobs[i].name))) {
            return &audit->jobs[i];
        }
    }
    return nullptr;
}

static struct attempt *find_attempt(const struct audit *audit, uint64_t token)
{
    for (size_t i = audit->n_attempts; i > 0 && audit->attempts[i - 1].token >= token; i--) {
        if (audit->attempts[i - 1].token == token) {
            return &audit->attempts[i - 1];
        }
    }
    return nullptr;
}

struct truth audit_truth_of(const struct audit *audit, const struct followed_job *job, struct slice occurrence)
{
    struct truth truth = {0};
    for (size_t i = 0; i < audit->n_attempts; i++) {
        const struct attempt *attempt = &audit->attempts[i];
        if (attempt->job == job && slice_equal(slice_of(attempt->occurrence), occurrence)) {
            truth.confirmed += attempt->is_confirmed && !attempt->is_abandoned;
            truth.started += attempt->has_started;
            truth.succeeded += attempt->result == CONTRACT_SUCCEEDED || attempt->result == CONTRACT_ENDED;
            truth.failed += attempt->result == CONTRACT_FAILED;
            truth.allowed = attempt->allowed > truth.allowed ? attempt->allowed : truth.allowed;
            truth.is_closed = truth.is_closed || attempt->has_closed;
        }
    }
    return truth;
}

void audit_job_ran(struct audit *audit, uint64_t token, enum contract_result result)
{
    struct attempt *attempt = find_attempt(audit, token);
    if (attempt == nullptr) {
        return; /* an enforced job, while its timetable is missing or not enforced */
    }
    attempt->has_started = true;
    attempt->result = result;
    struct truth truth = audit_truth_of(audit, attempt->job, slice_of(attempt->occurrence));
    audit->counts->jobs_started++;
    audit->counts->jobs_taken_over += truth.started > 1;
    if (truth.started > truth.allowed && audit->clocks_are_sound) {
        sim_fail(audit->world, "%s of %s was started %" PRIu32 " times", attempt->occurrence, attempt->job->job->name,
                 truth.started);
    }
}

/* ---- time ---- */

void audit_trust_clocks(struct audit *audit, bool are_sound)
{
    audit->clocks_are_sound = are_sound;
}

/* Checks the entry's agreed time against the true time. An entry is applied some time after it was stamped, so the
 * lower bound comes from earlier entries. */
void audit_check_wall_clock(struct audit *audit, const struct apply_context *context)
{
    if (!audit->clocks_are_sound || !context->wall_is_agreed) {
        return;
    }
    int64_t true_ms = true_wall_ms(audit->world);
    int64_t least_ms = true_ms - (int64_t)(audit->world->now_ns / SIM_MS);
    least_ms = audit->agreed_wall_ms > least_ms ? audit->agreed_wall_ms : least_ms;
    if (context->wall_ms > true_ms + AUDIT_CLOCK_ERROR_MS || context->wall_ms < least_ms - AUDIT_CLOCK_ERROR_MS) {
        sim_fail(audit->world,
                 "the agreed time of index %" PRIu64 " is off by %" PRId64 " ms, and at most one clock is wrong",
                 context->index, context->wall_ms - true_ms);
    }
    audit->agreed_wall_ms = context->wall_ms;
}

/* ---- grants and refusals ---- */

static void check_grant(struct audit *audit, const struct followed_job *job, const struct grant_view *grant,
                        uint64_t now_ms)
{
    struct truth truth = audit_truth_of(audit, job, grant->occurrence);
    if (truth.is_closed && audit->clocks_are_sound) {
        sim_fail(audit->world, "%.*s of %s is granted after its success", SLICE_PRINT(grant->occurrence),
                 job->job->name);
    }
    if (grant->attempt > truth.confirmed + 1) {
        sim_fail(audit->world, "token %" PRIu64 " is attempt %" PRIu32 ", and only %" PRIu32 " may have started before",
                 grant->token, grant->attempt, truth.confirmed);
    }
    audit->attempts =
        audit_grow(audit->attempts, audit->n_attempts, &audit->attempts_capacity, sizeof *audit->attempts);
    struct attempt *attempt = &audit->attempts[audit->n_attempts++];
    *attempt = (struct attempt){.job = job,
                                .allowed = job->timetable.max_attempts,
                                .token = grant->token,
                                .granted_ms = now_ms,
                                .is_confirmed = !grant->is_provisional};
    memcpy(attempt->occurrence, grant->occurrence.base, grant->occurrence.len);
}

static bool may_have_started_since(const struct audit *audit, const struct followed_job *job, uint64_t since_ms)
{
    for (size_t i = audit->n_attempts; i > 0 && audit->attempts[i - 1].granted_ms >= since_ms; i--) {
        const struct attempt *attempt = &audit->attempts[i - 1];
        if (attempt->job == job && attempt->is_confirmed && !attempt->is_abandoned) {
            return true;
        }
    }
    return false;
}

static void check_refusal(struct audit *audit, const struct followed_job *job, struct slice occurrence,
                          const struct outcome *outcome, uint64_t now_ms)
{
    bool is_held_back = outcome_is_delay(outcome->code) && !outcome->notes.is_retry_delay;
    if (is_held_back &&
        !may_have_started_since(audit, job, now_ms > job->job->min_hold_ms ? now_ms - job->job->min_hold_ms : 0)) {
        sim_fail(audit->world, "%s cools down after a grant that never started", job->job->name);
    }
    if (!slice_is_present(occurrence)) {
        return;
    }
    uint32_t needed =
        outcome->code == OUTCOME_ATTEMPTS_EXHAUSTED ? job->timetable.max_attempts : outcome->notes.is_retry_delay;
    if (needed > 0 && audit_truth_of(audit, job, occurrence).confirmed < needed) {
        sim_fail(audit->world, "%.*s of %s is refused with %s for a grant that never started", SLICE_PRINT(occurrence),
                 job->job->name, outcome_code_name(outcome->code));
    }
}

static void hear_acquire(struct audit *audit, const struct followed_job *job, const struct acquire_command *acquire,
                         const struct outcome *outcome, uint64_t now_ms)
{
    if (outcome->notes.is_below_floor && audit->clocks_are_sound &&
        acquire->facts.instant_s > true_wall_ms(audit->world) / 1000 - RECENT_S) {
        sim_fail(audit->world, "a current firing of %s is below the floor", job->job->name);
    }
    if (outcome->code != OUTCOME_DONE) {
        check_refusal(audit, job, acquire->occurrence, outcome, now_ms);
    } else if (!outcome->repeated && slice_is_present(outcome->grant.occurrence)) {
        check_grant(audit, job, &outcome->grant, now_ms);
        audit->counts->grants_ahead += outcome->notes.is_ahead;
        audit->counts->grants_named += !slice_is_present(acquire->occurrence);
    }
}

static void hear_confirmation(struct audit *audit, struct attempt *attempt)
{
    if (!attempt->is_confirmed && audit_truth_of(audit, attempt->job, slice_of(attempt->occurrence)).is_closed) {
        sim_fail(audit->world, "token %" PRIu64 " is confirmed after %s succeeded", attempt->token,
                 attempt->occurrence);
    }
    attempt->is_confirmed = true;
}

/* Records a release's outcome. Called only if the service still keeps the run. */
static void hear_report(struct attempt *attempt, enum run_outcome reported)
{
    attempt->has_closed = attempt->has_closed || reported == RUN_SUCCEEDED || reported == RUN_ENDED;
    attempt->is_abandoned = attempt->is_abandoned || reported == RUN_ABANDONED;
}

static void follow_timetable(struct audit *audit, const struct command *command, const struct outcome *outcome)
{
    struct followed_job *job;
    bool is_declared = outcome->notes.declaration == DECLARATION_DECLARED;
    if (command->kind == COMMAND_ACQUIRE && (job = job_named(audit, command->acquire.schedule_id)) != nullptr) {
        if (is_declared) {
            audit_hear_declaration(audit, job, command->acquire.declaration, &command->acquire.facts);
        }
        audit_hear_request(job, &command->acquire.facts);
    } else if (command->kind == COMMAND_PUT_TIMETABLE && is_declared &&
               (job = job_named(audit, command->put_timetable.schedule_id)) != nullptr) {
        audit_hear_declaration(audit, job, &command->put_timetable.declaration, &command->put_timetable.facts);
    } else if (command->kind == COMMAND_DELETE_TIMETABLE && outcome->is_timetable_gone &&
               (job = job_named(audit, command->delete_timetable.schedule_id)) != nullptr) {
        audit_hear_deletion(audit, job, slice_is_present(command->delete_timetable.holder));
    } else if (command->kind == COMMAND_TICK && !outcome->repeated &&
               (job = job_named(audit, command->tick.schedule_id)) != nullptr) {
        audit_hear_tick(audit, job, &command->tick);
    }
}

void audit_follow_jobs(struct audit *audit, const struct command *command, const struct outcome *outcome)
{
    const struct followed_job *job;
    struct attempt *attempt;
    follow_timetable(audit, command, outcome);
    if (command->kind == COMMAND_ACQUIRE && (job = job_named(audit, command->acquire.schedule_id)) != nullptr) {
        hear_acquire(audit, job, &command->acquire, outcome, audit->hearing.now_ms);
    } else if (command->kind == COMMAND_RENEW && outcome->code == OUTCOME_DONE &&
               (attempt = find_attempt(audit, command->renew.token)) != nullptr) {
        hear_confirmation(audit, attempt);
    } else if (command->kind == COMMAND_RELEASE && outcome->has_run &&
               job_named(audit, command->release.schedule_id) != nullptr &&
               (attempt = find_attempt(audit, command->release.token)) != nullptr) {
        hear_report(attempt, command->release.outcome);
    }
}
