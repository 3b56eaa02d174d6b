/* baton next: the coming firings of all jobs. */
#include <stdlib.h>
#include <time.h>

#include "base/format/phrase.h"
#include "cli/fleet/fleet.h"
#include "cli/fleet/forecast.h"
#include "cli/fleet/lookup.h"
#include "lib/result.h"
#include "shared/system/errors.h"
#include "shared/time/datetime.h"

enum { DAY_MS = 86400000, SPAN_MAX_DAYS = 366, DEFAULT_LIMIT = 1000 };

static const struct show_field fields[] = {
    {"PLANNED", "planned_at", SHOW_INSTANT, false},
    {"JOB", "id", SHOW_TEXT, false},
    {"USUAL", "usual_duration_ms", SHOW_TIME, false},
    {"GROUP", "group", SHOW_TEXT, false},
    {"NOTE", "note", SHOW_TEXT, false},
    {NULL, NULL, SHOW_TEXT, false},
};

static json_t *firing_with_note(const struct output *output, json_t *firing)
{
    static const struct part parts[] = {
        {"", "pause", SHOW_TEXT, ""},         {"halted by ", "halted_by", SHOW_TEXT, ""},
        {"on ", "hosts", SHOW_TEXT, " host"}, {"", "round_duration_ms", SHOW_TIME, " in all"},
        {"meets ", "meets", SHOW_WORDS, ""},  {"then ", "unlisted", SHOW_PLURAL, " more"},
        {NULL, NULL, SHOW_TEXT, NULL}};
    char note[2048];
    json_object_set_new(firing, "pause", json_string(field_flag(firing, "paused") ? "paused" : ""));
    phrase(output, parts, firing, note, sizeof note);
    json_object_set_new(firing, "note", json_string_nocheck(note));
    if (!json_is_integer(json_object_get(firing, "usual_duration_ms"))) {
        json_object_set(firing, "usual_duration_ms", json_object_get(firing, "estimated_duration_ms"));
    }
    return json_incref(firing);
}

static void firings_print(struct request *request, struct forecast *forecast, uint64_t limit)
{
    static const struct list_layout layout = {.fields = fields, .none = "no job is due", .summarize = firing_with_note};
    json_t *firings = json_array();
    json_t *firing;
    while ((firing = forecast_next(forecast)) != NULL && json_array_size(firings) < limit) {
        json_array_append_new(firings, firing);
    }
    listing_print_response(request, json_pack("{s:O, s:b}", "firings", firings, "truncated", firing != NULL), "firings",
                           &layout);
    if (firing != NULL && !request->common.json && output_flush(&request->output)) {
        command_complain("more firings follow: raise --limit, or select jobs with --prefix");
    }
    json_decref(firing);
    json_decref(firings);
}

static void slots_read(struct request *request, json_t *slots)
{
    struct pages pages = {.request = request, .path = request_path("/groups", "", ""), .key = "groups"};
    for (const json_t *group; (group = pages_peek(&pages)) != NULL; pages_advance(&pages)) {
        json_object_set_new(slots, result_string(group, "name"), json_integer(field_number(group, "slots")));
    }
    pages_close(&pages);
}

/* Reads all jobs, because those outside the prefix compete for slots too. */
static void next_show(struct request *request, struct forecast_options options, uint64_t span_ms, uint64_t limit)
{
    struct pages pages;
    (void)lookup_list(&pages, request, &collection_jobs, NULL, NULL);
    if (!datetime_parse(result_string(pages.page, "now"), &options.now_s)) {
        options.now_s = time(NULL);
    }
    options.until_s = options.now_s + (int64_t)(span_ms / 1000);
    options.slots = json_object();
    struct forecast *forecast = forecast_open(&options);
    for (const json_t *job; (job = pages_peek(&pages)) != NULL; pages_advance(&pages)) {
        char why[512];
        if (!forecast_add(forecast, job, why, sizeof why)) {
            command_complain("%s is left out: %s", result_string(job, "id"), why);
        }
    }
    pages_close(&pages);
    slots_read(request, options.slots);
    if (request->code == 0) {
        firings_print(request, forecast, limit);
    }
    forecast_close(forecast);
    json_decref(options.slots);
}

int fleet_next(int argc, char **argv)
{
    struct request request;
    struct forecast_options wanted = {.prefix = ""};
    uint64_t span_ms = DAY_MS;
    uint64_t limit = DEFAULT_LIMIT;
    const struct option_entry options[] = {
        {"for", 0, "DUR", "how far to look ahead (default: 24h)", .duration_ms = &span_ms},
        {"prefix", 0, "PREFIX", "only the jobs that begin with PREFIX", .text = &wanted.prefix},
        {"all", 'a', NULL, "list every firing of a job that has over 100, not only the first 3",
         .flag = &wanted.lists_all},
        {"limit", 'n', "N", "at most N firings in all (default: 1000)", .number = &limit},
        {0},
    };
    const struct usage usage = {
        .name = "next",
        .arguments = "",
        .about =
            "Lists the coming firings of all jobs in order, with their usual duration or else their estimate.\n"
            "The note says \"paused\" if a freeze will cover the firing, and \"meets\" if it will overlap with so\n"
            "many other jobs of its group that the slots do not suffice.\n"
            "\n"
            "In a pipe, the columns are planned instant, job, duration, group and note.",
        .example = "baton next --for 7d --prefix billing.",
        .options = options};
    if (request_open(&request, &usage, argc, argv)) {
        if (span_ms < 1000 || span_ms > (uint64_t)SPAN_MAX_DAYS * DAY_MS || limit == 0) {
            command_complain("--for must be between 1s and %dd, and --limit at least 1", SPAN_MAX_DAYS);
            request_fail(&request, EXIT_USAGE);
        } else {
            next_show(&request, wanted, span_ms, limit);
        }
    }
    return request_close(&request);
}
