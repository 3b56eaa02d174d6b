/* min_heap: an intrusive binary min-heap. Each item embeds a struct min_heap_link, and the caller owns the items. A
 * zeroed heap is empty, and a zeroed link is in no heap. The order of equal keys depends only on the sequence of calls,
 * never on addresses, so it is deterministic. */
#ifndef BATON_BASE_MIN_HEAP_H
#define BATON_BASE_MIN_HEAP_H

#include <stddef.h>
#include <stdint.h>

struct min_heap_link {
    uint64_t key;
    size_t place; /* the index in `links` plus 1; 0: in no heap */
};

struct min_heap {
    struct min_heap_link **links;
    size_t n, capacity;
};

void min_heap_close(struct min_heap *heap); /* frees the heap's array, but not the items */
/* Inserts the item, or moves it if it is in the heap already. */
void min_heap_put(struct min_heap *heap, struct min_heap_link *link, uint64_t key);
void min_heap_remove(struct min_heap *heap, struct min_heap_link *link); /* does nothing if it is in no heap */
/* Returns the item with the smallest key, or NULL if the heap is empty. */
struct min_heap_link *min_heap_first(const struct min_heap *heap);

#endif
