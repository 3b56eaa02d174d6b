/* The client's part of the guarantee that two holders never run a job at once: its deadline, the time until which the
 * job may rely on the lock, is no later than the lock's expiry on the service. This assumes that the clocks drift by no
 * more than DRIFT_DIVISOR allows. */
#include "lib/deadline.h"

#include <sys/param.h>
#include <time.h>

/* The client's clock and the leader's may each be off by 500 ppm, the most that the kernel corrects. Together that is
 * one part in a thousand. */
enum { DRIFT_DIVISOR = 1000 };

/* The cluster counts in whole milliseconds. Its rounding can shorten a lock, but by less than this. */
enum { ROUNDING_MS = 2 };

/* Returns the time `ms` after `from_ns`, less 0.1 % in case the local clock runs slow. The result is rounded down, and
 * saturates. The product is in microseconds, so that it can't overflow for up to 2^53 ms. */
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
    (void)clock_gettime(CLOCK_BOOTTIME, &now); /* can't fail: Linux has had this clock since 2.6.39 */
    return (uint64_t)now.tv_sec * 1000000000ull + (uint64_t)now.tv_nsec;
}
