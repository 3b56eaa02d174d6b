/* agents: the response to a heartbeat, and the leader's log of agents that come and go. */
#ifndef BATON_SERVICE_AGENTS_H
#define BATON_SERVICE_AGENTS_H

#include "service/request.h"

/* Renders an accepted heartbeat, with the triggers that this node's table has for the agent's jobs. */
void request_render_heartbeat(const struct request *request, const struct fleet_notes *notes,
                              struct api_answer *answer);

enum { AGENT_LOG_FORGOTTEN = AGENT_DOWN + 1, AGENT_LOG_KINDS };

/* A whole fleet may change at once, so the lines of a minute are limited for each state. Zero-initialised it is empty. */
struct agent_log {
    bool has_begun;
    uint64_t began_ms;                /* the current minute, on the monotonic clock */
    uint64_t counts[AGENT_LOG_KINDS]; /* logged or not */
};

void agent_log_event(struct agent_log *state, const struct log *log, const struct event *event, uint64_t now_ms);
/* Ends the minute if it is over. Call it often. */
void agent_log_flush(struct agent_log *state, const struct log *log, uint64_t now_ms);

#endif
