/* baton cluster and health: what the nodes say of themselves. */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/api/request.h"
#include "command/cmd/command.h"
#include "lib/result.h"

enum {
    ENDPOINTS_MAX = 32, /* as many as the library takes */
    PATIENCE_MS = 3000, /* unless --timeout says more: a node that is silent for so long isn't well */
};
static const char default_endpoint[] = "http://127.0.0.1:7420";

/* One question. A node that can't serve answers 503, and yet in full: then there is an answer and no BATON_OK. */
static enum baton_status health_ask(struct baton *client, json_t **answer, struct baton_result *result)
{
    struct baton_call call = {.method = "GET", .path = "/health", .is_one_round = true};
    (void)baton_call(client, &call, answer, result);
    if (json_string_value(json_object_get(*answer, "status")) == NULL) { /* a problem has a number there */
        json_decref(*answer);
        *answer = NULL;
    }
    if (result->status == BATON_OK && *answer == NULL) {
        *result = (struct baton_result){
            .status = BATON_UNAVAILABLE, .text = "the server isn't baton", .endpoint_error = "not_baton"};
    }
    return result->status;
}

static void be_impatient(struct common *common)
{
    common->timeout_ms = common->timeout_ms != 0 ? common->timeout_ms : PATIENCE_MS;
}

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
    be_impatient(&request.common);
    if (!request_connect(&request)) {
        return request_close(&request);
    }
    json_t *health = NULL;
    struct baton_result result;
    enum baton_status status = health_ask(request.client, &health, &result);
    if (health == NULL) {
        request_report_error(&request, &result, NULL);
    }
    request_print(&request, health, health_fields);
    if (status != BATON_OK) {
        request_fail(&request, EXIT_UNAVAILABLE);
    }
    return request_close(&request);
}

/* ---- cluster ---- */

/* One endpoint, asked on a thread of its own: dead ones are silent all at the same time. */
struct probe {
    struct common common; /* with this endpoint only */
    struct baton *client;
    pthread_t thread;
    char *endpoint;
    json_t *health; /* NULL: no answer */
    struct baton_result result;
};

static void *probe_run(void *context)
{
    struct probe *probe = context;
    (void)health_ask(probe->client, &probe->health, &probe->result);
    return NULL;
}

/* Opens a client for each endpoint of the list. False: it was said what is wrong. */
static bool probes_open(struct request *request, struct probe *probes, int *n)
{
    char *list = strdup(request->common.endpoints != NULL ? request->common.endpoints : default_endpoint);
    char *rest = NULL;
    int code = OPTIONS_GO_ON;
    for (char *part = strtok_r(list, ", ", &rest); part != NULL && code == OPTIONS_GO_ON;
         part = strtok_r(NULL, ", ", &rest)) {
        if (*n == ENDPOINTS_MAX) {
            command_complain("there are more than %d endpoints: query fewer at once", ENDPOINTS_MAX);
            code = EXIT_USAGE;
            break;
        }
        struct probe *probe = &probes[*n];
        *n += 1;
        probe->endpoint = strdup(part);
        probe->common = request->common;
        probe->common.endpoints = probe->endpoint;
        code = common_open(&probe->common, &probe->client);
    }
    free(list);
    if (*n == 0) {
        command_complain("--endpoint names no endpoint");
        code = EXIT_USAGE;
    }
    request_fail(request, code == OPTIONS_GO_ON ? 0 : code);
    return code == OPTIONS_GO_ON;
}

static void probes_run(struct probe *probes, int n)
{
    bool runs[ENDPOINTS_MAX];
    for (int i = 0; i < n; i++) {
        runs[i] = pthread_create(&probes[i].thread, NULL, probe_run, &probes[i]) == 0;
        if (!runs[i]) {
            (void)probe_run(&probes[i]);
        }
    }
    for (int i = 0; i < n; i++) {
        if (runs[i]) {
            (void)pthread_join(probes[i].thread, NULL);
        }
    }
}

/* 0 when there is none, or a negative one, so that differences are numbers, too. */
static json_int_t number_of(const json_t *object, const char *key)
{
    json_int_t number = json_integer_value(json_object_get(object, key));
    return number > 0 ? number : 0;
}

/* Who leads in the newest term that anybody knows of, and who the members are. */
static json_t *summary(const struct probe *probes, int n)
{
    const json_t *newest = NULL;
    json_int_t committed = 0;
    json_t *nodes = json_array();
    for (int i = 0; i < n; i++) {
        const json_t *health = probes[i].health;
        bool leads = json_is_string(json_object_get(health, "leader"));
        bool is_newer = newest == NULL || number_of(health, "term") > number_of(newest, "term") ||
                        (number_of(health, "term") == number_of(newest, "term") && leads);
        newest = health != NULL && is_newer ? health : newest;
        json_int_t own = number_of(health, "commit_index");
        committed = own > committed ? own : committed;
    }
    for (int i = 0; i < n; i++) {
        json_t *health = probes[i].health;
        json_t *lag = health == NULL ? json_null() : json_integer(committed - number_of(health, "applied_index"));
        json_array_append_new(nodes,
                              json_pack("{s:s, s:o, s:O?, s:s?, s:s*}", "endpoint", probes[i].endpoint, "lag", lag,
                                        "health", health, "error", health == NULL ? probes[i].result.text : NULL,
                                        "endpoint_error", result_nonempty(probes[i].result.endpoint_error)));
    }
    return json_pack("{s:O?, s:O?, s:O?, s:o}", "leader", json_object_get(newest, "leader"), "term",
                     json_object_get(newest, "term"), "members", json_object_get(newest, "members"), "nodes", nodes);
}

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
        {"REASONS", "reasons", SHOW_WORDS, true},  {NULL, NULL, SHOW_TEXT, false},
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

static void probes_print(struct request *request, const struct probe *probes, int n)
{
    json_t *cluster = summary(probes, n);
    if (request->common.json) {
        output_json(&request->output, cluster);
    } else {
        cluster_print(request, cluster);
    }
    json_decref(cluster);
    for (int i = 0; i < n; i++) {
        if (probes[i].result.status == BATON_OK) {
            return;
        }
    }
    command_complain("no node can serve requests: check the reasons and the endpoints");
    request_fail(request, EXIT_UNAVAILABLE);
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
    be_impatient(&request.common);
    struct probe probes[ENDPOINTS_MAX] = {0};
    int n = 0;
    if (probes_open(&request, probes, &n)) {
        probes_run(probes, n);
        probes_print(&request, probes, n);
    }
    for (int i = 0; i < n; i++) {
        baton_close(probes[i].client);
        json_decref(probes[i].health);
        free(probes[i].endpoint);
    }
    return request_close(&request);
}
