#include "spans.h"

#include <stdlib.h>
#include <string.h>

/* The index of the first span that ends after `at_ms`. */
static size_t spans_search(struct spans spans, int64_t at_ms)
{
    size_t low = 0;
    size_t high = spans.count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (spans.items[middle].to_ms > at_ms) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return low;
}

void spans_add(struct arena *arena, struct spans *spans, int64_t from_ms, int64_t to_ms)
{
    if (from_ms >= to_ms) {
        return;
    }
    size_t first = spans_search(*spans, from_ms - 1);
    size_t rest = first;
    for (; rest < spans->count && spans->items[rest].from_ms <= to_ms; rest++) {
        from_ms = time_min(from_ms, spans->items[rest].from_ms);
        to_ms = time_max(to_ms, spans->items[rest].to_ms);
    }
    if (rest == first) {
        spans->items = arena_grow(arena, spans->items, spans->count, sizeof *spans->items);
    }
    memmove(&spans->items[first + 1], &spans->items[rest], (spans->count - rest) * sizeof *spans->items);
    spans->items[first] = (struct span){from_ms, to_ms};
    spans->count = first + 1 + spans->count - rest;
}

void spans_truncate(struct spans *spans, int64_t at_ms)
{
    size_t kept = spans_search(*spans, at_ms);
    if (kept < spans->count && spans->items[kept].from_ms < at_ms) {
        spans->items[kept++].to_ms = at_ms;
    }
    spans->count = kept;
}

struct spans spans_make(struct arena *arena, int64_t from_ms, int64_t to_ms)
{
    struct spans result = {0};
    spans_add(arena, &result, from_ms, to_ms);
    return result;
}

struct spans spans_unite(struct arena *arena, struct spans a, struct spans b)
{
    struct spans result = {0};
    for (size_t i = 0, k = 0; i < a.count || k < b.count;) {
        bool is_a_next = k == b.count || (i < a.count && a.items[i].from_ms < b.items[k].from_ms);
        struct span next = is_a_next ? a.items[i++] : b.items[k++];
        spans_add(arena, &result, next.from_ms, next.to_ms);
    }
    return result;
}

struct spans spans_invert(struct arena *arena, struct spans spans)
{
    return spans_subtract(arena, spans_make(arena, 0, NEVER), spans);
}

struct spans spans_intersect(struct arena *arena, struct spans a, struct spans b)
{
    struct spans result = {0};
    for (size_t i = 0; i < a.count; i++) {
        struct span span = a.items[i];
        for (size_t k = spans_search(b, span.from_ms); k < b.count && b.items[k].from_ms < span.to_ms; k++) {
            spans_add(arena, &result, time_max(span.from_ms, b.items[k].from_ms),
                      time_min(span.to_ms, b.items[k].to_ms));
        }
    }
    return result;
}

struct spans spans_subtract(struct arena *arena, struct spans a, struct spans b)
{
    struct spans result = {0};
    for (size_t i = 0; i < a.count; i++) {
        struct span rest = a.items[i];
        for (size_t k = spans_search(b, rest.from_ms); k < b.count && b.items[k].from_ms < rest.to_ms; k++) {
            spans_add(arena, &result, rest.from_ms, b.items[k].from_ms);
            rest.from_ms = b.items[k].to_ms;
        }
        spans_add(arena, &result, rest.from_ms, rest.to_ms);
    }
    return result;
}

struct spans spans_delay(struct arena *arena, struct spans spans, int64_t duration_ms)
{
    struct spans result = {0};
    for (size_t i = 0; i < spans.count; i++) {
        spans_add(arena, &result, spans.items[i].from_ms + duration_ms, spans.items[i].to_ms);
    }
    return result;
}

struct spans spans_prolong(struct arena *arena, struct spans spans, int64_t duration_ms)
{
    struct spans result = {0};
    for (size_t i = 0; i < spans.count; i++) {
        spans_add(arena, &result, spans.items[i].from_ms, time_add(spans.items[i].to_ms, duration_ms));
    }
    return result;
}

struct spans spans_latch(struct arena *arena, struct spans set, struct spans reset)
{
    struct spans result = {0};
    for (size_t i = 0; i < set.count; i++) {
        spans_add(arena, &result, set.items[i].from_ms, spans_find_next(reset, set.items[i].to_ms));
    }
    return result;
}

static int time_compare(const void *a, const void *b)
{
    int64_t a_ms = *(const int64_t *)a;
    int64_t b_ms = *(const int64_t *)b;
    return (a_ms > b_ms) - (a_ms < b_ms);
}

/* With the ends sorted: once `i + 1` items have begun, at least `least` of them overlap until end number `i + 2 -
 * least`, counted from 1. */
struct spans spans_find_crowded(struct arena *arena, const struct span *items, size_t count, int least)
{
    int64_t *ends_ms = arena_allocate(arena, count, sizeof *ends_ms);
    for (size_t i = 0; i < count; i++) {
        ends_ms[i] = items[i].to_ms;
    }
    qsort(ends_ms, count, sizeof *ends_ms, time_compare);
    struct spans result = {0};
    size_t spare = least > 1 ? (size_t)least - 1 : 0;
    for (size_t i = spare; i < count; i++) {
        spans_add(arena, &result, items[i].from_ms, ends_ms[i - spare]);
    }
    return result;
}

int64_t spans_find_next(struct spans spans, int64_t at_ms)
{
    size_t i = spans_search(spans, at_ms);
    return i < spans.count ? time_max(at_ms, spans.items[i].from_ms) : NEVER;
}

int64_t spans_find_end(struct spans spans, int64_t at_ms)
{
    size_t i = spans_search(spans, at_ms);
    return i < spans.count && spans.items[i].from_ms <= at_ms ? spans.items[i].to_ms : at_ms;
}

bool spans_contain(struct spans spans, int64_t at_ms)
{
    return spans_find_end(spans, at_ms) > at_ms;
}

bool spans_touch(struct spans spans, int64_t from_ms, int64_t to_ms)
{
    int64_t next_ms = spans_find_next(spans, from_ms);
    return next_ms != NEVER && next_ms <= to_ms;
}

bool spans_cover(struct spans spans, int64_t from_ms, int64_t to_ms)
{
    return spans_find_end(spans, from_ms) > time_max(from_ms, to_ms);
}

int64_t spans_advance(struct spans spans, int64_t from_ms, int64_t duration_ms)
{
    for (size_t i = spans_search(spans, from_ms); i < spans.count; i++) {
        int64_t begin_ms = time_max(from_ms, spans.items[i].from_ms);
        if (spans.items[i].to_ms - begin_ms > duration_ms) {
            return begin_ms + duration_ms;
        }
        duration_ms -= spans.items[i].to_ms - begin_ms;
    }
    return NEVER;
}
