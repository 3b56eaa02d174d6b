/* Checks the invariants of the whole table, for tests and the simulator. Every schedule, group and freeze must be
 * valid, and the slots, the deadline heap, the queue of schedules to forget, the indexes and the counters must agree
 * with them. */
#include <stdlib.h>

#include "core/commands/apply.h"
#include "core/ledger/lost_periods.h"
#include "core/load.h"
#include "core/model/ledger.h"
#include "core/store/deadline_heap.h"
#include "core/store/downtime.h"
#include "core/store/fleet.h"
#include "core/store/freezes.h"
#include "core/store/group.h"
#include "core/store/index.h"
#include "core/store/pools.h"
#include "core/store/retention.h"
#include "core/store/slab.h"
#include "core/store/table.h"

static void check_heap(const struct lock_table *table, uint64_t n_due)
{
    CHECK(table->heap_len == n_due && table->heap_base_ms == table->numbers.now_ms);
    for (size_t i = 0; i < table->heap_len; i++) {
        CHECK(heap_due(table, i).at_ms > table->numbers.now_ms);
        CHECK(i == 0 || !due_before(heap_due(table, i), heap_due(table, (i - 1) / 2)));
    }
}

static void check_slots(const struct lock_table *table)
{
    uint64_t used = 0;
    CHECK(table->n_slots <= table->n_chunks * TABLE_CHUNK_SLOTS);
    for (uint32_t slot = 0; slot < table->n_slots; slot++) {
        const struct table_handle *handle = table_handle(table, slot);
        CHECK(handle->slot == slot);
        used += table_schedule(table, handle) != nullptr ? 1 : 0;
    }
    CHECK(used == table->n_schedules);
    uint64_t unused = 0;
    for (uint32_t slot = table->free_slot; slot != TABLE_NO_SLOT; slot = table_handle(table, slot)->next_free) {
        CHECK(table_schedule_at(table, slot) == nullptr && ++unused <= table->n_slots);
    }
    CHECK(used + unused == table->n_slots);
}

void lock_table_check(const struct lock_table *table)
{
    struct schedule_draft *draft = malloc(sizeof *draft);
    CHECK(draft != nullptr);
    struct lock_table_counts sums = {0};
    uint64_t n_forgetting = 0;
    uint64_t n_due = 0;
    struct slice before = {0};
    struct table_cursor at;
    for (struct table_handle *handle = table_first(table, &at); handle != nullptr; handle = table_next(&at)) {
        schedule_unpack(table_schedule(table, handle), draft);
        ledger_unpack_all(draft);
        CHECK(schedule_image_is_sound(&draft->image, &table->numbers) && groups_are_there(table, &draft->image));
        CHECK(slice_compare(before, draft->image.id) < 0);
        struct schedule_due due = schedule_image_due(&draft->image);
        CHECK(heap_has(table, handle, due));
        n_due += due.at_ms != SCHEDULE_NEVER_MS;
        uint64_t forget_ms = draft->image.forget_ms;
        CHECK(forget_ms == schedule_forget_ms(table_schedule(table, handle)));
        CHECK(forget_ms == 0 || forgetting_has(table, handle, forget_ms));
        n_forgetting += forget_ms == 0 ? 0 : 1;
        CHECK(table_schedule(table, handle)->counted_bytes == schedule_image_count_bytes(&draft->image));
        CHECK(table_schedule(table, handle)->epoch <= table->epoch);
        before = schedule_id(table_schedule(table, handle));
        sums.schedules++;
        sums.held += draft->image.n_grants;
        sums.state_bytes += table_schedule(table, handle)->counted_bytes;
    }
    free(draft);
    CHECK(sums.schedules == table->n_schedules && sums.held == table->held);
    sums.state_bytes += groups_check(table) + freezes_check(table) + fleet_check(table);
    CHECK(sums.state_bytes == table->state_bytes && sums.state_bytes <= LIMIT_STATE_BYTES);
    CHECK(table->numbers.next_token >= 1 && table->numbers.next_token <= LIMIT_NUMBER_MAX + 1);
    CHECK(n_forgetting == table->forgetting.count && member_change_is_sound(&table->numbers));
    CHECK(downtime_is_sound(&table->numbers));
    CHECK(lost_periods_are_sound(&table->numbers));
    ordered_check(&table->forgetting);
    check_heap(table, n_due);
    check_slots(table);
    index_check(table);
    pools_check(table);
}
