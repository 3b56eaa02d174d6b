/* words: a growing list of strings, for the arguments and variables of a process. */
#ifndef BATON_BASE_WORDS_H
#define BATON_BASE_WORDS_H

#include <stddef.h>

/* The list owns its strings, and is NULL-terminated unless it is empty. A zeroed struct is the empty list. */
struct words {
    char **list;
    size_t count;
    bool is_broken; /* memory ran out, so a string is missing */
};

void words_add(struct words *words, const char *format, ...) __attribute__((format(printf, 2, 3)));
void words_set_if_absent(struct words *words, const char *variable); /* adds "NAME=value" unless NAME is there */
/* Returns the value of the entry "NAME=value", or NULL if there is none. `name` ends at its zero byte or at a "=". */
const char *words_get(const struct words *words, const char *name);
void words_close(struct words *words);

#endif
