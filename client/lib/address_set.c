#include "lib/address_set.h"

#include <stdio.h>
#include <string.h>

/* Its index, or `n`. */
static size_t find(const struct address_set *set, const char *address)
{
    size_t i = 0;
    while (i < set->n && strcmp(set->addresses[i], address) != 0) {
        i++;
    }
    return i;
}

static void remove_at(struct address_set *set, size_t i)
{
    set->n--;
    memmove(set->addresses + i, set->addresses + i + 1, (set->n - i) * sizeof set->addresses[0]);
}

bool address_set_has(const struct address_set *set, const char *address)
{
    return find(set, address) < set->n;
}

void address_set_add(struct address_set *set, const char *address)
{
    if (address_set_has(set, address)) {
        return;
    }
    if (set->n == ADDRESS_SET_MAX) {
        remove_at(set, 0);
    }
    (void)snprintf(set->addresses[set->n++], sizeof set->addresses[0], "%s", address);
}

void address_set_remove(struct address_set *set, const char *address)
{
    size_t i = find(set, address);
    if (i < set->n) {
        remove_at(set, i);
    }
}
