#include "notify/member_health.h"

#include <stdio.h>
#include <string.h>

#include "base/client_file.h"
#include "base/status_entries.h"
#include "lib/call.h"
#include "lib/client.h"
#include "lib/result.h"

enum { HEALTH_TIMEOUT_MS = 1000 };

/* Returns the body of GET /health, or NULL if the node didn't respond. A node that can't serve responds with 503, but
 * still with a complete body, so the status is ignored. */
static json_t *health_get(struct baton *client)
{
    json_t *health = nullptr;
    struct baton_call call = {
        .method = "GET", .path = "/health", .timeout_ms = HEALTH_TIMEOUT_MS, .is_one_round = true};
    (void)baton_call(client, &call, &health, nullptr);
    if (!json_is_string(json_object_get(health, "node"))) {
        json_decref(health);
        return nullptr;
    }
    return health;
}

/* Reads GET /health at the member's own address. The API token is not sent, because that address comes from the cluster
 * and not from the operator. */
static json_t *health_get_member(const struct reader *reader, const json_t *member)
{
    char url[CLIENT_URL_MAX];
    bool has_tls = strncmp(reader->client->endpoints[0].url, "https:", 6) == 0;
    (void)snprintf(url, sizeof url, "%s://%s", has_tls ? "https" : "http", result_string(member, "http"));
    struct client_file file;
    struct baton_options scoped = {.endpoints = url};
    if (reader->client->is_ca_scoped) {
        (void)client_file_apply(&file, &scoped);
    }
    const char *ca_file = reader->client->is_ca_scoped ? scoped.ca_file : reader->client->ca_file;
    struct baton *client = nullptr;
    json_t *health = nullptr;
    if (json_is_true(json_object_get(member, "reachable")) &&
        baton_open(&(struct baton_options){.endpoints = url, .ca_file = ca_file}, &client, nullptr) == BATON_OK) {
        health = health_get(client);
    }
    baton_close(client);
    return health;
}

/* For a member whose health is not read, marks the problems that the notifier has on record for it as undecided:
 * neither confirmed nor over. Only the member itself could confirm or end them. The exception is `member_unreachable`,
 * which other nodes report. */
static void member_keep_problems(struct reader *reader, const char *node)
{
    for (size_t i = 0; i < reader->record->count; i++) {
        const char *key = reader->record->episodes[i].key;
        const char *code = key_part_of(key, SUBJECT_CLUSTER, node);
        if (code != nullptr && strcmp(code, "member_unreachable") != 0) {
            observation_add_undecided(reader->observation, key);
        }
    }
}

/* Moves the entries from index `first` on to the front of the array, and keeps their order. */
static void move_to_front(json_t *entries, size_t first)
{
    for (size_t i = first; i < json_array_size(entries); i++) {
        (void)json_array_insert(entries, i - first, json_array_get(entries, i));
        (void)json_array_remove(entries, i + 1);
    }
}

/* Behind a load balancer, the members' own addresses may be unreachable. So this also reads GET /health at the client's
 * endpoint, and uses the response for whichever member sent it. */
void member_health_read(struct reader *reader, const json_t *page, const json_t *cluster)
{
    size_t n_listed = json_array_size(reader->problems);
    json_t *nearest = health_get(reader->client);
    const json_t *members = json_object_get(cluster, "nodes");
    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);
        const char *name = result_string(member, "name");
        if (status_page_lists_health(page, name)) {
            continue;
        }
        if (json_is_true(json_object_get(member, "rebooting"))) {
            member_keep_problems(reader, name);
            continue;
        }
        json_t *response =
            result_has_string(nearest, "node", name) ? json_incref(nearest) : health_get_member(reader, member);
        const json_t *health = result_has_string(response, "node", name) ? response : nullptr;
        if (health != nullptr) {
            status_entries_add_health(reader->problems, health, HEALTH_PROBLEMS);
        } else {
            member_keep_problems(reader, name);
        }
        json_decref(response);
    }
    json_decref(nearest);
    /* Move the new entries in front of those from GET /status. Of two entries with the same key, a message shows the
     * later one, and that should be the one from GET /status. */
    move_to_front(reader->problems, n_listed);
}
