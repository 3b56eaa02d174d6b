/* The thread that sends the agent's heartbeats, which tell the service that the agent is alive and which jobs it has
 * (its *report*).
 *
 * The first heartbeat of a configuration has the full form, with the list of jobs. Later ones have the short form,
 * which only names the revision that the service returned for that report. If the service has lost that revision, it
 * responds with `unknown_revision`, and the full form is sent again at once. While the service refuses the full form,
 * each attempt is followed by a fallback: a heartbeat without jobs. */
#include "agent/sync/heartbeat.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <unistd.h>

#include "agent/sync/pace.h"
#include "base/clock.h"
#include "lib/call.h"
#include "lib/client.h"
#include "lib/random.h"
#include "lib/result.h"

enum {
    TIMEOUT_MS = 6000,     /* for one heartbeat, over all nodes (see lib/attempts.h) */
    STOP_MS = 3000,        /* the time limit for reporting the stop; longer than an election */
    STOP_UNKNOWN_MS = 500, /* the same limit if the service is not known to accept this agent's heartbeats */
    FAILURES_LASTING = 16, /* after so many failures in a row, about a minute, an outage is reported */
    NAMESAKE_LOSSES = 3,
    NAMESAKE_QUIET_MS = 60000,
    HOME_MS = 600000,
    CLOCK_TOLERANCE_MS = 2000, /* the same tolerance as between the nodes' clocks */
    CLOCK_EARLY_MS = 60000,    /* the service lets a firing start this much before its planned time */
};

/* An agent's host and name, which are in `body`, and the client for the service that it reports to. */
struct identity {
    struct baton *client; /* NULL: this identity is unset */
    json_t *body;
    bool is_known;              /* the service has accepted a heartbeat of this identity */
    char fallback_revision[32]; /* the fallback's revision while the service refuses `body`; else "" */
};

/* Times are milliseconds on CLOCK_BOOTTIME. */
struct heartbeat {
    pthread_t thread;
    int wake;                     /* an eventfd with which the other threads wake the heartbeat thread */
    int news_fd;                  /* an eventfd that is signalled when `published` is updated */
    atomic_uint_least64_t end_ms; /* the deadline for the thread to end; 0 until heartbeat_close */

    pthread_mutex_t mutex; /* guards the next three members */
    struct identity next;
    json_t *amendments;
    struct heartbeat_news published;

    /* Only the heartbeat thread uses the remaining members. */
    struct identity current;
    struct identity former; /* an earlier identity that must still be reported as stopped */
    struct heartbeat_news news;
    char revision[32];  /* the service's revision of this agent's report; "": none */
    bool is_changed;    /* the body differs from that revision, so the full form is due */
    char reported[512]; /* the refusal that the fallback has reported under that revision; "": none */
    bool recalls;
    bool has_epoch;
    uint64_t epoch;
    unsigned failures;
    unsigned losses; /* how often the service has lost the revision, less than NAMESAKE_QUIET_MS apart */
    uint64_t lost_ms;
    uint64_t due_ms;
    size_t home; /* the endpoint that this agent prefers */
    uint64_t home_ms;
};

static void identity_close(struct identity *identity)
{
    baton_close(identity->client);
    json_decref(identity->body);
    *identity = (struct identity){0};
}

static bool has_same_name(const struct identity *a, const struct identity *b)
{
    return result_has_string(a->body, "host", result_string(b->body, "host")) &&
           result_has_string(a->body, "agent", result_string(b->body, "agent"));
}

static bool shares_endpoint(const struct baton *a, const struct baton *b)
{
    for (size_t i = 0; i < a->n_endpoints * b->n_endpoints; i++) {
        if (strcmp(a->endpoints[i / b->n_endpoints].url, b->endpoints[i % b->n_endpoints].url) == 0) {
            return true;
        }
    }
    return false;
}

/* ---- requests ---- */

static bool is_past_end(void *context)
{
    struct heartbeat *heartbeat = context;
    eventfd_t count;
    (void)eventfd_read(heartbeat->wake, &count);
    uint64_t end_ms = atomic_load(&heartbeat->end_ms);
    return end_ms != 0 && clock_boot_ms() >= end_ms;
}

