/* Prints the status of one job. */
#include "cli/fleet/job.h"

#include <stdlib.h>
#include <string.h>

#include "cli/api/rolling.h"
#include "cli/fleet/lookup.h"
#include "cli/fleet/status_item.h"
#include "cli/format/timetable_summary.h"
#include "lib/result.h"
#include "shared/system/errors.h"

static const struct part timetable[] = {{"", "cron", SHOW_TEXT, ""},
                                        {"@every ", "every_ms", SHOW_DURATION, ""},
                                        {"", "timezone", SHOW_TEXT, ""},
                                        {nullptr, nullptr, SHOW_TEXT, nullptr}};
static const struct part holder[] = {{"on ", "holder", SHOW_TEXT, ""},
                                     {"token ", "token", SHOW_NUMBER, ""},
                                     {"since ", "started_at", SHOW_INSTANT, ""},
                                     {"", "phase", SHOW_TEXT, ""},
                                     {nullptr, nullptr, SHOW_TEXT, nullptr}};
static const struct part host[] = {{"", "name", SHOW_TEXT, ""},
                                   {"", "state", SHOW_TEXT, ""},
                                   {"drained: ", "drained", SHOW_FLAG, ""},
                                   {"rebooting: ", "rebooting", SHOW_FLAG, ""},
                                   {"cannot start it: ", "cannot_start", SHOW_TEXT, ""},
                                   {nullptr, nullptr, SHOW_TEXT, nullptr}};
static const struct part freeze[] = {
    {"", "reason", SHOW_TEXT, ""}, {"until ", "expires_at", SHOW_ZONED, ""}, {nullptr, nullptr, SHOW_TEXT, nullptr}};
static const struct part whole_pause[] = {
    {"from ", "starts_at", SHOW_ZONED, ""}, {"until ", "expires_at", SHOW_ZONED, ""},
    {"for ", "scope", SHOW_TEXT, ""},       {"by ", "actor", SHOW_TEXT, ""},
    {"", "reason", SHOW_REMARK, ""},        {nullptr, nullptr, SHOW_TEXT, nullptr}};
static const struct part problem[] = {{"", "at", SHOW_INSTANT, ""},
                                      {"", "state", SHOW_TEXT, ""},
                                      {"", "reason", SHOW_CAUSE, ""},
                                      {"on ", "holder", SHOW_TEXT, ""},
                                      {"exit code ", "exit_code", SHOW_NUMBER, ""},
                                      {nullptr, nullptr, SHOW_TEXT, nullptr}};

static const struct show_field facts[] = {
    {"next firing", "next_at", SHOW_INSTANT, false},
    {"last success", "last_success_at", SHOW_INSTANT, false},
    {"note", "unreported", SHOW_UNREPORTED, false},
    {"problems in a row", "consecutive_problems", SHOW_PLURAL, false},
    {"usual duration", "usual_duration_ms", SHOW_TIME, false},
    {"estimate", "estimated_duration_ms", SHOW_DURATION, false},
    {"group", "group", SHOW_TEXT, false},
    {"description", "description", SHOW_TEXT, false},
    {"source", "source", SHOW_TEXT, false},
    {nullptr, nullptr, SHOW_TEXT, false},
};

/* Adds a table row with `title` for each non-empty line of `text`. An empty text adds no row. */
static void lines_add(struct table *table, const char *title, const char *text)
{
    while (*text != 0) {
        char line[4096];
        size_t len = strcspn(text, "\n");
        (void)snprintf(line, sizeof line, "%.*s", (int)len, text);
        text += len + (text[len] != 0);
        if (len > 0) {
            table_cell(table, TABLE_FAINT, title);
            table_cell(table, TABLE_PLAIN, line);
        }
    }
}

/* Formats `value` with `parts`, and adds the result to the table under `title`. If `value` is an array, each of its
 * objects gets its own row. */
static void phrases_add(struct table *table, const struct output *output, const char *title, const struct part *parts,
                        const json_t *value)
{
    for (size_t i = 0; i < (json_is_array(value) ? json_array_size(value) : 1); i++) {
        char text[2048];
        phrase(output, parts, json_is_array(value) ? json_array_get(value, i) : value, text, sizeof text);
        lines_add(table, title, text);
    }
}

