#include "base/words.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void words_add(struct words *words, const char *format, ...)
{
    char *word = NULL;
    va_list arguments;
    va_start(arguments, format);
    int len = vasprintf(&word, format, arguments);
    va_end(arguments);
    char **list = len >= 0 ? reallocarray((void *)words->list, words->count + 2, sizeof *list) : NULL;
    if (list == NULL) {
        free(len >= 0 ? word : NULL);
        words->is_broken = true;
        return;
    }
    list[words->count++] = word;
    list[words->count] = NULL;
    words->list = list;
}

void words_set(struct words *words, const char *variable)
{
    size_t len = strcspn(variable, "=") + 1;
    for (size_t i = 0; i < words->count; i++) {
        if (strncmp(words->list[i], variable, len) == 0) {
            return;
        }
    }
    words_add(words, "%s", variable);
}

void words_close(struct words *words)
{
    for (size_t i = 0; i < words->count; i++) {
        free(words->list[i]);
    }
    free((void *)words->list);
    *words = (struct words){0};
}
