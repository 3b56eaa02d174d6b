/* Computes the digest of the table's logical state, as a hash chain. Each link is the checksum of the previous link
 * followed by the canonical bytes of one item. The table's numbers come first; then, from feature version 2 on, the
 * groups, freezes and fleet items; then the schedules in the order of their ids.
 *
 * An item's canonical bytes are the fields of its image in a fixed order, and the state's feature version decides which
 * fields are included. Numbers and flags take eight bytes, little-endian. A string is preceded by such a number: 0 if
 * the string is absent, and otherwise its length + 1.
 *
 * Members that run different builds compare their digests. So the canonical bytes are independent of the packed form,
 * which any build may change, and they must never change for a released feature version. A field that a later version
 * adds may be hashed only in states of that version or above.
 *
 * The *numbers* are the table's clocks and counters, and *fleet items* are its other records, such as agents, drains
 * and the audit log. */
#include <string.h>

#include "core/model/feature_version.h"
#include "core/model/ledger.h"
#include "core/model/wall_end.h"
#include "core/store/fleet.h"
#include "core/store/freezes.h"
#include "core/store/group.h"
#include "core/store/index.h"
#include "core/store/slab.h"
#include "core/store/table.h"

static void add_number(struct buffer *bytes, uint64_t value)
{
    bytes_put_u64(buffer_extend(bytes, sizeof value), value);
}

static void add_slice(struct buffer *bytes, struct slice slice)
{
    add_number(bytes, slice_is_present(slice) ? slice.len + 1 : 0);
    buffer_append_slice(bytes, slice);
}

static bool has_firings(const struct lock_table *table)
{
    return table->numbers.rules_version >= RULES_VERSION_FIRINGS;
}

static void add_downtime(struct buffer *bytes, const struct table_image *numbers)
{
    const struct downtime *downtime = &numbers->downtime;
    add_number(bytes, numbers->wall_is_agreed);
    add_number(bytes, downtime->has_anchor);
    add_number(bytes, downtime->anchor_ms);
    add_number(bytes, (uint64_t)downtime->anchor_wall_ms);
    add_number(bytes, downtime->has_new_leader);
    add_number(bytes, downtime->n_outages);
    for (size_t i = 0; i < downtime->n_outages; i++) {
        add_number(bytes, downtime->outages[i].at_ms);
        add_number(bytes, downtime->outages[i].lost_ms);
    }
}

static void add_numbers(struct buffer *bytes, const struct lock_table *table)
{
    add_number(bytes, table->numbers.rules_version);
    add_number(bytes, table->numbers.now_ms);
    add_number(bytes, (uint64_t)table->numbers.wall_ms);
    add_number(bytes, table->numbers.index);
    add_number(bytes, table->numbers.next_token);
    add_number(bytes, table->numbers.next_member_id);
    add_number(bytes, table->n_schedules);
    if (has_firings(table)) {
        add_downtime(bytes, &table->numbers);
    }
    const struct lost_periods *lost = &table->numbers.lost_periods;
    for (size_t i = 0; i < lost->count; i++) {
        add_number(bytes, (uint64_t)lost->list[i].saved_wall_ms);
        add_number(bytes, (uint64_t)lost->list[i].restored_wall_ms);
    }
    const struct member_change *change = &table->numbers.change;
    if (change->kind != MEMBER_CHANGE_NONE) {
        add_number(bytes, change->kind);
        add_number(bytes, change->id);
        add_number(bytes, change->replaced_id);
        buffer_append(bytes, change->incarnation, sizeof change->incarnation);
        add_slice(bytes, slice_of(change->name));
        add_slice(bytes, slice_of(change->http));
        add_slice(bytes, slice_of(change->raft));
    }
}

static bool has_groups(const struct lock_table *table)
{
    return table->numbers.rules_version >= RULES_VERSION_GROUPS;
}

static void add_policy(struct buffer *bytes, const struct lock_table *table, const struct policy_image *image)
{
    add_number(bytes, image->policy.estimate_ms);
    add_number(bytes, image->policy.margin_ms);
    add_number(bytes, image->policy.max_ttl_ms);
    add_number(bytes, image->policy.min_hold_ms);
    add_number(bytes, image->policy.slots);
    add_number(bytes, image->policy.max_attempts);
    add_slice(bytes, image->policy.description);
    add_number(bytes, image->created_ms);
    if (has_groups(table)) {
        add_slice(bytes, image->policy.group);
        add_number(bytes, image->policy.expected_every_ms);
    }
}

