/* Asking for a lock: granted, held by somebody, refused, or no answer, and never one taken for another. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/call.h"
#include "lib/client.h"
#include "lib/lock.h"
#include "lib/random.h"
#include "lib/result.h"

enum { OCCURRENCE_MAX = 128, WAIT_MOST_MS = 3600000 };

/* An instant may have spaces ("2026-12-25 03:00:00Z"). The service parses it, so whatever begins with a year is passed on. */
static bool is_occurrence(const char *text)
{
    if (strspn(text, "0123456789") < 4) {
        return name_is_printable(text, OCCURRENCE_MAX);
    }
    size_t len = 0;
    while (text[len] >= ' ' && text[len] <= '~') {
        len++;
    }
    return len <= OCCURRENCE_MAX && text[len] == 0;
}

/* NULL, or what is wrong with the request. */
static const char *complaint(const struct baton_request *request)
{
    if (request->schedule == NULL || !name_is_schedule(request->schedule)) {
        return "schedule: 1 to 256 of A-Z a-z 0-9 . _ : @ ~ - and a letter or digit first";
    }
    if (request->occurrence != NULL && !is_occurrence(request->occurrence)) {
        return "occurrence: 1 to 128 characters of printable ASCII, without spaces unless it is an instant";
    }
    if (request->idempotency_key != NULL && !name_is_printable(request->idempotency_key, OCCURRENCE_MAX)) {
        return "idempotency_key: 1 to 128 characters of printable ASCII without spaces";
    }
    if (request->ttl_ms > DEADLINE_MS_MAX || request->estimated_duration_ms > DEADLINE_MS_MAX) {
        return "ttl_ms, estimated_duration_ms: at most 2^53";
    }
    if (request->wait_ms > WAIT_MOST_MS) {
        return "wait_ms: at most an hour, 3600000";
    }
    /* a thousandth of the TTL is for what clocks may differ */
    if (request->ttl_ms != 0 && request->grace_ms >= request->ttl_ms - request->ttl_ms / 1000) {
        return "grace_ms: it leaves no time within ttl_ms";
    }
    return NULL;
}

static bool put_number(json_t *body, const char *key, uint64_t number)
{
    return number == 0 || json_object_set_new(body, key, json_integer((json_int_t)number)) == 0;
}

/* NULL: `result` says why. */
static json_t *make_body(const struct baton *client, const struct baton_request *request, struct baton_result *result)
{
    json_t *body = json_pack("{s:s}", "holder", client->holder);
    bool is_made = body != NULL && put_number(body, "ttl_ms", request->ttl_ms) &&
                   put_number(body, "estimated_duration_ms", request->estimated_duration_ms);
    if (is_made && request->occurrence != NULL) {
        is_made = json_object_set_new(body, "occurrence", json_string(request->occurrence)) == 0;
    }
    const char *why = "no memory for the request";
    if (is_made && request->metadata != NULL) {
        json_t *metadata = json_loads(request->metadata, JSON_REJECT_DUPLICATES, NULL);
        is_made = json_is_object(metadata) && json_object_set(body, "metadata", metadata) == 0;
        json_decref(metadata);
        why = "metadata: it isn't a JSON object";
    }
    if (!is_made) {
        json_decref(body);
        body = NULL;
        (void)result_set(result, BATON_INVALID, "%s", why);
    }
    return body;
}

/* A grant whose answer was lost, and which expired before it was asked for again: no job ran under it. */
static bool expired_unseen(const struct baton_result *result, const json_t *answer)
{
    const char *outcome = json_string_value(json_object_get(json_object_get(answer, "run"), "outcome"));
    return strcmp(result->code, "grant_ended") == 0 && outcome != NULL && strcmp(outcome, "expired") == 0;
}

/* What is left of the call's time, for a second one. */
static void shorten(struct baton_call *call, const struct baton *client, uint64_t begin_ns)
{
    uint64_t end_ns = begin_ns + (call->wait_ms + client->timeout_ms) * 1000000u;
    uint64_t wait_ms = deadline_left_ms(begin_ns + call->wait_ms * 1000000u, deadline_now_ns());
    call->timeout_ms = deadline_left_ms(end_ns, deadline_now_ns()) - wait_ms + 1;
    call->wait_ms = wait_ms;
}

/* Asks under the request's key, or under a drawn one; then, when that grant has expired unseen, once more under another. */
static enum baton_status ask(struct baton *client, const struct baton_request *request, struct baton_call *call,
                             json_t **answer, struct baton_result *result)
{
    char key[RANDOM_KEY_BYTES];
    uint64_t begin_ns = deadline_now_ns();
    if (request->idempotency_key == NULL && !random_key(key)) {
        return result_set(result, BATON_UNAVAILABLE, RANDOM_KEY_FAILED);
    }
    call->idempotency_key = request->idempotency_key != NULL ? request->idempotency_key : key;
    enum baton_status status = baton_call(client, call, answer, result);
    if (request->idempotency_key == NULL && status == BATON_REFUSED && expired_unseen(result, *answer) &&
        random_key(key)) {
        json_decref(*answer);
        shorten(call, client, begin_ns);
        status = baton_call(client, call, answer, result);
    }
    call->idempotency_key = NULL; /* it was this function's */
    return status;
}

