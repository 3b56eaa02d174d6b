/* baton firings and trigger: a schedule's ledger, and an extra firing. */
#include <stdlib.h>

#include "command/api/actor.h"
#include "command/api/listing.h"
#include "command/cmd/command.h"
#include "command/format/timetable_summary.h"
#include "lib/random.h"

/* ---- firings ---- */

static const struct show_field terminal_fields[] = {
    {"PLANNED", "planned_at", SHOW_INSTANT, false},
    {"STATE", "state", SHOW_OUTCOME, false},
    {"REASON", "reason", SHOW_TEXT, false},
    {"ATTEMPTS", "attempts", SHOW_NUMBER, false},
    {"HOLDER", "holder", SHOW_TEXT, true},
    {"EXIT", "exit_code", SHOW_NUMBER, false},
    {"NOTE", "note", SHOW_TEXT, true},
    {"MESSAGE", "message", SHOW_TEXT, true},
    {NULL, NULL, SHOW_TEXT, false},
};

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
    {NULL, NULL, SHOW_TEXT, false},
};

static const char firings_about[] =
    "Lists the planned firings of a schedule, newest first, with the result of each. Only a schedule with a\n"
    "timetable has firings. A firing is open, running, succeeded, or one of these:\n"
    "\n"
    "failed: it started, but did not succeed. The reason is exit_code, holder_lost (the lock expired, so the\n"
    "result is unknown), revoked, interrupted or max_runtime.\n"
    "\n"
    "missed: it never started. The reason is nobody_asked (no host requested it), previous_running, frozen,\n"
    "group_full, cooling_down, could_not_start or service_down. A long gap is one row with a count.\n"
    "\n"
    "Marks: trigger (opened by an admin), ahead (over an hour ahead of the cluster's clock), unplanned (not in\n"
    "the timetable). A pipe gets these columns: planned, state, reason, attempts, holder, exit code, occurrence,\n"
    "count, first planned, marks, pending reason, token, started, ended, message.";

int command_firings(int argc, char **argv)
{
    struct request request;
    uint64_t limit = OPTION_ABSENT;
    const struct option_entry options[] = {
        {"limit", 'n', "N", "only the newest N rows", .number = &limit},
        {0},
    };
    const struct usage usage = {.name = "firings",
                                .arguments = "SCHEDULE",
                                .about = firings_about,
                                .example = "baton firings nightly -n 10",
                                .options = options};
    if (request_open(&request, &usage, argc, argv)) {
        request.feature = "the firing ledger";
        const struct list_layout layout = {.fields = request.output.is_terminal ? terminal_fields : pipe_fields,
                                           .none = "no firings are recorded (see baton schedule get for the timetable)",
                                           .summarize = firing_summary};
        char *path =
            request_query_number(request_path("/schedules/", request.arguments.list[0], "/firings"), "limit", limit);
        listing_print(&request, path, "firings", &layout);
    }
    return request_close(&request);
}

/* ---- trigger ---- */

static void trigger(struct request *request, const char *schedule, const json_t *body)
{
    static const struct show_field fields[] = {
        {"occurrence", "occurrence", SHOW_TEXT, false},
        {"planned", "planned_at", SHOW_INSTANT, false},
        {"state", "state", SHOW_OUTCOME, false},
        {NULL, NULL, SHOW_TEXT, false},
    };
    char key[RANDOM_KEY_BYTES]; /* so that a retry opens no second firing */
    if (!random_key(key)) {
        command_complain(RANDOM_KEY_FAILED);
        request_fail(request, EXIT_UNAVAILABLE);
        return;
    }
    char *path = request_path("/schedules/", schedule, "/trigger");
    struct baton_call call = {.method = "POST", .path = path, .body = body, .idempotency_key = key, .may_repeat = true};
    request_print(request, request_call(request, &call), fields);
    free(path);
}

int command_trigger(int argc, char **argv)
{
    struct request request;
    const char *actor = NULL;
    const char *reason = NULL;
    const struct option_entry options[] = {
        {"reason", 'r', "TEXT", "reason to record", .text = &reason},
        ACTOR_OPTION(&actor),
        {0},
    };
    const struct usage usage = {
        .name = "trigger",
        .arguments = "SCHEDULE",
        .about = "Opens an extra firing now, which one of the agents that have the job runs. Requires a timetable and\n"
                 "the admin role. It does not wait for the job: baton firings shows the result.",
        .example = "baton trigger nightly --reason \"rerun after the disk was replaced\"",
        .options = options};
    if (request_open(&request, &usage, argc, argv)) {
        request.feature = "triggers";
        json_t *body = actor_body(&request, actor, reason);
        if (body != NULL) {
            trigger(&request, request.arguments.list[0], body);
        }
        json_decref(body);
    }
    return request_close(&request);
}
