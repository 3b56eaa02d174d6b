/* reboot: checks that this host has what a job with `reboot_if` needs: a state directory, and the right to reboot. */
#ifndef BATON_AGENT_CONFIG_REBOOT_H
#define BATON_AGENT_CONFIG_REBOOT_H

#include <limits.h>

#include "agent/config/program.h"

/* Copies the path of the agent's state directory to `path`. Returns false if the agent has none. */
bool state_directory_find(char path[PATH_MAX]);

/* Whether the agent has a writable state directory, in which it can record across the reboot that this host's run of
 * the job is unfinished. If not, `why` gets the reason. This only looks at files, and may be called on any thread. */
bool reboot_can_store(char why[PROGRAM_WHY_BYTES]);

/* Returns false, with the reason in `why`, if the job would reboot with `systemctl` but the job's user or the agent is
 * not root. `user` is the job's user, or NULL. May be called on any thread. */
bool reboot_is_permitted(const struct config *config, const struct config_job *job, const struct user *user,
                         char why[PROGRAM_WHY_BYTES]);

#endif
