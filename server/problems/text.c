#include "problems/text.h"

#include <inttypes.h>

#include "core/model/instant.h"

void append_duration(struct buffer *text, uint64_t ms)
{
    static const struct {
        uint64_t ms;
        const char *name;
    } units[] = {{86400000, "d"}, {3600000, "h"}, {60000, "m"}, {1000, "s"}, {1, "ms"}};
    size_t i = 0;
    while (units[i].ms > 1 && ms < units[i].ms) {
        i++;
    }
    buffer_printf(text, "%" PRIu64 "%s", ms / units[i].ms, units[i].name);
    if (units[i].ms > 1000 && ms % units[i].ms >= units[i + 1].ms) {
        buffer_printf(text, "%" PRIu64 "%s", ms % units[i].ms / units[i + 1].ms, units[i + 1].name);
    }
}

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

void append_times(struct buffer *text, const struct timetable_definition *definition)
{
    if (definition->every_ms != 0) {
        buffer_printf(text, "a firing every ");
        append_duration(text, definition->every_ms);
    } else {
        buffer_printf(text, "'%.*s' in %.*s", SLICE_PRINT(definition->cron), SLICE_PRINT(definition->timezone));
    }
}
