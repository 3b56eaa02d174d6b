#include "agent/agenda/agenda.h"

#include <stdlib.h>
#include <sys/param.h>

bool agenda_open(struct agenda *agenda, size_t count, uint64_t due_ms)
{
    size_t first_leaf = 1;
    while (first_leaf < count) {
        first_leaf *= 2;
    }
    uint64_t *nodes = calloc(2 * first_leaf, sizeof *nodes);
    if (nodes == nullptr) {
        *agenda = (struct agenda){0};
        return false;
    }
    *agenda = (struct agenda){count, nodes, first_leaf};
    agenda_set_all(agenda, due_ms);
    return true;
}

void agenda_close(struct agenda *agenda)
{
    free(agenda->nodes);
    *agenda = (struct agenda){0};
}

static void update_parent(struct agenda *agenda, size_t node)
{
    agenda->nodes[node] = MIN(agenda->nodes[2 * node], agenda->nodes[2 * node + 1]);
}

void agenda_set(struct agenda *agenda, size_t index, uint64_t due_ms)
{
    size_t node = agenda->first_leaf + index;
    if (agenda->nodes[node] == due_ms) {
        return;
    }
    agenda->nodes[node] = due_ms;
    while ((node /= 2) > 0) {
        update_parent(agenda, node);
    }
}

void agenda_set_all(struct agenda *agenda, uint64_t due_ms)
{
    for (size_t i = 0; i < agenda->first_leaf; i++) {
        agenda->nodes[agenda->first_leaf + i] = i < agenda->count ? due_ms : AGENDA_NEVER;
    }
    for (size_t node = agenda->first_leaf; node-- > 1;) {
        update_parent(agenda, node);
    }
}

size_t agenda_next(const struct agenda *agenda, size_t from, uint64_t now_ms)
{
    if (from >= agenda->count) {
        return from;
    }
    /* Move right through ever larger subtrees until one has a due item, and then down to the first such item. */
    size_t node = agenda->first_leaf + from;
    for (; agenda->nodes[node] > now_ms; node++) {
        while (node % 2 == 1) {
            node /= 2;
        }
        if (node == 0) {
            return agenda->count;
        }
    }
    while (node < agenda->first_leaf) {
        node = agenda->nodes[2 * node] <= now_ms ? 2 * node : 2 * node + 1;
    }
    return node - agenda->first_leaf;
}

uint64_t agenda_earliest_ms(const struct agenda *agenda)
{
    return agenda->count > 0 ? agenda->nodes[1] : AGENDA_NEVER;
}
