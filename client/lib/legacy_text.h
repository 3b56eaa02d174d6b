/* legacy_text: facts that older nodes state only in a sentence. Each function takes the field if the response has it, and otherwise
 * reads the wording of the releases that lack it. No other file of the client takes a fact from a sentence of the service.
 * Not installed. */
#ifndef BATON_LIB_LEGACY_TEXT_H
#define BATON_LIB_LEGACY_TEXT_H

#include <jansson.h>
#include <stdbool.h>

/* A copy of a heartbeat's body without `rejected_kind`. Before feature version 7, a prefix of `rejected` says that it is about a limit. */
json_t *legacy_heartbeat(const json_t *body);

/* A new reference to the `details` of a response to GET /health. For a node up to 0.6.0 they are built from `reasons` and `notes`,
 * and lack the field `name`. The array is empty if `health` is NULL or no such response. */
json_t *legacy_health_details(const json_t *health);

/* Whether a problem says that the request needs a newer cluster feature version. 0.5.0 and 0.6.0 lack `feature_version`. */
bool legacy_awaits_upgrade(const json_t *problem);

/* Whether `detail` is the complaint of 0.5.0 about `parallel`, which it knows only as a count. */
bool legacy_lacks_percentages(const char *detail);

/* Whether a host that the round names waits because of a pause. 0.6.0 lacks `paused`. */
bool legacy_round_is_paused(const json_t *round);

#endif
