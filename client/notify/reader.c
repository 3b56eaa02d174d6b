/* Reads an observation from the service, with the subjects that the notifier may have to report. */
#include "notify/reader.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/request_path.h"
#include "base/status_entries.h"
#include "lib/call.h"
#include "lib/result.h"
#include "notify/member_health.h"
#include "notify/removals.h"

enum {
    /* The cost of an observation is counted in rows, which are the jobs or hosts read. One request costs about as much
     * as this many rows. */
    ROWS_PER_REQUEST = 20,
    /* The service scans all items even for a filtered list. Scanning this many costs as much as one row. */
    SCANNED_PER_ROW = 4,
};

/* Describes one of the two lists that are read: the jobs or the hosts. */
struct collection {
    const char *path;
    const char *field;  /* the field of a page that holds the items */
    const char *name;   /* the field of an item that holds its name */
    const char *broken; /* the value of `state` that selects the broken items */
    enum subject_kind kind;
    void (*add)(struct observation *observation, const json_t *item);
};

static const struct collection jobs = {"/status",          "jobs", "id", "failing,stuck,no_host", SUBJECT_JOB,
                                       observation_add_job};
static const struct collection hosts = {"/hosts",          "hosts",      "name",
                                        "down,agent_down", SUBJECT_HOST, observation_add_host};

/* Sends a GET request, and frees `path`. Returns the response, or NULL with the error in `reader->result`. */
static json_t *reader_get(struct reader *reader, char *path)
{
    json_t *response = nullptr;
    struct baton_call call = {.method = "GET", .path = path, .may_repeat = true};
    if (baton_call(reader->client, &call, &response, &reader->result) != BATON_OK) {
        json_decref(response);
        response = nullptr;
    }
    free(path);
    return response;
}

static bool reader_is_recorded(const struct reader *reader, const struct collection *collection, const json_t *item)
{
    return collection != &jobs || record_find_job(reader->record, result_string(item, collection->name)) != nullptr;
}

/* Removes the fields that the notifier doesn't use from the problems of a page, since those of all pages are kept. */
static void problems_trim(const json_t *problems)
{
    static const char *const unused[] = {"hosts", "actions", "alternative_action"};
    for (size_t i = 0; i < json_array_size(problems); i++) {
        for (size_t field = 0; field < _Countof(unused); field++) {
            (void)json_object_del(json_array_get(problems, i), unused[field]);
        }
    }
}

enum selection { SELECT_BROKEN, SELECT_CHANGED, SELECT_RECORDED };

static void reader_add_page(struct reader *reader, const struct collection *collection, const json_t *page,
                            enum selection selection)
{
    const json_t *items = json_object_get(page, collection->field);
    reader->rows += json_array_size(items);
    if (collection == &jobs && selection != SELECT_RECORDED) {
        problems_trim(json_object_get(page, "problems"));
        bulk_add_page(reader->bulk, page, selection == SELECT_BROKEN ? reader->problems : nullptr);
        reader->is_truncated |= selection == SELECT_BROKEN && json_is_true(json_object_get(page, "truncated"));
        return;
    }
    for (size_t i = 0; i < json_array_size(items); i++) {
        if (selection != SELECT_RECORDED || reader_is_recorded(reader, collection, json_array_get(items, i))) {
            collection->add(reader->observation, json_array_get(items, i));
        }
    }
}

/* Reads all pages of a list into the observation. Returns the first page without its items and problems, or NULL if
 * any request failed. Frees `query`. Only one page at a time is in memory. */
static json_t *reader_list(struct reader *reader, const struct collection *collection, char *query,
                           enum selection selection)
{
    query = request_query(query, "prefix", reader->prefix);
    json_t *first = nullptr;
    for (char *path = allocated(strdup(query)); path != nullptr;) {
        json_t *page = reader_get(reader, path);
        if (page == nullptr) {
            json_decref(first);
            first = nullptr;
            break;
        }
        reader_add_page(reader, collection, page, selection);
        const char *after = json_string_value(json_object_get(page, "next"));
        path = after != nullptr ? request_query(allocated(strdup(query)), "after", after) : nullptr;
        if (first == nullptr) {
            (void)json_object_del(page, collection->field);
            (void)json_object_del(page, "problems");
            first = json_incref(page);
        }
        json_decref(page);
    }
    free(query);
    return first;
}

static char *list_path(const struct collection *collection, const char *limit)
{
    return request_query(allocated(strdup(collection->path)), "limit", limit);
}

