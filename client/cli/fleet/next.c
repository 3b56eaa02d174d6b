/* baton next: lists the coming firings of all jobs, or of one. */
#include <stdlib.h>
#include <time.h>

#include "base/format/phrase.h"
#include "cli/api/rolling.h"
#include "cli/fleet/fleet.h"
#include "cli/fleet/forecast.h"
#include "cli/fleet/lookup.h"
#include "cli/fleet/next_round.h"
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
    {nullptr, nullptr, SHOW_TEXT, false},
};

static json_t *firing_with_note(const struct output *output, json_t *firing)
{
    static const struct part parts[] = {
        {"", "pause", SHOW_TEXT, ""},          {"halted by ", "halted_by", SHOW_TEXT, ""},
        {"on ", "hosts", SHOW_TEXT, " host"},  {"", "round_duration_ms", SHOW_TIME, " in all"},
        {"meets ", "meets", SHOW_WORDS, ""},   {"then ", "unlisted", SHOW_PLURAL, " more"},
        {nullptr, nullptr, SHOW_TEXT, nullptr}};
    char note[2048];
    json_object_set_new(firing, "pause", json_string(field_flag(firing, "paused") ? "paused" : ""));
    phrase(output, parts, firing, note, sizeof note);
    json_object_set_new(firing, "note", json_string_nocheck(note));
    if (!json_is_integer(json_object_get(firing, "usual_duration_ms"))) {
        json_object_set(firing, "usual_duration_ms", json_object_get(firing, "estimated_duration_ms"));
    }
    return json_incref(firing);
}

/* Prints up to `limit` firings of the forecast. `round` is the predicted next round of the rolling job that the user
 * has named, and is printed too. It is NULL if there is no such prediction. */
static void firings_print(struct request *request, struct forecast *forecast, uint64_t limit, json_t *round)
{
    static const struct list_layout layout = {.fields = fields, .none = "no job is due", .summarize = firing_with_note};
    json_t *firings = json_array();
    json_t *firing;
    while ((firing = forecast_next(forecast)) != nullptr && json_array_size(firings) < limit) {
        json_array_append_new(firings, firing);
    }
    if (round != nullptr) {
        (void)json_object_set(json_array_get(firings, 0), "round_duration_ms", json_object_get(round, "duration_ms"));
    }
    listing_print_response(
        request, json_pack("{s:O, s:b, s:O*}", "firings", firings, "truncated", firing != nullptr, "round", round),
        "firings", &layout);
    if (round != nullptr && !request->common.json) {
        next_round_print(request, round);
    }
    if (firing != nullptr && !request->common.json && output_flush(&request->output)) {
        command_complain("more firings follow: raise --limit, or select jobs with --prefix");
    }
    json_decref(firing);
    json_decref(firings);
}

static void slots_read(struct request *request, json_t *slots)
{
    struct pages pages = {.request = request, .path = request_path("/groups", "", ""), .key = "groups"};
    for (const json_t *group; (group = pages_peek(&pages)) != nullptr; pages_advance(&pages)) {
        json_object_set_new(slots, result_string(group, "name"), json_integer(field_number(group, "slots")));
    }
    pages_close(&pages);
}

static void job_add(struct request *request, struct forecast *forecast, const json_t *job, const json_t *slots)
{
    char why[512];
    bool shares_slots = rolling_is_job(job) && result_string(job, "group")[0] != 0;
    int64_t least_turns = shares_slots ? next_round_count_group_turns(request, job, slots) : 0;
    if (!forecast_add(forecast, job, least_turns, why, sizeof why)) {
        command_complain("%s is left out: %s", result_string(job, "id"), why);
    }
}

/* Returns the end of the listed period when --for is not given. That is 24 hours from now by default. If the user named
 * a `job` that has a next firing, the period is extended to include that firing. If it is a rolling job, the period
 * ends at that firing, even if that is sooner. */
static int64_t default_until_s(const json_t *job, int64_t now_s)
{
    int64_t until_s = now_s + DAY_MS / 1000;
    int64_t next_s;
    if (datetime_parse(result_string(job, "next_at"), &next_s) && (next_s > until_s || rolling_is_job(job))) {
        return next_s;
    }
    return until_s;
}

