/* Builds the rows of `baton history` (see history.h). */
#include "cli/fleet/history.h"

#include <stdlib.h>
#include <string.h>

#include "cli/api/rolling.h"
#include "cli/api/round_pages.h"
#include "cli/fleet/lookup.h"
#include "lib/result.h"
#include "shared/system/text.h"
#include "shared/time/datetime.h"

enum { NOTE_BYTES = 4096 };

int64_t history_instant_ms(const json_t *row, const char *key)
{
    const char *text = result_string(row, key);
    const char *fraction = strchr(text, '.');
    int64_t at_s;
    return datetime_parse(text, &at_s)
               ? at_s * 1000 + (fraction != nullptr ? strtol(fraction + 1, nullptr, 10) % 1000 : 0)
               : 0;
}

static void row_set_span(json_t *row, const char *key, const char *from, const char *to)
{
    int64_t from_ms = history_instant_ms(row, from);
    int64_t to_ms = history_instant_ms(row, to);
    if (from_ms != 0 && to_ms != 0) {
        (void)json_object_set_new(row, key, json_integer(to_ms > from_ms ? to_ms - from_ms : 0));
    }
}

/* Appends the field's title and its value in `row` to the comma-separated `note`, unless the row has no such value. A
 * field without a title holds a code, whose underscores become spaces. */
static void note_add(char *note, const struct output *output, const struct show_field *field, const json_t *row)
{
    char value[NOTE_BYTES];
    size_t len = strlen(note);
    (void)show_value(output, field, row, value, sizeof value);
    for (char *at = value; field->title[0] == 0 && (at = strchr(at, '_')) != nullptr;) {
        *at = ' ';
    }
    if (value[0] != 0) {
        (void)snprintf(note + len, NOTE_BYTES - len, "%s%s%.2048s", len > 0 ? ", " : "", field->title, value);
    }
}

/* Sets the row's `result` and `note`, and appends the row to `rows`. `text`, which may be empty, is first appended to
 * `note`. */
static void row_add(json_t *rows, json_t *row, const char *result, char *note, const char *text)
{
    size_t len = strlen(note);
    (void)snprintf(note + len, NOTE_BYTES - len, "%s%s", len > 0 && text[0] != 0 ? ": " : "", text);
    (void)json_object_set_new(row, "result", json_string(result));
    (void)json_object_set_new(row, "note", json_string(note));
    (void)json_array_append(rows, row);
}

/* ---- firings and runs ---- */

static void row_describe_end(json_t *row, char *note, const struct output *output)
{
    static const struct show_field exit_code = {"exit code ", "exit_code", SHOW_NUMBER, false};
    if (show_was_left_to_expire(row)) {
        (void)json_object_del(row, "duration_ms");
    }
    note_add(note, output, &(struct show_field){"", "unreported", SHOW_UNREPORTED, false}, row);
    note_add(note, output, &(struct show_field){"", "outlived_lock", SHOW_KEY, false}, row);
    if (field_number(row, "exit_code") != 0) {
        note_add(note, output, &exit_code, row);
    }
    if (json_object_get(row, "host") == nullptr) {
        (void)json_object_set(row, "host", json_object_get(row, "holder"));
    }
}

static void firing_add(json_t *rows, json_t *row, const struct output *output)
{
    static const struct show_field reason = {"", "reason", SHOW_CAUSE, false};
    static const struct show_field details[] = {
        {"", "pending_reason", SHOW_CAUSE, false},
        {"attempt ", "attempts", SHOW_PLURAL, false},
        {"firings: ", "count", SHOW_PLURAL, false},
        {"the first at ", "first_planned_at", SHOW_INSTANT, false},
        {"rerun of ", "rerun_of", SHOW_INSTANT, false},
        {"", "rebooted", SHOW_KEY, false},
        {"same run as ", "shares_run_with", SHOW_TEXT, false},
    };
    char note[NOTE_BYTES] = "";
    bool has_started = history_instant_ms(row, "started_at") != 0;
    (void)json_object_set_new(row, "kind", json_string("firing"));
    (void)json_object_set(row, "at", json_object_get(row, has_started ? "started_at" : "planned_at"));
    row_set_span(row, "lateness_ms", "planned_at", "started_at");
    if (!field_flag(row, "outlived_lock")) { /* otherwise the service has sent the duration */
        row_set_span(row, "duration_ms", "started_at", "ended_at");
    }
    if (result_has_string(row, "reason", "frozen")) {
        (void)snprintf(note, sizeof note, "during a pause");
    } else if (!show_is_skipped(row) &&
               !(result_has_string(row, "reason", "exit_code") && field_number(row, "exit_code") != 0)) {
        note_add(note, output, &reason, row);
    }
    row_describe_end(row, note, output);
    for (size_t i = 0; i < _Countof(details); i++) {
        note_add(note, output, &details[i], row);
    }
    row_add(rows, row, show_is_skipped(row) ? "skipped" : show_state(row, result_string(row, "state")), note,
            result_string(row, "message"));
}

static void firings_add(json_t *rows, const json_t *firings, const struct output *output)
{
    for (size_t i = 0; i < json_array_size(firings); i++) {
        firing_add(rows, json_array_get(firings, i), output);
    }
}

static bool rows_are_before(const json_t *rows, size_t first, int64_t at_ms)
{
    for (size_t i = first; i < json_array_size(rows); i++) {
        if (history_instant_ms(json_array_get(rows, i), "at") >= at_ms) {
            return false;
        }
    }
    return true;
}

/* Strips the rows from index `first` on down to the fields in `columns`. This saves memory, since a large fleet has
 * over 100,000 rows. The fencing token is kept too, because `history_add_runs` matches runs by it. */
