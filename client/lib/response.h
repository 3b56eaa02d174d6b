/* response: what the result of an exchange means for its call. Private to libbaton.
 *
 * An exchange is one HTTP request and its response. A call is one request to the service with all its retries, each of
 * which is an exchange. */
#ifndef BATON_LIB_RESPONSE_H
#define BATON_LIB_RESPONSE_H

#include <jansson.h>

#include "lib/exchange.h"

enum verdict {
    VERDICT_ANSWERED,  /* the response decides the call, with a success or a refusal */
    VERDICT_UNCHANGED, /* the request certainly changed nothing, so it may be sent again */
    VERDICT_DOUBTFUL,  /* the request may have taken effect, or may yet; retry only if it is safe to repeat */
};

/* Parses and frees the body of an exchange that has ended. Returns the JSON, which the caller decrefs, or NULL if there
 * is no valid JSON. */
json_t *response_take_json(struct exchange *exchange);

/* Judges an exchange that has ended; `answer` is its JSON, or NULL. Unless the verdict is VERDICT_ANSWERED,
 * `exchange->why` has the reason and `exchange->fault` its kind. */
enum verdict response_judge(struct exchange *exchange, const json_t *answer);

#endif
