/* slab: stores each schedule as a packed, immutable block in a numbered slot, with copy-on-write for snapshots.
 * Commands reach it through table_keep (retention.h). Private to core.
 *
 * A *chunk* is an array of consecutive slots. Replaced memory is `doomed` while a snapshot may read it, and then `dead`
 * until it is freed. */
#ifndef BATON_CORE_STORE_SLAB_H
#define BATON_CORE_STORE_SLAB_H

#include "core/store/table.h"

static inline struct table_handle *table_handle(const struct lock_table *table, uint32_t slot)
{
    return &table->handles[slot / TABLE_CHUNK_SLOTS][slot % TABLE_CHUNK_SLOTS];
}

/* Returns NULL if the slot is free. */
static inline struct schedule *table_schedule_at(const struct lock_table *table, uint32_t slot)
{
    return table->chunks[slot / TABLE_CHUNK_SLOTS]->schedules[slot % TABLE_CHUNK_SLOTS];
}

static inline struct schedule *table_schedule(const struct lock_table *table, const struct table_handle *handle)
{
    return table_schedule_at(table, handle->slot);
}

/* Packs `draft` and stores it as the schedule `handle` (NULL: a new schedule), and updates the indexes and the deadline
 * heap. This is a change in memory, unrelated to a Raft commit. Afterwards the draft's slices point into the table's
 * memory, and are valid until the table's next change. The caller must update `table->held`, the number of grants. */
struct table_handle *table_commit(struct lock_table *table, struct table_handle *handle, struct schedule_draft *draft);
/* Stores `draft` as a new schedule, and adds it to the indexes and the deadline heap, but not to the index in
 * pools.h. */
struct table_handle *table_add(struct lock_table *table, struct schedule_draft *draft);
/* Like `table_add`, but leaves out the indexes. For loading a snapshot, after which `index_load` builds them. */
struct table_handle *table_add_unindexed(struct lock_table *table, struct schedule_draft *draft);
void table_remove(struct lock_table *table, struct table_handle *handle);
/* Grows the snapshot's list of chunks to the capacity of the table's list, so that taking a snapshot need not
 * allocate. */
void table_reserve_snapshot(struct lock_table *table);
void table_sweep(struct lock_table *table, size_t budget);
/* These allocate and discard a block that begins with a `struct table_block`. Discard a block when the table has
 * stopped referring to it. If the current snapshot may still read the block, it is freed after the snapshot's release,
 * and otherwise at once. */
void *table_block_new(const struct lock_table *table, size_t size);
void table_block_discard(struct lock_table *table, struct table_block *block);
/* Moves everything in `doomed` to `dead`, and leaves `doomed` empty. */
void graveyard_append(struct table_graveyard *dead, struct table_graveyard *doomed);

#endif
