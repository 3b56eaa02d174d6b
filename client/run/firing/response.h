/* response: decides what follows a response other than a grant: whether the firing is settled, and otherwise when and
 * how the host asks again. standby.h determines for how long it keeps asking. Private to run/firing.
 *
 * A firing is *settled* when a result has ended it. */
#ifndef BATON_RUN_FIRING_RESPONSE_H
#define BATON_RUN_FIRING_RESPONSE_H

#include "run/firing/step.h"

/* Handles the event FIRING_REFUSED. */
void response_handle(struct step *step, const struct firing_response *response);

#endif
