/* advice: the command that `baton status` prints after "Next:". Each function sets `command` of the finding. */
#ifndef BATON_COMMAND_FLEET_ADVICE_H
#define BATON_COMMAND_FLEET_ADVICE_H

#include "command/fleet/finding.h"

/* "baton VERB ARGUMENT" and then `options`, which begin with a blank. The argument is quoted for a shell if it needs that. */
void advice_set(struct finding *finding, const char *verb, const char *argument, const char *options);
void advice_resume_without(struct finding *finding, const char *job, const char *host);

void advice_for_halt(struct finding *finding, const json_t *halt);
/* Also sets `retry`. The finding has the job's name. */
void advice_for_job(struct finding *finding, const json_t *job);

#endif
