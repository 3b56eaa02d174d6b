/* Finds out whether a planned reboot has held back a firing (see reboots.h). */
#include "core/ledger/reboots.h"

#include "base/min_max.h"
#include "core/ledger/last_request.h"
#include "core/ledger/parents.h"
#include "core/model/feature_version.h"
#include "core/model/ledger.h"
#include "core/store/fleet.h"
#include "core/store/index.h"
#include "core/store/job.h"
#include "core/store/slab.h"

#define DELAY_MOST_MS   3600000 /* the longest delay that is attributed to one reboot */
#define RETURN_MS       60000   /* time for a host's other agents to start after a reboot */
#define OUTAGE_LEAST_MS 1000    /* a shorter outage is only a failover */
#define GENERATIONS     4u      /* levels of parents to search, since `after` may have cycles */

/* The hosts whose reboots can explain why a firing has not started: none, only the hosts that run the schedule, or also
 * the hosts that the schedule waits for. */
enum scope { SCOPE_NONE, SCOPE_OWN_HOSTS, SCOPE_AWAITED_HOSTS };

/* ---- schedules that a reboot holds back ---- */

static bool host_has_schedule(const struct lock_table *table, struct slice host, struct slice id)
{
    const struct pool_entry *participant = pools_find(table, id);
    if (participant != nullptr && slice_is_present(participant->host)) {
        return slice_equal(participant->host, host);
    }
    const struct agent_tally agents = agents_tally(table, host, id, slice_of(nullptr));
    return agents.n_up + agents.n_down + agents.n_stopped > 0 && drains_find(table, host) == nullptr;
}

static struct constraints constraints_in_force(const struct lock_table *table, struct slice id)
{
    static const struct constraints none = {0};
    const struct pool_entry *entry = pools_find(table, id);
    return entry != nullptr ? job_constraints(table, entry->job, &entry->rolling.constraints)
                            : job_constraints(table, id, &none);
}

/* Whether the schedule `id` runs on the host that the participant `turn` has rebooted, or waits for that host. A
 * schedule can wait for a host through its rolling job, its group, or up to `generations` levels of parents. */
static bool schedule_awaits_host(const struct lock_table *table, struct slice id, const struct pool_entry *turn,
                                 unsigned generations)
{
    const struct pool_entry *entry = pools_find(table, id);
    const struct pool_entry *participant =
        pools_find_participant(table, entry != nullptr ? entry->job : id, turn->host);
    struct constraints in_force = constraints_in_force(table, id);
    bool is_participant = participant != nullptr && participant->rolling.participation != PARTICIPATION_NONE;
    bool shares_group =
        slice_is_present(in_force.group) && slice_equal(in_force.group, turn->rolling.constraints.group);
    if (is_participant || shares_group || host_has_schedule(table, turn->host, id)) {
        return true;
    }
    for (struct slice parent; generations > 0 && lines_next(&in_force.after, &parent);) {
        if (schedule_awaits_host(table, parent, turn, generations - 1)) {
            return true;
        }
    }
    return false;
}

static bool is_in_scope(const struct lock_table *table, enum scope scope, const struct pool_entry *turn)
{
    const struct slice id = table->draft.image.id;
    return scope == SCOPE_OWN_HOSTS ? host_has_schedule(table, turn->host, id)
                                    : schedule_awaits_host(table, id, turn, GENERATIONS);
}

