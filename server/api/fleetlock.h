/* fleetlock: the FleetLock protocol for coordinating reboots, which batond can serve in addition to its own API. */
#ifndef BATON_API_FLEETLOCK_H
#define BATON_API_FLEETLOCK_H

#include "api/api.h"

#define FLEETLOCK_LOCK_PATH   "/v1/pre-reboot"
#define FLEETLOCK_UNLOCK_PATH "/v1/steady-state"

bool fleetlock_is_path(struct slice path);

/* Whether the schedule id has the form reboot.GROUP, where GROUP is a valid group name in the FleetLock protocol. */
bool fleetlock_is_group(struct slice schedule_id);

/* FleetLock requests ignore timetables, so an admin's timetable for a FleetLock group would only look like a
 * maintenance window. If the parsed request sets one, renders the error response and returns false. A host may still
 * declare its own job of such a name. */
bool fleetlock_check_timetable(const struct api_input *input, const struct api_request *request,
                               struct api_answer *answer) MUST_CHECK;

/* Parses a FleetLock request into an acquire or release command. `request->route` must already be set. On failure,
 * renders the error response and returns false. */
bool fleetlock_parse(const struct api_input *input, struct arena *arena, struct api_request *request,
                     struct api_answer *answer) MUST_CHECK;

#endif