static void add_grant(struct buffer *bytes, const struct lock_table *table, const struct grant_image *grant)
{
    add_number(bytes, grant->token);
    add_number(bytes, grant->granted_ms);
    add_number(bytes, grant->deadline_ms);
    add_number(bytes, grant->ttl_ms);
    add_number(bytes, grant->granted_ttl_ms);
    add_number(bytes, grant->estimate_ms);
    add_number(bytes, grant->margin_ms);
    add_number(bytes, grant->max_ttl_ms);
    add_slice(bytes, grant->metadata);
    add_number(bytes, grant->is_revoking);
    if (has_groups(table)) {
        add_slice(bytes, grant->group);
    }
    if (grant->phase != PHASE_NONE) {
        add_number(bytes, grant->phase);
        add_number(bytes, grant->has_reboot);
        add_number(bytes, (uint64_t)grant->phase_wall_ms);
    }
    if (grant->reboot.sequence != 0 || grant->reboot.obstacle.kind != REBOOT_AWAITS_NOTHING) {
        add_number(bytes, grant->reboot.sequence);
        add_number(bytes, grant->reboot.next_token);
        add_number(bytes, grant->reboot.obstacle.kind);
        add_slice(bytes, grant->reboot.obstacle.name);
    }
    if (grant->added_estimate_ms != 0) {
        add_number(bytes, grant->added_estimate_ms);
    }
}

static void add_run(struct buffer *bytes, const struct lock_table *table, const struct run_image *run)
{
    add_number(bytes, run->token);
    add_number(bytes, run->granted_ms);
    add_number(bytes, run->ended_ms);
    add_number(bytes, (uint64_t)run->acquired_wall_ms);
    add_number(bytes, (uint64_t)run->ended_wall_ms);
    add_slice(bytes, run->holder);
    add_slice(bytes, run->occurrence);
    add_slice(bytes, run->idempotency_key);
    add_slice(bytes, run->actor);
    add_slice(bytes, run->reason);
    buffer_append(bytes, run->fingerprint.bytes, sizeof run->fingerprint.bytes);
    add_number(bytes, (uint64_t)run->outcome);
    add_number(bytes, (uint64_t)(int64_t)run->late_outcome);
    add_number(bytes, run->attempt);
    add_number(bytes, run->is_released);
    if (has_firings(table)) {
        add_number(bytes, run->is_unconfirmed);
        add_number(bytes, (uint64_t)run->is_named | (uint64_t)run->may_overlap << 1 | (uint64_t)run->lets_expire << 2 |
                              (uint64_t)run->takes_triggers << 3 | (uint64_t)run->is_scripted << 4 |
                              run->outlived_ms << 5);
        add_slice(bytes, run->report.message);
        add_number(bytes, run->report.has_exit_code);
        add_number(bytes, (uint64_t)(int64_t)run->report.exit_code);
        add_number(bytes, run->report.failure);
    }
}

static void add_occurrence(struct buffer *bytes, const struct occurrence_image *occurrence)
{
    add_slice(bytes, occurrence->name);
    add_number(bytes, occurrence->is_instant);
    add_number(bytes, (uint64_t)occurrence->instant_s);
    add_number(bytes, occurrence->instant_ns);
    add_number(bytes, occurrence->attempts);
    add_number(bytes, (occurrence->succeeded ? 1u : 0u) | (occurrence->is_stopped ? 2u : 0u));
    add_number(bytes, occurrence->run_token);
    add_number(bytes, occurrence->order);
}

static void add_side(struct buffer *bytes, const struct side_image *side)
{
    add_number(bytes, timetable_definition_hash(&side->definition));
    add_slice(bytes, side->holder);
    add_number(bytes, (uint64_t)side->first_s);
    add_number(bytes, (uint64_t)side->asked_s);
    add_number(bytes, (uint64_t)side->next_s);
    add_number(bytes, (uint64_t)side->asked_wall_ms);
    add_number(bytes, side->alternates_with);
    add_number(bytes, side->differs_from);
    add_number(bytes, side->presence);
}

