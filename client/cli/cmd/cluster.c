/* baton cluster and baton health: show the health that the nodes report about themselves. */
#include <stdio.h>
#include <string.h>

#include "cli/api/health.h"
#include "cli/cmd/command.h"
#include "lib/result.h"

/* ---- health ---- */

static const struct show_field health_fields[] = {
    {"status", "status", SHOW_OUTCOME, false},
    {"node", "node", SHOW_TEXT, false},
    {"role", "role", SHOW_TEXT, false},
    {"leader", "leader", SHOW_TEXT, false},
    {"term", "term", SHOW_NUMBER, false},
    {"committed", "commit_index", SHOW_NUMBER, false},
    {"applied", "applied_index", SHOW_NUMBER, false},
    {"members", "members", SHOW_WORDS, false},
    {"version", "version", SHOW_TEXT, false},
    {"up for", "uptime_ms", SHOW_TIME, false},
    {"reasons", "reasons", SHOW_WORDS, false},
    {nullptr, nullptr, SHOW_TEXT, false},
};

int command_health(int argc, char **argv)
{
    struct request request;
    const struct usage usage = {
        .name = "health",
        .arguments = "",
        .about = "Shows the health of the first node that responds. Exits with 0 if it can serve requests, so it\n"
                 "can be used as a health check in containers and scripts.",
        .example = "baton health --endpoint http://10.0.0.1:7420",
        .exits = "125  the node can't serve requests, or is unreachable"};
    if (!request_parse(&request, &usage, argc, argv)) {
        return request_close(&request);
    }
    health_limit_timeout(&request.common);
    if (!request_connect(&request)) {
        return request_close(&request);
    }
    json_t *health = nullptr;
    struct baton_result result;
    enum baton_status status = health_ask(request.client, &health, &result);
    if (health == nullptr) {
        request_report_error(&request, &result, nullptr);
    }
    /* This field is meant for `baton notify`. It is left out here because scripts may compare this command's output. */
    (void)json_object_del(health, "certificate_expires_at");
    request_print(&request, health, health_fields);
    if (status != BATON_OK) {
        request_fail(&request, EXIT_UNAVAILABLE);
    }
    return request_close(&request);
}

/* ---- cluster ---- */

/* Whether `member` is among the queried endpoints in `nodes`. An endpoint that responded is matched by its node's name,
 * and one that didn't by its address. */
static bool nodes_include(const json_t *nodes, const json_t *member)
{
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        const json_t *health = json_object_get(node, "health");
        const char *address = strstr(result_string(node, "endpoint"), "://");
        if (json_is_object(health)
                ? result_has_string(health, "node", result_string(member, "name"))
                : result_has_string(member, "http",
                                    address != nullptr ? address + 3 : result_string(node, "endpoint"))) {
            return true;
        }
    }
    return false;
}

/* Builds the table row for a member that was not queried itself. `view` is another node's response to GET /cluster. It
 * has the member's lag only if that node is the leader. */
static json_t *member_row(const json_t *view, const json_t *member)
{
    bool is_reachable = json_is_true(json_object_get(member, "reachable"));
    bool leads = result_has_string(view, "leader", result_string(member, "name"));
    const char *role = leads                                        ? "leader"
                       : result_has_string(member, "role", "voter") ? "follower"
                                                                    : result_string(member, "role");
    uint64_t committed;
    uint64_t matched;
    bool has_lag = is_reachable && result_number(view, "commit_index", &committed) &&
                   result_number(member, "match_index", &matched);
    return json_pack("{s:s, s:s?, s:s, s:o?, s:O?, s:s}", "node", result_string(member, "name"), "role",
                     is_reachable ? role : nullptr, "status", is_reachable ? "reachable" : "unreachable", "lag",
                     has_lag ? json_integer(committed > matched ? (json_int_t)(committed - matched) : 0) : nullptr,
                     "version", json_object_get(member, "version"), "endpoint", result_string(member, "http"));
}

/* Adds as "other_members" the members that match no endpoint, as happens behind a load balancer. These members are not
 * queried directly: their addresses may be private, and the API token is meant only for the configured endpoints. */
static void cluster_add_other_members(json_t *cluster, const json_t *view)
{
    const json_t *nodes = json_object_get(cluster, "nodes");
    const json_t *members = json_object_get(view, "nodes");
    json_t *others = json_array();
    for (size_t i = 0; i < json_array_size(members); i++) {
        if (!nodes_include(nodes, json_array_get(members, i))) {
            (void)json_array_append_new(others, member_row(view, json_array_get(members, i)));
        }
    }
    if (json_array_size(others) > 0) {
        (void)json_object_set(cluster, "other_members", others);
    }
    json_decref(others);
}

