/* commands: what is likely to fail in the commands of a job that can start. `baton agent --check` warns of the same. */
#ifndef BATON_AGENT_WARNINGS_COMMANDS_H
#define BATON_AGENT_WARNINGS_COMMANDS_H

#include <jansson.h>

#include "agent/config/program.h"

/* A new array of messages, which quote no arguments. `user` is the job's, or NULL. It only looks at files, and may be called on any
 * thread. */
json_t *commands_find_warnings(const struct config *config, const struct config_job *job, const struct user *user);

#endif
