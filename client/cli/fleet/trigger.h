/* trigger: the steps of `baton trigger` before and after the firing is opened. The job is the command's argument. */
#ifndef BATON_CLI_FLEET_TRIGGER_H
#define BATON_CLI_FLEET_TRIGGER_H

#include "cli/api/request.h"

/* The instant of the past firing that the value of --firing names, as a new RFC 3339 string. NULL: the error was reported. */
json_t *trigger_find_original(struct request *request, const char *text);

/* Waits for the result of the firing `opened`, prints it, and sets the exit code. `job` is its status, or NULL. */
void trigger_follow(struct request *request, const json_t *opened, const json_t *job);

#endif
