/* The two steps of applying a committed log entry. lock_table_advance moves the state time, and is the only place where
 * a lock expires (end_grant). lock_table_apply then dispatches each command to its function in core/commands. A command
 * unpacks its schedule into the table's draft, decides, and stores the draft with table_keep if anything has changed.
 * Only a bug or a lack of memory can make either step fail, and both abort the process (law 8).
 *
 * The laws are listed in ARCHITECTURE.md. */
#include "core/lock_table.h"

#include <stdlib.h>

#include "core/commands/apply.h"
#include "core/ledger/lost_periods.h"
#include "core/ledger/settle.h"
#include "core/model/feature_version.h"
#include "core/rolling/halt.h"
#include "core/store/deadline_heap.h"
#include "core/store/downtime.h"
#include "core/store/draft.h"
#include "core/store/event.h"
#include "core/store/fleet.h"
#include "core/store/freezes.h"
#include "core/store/group.h"
#include "core/store/index.h"
#include "core/store/job.h"
#include "core/store/planned_pauses.h"
#include "core/store/pools.h"
#include "core/store/retention.h"
#include "core/store/slab.h"
#include "core/store/table.h"
#include "core/store/view.h"

struct lock_table *lock_table_open(void)
{
    struct lock_table *table = calloc(1, sizeof *table);
    CHECK(table != nullptr);
    table->numbers.next_token = 1;
    table->numbers.next_member_id = 1;
    table->numbers.rules_version = RULES_VERSION_FIRST;
    table->free_slot = TABLE_NO_SLOT;
    table->epoch = 1;
    /* Allocated in advance, because so large an allocation could stall an apply. */
    table->batch = malloc(sizeof *table->batch);
    CHECK(table->batch != nullptr);
    index_open(table);
    groups_open(table);
    freezes_open(table);
    fleet_open(table);
    pools_open(table);
    forgetting_open(table);
    buffer_init(&table->scratch);
    buffer_init(&table->spare_scratch);
    buffer_init(&table->deleted.schedule);
    return table;
}

void lock_table_close(struct lock_table *table)
{
    if (table == nullptr) {
        return;
    }
    CHECK(!table->has_snapshot);
    table_sweep(table, SIZE_MAX);
    index_close(table);
    groups_close(table);
    freezes_close(table);
    fleet_close(table);
    pools_close(table);
    forgetting_close(table);
    for (uint32_t slot = 0; slot < table->n_slots; slot++) {
        free(table_schedule(table, table_handle(table, slot)));
    }
    for (size_t i = 0; i < table->n_chunks; i++) {
        free(table->chunks[i]);
        free(table->handles[i]);
    }
    free(table->chunks);
    free(table->handles);
    heap_close(table);
    free(table->snapshot.chunks);
    free(table->batch);
    buffer_close(&table->scratch);
    buffer_close(&table->spare_scratch);
    buffer_close(&table->status.entries);
    buffer_close(&table->deleted.schedule);
    free(table);
}

/* ---- time ---- */

/* The second earliest deadline in the heap. */
static struct schedule_due second_due(const struct lock_table *table)
{
    struct schedule_due second = {.at_ms = SCHEDULE_NEVER_MS};
    for (size_t i = 1; i <= 2; i++) {
        struct schedule_due due = heap_due(table, i);
        second = due_before(due, second) ? due : second;
    }
    return second;
}

/* Ends a grant whose deadline has been reached, and frees its slot. A provisional grant that its holder has not
 * confirmed lapses: its run is abandoned, and uses up no attempt. */
