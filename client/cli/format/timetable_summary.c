#include "cli/format/timetable_summary.h"

#include <stdio.h>

#include "base/format/phrase.h"

enum { TEXT_BYTES = 8192 }; /* enough to list 16 hosts with names of the maximum length */

const struct show_field timetable_record_fields[] = {
    {"timetable", "expression", SHOW_TEXT, false},
    {"timezone", "timezone", SHOW_TEXT, false},
    {"window", "window_ms", SHOW_DURATION, false},
    {"timetable attempts", "max_attempts", SHOW_NUMBER, false},
    {"retry delay", "retry_delay_ms", SHOW_DURATION, false},
    {"enforced", "enforced", SHOW_YES, false},
    {"warning", "warning", SHOW_TEXT, false},
    {"constraints", "constraints", SHOW_TEXT, false},
    {"next firing", "next_at", SHOW_INSTANT, false},
    {"last firing", "last_firing", SHOW_TEXT, false},
    {"last problem", "last_problem", SHOW_TEXT, false},
    {"open triggers", "triggers", SHOW_TEXT, false},
    {"declared by", "declarers", SHOW_TEXT, false},
    {"conflicts", "conflicts", SHOW_TEXT, false},
    {"last unplanned", "last_unplanned", SHOW_TEXT, false},
    {"declared estimate", "estimated_duration_ms", SHOW_DURATION, false},
    {"declared description", "description", SHOW_TEXT, false},
    {"source", "source", SHOW_TEXT, false},
    {nullptr, nullptr, SHOW_TEXT, false},
};

const struct part constraints_parts[] = {
    {"on each host, ", "parallel", SHOW_NUMBER, " at a time"},
    {"on each host, ", "parallel", SHOW_TEXT, " at once"},
    {"pause ", "pause_ms", SHOW_DURATION, ""},
    {"on error ", "on_error", SHOW_TEXT, ""},
    {"max failures ", "max_failures", SHOW_NUMBER, ""},
    {"max failures ", "max_failures", SHOW_TEXT, ""},
    {"stage ", "stage", SHOW_NUMBER, ""},
    {"stage ", "stage", SHOW_TEXT, ""},
    {"reboots: ", "reboots", SHOW_FLAG, ""},
    {"group ", "group", SHOW_TEXT, ""},
    {"after ", "after", SHOW_WORDS, ""},
    {nullptr, nullptr, SHOW_TEXT, nullptr},
};

/* Sets a string field without checking that it is UTF-8, because `text` may have been truncated inside a character. The
 * text is escaped when it is printed. */
static void text_set(json_t *object, const char *key, const char *text)
{
    json_object_set_new(object, key, json_string_nocheck(text));
}

static void word_append(char text[TEXT_BYTES], size_t *len, const char *word)
{
    if (*len < TEXT_BYTES) {
        *len += (size_t)snprintf(text + *len, TEXT_BYTES - *len, "%s%s", *len > 0 ? "," : "", word);
    }
}

/* Replaces the object in the field `key` by a text that is formatted with `parts`. */
static void flatten_object(const struct output *output, json_t *summary, const char *key, const struct part *parts)
{
    char text[TEXT_BYTES];
    phrase(output, parts, json_object_get(summary, key), text, sizeof text);
    text_set(summary, key, text);
}

/* Replaces the array in the field `key` by a comma-separated list. Its items are names, or firings, which are listed by
 * the name in their field "occurrence". */
static void flatten_array(json_t *summary, const char *key)
{
    char text[TEXT_BYTES] = "";
    size_t len = 0;
    const json_t *items = json_object_get(summary, key);
    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        const char *name = json_string_value(json_is_object(item) ? json_object_get(item, "occurrence") : item);
        word_append(text, &len, name != nullptr && name[0] != 0 ? name : "(anonymous)");
    }
    text_set(summary, key, text);
}

