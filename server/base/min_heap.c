#include "base/min_heap.h"

#include <stdlib.h>

#include "base/check.h"

#define CAPACITY_LEAST 16u

void min_heap_close(struct min_heap *heap)
{
    free(heap->links);
    *heap = (struct min_heap){0};
}

struct min_heap_link *min_heap_first(const struct min_heap *heap)
{
    return heap->n == 0 ? nullptr : heap->links[0];
}

static void set(struct min_heap *heap, size_t at, struct min_heap_link *link)
{
    heap->links[at] = link;
    link->place = at + 1;
}

/* Puts `link` into the vacant index `at`, and sifts it up or down until the heap is in order. */
static void settle(struct min_heap *heap, size_t at, struct min_heap_link *link)
{
    while (at > 0 && heap->links[(at - 1) / 2]->key > link->key) {
        set(heap, at, heap->links[(at - 1) / 2]);
        at = (at - 1) / 2;
    }
    for (size_t below = 2 * at + 1; below < heap->n; below = 2 * at + 1) {
        if (below + 1 < heap->n && heap->links[below + 1]->key < heap->links[below]->key) {
            below++;
        }
        if (heap->links[below]->key >= link->key) {
            break;
        }
        set(heap, at, heap->links[below]);
        at = below;
    }
    set(heap, at, link);
}

static void resize(struct min_heap *heap, size_t capacity)
{
    heap->links = realloc(heap->links, capacity * sizeof(struct min_heap_link *));
    CHECK(heap->links != nullptr);
    heap->capacity = capacity;
}

void min_heap_put(struct min_heap *heap, struct min_heap_link *link, uint64_t key)
{
    link->key = key;
    if (link->place == 0) {
        if (heap->n == heap->capacity) {
            resize(heap, heap->capacity == 0 ? CAPACITY_LEAST : 2 * heap->capacity);
        }
        set(heap, heap->n++, link);
    }
    settle(heap, link->place - 1, link);
}

void min_heap_remove(struct min_heap *heap, struct min_heap_link *link)
{
    if (link->place == 0) {
        return;
    }
    size_t at = link->place - 1;
    CHECK(at < heap->n && heap->links[at] == link);
    struct min_heap_link *last = heap->links[--heap->n];
    link->place = 0;
    if (last != link) {
        settle(heap, at, last);
    }
    if (heap->capacity > CAPACITY_LEAST && heap->n < heap->capacity / 4) {
        resize(heap, heap->capacity / 2); /* return the memory that a peak has taken */
    }
}
