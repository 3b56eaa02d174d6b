/* Stores the planned pauses, and creates a freeze when one begins (see planned_pauses.h). */
#include "core/store/planned_pauses.h"

#include "core/model/wall_end.h"
#include "core/store/draft.h"
#include "core/store/event.h"
#include "core/store/freezes.h"
#include "core/store/pools.h"
#include "core/store/slab.h"
#include "core/store/view.h"

/* The allowance for the agreed wall clock falling behind cluster time when the leader changes. */
#define DRIFT_MS 2000

struct pause_block {
    struct table_block block;
    struct planned_pause pause;
    uint8_t texts[];
};

static struct pause_block *block_at(uint64_t address)
{
    return (struct pause_block *)(uintptr_t)address;
}

/* ---- one plan ---- */

static int64_t due_ms(const struct planned_pause *pause)
{
    return pause->has_begun ? planned_pause_end_ms(pause) : pause->start_s * 1000;
}

static uint64_t count_bytes(const struct planned_pause *pause)
{
    const struct freeze_image freeze = {.scope = pause->scope, .actor = pause->actor, .reason = pause->reason};
    return freeze_image_count_bytes(&freeze) * (pause->has_begun ? 1 : 2);
}

/* Returns the creation time to give the plan's freeze: 1 ms before the plan's start. Nodes and agents skip a firing of
 * a rolling job only if the freeze is older than the firing. The 1 ms makes them also skip a firing that is due exactly
 * at the start of the pause. */
static int64_t created_ms(const struct planned_pause *pause)
{
    return pause->start_s * 1000 - 1;
}

static uint64_t time_left_ms(const struct lock_table *table, const struct planned_pause *pause, uint64_t most_ms)
{
    int64_t left_ms = planned_pause_end_ms(pause) - table->numbers.wall_ms;
    if (left_ms <= 0) {
        return 0;
    }
    return (uint64_t)left_ms < most_ms ? (uint64_t)left_ms : most_ms;
}

struct freeze_view planned_pause_view(const struct lock_table *table, const struct planned_pause *pause)
{
    return (struct freeze_view){.scope = pause->scope,
                                .actor = pause->actor,
                                .reason = pause->reason,
                                .ttl_ms = pause->ttl_ms,
                                .remaining_ms = time_left_ms(table, pause, pause->ttl_ms),
                                .created_wall_ms = created_ms(pause),
                                .expires_wall_ms = planned_pause_end_ms(pause)};
}

/* ---- comparison functions, whose search key (`probe`) is a `struct planned_pause` ---- */

static int probe_scope(const void *unused, const void *probe, uint64_t address)
{
    (void)unused;
    const struct planned_pause *a = probe;
    const struct planned_pause *b = &block_at(address)->pause;
    int order = slice_compare(a->scope, b->scope);
    return order != 0 ? order : (a->start_s > b->start_s) - (a->start_s < b->start_s);
}

static int order_by_scope(const void *unused, uint64_t a, uint64_t b)
{
    return probe_scope(unused, &block_at(a)->pause, b);
}

static int order_by_due(const void *unused, uint64_t a, uint64_t b)
{
    int64_t later_ms = due_ms(&block_at(a)->pause) - due_ms(&block_at(b)->pause);
    return later_ms != 0 ? (later_ms > 0) - (later_ms < 0) : order_by_scope(unused, a, b);
}

/* ---- the set of plans ---- */

void planned_pauses_open(struct lock_table *table)
{
    static const struct ordered_order scopes = {.compare = order_by_scope, .compare_probe = probe_scope};
    static const struct ordered_order dues = {.compare = order_by_due};
    ordered_init(&table->fleet.pauses, &scopes, nullptr);
    ordered_init(&table->fleet.pauses_by_due, &dues, nullptr);
}

void planned_pauses_close(struct lock_table *table)
{
    ordered_close(&table->fleet.pauses_by_due);
    ordered_close_and_free(&table->fleet.pauses);
}

const struct planned_pause *planned_pauses_next(struct ordered_cursor *at)
{
    uint64_t address;
    return ordered_next(at, &address) ? &block_at(address)->pause : nullptr;
}

