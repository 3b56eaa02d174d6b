/* Takes, reads and releases the table's copy-on-write snapshot, which table.h describes. The functions that read the
 * snapshot may run on another thread. They therefore touch only the snapshot's struct, the chunks that it lists, and
 * the packed schedules in those chunks. */
#include <string.h>

#include "core/model/ledger.h"
#include "core/store/fleet.h"
#include "core/store/freezes.h"
#include "core/store/group.h"
#include "core/store/slab.h"
#include "core/store/table.h"

struct lock_table_snapshot *lock_table_take_snapshot(struct lock_table *table)
{
    struct lock_table_snapshot *snapshot = &table->snapshot;
    CHECK(!table->has_snapshot);
    table_reserve_snapshot(table);
    snapshot->numbers = table->numbers;
    snapshot->n_schedules = table->n_schedules;
    snapshot->n_chunks = table->n_chunks;
    if (table->n_chunks > 0) {
        memcpy(snapshot->chunks, table->chunks, table->n_chunks * sizeof(struct table_chunk *));
    }
    snapshot->next_slot = 0;
    groups_take_snapshot(table, snapshot);
    freezes_take_snapshot(table, snapshot);
    fleet_take_snapshot(table, snapshot);
    CHECK(table->epoch++ < UINT32_MAX);
    table->has_snapshot = true;
    return snapshot;
}

void lock_table_release_snapshot(struct lock_table *table, struct lock_table_snapshot *snapshot)
{
    CHECK(table->has_snapshot && snapshot == &table->snapshot);
    table->has_snapshot = false;
    graveyard_append(&table->dead, &table->doomed);
}

void lock_table_snapshot_table(const struct lock_table_snapshot *snapshot, struct table_image *image)
{
    *image = snapshot->numbers;
}

uint64_t lock_table_snapshot_schedules(const struct lock_table_snapshot *snapshot)
{
    return snapshot->n_schedules;
}

bool lock_table_snapshot_next(struct lock_table_snapshot *snapshot, struct schedule_image *image)
{
    while (snapshot->next_slot < snapshot->n_chunks * TABLE_CHUNK_SLOTS) {
        uint32_t slot = snapshot->next_slot++;
        const struct schedule *schedule =
            snapshot->chunks[slot / TABLE_CHUNK_SLOTS]->schedules[slot % TABLE_CHUNK_SLOTS];
        if (schedule != nullptr) {
            schedule_unpack(schedule, &snapshot->draft);
            ledger_unpack_all(&snapshot->draft);
            *image = snapshot->draft.image;
            return true;
        }
    }
    return false;
}
