#include "problems/node.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/limits.h"
#include "core/model/instant.h"

static void reason_add(struct health_reasons *reasons, const char *node, const char *code, const char *format, ...)
    PRINTF_LIKE(4, 5);

static void reason_add(struct health_reasons *reasons, const char *node, const char *code, const char *format, ...)
{
    CHECK(reasons->n < HEALTH_REASONS);
    struct health_reason *reason = &reasons->list[reasons->n++];
    *reason = (struct health_reason){.code = code, .node = node};
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(reason->text, sizeof reason->text, format, arguments);
    va_end(arguments);
}

/* Why this node can't serve. */
static void reasons_collect_blocking(const struct health_facts *facts, struct health_reasons *reasons)
{
    const struct replica_status *status = facts->status;
    if (facts->stopping) {
        reason_add(reasons, facts->node, "stopping", "This node is shutting down: send requests to another one.");
    }
    if (status == NULL) {
        if (!facts->stopping) {
            reason_add(reasons, facts->node, "starting", "This node is starting: retry in a moment.");
        }
        return;
    }
    bool has_log = status->role != REPLICA_STARTING && status->role != REPLICA_FOUNDING;
    if (!has_log && status->waiting != NULL) {
        reason_add(reasons, facts->node, "waiting", "This node is waiting %s.", status->waiting);
    } else if (status->leader == NULL) {
        reason_add(reasons, NULL, "no_leader",
                   "No leader is known: a majority of the voters must be running and able to reach each other.");
    } else if (!status->ready) {
        reason_add(reasons, facts->node, "catching_up",
                   "This node has applied %" PRIu64 " of at least %" PRIu64
                   " entries and is still catching up: send requests to another one.",
                   status->applied_index, status->commit_index);
    }
}

/* What doesn't keep it from serving, but should be looked at. */
static void reasons_collect_degrading(const struct health_facts *facts, struct health_reasons *reasons)
{
    const struct replica_status *status = facts->status;
    if (status->no_growth && status->leader != NULL) {
        reason_add(reasons, NULL, "leader_disk",
                   "The leader %s has exhausted its disk reserve, so new locks are rejected: free disk space there, or "
                   "transfer leadership.",
                   status->leader);
    }
    if (!status->reserve_ok) {
        reason_add(reasons, facts->node, "disk_reserve",
                   "Disk reserve exhausted: while this node is leader, new locks are rejected. Free disk space.");
    } else if (status->space_low) {
        reason_add(reasons, facts->node, "disk_low",
                   "The disk has %" PRIu64
                   " MiB left: free disk space. New locks are rejected once the reserve is exhausted.",
                   status->free_bytes / (1024u * 1024u));
    }
    if (status->slow_write_ms > 0) {
        reason_add(reasons, facts->node, "disk_slow",
                   "A write to this node's disk takes %" PRIu64
                   " ms, which delays elections and grants: reduce the disk's load, or move the data directory.",
                   status->slow_write_ms);
    }
    if (status->snapshot_busy) {
        reason_add(reasons, facts->node, "snapshot_busy",
                   "A snapshot has been due for %" PRIu32
                   " s and can't be taken while a member lags behind: check the members' disks and network.",
                   status->snapshot_busy_ms / 1000u);
    }
    if (facts->stall_ms > 0) {
        reason_add(reasons, facts->node, "stalled_loop",
                   "This node stalled for %" PRIu64 " ms, %" PRIu64
                   " s ago: check for a slow disk, swapping, or CPU starvation.",
                   facts->stall_ms, facts->stall_ago_ms / 1000u);
    }
    for (size_t i = 0; i < status->n_members; i++) {
        if (status->members[i].rolled_back) {
            reason_add(
                reasons, status->members[i].name, "member_rolled_back",
                "%s restarted with less data than it had stored, as from an old copy: " REPLICA_ROLLED_BACK_ADVICE ".",
                status->members[i].name);
        } else if (status->leader != NULL && !status->members[i].reachable) {
            reason_add(reasons, status->members[i].name, "member_unreachable",
                       "%s can't be reached from this node: check that it is running.", status->members[i].name);
        }
    }
}

