/* baton show, list and runs: show the state of one lock, all held locks, and a job's recent runs. */
#include <stdio.h>
#include <string.h>

#include "base/format/phrase.h"
#include "cli/api/listing.h"
#include "cli/api/rolling.h"
#include "cli/api/suggest.h"
#include "cli/cmd/command.h"
#include "cli/fleet/lookup.h"
#include "lib/result.h"

/* ---- show ---- */

static void line(struct table *table, enum table_colour colour, const char *title, const char *text)
{
    table_cell(table, TABLE_FAINT, title);
    table_cell(table, colour, text);
}

static void holders_print(struct request *request, struct table *table, const json_t *holders)
{
    static const struct part parts[] = {
        {"", "holder", SHOW_TEXT, ""},
        {"token ", "token", SHOW_NUMBER, ""},
        {"", "remaining_ms", SHOW_TIME, " left"},
        {"since ", "acquired_at", SHOW_INSTANT, ""},
        {"occurrence ", "occurrence", SHOW_TEXT, ""},
        {"attempt ", "attempt", SHOW_NUMBER, ""},
        {"being revoked: ", "revoking", SHOW_FLAG, ""},
        {nullptr, nullptr, SHOW_TEXT, nullptr},
    };
    for (size_t i = 0; i < json_array_size(holders); i++) {
        char text[2048];
        phrase(&request->output, parts, json_array_get(holders, i), text, sizeof text);
        line(table, TABLE_PLAIN, "holder", text);
    }
}

/* Returns a new reference to the run as it should be displayed. If the holder let the lock expire without reporting a
 * result, the version for a terminal says so. It also omits the duration, which is that of the lock and not of the
 * job. */
static json_t *run_summary(const struct output *output, json_t *run)
{
    static const struct part parts[] = {{"", "outcome", SHOW_OUTCOME, ""},
                                        {"", "unreported", SHOW_UNREPORTED, ""},
                                        {nullptr, nullptr, SHOW_TEXT, nullptr}};
    if (!output->is_terminal || !show_was_left_to_expire(run)) {
        return json_incref(run);
    }
    char outcome[64];
    phrase(output, parts, run, outcome, sizeof outcome);
    json_t *summary = json_copy(run);
    (void)json_object_set_new(summary, "outcome", json_string(outcome));
    (void)json_object_del(summary, "duration_ms");
    return summary;
}

static void last_run_print(struct request *request, struct table *table, json_t *run)
{
    static const struct part parts[] = {
        {"", "outcome", SHOW_OUTCOME, ""},
        {"then reported as ", "late_outcome", SHOW_OUTCOME, ""},
        {"", "holder", SHOW_TEXT, ""},
        {"token ", "token", SHOW_NUMBER, ""},
        {"began ", "acquired_at", SHOW_INSTANT, ""},
        {"took ", "duration_ms", SHOW_TIME, ""},
        {"occurrence ", "occurrence", SHOW_TEXT, ""},
        {"revoked by ", "actor", SHOW_TEXT, ""},
        {"because: ", "reason", SHOW_TEXT, ""},
        {"exit code ", "exit_code", SHOW_NUMBER, ""},
        {"message: ", "message", SHOW_TEXT, ""},
        {nullptr, nullptr, SHOW_TEXT, nullptr},
    };
    static const struct show_field outcome = {"", "outcome", SHOW_OUTCOME, false};
    char text[2048];
    enum table_colour colour = show_value(&request->output, &outcome, run, text, sizeof text);
    json_t *summary = run_summary(&request->output, run);
    phrase(&request->output, parts, summary, text, sizeof text);
    json_decref(summary);
    line(table, colour, "last run", text);
}

static void number_line(struct table *table, const char *title, json_int_t number)
{
    char text[32];
    (void)snprintf(text, sizeof text, "%" JSON_INTEGER_FORMAT, number);
    line(table, TABLE_PLAIN, title, text);
}

/* A lock without a policy has one slot, but requests with `overlap` share it. The lock's status doesn't say whether its
 * holders have asked for that, so only their number reveals it. */
