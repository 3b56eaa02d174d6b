/* deadline: until when a lock may be relied on, from what the service said and when it was asked.
 *
 * Pure arithmetic on CLOCK_BOOTTIME nanoseconds; it reads no clock but for deadline_now_ns. */
#ifndef BATON_LIB_DEADLINE_H
#define BATON_LIB_DEADLINE_H

#include <stdint.h>

#define NS_PER_MS 1000000ull

#define DEADLINE_MS_MAX (1ull << 53) /* what JSON carries exactly; longer times are this long */

/* A grant or a renewal, as it was answered. */
struct deadline_terms {
    uint64_t first_sent_ns; /* before the first attempt that may have arrived */
    uint64_t last_sent_ns;  /* before the attempt that was answered */
    uint64_t ttl_ms;        /* asked for */
    uint64_t remaining_ms;  /* answered */
    uint64_t grace_ms;      /* what stopping the job takes */
};

/* The earlier of (first attempt + ttl) and (answered attempt + remaining), less 0.1 % for clock drift, 2 ms for rounding, and
 * the grace. The service counts from when it handled the request, which is never before it was sent. */
uint64_t deadline_of(const struct deadline_terms *terms);

/* After a renewal without an answer: it may have taken effect, with a shorter TTL than before. The earlier of the present
 * deadline and (first attempt + ttl); `remaining_ms` and `last_sent_ns` don't count. */
uint64_t deadline_in_doubt(uint64_t deadline_ns, const struct deadline_terms *terms);

/* Whole milliseconds until then; 0 when it has passed. */
uint64_t deadline_left_ms(uint64_t deadline_ns, uint64_t now_ns);

uint64_t deadline_now_ns(void); /* CLOCK_BOOTTIME: it goes on while the machine sleeps */

#endif
