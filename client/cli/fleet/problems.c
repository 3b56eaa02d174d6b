/* Collects and prints the entries of `baton status`: its problems and its notes. */
#include "cli/fleet/problems.h"

#include <string.h>

#include "base/status_entries.h"
#include "cli/api/health.h"
#include "cli/fleet/lookup.h"
#include "cli/fleet/status_item.h"
#include "lib/result.h"
#include "shared/system/errors.h"

void problems_open(struct problems *list, const struct request *request, bool is_brief)
{
    *list = (struct problems){
        .request = request, .is_brief = is_brief, .cluster_problems = json_array(), .cluster_notes = json_array()};
    for (int i = 0; i < PROBLEM_SECTIONS; i++) {
        spool_open(&list->sections[i].spool, &request->output);
    }
}

void problems_close(struct problems *list)
{
    for (int i = 0; i < PROBLEM_SECTIONS; i++) {
        spool_close(&list->sections[i].spool);
    }
    json_decref(list->cluster_problems);
    json_decref(list->cluster_notes);
    json_decref(list->first_page);
}

/* ---- one entry ---- */

/* Prints an entry as a paragraph on a terminal, or as one line in a pipe. `job` is the status of the job whose state
 * the entry causes, or NULL. In a pipe, that job has its own line instead. */
static void entry_print(const json_t *entry, const json_t *job, bool is_note, const struct output *output)
{
    static const struct show_field since = {"", "since", SHOW_INSTANT, false};
    const char *code = result_string(entry, "code");
    struct status_item item = {.kind = is_note ? "note" : result_string(entry, "kind"),
                               .name = result_string(entry, "name"),
                               .state = code,
                               .cause = result_string(entry, "text"),
                               .output = ""};
    char cause[2048];
    if (job != nullptr && !output->is_terminal) {
        return;
    }
    if (job != nullptr) {
        status_item_of_job(&item, output, job);
    } else if (strcmp(item.kind, "cluster") == 0 && strcmp(code, "restored") != 0 && strcmp(code, "unreachable") != 0) {
        (void)snprintf(cause, sizeof cause, "%s: %s", code, item.cause);
        item.state = "degraded";
        item.cause = cause;
    }
    (void)show_value(output, &since, entry, item.since, sizeof item.since);
    status_item_set_commands(&item, output, entry, "next");
    const json_t *jobs = json_object_get(entry, "jobs");
    bool is_shared = result_has_string(entry, "kind", "job") && json_array_size(jobs) > 1;
    item.affected = !is_note || is_shared ? jobs : nullptr;
    item.is_quiet = is_note || field_flag(entry, "acknowledged");
    status_item_print(&item, output);
}

/* Returns whether the section has room for another entry, and then counts that entry. */
static bool section_admits(struct problems *list, enum problem_section section)
{
    return !list->is_brief || list->sections[section].n_shown++ < PROBLEMS_SHOWN;
}

static void problem_add(struct problems *list, const json_t *entry, const json_t *job)
{
    bool is_of_job = result_has_string(entry, "kind", "job");
    bool is_of_cluster = result_has_string(entry, "kind", "cluster");
    enum problem_section section;
    if (field_flag(entry, "acknowledged")) {
        section = is_of_job ? SECTION_ACKNOWLEDGED_JOBS : SECTION_ACKNOWLEDGED_HOSTS;
        list->n_acknowledged++;
    } else {
        section = is_of_job ? SECTION_JOBS : SECTION_HOSTS;
        list->n_open++;
        list->n_open_of_jobs += is_of_job;
        list->n_open_of_cluster += is_of_cluster;
    }
    if (list->request->common.json) {
        spool_add_element(&list->sections[0].spool, entry);
    } else if (is_of_cluster || section_admits(list, section)) {
        entry_print(entry, job, false, &list->sections[section].spool.output);
    } else {
        list->sections[section].n_omitted += is_of_job ? (int64_t)json_array_size(json_object_get(entry, "jobs")) : 1;
    }
}

static void note_add(struct problems *list, const json_t *entry)
{
    struct spool *spool = &list->sections[SECTION_NOTES].spool;
    list->n_notes++;
    if (list->request->common.json) {
        spool_add_element(spool, entry);
    } else if (section_admits(list, SECTION_NOTES)) {
        entry_print(entry, nullptr, true, &spool->output);
    } else {
        list->sections[SECTION_NOTES].n_omitted++;
    }
}

/* ---- the service's entries ---- */

static void job_add(struct problems *list, const json_t *job)
{
    const struct output *output = &list->sections[SECTION_JOB_LINES].spool.output;
    list->n_jobs++;
    list->n_acknowledged_jobs += json_object_get(job, "acknowledgement") != nullptr;
    if (!output->is_terminal && !list->request->common.json) {
        struct status_item item;
        status_item_of_job(&item, output, job);
        status_item_print(&item, output);
    }
}

/* Returns the job that `entry` names, if the entry has the same code as that job's "cause". Otherwise returns NULL. */
static const json_t *entry_find_job(const json_t *entry, const json_t *jobs_by_id)
{
    const json_t *job = json_object_get(jobs_by_id, result_string(entry, "name"));
    bool is_cause = result_has_string(entry, "kind", "job") &&
                    result_has_string(entry, "code", result_string(json_object_get(job, "cause"), "code"));
    return is_cause ? job : nullptr;
}