static void reasons_collect_files(const struct health_facts *facts, struct health_reasons *reasons)
{
    if (facts->tokens_refusal[0] != 0) {
        reason_add(reasons, facts->node, "tokens_not_reloaded",
                   "The previous tokens stay valid, removed ones too, until the file is corrected: %s.",
                   facts->tokens_refusal);
    }
    if (facts->tls_refusal[0] != 0) {
        reason_add(reasons, facts->node, "certificates_not_reloaded",
                   "The previous TLS files stay in use until the new ones are corrected: %s.", facts->tls_refusal);
    }
}

/* With a quarter of its lifetime left, a short-lived certificate is probably renewed in time. */
static void reasons_collect_certificates(const struct health_facts *facts, struct health_reasons *reasons)
{
    static const char *const names[CERTIFICATE_ROLES] = {
        "The node's certificate", "The certificate of the node's issuer", "The CA's certificate"};
    for (unsigned role = 0; role < CERTIFICATE_ROLES; role++) {
        const struct certificate_period *period = &facts->certificates[role];
        int64_t left_s = period->until_s - facts->wall_s;
        char until[INSTANT_TEXT_BYTES];
        if (period->until_s <= 0 || left_s > CERTIFICATE_WARNING_S) {
            continue;
        }
        instant_render(period->until_s, until);
        reason_add(reasons, role == CERTIFICATE_OF_CA ? NULL : facts->node,
                   left_s < 0 ? "certificate_expired" : "certificate_expiring", "%s %s at %s%s: renew it.", names[role],
                   left_s < 0 ? "expired" : "expires", until,
                   left_s < 0 ? ", so new connections fail" : ", and new connections will then fail");
        reasons->list[reasons->n - 1].is_note = 4 * left_s >= period->until_s - period->from_s;
    }
}

static void reasons_collect_clocks(const struct replica_status *status, struct health_reasons *reasons)
{
    if (status->clock_agreement != REPLICA_CLOCK_MAJORITY) {
        reason_add(reasons, NULL, "clock_disagreement",
                   "No majority of the voters agrees on the time of day, so %s: synchronize their clocks (NTP).",
                   status->clock_agreement == REPLICA_CLOCK_HOLD_OVER
                       ? "this node continues from the last agreed time"
                       : "firings are not named or recorded as missed while this node leads");
    }
    if (slice_is_present(status->unusable_timetable)) {
        reason_add(reasons, NULL, "timezone_missing", "This leader records no firings of %.*s: %s.",
                   SLICE_PRINT(status->unusable_timetable), status->unusable_reason);
    }
    for (size_t i = 0; i < status->n_members; i++) {
        long long offset_ms = status->members[i].clock_offset_ms;
        if (llabs(offset_ms) > REPLICA_CLOCK_TOLERANCE_MS) {
            reason_add(reasons, status->members[i].name, "member_clock",
                       "%s has a clock that is %lld s %s the time that the voters agree on: synchronize it (NTP).",
                       status->members[i].name, (llabs(offset_ms) + 500) / 1000, offset_ms > 0 ? "ahead of" : "behind");
        }
        if (status->members[i].differing_zone != NULL) {
            reason_add(reasons, status->members[i].name, "member_timezone",
                       "%s has other rules for the time zone %s than this node, or one of them lacks it, so the times "
                       "of firings depend on which node leads: install the same tzdata on all nodes.",
                       status->members[i].name, status->members[i].differing_zone);
        }
    }
}

void health_collect(const struct health_facts *facts, struct health_reasons *reasons)
{
    reasons_collect_blocking(facts, reasons);
    reasons->is_blocked = reasons->n > 0;
    if (facts->status != NULL) {
        reasons_collect_degrading(facts, reasons);
        reasons_collect_clocks(facts->status, reasons);
    }
    reasons_collect_files(facts, reasons);
    reasons_collect_certificates(facts, reasons);
}
