/* The client's half of the promise that two jobs never run at once. */
#include "lib/deadline.h"

#include <sys/param.h>
#include <time.h>

/* Each side's clock may run wrong by 500 ppm, as much as the kernel corrects: together a thousandth. */
enum { DRIFT_DIVISOR = 1000 };

/* The cluster counts whole milliseconds, which can shorten a lock by less than this. */
enum { ROUNDING_MS = 2 };

/* `ms` after `from_ns`, by a clock that may be slow. Rounded down; can't overflow below 2^53 ms in microseconds. */
static uint64_t after(uint64_t from_ns, uint64_t ms)
{
    uint64_t us = MIN(ms, DEADLINE_MS_MAX) * (DRIFT_DIVISOR - 1); /* ms × 1000 × 999/1000 */
    uint64_t room_us = (UINT64_MAX - from_ns) / 1000;
    return from_ns + MIN(us, room_us) * 1000;
}

static uint64_t before(uint64_t at_ns, uint64_t ms)
{
    uint64_t ns = MIN(ms, DEADLINE_MS_MAX / 1000) * NS_PER_MS;
    return at_ns > ns ? at_ns - ns : 0;
}

static uint64_t deadline_for_end(uint64_t end_ns, uint64_t grace_ms)
{
    return before(before(end_ns, ROUNDING_MS), grace_ms);
}

uint64_t deadline_of(const struct deadline_terms *terms)
{
    uint64_t end_ns = MIN(after(terms->first_sent_ns, terms->ttl_ms), after(terms->last_sent_ns, terms->remaining_ms));
    return deadline_for_end(end_ns, terms->grace_ms);
}

uint64_t deadline_in_doubt(uint64_t deadline_ns, const struct deadline_terms *terms)
{
    return MIN(deadline_ns, deadline_for_end(after(terms->first_sent_ns, terms->ttl_ms), terms->grace_ms));
}

uint64_t deadline_left_ms(uint64_t deadline_ns, uint64_t now_ns)
{
    return deadline_ns > now_ns ? (deadline_ns - now_ns) / NS_PER_MS : 0;
}

uint64_t deadline_now_ns(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_BOOTTIME, &now); /* can't fail: the clock exists since Linux 2.6.39 */
    return (uint64_t)now.tv_sec * 1000000000ull + (uint64_t)now.tv_nsec;
}