/* Builds and prints the forecast. It reads all jobs that have a timetable, because the jobs that are not selected also
 * compete for the slots of concurrency groups. */
static void next_show(struct request *request, struct forecast_options options, uint64_t span_ms, uint64_t limit)
{
    json_t *named = options.id != nullptr ? lookup_call(request, &collection_jobs, "GET", "", nullptr) : nullptr;
    if (request->code != 0) {
        return;
    }
    struct pages pages;
    (void)collection_list_timetabled_jobs(&pages, request);
    if (!datetime_parse(result_string(pages.page, "now"), &options.now_s)) {
        options.now_s = time(nullptr);
    }
    options.until_s =
        span_ms == OPTION_ABSENT ? default_until_s(named, options.now_s) : options.now_s + (int64_t)(span_ms / 1000);
    options.slots = json_object();
    slots_read(request, options.slots);
    struct forecast *forecast = forecast_open(&options);
    for (const json_t *job; (job = pages_peek(&pages)) != nullptr; pages_advance(&pages)) {
        if (named == nullptr || !result_has_string(job, "id", options.id)) {
            job_add(request, forecast, job, options.slots);
        }
    }
    /* The named job is added separately, because it may be one host of a rolling job (JOB@HOST), which the list of jobs
     * doesn't contain. */
    if (named != nullptr) {
        job_add(request, forecast, named, options.slots);
    }
    pages_close(&pages);
    json_t *round = request->code == 0 && rolling_is_job(named)
                        ? next_round_read(request, named, options.slots, options.now_s)
                        : nullptr;
    if (request->code == 0) {
        firings_print(request, forecast, limit, round);
    }
    forecast_close(forecast);
    json_decref(round);
    json_decref(named);
    json_decref(options.slots);
}

int fleet_next(int argc, char **argv)
{
    struct request request;
    struct forecast_options wanted = {.prefix = ""};
    uint64_t span_ms = OPTION_ABSENT;
    uint64_t limit = DEFAULT_LIMIT;
    const struct option_entry options[] = {
        {"for", 0, "DUR", "how far to look ahead (default: 24h)", .duration_ms = &span_ms},
        {"prefix", 0, "PREFIX", "only the jobs that begin with PREFIX", .text = &wanted.prefix},
        {"all", 'a', nullptr, "list every firing of a job that has over 100, not only the first 3",
         .flag = &wanted.lists_all},
        {"limit", 'n', "N", "at most N firings in all (default: 1000)", .number = &limit},
        {0},
    };
    const struct usage usage = {
        .name = "next",
        .arguments = "[JOB]",
        .about =
            "Lists the coming firings of all jobs in order, with their usual duration or else their estimate.\n"
            "The note says \"paused\" if a pause will cover the firing, and \"meets\" if it will overlap with so\n"
            "many other jobs of its group that the slots do not suffice.\n"
            "\n"
            "With JOB, it lists only that job, and looks as far as its next firing. For a rolling job, the hosts of\n"
            "that round follow in their order; equal numbers may go in any order. A warning says if the round\n"
            "exceeds its window, counting the slots of its groups and the wait for pauses and drains.\n"
            "\n"
            "In a pipe, the columns are planned instant, job, duration, group and note. Those of a host are order,\n"
            "host, stage and note.",
        .example = "baton next --for 7d --prefix billing.\nbaton next patch",
        .options = options};
    if (request_open(&request, &usage, argc, argv)) {
        wanted.id = request.arguments.list[0];
        if (span_ms < 1000 || (span_ms != OPTION_ABSENT && span_ms > (uint64_t)SPAN_MAX_DAYS * DAY_MS) || limit == 0) {
            command_complain("--for must be between 1s and %dd, and --limit at least 1", SPAN_MAX_DAYS);
            request_fail(&request, EXIT_USAGE);
        } else if (wanted.id != nullptr && wanted.prefix[0] != 0) {
            command_complain("give either JOB or --prefix");
            request_fail(&request, EXIT_USAGE);
        } else {
            next_show(&request, wanted, span_ms, limit);
        }
    }
    return request_close(&request);
}
