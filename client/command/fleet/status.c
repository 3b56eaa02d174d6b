/* baton status: the summary, the problems of jobs, hosts and the cluster, and the other jobs. */
#include <stdlib.h>
#include <string.h>

#include "command/api/health.h"
#include "command/fleet/finding.h"
#include "command/fleet/fleet.h"
#include "command/fleet/job.h"
#include "command/fleet/lookup.h"
#include "command/format/phrase.h"
#include "common/errors.h"
#include "lib/result.h"

enum { SHOWN = 50 };      /* of each list, without --all */
enum { SEARCHED = 2000 }; /* jobs without problems, for those that cannot start */

struct overview {
    struct request *request;
    const char *prefix;
    bool shows_all;

    struct pages jobs; /* those with a problem; all for --json */
    json_t *counts;
    bool is_restored;
    json_t *hosts; /* those that are down or have an agent that is, unless they are drained or rebooting */
    int64_t drained_count;
    json_t *cluster; /* from health_of_cluster */
    json_t *faults;  /* of the cluster: objects with "name", "state", "cause" and "command" */
};

/* ---- reading ---- */

static void hosts_read(struct overview *overview)
{
    struct pages pages;
    (void)lookup_list(&pages, overview->request, &collection_hosts, "down,agent_down", overview->prefix);
    overview->drained_count = field_number(json_object_get(pages.page, "counts"), "drained");
    for (json_t *host; (host = pages_peek(&pages)) != NULL; pages_advance(&pages)) {
        if (!field_flag(host, "drained") && result_string(host, "phase")[0] == 0) {
            json_array_append(overview->hosts, host);
        }
    }
    pages_close(&pages);
}

static void fault_add(struct overview *overview, const char *name, const char *state, const char *cause,
                      const char *command)
{
    json_array_append_new(overview->faults, json_pack("{s:s, s:s, s:o, s:s}", "name", name, "state", state, "cause",
                                                      json_string_nocheck(cause), "command", command));
}

/* Whether the node's host is rebooting, or the node only misses others whose hosts are. */
static bool reboot_explains(struct baton *client, const json_t *health)
{
    static const char lead[] = "member_unreachable: ";
    const json_t *reasons = json_object_get(health, "reasons");
    bool explains_all = json_array_size(reasons) > 0;
    for (size_t i = 0; explains_all && i < json_array_size(reasons); i++) {
        const char *reason = json_string_value(json_array_get(reasons, i));
        char node[BATON_NAME_MAX + 1] = "";
        if (reason != NULL && strncmp(reason, lead, strlen(lead)) == 0) {
            (void)snprintf(node, sizeof node, "%.*s", (int)strcspn(reason + strlen(lead), " "), reason + strlen(lead));
        }
        explains_all = health_node_is_rebooting(client, node);
    }
    return explains_all || health_node_is_rebooting(client, result_string(health, "node"));
}

/* An endpoint that does not respond is no fault by itself: the other nodes report a member that they cannot reach. */
static void faults_find(struct overview *overview)
{
    static const struct show_field reasons = {"", "reasons", SHOW_WORDS, false};
    if (overview->is_restored) {
        fault_add(
            overview, "", "restored",
            "No job starts, because the cluster was restored from a backup. End the freeze once no job of the old "
            "cluster is running.",
            "baton unfreeze '*'");
    }
    const json_t *nodes = json_object_get(overview->cluster, "nodes");
    bool has_response = false;
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *health = json_object_get(json_array_get(nodes, i), "health");
        has_response |= json_is_object(health);
        if (json_is_object(health) && !result_has_string(health, "status", "ok") &&
            !reboot_explains(overview->request->client, health)) {
            char cause[4096];
            (void)show_value(&overview->request->output, &reasons, health, cause, sizeof cause);
            fault_add(overview, result_string(health, "node"), result_string(health, "status"), cause, "baton cluster");
        }
    }
    if (!has_response) {
        fault_add(overview, "", "unreachable", "No node responded to the health check.", "baton cluster");
    }
}

