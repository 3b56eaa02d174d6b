/* Follows the service's event stream, and fetches the list of triggers. "The feed" means both the stream and these list
 * requests.
 *
 * A `triggered` event may be a replay, so it only causes a request for the list, which is authoritative. A node may
 * refuse the stream and a proxy may buffer it, so the responses to heartbeats carry the triggers too. The list is
 * polled if heartbeats fail or may not bring all triggers (`list_due_ms`). */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "agent/sync/pace.h"
#include "agent/sync/sync_private.h"
#include "lib/random.h"
#include "lib/response.h"
#include "lib/result.h"

enum {
    POLL_MS = 10000, /* the interval for polling the triggers while there is no stream */
    POLL_STREAMING_MS = 60000,
    POLL_RETRY_MS = 2000,
    CONNECT_MS = 2000,
    LASTING_MS = 30000,       /* a stream that lasts this long resets the backoff */
    WITHOUT_LEADER_MS = 5000, /* how long to stay with a node that has no leader; longer than an election */
};

static uint64_t in_about_ms(uint64_t ms)
{
    return clock_boot_ms() + pace_about_ms(ms, random_below(UINT32_MAX));
}

static bool is_ours(const struct sync *sync, const char *schedule)
{
    return schedule != nullptr && json_object_get(sync->timetables, schedule) != nullptr;
}

/* ---- the stream ---- */

/* Handles a `reset` event, which gives the cluster's generation and a position from which to resume the stream. The
 * first stream provokes one by sending an unknown Last-Event-ID. A change of the generation means that the cluster was
 * restored. */
static void take_reset(struct sync *sync, const json_t *data)
{
    struct feed *feed = &sync->feed;
    uint64_t generation;
    uint64_t index;
    if (!result_number(data, "generation", &generation) || !result_number(data, "index", &index)) {
        return;
    }
    if (feed->has_generation && generation != feed->generation) {
        declarations_repeat(sync);
        sync_notify(sync, &(struct sync_notice){.kind = SYNC_RESTORED});
    }
    feed->has_generation = true;
    feed->generation = generation;
    feed->list_ms = 0;
    (void)snprintf(feed->last_id, sizeof feed->last_id, "%" PRIu64 "-%" PRIu64 "-0", generation, index);
}

static bool take_event(void *context, const char *kind, const char *id, const char *text)
{
    struct sync *sync = context;
    struct feed *feed = &sync->feed;
    json_t *data = json_loads(text, 0, nullptr);
    const char *schedule = json_string_value(json_object_get(data, "schedule_id"));
    struct sync_notice notice;
    if (id != nullptr && name_is_printable(id, EVENT_STREAM_WORD_MAX)) {
        (void)snprintf(feed->last_id, sizeof feed->last_id, "%s", id);
    }
    if (strcmp(kind, "reset") == 0) {
        take_reset(sync, data);
    } else if (strcmp(kind, "leader") == 0) {
        feed->open_ms = json_is_string(json_object_get(data, "leader")) ? SYNC_NEVER : in_about_ms(WITHOUT_LEADER_MS);
    } else if (strcmp(kind, "timetable") == 0) {
        sync->declarations.needs_lookup |= schedule != nullptr && legacy_find(sync, schedule) != nullptr;
    } else if (is_ours(sync, schedule) && strcmp(kind, "triggered") == 0) {
        feed->list_ms = 0;
    } else if (is_ours(sync, schedule) && sync_notice_parse(SYNC_CLOSED, schedule, data, &notice)) {
        sync_notify(sync, &notice);
    }
    json_decref(data);
    return true;
}

static bool take_bytes(void *context, const char *bytes, size_t len)
{
    struct feed *feed = &((struct sync *)context)->feed;
    if (!feed->is_heard) {
        feed->is_heard = true;
        feed->open_ms = feed->stream.leader[0] != 0 ? SYNC_NEVER : in_about_ms(WITHOUT_LEADER_MS);
        feed->list_ms = 0;
    }
    return event_stream_feed(&feed->parser, bytes, len);
}

static void stream_close(struct sync *sync)
{
    struct feed *feed = &sync->feed;
    if (feed->is_open) {
        exchange_end(sync->client, &feed->stream);
        exchange_close(&feed->stream);
        event_stream_reset(&feed->parser);
    }
    feed->is_open = false;
    feed->is_heard = false;
}

/* Opens a stream to the next endpoint. The first stream goes to a random one, so that the streams of a fleet spread
 * over the nodes. */
