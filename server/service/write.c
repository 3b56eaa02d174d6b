/* write: submits a request's command to the replica, and responds when its outcome is known.
 *
 * request_propose drops a stale request, completes and checks the command (declare.h), and decides
 * whether an acquire may wait (waiters.h). request_submit gives an acquire an idempotency key if the client sent none,
 * and calls replica_submit. The HTTP request then stays open.
 *
 * The replica later calls operation_done, exactly once for each submission. If there is an outcome, operation_done
 * counts it, logs it and renders it as the response. Otherwise the client normally gets 503 if the command has
 * certainly changed nothing, or 504 if it may still take effect. A 504 for an acquire includes an idempotency key,
 * which makes a retry safe.
 *
 * A client that sends no key, such as curl in a crontab line, usually doesn't retry. So if the outcome of its
 * acquire is unknown, the replica normally retries on its behalf (request_is_repeated_for_client decides). If that
 * acquire is a form, it also waits longer for a leader (request_waits_for_leader). */
#include <string.h>

#include "base/check.h"
#include "service/acquire_batch.h"
#include "service/authorize.h"
#include "service/declare.h"
#include "service/orphan_release.h"
#include "service/renew_batch.h"
#include "service/response.h"
#include "service/routes.h"
#include "service/service_private.h"

/* ---- logging ---- */

static void log_skipped(const struct service *service, const struct request *request, const struct outcome *outcome)
{
    if (outcome->code == OUTCOME_DONE || !log_would_write(service->options.log, LOG_LEVEL_DEBUG)) {
        return;
    }
    struct buffer sentence;
    buffer_init(&sentence);
    api_render_skipped(request->parsed.schedule_id, outcome, &sentence);
    log_write(service->options.log, LOG_LEVEL_DEBUG, buffer_slice(&sentence), nullptr, 0);
    buffer_close(&sentence);
}

static struct slice or_empty(struct slice text)
{
    return slice_is_present(text) ? text : slice_of("");
}

#define LOG_ORIGIN(request)                                                                                            \
    LOG_SLICE("actor", or_empty((request)->parsed.origin.actor)),                                                      \
        LOG_SLICE("reason", or_empty((request)->parsed.origin.reason))

static void log_policy(const struct request *request, const char *message, const struct policy_view *view)
{
    const struct policy *policy = &view->policy;
    log_info(request->service->options.log, message, LOG_SLICE("schedule", view->schedule_id),
             LOG_U64("estimated_duration_ms", policy->estimate_ms), LOG_U64("safety_margin_ms", policy->margin_ms),
             LOG_U64("max_ttl_ms", policy->max_ttl_ms), LOG_U64("min_hold_ms", policy->min_hold_ms),
             LOG_U64("slots", policy->slots), LOG_U64("max_attempts", policy->max_attempts),
             LOG_SLICE("group", or_empty(policy->group)), LOG_U64("expected_every_ms", policy->expected_every_ms),
             LOG_ORIGIN(request));
}

static void log_group(const struct request *request, const char *message, const struct group_view *view)
{
    log_info(request->service->options.log, message, LOG_SLICE("group", view->name), LOG_U64("slots", view->slots),
             LOG_ORIGIN(request));
}

static void log_freeze(const struct request *request, const struct freeze_view *view)
{
    bool is_put = request->parsed.command.kind == COMMAND_PUT_FREEZE;
    int64_t start_s = command_pause_start_s(&request->parsed.command);
    if (start_s != 0) {
        log_info(request->service->options.log, is_put ? "pause planned" : "planned pause cancelled",
                 LOG_SLICE("scope", view->scope), LOG_ORIGIN(request), LOG_U64("start_s", (uint64_t)start_s),
                 LOG_U64("ttl_ms", view->ttl_ms));
        return;
    }
    log_info(request->service->options.log, is_put ? "freeze set" : "freeze lifted", LOG_SLICE("scope", view->scope),
             LOG_ORIGIN(request), LOG_U64("ttl_ms", view->ttl_ms));
}

