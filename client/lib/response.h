/* response: what the result of an exchange means for its call. Private to libbaton. */
#ifndef BATON_LIB_RESPONSE_H
#define BATON_LIB_RESPONSE_H

#include <jansson.h>

#include "lib/exchange.h"

enum verdict {
    VERDICT_ANSWERED,  /* the call is decided */
    VERDICT_UNCHANGED, /* it surely changed nothing: may be sent again */
    VERDICT_DOUBTFUL,  /* it may have taken effect, or may still: only for what may be sent twice */
};

/* Parses and frees the body of an exchange that has ended. To be decref'd; NULL: there is no JSON. */
json_t *response_take_json(struct exchange *exchange);

/* Unless it is VERDICT_ANSWERED, `exchange->why` has the reason and `exchange->fault` its kind. */
enum verdict response_judge(struct exchange *exchange, const json_t *answer);

#endif