enum baton_status heartbeat_post(struct baton *client, struct baton_call call, json_t **response,
                                 struct baton_result *result)
{
    call.method = "POST";
    call.path = "/heartbeats";
    call.may_repeat = true;
    return baton_call(client, &call, response, result);
}

/* Returns a new body with only `host`, `agent`, and `key` set to `text`. */
static json_t *body_brief(const struct identity *identity, const char *key, const char *text)
{
    return json_pack("{s:s, s:s, s:s}", "host", result_string(identity->body, "host"), "agent",
                     result_string(identity->body, "agent"), key, text);
}

/* Reports `identity` as stopped, if the service has ever accepted it. Returns false if the report did not get through
 * because of an outage or a lack of memory. */
static bool send_stop(struct identity *identity, uint64_t timeout_ms)
{
    json_t *body = identity->fallback_revision[0] != 0 ? body_brief(identity, "revision", identity->fallback_revision)
                                                       : json_incref(identity->body);
    struct baton_call call = {.body = body, .timeout_ms = timeout_ms};
    struct baton_result result;
    json_t *response = nullptr;
    bool is_sent =
        !identity->is_known || (json_object_set_new(body, "stopping", json_true()) == 0 &&
                                heartbeat_post(identity->client, call, &response, &result) != BATON_UNAVAILABLE);
    json_decref(response);
    json_decref(body);
    return is_sent;
}

/* Sends `body` as a heartbeat, and takes ownership of it. Returns the response on success, and otherwise NULL. The
 * request makes only one pass over the endpoints, because during an outage each attempt costs a node a new
 * connection. */
static json_t *send_body(struct heartbeat *heartbeat, json_t *body, struct baton_result *result)
{
    struct baton_call call = {.body = body, .timeout_ms = TIMEOUT_MS, .is_one_round = true};
    json_t *response = nullptr;
    if (heartbeat_post(heartbeat->current.client, call, &response, result) != BATON_OK) {
        json_decref(response);
        response = nullptr;
    }
    json_decref(body);
    return response;
}

static json_t *send_short(struct heartbeat *heartbeat, struct baton_result *result)
{
    return send_body(heartbeat, body_brief(&heartbeat->current, "revision", heartbeat->revision), result);
}

/* Whether the heartbeat's content was refused: by a limit or a quota of the service, or by a proxy. */
static bool is_report_refused(const struct baton_result *result)
{
    int status = result->http_status;
    return status == 400 || status == 403 || status == 413 || status == 507;
}

/* Sends a heartbeat without jobs, after the full form was refused with the text `refusal`. The first one reports that
 * text. Later ones use the short form while the text stays the same. The service keeps any earlier list of jobs.
 * Returns the response, or NULL. */
static json_t *send_fallback(struct heartbeat *heartbeat, const char *refusal)
{
    char text[sizeof heartbeat->reported];
    struct baton_result result = {0};
    (void)snprintf(text, sizeof text, "%.480s", refusal);
    result_make_utf8(text);
    bool is_reported = heartbeat->revision[0] != 0 && strcmp(text, heartbeat->reported) == 0;
    json_t *response = is_reported ? send_short(heartbeat, &result) : nullptr;
    if (response == nullptr) {
        json_t *body = body_brief(&heartbeat->current, "rejected", text);
        (void)json_object_set_new(body, "rejected_kind", json_string("over_limit"));
        response = send_body(heartbeat, body, &result);
        result_clean(heartbeat->reported, sizeof heartbeat->reported, response != nullptr ? text : "");
    }
    return response == nullptr && !is_reported && heartbeat->revision[0] != 0 ? send_short(heartbeat, &result)
                                                                              : response;
}

/* Sends the full form, and the fallback if that is refused. Returns the response of whichever was accepted, or NULL.
 * `result` always describes the full form's request. */
static json_t *send_full(struct heartbeat *heartbeat, struct baton_result *result)
{
    json_t *response = send_body(heartbeat, json_incref(heartbeat->current.body), result);
    if (response != nullptr) {
        heartbeat->is_changed = false;
        heartbeat->reported[0] = heartbeat->current.fallback_revision[0] = 0;
    } else if (is_report_refused(result) && (response = send_fallback(heartbeat, result->text)) != nullptr) {
        heartbeat->is_changed = true;
        result_clean(heartbeat->current.fallback_revision, sizeof heartbeat->current.fallback_revision,
                     result_string(response, "revision"));
    }
    return response;
}

