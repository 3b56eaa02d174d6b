/* A stream of events as long as there is one to be had, and questions while there is none. */
#include "lib/revocation_watch.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "lib/call.h"
#include "lib/deadline.h"
#include "lib/random.h"
#include "lib/result.h"

#define NEVER UINT64_MAX

enum {
    FIRST_MS = 200,        /* a job that is over by then has cost no stream */
    LOOK_MS = 500,         /* with the renewal that follows, and a node that doesn't answer, still within a second */
    RETRY_FIRST_MS = 1000, /* doubled each time */
    RETRY_MOST_MS = 64000,
    LASTING_MS = 30000,       /* a stream that lived so long was a good one */
    WITHOUT_LEADER_MS = 5000, /* an election takes less */
};

static uint64_t in_ms(uint64_t ms)
{
    return deadline_now_ns() + ms * NS_PER_MS;
}

void sentry_begin(struct sentry *sentry, struct baton *client, const char *schedule, uint64_t token)
{
    *sentry = (struct sentry){.client = client, .schedule = schedule, .token = token};
    (void)snprintf(sentry->path, sizeof sentry->path, "/events?schedule=%s", schedule);
    sentry->open_ns = in_ms(FIRST_MS + random_below(FIRST_MS));
    sentry->look_ns = in_ms(LOOK_MS);
    sentry->at = random_below(client->n_endpoints);
}

/* ---- the stream ---- */

static bool is_reliable(const struct sentry *sentry)
{
    return sentry->is_open && sentry->is_heard && sentry->has_leader;
}

static bool take_event(void *context, const char *kind, const char *id, const char *text)
{
    (void)id;
    struct sentry *sentry = context;
    bool is_end = strcmp(kind, "revoked") == 0 || strcmp(kind, "expired") == 0 || strcmp(kind, "released") == 0;
    bool is_leader = strcmp(kind, "leader") == 0;
    json_t *data = is_end || is_leader ? json_loads(text, JSON_REJECT_DUPLICATES, NULL) : NULL;
    uint64_t token = 0;
    if (is_end && result_number(data, "token", &token) && token == sentry->token) {
        sentry->is_alarmed = true;
    }
    if (is_leader) {
        sentry->has_leader = json_is_string(json_object_get(data, "leader"));
        sentry->look_ns = in_ms(LOOK_MS); /* once more when there is a leader again */
        sentry->open_ns = sentry->has_leader ? NEVER : in_ms(WITHOUT_LEADER_MS);
    }
    json_decref(data);
    return true;
}

static bool take(void *context, const char *bytes, size_t len)
{
    struct sentry *sentry = context;
    if (!sentry->is_heard) {
        sentry->is_heard = true;
        sentry->has_leader = sentry->stream.leader[0] != 0;
        sentry->open_ns = sentry->has_leader ? NEVER : in_ms(WITHOUT_LEADER_MS);
        sentry->look_ns = 0; /* what happened before the stream began isn't told by it */
    }
    return event_stream_feed(&sentry->parser, bytes, len);
}

static void stream_close(struct sentry *sentry)
{
    if (sentry->is_open) {
        exchange_end(sentry->client, &sentry->stream);
        exchange_close(&sentry->stream);
        event_stream_reset(&sentry->parser);
    }
    sentry->is_open = false;
    sentry->is_heard = false;
}

/* Where the last one wasn't. The first is anywhere, so that the streams of many spread over the nodes. */
static void stream_open(struct sentry *sentry)
{
    sentry->at = (sentry->at + 1) % sentry->client->n_endpoints;
    sentry->parser = (struct event_stream){.take = take_event, .context = sentry};
    sentry->stream = (struct exchange){.method = "GET",
                                       .path = sentry->path,
                                       .take = take,
                                       .context = sentry,
                                       .connect_ms = RETRY_FIRST_MS,
                                       .needs_new_connection = sentry->failures > 0};
    sentry->is_open = true;
    sentry->opened_ns = deadline_now_ns();
    sentry->open_ns = NEVER;
    if (!exchange_begin(sentry->client, sentry->at, &sentry->stream)) {
        sentry->stream.end = CURLE_FAILED_INIT;
    }
}

static void stream_tend(struct sentry *sentry)
{
    if (sentry->is_open && !exchange_poll(sentry->client, &sentry->stream)) {
        /* each endpoint once, then with growing pauses; a proxy may end every stream as soon as it has begun */
        bool has_lasted = deadline_now_ns() - sentry->opened_ns > LASTING_MS * NS_PER_MS;
        sentry->failures = has_lasted ? 0 : sentry->failures;
        size_t rounds = sentry->failures++ / sentry->client->n_endpoints;
        uint64_t pause_ms = rounds == 0 ? 1 : rounds < 7 ? RETRY_FIRST_MS << (rounds - 1) : RETRY_MOST_MS;
        stream_close(sentry);
        sentry->open_ns = in_ms(pause_ms / 2 + random_below(pause_ms));
        sentry->look_ns = 0;
    }
    if (deadline_now_ns() >= sentry->open_ns) {
        stream_close(sentry);
        stream_open(sentry);
    }
}

/* ---- questions ---- */

static enum sentry_sight find(const struct sentry *sentry, const json_t *answer)
{
    size_t i = 0;
    json_t *holder = NULL;
    const json_t *holders = json_object_get(answer, "holders");
    json_array_foreach(holders, i, holder)
    {
        uint64_t token = 0;
        if (result_number(holder, "token", &token) && token == sentry->token) {
            return json_is_true(json_object_get(holder, "revoking")) ? SENTRY_REVOKED : SENTRY_KEPT;
        }
    }
    return json_is_array(holders) ? SENTRY_GONE : SENTRY_UNKNOWN;
}

enum sentry_sight sentry_look(struct sentry *sentry, uint64_t timeout_ms)
{
    char path[sizeof "/locks/" + BATON_NAME_MAX];
    (void)snprintf(path, sizeof path, "/locks/%s", sentry->schedule);
    struct baton_call call = {
        .method = "GET", .path = path, .may_repeat = true, .timeout_ms = timeout_ms < LOOK_MS ? timeout_ms : LOOK_MS};
    json_t *answer = NULL;
    enum baton_status status = baton_call(sentry->client, &call, &answer, NULL);
    enum sentry_sight sight = status == BATON_OK ? find(sentry, answer) : SENTRY_UNKNOWN;
    json_decref(answer);
    sentry->look_ns = is_reliable(sentry) && sight != SENTRY_UNKNOWN ? NEVER : in_ms(LOOK_MS);
    return sight;
}

void sentry_work(struct sentry *sentry, uint64_t timeout_ms)
{
    stream_tend(sentry);
    if (deadline_now_ns() >= sentry->look_ns) {
        enum sentry_sight sight = sentry_look(sentry, timeout_ms);
        sentry->is_alarmed = sentry->is_alarmed || sight == SENTRY_REVOKED || sight == SENTRY_GONE;
    }
}

uint64_t sentry_due_ns(const struct sentry *sentry)
{
    if (sentry->is_alarmed || (sentry->is_open && sentry->stream.end != EXCHANGE_RUNS)) {
        return 0;
    }
    return sentry->open_ns < sentry->look_ns ? sentry->open_ns : sentry->look_ns;
}

void sentry_end(struct sentry *sentry)
{
    stream_close(sentry);
}
