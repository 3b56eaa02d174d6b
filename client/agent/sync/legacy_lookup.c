/* Finds out for which legacy ids the cluster has a timetable (agent/crontab/crontab.h). A legacy id may contain a
 * secret, so no request names it. All timetables under its prefix are listed instead. */
#include <stdio.h>
#include <string.h>

#include "agent/sync/sync_private.h"
#include "lib/result.h"

const json_t *legacy_find(const struct sync *sync, const char *schedule)
{
    char id[BATON_NAME_MAX + 1];
    result_clean(id, sizeof id, schedule);
    const json_t *legacy = json_object_get(sync->declarations.legacy, id);
    for (char *host; legacy == nullptr && (host = strrchr(id, '@')) != nullptr;) {
        *host = 0;
        legacy = json_object_get(sync->declarations.legacy, id);
    }
    return legacy;
}

static void collect(void *context, struct sync *sync, const json_t *timetable)
{
    const json_t *legacy = legacy_find(sync, result_string(timetable, "schedule_id"));
    if (legacy != nullptr) {
        (void)json_object_set_new(context, result_string(legacy, "id"), json_true());
    }
}

size_t legacy_look_up(struct sync *sync, struct baton_result *result)
{
    json_t *all = sync->declarations.legacy;
    json_t *listed = json_object();
    json_t *found = json_object();
    size_t count = 0;
    *result = (struct baton_result){.status = BATON_OK};
    for (void *at = json_object_iter(all); at != nullptr && result->status == BATON_OK;
         at = json_object_iter_next(all, at)) {
        const json_t *legacy = json_object_iter_value(at);
        char query[2 * BATON_NAME_MAX];
        (void)snprintf(query, sizeof query, "prefix=%s", result_string(legacy, "prefix"));
        if (json_object_get(listed, query) == nullptr) {
            (void)sync_list_timetables(sync, query, collect, found, result);
            (void)json_object_set_new(listed, query, json_true());
        }
        struct sync_notice notice = {.kind = SYNC_LEGACY_ID,
                                     .count = json_object_get(found, json_object_iter_key(at)) != nullptr};
        if (result->status == BATON_OK && (notice.count > 0) != json_is_true(json_object_get(legacy, "is_used"))) {
            result_clean(notice.schedule, sizeof notice.schedule, json_object_iter_key(at));
            sync_notify(sync, &notice);
            count++;
        }
    }
    json_decref(listed);
    json_decref(found);
    return count;
}