static void end_grant(struct lock_table *table, struct schedule_draft *draft, uint64_t token)
{
    struct grant_image *grant = draft_find_grant(draft, token);
    struct run_image *run = draft_find_run(draft, token);
    CHECK(grant != nullptr && run != nullptr);
    bool lapses = !grant->is_revoking && run->is_unconfirmed;
    /* A grant with "release": false is meant to expire, so its expiry is no failure. The exception is a job that has
     * become a rolling job since the grant, because there an expiry may mean that the host is dead. */
    bool is_planned = !grant->is_revoking && run->lets_expire && !job_draft_is_rolling(table);
    if (lapses) {
        table_end_run(table, draft, run, RUN_ABANDONED);
    } else if (is_planned) {
        table_end_run(table, draft, run, RUN_ENDED);
    } else if (!grant->is_revoking) { /* a revoked grant's run has already ended, so only its slot is freed */
        run->lets_expire = false;
        table_end_run(table, draft, run, RUN_EXPIRED);
        run->report.failure = grant->has_reboot ? FIRING_REASON_UNVERIFIED : FIRING_REASON_NONE;
        table->expirations++;
    }
    struct run_view view = run_view_of(draft, run);
    view.has_lapsed = lapses;
    event_tell_run(table, lapses || is_planned ? EVENT_RELEASED : EVENT_EXPIRED, &view, grant->group);
    halt_free_slot(table, grant);
    firing_follow(table, run->occurrence);
    draft_trim(draft, token, &table->numbers);
}

/* Expires the due grants of one schedule, and stops when another schedule's grant has to expire first. They are handled
 * together because unpacking and packing the schedule for each grant would take quadratic time with many slots. */
static void end_due(struct lock_table *table, struct table_handle *handle)
{
    struct schedule_draft *draft = &table->draft;
    schedule_unpack(table_schedule(table, handle), draft);
    struct schedule_due due = schedule_image_due(&draft->image);
    do {
        end_grant(table, draft, due.token);
        due = schedule_image_due(&draft->image);
    } while (due.at_ms <= table->numbers.now_ms && due_before(due, second_due(table)));
    table_keep(table, handle, draft);
}

void lock_table_advance(struct lock_table *table, const struct apply_context *context)
{
    struct table_image *numbers = &table->numbers;
    uint64_t now_ms = context->now_ms < TABLE_TIME_MAX_MS ? context->now_ms : TABLE_TIME_MAX_MS;
    int64_t wall_ms = context->wall_ms < TABLE_WALL_MAX_MS ? context->wall_ms : TABLE_WALL_MAX_MS;
    downtime_end_entry(numbers);
    numbers->index = context->index;
    numbers->now_ms = now_ms > numbers->now_ms ? now_ms : numbers->now_ms;
    numbers->wall_ms = wall_ms > -TABLE_WALL_MAX_MS ? wall_ms : -TABLE_WALL_MAX_MS;
    downtime_begin_entry(numbers, context->wall_is_agreed);
    lost_periods_end_by_now(numbers);
    table->listener.next_number = 0;
    table_sweep(table, TABLE_SWEEP);
    while (forgetting_next_ms(table) <= numbers->now_ms) {
        table_drop(table, forgetting_first(table));
    }
    while (heap_due(table, 0).at_ms <= numbers->now_ms) {
        end_due(table, heap_first(table));
    }
    table->heap_base_ms = numbers->now_ms;
    planned_pauses_advance(table);
    freezes_end_due(table);
    drains_end_due(table);
}

static bool is_portion(const struct lock_table *table, uint64_t until_ms, size_t most)
{
    size_t ends = heap_count_due(table, until_ms, most + 1);
    return ends <= most && forgetting_count_due(table, until_ms, most + 1 - ends) <= most - ends;
}

uint64_t lock_table_portion_ms(const struct lock_table *table, uint64_t until_ms, size_t most)
{
    uint64_t next_ms = heap_due(table, 0).at_ms;
    uint64_t forget_ms = forgetting_next_ms(table);
    next_ms = next_ms < forget_ms ? next_ms : forget_ms;
    if (next_ms >= until_ms || is_portion(table, until_ms, most)) {
        return until_ms;
    }
    uint64_t too_late_ms = until_ms;
    while (too_late_ms - next_ms > 1) {
        uint64_t middle_ms = next_ms + (too_late_ms - next_ms) / 2;
        if (is_portion(table, middle_ms, most)) {
            next_ms = middle_ms;
        } else {
            too_late_ms = middle_ms;
        }
    }
    return next_ms;
}

