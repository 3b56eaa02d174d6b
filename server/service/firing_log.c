/* firing_log: logs warnings about jobs, such as a missed or failed firing, up to a limit for each minute and each
 * prefix of schedule ids. */
#include "service/firing_log.h"

#include <string.h>

enum { MINUTE_MS = 60000 };

void firing_log_flush(struct firing_log *state, const struct log *log, uint64_t now_ms)
{
    if (state->n_prefixes == 0 || now_ms - state->began_ms < MINUTE_MS) {
        return;
    }
    for (size_t i = 0; i < state->n_prefixes; i++) {
        const struct firing_log_prefix *prefix = &state->prefixes[i];
        if (prefix->warnings > LIMIT_FIRING_WARNINGS) {
            log_warning(log,
                        "more warnings about firings were suppressed: GET /timetables shows each job's last problem",
                        LOG_U64("count", prefix->warnings - LIMIT_FIRING_WARNINGS),
                        LOG_SLICE("prefix", ((struct slice){.base = prefix->text, .len = prefix->len})));
        }
    }
    state->n_prefixes = 0;
}

/* Returns the length of `id` up to and including its first character that is in `separators`, or 0 if there is none. */
static size_t length_through(struct slice id, const char *separators)
{
    for (size_t i = 0; i < id.len; i++) {
        if (strchr(separators, id.base[i]) != nullptr) {
            return i + 1;
        }
    }
    return 0;
}

/* Returns the prefix under which the warnings about schedule `id` are counted: the longest prefix of any API token that
 * matches `id`. If none matches, it is `id` through its first '.' or ':', else through its first '-' or '_', else
 * empty. */
static struct slice team_prefix(const struct tokens *tokens, struct slice id)
{
    size_t len = 0;
    for (size_t i = 0; tokens != nullptr && i < tokens->n; i++) {
        const struct permit *permit = &tokens->list[i]->permit;
        for (size_t j = 0; j < permit->n_prefixes; j++) {
            if (permit->prefixes[j].len > len && slice_begins(id, permit->prefixes[j])) {
                len = permit->prefixes[j].len;
            }
        }
    }
    len = len > 0 ? len : length_through(id, ".:");
    return (struct slice){.base = id.base, .len = len > 0 ? len : length_through(id, "-_")};
}

static struct firing_log_prefix *find_or_add_prefix(struct firing_log *state, struct slice text)
{
    for (size_t i = 0; i < state->n_prefixes; i++) {
        struct firing_log_prefix *prefix = &state->prefixes[i];
        if (i == LIMIT_WARNING_PREFIXES ||
            slice_equal((struct slice){.base = prefix->text, .len = prefix->len}, text)) {
            return prefix;
        }
    }
    struct firing_log_prefix *prefix = &state->prefixes[state->n_prefixes];
    *prefix = (struct firing_log_prefix){.len = state->n_prefixes < LIMIT_WARNING_PREFIXES ? text.len : 0};
    memcpy(prefix->text, text.base, prefix->len);
    state->n_prefixes++;
    return prefix;
}

static void log_firing(const struct log *log, const struct firing_view *firing)
{
    const struct firing_image *record = &firing->record;
    char text[FIRING_NAME_BYTES];
    struct slice name = firing_name(record, text);
    const char *reason = firing_shown_reason(record->reason, record->ttl_refusal);
    if (firing->is_result_unknown) {
        log_warning(log, "result unknown after a restore", LOG_SLICE("schedule", firing->schedule_id),
                    LOG_SLICE("occurrence", name), LOG_U64("count", record->count));
    } else if (record->state == FIRING_MISSED) {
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

static void log_halt(const struct log *log, const struct event *event)
{
    const struct halt_event *halt = &event->halt;
    if (event->is_gone) {
        log_info(log, "halt ended", LOG_SLICE("schedule", halt->schedule_id), LOG_SLICE("holder", halt->image.holder));
    } else {
        log_warning(log, "job halted", LOG_SLICE("schedule", halt->schedule_id),
                    LOG_SLICE("holder", halt->image.holder),
                    LOG_TEXT("reason", firing_reason_name(halt->image.reason)));
    }
}

bool firing_log_wants(const struct event *event)
{
    return (event->kind == EVENT_MISSED && event->firing.view.record.reason != FIRING_REASON_SKIPPED &&
            !event->firing.view.record.is_excused) ||
           event->kind == EVENT_HALT || event->kind == EVENT_FAILED || event->kind == EVENT_MISMATCH;
}

void firing_log_event(struct firing_log *state, const struct log *log, const struct tokens *tokens,
                      const struct event *event, uint64_t now_ms)
{
    firing_log_flush(state, log, now_ms);
    if (state->n_prefixes == 0) {
        state->began_ms = now_ms;
    }
    struct slice id = event->kind == EVENT_MISMATCH ? event->mismatch.schedule_id
                      : event->kind == EVENT_HALT   ? event->halt.schedule_id
                                                    : event->firing.view.schedule_id;
    if (++find_or_add_prefix(state, team_prefix(tokens, id))->warnings > LIMIT_FIRING_WARNINGS) {
        return;
    }
    if (event->kind == EVENT_MISMATCH) {
        log_mismatch(log, &event->mismatch);
    } else if (event->kind == EVENT_HALT) {
        log_halt(log, event);
    } else {
        log_firing(log, &event->firing.view);
    }
}
