/* Acquiring a lock: sends the request, and confirms the grant. The four results (granted, held by another holder,
 * refused, no response) are always kept apart.
 *
 * A grant is provisional until the client confirms it with a renewal. Its deadline is the time until which the job may
 * rely on the lock. */
#include "lib/acquire.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "lib/acquire_body.h"
#include "lib/call.h"
#include "lib/client.h"
#include "lib/lock.h"
#include "lib/random.h"
#include "lib/result.h"

enum { POLL_FIRST_MS = 500, POLL_MOST_MS = 5000 };

/* ---- the request ---- */

enum baton_status acquire_send(struct baton *client, const json_t *body, struct baton_call *call, json_t **response,
                               struct baton_result *result)
{
    call->method = "POST";
    call->body = body;
    call->may_repeat = true;
    call->edit_after_loss = acquire_body_drop_stage;
    call->is_acquire = true;
    return baton_call(client, call, response, result);
}

static struct baton_lock *lock_open(struct baton *client, const struct baton_request *request,
                                    const struct lock_terms *terms, const struct baton_call *call)
{
    struct baton_lock *lock = lock_allocate(client);
    if (lock == NULL) {
        return NULL;
    }
    struct deadline_terms deadline = {
        .first_sent_ns = call->first_sent_ns,
        .last_sent_ns = call->last_sent_ns,
        .ttl_ms = terms->ttl_ms, /* a policy can make it longer than was requested */
        .remaining_ms = terms->remaining_ms,
        .grace_ms = request->grace_ms,
    };
    lock->client = client;
    memcpy(lock->schedule, request->schedule, strlen(request->schedule) + 1);
    lock->token = terms->token;
    lock->ttl_ms = terms->ttl_ms;
    lock->grace_ms = request->grace_ms;
    lock->sent_ns = call->first_sent_ns;
    atomic_store(lock->deadline_ns, deadline_of(&deadline));
    lock->next = client->locks;
    client->locks = lock;
    return lock;
}

static enum baton_status take_grant(struct baton *client, const struct baton_request *request,
                                    const struct baton_call *call, struct acquire_reply *reply)
{
    struct lock_terms terms;
    if (reply->result.http_status != 201 || !lock_read(reply->response, request->schedule, client->holder, &terms)) {
        return result_set(&reply->result, BATON_UNAVAILABLE, "the response isn't a grant of this lock to this holder");
    }
    struct baton_lock *lock = reply->lock = lock_open(client, request, &terms, call);
    if (lock == NULL) {
        return result_set(&reply->result, BATON_INVALID, "no memory");
    }
    result_clean(lock->occurrence, sizeof lock->occurrence, result_string(reply->response, "occurrence"));
    result_clean(lock->planned_at, sizeof lock->planned_at, result_string(reply->response, "planned_at"));
    lock->is_provisional = json_is_true(json_object_get(reply->response, "provisional"));
    lock->was_awaited = request->wait_ms > 0;
    return BATON_OK;
}

enum baton_status acquire_ask(struct baton *client, const struct baton_request *request, const struct baton_call *times,
                              struct acquire_reply *reply)
{
    char path[sizeof "/locks/" + BATON_NAME_MAX];
    *reply = (struct acquire_reply){0};
    json_t *body = acquire_body_make(client->holder, request, &reply->result);
    if (body == NULL) {
        return BATON_INVALID;
    }
    (void)snprintf(path, sizeof path, "/locks/%s", request->schedule);
    struct baton_call call = {.path = path,
                              .idempotency_key = request->idempotency_key,
                              .wait_ms = request->wait_ms,
                              .timeout_ms = times->timeout_ms,
                              .repeat_until_ns = times->repeat_until_ns};
    enum baton_status status = acquire_send(client, body, &call, &reply->response, &reply->result);
    json_decref(body);
    if (status == BATON_OK) {
        status = take_grant(client, request, &call, reply);
    }
    if (status == BATON_OK || reply->result.http_status == 409) {
        acquire_read_facts(reply);
    }
    return status;
}

enum baton_status acquire_adopt(struct baton *client, const struct baton_request *request, json_t *grant,
                                uint64_t sent_ns, struct acquire_reply *reply)
{
    const struct baton_call call = {.first_sent_ns = sent_ns, .last_sent_ns = sent_ns};
    *reply = (struct acquire_reply){.result = {.http_status = 201}, .response = json_incref(grant)};
    enum baton_status status = take_grant(client, request, &call, reply);
    if (status == BATON_OK) {
        reply->lock->was_awaited = true;
        acquire_read_facts(reply);
    }
    return status;
}

static bool run_ended_as(const json_t *problem, const char *outcome)
{
    return result_has_string(json_object_get(problem, "run"), "outcome", outcome);
}

