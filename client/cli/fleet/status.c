/* baton status: prints a summary line, the problems, the notes, and then the jobs without problems. */
#include <stdlib.h>
#include <string.h>

#include "base/format/phrase.h"
#include "cli/api/health.h"
#include "cli/fleet/fleet.h"
#include "cli/fleet/job.h"
#include "cli/fleet/lookup.h"
#include "cli/fleet/problems.h"
#include "cli/fleet/status_item.h"
#include "lib/result.h"
#include "shared/system/errors.h"

/* How many entries of each list a terminal gets without --all. In a pipe, this limits only the jobs without
 * problems. */
enum { SHOWN = 50 };
/* After the first SHOWN jobs without problems, up to SHOWN more are shown if no host can start them or if they wait to
 * reboot. This limits how many jobs are searched for such cases. */
enum { SEARCHED = 2000 };

struct overview {
    struct request *request;
    const char *prefix;
    bool shows_all;
    bool is_strict;

    json_t *jobs; /* the jobs that have a problem */
    json_t *counts;
    bool is_restored;
    json_t *hosts; /* the hosts that are down or have an agent down, except drained and rebooting ones */
    int64_t drained_count;
    json_t *cluster; /* from health_of_cluster */
    struct problems list;
};

/* ---- reading ---- */

static void hosts_read(struct overview *overview)
{
    struct pages pages;
    (void)collection_list(&pages, overview->request, &collection_hosts, "down,agent_down", overview->prefix);
    overview->drained_count = field_number(json_object_get(pages.page, "counts"), "drained");
    for (json_t *host; (host = pages_peek(&pages)) != NULL; pages_advance(&pages)) {
        if (!field_flag(host, "drained") && result_string(host, "phase")[0] == 0) {
            json_array_append(overview->hosts, host);
        }
    }
    pages_close(&pages);
}

static bool is_brief(const struct overview *overview)
{
    return overview->request->output.is_terminal && !overview->shows_all && !overview->request->common.json;
}

static void jobs_read(struct overview *overview)
{
    struct pages pages;
    if (collection_list(&pages, overview->request, &collection_jobs, "no_host,stuck,failing", overview->prefix)) {
        overview->counts = json_incref(json_object_get(pages.page, "counts"));
        overview->is_restored = field_flag(pages.page, "restored");
        do {
            const json_t *jobs = json_object_get(pages.page, "jobs");
            problems_add_page(&overview->list, pages.page);
            (void)json_array_extend(overview->jobs, (json_t *)jobs);
            pages.at = json_array_size(jobs);
        } while (!(is_brief(overview) && problems_count(&overview->list, "job") >= SHOWN) &&
                 pages_peek(&pages) != NULL);
    }
    pages_close(&pages);
}

static bool overview_read(struct overview *overview)
{
    struct request *request = overview->request;
    jobs_read(overview);
    if (request->code == 0) {
        hosts_read(overview);
    }
    if (request->code == 0) {
        overview->cluster = health_of_cluster(request, NULL);
        problems_add_nodes(&overview->list, request, overview->cluster);
    }
    return request->code == 0;
}

static int64_t problem_count(const json_t *counts)
{
    return field_number(counts, "failing") + field_number(counts, "stuck") + field_number(counts, "no_host");
}

static int64_t other_count(const json_t *counts)
{
    return field_number(counts, "paused") + field_number(counts, "new") + field_number(counts, "ok");
}

/* ---- printing ---- */

static void host_count_print(FILE *file, int64_t count, const char *what)
{
    if (count > 0) {
        (void)fprintf(file, "; %lld host%s %s", (long long)count, count == 1 ? "" : "s", what);
    }
}

