/* orphan_release: reuses the request object of an orphaned acquire to release its grant.
 *
 * The object submits a release, and retries until the release is applied or its time is up. If the acquire's outcome is
 * unknown, the object first repeats the acquire with the same generated idempotency key. That returns the original
 * grant, a new one or a refusal, and any grant is then released, even one that has expired meanwhile. */
#include <string.h>

#include "base/check.h"
#include "base/checksum.h"
#include "codec/copy.h"
#include "service/orphan_release.h"
#include "service/response.h"
#include "service/service_private.h"

enum {
    GIVE_BACK_DELAY_MS = 500,
    GIVE_BACK_UNKNOWN_MS = 600000, /* how long an acquire is repeated to learn its outcome, unless its TTL is shorter */
    GIVE_BACK_PLANNED_EXPIRY_MS = 24 * 3600 * 1000,
};

static void orphan_release_done(struct operation *operation, enum operation_status status,
                                const struct outcome *outcome);

void key_draw(const struct service *service, char key[MADE_KEY_TEXT_BYTES])
{
    struct digest128 drawn;
    _Static_assert(sizeof drawn.bytes == MADE_KEY_BYTES, "a key is printed as a digest is");
    loop_random(service->options.loop, drawn.bytes, sizeof drawn.bytes);
    digest128_print(&drawn, key);
}

static void orphan_release_submit(struct request *request)
{
    struct command command = request->operation.command;
    const struct permit *permit = token_permit(request->token);
    request->operation =
        (struct operation){.command = command, .permit = permit, .done = orphan_release_done, .data = request};
    replica_submit(request->service->replica, &request->operation);
}

void orphan_release_timer_fired(void *arg)
{
    struct service *service = arg;
    struct request *request = service->give_backs;
    service->give_backs = NULL;
    while (request != NULL) {
        struct request *next = request->next;
        request->next = NULL;
        orphan_release_submit(request);
        request = next;
    }
}

void orphan_release_stop(struct service *service)
{
    loop_timer_stop(service->options.loop, service->orphan_release_timer);
    while (service->give_backs != NULL) {
        struct request *request = service->give_backs;
        service->give_backs = request->next;
        request_release(request);
    }
}

/* Limits the attempts to `useful_ms`, after which the lock has expired anyway. With release=no, that expiry counts as a
 * success, which a late release withdraws. So the attempts then go on long enough to outlast an outage. */
static void orphan_release_set_time_limit(struct request *request, uint64_t useful_ms)
{
    uint64_t limit_ms = request->parsed.command.acquire.lets_expire ? GIVE_BACK_PLANNED_EXPIRY_MS : useful_ms;
    request->give_back_until_ns = loop_mono_ns(request->service->options.loop) + limit_ms * 1000000u;
}

static void orphan_release_grant(struct request *request, uint64_t token, uint64_t remaining_ms)
{
    struct service *service = request->service;
    struct slice schedule_id = {.base = request->give_back_id, .len = request->parsed.schedule_id.len};
    log_info(service->options.log, request->give_back_message, LOG_SLICE("schedule", schedule_id),
             LOG_U64("token", token));
    orphan_release_set_time_limit(request, remaining_ms);
    const struct permit *permit = token_permit(request->token);
    struct slice holder = permit != NULL ? permit->holder : (struct slice){0};
    request->operation.command = (struct command){
        .kind = COMMAND_RELEASE,
        .release = {.schedule_id = schedule_id,
                    .token = token,
                    .has_outcome = true,
                    .outcome = RUN_ABANDONED,
                    .bound_holder = holder},
    };
    orphan_release_submit(request);
}

