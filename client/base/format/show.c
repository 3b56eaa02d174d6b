#include "base/format/show.h"

#include <stdio.h>
#include <string.h>

#include "shared/system/text.h"
#include "shared/time/datetime.h"
#include "shared/time/duration.h"

enum { VALUE_BYTES = 16384 }; /* fits the list of a cluster's members or health reasons; longer values are cut */

/* Converts an instant such as "2026-03-01T02:00:00.312Z" to local time, such as "2026-03-01 03:00:00". Any other text
 * is copied unchanged. */
static void show_local(const char *instant, enum show_kind kind, char *text, size_t size)
{
    int64_t at_s;
    if (!datetime_parse(instant, &at_s)) {
        (void)snprintf(text, size, "%s", instant);
    } else if (kind == SHOW_ZONED) {
        datetime_format_zoned(at_s, text, size);
    } else {
        datetime_format_local(at_s, text, size);
    }
}

static void duration_value(const json_t *value, bool exact, char *text, size_t size)
{
    if (json_is_integer(value) && json_integer_value(value) >= 0) {
        uint64_t ms = (uint64_t)json_integer_value(value);
        duration_format(exact ? ms : duration_coarse(ms), text, size);
    }
}

static void runtime_value(const struct output *output, const json_t *value, char *text, size_t size)
{
    enum { TENTHS_BELOW_MS = 120000 }; /* from this duration on, duration_format uses minutes */
    json_int_t ms = json_integer_value(value);
    if (output->is_terminal && json_is_integer(value) && ms >= 0 && ms < TENTHS_BELOW_MS) {
        (void)snprintf(text, size, "%.1fs", (double)ms / 1000);
    } else {
        duration_value(value, false, text, size);
    }
}

static void words_value(const json_t *value, char *text, size_t size)
{
    size_t len = 0;
    for (size_t i = 0; i < json_array_size(value); i++) {
        const json_t *word = json_array_get(value, i);
        if (len < size && json_is_string(word)) {
            len += (size_t)snprintf(text + len, size - len, "%s%s", len > 0 ? " " : "", json_string_value(word));
        }
    }
}

static enum table_colour outcome_colour(const char *outcome)
{
    static const struct {
        const char *outcome;
        enum table_colour colour;
    } colours[] = {{"succeeded", TABLE_GOOD},  {"failed", TABLE_BAD},      {"expired", TABLE_BAD},
                   {"revoked", TABLE_NOTABLE}, {"ok", TABLE_GOOD},         {"degraded", TABLE_NOTABLE},
                   {"unavailable", TABLE_BAD}, {"unreachable", TABLE_BAD}, {"missed", TABLE_BAD},
                   {"up", TABLE_GOOD},         {"down", TABLE_BAD}};
    for (size_t i = 0; i < _Countof(colours); i++) {
        if (strcmp(outcome, colours[i].outcome) == 0) {
            return colours[i].colour;
        }
    }
    return TABLE_PLAIN;
}

static const char *code_for_terminal(const char *code)
{
    return strcmp(code, "frozen") == 0 ? "paused" : code;
}

static const char *cause_for_terminal(const char *code, const json_t *firing)
{
    bool has_exit_code = json_integer_value(json_object_get(firing, "exit_code")) != 0;
    bool has_message = json_string_length(json_object_get(firing, "message")) > 0; /* such as "halted by db-2" */
    if ((has_exit_code && strcmp(code, "exit_code") == 0) || (has_message && strcmp(code, "halted") == 0)) {
        return "";
    }
    return code_for_terminal(code);
}

static const char *remark_for_terminal(const char *reason)
{
    return strcmp(reason, DEFAULT_PAUSE_REASON) == 0 || strcmp(reason, DEFAULT_STOP_REASON) == 0 ? "" : reason;
}

bool show_is_skipped(const json_t *firing)
{
    return text_is_same(json_string_value(json_object_get(firing, "reason")), "skipped");
}

bool show_was_left_to_expire(const json_t *run)
{
    /* An `ended` run with a late outcome did expire, and was not released as `ended`. */
    bool has_ended = text_is_same(json_string_value(json_object_get(run, "outcome")), "ended");
    return (json_is_true(json_object_get(run, "unreported")) && !json_is_true(json_object_get(run, "released"))) ||
           (has_ended && json_is_string(json_object_get(run, "late_outcome")));
}

bool show_lacks_result(const json_t *object)
{
    const char *late = json_string_value(json_object_get(object, "late_outcome"));
    const char *outcome = late != nullptr ? late : json_string_value(json_object_get(object, "outcome"));
    return json_is_true(json_object_get(object, "released")) ||
           (text_is_same(outcome, "ended") && !show_was_left_to_expire(object));
}

const char *show_state(const json_t *firing, const char *state)
{
    return text_is_same(state, "succeeded") && show_lacks_result(firing) ? "ended" : state;
}