json_t *timetable_summary(const struct output *output, json_t *timetable)
{
    static const struct part expression[] = {{"", "cron", SHOW_TEXT, ""},
                                             {"@every ", "every_ms", SHOW_DURATION, ""},
                                             {nullptr, nullptr, SHOW_TEXT, nullptr}};
    static const struct part firing[] = {{"", "state", SHOW_OUTCOME, ""},      {"", "reason", SHOW_CODE, ""},
                                         {"", "planned_at", SHOW_INSTANT, ""}, {"", "count", SHOW_PLURAL, " firings"},
                                         {"on ", "holder", SHOW_TEXT, ""},     {nullptr, nullptr, SHOW_TEXT, nullptr}};
    static const struct part unplanned[] = {
        {"", "occurrence", SHOW_TEXT, ""}, {"by ", "holder", SHOW_TEXT, ""}, {nullptr, nullptr, SHOW_TEXT, nullptr}};
    json_t *summary = json_object();
    json_object_update(summary, timetable);
    char text[TEXT_BYTES];
    phrase(output, expression, timetable, text, sizeof text);
    text_set(summary, "expression", text);
    flatten_object(output, summary, "last_firing", firing);
    flatten_object(output, summary, "last_problem", firing);
    flatten_object(output, summary, "last_unplanned", unplanned);
    if (json_is_object(json_object_get(summary, "constraints"))) {
        flatten_object(output, summary, "constraints", constraints_parts);
    }
    if (json_is_true(json_object_get(timetable, "fleetlock"))) {
        (void)json_object_del(summary, "enforced");
        text_set(summary, "warning", "FleetLock ignores this timetable");
    }
    flatten_array(summary, "declarers");
    flatten_array(summary, "conflicts");
    flatten_array(summary, "triggers");
    static const char *const optional[] = {"estimated_duration_ms", "description", "source"};
    for (size_t i = 0; i < _Countof(optional); i++) {
        /* Remove a null field, so that the printed record has no line for it. */
        if (json_is_null(json_object_get(summary, optional[i]))) {
            (void)json_object_del(summary, optional[i]);
        }
    }
    return summary;
}

json_t *firing_summary(const struct output *output, json_t *firing)
{
    static const char *const marks[] = {"trigger", "ahead", "unplanned", "forced"};
    static const struct part link[] = {{"rerun of ", "rerun_of", SHOW_INSTANT, ""},
                                       {"rerun as ", "rerun", SHOW_TEXT, ""},
                                       {nullptr, nullptr, SHOW_TEXT, nullptr}};
    static const struct part note[] = {{"", "marks", SHOW_TEXT, ""},
                                       {"", "unreported", SHOW_UNREPORTED, ""},
                                       {"outlived its lock and took ", "duration_ms", SHOW_TIME, ""},
                                       {"", "count", SHOW_PLURAL, " firings"},
                                       {"from ", "first_planned_at", SHOW_INSTANT, ""},
                                       {"", "link", SHOW_TEXT, ""},
                                       {"so far ", "pending_reason", SHOW_TEXT, ""},
                                       {nullptr, nullptr, SHOW_TEXT, nullptr}};
    json_t *summary = json_object();
    json_object_update(summary, firing);
    char text[TEXT_BYTES] = "";
    size_t len = 0;
    for (size_t i = 0; i < _Countof(marks); i++) {
        if (json_is_true(json_object_get(firing, marks[i]))) {
            word_append(text, &len, marks[i]);
        }
    }
    text_set(summary, "marks", text);
    phrase(output, link, firing, text, sizeof text);
    text_set(summary, "link", text);
    phrase(output, note, summary, text, sizeof text);
    text_set(summary, "note", text);
    /* Only a round has "text". */
    if (!output->is_terminal && json_is_string(json_object_get(firing, "text"))) {
        static const struct part round[] = {
            {"", "text", SHOW_TEXT, ""}, {"", "message", SHOW_TEXT, ""}, {nullptr, nullptr, SHOW_TEXT, nullptr}};
        phrase(output, round, firing, text, sizeof text);
        text_set(summary, "message", text);
    }
    return summary;
}
