/* arena: memory that is freed all at once, when the judge has finished. */
#ifndef BATON_FLEET_JUDGE_ARENA_H
#define BATON_FLEET_JUDGE_ARENA_H

#include <stddef.h>

struct arena {
    struct arena_block *blocks;
};

/* Returns zeroed memory for `count` items. Aborts if there is none. */
void *arena_allocate(struct arena *arena, size_t count, size_t size);

/* Returns an array with room for one more item. `items` has `count` items, and must have been grown only by this
 * function. */
void *arena_grow(struct arena *arena, void *items, size_t count, size_t size);

void arena_free(struct arena *arena);

#endif
