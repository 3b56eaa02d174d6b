/* commands: finds problems that don't keep a job from starting, but are likely to make one of its commands fail. `baton
 * agent --check` warns of the same problems. */
#ifndef BATON_AGENT_WARNINGS_COMMANDS_H
#define BATON_AGENT_WARNINGS_COMMANDS_H

#include <jansson.h>

#include "agent/config/program.h"

/* Returns a new array of warning messages, which never quote a command's arguments. `user` is the job's user, or NULL.
 * The function only inspects files, and may be called on any thread. */
json_t *commands_find_warnings(const struct config *config, const struct config_job *job, const struct user *user);

#endif
