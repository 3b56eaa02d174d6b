#include "problems/text.h"

#include "core/model/instant.h"

void append_certificate_lapse(struct buffer *text, int64_t expired_s)
{
    char instant[INSTANT_TEXT_BYTES];
    if (expired_s != 0) {
        instant_render(expired_s, instant);
        buffer_printf(text, " A certificate of the service expired at %s, so hosts could not connect.", instant);
    }
}

void append_cause_of_silence(struct buffer *text, int64_t expired_s)
{
    if (expired_s != 0) {
        append_certificate_lapse(text, expired_s);
    } else {
        buffer_printf(text, " If the agent is running, check its log for an expired API token or certificate.");
    }
}

void append_actor_and_reason(struct buffer *text, const struct freeze_view *freeze)
{
    const char *default_reason = freeze->is_drain ? "drained" : "paused";
    buffer_printf(text, "by %.*s", SLICE_PRINT(freeze->actor));
    if (freeze->reason.len == 0 || slice_equal(freeze->reason, slice_of(default_reason))) {
        buffer_printf(text, ".");
    } else {
        buffer_printf(text, ": %.*s", SLICE_PRINT(freeze->reason));
    }
}
