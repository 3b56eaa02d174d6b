/* agents: renders the response to an agent's heartbeat, and logs the state changes of agents on the leader. */
#ifndef BATON_SERVICE_AGENTS_H
#define BATON_SERVICE_AGENTS_H

#include "service/request.h"

/* Renders the response to an accepted heartbeat. It lists the triggers that this node's table has for the agent's jobs,
 * as far as the API token covers them, for up to LIMIT_LIST_TIMETABLES jobs. */
void request_render_heartbeat(const struct request *request, const struct fleet_notes *notes,
                              struct api_answer *answer);

enum { AGENT_LOG_FORGOTTEN = AGENT_DOWN + 1, AGENT_LOG_KINDS };

/* The rate limit for log lines about agents. A whole fleet may change its state at once, so at most
 * LIMIT_AGENT_LOG_LINES lines a minute are logged for each state. Initialize the struct with zeros. */
struct agent_log {
    bool has_begun;
    uint64_t began_ms;                /* the start of the current minute, on the monotonic clock */
    uint64_t counts[AGENT_LOG_KINDS]; /* events in this minute, including those that were not logged */
};

void agent_log_event(struct agent_log *state, const struct log *log, const struct event *event, uint64_t now_ms);
/* If the current minute is over, logs how many lines were suppressed in it, and resets the counts. Call this often. */
void agent_log_flush(struct agent_log *state, const struct log *log, uint64_t now_ms);

#endif
