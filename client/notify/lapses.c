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
    /* The thread's. Each connection replays the retained events. */
    struct baton *client;
    char *path;
    struct event_stream stream;
    int64_t since_ms;
    int64_t newest_ms;
    /* The latest removals, each within TOGETHER_MS of the one before. They are held back while all are of one job. */
    json_t *removals;
    int64_t removed_ms;
    bool has_several_jobs;
    /* Under `mutex`. */
    pthread_mutex_t mutex;
    json_t *events;
};

/* The members JOB@HOST of a rolling job count as one. */
static bool is_same_job(const json_t *a, const json_t *b)
{
    const char *first = result_string(a, "schedule_id");
    const char *second = result_string(b, "schedule_id");
    return strcspn(first, "@") == strcspn(second, "@") && strncmp(first, second, strcspn(first, "@")) == 0;
}

static void lapses_add_removal(struct lapses *lapses, json_t *event)
{
    if (instant_of(event, "at") - lapses->removed_ms > TOGETHER_MS) {
        json_array_clear(lapses->removals);
        lapses->has_several_jobs = false;
    }
    lapses->removed_ms = instant_of(event, "at");
    json_array_append_new(lapses->removals, event);
    if (lapses->has_several_jobs || !is_same_job(json_array_get(lapses->removals, 0), event)) {
        lapses->has_several_jobs = true;
        json_array_extend(lapses->events, lapses->removals);
        json_array_clear(lapses->removals);
    }
}

static bool lapses_on_event(void *context, const char *kind, const char *id, const char *data)
{
    (void)kind;
    (void)id;
    struct lapses *lapses = context;
    json_t *event = strstr(data, "\"deleted\":true") != NULL ? json_loads(data, 0, NULL) : NULL;
    if (!json_is_true(json_object_get(event, "deleted")) || instant_of(event, "at") <= lapses->since_ms) {
        json_decref(event);
        return true;
    }
    lapses->newest_ms = MAX(lapses->newest_ms, instant_of(event, "at"));
    (void)pthread_mutex_lock(&lapses->mutex);
    if (json_is_true(json_object_get(event, "unused"))) {
        json_array_append_new(lapses->events, event);
    } else {
        lapses_add_removal(lapses, event);
    }
    (void)pthread_mutex_unlock(&lapses->mutex);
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
        (void)baton_call_stream(lapses->client, lapses->path, NULL, lapses_on_bytes, lapses, NULL);
        event_stream_reset(&lapses->stream);
        lapses->since_ms = lapses->newest_ms;
        client_pause(lapses->client, deadline_now_ns() + RECONNECT_MS * NS_PER_MS);
    }
    return NULL;
}

struct lapses *lapses_open(const struct baton *client, const char *prefix, int64_t since_ms)
{
    struct lapses *lapses = allocated(malloc(sizeof *lapses));
    *lapses = (struct lapses){
        .stop_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK),
        .client = allocated(client_copy(client)),
        .path = request_query(allocated(strdup("/events?types=timetable&recent=65536")), "prefix", prefix),
        .stream = {.take = lapses_on_event, .context = lapses},
        .since_ms = since_ms,
        .newest_ms = since_ms,
        .removals = allocated(json_array()),
        .mutex = PTHREAD_MUTEX_INITIALIZER,
        .events = allocated(json_array()),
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
    for (size_t i = 0; i < json_array_size(lapses->events); i++) {
        const json_t *event = json_array_get(lapses->events, i);
        struct subject subject = {.state = STATE_GONE,
                                  .problem =
                                      json_is_true(json_object_get(event, "unused")) ? PROBLEM_UNUSED : PROBLEM_DOWN,
                                  .since_ms = instant_of(event, "at")};
        observation_add(observation, SUBJECT_JOB, result_string(event, "schedule_id"), subject, NULL);
    }
    json_array_clear(lapses->events);
    (void)pthread_mutex_unlock(&lapses->mutex);
}

void lapses_close(struct lapses *lapses)
{
    if (lapses == NULL) {
        return;
    }
    atomic_store(&lapses->is_stopping, true);
    (void)eventfd_write(lapses->stop_fd, 1);
    (void)pthread_join(lapses->thread, NULL);
    baton_close(lapses->client);
    (void)close(lapses->stop_fd);
    json_decref(lapses->events);
    json_decref(lapses->removals);
    free(lapses->path);
    free(lapses);
}
