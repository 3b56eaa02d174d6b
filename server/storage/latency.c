#include "storage/latency.h"

#include "base/loop.h"

void latency_add(struct latency *latency, uint64_t now_ns, uint64_t duration_ns)
{
    if (duration_ns <= LATENCY_SLOW_MS * NS_PER_MS) {
        latency->series_writes = 0;
        if (now_ns - latency->last_slow_ns >= LATENCY_RECOVERY_MS * NS_PER_MS) {
            latency->slow_ms = 0;
        }
        return;
    }
    if (latency->series_writes++ == 0) {
        latency->series_start_ns = now_ns - duration_ns;
    }
    latency->last_slow_ns = now_ns;
    bool is_series = latency->series_writes >= LATENCY_SERIES_WRITES &&
                     now_ns - latency->series_start_ns >= LATENCY_SERIES_MS * NS_PER_MS;
    if (is_series || latency->slow_ms != 0) {
        latency->slow_ms = duration_ns / NS_PER_MS;
    }
}

uint64_t latency_slow_ms(const struct latency *latency, uint64_t in_flight_ns)
{
    return in_flight_ns >= LATENCY_HUNG_MS * NS_PER_MS ? in_flight_ns / NS_PER_MS : latency->slow_ms;
}