static void add_timetable(struct buffer *bytes, const struct timetable_image *timetable)
{
    add_slice(bytes, timetable->definition.cron);
    add_number(bytes, timetable->definition.every_ms);
    add_slice(bytes, timetable->definition.timezone);
    add_number(bytes, timetable->definition.window_ms);
    add_number(bytes, timetable->definition.retry_delay_ms);
    add_number(bytes, timetable->definition.max_attempts);
    add_number(bytes, timetable->definition.is_enforced);
    add_number(bytes, (uint64_t)timetable->next_s);
    add_number(bytes, (timetable->has_changed ? 1u : 0u) | (timetable->has_had_agent ? 2u : 0u));
    add_number(bytes, timetable->changed_ms);
    add_number(bytes, (uint64_t)timetable->changed_wall_ms);
    add_number(bytes, (uint64_t)timetable->last_closed_s);
    add_number(bytes, (uint64_t)timetable->idle_since_s);
    add_slice(bytes, timetable->unplanned_occurrence);
    add_slice(bytes, timetable->unplanned_holder);
    add_number(bytes, timetable->n_declarers);
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        add_slice(bytes, timetable->declarers[i].name);
        add_number(bytes, timetable->declarers[i].hash ^ timetable->declarers[i].constraints_hash);
        add_number(bytes, (uint64_t)timetable->declarers[i].seen_wall_ms);
        if (timetable->declarers[i].is_former) {
            add_number(bytes, true);
        }
    }
    for (size_t i = 0; i < timetable->n_sides; i++) {
        add_side(bytes, &timetable->sides[i]);
    }
}

static void add_firing(struct buffer *bytes, const struct firing_image *record)
{
    add_number(bytes, (uint64_t)record->planned_s);
    add_number(bytes, (uint64_t)record->first_s);
    add_number(bytes, record->count);
    add_number(bytes, (uint64_t)record->window_end_ms);
    add_number(bytes, record->trigger);
    add_number(bytes, record->trigger_key);
    add_number(bytes, record->state);
    add_number(bytes, record->reason);
    add_number(bytes, record->attempts);
    add_number(bytes, (record->is_ahead ? 1u : 0u) | (record->is_given_up ? 2u : 0u) | (record->is_excused ? 4u : 0u) |
                          (record->has_rebooted ? 8u : 0u) | (record->is_unreported ? 16u : 0u) |
                          (record->lacks_result ? 32u : 0u) | record->outlived_ms << 6);
    add_number(bytes,
               (record->is_unplanned ? 1u : 0u) | (record->is_forced ? 2u : 0u) | (uint64_t)record->rerun_of_s << 2);
    add_number(bytes, (record->is_claimed ? 1u : 0u) | (record->was_missed ? 2u : 0u) | (uint64_t)record->local_s << 2);
    add_number(bytes, (record->has_exit_code ? 1u : 0u) | (record->is_in_doubt ? 2u : 0u) |
                          (record->is_paused_later ? 4u : 0u) | (unsigned)record->ttl_refusal << 3 |
                          (record->has_host_pause ? 32u : 0u));
    add_number(bytes, (uint64_t)(int64_t)record->exit_code);
    add_number(bytes, record->token);
    add_slice(bytes, record->holder);
    add_number(bytes, (uint64_t)record->started_wall_ms);
    add_number(bytes, (uint64_t)record->ended_wall_ms);
    if (record->is_solo || record->continues_s != 0) {
        add_number(bytes, record->is_solo);
        add_number(bytes, (uint64_t)record->continues_s);
    }
    if (record->skip_s != 0) {
        add_number(bytes, (uint64_t)record->skip_s);
    }
    if (record->joined_round != 0) {
        add_number(bytes, ~record->joined_round); /* inverted, so that it can't be taken for `skip_s` */
    }
}

static void add_firings(struct buffer *bytes, const struct schedule_image *image)
{
    add_number(bytes, image->has_timetable);
    if (image->has_timetable) {
        add_timetable(bytes, &image->timetable);
    }
    add_number(bytes, image->n_firings);
    for (size_t i = 0; i < image->n_firings; i++) {
        add_firing(bytes, &image->firings[i]);
    }
}

/* Adds the timetable fields of feature version 11, unless all are unset. */
static void add_outdated_hosts(struct buffer *bytes, const struct timetable_image *timetable)
{
    uint64_t flags = 0;
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        flags |= (uint64_t)(timetable->declarers[i].is_outdated + 2 * timetable->declarers[i].has_deferred) << (2 * i);
    }
    if (flags != 0 || timetable->changed_firing_s != 0) {
        add_number(bytes, flags);
        add_number(bytes, (uint64_t)timetable->changed_firing_s);
    }
}

