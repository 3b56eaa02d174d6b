/* deadline: computes until when a client may rely on a lock, from the service's response and from when the request was
 * sent. A request may be sent several times, and each time is an attempt.
 *
 * Pure arithmetic on CLOCK_BOOTTIME nanoseconds; only deadline_now_ns reads a clock. */
#ifndef BATON_LIB_DEADLINE_H
#define BATON_LIB_DEADLINE_H

#include <stdint.h>

#define NS_PER_MS 1000000ull

#define DEADLINE_MS_MAX (1ull << 53) /* the limit of exact integers in JSON; longer durations are clamped to it */

/* The inputs for the deadline of a grant or a renewal. */
struct deadline_terms {
    uint64_t first_sent_ns; /* the time just before the first attempt that may have reached the service */
    uint64_t last_sent_ns;  /* the time just before the attempt that got the response */
    uint64_t ttl_ms;        /* the TTL that was requested */
    uint64_t remaining_ms;  /* the lock's remaining time, according to the response */
    uint64_t grace_ms;      /* how long the job needs to stop */
};

/* Returns the earlier of `first_sent_ns` + `ttl_ms` and `last_sent_ns` + `remaining_ms`, reduced by 0.1 % for clock
 * drift, by 2 ms for rounding, and by `grace_ms`. That is safe because the service counts from when it handled the
 * request, which is never before it was sent. */
uint64_t deadline_of(const struct deadline_terms *terms);

/* Returns the deadline after a renewal that got no response. The renewal may have taken effect, and baton_renew
 * promises that a shorter TTL moves the deadline earlier in that case too. So the result is the earlier of
 * `deadline_ns` and `first_sent_ns` + `ttl_ms`, the latter with the deductions of deadline_of. `remaining_ms` and
 * `last_sent_ns` are not used. */
uint64_t deadline_in_doubt(uint64_t deadline_ns, const struct deadline_terms *terms);

/* Returns the whole milliseconds from `now_ns` to `deadline_ns`, or 0 if the deadline has passed. */
uint64_t deadline_left_ms(uint64_t deadline_ns, uint64_t now_ns);

uint64_t deadline_now_ns(void); /* reads CLOCK_BOOTTIME, which keeps counting while the machine is suspended */

#endif
