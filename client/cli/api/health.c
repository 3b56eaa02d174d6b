#include "cli/api/health.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/client_file.h"
#include "lib/client.h"
#include "lib/result.h"
#include "shared/system/errors.h"

enum {
    ENDPOINTS_MAX = 32, /* the most that libbaton accepts */
    PATIENCE_MS = 3000, /* default of --timeout: a node that is silent for this long is unhealthy */
};
static const char default_endpoint[] = "http://127.0.0.1:7420";

enum baton_status health_ask(struct baton *client, json_t **answer, struct baton_result *result)
{
    struct baton_call call = {.method = "GET", .path = "/health", .is_one_round = true};
    (void)baton_call(client, &call, answer, result);
    /* Keep only a health document, whose "status" is a string. An error response has a number there, the HTTP
     * status. */
    if (json_string_value(json_object_get(*answer, "status")) == nullptr) {
        json_decref(*answer);
        *answer = nullptr;
    }
    if (result->status == BATON_OK && *answer == nullptr) {
        *result = (struct baton_result){
            .status = BATON_UNAVAILABLE, .text = "the server isn't baton", .endpoint_error = "not_baton"};
    }
    return result->status;
}

void health_limit_timeout(struct common *common)
{
    common->timeout_ms = common->timeout_ms != 0 ? common->timeout_ms : PATIENCE_MS;
}

/* The health request to one endpoint. Each probe runs on its own thread, so that the timeouts of dead endpoints overlap
 * instead of adding up. */
struct health_probe {
    struct common common; /* the command's options, with only this endpoint */
    struct baton *client;
    pthread_t thread;
    char *endpoint;
    json_t *health; /* the response; NULL if no health document arrived */
    struct baton_result result;
};

static void *probe_run(void *context)
{
    struct health_probe *probe = context;
    (void)health_ask(probe->client, &probe->health, &probe->result);
    return nullptr;
}

/* Fills in one probe, with its own client, for each configured endpoint, and counts the probes in `*n`. Returns false
 * after reporting an error. */
static bool probes_open(struct request *request, struct health_probe *probes, int *n)
{
    struct client_file file;
    struct baton_options all = {.endpoints = request->common.endpoints, .token_file = request->common.token_file};
    if (!client_file_apply(&file, &all)) {
        command_complain("%s", file.why);
        request_fail(request, EXIT_USAGE);
        return false;
    }
    char *list = strdup(all.endpoints != nullptr ? all.endpoints : default_endpoint);
    char *rest = nullptr;
    int code = OPTIONS_GO_ON;
    for (char *part = strtok_r(list, ", ", &rest); part != nullptr && code == OPTIONS_GO_ON;
         part = strtok_r(nullptr, ", ", &rest)) {
        if (*n == ENDPOINTS_MAX) {
            command_complain("there are more than %d endpoints: query fewer at once", ENDPOINTS_MAX);
            code = EXIT_USAGE;
            break;
        }
        struct health_probe *probe = &probes[*n];
        *n += 1;
        probe->endpoint = strdup(part);
        probe->common = request->common;
        probe->common.endpoints = probe->endpoint;
        /* The client file (client.env) supplies its token and CA only if it lists all endpoints that the user gave. A
         * probe sees just one endpoint, so it must be told the decision for the whole list. */
        probe->common.ignores_client_file = file.state == CLIENT_FILE_FOREIGN;
        health_limit_timeout(&probe->common);
        code = common_open(&probe->common, &probe->client);
        if (code == OPTIONS_GO_ON) {
            result_clean(probe->client->credentials_hint, sizeof probe->client->credentials_hint, file.why);
        }
    }
    free(list);
    if (*n == 0) {
        command_complain("--endpoint names no endpoint");
        code = EXIT_USAGE;
    }
    request_fail(request, code == OPTIONS_GO_ON ? 0 : code);
    return code == OPTIONS_GO_ON;
}

static void probes_run(struct health_probe *probes, int n)
{
    bool runs[ENDPOINTS_MAX];
    for (int i = 0; i < n; i++) {
        runs[i] = pthread_create(&probes[i].thread, nullptr, probe_run, &probes[i]) == 0;
        if (!runs[i]) {
            (void)probe_run(&probes[i]);
        }
    }
    for (int i = 0; i < n; i++) {
        if (runs[i]) {
            (void)pthread_join(probes[i].thread, nullptr);
        }
    }
}

/* Returns the integer at `key`, or 0 if it is missing or negative. Subtracting two such values cannot overflow. */
static json_int_t number_of(const json_t *object, const char *key)
{
    json_int_t number = json_integer_value(json_object_get(object, key));
    return number > 0 ? number : 0;
}

/* Builds the document of `baton cluster --json`. The leader, the term and the members come from the response with the
 * highest term. A node's lag is the highest commit index of all responses minus the node's applied index. */
static json_t *summary(const struct health_probe *probes, int n)
{
    const json_t *newest = nullptr;
    json_int_t committed = 0;
    json_t *nodes = json_array();
    for (int i = 0; i < n; i++) {
        const json_t *health = probes[i].health;
        bool leads = json_is_string(json_object_get(health, "leader"));
        bool is_newer = newest == nullptr || number_of(health, "term") > number_of(newest, "term") ||
                        (number_of(health, "term") == number_of(newest, "term") && leads);
        newest = health != nullptr && is_newer ? health : newest;
        json_int_t own = number_of(health, "commit_index");
        committed = own > committed ? own : committed;
    }
    for (int i = 0; i < n; i++) {
        json_t *health = probes[i].health;
        json_t *lag = health == nullptr ? json_null() : json_integer(committed - number_of(health, "applied_index"));
        json_array_append_new(nodes,
                              json_pack("{s:s, s:o, s:O?, s:s?, s:s*}", "endpoint", probes[i].endpoint, "lag", lag,
                                        "health", health, "error", health == nullptr ? probes[i].result.text : nullptr,
                                        "endpoint_error", result_nonempty(probes[i].result.endpoint_error)));
    }
    return json_pack("{s:O?, s:O?, s:O?, s:o}", "leader", json_object_get(newest, "leader"), "term",
                     json_object_get(newest, "term"), "members", json_object_get(newest, "members"), "nodes", nodes);
}

json_t *health_of_cluster(struct request *request, bool *can_serve)
{
    struct health_probe probes[ENDPOINTS_MAX] = {0};
    json_t *cluster = nullptr;
    int n = 0;
    if (probes_open(request, probes, &n)) {
        probes_run(probes, n);
        cluster = summary(probes, n);
    }
    for (int i = 0; i < n; i++) {
        if (can_serve != nullptr && probes[i].result.status == BATON_OK) {
            *can_serve = true;
        }
        baton_close(probes[i].client);
        json_decref(probes[i].health);
        free(probes[i].endpoint);
    }
    return cluster;
}

/* Returns the member named `node` in `view`, a response to GET /cluster, or NULL if there is none. */
static const json_t *find_member(const json_t *view, const char *node)
{
    const json_t *members = json_object_get(view, "nodes");
    for (size_t i = 0; i < json_array_size(members); i++) {
        if (result_has_string(json_array_get(members, i), "name", node)) {
            return json_array_get(members, i);
        }
    }
    return nullptr;
}

bool health_node_is_rebooting(struct baton *client, const char *node)
{
    json_t *view = request_peek(client, request_path("/cluster", "", ""));
    bool is_rebooting = json_is_true(json_object_get(find_member(view, node), "rebooting"));
    json_decref(view);
    return is_rebooting;
}
