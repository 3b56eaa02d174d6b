/* A binary min-heap with one entry for each schedule that has an expiring grant. Deadlines are stored in the heap
 * itself, because following a pointer for each comparison would miss the cache. Each schedule's handle records its
 * position, so that a renewal can move the entry in place. The heap is split into blocks that never move: growing a
 * single array stalled the loop for 8 to 28 ms at a million schedules.
 *
 * An entry has two words. The first holds the deadline, truncated to 40 bits, in its high bits, and the schedule's slot
 * number in its low 24 bits. The second is the fencing token, which breaks ties. Deadlines are compared with
 * wrap-around arithmetic. That is safe because all of them lie within LIMIT_TTL_MS after `heap_base_ms`, which advances
 * only after everything due has expired. */
#include "core/store/deadline_heap.h"

#include <stdlib.h>

#include "core/store/slab.h"
#include "core/store/table.h"

#define SLOT_BITS      24u
#define SLOT_MASK      ((1ull << SLOT_BITS) - 1)
#define AT_MASK        (UINT64_MAX >> SLOT_BITS)
#define HEAP_BLOCK_LEN 32u /* with 64, glibc would treat a block as a large allocation; see table.h */
static_assert(LIMIT_SCHEDULES + LIMIT_SCHEDULES_RESERVE < 1u << SLOT_BITS, "a slot fits below the deadline");
static_assert(LIMIT_TTL_MS < 1ull << (63 - SLOT_BITS), "what is held ends within half the clock's face");

bool due_before(struct schedule_due a, struct schedule_due b)
{
    return a.at_ms != b.at_ms ? a.at_ms < b.at_ms : a.token < b.token;
}

static bool ends_before(struct heap_entry a, struct heap_entry b)
{
    int64_t ahead = (int64_t)((a.at_and_slot & ~SLOT_MASK) - (b.at_and_slot & ~SLOT_MASK));
    return ahead != 0 ? ahead < 0 : a.token < b.token;
}

static struct table_handle *handle_of(const struct lock_table *table, struct heap_entry entry)
{
    return table_handle(table, (uint32_t)(entry.at_and_slot & SLOT_MASK));
}

static struct heap_entry *heap_at(const struct lock_table *table, size_t position)
{
    return &table->heap[position / HEAP_BLOCK_LEN][position % HEAP_BLOCK_LEN];
}

static void heap_put(struct lock_table *table, size_t position, struct heap_entry entry)
{
    *heap_at(table, position) = entry;
    handle_of(table, entry)->heap_position = (uint32_t)position;
}

/* Sift-up and sift-down. Both start with a hole at `position`, move other entries into it until the hole is where
 * `entry` belongs, and return that position. They do not store `entry`. */
static size_t heap_free_above(struct lock_table *table, size_t position, struct heap_entry entry)
{
    while (position > 0) {
        size_t above = (position - 1) / 2;
        if (!ends_before(entry, *heap_at(table, above))) {
            break;
        }
        heap_put(table, position, *heap_at(table, above));
        position = above;
    }
    return position;
}

static size_t heap_free_below(struct lock_table *table, size_t position, struct heap_entry entry)
{
    for (;;) {
        size_t below = 2 * position + 1;
        if (below + 1 < table->heap_len && ends_before(*heap_at(table, below + 1), *heap_at(table, below))) {
            below++;
        }
        if (below >= table->heap_len || !ends_before(*heap_at(table, below), entry)) {
            return position;
        }
        heap_put(table, position, *heap_at(table, below));
        position = below;
    }
}

static void heap_place(struct lock_table *table, size_t position, struct heap_entry entry)
{
    position = heap_free_above(table, position, entry);
    position = heap_free_below(table, position, entry);
    heap_put(table, position, entry);
}

static void heap_remove(struct lock_table *table, struct table_handle *handle)
{
    size_t position = handle->heap_position;
    struct heap_entry last = *heap_at(table, --table->heap_len);
    handle->heap_position = TABLE_NOT_DUE;
    if (position < table->heap_len) {
        heap_place(table, position, last);
    }
}

static size_t heap_append(struct lock_table *table)
{
    if (table->heap_len == table->heap_blocks * HEAP_BLOCK_LEN) {
        if (table->heap_blocks == table->heap_capacity) {
            table->heap_capacity = table->heap_capacity == 0 ? 16 : 2 * table->heap_capacity;
            table->heap = realloc(table->heap, table->heap_capacity * sizeof *table->heap);
            CHECK(table->heap != nullptr);
        }
        table->heap[table->heap_blocks] = malloc(HEAP_BLOCK_LEN * sizeof(struct heap_entry));
        CHECK(table->heap[table->heap_blocks++] != nullptr);
    }
    return table->heap_len++;
}

void heap_close(struct lock_table *table)
{
    for (size_t i = 0; i < table->heap_blocks; i++) {
        free(table->heap[i]);
    }
    free(table->heap);
}

void heap_set(struct lock_table *table, struct table_handle *handle, struct schedule_due due)
{
    bool is_in = handle->heap_position != TABLE_NOT_DUE;
    if (due.at_ms != SCHEDULE_NEVER_MS) {
        struct heap_entry entry = {.at_and_slot = due.at_ms << SLOT_BITS | handle->slot, .token = due.token};
        heap_place(table, is_in ? handle->heap_position : heap_append(table), entry);
    } else if (is_in) {
        heap_remove(table, handle);
    }
}

struct schedule_due heap_due(const struct lock_table *table, size_t position)
{
    if (position >= table->heap_len) {
        return (struct schedule_due){.at_ms = SCHEDULE_NEVER_MS};
    }
    const struct heap_entry *entry = heap_at(table, position);
    uint64_t ahead_ms = ((entry->at_and_slot >> SLOT_BITS) - table->heap_base_ms) & AT_MASK;
    return (struct schedule_due){.at_ms = table->heap_base_ms + ahead_ms, .token = entry->token};
}

/* Traverses the heap depth-first, and skips the subtree of any entry that is not due. */
size_t heap_count_due(const struct lock_table *table, uint64_t until_ms, size_t most)
{
    size_t count = 0;
    size_t position = 0;
    while (count < most) {
        if (heap_due(table, position).at_ms <= until_ms) {
            count++;
            position = 2 * position + 1;
            continue;
        }
        while (position % 2 == 0 && position > 0) { /* after a right child, the parent's subtree is done */
            position = (position - 1) / 2;
        }
        if (position == 0) {
            break;
        }
        position++;
    }
    return count;
}

struct table_handle *heap_first(const struct lock_table *table)
{
    CHECK(table->heap_len > 0);
    return handle_of(table, *heap_at(table, 0));
}

bool heap_has(const struct lock_table *table, const struct table_handle *handle, struct schedule_due due)
{
    size_t position = handle->heap_position;
    if (due.at_ms == SCHEDULE_NEVER_MS) {
        return position == TABLE_NOT_DUE;
    }
    struct schedule_due found = heap_due(table, position);
    return position < table->heap_len && handle_of(table, *heap_at(table, position)) == handle &&
           found.at_ms == due.at_ms && found.token == due.token;
}
