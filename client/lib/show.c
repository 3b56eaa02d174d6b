/* baton_show and baton_list: read which locks are held, and by whom. */
#include <stdio.h>
#include <string.h>

#include "lib/call.h"
#include "lib/client.h"
#include "lib/result.h"

enum { PAGE_LOCKS = 500 };

static enum baton_status get(struct baton *client, const char *path, json_t **answer, struct baton_result *result)
{
    struct baton_call call = {.method = "GET", .path = path, .may_repeat = true};
    return baton_call(client, &call, answer, result);
}

/* Passes one holder's JSON to `each`. Returns false, without calling it, if the JSON is malformed. */
static bool tell(const json_t *lock, baton_each *each, void *context)
{
    struct baton_held held = {
        .schedule = json_string_value(json_object_get(lock, "schedule_id")),
        .holder = json_string_value(json_object_get(lock, "holder")),
        .occurrence = json_string_value(json_object_get(lock, "occurrence")),
    };
    if (held.schedule == NULL || !name_is_schedule(held.schedule) || held.holder == NULL ||
        !name_is_printable(held.holder, BATON_NAME_MAX) || !result_number(lock, "token", &held.token)) {
        return false;
    }
    /* A grant that never expires (one that a host took for a reboot, through the FleetLock protocol) has neither
     * number, so both become 0. */
    (void)result_number(lock, "ttl_ms", &held.ttl_ms);
    (void)result_number(lock, "remaining_ms", &held.remaining_ms);
    each(context, &held);
    return true;
}

static enum baton_status tell_all(const json_t *locks, baton_each *each, void *context, struct baton_result *result)
{
    bool is_right = json_is_array(locks);
    for (size_t i = 0; is_right && i < json_array_size(locks); i++) {
        is_right = tell(json_array_get(locks, i), each, context);
    }
    return is_right ? BATON_OK : result_set(result, BATON_UNAVAILABLE, "the response isn't a list of locks");
}

enum baton_status baton_show(struct baton *client, const char *schedule, baton_each *each, void *context,
                             struct baton_result *result)
{
    char path[sizeof "/locks/" + BATON_NAME_MAX];
    if (!name_is_schedule(schedule)) {
        return result_set(result, BATON_INVALID,
                          "schedule: 1 to 256 of A-Z a-z 0-9 . _ : @ ~ - and a letter or digit "
                          "first");
    }
    (void)snprintf(path, sizeof path, "/locks/%s", schedule);
    json_t *answer = NULL;
    enum baton_status status = get(client, path, &answer, result);
    if (status == BATON_OK) {
        status = tell_all(json_object_get(answer, "holders"), each, context, result);
    }
    json_decref(answer);
    return status;
}

/* Lists one page of locks: those whose ids follow the id in `after`. Then sets `after` to the cursor for the next page,
 * or to "" if there is none. */
static enum baton_status list_page(struct baton *client, const char *prefix, char after[BATON_NAME_MAX + 1],
                                   baton_each *each, void *context, struct baton_result *result)
{
    char path[2 * 3 * BATON_NAME_MAX + 80];
    (void)snprintf(path, sizeof path, "/locks?limit=%d%s%s%s%s", PAGE_LOCKS, prefix[0] != 0 ? "&prefix=" : "", prefix,
                   after[0] != 0 ? "&after=" : "", after);
    json_t *answer = NULL;
    enum baton_status status = get(client, path, &answer, result);
    if (status == BATON_OK) {
        status = tell_all(json_object_get(answer, "locks"), each, context, result);
    }
    const char *next = json_string_value(json_object_get(answer, "next"));
    if (status == BATON_OK && next != NULL && (!name_is_schedule(next) || strcmp(next, after) <= 0)) {
        status = result_set(result, BATON_UNAVAILABLE, "the response's next page doesn't advance");
    }
    (void)snprintf(after, BATON_NAME_MAX + 1, "%s", status == BATON_OK && next != NULL ? next : "");
    json_decref(answer);
    return status;
}

enum baton_status baton_list(struct baton *client, const char *prefix, baton_each *each, void *context,
                             struct baton_result *result)
{
    char after[BATON_NAME_MAX + 1] = "";
    prefix = prefix != NULL ? prefix : "";
    if (prefix[0] != 0 && !name_is_schedule(prefix)) {
        return result_set(result, BATON_INVALID, "prefix: the start of a schedule ID, of A-Z a-z 0-9 . _ : @ ~ -");
    }
    enum baton_status status = BATON_OK;
    do {
        status = list_page(client, prefix, after, each, context, result);
    } while (status == BATON_OK && after[0] != 0);
    return status;
}