static enum scope scope_of(const struct lock_table *table, const struct firing_image *record)
{
    if (record->reason == FIRING_REASON_COOLING_DOWN && table->numbers.rules_version < RULES_VERSION_COOL_DOWN_MISSES) {
        return SCOPE_AWAITED_HOSTS;
    }
    switch (record->reason) {
    case FIRING_REASON_NOBODY_ASKED:
    case FIRING_REASON_SERVICE_DOWN:
    case FIRING_REASON_REBOOTING:
        return SCOPE_OWN_HOSTS;
    case FIRING_REASON_COOLING_DOWN:
    case FIRING_REASON_DECLINED:
    case FIRING_REASON_SKIPPED:
    case FIRING_REASON_DRAINED:
        /* These reasons explain only why one host did not start the firing. A participant has no other host, so no
         * reboot can explain its miss. A job that is not rolling could have run on another of its hosts, so a reboot of
         * that host can explain the miss. */
        return schedule_has_job(&table->draft.image) ? SCOPE_NONE : SCOPE_OWN_HOSTS;
    case FIRING_REASON_PREVIOUS_RUNNING:
    case FIRING_REASON_GROUP_FULL:
    case FIRING_REASON_HOSTS_BUSY:
    case FIRING_REASON_DEPENDENCY:
    case FIRING_REASON_STAGE:
        return SCOPE_AWAITED_HOSTS;
    default:
        return SCOPE_NONE;
    }
}

/* ---- times of reboots ---- */

static struct pool_cursor seek_ended_since(const struct lock_table *table, int64_t wall_ms)
{
    return pool_seek(table, pool_of_last_reboots(), (uint64_t)MAX(wall_ms, 0));
}

static bool overlaps_reboot(const struct lock_table *table, struct wall_span span)
{
    struct pool_cursor at = seek_ended_since(table, span.from_ms);
    for (const struct pool_mark *mark; (mark = pool_next(&at)) != nullptr;) {
        if (mark->entry->rolling.last_reboot.from_ms <= span.to_ms) {
            return true;
        }
    }
    return false;
}

/* Returns until when outages of the cluster that coincided with a reboot held schedules back, or 0 if no such outage
 * affects `span`. The result is the end of the latest outage plus LIMIT_HEARTBEAT_MS, which agents need to reconnect.
 * Very short and very long outages are ignored. */
static int64_t outage_end_ms(const struct lock_table *table, struct wall_span span)
{
    const struct table_image *numbers = &table->numbers;
    int64_t end_ms = 0;
    int64_t offset_ms = numbers->wall_ms - (int64_t)numbers->now_ms;
    for (size_t i = numbers->downtime.n_outages; i-- > 0;) {
        const struct outage *outage = &numbers->downtime.outages[i];
        int64_t to_ms = offset_ms + (int64_t)outage->at_ms;
        const struct wall_span down = {to_ms - (int64_t)outage->lost_ms, to_ms};
        offset_ms -= (int64_t)outage->lost_ms;
        if (outage->lost_ms >= OUTAGE_LEAST_MS && outage->lost_ms <= DELAY_MOST_MS && down.from_ms <= span.to_ms &&
            to_ms + LIMIT_HEARTBEAT_MS >= span.from_ms && overlaps_reboot(table, down)) {
            end_ms = MAX(end_ms, to_ms + LIMIT_HEARTBEAT_MS);
        }
    }
    return end_ms;
}

/* Returns the latest end of the reboots that overlap `span`, among the hosts in `scope`, or 0 if there was none. */
static int64_t reboot_end_ms(const struct lock_table *table, enum scope scope, struct wall_span span)
{
    int64_t end_ms = 0;
    struct pool_cursor at = seek_ended_since(table, span.from_ms);
    for (const struct pool_mark *mark; (mark = pool_next(&at)) != nullptr;) {
        if (mark->entry->rolling.last_reboot.from_ms <= span.to_ms && is_in_scope(table, scope, mark->entry)) {
            end_ms = MAX(end_ms, (int64_t)mark->value);
        }
    }
    return end_ms;
}

/* Returns the time until which reboots, or outages during reboots, held the schedule back. Returns 0 if no reboot or
 * outage affects `span`. */
static int64_t hold_end_ms(const struct lock_table *table, enum scope scope, struct wall_span span)
{
    if (pools_are_empty(table)) {
        return 0;
    }
    int64_t outage_ms = outage_end_ms(table, span);
    int64_t reboot_ms = reboot_end_ms(table, scope, span);
    return MAX(outage_ms, reboot_ms);
}

