/* unit: the systemd unit of the agent that runs the crontab lines which `baton adopt` has moved away from cron.
 * Functions that return false have printed the reason, except as noted for `unit_reload`. */
#ifndef BATON_CLI_ADOPT_UNIT_H
#define BATON_CLI_ADOPT_UNIT_H

#include <stdbool.h>
#include <stdio.h>

#include "base/global_options.h"

/* Checks that the service can be reached, by running `baton list` with the --endpoint, --ca-file and --token-file that
 * the unit will get. The command has an empty environment, so that it can't rely on a variable that the unit lacks.
 * Returns that command's exit code. */
int unit_check_service(const struct common *service);
/* Whether the API token may lock all jobs in `listing`, which is the output of `baton agent --check`. Also returns
 * false if a request fails. */
bool unit_check_rights(const struct common *service, FILE *listing);
bool unit_start(const struct common *service);
bool unit_reload(void); /* if the unit is not active, returns false without a message */
bool unit_remove(void);

#endif
