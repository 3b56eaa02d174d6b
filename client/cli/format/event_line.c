#include "cli/format/event_line.h"

#include <stdlib.h>
#include <string.h>

#include "base/format/phrase.h"
#include "shared/system/text.h"

enum { REST_BYTES = 4096 };

/* How to print one kind of event. `parts` are the fields that make up the details in the last column. */
struct kind {
    const char *name;
    const char *subject; /* the key of the field that names the event's subject; NULL: none */
    enum table_colour colour;
    const struct part *parts;
};

static const struct part grant[] = {{"", "holder", SHOW_TEXT, ""},
                                    {"token ", "token", SHOW_NUMBER, ""},
                                    {"for ", "ttl_ms", SHOW_DURATION, ""},
                                    {"occurrence ", "occurrence", SHOW_TEXT, ""},
                                    {"attempt ", "attempt", SHOW_NUMBER, ""},
                                    {nullptr, nullptr, SHOW_TEXT, nullptr}};
static const struct part run[] = {{"", "holder", SHOW_TEXT, ""},
                                  {"token ", "token", SHOW_NUMBER, ""},
                                  {"", "outcome", SHOW_TEXT, ""},
                                  {"", "unreported", SHOW_UNREPORTED, ""},
                                  {"reported as ", "late_outcome", SHOW_TEXT, ""},
                                  {"after ", "duration_ms", SHOW_TIME, ""},
                                  {"occurrence ", "occurrence", SHOW_TEXT, ""},
                                  {"by ", "actor", SHOW_TEXT, ""},
                                  {"because: ", "reason", SHOW_TEXT, ""},
                                  {"exit code ", "exit_code", SHOW_NUMBER, ""},
                                  {"message: ", "message", SHOW_TEXT, ""},
                                  {nullptr, nullptr, SHOW_TEXT, nullptr}};
static const struct part firing[] = {{"", "reason", SHOW_CAUSE, ""},
                                     {"occurrence ", "occurrence", SHOW_TEXT, ""},
                                     {"rerun of ", "rerun_of", SHOW_INSTANT, ""},
                                     {"forced: ", "forced", SHOW_FLAG, ""},
                                     {"", "count", SHOW_PLURAL, " firings"},
                                     {"from ", "first_planned_at", SHOW_INSTANT, ""},
                                     {"on ", "holder", SHOW_TEXT, ""},
                                     {"", "attempts", SHOW_PLURAL, " attempts"},
                                     {"exit code ", "exit_code", SHOW_NUMBER, ""},
                                     {"message: ", "message", SHOW_TEXT, ""},
                                     {nullptr, nullptr, SHOW_TEXT, nullptr}};
static const struct part timetable[] = {
    {"removed: ", "deleted", SHOW_FLAG, ""},     {"", "cron", SHOW_TEXT, ""},
    {"@every ", "every_ms", SHOW_DURATION, ""},  {"", "timezone", SHOW_TEXT, ""},
    {"window ", "window_ms", SHOW_DURATION, ""}, {"", "max_attempts", SHOW_PLURAL, " attempts"},
    {"enforced: ", "enforced", SHOW_FLAG, ""},   {"unused: ", "unused", SHOW_FLAG, ""},
    {nullptr, nullptr, SHOW_TEXT, nullptr}};
static const struct part mismatch[] = {{"", "kind", SHOW_TEXT, ""},
                                       {"by ", "holder", SHOW_TEXT, ""},
                                       {"occurrence ", "occurrence", SHOW_TEXT, ""},
                                       {nullptr, nullptr, SHOW_TEXT, nullptr}};
static const struct part policy[] = {{"removed: ", "deleted", SHOW_FLAG, ""},
                                     {"estimate ", "estimated_duration_ms", SHOW_DURATION, ""},
                                     {"margin ", "safety_margin_ms", SHOW_DURATION, ""},
                                     {"slots ", "slots", SHOW_NUMBER, ""},
                                     {"group ", "group", SHOW_TEXT, ""},
                                     {"attempts ", "max_attempts", SHOW_NUMBER, ""},
                                     {nullptr, nullptr, SHOW_TEXT, nullptr}};
static const struct part group[] = {{"removed: ", "deleted", SHOW_FLAG, ""},
                                    {"slots ", "slots", SHOW_NUMBER, ""},
                                    {"held ", "held", SHOW_NUMBER, ""},
                                    {nullptr, nullptr, SHOW_TEXT, nullptr}};
static const struct part freeze[] = {{"over: ", "ended", SHOW_FLAG, ""},
                                     {"by ", "actor", SHOW_TEXT, ""},
                                     {"for ", "ttl_ms", SHOW_DURATION, ""},
                                     {"because: ", "reason", SHOW_REMARK, ""},
                                     {nullptr, nullptr, SHOW_TEXT, nullptr}};
static const struct part host[] = {
    {"", "state", SHOW_TEXT, ""}, {"agent ", "agent", SHOW_TEXT, ""}, {nullptr, nullptr, SHOW_TEXT, nullptr}};
static const struct part drain[] = {{"drained: ", "drained", SHOW_YES, ""},
                                    {"by ", "actor", SHOW_TEXT, ""},
                                    {"until ", "expires_at", SHOW_INSTANT, ""},
                                    {"because: ", "reason", SHOW_TEXT, ""},
                                    {nullptr, nullptr, SHOW_TEXT, nullptr}};