/* Returns the deadline `wall_ms`, postponed until the schedule has had `free_ms` without a reboot that holds it back.
 * Reboots that begin more than DELAY_MOST_MS after the original deadline are ignored, because a large fleet that takes
 * days to reboot would otherwise postpone the deadline for days. */
static int64_t postpone(const struct lock_table *table, enum scope scope, int64_t wall_ms, uint64_t free_ms)
{
    if (scope == SCOPE_NONE || pools_are_empty(table)) {
        return wall_ms;
    }
    const struct wall_span before = {wall_ms - (int64_t)free_ms, wall_ms};
    int64_t outage_ms = outage_end_ms(table, before);
    wall_ms = outage_ms != 0 ? outage_ms + (int64_t)free_ms : wall_ms;
    struct pool_cursor at = seek_ended_since(table, before.from_ms);
    for (const struct pool_mark *mark; (mark = pool_next(&at)) != nullptr;) {
        if (mark->entry->rolling.last_reboot.from_ms <= MIN(wall_ms, before.to_ms + DELAY_MOST_MS) &&
            is_in_scope(table, scope, mark->entry)) {
            wall_ms = MAX(wall_ms, (int64_t)(mark->value + free_ms));
        }
    }
    return MIN(wall_ms, REBOOT_UNENDED_MS);
}

/* ---- faults that coincide with a reboot ---- */

/* Whether the schedule is absent, in that it has agents, but none is up, and no reboot of its hosts since `since_ms`
 * explains that. */
static bool schedule_is_absent(const struct lock_table *table, struct slice id, int64_t since_ms)
{
    struct listing_cursor lists = job_lists_seek(table, id);
    if (job_lists_next(&lists) == nullptr || job_has_agent_up(table, id)) {
        return false;
    }
    struct pool_cursor at = seek_ended_since(table, since_ms);
    for (const struct pool_mark *mark; (mark = pool_next(&at)) != nullptr;) {
        if (host_has_schedule(table, mark->entry->host, id)) {
            return false;
        }
    }
    return true;
}

/* Whether the job, or one of its participants, is absent or has failed in its last attempt. */
static bool job_has_fault(struct lock_table *table, struct slice job, int64_t since_ms)
{
    if (pool_first(table, pool_of(POOL_PARTICIPANT, job), 0) != nullptr) {
        return pool_first(table, pool_of(POOL_ABSENT, job), 0) != nullptr ||
               pool_first(table, pool_of(POOL_FAILED, job), 0) != nullptr;
    }
    const struct table_handle *handle = table_find(table, job);
    if (handle == nullptr) {
        return false;
    }
    schedule_unpack(table_schedule(table, handle), &table->other);
    return participant_has_failed(&table->other.image) || schedule_is_absent(table, job, since_ms);
}

static bool ancestor_has_fault(struct lock_table *table, struct slice id, int64_t since_ms, unsigned generations)
{
    struct slice after = constraints_in_force(table, id).after;
    for (struct slice parent; generations > 0 && lines_next(&after, &parent);) {
        if (job_has_fault(table, parent, since_ms) || ancestor_has_fault(table, parent, since_ms, generations - 1)) {
            return true;
        }
    }
    return false;
}

/* A parent's miss still counts after the fault that caused it has been repaired. */
static bool waits_for_missed_parent(struct lock_table *table, const struct firing_image *record)
{
    if (table->numbers.rules_version < RULES_VERSION_MISSED_PARENTS || record->reason != FIRING_REASON_DEPENDENCY) {
        return false;
    }
    struct slice after = constraints_in_force(table, table->draft.image.id).after;
    for (struct slice parent; lines_next(&after, &parent);) {
        if (parent_has_missed(table, parent, record->planned_s)) {
            return true;
        }
    }
    return false;
}

/* Whether a fault explains the miss regardless of reboots: the schedule itself is absent, or the participants or
 * parents that the firing waits for are absent, have failed or have missed their firing. Always false before feature
 * version 8. */
