#include "base/words.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void words_add(struct words *words, const char *format, ...)
{
    char *word = nullptr;
    va_list arguments;
    va_start(arguments, format);
    int len = vasprintf(&word, format, arguments);
    va_end(arguments);
    char **list = len >= 0 ? reallocarray((void *)words->list, words->count + 2, sizeof *list) : nullptr;
    if (list == nullptr) {
        free(len >= 0 ? word : nullptr);
        words->is_broken = true;
        return;
    }
    list[words->count++] = word;
    list[words->count] = nullptr;
    words->list = list;
}

const char *words_get(const struct words *words, const char *name)
{
    size_t len = strcspn(name, "=");
    for (size_t i = 0; i < words->count; i++) {
        if (strncmp(words->list[i], name, len) == 0 && words->list[i][len] == '=') {
            return words->list[i] + len + 1;
        }
    }
    return nullptr;
}

void words_set_if_absent(struct words *words, const char *variable)
{
    if (words_get(words, variable) == nullptr) {
        words_add(words, "%s", variable);
    }
}

void words_close(struct words *words)
{
    for (size_t i = 0; i < words->count; i++) {
        free(words->list[i]);
    }
    free((void *)words->list);
    *words = (struct words){0};
}