/* The scope's first plan that starts at `start_s` or later; NULL: none. */
static const struct planned_pause *find_from(const struct lock_table *table, struct slice scope, int64_t start_s)
{
    struct ordered_cursor at =
        ordered_seek(&table->fleet.pauses, &(struct planned_pause){.scope = scope, .start_s = start_s});
    const struct planned_pause *pause = planned_pauses_next(&at);
    return pause != nullptr && slice_equal(pause->scope, scope) ? pause : nullptr;
}

const struct planned_pause *planned_pauses_find(const struct lock_table *table, struct slice scope, int64_t start_s)
{
    const struct planned_pause *pause = find_from(table, scope, start_s);
    return pause != nullptr && pause->start_s == start_s ? pause : nullptr;
}

void planned_pauses_remove(struct lock_table *table, const struct planned_pause *pause)
{
    uint64_t address;
    CHECK(ordered_find(&table->fleet.pauses, pause, &address));
    CHECK(ordered_remove(&table->fleet.pauses, address));
    CHECK(ordered_remove(&table->fleet.pauses_by_due, address));
    table->state_bytes -= count_bytes(pause);
    table_block_discard(table, &block_at(address)->block);
}

/* Stores the plan, replacing any with the same scope and start. The texts of `pause` may point into the replaced
 * plan. */
static const struct planned_pause *store(struct lock_table *table, const struct planned_pause *pause)
{
    struct pause_block *block =
        table_block_new(table, sizeof *block + pause->scope.len + pause->actor.len + pause->reason.len);
    block->pause = *pause;
    block->pause.scope = text_keep(block->texts, pause->scope);
    block->pause.actor = text_keep(block->texts + pause->scope.len, pause->actor);
    block->pause.reason = text_keep(block->texts + pause->scope.len + pause->actor.len, pause->reason);
    const struct planned_pause *before = planned_pauses_find(table, pause->scope, pause->start_s);
    if (before != nullptr) {
        planned_pauses_remove(table, before);
    }
    CHECK(ordered_insert(&table->fleet.pauses, (uintptr_t)block));
    CHECK(ordered_insert(&table->fleet.pauses_by_due, (uintptr_t)block));
    table->state_bytes += count_bytes(&block->pause);
    return &block->pause;
}

/* ---- the start of a pause ---- */

/* Whether the scope was unpaused for a while between its existing freeze, `before`, and the plan: the freeze's
 * wall-clock end lies more than DRIFT_MS before the plan's start. The table can still hold such a freeze after an
 * outage, because the first log entry afterwards begins the plan before it ends the freeze. */
static bool has_gap_before(const struct planned_pause *pause, const struct table_freeze *before)
{
    return before->end_wall_ms != WALL_END_NONE && before->end_wall_ms < pause->start_s * 1000 - DRIFT_MS;
}

/* Marks the plan as begun, and freezes its scope until the plan's end, which must be in the future. If the scope is
 * frozen already, the existing freeze is extended, or is left alone if it lasts at least as long as the plan. An
 * existing freeze that ended well before the plan's start (`has_gap_before`) is replaced instead. */
static void begin(struct lock_table *table, const struct planned_pause *pause, int64_t created_wall_ms)
{
    struct planned_pause begun = *pause;
    begun.has_begun = true;
    pause = store(table, &begun);
    uint64_t ttl_ms = time_left_ms(table, pause, LIMIT_FREEZE_MS);
    struct freeze_image image = {.scope = pause->scope,
                                 .actor = pause->actor,
                                 .reason = pause->reason,
                                 .ttl_ms = ttl_ms,
                                 .deadline_ms = table->numbers.now_ms + ttl_ms,
                                 .created_wall_ms = created_wall_ms};
    const struct table_freeze *before = freezes_find(table, pause->scope);
    if (before != nullptr && !has_gap_before(pause, before)) {
        if (freeze_end_ms(table, before) >= image.deadline_ms) {
            return;
        }
        image.created_wall_ms = before->created_wall_ms;
        /* If a restore from a backup set the freeze that is being extended, keep its actor. The actor identifies the
         * freeze of a restore, which is the only kind that also blocks forced triggers. */
        if (before == freezes_find_of_restore(table)) {
            image.actor = slice_of(REVIVAL_ACTOR);
        }
    }
    if (!freeze_image_is_of_restore(&image)) {
        image.end_wall_ms = wall_end_of_deadline(&table->numbers, image.deadline_ms);
    }
    freezes_force(table, &image);
    const struct freeze_view view = freeze_view_of(table, freezes_find(table, pause->scope));
    event_tell_freeze(table, &view, false);
}

