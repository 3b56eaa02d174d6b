/* What all parts of the sync thread use: its reads, and its notices to the loop. */
#include <errno.h>
#include <limits.h>
#include <unistd.h>

#include "agent/sync/sync_private.h"
#include "lib/call.h"
#include "lib/result.h"
#include "time/datetime.h"

_Static_assert(sizeof(struct sync_notice) <= PIPE_BUF, "a notice is written and read in one piece");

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