static void stream_open(struct sync *sync)
{
    struct feed *feed = &sync->feed;
    size_t count = sync->client->n_endpoints;
    feed->endpoint = feed->opened_ms == 0 ? random_below(count) : (feed->endpoint + 1) % count;
    (void)snprintf(feed->header, sizeof feed->header, "Last-Event-ID: %s",
                   feed->last_id[0] != 0 ? feed->last_id : "none");
    feed->headers[0] = feed->header;
    feed->parser = (struct event_stream){.take = take_event, .context = sync};
    feed->stream =
        (struct exchange){.method = "GET",
                          .path = json_object_size(sync->declarations.legacy) > 0
                                      ? "/events?types=missed,failed,triggered,leader,timetable&background=true"
                                      : "/events?types=missed,failed,triggered,leader&background=true",
                          .headers = feed->headers,
                          .take = take_bytes,
                          .context = sync,
                          .connect_ms = CONNECT_MS,
                          .needs_new_connection = feed->failures > 0};
    feed->is_open = true;
    feed->opened_ms = clock_boot_ms();
    feed->open_ms = SYNC_NEVER;
    /* If this fails, the stream counts as ended, and stream_tend schedules the next one. */
    (void)exchange_begin(sync->client, feed->endpoint, &feed->stream);
}

/* Returns the delay before the next stream, after the current one has ended. */
static uint64_t stream_backoff_ms(struct sync *sync)
{
    struct feed *feed = &sync->feed;
    json_t *problem = response_take_json(&feed->stream);
    const struct pace_stream last = {.rounds = feed->failures / (unsigned)sync->client->n_endpoints,
                                     .is_refused = result_has_string(problem, "code", "overloaded"),
                                     .has_heartbeats = sync->news.state == HEARTBEAT_ACCEPTED};
    json_decref(problem);
    return feed->stream.retry_after_ms + pace_stream_ms(&last, random_below(UINT32_MAX));
}

static void stream_tend(struct sync *sync)
{
    struct feed *feed = &sync->feed;
    if (clock_boot_ms() >= feed->open_ms) {
        stream_close(sync);
        stream_open(sync);
    }
    if (!feed->is_open || exchange_poll(sync->client, &feed->stream)) {
        return;
    }
    feed->failures = clock_boot_ms() - feed->opened_ms > LASTING_MS ? 0 : feed->failures;
    feed->open_ms = clock_boot_ms() + stream_backoff_ms(sync);
    feed->failures++;
    uint64_t poll_ms = in_about_ms(POLL_MS);
    feed->poll_ms = poll_ms < feed->poll_ms ? poll_ms : feed->poll_ms;
    stream_close(sync);
}

/* ---- triggers ---- */

static void take_triggers(void *context, struct sync *sync, const json_t *timetable)
{
    (void)context;
    const char *schedule = json_string_value(json_object_get(timetable, "schedule_id"));
    const json_t *triggers = is_ours(sync, schedule) ? json_object_get(timetable, "triggers") : nullptr;
    for (size_t i = 0; i < json_array_size(triggers); i++) {
        struct sync_notice notice;
        if (sync_notice_parse(SYNC_TRIGGERED, schedule, json_array_get(triggers, i), &notice)) {
            sync_notify(sync, &notice);
        }
    }
}

/* ---- entry points ---- */

void feed_reset(struct sync *sync)
{
    stream_close(sync);
    sync->feed.failures = 0;
    sync->feed.open_ms = 0;
    sync->feed.list_ms = 0;
}

static uint64_t list_due_ms(const struct sync *sync)
{
    bool polls = sync->news.state != HEARTBEAT_ACCEPTED || sync->news.has_more_triggers || sync->news.is_over_limit ||
                 !sync->listing.is_complete;
    return MIN(sync->feed.list_ms, polls ? sync->feed.poll_ms : SYNC_NEVER);
}

uint64_t feed_work(struct sync *sync)
{
    struct feed *feed = &sync->feed;
    const struct declarations *declarations = &sync->declarations;
    /* The feed is off while the agent has no jobs, and while the service refuses all declarations. The retries in
     * declarations.c detect when the service accepts them again. */
    if (declarations->count == 0 || declarations->is_blocked) {
        feed_reset(sync);
        return SYNC_NEVER;
    }
    if (declarations->failures == 0 && clock_boot_ms() >= list_due_ms(sync)) {
        /* Reset before the request, because an event that arrives during it may make another listing due. */
        feed->list_ms = SYNC_NEVER;
        feed->poll_ms = in_about_ms(feed->is_heard ? POLL_STREAMING_MS : POLL_MS);
        struct baton_result result;
        if (sync_list_timetables(sync, "triggered=true", take_triggers, nullptr, &result) == BATON_UNAVAILABLE &&
            feed->list_ms == SYNC_NEVER) {
            feed->list_ms = feed->poll_ms = result.remaining_ms + in_about_ms(POLL_RETRY_MS);
        }
    }
    stream_tend(sync);
    return declarations->failures > 0 ? feed->open_ms : MIN(feed->open_ms, list_due_ms(sync));
}