/* Counts and logs the locks that a revoke has ended or freed. If a revoke with `force` frees a lock that was already
 * revoked, that is logged again, but doesn't count as another revocation. The actor and the reason are taken from the
 * command, because the lock table may have had no room to store them. */
static void count_and_log_revoked(const struct service *service, const struct revoke_command *revoke,
                                  const struct outcome *outcome)
{
    if (revoke->is_stop) {
        log_info(service->options.log, "job stopped", LOG_SLICE("schedule", revoke->schedule_id),
                 LOG_U64("firings", outcome->n_affected), LOG_SLICE("actor", revoke->actor),
                 LOG_SLICE("reason", revoke->reason));
    }
    for (size_t i = 0; i < outcome->n_runs; i++) {
        const struct run_view *run = &outcome->runs[i];
        if (run->is_newly_revoked) {
            metrics_count_revoked(service->metrics);
        }
        if (run->is_newly_freed) {
            metrics_count_freed(service->metrics);
        }
        if (!run->is_newly_revoked && !run->is_newly_freed) {
            continue;
        }
        log_warning(service->options.log, "lock revoked", LOG_SLICE("schedule", revoke->schedule_id),
                    LOG_U64("token", run->token), LOG_SLICE("holder", run->holder), LOG_SLICE("actor", revoke->actor),
                    LOG_SLICE("reason", revoke->reason), LOG_TEXT("force", revoke->force ? "true" : "false"));
    }
}

static void log_timetable(const struct service *service, const char *message, const struct timetable_plan *plan)
{
    const struct timetable_definition *definition = &plan->definition;
    log_info(service->options.log, message, LOG_SLICE("schedule", plan->schedule_id),
             LOG_SLICE("cron", or_empty(definition->cron)), LOG_U64("every_ms", definition->every_ms),
             LOG_SLICE("timezone", definition->timezone), LOG_U64("window_ms", definition->window_ms),
             LOG_U64("max_attempts", definition->max_attempts),
             LOG_TEXT("enforced", definition->is_enforced ? "true" : "false"));
}

static void log_trigger(const struct service *service, const struct trigger_command *trigger,
                        const struct firing_view *firing)
{
    char name[FIRING_NAME_BYTES];
    log_info(service->options.log, "firing triggered", LOG_SLICE("schedule", trigger->schedule_id),
             LOG_SLICE("occurrence", firing_name(&firing->record, name)), LOG_SLICE("actor", or_empty(trigger->actor)),
             LOG_SLICE("reason", or_empty(trigger->reason)));
}

/* Logs a change to a schedule's timetable or firings, the end of its halt by an admin, or a change to the
 * acknowledgement of its problem. Call this only for a command that succeeded and was not a repeat. */
static void log_firings_change(const struct request *request, const struct outcome *outcome)
{
    const struct service *service = request->service;
    const struct command *command = &request->parsed.command;
    if (command->kind == COMMAND_PUT_TIMETABLE && outcome->notes.declaration == DECLARATION_DECLARED) {
        log_timetable(service, "timetable set", &outcome->timetable->plan);
    } else if (command->kind == COMMAND_DELETE_TIMETABLE && outcome->is_timetable_gone) {
        log_timetable(service, "timetable deleted", &outcome->timetable->plan);
    } else if (command->kind == COMMAND_TRIGGER) {
        log_trigger(service, &command->trigger, outcome->firing);
    } else if (command->kind == COMMAND_CLEAR_OCCURRENCES || command->kind == COMMAND_PURGE_SCHEDULE) {
        log_warning(service->options.log, request->parsed.purges ? "schedule purged" : "occurrences cleared",
                    LOG_SLICE("schedule", request->parsed.schedule_id), LOG_ORIGIN(request));
    } else if (command->kind == COMMAND_RESUME) {
        log_info(service->options.log, "halt ended by an admin", LOG_SLICE("schedule", request->parsed.schedule_id),
                 LOG_U64("hosts", outcome->n_affected), LOG_ORIGIN(request));
    } else if (command->kind == COMMAND_PUT_ACK || command->kind == COMMAND_DELETE_ACK) {
        log_info(service->options.log, command->kind == COMMAND_PUT_ACK ? "job acknowledged" : "job unacknowledged",
                 LOG_SLICE("schedule", request->parsed.schedule_id), LOG_ORIGIN(request));
    }
}