/* Whether the episode's subject belongs to the collection, but is not yet in the observation. */
static bool reader_misses(const struct reader *reader, const struct collection *collection,
                          const struct episode *episode)
{
    bool belongs =
        episode->key[0] == (char)collection->kind || (collection == &hosts && episode->key[0] == SUBJECT_AGENT);
    return belongs && observation_find(reader->observation, episode->key) == nullptr;
}

static size_t reader_count_missed(const struct reader *reader, const struct collection *collection)
{
    size_t count = 0;
    for (size_t i = 0; i < reader->record->count; i++) {
        count += reader_misses(reader, collection, &reader->record->episodes[i]) ? 1 : 0;
    }
    return count;
}

static bool reader_look_up(struct reader *reader, const struct collection *collection, const struct episode *episode)
{
    char *name = allocated(strdup(episode->key + 1));
    char *agent = episode->key[0] == SUBJECT_AGENT ? strrchr(name, '/') : nullptr;
    if (agent != nullptr) {
        *agent = 0;
    }
    char *path = collection == &jobs ? request_path("/status/", name, "")
                                     : request_query(request_path("/hosts/", name, ""), "prefix", reader->prefix);
    json_t *item = reader_get(reader, path);
    bool is_found = item != nullptr;
    if (is_found) {
        collection->add(reader->observation, item);
    }
    reader->rows += ROWS_PER_REQUEST;
    json_decref(item);
    free(name);
    return is_found || request_is_not_found(&reader->result);
}

/* Reads the jobs or hosts that have an episode but were in none of the lists so far, to learn what became of them. It
 * requests them one by one, or reads the whole list if that is cheaper. `counts` has the number of items in each
 * state. */
