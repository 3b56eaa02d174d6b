#include "cli/fleet/finding.h"

#include <stdlib.h>
#include <string.h>

#include "base/format/phrase.h"
#include "base/run_defaults.h"
#include "base/status_entries.h"
#include "cli/fleet/advice.h"
#include "cli/fleet/legacy_status.h"
#include "cli/fleet/lookup.h"
#include "lib/result.h"
#include "shared/system/errors.h"
#include "shared/system/text.h"

enum { OUTPUT_LINES = 5, AFFECTED_SHOWN = 20 };

static const struct show_field since_field = {"", "since", SHOW_INSTANT, false};

/* ---- pauses and halts ---- */

void finding_describe_halt(const json_t *job, char *text, size_t size)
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

bool finding_warn_of_halt(const json_t *job, const char *lead)
{
    struct finding finding = {0};
    char text[1024];
    finding_describe_halt(job, text, sizeof text);
    if (text[0] != 0) {
        advice_waive_halt(&finding, json_object_get(job, "halt"));
        command_complain("%s %s: the other hosts start when that one has recovered, or after %s", lead, text,
                         finding.command);
    }
    return text[0] != 0;
}

bool finding_warn_of_pause(const struct output *output, const json_t *job, const char *lead, const char *tail)
{
    static const struct part parts[] = {{"paused by ", "actor", SHOW_TEXT, ""},
                                        {"until ", "expires_at", SHOW_INSTANT, ""},
                                        {NULL, NULL, SHOW_TEXT, NULL}};
    const json_t *freeze = json_object_get(job, "freeze");
    struct finding finding = {0};
    char text[1024];
    phrase(output, parts, freeze, text, sizeof text);
    if (text[0] != 0) {
        advice_set(&finding, "resume", result_string(freeze, "scope"), "");
        command_complain("%s %s: %s ends that%s", lead, text, finding.command, tail);
    }
    return text[0] != 0;
}

/* ---- jobs ---- */

const char *finding_describe_wait(const char *reason)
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
    for (size_t i = 0; i < sizeof phrases / sizeof phrases[0]; i++) {
        if (strcmp(reason, phrases[i][0]) == 0) {
            return phrases[i][1];
        }
    }
    return "another attempt";
}

bool finding_is_problem(const json_t *job)
{
    return result_has_string(job, "state", "failing") || result_has_string(job, "state", "stuck") ||
           result_has_string(job, "state", "no_host");
}

/* If a job was stopped, got a signal or left processes behind, the first line of the message is baton's own. */
static bool finding_has_output(const json_t *problem)
{
    const char *message = result_string(problem, "message");
    bool has_own_line = !result_has_string(problem, "reason", "exit_code") ||
                        strncmp(message, RUN_CHILDREN_NOTE, strlen(RUN_CHILDREN_NOTE)) == 0 ||
                        strncmp(message, RUN_SIGNAL_MESSAGE, strcspn(RUN_SIGNAL_MESSAGE, "%")) == 0;
    return has_own_line ? strchr(message, '\n') != NULL : message[0] != 0;
}

static void source_describe(struct finding *finding, const json_t *job)
{
    const char *source = result_string(job, "source");
    const char *description = result_string(job, "description");
    if (source[0] != 0 && finding->cause[0] != 0) {
        (void)snprintf(finding->source, sizeof finding->source, "Defined in %s%s%s", source,
                       description[0] != 0 ? ": " : "", description);
    }
}

static void hosts_describe(struct finding *finding, const json_t *job)
{
    const json_t *hosts = json_object_get(job, "failed_hosts");
    size_t count = finding_is_problem(job) ? json_array_size(hosts) : 0;
    for (size_t i = 0, len = 0; count > 1 && i < count && len < sizeof finding->hosts; i++) {
        const char *host = json_string_value(json_array_get(hosts, i));
        len += (size_t)snprintf(finding->hosts + len, sizeof finding->hosts - len, "%s%s%s",
                                i == 0 ? "Failed for the same reason on " : ", ", host != NULL ? host : "",
                                i + 1 == count ? "." : "");
    }
}

