/* spans: sets of instants, such as "while this host was drained". The judge states most rules as operations on them.
 *
 * A set that an operation returns is new, and belongs to the arena. */
#ifndef BATON_FLEET_JUDGE_SPANS_H
#define BATON_FLEET_JUDGE_SPANS_H

#include "arena.h"
#include "journal.h"

/* A period that includes `from_ms`, but not `to_ms`, which may be NEVER. */
struct span {
    int64_t from_ms;
    int64_t to_ms;
};

/* The items are in order, and neither empty nor adjacent. A zeroed struct is the empty set. */
struct spans {
    struct span *items;
    size_t count;
};

static inline int64_t time_min(int64_t a_ms, int64_t b_ms)
{
    return a_ms < b_ms ? a_ms : b_ms;
}

static inline int64_t time_max(int64_t a_ms, int64_t b_ms)
{
    return a_ms > b_ms ? a_ms : b_ms;
}

/* NEVER stays NEVER. */
static inline int64_t time_add(int64_t at_ms, int64_t duration_ms)
{
    return at_ms == NEVER ? NEVER : at_ms + duration_ms;
}

/* These two change a set in place, so nothing else may share its items. */
void spans_add(struct arena *arena, struct spans *spans, int64_t from_ms, int64_t to_ms);
void spans_truncate(struct spans *spans, int64_t at_ms);

struct spans spans_make(struct arena *arena, int64_t from_ms, int64_t to_ms);
struct spans spans_unite(struct arena *arena, struct spans a, struct spans b);
struct spans spans_invert(struct arena *arena, struct spans spans);

/* These two are fast if `a` has few spans. */
struct spans spans_intersect(struct arena *arena, struct spans a, struct spans b);
struct spans spans_subtract(struct arena *arena, struct spans a, struct spans b);

/* Removes the first `duration_ms` of each span. What remains is when the set has held for at least that long. */
struct spans spans_delay(struct arena *arena, struct spans spans, int64_t duration_ms);

/* Extends each span by `duration_ms`. */
struct spans spans_prolong(struct arena *arena, struct spans spans, int64_t duration_ms);

/* Extends each span of `set` up to the next instant of `reset`, like a set-reset latch. */
struct spans spans_latch(struct arena *arena, struct spans set, struct spans reset);

/* Returns the instants at which at least `least` of the items overlap. The items must be sorted by their start. */
struct spans spans_find_crowded(struct arena *arena, const struct span *items, size_t count, int least);

/* The first instant of the set that is not before `at_ms`, or NEVER. */
int64_t spans_find_next(struct spans spans, int64_t at_ms);

/* The end of the span that contains `at_ms`, or else `at_ms`. */
int64_t spans_find_end(struct spans spans, int64_t at_ms);

bool spans_contain(struct spans spans, int64_t at_ms);

/* Whether the set has any, or every, instant from `from_ms` up to and including `to_ms`. */
bool spans_touch(struct spans spans, int64_t from_ms, int64_t to_ms);
bool spans_cover(struct spans spans, int64_t from_ms, int64_t to_ms);

/* Returns when a timer of `duration_ms` expires that starts at `from_ms` and runs only during the set, or NEVER. */
int64_t spans_advance(struct spans spans, int64_t from_ms, int64_t duration_ms);

#endif
