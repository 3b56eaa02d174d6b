/* Allocates slots, replaces the packed blocks of schedules, and delays freeing any block that a snapshot may still
 * read. table.h describes the layout. */
#include "core/store/slab.h"

#include <stdlib.h>
#include <string.h>

#include "core/store/deadline_heap.h"
#include "core/store/index.h"
#include "core/store/pools.h"
#include "core/store/table.h"

/* ---- deferred freeing ---- */

static void bury_schedule(struct table_graveyard *graveyard, struct schedule *schedule)
{
    schedule->next_dead = graveyard->schedules;
    if (graveyard->schedules == nullptr) {
        graveyard->last_schedule = schedule;
    }
    graveyard->schedules = schedule;
}

static void bury_chunk(struct table_graveyard *graveyard, struct table_chunk *chunk)
{
    chunk->next_dead = graveyard->chunks;
    if (graveyard->chunks == nullptr) {
        graveyard->last_chunk = chunk;
    }
    graveyard->chunks = chunk;
}

static void bury_block(struct table_graveyard *graveyard, struct table_block *block)
{
    block->next_dead = graveyard->blocks;
    if (graveyard->blocks == nullptr) {
        graveyard->last_block = block;
    }
    graveyard->blocks = block;
}

void graveyard_append(struct table_graveyard *dead, struct table_graveyard *doomed)
{
    if (doomed->schedules != nullptr) {
        doomed->last_schedule->next_dead = dead->schedules;
        dead->schedules = doomed->schedules;
    }
    if (doomed->chunks != nullptr) {
        doomed->last_chunk->next_dead = dead->chunks;
        dead->chunks = doomed->chunks;
    }
    if (doomed->blocks != nullptr) {
        doomed->last_block->next_dead = dead->blocks;
        dead->blocks = doomed->blocks;
    }
    *doomed = (struct table_graveyard){0};
}

void table_sweep(struct lock_table *table, size_t budget)
{
    struct table_graveyard *dead = &table->dead;
    for (; budget > 0 && dead->schedules != nullptr; budget--) {
        struct schedule *next = dead->schedules->next_dead;
        free(dead->schedules);
        dead->schedules = next;
    }
    for (; budget > 0 && dead->chunks != nullptr; budget--) {
        struct table_chunk *next = dead->chunks->next_dead;
        free(dead->chunks);
        dead->chunks = next;
    }
    for (; budget > 0 && dead->blocks != nullptr; budget--) {
        struct table_block *next = dead->blocks->next_dead;
        free(dead->blocks);
        dead->blocks = next;
    }
}

static void discard_schedule(struct lock_table *table, struct schedule *schedule)
{
    if (table->has_snapshot && schedule->epoch < table->epoch) {
        bury_schedule(&table->doomed, schedule);
        table_sweep(table, TABLE_SWEEP_PER_DOOMED);
    } else {
        free(schedule);
    }
}

/* ---- blocks other than schedules ---- */

void *table_block_new(const struct lock_table *table, size_t size)
{
    struct table_block *block = malloc(size);
    CHECK(block != nullptr);
    block->epoch = table->epoch;
    return block;
}

void table_block_discard(struct lock_table *table, struct table_block *block)
{
    if (table->has_snapshot && block->epoch < table->epoch) {
        bury_block(&table->doomed, block);
        table_sweep(table, TABLE_SWEEP_PER_DOOMED);
    } else {
        free(block);
    }
}

/* ---- slots ---- */

/* Stores `schedule` in the slot, or empties the slot if it is NULL. If the current snapshot shares the slot's chunk,
 * the chunk is copied first, so that only later snapshots see the change. */
static void set_slot(struct lock_table *table, uint32_t slot, struct schedule *schedule)
{
    struct table_chunk **at = &table->chunks[slot / TABLE_CHUNK_SLOTS];
    if (table->has_snapshot && (*at)->epoch < table->epoch) {
        struct table_chunk *copy = malloc(sizeof *copy);
        CHECK(copy != nullptr);
        memcpy(copy->schedules, (*at)->schedules, sizeof copy->schedules);
        copy->epoch = table->epoch;
        bury_chunk(&table->doomed, *at);
        *at = copy;
    }
    (*at)->schedules[slot % TABLE_CHUNK_SLOTS] = schedule;
    status_cache_drop_slot(&table->status, slot);
}

