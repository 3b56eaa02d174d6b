/* unit: how the packaged baton-agent.service will run the jobs, also as seen from `baton agent --check` in a shell. */
#ifndef BATON_AGENT_CONFIG_UNIT_H
#define BATON_AGENT_CONFIG_UNIT_H

#include "agent/config/config.h"

/* The configuration is the unit's, but this process isn't in it: the unit's environment and user count, and not its own. */
bool unit_is_elsewhere(const struct config *config);

bool unit_is_root(void);

/* Whether set-user-ID programs will fail in the jobs of this configuration. */
bool unit_blocks_setuid(const struct config *config);

#endif
