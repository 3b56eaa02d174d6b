#include "core/model/legacy_text.h"

#include <string.h>

#include "base/names.h"

/* Returns the rest of `text` after `prefix`, or an absent slice if the text does not begin with the prefix. */
static struct slice text_after(struct slice text, const char *prefix)
{
    if (!slice_begins(text, slice_of(prefix))) {
        return slice_of(nullptr);
    }
    return (struct slice){.base = text.base + strlen(prefix), .len = text.len - strlen(prefix)};
}

static bool text_contains(struct slice text, const char *part)
{
    for (; text.len > 0; text.base++, text.len--) {
        if (slice_begins(text, slice_of(part))) {
            return true;
        }
    }
    return false;
}

/* Returns the HOST in "halted by HOST" or "halted by HOST, which is down". The result is absent for any other message,
 * including "halted by another job of its group". */
static struct slice halting_host_in(struct slice message)
{
    struct slice host = text_after(message, "halted by ");
    if (!slice_is_present(host)) {
        return host;
    }
    const uint8_t *comma = memchr(host.base, ',', host.len);
    if (comma != nullptr) {
        host.len = (size_t)(comma - host.base);
    }
    return text_is_visible(host, LIMIT_NAME_BYTES) ? host : slice_of(nullptr);
}

struct refusal_cause refusal_note_cause(const struct refusal_note *note)
{
    struct refusal_cause cause = note->cause;
    if (refusal_cause_is_stated(&cause)) {
        return cause;
    }
    if (note->reason == FIRING_REASON_HALTED) {
        cause.halting_host = halting_host_in(note->message);
    } else if (note->reason == FIRING_REASON_DECLINED) {
        cause.has_stage_failed = slice_begins(note->message, slice_of("stage "));
    }
    return cause;
}

struct rejection agent_report_rejection(const struct agent_report *report)
{
    const struct slice text = report->rejection;
    if (report->rejection_kind != REJECTION_UNSTATED || !slice_is_present(text)) {
        return (struct rejection){report->rejection_kind, text};
    }
    const struct slice limit = text_after(text, "over limit: ");
    if (slice_is_present(limit)) {
        return (struct rejection){REJECTION_OVER_LIMIT, limit};
    }
    return (struct rejection){text_contains(text, "`baton adopt") ? REJECTION_CRON_CHANGED : REJECTION_FILE, text};
}