uint64_t lock_table_next_lock_deadline(const struct lock_table *table)
{
    uint64_t lock_ms = heap_due(table, 0).at_ms;
    uint64_t freeze_ms = freezes_next_ms(table);
    uint64_t drain_ms = drains_next_ms(table);
    lock_ms = lock_ms < drain_ms ? lock_ms : drain_ms;
    return lock_ms < freeze_ms ? lock_ms : freeze_ms;
}

uint64_t lock_table_next_deadline(const struct lock_table *table)
{
    uint64_t lock_ms = lock_table_next_lock_deadline(table);
    uint64_t forget_ms = forgetting_next_ms(table);
    return lock_ms < forget_ms ? lock_ms : forget_ms;
}

bool lock_table_is_due_by_wall(const struct lock_table *table, int64_t wall_ms)
{
    return planned_pauses_are_due(table, wall_ms) || freezes_have_ended_by(table, wall_ms) ||
           drains_have_ended_by(table, wall_ms);
}

/* True if lock_table_advance with this context might do more than move the time forward. */
static bool advance_has_effect(const struct lock_table *table, const struct apply_context *context)
{
    return context->now_ms < table->numbers.now_ms || context->now_ms > TABLE_TIME_MAX_MS ||
           !table_wall_is_sound(context->wall_ms) || lock_table_next_deadline(table) <= context->now_ms ||
           (context->wall_is_agreed &&
            (table->numbers.downtime.has_new_leader || lock_table_is_due_by_wall(table, context->wall_ms)));
}

bool lock_table_refuses(struct lock_table *table, const struct apply_context *context,
                        const struct acquire_command *command, struct outcome *outcome)
{
    return !advance_has_effect(table, context) && acquire_changes_nothing(table, context, command, outcome);
}

/* ---- commands ---- */

static void apply_leader(struct lock_table *table, const struct leader_command *command)
{
    if (table->numbers.next_member_id < command->member_id_floor) {
        table->numbers.next_member_id = command->member_id_floor;
    }
    downtime_note_leader(&table->numbers);
}

/* Raises the feature version, which never decreases. The codec has already rejected any version that this build cannot
 * apply (law 9). */
static void apply_rules(struct lock_table *table, const struct rules_command *command)
{
    CHECK(command->version <= rules_version_newest());
    uint32_t before = table->numbers.rules_version;
    if (before < command->version) {
        table->numbers.rules_version = command->version;
    }
    if (before < RULES_VERSION_WALL_END && command->version >= RULES_VERSION_WALL_END) {
        freezes_fix_wall_ends(table, &table->numbers);
        drains_fix_wall_ends(table, &table->numbers);
    }
}

