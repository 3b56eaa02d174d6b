/* unit: the systemd unit of the agent that runs the crontab lines which `baton adopt` has moved away from cron.
 * Functions that return false have printed the reason, except as noted for `unit_reload`. */
#ifndef BATON_CLI_ADOPT_UNIT_H
#define BATON_CLI_ADOPT_UNIT_H

#include <stdio.h>

#include "base/global_options.h"

enum { UNIT_ARGUMENTS_MAX = 8 };

/* Runs this program with `arguments`, whose unused elements are NULL. Its only variable is BATON_CLIENT_CONFIG, so that
 * it reads the unit's client file, and can't rely on a variable that the unit lacks. `output` and the result are those
 * of `system_run_into`. */
int unit_run_baton(const char *const arguments[UNIT_ARGUMENTS_MAX], FILE *output);
/* Checks that the service can be reached, by running `baton list` with the --endpoint, --ca-file and --token-file that
 * the unit will get. Returns that command's exit code. */
int unit_check_service(const struct common *service);
/* Whether the API token may lock all jobs in `listing`, which is the output of `baton agent --check`. Also returns
 * false if a request fails. */
bool unit_check_rights(const struct common *service, FILE *listing);
bool unit_start(const struct common *service);
bool unit_reload(void); /* if the unit is not active, returns false without a message */
bool unit_remove(void);

#endif