static void pause_add(struct table *table, const struct output *output, const json_t *job)
{
    if (!output->is_terminal) {
        phrases_add(table, output, "freeze", freeze, json_object_get(job, "freeze"));
        return;
    }
    json_t *pause = json_copy(json_object_get(job, "freeze"));
    if (result_has_string(pause, "scope", result_string(job, "id"))) {
        (void)json_object_del(pause, "scope");
    }
    phrases_add(table, output, "pause", whole_pause, pause);
    json_decref(pause);
}

static void round_add(struct table *table, const struct output *output, const json_t *round)
{
    static const struct part summary[] = {
        {"", "planned_at", SHOW_INSTANT, ""}, {"", "text", SHOW_TEXT, ""}, {nullptr, nullptr, SHOW_TEXT, nullptr}};
    static const struct part turn[] = {{"", "host", SHOW_TEXT, ""},
                                       {"", "state", SHOW_OUTCOME, ""},
                                       {"", "unreported", SHOW_UNREPORTED, ""},
                                       {"", "reason", SHOW_CAUSE, ""},
                                       {"so far ", "pending_reason", SHOW_CAUSE, ""},
                                       {"", "progress", SHOW_TEXT, ""},
                                       {"", "rebooted", SHOW_KEY, ""},
                                       {"outlived its lock and took ", "duration_ms", SHOW_TIME, ""},
                                       {"in stage ", "stage", SHOW_NUMBER, ""},
                                       {"exit code ", "exit_code", SHOW_NUMBER, ""},
                                       {"started ", "started_at", SHOW_INSTANT, ""},
                                       {"", "message", SHOW_TEXT, ""},
                                       {nullptr, nullptr, SHOW_TEXT, nullptr}};
    phrases_add(table, output, "round", summary, round);
    const json_t *hosts = json_object_get(round, "hosts");
    for (size_t i = 0; i < json_array_size(hosts); i++) {
        json_t *record = json_copy(json_array_get(hosts, i));
        if (result_string(record, "progress")[0] != 0) {
            (void)json_object_del(record, "pending_reason");
        }
        if (result_has_string(record, "reason", "group_full")) {
            json_object_set_new(record, "reason", json_string("window closed"));
        } else if (result_has_string(record, "reason", "stage")) {
            json_object_set_new(record, "reason", json_string("earlier stage unfinished"));
        } else if (result_has_string(record, "pending_reason", "group_full") ||
                   result_has_string(record, "pending_reason", "stage")) {
            json_object_set_new(record, "pending_reason", json_string("waiting for its turn"));
        } else if (field_number(record, "attempts") > 0 || result_has_string(record, "pending_reason", "halted")) {
            /* Drop the message, which is the run's output or describes the halt. The table has separate rows for
             * both. */
            (void)json_object_del(record, "message");
        }
        phrases_add(table, output, "turn", turn, record);
        json_decref(record);
    }
}

/* Adds a row for each open firing, with what it waits for. The firings of a rolling job have a `host` and are left out,
 * because `round_add` shows those of the current round as turns. */
static void open_firings_add(struct table *table, const struct output *output, const json_t *recent)
{
    static const struct part parts[] = {{"", "planned_at", SHOW_INSTANT, ""},
                                        {"waits for ", "waits_for", SHOW_TEXT, ""},
                                        {"so far ", "pending_reason", SHOW_TEXT, ""},
                                        {"", "message", SHOW_TEXT, ""},
                                        {nullptr, nullptr, SHOW_TEXT, nullptr}};
    for (size_t i = 0; i < json_array_size(recent); i++) {
        json_t *record = json_copy(json_array_get(recent, i));
        if (result_has_string(record, "state", "open") && result_string(record, "host")[0] == 0) {
            const char *reason =
                field_flag(record, "awaits_reboot") ? "rebooting" : result_string(record, "pending_reason");
            const char *obstacle = status_item_describe_wait(reason, result_string(record, "message"));
            json_object_set_new(record, "waits_for", json_string(obstacle));
            if (output->is_terminal) { /* `waits_for` gives the same reason in words */
                (void)json_object_del(record, "pending_reason");
            }
            if (field_number(record, "attempts") > 0) {
                (void)json_object_del(record, "message");
            }
            phrases_add(table, output, "open firing", parts, record);
        }
        json_decref(record);
    }
}

