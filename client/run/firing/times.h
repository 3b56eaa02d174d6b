/* times: the rules for a firing's times that `baton run` and `baton agent` share. Pure. */
#ifndef BATON_RUN_FIRING_TIMES_H
#define BATON_RUN_FIRING_TIMES_H

#include <stdint.h>

enum { FIRING_SPREAD_MS = 500 }; /* the longest random delay before a request, if the job has no jitter */

/* A hash of `number`. */
uint64_t firing_times_mix(uint64_t number);

/* Returns a pseudo-random delay from 0 to `most_ms`. The same arguments always give the same delay, and different
 * holders or firings get unrelated delays. */
uint64_t firing_times_draw_ms(const char *holder, const char *schedule, const char *occurrence, uint64_t most_ms);

/* Returns the time from which a command that takes `needs_ms` may not start any more, because it would outlast the
 * window. The result includes 999 ms of grace, so that a window of exactly `needs_ms` still allows a start within the
 * planned second. */
int64_t firing_times_last_start_ms(int64_t window_end_ms, uint64_t needs_ms);

#endif
