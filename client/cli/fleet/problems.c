/* Collects and prints the entries of `baton status`: its problems and its notes. */
#include "cli/fleet/problems.h"

#include <string.h>

#include "base/status_entries.h"
#include "cli/api/health.h"
#include "cli/fleet/lookup.h"
#include "cli/fleet/status_item.h"
#include "lib/result.h"

void problems_open(struct problems *list)
{
    *list = (struct problems){.problems = json_array(), .notes = json_array()};
}

void problems_close(struct problems *list)
{
    json_decref(list->problems);
    json_decref(list->notes);
    json_decref(list->first_page);
}

/* ---- collecting ---- */

/* Links the entries from index `first` on to their jobs. If an entry names a job in `jobs` and has the same code as
 * that job's "cause", the job is stored in the entry's field "job". */
static void entries_attach_jobs(json_t *entries, size_t first, const json_t *jobs)
{
    json_t *by_id = json_object();
    for (size_t i = 0; i < json_array_size(jobs); i++) {
        (void)json_object_set(by_id, result_string(json_array_get(jobs, i), "id"), json_array_get(jobs, i));
    }
    for (size_t i = first; i < json_array_size(entries); i++) {
        json_t *entry = json_array_get(entries, i);
        json_t *job = json_object_get(by_id, result_string(entry, "name"));
        if (result_has_string(entry, "kind", "job") &&
            result_has_string(entry, "code", result_string(json_object_get(job, "cause"), "code"))) {
            (void)json_object_set(entry, "job", job);
        }
    }
    json_decref(by_id);
}

void problems_add_page(struct problems *list, json_t *page)
{
    size_t first = json_array_size(list->problems);
    if (list->first_page == NULL) {
        list->first_page = json_incref(page);
    }
    (void)json_array_extend(list->problems, json_object_get(page, "problems"));
    (void)json_array_extend(list->notes, json_object_get(page, "notes"));
    entries_attach_jobs(list->problems, first, json_object_get(page, "jobs"));
}

static void problems_add_health(struct problems *list, struct baton *client, const json_t *health)
{
    const char *node = result_string(health, "node");
    if (status_page_lists_health(list->first_page, node)) {
        return;
    }
    status_entries_add_health(list->notes, health, HEALTH_NOTES);
    if (json_array_size(json_object_get(health, "reasons")) > 0 && !health_node_is_rebooting(client, node)) {
        status_entries_add_health(list->problems, health, HEALTH_PROBLEMS);
    }
}

/* An endpoint that does not respond adds no problem here, because the service already lists each unreachable member.
 * There are two exceptions. One is that no endpoint responds. The other is an endpoint whose certificate this client
 * rejects: the service may not notice that, since members keep their existing connections after a certificate has
 * expired. */
void problems_add_nodes(struct problems *list, const struct request *request, const json_t *cluster)
{
    const json_t *nodes = json_object_get(cluster, "nodes");
    bool has_response = false;
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        const json_t *health = json_object_get(node, "health");
        if (result_has_string(node, "endpoint_error", "certificate")) {
            status_entries_add_cluster(list->problems, result_string(node, "endpoint"), "certificate_rejected",
                                       result_string(node, "error"));
        }
        if (json_is_object(health)) {
            has_response = true;
            problems_add_health(list, request->client, health);
        }
    }
    if (!has_response) {
        status_entries_add_cluster(list->problems, "", "unreachable", "No node responded to the health check.");
    }
}

size_t problems_count(const struct problems *list, const char *kind)
{
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(list->problems); i++) {
        const json_t *entry = json_array_get(list->problems, i);
        count += !field_flag(entry, "acknowledged") && (kind == NULL || result_has_string(entry, "kind", kind));
    }
    return count;
}

/* ---- printing ---- */

void problems_print_entry(const json_t *entry, bool is_note, const struct output *output)
{
    static const struct show_field since = {"", "since", SHOW_INSTANT, false};
    const json_t *job = json_object_get(entry, "job");
    const char *code = result_string(entry, "code");
    struct status_item item = {.kind = is_note ? "note" : result_string(entry, "kind"),
                               .name = result_string(entry, "name"),
                               .state = code,
                               .cause = result_string(entry, "text"),
                               .output = ""};
    char cause[2048];
    if (job != NULL && !output->is_terminal) {
        return;
    }
    if (job != NULL) {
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
    item.affected = !is_note || is_shared ? jobs : NULL;
    item.is_quiet = is_note || field_flag(entry, "acknowledged");
    status_item_print(&item, output);
}
