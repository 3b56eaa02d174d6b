/* job: `baton status ID`. */
#ifndef BATON_CLI_FLEET_JOB_H
#define BATON_CLI_FLEET_JOB_H

#include "cli/api/request.h"

/* Prints the job that the command's argument names. Sets exit code 1 if it has a problem. */
void fleet_job_show(struct request *request, bool is_strict);

#endif
