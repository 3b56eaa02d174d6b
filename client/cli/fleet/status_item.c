/* Builds and prints one item of `baton status`. A rolling job is halted when its other hosts may not start, because one
 * host has failed or is down. */
#include "cli/fleet/status_item.h"

#include <stdlib.h>
#include <string.h>

#include "base/format/phrase.h"
#include "base/status_entries.h"
#include "cli/fleet/advice.h"
#include "cli/fleet/lookup.h"
#include "lib/result.h"
#include "shared/system/errors.h"
#include "shared/system/text.h"

enum { OUTPUT_LINES = 5, AFFECTED_SHOWN = 20 };

static const struct show_field since_field = {"", "since", SHOW_INSTANT, false};

/* ---- pauses and halts ---- */

void status_item_describe_halt(const json_t *job, char *text, size_t size)
{
    const json_t *halt = json_object_get(job, "halt");
    const char *host = result_string(halt, "host");
    const char *group = result_string(halt, "group");
    if (!json_is_object(halt)) {
        text[0] = 0;
    } else if (result_has_string(halt, "reason", "host_down")) {
        (void)snprintf(text, size, "halted by %s, %s", host,
                       result_has_string(halt, "agent", "stopped") ? "whose agent has stopped" : "which is down");
    } else {
        (void)snprintf(text, size, "halted by %s, where %s%s%s failed (%s)", host, result_string(halt, "job"),
                       group[0] != 0 ? " of group " : "", group, result_string(halt, "reason"));
    }
}

bool status_item_warn_of_halt(const json_t *job, const char *lead)
{
    struct status_item item = {0};
    char text[1024];
    status_item_describe_halt(job, text, sizeof text);
    if (text[0] != 0) {
        advice_waive_halt(&item, json_object_get(job, "halt"));
        command_complain("%s %s: the other hosts start when that one has recovered, or after %s", lead, text,
                         item.command);
    }
    return text[0] != 0;
}

bool status_item_warn_of_pause(const struct output *output, const json_t *job, const char *lead, const char *tail)
{
    static const struct part parts[] = {{"paused by ", "actor", SHOW_TEXT, ""},
                                        {"until ", "expires_at", SHOW_ZONED, ""},
                                        {nullptr, nullptr, SHOW_TEXT, nullptr}};
    const json_t *freeze = json_object_get(job, "freeze");
    struct status_item item = {0};
    char text[1024];
    phrase(output, parts, freeze, text, sizeof text);
    if (text[0] != 0) {
        advice_set(&item, "resume", result_string(freeze, "scope"), "");
        command_complain("%s %s: %s ends that%s", lead, text, item.command, tail);
    }
    return text[0] != 0;
}

/* ---- jobs ---- */

const char *status_item_describe_wait(const char *reason, const char *message)
{
    static const char *const phrases[][2] = {
        {"nobody_asked", "a host to ask for it"},
        {"previous_running", "the previous run to end"},
        {"frozen", "the end of a pause"},
        {"group_full", "a slot in its group"},
        {"cooling_down", "the end of the cool-down"},
        {"could_not_start", "a host that can start it"},
        {"service_down", "a host to ask for it after an outage"},
        {"drained", "an undrained host"},
        {"halted", "the end of a halt"},
        {"declined", "its condition to be met"},
        {"skipped", "a host that does not skip it"},
        {"hosts_busy", "a host that is below its limit of jobs"},
        {"dependency", "a job that it runs after"},
        {"stage", "an earlier stage"},
        {"rebooting", "the end of a reboot"},
    };
    /* `frozen` has a message only if a parent was paused. The firing then waits for a success of that parent, even
     * after the pause. */
    if (strcmp(reason, "frozen") == 0 && message[0] != 0) {
        reason = "dependency";
    }
    for (size_t i = 0; i < _Countof(phrases); i++) {
        if (strcmp(reason, phrases[i][0]) == 0) {
            return phrases[i][1];
        }
    }
    return "another attempt";
}

bool status_item_is_problem(const json_t *job)
{
    return result_has_string(job, "state", "failing") || result_has_string(job, "state", "stuck") ||
           result_has_string(job, "state", "no_host");
}

