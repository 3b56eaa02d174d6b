/* fleetlock: the FleetLock protocol, beside the contract of our own. */
#ifndef BATON_API_FLEETLOCK_H
#define BATON_API_FLEETLOCK_H

#include "api/api.h"

#define FLEETLOCK_LOCK_PATH   "/v1/pre-reboot"
#define FLEETLOCK_UNLOCK_PATH "/v1/steady-state"

bool fleetlock_is_path(struct slice path);

/* Whether the schedule is reboot.GROUP, with a name that the protocol allows for a group. */
bool fleetlock_is_group(struct slice schedule_id);

/* Fills a request whose route is set from the body, or refuses it. */
bool fleetlock_parse(const struct api_input *input, struct arena *arena, struct api_request *request,
                     struct api_answer *answer) MUST_CHECK;

#endif
