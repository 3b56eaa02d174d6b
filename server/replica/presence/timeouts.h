/* timeouts: the leader's commands that mark silent agents as down, and forget those that stay away. */
#ifndef BATON_REPLICA_PRESENCE_TIMEOUTS_H
#define BATON_REPLICA_PRESENCE_TIMEOUTS_H

#include "replica/state/state.h"

#define TIMEOUTS_PER_ENTRY (2 * (size_t)LIMIT_HOST_AGENTS)

struct timeouts {
    raft_index entry;    /* the newest with such commands */
    uint64_t asked_ns;   /* for commands */
    uint64_t resumed_ns; /* after the last long wait for room in the log, during which no heartbeat was taken either */
    uint64_t began_ns;   /* the last pass */
    uint64_t next_ns;    /* when the next one is needed */
    bool is_passing;
    size_t after_len; /* of the last host that it has looked at; 0: none yet */
    uint8_t after[LIMIT_NAME_BYTES];
    size_t n_commands;
    struct command commands[TIMEOUTS_PER_ENTRY];
};

/* The commands for the next entry, which the caller must then propose. They point into the table. `serving_ns` is since when this
 * leader has served without a break (0: it doesn't); every agent gets a full time-out from then. Does a bounded amount of work, and
 * asks for another turn if there is more. */
size_t timeouts_collect(struct replica *replica, struct replica_wall_time now, uint64_t serving_ns,
                        const struct command **commands);

#endif
