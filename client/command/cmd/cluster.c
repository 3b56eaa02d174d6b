/* baton cluster and health: what the nodes say of themselves. */
#include <stdio.h>

#include "command/api/health.h"
#include "command/cmd/command.h"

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
    {NULL, NULL, SHOW_TEXT, false},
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
    json_t *health = NULL;
    struct baton_result result;
    enum baton_status status = health_ask(request.client, &health, &result);
    if (health == NULL) {
        request_report_error(&request, &result, NULL);
    }
    (void)json_object_del(health, "certificate_expires_at"); /* for `baton notify`; scripts may compare this output */
    request_print(&request, health, health_fields);
    if (status != BATON_OK) {
        request_fail(&request, EXIT_UNAVAILABLE);
    }
    return request_close(&request);
}

/* ---- cluster ---- */

static void cluster_print(struct request *request, const json_t *cluster)
{
    static const struct show_field head[] = {
        {"leader", "leader", SHOW_TEXT, false},
        {"term", "term", SHOW_NUMBER, false},
        {"members", "members", SHOW_WORDS, false},
        {NULL, NULL, SHOW_TEXT, false},
    };
    static const struct show_field fields[] = {
        {"NODE", "node", SHOW_TEXT, false},        {"ROLE", "role", SHOW_TEXT, false},
        {"STATUS", "status", SHOW_OUTCOME, false}, {"TERM", "term", SHOW_NUMBER, false},
        {"LAG", "lag", SHOW_NUMBER, false},        {"VERSION", "version", SHOW_TEXT, false},
        {"UP", "uptime_ms", SHOW_TIME, false},     {"ENDPOINT", "endpoint", SHOW_TEXT, false},
        {"REASONS", "reasons", SHOW_WORDS, false}, {NULL, NULL, SHOW_TEXT, false},
    };
    if (request->output.is_terminal) { /* in a pipe there are only lines of one kind */
        show_record(&request->output, head, cluster);
        (void)fputc('\n', request->output.file);
    }
    struct table *table = show_table(&request->output, fields);
    const json_t *nodes = json_object_get(cluster, "nodes");
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        json_t *row = json_copy(json_object_get(node, "health"));
        if (row == NULL || json_is_null(row)) {
            json_decref(row);
            row = json_pack("{s:s, s:[O]}", "status", "unreachable", "reasons", json_object_get(node, "error"));
        }
        json_object_set(row, "lag", json_object_get(node, "lag"));
        json_object_set(row, "endpoint", json_object_get(node, "endpoint"));
        show_row(table, &request->output, fields, row);
        json_decref(row);
    }
    table_close(table);
}

int command_cluster(int argc, char **argv)
{
    struct request request;
    const struct usage usage = {
        .name = "cluster",
        .arguments = "",
        .about = "Queries every endpoint, and shows the leader and each node's status. LAG is in log entries.\n"
                 "List all nodes in --endpoint or BATON_ENDPOINT to see them all.",
        .example = "baton cluster --endpoint http://10.0.0.1:7420,http://10.0.0.2:7420,http://10.0.0.3:7420",
        .exits = "125  no endpoint can serve requests"};
    if (!request_parse(&request, &usage, argc, argv)) {
        return request_close(&request);
    }
    bool can_serve = false;
    json_t *cluster = health_of_cluster(&request, &can_serve);
    if (cluster != NULL && !request.common.json) {
        cluster_print(&request, cluster);
    }
    request_print(&request, cluster, NULL);
    if (request.code == 0 && !can_serve) {
        command_complain("no node can serve requests: check the reasons and the endpoints");
        request_fail(&request, EXIT_UNAVAILABLE);
    }
    return request_close(&request);
}
