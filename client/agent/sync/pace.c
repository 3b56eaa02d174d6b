#include "agent/sync/pace.h"

#include <sys/param.h>

enum {
    HEARTBEAT_RETRY_FIRST_MS = 1000,
    HEARTBEAT_DOUBLINGS = 2,
    STREAM_RETRY_FIRST_MS = 500,
    STREAM_DOUBLINGS = 6,
    /* The long delay between attempts to open the event stream, for an agent that gets its triggers with the responses
     * to heartbeats. Most agents of a large fleet never get a stream, and each attempt costs the node a TLS
     * handshake. */
    STREAM_RETRY_RARE_MS = 600000,
    /* While heartbeats work, STREAM_RETRY_RARE_MS applies if a node has no room for the stream, or once every endpoint
     * has failed this many times. In an outage, the heartbeats normally count as failing before this number is reached,
     * so an outage doesn't cause the long delay. */
    STREAM_RARE_ROUNDS = 8,
};

uint64_t pace_about_ms(uint64_t ms, uint64_t draw)
{
    return ms * 3 / 4 + draw % (ms / 2 + 1);
}

uint64_t pace_heartbeat_ms(const struct pace_heartbeat *last, uint64_t draw)
{
    if (last->failures == 0) {
        return last->is_in_step ? PACE_HEARTBEAT_MS - draw % (PACE_HEARTBEAT_MS - 100) : PACE_HEARTBEAT_MS;
    }
    uint64_t ms = (uint64_t)HEARTBEAT_RETRY_FIRST_MS << MIN(last->failures - 1, HEARTBEAT_DOUBLINGS);
    return MIN(MAX(pace_about_ms(ms, draw), last->retry_after_ms), PACE_HEARTBEAT_MS);
}

uint64_t pace_stream_ms(const struct pace_stream *last, uint64_t draw)
{
    bool is_rare = last->has_heartbeats && (last->is_refused || last->rounds >= STREAM_RARE_ROUNDS);
    uint64_t usual_ms = (uint64_t)STREAM_RETRY_FIRST_MS << MIN(last->rounds, STREAM_DOUBLINGS);
    return pace_about_ms(is_rare ? STREAM_RETRY_RARE_MS : usual_ms, draw);
}
