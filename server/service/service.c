/* service: the entry point of every request, and the service's life cycle.
 *
 * service_request takes a request object from the pool, parses the request into it, rejects cross-site browser
 * requests, and checks the API token. request_dispatch then calls the route's handler (routes.h); for an acquire, that
 * is request_propose in write.c. If a step fails, the error response is sent before service_request returns. */
#include "service/service.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

#include "auth/csrf.h"
#include "base/check.h"
#include "problems/node.h"
#include "service/acquire_batch.h"
#include "service/authorize.h"
#include "service/orphan_release.h"
#include "service/response.h"
#include "service/routes.h"
#include "service/service_private.h"

/* ---- handling a request ---- */

static bool request_parse(struct request *request, struct api_answer *problem)
{
    size_t n_query;
    const struct http_pair *query = exchange_query(request->exchange, &n_query);
    struct api_pair *pairs = nullptr;
    if (n_query > 0) {
        pairs = arena_alloc(&request->arena, n_query * sizeof *pairs);
        if (pairs == nullptr) {
            request->parsed.route = API_ROUTE_NONE;
            api_render_problem(API_INVALID_FIELD, "query", "There are too many query parameters: send fewer.", problem);
            return false;
        }
    }
    for (size_t i = 0; i < n_query; i++) {
        pairs[i] = (struct api_pair){.name = query[i].name, .value = query[i].value};
    }
    struct api_input input = {
        .method = exchange_method(request->exchange),
        .path = exchange_path(request->exchange),
        .query = pairs,
        .n_query = n_query,
        .body = exchange_body(request->exchange),
    };
    input.content_type = exchange_header(request->exchange, "Content-Type", nullptr);
    input.accept = exchange_header(request->exchange, "Accept", nullptr);
    input.has_fleetlock = request->service->options.has_fleetlock;
    input.fleet_lock_protocol = exchange_header(request->exchange, "fleet-lock-protocol", nullptr);
    input.last_event_id = exchange_header(request->exchange, "Last-Event-ID", nullptr);
    input.actor = exchange_header(request->exchange, "Baton-Actor", nullptr);
    input.reason = exchange_header(request->exchange, "Baton-Reason", nullptr);
    input.idempotency_key = exchange_header(request->exchange, "Idempotency-Key", &input.n_idempotency_keys);
    return api_parse(&input, &request->arena, &request->parsed, problem);
}

/* Applies the CSRF checks. Returns the reason for a refusal, or NULL if the request may pass. */
static const char *request_refuse_browser(const struct request *request)
{
    const struct exchange *exchange = request->exchange;
    size_t hosts;
    size_t origins;
    size_t sites;
    size_t modes;
    struct slice mode = exchange_header(exchange, "Sec-Fetch-Mode", &modes);
    enum api_route route = request->parsed.route;
    struct csrf_headers headers = {
        .host = exchange_header(exchange, "Host", &hosts),
        .origin = exchange_header(exchange, "Origin", &origins),
        .page_origin = exchange_header(exchange, "Baton-Origin", nullptr),
        .sec_fetch_site = exchange_header(exchange, "Sec-Fetch-Site", &sites),
        .user_agent = exchange_header(exchange, "User-Agent", nullptr),
        .has_sec_fetch = exchange_count_headers(exchange, "Sec-Fetch-") > modes,
        .opens_page = api_route_kind(route) == API_KIND_FILE && slice_equal(mode, slice_of("navigate")),
        .loads_asset = route == API_ASSET,
        .is_write_or_health = api_route_kind(route) == API_KIND_WRITE || api_route_is_health(route),
    };
    headers.ambiguous = hosts > 1 || origins > 1 || sites > 1;
    const struct service *service = request->service;
    const struct slice *known = service->tokens == nullptr ? service->options.hosts : nullptr;
    const char *refused = csrf_refuse(&headers, known, service->options.n_hosts);
    if (refused == nullptr || known == nullptr || service->replica == nullptr) {
        return refused;
    }
    struct slice members[LIMIT_MEMBERS]; /* `options.hosts` lacks the nodes that joined after startup */
    struct replica_status status;
    replica_status(service->replica, &status);
    size_t n = status.n_members < LIMIT_MEMBERS ? status.n_members : LIMIT_MEMBERS;
    for (size_t i = 0; i < n; i++) {
        members[i] = slice_of(status.members[i].name);
    }
    return csrf_refuse(&headers, members, n);
}

