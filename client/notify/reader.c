#include "notify/reader.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/client_file.h"
#include "base/clock.h"
#include "base/request_path.h"
#include "lib/call.h"
#include "lib/client.h"
#include "lib/result.h"

enum {
    ROWS_PER_REQUEST = 20, /* cost about the same as one more request */
    SCANNED_PER_ROW = 4,   /* for a filtered list, the service still scans everything */
    HEALTH_TIMEOUT_MS = 1000,
};

/* Jobs or hosts. */
struct collection {
    const char *path;
    const char *member; /* of a page */
    const char *name;   /* of an item */
    const char *broken; /* states */
    enum subject_kind kind;
    void (*add)(struct observation *observation, const json_t *item);
};

static const struct collection jobs = {"/status",          "jobs", "id", "failing,stuck,no_host", SUBJECT_JOB,
                                       observation_add_job};
static const struct collection hosts = {"/hosts",          "hosts",      "name",
                                        "down,agent_down", SUBJECT_HOST, observation_add_host};

/* NULL: it failed. Frees `path`. */
static json_t *reader_get(struct reader *reader, char *path)
{
    json_t *response = NULL;
    struct baton_call call = {.method = "GET", .path = path, .may_repeat = true};
    if (baton_call(reader->client, &call, &response, &reader->result) != BATON_OK) {
        json_decref(response);
        response = NULL;
    }
    free(path);
    return response;
}

static bool reader_is_recorded(const struct reader *reader, const struct collection *collection, const json_t *item)
{
    char key[BATON_NAME_MAX + 2];
    (void)snprintf(key, sizeof key, "%c%s", (char)collection->kind, result_string(item, collection->name));
    return collection != &jobs || record_find(reader->record, key) != NULL;
}

enum selection { SELECT_BROKEN, SELECT_CHANGED, SELECT_RECORDED };

/* Reads all pages, and returns the first one, or NULL. Frees `query`. */
static json_t *reader_list(struct reader *reader, const struct collection *collection, char *query,
                           enum selection selection)
{
    query = request_query(query, "prefix", reader->prefix);
    json_t *first = reader_get(reader, allocated(strdup(query)));
    for (json_t *page = json_incref(first); page != NULL;) {
        const json_t *items = json_object_get(page, collection->member);
        for (size_t i = 0; i < json_array_size(items); i++) {
            if (selection != SELECT_RECORDED || reader_is_recorded(reader, collection, json_array_get(items, i))) {
                collection->add(reader->observation, json_array_get(items, i));
            }
        }
        reader->rows += json_array_size(items);
        const char *after = json_string_value(json_object_get(page, "next"));
        if (selection == SELECT_BROKEN && collection == &jobs) {
            json_array_extend(reader->problems, json_object_get(page, "problems"));
            reader->lacks_problems |= json_is_true(json_object_get(page, "truncated"));
        }
        json_t *next =
            after != NULL ? reader_get(reader, request_query(allocated(strdup(query)), "after", after)) : NULL;
        if (after != NULL && next == NULL) {
            json_decref(first);
            first = NULL;
        }
        json_decref(page);
        page = next;
    }
    free(query);
    return first;
}

static char *list_path(const struct collection *collection, const char *limit)
{
    return request_query(allocated(strdup(collection->path)), "limit", limit);
}

/* Whether the episode belongs to the collection, and the lists did not show it. */
static bool reader_misses(const struct reader *reader, const struct collection *collection,
                          const struct episode *episode)
{
    bool belongs =
        episode->key[0] == (char)collection->kind || (collection == &hosts && episode->key[0] == SUBJECT_AGENT);
    return belongs && observation_find(reader->observation, episode->key) == NULL;
}

static bool reader_look_up(struct reader *reader, const struct collection *collection, const struct episode *episode)
{
    char *name = allocated(strdup(episode->key + 1));
    char *agent = episode->key[0] == SUBJECT_AGENT ? strrchr(name, '/') : NULL;
    if (agent != NULL) {
        *agent = 0;
    }
    char *path = collection == &jobs ? request_path("/status/", name, "")
                                     : request_query(request_path("/hosts/", name, ""), "prefix", reader->prefix);
    json_t *item = reader_get(reader, path);
    bool is_found = item != NULL;
    if (is_found) {
        collection->add(reader->observation, item);
    }
    reader->rows += ROWS_PER_REQUEST;
    json_decref(item);
    free(name);
    return is_found || request_is_not_found(&reader->result);
}

