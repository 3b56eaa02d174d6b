/* Notices that a held lock was revoked or has ended. Follows the lock's stream of server-sent events while one is
 * available, and polls the lock otherwise. A proxy may buffer a stream, so polling stops only once the stream is
 * trusted (see PROBATION_MS). */
#include "lib/revocation_watch.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "lib/call.h"
#include "lib/deadline.h"
#include "lib/random.h"
#include "lib/result.h"

#define NEVER UINT64_MAX

enum {
    FIRST_MS = 200, /* the minimum delay before the first stream, so that very short jobs need none */
    /* The polling interval, and the timeout of a poll. It is normally short enough to report a revocation within a
     * second, including the renewal that verifies it and a node that doesn't respond. */
    LOOK_MS = 500,
    /* The polling interval for a stream that has begun but is not trusted yet. The stream is trusted once it delivers
     * again at least this long after its first bytes. */
    PROBATION_MS = 1000,
    /* The first backoff before a stream is reopened; it doubles with each round over the endpoints. */
    RETRY_FIRST_MS = 1000,
    RETRY_MOST_MS = 64000,
    LASTING_MS = 30000,       /* a stream that lasted this long resets the backoff */
    WITHOUT_LEADER_MS = 5000, /* how long to stay with a node that has no leader; an election takes less */
};

static uint64_t in_ms(uint64_t ms)
{
    return deadline_now_ns() + ms * NS_PER_MS;
}

void revocation_watch_begin(struct revocation_watch *watch, struct baton *client, const char *schedule, uint64_t token)
{
    *watch = (struct revocation_watch){.client = client, .schedule = schedule, .token = token};
    (void)snprintf(watch->path, sizeof watch->path, "/events?schedule=%s", schedule);
    watch->open_ns = in_ms(FIRST_MS + random_below(FIRST_MS));
    watch->look_ns = in_ms(LOOK_MS);
    watch->at = random_below(client->n_endpoints);
}

/* ---- the event stream ---- */

/* When to poll next, after a poll that succeeded. */
static uint64_t next_look_ns(const struct revocation_watch *watch)
{
    if (!watch->is_open || !watch->is_heard || !watch->has_leader) {
        return in_ms(LOOK_MS);
    }
    if (watch->trusted_until_ns == 0) {
        return in_ms(PROBATION_MS);
    }
    return watch->trusted_until_ns > deadline_now_ns() ? NEVER : in_ms(LOOK_MS);
}

/* Returns when the next poll is due. A trusted stream replaces polling only until its next keep-alive comment is
 * overdue. */
static uint64_t look_due_ns(const struct revocation_watch *watch)
{
    return watch->look_ns != NEVER ? watch->look_ns : watch->trusted_until_ns;
}

static bool take_event(void *context, const char *kind, const char *id, const char *text)
{
    (void)id;
    struct revocation_watch *watch = context;
    bool is_end = strcmp(kind, "revoked") == 0 || strcmp(kind, "expired") == 0 || strcmp(kind, "released") == 0;
    bool is_leader = strcmp(kind, "leader") == 0;
    json_t *data = is_end || is_leader ? json_loads(text, JSON_REJECT_DUPLICATES, NULL) : NULL;
    uint64_t token = 0;
    if (is_end && result_number(data, "token", &token) && token == watch->token) {
        watch->is_alarmed = true;
    }
    if (is_leader) {
        watch->has_leader = json_is_string(json_object_get(data, "leader"));
        watch->look_ns = in_ms(LOOK_MS); /* polling resumes without a leader, and happens once more when there is one */
        watch->open_ns = watch->has_leader ? NEVER : in_ms(WITHOUT_LEADER_MS);
    }
    json_decref(data);
    return true;
}

static bool take(void *context, const char *bytes, size_t len)
{
    struct revocation_watch *watch = context;
    if (!watch->is_heard) {
        watch->is_heard = true;
        watch->first_heard_ns = deadline_now_ns();
        watch->has_leader = watch->stream.leader[0] != 0;
        watch->open_ns = watch->has_leader ? NEVER : in_ms(WITHOUT_LEADER_MS);
        watch->look_ns = 0; /* poll at once, since the stream doesn't report earlier events */
    }
    bool goes_on = event_stream_feed(&watch->parser, bytes, len);
    bool is_later = deadline_now_ns() - watch->first_heard_ns >= PROBATION_MS * NS_PER_MS;
    if (is_later && event_stream_is_between_events(&watch->parser)) {
        watch->trusted_until_ns = in_ms(EVENT_STREAM_OVERDUE_MS);
    }
    return goes_on;
}

