/* known: the list of breaches that are known bugs of the product. known_breaches.txt describes its format. */
#ifndef BATON_FLEET_KNOWN_H
#define BATON_FLEET_KNOWN_H

#include "judge/judge.h"

enum { KNOWN_MAX = 256 };

struct known_list {
    char *patterns[KNOWN_MAX]; /* a rule and circumstances, separated by spaces */
    int count;
};

bool known_read(struct known_list *list, const char *path); /* on failure, prints why and returns false */

/* Returns the index of the first pattern that matches the breach, or NONE. No pattern matches harm. */
int known_find(const struct known_list *list, const struct breach *breach);

#endif