/* Whether the idempotency key belongs to a grant that expired before the client learned of it. A request with a new key
 * may still get the lock. */
static bool expired_unseen(const struct acquire_reply *reply)
{
    return strcmp(reply->result.code, "grant_ended") == 0 && run_ended_as(reply->response, "expired");
}

uint64_t acquire_poll_delay_ms(uint64_t waited_ms)
{
    return MIN(POLL_FIRST_MS + waited_ms / 8, POLL_MOST_MS);
}

/* ---- the confirmation ---- */

/* Whether a new grant must be renewed before the job starts. Its deadline counts from when the request was sent, so a
 * wait or a slow response has used up part of the TTL. A renewal restores that time, and proves that the lock is still
 * held. */
static bool needs_renewal(const struct baton_lock *lock)
{
    return lock->is_provisional || lock->was_awaited ||
           baton_lock_left_ms(lock) <= (lock->ttl_ms - lock->grace_ms) / 10 * 9;
}

enum confirmation acquire_confirm(struct acquire_reply *reply)
{
    struct baton_lock *lock = reply->lock;
    if (!needs_renewal(lock)) {
        return CONFIRMATION_DONE;
    }
    json_t *response = NULL;
    struct baton_result result;
    enum baton_status status = lock_renew(lock, lock->client, 0, 0, &response, &result);
    if (status == BATON_OK && baton_lock_left_ms(lock) < (lock->ttl_ms - lock->grace_ms) / 3 * 2) {
        /* The renewal was so slow that the next one is already overdue, and the job could be stopped before that one
         * succeeds. So renew again before the job starts. */
        json_decref(response);
        status = lock_renew(lock, lock->client, 0, 0, &response, &result);
    }
    bool has_lapsed = lock->is_provisional && status == BATON_REFUSED && run_ended_as(response, "abandoned");
    json_decref(response);
    if (status == BATON_OK && baton_lock_left_ms(lock) > 0) {
        lock->is_provisional = false;
        return CONFIRMATION_DONE;
    }
    if (status == BATON_OK) {
        (void)result_set(&result, BATON_UNAVAILABLE,
                         "the grant arrived too late to be used: its remaining time is less than the grace period");
    }
    reply->result = result;
    if (has_lapsed) {
        baton_forget(lock);
        reply->lock = NULL;
    }
    return has_lapsed ? CONFIRMATION_LAPSED : CONFIRMATION_FAILED;
}

/* ---- baton_acquire: request and confirmation together ---- */

/* Releases a lock whose job will not run. Uses a timeout of at most a second; if the release fails, the lock is left to
 * expire. */
static void give_back(struct baton_lock *lock)
{
    uint64_t timeout_ms = lock->client->timeout_ms;
    lock->client->timeout_ms = timeout_ms < 1000 ? timeout_ms : 1000;
    struct baton *client = lock->client;
    (void)baton_release(lock, BATON_ABANDONED, NULL);
    client->timeout_ms = timeout_ms;
}

/* Confirms the grant in `reply`, if there is one, and disposes of the lock if that fails. Returns whether to send the
 * acquire again, because a grant ended before any job could run under it.
 *
 * A caller that supplied its own idempotency key may repeat the request and get this same grant. A delayed release
 * could then free the lock while the job runs, so with `has_own_key` the lock is only forgotten, never released. */
static bool settle(struct acquire_reply *reply, bool has_own_key)
{
    if (reply->lock == NULL) {
        return !has_own_key && expired_unseen(reply);
    }
    enum confirmation confirmation = acquire_confirm(reply);
    if (confirmation == CONFIRMATION_FAILED) {
        (has_own_key ? baton_forget : give_back)(reply->lock);
        reply->lock = NULL;
    }
    return confirmation == CONFIRMATION_LAPSED;
}

void acquire_log(const struct baton *client, const struct baton_request *request, const struct baton_result *result)
{
    switch (result->status) {
    case BATON_OK:
    case BATON_INVALID:
        return;
    case BATON_HELD:
        client_say(client, BATON_DEBUG, "schedule %s skipped — lock held by peer %s", request->schedule,
                   result->holder);
        return;
    case BATON_REFUSED:
        client_say(client, BATON_DEBUG, "schedule %s skipped — %s", request->schedule, result->text);
        return;
    case BATON_UNAVAILABLE:
        if (result->endpoint_error[0] != 0) {
            client_say(client, BATON_ERROR, "schedule %s cannot run: %s", request->schedule, result->text);
        } else {
            client_say(client, BATON_WARNING, "schedule %s skipped — lock service unavailable: %s", request->schedule,
                       result->text);
        }
        return;
    }
}

static void log_warning(void *context, const char *code, const char *line)
{
    (void)code;
    client_say(context, BATON_WARNING, "%s", line);
}