static void summary_print(const struct overview *overview)
{
    static const char *const states[] = {"failing", "stuck", "no_host", "paused", "new", "ok"};
    char line[512] = "";
    FILE *file = fmemopen(line, sizeof line, "w");
    if (file == NULL) {
        abort();
    }
    long long jobs = problem_count(overview->counts) + other_count(overview->counts);
    int64_t down = 0;
    for (size_t i = 0; i < json_array_size(overview->hosts); i++) {
        down += result_has_string(json_array_get(overview->hosts, i), "state", "down");
    }
    (void)fprintf(file, "%lld job%s", jobs, jobs == 1 ? "" : "s");
    const char *separator = ": ";
    for (size_t i = 0; i < sizeof states / sizeof states[0]; i++) {
        long long count = field_number(overview->counts, states[i]);
        if (count > 0) {
            (void)fprintf(file, "%s%lld %s", separator, count, states[i]);
            separator = ", ";
        }
    }
    size_t acknowledged = 0;
    for (size_t i = 0; i < json_array_size(overview->jobs); i++) {
        acknowledged += json_object_get(json_array_get(overview->jobs, i), "acknowledgement") != NULL;
    }
    if (acknowledged > 0) {
        (void)fprintf(file, "; %zu acknowledged", acknowledged);
    }
    host_count_print(file, down, "down");
    host_count_print(file, (int64_t)json_array_size(overview->hosts) - down, "with an agent down");
    host_count_print(file, overview->drained_count, "drained");
    bool is_ok = problems_count(&overview->list, "cluster") == 0;
    (void)fprintf(file, "; cluster %s", is_ok ? "ok" : overview->is_restored ? "restored" : "degraded");
    (void)fclose(file);
    status_item_print_line(&overview->request->output, "", line);
}

/* Says that `count` entries were omitted. If the output is a pipe, this goes to standard error, so that the output
 * contains only lines of data. */
static void omission_print(const struct overview *overview, int64_t count, const char *what)
{
    const struct output *output = &overview->request->output;
    if (count > 0 && output->is_terminal) {
        (void)fprintf(output->file, "\n… and %lld more %s: add --all, or select jobs with --prefix\n", (long long)count,
                      what);
    } else if (count > 0) {
        command_complain("%lld more %s are not shown: add --all", (long long)count, what);
    }
}

/* Prints the problems of jobs if `of_jobs` is set, and otherwise those of hosts and the cluster. `is_acknowledged`
 * selects the acknowledged or the unacknowledged ones. Without --all, a terminal gets at most SHOWN entries, plus all
 * problems of the cluster. Returns how many jobs or hosts were omitted. */
static int64_t problems_print_kind(const struct overview *overview, bool of_jobs, bool is_acknowledged)
{
    const json_t *entries = overview->list.problems;
    size_t shown = 0;
    int64_t left = 0;
    for (size_t i = 0; i < json_array_size(entries); i++) {
        const json_t *entry = json_array_get(entries, i);
        if (result_has_string(entry, "kind", "job") != of_jobs ||
            field_flag(entry, "acknowledged") != is_acknowledged) {
            continue;
        }
        if (!is_brief(overview) || result_has_string(entry, "kind", "cluster") || shown++ < SHOWN) {
            problems_print_entry(entry, false, &overview->request->output);
        } else {
            left += of_jobs ? (int64_t)json_array_size(json_object_get(entry, "jobs")) : 1;
        }
    }
    return left;
}

/* Prints the problems, and then the notes. On a terminal, a cause that affects several jobs appears once. In a pipe,
 * each job has its own line. */
static void problems_print(const struct overview *overview)
{
    const struct output *output = &overview->request->output;
    for (size_t i = 0; !output->is_terminal && i < json_array_size(overview->jobs); i++) {
        struct status_item item;
        status_item_of_job(&item, output, json_array_get(overview->jobs, i));
        status_item_print(&item, output);
    }
    int64_t unread = problem_count(overview->counts) - (int64_t)json_array_size(overview->jobs);
    int64_t left = problems_print_kind(overview, true, false);
    omission_print(overview, left + (is_brief(overview) && unread > 0 ? unread : 0), "jobs with problems");
    omission_print(overview, problems_print_kind(overview, false, false), "problems of hosts");
    if (output->is_terminal && problems_count(&overview->list, NULL) < json_array_size(overview->list.problems)) {
        (void)fputs("\nAcknowledged:\n", output->file);
    }
    omission_print(overview, problems_print_kind(overview, true, true), "acknowledged jobs");
    omission_print(overview, problems_print_kind(overview, false, true), "acknowledged hosts");
    const json_t *notes = overview->list.notes;
    size_t shown = 0;
    for (; shown < json_array_size(notes) && (!is_brief(overview) || shown < SHOWN); shown++) {
        problems_print_entry(json_array_get(notes, shown), true, output);
    }
    omission_print(overview, (int64_t)(json_array_size(notes) - shown), "notes");
}

