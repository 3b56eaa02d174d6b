/* Reads a rolling job's participants and rounds, and writes to its participants (see rolling.h). */
#include "cli/api/rolling.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "cli/api/listing.h"
#include "cli/api/parallel.h"
#include "cli/api/round_pages.h"
#include "lib/result.h"

bool rolling_is_job(const json_t *job)
{
    return result_has_string(json_object_get(job, "constraints"), "hosts", "each");
}

int64_t rolling_parallel(const json_t *job, int64_t n_hosts)
{
    const json_t *constraints = json_object_get(job, "constraints");
    int64_t percent = strtol(result_string(constraints, "parallel"), nullptr, 10); /* 0 for a number, and for "all" */
    uint64_t number;
    (void)result_number(constraints, "parallel", &number); /* 0 for a percentage, and for "all" */
    return percent > 0 ? MAX(n_hosts * percent / 100, 1) : (int64_t)number;
}

json_t *rolling_participants(struct request *request, const char *id)
{
    json_t *participants = json_array();
    struct pages pages = {
        .request = request, .path = request_path("/timetables?prefix=", id, "%40"), .key = "timetables"};
    char shortest[BATON_NAME_MAX + 1];
    bool may_have_participants = name_participant(id, "a", shortest, nullptr);
    for (json_t *timetable; may_have_participants && (timetable = pages_peek(&pages)) != nullptr;
         pages_advance(&pages)) {
        if (result_has_string(json_object_get(timetable, "constraints"), "job", id)) {
            json_array_append(participants, timetable);
        }
    }
    pages_close(&pages);
    return participants;
}

struct operation {
    const char *method;
    const char *route;
};

static json_t *write_one(struct request *request, const json_t *write, const void *context)
{
    const struct operation *operation = context;
    char *path = request_path("/schedules/", result_string(write, "schedule_id"), operation->route);
    struct baton_call call = {
        .method = operation->method, .path = path, .body = json_object_get(write, "body"), .may_repeat = true};
    json_t *response = request_find(request, &call);
    free(path);
    return response != nullptr ? response : json_null();
}

json_t *rolling_write(struct request *request, const char *method, const char *route, const json_t *writes)
{
    json_t *responses = parallel_map(request, writes, write_one, &(struct operation){method, route});
    for (size_t i = json_array_size(responses); i-- > 0;) {
        if (json_is_null(json_array_get(responses, i))) {
            (void)json_array_remove(responses, i);
        }
    }
    return responses;
}

/* Adds to the object `ids` a key JOB@HOST for each host that has a turn in `round`. */
static void round_add_participant_ids(const json_t *round, const char *job, json_t *ids)
{
    const json_t *turns = json_object_get(round, "hosts");
    char id[BATON_NAME_MAX + 1];
    for (size_t i = 0; i < json_array_size(turns); i++) {
        if (name_participant(job, result_string(json_array_get(turns, i), "host"), id, nullptr)) {
            (void)json_object_set(ids, id, json_true());
        }
    }
}

void rolling_add_former_participants(struct request *request, const char *id, json_t *participants)
{
    json_t *ids = json_object();
    struct round_pages pages = {.request = request, .job = id};
    for (const json_t *rounds; (rounds = round_pages_next(&pages)) != nullptr;) {
        for (size_t i = 0; i < json_array_size(rounds); i++) {
            round_add_participant_ids(json_array_get(rounds, i), id, ids);
        }
    }
    round_pages_close(&pages);
    for (void *at = json_object_iter(ids); at != nullptr; at = json_object_iter_next(ids, at)) {
        (void)json_array_append_new(participants, json_pack("{s:s}", "schedule_id", json_object_iter_key(at)));
    }
    json_decref(ids);
}

char *rolling_round_path(const char *id, const json_t *round)
{
    char *path =
        request_query(request_path("/schedules/", id, "/rounds"), "occurrence", result_string(round, "occurrence"));
    return request_query(path, "retries", json_is_integer(json_object_get(round, "retried")) ? "true" : nullptr);
}

enum severity { SEVERITY_NONE, SEVERITY_SKIPPED, SEVERITY_EXCUSED, SEVERITY_MISSED, SEVERITY_FAILED };

static enum severity severity_of(const json_t *record)
{
    if (result_has_string(record, "state", "failed")) {
        return SEVERITY_FAILED;
    }
    if (!result_has_string(record, "state", "missed")) {
        return SEVERITY_NONE;
    }
    if (result_has_string(record, "reason", "frozen") || result_has_string(record, "reason", "drained")) {
        return SEVERITY_EXCUSED;
    }
    return result_has_string(record, "reason", "skipped") ? SEVERITY_SKIPPED : SEVERITY_MISSED;
}

void rolling_explain_round(json_t *round)
{
    static const char *const keys[] = {"reason", "holder", "exit_code", "message"};
    const json_t *hosts = json_object_get(round, "hosts");
    const json_t *worst = nullptr;
    for (size_t i = 0; i < json_array_size(hosts); i++) {
        worst = severity_of(json_array_get(hosts, i)) > severity_of(worst) ? json_array_get(hosts, i) : worst;
    }
    if (severity_of(worst) < SEVERITY_MISSED && !result_has_string(round, "state", "missed")) {
        worst = nullptr;
    }
    for (size_t i = 0; i < _Countof(keys); i++) {
        json_object_set(round, keys[i], worst != nullptr ? json_object_get(worst, keys[i]) : json_null());
    }
    /* The round counts as missed although no turn does: every host stays out of the round, but the time in which a turn
     * may start has not ended. The turns then have only a "pending_reason", so use the first host's. */
    if (worst == nullptr && result_has_string(round, "state", "missed")) {
        (void)json_object_set(round, "reason", json_object_get(json_array_get(hosts, 0), "pending_reason"));
    }
    const char *occurrence = result_string(round, "occurrence");
    if (strncmp(occurrence, "trigger-", strlen("trigger-")) == 0) {
        (void)json_object_set(round, "trigger", json_true());
    }
    for (size_t i = 0; i < json_array_size(hosts); i++) {
        if (result_has_string(json_array_get(hosts, i), "occurrence", occurrence)) {
            (void)json_object_set(round, "forced", json_object_get(json_array_get(hosts, i), "forced"));
            break;
        }
    }
}

json_t *rolling_firings(struct request *request, const char *id, uint64_t limit, bool counts_retries)
{
    json_t *response = request_fetch(
        request, "GET", request_query_number(request_path("/schedules/", id, "/firings"), "limit", limit), nullptr);
    json_t *rounds = json_array();
    struct round_pages pages = {.request = request, .job = id, .limit = limit, .counts_retries = counts_retries};
    for (const json_t *page; json_array_size(rounds) < limit && (page = round_pages_next(&pages)) != nullptr;) {
        for (size_t i = 0; i < json_array_size(page) && json_array_size(rounds) < limit; i++) {
            json_t *round = json_array_get(page, i);
            rolling_explain_round(round);
            if (!request->common.json) {
                (void)json_object_del(round, "hosts");
            }
            (void)json_array_append(rounds, round);
        }
    }
    round_pages_close(&pages);
    if (json_array_size(rounds) > 0) {
        json_object_set(response, "firings", rounds);
    }
    json_decref(rounds);
    if (request->code != 0) {
        json_decref(response);
        return nullptr;
    }
    return response;
}
