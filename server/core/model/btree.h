/* btree: an ordered set of 64-bit values, implemented as a B+ tree. Private to core, and independent of locks.
 *
 * Each value refers to an object, for example as a slot number or an address, and the owner of the set supplies the
 * functions that compare those objects. An object's sort key must not change while its value is in the set.
 *
 * The set takes about ten bytes per value, and a search, an insertion or a removal costs O(log n). It allocates one
 * tree node ("page") at a time. Pages are smaller than what glibc treats as a large request, which would make malloc
 * consolidate all the small blocks that were freed before. */
#ifndef BATON_CORE_MODEL_BTREE_H
#define BATON_CORE_MODEL_BTREE_H

#include <stddef.h>
#include <stdint.h>

/* The comparison functions of a set. Both return < 0, 0 or > 0 if the first operand sorts before, equal to or after the
 * second. A probe is a search key in a form that the owner chooses. It need not match any value in the set. */
struct ordered_order {
    int (*compare)(const void *argument, uint64_t a, uint64_t b);
    int (*compare_probe)(const void *argument, const void *probe, uint64_t value);
};

struct ordered_page;

struct ordered {
    const struct ordered_order *order;
    const void *argument; /* passed to the functions in `order` */
    struct ordered_page *root;
    uint64_t count;
    size_t height; /* levels above the leaves */
};

void ordered_init(struct ordered *set, const struct ordered_order *order, const void *argument);
void ordered_close(struct ordered *set);          /* frees the pages; reads no value */
void ordered_close_and_free(struct ordered *set); /* for a set of pointers: also passes each to free() */

bool ordered_insert(struct ordered *set, uint64_t value); /* false: an equal value is in the set, and stays */
bool ordered_remove(struct ordered *set, uint64_t value); /* false: the value is not in the set */
bool ordered_find(const struct ordered *set, const void *probe, uint64_t *value); /* false: none equals the probe */
uint64_t ordered_rank(const struct ordered *set, const void *probe); /* counts the values before the probe */

/* A position between two values, for iterating in ascending order. Any change of the set invalidates it. */
struct ordered_cursor {
    const struct ordered_page *leaf;
    size_t position;
};
struct ordered_cursor ordered_first(const struct ordered *set);
/* Returns a cursor just before the first value that is not less than the probe. */
struct ordered_cursor ordered_seek(const struct ordered *set, const void *probe);
/* Stores the value after the cursor in `*value`, and advances. Returns false at the end of the set. */
bool ordered_next(struct ordered_cursor *cursor, uint64_t *value);

/* Checks the tree's invariants, and aborts if one is violated. O(n); for tests. */
void ordered_check(const struct ordered *set);

#endif
