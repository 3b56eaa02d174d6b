#include "run/firing/times.h"

#include <stddef.h>

/* The finalizer of SplitMix64. */
uint64_t firing_times_mix(uint64_t number)
{
    number = (number ^ number >> 30) * 0xbf58476d1ce4e5b9u;
    number = (number ^ number >> 27) * 0x94d049bb133111ebu;
    return number ^ number >> 31;
}

/* The hash is FNV-1a. It is mixed again, because the names of hosts and of firings often differ in only one
 * character. */
uint64_t firing_times_draw_ms(const char *holder, const char *schedule, const char *occurrence, uint64_t most_ms)
{
    uint64_t hash = 0xcbf29ce484222325u;
    const char *const texts[] = {holder, " ", schedule, " ", occurrence};
    for (size_t i = 0; i < _Countof(texts); i++) {
        for (const char *at = texts[i]; *at != 0; at++) {
            hash = (hash ^ (unsigned char)*at) * 0x100000001b3u;
        }
    }
    return firing_times_mix(hash) % (most_ms + 1);
}

int64_t firing_times_last_start_ms(int64_t window_end_ms, uint64_t needs_ms)
{
    return window_end_ms - (int64_t)needs_ms + 999;
}
