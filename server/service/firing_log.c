#include "service/firing_log.h"

#include "base/limits.h"

enum { MINUTE_MS = 60000 };

void firing_log_flush(struct firing_log *state, const struct log *log, uint64_t now_ms)
{
    if (state->warnings == 0 || now_ms - state->began_ms < MINUTE_MS) {
        return;
    }
    if (state->warnings > LIMIT_FIRING_WARNINGS) {
        log_warning(log,
                    "more warnings about firings were suppressed: GET /timetables shows each schedule's last problem",
                    LOG_U64("count", state->warnings - LIMIT_FIRING_WARNINGS));
    }
    state->warnings = 0;
}

static void log_firing(const struct log *log, const struct firing_view *firing)
{
    const struct firing_image *record = &firing->record;
    char text[FIRING_NAME_BYTES];
    struct slice name = firing_name(record, text);
    const char *reason = firing_reason_name(record->reason);
    if (record->state == FIRING_MISSED) {
        log_warning(log, "firing missed", LOG_SLICE("schedule", firing->schedule_id), LOG_SLICE("occurrence", name),
                    LOG_TEXT("reason", reason), LOG_U64("count", record->count));
    } else {
        log_warning(log, "firing failed", LOG_SLICE("schedule", firing->schedule_id), LOG_SLICE("occurrence", name),
                    LOG_TEXT("reason", reason), LOG_U64("attempts", record->attempts),
                    LOG_SLICE("holder", slice_is_present(record->holder) ? record->holder : slice_of("")));
    }
}

static void log_mismatch(const struct log *log, const struct mismatch_event *mismatch)
{
    if (mismatch->kind == MISMATCH_CONFLICT) {
        log_warning(log, "hosts declare different timetables", LOG_SLICE("schedule", mismatch->schedule_id),
                    LOG_SLICE("holder", mismatch->holder));
    } else {
        log_warning(log, "occurrence is not in the timetable", LOG_SLICE("schedule", mismatch->schedule_id),
                    LOG_SLICE("occurrence", mismatch->occurrence), LOG_SLICE("holder", mismatch->holder));
    }
}

bool firing_log_wants(const struct event *event)
{
    return event->kind == EVENT_MISSED || event->kind == EVENT_FAILED || event->kind == EVENT_MISMATCH;
}

void firing_log_event(struct firing_log *state, const struct log *log, const struct event *event, uint64_t now_ms)
{
    firing_log_flush(state, log, now_ms);
    if (state->warnings++ == 0) {
        state->began_ms = now_ms;
    }
    if (state->warnings > LIMIT_FIRING_WARNINGS) {
        return;
    }
    if (event->kind == EVENT_MISMATCH) {
        log_mismatch(log, &event->mismatch);
    } else {
        log_firing(log, &event->firing.view);
    }
}
