/* arena: allocations that are freed together. NULL is the empty arena. */
#ifndef BATON_BASE_ARENA_H
#define BATON_BASE_ARENA_H

#include <stddef.h>

struct client_arena;

/* Both return NULL without memory. */
void *client_arena_alloc(struct client_arena **arena, size_t size); /* zeroed */
char *client_arena_copy(struct client_arena **arena, const char *text);

void client_arena_close(struct client_arena *arena);

#endif