/* What became of the episodes that are no longer broken: one by one, or from the whole list if that is cheaper. */
static bool reader_follow_up(struct reader *reader, const struct collection *collection, const json_t *counts)
{
    const struct record *record = reader->record;
    size_t missing = 0;
    size_t total = 0;
    for (size_t i = 0; i < record->count; i++) {
        missing += reader_misses(reader, collection, &record->episodes[i]) ? 1 : 0;
    }
    const char *state;
    json_t *count;
    json_object_foreach((json_t *)counts, state, count)
    {
        total += (size_t)json_integer_value(count);
    }
    reader->rows += total / SCANNED_PER_ROW;
    if (missing * ROWS_PER_REQUEST > total) {
        json_t *page = reader_list(reader, collection, list_path(collection, "1000"), SELECT_RECORDED);
        bool is_read = page != NULL;
        json_decref(page);
        return is_read;
    }
    for (size_t i = 0; i < record->count; i++) {
        if (reader_misses(reader, collection, &record->episodes[i]) &&
            !reader_look_up(reader, collection, &record->episodes[i])) {
            return false;
        }
    }
    return true;
}

/* Broken items come first: one that recovers between the two lists is then in at least one of them. */
static bool reader_collection(struct reader *reader, const struct collection *collection, int64_t watermark_ms)
{
    json_t *broken = reader_list(
        reader, collection, request_query(list_path(collection, "1000"), "state", collection->broken), SELECT_BROKEN);
    bool is_read = broken != NULL;
    if (is_read && collection == &jobs) {
        reader->observation->now_ms = instant_of(broken, "now");
        reader->observation->has_problems = json_object_get(broken, "problems") != NULL;
        if (json_is_true(json_object_get(broken, "restored"))) {
            observation_add_cluster_problem(reader->observation, NULL, "restored",
                                            "The cluster was restored from a backup and is frozen, so no job starts.");
        }
    }
    if (is_read && watermark_ms != 0) {
        char since[CLOCK_TEXT_BYTES];
        clock_format((uint64_t)watermark_ms, since);
        bool has_detail = collection == &jobs && reader->needs_series;
        char *query = request_query(list_path(collection, has_detail ? "100" : "1000"), "changed_since", since);
        json_t *changed =
            reader_list(reader, collection, request_query(query, "detail", has_detail ? "true" : NULL), SELECT_CHANGED);
        is_read = changed != NULL;
        json_decref(changed);
    }
    observation_sort(reader->observation);
    is_read = is_read && reader_follow_up(reader, collection, json_object_get(broken, "counts"));
    json_decref(broken);
    return is_read;
}

/* A rolling job's problem also ends when its host is drained or forgotten. Many jobs may have the same culprit. */
static bool reader_culprits(struct reader *reader)
{
    json_t *known = allocated(json_object());
    bool is_read = true;
    observation_sort(reader->observation);
    for (size_t i = 0; is_read && i < reader->record->count; i++) {
        const struct episode *episode = &reader->record->episodes[i];
        const struct subject *job =
            episode->culprit != NULL ? observation_find(reader->observation, episode->key) : NULL;
        if (job == NULL || job->state != STATE_CLEAR) {
            continue;
        }
        if (json_object_get(known, episode->culprit) == NULL) {
            json_t *found = reader_get(reader, request_path("/hosts/", episode->culprit, ""));
            is_read = found != NULL || request_is_not_found(&reader->result);
            json_object_set_new_nocheck(known, episode->culprit, found != NULL ? found : json_null());
            reader->rows += ROWS_PER_REQUEST;
        }
        const json_t *host = json_object_get(known, episode->culprit);
        if (json_is_null(host) || json_is_true(json_object_get(host, "drained"))) {
            observation_leave_out(reader->observation, episode->key, episode->culprit, !json_is_null(host));
        }
    }
    json_decref(known);
    return is_read;
}

/* The service lists no other problem of a host that is away or drained, so those are neither confirmed nor over. */
static bool reader_host_faults(struct reader *reader)
{
    bool is_read = true;
    for (size_t i = 0; is_read && i < reader->record->count; i++) {
        const char *key = reader->record->episodes[i].key;
        if (key[0] != SUBJECT_HOST_FAULT || strchr(key, '/') == NULL ||
            observation_find(reader->observation, key) != NULL) {
            continue;
        }
        char *name = allocated(strndup(key + 1, (size_t)(strrchr(key, '/') - key - 1)));
        json_t *host = reader_get(reader, request_path("/hosts/", name, ""));
        is_read = host != NULL || request_is_not_found(&reader->result);
        if (host != NULL && (!result_has_string(host, "state", "up") || result_string(host, "phase")[0] != 0 ||
                             json_is_true(json_object_get(host, "drained")))) {
            observation_add(reader->observation, SUBJECT_HOST_FAULT, key + 1, (struct subject){.state = STATE_SILENT},
                            NULL);
        }
        reader->rows += ROWS_PER_REQUEST;
        json_decref(host);
        free(name);
    }
    return is_read;
}

