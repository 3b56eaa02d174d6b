/* What happened to a schedule before this agent had it: firings to resume, and whether its id is new. */
#include <stdio.h>
#include <string.h>

#include "agent/sync/sync_private.h"
#include "lib/result.h"

static enum baton_status get(struct sync *sync, const char *schedule, const char *rest, json_t **response,
                             struct baton_result *result)
{
    char path[BATON_NAME_MAX + 64];
    (void)snprintf(path, sizeof path, "/schedules/%s%s", schedule, rest);
    return sync_get(sync, path, response, result);
}

/* A trigger says nothing about planned firings. */
static bool has_planned_entry(const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (strncmp(result_string(json_array_get(list, i), "occurrence"), "trigger-", strlen("trigger-")) != 0) {
            return true;
        }
    }
    return false;
}

static void notify_open_firings(struct sync *sync, const char *schedule, const json_t *firings)
{
    for (size_t i = json_array_size(firings); i-- > 0;) {
        const json_t *firing = json_array_get(firings, i);
        struct sync_notice notice;
        if (!json_is_true(json_object_get(firing, "trigger")) && !json_is_true(json_object_get(firing, "unplanned")) &&
            sync_notice_parse(SYNC_OPEN, schedule, firing, &notice) &&
            (strcmp(notice.state, "open") == 0 || strcmp(notice.state, "running") == 0)) {
            sync_notify(sync, &notice);
        }
    }
}

/* For a schedule with an empty ledger. A timetable that another host has just declared is as new as the id: it counts from its
 * first firing on. */
static enum baton_status find_known_since(struct sync *sync, const char *schedule, int64_t *since_s,
                                          struct baton_result *result)
{
    json_t *response = NULL;
    enum baton_status status = get(sync, schedule, "/runs", &response, result);
    *since_s = has_planned_entry(json_object_get(response, "runs")) ? 0 : INT64_MAX;
    json_decref(response);
    if (status != BATON_OK || *since_s == 0) {
        return status;
    }
    status = get(sync, schedule, "/timetable", &response, result);
    const char *declarer = json_string_value(json_array_get(json_object_get(response, "declarers"), 0));
    if (status == BATON_OK && (declarer == NULL || declarer[0] == 0)) {
        *since_s = 0; /* set up through the API, not by a host */
    } else if (status == BATON_OK) {
        (void)run_time_parse(json_string_value(json_object_get(response, "next_at")), since_s);
    }
    json_decref(response);
    return result->http_status == 404 ? BATON_OK : status;
}

enum baton_status history_read(struct sync *sync, const char *schedule, struct baton_result *result)
{
    struct sync_notice notice = {.kind = SYNC_HISTORY};
    json_t *ledger = NULL;
    enum baton_status status = get(sync, schedule, "/firings?limit=32", &ledger, result);
    const json_t *firings = json_object_get(ledger, "firings");
    bool lacks_ledger = result->http_status == 404; /* 0.3.0, which has runs all the same */
    if ((status == BATON_OK || lacks_ledger) && !has_planned_entry(firings)) {
        status = find_known_since(sync, schedule, &notice.planned_s, result);
    }
    if (status == BATON_OK) {
        result_clean(notice.schedule, sizeof notice.schedule, schedule);
        sync_notify(sync, &notice);
        notify_open_firings(sync, schedule, firings);
    }
    json_decref(ledger);
    return status;
}
