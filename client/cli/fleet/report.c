/* baton report: each host's last success, result and reboot in rolling jobs. */
#include <string.h>

#include "base/clock.h"
#include "base/format/phrase.h"
#include "cli/api/rolling.h"
#include "cli/fleet/fleet.h"
#include "cli/fleet/history.h"
#include "cli/fleet/lookup.h"
#include "cli/fleet/period.h"
#include "lib/result.h"
#include "shared/system/errors.h"

enum { NOTE_BYTES = 1024 };

static const char about[] =
    "Lists each host of each rolling job, or of the given ones, with its last success, its last result, and the\n"
    "last reboot in a turn of that job.\n"
    "\n"
    "In a pipe, the columns are job, host, last success, last result, last reboot and note.";

static const struct show_field fields[] = {
    {"JOB", "job", SHOW_TEXT, false},
    {"HOST", "host", SHOW_TEXT, false},
    {"LAST SUCCESS", "last_success_at", SHOW_INSTANT, false},
    {"LAST RESULT", "result", SHOW_OUTCOME, false},
    {"LAST REBOOT", "last_reboot_at", SHOW_INSTANT, false},
    {"NOTE", "note", SHOW_TEXT, false},
    {nullptr, nullptr, SHOW_TEXT, false},
};

struct report {
    struct request request;
    uint64_t older_than_ms;     /* OPTION_ABSENT: any age */
    const char *rebooted_since; /* the value of --rebooted-since; NULL: don't filter by reboot */
    int64_t rebooted_since_ms;
    /* The current time. Once a page is read, it is the cluster's time, because the rows' timestamps come from that
     * clock. */
    int64_t now_ms;
    size_t n_read;
    size_t n_selected; /* the rows that pass the filters */
    struct held_listing rows;
};

/* ---- reading ---- */

/* Sets the current time, and resolves --rebooted-since relative to it. Returns false if an error was reported. */
static bool report_set_time(struct report *report, int64_t now_ms)
{
    report->now_ms = now_ms;
    if (report->rebooted_since != nullptr &&
        !period_parse_since("--rebooted-since", report->rebooted_since, now_ms, &report->rebooted_since_ms)) {
        request_fail(&report->request, EXIT_USAGE);
    }
    return report->request.code == 0;
}

static bool report_selects(const struct report *report, const json_t *row)
{
    int64_t success_ms = history_instant_ms(row, "last_success_at");
    int64_t reboot_ms = history_instant_ms(row, "last_reboot_at");
    if (report->older_than_ms != OPTION_ABSENT && success_ms != 0 &&
        report->now_ms - success_ms < (int64_t)report->older_than_ms) {
        return false;
    }
    return report->rebooted_since == nullptr || (reboot_ms != 0 && reboot_ms >= report->rebooted_since_ms);
}

static void explain_empty_job(struct request *request, const char *id)
{
    json_t *job = request_try(request, "GET", request_path(collection_jobs.item_path, id, ""));
    if (rolling_is_job(job) && strchr(id, '@') != nullptr) {
        command_complain("%s is one host of a job: name the job, or see baton history %s", id, id);
    } else if (rolling_is_job(job)) {
        command_complain("the job %s has no hosts: see baton status %s", id, id);
    } else if (job != nullptr) {
        command_complain("%s is not a rolling job: see baton history %s", id, id);
    } else if (request->code == 0) {
        char names[SUGGESTION_BYTES];
        suggest_names(request->client, &collection_jobs, id, names);
        command_complain("there is no job %s%s", id, names);
    }
    request_fail(request, EXIT_REFUSED);
    json_decref(job);
}

/* Loads the first page, and takes the current time from it. Returns false after reporting an error. */
static bool report_begin(struct report *report, struct pages *pages)
{
    struct request *request = &report->request;
    (void)pages_peek(pages);
    int64_t now_ms = history_instant_ms(pages->page, "now");
    if (request->code == 0 && now_ms == 0) {
        command_complain("the endpoint isn't baton: check --endpoint");
        request_fail(request, EXIT_UNAVAILABLE);
    }
    return request->code == 0 && report_set_time(report, now_ms);
}

/* Reads the rows of `job`, or of all rolling jobs if it is NULL, and keeps those that pass the filters. */
static void report_read(struct report *report, const char *job)
{
    struct pages pages = {.request = &report->request,
                          .path = request_query(request_path("/report", "", ""), "schedule", job),
                          .key = "rows"};
    if (report_begin(report, &pages) && job != nullptr && pages_peek(&pages) == nullptr) {
        explain_empty_job(&report->request, job);
    }
    for (json_t *row; (row = pages_peek(&pages)) != nullptr; pages_advance(&pages)) {
        report->n_read++;
        if (report_selects(report, row)) {
            report->n_selected++;
            held_listing_add(&report->rows, row);
        }
    }
    pages_close(&pages);
}

static bool is_repeated(const struct arguments *arguments, int position)
{
    for (int i = 0; i < position; i++) {
        if (strcmp(arguments->list[i], arguments->list[position]) == 0) {
            return true;
        }
    }
    return false;
}

/* ---- printing ---- */

/* Writes the reason for the result of the host's last turn into `text`. Leaves `text` empty if the rest of the row
 * already shows the reason. */