/* Logs that a host was drained, undrained or removed. Call this only for a command that succeeded. */
static void log_host_change(const struct request *request, const struct outcome *outcome)
{
    const struct log *log = request->service->options.log;
    const struct api_request *parsed = &request->parsed;
    if (parsed->route == API_DRAIN_PUT) {
        const struct put_drain_command *drain = &parsed->command.put_drain;
        log_info(log, "host drained", LOG_SLICE("host", parsed->host), LOG_SLICE("actor", drain->actor),
                 LOG_SLICE("reason", drain->reason), LOG_U64("ttl_ms", drain->ttl_ms));
    } else if (parsed->route == API_DRAIN_DELETE) {
        log_info(log, "host undrained", LOG_SLICE("host", parsed->host), LOG_ORIGIN(request));
    } else {
        log_info(log, "host removed", LOG_SLICE("host", parsed->host), LOG_U64("agents", outcome->fleet.n_forgotten),
                 LOG_ORIGIN(request));
    }
}

static void log_outcome(const struct request *request, const struct outcome *outcome)
{
    const struct service *service = request->service;
    const struct command *command = &request->parsed.command;
    bool is_done = outcome->code == OUTCOME_DONE;
    switch (command->kind) {
    case COMMAND_ACQUIRE:
        log_skipped(service, request, outcome);
        break;
    case COMMAND_PUT_GROUP:
    case COMMAND_DELETE_GROUP:
        if (is_done && outcome->has_group) {
            log_group(request, command->kind == COMMAND_PUT_GROUP ? "group set" : "group deleted", &outcome->group);
        }
        break;
    case COMMAND_PUT_FREEZE:
    case COMMAND_DELETE_FREEZE:
        if (is_done && outcome->has_freeze && !outcome->repeated) {
            log_freeze(request, &outcome->freeze);
        }
        break;
    case COMMAND_PUT_SCHEDULE:
    case COMMAND_DELETE_SCHEDULE:
        if (is_done && outcome->has_policy) {
            log_policy(request, command->kind == COMMAND_PUT_SCHEDULE ? "policy set" : "policy deleted",
                       &outcome->policy);
        }
        break;
    case COMMAND_ADD_MEMBER:
    case COMMAND_REMOVE_MEMBER:
    case COMMAND_TRANSFER:
        if (is_done && !outcome->repeated) {
            log_info(service->options.log,
                     command->kind == COMMAND_ADD_MEMBER      ? "member join requested"
                     : command->kind == COMMAND_REMOVE_MEMBER ? "member removal requested"
                                                              : "leadership transfer requested",
                     LOG_SLICE("member", outcome->member.name), LOG_U64("id", outcome->member.id), LOG_ORIGIN(request));
        }
        break;
    case COMMAND_PUT_DRAIN:
    case COMMAND_DELETE_DRAIN:
    case COMMAND_FORGET_HOST:
        if (is_done) {
            log_host_change(request, outcome);
        }
        break;
    case COMMAND_REVOKE:
        if (is_done) {
            count_and_log_revoked(service, &command->revoke, outcome);
        }
        break;
    default: /* renewals and releases are not logged: that would add lines for every run of every job */
        if (is_done && !outcome->repeated) {
            log_firings_change(request, outcome);
        }
        break;
    }
}

static void tell_readers(const struct request *request, const struct outcome *outcome)
{
    if (request->parsed.command.kind == COMMAND_ACQUIRE && outcome->code != OUTCOME_DONE) {
        subscribers_refused(request->service->subscribers, &request->parsed, outcome);
    }
}

/* ---- proposing ---- */