/* ---- responses ---- */

/* Handles `unknown_revision`, which means that the service has lost this agent's report. After `baton host rm` or a
 * restore, that happens once, and clearing `has_epoch` makes the agent declare its timetables again. But a second agent
 * with the same name and other jobs replaces the report again and again. Declaring everything each time would flood the
 * Raft log, so the agent stops declaring again after NAMESAKE_LOSSES losses. */
static void handle_loss(struct heartbeat *heartbeat)
{
    heartbeat->losses++;
    heartbeat->lost_ms = clock_boot_ms();
    heartbeat->revision[0] = 0;
    heartbeat->has_epoch = heartbeat->has_epoch && heartbeat->losses >= NAMESAKE_LOSSES;
}

int64_t heartbeat_clock_error_ms(int64_t early_ms)
{
    return llabs(early_ms) > CLOCK_TOLERANCE_MS ? (llabs(early_ms) + 500) / 1000 * 1000 : 0;
}

/* Compares this host's clock with the cluster's time in `response`. Updates `news.booted_ms`, and removes
 * `clock_error_ms` from the body once the clocks agree. Changes nothing if the response was too slow to give the time
 * reliably, or if it has no time because the nodes have not agreed on one. */
static void compare_clocks(struct heartbeat *heartbeat, const json_t *response, uint64_t began_ms)
{
    const struct moment now = clock_now();
    int64_t cluster_ms = json_integer_value(json_object_get(response, "cluster_time_ms"));
    if (cluster_ms <= 0 || now.boot_ms - began_ms > CLOCK_TOLERANCE_MS) {
        return;
    }
    int64_t early_ms = now.wall_ms - cluster_ms;
    int64_t booted_ms = cluster_ms - (int64_t)now.boot_ms;
    if (early_ms < CLOCK_EARLY_MS - CLOCK_TOLERANCE_MS) {
        heartbeat->news.booted_ms = 0;
    } else if (early_ms > CLOCK_EARLY_MS && heartbeat_clock_error_ms(booted_ms - heartbeat->news.booted_ms) != 0) {
        heartbeat->news.booted_ms = booted_ms;
    }
    if (heartbeat_clock_error_ms(early_ms) == 0 && json_object_del(heartbeat->current.body, "clock_error_ms") == 0) {
        heartbeat->is_changed = true;
    }
}

static void handle_success(struct heartbeat *heartbeat, json_t *response, const struct baton_result *result)
{
    struct heartbeat_news *news = &heartbeat->news;
    uint64_t epoch;
    (void)result_number(response, "declare_epoch", &epoch);
    bool was_over_limit = news->is_over_limit;
    news->is_over_limit = result->status != BATON_OK;
    result_clean(news->text, sizeof news->text, news->is_over_limit ? result->text : "");
    if (!heartbeat->has_epoch || epoch != heartbeat->epoch || (was_over_limit && !news->is_over_limit)) {
        news->declare_round++;
    }
    heartbeat->has_epoch = heartbeat->current.is_known = true;
    heartbeat->epoch = epoch;
    result_clean(heartbeat->revision, sizeof heartbeat->revision, result_string(response, "revision"));
    news->state = HEARTBEAT_ACCEPTED;
    news->has_response = true;
    news->is_drained = json_is_true(json_object_get(response, "drained"));
    news->has_more_triggers = json_is_true(json_object_get(response, "more_triggers"));
    news->triggers = json_deep_copy(json_object_get(response, "triggers"));
}

static bool is_outage(const struct baton_result *result)
{
    int status = result->http_status;
    return status == 429 || (result->status == BATON_UNAVAILABLE && status != 404 && status != 405 && status != 507);
}

static void handle_failure(struct heartbeat *heartbeat, const struct baton_result *result)
{
    struct heartbeat_news *news = &heartbeat->news;
    news->has_response = !is_outage(result);
    if (is_outage(result) && heartbeat->failures < FAILURES_LASTING) {
        return;
    }
    news->state = HEARTBEAT_FAILING;
    result_clean(news->text, sizeof news->text, result->text);
}