/* Responds with 403 and quotes the Host header, which behind a proxy may differ from what the user typed. */
static void request_forbid(struct request *request, const char *reason)
{
    enum { SHOWN_HOST_BYTES = 128 };
    char detail[512];
    struct slice host = exchange_header(request->exchange, "Host", nullptr);
    size_t shown = 0;
    while (shown < host.len && shown < SHOWN_HOST_BYTES && isgraph(host.base[shown])) {
        shown++;
    }
    if (shown > 0) {
        (void)snprintf(detail, sizeof detail, "%s This node received Host: %.*s", reason, (int)shown,
                       (const char *)host.base);
        reason = detail;
    }
    request_refuse(request, API_FORBIDDEN, reason);
}

/* Responds with 503 while the node is starting or stopping, and so can't use the replica. */
static void request_refuse_closed(struct request *request)
{
    const struct service *service = request->service;
    const char *detail = service->stopping
                             ? "This node is stopping, and nothing was changed. Send the request to another one."
                             : "This node is starting, and nothing was changed. Send the request again.";
    if (api_route_kind(request->parsed.route) == API_KIND_WRITE) {
        request_count_unproposed(request, OPERATION_NOT_READY);
    }
    request_refuse(request, API_NOT_READY, detail);
}

static void request_dispatch(struct request *request)
{
    const struct service *service = request->service;
    enum api_kind kind = api_route_kind(request->parsed.route);
    if (kind == API_KIND_LOCAL) {
        request_answer_locally(request);
    } else if (kind == API_KIND_FILE) {
        request_hand_out(request);
    } else if (service->stopping || service->replica == nullptr) {
        request_refuse_closed(request);
    } else if (request->parsed.route == API_BACKUP) {
        request_back_up(request);
    } else if (request->parsed.route == API_ACQUIRE_BATCH) {
        request_acquire_batch(request);
    } else if (kind == API_KIND_READ || request->parsed.route == API_ACK_PUT) {
        request_read(request);
    } else if (kind == API_KIND_STREAM) {
        request_listen(request);
    } else {
        request_propose(request);
    }
}

/* With LIMIT_REQUESTS objects, the pool can't run out, so service_request refuses a request for lack of an object only
 * if the pool is smaller. That matters because this refusal comes before parsing: it would also hit health checks and
 * metrics, and baton_lock_acquire_total would not count the refused acquires. */
static_assert(LIMIT_CONNECTIONS + LIMIT_GIVE_BACKS <= LIMIT_REQUESTS,
              "each connection has at most one request under way, beside the grants that are being given back");

void service_request(void *arg, struct exchange *exchange)
{
    struct service *service = arg;
    struct request *request = request_take(service);
    if (request == nullptr) {
        service_refuse(
            service, exchange, API_OVERLOADED,
            "Too many requests are pending on this node, so nothing was changed. Send the request again later.");
        return;
    }
    request->exchange = exchange;
    struct api_answer problem;
    api_answer_init(&problem);
    if (!request_parse(request, &problem)) {
        request_answer(request, &problem);
        return;
    }
    api_answer_close(&problem);
    const char *refused = request_refuse_browser(request);
    if (refused != nullptr) {
        request_forbid(request, refused);
        return;
    }
    if (request_authorize(request)) {
        request_dispatch(request);
    }
}

