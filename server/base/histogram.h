/* histogram: counts durations in fixed buckets ("classes"), for the metrics. It does not lock or allocate. */
#ifndef BATON_BASE_HISTOGRAM_H
#define BATON_BASE_HISTOGRAM_H

#include <stddef.h>
#include <stdint.h>

#define HISTOGRAM_CLASSES 18u

/* `counts[i]` is the number of values in bucket i alone, so the counts are not cumulative. `counts[HISTOGRAM_CLASSES]`
 * is the number of values above the last bound. */
struct histogram {
    uint64_t counts[HISTOGRAM_CLASSES + 1];
    uint64_t sum_ns;
};

/* The inclusive upper bounds of the buckets, ascending from 50 µs to 10 s: in nanoseconds, and as text in seconds. */
extern const uint64_t histogram_bounds_ns[HISTOGRAM_CLASSES];
extern const char *const histogram_bounds_s[HISTOGRAM_CLASSES];

void histogram_add(struct histogram *histogram, uint64_t value_ns);
uint64_t histogram_count(const struct histogram *histogram);

#endif