static void publish(struct heartbeat *heartbeat)
{
    (void)pthread_mutex_lock(&heartbeat->mutex);
    json_t *unread = heartbeat->published.former_jobs;
    json_decref(heartbeat->published.triggers);
    heartbeat->published = heartbeat->news;
    heartbeat->published.former_jobs = unread != nullptr ? unread : heartbeat->news.former_jobs;
    heartbeat->published.is_pending = heartbeat->next.client != nullptr;
    heartbeat->published.has_namesake = heartbeat->losses >= NAMESAKE_LOSSES;
    heartbeat->news.triggers = heartbeat->news.former_jobs = nullptr;
    (void)pthread_mutex_unlock(&heartbeat->mutex);
    (void)eventfd_write(heartbeat->news_fd, 1);
}

/* ---- the heartbeat thread ---- */

/* Switches back to this agent's preferred node, about every HOME_MS. So a fleet of agents spreads over the nodes again
 * after a failover. */
static void go_home(struct heartbeat *heartbeat)
{
    if (clock_boot_ms() >= heartbeat->home_ms) {
        heartbeat->current.client->current = heartbeat->home;
        heartbeat->home_ms = clock_boot_ms() + pace_about_ms(HOME_MS, random_below(UINT32_MAX));
    }
}

/* Whether the agent `name` is the only agent of `host` that is not up. Only then is it safe to withdraw the host's jobs
 * that this agent doesn't have. The service lists the jobs of the whole host, not per agent, and it ignores a
 * withdrawal only if another agent that has the job is up. */
static bool is_only_absent_agent(const json_t *host, const char *name)
{
    const json_t *agents = json_object_get(host, "agents");
    bool is_absent = false;
    for (size_t i = 0; i < json_array_size(agents); i++) {
        const json_t *agent = json_array_get(agents, i);
        if (!result_has_string(agent, "state", "up")) {
            if (!result_has_string(agent, "name", name)) {
                return false;
            }
            is_absent = true;
        }
    }
    return is_absent;
}

/* Reads the host's jobs from the service into `news.former_jobs`. Returns false if the read must be tried again.
 * `result` then holds an outage or a credentials error, which the caller treats as the heartbeat's own failure. */
static bool recall(struct heartbeat *heartbeat, struct baton_result *result)
{
    const json_t *body = heartbeat->current.body;
    char path[sizeof "/hosts/" + (size_t)3 * BATON_NAME_MAX];
    char *holder = baton_call_escape(result_string(body, "host"));
    (void)snprintf(path, sizeof path, "/hosts/%s", holder != nullptr ? holder : "");
    free(holder);
    struct baton_call call = {
        .method = "GET", .path = path, .may_repeat = true, .timeout_ms = TIMEOUT_MS, .is_one_round = true};
    json_t *host = nullptr;
    if (baton_call(heartbeat->current.client, &call, &host, result) == BATON_OK) {
        heartbeat->news.owns_former_jobs = is_only_absent_agent(host, result_string(body, "agent"));
        heartbeat->news.former_jobs = json_deep_copy(json_object_get(host, "jobs"));
    }
    json_decref(host);
    heartbeat->recalls = is_outage(result) || result->status == BATON_INVALID || result->http_status == 401;
    return !heartbeat->recalls;
}

