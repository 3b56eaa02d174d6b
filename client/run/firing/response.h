/* response: what a firing does after a response other than a grant: whether it is settled, and when and how it asks again.
 * standby.h says for how long. Private to run/firing. */
#ifndef BATON_RUN_FIRING_RESPONSE_H
#define BATON_RUN_FIRING_RESPONSE_H

#include "run/firing/step.h"

/* For the event FIRING_REFUSED. */
void response_handle(struct step *step, const struct firing_response *response);

/* Whether the firing's next request has the decline `stage_failed`. */
bool response_reports_stage_failure(const struct firing *firing);

#endif