/* Adds the notifier and timetable fields of feature version 5 and later. Unset fields add no bytes, so a schedule that
 * uses only version 4 keeps its digest. */
static void add_presence(struct buffer *bytes, const struct schedule_image *image)
{
    const struct timetable_image *timetable = &image->timetable;
    const struct slice texts[] = {image->notifier_state,  timetable->unlisted,     timetable->info.description,
                                  timetable->info.source, timetable->note.message, timetable->ttl_refused_holder};
    uint64_t flags = image->is_notifier;
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        flags |= (uint64_t)(timetable->declarers[i].is_agent + 2 * timetable->declarers[i].is_superseded)
                 << (2 * i + 1);
    }
    const uint64_t numbers[] = {flags,
                                (uint64_t)timetable->hostless_wall_ms,
                                timetable->info.estimate_ms,
                                (uint64_t)timetable->note.planned_s,
                                timetable->note.trigger,
                                timetable->note.reason};
    add_outdated_hosts(bytes, timetable);
    if (timetable->info.first_request_within_ms != 0 || timetable->info.last_request_within_ms != 0) {
        add_number(bytes, timetable->info.first_request_within_ms);
        add_number(bytes, timetable->info.last_request_within_ms);
    }
    if (refusal_cause_is_stated(&timetable->note.cause)) {
        add_slice(bytes, timetable->note.cause.halting_host);
        add_number(bytes, timetable->note.cause.has_stage_failed);
    }
    if (timetable->note.wall_ms != 0) {
        add_number(bytes, (uint64_t)timetable->note.wall_ms);
    }
    if (timetable->info.expected_every_ms != 0) {
        add_number(bytes, timetable->info.expected_every_ms);
        add_number(bytes, (uint64_t)timetable->expected_wall_ms);
    }
    for (size_t i = 0; i < _Countof(numbers); i++) {
        if (numbers[i] != 0) {
            add_number(bytes, i);
            add_number(bytes, numbers[i]);
        }
    }
    for (size_t i = 0; i < _Countof(texts); i++) {
        if (slice_is_present(texts[i])) {
            add_number(bytes, sizeof numbers + i);
            add_slice(bytes, texts[i]);
        }
    }
}

static void add_rolling(struct buffer *bytes, const struct rolling_image *rolling)
{
    const struct slice *texts[] = ROLLING_TEXTS(rolling);
    for (size_t i = 0; i < _Countof(texts); i++) {
        add_slice(bytes, *texts[i]);
    }
    add_number(bytes, rolling->constraints.pause_ms);
    add_number(bytes, rolling->constraints.parallel);
    add_number(bytes, rolling->constraints.halts);
    add_number(bytes, rolling->participation);
    add_number(bytes, rolling->halt.token);
    add_number(bytes, (uint64_t)rolling->halt.since_wall_ms);
    add_number(bytes, rolling->halt.reason);
    add_number(bytes, rolling->pause_end_ms);
    if (rolling_needs_rounds(rolling)) {
        add_number(bytes, rolling->constraints.parallel_is_percent);
        add_number(bytes, rolling->constraints.max_failures);
        add_number(bytes, rolling->constraints.max_failures_is_percent);
        add_number(bytes, rolling->constraints.reboots);
        add_number(bytes, rolling->constraints.staging);
        add_number(bytes, rolling->constraints.stage);
        add_number(bytes, rolling->report.epoch);
        add_number(bytes, (uint64_t)rolling->report.until_s);
        add_number(bytes, rolling->report.stage);
        add_number(bytes, rolling->waived_token);
    }
    if (rolling->joined_wall_ms != 0 || rolling->skipped_round_s != 0) {
        add_number(bytes, (uint64_t)rolling->joined_wall_ms);
        add_number(bytes, (uint64_t)rolling->skipped_round_s);
    }
    if (rolling->last_reboot.from_ms != 0) {
        add_number(bytes, (uint64_t)rolling->last_reboot.from_ms);
        add_number(bytes, (uint64_t)rolling->last_reboot.to_ms);
    }
    if (rolling->rebooted_wall_ms != 0 || rolling->has_vanished) {
        add_number(bytes, (uint64_t)rolling->rebooted_wall_ms);
        add_number(bytes, rolling->has_vanished);
    }
}