static void beat(struct heartbeat *heartbeat)
{
    uint64_t began_ms = clock_boot_ms();
    bool is_full = heartbeat->is_changed || heartbeat->revision[0] == 0;
    bool was_accepted = heartbeat->has_epoch && heartbeat->failures == 0;
    struct baton_result result;
    heartbeat->losses = began_ms - heartbeat->lost_ms < NAMESAKE_QUIET_MS ? heartbeat->losses : 0;
    go_home(heartbeat);
    json_t *response = nullptr;
    if (!heartbeat->recalls || recall(heartbeat, &result)) {
        response = is_full ? send_full(heartbeat, &result) : send_short(heartbeat, &result);
    }
    if (!is_full && strcmp(result.code, "unknown_revision") == 0) {
        handle_loss(heartbeat);
        (void)json_object_set_new(heartbeat->current.body, "displaced", json_true());
        response = send_full(heartbeat, &result);
        (void)json_object_del(heartbeat->current.body, "displaced");
    }
    heartbeat->failures = is_outage(&result) ? heartbeat->failures + 1 : 0;
    if (response != nullptr) {
        handle_success(heartbeat, response, &result);
        compare_clocks(heartbeat, response, began_ms);
    } else {
        handle_failure(heartbeat, &result);
    }
    const struct pace_heartbeat last = {.failures = heartbeat->failures,
                                        .retry_after_ms = result.remaining_ms,
                                        .is_in_step = response != nullptr && !was_accepted};
    heartbeat->due_ms =
        (last.failures > 0 ? clock_boot_ms() : began_ms) + pace_heartbeat_ms(&last, random_below(UINT32_MAX));
    json_decref(response);
    publish(heartbeat);
}

/* Switches to the identity of a new configuration. If it has other names or no endpoint in common with the old one, the
 * old identity is first reported as stopped: while it counts as up, it keeps the declarations of its jobs alive.
 *
 * If an outage prevents that report, it is tried once more after the first accepted heartbeat. That retry is dropped if
 * both identities have the same names: different endpoints may lead to the same cluster, where the retry would mark the
 * new identity as stopped. */
static void replace_identity(struct heartbeat *heartbeat, struct identity next)
{
    struct identity *current = &heartbeat->current;
    if (current->client != nullptr && has_same_name(current, &next) && shares_endpoint(current->client, next.client)) {
        next.is_known = current->is_known;
        (void)json_object_set(next.body, "clock_error_ms", json_object_get(current->body, "clock_error_ms"));
        memcpy(next.fallback_revision, current->fallback_revision, sizeof next.fallback_revision);
    } else {
        heartbeat->revision[0] = 0;
        heartbeat->losses = 0;
        if (!send_stop(current, STOP_MS)) {
            identity_close(&heartbeat->former);
            heartbeat->former = *current;
            *current = (struct identity){0};
        }
    }
    if (has_same_name(&heartbeat->former, &next)) {
        identity_close(&heartbeat->former);
    }
    identity_close(current);
    *current = next;
    current->client->ignores_leader = true;
    baton_call_cancel_when(current->client, heartbeat->wake, is_past_end, heartbeat);
    heartbeat->home = random_below(current->client->n_endpoints);
    heartbeat->home_ms = heartbeat->due_ms = 0;
    heartbeat->is_changed = true;
    heartbeat->has_epoch = false;
}

static void adopt_changes(struct heartbeat *heartbeat)
{
    (void)pthread_mutex_lock(&heartbeat->mutex);
    struct identity next = heartbeat->next;
    json_t *amendments = heartbeat->amendments;
    heartbeat->next = (struct identity){0};
    heartbeat->amendments = nullptr;
    (void)pthread_mutex_unlock(&heartbeat->mutex);
    if (next.client != nullptr) {
        replace_identity(heartbeat, next);
    }
    json_t *body = heartbeat->current.body;
    for (void *at = json_object_iter(amendments); at != nullptr; at = json_object_iter_next(amendments, at)) {
        const char *key = json_object_iter_key(at);
        json_t *value = json_object_iter_value(at);
        if (!json_equal(value, json_object_get(body, key)) && json_object_set(body, key, value) == 0) {
            heartbeat->is_changed = true;
            heartbeat->due_ms = 0;
        }
    }
    json_decref(amendments);
}

/* The thread's main loop. On closing, a heartbeat in progress may finish before the stop is reported. If it were
 * cancelled, the two requests could reach the service in the wrong order. */
