/* deferred_free: collects the memory that libraft frees in one call, and frees a little of it in each turn.
 *
 * libraft frees the compacted part of its log when a snapshot is published, and the whole log when one is received.
 * That can be more than ten thousand blocks, which would block the event loop, and with it lock renewals, for 3 ms or
 * more.
 *
 * libraft has one allocator for the whole process. For the duration of such a call, it is replaced by one whose `free`
 * only records the block. All other functions are passed on to the usual allocator. */
#include "replica/libraft/deferred_free.h"

#include <raft.h>
#include <stdint.h>
#include <stdlib.h>

#include "base/check.h"

/* Each turn frees FREED_PER_TURN blocks, plus one for every FREED_SHARE blocks that are waiting. The fixed number is
 * small because a block may be an entry of half a megabyte. The share lets freeing keep pace on a node that is catching
 * up. */
#define FREED_PER_TURN 16u
#define FREED_SHARE    512u
#define PART_BLOCKS    100u /* small, because a large allocation can stall glibc (core/store/table.h) */

struct deferred_free_part {
    struct deferred_free_part *next;
    size_t len;
    void *blocks[PART_BLOCKS];
};

static struct raft_heap usual;

/* A block that waits to be freed is poisoned, so that AddressSanitizer still detects a use after free. */
#ifdef __SANITIZE_ADDRESS__
#include <malloc.h>
#include <sanitizer/asan_interface.h>
static void poison(void *block)
{
    ASAN_POISON_MEMORY_REGION(block, malloc_usable_size(block));
}
static void unpoison(void *block)
{
    ASAN_UNPOISON_MEMORY_REGION(block, malloc_usable_size(block));
}
#else
static void poison(void *block)
{
    (void)block;
}
static void unpoison(void *block)
{
    (void)block;
}
#endif

static void *deferred_malloc(void *data, size_t size)
{
    (void)data;
    return usual.malloc(usual.data, size);
}

static void *deferred_calloc(void *data, size_t count, size_t size)
{
    (void)data;
    return usual.calloc(usual.data, count, size);
}

static void *deferred_realloc(void *data, void *block, size_t size)
{
    (void)data;
    return usual.realloc(usual.data, block, size);
}

static void *deferred_aligned_alloc(void *data, size_t alignment, size_t size)
{
    (void)data;
    return usual.aligned_alloc(usual.data, alignment, size);
}

static void deferred_aligned_free(void *data, size_t alignment, void *block)
{
    (void)data;
    usual.aligned_free(usual.data, alignment, block);
}

static void deferred_keep(void *data, void *block)
{
    struct deferred_free *deferred_free = data;
    if (block == nullptr) {
        return;
    }
    struct deferred_free_part *part = deferred_free->parts;
    if (part == nullptr || part->len == PART_BLOCKS) {
        part = malloc(sizeof *part);
        CHECK(part != nullptr);
        part->next = deferred_free->parts;
        part->len = 0;
        deferred_free->parts = part;
    }
    part->blocks[part->len++] = block;
    deferred_free->len++;
    poison(block);
}

void deferred_free_begin(struct deferred_free *deferred_free)
{
    static struct raft_heap keeping = {
        .malloc = deferred_malloc,
        .free = deferred_keep,
        .calloc = deferred_calloc,
        .realloc = deferred_realloc,
        .aligned_alloc = deferred_aligned_alloc,
        .aligned_free = deferred_aligned_free,
    };
    CHECK(raft_heap_get() != &keeping);
    usual = *raft_heap_get();
    keeping.data = deferred_free;
    raft_heap_set(&keeping);
}

void deferred_free_end(void)
{
    raft_heap_set(&usual);
}

static void free_some(struct deferred_free *deferred_free, size_t most)
{
    for (; most > 0 && deferred_free->len > 0; most--) {
        struct deferred_free_part *part = deferred_free->parts;
        void *block = part->blocks[--part->len];
        deferred_free->len--;
        if (part->len == 0) {
            deferred_free->parts = part->next;
            free(part);
        }
        unpoison(block);
        raft_free(block);
    }
}

void deferred_free_turn(struct deferred_free *deferred_free)
{
    free_some(deferred_free, FREED_PER_TURN + deferred_free->len / FREED_SHARE);
}

void deferred_free_close(struct deferred_free *deferred_free)
{
    free_some(deferred_free, SIZE_MAX);
}
