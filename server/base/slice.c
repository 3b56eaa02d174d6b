#include "base/slice.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int slice_compare(struct slice a, struct slice b)
{
    if (a.base == nullptr || b.base == nullptr) {
        return (a.base != nullptr) - (b.base != nullptr);
    }
    size_t shorter = a.len < b.len ? a.len : b.len;
    int order = shorter == 0 ? 0 : memcmp(a.base, b.base, shorter);
    return order != 0 ? order : (a.len > b.len) - (a.len < b.len);
}

void buffer_init(struct buffer *buffer)
{
    *buffer = (struct buffer){0};
}

void buffer_close(struct buffer *buffer)
{
    free(buffer->base);
    buffer_init(buffer);
}

void buffer_clear(struct buffer *buffer)
{
    buffer->len = 0;
}

void buffer_reserve(struct buffer *buffer, size_t more)
{
    CHECK(more <= SIZE_MAX / 4 && buffer->len <= SIZE_MAX / 4);
    size_t wanted = buffer->len + more;
    if (wanted <= buffer->capacity) {
        return;
    }
    size_t capacity = buffer->capacity < 64 ? 64 : buffer->capacity;
    while (capacity < wanted) {
        capacity *= 2;
    }
    uint8_t *base = realloc(buffer->base, capacity);
    CHECK(base != nullptr);
    buffer->base = base;
    buffer->capacity = capacity;
}

void buffer_printf(struct buffer *buffer, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    va_list again;
    va_copy(again, arguments);
    buffer_reserve(buffer, 1);
    size_t room = buffer->capacity - buffer->len;
    int len = vsnprintf((char *)buffer->base + buffer->len, room, format, arguments);
    va_end(arguments);
    CHECK(len >= 0);
    if ((size_t)len >= room) {
        buffer_reserve(buffer, (size_t)len + 1);
        CHECK(vsnprintf((char *)buffer->base + buffer->len, (size_t)len + 1, format, again) == len);
    }
    va_end(again);
    buffer->len += (size_t)len;
}

struct slice buffer_slice(const struct buffer *buffer)
{
    static const uint8_t nothing[1];
    struct slice slice = {.base = buffer->base == nullptr ? nothing : buffer->base, .len = buffer->len};
    return slice;
}

/* An arena's first block is small, because thousands of arenas that hold little may live for hours. An allocation that
 * is larger than a block gets a block of its own. */
#define ARENA_FIRST_BYTES 512u
#define ARENA_BLOCK_BYTES 4096u
struct arena_block {
    struct arena_block *next;
    size_t used;
    size_t capacity;
    alignas(max_align_t) uint8_t bytes[];
};

void arena_init(struct arena *arena, size_t limit)
{
    *arena = (struct arena){.limit = limit};
}

static void arena_free_after(struct arena_block *block)
{
    while (block != nullptr) {
        struct arena_block *next = block->next;
        free(block);
        block = next;
    }
}

void arena_close(struct arena *arena)
{
    arena_free_after(arena->blocks);
    arena_init(arena, arena->limit);
}

void arena_clear(struct arena *arena)
{
    struct arena_block *kept = nullptr;
    while (arena->blocks != nullptr) {
        struct arena_block *block = arena->blocks;
        arena->blocks = block->next;
        if (kept == nullptr && block->capacity <= ARENA_BLOCK_BYTES) {
            kept = block;
        } else {
            free(block);
        }
    }
    if (kept != nullptr) {
        kept->next = nullptr;
        kept->used = 0;
    }
    arena->blocks = kept;
    arena->used = 0;
}

void *arena_alloc(struct arena *arena, size_t size)
{
    const size_t alignment = alignof(max_align_t);
    if (arena->limit != 0 && (size > arena->limit || arena->used > arena->limit - size)) {
        return nullptr;
    }
    CHECK(size <= SIZE_MAX / 4);
    arena->used += size;
    size_t padded = (size + alignment - 1) / alignment * alignment;
    struct arena_block *block = arena->blocks;
    if (block == nullptr || block->capacity - block->used < padded) {
        size_t usual = block == nullptr ? ARENA_FIRST_BYTES : ARENA_BLOCK_BYTES;
        size_t capacity = padded < usual ? usual : padded;
        block = malloc(sizeof *block + capacity);
        CHECK(block != nullptr);
        block->next = arena->blocks;
        block->used = 0;
        block->capacity = capacity;
        arena->blocks = block;
    }
    void *at = block->bytes + block->used;
    block->used += padded;
    return at;
}

struct slice arena_copy(struct arena *arena, struct slice slice)
{
    struct slice copy = {0};
    if (!slice_is_present(slice)) {
        return copy;
    }
    uint8_t *base = arena_alloc(arena, slice.len + 1);
    if (base != nullptr) {
        if (slice.len > 0) {
            memcpy(base, slice.base, slice.len);
        }
        base[slice.len] = 0;
        copy.base = base;
        copy.len = slice.len;
    }
    return copy;
}
