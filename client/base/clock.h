/* clock: the wall clock and the boot clock, and instants as text. Wall-clock times are Unix milliseconds. */
#ifndef BATON_BASE_CLOCK_H
#define BATON_BASE_CLOCK_H

#include <stdbool.h>
#include <stdint.h>

#include "base/moment.h"

enum {
    RUN_TIME_BYTES = 32, /* "2026-01-02T03:04:05.678Z" */
    RUN_SECOND_MS = 1000,
    RUN_HOUR_MS = 3600000,
};

uint64_t run_wall_ms(void);
uint64_t run_boot_ms(void); /* CLOCK_BOOTTIME */
struct moment run_now(void);

void run_time_format(uint64_t wall_ms, char text[RUN_TIME_BYTES]);

/* Without a fraction, as firings are named. */
void run_time_format_s(int64_t at_s, char text[RUN_TIME_BYTES]);

#endif