static bool reader_follow_up(struct reader *reader, const struct collection *collection, const json_t *counts)
{
    const struct record *record = reader->record;
    size_t total = 0;
    const char *state;
    json_t *count;
    json_object_foreach((json_t *)counts, state, count)
    {
        total += (size_t)json_integer_value(count);
    }
    reader->rows += total / SCANNED_PER_ROW;
    if (reader_count_missed(reader, collection) * ROWS_PER_REQUEST > total) {
        json_t *page = reader_list(reader, collection, list_path(collection, "1000"), SELECT_RECORDED);
        bool is_read = page != nullptr;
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

static json_t *reader_list_broken(struct reader *reader, const struct collection *collection)
{
    char *query = request_query(list_path(collection, "1000"), "state", collection->broken);
    return reader_list(reader, collection, query, SELECT_BROKEN);
}

static int64_t reader_watermark_ms(const struct reader *reader, const struct collection *collection)
{
    return collection == &jobs ? reader->record->jobs_ms : reader->record->hosts_ms;
}

/* Whether a job or host may have had a problem after the record's watermark. A record without a watermark is new, and
 * past problems are then not reported. */
static bool reader_may_find_later_problem(const struct reader *reader, const struct collection *collection)
{
    int64_t watermark_ms = reader_watermark_ms(reader, collection);
    int64_t quiet_ms = collection == &jobs ? reader->observation->jobs_quiet_ms : reader->observation->hosts_quiet_ms;
    return watermark_ms != 0 && quiet_ms > watermark_ms;
}

/* Reads the items that had a problem after the watermark, and those that have an episode in the record. `broken` is the
 * first page of the list of broken items. That list must be read first, so that an item that recovers between the two
 * reads is in at least one of the lists. */
static bool read_history(struct reader *reader, const struct collection *collection, const json_t *broken)
{
    if (reader_may_find_later_problem(reader, collection)) {
        char since[CLOCK_TEXT_BYTES];
        clock_format((uint64_t)reader_watermark_ms(reader, collection), since);
        bool has_detail = collection == &jobs && reader->needs_series;
        char *query = request_query(list_path(collection, has_detail ? "100" : "1000"), "changed_since", since);
        json_t *changed = reader_list(reader, collection, request_query(query, "detail", has_detail ? "true" : nullptr),
                                      SELECT_CHANGED);
        if (changed == nullptr) {
            return false;
        }
        json_decref(changed);
    }
    observation_sort(reader->observation);
    return reader_follow_up(reader, collection, json_object_get(broken, "counts"));
}

/* Whether the hosts must be read: a host may be down now, a host or agent has an open episode, or one may have been
 * down since the watermark. */
static bool reader_needs_hosts(const struct reader *reader)
{
    for (size_t i = 0; i < json_array_size(reader->problems); i++) {
        if (result_has_string(json_array_get(reader->problems, i), "kind", "host")) {
            return true;
        }
    }
    return !reader->observation->has_whole_list || reader_count_missed(reader, &hosts) > 0 ||
           reader_may_find_later_problem(reader, &hosts);
}

static bool read_hosts(struct reader *reader)
{
    if (!reader_needs_hosts(reader)) {
        return true;
    }
    json_t *broken = reader_list_broken(reader, &hosts);
    bool is_read = broken != nullptr && read_history(reader, &hosts, broken);
    json_decref(broken);
    return is_read;
}

/* Looks up the culprit of each rolling job that is no longer broken, because the problem also ends without a success if
 * that host is drained or forgotten. Many jobs may have the same culprit, so each host is requested only once. */
static bool read_culprits(struct reader *reader)
{
    json_t *known = allocated(json_object());
    bool is_read = true;
    observation_sort(reader->observation);
    for (size_t i = 0; is_read && i < reader->record->count; i++) {
        const struct episode *episode = &reader->record->episodes[i];
        struct subject *job =
            episode->culprit != nullptr ? observation_find(reader->observation, episode->key) : nullptr;
        if (job == nullptr || job->state != STATE_CLEAR) {
            continue;
        }
        if (json_object_get(known, episode->culprit) == nullptr) {
            json_t *found = reader_get(reader, request_path("/hosts/", episode->culprit, ""));
            is_read = found != nullptr || request_is_not_found(&reader->result);
            json_object_set_new_nocheck(known, episode->culprit, found != nullptr ? found : json_null());
            reader->rows += ROWS_PER_REQUEST;
        }
        const json_t *host = json_object_get(known, episode->culprit);
        if (json_is_null(host) || json_is_true(json_object_get(host, "drained"))) {
            subject_leave_out(job, episode->culprit, !json_is_null(host));
        }
    }
    json_decref(known);
    return is_read;
}

/* Looks up the host of each recorded host fault that the service no longer lists. The service may leave out the faults
 * of a host that is not up, is rebooting or is drained, so those become undecided instead of over. */
static bool read_host_faults(struct reader *reader)
{
    bool is_read = true;
    for (size_t i = 0; is_read && i < reader->record->count; i++) {
        const char *key = reader->record->episodes[i].key;
        if (key[0] != SUBJECT_HOST_FAULT || strchr(key, '/') == nullptr ||
            observation_find(reader->observation, key) != nullptr) {
            continue;
        }
        char *name = allocated(strndup(key + 1, (size_t)(strrchr(key, '/') - key - 1)));
        json_t *host = reader_get(reader, request_path("/hosts/", name, ""));
        is_read = host != nullptr || request_is_not_found(&reader->result);
        if (host != nullptr && (!result_has_string(host, "state", "up") || result_string(host, "phase")[0] != 0 ||
                                json_is_true(json_object_get(host, "drained")))) {
            observation_add_undecided(reader->observation, key);
        }
        reader->rows += ROWS_PER_REQUEST;
        json_decref(host);
        free(name);
    }
    return is_read;
}

static bool read_missing_health(struct reader *reader, const json_t *page)
{
    if (status_page_lists_all_health(page)) {
        return true;
    }
    json_t *cluster = reader_get(reader, allocated(strdup("/cluster")));
    if (cluster == nullptr) {
        return false;
    }
    member_health_read(reader, page, cluster);
    json_decref(cluster);
    return true;
}

/* Reads the list of problems and the broken jobs from GET /status. Returns the first page, or NULL on failure. */
static json_t *read_problems(struct reader *reader)
{
    struct observation *observation = reader->observation;
    json_t *page = reader_list_broken(reader, &jobs);
    observation->now_ms = instant_of(page, "now");
    observation->has_whole_list = !reader->is_truncated;
    const json_t *quiet_since = json_object_get(page, "quiet_since");
    observation->jobs_quiet_ms = instant_of(quiet_since, "jobs");
    observation->hosts_quiet_ms = instant_of(quiet_since, "hosts");
    return page;
}

bool reader_run(struct reader *reader)
{
    reader->problems = allocated(json_array());
    reader->bulk = bulk_open(reader->observation, reader->record);
    json_t *page = read_problems(reader);
    bool is_read = page != nullptr && read_history(reader, &jobs, page);
    bulk_finish(reader->bulk, reader->problems);
    is_read = is_read && read_hosts(reader) && read_culprits(reader) && read_missing_health(reader, page);
    if (is_read) {
        observation_apply_problems(reader->observation, reader->problems, reader->name);
        is_read = read_host_faults(reader);
        removals_observe(reader->observation, reader->record, json_object_get(page, "notes"));
    }
    json_decref(page);
    json_decref(reader->problems);
    return is_read;
}
