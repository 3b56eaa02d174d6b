/* Ends the halt of a rolling job. */
#include "cli/fleet/halt.h"

#include <stdlib.h>
#include <string.h>

#include "cli/api/actor.h"
#include "cli/api/rolling.h"
#include "cli/fleet/advice.h"
#include "cli/fleet/lookup.h"
#include "lib/result.h"
#include "shared/system/errors.h"

enum { PARTICIPANT_BYTES = 2 * BATON_NAME_MAX + 2 };

/* Ends the job's halt that `host` has caused, or the halts of all hosts if `host` is NULL. Returns how many ended. */
static int64_t halts_delete(struct request *request, const char *host)
{
    char *path = request_query(request_path("/schedules/", request->arguments.list[0], "/halt"), "holder", host);
    /* Without a host, the request must not be retried: the retry could end a new halt that the next host has caused in
     * the meantime. */
    struct baton_call call = {.method = "DELETE", .path = path, .may_repeat = host != nullptr};
    json_t *response = lookup_send(request, &collection_jobs, "job", &call);
    int64_t count = field_number(response, "resumed");
    json_decref(response);
    free(path);
    return count;
}

/* ---- held locks ---- */

/* Returns the response that lists the held locks of the job's participants (JOB@HOST), or NULL on any failure. If one
 * host is named, the list also has the locks of other hosts whose names begin with that name. */
static json_t *locks_peek(const struct request *request)
{
    const char *id = request->arguments.list[0];
    const char *separator = strchr(id, '@') != nullptr ? "" : "%40";
    return request_peek(request->client, request_path("/locks?limit=1000&prefix=", id, separator));
}

/* Whether the lock is that of the participant `id`, or of a participant of the job `id`. */
static bool lock_belongs_to(const json_t *lock, const char *id)
{
    const char *schedule_id = result_string(lock, "schedule_id");
    size_t len = strlen(id);
    return strncmp(schedule_id, id, len) == 0 && (schedule_id[len] == 0 || schedule_id[len] == '@');
}

/* Writes a phrase such as "db-2 still holds the lock of patch@db-2, which expires at …". */
static void lock_describe(const struct request *request, const json_t *lock, char *text, size_t size)
{
    static const struct show_field end_field = {"", "expires_at", SHOW_INSTANT, false};
    char end[64];
    (void)show_value(&request->output, &end_field, lock, end, sizeof end);
    (void)snprintf(text, size, "%s still holds the lock of %s, which expires at %s", result_string(lock, "holder"),
                   result_string(lock, "schedule_id"), end[0] != 0 ? end : "no time");
}

/* Warns that `lock` will halt the job if its holder is dead. The service cannot distinguish a host that has just died
 * from one that is still running the job, so the warning is also given for a healthy holder. */
static void lock_warn_of_halt(const struct request *request, const json_t *lock)
{
    char text[1024];
    char job[PARTICIPANT_BYTES];
    struct status_item item = {0};
    const char *id = result_string(lock, "schedule_id"); /* JOB@HOST */
    const char *host = result_string(lock, "holder");
    (void)snprintf(job, sizeof job, "%.*s", (int)strlen(id) - (int)strlen(host) - 1, id);
    lock_describe(request, lock, text, sizeof text);
    advice_resume_without(&item, job, host);
    command_complain("%s. If that host is dead, this will halt the job, except after %s", text, item.command);
}

static void lock_warn_of_wait(const struct request *request, const json_t *lock)
{
    char text[1024];
    char options[64];
    struct status_item item = {0};
    lock_describe(request, lock, text, sizeof text);
    (void)snprintf(options, sizeof options, " %lld --force --reason dead", (long long)field_number(lock, "token"));
    advice_set(&item, "revoke", result_string(lock, "schedule_id"), options);
    command_complain("%s. It keeps its slot until then. If the job has surely stopped there, end the lock with %s",
                     text, item.command);
}

