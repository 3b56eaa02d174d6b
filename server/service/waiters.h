/* waiters: admission control for acquires that ask to wait for a lock. The wait queue itself is in the replica.
 *
 * A waiter occupies a connection on the node that received it, so that node enforces the reserve of connections for
 * short requests, and the API token's max_waiters. An acquire that may not wait is normally still tried once: the
 * lock may be free, or its idempotency key may already have a grant. */
#ifndef BATON_SERVICE_WAITERS_H
#define BATON_SERVICE_WAITERS_H

#include "base/list.h"
#include "core/lock_table.h"

struct request;
struct service;
struct token;

enum wait_denial {
    WAIT_NOT_DENIED,
    WAIT_NO_CONNECTION, /* only the connections reserved for short requests are left */
    WAIT_OVER_QUOTA,    /* the API token has reached max_waiters */
    WAIT_TOKEN_REMOVED, /* this and the next two arise during the wait */
    WAIT_TOKEN_EXPIRED,
    WAIT_TOKEN_NARROWED, /* the API token's new permissions don't allow the request */
};

struct wait {
    struct chain_link link; /* in the service's `waiters` or `single_tries` */
    /* The API token whose `n_waiters` counts this waiter. After a reload, this is the token's newest version. May be
     * NULL. */
    struct token *token;
    enum wait_denial denial;
};

enum wait_admission { WAIT_ADMITTED, WAIT_TRY_ONCE, WAIT_REFUSED };
enum wait_admission waiter_admit(struct request *request); /* for an acquire with wait_ms */
void waiter_end(struct request *request);                  /* stops counting the request; safe for any request */

/* Whether the waiter was cancelled because its API token no longer allows the request. */
bool waiter_is_revoked(const struct request *request);
/* Whether the acquire was not admitted to wait, and its single try got a refusal that waiting could have overcome. */
bool waiter_needed_to_wait(const struct request *request, const struct outcome *outcome);
/* Sends the error response for request->wait.denial, but doesn't free the request. */
void waiter_send_denial(struct request *request);

/* Call this when the API tokens have changed. Cancels each waiter whose API token no longer allows its request. */
void waiters_check_tokens(struct service *service);

#endif
