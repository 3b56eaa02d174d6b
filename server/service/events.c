/* events: handles GET /events, and passes the replica's events to the subscribers. A leader that has caught up also
 * passes them to the metrics and the log. service_record_event drops the EVENT_HALT of a host's failure that its
 * rolling job tolerates (`max_failures`).
 *
 * A client that reconnects may name an event that it got from another node and that this node has not applied yet. The
 * handler then waits for a read barrier, after which this node has applied every event that any node has sent. An id
 * that is still unknown then is invalid, and the client gets a `reset` event. */
#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "service/response.h"
#include "service/routes.h"
#include "service/service_private.h"

enum {
    STREAM_STATUS = 200,
    BACKGROUND_PART = 4, /* background readers are refused once 1/4 of the reader slots is in use */
};

/* Gets the generation, which is the first part of every event id. It comes from the cluster id, so it is the same on
 * every node, and changes with a restore. Returns false if the cluster has not been bootstrapped yet. */
static bool service_generation(const struct service *service, uint64_t *generation)
{
    const struct storage_identity *identity = storage_identity(service->options.storage);
    if (identity == nullptr || !identity->initialised) {
        return false;
    }
    *generation = 0;
    for (size_t i = 0; i < 4; i++) {
        *generation = *generation << 8 | identity->cluster_id[i];
    }
    return true;
}

uint64_t service_applied_index(void *arg)
{
    const struct service *service = arg;
    struct lock_table *table = service->replica == nullptr ? nullptr : replica_table(service->replica);
    struct lock_table_counts counts = {.index = 0};
    if (table != nullptr) {
        lock_table_count(table, &counts);
    }
    return counts.index;
}

static void request_begin_stream(struct request *request, uint64_t generation)
{
    struct service *service = request->service;
    struct api_answer answer;
    struct answer_headers headers;
    api_answer_init(&answer);
    answer.status = STREAM_STATUS;
    answer.content_type = "text/event-stream";
    if (slice_equal(exchange_method(request->exchange), slice_of("HEAD"))) {
        request_answer(request, &answer); /* the status and content type of a GET, without a stream */
        return;
    }
    answer_headers_fill(&headers, service, &answer);
    answer_headers_add(&headers, "Cache-Control", "no-store");
    answer_headers_add(&headers, "X-Accel-Buffering", "no"); /* nginx would hold events back until its buffer is full */
    struct subscriber_begin begin = {
        .exchange = request->exchange,
        .status = answer.status,
        .headers = headers.list,
        .n_headers = headers.n,
        .wanted = &request->parsed.events,
        .token = request->token,
        .generation = generation,
    };
    subscribers_add(service->subscribers, &begin);
    request_count_answer(request, answer.status);
    api_answer_close(&answer);
    request_release(request);
}

/* Whether this node is running, and has applied the entries that were committed when it started. No event stream may
 * begin before that, because replaying these entries produces old events again. */
static bool service_is_caught_up(const struct service *service)
{
    struct replica_status status;
    if (service->stopping || service->replica == nullptr || replica_table(service->replica) == nullptr) {
        return false;
    }
    replica_status(service->replica, &status);
    return status.caught_up;
}

/* Whether a background reader, such as an agent, may open a stream. Background readers are refused early, so that a
 * fleet of agents leaves room for interactive clients, and for waiters, which use the same limited connections. */
static bool has_room_for_background(const struct service *service)
{
    uint64_t slots = LIMIT_EVENT_READERS;
    if (service->http != nullptr) {
        uint64_t connections = http_load(service->http).long_requests_limit;
        slots = connections < slots ? connections : slots;
    }
    return subscribers_count(service->subscribers) * BACKGROUND_PART < slots;
}

static void request_refuse_quota(struct request *request)
{
    char detail[LIMIT_NAME_BYTES + 256];
    (void)snprintf(detail, sizeof detail,
                   "Token %.*s has reached its quota of event streams on this node (max_streams=%" PRIu64
                   "). Close a stream, or raise the quota in the --tokens file.",
                   SLICE_PRINT(request->token->permit.name), request->token->max_streams);
    request_refuse(request, API_OVERLOADED, detail);
}

/* Begins the event stream or refuses the request, and returns true. Returns false, and does neither, if a read barrier
 * is needed first: the client's Last-Event-ID is from this cluster, but names an entry that this node has not applied
 * yet. With `is_behind_barrier`, the barrier has completed, and the result is always true. */
static bool request_try_listen(struct request *request, bool is_behind_barrier)
{
    struct service *service = request->service;
    const struct api_events *wanted = &request->parsed.events;
    uint64_t generation;
    if (!service_is_caught_up(service) || !service_generation(service, &generation)) {
        request_refuse_status(request, OPERATION_NOT_READY);
        return true;
    }
    bool is_ours = wanted->has_last_id && wanted->last_id_is_readable && wanted->last_id.generation == generation;
    if (is_ours && !is_behind_barrier && wanted->last_id.index > service_applied_index(service)) {
        return false;
    }
    /* The API token may have expired or been removed while the request waited for the read barrier. */
    if (request->token != nullptr && !request->token->is_current) {
        request_refuse(request, API_UNAUTHENTICATED,
                       "The API token has expired or was removed from this node's --tokens file.");
        return true;
    }
    if (request->token != nullptr && request->token->n_streams >= request->token->max_streams) {
        request_refuse_quota(request);
        return true;
    }
    if (wanted->is_background && !has_room_for_background(service)) {
        request_refuse(
            request, API_OVERLOADED,
            "A quarter of this node's event reader slots is in use, so it admits no more background readers. "
            "Connect to another node, or poll.");
        return true;
    }
    if (subscribers_count(service->subscribers) == LIMIT_EVENT_READERS || !exchange_admit_long(request->exchange)) {
        request_refuse(request, API_OVERLOADED,
                       "Too many event readers and waiters are connected to this node. Connect to another one.");
        return true;
    }
    request_begin_stream(request, generation);
    return true;
}

/* Continues the request after the read barrier. If the client's last event id is still ahead of this node's table, no
 * node has ever sent that id, and the stream begins with `reset`. */
static void barrier_done(struct replica_read *read, enum operation_status status)
{
    if (status == OPERATION_APPLIED) {
        CHECK(request_try_listen(read->data, true));
    } else {
        request_refuse_status(read->data, status);
    }
}

void request_listen(struct request *request)
{
    if (!request_try_listen(request, false)) {
        request->read = (struct replica_read){.done = barrier_done, .data = request};
        replica_read(request->service->replica, &request->read);
    }
}

/* ---- events from the replica ---- */

void service_record_event(struct service *service, const struct event *event)
{
    if (event->kind == EVENT_HALT && event->halt.is_tolerated) {
        return;
    }
    subscribers_record(service->subscribers, event);
    if (service->reports_firings) {
        metrics_count_event(service->metrics, event);
        if (firing_log_wants(event)) {
            firing_log_event(&service->firing_log, service->options.log, service->tokens, event,
                             loop_mono_ms(service->options.loop));
        } else if (event->kind == EVENT_HOST) {
            agent_log_event(&service->agent_log, service->options.log, event, loop_mono_ms(service->options.loop));
        }
    }
}

void service_skip_events(struct service *service)
{
    subscribers_skip(service->subscribers);
}

void service_look_who_leads(struct service *service)
{
    struct replica_status status;
    if (service->replica != nullptr) {
        replica_status(service->replica, &status);
        subscribers_leader(service->subscribers, status.leader, status.term);
        service->reports_firings = status.role == REPLICA_LEADER && status.caught_up;
    }
}