static void apply_command(struct lock_table *table, const struct apply_context *context, const struct command *command,
                          struct outcome *outcome)
{
    switch (command->kind) {
    case COMMAND_NOOP:
        return;
    case COMMAND_LEADER:
        apply_leader(table, &command->leader);
        return;
    case COMMAND_ACQUIRE:
        apply_acquire(table, context->no_growth, &command->acquire, outcome);
        return;
    case COMMAND_RENEW:
        apply_renew(table, &command->renew, outcome);
        return;
    case COMMAND_RELEASE:
        apply_release(table, &command->release, outcome);
        return;
    case COMMAND_RULES:
        apply_rules(table, &command->rules);
        return;
    case COMMAND_PUT_SCHEDULE:
        apply_put_schedule(table, context->no_growth, &command->put_schedule, outcome);
        return;
    case COMMAND_DELETE_SCHEDULE:
        apply_delete_schedule(table, &command->delete_schedule, outcome);
        return;
    case COMMAND_REVOKE:
        if (command->revoke.is_stop) {
            apply_stop(table, &command->revoke, outcome);
        } else {
            apply_revoke(table, &command->revoke, outcome);
        }
        return;
    case COMMAND_RENEW_BATCH:
        apply_renew_batch(table, &command->renew_batch, outcome);
        return;
    case COMMAND_PUT_GROUP:
        apply_put_group(table, context->no_growth, &command->put_group, outcome);
        return;
    case COMMAND_DELETE_GROUP:
        apply_delete_group(table, &command->delete_group, outcome);
        return;
    case COMMAND_PUT_FREEZE:
        apply_put_freeze(table, context->no_growth, &command->put_freeze, outcome);
        return;
    case COMMAND_DELETE_FREEZE:
        apply_delete_freeze(table, &command->delete_freeze, outcome);
        return;
    case COMMAND_ADD_MEMBER:
        apply_add_member(table, context->no_growth, &command->add_member, outcome);
        return;
    case COMMAND_REMOVE_MEMBER:
        apply_remove_member(table, &command->remove_member, outcome);
        return;
    case COMMAND_END_CHANGE:
        apply_end_change(table, &command->end_change);
        return;
    case COMMAND_TRANSFER:
        apply_transfer(&command->transfer, outcome);
        return;
    case COMMAND_PUT_TIMETABLE:
        apply_put_timetable(table, context->no_growth, &command->put_timetable, outcome);
        return;
    case COMMAND_DELETE_TIMETABLE:
        apply_delete_timetable(table, &command->delete_timetable, outcome);
        return;
    case COMMAND_TICK:
        apply_tick(table, &command->tick, outcome);
        return;
    case COMMAND_TRIGGER:
        apply_trigger(table, context->no_growth, &command->trigger, outcome);
        return;
    case COMMAND_CLEAR_OCCURRENCES:
        apply_clear_occurrences(table, command->clear_occurrences.schedule_id, outcome);
        return;
    case COMMAND_RESUME:
        apply_resume(table, &command->resume, outcome);
        return;
    case COMMAND_PURGE_SCHEDULE:
        apply_purge_schedule(table, command->purge_schedule.schedule_id, outcome);
        return;
    case COMMAND_HEARTBEAT:
        apply_heartbeat(table, context->no_growth, &command->heartbeat, outcome);
        return;
    case COMMAND_AGENT_TIMEOUT:
        apply_agent_timeout(table, &command->agent_timeout, outcome);
        return;
    case COMMAND_PUT_NODE:
        apply_put_node(table, &command->put_node);
        return;
    case COMMAND_FORGET_HOST:
        apply_forget_host(table, command->forget_host.host, outcome);
        return;
    case COMMAND_PUT_DRAIN:
        apply_put_drain(table, context->no_growth, &command->put_drain, outcome);
        return;
    case COMMAND_DELETE_DRAIN:
        apply_delete_drain(table, command->delete_drain.host, outcome);
        return;
    case COMMAND_PUT_NOTIFIER:
        apply_put_notifier(table, context->no_growth, &command->put_notifier, outcome);
        return;
    case COMMAND_PUT_ACK:
        apply_put_ack(table, context->no_growth, command, outcome);
        return;
    case COMMAND_DELETE_ACK:
        apply_delete_ack(table, command->delete_ack.schedule_id, outcome);
        return;
    }
    CHECK(!"a command of a known kind");
}

void lock_table_apply(struct lock_table *table, const struct apply_context *context, const struct command *command,
                      struct outcome *outcome)
{
    CHECK(context->index == table->numbers.index);
    CHECK(command->kind == COMMAND_RULES || rules_version_needed(command) <= table->numbers.rules_version);
    *outcome = (struct outcome){.code = OUTCOME_DONE};
    apply_command(table, context, command, outcome);
    action_record(table, command, outcome);
}

void lock_table_count(const struct lock_table *table, struct lock_table_counts *counts)
{
    *counts = (struct lock_table_counts){
        .now_ms = table->numbers.now_ms,
        .wall_ms = table->numbers.wall_ms,
        .index = table->numbers.index,
        .next_token = table->numbers.next_token,
        .next_member_id = table->numbers.next_member_id,
        .schedules = table->n_schedules,
        .policies = table->index.policies.count,
        .held = table->held,
        .ending = table->heap_len,
        .groups = table->groups.by_name.count,
        .freezes = table->freezes.by_scope.count,
        .timetables = table->index.timetables.count,
        .agents = table->fleet.agents.count,
        .agents_up = table->fleet.n_up,
        .drains = table->fleet.drains.count,
        .wall_is_agreed = table->numbers.wall_is_agreed,
        .state_bytes = table->state_bytes,
        .expirations = table->expirations,
        .rules_version = table->numbers.rules_version,
    };
}
