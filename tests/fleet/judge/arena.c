#include "arena.h"

#include <stdlib.h>
#include <string.h>

enum { BLOCK_UNITS = 1 << 14 };

struct arena_block {
    struct arena_block *next;
    size_t free_units;
    max_align_t units[];
};

void *arena_allocate(struct arena *arena, size_t count, size_t size)
{
    size_t units = (count * size + sizeof(max_align_t) - 1) / sizeof(max_align_t);
    if (arena->blocks == nullptr || arena->blocks->free_units < units) {
        size_t capacity = units > BLOCK_UNITS ? units : BLOCK_UNITS;
        struct arena_block *block = calloc(1, sizeof *block + capacity * sizeof(max_align_t));
        if (block == nullptr) {
            abort();
        }
        block->next = arena->blocks;
        block->free_units = capacity;
        arena->blocks = block;
    }
    arena->blocks->free_units -= units;
    return &arena->blocks->units[arena->blocks->free_units];
}

/* The capacity is `count` rounded up to a power of two, so it need not be stored. */
void *arena_grow(struct arena *arena, void *items, size_t count, size_t size)
{
    if ((count & (count - 1)) != 0) {
        return items;
    }
    void *grown = arena_allocate(arena, count == 0 ? 1 : 2 * count, size);
    if (count > 0) {
        memcpy(grown, items, count * size);
    }
    return grown;
}

void arena_free(struct arena *arena)
{
    while (arena->blocks != nullptr) {
        struct arena_block *block = arena->blocks;
        arena->blocks = block->next;
        free(block);
    }
}
