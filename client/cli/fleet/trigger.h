/* trigger: the steps of `baton trigger` before and after it opens the trigger. The job is the command's argument. */
#ifndef BATON_CLI_FLEET_TRIGGER_H
#define BATON_CLI_FLEET_TRIGGER_H

#include "cli/api/request.h"

/* Finds the past firing that `text`, the value of --firing, names. Returns its planned time as a new RFC 3339 string,
 * or NULL after reporting an error. */
json_t *trigger_find_original(struct request *request, const char *text);

/* Waits for the result of the firing `opened`, prints it, and sets the exit code. `job` is the job's status, or
 * NULL. */
void trigger_follow(struct request *request, const json_t *opened, const json_t *job);

#endif