static bool fault_explains_miss(struct lock_table *table, const struct firing_image *record)
{
    if (table->numbers.rules_version < RULES_VERSION_FAULTS_FIRST) {
        return false;
    }
    const struct schedule_image *image = &table->draft.image;
    int64_t since_ms = MIN(table->numbers.wall_ms, record->window_end_ms) - RETURN_MS;
    return schedule_is_absent(table, image->id, since_ms) || waits_for_missed_parent(table, record) ||
           (record->reason == FIRING_REASON_STAGE && job_has_fault(table, schedule_job(image), since_ms)) ||
           (record->reason == FIRING_REASON_DEPENDENCY && ancestor_has_fault(table, image->id, since_ms, GENERATIONS));
}

/* ---- firings ---- */

/* Returns the period in which hosts are expected to request the firing. If no time is known at which they give up, the
 * period ends DELAY_MOST_MS after the planned instant. It never extends beyond the firing's window. */
static struct wall_span request_span(const struct lock_table *table, const struct firing_image *record)
{
    int64_t last_ms = firing_last_request_wall_ms(&table->draft.image, record);
    last_ms = last_ms != 0 ? last_ms : record->planned_s * 1000 + DELAY_MOST_MS;
    return (struct wall_span){record->first_s * 1000, MIN(last_ms, record->window_end_ms)};
}

bool firing_awaits_reboot(const struct lock_table *table, const struct firing_image *record)
{
    if (!firing_is_waiting(record) || scope_of(table, record) != SCOPE_OWN_HOSTS) {
        return false;
    }
    struct wall_span span = request_span(table, record);
    /* No host waits for a skip to end, so only a host that the reboot kept from asking on time still has a chance.
     * Before feature version 9, apply uses this function too. */
    uint64_t on_time_ms = table->draft.image.timetable.info.first_request_within_ms;
    if (record->reason == FIRING_REASON_SKIPPED && record->trigger == 0 && on_time_ms != 0 &&
        table->numbers.rules_version >= RULES_VERSION_TICK_REASONS) {
        span.to_ms = MIN(span.to_ms, record->planned_s * 1000 + (int64_t)on_time_ms);
    }
    int64_t end_ms = hold_end_ms(table, SCOPE_OWN_HOSTS, span);
    return end_ms != 0 && table->numbers.wall_ms < end_ms + RETURN_MS;
}

/* Whether this is a planned firing of a job without an explicit window, whose next firing is due within DELAY_MOST_MS.
 * The window then ends before an agent would give up waiting for a reboot. */
static bool is_soon_superseded(const struct lock_table *table, const struct firing_image *record)
{
    return record->trigger == 0 && table->draft.image.timetable.definition.window_ms == 0 &&
           record->window_end_ms - record->planned_s * 1000 <= DELAY_MOST_MS;
}

/* Returns the run that has blocked the firing, if only a late start of that run can be blamed on a reboot. Otherwise
 * returns NULL. In a job that reboots its hosts, reboots also prolong runs. */
static const struct run_image *blocking_run(const struct lock_table *table, const struct firing_image *record)
{
    const struct schedule_image *image = &table->draft.image;
    if (table->numbers.rules_version < RULES_VERSION_BLOCKING_RUNS ||
        record->reason != FIRING_REASON_PREVIOUS_RUNNING || image->rolling.constraints.reboots) {
        return nullptr;
    }
    for (size_t i = 0; i < image->n_runs; i++) {
        if (image->runs[i].outcome == RUN_RUNNING || image->runs[i].ended_wall_ms >= record->planned_s * 1000) {
            return &image->runs[i];
        }
    }
    return nullptr;
}

/* Returns the period since `from_ms` in which the run may have waited to start. A triggered run cannot have waited
 * before its trigger was sent. */
