/* What all parts of the sync thread use: its clock, its reads, and its notices to the loop. */
#include <errno.h>
#include <limits.h>
#include <time.h>
#include <unistd.h>

#include "agent/sync/sync_private.h"
#include "lib/call.h"
#include "lib/deadline.h"
#include "lib/result.h"

_Static_assert(sizeof(struct sync_notice) <= PIPE_BUF, "a notice is written and read in one piece");

uint64_t sync_now_ms(void)
{
    return deadline_now_ns() / NS_PER_MS;
}

bool sync_is_interrupted(const struct sync *sync)
{
    return atomic_load(&sync->client->stopping);
}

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

static void member_copy(const json_t *object, const char *key, char *to, size_t size)
{
    const char *text = json_string_value(json_object_get(object, key));
    result_clean(to, size, text != NULL ? text : "");
}

bool sync_notice_parse(enum sync_kind kind, const char *schedule, const json_t *firing, struct sync_notice *notice)
{
    const char *occurrence = json_string_value(json_object_get(firing, "occurrence"));
    const char *planned = json_string_value(json_object_get(firing, "planned_at"));
    struct tm utc = {0};
    if (occurrence == NULL || !name_is_printable(occurrence, sizeof notice->occurrence - 1) || planned == NULL ||
        strptime(planned, "%Y-%m-%dT%H:%M:%S", &utc) == NULL) {
        return false;
    }
    *notice = (struct sync_notice){.kind = kind, .planned_s = timegm(&utc)};
    result_clean(notice->schedule, sizeof notice->schedule, schedule);
    result_clean(notice->occurrence, sizeof notice->occurrence, occurrence);
    member_copy(firing, "state", notice->state, sizeof notice->state);
    member_copy(firing, kind == SYNC_OPEN ? "pending_reason" : "reason", notice->reason, sizeof notice->reason);
    member_copy(firing, "holder", notice->holder, sizeof notice->holder);
    (void)result_number(firing, "attempts", &notice->attempts);
    (void)result_number(firing, "count", &notice->count);
    return true;
}

enum baton_status sync_get(struct sync *sync, const char *path, json_t **answer, struct baton_result *result)
{
    struct baton_call call = {.method = "GET", .path = path, .may_repeat = true};
    return baton_call(sync->client, &call, answer, result);
}