static void *heartbeat_run(void *context)
{
    struct heartbeat *heartbeat = context;
    while (atomic_load(&heartbeat->end_ms) == 0) {
        uint64_t now_ms = clock_boot_ms();
        eventfd_t count;
        if (now_ms >= heartbeat->due_ms) {
            beat(heartbeat);
        } else if (heartbeat->former.client != nullptr && heartbeat->has_epoch) {
            (void)send_stop(&heartbeat->former, STOP_MS);
            identity_close(&heartbeat->former);
        } else {
            (void)poll(&(struct pollfd){.fd = heartbeat->wake, .events = POLLIN}, 1,
                       (int)MIN(heartbeat->due_ms - now_ms, PACE_HEARTBEAT_MS));
            (void)eventfd_read(heartbeat->wake, &count);
        }
        adopt_changes(heartbeat);
    }
    if (!is_past_end(heartbeat) && send_stop(&heartbeat->current, STOP_MS)) {
        (void)send_stop(&heartbeat->former, STOP_MS);
    }
    return nullptr;
}

/* ---- functions for the other threads ---- */

static void heartbeat_free(struct heartbeat *heartbeat)
{
    identity_close(&heartbeat->next);
    identity_close(&heartbeat->current);
    identity_close(&heartbeat->former);
    json_decref(heartbeat->amendments);
    json_decref(heartbeat->published.triggers);
    json_decref(heartbeat->published.former_jobs);
    (void)close(heartbeat->wake);
    (void)close(heartbeat->news_fd);
    free(heartbeat);
}

struct heartbeat *heartbeat_open(bool recalls)
{
    struct heartbeat *heartbeat = malloc(sizeof *heartbeat);
    if (heartbeat == nullptr) {
        return nullptr;
    }
    *heartbeat = (struct heartbeat){.wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK),
                                    .news_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK),
                                    .mutex = PTHREAD_MUTEX_INITIALIZER,
                                    .recalls = recalls,
                                    .due_ms = UINT64_MAX};
    bool is_ready = heartbeat->wake >= 0 && heartbeat->news_fd >= 0;
    int error = is_ready ? pthread_create(&heartbeat->thread, nullptr, heartbeat_run, heartbeat) : errno;
    if (error == 0) {
        return heartbeat;
    }
    heartbeat_free(heartbeat);
    errno = error;
    return nullptr;
}

void heartbeat_close(struct heartbeat *heartbeat)
{
    if (heartbeat == nullptr) {
        return;
    }
    (void)pthread_mutex_lock(&heartbeat->mutex);
    bool may_be_known = heartbeat->published.state == HEARTBEAT_ACCEPTED || heartbeat->published.is_pending;
    (void)pthread_mutex_unlock(&heartbeat->mutex);
    atomic_store(&heartbeat->end_ms, clock_boot_ms() + (may_be_known ? STOP_MS : STOP_UNKNOWN_MS));
    (void)eventfd_write(heartbeat->wake, 1);
    (void)pthread_join(heartbeat->thread, nullptr);
    heartbeat_free(heartbeat);
}

void heartbeat_configure(struct heartbeat *heartbeat, struct baton *client, json_t *body)
{
    (void)pthread_mutex_lock(&heartbeat->mutex);
    identity_close(&heartbeat->next);
    json_decref(heartbeat->amendments);
    heartbeat->next = (struct identity){.client = client, .body = body};
    heartbeat->amendments = nullptr;
    heartbeat->published.is_pending = true;
    (void)pthread_mutex_unlock(&heartbeat->mutex);
    (void)eventfd_write(heartbeat->wake, 1);
}

void heartbeat_amend(struct heartbeat *heartbeat, json_t *fields)
{
    (void)pthread_mutex_lock(&heartbeat->mutex);
    heartbeat->amendments = heartbeat->amendments != nullptr ? heartbeat->amendments : json_object();
    (void)json_object_update_new(heartbeat->amendments, fields);
    (void)pthread_mutex_unlock(&heartbeat->mutex);
    (void)eventfd_write(heartbeat->wake, 1);
}

int heartbeat_fd(const struct heartbeat *heartbeat)
{
    return heartbeat->news_fd;
}

struct heartbeat_news heartbeat_read(struct heartbeat *heartbeat)
{
    eventfd_t count;
    (void)eventfd_read(heartbeat->news_fd, &count);
    (void)pthread_mutex_lock(&heartbeat->mutex);
    struct heartbeat_news news = heartbeat->published;
    heartbeat->published.triggers = heartbeat->published.former_jobs = nullptr;
    (void)pthread_mutex_unlock(&heartbeat->mutex);
    return news;
}
