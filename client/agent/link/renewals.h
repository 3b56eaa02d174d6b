/* renewals: the relayed renewals of several processes as one POST /renew. All are messages of lib/relay.h. */
#ifndef BATON_AGENT_LINK_RENEWALS_H
#define BATON_AGENT_LINK_RENEWALS_H

#include <jansson.h>
#include <stdbool.h>

bool renewals_can_join(const json_t *request);

json_t *renewals_open(void); /* NULL: no memory */
void renewals_add(json_t *batch, const json_t *request);

/* The response to `request`, which was added at `index`. NULL: `batch_response`, which may be NULL, doesn't renew its lock. */
json_t *renewals_response(const json_t *batch_response, size_t index, const json_t *request);

#endif