static bool cannot_start(const json_t *job)
{
    return result_has_string(json_object_get(job, "cause"), "code", "could_not_start");
}

static bool waits_to_reboot(const json_t *job)
{
    const json_t *holders = json_object_get(job, "holders");
    for (size_t i = 0; i < json_array_size(holders); i++) {
        if (result_has_string(json_array_get(holders, i), "phase", "waiting_to_reboot")) {
            return true;
        }
    }
    return false;
}

static void note_add_planned_pause(const struct output *output, const json_t *job, char *note, size_t size)
{
    size_t len = strlen(note);
    const struct part parts[] = {
        {len > 0 ? "; pause planned from " : "pause planned from ", "starts_at", SHOW_ZONED, ""},
        {NULL, NULL, SHOW_TEXT, NULL}};
    phrase(output, parts, json_array_get(json_object_get(job, "planned_pauses"), 0), note + len, size - len);
}

static void other_add(struct table *table, const struct output *output, json_t *job, const struct show_field *fields)
{
    static const struct part holder[] = {
        {"running on ", "holder", SHOW_TEXT, ""}, {"", "phase", SHOW_TEXT, ""}, {NULL, NULL, SHOW_TEXT, NULL}};
    static const struct part unreported[] = {{"", "unreported", SHOW_UNREPORTED, ""}, {NULL, NULL, SHOW_TEXT, NULL}};
    static const struct part freeze[] = {{"", "reason", SHOW_REMARK, ""},
                                         {"by ", "actor", SHOW_TEXT, ""},
                                         {"until ", "expires_at", SHOW_ZONED, ""},
                                         {NULL, NULL, SHOW_TEXT, NULL}};
    /* On a terminal, some jobs get a paragraph instead of a table row. A job that no host can start gets one because it
     * is about to fail. So does a rolling job that a failed or down host has halted, unless it is paused. A job that
     * waits to reboot gets one because the reason doesn't fit into a cell. The paragraphs appear above the table, which
     * is only printed when it is closed. In a pipe, every job is printed by `status_item_print`, as one line. */
    if (!output->is_terminal || cannot_start(job) || waits_to_reboot(job) ||
        (json_is_object(json_object_get(job, "halt")) && !result_has_string(job, "state", "paused"))) {
        struct status_item item;
        status_item_of_job(&item, output, job);
        status_item_print(&item, output);
        return;
    }
    char note[2048];
    if (result_has_string(job, "state", "paused")) {
        phrase(output, freeze, json_object_get(job, "freeze"), note, sizeof note);
    } else if (json_is_object(json_object_get(job, "round"))) {
        (void)snprintf(note, sizeof note, "%s", result_string(json_object_get(job, "round"), "text"));
    } else if (json_array_size(json_object_get(job, "holders")) > 0) {
        phrase(output, holder, json_array_get(json_object_get(job, "holders"), 0), note, sizeof note);
    } else {
        phrase(output, unreported, job, note, sizeof note);
    }
    note_add_planned_pause(output, job, note, sizeof note);
    json_object_set_new(job, "note", json_string_nocheck(note));
    show_row(table, output, fields, job);
}

