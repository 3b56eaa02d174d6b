/* orphan_release: decides whether an acquire is orphaned, responds to it, and passes it to orphans/give_back.c. The
 * request object stays in use until that module has released the grant or has given up.
 *
 * A *key* below is the client's idempotency key. With release=no, a client announces that it will let its lock
 * expire. */
#include "service/orphan_release.h"

#include "base/checksum.h"
#include "codec/copy.h"
#include "service/response.h"
#include "service/service_private.h"

void key_draw(const struct service *service, char key[MADE_KEY_TEXT_BYTES])
{
    struct digest128 drawn;
    static_assert(sizeof drawn.bytes == MADE_KEY_BYTES, "a key is printed as a digest is");
    loop_random(service->options.loop, drawn.bytes, sizeof drawn.bytes);
    digest128_print(&drawn, key);
}

static void log_release(struct give_back *give_back, const struct release_command *release)
{
    const struct request *request = give_back->data;
    log_info(request->service->options.log, request->give_back_message, LOG_SLICE("schedule", release->schedule_id),
             LOG_U64("token", release->token));
}

static void count_release(struct give_back *give_back, const struct command *release, enum operation_status status,
                          const struct outcome *outcome)
{
    const struct request *request = give_back->data;
    metrics_count_operation(request->service->metrics, release, status, outcome);
}

static void end_request(struct give_back *give_back)
{
    request_release(give_back->data);
}

void orphan_release_init(struct service *service)
{
    static const struct give_back_callbacks callbacks = {
        .found = log_release, .attempted = count_release, .done = end_request};
    give_backs_init(&service->give_backs, service->options.loop, &callbacks);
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
    return exchange_is_gone(request->exchange) ? "grant released: its client disconnected" : nullptr;
}

static void orphan_release_respond(struct request *request)
{
    /* This response may still be read: by a script with release=no, or by a client that has only half-closed its
     * connection. So it must not be a 201, and it must have a new key: a retry with the old key could get the grant
     * that is about to be released, and run its job without a lock. */
    char key[MADE_KEY_TEXT_BYTES];
    key_draw(request->service, key);
    if (waiter_is_revoked(request)) {
        waiter_send_denial(request);
    } else {
        request_send_given_back(request, slice_of(key));
    }
    request->exchange = nullptr;
}

/* Starts to release the grant, and then sends the response. `acquire` and `outcome` are passed to give_back_start. The
 * order matters: the response ends the exchange, and the strings of `acquire` may point into the exchange. */
static void orphan_release_begin(struct request *request, const char *message, const struct acquire_command *acquire,
                                 const struct outcome *outcome)
{
    struct service *service = request->service;
    request->gives_back = true;
    request->give_back_message = message;
    request->give_back =
        (struct give_back){.replica = service->replica, .permit = token_permit(request->token), .data = request};
    service->n_give_backs++;
    give_back_start(&service->give_backs, &request->give_back, acquire, outcome);
    orphan_release_respond(request);
}

bool orphan_release_granted(struct request *request, const struct outcome *outcome)
{
    /* With `repeated`, the grant was made to another request with the same key, and must not be released. */
    if (!give_back_finds_grant(outcome) || outcome->repeated || !request_can_give_back(request)) {
        return false;
    }
    const char *message = lost_client_message(request);
    if (message == nullptr && outcome->code == OUTCOME_GRANT_ENDED) {
        message = "grant released: it ended before its client was told";
    }
    if (message == nullptr) {
        return false;
    }
    orphan_release_begin(request, message, &request->parsed.command.acquire, outcome);
    return true;
}

bool orphan_release_unknown(struct request *request)
{
    if (!request_can_give_back(request)) {
        return false;
    }
    const char *message = lost_client_message(request);
    if (message == nullptr && request->parsed.command.acquire.lets_expire && request->parsed.wants_text) {
        message = "grant released: its client got 504";
    }
    struct command kept; /* a deep copy, because its strings must outlive the exchange */
    if (message == nullptr || !copy_command(&request->arena, &request->parsed.command, &kept)) {
        return false;
    }
    orphan_release_begin(request, message, &kept.acquire, nullptr);
    return true;
}
