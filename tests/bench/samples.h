/* samples: timing helpers for the benchmarks. Every duration is kept, so that percentiles are exact. */
#ifndef BATON_TESTS_BENCH_SAMPLES_H
#define BATON_TESTS_BENCH_SAMPLES_H

#include <stdint.h>

#include "base/slice.h"

#define NS_PER_MS UINT64_C(1000000)
#define NS_PER_S  UINT64_C(1000000000)

struct samples { /* zero-initialise */
    struct buffer durations;
};

uint64_t now_ns(void); /* monotonic, and the same in all processes */
void samples_add(struct samples *samples, uint64_t duration_ns);
/* Prints a JSON object with count, per_s, p50_ms, p99_ms and max_ms, and frees the samples. `elapsed_ns` is the
 * length of the whole measurement. */
void samples_print(struct samples *samples, uint64_t elapsed_ns);
/* Parses a numeric argument. Ends the program if it is not a number, or greater than `most`. */
uint64_t argument_number(const char *text, uint64_t most);

#endif