static const struct planned_pause *first_due(const struct lock_table *table, int64_t wall_ms)
{
    struct ordered_cursor at = ordered_first(&table->fleet.pauses_by_due);
    const struct planned_pause *pause = planned_pauses_next(&at);
    return pause != nullptr && due_ms(pause) <= wall_ms ? pause : nullptr;
}

bool planned_pauses_are_due(const struct lock_table *table, int64_t wall_ms)
{
    return table->fleet.pauses.count > 0 && first_due(table, wall_ms) != nullptr;
}

/* Finds a plan that should begin slightly early, or returns NULL. A plan qualifies if the current log entry ends its
 * scope's freeze, and the plan starts within DRIFT_MS. A freeze can end by cluster time, whereas a plan starts by the
 * wall clock, so back-to-back pauses could otherwise have a gap. `freezes` is the set to search, `by_deadline` or
 * `by_wall_end`. */
static const struct planned_pause *find_successor(const struct lock_table *table, const struct ordered *freezes)
{
    struct ordered_cursor at = ordered_first(freezes);
    for (struct freeze_image freeze; freezes_next(&at, &freeze);) {
        if (wall_end_limit_deadline(&table->numbers, freeze.deadline_ms, freeze.end_wall_ms) > table->numbers.now_ms) {
            break;
        }
        const struct planned_pause *pause = find_from(table, freeze.scope, table->numbers.wall_ms / 1000 + 1);
        if (pause != nullptr && !pause->has_begun && due_ms(pause) <= table->numbers.wall_ms + DRIFT_MS) {
            return pause;
        }
    }
    return nullptr;
}

static void begin_successors(struct lock_table *table, const struct ordered *freezes)
{
    for (const struct planned_pause *pause; (pause = find_successor(table, freezes)) != nullptr;) {
        begin(table, pause, created_ms(pause));
    }
}

void planned_pauses_advance(struct lock_table *table)
{
    if (table->fleet.pauses.count == 0 || !table->numbers.wall_is_agreed) {
        return;
    }
    for (const struct planned_pause *pause; (pause = first_due(table, table->numbers.wall_ms)) != nullptr;) {
        if (planned_pause_end_ms(pause) <= table->numbers.wall_ms) {
            planned_pauses_remove(table, pause);
        } else {
            begin(table, pause, created_ms(pause));
        }
    }
    begin_successors(table, &table->freezes.by_deadline);
    begin_successors(table, &table->freezes.by_wall_end);
}

/* ---- restores ---- */

/* The scope's first plan that has begun and starts at `start_s` or later; NULL: none. */
static const struct planned_pause *find_begun_from(const struct lock_table *table, struct slice scope, int64_t start_s)
{
    const struct planned_pause *pause = find_from(table, scope, start_s);
    while (pause != nullptr && !pause->has_begun) {
        pause = find_from(table, scope, pause->start_s + 1);
    }
    return pause;
}

/* Marks the scope's begun plans as not begun, so that `planned_pauses_advance` creates their freeze again. While there
 * is no agreed wall clock, no plan begins, and the plans block grants through `planned_pauses_find_blocking`
 * instead. */
void planned_pauses_begin_again(struct lock_table *table, struct slice scope)
{
    for (const struct planned_pause *pause = find_begun_from(table, scope, 0); pause != nullptr;) {
        struct planned_pause pending = *pause;
        pending.has_begun = false;
        (void)store(table, &pending);
        pause = find_begun_from(table, scope, pending.start_s);
    }
    planned_pauses_advance(table);
}

void planned_pauses_drop_resumed(struct lock_table *table, struct slice scope)
{
    if (freezes_find(table, scope) != nullptr) {
        return;
    }
    for (const struct planned_pause *pause; (pause = find_begun_from(table, scope, 0)) != nullptr;) {
        planned_pauses_remove(table, pause);
    }
}

/* ---- new plans ---- */

bool planned_pauses_admit_scope(const struct lock_table *table, struct slice scope)
{
    if (freezes_find(table, scope) != nullptr || find_from(table, scope, 0) != nullptr) {
        return true;
    }
    uint64_t n_scopes = table->freezes.by_scope.count;
    struct slice previous = slice_of("");
    struct ordered_cursor at = ordered_first(&table->fleet.pauses);
    for (const struct planned_pause *pause; (pause = planned_pauses_next(&at)) != nullptr; previous = pause->scope) {
        n_scopes += !slice_equal(pause->scope, previous) && freezes_find(table, pause->scope) == nullptr;
    }
    return n_scopes < LIMIT_FREEZES;
}

