#include "core/model/firing.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "core/model/instant.h"

static const char *const reason_names[FIRING_REASONS] = {
    "",
    "exit_code",
    "holder_lost",
    "revoked",
    "interrupted",
    "max_runtime",
    "nobody_asked",
    "previous_running",
    "frozen",
    "group_full",
    "cooling_down",
    "could_not_start",
    "service_down",
    "drained",
    "halted",
    "declined",
    "skipped",
    "hosts_busy",
    "dependency",
    "cancelled",
    "stopped",
    "unverified",
    "stage",
    "rebooting",
};

const char *firing_state_name(enum firing_state state)
{
    static const char *const names[] = {"open", "running", "succeeded", "failed", "missed"};
    CHECK((size_t)state < _Countof(names));
    return names[state];
}

const char *firing_reason_name(enum firing_reason reason)
{
    CHECK((size_t)reason < FIRING_REASONS);
    return reason_names[reason];
}

const char *firing_shown_reason(enum firing_reason reason, enum ttl_refusal refusal)
{
    if (reason != FIRING_REASON_NOBODY_ASKED || refusal == TTL_REFUSAL_NONE) {
        return firing_reason_name(reason);
    }
    return refusal == TTL_REFUSAL_TOO_SHORT ? "ttl_too_short" : "ttl_too_long";
}

bool firing_reason_parse(struct slice name, enum firing_reason *reason)
{
    for (int i = FIRING_REASON_NONE + 1; i < FIRING_REASONS; i++) {
        if (slice_equal(name, slice_of(reason_names[i]))) {
            *reason = (enum firing_reason)i;
            return true;
        }
    }
    return false;
}

const char *run_report_field_out_of_range(const struct run_report *report, bool has_failed)
{
    if (slice_is_present(report->message) && (report->message.len < 1 || report->message.len > LIMIT_REASON_BYTES)) {
        return "message";
    }
    if (!report->has_exit_code && report->exit_code != 0) {
        return "exit_code";
    }
    bool is_by_admin = report->failure == FIRING_REASON_REVOKED || report->failure == FIRING_REASON_STOPPED;
    bool may_be_reported = has_failed ? firing_reason_is_failure(report->failure) && !is_by_admin
                                      : firing_reason_is_voluntary(report->failure);
    return report->failure == FIRING_REASON_NONE || may_be_reported ? nullptr : "reason";
}

struct slice firing_name(const struct firing_image *record, char name[FIRING_NAME_BYTES])
{
    if (record->trigger != 0) {
        (void)snprintf(name, FIRING_NAME_BYTES, FIRING_TRIGGER_PREFIX "%" PRIu64, record->trigger);
    } else {
        instant_render(record->planned_s, name);
    }
    return slice_of(name);
}
