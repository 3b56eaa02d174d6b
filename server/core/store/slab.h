/* slab: the slots of schedules, and copy-on-write of their blocks. */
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

/* Makes `draft`'s content the state of its schedule, which `handle` is (NULL: a new one). Its slices point into the table
 * afterwards, until the next change. It must have changed nothing but what the caller counts itself (`held`). */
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
