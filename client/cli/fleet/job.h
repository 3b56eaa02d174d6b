/* job: `baton status ID`. */
#ifndef BATON_CLI_FLEET_JOB_H
#define BATON_CLI_FLEET_JOB_H

#include "cli/api/request.h"

/* Prints the status of the job that the command's argument names. Sets exit code 1 if the job has a problem that no
 * admin has acknowledged, or if `is_strict` is set and the status has a note. */
void fleet_job_show(struct request *request, bool is_strict);

#endif
