/* legacy_text: facts that older nodes state only in a sentence. Each function takes the field if the response has it, and otherwise
 * reads the wording of the releases that lack it. No other file of the client takes a fact from a sentence of the service.
 * Not installed. */
#ifndef BATON_LIB_LEGACY_TEXT_H
#define BATON_LIB_LEGACY_TEXT_H

#include <jansson.h>

/* A new reference to the `details` of a response to GET /health. For a node up to 0.6.0 they are built from `reasons` and `notes`,
 * and lack the member `name`. The array is empty if `health` is NULL or no such response. */
json_t *legacy_health_details(const json_t *health);

#endif
