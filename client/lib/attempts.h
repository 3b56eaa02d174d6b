/* attempts: sends the HTTP requests (attempts) of one call, until a response decides the call or its time is up.
 * Private to libbaton.
 *
 * A client can't tell a frozen node from a slow commit, so it hedges its requests. When an attempt has been silent for
 * `retry_plan.patience_ms` (at most a second), the next one starts on a new connection while the first stays open, and
 * the first decisive response wins. A request that must not be repeated never has two attempts open. */
#ifndef BATON_LIB_ATTEMPTS_H
#define BATON_LIB_ATTEMPTS_H

#include <jansson.h>

#include "lib/call.h"
#include "lib/retry.h"

/* Runs the attempts of `call`. Returns the JSON of the last response, which the caller decrefs, or NULL.
 * `plan->is_answered` says whether that response decided the call. */
json_t *attempts_run(struct retry_plan *plan, struct baton_call *call);

#endif
