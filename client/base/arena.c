#include "base/arena.h"

#include <stdlib.h>
#include <string.h>

enum { BLOCK_BYTES = 64 * 1024, ALIGNMENT = 8 };

/* An arena is a list of blocks, and points to the newest. Allocations come only from that block. */
struct client_arena {
    struct client_arena *previous;
    size_t free_bytes; /* the unused bytes, which are at the start of `bytes` */
    alignas(ALIGNMENT) char bytes[];
};

void *client_arena_alloc(struct client_arena **arena, size_t size)
{
    size = (size + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
    if (*arena == nullptr || (*arena)->free_bytes < size) {
        size_t block_bytes = size > BLOCK_BYTES ? size : BLOCK_BYTES;
        struct client_arena *block = calloc(1, sizeof *block + block_bytes);
        if (block == nullptr) {
            return nullptr;
        }
        *block = (struct client_arena){*arena, block_bytes};
        *arena = block;
    }
    (*arena)->free_bytes -= size;
    return (*arena)->bytes + (*arena)->free_bytes;
}

char *client_arena_copy(struct client_arena **arena, const char *text)
{
    char *copy = client_arena_alloc(arena, strlen(text) + 1);
    return copy != nullptr ? memcpy(copy, text, strlen(text)) : nullptr;
}

void client_arena_close(struct client_arena *arena)
{
    for (struct client_arena *previous; arena != nullptr; arena = previous) {
        previous = arena->previous;
        free(arena);
    }
}
