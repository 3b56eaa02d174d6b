/* Reads what happened to a schedule before this agent loaded it: which firings are still open, and since when the
 * cluster has known its id. The main source is the ledger. */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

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

/* Reads the timetable's cursor. `*cursor_s` is INT64_MAX if there is no such firing, or no timetable. */
static enum baton_status read_cursor(struct sync *sync, const char *schedule, int64_t *cursor_s,
                                     struct baton_result *result)
{
    json_t *timetable = nullptr;
    enum baton_status status = get(sync, schedule, "/timetable", &timetable, result);
    if (!datetime_parse(result_string(timetable, "next_at"), cursor_s)) {
        *cursor_s = INT64_MAX;
    }
    json_decref(timetable);
    return result->http_status == 404 ? BATON_OK : status;
}

/* Reads the cursor, and then the ledger. In this order, the ledger has every firing before `*cursor_s`. The caller
 * decrefs `*ledger`. */
static enum baton_status read_ledger(struct sync *sync, const char *schedule, int64_t *cursor_s, json_t **ledger,
                                     struct baton_result *result)
{
    enum baton_status status = read_cursor(sync, schedule, cursor_s, result);
    return status == BATON_OK ? get(sync, schedule, "/firings?limit=32", ledger, result) : status;
}

enum baton_status history_read(struct sync *sync, const char *schedule, int64_t *cursor_s, struct baton_result *result)
{
    struct sync_notice notice = {.kind = SYNC_HISTORY};
    json_t *ledger = nullptr;
    enum baton_status status = read_ledger(sync, schedule, cursor_s, &ledger, result);
    const json_t *firings = json_object_get(ledger, "firings");
    if (status == BATON_OK && earliest_s(firings) == INT64_MAX) {
        /* The timetable may have been declared only just now, so it proves nothing about the time before its cursor. */
        json_t *runs = nullptr;
        status = get(sync, schedule, "/runs", &runs, result);
        int64_t first_run_s = earliest_s(json_object_get(runs, "runs"));
        notice.planned_s = MIN(first_run_s, *cursor_s);
        json_decref(runs);
    }
    if (status == BATON_OK) {
        result_clean(notice.schedule, sizeof notice.schedule, schedule);
        sync_notify(sync, &notice);
        notify_open_firings(sync, schedule, firings);
    }
    json_decref(ledger);
    return status;
}

bool history_reread(struct sync *sync, const char *schedule, int64_t until_s)
{
    struct baton_result result;
    json_t *ledger = nullptr;
    int64_t cursor_s;
    bool is_read = read_ledger(sync, schedule, &cursor_s, &ledger, &result) == BATON_OK;
    notify_open_firings(sync, schedule, json_object_get(ledger, "firings"));
    json_decref(ledger);
    return is_read && cursor_s > until_s;
}
