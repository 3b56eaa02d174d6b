/* handover: moves the chosen lines from cron's files to the agent's, and back. Functions that return false have printed the reason. */
#ifndef BATON_CLI_ADOPT_HANDOVER_H
#define BATON_CLI_ADOPT_HANDOVER_H

#include "base/global_options.h"
#include "cli/adopt/plan.h"

/* Gives the agent the chosen lines, removes the retired files, and then takes the lines from cron. `service` is for the unit;
 * NULL: the agent is running already. */
bool handover_apply(const struct inventory *inventory, const struct common *service);
bool handover_undo(const struct inventory *inventory);

#endif