static void source_describe(struct status_item *item, const json_t *job)
{
    const char *source = result_string(job, "source");
    const char *description = result_string(job, "description");
    if (source[0] != 0 && item->cause[0] != 0) {
        (void)snprintf(item->source, sizeof item->source, "Defined in %s%s%s", source, description[0] != 0 ? ": " : "",
                       description);
    }
}

static void hosts_describe(struct status_item *item, const json_t *job)
{
    const json_t *hosts = json_object_get(job, "failed_hosts");
    size_t count = status_item_is_problem(job) ? json_array_size(hosts) : 0;
    for (size_t i = 0, len = 0; count > 1 && i < count && len < sizeof item->hosts; i++) {
        const char *host = json_string_value(json_array_get(hosts, i));
        len += (size_t)snprintf(item->hosts + len, sizeof item->hosts - len, "%s%s%s",
                                i == 0 ? "Failed for the same reason on " : ", ", host != nullptr ? host : "",
                                i + 1 == count ? "." : "");
    }
}

void status_item_set_commands(struct status_item *item, const struct output *output, const json_t *object,
                              const char *key)
{
    json_t *advised = json_object_get(object, key);
    json_t *commands = output->is_terminal ? status_commands_for_people(advised) : json_incref(advised);
    size_t length = 0;
    item->command[0] = 0;
    for (size_t i = 0; i < json_array_size(commands); i++) {
        const char *command = json_string_value(json_array_get(commands, i));
        const char *separator = i > 0 ? " && " : "";
        if (command == nullptr || length + strlen(separator) + strlen(command) >= sizeof item->command) {
            break; /* never print a truncated command, which would do something else */
        }
        length += (size_t)snprintf(item->command + length, sizeof item->command - length, "%s%s", separator, command);
    }
    json_decref(commands);
    (void)snprintf(item->retry, sizeof item->retry, "%s", result_string(object, "alternative"));
}

void status_item_of_job(struct status_item *item, const struct output *output, const json_t *job)
{
    const json_t *cause = json_object_get(job, "cause");
    const json_t *problem = json_object_get(job, "last_problem");
    *item = (struct status_item){.kind = "job",
                                 .name = result_string(job, "id"),
                                 .state = result_string(job, "state"),
                                 .cause = result_string(cause, "text"),
                                 .output = ""};
    (void)show_value(output, &since_field, job, item->since, sizeof item->since);
    status_item_set_commands(item, output, job, "next_commands");
    source_describe(item, job);
    hosts_describe(item, job);
    static const struct part ack[] = {{"Acknowledged by ", "actor", SHOW_TEXT, ""},
                                      {"until ", "expires_at", SHOW_INSTANT, ""},
                                      {"reason: ", "reason", SHOW_TEXT, ""},
                                      {nullptr, nullptr, SHOW_TEXT, nullptr}};
    phrase(output, ack, json_object_get(job, "acknowledgement"), item->ack, sizeof item->ack);
    const char *round = result_string(json_object_get(job, "round"), "text");
    if (strstr(item->cause, round) == nullptr) {
        (void)snprintf(item->round, sizeof item->round, "Round: %s", round);
    } else if (show_lacks_result(job) && item->cause[0] == 0) {
        item->cause = SHOW_UNREPORTED_TEXT;
    }
    if (!result_has_string(job, "state", "failing") || !status_cause_is_last_problem(job)) {
        return;
    }
    item->output = result_string(problem, "message");
    if (result_has_string(problem, "state", "failed") && result_string(problem, "holder")[0] != 0 &&
        !status_message_has_output(result_string(problem, "reason"), item->output)) {
        status_locate_output(result_string(problem, "holder"), field_flag(job, "agentless") ? nullptr : item->name,
                             item->hint, sizeof item->hint);
    }
}

/* ---- printing ---- */

void status_item_print_line(const struct output *output, const char *indent, const char *text)
{
    char *escaped = text_escape(text);
    size_t room = output->is_terminal ? output->width - strlen(indent) : SIZE_MAX;
    for (const char *rest = escaped; *rest != 0;) {
        size_t len = text_fit_line(rest, room);
        (void)fprintf(output->file, "%s%.*s\n", indent, (int)len, rest);
        rest += len + strspn(rest + len, " ");
    }
    free(escaped);
}

