/* moment: one reading of the wall clock and the boot clock. Pure code takes it as an argument; clock.h reads the
 * clocks. */
#ifndef BATON_BASE_MOMENT_H
#define BATON_BASE_MOMENT_H

#include <stdint.h>

struct moment {
    int64_t wall_ms;
    uint64_t boot_ms; /* CLOCK_BOOTTIME */
};

#endif
