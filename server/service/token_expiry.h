/* token_expiry: rejects an API token after its `expires=` time, by this node's wall clock. It also logs, at a
 * limited rate, the clients that use an API token that has expired or will expire within 30 days. */
#ifndef BATON_SERVICE_TOKEN_EXPIRY_H
#define BATON_SERVICE_TOKEN_EXPIRY_H

#include "base/limits.h"
#include "service/request.h"

/* A hash table of the pairs of API token and client address that were logged within the last hour. */
struct token_expiry_log {
    struct logged_use {
        uint64_t hash;
        uint64_t until_ms; /* on the monotonic clock; the slot is free from then on */
    } uses[LIMIT_TOKEN_ADDRESSES];
};

/* Returns false if request->token has expired. The error response is then sent and the request freed. */
bool token_expiry_check(struct request *request) MUST_CHECK;

#endif
