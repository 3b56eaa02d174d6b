#include "cli/fleet/problems.h"

#include <string.h>

#include "cli/api/health.h"
#include "cli/fleet/advice.h"
#include "cli/fleet/lookup.h"
#include "lib/result.h"

void problems_open(struct problems *list)
{
    *list = (struct problems){.problems = json_array(), .notes = json_array()};
}

void problems_close(struct problems *list)
{
    json_decref(list->problems);
    json_decref(list->notes);
}

static json_t *entry_add(json_t *entries, const char *kind, const char *name, const char *code, const char *text,
                         const char *command)
{
    json_t *entry = json_pack("{s:s, s:s?, s:s, s:o, s:n, s:[], s:[], s:[s], s:b}", "kind", kind, "name",
                              result_nonempty(name), "code", code, "text", json_string_nocheck(text), "since", "jobs",
                              "hosts", "next", command, "acknowledged", false);
    return json_array_append_new(entries, entry) == 0 ? entry : NULL;
}

/* ---- a node of 0.5.0 ---- */

static void add_old_page(struct problems *list, const json_t *page)
{
    const json_t *jobs = json_object_get(page, "jobs");
    for (size_t i = 0; i < json_array_size(jobs); i++) {
        json_t *job = json_array_get(jobs, i);
        const json_t *cause = json_object_get(job, "cause");
        struct finding finding = {.name = result_string(job, "id")};
        if (finding_is_problem(job)) {
            advice_for_old_job(&finding, job);
            json_t *entry = entry_add(list->problems, "job", finding.name, result_string(cause, "code"),
                                      result_string(cause, "text"), finding.command);
            (void)json_object_set(entry, "since", json_object_get(job, "since"));
            (void)json_array_append(json_object_get(entry, "jobs"), json_object_get(job, "id"));
            (void)json_object_set(entry, "job", job);
        }
    }
    if (field_flag(page, "restored") && problems_count(list, "cluster") == 0) {
        (void)entry_add(list->problems, "cluster", "", "restored",
                        "No job starts, because the cluster was restored from a backup. End the freeze once no job of "
                        "the old cluster is running.",
                        "baton unfreeze '*'");
    }
}

static void add_old_host(struct problems *list, const json_t *host)
{
    bool is_down = result_has_string(host, "state", "down");
    const json_t *subject = host;
    const json_t *agents = json_object_get(host, "agents");
    char text[2048];
    size_t len = 0;
    for (size_t i = 0; !is_down && i < json_array_size(agents) && len < sizeof text / 2; i++) {
        if (result_has_string(json_array_get(agents, i), "state", "down")) {
            subject = json_array_get(agents, i);
            len += (size_t)snprintf(text + len, sizeof text - len, "Agent %.256s is down. ",
                                    result_string(subject, "name"));
        }
    }
    (void)snprintf(text + len, sizeof text - len, "No heartbeat since %.19sZ.", result_string(subject, "last_seen_at"));
    struct finding finding = {0};
    advice_set(&finding, "hosts", result_string(host, "name"), "");
    json_t *entry = entry_add(list->problems, "host", result_string(host, "name"), is_down ? "down" : "agent_down",
                              text, finding.command);
    (void)json_object_set(entry, "since", json_object_get(subject, "since"));
}

/* ---- collecting ---- */

void problems_add_page(struct problems *list, const json_t *page)
{
    const json_t *problems = json_object_get(page, "problems");
    const json_t *jobs = json_object_get(page, "jobs");
    list->is_old = problems == NULL;
    if (list->is_old) {
        add_old_page(list, page);
    }
    json_t *by_id = json_object();
    for (size_t i = 0; i < json_array_size(jobs); i++) {
        (void)json_object_set(by_id, result_string(json_array_get(jobs, i), "id"), json_array_get(jobs, i));
    }
    for (size_t i = 0; i < json_array_size(problems); i++) {
        json_t *entry = json_array_get(problems, i);
        if (result_has_string(entry, "kind", "job")) {
            (void)json_object_set(entry, "job", json_object_get(by_id, result_string(entry, "name")));
        }
        (void)json_array_append(list->problems, entry);
    }
    (void)json_array_extend(list->notes, json_object_get(page, "notes"));
    json_decref(by_id);
}

