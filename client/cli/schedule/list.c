/* baton schedule list: the policies and the timetables, merged by schedule. */
#include <stdio.h>
#include <string.h>

#include "cli/api/listing.h"
#include "cli/format/timetable_summary.h"
#include "cli/schedule/schedule.h"
#include "lib/result.h"

enum { POLICY_COLUMNS = 8 };

static const struct show_field fields[] = {
    {"JOB", "schedule_id", SHOW_TEXT, false},
    {"ESTIMATE", "estimated_duration_ms", SHOW_DURATION, false},
    {"MARGIN", "safety_margin_ms", SHOW_DURATION, false},
    {"SLOTS", "slots", SHOW_NUMBER, false},
    {"GROUP", "group", SHOW_TEXT, false},
    {"ATTEMPTS", "max_attempts", SHOW_NUMBER, false},
    {"EVERY", "expected_every_ms", SHOW_DURATION, false},
    {"DESCRIPTION", "description", SHOW_TEXT, true},
    {"TIMETABLE", "expression", SHOW_TEXT, false},
    {"TIMEZONE", "timezone", SHOW_TEXT, false},
    {"NEXT", "next_at", SHOW_INSTANT, false},
    {"CONFLICTS", "conflicts", SHOW_TEXT, false},
    {"LAST PROBLEM", "last_problem", SHOW_TEXT, false},
    {nullptr, nullptr, SHOW_TEXT, false},
};

static json_int_t attempts_of(const json_t *object)
{
    return json_integer_value(json_object_get(object, "max_attempts"));
}

/* Adds the row of one schedule. Either `policy` or `timetable` may be NULL. Both can set a number of attempts, and the
 * row shows the one that applies: the timetable's if an admin has set it with --enforced, and otherwise the larger. */
static void row_add(struct listing *listing, json_t *policy, json_t *timetable)
{
    json_t *row = timetable_summary(&listing->request->output, timetable);
    json_object_update(row, policy);
    if (json_is_true(json_object_get(timetable, "enforced")) || attempts_of(timetable) > attempts_of(policy)) {
        json_object_set(row, "max_attempts", json_object_get(timetable, "max_attempts"));
    }
    listing_add(listing, row);
    json_decref(row);
}

/* Merges the two lists, which are both sorted by schedule id, and prints one row for each schedule. */
static void print_table(struct pages *policies, struct pages *timetables)
{
    static const struct list_layout layout = {
        .fields = fields, .none = "no job has a policy or a timetable", .base_columns = POLICY_COLUMNS};
    struct listing listing;
    listing_open(&listing, policies->request, &layout);
    for (;;) {
        json_t *policy = pages_peek(policies);
        json_t *timetable = pages_peek(timetables);
        if ((policy == nullptr && timetable == nullptr) || policies->request->code != 0) {
            break;
        }
        int order = policy == nullptr ? 1
                    : timetable == nullptr
                        ? -1
                        : strcmp(result_string(policy, "schedule_id"), result_string(timetable, "schedule_id"));
        row_add(&listing, order <= 0 ? policy : nullptr, order >= 0 ? timetable : nullptr);
        if (order <= 0) {
            pages_advance(policies);
        }
        if (order >= 0) {
            pages_advance(timetables);
        }
    }
    listing_close(&listing);
}

/* Prints the document for --json. Timetables go into a separate array, because programs rely on every item of
 * "schedules" having the fields of a policy. */
static void print_document(struct pages *policies, struct pages *timetables)
{
    const struct request *request = policies->request;
    pages_print_json(policies, "{");
    if (pages_peek(timetables) != nullptr) {
        pages_print_json(timetables, ",");
    }
    if (request->code == 0) {
        (void)fputs(",\"next\":null}\n", request->output.file);
    }
}

int schedule_list(int argc, char **argv)
{
    struct request request;
    const struct usage usage = {
        .name = "schedule list",
        .arguments = "[PREFIX]",
        .about = "Lists the jobs that have a policy or a timetable, optionally only those that begin with PREFIX.\n"
                 "In a pipe, a job with a timetable has five more columns: timetable, time zone, next firing,\n"
                 "hosts that declare a conflicting timetable, and the last missed or failed firing.",
        .example = "baton schedule list nightly-"};
    if (request_open(&request, &usage, argc, argv)) {
        const char *prefix = request.arguments.list[0];
        struct pages policies = {.request = &request,
                                 .path = request_query(request_path("/schedules", "", ""), "prefix", prefix),
                                 .key = "schedules"};
        struct pages timetables = {.request = &request,
                                   .path = request_query(request_path("/timetables", "", ""), "prefix", prefix),
                                   .key = "timetables"};
        if (request.common.json) {
            print_document(&policies, &timetables);
        } else {
            print_table(&policies, &timetables);
        }
        pages_close(&timetables);
        pages_close(&policies);
    }
    return request_close(&request);
}