static void describe_result(const json_t *row, char *text, size_t size)
{
    const json_t *result = json_object_get(row, "last_result");
    const char *reason = result_string(result, "reason");
    json_int_t exit_code = json_integer_value(json_object_get(result, "exit_code"));
    text[0] = 0;
    if (!json_is_object(result)) {
        (void)snprintf(text, size, "no turn yet");
    } else if (result_string(result, "progress")[0] != 0) {
        (void)snprintf(text, size, "%s", result_string(result, "progress"));
    } else if (show_lacks_result(result)) {
        (void)snprintf(text, size, SHOW_UNREPORTED_TEXT);
    } else if (strcmp(reason, "exit_code") == 0 && exit_code != 0) {
        (void)snprintf(text, size, "exit code %lld", exit_code);
    } else if (strcmp(reason, "frozen") == 0) {
        (void)snprintf(text, size, "%s", field_flag(row, "paused") ? "" : "during a pause");
    } else if (strcmp(reason, "drained") == 0) {
        (void)snprintf(text, size, "%s", field_flag(row, "drained") ? "" : "during a drain");
    } else if (strcmp(reason, "group_full") == 0) {
        (void)snprintf(text, size, "%s", result_has_string(result, "state", "missed") ? "window closed" : "");
    } else if (strcmp(reason, "skipped") != 0 && strcmp(reason, "exit_code") != 0) {
        (void)snprintf(text, size, "%s", reason);
        for (char *at = text; (at = strchr(at, '_')) != nullptr;) {
            *at = ' ';
        }
    }
}

static json_t *row_summary(const struct output *output, json_t *row)
{
    static const struct part parts[] = {{"", "why", SHOW_TEXT, ""},
                                        {"outlived its lock and took ", "took", SHOW_TEXT, ""},
                                        {"", "halts", SHOW_KEY, " the job"},
                                        {"agent ", "agent", SHOW_TEXT, ""},
                                        {"", "drained", SHOW_KEY, ""},
                                        {"", "paused", SHOW_KEY, ""},
                                        {nullptr, nullptr, SHOW_TEXT, nullptr}};
    char note[NOTE_BYTES];
    json_t *summary = json_copy(row);
    if (result_has_string(row, "agent", "up") || field_flag(row, "rebooting")) {
        (void)json_object_del(summary, "agent");
    }
    describe_result(row, note, sizeof note);
    (void)json_object_set_new(summary, "why", json_string(note));
    /* A result has a duration only if its script outlived the lock. */
    (void)show_value(output, &(struct show_field){"", "duration_ms", SHOW_TIME, false},
                     json_object_get(row, "last_result"), note, sizeof note);
    (void)json_object_set_new(summary, "took", json_string(note));
    phrase(output, parts, summary, note, sizeof note);
    (void)json_object_set_new(summary, "note", json_string(note));
    const json_t *result = json_object_get(row, "last_result");
    (void)json_object_set_new(summary, "result", json_string(show_state(result, result_string(result, "state"))));
    return summary;
}

static const char *describe_empty(const struct report *report)
{
    if (report->n_read == 0) {
        return "no host has a rolling job; baton history --since 7d summarizes the other jobs";
    }
    if (report->rebooted_since == nullptr) {
        return "every host has succeeded in that time";
    }
    return report->older_than_ms == OPTION_ABSENT ? "no host has rebooted since then" : "no host matches both options";
}

static void report_show(struct report *report)
{
    struct request *request = &report->request;
    struct list_layout layout = {.fields = fields, .summarize = row_summary};
    held_listing_open(&report->rows, request, &layout);
    if (request->arguments.count == 0) {
        report_read(report, nullptr);
    }
    for (int i = 0; i < request->arguments.count && request->code == 0; i++) {
        if (!name_is_schedule(request->arguments.list[i])) {
            command_complain("\"%.200s\" is not a job's name (see baton report --help)", request->arguments.list[i]);
            request_fail(request, EXIT_USAGE);
        } else if (!is_repeated(&request->arguments, i)) {
            report_read(report, request->arguments.list[i]);
        }
    }
    layout.none = describe_empty(report);
    held_listing_close(&report->rows, json_pack("{s:o}", "now", field_instant_new(report->now_ms / 1000)), "rows");
    if (report->older_than_ms != OPTION_ABSENT && report->n_selected > 0) {
        request_fail(request, EXIT_REFUSED);
    }
}

int fleet_report(int argc, char **argv)
{
    struct report report = {.older_than_ms = OPTION_ABSENT};
    const struct option_entry options[] = {
        {"older-than", 0, "DUR", "only hosts without a success in that time, whatever the reason",
         .duration_ms = &report.older_than_ms},
        {"rebooted-since", 0, "TIME",
         "only hosts rebooted since then: a duration such as 24h, or a local time such as monday",
         .text = &report.rebooted_since},
        {0},
    };
    const struct usage usage = {
        .name = "report",
        .arguments = "[JOB]...",
        .about = about,
        .example = "baton report\nbaton report patch --older-than 30d\nbaton report --rebooted-since 24h",
        .exits = "1    --older-than has found a host, or a JOB is no rolling job",
        .options = options};
    if (request_open(&report.request, &usage, argc, argv) && report_set_time(&report, (int64_t)clock_wall_ms())) {
        period_warn_of_zone(report.rebooted_since);
        report_show(&report);
    }
    return request_close(&report.request);
}