/* Replaces the job's field "round", which only summarizes the round, by the full round with each host's turn. If that
 * cannot be read, the field stays as it is. */
static void round_expand(const struct request *request, json_t *job)
{
    const json_t *round = json_object_get(job, "round");
    if (result_string(round, "occurrence")[0] != 0) {
        json_t *response = request_peek(request->client, rolling_round_path(result_string(job, "id"), round));
        (void)json_object_set(job, "round", json_array_get(json_object_get(response, "rounds"), 0));
        json_decref(response);
    }
}

static void job_print(const struct output *output, const json_t *job)
{
    struct status_item item;
    status_item_of_job(&item, output, job);
    struct table *table = show_record_open(output);
    lines_add(table, "job", item.name);
    table_cell(table, TABLE_FAINT, "state");
    table_cell(table, status_item_is_problem(job) ? TABLE_BAD : TABLE_PLAIN, item.state);
    lines_add(table, "since", item.since);
    /* The row "note" already shows a missing result. On a terminal, the row "pause" gives the cause of a paused job. */
    bool is_cause_repeated = strcmp(item.cause, SHOW_UNREPORTED_TEXT) == 0 ||
                             (output->is_terminal && result_has_string(job, "state", "paused"));
    lines_add(table, "cause", is_cause_repeated ? "" : item.cause);
    lines_add(table, "also", item.hosts);
    lines_add(table, "ack", item.ack);
    pause_add(table, output, job);
    char halt[1024];
    status_item_describe_halt(job, halt, sizeof halt);
    lines_add(table, "halt", halt);
    round_add(table, output, json_object_get(job, "round"));
    open_firings_add(table, output, json_object_get(job, "recent"));
    phrases_add(table, output, "running", holder, json_object_get(job, "holders"));
    phrases_add(table, output, "timetable", timetable, job);
    phrases_add(table, output, "constraints", constraints_parts, json_object_get(job, "constraints"));
    for (const struct show_field *field = facts; field->title != nullptr; field++) {
        char text[2048];
        (void)show_value(output, field, job, text, sizeof text);
        lines_add(table, field->title, text);
    }
    phrases_add(table, output, "planned pause", whole_pause, json_object_get(job, "planned_pauses"));
    phrases_add(table, output, "host", host, json_object_get(job, "hosts"));
    lines_add(table, "conflict",
              field_number(job, "conflicts") > 0
                  ? "hosts declare different timetables or constraints: see baton schedule get"
                  : "");
    const json_t *notes = json_object_get(job, "notes");
    for (size_t i = 0; i < json_array_size(notes); i++) {
        lines_add(table, "note", result_string(json_array_get(notes, i), "text"));
    }
    phrases_add(table, output, "last problem", problem, json_object_get(job, "last_problem"));
    lines_add(table, "output", result_string(json_object_get(job, "last_problem"), "message"));
    lines_add(table, "output", item.hint);
    lines_add(table, "next command", item.command);
    lines_add(table, "alternative", item.retry);
    table_close(table);
}

void fleet_job_show(struct request *request, bool is_strict)
{
    json_t *job = lookup_call(request, &collection_jobs, "GET", "", nullptr);
    if (job != nullptr && request->common.json) {
        output_json(&request->output, job);
    } else if (job != nullptr) {
        round_expand(request, job);
        job_print(&request->output, job);
    }
    const json_t *entry = json_array_get(json_object_get(job, "problems"), 0);
    bool fails = (status_item_is_problem(job) && !field_flag(entry, "acknowledged")) ||
                 (is_strict && json_array_size(json_object_get(job, "notes")) > 0);
    request_fail(request, fails ? EXIT_REFUSED : EXIT_DONE);
    json_decref(job);
}
