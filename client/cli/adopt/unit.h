/* unit: the systemd unit of the agent that runs the adopted lines. Functions that return false have printed the reason. */
#ifndef BATON_CLI_ADOPT_UNIT_H
#define BATON_CLI_ADOPT_UNIT_H

#include <stdbool.h>
#include <stdio.h>

#include "base/global_options.h"

/* Asks the service with nothing but the settings that the unit will get. Returns an exit code. */
int unit_check_service(const struct common *service);
/* Whether the token may lock the schedules in `listing`, the output of `baton agent --check`. */
bool unit_check_rights(const struct common *service, FILE *listing);
bool unit_start(const struct common *service);
bool unit_reload(void); /* false without a message: the unit is not active */
bool unit_remove(void);

#endif