void request_count_unproposed(const struct request *request, enum operation_status status)
{
    const struct api_request *parsed = &request->parsed;
    metrics_count_operation(request->service->metrics, &parsed->command, status, nullptr);
    for (size_t i = 0; i < parsed->n_acquisitions; i++) {
        if (!slice_is_present(parsed->acquisitions[i].problem)) {
            metrics_count_operation(request->service->metrics, &parsed->acquisitions[i].request.command, status,
                                    nullptr);
        }
    }
}

static void request_refuse_wait(struct request *request)
{
    metrics_count_operation(request->service->metrics, &request->parsed.command, OPERATION_OVERLOADED, nullptr);
    waiter_send_denial(request);
    request_release(request);
}

/* Responds to a waiter that was cancelled because its API token no longer allows it. The lock may have been granted
 * before the cancellation took effect. If the client sent its own idempotency key, that grant must stay: a retry on
 * another node may have received it, and releasing it would let a second holder in. */
static void revoked_waiter_done(struct request *request, enum operation_status status, const struct outcome *outcome)
{
    bool is_applied = status == OPERATION_APPLIED;
    if ((is_applied && orphan_release_granted(request, outcome)) ||
        (status == OPERATION_UNKNOWN && orphan_release_unknown(request))) {
        return;
    }
    if (is_applied && outcome->code == OUTCOME_DONE) {
        log_warning(request->service->options.log,
                    "a lock was granted just as its API token was removed: it stays until its TTL expires",
                    LOG_SLICE("schedule", request->parsed.schedule_id), LOG_U64("token", outcome->grant.token));
    }
    waiter_send_denial(request);
    request_release(request);
}

static void request_fail(struct request *request, enum operation_status status)
{
    if (request->batch != nullptr) {
        acquire_batch_note_failure(request, status);
    }
    /* A 503 promises that nothing was changed, which is untrue once an earlier portion has been applied. */
    request_refuse_status(request, request->has_portion_done ? OPERATION_UNKNOWN : status);
}

static void request_submit_next_portion(struct request *request)
{
    request->has_portion_done = true;
    request->operation.command = request->parsed.command;
    replica_submit(request->service->replica, &request->operation);
}

/* Handles the outcome of one portion of a host's removal, which can take several commands. If more remains, submits the
 * next portion and returns false. Otherwise turns `outcome` into the outcome of the whole removal, and returns true. */
static bool host_removal_complete(struct request *request, struct outcome *outcome)
{
    request->n_forgotten += outcome->fleet.n_forgotten;
    if (outcome->fleet.has_more) {
        request_submit_next_portion(request);
        return false;
    }
    /* Once a portion has been applied, the removal is a success. That holds even if the last portion was refused
     * because the remaining agents have since come up or been removed. */
    if (request->has_portion_done) {
        *outcome = (struct outcome){.code = OUTCOME_DONE, .fleet.n_forgotten = request->n_forgotten};
    }
    return true;
}

static void request_answer_outcome(struct request *request, const struct outcome *outcome)
{
    struct api_answer answer;
    request_init_answer(request, &answer);
    if (outcome->timetable != nullptr) {
        answer.now_ms = replica_now_estimate_ms(request->service->replica);
        answer.has_fleetlock = request->service->options.has_fleetlock;
    }
    request_render_outcome(request, outcome, &answer);
    if (request->parsed.route == API_RENEW_BATCH && outcome->code == OUTCOME_DONE &&
        renew_batch_advance(request, &answer)) {
        api_answer_close(&answer);
        request_submit_next_portion(request);
        return;
    }
    request_answer(request, &answer);
}

