#include "base/clock.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "lib/deadline.h"

uint64_t run_wall_ms(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_REALTIME, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

uint64_t run_boot_ms(void)
{
    return deadline_now_ns() / NS_PER_MS;
}

struct moment run_now(void)
{
    return (struct moment){.wall_ms = (int64_t)run_wall_ms(), .boot_ms = run_boot_ms()};
}

void run_time_format_s(int64_t at_s, char text[RUN_TIME_BYTES])
{
    struct tm parts;
    time_t seconds = (time_t)at_s;
    if (gmtime_r(&seconds, &parts) == NULL || strftime(text, RUN_TIME_BYTES, "%Y-%m-%dT%H:%M:%SZ", &parts) == 0) {
        text[0] = 0;
    }
}

void run_time_format(uint64_t wall_ms, char text[RUN_TIME_BYTES])
{
    run_time_format_s((int64_t)(wall_ms / 1000), text);
    size_t len = strcspn(text, "Z");
    (void)snprintf(text + len, RUN_TIME_BYTES - len, ".%03uZ", (unsigned)(wall_ms % 1000));
}
