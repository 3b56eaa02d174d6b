/* A schedule is forgotten after LIMIT_FORGET_MS unless it has a lock, a policy, a timetable or a halt. The schedules to
 * be forgotten have their own ordered set, apart from the deadline heap, so that the next expiry of a lock is found at
 * once. Every change of a schedule passes through table_keep, which maintains that set.
 *
 * An element of the set is one number. Its high bits hold the time at which the schedule is to be forgotten, truncated
 * to 40 bits, and its low 24 bits hold the schedule's slot number. Times are compared with wrap-around arithmetic. That
 * is safe because all lie within LIMIT_FORGET_MS of each other: lock_table_advance removes those that are due before a
 * command adds another. */
#include "core/store/retention.h"

#include "core/model/ledger.h"
#include "core/store/slab.h"
#include "core/store/table.h"

#define SLOT_BITS 24u
static_assert(LIMIT_SCHEDULES + LIMIT_SCHEDULES_RESERVE < 1u << SLOT_BITS, "a slot fits below the instant");
static_assert(LIMIT_STATE_BYTES <= UINT32_MAX, "the room for a ledger fits its type");
static_assert(LIMIT_FORGET_MS < 1ull << (63 - SLOT_BITS), "what waits lies within half the clock's face");

static int compare_waiting(const void *argument, uint64_t a, uint64_t b)
{
    (void)argument;
    int64_t ahead = (int64_t)(a - b);
    return (ahead > 0) - (ahead < 0);
}

static int compare_probe(const void *argument, const void *probe, uint64_t value)
{
    return compare_waiting(argument, *(const uint64_t *)probe, value);
}

static const struct ordered_order order_of_waiting = {.compare = compare_waiting, .compare_probe = compare_probe};

static uint64_t waiting_of(const struct table_handle *handle, uint64_t forget_ms)
{
    return forget_ms << SLOT_BITS | handle->slot;
}

void forgetting_open(struct lock_table *table)
{
    ordered_init(&table->forgetting, &order_of_waiting, nullptr);
}

void forgetting_close(struct lock_table *table)
{
    ordered_close(&table->forgetting);
}

void forgetting_add(struct lock_table *table, const struct table_handle *handle)
{
    uint64_t forget_ms = schedule_forget_ms(table_schedule(table, handle));
    CHECK(forget_ms == 0 || ordered_insert(&table->forgetting, waiting_of(handle, forget_ms)));
}

void forgetting_remove(struct lock_table *table, const struct table_handle *handle)
{
    uint64_t forget_ms = schedule_forget_ms(table_schedule(table, handle));
    CHECK(forget_ms == 0 || ordered_remove(&table->forgetting, waiting_of(handle, forget_ms)));
}

struct table_handle *forgetting_first(const struct lock_table *table)
{
    struct ordered_cursor at = ordered_first(&table->forgetting);
    uint64_t waiting;
    return ordered_next(&at, &waiting) ? table_handle(table, (uint32_t)(waiting & ((1u << SLOT_BITS) - 1))) : nullptr;
}

uint64_t forgetting_next_ms(const struct lock_table *table)
{
    const struct table_handle *first = forgetting_first(table);
    return first == nullptr ? SCHEDULE_NEVER_MS : schedule_forget_ms(table_schedule(table, first));
}

size_t forgetting_count_due(const struct lock_table *table, uint64_t until_ms, size_t most)
{
    const uint64_t after = (until_ms + 1) << SLOT_BITS;
    struct ordered_cursor at = ordered_first(&table->forgetting);
    size_t count = 0;
    for (uint64_t waiting;
         count < most && ordered_next(&at, &waiting) && compare_waiting(nullptr, waiting, after) < 0;) {
        count++;
    }
    return count;
}

bool forgetting_has(const struct lock_table *table, const struct table_handle *handle, uint64_t forget_ms)
{
    uint64_t waiting = waiting_of(handle, forget_ms);
    return ordered_find(&table->forgetting, &waiting, &waiting);
}

/* Drops old records from the schedule's ledger until the ledger fits. A command is never refused for the size of a
 * ledger, so this is what keeps ledgers within the limit for `state_bytes`. A ledger may keep its previous size, but
 * may grow only into free room. Once half of the limit is used, a ledger does not grow beyond LIMIT_FIRINGS_ASSURED
 * records. */
static void trim_ledger(const struct lock_table *table, const struct table_handle *handle, struct schedule_draft *draft)
{
    const struct ledger_size before = draft->ledger_before;
    struct ledger_size most = {.n = LIMIT_FIRINGS, .counted_bytes = before.counted_bytes};
    if (table->state_bytes >= LIMIT_STATE_BYTES / 2) {
        most.n = before.n > LIMIT_FIRINGS_ASSURED ? before.n : LIMIT_FIRINGS_ASSURED;
    }
    uint64_t limit = LIMIT_STATE_BYTES - (draft->image.has_policy ? 0 : LIMIT_STATE_RESERVE_BYTES);
    uint64_t others = table->state_bytes - (handle == nullptr ? 0 : table_schedule(table, handle)->counted_bytes);
    uint64_t taken = others + draft_count_bytes(draft) - ledger_size_of(draft).counted_bytes;
    if (taken + most.counted_bytes < limit) {
        most.counted_bytes = (uint32_t)(limit - taken);
    }
    ledger_trim(draft, most);
}

void table_keep(struct lock_table *table, struct table_handle *handle, struct schedule_draft *draft)
{
    if (ledger_exists(draft)) {
        trim_ledger(table, handle, draft);
    }
    if (handle != nullptr) {
        forgetting_remove(table, handle);
    }
    forgetting_add(table, table_commit(table, handle, draft));
}

void table_keep_unless_empty(struct lock_table *table, struct table_handle *handle, struct schedule_draft *draft)
{
    if (draft_is_empty(draft)) {
        table_drop(table, handle);
        return;
    }
    draft_set_forgetting(draft, table->numbers.now_ms);
    table_keep(table, handle, draft);
}

void table_drop(struct lock_table *table, struct table_handle *handle)
{
    forgetting_remove(table, handle);
    table_remove(table, handle);
}