static void *grown(void *memory, size_t count, size_t size)
{
    CHECK(count <= SIZE_MAX / size);
    void *more = realloc(memory, count * size);
    CHECK(more != nullptr);
    return more;
}

void table_reserve_snapshot(struct lock_table *table)
{
    struct lock_table_snapshot *snapshot = &table->snapshot;
    if (snapshot->chunks_capacity < table->chunks_capacity) {
        snapshot->chunks_capacity = table->chunks_capacity;
        snapshot->chunks = grown(snapshot->chunks, snapshot->chunks_capacity, sizeof(struct table_chunk *));
    }
}

static void add_chunk(struct lock_table *table)
{
    if (table->n_chunks == table->chunks_capacity) {
        table->chunks_capacity = table->chunks_capacity == 0 ? 16 : 2 * table->chunks_capacity;
        table->chunks = grown(table->chunks, table->chunks_capacity, sizeof(struct table_chunk *));
        table->handles = grown(table->handles, table->chunks_capacity, sizeof(struct table_handle *));
        if (!table->has_snapshot) {
            table_reserve_snapshot(table);
        }
    }
    struct table_chunk *chunk = calloc(1, sizeof *chunk);
    struct table_handle *handles = calloc(TABLE_CHUNK_SLOTS, sizeof *handles);
    CHECK(chunk != nullptr && handles != nullptr);
    chunk->epoch = table->epoch;
    table->chunks[table->n_chunks] = chunk;
    table->handles[table->n_chunks++] = handles;
}

static struct table_handle *take_slot(struct lock_table *table)
{
    if (table->free_slot != TABLE_NO_SLOT) {
        struct table_handle *handle = table_handle(table, table->free_slot);
        table->free_slot = handle->next_free;
        return handle;
    }
    uint32_t slot = table->n_slots++;
    CHECK(slot < TABLE_NO_SLOT);
    if (slot / TABLE_CHUNK_SLOTS == table->n_chunks) {
        add_chunk(table);
    }
    struct table_handle *handle = table_handle(table, slot);
    handle->slot = slot;
    return handle;
}

/* A draft that has just been stored points into `scratch`. The two buffers take turns, so that the draft can be changed
 * and stored again without overwriting its own strings. */
static struct schedule *pack_draft(struct lock_table *table, struct schedule_draft *draft)
{
    const struct buffer last = table->scratch;
    table->scratch = table->spare_scratch;
    table->spare_scratch = last;
    return schedule_pack(draft, table->epoch, &table->scratch);
}

struct table_handle *table_add_unindexed(struct lock_table *table, struct schedule_draft *draft)
{
    struct table_handle *handle = take_slot(table);
    struct schedule *schedule = pack_draft(table, draft);
    set_slot(table, handle->slot, schedule);
    table->state_bytes += schedule->counted_bytes;
    table->n_schedules++;
    handle->heap_position = TABLE_NOT_DUE;
    heap_set(table, handle, schedule_image_due(&draft->image));
    return handle;
}

struct table_handle *table_add(struct lock_table *table, struct schedule_draft *draft)
{
    struct table_handle *handle = table_add_unindexed(table, draft);
    index_add(table, handle, &draft->image);
    return handle;
}

static void table_replace(struct lock_table *table, struct table_handle *handle, struct schedule_draft *draft)
{
    struct schedule *before = table_schedule(table, handle);
    index_change(table, handle, &draft->image);
    struct schedule *schedule = pack_draft(table, draft);
    set_slot(table, handle->slot, schedule);
    table->state_bytes += schedule->counted_bytes;
    table->state_bytes -= before->counted_bytes;
    discard_schedule(table, before);
    heap_set(table, handle, schedule_image_due(&draft->image));
}

struct table_handle *table_commit(struct lock_table *table, struct table_handle *handle, struct schedule_draft *draft)
{
    if (handle == nullptr) {
        handle = table_add(table, draft);
    } else {
        table_replace(table, handle, draft);
    }
    pools_update(table, handle->slot, draft);
    return handle;
}

void table_remove(struct lock_table *table, struct table_handle *handle)
{
    struct schedule *schedule = table_schedule(table, handle);
    pools_remove(table, schedule_id(schedule));
    index_remove(table, handle); /* also checks that the schedule has no grant, so it is not in the heap */
    set_slot(table, handle->slot, nullptr);
    table->state_bytes -= schedule->counted_bytes;
    table->n_schedules--;
    discard_schedule(table, schedule);
    handle->next_free = table->free_slot;
    table->free_slot = handle->slot;
}
