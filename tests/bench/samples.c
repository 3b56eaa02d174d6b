#include "samples.h"

#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/check.h"

uint64_t now_ns(void)
{
    struct timespec now;
    CHECK(clock_gettime(CLOCK_MONOTONIC, &now) == 0);
    return (uint64_t)now.tv_sec * NS_PER_S + (uint64_t)now.tv_nsec;
}

void samples_add(struct samples *samples, uint64_t duration_ns)
{
    buffer_append(&samples->durations, &duration_ns, sizeof duration_ns);
}

static int compare_durations(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a;
    uint64_t y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

/* By nearest rank. */
static double percentile_ms(const uint64_t *sorted, size_t n, size_t percent)
{
    size_t rank = (n * percent + 99) / 100;
    return (double)sorted[rank - 1] / NS_PER_MS;
}

void samples_print(struct samples *samples, uint64_t elapsed_ns)
{
    uint64_t *sorted = (uint64_t *)(void *)samples->durations.base;
    size_t n = samples->durations.len / sizeof *sorted;
    if (n == 0) {
        errx(1, "nothing was measured");
    }
    qsort(sorted, n, sizeof *sorted, compare_durations);
    printf("{\"count\": %zu, \"per_s\": %.1f, \"p50_ms\": %.4f, \"p99_ms\": %.4f, \"max_ms\": %.4f}\n", n,
           (double)n * NS_PER_S / (double)elapsed_ns, percentile_ms(sorted, n, 50), percentile_ms(sorted, n, 99),
           percentile_ms(sorted, n, 100));
    buffer_close(&samples->durations);
}

uint64_t argument_number(const char *text, uint64_t most)
{
    char *end;
    uint64_t number = strtoull(text, &end, 10);
    if (end == text || *end != 0 || number > most) {
        errx(64, "'%s' is no number up to %llu", text, (unsigned long long)most);
    }
    return number;
}
