/* advice: commands for the user to type. Those that end a problem come from the service instead. */
#ifndef BATON_CLI_FLEET_ADVICE_H
#define BATON_CLI_FLEET_ADVICE_H

#include "cli/fleet/status_item.h"

/* These set `command` of the item. "baton VERB ARGUMENT" and then `options`, which begin with a blank. The argument is quoted for a
 * shell if it needs that. */
void advice_set(struct status_item *item, const char *verb, const char *argument, const char *options);
void advice_resume_without(struct status_item *item, const char *job, const char *host);
void advice_waive_halt(struct status_item *item, const json_t *halt);

#endif
