/* handover: moves the crontab lines that the operator has chosen from cron's files to those of the agent, and back.
 * Functions that return false have printed the reason. */
#ifndef BATON_CLI_ADOPT_HANDOVER_H
#define BATON_CLI_ADOPT_HANDOVER_H

#include "base/global_options.h"
#include "cli/adopt/plan.h"

/* Moves the chosen lines from cron to the agent. It removes the agent's files that are marked `is_retired`, writes a
 * file for each line that then has none, and disables the lines in cron's files.
 *
 * `service` has the connection settings for the agent's systemd unit, which is installed and started first. If
 * `service` is NULL, no unit is set up, and an agent must be running already. If no line is chosen, files are only
 * removed, and neither a unit nor an agent is needed. */
bool handover_apply(const struct inventory *inventory, const struct common *service);
bool handover_undo(const struct inventory *inventory);

#endif
