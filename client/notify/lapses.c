/* Collects the deletions of jobs and hosts from GET /events, for the notifier to report (lapses.h). A host is *retired*
 * when it is taken out of its rolling jobs. */
#include "notify/lapses.h"

#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/request_path.h"
#include "lib/call.h"
#include "lib/client.h"
#include "lib/deadline.h"
#include "lib/event_stream.h"
#include "lib/result.h"

enum { RECONNECT_MS = 5000, TOGETHER_MS = 10000 };

struct lapses {
    pthread_t thread;
    int stop_fd;
    atomic_bool is_stopping;
    /* Only the thread uses the fields from here to `leaving`. Each new connection replays the events that the service
     * retains, so events up to `since_ms` are skipped. */
    struct baton *client;
    char *path;
    struct event_stream stream;
    int64_t since_ms;
    int64_t newest_ms;
    /* Removals of timetables form a *series* while each is within TOGETHER_MS of the one before. */
    int64_t removed_ms; /* the time of the last removal */
    json_t *leaving;    /* a set of the hosts that have left a rolling job in this series */
    /* `mutex` protects `unused` and `retired`, which the thread fills and lapses_drain empties. */
    pthread_mutex_t mutex;
    json_t *unused;  /* the events of jobs that were deleted as unused */
    json_t *retired; /* maps each host that may be retired to the time of its event */
};

/* Called when a host leaves a rolling job or is forgotten. If the host has just left another rolling job, it is
 * probably being retired, and is added to `retired`. A later observation looks the host up to confirm that. */
static void lapses_check_host(struct lapses *lapses, const char *host, int64_t at_ms)
{
    if (json_object_get(lapses->leaving, host) != nullptr && at_ms - lapses->removed_ms <= TOGETHER_MS) {
        json_object_set_new(lapses->retired, host, json_integer(at_ms));
    }
}

/* Returns HOST if the event is about a participant JOB@HOST, and otherwise NULL. */
static const char *participant_host_of(const json_t *event)
{
    const char *id = result_string(event, "schedule_id");
    size_t job_len = strlen(result_string(event, "job"));
    return job_len > 0 && job_len < strlen(id) ? id + job_len + 1 : nullptr;
}

static void lapses_add_removal(struct lapses *lapses, const json_t *event)
{
    if (instant_of(event, "at") - lapses->removed_ms > TOGETHER_MS) {
        json_object_clear(lapses->leaving);
    }
    lapses->removed_ms = instant_of(event, "at");
    const char *host = participant_host_of(event);
    if (host != nullptr) {
        lapses_check_host(lapses, host, lapses->removed_ms);
        json_object_set_new(lapses->leaving, host, json_null());
    }
}

static bool lapses_on_event(void *context, const char *kind, const char *id, const char *data)
{
    (void)kind;
    (void)id;
    struct lapses *lapses = context;
    bool may_matter = strstr(data, "\"deleted\":true") != nullptr || strstr(data, "\"forgotten\"") != nullptr;
    json_t *event = may_matter ? json_loads(data, 0, nullptr) : nullptr;
    bool is_of_host = result_has_string(event, "state", "forgotten");
    bool is_deletion = is_of_host || json_is_true(json_object_get(event, "deleted"));
    if (!is_deletion || instant_of(event, "at") <= lapses->since_ms) {
        json_decref(event);
        return true;
    }
    lapses->newest_ms = MAX(lapses->newest_ms, instant_of(event, "at"));
    (void)pthread_mutex_lock(&lapses->mutex);
    if (is_of_host) {
        lapses_check_host(lapses, result_string(event, "host"), instant_of(event, "at"));
    } else if (json_is_true(json_object_get(event, "unused"))) {
        json_array_append(lapses->unused, event);
    } else {
        lapses_add_removal(lapses, event);
    }
    (void)pthread_mutex_unlock(&lapses->mutex);
    json_decref(event);
    return true;
}

static bool lapses_on_bytes(void *context, const char *bytes, size_t len)
{
    return event_stream_feed(&((struct lapses *)context)->stream, bytes, len);
}

static bool lapses_is_stopping(void *context)
{
    return atomic_load(&((struct lapses *)context)->is_stopping);
}

static void *lapses_follow(void *context)
{
    struct lapses *lapses = context;
    while (!lapses_is_stopping(lapses)) {
        (void)baton_call_stream(lapses->client, lapses->path, nullptr, lapses_on_bytes, lapses, nullptr);
        event_stream_reset(&lapses->stream);
        lapses->since_ms = lapses->newest_ms;
        client_sleep_until(lapses->client, deadline_now_ns() + RECONNECT_MS * NS_PER_MS);
    }
    return nullptr;
}

struct lapses *lapses_open(const struct baton *client, const char *prefix, int64_t since_ms)
{
    struct lapses *lapses = allocated(malloc(sizeof *lapses));
    *lapses = (struct lapses){
        .stop_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK),
        .client = allocated(client_copy(client)),
        .path = request_query(allocated(strdup("/events?types=timetable,host&recent=65536")), "prefix", prefix),
        .stream = {.take = lapses_on_event, .context = lapses},
        .since_ms = since_ms,
        .newest_ms = since_ms,
        .leaving = allocated(json_object()),
        .mutex = PTHREAD_MUTEX_INITIALIZER,
        .unused = allocated(json_array()),
        .retired = allocated(json_object()),
    };
    baton_call_cancel_when(lapses->client, lapses->stop_fd, lapses_is_stopping, lapses);
    if (!client_start_thread(&lapses->thread, lapses_follow, lapses)) {
        abort();
    }
    return lapses;
}

void lapses_drain(struct lapses *lapses, struct observation *observation)
{
    (void)pthread_mutex_lock(&lapses->mutex);
    for (size_t i = 0; i < json_array_size(lapses->unused); i++) {
        const json_t *event = json_array_get(lapses->unused, i);
        struct subject subject = {.state = STATE_GONE, .problem = PROBLEM_UNUSED, .since_ms = instant_of(event, "at")};
        observation_add(observation, SUBJECT_JOB, result_string(event, "schedule_id"), subject, nullptr);
    }
    for (void *at = json_object_iter(lapses->retired); at != nullptr; at = json_object_iter_next(lapses->retired, at)) {
        struct subject subject = {
            .state = STATE_GONE, .problem = PROBLEM_UNUSED, .since_ms = json_integer_value(json_object_iter_value(at))};
        observation_add(observation, SUBJECT_HOST, json_object_iter_key(at), subject, nullptr);
    }
    json_object_clear(lapses->retired);
    json_array_clear(lapses->unused);
    (void)pthread_mutex_unlock(&lapses->mutex);
}

void lapses_close(struct lapses *lapses)
{
    if (lapses == nullptr) {
        return;
    }
    atomic_store(&lapses->is_stopping, true);
    (void)eventfd_write(lapses->stop_fd, 1);
    (void)pthread_join(lapses->thread, nullptr);
    baton_close(lapses->client);
    (void)close(lapses->stop_fd);
    json_decref(lapses->unused);
    json_decref(lapses->leaving);
    json_decref(lapses->retired);
    free(lapses->path);
    free(lapses);
}
