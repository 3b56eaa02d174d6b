/* halt: `baton resume --halt` and `--without`. The job is the command's argument. Both return how many halts they have ended. */
#ifndef BATON_CLI_FLEET_HALT_H
#define BATON_CLI_FLEET_HALT_H

#include "cli/api/request.h"

/* Also names the locks that will halt the job again if their hosts are dead. */
int64_t halt_end_all(struct request *request);

/* Drains the host, ends its halt, and waives the one that its live lock would cause. */
int64_t halt_leave_out(struct request *request, const char *host);

#endif