void finding_set_commands(struct finding *finding, const json_t *object, const char *key)
{
    const json_t *commands = json_object_get(object, key);
    size_t length = 0;
    finding->command[0] = 0;
    for (size_t i = 0; i < json_array_size(commands); i++) {
        const char *command = json_string_value(json_array_get(commands, i));
        const char *separator = i > 0 ? " && " : "";
        if (command == NULL || length + strlen(separator) + strlen(command) >= sizeof finding->command) {
            break; /* part of a command is another command */
        }
        length +=
            (size_t)snprintf(finding->command + length, sizeof finding->command - length, "%s%s", separator, command);
    }
    (void)snprintf(finding->retry, sizeof finding->retry, "%s", result_string(object, "alternative"));
}

void finding_of_job(struct finding *finding, const struct output *output, const json_t *job)
{
    const json_t *cause = json_object_get(job, "cause");
    const json_t *problem = json_object_get(job, "last_problem");
    *finding = (struct finding){.kind = "job",
                                .name = result_string(job, "id"),
                                .state = result_string(job, "state"),
                                .cause = result_string(cause, "text"),
                                .output = ""};
    (void)show_value(output, &since_field, job, finding->since, sizeof finding->since);
    finding_set_commands(finding, job, "next_commands");
    if (json_object_get(job, "next_commands") == NULL) {
        legacy_status_advise(finding, job);
    }
    source_describe(finding, job);
    hosts_describe(finding, job);
    static const struct part ack[] = {{"Acknowledged by ", "actor", SHOW_TEXT, ""},
                                      {"until ", "expires_at", SHOW_INSTANT, ""},
                                      {"reason: ", "reason", SHOW_TEXT, ""},
                                      {NULL, NULL, SHOW_TEXT, NULL}};
    phrase(output, ack, json_object_get(job, "acknowledgement"), finding->ack, sizeof finding->ack);
    const char *round = result_string(json_object_get(job, "round"), "text");
    if (strstr(finding->cause, round) == NULL) {
        (void)snprintf(finding->round, sizeof finding->round, "Round: %s", round);
    }
    if (!result_has_string(job, "state", "failing") || !status_cause_is_last_problem(job)) {
        return;
    }
    finding->output = result_string(problem, "message");
    if (result_has_string(problem, "state", "failed") && result_string(problem, "holder")[0] != 0 &&
        !finding_has_output(problem)) {
        (void)snprintf(finding->hint, sizeof finding->hint, "Any output is on %s.%s", result_string(problem, "holder"),
                       result_has_string(problem, "reason", "holder_lost") ||
                               result_has_string(problem, "reason", "stopped") ||
                               result_has_string(problem, "reason", "unverified")
                           ? ""
                           : " The job printed nothing, or report_output is off.");
    }
}

/* ---- printing ---- */

void finding_print_line(const struct output *output, const char *indent, const char *text)
{
    char *escaped = text_escape(text);
    size_t room = output->is_terminal ? output->width - strlen(indent) : SIZE_MAX;
    for (const char *rest = escaped; *rest != 0;) {
        size_t used;
        size_t len = text_fit(rest, room, &used);
        const char *blank = rest[len] != 0 ? memrchr(rest, ' ', len + 1) : NULL;
        len = blank != NULL && blank > rest ? (size_t)(blank - rest) : len + strcspn(rest + len, " ");
        (void)fprintf(output->file, "%s%.*s\n", indent, (int)len, rest);
        rest += len + (rest[len] == ' ');
    }
    free(escaped);
}

static void output_print(const struct finding *finding, const struct output *output)
{
    char *text = strdup(finding->output);
    size_t count = 0;
    const char *lines[OUTPUT_LINES];
    char *rest = NULL;
    for (char *line = text != NULL ? strtok_r(text, "\n", &rest) : NULL; line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        lines[count++ % OUTPUT_LINES] = line;
    }
    size_t first = count > OUTPUT_LINES ? count - OUTPUT_LINES : 0;
    if (first > 0) {
        char note[512];
        (void)snprintf(note, sizeof note, "(baton status %s shows all %zu lines)", finding->name, count);
        finding_print_line(output, "  ", note);
    }
    for (size_t i = first; i < count; i++) {
        finding_print_line(output, "  | ", lines[i % OUTPUT_LINES]);
    }
    free(text);
}

