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

/* How many jobs without problems are shown without --all. */
enum { SHOWN = 50 };
/* After the first SHOWN jobs without problems, up to SHOWN more are shown if no host can start them or if they wait to
 * reboot. This limits how many jobs are searched for such cases. */
enum { SEARCHED = 2000 };

struct overview {
    struct request *request;
    const char *prefix;
    bool shows_all;
    bool is_strict;

    json_t *counts;
    bool is_restored;
    /* For --json: the hosts that are down or have an agent down, except drained, idle and rebooting ones. */
    struct spool hosts;
    int64_t down_count;
    int64_t agent_down_count;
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
    for (json_t *host; (host = pages_peek(&pages)) != nullptr; pages_advance(&pages)) {
        if (field_flag(host, "drained") || field_flag(host, "idle") || result_string(host, "phase")[0] != 0) {
            continue;
        }
        bool is_down = result_has_string(host, "state", "down");
        overview->down_count += is_down;
        overview->agent_down_count += !is_down;
        if (overview->request->common.json) {
            spool_add_element(&overview->hosts, host);
        }
    }
    pages_close(&pages);
}

static void jobs_read(struct overview *overview)
{
    struct pages pages;
    if (collection_list(&pages, overview->request, &collection_jobs, "no_host,stuck,failing", overview->prefix)) {
        overview->counts = json_incref(json_object_get(pages.page, "counts"));
        overview->is_restored = field_flag(pages.page, "restored");
        do {
            problems_add_page(&overview->list, pages.page);
            pages.at = json_array_size(json_object_get(pages.page, "jobs"));
        } while (!(overview->list.is_brief && overview->list.n_open_of_jobs >= PROBLEMS_SHOWN) &&
                 pages_peek(&pages) != nullptr);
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
        overview->cluster = health_of_cluster(request, nullptr);
        problems_add_nodes(&overview->list, overview->cluster);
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
    if (file == nullptr) {
        abort();
    }
    long long jobs = problem_count(overview->counts) + other_count(overview->counts);
    (void)fprintf(file, "%lld job%s", jobs, jobs == 1 ? "" : "s");
    const char *separator = ": ";
    for (size_t i = 0; i < _Countof(states); i++) {
        long long count = field_number(overview->counts, states[i]);
        if (count > 0) {
            (void)fprintf(file, "%s%lld %s", separator, count, states[i]);
            separator = ", ";
        }
    }
    size_t acknowledged = overview->list.n_acknowledged_jobs;
    if (acknowledged > 0) {
        (void)fprintf(file, "; %zu acknowledged", acknowledged);
    }
    host_count_print(file, overview->down_count, "down");
    host_count_print(file, overview->agent_down_count, "with an agent down");
    host_count_print(file, overview->drained_count, "drained");
    bool is_ok = overview->list.n_open_of_cluster == 0;
    (void)fprintf(file, "; cluster %s", is_ok ? "ok" : overview->is_restored ? "restored" : "degraded");
    (void)fclose(file);
    status_item_print_line(&overview->request->output, "", line);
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
        {nullptr, nullptr, SHOW_TEXT, nullptr}};
    phrase(output, parts, json_array_get(json_object_get(job, "planned_pauses"), 0), note + len, size - len);
}

static void other_add(struct table *table, const struct output *output, json_t *job, const struct show_field *fields)
{
    static const struct part holder[] = {
        {"running on ", "holder", SHOW_TEXT, ""}, {"", "phase", SHOW_TEXT, ""}, {nullptr, nullptr, SHOW_TEXT, nullptr}};
    static const struct part unreported[] = {{"", "unreported", SHOW_UNREPORTED, ""},
                                             {nullptr, nullptr, SHOW_TEXT, nullptr}};
    static const struct part freeze[] = {{"", "reason", SHOW_REMARK, ""},
                                         {"by ", "actor", SHOW_TEXT, ""},
                                         {"until ", "expires_at", SHOW_ZONED, ""},
                                         {nullptr, nullptr, SHOW_TEXT, nullptr}};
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
        {nullptr, nullptr, SHOW_TEXT, false},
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
        for (size_t seen = 0; (shown < most || seen < SEARCHED) && (job = pages_peek(&pages)) != nullptr; seen++) {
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
    problems_print_omission(output, shown >= most ? other_count(overview->counts) - (int64_t)shown : 0,
                            "jobs without problems");
}

/* Prints the document for --json. It has the form of a response to GET /status, with the problems and jobs of all
 * pages, and the extra fields "hosts_down" and "cluster". */
static void document_print(const struct overview *overview)
{
    const struct output *output = &overview->request->output;
    struct pages jobs;
    if (collection_list(&jobs, overview->request, &collection_jobs, nullptr, overview->prefix)) {
        (void)fputc('{', output->file);
        output_json_member(output, "now", json_object_get(jobs.page, "now"));
        output_json_member(output, "restored", json_boolean(overview->is_restored));
        output_json_member(output, "counts", json_object_get(jobs.page, "counts"));
        problems_print_json(&overview->list);
        (void)fputc(',', output->file);
        spool_print_array(&overview->hosts, "hosts_down", output);
        (void)fputc(',', output->file);
        output_json_member(output, "cluster", overview->cluster);
        output_json_member(output, "next", nullptr);
        pages_print_json(&jobs, "");
        (void)fputs(overview->request->code == 0 ? "}\n" : "", output->file);
    }
    pages_close(&jobs);
}

static void overview_show(struct overview *overview)
{
    const struct request *request = overview->request;
    spool_open(&overview->hosts, &request->output);
    problems_open(&overview->list, request,
                  request->output.is_terminal && !overview->shows_all && !request->common.json);
    if (overview_read(overview) && overview->request->common.json) {
        document_print(overview);
    } else if (overview->request->code == 0) {
        summary_print(overview);
        problems_print(&overview->list, problem_count(overview->counts));
        others_print(overview);
    }
    if (overview->list.n_open > 0 || (overview->is_strict && overview->list.n_notes > 0)) {
        request_fail(overview->request, EXIT_REFUSED);
    }
    problems_close(&overview->list);
    json_decref(overview->counts);
    spool_close(&overview->hosts);
    json_decref(overview->cluster);
}

int fleet_status(int argc, char **argv)
{
    struct request request;
    struct overview overview = {.request = &request};
    const struct option_entry options[] = {
        {"prefix", 0, "PREFIX", "only the jobs that begin with PREFIX, and their hosts", .text = &overview.prefix},
        {"all", 'a', nullptr, "do not stop after 50 jobs", .flag = &overview.shows_all},
        {"strict", 0, nullptr, "also exit with 1 if there is a note", .flag = &overview.is_strict},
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
    } else if (request.client != nullptr && request.code == 0) {
        overview_show(&overview);
    }
    return request_close(&request);
}
