#include "base/clock.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "lib/deadline.h"

uint64_t clock_wall_ms(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_REALTIME, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

uint64_t clock_boot_ms(void)
{
    return deadline_now_ns() / NS_PER_MS;
}

struct moment clock_now(void)
{
    return (struct moment){.wall_ms = (int64_t)clock_wall_ms(), .boot_ms = clock_boot_ms()};
}

void clock_format_s(int64_t at_s, char text[CLOCK_TEXT_BYTES])
{
    struct tm parts;
    time_t seconds = (time_t)at_s;
    if (gmtime_r(&seconds, &parts) == nullptr || strftime(text, CLOCK_TEXT_BYTES, "%Y-%m-%dT%H:%M:%SZ", &parts) == 0) {
        text[0] = 0;
    }
}

void clock_format(uint64_t wall_ms, char text[CLOCK_TEXT_BYTES])
{
    clock_format_s((int64_t)(wall_ms / 1000), text);
    size_t len = strcspn(text, "Z");
    (void)snprintf(text + len, CLOCK_TEXT_BYTES - len, ".%03uZ", (unsigned)(wall_ms % 1000));
}
