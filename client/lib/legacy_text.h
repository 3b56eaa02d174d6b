/* legacy_text: facts that older nodes state only in a message for people. Where newer nodes have a field for the fact,
 * a function uses that field if it is present, and otherwise matches the wording of the older releases. No other file
 * of the client takes a fact from the service's messages. Not installed. */
#ifndef BATON_LIB_LEGACY_TEXT_H
#define BATON_LIB_LEGACY_TEXT_H

#include <jansson.h>
#include <stdbool.h>

/* Returns a copy of the body of an agent's heartbeat for a cluster before feature version 7, which doesn't know
 * `rejected_kind`. The kind "over_limit" becomes the prefix "over limit: " of `rejected`. */
json_t *legacy_heartbeat(const json_t *body);

/* Returns a new reference to the `details` of a response to GET /health. For a node up to 0.6.0, they are built from
 * `reasons` and `notes`, and lack the field `name`. The array is empty if `health` is NULL or is not such a
 * response. */
json_t *legacy_health_details(const json_t *health);

/* Whether an error response says that the request needs a newer cluster feature version. 0.5.0 and 0.6.0 lack the field
 * `feature_version`. */
bool legacy_awaits_upgrade(const json_t *problem);

/* Whether `detail` is the error with which 0.5.0 rejects a percentage in `parallel`, which it accepts only as a
 * count. */
bool legacy_lacks_percentages(const char *detail);

/* Whether `round` has a host that waits because an operator has paused the job. `round` is in the API's JSON. 0.6.0
 * lacks the field `paused`. */
bool legacy_round_is_paused(const json_t *round);

#endif
