/* clock: the wall clock and the boot clock, and instants as text. Wall-clock times are Unix milliseconds. */
#ifndef BATON_BASE_CLOCK_H
#define BATON_BASE_CLOCK_H

#include <stdint.h>

#include "base/moment.h"

enum {
    CLOCK_TEXT_BYTES = 32, /* room for "2026-01-02T03:04:05.678Z" */
    CLOCK_SECOND_MS = 1000,
    CLOCK_HOUR_MS = 3600000,
};

uint64_t clock_wall_ms(void);
uint64_t clock_boot_ms(void); /* CLOCK_BOOTTIME */
struct moment clock_now(void);

void clock_format(uint64_t wall_ms, char text[CLOCK_TEXT_BYTES]);

/* Like clock_format, but takes Unix seconds and writes no fraction. A firing is named in this form. */
void clock_format_s(int64_t at_s, char text[CLOCK_TEXT_BYTES]);

#endif
