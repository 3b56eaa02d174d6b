/* pace: when the next heartbeat and the next event stream are due. Pure: chance comes in as `draw`, any random number. */
#ifndef BATON_AGENT_SYNC_PACE_H
#define BATON_AGENT_SYNC_PACE_H

#include <stdbool.h>
#include <stdint.h>

enum { PACE_HEARTBEAT_MS = 10000 };

struct pace_heartbeat {
    unsigned failures;       /* heartbeats without a response, in a row */
    uint64_t retry_after_ms; /* of the last one */
    bool is_in_step; /* the last one may have been sent by a whole fleet at once: at a start, or after an outage */
};

/* From the start of a heartbeat that got a response, or from the end of one that got none. Never above PACE_HEARTBEAT_MS. */
uint64_t pace_heartbeat_ms(const struct pace_heartbeat *last, uint64_t draw);

struct pace_stream {
    unsigned rounds;     /* over all endpoints, in which no stream lasted */
    bool is_refused;     /* the node has no room for the stream */
    bool has_heartbeats; /* triggers arrive without it */
};

uint64_t pace_stream_ms(const struct pace_stream *last, uint64_t draw);

/* Three quarters to five quarters of `ms`. */
uint64_t pace_about_ms(uint64_t ms, uint64_t draw);

#endif
