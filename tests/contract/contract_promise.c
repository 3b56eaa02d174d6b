#include "contract_promise.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "contract_core_private.h"

struct turn { /* one grant */
    uint64_t token;
    uint64_t deadline_ms;
    bool is_live;
    bool is_confirmed;
    bool may_be_superseded; /* a late success ends an unconfirmed grant of its occurrence */
    bool has_succeeded;
    bool halts; /* the run failed, and its halt has not been lifted */
    char schedule[CONTRACT_TEXT];
    char group[CONTRACT_TEXT];
    char host[CONTRACT_TEXT];
};

struct contract_promise {
    const struct contract_model *model;
    uint64_t now_ms;
    struct turn *turns; /* sorted by token */
    size_t n_turns;
    size_t first; /* the turns before this index are neither live nor halting */
    char complaint[8 * CONTRACT_TEXT];
};

struct contract_promise *contract_promise_open(const struct contract_model *model)
{
    struct contract_promise *promise = calloc(1, sizeof *promise);
    CHECK(promise != nullptr);
    promise->model = model;
    return promise;
}

void contract_promise_close(struct contract_promise *promise)
{
    if (promise != nullptr) {
        free(promise->turns);
        free(promise);
    }
}

static struct turn *turn_of(const struct contract_promise *promise, uint64_t token)
{
    size_t i = promise->n_turns;
    while (i > 0 && promise->turns[i - 1].token != token) {
        i--;
    }
    CHECK(i > 0);
    return &promise->turns[i - 1];
}

static bool is_of_job(const struct contract_promise *promise, const struct turn *turn, const char *job)
{
    const struct contract_constraints declared = contract_model_in_force(promise->model, turn->schedule);
    return strcmp(declared.job, job) == 0;
}

/* ---- ends ---- */

/* Ends a turn as failed. A schedule stores only one halt: a newer failure of the same host replaces it, and a
 * failure of another host does not. */
static void end_in_failure(struct contract_promise *promise, struct turn *turn)
{
    turn->is_live = false;
    turn->halts = turn->is_confirmed && contract_model_in_force(promise->model, turn->schedule).halts &&
                  turn->token > contract_model_rolling(promise->model, turn->schedule).waived_token;
    for (size_t i = promise->first; i < promise->n_turns && turn->halts; i++) {
        struct turn *other = &promise->turns[i];
        if (other != turn && other->halts && strcmp(other->schedule, turn->schedule) == 0) {
            (strcmp(other->host, turn->host) == 0 ? other : turn)->halts = false;
        }
    }
}

static void end_in_success(struct contract_promise *promise, struct turn *turn)
{
    const struct contract_constraints declared = contract_model_in_force(promise->model, turn->schedule);
    turn->is_live = false;
    turn->has_succeeded = true;
    for (size_t i = promise->first; i < promise->n_turns; i++) {
        struct turn *other = &promise->turns[i];
        other->may_be_superseded |= strcmp(other->schedule, turn->schedule) == 0;
        if (other->halts && other->token <= turn->token && strcmp(other->host, turn->host) == 0) {
            other->halts = !is_of_job(promise, other, declared.job);
        }
    }
}

static struct turn *next_lost(const struct contract_promise *promise)
{
    struct turn *next = nullptr;
    for (size_t i = promise->first; i < promise->n_turns; i++) {
        struct turn *turn = &promise->turns[i];
        if (turn->is_live && turn->deadline_ms <= promise->now_ms &&
            (next == nullptr || turn->deadline_ms < next->deadline_ms)) {
            next = turn;
        }
    }
    return next;
}

void contract_promise_advance(struct contract_promise *promise, uint64_t now_ms)
{
    promise->now_ms = now_ms > promise->now_ms ? now_ms : promise->now_ms;
    for (struct turn *turn = next_lost(promise); turn != nullptr; turn = next_lost(promise)) {
        end_in_failure(promise, turn);
    }
    while (promise->first < promise->n_turns && !promise->turns[promise->first].is_live &&
           !promise->turns[promise->first].halts) {
        promise->first++;
    }
}

static void hear_release(struct contract_promise *promise, struct turn *turn, enum contract_result result,
                         bool is_in_time)
{
    if (result != CONTRACT_FAILED && result != CONTRACT_ABANDONED && !turn->has_succeeded) {
        end_in_success(promise, turn);
    } else if (is_in_time) {
        turn->is_confirmed = result == CONTRACT_FAILED;
        end_in_failure(promise, turn);
    }
}

static void hear_renewal(struct contract_promise *promise, const struct outcome *outcome)
{
    if (outcome->has_grant) {
        struct turn *turn = turn_of(promise, outcome->grant.token);
        turn->is_confirmed = true;
        turn->deadline_ms = promise->now_ms + outcome->grant.remaining_ms;
    }
}

/* Whether the turn is of a purged member of `job`. This goes by the id, because the model no longer knows such a
 * member's job. */
static bool was_purged_with(const struct contract_promise *promise, const struct turn *turn, const char *job)
{
    const struct contract_run *runs;
    size_t len = strlen(job);
    return strncmp(turn->schedule, job, len) == 0 && turn->schedule[len] == '@' &&
           contract_model_runs(promise->model, turn->schedule, &runs) == 0;
}

