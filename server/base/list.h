/* list: a doubly linked list of things that carry their own links. A link knows its chain, so that whoever has the thing
 * can take it out. Zero is an empty chain, and a link in none. */
#ifndef BATON_BASE_LIST_H
#define BATON_BASE_LIST_H

#include <stdbool.h>
#include <stddef.h>

struct chain;

struct chain_link {
    struct chain_link *next, *previous;
    struct chain *chain; /* NULL: in none */
};

struct chain {
    struct chain_link *first, *last;
    size_t n;
};

/* The thing whose field `link` points to; `link` isn't NULL. */
#define OWNER_OF(link, type, field) ((type *)(void *)((char *)(link)-offsetof(type, field)))

void chain_append(struct chain *chain, struct chain_link *link); /* in none before */
/* The same, but before the links at the end of the chain that it `precedes`: equal ones keep their order of arrival. */
void chain_insert_sorted(struct chain *chain, struct chain_link *link,
                         bool (*precedes)(struct chain_link *link, struct chain_link *other));
void chain_move_all(struct chain *from, struct chain *to); /* to its end, in order */
void chain_remove(struct chain_link *link);                /* from the one it is in, if any */

#endif