static bool overview_read(struct overview *overview)
{
    struct request *request = overview->request;
    const char *states = request->common.json ? NULL : "no_host,stuck,failing";
    if (lookup_list(&overview->jobs, request, &collection_jobs, states, overview->prefix)) {
        overview->counts = json_incref(json_object_get(overview->jobs.page, "counts"));
        overview->is_restored = field_flag(overview->jobs.page, "restored");
        hosts_read(overview);
    }
    if (request->code == 0) {
        overview->cluster = health_of_cluster(request, NULL);
        faults_find(overview);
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
    FILE *file = overview->request->output.file;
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
    host_count_print(file, down, "down");
    host_count_print(file, (int64_t)json_array_size(overview->hosts) - down, "with an agent down");
    host_count_print(file, overview->drained_count, "drained");
    const json_t *fault = json_array_get(overview->faults, 0);
    (void)fprintf(file, "; cluster %s\n", fault == NULL ? "ok" : overview->is_restored ? "restored" : "degraded");
}

/* A pipe gets the note on standard error, so that its lines stay of one kind. */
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

static void problems_print(struct overview *overview)
{
    const struct output *output = &overview->request->output;
    size_t most = overview->shows_all || !output->is_terminal ? SIZE_MAX : SHOWN;
    struct finding finding;
    size_t shown = 0;
    for (const json_t *job; shown < most && (job = pages_peek(&overview->jobs)) != NULL; shown++) {
        finding_of_job(&finding, output, job);
        finding_print(&finding, output);
        pages_advance(&overview->jobs);
    }
    omission_print(overview, shown == most ? problem_count(overview->counts) - SHOWN : 0, "jobs with problems");
    for (shown = 0; shown < most && shown < json_array_size(overview->hosts); shown++) {
        char cause[2048];
        finding_of_host(&finding, output, json_array_get(overview->hosts, shown), cause, sizeof cause);
        finding_print(&finding, output);
    }
    omission_print(overview, (int64_t)(json_array_size(overview->hosts) - shown), "hosts");
    for (size_t i = 0; i < json_array_size(overview->faults); i++) {
        const json_t *fault = json_array_get(overview->faults, i);
        finding = (struct finding){.kind = "cluster",
                                   .name = result_string(fault, "name"),
                                   .state = result_string(fault, "state"),
                                   .cause = result_string(fault, "cause"),
                                   .output = ""};
        (void)snprintf(finding.command, sizeof finding.command, "%s", result_string(fault, "command"));
        finding_print(&finding, output);
    }
}

static bool cannot_start(const json_t *job)
{
    return result_has_string(json_object_get(job, "cause"), "code", "could_not_start");
}

static void other_add(struct table *table, const struct output *output, json_t *job, const struct show_field *fields)
{
    static const struct part holder[] = {
        {"running on ", "holder", SHOW_TEXT, ""}, {"", "phase", SHOW_TEXT, ""}, {NULL, NULL, SHOW_TEXT, NULL}};
    static const struct part freeze[] = {{"", "reason", SHOW_TEXT, ""},
                                         {"by ", "actor", SHOW_TEXT, ""},
                                         {"until ", "expires_at", SHOW_INSTANT, ""},
                                         {NULL, NULL, SHOW_TEXT, NULL}};
    /* A job that is halted or that no host can start is about to fail. Its paragraph comes before the table, which is printed last. */
    if (!output->is_terminal || cannot_start(job) ||
        (json_is_object(json_object_get(job, "halt")) && !result_has_string(job, "state", "paused"))) {
        struct finding finding;
        finding_of_job(&finding, output, job);
        finding_print(&finding, output);
        return;
    }
    char note[2048];
    if (result_has_string(job, "state", "paused")) {
        phrase(output, freeze, json_object_get(job, "freeze"), note, sizeof note);
    } else if (json_is_object(json_object_get(job, "round"))) {
        (void)snprintf(note, sizeof note, "%s", result_string(json_object_get(job, "round"), "text"));
    } else {
        phrase(output, holder, json_array_get(json_object_get(job, "holders"), 0), note, sizeof note);
    }
    json_object_set_new(job, "note", json_string_nocheck(note));
    show_row(table, output, fields, job);
}

static void others_print(const struct overview *overview)
{
    static const struct show_field fields[] = {
        {"JOB", "id", SHOW_TEXT, false},
        {"STATE", "state", SHOW_TEXT, false},
        {"NEXT FIRING", "next_at", SHOW_INSTANT, false},
        {"NOTE", "note", SHOW_TEXT, true},
        {NULL, NULL, SHOW_TEXT, false},
    };
    static const char *const states[] = {"paused", "new,ok"};
    const struct output *output = &overview->request->output;
    size_t most = overview->shows_all ? SIZE_MAX : SHOWN;
    size_t shown = 0;
    struct table *table = show_table(output, fields);
    for (size_t i = field_number(overview->counts, "paused") > 0 ? 0 : 1; i < 2; i++) {
        struct pages pages;
        (void)lookup_list(&pages, overview->request, &collection_jobs, states[i], overview->prefix);
        json_t *job;
        for (size_t seen = 0; (shown < most || seen < SEARCHED) && (job = pages_peek(&pages)) != NULL; seen++) {
            if (shown < most || (cannot_start(job) && shown - most < SHOWN)) {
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

/* The response to GET /status with the jobs of all pages, then the hosts and the cluster. */
static void document_print(struct overview *overview)
{
    const struct output *output = &overview->request->output;
    json_t *head = json_pack("{s:O?, s:b, s:O?, s:O, s:O?, s:n}", "now", json_object_get(overview->jobs.page, "now"),
                             "restored", overview->is_restored, "counts", overview->counts, "hosts_down",
                             overview->hosts, "cluster", overview->cluster, "next");
    char *text = output_json_text(output, head);
    text[strlen(text) - 1] = ',';
    pages_print_json(&overview->jobs, text);
    (void)fputs(overview->request->code == 0 ? "}\n" : "", output->file);
    free(text);
    json_decref(head);
}

static void overview_show(struct overview *overview)
{
    overview->hosts = json_array();
    overview->faults = json_array();
    if (overview_read(overview) && overview->request->common.json) {
        document_print(overview);
    } else if (overview->request->code == 0) {
        summary_print(overview);
        problems_print(overview);
        others_print(overview);
    }
    if (problem_count(overview->counts) > 0 ||
        json_array_size(overview->hosts) + json_array_size(overview->faults) > 0) {
        request_fail(overview->request, EXIT_REFUSED);
    }
    pages_close(&overview->jobs);
    json_decref(overview->counts);
    json_decref(overview->hosts);
    json_decref(overview->cluster);
    json_decref(overview->faults);
}

int fleet_status(int argc, char **argv)
{
    struct request request;
    struct overview overview = {.request = &request};
    const struct option_entry options[] = {
        {"prefix", 0, "PREFIX", "only the jobs that begin with PREFIX, and their hosts", .text = &overview.prefix},
        {"all", 'a', NULL, "do not stop after 50 jobs", .flag = &overview.shows_all},
        {0},
    };
    const struct usage usage = {
        .name = "status",
        .arguments = "[JOB]",
        .about =
            "Shows what is wrong and what to type next: jobs that are failing, stuck or without a host, hosts that "
            "are\n"
            "down, and the cluster's health. The other jobs follow. Paused jobs, and hosts that are stopped, drained\n"
            "or rebooting for a job, are not problems. With JOB, shows that job and its last error.\n"
            "\n"
            "In a pipe, the summary line is followed by lines with the columns kind (job, host or cluster), name,\n"
            "state, since, cause, output and next command.",
        .example = "baton status\nbaton status nightly",
        .exits = "0    all is well\n1    there is a problem, or no such job",
        .options = options};
    if (request_open(&request, &usage, argc, argv) && request.arguments.count > 0) {
        fleet_job_show(&request);
    } else if (request.client != NULL && request.code == 0) {
        overview_show(&overview);
    }
    return request_close(&request);
}