static void rows_keep_columns(json_t *rows, size_t first, const struct show_field *columns)
{
    for (size_t i = first; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        json_t *kept = json_pack("{s:O*}", "token", json_object_get(row, "token"));
        for (const struct show_field *column = columns; column->title != nullptr; column++) {
            (void)json_object_set(kept, column->key, json_object_get(row, column->key));
        }
        (void)json_array_set_new(rows, i, kept);
    }
}

/* Adds a row for each host of each round of the job, newest round first. Rounds can overlap in time, so this reads one
 * more page of rounds than `range` seems to need. Returns whether it has added any row. */
static bool rounds_add(struct request *request, const char *id, struct history_range range, json_t *rows)
{
    struct round_pages pages = {.request = request, .job = id};
    size_t n_others = json_array_size(rows);
    for (const json_t *rounds; (rounds = round_pages_next(&pages)) != nullptr;) {
        size_t first = json_array_size(rows);
        for (size_t i = 0; i < json_array_size(rounds); i++) {
            firings_add(rows, json_object_get(json_array_get(rounds, i), "hosts"), &request->output);
        }
        if (range.columns != nullptr) {
            rows_keep_columns(rows, first, range.columns);
        }
        if (first - n_others >= range.limit || rows_are_before(rows, first, range.since_ms)) {
            break;
        }
    }
    round_pages_close(&pages);
    return json_array_size(rows) > n_others;
}

void history_add_firings(struct request *request, const char *id, const json_t *job, struct history_range range,
                         json_t *rows)
{
    bool has_timetable = result_string(job, "cron")[0] != 0 || field_number(job, "every_ms") != 0;
    /* A job without a timetable may be a rolling job that was removed, whose rounds are still recorded. */
    bool may_have_rounds = rolling_is_job(job) || !has_timetable;
    if (!may_have_rounds || !rounds_add(request, id, range, rows)) {
        json_t *response = request_try(request, "GET", request_path("/schedules/", id, "/firings"));
        firings_add(rows, json_object_get(response, "firings"), &request->output);
        json_decref(response);
    }
}

/* Returns the row that has the same fencing token as `run`, or NULL. */
static json_t *rows_find_run(const json_t *rows, const json_t *run)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        if (field_number(json_array_get(rows, i), "token") == field_number(run, "token")) {
            return json_array_get(rows, i);
        }
    }
    return nullptr;
}

/* Returns the text for a run's RESULT column. A client can acquire a lock with "release": false, and let it expire on
 * purpose. Such a run has the outcome `ended`, and counts as a success unless its holder reports another outcome
 * later. */
static const char *run_result(const json_t *run)
{
    const char *late = result_string(run, "late_outcome");
    if (strcmp(late, "succeeded") == 0 || field_flag(run, "unreported")) {
        return "succeeded";
    }
    return show_was_left_to_expire(run) ? late : result_string(run, "outcome");
}

void history_add_runs(struct request *request, const char *id, json_t *rows)
{
    json_t *response = request_try(request, "GET", request_path("/schedules/", id, "/runs"));
    const json_t *runs = json_object_get(response, "runs");
    for (size_t i = 0; i < json_array_size(runs); i++) {
        json_t *run = json_array_get(runs, i);
        const char *result = run_result(run);
        const char *message = result_string(run, "message");
        char note[NOTE_BYTES] = "";
        json_t *firing = rows_find_run(rows, run);
        /* If the holder let the lock expire on purpose, the firing's duration is that of the lock and not of the job,
         * so hide it. `firing_add` can't always do that: once the holder has reported a result afterwards, only the
         * run's record still shows that the lock expired. */
        if (firing != nullptr && show_was_left_to_expire(run)) {
            (void)json_object_del(firing, "duration_ms");
        }
        if (firing != nullptr || (strcmp(result, "abandoned") == 0 && message[0] == 0)) {
            continue;
        }
        (void)json_object_set_new(run, "kind", json_string("run"));
        (void)json_object_set(run, "at", json_object_get(run, "acquired_at"));
        row_set_span(run, "lateness_ms", "occurrence", "acquired_at");
        row_describe_end(run, note, &request->output);
        row_add(rows, run, result, note, message);
    }
    json_decref(response);
}

/* ---- actions ---- */

static void action_add(json_t *rows, json_t *row, const char *id, const struct output *output)
{
    static const struct show_field scope = {"for ", "subject", SHOW_TEXT, false};
    static const struct show_field details[] = {{"by ", "actor", SHOW_TEXT, false},
                                                {"token ", "token_name", SHOW_TEXT, false},
                                                {"from ", "starts_at", SHOW_ZONED, false},
                                                {"until ", "expires_at", SHOW_ZONED, false}};
    char result[NOTE_BYTES] = "";
    char note[NOTE_BYTES] = "";
    (void)json_object_set_new(row, "kind", json_string("action"));
    note_add(result, output, &(struct show_field){"", "action", SHOW_TEXT, false}, row);
    if (!text_is_same(result_string(row, "subject"), id)) {
        note_add(note, output, &scope, row);
    }
    for (size_t i = 0; i < _Countof(details); i++) {
        note_add(note, output, &details[i], row);
    }
    char reason[NOTE_BYTES];
    (void)show_value(output, &(struct show_field){"", "reason", SHOW_REMARK, false}, row, reason, sizeof reason);
    row_add(rows, row, result, note, reason);
}

void history_add_actions(struct request *request, const char *id, json_t *rows)
{
    struct pages pages = {
        .request = request, .path = request_query(request_path("/actions", "", ""), "schedule", id), .key = "actions"};
    for (json_t *row; request->code == 0 && (row = pages_peek(&pages)) != nullptr; pages_advance(&pages)) {
        action_add(rows, row, id, &request->output);
    }
    pages_close(&pages);
}