static void keep_cluster_entries(json_t *kept, const json_t *entries)
{
    for (size_t i = 0; i < json_array_size(entries); i++) {
        if (result_has_string(json_array_get(entries, i), "kind", "cluster")) {
            (void)json_array_append(kept, json_array_get(entries, i));
        }
    }
}

void problems_add_page(struct problems *list, const json_t *page)
{
    const json_t *jobs = json_object_get(page, "jobs");
    const json_t *problems = json_object_get(page, "problems");
    const json_t *notes = json_object_get(page, "notes");
    json_t *jobs_by_id = json_object();
    for (size_t i = 0; i < json_array_size(jobs); i++) {
        json_t *job = json_array_get(jobs, i);
        job_add(list, job);
        (void)json_object_set(jobs_by_id, result_string(job, "id"), job);
    }
    for (size_t i = 0; i < json_array_size(problems); i++) {
        const json_t *entry = json_array_get(problems, i);
        problem_add(list, entry, entry_find_job(entry, jobs_by_id));
    }
    for (size_t i = 0; i < json_array_size(notes); i++) {
        note_add(list, json_array_get(notes, i));
    }
    json_decref(jobs_by_id);
    keep_cluster_entries(list->cluster_problems, problems);
    keep_cluster_entries(list->cluster_notes, notes);
    if (list->first_page == nullptr) {
        list->first_page = json_pack("{s:O*}", "member_health", json_object_get(page, "member_health"));
    }
}

/* ---- the client's own entries ---- */

static void problems_add_health(struct problems *list, const json_t *health)
{
    const char *node = result_string(health, "node");
    if (status_page_lists_health(list->first_page, node)) {
        return;
    }
    status_entries_add_health(list->cluster_notes, health, HEALTH_NOTES);
    if (json_array_size(json_object_get(health, "reasons")) > 0 &&
        !health_node_is_rebooting(list->request->client, node)) {
        status_entries_add_health(list->cluster_problems, health, HEALTH_PROBLEMS);
    }
}

/* An endpoint that does not respond adds no problem here, because the service already lists each unreachable member.
 * There are two exceptions. One is that no endpoint responds. The other is an endpoint whose certificate this client
 * rejects: the service may not notice that, since members keep their existing connections after a certificate has
 * expired. */
void problems_add_nodes(struct problems *list, const json_t *cluster)
{
    const json_t *nodes = json_object_get(cluster, "nodes");
    size_t n_problems = json_array_size(list->cluster_problems);
    size_t n_notes = json_array_size(list->cluster_notes);
    bool has_response = false;
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        const json_t *health = json_object_get(node, "health");
        if (result_has_string(node, "endpoint_error", "certificate")) {
            status_entries_add_cluster(list->cluster_problems, result_string(node, "endpoint"), "certificate_rejected",
                                       result_string(node, "error"));
        }
        if (json_is_object(health)) {
            has_response = true;
            problems_add_health(list, health);
        }
    }
    if (!has_response) {
        status_entries_add_cluster(list->cluster_problems, "", "unreachable", "No node responded to the health check.");
    }
    for (size_t i = n_problems; i < json_array_size(list->cluster_problems); i++) {
        problem_add(list, json_array_get(list->cluster_problems, i), nullptr);
    }
    for (size_t i = n_notes; i < json_array_size(list->cluster_notes); i++) {
        note_add(list, json_array_get(list->cluster_notes, i));
    }
}

/* ---- printing ---- */

void problems_print_omission(const struct output *output, int64_t count, const char *what)
{
    if (count > 0 && output->is_terminal) {
        (void)fprintf(output->file, "\n… and %lld more %s: add --all, or select jobs with --prefix\n", (long long)count,
                      what);
    } else if (count > 0) {
        command_complain("%lld more %s are not shown: add --all", (long long)count, what);
    }
}

void problems_print(const struct problems *list, int64_t n_jobs)
{
    static const char *const contents[PROBLEM_SECTIONS] = {[SECTION_JOB_LINES] = "jobs",
                                                           [SECTION_JOBS] = "jobs with problems",
                                                           [SECTION_HOSTS] = "problems of hosts",
                                                           [SECTION_ACKNOWLEDGED_JOBS] = "acknowledged jobs",
                                                           [SECTION_ACKNOWLEDGED_HOSTS] = "acknowledged hosts",
                                                           [SECTION_NOTES] = "notes"};
    const struct output *output = &list->request->output;
    int64_t n_unread = list->is_brief && n_jobs > (int64_t)list->n_jobs ? n_jobs - (int64_t)list->n_jobs : 0;
    for (int i = 0; i < PROBLEM_SECTIONS; i++) {
        if (i == SECTION_ACKNOWLEDGED_JOBS && output->is_terminal && list->n_acknowledged > 0) {
            (void)fputs("\nAcknowledged:\n", output->file);
        }
        spool_print(&list->sections[i].spool, output);
        problems_print_omission(output, list->sections[i].n_omitted + (i == SECTION_JOBS ? n_unread : 0), contents[i]);
    }
}

void problems_print_json(const struct problems *list)
{
    const struct output *output = &list->request->output;
    spool_print_array(&list->sections[0].spool, "problems", output);
    (void)fputc(',', output->file);
    spool_print_array(&list->sections[SECTION_NOTES].spool, "notes", output);
}
