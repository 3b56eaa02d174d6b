#include "shrink.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"

struct shrinking {
    uint32_t *numbers;
    size_t n;
    uint32_t *without; /* scratch space for the candidate list */
    bool (*fails)(void *arg, const uint32_t *numbers, size_t n);
    void *arg;
};

struct part {
    size_t from;
    size_t len;
};

static bool drop(struct shrinking *shrinking, struct part part)
{
    size_t behind = part.from + part.len;
    size_t left = shrinking->n - part.len;
    memcpy(shrinking->without, shrinking->numbers, part.from * sizeof *shrinking->numbers);
    memcpy(shrinking->without + part.from, shrinking->numbers + behind,
           (shrinking->n - behind) * sizeof *shrinking->numbers);
    if (!shrinking->fails(shrinking->arg, shrinking->without, left)) {
        return false;
    }
    memcpy(shrinking->numbers, shrinking->without, left * sizeof *shrinking->numbers);
    shrinking->n = left;
    return true;
}

/* Tries to drop each run of `len` numbers, from the front: early faults have mostly healed before the failure. */
static bool drop_parts(struct shrinking *shrinking, size_t len)
{
    bool has_dropped = false;
    size_t from = 0;
    while (from < shrinking->n) {
        size_t left = shrinking->n - from;
        struct part part = {from, left < len ? left : len};
        if (drop(shrinking, part)) {
            has_dropped = true;
        } else {
            from += part.len;
        }
    }
    return has_dropped;
}

size_t shrink(uint32_t *numbers, size_t n, bool (*fails)(void *arg, const uint32_t *numbers, size_t n), void *arg)
{
    struct shrinking shrinking = {
        .numbers = numbers, .n = n, .without = calloc(n + 1, sizeof *numbers), .fails = fails, .arg = arg};
    CHECK(shrinking.without != nullptr);
    for (size_t len = (n + 1) / 2; len > 1; len = (len + 1) / 2) {
        (void)drop_parts(&shrinking, len);
    }
    while (drop_parts(&shrinking, 1)) {
    }
    free(shrinking.without);
    return shrinking.n;
}
