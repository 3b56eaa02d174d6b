/* response: adds the common headers to a rendered response, counts it, and passes it to the HTTP server.
 * request_refuse_status chooses the error response for an operation that ended without an outcome. */
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "service/acquire_batch.h"
#include "service/response.h"
#include "service/service_private.h"

enum {
    LEADER_KEEP_MS = 1000,    /* the maximum age of the cached address of the leader */
    ANSWER_HEADER_BYTES = 64, /* the room for one header's name and a short value */
    UNAUTHENTICATED_STATUS = 401,
};
static_assert(LIMIT_NAME_BYTES + LEADER_TEXT_BYTES + LIMIT_OCCURRENCE_BYTES + ANSWER_HEADERS * ANSWER_HEADER_BYTES <=
                  LIMIT_HTTP_ANSWER_BYTES - HTTP_OWN_HEADER_BYTES,
              "http keeps room for the longest headers");

static const char *service_leader(struct service *service)
{
    uint64_t now_ms = loop_mono_ms(service->options.loop);
    if (service->leader_is_stale || now_ms - service->leader_seen_ms >= LEADER_KEEP_MS) {
        service->leader_is_stale = false;
        service->leader_seen_ms = now_ms;
        service->leader_http[0] = 0;
        if (service->replica != nullptr) {
            struct replica_status status;
            replica_status(service->replica, &status);
            (void)snprintf(service->leader_http, sizeof service->leader_http, "%s",
                           status.leader_http == nullptr ? "" : status.leader_http);
        }
    }
    return service->leader_http[0] == 0 ? nullptr : service->leader_http;
}

void answer_headers_add(struct answer_headers *headers, const char *name, const char *value)
{
    CHECK(headers->n < ANSWER_HEADERS);
    headers->list[headers->n++] = (struct http_header){name, value};
}

void answer_headers_fill(struct answer_headers *headers, struct service *service, const struct api_answer *answer)
{
    const char *leader = service_leader(service);
    headers->n = 0;
    answer_headers_add(headers, "Baton-Node", service->options.node);
    if (leader != nullptr) {
        answer_headers_add(headers, "Baton-Leader", leader);
    }
    if (answer->content_type != nullptr) {
        answer_headers_add(headers, "Content-Type", answer->content_type);
    }
    if (answer->status == UNAUTHENTICATED_STATUS) {
        answer_headers_add(headers, "WWW-Authenticate", "Bearer");
    }
    if (answer->allow[0] != 0) {
        answer_headers_add(headers, "Allow", answer->allow);
    }
    if (answer->retry_after_s > 0) {
        (void)snprintf(headers->retry_after, sizeof headers->retry_after, "%u", answer->retry_after_s);
        answer_headers_add(headers, "Retry-After", headers->retry_after);
    }
    if (slice_is_present(answer->idempotency_key)) {
        CHECK(answer->idempotency_key.len < sizeof headers->key);
        memcpy(headers->key, answer->idempotency_key.base, answer->idempotency_key.len);
        headers->key[answer->idempotency_key.len] = 0;
        answer_headers_add(headers, "Idempotency-Key", headers->key);
    }
}

/* Sends `answer` with the common headers. A large body is moved out of `answer` instead of being copied. */
static void exchange_send(struct service *service, struct exchange *exchange, struct api_answer *answer)
{
    const size_t large_bytes = 16384;
    struct answer_headers headers;
    answer_headers_fill(&headers, service, answer);
    if (answer->body.len >= large_bytes) {
        exchange_answer_large(exchange, answer->status, headers.list, headers.n, &answer->body);
    } else {
        exchange_answer(exchange, answer->status, headers.list, headers.n, buffer_slice(&answer->body));
    }
}

void request_count_answer(const struct request *request, unsigned status)
{
    struct service *service = request->service;
    struct metrics_answer counted = {
        .route = request->parsed.route,
        .method = exchange_method(request->exchange),
        .path = exchange_path(request->exchange),
        .status = status,
        .took_ns = loop_mono_ns(service->options.loop) - request->began_ns,
    };
    metrics_count_answer(service->metrics, &counted);
}

bool is_admin_call(const struct api_request *request)
{
    switch (request->route) {
    case API_TIMETABLE_PUT:
        return request->command.put_timetable.declaration.is_admin;
    case API_TIMETABLE_DELETE:
        return request->command.delete_timetable.is_admin;
    default:
        return api_route_access(request->route) == API_ACCESS_ADMIN;
    }
}

void request_note_admin(const struct request *request, unsigned status)
{
    const struct service *service = request->service;
    const struct token *token = request->token;
    if (token == nullptr || token->permit.role != PERMIT_ADMIN || !is_admin_call(&request->parsed)) {
        return;
    }
    struct api_admin_call call = {
        .token_name = token->permit.name,
        .method = exchange_method(request->exchange),
        .path = exchange_path(request->exchange),
        .status = status,
    };
    log_info(service->options.log, "admin call", LOG_SLICE("token_name", call.token_name),
             LOG_SLICE("method", call.method), LOG_SLICE("path", call.path), LOG_U64("status", status));
    subscribers_admin(service->subscribers, &request->parsed, &call);
}

