/* handover: moves the chosen lines from cron's files to the agent's, and back. Functions that return false have printed
 * the reason. */
#ifndef BATON_CLI_ADOPT_HANDOVER_H
#define BATON_CLI_ADOPT_HANDOVER_H

#include "base/global_options.h"
#include "cli/adopt/plan.h"

/* Moves the chosen lines from cron to the agent. It removes the agent's files that are marked `is_retired`, writes a
 * file for each line, and then disables the lines in cron's files.
 *
 * `service` has the connection settings for the agent's systemd unit, which is installed and started first. If
 * `service` is NULL, no unit is set up, and an agent must be running already. */
bool handover_apply(const struct inventory *inventory, const struct common *service);
bool handover_undo(const struct inventory *inventory);

#endif
