/* baton watch: prints the service's events, one per line. If the connection breaks, it resumes, on another node if
 * necessary. It gives up if the first connection fails or the service refuses the request. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/api/request.h"
#include "cli/api/suggest.h"
#include "cli/cmd/command.h"
#include "cli/format/event_line.h"
#include "lib/client.h"
#include "lib/deadline.h"
#include "lib/event_stream.h"
#include "lib/result.h"

enum { PROBE_MS = 3000 };

struct watch {
    struct request *request;
    const char *only; /* the event kinds to print, comma-separated; NULL for all */
    struct event_stream stream;
    char header[EVENT_STREAM_WORD_MAX + 32]; /* "Last-Event-ID: …", or "" */
    bool is_connected;                       /* bytes have arrived since the latest connection attempt began */
    bool has_lost;                           /* "connection lost" was printed, and no bytes have arrived since */
    bool was_held_back;                      /* the warning that a proxy may buffer the stream was printed */
    uint64_t heard_ns;                       /* when bytes last arrived */
    bool is_over;                            /* the output can't be written, or the response is not an event stream */
};

static bool is_wanted(const char *list, const char *kind)
{
    size_t len = strlen(kind);
    for (const char *at = list; at != nullptr && len > 0;
         at = strchr(at, ',') != nullptr ? strchr(at, ',') + 1 : nullptr) {
        if (strncmp(at, kind, len) == 0 && (at[len] == 0 || at[len] == ',')) {
            return true;
        }
    }
    return list == nullptr;
}

/* Sets the Last-Event-ID header, so that the next connection resumes after the event `id`. Returns false if `id` is too
 * long or not printable. The service never sends such an id, and it would corrupt the header. */
static bool go_on_behind(struct watch *watch, const char *id)
{
    if (!name_is_printable(id, sizeof watch->header)) {
        return false;
    }
    int len = snprintf(watch->header, sizeof watch->header, "Last-Event-ID: %s", id);
    return (size_t)len < sizeof watch->header;
}

static void print_event(struct watch *watch, const char *kind, const char *id, const json_t *data)
{
    const struct output *output = &watch->request->output;
    if (watch->request->common.json) {
        json_t *event = json_pack("{s:s?, s:s, s:O}", "id", id[0] != 0 ? id : nullptr, "event", kind, "data", data);
        if (event != nullptr) {
            output_json(output, event);
        }
        json_decref(event);
    } else {
        event_line_print(output, kind, data);
    }
}

static bool take_event(void *context, const char *kind, const char *id, const char *text)
{
    struct watch *watch = context;
    if (id[0] != 0 && !go_on_behind(watch, id)) {
        return false;
    }
    if (!is_wanted(watch->only, kind)) {
        return true;
    }
    json_t *data = json_loads(text, JSON_REJECT_DUPLICATES, nullptr);
    if (json_is_object(data)) {
        print_event(watch, kind, id, data);
    }
    json_decref(data);
    watch->is_over = !output_flush(&watch->request->output);
    return !watch->is_over;
}

static bool take_bytes(void *context, const char *bytes, size_t len)
{
    struct watch *watch = context;
    if (watch->has_lost) {
        command_complain("reconnected%s", watch->header[0] != 0 ? "" : ": events since the disconnect are not shown");
        watch->has_lost = false;
    }
    watch->is_connected = true;
    watch->heard_ns = deadline_now_ns();
    if (!event_stream_feed(&watch->stream, bytes, len) && !watch->is_over) {
        command_complain("the endpoint isn't baton: check --endpoint");
        request_fail(watch->request, EXIT_UNAVAILABLE);
        watch->is_over = true;
    }
    /* An idle stream still delivers comment lines. Checking for a closed pipe here lets `baton watch | head` exit
     * without waiting for the next event. */
    watch->is_over |= !output_is_read(&watch->request->output);
    return !watch->is_over;
}

/* Whether a proxy seems to buffer the stream: the request was not refused, the stream was silent, and yet the same
 * endpoints respond to a health request. */
static bool is_held_back(const struct watch *watch, const struct baton_result *result)
{
    bool was_silent = !watch->is_connected || deadline_now_ns() - watch->heard_ns > EVENT_STREAM_OVERDUE_MS * NS_PER_MS;
    bool was_refused = result->http_status != 0 && result->http_status / 100 != 2;
    struct baton_call call = {.method = "GET", .path = "/health/live", .is_one_round = true, .timeout_ms = PROBE_MS};
    return was_silent && !was_refused && baton_call(watch->request->client, &call, nullptr, nullptr) == BATON_OK;
}

