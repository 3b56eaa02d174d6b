/* reboot: what a job with reboot_if needs of its host. */
#ifndef BATON_AGENT_CONFIG_REBOOT_H
#define BATON_AGENT_CONFIG_REBOOT_H

#include <limits.h>
#include <stdbool.h>

#include "agent/config/program.h"

/* False: the agent has none. */
bool state_directory_find(char path[PATH_MAX]);

/* False: a turn could not be stored, and `why` says why. It only looks at files, and may be called on any thread. */
bool reboot_can_store(char why[PROGRAM_WHY_BYTES]);

/* The same for the right to reboot. `user` is the job's, or NULL. */
bool reboot_is_permitted(const struct config *config, const struct config_job *job, const struct user *user,
                         char why[PROGRAM_WHY_BYTES]);

#endif