int64_t halt_end_all(struct request *request)
{
    json_t *job = lookup_peek_job(request, request->arguments.list[0]);
    /* Read the locks before ending the halt, because the waiting hosts get new locks as soon as it ends. */
    json_t *held =
        result_has_string(json_object_get(job, "constraints"), "on_error", "stop") ? locks_peek(request) : nullptr;
    int64_t count = halts_delete(request, nullptr);
    const json_t *locks = json_object_get(held, "locks");
    for (size_t i = 0; request->code == 0 && i < json_array_size(locks); i++) {
        if (lock_belongs_to(json_array_get(locks, i), request->arguments.list[0])) {
            lock_warn_of_halt(request, json_array_get(locks, i));
        }
    }
    json_decref(held);
    json_decref(job);
    return count;
}

/* ---- resume --without ---- */

static void host_refuse(struct request *request, const char *host)
{
    const char *id = request->arguments.list[0];
    json_t *participants = rolling_participants(request, id);
    const char **names = calloc(json_array_size(participants) + 1, sizeof *names);
    if (names == nullptr) {
        abort();
    }
    for (size_t i = 0; i < json_array_size(participants); i++) {
        const char *participant = result_string(json_array_get(participants, i), "schedule_id");
        names[i] = participant + strnlen(participant, strlen(id) + 1);
    }
    const char *nearest = options_nearest(host, names);
    if (nearest != nullptr) {
        command_complain("%s has no host %.256s: did you mean %s?", id, host, nearest);
    } else {
        command_complain("%s has no host %.256s: baton status %s lists its hosts", id, host, id);
    }
    request_fail(request, EXIT_REFUSED);
    free(names);
    json_decref(participants);
}

/* Fails the request unless `host` is one of the rolling job's hosts, or has caused its halt. The second case is needed
 * because a halt can remain after the cluster has forgotten the host. */
static void host_require(struct request *request, const json_t *job, const char *host)
{
    const json_t *halt = json_object_get(job, "halt");
    char id[PARTICIPANT_BYTES];
    (void)snprintf(id, sizeof id, "%.256s@%.256s", request->arguments.list[0], host);
    json_t *participant =
        name_is_schedule(id) ? request_try(request, "GET", request_path(collection_jobs.item_path, id, "")) : nullptr;
    bool is_known = participant != nullptr || (result_has_string(halt, "job", request->arguments.list[0]) &&
                                               result_has_string(halt, "host", host));
    if (request->code == 0 && !is_known && !rolling_is_job(job)) {
        command_complain("%s is not a rolling job: baton drain keeps jobs off a host", request->arguments.list[0]);
        request_fail(request, EXIT_REFUSED);
    } else if (request->code == 0 && !is_known) {
        host_refuse(request, host);
    }
    json_decref(participant);
}

static void host_drain(struct request *request, const char *host)
{
    char reason[PARTICIPANT_BYTES];
    (void)snprintf(reason, sizeof reason, "%.256s was resumed without it", request->arguments.list[0]);
    json_t *body = actor_body(request, request->actor, request->reason != nullptr ? request->reason : reason);
    if (body != nullptr) {
        json_decref(request_fetch(request, "PUT", request_path(collection_hosts.item_path, host, "/drain"), body));
    }
    if (request->code == 0) {
        command_complain("%s is drained, and runs no job until baton undrain %s", host, host);
    }
    json_decref(body);
}

int64_t halt_leave_out(struct request *request, const char *host)
{
    json_t *job = lookup_call(request, &collection_jobs, "GET", "", nullptr);
    if (job != nullptr) {
        host_require(request, job, host);
    }
    json_decref(job);
    if (request->code == 0) {
        host_drain(request, host);
    }
    int64_t count = request->code == 0 ? halts_delete(request, host) : 0;
    json_t *held = request->code == 0 ? locks_peek(request) : nullptr;
    const json_t *locks = json_object_get(held, "locks");
    for (size_t i = 0; i < json_array_size(locks); i++) {
        if (result_has_string(json_array_get(locks, i), "holder", host)) {
            lock_warn_of_wait(request, json_array_get(locks, i));
        }
    }
    json_decref(held);
    return count;
}