/* ---- the cluster ---- */

/* A node that can't serve responds with 503, and yet in full. NULL: it didn't respond. */
static json_t *health_get(struct baton *client)
{
    json_t *health = NULL;
    struct baton_call call = {
        .method = "GET", .path = "/health", .timeout_ms = HEALTH_TIMEOUT_MS, .is_one_round = true};
    (void)baton_call(client, &call, &health, NULL);
    if (!json_is_string(json_object_get(health, "node"))) {
        json_decref(health);
        return NULL;
    }
    return health;
}

/* Without the token: the address comes from the cluster, not from the operator. */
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
    struct baton *client = NULL;
    json_t *health = NULL;
    if (json_is_true(json_object_get(member, "reachable")) &&
        baton_open(&(struct baton_options){.endpoints = url, .ca_file = ca_file}, &client, NULL) == BATON_OK) {
        health = health_get(client);
    }
    baton_close(client);
    return health;
}

/* The recorded problems of a member that doesn't respond are neither confirmed nor over. */
static void reader_hold_problems(struct reader *reader, const json_t *member)
{
    const char *node = result_string(member, "name");
    size_t len = strlen(node);
    for (size_t i = 0; i < reader->record->count; i++) {
        const char *key = reader->record->episodes[i].key;
        if (key[0] == SUBJECT_CLUSTER && strncmp(key + 1, node, len) == 0 && key[len + 1] == '/' &&
            strcmp(key + len + 2, "member_unreachable") != 0) {
            observation_add(reader->observation, SUBJECT_CLUSTER, key + 1, (struct subject){.state = STATE_SILENT},
                            NULL);
        }
    }
}

/* What concerns the whole cluster, such as the CA's certificate, is among the reasons of every node. */
static void health_drop_listed(json_t *health, const json_t *problems)
{
    json_t *reasons = json_object_get(health, "reasons");
    for (size_t i = json_array_size(reasons); i-- > 0;) {
        const char *reason = json_string_value(json_array_get(reasons, i)); /* "CODE: TEXT" */
        const char *text = reason != NULL ? strstr(reason, ": ") : NULL;
        for (size_t k = 0; text != NULL && k < json_array_size(problems); k++) {
            const json_t *problem = json_array_get(problems, k);
            if (json_is_null(json_object_get(problem, "name")) && result_has_string(problem, "text", text + 2)) {
                json_array_remove(reasons, i);
                break;
            }
        }
    }
}

/* The list of problems has the health of one node, so the others are asked too. Behind a load balancer, the members' own
 * addresses may be out of reach. The endpoint then speaks for one of them. */
static bool reader_cluster(struct reader *reader)
{
    json_t *cluster = reader_get(reader, allocated(strdup("/cluster")));
    if (cluster == NULL) {
        return false;
    }
    if (!reader->observation->has_problems) {
        observation_add_members(reader->observation, cluster);
    }
    json_t *nearest = health_get(reader->client);
    const json_t *members = json_object_get(cluster, "nodes");
    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);
        const char *name = result_string(member, "name");
        json_t *health =
            result_has_string(nearest, "node", name) ? json_incref(nearest) : health_get_member(reader, member);
        if (result_has_string(health, "node", name)) {
            health_drop_listed(health, reader->problems);
            observation_add_health(reader->observation, health);
        } else {
            reader_hold_problems(reader, member);
        }
        json_decref(health);
    }
    json_decref(nearest);
    json_decref(cluster);
    reader->observation->has_cluster = true;
    return true;
}

bool reader_run(struct reader *reader)
{
    reader->problems = allocated(json_array());
    bool is_read = reader_collection(reader, &jobs, reader->record->jobs_ms) &&
                   reader_collection(reader, &hosts, reader->record->hosts_ms) && reader_culprits(reader) &&
                   ((!reader->checks_cluster && reader->observation->unreturned == NULL) || reader_cluster(reader));
    if (is_read && reader->observation->has_problems) {
        observation_sort(reader->observation);
        observation_apply_problems(reader->observation, reader->problems, !reader->lacks_problems, reader->name);
        is_read = reader_host_faults(reader);
    }
    json_decref(reader->problems);
    return is_read;
}
