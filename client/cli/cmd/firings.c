/* baton firings: lists a job's firings with their results. A rolling job gets one row per round. */
#include "cli/api/listing.h"
#include "cli/api/rolling.h"
#include "cli/api/suggest.h"
#include "cli/cmd/command.h"
#include "cli/format/timetable_summary.h"
#include "lib/result.h"

static const struct show_field terminal_fields[] = {
    {"PLANNED", "planned_at", SHOW_INSTANT, false},
    {"STATE", "state", SHOW_OUTCOME, false},
    {"REASON", "reason", SHOW_TEXT, false},
    {"ATTEMPTS", "attempts", SHOW_NUMBER, false},
    {"HOLDER", "holder", SHOW_TEXT, false},
    {"EXIT", "exit_code", SHOW_NUMBER, false},
    {"NOTE", "note", SHOW_TEXT, false},
    {"MESSAGE", "message", SHOW_TEXT, true},
    {nullptr, nullptr, SHOW_TEXT, false},
};

static const struct show_field round_fields[] = {
    {"PLANNED", "planned_at", SHOW_INSTANT, false},
    {"STATE", "state", SHOW_OUTCOME, false},
    {"HOSTS", "text", SHOW_TEXT, false},
    {"NOTE", "note", SHOW_TEXT, false},
    {"MESSAGE", "message", SHOW_TEXT, true},
    {nullptr, nullptr, SHOW_TEXT, false},
};

enum { COLUMNS_WITHOUT_LINK = 15 };

static const struct show_field pipe_fields[] = {
    {"PLANNED", "planned_at", SHOW_INSTANT, false},
    {"STATE", "state", SHOW_OUTCOME, false},
    {"REASON", "reason", SHOW_TEXT, false},
    {"ATTEMPTS", "attempts", SHOW_NUMBER, false},
    {"HOLDER", "holder", SHOW_TEXT, false},
    {"EXIT", "exit_code", SHOW_NUMBER, false},
    {"OCCURRENCE", "occurrence", SHOW_TEXT, false},
    {"COUNT", "count", SHOW_NUMBER, false},
    {"FIRST", "first_planned_at", SHOW_INSTANT, false},
    {"MARKS", "marks", SHOW_TEXT, false},
    {"PENDING", "pending_reason", SHOW_TEXT, false},
    {"TOKEN", "token", SHOW_NUMBER, false},
    {"STARTED", "started_at", SHOW_INSTANT, false},
    {"ENDED", "ended_at", SHOW_INSTANT, false},
    {"MESSAGE", "message", SHOW_TEXT, false},
    {"LINK", "link", SHOW_TEXT, false},
    {nullptr, nullptr, SHOW_TEXT, false},
};

static const char firings_about[] =
    "Lists the planned firings of a job, newest first, with the result of each. Only a job with a\n"
    "timetable has firings. A firing is open, running, succeeded, or one of these:\n"
    "\n"
    "failed: it started, but did not succeed. The reason is exit_code, holder_lost (the lock expired, so the\n"
    "result is unknown), revoked, stopped, interrupted, max_runtime or unverified (the check did not pass, or\n"
    "the host did not return from its reboot).\n"
    "\n"
    "missed: it never started. The reason is nobody_asked (no host requested it), previous_running, frozen,\n"
    "drained, group_full, cooling_down, could_not_start, service_down, halted, declined, dependency, hosts_busy,\n"
    "rebooting, stage (an earlier one had not finished), ttl_too_short, ttl_too_long, cancelled or skipped (on\n"
    "purpose). A long gap is one row with a count. After a restore, the message says if a firing may have run\n"
    "although it is listed as missed.\n"
    "\n"
    "A rolling job has one row per round, in which a host's retry counts instead of its first turn.\n"
    "JOB@HOST lists the firings of one host.\n"
    "\n"
    "Marks: trigger (opened by an admin), ahead (over an hour ahead of the cluster's clock), unplanned (not in\n"
    "the timetable). A pipe gets these columns: planned, state, reason, attempts, host, exit code, occurrence,\n"
    "count, first planned, marks, pending reason, token, started, ended, message. A rerun and its original\n"
    "have one more, which names the other.";

/* Adds the key "rerun" to each firing that was rerun. Its value is the occurrence of the newest rerun. `firings` is
 * sorted newest first. */
static void reruns_link(json_t *firings)
{
    json_t *reruns = json_object();
    for (size_t i = 0; i < json_array_size(firings); i++) {
        json_t *firing = json_array_get(firings, i);
        const char *original = result_string(firing, "rerun_of");
        if (original[0] == 0) {
            (void)json_object_set(firing, "rerun", json_object_get(reruns, result_string(firing, "planned_at")));
        } else if (json_object_get(reruns, original) == nullptr) {
            (void)json_object_set(reruns, original, json_object_get(firing, "occurrence"));
        }
    }
    json_decref(reruns);
}

static void firings_print(struct request *request, const char *id, uint64_t limit)
{
    json_t *response = rolling_firings(request, id, limit, true);
    json_t *firings = json_object_get(response, "firings");
    bool has_rounds = json_object_get(json_array_get(firings, 0), "text") != nullptr;
    bool is_terminal = request->output.is_terminal;
    const struct show_field *shown = has_rounds ? round_fields : terminal_fields;
    const struct list_layout layout = {.fields = is_terminal ? shown : pipe_fields,
                                       .none = "no firings are recorded (see baton schedule get for the timetable)",
                                       .base_columns = is_terminal ? 0 : COLUMNS_WITHOUT_LINK,
                                       .summarize = firing_summary};
    if (response != nullptr && json_array_size(firings) == 0) {
        suggest_warn(request->client, &collection_jobs, id);
    }
    reruns_link(firings);
    listing_print_response(request, response, "firings", &layout);
}

int command_firings(int argc, char **argv)
{
    struct request request;
    uint64_t limit = OPTION_ABSENT;
    const struct option_entry options[] = {
        {"limit", 'n', "N", "only the newest N rows", .number = &limit},
        {0},
    };
    const struct usage usage = {.name = "firings",
                                .arguments = "JOB",
                                .about = firings_about,
                                .example = "baton firings nightly -n 10",
                                .options = options};
    if (request_open(&request, &usage, argc, argv)) {
        firings_print(&request, request.arguments.list[0], limit);
    }
    return request_close(&request);
}