static void stream_close(struct revocation_watch *watch)
{
    if (watch->is_open) {
        exchange_end(watch->client, &watch->stream);
        exchange_close(&watch->stream);
        event_stream_reset(&watch->parser);
    }
    watch->is_open = false;
    watch->is_heard = false;
    watch->trusted_until_ns = 0;
}

/* Opens a stream at the next endpoint. The first endpoint is random, so that the streams of many clients spread over
 * the nodes. */
static void stream_open(struct revocation_watch *watch)
{
    watch->at = (watch->at + 1) % watch->client->n_endpoints;
    watch->parser = (struct event_stream){.take = take_event, .context = watch};
    watch->stream = (struct exchange){.method = "GET",
                                      .path = watch->path,
                                      .take = take,
                                      .context = watch,
                                      .connect_ms = RETRY_FIRST_MS,
                                      .needs_new_connection = watch->failures > 0};
    watch->stream.may_defer = watch->failures + 1 < watch->client->n_endpoints;
    watch->is_open = true;
    watch->opened_ns = deadline_now_ns();
    watch->open_ns = NEVER;
    /* If this fails, the exchange counts as ended, and stream_tend handles that. */
    (void)exchange_begin(watch->client, watch->at, &watch->stream);
}

static void stream_tend(struct revocation_watch *watch)
{
    if (watch->is_open && !exchange_poll(watch->client, &watch->stream)) {
        /* Try each endpoint once without a delay, and then back off. Only a stream that has lasted resets the backoff,
         * because a proxy may end every stream as soon as it has begun. */
        bool has_lasted = deadline_now_ns() - watch->opened_ns > LASTING_MS * NS_PER_MS;
        watch->failures = has_lasted ? 0 : watch->failures;
        size_t rounds = watch->failures++ / watch->client->n_endpoints;
        uint64_t backoff_ms = rounds == 0 ? 1 : rounds < 7 ? RETRY_FIRST_MS << (rounds - 1) : RETRY_MOST_MS;
        stream_close(watch);
        watch->open_ns = in_ms(watch->stream.retry_after_ms + backoff_ms / 2 + random_below(backoff_ms));
        watch->look_ns = 0;
    }
    if (deadline_now_ns() >= watch->open_ns) {
        stream_close(watch);
        stream_open(watch);
    }
}

/* ---- polling ---- */

static enum revocation_watch_sight find(const struct revocation_watch *watch, const json_t *answer)
{
    const json_t *holder = result_find_holder(answer, watch->token);
    if (holder != NULL) {
        return json_is_true(json_object_get(holder, "revoking")) ? REVOCATION_WATCH_REVOKED : REVOCATION_WATCH_KEPT;
    }
    return json_is_array(json_object_get(answer, "holders")) ? REVOCATION_WATCH_GONE : REVOCATION_WATCH_UNKNOWN;
}

enum revocation_watch_sight revocation_watch_look(struct revocation_watch *watch, uint64_t timeout_ms)
{
    char path[sizeof "/locks/" + BATON_NAME_MAX];
    (void)snprintf(path, sizeof path, "/locks/%s", watch->schedule);
    struct baton_call call = {
        .method = "GET", .path = path, .may_repeat = true, .timeout_ms = MIN(timeout_ms, LOOK_MS)};
    json_t *answer = NULL;
    struct baton_result result;
    enum baton_status status = baton_call(watch->client, &call, &answer, &result);
    enum revocation_watch_sight sight = status == BATON_OK ? find(watch, answer) : REVOCATION_WATCH_UNKNOWN;
    json_decref(answer);
    watch->look_ns = sight != REVOCATION_WATCH_UNKNOWN ? next_look_ns(watch) : in_ms(MAX(LOOK_MS, result.remaining_ms));
    return sight;
}

void revocation_watch_work(struct revocation_watch *watch, uint64_t timeout_ms)
{
    stream_tend(watch);
    if (deadline_now_ns() >= look_due_ns(watch)) {
        enum revocation_watch_sight sight = revocation_watch_look(watch, timeout_ms);
        watch->is_alarmed = watch->is_alarmed || sight == REVOCATION_WATCH_REVOKED || sight == REVOCATION_WATCH_GONE;
    }
}

uint64_t revocation_watch_due_ns(const struct revocation_watch *watch)
{
    if (watch->is_alarmed || (watch->is_open && watch->stream.end != EXCHANGE_RUNS)) {
        return 0;
    }
    uint64_t due_ns = MIN(watch->open_ns, look_due_ns(watch));
    return watch->is_open ? MIN(due_ns, exchange_due_ns(&watch->stream)) : due_ns;
}

void revocation_watch_end(struct revocation_watch *watch)
{
    stream_close(watch);
}