static struct wall_span wait_span(struct schedule_draft *draft, const struct run_image *run, int64_t from_ms)
{
    size_t trigger = ledger_find(draft, &(struct occurrence_key){.name = run->occurrence});
    if (trigger != LEDGER_NONE) {
        from_ms = MAX(from_ms, draft->firings[trigger].planned_s * 1000);
    }
    return (struct wall_span){from_ms, run->acquired_wall_ms};
}

/* Whether a reboot may have delayed a run that came due and started within `wait`. A reboot that began more than
 * DELAY_MOST_MS before the run was prolonged by a fault, such as a power cut, and does not count. */
static bool reboot_has_delayed_run(const struct lock_table *table, struct wall_span wait)
{
    struct pool_cursor at = seek_ended_since(table, wait.from_ms);
    for (const struct pool_mark *mark; (mark = pool_next(&at)) != nullptr;) {
        int64_t delay_ms = wait.to_ms - mark->entry->rolling.last_reboot.from_ms;
        if (delay_ms >= 0 && delay_ms <= DELAY_MOST_MS && is_in_scope(table, SCOPE_AWAITED_HOSTS, mark->entry)) {
            return true;
        }
    }
    return outage_end_ms(table, wait) != 0;
}

/* Whether a reboot of the job's own hosts held the firing back until shortly before the window's end. A host that was
 * back earlier could have started the firing. */
static bool reboot_has_filled_window(const struct lock_table *table, const struct firing_image *record)
{
    const struct wall_span late = {record->window_end_ms - RETURN_MS, record->window_end_ms};
    return hold_end_ms(table, SCOPE_OWN_HOSTS, request_span(table, record)) != 0 &&
           hold_end_ms(table, SCOPE_OWN_HOSTS, late) != 0;
}

static bool is_excusable(struct lock_table *table, const struct firing_image *record)
{
    if (!is_soon_superseded(table, record) || record->reason == FIRING_REASON_SKIPPED) {
        return false;
    }
    enum scope scope = scope_of(table, record);
    if (scope != SCOPE_AWAITED_HOSTS) {
        return scope == SCOPE_OWN_HOSTS && reboot_has_filled_window(table, record);
    }
    /* Runs of the previous firing that a reboot delayed may still block this firing, so look back by one more
     * window. */
    struct wall_span early = request_span(table, record);
    early.from_ms -= record->window_end_ms - record->planned_s * 1000;
    if (hold_end_ms(table, scope, early) == 0) {
        return false;
    }
    const struct run_image *run = blocking_run(table, record);
    return run == nullptr || reboot_has_delayed_run(table, wait_span(&table->draft, run, early.from_ms)) ||
           reboot_has_filled_window(table, record);
}

void reboots_explain_miss(struct lock_table *table, struct firing_image *record)
{
    record->is_excused = is_excusable(table, record) && !fault_explains_miss(table, record);
    if (record->is_excused || (record->reason == FIRING_REASON_NOBODY_ASKED &&
                               reboot_end_ms(table, SCOPE_OWN_HOSTS, request_span(table, record)) != 0)) {
        record->reason = FIRING_REASON_REBOOTING;
    }
}

int64_t reboots_postpone_loss(struct lock_table *table, const struct firing_image *record, int64_t wall_ms)
{
    enum scope scope = record->attempts > 0 ? SCOPE_OWN_HOSTS : scope_of(table, record);
    wall_ms = postpone(table, scope, wall_ms, firing_request_within_ms(&table->draft.image, record));
    bool follows_late_run = scope == SCOPE_AWAITED_HOSTS && is_excusable(table, record);
    return follows_late_run ? MAX(wall_ms, record->window_end_ms) : wall_ms;
}

int64_t reboots_postpone_overdue(const struct lock_table *table, int64_t wall_ms, uint64_t expected_ms)
{
    return postpone(table, SCOPE_AWAITED_HOSTS, wall_ms, MIN(expected_ms, DELAY_MOST_MS));
}

int64_t reboots_postpone_retry(const struct lock_table *table, int64_t wall_ms, uint64_t within_ms)
{
    return postpone(table, SCOPE_OWN_HOSTS, wall_ms, within_ms);
}