static const struct part halt[] = {{"over: ", "ended", SHOW_FLAG, ""},
                                   {"by ", "holder", SHOW_TEXT, ""},
                                   {"", "reason", SHOW_TEXT, ""},
                                   {"group ", "group", SHOW_TEXT, ""},
                                   {nullptr, nullptr, SHOW_TEXT, nullptr}};
static const struct part refused[] = {{"", "detail", SHOW_TEXT, ""}, {nullptr, nullptr, SHOW_TEXT, nullptr}};
static const struct part leader[] = {{"term ", "term", SHOW_NUMBER, ""}, {nullptr, nullptr, SHOW_TEXT, nullptr}};

static const struct part member[] = {{"", "state", SHOW_TEXT, ""}, {nullptr, nullptr, SHOW_TEXT, nullptr}};
static const struct part admin[] = {{"", "method", SHOW_TEXT, ""},
                                    {"", "path", SHOW_TEXT, ""},
                                    {"status ", "status", SHOW_NUMBER, ""},
                                    {nullptr, nullptr, SHOW_TEXT, nullptr}};

static const struct part reset[] = {
    {"events are missing here, up to entry ", "index", SHOW_NUMBER, ": reload the state"},
    {nullptr, nullptr, SHOW_TEXT, nullptr}};

static const struct kind kinds[] = {
    {"granted", "schedule_id", TABLE_GOOD, grant},
    {"renewed", "schedule_id", TABLE_FAINT, grant},
    {"released", "schedule_id", TABLE_PLAIN, run},
    {"expired", "schedule_id", TABLE_BAD, run},
    {"revoked", "schedule_id", TABLE_NOTABLE, run},
    {"missed", "schedule_id", TABLE_BAD, firing},
    {"failed", "schedule_id", TABLE_BAD, firing},
    {"triggered", "schedule_id", TABLE_NOTABLE, firing},
    {"timetable", "schedule_id", TABLE_PLAIN, timetable},
    {"mismatch", "schedule_id", TABLE_NOTABLE, mismatch},
    {"policy", "schedule_id", TABLE_PLAIN, policy},
    {"group", "name", TABLE_PLAIN, group},
    {"freeze", "scope", TABLE_NOTABLE, freeze},
    {"member", "name", TABLE_NOTABLE, member},
    {"refused", "schedule_id", TABLE_FAINT, refused},
    {"admin", "token_name", TABLE_NOTABLE, admin},
    {"leader", "leader", TABLE_NOTABLE, leader},
    {"reset", nullptr, TABLE_BAD, reset},
    {"host", "host", TABLE_NOTABLE, host},
    {"drain", "host", TABLE_NOTABLE, drain},
    {"halt", "job", TABLE_NOTABLE, halt},
};

static const struct kind *kind_find(const char *name, size_t len)
{
    for (size_t i = 0; i < _Countof(kinds); i++) {
        if (strlen(kinds[i].name) == len && memcmp(kinds[i].name, name, len) == 0) {
            return &kinds[i];
        }
    }
    return nullptr;
}

bool event_kinds_check(const char *list)
{
    size_t len;
    do {
        len = strcspn(list, ",");
        if (kind_find(list, len) == nullptr) {
            return false;
        }
        list += len + 1;
    } while (list[-1] != 0);
    return true;
}

/* Prints one column, and ends the line if `width` is 0. Each column is escaped separately, so that a tab in a text such
 * as a reason can't be taken for a column separator. */
static void cell(const struct output *output, const char *text, enum table_colour colour, int width)
{
    char *escaped = text_escape(text != nullptr && text[0] != 0 ? text : "-");
    size_t used = text_width(escaped);
    int padding = output->is_terminal && used < (size_t)width ? width - (int)used : 0;
    bool is_coloured = output->has_colour && colour != TABLE_PLAIN;
    (void)fprintf(output->file, "%s%s%s%*s%s", is_coloured ? table_colour_code(colour) : "", escaped,
                  is_coloured ? table_colour_code(TABLE_PLAIN) : "", padding, "",
                  width == 0            ? "\n"
                  : output->is_terminal ? "  "
                                        : "\t");
    free(escaped);
}

void event_line_print(const struct output *output, const char *name, const json_t *data)
{
    static const struct show_field at = {"", "at", SHOW_INSTANT, false};
    const struct kind *kind = kind_find(name, strlen(name));
    char when[64];
    char rest[REST_BYTES];
    (void)show_value(output, &at, data, when, sizeof when);
    if (kind != nullptr) {
        phrase(output, kind->parts, data, rest, sizeof rest);
    } else {
        char *text = json_dumps(data, JSON_COMPACT);
        (void)snprintf(rest, sizeof rest, "%s", text != nullptr ? text : "");
        free(text);
    }
    cell(output, when, TABLE_FAINT, 19);
    cell(output, name, kind != nullptr && !show_is_skipped(data) ? kind->colour : TABLE_PLAIN, 9);
    cell(output,
         kind != nullptr && kind->subject != nullptr ? json_string_value(json_object_get(data, kind->subject))
                                                     : nullptr,
         TABLE_PLAIN, 16);
    cell(output, rest, TABLE_PLAIN, 0);
}
