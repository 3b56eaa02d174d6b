/* Helpers for all parts of the sync thread (sync.h): messages (*notices*) to the agent's event loop, and GET requests
 * to the service. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "agent/sync/sync_private.h"
#include "lib/call.h"
#include "lib/result.h"
#include "shared/time/datetime.h"

static_assert(sizeof(struct sync_notice) <= PIPE_BUF, "a notice is written and read in one piece");

/* Blocks while the pipe is full, until the loop reads or closes it. */
void sync_notify(struct sync *sync, const struct sync_notice *notice)
{
    while (write(sync->notices[1], notice, sizeof *notice) < 0 && errno == EINTR) {
    }
}

void sync_warn(struct sync *sync, const char *message, const char *schedule, const char *text)
{
    struct sync_notice notice = {.kind = SYNC_WARNING, .message = message};
    result_clean(notice.schedule, sizeof notice.schedule, schedule);
    result_clean(notice.text, sizeof notice.text, text);
    sync_notify(sync, &notice);
}

bool sync_notice_parse(enum sync_kind kind, const char *schedule, const json_t *firing, struct sync_notice *notice)
{
    const char *occurrence = result_string(firing, "occurrence");
    int64_t planned_s;
    if (!name_is_printable(occurrence, sizeof notice->occurrence - 1) ||
        !datetime_parse(result_string(firing, "planned_at"), &planned_s)) {
        return false;
    }
    *notice = (struct sync_notice){.kind = kind, .planned_s = planned_s};
    result_clean(notice->schedule, sizeof notice->schedule, schedule);
    result_clean(notice->occurrence, sizeof notice->occurrence, occurrence);
    result_clean(notice->state, sizeof notice->state, result_string(firing, "state"));
    result_clean(notice->reason, sizeof notice->reason,
                 result_string(firing, kind == SYNC_OPEN ? "pending_reason" : "reason"));
    result_clean(notice->holder, sizeof notice->holder, result_string(firing, "holder"));
    notice->awaits_reboot = json_is_true(json_object_get(firing, "awaits_reboot"));
    notice->has_message = json_is_string(json_object_get(firing, "message"));
    (void)datetime_parse(result_string(firing, "rerun_of"), &notice->rerun_of_s);
    (void)result_number(firing, "attempts", &notice->attempts);
    (void)result_number(firing, "count", &notice->count);
    return true;
}

enum baton_status sync_get(struct sync *sync, const char *path, json_t **answer, struct baton_result *result)
{
    struct baton_call call = {.method = "GET", .path = path, .may_repeat = true};
    return baton_call(sync->client, &call, answer, result);
}

enum baton_status sync_list_timetables(struct sync *sync, const char *query, sync_timetable_visitor *visit,
                                       void *context, struct baton_result *result)
{
    char after[BATON_NAME_MAX + 1] = "";
    for (;;) {
        char path[4 * BATON_NAME_MAX];
        json_t *page = nullptr;
        (void)snprintf(path, sizeof path, "/timetables?%s%s%s", query, after[0] != 0 ? "&after=" : "", after);
        enum baton_status status = sync_get(sync, path, &page, result);
        const json_t *timetables = json_object_get(page, "timetables");
        for (size_t i = 0; i < json_array_size(timetables); i++) {
            visit(context, sync, json_array_get(timetables, i));
        }
        const char *next = json_string_value(json_object_get(page, "next"));
        bool has_more = status == BATON_OK && next != nullptr && name_is_schedule(next) && strcmp(next, after) > 0;
        (void)snprintf(after, sizeof after, "%s", has_more ? next : "");
        json_decref(page);
        if (!has_more) {
            return status;
        }
    }
}
