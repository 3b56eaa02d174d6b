/* baton schedule get, and the printing of a schedule, which `baton schedule set` also uses. */
#include <stdlib.h>
#include <string.h>

#include "cli/api/rolling.h"
#include "cli/format/timetable_summary.h"
#include "cli/schedule/schedule.h"
#include "lib/result.h"

/* The fields after "description" are statistics, which the response to GET /schedules/ID has and the response to PUT
 * lacks. */
static const struct show_field policy_fields[] = {
    {"schedule", "schedule_id", SHOW_TEXT, false},
    {"estimate", "estimated_duration_ms", SHOW_DURATION, false},
    {"margin", "safety_margin_ms", SHOW_DURATION, false},
    {"longest ttl", "max_ttl_ms", SHOW_DURATION, false},
    {"least gap", "min_hold_ms", SHOW_DURATION, false},
    {"slots", "slots", SHOW_NUMBER, false},
    {"group", "group", SHOW_TEXT, false},
    {"attempts", "max_attempts", SHOW_NUMBER, false},
    {"expected every", "expected_every_ms", SHOW_DURATION, false},
    {"description", "description", SHOW_TEXT, false},
    {"last success", "last_success_at", SHOW_INSTANT, false},
    {"overdue", "overdue", SHOW_YES, false},
    {"half take", "duration_p50_ms", SHOW_TIME, false},
    {"95% take", "duration_p95_ms", SHOW_TIME, false},
    {"99% take", "duration_p99_ms", SHOW_TIME, false},
    {"estimate too low", "estimate_risky", SHOW_YES, false},
    {nullptr, nullptr, SHOW_TEXT, false},
};

static void record_print(const struct output *output, const json_t *schedule)
{
    struct table *table = show_record_open(output);
    show_record_lines(table, output, policy_fields, schedule);
    json_t *timetable = json_object_get(schedule, "timetable");
    if (json_is_object(timetable)) {
        json_t *summary = timetable_summary(output, timetable);
        show_record_lines(table, output, timetable_record_fields, summary);
        json_decref(summary);
    }
    table_close(table);
}

void schedule_print(struct request *request, json_t *policy, json_t *timetable)
{
    json_t *schedule =
        policy != nullptr ? policy : json_pack("{s:O?}", "schedule_id", json_object_get(timetable, "schedule_id"));
    if (timetable != nullptr) {
        json_object_set_new(schedule, "timetable", timetable);
    }
    if (request->common.json) {
        output_json(&request->output, schedule);
    } else {
        record_print(&request->output, schedule);
    }
    json_decref(schedule);
}

static bool timetables_differ(const json_t *a, const json_t *b)
{
    static const char *const keys[] = {"cron",         "every_ms",       "timezone",   "window_ms",
                                       "max_attempts", "retry_delay_ms", "constraints"};
    bool differ = false;
    for (size_t i = 0; i < _Countof(keys); i++) {
        differ |= !json_equal(json_object_get(a, keys[i]), json_object_get(b, keys[i]));
    }
    return differ;
}

static void newer_keep(json_t *merged, const json_t *participant, const char *key)
{
    if (strcmp(result_string(json_object_get(participant, key), "planned_at"),
               result_string(json_object_get(merged, key), "planned_at")) > 0) {
        json_object_set(merged, key, json_object_get(participant, key));
    }
}

static bool has_admin(const json_t *names)
{
    for (size_t i = 0; i < json_array_size(names); i++) {
        if (json_string_length(json_array_get(names, i)) == 0) {
            return true;
        }
    }
    return false;
}

/* Appends `added` to `names`. An admin, whose name is "", may have declared every host's timetable, and is listed only
 * once. */
static void names_extend(json_t *names, const json_t *added)
{
    for (size_t i = 0; i < json_array_size(added); i++) {
        json_t *name = json_array_get(added, i);
        if (json_string_length(name) > 0 || !has_admin(names)) {
            (void)json_array_append(names, name);
        }
    }
}

json_t *schedule_merge_participants(struct request *request, const char *job)
{
    json_t *participants = rolling_participants(request, job);
    json_t *merged = request->code == 0 ? json_incref(json_array_get(participants, 0)) : nullptr;
    for (size_t i = 1; i < json_array_size(participants); i++) {
        const json_t *participant = json_array_get(participants, i);
        names_extend(json_object_get(merged, "declarers"), json_object_get(participant, "declarers"));
        names_extend(json_object_get(merged, "conflicts"),
                     json_object_get(participant, timetables_differ(merged, participant) ? "declarers" : "conflicts"));
        newer_keep(merged, participant, "last_firing");
        newer_keep(merged, participant, "last_problem");
    }
    (void)json_object_set_new(merged, "schedule_id", json_string(job));
    json_decref(participants);
    return merged;
}

static void get(struct request *request, const char *schedule, bool only_policy)
{
    char *policy_path = request_path("/schedules/", schedule, "");
    struct baton_call call = {.method = "GET", .path = policy_path, .may_repeat = true};
    struct baton_result result;
    json_t *response = nullptr;
    json_t *timetable = nullptr;
    (void)baton_call(request->client, &call, &response, &result);
    if (only_policy) {
        (void)json_object_del(response, "timetable");
    } else if (result.status == BATON_OK || request_is_not_found(&result)) {
        timetable = schedule_merge_participants(request, schedule);
        if (timetable == nullptr && result.status != BATON_OK) {
            timetable = request_try(request, "GET", request_path("/schedules/", schedule, "/timetable"));
        }
    }
    if (timetable != nullptr) {
        schedule_print(request, result.status == BATON_OK ? json_incref(response) : nullptr, timetable);
    } else if (request->code == 0 && request_check(request, &result, response)) {
        schedule_print(request, json_incref(response), nullptr);
    }
    json_decref(response);
    free(policy_path);
}

int schedule_get(int argc, char **argv)
{
    struct request request;
    bool only_policy = false;
    const struct option_entry options[] = {
        {"policy", 0, nullptr, "only the policy; exit with 1 if there is none", .flag = &only_policy},
        {0},
    };
    const struct usage usage = {
        .name = "schedule get",
        .arguments = "JOB",
        .about = "Shows a job's policy with its run statistics, and its timetable with the next firing, the last\n"
                 "missed or failed firing, and the hosts that declare a conflicting timetable.",
        .example = "baton schedule get nightly",
        .options = options};
    if (request_open(&request, &usage, argc, argv)) {
        request.what = "policy for schedule";
        request.names_job = true;
        get(&request, request.arguments.list[0], only_policy);
    }
    return request_close(&request);
}
