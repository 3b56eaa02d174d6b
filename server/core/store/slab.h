/* slab: stores each schedule as a packed, immutable block in a numbered slot, with copy-on-write for snapshots.
 * Commands reach it through table_keep (retention.h). Private to core. */
#ifndef BATON_CORE_STORE_SLAB_H
#define BATON_CORE_STORE_SLAB_H

#include "core/store/table.h"

static inline struct table_handle *table_handle(const struct lock_table *table, uint32_t slot)
{
    return &table->handles[slot / TABLE_CHUNK_SLOTS][slot % TABLE_CHUNK_SLOTS];
}

/* NULL: the slot is free. */
static inline struct schedule *table_schedule_at(const struct lock_table *table, uint32_t slot)
{
    return table->chunks[slot / TABLE_CHUNK_SLOTS]->schedules[slot % TABLE_CHUNK_SLOTS];
}

static inline struct schedule *table_schedule(const struct lock_table *table, const struct table_handle *handle)
{
    return table_schedule_at(table, handle->slot);
}

/* Packs `draft` and stores it as the schedule `handle` (NULL: a new schedule), and updates the indexes and the deadline
 * heap. This is a change in memory, unrelated to a Raft commit. Afterwards the draft's slices point into the table,
 * until its next change. The caller maintains table->held. */
struct table_handle *table_commit(struct lock_table *table, struct table_handle *handle, struct schedule_draft *draft);
struct table_handle *table_add(struct lock_table *table, struct schedule_draft *draft); /* a new one */
/* The same, but no index has it yet: index_load is to follow. */
struct table_handle *table_add_unindexed(struct lock_table *table, struct schedule_draft *draft);
void table_remove(struct lock_table *table, struct table_handle *handle);
/* Makes room in the snapshot for all chunks that there can be before the list of chunks grows again. */
void table_reserve_snapshot(struct lock_table *table);
void table_sweep(struct lock_table *table, size_t budget);
/* A new block of `size` bytes, and the end of one that nothing points to any more but a snapshot. */
void *table_block_new(const struct lock_table *table, size_t size);
void table_block_discard(struct lock_table *table, struct table_block *block);
void graveyard_append(struct table_graveyard *dead, struct table_graveyard *doomed); /* which is empty afterwards */

#endif
