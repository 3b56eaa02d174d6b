/* samples: what the programs that measure share. Every duration is kept, so that percentiles are exact. */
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
/* Prints a JSON object with count, per_s, p50_ms, p99_ms and max_ms of what took `elapsed_ns` in all, and frees. */
void samples_print(struct samples *samples, uint64_t elapsed_ns);
/* The number that an argument is; anything else, or a larger one, ends the program. */
uint64_t argument_number(const char *text, uint64_t most);

#endif