/* Several nodes may give the same reason about the cluster or a third node, and the node that made the list has given its own. */
static bool reason_is_listed(const json_t *entries, const char *node, const char *code, const char *text)
{
    bool is_shared = strncmp(code, "member_", strlen("member_")) == 0;
    for (size_t i = 0; i < json_array_size(entries); i++) {
        const json_t *entry = json_array_get(entries, i);
        bool is_of_all = is_shared || result_string(entry, "name")[0] == 0;
        if (result_has_string(entry, "code", code) && result_has_string(entry, "kind", "cluster") &&
            (is_of_all ? result_has_string(entry, "text", text) : result_has_string(entry, "name", node))) {
            return true;
        }
    }
    return false;
}

/* Each reason is "CODE: TEXT". */
static void add_reasons(json_t *entries, const json_t *health, const char *key, bool skips_unreachable)
{
    const json_t *reasons = json_object_get(health, key);
    const char *node = result_string(health, "node");
    for (size_t i = 0; i < json_array_size(reasons); i++) {
        const char *reason = json_string_value(json_array_get(reasons, i));
        const char *text = reason != NULL ? strstr(reason, ": ") : NULL;
        char code[64];
        if (text == NULL) {
            continue;
        }
        (void)snprintf(code, sizeof code, "%.*s", (int)(text - reason), reason);
        if (!(skips_unreachable && strcmp(code, "member_unreachable") == 0) &&
            !reason_is_listed(entries, node, code, text + 2)) {
            (void)entry_add(entries, "cluster", node, code, text + 2, "baton cluster");
        }
    }
}

/* An endpoint that does not respond is no problem by itself: the list has each member that cannot be reached. But
 * the members keep their connections after a certificate has expired. */
void problems_add_nodes(struct problems *list, const struct request *request, const json_t *hosts,
                        const json_t *cluster)
{
    for (size_t i = 0; list->is_old && i < json_array_size(hosts); i++) {
        add_old_host(list, json_array_get(hosts, i));
    }
    const json_t *nodes = json_object_get(cluster, "nodes");
    bool has_response = false;
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        const json_t *health = json_object_get(node, "health");
        if (result_has_string(node, "endpoint_error", "certificate")) {
            (void)entry_add(list->problems, "cluster", result_string(node, "endpoint"), "certificate_rejected",
                            result_string(node, "error"), "baton cluster");
        }
        has_response |= json_is_object(health);
        add_reasons(list->notes, health, "notes", false);
        if (json_array_size(json_object_get(health, "reasons")) > 0 &&
            !health_node_is_rebooting(request->client, result_string(health, "node"))) {
            add_reasons(list->problems, health, "reasons", !list->is_old);
        }
    }
    if (!has_response) {
        (void)entry_add(list->problems, "cluster", "", "unreachable", "No node responded to the health check.",
                        "baton cluster");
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
    struct finding finding = {.kind = is_note ? "note" : result_string(entry, "kind"),
                              .name = result_string(entry, "name"),
                              .state = code,
                              .cause = result_string(entry, "text"),
                              .output = ""};
    char cause[2048];
    if (job != NULL && !output->is_terminal) {
        return;
    }
    if (job != NULL) {
        finding_of_job(&finding, output, job);
    } else if (strcmp(finding.kind, "cluster") == 0 && strcmp(code, "restored") != 0 &&
               strcmp(code, "unreachable") != 0) {
        (void)snprintf(cause, sizeof cause, "%s: %s", code, finding.cause);
        finding.state = "degraded";
        finding.cause = cause;
    }
    (void)show_value(output, &since, entry, finding.since, sizeof finding.since);
    finding_set_commands(&finding, entry, "next");
    finding.affected = is_note ? NULL : json_object_get(entry, "jobs");
    finding.is_quiet = is_note || field_flag(entry, "acknowledged");
    finding_print(&finding, output);
}