static void operation_done(struct operation *operation, enum operation_status status, const struct outcome *outcome)
{
    struct request *request = operation->data;
    waiter_end(request);
    struct outcome removal;
    if (status == OPERATION_APPLIED && request->parsed.route == API_HOST_DELETE) {
        removal = *outcome;
        outcome = &removal;
        if (!host_removal_complete(request, &removal)) {
            return;
        }
    }
    struct outcome first;
    if (status == OPERATION_APPLIED && operation->repeats_if_unknown && outcome->repeated) {
        /* No other request has this key, so the grant is from an earlier attempt that the replica made for this
         * request. The client sent it only once, so don't report a repeat. */
        first = *outcome;
        first.repeated = false;
        outcome = &first;
    }
    struct outcome surplus;
    if (status == OPERATION_APPLIED && waiter_needed_to_wait(request, outcome)) {
        if (!request->parsed.command.acquire.is_standby) {
            request_refuse_wait(request);
            return;
        }
        /* A standby waits only to take over a firing from another host. If it was not allowed to wait, it gets the
         * refusal itself instead of a 503, with `"standby": false`, as if the firing already had enough standbys. */
        surplus = *outcome;
        surplus.notes.is_surplus_standby = true;
        outcome = &surplus;
    }
    metrics_count_operation(request->service->metrics, &request->parsed.command, status, outcome);
    if (waiter_is_revoked(request)) {
        revoked_waiter_done(request, status, outcome);
        return;
    }
    if (status == OPERATION_UNKNOWN && orphan_release_unknown(request)) {
        return;
    }
    if (status != OPERATION_APPLIED) {
        request_fail(request, status);
        return;
    }
    log_outcome(request, outcome);
    tell_readers(request, outcome);
    if (orphan_release_granted(request, outcome)) {
        return;
    }
    if (request->parsed.route == API_MEMBER_ADD && outcome->code == OUTCOME_DONE) {
        request_welcome(request, outcome);
        return;
    }
    request_answer_outcome(request, outcome);
}

static void request_make_key(struct request *request, struct slice *key)
{
    request->key_is_made = !slice_is_present(*key);
    if (!request->key_is_made) {
        return;
    }
    key_draw(request->service, request->made_key);
    *key = slice_of(request->made_key);
}

/* Replaces the occurrence @minute, @hour or @day by the current minute, hour or day. If the client sent its own key,
 * the command also carries the period, so that the state machine recognizes a retry that arrives in a later period. */
static void request_expand_occurrence(struct request *request)
{
    struct service *service = request->service;
    struct acquire_command *acquire = &request->parsed.command.acquire;
    uint32_t period_s = api_expand_occurrence(&acquire->occurrence, replica_wall_time(service->replica).ms,
                                              request->expanded_occurrence);
    if (period_s != 0 && !request->key_is_made) {
        acquire->occurrence_period_s = period_s;
    }
}

/* Cancels the acquire of a waiter that has disconnected, so that it doesn't delay other waiters. The acquire may still
 * be granted; operation_done then decides whether to release the grant. */
static void waiting_client_gone(void *arg)
{
    struct request *request = arg;
    if (request->service->replica != nullptr) {
        replica_cancel(request->service->replica, &request->operation);
    }
}

/* Returns the command's field that still points into a header or the query, or NULL if there is none. */
static struct slice *request_borrowed_text(struct request *request)
{
    switch (request->parsed.route) {
    case API_RELEASE:
        return &request->parsed.command.release.report.message;
    case API_TIMETABLE_DELETE:
        return &request->parsed.command.delete_timetable.holder;
    default:
        return request->key_is_made ? nullptr : api_request_key(&request->parsed);
    }
}

/* Copies the field that request_borrowed_text finds into the arena. After exchange_expect_soon or exchange_expect_wait,
 * the headers and the query are valid only until service_request returns. Returns false if the arena is full. */
static bool request_keep_text(struct request *request)
{
    struct slice *text = request_borrowed_text(request);
    if (text == nullptr || !slice_is_present(*text)) {
        return true;
    }
    struct slice copy = arena_copy(&request->arena, *text);
    if (!slice_is_present(copy)) {
        return false;
    }
    *text = copy;
    return true;
}

static void request_refuse_stale(struct request *request)
{
    const struct service *service = request->service;
    log_info(service->options.log, "stale request dropped", LOG_SLICE("method", exchange_method(request->exchange)),
             LOG_SLICE("path", exchange_path(request->exchange)));
    metrics_count_operation(service->metrics, &request->parsed.command, OPERATION_CANCELLED, nullptr);
    request_refuse(request, API_NOT_READY,
                   "This node was paused or overloaded after the request arrived, so nothing was changed. Send the "
                   "request again, and keep the connection open until the response arrives.");
}

