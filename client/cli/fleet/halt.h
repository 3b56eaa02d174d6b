/* halt: `baton resume --halt` and `--without`, which end the halt of the job that the command's argument names. A
 * rolling job is halted when its other hosts may not start, because one host has failed or is down. Both functions
 * return how many halts they have ended. */
#ifndef BATON_CLI_FLEET_HALT_H
#define BATON_CLI_FLEET_HALT_H

#include "cli/api/request.h"

/* Ends the halts that the job's hosts have caused. If the job's `on_error` is "stop", also warns about each host that
 * still holds its lock of the job: if that host is dead, the lock will expire and halt the job again. */
int64_t halt_end_all(struct request *request);

/* Lets the job go on without `host`: drains the host, so that it starts no new runs of any job, and ends the halt that
 * it has caused. If the host still holds its lock of the job, the end of that lock will cause no halt either. */
int64_t halt_leave_out(struct request *request, const char *host);

#endif