void service_refuse_body(void *arg, struct exchange *exchange)
{
    char detail[128];
    (void)snprintf(detail, sizeof detail, "The body exceeds the limit of %zu bytes: send a smaller request.",
                   api_body_limit(exchange_method(exchange), exchange_path(exchange)));
    service_refuse(arg, exchange, API_BODY_TOO_LARGE, detail);
}

size_t service_body_limit(void *arg, struct slice method, struct slice path)
{
    (void)arg;
    return api_body_limit(method, path);
}

/* ---- life cycle ---- */

struct service *service_open(const struct service_options *options)
{
    struct service *service = calloc(1, sizeof *service);
    CHECK(service != nullptr);
    service->options = *options;
    service->opened_ms = loop_mono_ms(options->loop);
    service->leader_is_stale = true;
    orphan_release_init(service);
    service->health_timer = loop_timer_open(options->loop, service_health_timer_fired, service);
    service->metrics = metrics_open();
    service->cron_cache = cron_cache_open();
    struct subscribers_options subscribers = {
        .loop = options->loop, .applied_index = service_applied_index, .arg = service};
    service->subscribers = subscribers_open(&subscribers);
    scrapes_open(service);
    status_queue_open(service);
    process_init(&service->process);
    return service;
}

void service_attach_http(struct service *service, struct http_server *http)
{
    service->http = http;
}

void service_attach(struct service *service, struct replica *replica)
{
    service->replica = replica;
    service->leader_is_stale = true;
}

void service_use_tokens(struct service *service, const struct tokens *tokens)
{
    service->tokens = tokens;
    subscribers_end_strangers(service->subscribers);
    waiters_check_tokens(service);
    backup_check_token(service);
}

void service_note_reload(struct service *service, const struct error_text *tokens, const struct error_text *tls)
{
    service->tokens_refusal = *tokens;
    service->tls_refusal = *tls;
    service_announce_health(service);
}

void service_note_certificates(struct service *service, const struct certificate_period *periods)
{
    int64_t wall_ms = loop_wall_ms(service->options.loop);
    int64_t expired_s = service_certificate_lapse_s(service, wall_ms);
    if (expired_s != 0) {
        service->lapse = (struct certificate_period){.from_s = expired_s, .until_s = wall_ms / 1000};
    }
    memcpy(service->certificates, periods, sizeof service->certificates);
    service_announce_health(service);
}

void service_look_again(struct service *service)
{
    service->leader_is_stale = true;
    service_look_who_leads(service);
    service_announce_health(service);
}

void service_note_turn(struct service *service, uint64_t wall_ns)
{
    metrics_count_turn(service->metrics, wall_ns);
    uint64_t now_ms = loop_mono_ms(service->options.loop);
    loop_stalls_note_turn(&service->stalls, now_ms);
    firing_log_flush(&service->firing_log, service->options.log, now_ms);
    agent_log_flush(&service->agent_log, service->options.log, now_ms);
    if (wall_ns > HEALTH_STALL_MS * UINT64_C(1000000)) {
        service->stall_ns = wall_ns;
        service->stall_seen_ms = now_ms;
        service_announce_health(service);
    }
}

void service_stop(struct service *service)
{
    service->stopping = true;
    service_announce_health(service);
    give_backs_stop(&service->give_backs);
    subscribers_end(service->subscribers);
    backup_stop(service);
    scrapes_end(service);
    status_queue_end(service);
}

void service_detach(struct service *service)
{
    scrapes_end(service);
    status_queue_end(service);
    service->replica = nullptr;
    service->leader_is_stale = true;
}

size_t service_pending(const struct service *service)
{
    return service->in_use;
}

void service_close(struct service *service)
{
    CHECK(service->in_use == 0);
    give_backs_close(&service->give_backs);
    loop_timer_close(service->options.loop, service->health_timer);
    request_pool_close(service);
    subscribers_close(service->subscribers);
    scrapes_close(service);
    free(service->status_queue);
    metrics_close(service->metrics);
    cron_cache_close(service->cron_cache);
    free(service);
}