static bool operation_is_abandoned(const struct operation *operation)
{
    const struct request *request = operation->data;
    return stale_write_is_abandoned(request->exchange);
}

/* Whether the replica should repeat this acquire if its outcome is unknown. The replica doesn't if the client sent its
 * own key: that client can retry on another node, which is better if this node is cut off. Nor does it repeat an
 * acquire with a wait, or an item of a batch. */
static bool request_is_repeated_for_client(const struct request *request)
{
    return request->parsed.route == API_ACQUIRE && request->key_is_made && request->parsed.wait_ms == 0 &&
           request->batch == nullptr;
}

/* Whether this acquire should wait for a leader for the whole commit timeout. A form without a key usually comes from a
 * crontab line, which knows one node and skips its job on a 503. Other clients prefer an early 503, and try another
 * node. */
static bool request_waits_for_leader(const struct request *request)
{
    return request->parsed.route == API_ACQUIRE && request->parsed.is_form && request->key_is_made;
}

static void request_submit(struct request *request, uint64_t wait_ms)
{
    if (request->parsed.command.kind == COMMAND_ACQUIRE) {
        request_make_key(request, &request->parsed.command.acquire.idempotency_key);
        request_expand_occurrence(request);
    } else if (request->parsed.command.kind == COMMAND_TRIGGER) {
        request_make_key(request, &request->parsed.command.trigger.idempotency_key);
    } else if (request->parsed.command.kind == COMMAND_RENEW_BATCH) {
        renew_batch_begin(request);
    }
    /* Tell the HTTP server how long the response may take. A batch does that once for all of its items. For the
     * acknowledgement of a job's problem it is too late: that command is submitted after a read, when service_request
     * has already returned. */
    bool is_kept = request->batch == nullptr && request->parsed.route != API_ACK_PUT && request_keep_text(request);
    if (is_kept && wait_ms > 0) {
        exchange_expect_wait(request->exchange);
    } else if (is_kept) {
        exchange_expect_soon(request->exchange);
    }
    request->operation = (struct operation){.command = request->parsed.command,
                                            .wait_ms = wait_ms,
                                            .permit = request_permit(request),
                                            .repeats_if_unknown = request_is_repeated_for_client(request),
                                            .waits_for_leader = request_waits_for_leader(request),
                                            .done = operation_done,
                                            .data = request};
    /* If a client gives up during an election, its acquire must not take the lock from a client that is still there.
     * For an acquire with a wait, waiting_client_gone prevents that. */
    if (stale_write_can_undo(&request->parsed.command) || (request->operation.waits_for_leader && wait_ms == 0)) {
        request->operation.is_abandoned = operation_is_abandoned;
    }
    replica_submit(request->service->replica, &request->operation);
    if (wait_ms > 0) {
        exchange_watch(request->exchange, waiting_client_gone, request);
    }
}

bool request_is_stale(const struct request *request)
{
    const struct service *service = request->service;
    return stale_write_on_arrival(&service->stalls, loop_mono_ms(service->options.loop), &request->parsed.command,
                                  request->exchange);
}

void request_propose(struct request *request)
{
    if (request->batch != nullptr ? acquire_batch_is_stale(request) : request_is_stale(request)) {
        request_refuse_stale(request);
        return;
    }
    if (request->parsed.route == API_HEARTBEAT && request->token != nullptr && request->token->max_agents == 0) {
        /* A quota of 0 is enforced here, because in a command 0 means no quota. */
        request_answer_outcome(request, &(struct outcome){.code = OUTCOME_CAPACITY, .field = "max_agents"});
        return;
    }
    if (!request_prepare_command(request)) {
        return;
    }
    enum wait_admission admission = request->parsed.wait_ms > 0 ? waiter_admit(request) : WAIT_TRY_ONCE;
    if (admission == WAIT_REFUSED) {
        request_refuse_wait(request);
    } else {
        request_submit(request, admission == WAIT_ADMITTED ? request->parsed.wait_ms : 0);
    }
}
