#include "known.h"

#include <errno.h>
#include <string.h>

enum { LINE_BYTES = 1024 };

bool known_read(struct known_list *list, const char *path)
{
    FILE *file = fopen(path, "re");
    if (file == nullptr) {
        (void)fprintf(stderr, "can't read %s: %s\n", path, strerror(errno));
        return false;
    }
    for (char line[LINE_BYTES]; list->count < KNOWN_MAX && fgets(line, sizeof line, file) != nullptr;) {
        line[strcspn(line, "#\n")] = 0;
        if (line[strspn(line, " ")] != 0) {
            list->patterns[list->count++] = strdup(line);
        }
    }
    bool is_whole = feof(file);
    if (!is_whole) {
        (void)fprintf(stderr, "%s has more than %d patterns\n", path, KNOWN_MAX - 1);
    }
    (void)fclose(file);
    return is_whole;
}

static bool has_word(const char *words, const char *word)
{
    size_t len = strlen(word);
    for (const char *at = words; (at = strstr(at, word)) != nullptr; at += len) {
        if ((at == words || at[-1] == ' ') && (at[len] == ' ' || at[len] == 0)) {
            return true;
        }
    }
    return false;
}

static bool pattern_matches(const char *pattern, const struct breach *breach)
{
    char words[LINE_BYTES];
    char *rest = nullptr;
    (void)snprintf(words, sizeof words, "%s", pattern);
    bool matches = strcmp(strtok_r(words, " ", &rest), breach->rule) == 0;
    for (const char *word; matches && (word = strtok_r(nullptr, " ", &rest)) != nullptr;) {
        matches = word[0] == '!' ? !has_word(breach->circumstances, word + 1) : has_word(breach->circumstances, word);
    }
    return matches;
}

int known_find(const struct known_list *list, const struct breach *breach)
{
    for (int i = 0; i < list->count && !breach_is_harm(breach); i++) {
        if (pattern_matches(list->patterns[i], breach)) {
            return i;
        }
    }
    return NONE;
}
