/* list: an intrusive doubly linked list, called a chain. Each item embeds a struct chain_link, and the caller owns the
 * items. A link points to its chain, so an item can be removed without knowing the chain. A zeroed chain is empty, and
 * a zeroed link is in no chain. */
#ifndef BATON_BASE_LIST_H
#define BATON_BASE_LIST_H

#include <stddef.h>

struct chain;

struct chain_link {
    struct chain_link *next, *previous;
    struct chain *chain; /* NULL: the link is in no chain */
};

struct chain {
    struct chain_link *first, *last;
    size_t n;
};

/* The struct of `type` in which `link` is embedded. `link` must not be NULL. */
#define OWNER_OF(link, type, field) ((type *)(void *)((char *)(link) - offsetof(type, field)))

void chain_append(struct chain *chain, struct chain_link *link); /* `link` must be in no chain */
/* Inserts `link` into a sorted chain, searching from the end. Equal links keep their order of arrival. */
void chain_insert_sorted(struct chain *chain, struct chain_link *link,
                         bool (*precedes)(struct chain_link *link, struct chain_link *other));
void chain_move_all(struct chain *from, struct chain *to); /* appends the links to `to`, in order */
void chain_remove(struct chain_link *link);                /* does nothing if it is in no chain */

#endif