/* Adds as "hosts" an entry for each member whose host is known, with whether that host is rebooting. */
static void cluster_add_hosts(json_t *cluster, const json_t *view)
{
    const json_t *members = json_object_get(view, "nodes");
    json_t *hosts = json_array();
    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);
        if (json_is_string(json_object_get(member, "host"))) {
            (void)json_array_append_new(hosts, json_pack("{s:s, s:s, s:b}", "node", result_string(member, "name"),
                                                         "host", result_string(member, "host"), "rebooting",
                                                         json_is_true(json_object_get(member, "rebooting"))));
        }
    }
    if (json_array_size(hosts) > 0) {
        (void)json_object_set(cluster, "hosts", hosts);
    }
    json_decref(hosts);
}

static void hosts_print(struct request *request, const json_t *hosts)
{
    static const struct show_field fields[] = {
        {"NODE", "node", SHOW_TEXT, false},
        {"HOST", "host", SHOW_TEXT, false},
        {"REBOOTING", "rebooting", SHOW_FLAG, false},
        {nullptr, nullptr, SHOW_TEXT, false},
    };
    (void)fputc('\n', request->output.file);
    struct table *table = show_table(&request->output, fields);
    for (size_t i = 0; i < json_array_size(hosts); i++) {
        show_row(table, &request->output, fields, json_array_get(hosts, i));
    }
    table_close(table);
}

static void cluster_print(struct request *request, const json_t *cluster)
{
    static const struct show_field head[] = {
        {"leader", "leader", SHOW_TEXT, false},
        {"term", "term", SHOW_NUMBER, false},
        {"members", "members", SHOW_WORDS, false},
        {nullptr, nullptr, SHOW_TEXT, false},
    };
    static const struct show_field fields[] = {
        {"NODE", "node", SHOW_TEXT, false},        {"ROLE", "role", SHOW_TEXT, false},
        {"STATUS", "status", SHOW_OUTCOME, false}, {"TERM", "term", SHOW_NUMBER, false},
        {"LAG", "lag", SHOW_NUMBER, false},        {"VERSION", "version", SHOW_TEXT, false},
        {"UP", "uptime_ms", SHOW_TIME, false},     {"ENDPOINT", "endpoint", SHOW_TEXT, false},
        {"REASONS", "reasons", SHOW_WORDS, false}, {nullptr, nullptr, SHOW_TEXT, false},
    };
    if (request->output.is_terminal) { /* a pipe gets only the table's rows, so that all lines are alike */
        show_record(&request->output, head, cluster);
        (void)fputc('\n', request->output.file);
    }
    struct table *table = show_table(&request->output, fields);
    const json_t *nodes = json_object_get(cluster, "nodes");
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        json_t *row = json_copy(json_object_get(node, "health"));
        if (row == nullptr || json_is_null(row)) {
            json_decref(row);
            row = json_pack("{s:s, s:[O]}", "status", "unreachable", "reasons", json_object_get(node, "error"));
        }
        json_object_set(row, "lag", json_object_get(node, "lag"));
        json_object_set(row, "endpoint", json_object_get(node, "endpoint"));
        show_row(table, &request->output, fields, row);
        json_decref(row);
    }
    const json_t *others = json_object_get(cluster, "other_members");
    for (size_t i = 0; i < json_array_size(others); i++) {
        show_row(table, &request->output, fields, json_array_get(others, i));
    }
    table_close(table);
    if (request->output.is_terminal && json_object_get(cluster, "hosts") != nullptr) {
        hosts_print(request, json_object_get(cluster, "hosts"));
    }
}

int command_cluster(int argc, char **argv)
{
    struct request request;
    const struct usage usage = {
        .name = "cluster",
        .arguments = "",
        .about =
            "Queries every endpoint, and shows the leader and each node's status. LAG is in log entries.\n"
            "Members that are no endpoint, as behind a load balancer, are shown as the node that responds sees them.",
        .example = "baton cluster --endpoint http://10.0.0.1:7420,http://10.0.0.2:7420,http://10.0.0.3:7420",
        .exits = "125  no endpoint can serve requests"};
    if (!request_parse(&request, &usage, argc, argv)) {
        return request_close(&request);
    }
    bool can_serve = false;
    json_t *cluster = health_of_cluster(&request, &can_serve);
    if (cluster != nullptr && json_array_size(json_object_get(cluster, "members")) > 1) {
        health_limit_timeout(&request.common);
        json_t *view =
            request_connect(&request) ? request_peek(request.client, request_path("/cluster", "", "")) : nullptr;
        cluster_add_other_members(cluster, view);
        cluster_add_hosts(cluster, view);
        json_decref(view);
    }
    if (cluster != nullptr && !request.common.json) {
        cluster_print(&request, cluster);
    }
    request_print(&request, cluster, nullptr);
    if (request.code == 0 && !can_serve) {
        command_complain("no node can serve requests: check the reasons and the endpoints");
        request_fail(&request, EXIT_UNAVAILABLE);
    }
    return request_close(&request);
}