static void slots_print(struct table *table, const json_t *policy, const json_t *holders)
{
    if (policy != nullptr) {
        number_line(table, "slots", field_number(policy, "slots"));
    } else {
        line(table, TABLE_PLAIN, "slots",
             json_array_size(holders) > 1 ? "1, or more for runs that allow overlap" : "1");
    }
}

static void status_print(struct request *request, const json_t *status)
{
    json_t *policy = request_try(request, "GET", request_path("/schedules/", request->arguments.list[0], ""));
    if (request->code != 0) {
        return;
    }
    struct table *table = show_record_open(&request->output);
    bool held = json_is_true(json_object_get(status, "held"));
    bool frozen = json_is_true(json_object_get(status, "frozen"));
    line(table, TABLE_PLAIN, "schedule", json_string_value(json_object_get(status, "schedule_id")));
    line(table, held ? TABLE_NOTABLE : TABLE_GOOD, "lock", held ? "held" : "free");
    line(table, frozen ? TABLE_BAD : TABLE_PLAIN, "frozen", frozen ? "yes" : "no");
    number_line(table, "waiting", field_number(status, "waiting"));
    slots_print(table, policy, json_object_get(status, "holders"));
    holders_print(request, table, json_object_get(status, "holders"));
    last_run_print(request, table, json_object_get(status, "last_run"));
    table_close(table);
    json_decref(policy);
}

static void unused_explain(const struct request *request, const char *id)
{
    json_t *job = lookup_peek_job(request, id);
    if (job == nullptr) {
        suggest_warn(request->client, &collection_jobs, id);
    } else if (rolling_is_job(job) && strchr(id, '@') == nullptr) {
        command_complain("each host of this job has its own lock, %s@HOST: see baton status %s", id, id);
    }
    json_decref(job);
}

int command_show(int argc, char **argv)
{
    struct request request;
    const struct usage usage = {.name = "show",
                                .arguments = "JOB",
                                .about = "Shows who has a lock, its numbers of waiters and slots, and its last run.",
                                .example = "baton show nightly"};
    if (request_open(&request, &usage, argc, argv)) {
        json_t *status =
            request_fetch(&request, "GET", request_path("/locks/", request.arguments.list[0], ""), nullptr);
        if (status != nullptr && request.common.json) {
            output_json(&request.output, status);
        } else if (status != nullptr) {
            status_print(&request, status);
        }
        if (status != nullptr && !field_flag(status, "held") && !json_is_object(json_object_get(status, "last_run"))) {
            unused_explain(&request, request.arguments.list[0]);
        }
        json_decref(status);
    }
    return request_close(&request);
}

/* ---- list ---- */

static const struct show_field lock_fields[] = {
    {"SCHEDULE", "schedule_id", SHOW_TEXT, false}, {"HOLDER", "holder", SHOW_TEXT, false},
    {"TOKEN", "token", SHOW_NUMBER, false},        {"LEFT", "remaining_ms", SHOW_TIME, false},
    {"SINCE", "acquired_at", SHOW_INSTANT, false}, {"OCCURRENCE", "occurrence", SHOW_TEXT, true},
    {"REVOKING", "revoking", SHOW_FLAG, false},    {nullptr, nullptr, SHOW_TEXT, false},
};

int command_list(int argc, char **argv)
{
    struct request request;
    const char *holder = nullptr;
    const struct option_entry options[] = {
        {"held-by", 0, "NAME", "only the locks of this host", .text = &holder},
        {0},
    };
    const struct usage usage = {.name = "list",
                                .arguments = "[PREFIX]",
                                .about = "Lists held locks, optionally only of jobs that begin with PREFIX.",
                                .example = "baton list nightly-",
                                .options = options};
    if (request_open(&request, &usage, argc, argv)) {
        char *path = request_query(request_query(request_path("/locks", "", ""), "prefix", request.arguments.list[0]),
                                   "holder", holder);
        listing_print(&request, path, "locks", &(struct list_layout){.fields = lock_fields, .none = "no lock is held"});
    }
    return request_close(&request);
}

/* ---- runs ---- */