static void hear_admin(struct contract_promise *promise, const struct contract_command *command)
{
    for (size_t i = promise->first; i < promise->n_turns; i++) {
        struct turn *turn = &promise->turns[i];
        bool is_resume = command->kind == CONTRACT_RESUME;
        bool is_named = strcmp(turn->schedule, command->name) == 0 ||
                        (is_resume ? is_of_job : was_purged_with)(promise, turn, command->name);
        bool is_of_other_host =
            is_resume && command->body.holder[0] != '\0' && strcmp(command->body.holder, turn->host) != 0;
        turn->halts = turn->halts && (!is_named || is_of_other_host);
    }
}

/* ---- starts ---- */

static void check_parallel(struct contract_promise *promise, const struct turn *turn,
                           const struct contract_constraints *declared)
{
    uint32_t n_running = 0;
    for (size_t i = promise->first; i < promise->n_turns; i++) {
        const struct turn *other = &promise->turns[i];
        n_running += other->is_live && (other->is_confirmed || !other->may_be_superseded) &&
                     is_of_job(promise, other, declared->job);
    }
    if (n_running >= declared->parallel) {
        (void)snprintf(promise->complaint, sizeof promise->complaint,
                       "broken promise: %s starts %s beside %u others, and parallel is %u\n", turn->host, declared->job,
                       n_running, declared->parallel);
    }
}

/* Whether the turn's job has more failures than it tolerates. */
static bool is_intolerable(const struct contract_promise *promise, const struct turn *failed)
{
    const struct contract_constraints own = contract_model_in_force(promise->model, failed->schedule);
    uint32_t n_failed = 0;
    for (size_t i = promise->first; i < promise->n_turns; i++) {
        n_failed += promise->turns[i].halts && is_of_job(promise, &promise->turns[i], own.job);
    }
    const struct contract_constraints job = contract_model_in_force(promise->model, own.job);
    return n_failed > job.max_failures && !contract_model_continues(promise->model, &job);
}

/* Complains if the turn starts although `job` has too many failures. If `job` is NULL, checks the other jobs of the
 * turn's group. */
static void check_failures(struct contract_promise *promise, const struct turn *turn, const char *job)
{
    const struct contract_constraints own = contract_model_in_force(promise->model, turn->schedule);
    const struct turn *failed = nullptr;
    for (size_t i = promise->first; i < promise->n_turns; i++) {
        const struct turn *other = &promise->turns[i];
        if (!other->halts ||
            !(job != nullptr ? is_of_job(promise, other, job) : strcmp(other->group, turn->group) == 0)) {
            continue;
        }
        if (strcmp(other->host, turn->host) == 0) {
            return;
        }
        if ((job != nullptr || !is_of_job(promise, other, own.job)) && is_intolerable(promise, other)) {
            failed = other;
        }
    }
    if (failed != nullptr) {
        (void)snprintf(promise->complaint, sizeof promise->complaint,
                       "broken promise: %s starts %s after %s has failed on %s\n", turn->host, turn->schedule,
                       failed->schedule, failed->host);
    }
}

static void hear_grant(struct contract_promise *promise, const struct grant_view *grant)
{
    struct turn turn = {.token = grant->token,
                        .deadline_ms = promise->now_ms + grant->remaining_ms,
                        .is_live = true,
                        .is_confirmed = !grant->is_provisional};
    core_take_text(turn.schedule, grant->schedule_id);
    core_take_text(turn.host, grant->holder);
    const struct contract_run *runs;
    size_t n_runs = contract_model_runs(promise->model, turn.schedule, &runs);
    if (n_runs > 0) { /* otherwise the model refused the acquire, and the responses differ anyway */
        memcpy(turn.group, runs[n_runs - 1].group, sizeof turn.group);
    }
    const struct contract_constraints declared = contract_model_in_force(promise->model, turn.schedule);
    check_parallel(promise, &turn, &declared);
    check_failures(promise, &turn, declared.job);
    if (turn.group[0] != '\0') {
        check_failures(promise, &turn, nullptr);
    }
    struct turn *turns = realloc(promise->turns, (promise->n_turns + 1) * sizeof turn);
    CHECK(turns != nullptr);
    promise->turns = turns;
    promise->turns[promise->n_turns++] = turn;
}

const char *contract_promise_hear(struct contract_promise *promise, const struct contract_command *command,
                                  const struct outcome *outcome)
{
    bool is_done = outcome->code == OUTCOME_DONE;
    promise->complaint[0] = '\0';
    if (command->kind == CONTRACT_ACQUIRE && is_done && !outcome->repeated) {
        hear_grant(promise, &outcome->grant);
    } else if (command->kind == CONTRACT_RENEW) {
        hear_renewal(promise, outcome);
    } else if (command->kind == CONTRACT_RELEASE && outcome->has_run && !outcome->repeated) {
        hear_release(promise, turn_of(promise, outcome->run.token), command->outcome, is_done);
    } else if ((command->kind == CONTRACT_RESUME || command->kind == CONTRACT_PURGE_SCHEDULE) && is_done) {
        hear_admin(promise, command);
    }
    for (size_t i = 0; i < outcome->n_results; i++) {
        hear_renewal(promise, &outcome->results[i]);
    }
    for (size_t i = 0; i < outcome->n_runs; i++) {
        if (outcome->runs[i].is_newly_freed) {
            end_in_failure(promise, turn_of(promise, outcome->runs[i].token));
        }
    }
    return promise->complaint;
}