/* Prints the events of one connection until it ends. Returns whether to reconnect. */
static bool follow(struct watch *watch, const char *path, bool was_connected)
{
    struct baton_result result;
    const char *headers[] = {watch->header[0] != 0 ? watch->header : nullptr, nullptr};
    watch->is_connected = false;
    event_stream_reset(&watch->stream);
    enum baton_status status = baton_call_stream(watch->request->client, path, headers, take_bytes, watch, &result);
    if (watch->is_over) {
        return false;
    }
    if (status == BATON_UNAVAILABLE && !watch->was_held_back && is_held_back(watch, &result)) {
        watch->was_held_back = true;
        command_complain("the server responds, but its event stream delivers nothing: if a proxy is in between, turn "
                         "off its buffering of /events (nginx: proxy_buffering off)");
    }
    if (status != BATON_OK && (status != BATON_UNAVAILABLE || !(was_connected || watch->is_connected))) {
        request_report_error(watch->request, &result, nullptr);
        return false;
    }
    if (!watch->has_lost) {
        command_complain("connection lost, reconnecting: %s", status == BATON_OK ? "the node closed it" : result.text);
        watch->has_lost = true;
    }
    /* If every endpoint has responded with Retry-After, wait until the first of those delays ends (at most 10
     * minutes). */
    client_sleep_until(watch->request->client, deadline_now_ns() + result.remaining_ms * NS_PER_MS);
    return true;
}

/* Follows the stream, and reconnects for as long as `follow` returns true. It backs off between attempts, so that a
 * stream that ends immediately does not cause a busy loop. Frees `path`. */
static void follow_all(struct watch *watch, char *path)
{
    enum { BACKOFF_FIRST_MS = 100, BACKOFF_MOST_MS = 2000 };
    unsigned backoff_ms = BACKOFF_FIRST_MS;
    bool was_connected = false;
    while (follow(watch, path, was_connected)) {
        was_connected = true;
        backoff_ms = watch->is_connected ? BACKOFF_FIRST_MS : backoff_ms * 2;
        backoff_ms = backoff_ms > BACKOFF_MOST_MS ? BACKOFF_MOST_MS : backoff_ms;
        (void)nanosleep(&(struct timespec){.tv_sec = backoff_ms / 1000, .tv_nsec = backoff_ms % 1000 * 1000000},
                        nullptr);
    }
    free(path);
}

static char *watch_path(const char *prefix, const char *schedule, bool renewals)
{
    char *path = request_query(request_query(request_path("/events", "", ""), "prefix", prefix), "schedule", schedule);
    return request_query(path, "renewals", renewals ? "true" : nullptr);
}

int command_watch(int argc, char **argv)
{
    struct request request;
    const char *schedule = nullptr;
    const char *since = nullptr;
    const char *only = nullptr;
    bool renewals = false;
    const struct option_entry options[] = {
        {"schedule", 0, "NAME", "only this job, or all hosts of this rolling job", .text = &schedule},
        {"only", 0, "KIND,KIND",
         "only these event types: granted, renewed, released, expired,\n"
         "revoked, missed, failed, triggered, timetable, mismatch, policy,\n"
         "group, freeze, halt, host, drain, member, refused, admin, leader, reset",
         .text = &only},
        {"renewals", 0, nullptr, "include renewals", .flag = &renewals},
        {"since", 0, "ID", "resume after the event with this id (see --json)", .text = &since},
        {0},
    };
    const struct usage usage = {
        .name = "watch",
        .arguments = "[PREFIX]",
        .about = "Streams events until interrupted, optionally only of jobs that begin with PREFIX.\n"
                 "If the connection breaks, it resumes on another node without losing events.",
        .example = "baton watch nightly- --only missed,failed,expired",
        .options = options};
    if (request_open(&request, &usage, argc, argv)) {
        struct watch watch = {.request = &request, .only = only, .stream = {.take = take_event, .context = &watch}};
        if (only != nullptr && !event_kinds_check(only)) {
            command_complain("--only requires a comma-separated list of event types (see baton watch --help)");
            request_fail(&request, EXIT_USAGE);
        } else if (since != nullptr && !go_on_behind(&watch, since)) {
            command_complain("--since requires an event id, as printed by baton watch --json");
            request_fail(&request, EXIT_USAGE);
        } else {
            if (schedule != nullptr) {
                suggest_warn(request.client, &collection_jobs, schedule);
            }
            follow_all(&watch, watch_path(request.arguments.list[0], schedule, renewals));
        }
        event_stream_reset(&watch.stream);
    }
    return request_close(&request);
}
