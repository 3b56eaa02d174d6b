/* unit: finds out how the packaged baton-agent.service will run the jobs. This also works outside the unit, as when
 * `baton agent --check` runs in a shell. */
#ifndef BATON_AGENT_CONFIG_UNIT_H
#define BATON_AGENT_CONFIG_UNIT_H

#include "agent/config/config.h"

/* Whether `config` is the packaged unit's configuration, but this process runs outside that unit. Checks must then
 * assume the unit's environment and user instead of those of this process. */
bool unit_is_elsewhere(const struct config *config);

bool unit_is_root(void);

/* Whether set-user-ID programs will fail in the jobs of this configuration. */
bool unit_blocks_setuid(const struct config *config);

#endif