static void output_print(const struct status_item *item, const struct output *output)
{
    char *text = strdup(item->output);
    size_t count = 0;
    const char *lines[OUTPUT_LINES];
    char *rest = nullptr;
    for (char *line = text != nullptr ? strtok_r(text, "\n", &rest) : nullptr; line != nullptr;
         line = strtok_r(nullptr, "\n", &rest)) {
        lines[count++ % OUTPUT_LINES] = line;
    }
    size_t first = count > OUTPUT_LINES ? count - OUTPUT_LINES : 0;
    if (first > 0) {
        char note[512];
        (void)snprintf(note, sizeof note, "(baton status %s shows all %zu lines)", item->name, count);
        status_item_print_line(output, "  ", note);
    }
    for (size_t i = first; i < count; i++) {
        status_item_print_line(output, "  | ", lines[i % OUTPUT_LINES]);
    }
    free(text);
}

static void row_print(const struct status_item *item, const struct output *output)
{
    char text[4096];
    (void)snprintf(text, sizeof text, "%s%s%s", item->output, item->output[0] != 0 && item->hint[0] != 0 ? "\n" : "",
                   item->hint);
    char cause[8192];
    (void)snprintf(cause, sizeof cause, "%s%s%s%s%s%s%s%s", item->ack, item->ack[0] != 0 ? ". " : "", item->cause,
                   item->cause[0] != 0 && item->round[0] != 0 ? " " : "", item->round,
                   item->round[0] != 0 && item->source[0] != 0 ? "." : "", item->source[0] != 0 ? " " : "",
                   item->source);
    const char *const cells[] = {item->kind, item->name, item->state, item->since, cause, text, item->command};
    static const struct table_column columns[_Countof(cells)];
    struct table *table = table_open(output, columns, _Countof(cells));
    for (size_t i = 0; i < _Countof(cells); i++) {
        table_cell(table, TABLE_PLAIN, cells[i]);
    }
    table_close(table);
}

static void affected_print(const struct status_item *item, const struct output *output)
{
    size_t count = json_array_size(item->affected);
    size_t first = strcmp(item->kind, "job") == 0 ? 1 : 0; /* a job's list starts with the job itself */
    char text[AFFECTED_SHOWN * (BATON_NAME_MAX + 2) + 64] = "";
    size_t len = 0;
    for (size_t i = first; i < count && i < first + AFFECTED_SHOWN; i++) {
        const char *id = json_string_value(json_array_get(item->affected, i));
        len += (size_t)snprintf(text + len, sizeof text - len, "%s%.*s", i == first ? "Affects " : ", ", BATON_NAME_MAX,
                                id != nullptr ? id : "");
    }
    if (count > first + AFFECTED_SHOWN) {
        (void)snprintf(text + len, sizeof text - len, " and %zu more", count - first - AFFECTED_SHOWN);
    }
    status_item_print_line(output, "  ", text);
}

/* Prints the advised command on one line, without wrapping, so that the user can copy it. */
static void command_print(const char *command, const struct output *output)
{
    char *escaped = text_escape(command);
    if (escaped[0] != 0) {
        (void)fprintf(output->file, "  Next: %s\n", escaped);
    }
    free(escaped);
}

void status_item_print(const struct status_item *item, const struct output *output)
{
    if (!output->is_terminal) {
        row_print(item, output);
        return;
    }
    char title[1024];
    bool is_job = strcmp(item->kind, "job") == 0;
    (void)snprintf(title, sizeof title, "%s%s%s: %s%s%s", is_job ? "" : item->kind,
                   is_job || item->name[0] == 0 ? "" : " ", item->name, item->state,
                   item->since[0] != 0 ? " since " : "", item->since);
    (void)fprintf(output->file, "\n%s",
                  output->has_colour ? table_colour_code(item->is_quiet ? TABLE_PLAIN : TABLE_BAD) : "");
    status_item_print_line(output, "", title);
    (void)fputs(output->has_colour ? table_colour_code(TABLE_PLAIN) : "", output->file);
    status_item_print_line(output, "  ", item->cause);
    status_item_print_line(output, "  ", item->hosts);
    status_item_print_line(output, "  ", item->ack);
    output_print(item, output);
    status_item_print_line(output, "  ", item->hint);
    status_item_print_line(output, "  ", item->round);
    status_item_print_line(output, "  ", item->source);
    affected_print(item, output);
    command_print(item->command, output);
    status_item_print_line(output, "  ", item->retry);
}