static void request_send(struct request *request, struct api_answer *answer)
{
    if (request->batch != nullptr) {
        acquire_batch_keep_result(request, buffer_slice(&answer->body));
        return;
    }
    request_count_answer(request, answer->status);
    request_note_admin(request, answer->status);
    exchange_send(request->service, request->exchange, answer);
}

void service_refuse(struct service *service, struct exchange *exchange, enum api_code code, const char *detail)
{
    struct api_answer answer;
    api_answer_init_for(&answer, exchange_path(exchange));
    api_render_problem(code, nullptr, detail, &answer);
    struct metrics_answer counted = {
        .route = API_ROUTE_NONE,
        .method = exchange_method(exchange),
        .path = exchange_path(exchange),
        .status = answer.status,
    };
    metrics_count_answer(service->metrics, &counted);
    exchange_send(service, exchange, &answer);
    api_answer_close(&answer);
}

void request_init_answer(const struct request *request, struct api_answer *answer)
{
    api_answer_init_for(answer, exchange_path(request->exchange));
    answer->is_text = request->parsed.wants_text;
}

void request_answer(struct request *request, struct api_answer *answer)
{
    request_send(request, answer);
    api_answer_close(answer);
    request_release(request);
}

void request_send_problem(struct request *request, enum api_code code, const char *detail)
{
    struct api_answer answer;
    request_init_answer(request, &answer);
    api_render_problem(code, nullptr, detail, &answer);
    request_send(request, &answer);
    api_answer_close(&answer);
}

void request_refuse(struct request *request, enum api_code code, const char *detail)
{
    request_send_problem(request, code, detail);
    request_release(request);
}

void request_send_given_back(struct request *request, struct slice new_key)
{
    struct api_answer answer;
    request_init_answer(request, &answer);
    api_render_given_back(&request->parsed, new_key, &answer);
    request_send(request, &answer);
    api_answer_close(&answer);
}

/* Whether the request got OPERATION_NOT_READY because the leader has dismissed it. That happens to a standby's acquire.
 * The leader dismisses standbys to learn which of them are still reachable, since only those retry
 * (docs/internals/waiting.md). */
static bool is_dismissed_standby(const struct request *request)
{
    const struct api_request *parsed = &request->parsed;
    if (parsed->route != API_ACQUIRE || parsed->wait_ms == 0 || !parsed->command.acquire.is_standby ||
        !parsed->command.acquire.is_provisional) {
        return false;
    }
    struct replica_status status;
    replica_status(request->service->replica, &status);
    return status.ready;
}

static const char *not_ready_detail(const struct request *request)
{
    if (!request->service->stopping && is_dismissed_standby(request)) {
        return "The leader is checking which standbys are still reachable, and nothing was changed. Send the request "
               "again to keep standing by.";
    }
    return "This node can't serve yet, so nothing was changed. Send the request to another node, or see GET /health "
           "for the reason.";
}

static bool node_awaits_leader(const struct service *service)
{
    if (service->stopping || service->replica == nullptr) {
        return false;
    }
    struct replica_status status;
    replica_status(service->replica, &status);
    return status.leader == nullptr && (status.role == REPLICA_FOLLOWER || status.role == REPLICA_CANDIDATE);
}

void request_refuse_status(struct request *request, enum operation_status status)
{
    if (status == OPERATION_NOT_READY && node_awaits_leader(request->service)) {
        status = OPERATION_NO_LEADER;
    }
    switch (status) {
    case OPERATION_NO_LEADER:
        request_refuse(request, API_NO_LEADER,
                       "No leader is known, so nothing was changed. Send the request again, here or to another node. "
                       "If this lasts, check that a majority of the nodes is running and connected.");
        return;
    case OPERATION_NOT_READY:
        request_refuse(request, API_NOT_READY, not_ready_detail(request));
        return;
    case OPERATION_OVERLOADED:
        request_refuse(request, API_OVERLOADED,
                       "A disk in the cluster is slow or hung, or too many requests are pending. Nothing was changed. "
                       "Send the request again later.");
        return;
    case OPERATION_CANCELLED: /* only a client that has half-closed its connection reads this */
        request_refuse(request, API_NOT_READY,
                       "The connection was closed while the request waited, so it was cancelled and nothing was "
                       "changed. Send the request again, and keep the connection open.");
        return;
    case OPERATION_FORBIDDEN:
        request_refuse(request, API_FORBIDDEN,
                       "The leader rejected the request, and nothing was changed: it requires API tokens. Start the "
                       "node that received the request with the same --tokens file.");
        return;
    case OPERATION_UNKNOWN:
    case OPERATION_APPLIED:
        break;
    }
    CHECK(status == OPERATION_UNKNOWN);
    const struct slice *key = api_request_key(&request->parsed);
    struct api_answer answer;
    request_init_answer(request, &answer);
    api_render_unknown(&request->parsed, key != nullptr ? *key : (struct slice){0}, &answer);
    request_answer(request, &answer);
}
