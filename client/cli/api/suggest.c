#include "cli/api/suggest.h"

#include <stdlib.h>
#include <string.h>

#include "base/words.h"
#include "cli/api/request.h"
#include "lib/result.h"
#include "shared/system/errors.h"

enum { PAGE_ROWS = 1000, PAGES_MAX = 30, SUGGESTIONS = 3 };

static const struct collection timetables = {.path = "/timetables", .key = "timetables", .name_key = "schedule_id"};

/* Reads the names in the collection, up to `PAGES_MAX` pages, and adds them as keys to the object `names`. */
static void names_read(struct baton *client, const struct collection *collection, json_t *names)
{
    json_t *page = nullptr;
    for (int i = 0; i < PAGES_MAX && (i == 0 || result_string(page, "next")[0] != 0); i++) {
        char *path = request_query_number(request_path(collection->path, "", ""), "limit", PAGE_ROWS);
        path = request_query(path, "after", result_nonempty(result_string(page, "next")));
        json_decref(page);
        page = request_peek(client, path);
        const json_t *rows = json_object_get(page, collection->key);
        for (size_t at = 0; at < json_array_size(rows); at++) {
            json_object_set_new(names, result_string(json_array_get(rows, at), collection->name_key), json_null());
        }
    }
    json_decref(page);
}

/* Whether both names contain digits, and their sequences of digits differ, as in shard-7 and shard-8. */
static bool numbers_differ(const char *a, const char *b)
{
    static const char digits[] = "0123456789";
    a = strpbrk(a, digits);
    b = strpbrk(b, digits);
    bool have_digits = a != nullptr && b != nullptr;
    while (a != nullptr && b != nullptr && *a == *b) {
        a = strpbrk(a + 1, digits);
        b = strpbrk(b + 1, digits);
    }
    return have_digits && (a != nullptr || b != nullptr);
}

/* Removes the name that is most similar to `typed` from `names`, and returns it for the caller to free. If no name is
 * similar, takes the first that contains `typed`. Returns NULL if there is none of either kind. */
static char *closest_remove(struct words *names, const char *typed)
{
    const char *nearest = names->count > 0 ? options_nearest(typed, (const char *const *)names->list) : nullptr;
    for (size_t i = 0; i < names->count; i++) {
        char *name = names->list[i];
        if (nearest != nullptr ? name == nearest : strcasestr(name, typed) != nullptr) {
            memmove(names->list + i, names->list + i + 1, (names->count-- - i) * sizeof *names->list);
            return name;
        }
    }
    return nullptr;
}

static void suggest(struct baton *client, const struct collection *collection, const char *typed, bool may_be_unused,
                    char text[SUGGESTION_BYTES])
{
    json_t *known = json_object();
    names_read(client, collection, known);
    bool is_participant = strchr(typed, '@') != nullptr;
    /* A rolling job has a schedule JOB@HOST, called a participant, for each of its hosts. GET /status omits those, but
     * GET /timetables lists them. */
    if (collection == &collection_jobs && is_participant) {
        names_read(client, &timetables, known);
    }
    struct words names = {0};
    for (void *at = json_object_iter(known); at != nullptr; at = json_object_iter_next(known, at)) {
        const char *name = json_object_iter_key(at);
        bool is_sibling = !is_participant && numbers_differ(name, typed) && strstr(name, typed) == nullptr;
        if (strcmp(name, typed) != 0 && !(may_be_unused && is_sibling)) {
            words_add(&names, "%s", name);
        }
    }
    json_decref(known);
    size_t len = 0;
    char *name;
    for (int i = 0; i < SUGGESTIONS && (name = closest_remove(&names, typed)) != nullptr; i++) {
        len +=
            (size_t)snprintf(text + len, SUGGESTION_BYTES - len, "%s%.256s", i == 0 ? ": did you mean " : " or ", name);
        free(name);
    }
    (void)snprintf(text + len, SUGGESTION_BYTES - len, "%s", len > 0 ? "?" : "");
    words_close(&names);
}

static bool job_was_removed(struct baton *client, const char *id)
{
    json_t *page =
        request_peek(client, request_query(request_path(collection_jobs.path, "", "?limit=1"), "prefix", id));
    const json_t *notes = json_object_get(page, "notes");
    bool is_noted = false;
    for (size_t i = 0; i < json_array_size(notes); i++) {
        const json_t *note = json_array_get(notes, i);
        is_noted |= result_has_string(note, "code", "job_removed") && result_has_string(note, "name", id);
    }
    json_decref(page);
    return is_noted;
}

void suggest_names(struct baton *client, const struct collection *collection, const char *typed,
                   char text[SUGGESTION_BYTES])
{
    if (collection == &collection_jobs && job_was_removed(client, typed)) {
        (void)snprintf(text, SUGGESTION_BYTES, ": it was removed from all hosts (see baton status)");
        return;
    }
    suggest(client, collection, typed, false, text);
}

bool suggest_if_unknown(struct baton *client, const struct collection *collection, const char *typed,
                        char text[SUGGESTION_BYTES])
{
    char *path = request_path(collection->item_path, typed, "");
    struct baton_result result;
    (void)baton_call(client, &(struct baton_call){.method = "GET", .path = path, .timeout_ms = REQUEST_PEEK_MS},
                     nullptr, &result);
    free(path);
    text[0] = 0;
    if (request_is_not_found(&result)) {
        suggest(client, collection, typed, true, text);
    }
    return request_is_not_found(&result);
}

void suggest_warn(struct baton *client, const struct collection *collection, const char *typed)
{
    char names[SUGGESTION_BYTES];
    (void)suggest_if_unknown(client, collection, typed, names);
    if (names[0] != 0) {
        command_complain("there is no %s %s%s", collection->noun, typed, names);
    }
}

/* Whether no name in the collection begins with `prefix`. Returns false if the request fails. */
static bool lacks_prefix(struct baton *client, const struct collection *collection, const char *prefix)
{
    json_t *page =
        request_peek(client, request_query(request_path(collection->path, "", "?limit=1"), "prefix", prefix));
    bool is_empty =
        json_array_size(json_object_get(page, collection->key)) == 0 && json_is_null(json_object_get(page, "next"));
    json_decref(page);
    return is_empty;
}

bool suggest_if_unmatched(struct baton *client, const char *scope, char text[SUGGESTION_BYTES])
{
    char prefix[SUGGESTION_BYTES];
    (void)snprintf(prefix, sizeof prefix, "%.*s", (int)strcspn(scope, "*"), scope);
    /* A prefix such as patch@db matches only the per-host schedules (JOB@HOST) of a rolling job. GET /status omits
     * those, so the timetables are checked too. */
    if (prefix[0] == 0 || !lacks_prefix(client, &collection_jobs, prefix) ||
        !lacks_prefix(client, &timetables, prefix)) {
        return false;
    }
    suggest_names(client, &collection_jobs, prefix, text);
    return true;
}
