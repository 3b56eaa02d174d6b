/* Finds the name that a mistyped word probably means, for "did you mean" hints. */
#include <string.h>

#include "base/options.h"
#include "base/options_hint.h"

/* The Levenshtein distance between the first MOST bytes of `a` and of `b`. */
static size_t distance(const char *a, const char *b)
{
    enum { MOST = 32 };
    size_t row[MOST + 1];
    size_t columns = strnlen(b, MOST);
    size_t rows = strnlen(a, MOST);
    for (size_t j = 0; j <= columns; j++) {
        row[j] = j;
    }
    for (size_t i = 1; i <= rows; i++) {
        size_t diagonal = row[0];
        row[0] = i;
        for (size_t j = 1; j <= columns; j++) {
            size_t least = diagonal + (a[i - 1] != b[j - 1]);
            least = row[j] + 1 < least ? row[j] + 1 : least;
            least = row[j - 1] + 1 < least ? row[j - 1] + 1 : least;
            diagonal = row[j];
            row[j] = least;
        }
    }
    return row[columns];
}

/* Whether `text` is `name` with some letters left out, but not the first. For example, "ls" is a shortened "list". */
static bool is_shortened(const char *text, const char *name)
{
    if (text[0] != name[0]) {
        return false;
    }
    for (; *name != 0 && *text != 0; name++) {
        text += *text == *name;
    }
    return *text == 0;
}

/* Whether `text` is `name` with two adjacent letters swapped. */
static bool is_swapped(const char *text, const char *name)
{
    while (*text != 0 && *text == *name) {
        text++;
        name++;
    }
    return text[0] != 0 && name[0] != 0 && text[0] == name[1] && text[1] == name[0] && strcmp(text + 2, name + 2) == 0;
}

/* `most` is the largest distance that counts as similar. */
static const char *nearest_within(const char *text, const char *const *names, size_t most)
{
    const char *nearest = nullptr;
    const size_t len = strlen(text);
    size_t least = most + 1;
    for (; *names != nullptr; names++) {
        size_t cost = is_swapped(text, *names) ? 1 : distance(text, *names);
        if (cost > 1 && len >= 2 && is_shortened(text, *names)) {
            cost = strncmp(text, *names, len) == 0 ? 1 : most;
        }
        if (cost < least) {
            least = cost;
            nearest = *names;
        }
    }
    return nearest;
}

const char *options_nearest(const char *text, const char *const *names)
{
    /* The limit grows with the length, so that "lst" finds "list", but "foo" finds nothing. */
    const size_t len = strlen(text);
    return nearest_within(text, names, len < 12 ? len / 3 + 1 : 4);
}

const char *options_hint_typo(const char *text, const char *const *names)
{
    const size_t len = strlen(text);
    return len < 2 ? nullptr : nearest_within(text, names, len < 8 ? 1 : 2);
}
