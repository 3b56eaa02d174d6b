#include "problems/node.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/loopback.h"
#include "core/model/instant.h"

/* A node keeps reporting a slow write or a stall for a while after it happened. Alerts wait this long, so that only
 * repeated slowness causes one. */
#define SLOW_ALERT_AFTER_MS 300000u
/* The time that a node needs after its start to connect to all members. Until then, it doesn't tell the others which
 * members it can't reach. */
#define CONNECTING_MS       5000u

/* Adds a problem with a printf-style text. `node` is the node that the problem is about; NULL: the whole cluster. */
static struct problem *reason_add(struct problem_list *list, const char *node, const char *code, const char *format,
                                  ...) PRINTF_LIKE(4, 5);

static struct problem *reason_add(struct problem_list *list, const char *node, const char *code, const char *format,
                                  ...)
{
    CHECK(problem_list_size(list) < LIMIT_HEALTH_REASONS);
    char text[LIMIT_HEALTH_TEXT_BYTES + 1];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    struct problem *problem = problem_list_add(list, PROBLEM_OF_CLUSTER, slice_of(node), code);
    buffer_append_slice(&problem->text, slice_of(text));
    return problem;
}

/* Adds the problems that keep this node from serving requests. */
static void reasons_collect_blocking(const struct health_facts *facts, struct problem_list *list)
{
    const struct replica_status *status = facts->status;
    if (facts->stopping) {
        reason_add(list, facts->node, "stopping", "This node is shutting down: send requests to another one.");
    }
    if (status == nullptr) {
        if (!facts->stopping) {
            reason_add(list, facts->node, "starting", "This node is starting: retry in a moment.");
        }
        return;
    }
    bool has_log = status->role != REPLICA_STARTING && status->role != REPLICA_FOUNDING;
    if (!has_log && status->waiting != nullptr) {
        reason_add(list, facts->node, "waiting", "This node is waiting %s.", status->waiting);
    } else if (status->leader == nullptr) {
        reason_add(list, nullptr, "no_leader",
                   "No leader is known: a majority of the voters must be running and able to reach each other.");
    } else if (status->waiting != nullptr) {
        reason_add(list, facts->node, "catching_up", "This node is waiting %s.", status->waiting);
    } else if (!status->ready) {
        reason_add(list, facts->node, "catching_up",
                   "This node has applied %" PRIu64 " of at least %" PRIu64
                   " entries and is still catching up: send requests to another one.",
                   status->applied_index, status->commit_index);
    } else if (status->is_cut_off) {
        reason_add(list, facts->node, "no_leader",
                   "This node can't pass requests to the leader %s: check that each of the two can connect to the "
                   "other's Raft port.",
                   status->leader);
    }
}

static struct loopback_member addresses_of(const struct replica_member_status *member)
{
    return (struct loopback_member){.name = member->name, .http = member->http_address, .raft = member->raft_address};
}

static void reason_add_unreachable(struct problem_list *list, const struct health_facts *facts,
                                   const struct replica_member_status *member)
{
    const struct replica_status *status = facts->status;
    struct error_text advice = {{0}};
    for (size_t i = 0; i < status->n_members; i++) {
        if (status->members[i].is_self) {
            (void)loopback_explain(addresses_of(&status->members[i]), addresses_of(member), &advice);
        }
    }
    struct problem *lost = reason_add(list, member->name, "member_unreachable",
                                      "%s can't be reached from this node: check that it is running%s%s.", member->name,
                                      advice.text[0] != 0 ? ". " : "", advice.text);
    lost->is_local = facts->uptime_ms < CONNECTING_MS;
}

