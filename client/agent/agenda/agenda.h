/* agenda: the time at which each item of a list is due. It finds the due items in the order of the list, and each
 * operation on one item takes logarithmic time, so that a loop need not pass over all items after each event. */
#ifndef BATON_AGENT_AGENDA_H
#define BATON_AGENT_AGENDA_H

#include <stddef.h>
#include <stdint.h>

#define AGENDA_NEVER UINT64_MAX

/* A zeroed struct is a valid agenda without items. */
struct agenda {
    size_t count;
    /* A binary tree in an array: node 1 is the root, and node N has the earlier time of the nodes 2N and 2N + 1. The
     * items are the nodes from `first_leaf` on. */
    uint64_t *nodes;
    size_t first_leaf;
};

/* Makes an agenda of `count` items that are all due at `due_ms`. Without memory, it is empty and the result false. */
bool agenda_open(struct agenda *agenda, size_t count, uint64_t due_ms);
void agenda_close(struct agenda *agenda); /* leaves it empty */

void agenda_set(struct agenda *agenda, size_t index, uint64_t due_ms);
void agenda_set_all(struct agenda *agenda, uint64_t due_ms);

/* Returns the first index from `from` on whose item is due at `now_ms`. If there is none, returns `count`, or `from` if
 * that is greater. */
size_t agenda_next(const struct agenda *agenda, size_t from, uint64_t now_ms);
uint64_t agenda_earliest_ms(const struct agenda *agenda); /* AGENDA_NEVER if it is empty */

#endif