static const struct show_field run_fields[] = {
    {"TOKEN", "token", SHOW_NUMBER, false},
    {"HOLDER", "holder", SHOW_TEXT, false},
    {"OUTCOME", "outcome", SHOW_OUTCOME, false},
    {"STARTED", "acquired_at", SHOW_INSTANT, false},
    {"TOOK", "duration_ms", SHOW_TIME, false},
    {"OCCURRENCE", "occurrence", SHOW_TEXT, true},
    {"ATTEMPT", "attempt", SHOW_NUMBER, false},
    {"REPORTED", "late_outcome", SHOW_OUTCOME, false},
    {"BY", "actor", SHOW_TEXT, true},
    {"REASON", "reason", SHOW_TEXT, true},
    {"EXIT", "exit_code", SHOW_NUMBER, false},
    {"MESSAGE", "message", SHOW_TEXT, true},
    {nullptr, nullptr, SHOW_TEXT, false},
};

enum { BRIEF_COLUMNS = 10 };

static json_t *runs_read(struct request *request, const char *id, uint64_t limit)
{
    return request_fetch(request, "GET", request_query_number(request_path("/schedules/", id, "/runs"), "limit", limit),
                         nullptr);
}

/* Merges `more` into `runs`, and keeps the first `limit`. Both arrays are sorted by descending fencing token. */
static void runs_merge(json_t *runs, const json_t *more, uint64_t limit)
{
    size_t at = 0;
    for (size_t i = 0; i < json_array_size(more); i++) {
        json_t *run = json_array_get(more, i);
        for (size_t end = json_array_size(runs); at < end;) {
            size_t middle = (at + end) / 2;
            if (field_number(json_array_get(runs, middle), "token") > field_number(run, "token")) {
                at = middle + 1;
            } else {
                end = middle;
            }
        }
        json_array_insert(runs, at, run);
    }
    while (json_array_size(runs) > limit) {
        json_array_remove(runs, json_array_size(runs) - 1);
    }
}

static void runs_print(struct request *request, const char *id, uint64_t limit, const struct list_layout *layout)
{
    json_t *response = runs_read(request, id, limit);
    json_t *runs = json_object_get(response, "runs");
    json_t *participants = rolling_participants(request, id);
    /* `id` may be a rolling job that was removed. The runs of such a job belong to its participants, which can then be
     * found only in the job's history. */
    if (json_array_size(participants) == 0 && json_array_size(runs) == 0) {
        rolling_add_former_participants(request, id, participants);
    }
    for (size_t i = 0; i < json_array_size(participants) && request->code == 0; i++) {
        json_t *more = runs_read(request, result_string(json_array_get(participants, i), "schedule_id"), limit);
        runs_merge(runs, json_object_get(more, "runs"), limit);
        json_decref(more);
    }
    if (request->code == 0) {
        if (json_array_size(runs) == 0) {
            suggest_warn(request->client, &collection_jobs, id);
        }
        listing_print_response(request, json_incref(response), "runs", layout);
    }
    json_decref(participants);
    json_decref(response);
}

int command_runs(int argc, char **argv)
{
    struct request request;
    uint64_t limit = OPTION_ABSENT;
    bool is_brief = false;
    const struct option_entry options[] = {
        {"limit", 'n', "N", "only the newest N", .number = &limit},
        {"brief", 0, nullptr, "leave out the exit code and the message", .flag = &is_brief},
        {0},
    };
    const struct usage usage = {
        .name = "runs",
        .arguments = "JOB",
        .about = "Lists the recent runs of a job, newest first. The service retains 16, of a rolling job per host.\n"
                 "In a pipe, a run with an exit code or a message has these two as extra columns.",
        .example = "baton runs nightly -n 5",
        .options = options};
    if (request_open(&request, &usage, argc, argv)) {
        struct show_field brief[BRIEF_COLUMNS + 1] = {0};
        memcpy(brief, run_fields, BRIEF_COLUMNS * sizeof *brief);
        const struct list_layout layout = {.fields = is_brief ? brief : run_fields,
                                           .none = "nothing has run",
                                           .base_columns = BRIEF_COLUMNS,
                                           .summarize = run_summary};
        runs_print(&request, request.arguments.list[0], limit, &layout);
    }
    return request_close(&request);
}