/* If a script reported its result after it had lost its lock, the service knows only an upper bound of its duration.
 * Writes the words that say so into `text`, and returns their length. */
static size_t bound_prefix(const struct show_field *field, const json_t *object, char *text, size_t size)
{
    if (!json_is_true(json_object_get(object, "outlived_lock")) || strcmp(field->key, "duration_ms") != 0) {
        return 0;
    }
    (void)snprintf(text, size, "up to ");
    return strlen(text);
}

enum table_colour show_value(const struct output *output, const struct show_field *field, const json_t *object,
                             char *text, size_t size)
{
    const json_t *value = json_object_get(object, field->key);
    const char *string = json_is_string(value) ? json_string_value(value) : "";
    text[0] = 0;
    size_t prefix_len = bound_prefix(field, object, text, size);
    switch (field->kind) {
    case SHOW_OUTCOME:
        (void)snprintf(text, size, "%s", show_state(object, string));
        return show_is_skipped(object) ? TABLE_PLAIN : outcome_colour(text);
    case SHOW_TEXT:
        (void)snprintf(text, size, "%s", string);
        break;
    case SHOW_CODE:
        (void)snprintf(text, size, "%s", output->is_terminal ? code_for_terminal(string) : string);
        break;
    case SHOW_CAUSE:
        (void)snprintf(text, size, "%s", output->is_terminal ? cause_for_terminal(string, object) : string);
        break;
    case SHOW_REMARK:
        (void)snprintf(text, size, "%s", output->is_terminal ? remark_for_terminal(string) : string);
        break;
    case SHOW_NUMBER:
    case SHOW_PLURAL:
        if (json_is_integer(value) && (field->kind == SHOW_NUMBER || json_integer_value(value) > 1)) {
            (void)snprintf(text, size, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
        }
        break;
    case SHOW_DURATION:
    case SHOW_TIME:
        duration_value(value, field->kind == SHOW_DURATION, text + prefix_len, size - prefix_len);
        break;
    case SHOW_RUNTIME:
        runtime_value(output, value, text + prefix_len, size - prefix_len);
        break;
    case SHOW_INSTANT:
    case SHOW_ZONED:
        if (output->is_terminal) {
            show_local(string, field->kind, text, size);
        } else {
            (void)snprintf(text, size, "%s", string);
        }
        break;
    case SHOW_KEY:
        (void)snprintf(text, size, "%s", json_is_true(value) ? field->key : "");
        break;
    case SHOW_UNREPORTED:
        if (show_lacks_result(object) || (output->is_terminal && json_is_true(value))) {
            (void)snprintf(text, size, SHOW_UNREPORTED_TEXT);
        }
        break;
    case SHOW_WORDS:
        words_value(value, text, size);
        break;
    case SHOW_FLAG:
        (void)snprintf(text, size, "%s", json_is_true(value) ? "yes" : "");
        break;
    case SHOW_YES:
        (void)snprintf(text, size, "%s", json_is_true(value) ? "yes" : json_is_false(value) ? "no" : "");
        break;
    }
    return TABLE_PLAIN;
}

struct table *show_table(const struct output *output, const struct show_field *fields)
{
    struct table_column columns[TABLE_COLUMNS_MAX];
    int n = 0;
    for (; fields[n].title != nullptr; n++) {
        enum show_kind kind = fields[n].kind;
        bool right = kind == SHOW_NUMBER || kind == SHOW_DURATION || kind == SHOW_TIME || kind == SHOW_RUNTIME;
        columns[n] =
            (struct table_column){fields[n].title, right ? TABLE_RIGHT : TABLE_LEFT, .shrinks = fields[n].shrinks};
    }
    return table_open(output, columns, n);
}

void show_row(struct table *table, const struct output *output, const struct show_field *fields, const json_t *object)
{
    char text[VALUE_BYTES];
    for (; fields->title != nullptr; fields++) {
        enum table_colour colour = show_value(output, fields, object, text, sizeof text);
        table_cell(table, colour, text);
    }
}

struct table *show_record_open(const struct output *output)
{
    static const struct table_column columns[2];
    return table_open(output, columns, 2);
}

void show_record_lines(struct table *table, const struct output *output, const struct show_field *fields,
                       const json_t *object)
{
    char text[VALUE_BYTES];
    for (; fields->title != nullptr; fields++) {
        if (json_object_get(object, fields->key) == nullptr) {
            continue;
        }
        enum table_colour colour = show_value(output, fields, object, text, sizeof text);
        table_cell(table, TABLE_FAINT, fields->title);
        table_cell(table, colour, text);
    }
}

void show_record(const struct output *output, const struct show_field *fields, const json_t *object)
{
    struct table *table = show_record_open(output);
    show_record_lines(table, output, fields, object);
    table_close(table);
}
