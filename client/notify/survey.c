#include "notify/survey.h"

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
    enum subject subject;
    void (*add)(struct observation *observation, const json_t *item);
};

static const struct collection jobs = {"/status",          "jobs", "id", "failing,stuck,no_host", SUBJECT_JOB,
                                       observation_add_job};
static const struct collection hosts = {"/hosts",          "hosts",      "name",
                                        "down,agent_down", SUBJECT_HOST, observation_add_host};

/* NULL: it failed. Frees `path`. */
static json_t *survey_get(struct survey *survey, char *path)
{
    json_t *response = NULL;
    struct baton_call call = {.method = "GET", .path = path, .may_repeat = true};
    if (baton_call(survey->client, &call, &response, &survey->result) != BATON_OK) {
        json_decref(response);
        response = NULL;
    }
    free(path);
    return response;
}

static bool survey_is_recorded(const struct survey *survey, const struct collection *collection, const json_t *item)
{
    char key[BATON_NAME_MAX + 2];
    (void)snprintf(key, sizeof key, "%c%s", (char)collection->subject, result_string(item, collection->name));
    return collection != &jobs || record_find(survey->record, key) != NULL;
}

enum selection { SELECT_BROKEN, SELECT_CHANGED, SELECT_RECORDED };

/* Reads all pages, and returns the first one, or NULL. Frees `query`. */
static json_t *survey_list(struct survey *survey, const struct collection *collection, char *query,
                           enum selection selection)
{
    query = request_query(query, "prefix", survey->prefix);
    json_t *first = survey_get(survey, allocated(strdup(query)));
    for (json_t *page = json_incref(first); page != NULL;) {
        const json_t *items = json_object_get(page, collection->member);
        for (size_t i = 0; i < json_array_size(items); i++) {
            if (selection != SELECT_RECORDED || survey_is_recorded(survey, collection, json_array_get(items, i))) {
                collection->add(survey->observation, json_array_get(items, i));
            }
        }
        survey->rows += json_array_size(items);
        const char *after = json_string_value(json_object_get(page, "next"));
        if (selection == SELECT_BROKEN && collection == &jobs) {
            json_array_extend(survey->problems, json_object_get(page, "problems"));
            survey->lacks_problems |= json_is_true(json_object_get(page, "truncated"));
        }
        json_t *next =
            after != NULL ? survey_get(survey, request_query(allocated(strdup(query)), "after", after)) : NULL;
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

/* Whether the entry belongs to the collection, and the lists did not show it. */
static bool survey_misses(const struct survey *survey, const struct collection *collection, const struct entry *entry)
{
    bool belongs =
        entry->key[0] == (char)collection->subject || (collection == &hosts && entry->key[0] == SUBJECT_AGENT);
    return belongs && observation_find(survey->observation, entry->key) == NULL;
}

static bool survey_look_up(struct survey *survey, const struct collection *collection, const struct entry *entry)
{
    char *name = allocated(strdup(entry->key + 1));
    char *agent = entry->key[0] == SUBJECT_AGENT ? strrchr(name, '/') : NULL;
    if (agent != NULL) {
        *agent = 0;
    }
    char *path = collection == &jobs ? request_path("/status/", name, "")
                                     : request_query(request_path("/hosts/", name, ""), "prefix", survey->prefix);
    json_t *item = survey_get(survey, path);
    bool is_found = item != NULL;
    if (is_found) {
        collection->add(survey->observation, item);
    }
    survey->rows += ROWS_PER_REQUEST;
    json_decref(item);
    free(name);
    return is_found || request_is_not_found(&survey->result);
}

/* What became of the entries that are no longer broken: one by one, or from the whole list if that is cheaper. */
static bool survey_follow_up(struct survey *survey, const struct collection *collection, const json_t *counts)
{
    const struct record *record = survey->record;
    size_t missing = 0;
    size_t total = 0;
    for (size_t i = 0; i < record->count; i++) {
        missing += survey_misses(survey, collection, &record->entries[i]) ? 1 : 0;
    }
    const char *state;
    json_t *count;
    json_object_foreach((json_t *)counts, state, count)
    {
        total += (size_t)json_integer_value(count);
    }
    survey->rows += total / SCANNED_PER_ROW;
    if (missing * ROWS_PER_REQUEST > total) {
        json_t *page = survey_list(survey, collection, list_path(collection, "1000"), SELECT_RECORDED);
        bool is_read = page != NULL;
        json_decref(page);
        return is_read;
    }
    for (size_t i = 0; i < record->count; i++) {
        if (survey_misses(survey, collection, &record->entries[i]) &&
            !survey_look_up(survey, collection, &record->entries[i])) {
            return false;
        }
    }
    return true;
}

/* Broken items come first: one that recovers between the two lists is then in at least one of them. */
static bool survey_collection(struct survey *survey, const struct collection *collection, int64_t watermark_ms)
{
    json_t *broken = survey_list(
        survey, collection, request_query(list_path(collection, "1000"), "state", collection->broken), SELECT_BROKEN);
    bool is_read = broken != NULL;
    if (is_read && collection == &jobs) {
        survey->observation->now_ms = instant_of(broken, "now");
        survey->observation->has_problems = json_object_get(broken, "problems") != NULL;
        if (json_is_true(json_object_get(broken, "restored"))) {
            observation_add_cluster_problem(survey->observation, NULL, "restored",
                                            "The cluster was restored from a backup and is frozen, so no job starts.");
        }
    }
    if (is_read && watermark_ms != 0) {
        char since[CLOCK_TEXT_BYTES];
        clock_format((uint64_t)watermark_ms, since);
        bool has_detail = collection == &jobs && survey->needs_series;
        char *query = request_query(list_path(collection, has_detail ? "100" : "1000"), "changed_since", since);
        json_t *changed =
            survey_list(survey, collection, request_query(query, "detail", has_detail ? "true" : NULL), SELECT_CHANGED);
        is_read = changed != NULL;
        json_decref(changed);
    }
    observation_sort(survey->observation);
    is_read = is_read && survey_follow_up(survey, collection, json_object_get(broken, "counts"));
    json_decref(broken);
    return is_read;
}

/* A rolling job's problem also ends when its host is drained or forgotten. Many jobs may have the same culprit. */
static bool survey_culprits(struct survey *survey)
{
    json_t *known = allocated(json_object());
    bool is_read = true;
    observation_sort(survey->observation);
    for (size_t i = 0; is_read && i < survey->record->count; i++) {
        const struct entry *entry = &survey->record->entries[i];
        const struct sighting *job = entry->culprit != NULL ? observation_find(survey->observation, entry->key) : NULL;
        if (job == NULL || job->phase != PHASE_CLEAR) {
            continue;
        }
        if (json_object_get(known, entry->culprit) == NULL) {
            json_t *found = survey_get(survey, request_path("/hosts/", entry->culprit, ""));
            is_read = found != NULL || request_is_not_found(&survey->result);
            json_object_set_new_nocheck(known, entry->culprit, found != NULL ? found : json_null());
            survey->rows += ROWS_PER_REQUEST;
        }
        const json_t *host = json_object_get(known, entry->culprit);
        if (json_is_null(host) || json_is_true(json_object_get(host, "drained"))) {
            observation_leave_out(survey->observation, entry->key, entry->culprit, !json_is_null(host));
        }
    }
    json_decref(known);
    return is_read;
}

/* The service lists no other problem of a host that is away or drained, so those are neither confirmed nor over. */
static bool survey_host_faults(struct survey *survey)
{
    bool is_read = true;
    for (size_t i = 0; is_read && i < survey->record->count; i++) {
        const char *key = survey->record->entries[i].key;
        if (key[0] != SUBJECT_HOST_FAULT || strchr(key, '/') == NULL ||
            observation_find(survey->observation, key) != NULL) {
            continue;
        }
        char *name = allocated(strndup(key + 1, (size_t)(strrchr(key, '/') - key - 1)));
        json_t *host = survey_get(survey, request_path("/hosts/", name, ""));
        is_read = host != NULL || request_is_not_found(&survey->result);
        if (host != NULL && (!result_has_string(host, "state", "up") || result_string(host, "phase")[0] != 0 ||
                             json_is_true(json_object_get(host, "drained")))) {
            observation_add(survey->observation, SUBJECT_HOST_FAULT, key + 1, (struct sighting){.phase = PHASE_SILENT},
                            NULL);
        }
        survey->rows += ROWS_PER_REQUEST;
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
static json_t *health_get_member(const struct survey *survey, const json_t *member)
{
    char url[CLIENT_URL_MAX];
    bool has_tls = strncmp(survey->client->endpoints[0].url, "https:", 6) == 0;
    (void)snprintf(url, sizeof url, "%s://%s", has_tls ? "https" : "http", result_string(member, "http"));
    struct client_file file;
    struct baton_options scoped = {.endpoints = url};
    if (survey->client->is_ca_scoped) {
        (void)client_file_apply(&file, &scoped);
    }
    const char *ca_file = survey->client->is_ca_scoped ? scoped.ca_file : survey->client->ca_file;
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
static void survey_hold_problems(struct survey *survey, const json_t *member)
{
    const char *node = result_string(member, "name");
    size_t len = strlen(node);
    for (size_t i = 0; i < survey->record->count; i++) {
        const char *key = survey->record->entries[i].key;
        if (key[0] == SUBJECT_CLUSTER && strncmp(key + 1, node, len) == 0 && key[len + 1] == '/' &&
            strcmp(key + len + 2, "member_unreachable") != 0) {
            observation_add(survey->observation, SUBJECT_CLUSTER, key + 1, (struct sighting){.phase = PHASE_SILENT},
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
static bool survey_cluster(struct survey *survey)
{
    json_t *cluster = survey_get(survey, allocated(strdup("/cluster")));
    if (cluster == NULL) {
        return false;
    }
    if (!survey->observation->has_problems) {
        observation_add_members(survey->observation, cluster);
    }
    json_t *nearest = health_get(survey->client);
    const json_t *members = json_object_get(cluster, "nodes");
    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);
        const char *name = result_string(member, "name");
        json_t *health =
            result_has_string(nearest, "node", name) ? json_incref(nearest) : health_get_member(survey, member);
        if (result_has_string(health, "node", name)) {
            health_drop_listed(health, survey->problems);
            observation_add_health(survey->observation, health);
        } else {
            survey_hold_problems(survey, member);
        }
        json_decref(health);
    }
    json_decref(nearest);
    json_decref(cluster);
    survey->observation->has_cluster = true;
    return true;
}

bool survey_run(struct survey *survey)
{
    survey->problems = allocated(json_array());
    bool is_read = survey_collection(survey, &jobs, survey->record->jobs_ms) &&
                   survey_collection(survey, &hosts, survey->record->hosts_ms) && survey_culprits(survey) &&
                   ((!survey->checks_cluster && survey->observation->unreturned == NULL) || survey_cluster(survey));
    if (is_read && survey->observation->has_problems) {
        observation_sort(survey->observation);
        observation_apply_problems(survey->observation, survey->problems, !survey->lacks_problems, survey->name);
        is_read = survey_host_faults(survey);
    }
    json_decref(survey->problems);
    return is_read;
}
