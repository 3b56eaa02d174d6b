/* job: `baton status ID`. */
#ifndef BATON_COMMAND_FLEET_JOB_H
#define BATON_COMMAND_FLEET_JOB_H

#include "command/api/request.h"

/* Prints the job that the command's argument names. Sets exit code 1 if it has a problem. */
void fleet_job_show(struct request *request, bool is_strict);

#endif
