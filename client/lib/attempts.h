/* attempts: the requests of one call, until one is answered or the call's time is over. Private to libbaton.
 *
 * A client can't tell a frozen node from a slow commit. So when an attempt stays silent for its patience (a second at most),
 * the next one starts on a new connection while the first stays open, and the first decisive response wins: hedged requests.
 * A request that must not be repeated never has two attempts open. */
#ifndef BATON_LIB_ATTEMPTS_H
#define BATON_LIB_ATTEMPTS_H

#include <jansson.h>

#include "lib/call.h"
#include "lib/retry.h"

/* Returns the JSON of the last response, to be decref'd, or NULL. `plan` says whether it decided the call. */
json_t *attempts_run(struct retry_plan *plan, struct baton_call *call);

#endif