static void others_print(const struct overview *overview)
{
    static const struct show_field fields[] = {
        {"JOB", "id", SHOW_TEXT, false},
        {"STATE", "state", SHOW_TEXT, false},
        {"NEXT FIRING", "next_at", SHOW_INSTANT, false},
        {"NOTE", "note", SHOW_TEXT, false},
        {NULL, NULL, SHOW_TEXT, false},
    };
    static const char *const states[] = {"paused", "new,ok"};
    const struct output *output = &overview->request->output;
    size_t most = overview->shows_all ? SIZE_MAX : SHOWN;
    size_t shown = 0;
    struct table *table = show_table(output, fields);
    for (size_t i = field_number(overview->counts, "paused") > 0 ? 0 : 1; i < 2; i++) {
        struct pages pages;
        (void)collection_list(&pages, overview->request, &collection_jobs, states[i], overview->prefix);
        json_t *job;
        for (size_t seen = 0; (shown < most || seen < SEARCHED) && (job = pages_peek(&pages)) != NULL; seen++) {
            if (shown < most || ((cannot_start(job) || waits_to_reboot(job)) && shown - most < SHOWN)) {
                other_add(table, output, job, fields);
                shown++;
            }
            pages_advance(&pages);
        }
        pages_close(&pages);
    }
    (void)fputs(output->is_terminal && shown > 0 ? "\n" : "", output->file);
    table_close(table);
    omission_print(overview, shown >= most ? other_count(overview->counts) - (int64_t)shown : 0,
                   "jobs without problems");
}

/* Prints the document for --json. It has the form of a response to GET /status, with the problems and jobs of all
 * pages, and the extra fields "hosts_down" and "cluster". */
static void document_print(const struct overview *overview)
{
    const struct output *output = &overview->request->output;
    for (size_t i = 0; i < json_array_size(overview->list.problems); i++) {
        (void)json_object_del(json_array_get(overview->list.problems, i), "job");
    }
    struct pages jobs;
    if (collection_list(&jobs, overview->request, &collection_jobs, NULL, overview->prefix)) {
        json_t *head = json_pack(
            "{s:O?, s:b, s:O?, s:O, s:O, s:O, s:O?, s:n}", "now", json_object_get(jobs.page, "now"), "restored",
            overview->is_restored, "counts", json_object_get(jobs.page, "counts"), "problems", overview->list.problems,
            "notes", overview->list.notes, "hosts_down", overview->hosts, "cluster", overview->cluster, "next");
        char *text = output_json_text(output, head);
        text[strlen(text) - 1] = ',';
        pages_print_json(&jobs, text);
        (void)fputs(overview->request->code == 0 ? "}\n" : "", output->file);
        free(text);
        json_decref(head);
    }
    pages_close(&jobs);
}

static void overview_show(struct overview *overview)
{
    overview->jobs = json_array();
    overview->hosts = json_array();
    problems_open(&overview->list);
    if (overview_read(overview) && overview->request->common.json) {
        document_print(overview);
    } else if (overview->request->code == 0) {
        summary_print(overview);
        problems_print(overview);
        others_print(overview);
    }
    if (problems_count(&overview->list, NULL) > 0 ||
        (overview->is_strict && json_array_size(overview->list.notes) > 0)) {
        request_fail(overview->request, EXIT_REFUSED);
    }
    problems_close(&overview->list);
    json_decref(overview->jobs);
    json_decref(overview->counts);
    json_decref(overview->hosts);
    json_decref(overview->cluster);
}

int fleet_status(int argc, char **argv)
{
    struct request request;
    struct overview overview = {.request = &request};
    const struct option_entry options[] = {
        {"prefix", 0, "PREFIX", "only the jobs that begin with PREFIX, and their hosts", .text = &overview.prefix},
        {"all", 'a', NULL, "do not stop after 50 jobs", .flag = &overview.shows_all},
        {"strict", 0, NULL, "also exit with 1 if there is a note", .flag = &overview.is_strict},
        {0},
    };
    const struct usage usage = {
        .name = "status",
        .arguments = "[JOB]",
        .about =
            "Shows what is wrong with jobs, hosts and the cluster, and what to type next. Notes and the other jobs\n"
            "follow. Paused jobs, and hosts that are stopped, drained or rebooting for a job, are not problems. With\n"
            "JOB, shows that job, what its open firing waits for, and its last error.\n"
            "\n"
            "In a pipe, the summary line is followed by lines with the columns kind (job, host, cluster or note),\n"
            "name, state, since, cause, output and next command.",
        .example = "baton status\nbaton status nightly",
        .exits = "0    all is well\n1    there is a problem, or no such job",
        .options = options};
    if (request_open(&request, &usage, argc, argv) && request.arguments.count > 0) {
        fleet_job_show(&request, overview.is_strict);
    } else if (request.client != NULL && request.code == 0) {
        overview_show(&overview);
    }
    return request_close(&request);
}