/* Adds the problems that need attention, but don't keep this node from serving requests. */
static void reasons_collect_degrading(const struct health_facts *facts, struct problem_list *list)
{
    const struct replica_status *status = facts->status;
    if (status->no_growth && status->leader != nullptr) {
        reason_add(list, nullptr, "leader_disk",
                   "The leader %s has exhausted its disk reserve, so new locks are rejected: free disk space there, or "
                   "transfer leadership.",
                   status->leader);
    }
    if (!status->reserve_ok) {
        reason_add(list, facts->node, "disk_reserve",
                   "Disk reserve exhausted: while this node is leader, new locks are rejected. Free disk space.");
    } else if (status->space_low) {
        reason_add(list, facts->node, "disk_low",
                   "The disk has %" PRIu64
                   " MiB left: free disk space. New locks are rejected once the reserve is exhausted.",
                   status->free_bytes / (1024u * 1024u));
    }
    if (status->slow_write_ms > 0) {
        struct problem *slow =
            reason_add(list, facts->node, "disk_slow",
                       "A write to this node's disk takes %" PRIu64
                       " ms, which delays elections and grants: reduce the disk's load, or move the data directory.",
                       status->slow_write_ms);
        slow->alert_after_ms = SLOW_ALERT_AFTER_MS;
    }
    if (status->snapshot_busy) {
        reason_add(list, facts->node, "snapshot_busy",
                   "A snapshot has been due for %" PRIu32
                   " s and can't be taken while a member lags behind: check the members' disks and network.",
                   status->snapshot_busy_ms / 1000u);
    }
    if (facts->stall_ms > 0) {
        struct problem *stall = reason_add(list, facts->node, "stalled_loop",
                                           "This node stalled for %" PRIu64 " ms, %" PRIu64
                                           " s ago: check for a slow disk, swapping, or CPU starvation.",
                                           facts->stall_ms, facts->stall_ago_ms / 1000u);
        stall->alert_after_ms = SLOW_ALERT_AFTER_MS;
    }
    for (size_t i = 0; i < status->n_members; i++) {
        if (status->members[i].rolled_back) {
            reason_add(
                list, status->members[i].name, "member_rolled_back",
                "%s restarted with less data than it had stored, as from an old copy: " REPLICA_ROLLED_BACK_ADVICE ".",
                status->members[i].name);
        } else if (status->leader != nullptr && !status->members[i].reachable) {
            reason_add_unreachable(list, facts, &status->members[i]);
        }
    }
}

static void reasons_collect_files(const struct health_facts *facts, struct problem_list *list)
{
    if (facts->tokens_refusal[0] != 0) {
        reason_add(list, facts->node, "tokens_not_reloaded", "%s.", facts->tokens_refusal);
    }
    if (facts->tls_refusal[0] != 0) {
        reason_add(list, facts->node, "certificates_not_reloaded",
                   "The previous TLS files stay in use until the new ones are corrected: %s.", facts->tls_refusal);
    }
}

/* Adds an entry for each certificate that has expired or expires within CERTIFICATE_WARNING_S. While at least a quarter
 * of the certificate's lifetime is left, the entry is only a note and not a fault, because a short-lived certificate
 * will probably be renewed in time. */
static void reasons_collect_certificates(const struct health_facts *facts, struct problem_list *list)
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
        struct problem *expiry =
            reason_add(list, role == CERTIFICATE_OF_CA ? nullptr : facts->node,
                       left_s < 0 ? "certificate_expired" : "certificate_expiring", "%s %s at %s%s: renew it.",
                       names[role], left_s < 0 ? "expired" : "expires", until,
                       left_s < 0 ? ", so new connections fail" : ", and new connections will then fail");
        expiry->alert_after_ms = 0;
        expiry->since_wall_ms = left_s < 0 ? period->until_s * 1000 : 0;
        expiry->is_note = 4 * left_s >= period->until_s - period->from_s;
    }
}

static void reasons_collect_clocks(const struct replica_status *status, struct problem_list *list)
{
    if (status->clock_agreement != REPLICA_CLOCK_MAJORITY) {
        reason_add(list, nullptr, "clock_disagreement",
                   "No majority of the voters agrees on the time of day, so %s: synchronize their clocks (NTP).",
                   status->clock_agreement == REPLICA_CLOCK_HOLD_OVER
                       ? "this node continues from the last agreed time"
                       : "firings are not named or recorded as missed while this node leads");
    }
    if (slice_is_present(status->unusable_timetable)) {
        reason_add(list, nullptr, "timezone_missing", "This leader records no firings of %.*s: %s.",
                   SLICE_PRINT(status->unusable_timetable), status->unusable_reason);
    }
    for (size_t i = 0; i < status->n_members; i++) {
        long long offset_ms = status->members[i].clock_offset_ms;
        if (llabs(offset_ms) > REPLICA_CLOCK_TOLERANCE_MS) {
            reason_add(list, status->members[i].name, "member_clock",
                       "%s has a clock that is %lld s %s the time that the voters agree on: synchronize it (NTP).",
                       status->members[i].name, (llabs(offset_ms) + 500) / 1000, offset_ms > 0 ? "ahead of" : "behind");
        }
        if (status->members[i].differing_zone != nullptr) {
            struct problem *zone = reason_add(
                list, status->members[i].name, "member_timezone",
                "%s has other rules for the time zone %s than this node, or one of them lacks it, so the times "
                "of firings depend on which node leads: install the same tzdata on all nodes.",
                status->members[i].name, status->members[i].differing_zone);
            zone->is_local = true;
        }
    }
}

bool node_check_health(const struct health_facts *facts, struct problem_list *list)
{
    reasons_collect_blocking(facts, list);
    bool can_serve = problem_list_size(list) == 0;
    if (facts->status != nullptr) {
        reasons_collect_degrading(facts, list);
        reasons_collect_clocks(facts->status, list);
    }
    reasons_collect_files(facts, list);
    reasons_collect_certificates(facts, list);
    return can_serve;
}
