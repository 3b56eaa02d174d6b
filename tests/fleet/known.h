/* known: the list of breaches that today's product is known to commit. known_breaches.txt describes its format. */
#ifndef BATON_FLEET_KNOWN_H
#define BATON_FLEET_KNOWN_H

#include "judge/judge.h"

enum { KNOWN_MAX = 256 };

struct known_list {
    char *patterns[KNOWN_MAX]; /* a rule and circumstances, separated by spaces */
    int count;
};

bool known_read(struct known_list *list, const char *path); /* false: it has printed why */

/* The first line that matches, or NONE. */
int known_find(const struct known_list *list, const struct breach *breach);

#endif