static void add_schedule(struct buffer *bytes, const struct lock_table *table, const struct schedule_image *image)
{
    add_slice(bytes, image->id);
    add_number(bytes, image->has_policy);
    if (image->has_policy) {
        add_policy(bytes, table, &image->policy);
    }
    add_number(bytes, image->has_success);
    add_number(bytes, image->last_success_ms);
    add_number(bytes, (uint64_t)image->last_success_wall_ms);
    add_number(bytes, image->has_floor);
    add_number(bytes, (uint64_t)image->floor_s);
    add_number(bytes, image->floor_ns);
    add_number(bytes, image->next_order);
    add_number(bytes, image->forget_ms);
    add_number(bytes, image->n_grants);
    for (size_t i = 0; i < image->n_grants; i++) {
        add_grant(bytes, table, &image->grants[i]);
    }
    add_number(bytes, image->n_runs);
    for (size_t i = 0; i < image->n_runs; i++) {
        add_run(bytes, table, &image->runs[i]);
    }
    add_number(bytes, image->n_occurrences);
    for (size_t i = 0; i < image->n_occurrences; i++) {
        add_occurrence(bytes, &image->occurrences[i]);
    }
    if (has_firings(table)) {
        add_firings(bytes, image);
        add_presence(bytes, image);
    }
    if (rolling_is_used(&image->rolling)) {
        add_rolling(bytes, &image->rolling);
    }
}

/* ---- the hash chain ---- */

/* Finishes one link of the chain. `bytes` holds the previous link followed by an item's bytes, and is replaced by their
 * checksum, which is the new link. */
static void close_link(struct buffer *bytes)
{
    struct digest128 digest = checksum_128(bytes->base, bytes->len);
    buffer_clear(bytes);
    buffer_append(bytes, digest.bytes, sizeof digest.bytes);
}

static void chain_groups(struct buffer *bytes, const struct lock_table *table)
{
    struct group_image image;
    add_number(bytes, table->groups.by_name.count);
    close_link(bytes);
    struct ordered_cursor at = ordered_first(&table->groups.by_name);
    while (groups_next(&at, &image)) {
        add_slice(bytes, image.name);
        add_number(bytes, image.slots | (uint64_t)image.is_implicit << 32);
        close_link(bytes);
    }
}

/* Adds the wall-clock end of a freeze or drain only if there is one, so that a state without such ends keeps the digest
 * that it had before feature version 8. */
static void add_wall_end(struct buffer *bytes, int64_t end_wall_ms)
{
    if (end_wall_ms != WALL_END_NONE) {
        add_number(bytes, (uint64_t)end_wall_ms);
    }
}

static void chain_freezes(struct buffer *bytes, const struct lock_table *table)
{
    struct freeze_image image;
    add_number(bytes, table->freezes.by_scope.count);
    close_link(bytes);
    struct ordered_cursor at = ordered_first(&table->freezes.by_scope);
    while (freezes_next(&at, &image)) {
        add_slice(bytes, image.scope);
        add_slice(bytes, image.actor);
        add_slice(bytes, image.reason);
        add_number(bytes, image.ttl_ms);
        add_number(bytes, image.deadline_ms);
        add_number(bytes, (uint64_t)image.created_wall_ms);
        add_wall_end(bytes, image.end_wall_ms);
        close_link(bytes);
    }
}

static void add_agent(struct buffer *bytes, const struct agent_image *agent)
{
    add_slice(bytes, agent->host);
    add_slice(bytes, agent->name);
    add_slice(bytes, agent->version);
    add_slice(bytes, agent->cannot_start);
    add_number(bytes, agent->forget_after_ms);
    add_number(bytes, agent->jobs_hash);
    add_number(bytes, agent->state);
    add_number(bytes, agent->up_index);
    add_number(bytes, (uint64_t)agent->since_wall_ms);
    add_number(bytes, (uint64_t)agent->seen_wall_ms);
    add_number(bytes, (uint64_t)agent->last_down_wall_ms);
    if (agent->instance != 0 || slice_is_present(agent->rejection) || agent->clone_seen_wall_ms != 0) {
        add_number(bytes, agent->instance);
        add_slice(bytes, agent->rejection);
        add_number(bytes, (uint64_t)agent->rejected_wall_ms);
        add_number(bytes, (uint64_t)agent->cloned_wall_ms);
        add_number(bytes, (uint64_t)agent->clone_seen_wall_ms);
    }
    if (agent->rejection_kind != REJECTION_UNSTATED || agent->clock_error_ms != 0) {
        add_number(bytes, agent->rejection_kind);
        add_number(bytes, agent->clock_error_ms);
    }
    if (slice_is_present(agent->boot_id) || slice_is_present(agent->warnings)) {
        add_slice(bytes, agent->boot_id);
        add_slice(bytes, agent->warnings);
    }
    if (slice_is_present(agent->rejection_prefixes)) {
        add_slice(bytes, agent->rejection_prefixes);
    }
}

