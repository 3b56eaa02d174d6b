/* latency: decides from the durations of durable writes whether the disk counts as slow.
 *
 * One slow write proves nothing: the process may have been descheduled while it was in flight. The disk counts as slow
 * after an unbroken series of slow writes, and as fast again at the first fast write that comes long after the last
 * slow one. */
#ifndef BATON_STORAGE_LATENCY_H
#define BATON_STORAGE_LATENCY_H

#include <stdint.h>

#define LATENCY_SLOW_MS       100u   /* a write that takes longer is slow */
#define LATENCY_SERIES_WRITES 3u     /* the minimum number of writes in a series of slow writes */
#define LATENCY_SERIES_MS     2000u  /* the minimum duration of such a series */
#define LATENCY_RECOVERY_MS   10000u /* the time without a slow write before the disk counts as fast again */
#define LATENCY_HUNG_MS       5000u  /* one write in flight for this long makes the disk count as slow */

struct latency {
    unsigned series_writes;   /* slow writes since the last fast one */
    uint64_t series_start_ns; /* when the first of them was submitted */
    uint64_t last_slow_ns;    /* when the newest slow write completed */
    uint64_t slow_ms;         /* that write's duration while the disk counts as slow; otherwise 0 */
};

void latency_add(struct latency *latency, uint64_t now_ns, uint64_t duration_ns);
/* Returns 0 unless the disk counts as slow. Otherwise returns the duration of the last slow write, or the age of a
 * write that hangs. `in_flight_ns` is the age of the oldest write in flight. */
uint64_t latency_slow_ms(const struct latency *latency, uint64_t in_flight_ns);

#endif