/* Sends one acquire and confirms its grant. Uses the caller's idempotency key, or else a new random one. Returns
 * whether to send the acquire again, as `settle` decides. */
static bool try_once(struct baton *client, const struct baton_request *request, const struct baton_call *times,
                     struct acquire_reply *reply)
{
    char key[RANDOM_KEY_BYTES];
    struct baton_request keyed = *request;
    keyed.wait_ms = times->wait_ms;
    if (request->idempotency_key == NULL) {
        if (!random_key(key)) {
            (void)result_set(&reply->result, BATON_UNAVAILABLE, RANDOM_KEY_FAILED);
            return false;
        }
        keyed.idempotency_key = key;
    }
    (void)acquire_ask(client, &keyed, times, reply);
    acquire_each_warning(request, reply, log_warning, client);
    bool asks_again = settle(reply, request->idempotency_key != NULL);
    json_decref(reply->response);
    reply->response = NULL;
    return asks_again;
}

/* Logs the final result. A refusal other than 409, such as a rejected API token or an invalid request, is logged as an
 * error: unlike a skip or an outage, it needs somebody to correct it. */
static void conclude(const struct baton *client, const struct baton_request *request, struct baton_result *result)
{
    if (result->status == BATON_REFUSED && result->http_status != 409) {
        client_say(client, BATON_ERROR, "schedule %s cannot run: %s", request->schedule, result->text);
    } else {
        acquire_log(client, request, result);
    }
}

/* The service doesn't queue a request that waits for a job in `after` to succeed, or for a halt to end (a halt keeps a
 * job's other hosts from starting after one has failed or is down). So the client polls instead. If `result` is a
 * refusal by such a constraint, and some of `wait_ms` is left, sleeps until the next poll and returns true. */
static bool await_obstacle(struct baton *client, const struct baton_request *request, const struct baton_result *result,
                           uint64_t begin_ns)
{
    uint64_t now_ns = deadline_now_ns();
    uint64_t left_ms = deadline_left_ms(begin_ns + request->wait_ms * NS_PER_MS, now_ns);
    if (left_ms == 0 || request->decline != NULL || strcmp(result->code, "frozen") != 0 || result->blocked_by[0] == 0 ||
        strcmp(result->blocked_by, "rerun") == 0 || strcmp(result->blocked_by, "stage_report") == 0) {
        return false;
    }
    client_sleep_until(client, now_ns + MIN(acquire_poll_delay_ms(request->wait_ms - left_ms), left_ms) * NS_PER_MS);
    return true;
}

/* Reduces the wait and the timeout of `call` to what is left of them since `begin_ns`, so that a follow-up request
 * stays within the same time limit. */
static void shorten(struct baton_call *call, const struct baton *client, uint64_t begin_ns)
{
    uint64_t now_ns = deadline_now_ns();
    uint64_t timeout_ms = call->timeout_ms != 0 ? call->timeout_ms : client->timeout_ms;
    uint64_t end_ns = begin_ns + (call->wait_ms + timeout_ms) * NS_PER_MS;
    call->wait_ms = deadline_left_ms(begin_ns + call->wait_ms * NS_PER_MS, now_ns);
    call->timeout_ms = deadline_left_ms(end_ns, now_ns) - call->wait_ms + 1;
}

static enum baton_status acquire(struct baton *client, const struct baton_request *request, struct baton_lock **lock,
                                 struct baton_result *result)
{
    struct acquire_reply reply = {0};
    const struct baton_call whole = {.wait_ms = request->wait_ms};
    uint64_t begin_ns = deadline_now_ns();
    unsigned unused_grants = 0;
    for (struct baton_call times = whole;; shorten(&times, client, begin_ns)) {
        bool was_unused = try_once(client, request, &times, &reply);
        if (was_unused ? ++unused_grants > 1 : !await_obstacle(client, request, &reply.result, begin_ns)) {
            break;
        }
        times = whole;
    }
    conclude(client, request, &reply.result);
    *lock = reply.lock;
    if (result != NULL) {
        *result = reply.result;
    }
    return reply.result.status;
}

enum baton_status baton_acquire(struct baton *client, const struct baton_request *request, struct baton_lock **lock,
                                struct baton_result *result)
{
    if ((request->flags & BATON_EACH_HOST) == 0 || request->schedule == NULL || !name_is_schedule(request->schedule)) {
        return acquire(client, request, lock, result);
    }
    char id[BATON_NAME_MAX + 1];
    struct baton_constraints constraints =
        request->constraints != NULL ? *request->constraints : (struct baton_constraints){0};
    struct baton_request participant = *request;
    constraints.job = request->schedule;
    participant.schedule = id;
    participant.constraints = &constraints;
    *lock = NULL;
    return name_participant(constraints.job, client->holder, id, result) ? acquire(client, &participant, lock, result)
                                                                         : BATON_INVALID;
}