static struct baton_lock *lock_open(struct baton *client, const struct baton_request *request,
                                    const struct lock_terms *terms, const struct baton_call *call)
{
    struct baton_lock *lock = calloc(1, sizeof *lock);
    if (lock == NULL) {
        return NULL;
    }
    /* never longer than what was asked for, whatever is answered */
    uint64_t ttl_ms = request->ttl_ms != 0 && request->ttl_ms < terms->ttl_ms ? request->ttl_ms : terms->ttl_ms;
    struct deadline_terms deadline = {
        .first_sent_ns = call->first_sent_ns,
        .last_sent_ns = call->last_sent_ns,
        .ttl_ms = ttl_ms,
        .remaining_ms = terms->remaining_ms,
        .grace_ms = request->grace_ms,
    };
    lock->client = client;
    memcpy(lock->schedule, request->schedule, strlen(request->schedule) + 1);
    lock->token = terms->token;
    lock->ttl_ms = ttl_ms;
    lock->grace_ms = request->grace_ms;
    atomic_init(&lock->deadline_ns, deadline_of(&deadline));
    lock->next = client->locks;
    client->locks = lock;
    return lock;
}

/* Nobody will run the job: frees the slot when that is quickly done, else the lock expires. */
static void give_back(struct baton_lock *lock)
{
    uint64_t timeout_ms = lock->client->timeout_ms;
    lock->client->timeout_ms = timeout_ms < 1000 ? timeout_ms : 1000;
    struct baton *client = lock->client;
    (void)baton_release(lock, BATON_ABANDONED, NULL);
    client->timeout_ms = timeout_ms;
}

/* The time of a wait is lost for the deadline, which counts from when the grant was asked for: a renewal brings it back, and
 * shows that the lock is still there. The same helps when an old grant was found by its key, or when the answer took long.
 *
 * Who gave a key of his own may ask with it again, and be given this very lock. A release that stood still on its way would
 * free it under his job, so it is left to him, or to the end of its TTL. */
static enum baton_status freshen(struct baton_lock **lock, const struct baton_request *request,
                                 struct baton_result *result)
{
    if (request->wait_ms == 0 && baton_lock_left_ms(*lock) > ((*lock)->ttl_ms - (*lock)->grace_ms) / 10 * 9) {
        return BATON_OK;
    }
    enum baton_status status = baton_renew(*lock, 0, result);
    if (status == BATON_OK && baton_lock_left_ms(*lock) == 0) {
        status = result_set(result, BATON_UNAVAILABLE,
                            "the lock came too late to be used: what is left of it is less "
                            "than the grace");
    }
    if (status != BATON_OK) {
        if (request->idempotency_key != NULL) {
            baton_forget(*lock);
        } else {
            give_back(*lock);
        }
        *lock = NULL;
    }
    return status;
}

static void say(const struct baton *client, const struct baton_request *request, const struct baton_result *result)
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
        client_say(client, BATON_WARNING, "schedule %s skipped — lock service unavailable: %s", request->schedule,
                   result->text);
        return;
    }
}

static enum baton_status acquire(struct baton *client, const struct baton_request *request, struct baton_lock **lock,
                                 struct baton_result *result)
{
    char path[sizeof "/locks/" + BATON_NAME_MAX];
    const char *wrong = complaint(request);
    if (wrong != NULL) {
        return result_set(result, BATON_INVALID, "%s", wrong);
    }
    (void)snprintf(path, sizeof path, "/locks/%s", request->schedule);
    json_t *body = make_body(client, request, result);
    if (body == NULL) {
        return BATON_INVALID;
    }
    struct baton_call call = {
        .method = "POST", .path = path, .body = body, .wait_ms = request->wait_ms, .may_repeat = true};
    json_t *answer = NULL;
    struct lock_terms terms;
    enum baton_status status = ask(client, request, &call, &answer, result);
    if (status == BATON_OK &&
        (result->http_status != 201 || !lock_read(answer, request->schedule, client->holder, &terms))) {
        status = result_set(result, BATON_UNAVAILABLE, "the answer isn't a grant of this lock to this holder");
    } else if (status == BATON_OK) {
        *lock = lock_open(client, request, &terms, &call);
        status = *lock != NULL ? freshen(lock, request, result) : result_set(result, BATON_INVALID, "no memory");
    }
    json_decref(answer);
    json_decref(body);
    return status;
}

enum baton_status baton_acquire(struct baton *client, const struct baton_request *request, struct baton_lock **lock,
                                struct baton_result *result)
{
    struct baton_result own;
    result = result != NULL ? result : &own;
    *lock = NULL;
    enum baton_status status = acquire(client, request, lock, result);
    say(client, request, result);
    return status;
}
