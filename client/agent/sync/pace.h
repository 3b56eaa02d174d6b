/* pace: computes the delays before the next heartbeat and before the next attempt to open the service's event stream.
 * The agent needs that stream mainly for triggers. The functions are pure: the caller passes any random number as
 * `draw`. */
#ifndef BATON_AGENT_SYNC_PACE_H
#define BATON_AGENT_SYNC_PACE_H

#include <stdint.h>

enum { PACE_HEARTBEAT_MS = 10000 };

struct pace_heartbeat {
    unsigned failures;       /* consecutive heartbeats that met an outage or a rate limit */
    uint64_t retry_after_ms; /* the Retry-After for the last heartbeat */
    bool is_in_step;         /* after a start or an outage: a whole fleet may have sent the last heartbeat at once */
};

/* Returns the delay before the next heartbeat, at most PACE_HEARTBEAT_MS. The delay counts from the start of the last
 * heartbeat if `failures` is 0, and otherwise from its end. */
uint64_t pace_heartbeat_ms(const struct pace_heartbeat *last, uint64_t draw);

struct pace_stream {
    unsigned rounds;     /* how often all endpoints were tried without getting a lasting stream */
    bool is_refused;     /* the node has no room for the stream */
    bool has_heartbeats; /* heartbeats work, so triggers arrive even without the stream */
};

uint64_t pace_stream_ms(const struct pace_stream *last, uint64_t draw);

/* Returns `ms` with jitter: between 75 % and 125 % of it. */
uint64_t pace_about_ms(uint64_t ms, uint64_t draw);

#endif
