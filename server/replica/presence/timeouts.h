/* timeouts: produces the leader's commands that mark silent agents as down, and that forget agents that stay away.
 *
 * The leader checks all agents in a "pass", which may take several calls. */
#ifndef BATON_REPLICA_PRESENCE_TIMEOUTS_H
#define BATON_REPLICA_PRESENCE_TIMEOUTS_H

#include "replica/state/state.h"

#define TIMEOUTS_PER_ENTRY (2 * (size_t)LIMIT_HOST_AGENTS)

struct timeouts {
    raft_index entry;  /* the index of the last entry with time-out commands */
    uint64_t asked_ns; /* when timeouts_collect was last called */
    /* When timeouts_collect was called again after a long gap, as when the leader waits for room in the log. No
     * heartbeats were handled during the gap either, so the agents' time-outs restart then. */
    uint64_t resumed_ns;
    uint64_t began_ns; /* when the last pass over all agents began */
    uint64_t next_ns;  /* when the next pass is needed */
    bool is_passing;
    size_t after_len; /* the length of `after`, the host after which the pass continues; 0: at the start */
    uint8_t after[LIMIT_NAME_BYTES];
    size_t n_commands;
    struct command commands[TIMEOUTS_PER_ENTRY];
};

/* Sets `*commands` to the time-out commands that are due, and returns their number. They point into the table, and
 * the caller must propose them in the next entry. `serving_ns` is the time since which this leader has been able to
 * handle requests without a break, or 0 if it can't now. Every agent gets a full time-out from then. A call does a
 * bounded amount of work; if more remains, it continues in a later iteration of the event loop. */
size_t timeouts_collect(struct replica *replica, struct replica_wall_time now, uint64_t serving_ns,
                        const struct command **commands);

#endif
