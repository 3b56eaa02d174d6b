/* Reads what happened to a schedule before this agent loaded it: which firings are still open, and since when the
 * cluster has known its id. The main source is the *ledger*, the service's record of the schedule's firings. A *firing*
 * is a time at which a job is due. */
#include <stdio.h>
#include <string.h>

#include "agent/sync/sync_private.h"
#include "lib/result.h"
#include "shared/time/datetime.h"

static enum baton_status get(struct sync *sync, const char *schedule, const char *rest, json_t **response,
                             struct baton_result *result)
{
    char path[BATON_NAME_MAX + 64];
    (void)snprintf(path, sizeof path, "/schedules/%s%s", schedule, rest);
    return sync_get(sync, path, response, result);
}

/* Returns the earliest instant in a list of runs or of ledger records, or INT64_MAX if it has none. */
static int64_t earliest_s(const json_t *list)
{
    int64_t found_s = INT64_MAX;
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *entry = json_array_get(list, i);
        int64_t at_s;
        if (datetime_parse(result_string(entry, "occurrence"), &at_s) ||
            datetime_parse(result_string(entry, "acquired_at"), &at_s)) {
            found_s = at_s < found_s ? at_s : found_s;
        }
    }
    return found_s;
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

/* Finds out since when the cluster has known a schedule whose ledger is empty. `*since_s` gets the earlier of its
 * oldest run and its timetable's next firing, or INT64_MAX if it has neither. The timetable may have been declared only
 * just now, so it proves nothing about the time before that firing. */
static enum baton_status find_known_since(struct sync *sync, const char *schedule, int64_t *since_s,
                                          struct baton_result *result)
{
    json_t *response = NULL;
    enum baton_status status = get(sync, schedule, "/runs", &response, result);
    *since_s = earliest_s(json_object_get(response, "runs"));
    json_decref(response);
    if (status != BATON_OK) {
        return status;
    }
    int64_t next_s;
    status = get(sync, schedule, "/timetable", &response, result);
    if (datetime_parse(result_string(response, "next_at"), &next_s) && next_s < *since_s) {
        *since_s = next_s;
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
    bool lacks_ledger = result->http_status == 404; /* 0.3.0 has no ledger, but does list runs */
    if ((status == BATON_OK || lacks_ledger) && earliest_s(firings) == INT64_MAX) {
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
