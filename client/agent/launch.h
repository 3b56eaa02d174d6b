/* launch: one `baton run` process for one firing: a fork of this program (spawn/spawner.h).
 *
 * It holds the lock, watches the command and ends it in time, also when the agent is gone: nothing of it needs the agent. */
#ifndef BATON_AGENT_LAUNCH_H
#define BATON_AGENT_LAUNCH_H

#include <stdint.h>
#include <sys/types.h>

#include "agent/config/config.h"
#include "agent/spawn/spawner.h"
#include "command/run/handover.h"

struct launch {
    const struct config *config;
    const struct config_job *job;
    const char *occurrence;
    uint64_t ttl_ms;  /* 0: not given */
    uint64_t wait_ms; /* 0: don't */
    const char *status_file;
    const struct handover *handover;
};

/* The agent's ends of its descriptors. */
struct launched {
    int progress_fd; /* non-blocking */
    int relay_fd;
    bool is_key_taken; /* after a failure: a process has the handover, and may yet release its grant */
};

/* Its process, in a group of its own, so that ^C on a terminal reaches the agent alone. -1: errno says why. */
pid_t launch_start(struct spawner *spawner, const struct launch *launch, struct launched *launched);

/* False: the policy's margin counts. */
bool launch_gives_margin(const struct config_job *job);

/* Whether two jobs, each of its configuration, get the same process. */
bool launch_is_same(const struct config *config, const struct config_job *job, const struct config *other_config,
                    const struct config_job *other_job);

#endif
