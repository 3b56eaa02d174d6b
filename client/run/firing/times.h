/* times: the rules for a firing's times that `baton run` and `baton agent` share. Pure. */
#ifndef BATON_RUN_FIRING_TIMES_H
#define BATON_RUN_FIRING_TIMES_H

#include <stdint.h>

enum { FIRING_SPREAD_MS = 500 }; /* the longest delay of a request without jitter */

/* A hash of `number`. */
uint64_t firing_times_mix(uint64_t number);

/* 0 to `most_ms`: the same for the same holder and firing, and unrelated for any other. */
uint64_t firing_times_draw_ms(const char *holder, const char *schedule, const char *occurrence, uint64_t most_ms);

/* From when on a command that takes `needs_ms` may not start. To the second, so that a window of exactly that length allows a start on
 * time. */
int64_t firing_times_last_start_ms(int64_t window_end_ms, uint64_t needs_ms);

#endif
