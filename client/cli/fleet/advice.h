/* advice: builds shell commands to suggest to the user. The commands that `baton status` suggests for a problem are
 * normally not built here, but sent by the service. */
#ifndef BATON_CLI_FLEET_ADVICE_H
#define BATON_CLI_FLEET_ADVICE_H

#include "cli/fleet/status_item.h"

/* These functions write a command line into `item->command`. `advice_set` writes "baton VERB ARGUMENT", followed by
 * `options`, which is empty or begins with a space. The argument is quoted for the shell if necessary. The other two
 * write a command that lets the other hosts of a rolling job go on after one host has failed or is down. */
void advice_set(struct status_item *item, const char *verb, const char *argument, const char *options);
void advice_resume_without(struct status_item *item, const char *job, const char *host);
void advice_waive_halt(struct status_item *item, const json_t *halt);

#endif