/* The callback of both operations: the release, and an acquire that was repeated to learn whether there is a grant. */
static void orphan_release_done(struct operation *operation, enum operation_status status,
                                const struct outcome *outcome)
{
    struct request *request = operation->data;
    struct service *service = request->service;
    bool is_acquire = operation->command.kind == COMMAND_ACQUIRE;
    if (!is_acquire) { /* operation_done has already counted the acquire */
        metrics_count_operation(service->metrics, &operation->command, status, outcome);
    }
    if (is_acquire && status == OPERATION_APPLIED && !service->stopping) {
        if (outcome->code == OUTCOME_DONE && outcome->has_grant) {
            orphan_release_grant(request, outcome->grant.token, outcome->grant.remaining_ms);
            return;
        }
        if (outcome->code == OUTCOME_GRANT_ENDED && outcome->has_run) {
            orphan_release_grant(request, outcome->run.token, 0);
            return;
        }
    }
    bool is_over = loop_mono_ns(service->options.loop) >= request->give_back_until_ns;
    if (status == OPERATION_APPLIED || is_over || service->stopping) {
        request_release(request); /* any other refusal means that there is no grant to release */
        return;
    }
    if (service->give_backs == NULL) {
        loop_timer_start(service->options.loop, service->orphan_release_timer, GIVE_BACK_DELAY_MS);
    }
    request->next = service->give_backs;
    service->give_backs = request;
}

/* Whether this is an acquire whose client has no key to retry with. False while the service is stopping, or
 * LIMIT_GIVE_BACKS releases are pending. */
static bool request_can_give_back(const struct request *request)
{
    const struct service *service = request->service;
    return request->parsed.route == API_ACQUIRE && request->key_is_made && !service->stopping &&
           service->n_give_backs < LIMIT_GIVE_BACKS;
}

/* If the client can't be told of a grant, returns the log message for its release. Otherwise returns NULL. */
static const char *lost_client_message(const struct request *request)
{
    if (waiter_is_revoked(request)) {
        return "grant released: its API token was removed";
    }
    return exchange_is_gone(request->exchange) ? "grant released: its client disconnected" : NULL;
}

/* Sends the response, and keeps the request object for the release. */
static void orphan_release_begin(struct request *request, const char *message)
{
    struct service *service = request->service;
    request->gives_back = true;
    request->give_back_message = message;
    service->n_give_backs++;
    CHECK(request->parsed.schedule_id.len <= sizeof request->give_back_id);
    memcpy(request->give_back_id, request->parsed.schedule_id.base, request->parsed.schedule_id.len);
    /* A script reads this response, and so does a client that has only half-closed its connection. So it must not be a
     * 201, and it must have a new key: a retry with the old key could get the grant that is about to be released, and
     * run its job without a lock. */
    char key[MADE_KEY_TEXT_BYTES];
    key_draw(service, key);
    if (waiter_is_revoked(request)) {
        waiter_send_denial(request);
    } else {
        request_send_given_back(request, slice_of(key));
    }
    request->exchange = NULL;
}

bool orphan_release_granted(struct request *request, const struct outcome *outcome)
{
    /* A repeated outcome is the grant of another request with the same key, and must not be released. */
    bool is_held = outcome->code == OUTCOME_DONE && outcome->has_grant && !outcome->repeated;
    bool has_ended = outcome->code == OUTCOME_GRANT_ENDED && outcome->has_run;
    if (!(is_held || has_ended) || !request_can_give_back(request)) {
        return false;
    }
    const char *message =
        has_ended ? "grant released: it ended before its client was told" : lost_client_message(request);
    if (message == NULL) {
        return false;
    }
    orphan_release_begin(request, message);
    orphan_release_grant(request, is_held ? outcome->grant.token : outcome->run.token,
                         is_held ? outcome->grant.remaining_ms : 0);
    return true;
}

/* Repeats the acquire until its outcome is known. The generated key, which the client never learns, ensures that there
 * is at most one grant. */
bool orphan_release_unknown(struct request *request)
{
    if (!request_can_give_back(request)) {
        return false;
    }
    const char *message = lost_client_message(request);
    if (message == NULL && request->parsed.command.acquire.lets_expire && request->parsed.wants_text) {
        message = "grant released: its client got 504";
    }
    struct command kept; /* its strings outlive the exchange */
    if (message == NULL || !copy_command(&request->arena, &request->parsed.command, &kept)) {
        return false;
    }
    kept.acquire.declaration = NULL; /* a late copy would replace a newer timetable */
    bool is_short = kept.acquire.has_ttl && kept.acquire.ttl_ms < GIVE_BACK_UNKNOWN_MS;
    orphan_release_set_time_limit(request, is_short ? kept.acquire.ttl_ms : GIVE_BACK_UNKNOWN_MS);
    orphan_release_begin(request, message);
    request->operation.command = kept;
    orphan_release_submit(request);
    return true;
}