static bool has_room_for(const struct lock_table *table, const struct planned_pause *pause)
{
    bool is_new = planned_pauses_find(table, pause->scope, pause->start_s) == nullptr;
    return table->fleet.pauses.count + is_new <= LIMIT_PLANNED_PAUSES && table_has_room_for(table, count_bytes(pause));
}

bool planned_pauses_put(struct lock_table *table, const struct planned_pause *pause)
{
    if (!has_room_for(table, pause) || !planned_pauses_admit_scope(table, pause->scope)) {
        return false;
    }
    if (table->numbers.wall_is_agreed && due_ms(pause) <= table->numbers.wall_ms) {
        begin(table, pause, table->numbers.wall_ms);
    } else {
        (void)store(table, pause);
    }
    return true;
}

/* ---- the plans of a schedule ---- */

static struct slice job_of(const struct lock_table *table, struct slice schedule_id)
{
    const struct pool_entry *entry = pools_find(table, schedule_id);
    return entry != nullptr ? entry->job : schedule_id;
}

static bool scope_covers(struct slice scope, struct slice schedule_id, struct slice job)
{
    if (scope.base[scope.len - 1] == '*') {
        return slice_begins(schedule_id, (struct slice){.base = scope.base, .len = scope.len - 1});
    }
    return slice_equal(scope, schedule_id) || slice_equal(scope, job);
}

static const struct planned_pause *find_pending_at(const struct lock_table *table, struct slice schedule_id,
                                                   int64_t wall_ms)
{
    const struct slice job = job_of(table, schedule_id);
    struct ordered_cursor at = ordered_first(&table->fleet.pauses_by_due);
    for (const struct planned_pause *pause;
         (pause = planned_pauses_next(&at)) != nullptr && due_ms(pause) <= wall_ms;) {
        if (wall_ms < planned_pause_end_ms(pause) && scope_covers(pause->scope, schedule_id, job)) {
            return pause;
        }
    }
    return nullptr;
}

const struct planned_pause *planned_pauses_find_blocking(const struct lock_table *table, struct slice schedule_id,
                                                         int64_t instant_s)
{
    const struct planned_pause *pause = find_pending_at(table, schedule_id, table_estimated_wall_ms(&table->numbers));
    return pause != nullptr ? pause : find_pending_at(table, schedule_id, instant_s * 1000);
}

size_t planned_pauses_list(const struct lock_table *table, struct slice schedule_id, bool includes_participants,
                           const struct planned_pause *pauses[LIMIT_JOB_PLANNED_PAUSES])
{
    const struct slice job = job_of(table, schedule_id);
    struct ordered_cursor at = ordered_first(&table->fleet.pauses_by_due);
    size_t n = 0;
    for (const struct planned_pause *pause;
         n < LIMIT_JOB_PLANNED_PAUSES && (pause = planned_pauses_next(&at)) != nullptr;) {
        bool is_of_participants = includes_participants && planned_pause_is_of_participants(pause, schedule_id);
        if (!pause->has_begun && (is_of_participants || scope_covers(pause->scope, schedule_id, job))) {
            pauses[n++] = pause;
        }
    }
    return n;
}

/* ---- loading and checking ---- */

bool planned_pauses_load(struct lock_table *table, const struct planned_pause *pause)
{
    bool is_valid = planned_pauses_find(table, pause->scope, pause->start_s) == nullptr && has_room_for(table, pause);
    if (is_valid) {
        (void)store(table, pause);
    }
    return is_valid;
}

uint64_t planned_pauses_check(const struct lock_table *table)
{
    ordered_check(&table->fleet.pauses);
    ordered_check(&table->fleet.pauses_by_due);
    CHECK(table->fleet.pauses.count == table->fleet.pauses_by_due.count);
    uint64_t bytes = 0;
    struct ordered_cursor at = ordered_first(&table->fleet.pauses);
    for (const struct planned_pause *pause; (pause = planned_pauses_next(&at)) != nullptr;) {
        bytes += count_bytes(pause);
    }
    return bytes;
}