static void row_print(const struct finding *finding, const struct output *output)
{
    char text[4096];
    (void)snprintf(text, sizeof text, "%s%s%s", finding->output,
                   finding->output[0] != 0 && finding->hint[0] != 0 ? "\n" : "", finding->hint);
    char cause[8192];
    (void)snprintf(cause, sizeof cause, "%s%s%s%s%s%s%s%s", finding->ack, finding->ack[0] != 0 ? ". " : "",
                   finding->cause, finding->cause[0] != 0 && finding->round[0] != 0 ? " " : "", finding->round,
                   finding->round[0] != 0 && finding->source[0] != 0 ? "." : "", finding->source[0] != 0 ? " " : "",
                   finding->source);
    const char *const cells[] = {finding->kind, finding->name, finding->state,  finding->since,
                                 cause,         text,          finding->command};
    static const struct table_column columns[sizeof cells / sizeof cells[0]];
    struct table *table = table_open(output, columns, sizeof cells / sizeof cells[0]);
    for (size_t i = 0; i < sizeof cells / sizeof cells[0]; i++) {
        table_cell(table, TABLE_PLAIN, cells[i]);
    }
    table_close(table);
}

static void affected_print(const struct finding *finding, const struct output *output)
{
    size_t count = json_array_size(finding->affected);
    size_t first = strcmp(finding->kind, "job") == 0 ? 1 : 0; /* the job itself */
    char text[AFFECTED_SHOWN * (BATON_NAME_MAX + 2) + 64] = "";
    size_t len = 0;
    for (size_t i = first; i < count && i < first + AFFECTED_SHOWN; i++) {
        const char *id = json_string_value(json_array_get(finding->affected, i));
        len += (size_t)snprintf(text + len, sizeof text - len, "%s%.*s", i == first ? "Affects " : ", ", BATON_NAME_MAX,
                                id != NULL ? id : "");
    }
    if (count > first + AFFECTED_SHOWN) {
        (void)snprintf(text + len, sizeof text - len, " and %zu more", count - first - AFFECTED_SHOWN);
    }
    finding_print_line(output, "  ", text);
}

/* Not wrapped, so that it can be copied. */
static void command_print(const char *command, const struct output *output)
{
    char *escaped = text_escape(command);
    if (escaped[0] != 0) {
        (void)fprintf(output->file, "  Next: %s\n", escaped);
    }
    free(escaped);
}

void finding_print(const struct finding *finding, const struct output *output)
{
    if (!output->is_terminal) {
        row_print(finding, output);
        return;
    }
    char title[1024];
    bool is_job = strcmp(finding->kind, "job") == 0;
    (void)snprintf(title, sizeof title, "%s%s%s: %s%s%s", is_job ? "" : finding->kind,
                   is_job || finding->name[0] == 0 ? "" : " ", finding->name, finding->state,
                   finding->since[0] != 0 ? " since " : "", finding->since);
    (void)fprintf(output->file, "\n%s",
                  output->has_colour ? table_colour_code(finding->is_quiet ? TABLE_PLAIN : TABLE_BAD) : "");
    finding_print_line(output, "", title);
    (void)fputs(output->has_colour ? table_colour_code(TABLE_PLAIN) : "", output->file);
    finding_print_line(output, "  ", finding->cause);
    finding_print_line(output, "  ", finding->hosts);
    finding_print_line(output, "  ", finding->ack);
    output_print(finding, output);
    finding_print_line(output, "  ", finding->hint);
    finding_print_line(output, "  ", finding->round);
    finding_print_line(output, "  ", finding->source);
    affected_print(finding, output);
    command_print(finding->command, output);
    finding_print_line(output, "  ", finding->retry);
}