static void add_action(struct buffer *bytes, const struct action_image *action)
{
    add_number(bytes, action->number);
    add_number(bytes, action->kind);
    add_slice(bytes, action->subject);
    add_slice(bytes, action->host);
    add_slice(bytes, action->origin.actor);
    add_slice(bytes, action->origin.reason);
    add_slice(bytes, action->origin.token_name);
    add_number(bytes, action->at_ms);
    add_number(bytes, (uint64_t)action->wall_ms);
    add_number(bytes, action->ttl_ms);
    add_slice(bytes, action->causes);
    if (action->start_s != 0) {
        add_number(bytes, (uint64_t)action->start_s);
    }
}

static void chain_fleet_item(void *arg, const struct fleet_item *item)
{
    struct buffer *bytes = arg;
    add_number(bytes, item->kind);
    if (item->kind == FLEET_DRAIN) {
        add_slice(bytes, item->drain.host);
        add_slice(bytes, item->drain.actor);
        add_slice(bytes, item->drain.reason);
        add_number(bytes, item->drain.ttl_ms);
        add_number(bytes, item->drain.deadline_ms);
        add_number(bytes, (uint64_t)item->drain.created_wall_ms);
        add_wall_end(bytes, item->drain.end_wall_ms);
    } else if (item->kind == FLEET_JOB_LIST) {
        add_slice(bytes, item->list.jobs);
        add_number(bytes, (uint64_t)item->list.lost_wall_ms);
        add_number(bytes, item->list.orphan_index);
        if (slice_is_present(item->list.definitions)) {
            add_slice(bytes, item->list.definitions);
        }
    } else if (item->kind == FLEET_AGENT) {
        add_agent(bytes, &item->agent);
    } else if (item->kind == FLEET_NODE) {
        add_slice(bytes, item->node.name);
        add_slice(bytes, item->node.boot_id);
        add_slice(bytes, item->node.host);
    } else if (item->kind == FLEET_REMOVAL) {
        add_slice(bytes, item->removal.job);
        add_slice(bytes, item->removal.host);
        add_number(bytes, (uint64_t)item->removal.wall_ms);
    } else if (item->kind == FLEET_PLANNED_PAUSE) {
        add_slice(bytes, item->pause.scope);
        add_slice(bytes, item->pause.actor);
        add_slice(bytes, item->pause.reason);
        add_number(bytes, (uint64_t)item->pause.start_s);
        add_number(bytes, item->pause.ttl_ms);
        add_number(bytes, item->pause.has_begun);
    } else {
        add_action(bytes, &item->action);
    }
    close_link(bytes);
}

struct digest128 lock_table_digest(struct lock_table *table)
{
    struct buffer bytes;
    struct digest128 digest;
    buffer_init(&bytes);
    add_numbers(&bytes, table);
    close_link(&bytes);
    if (has_groups(table)) {
        chain_groups(&bytes, table);
        chain_freezes(&bytes, table);
        fleet_visit(table, chain_fleet_item, &bytes);
    }
    struct table_cursor at;
    for (struct table_handle *handle = table_first(table, &at); handle != nullptr; handle = table_next(&at)) {
        schedule_unpack(table_schedule(table, handle), &table->draft);
        ledger_unpack_all(&table->draft);
        add_schedule(&bytes, table, &table->draft.image);
        close_link(&bytes);
    }
    CHECK(bytes.len == sizeof digest.bytes);
    memcpy(digest.bytes, bytes.base, sizeof digest.bytes);
    buffer_close(&bytes);
    return digest;
}
