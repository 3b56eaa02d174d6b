/* waiters: admission control for acquires that ask to wait for a lock. The wait queue itself is in the replica.
 *
 * A waiter occupies a connection on the node that received it, so that node enforces the connection reserve and the API
 * token's max_waiters. An acquire that may not wait is normally still tried once: the lock may be free, or its
 * idempotency key may already have a grant. */
#ifndef BATON_SERVICE_WAITERS_H
#define BATON_SERVICE_WAITERS_H

#include <stdbool.h>

#include "base/list.h"
#include "core/lock_table.h"

struct request;
struct service;
struct token;

enum wait_denial {
    WAIT_NOT_DENIED,
    WAIT_NO_CONNECTION, /* only the reserve is left */
    WAIT_OVER_QUOTA,    /* of its token */
    WAIT_TOKEN_REMOVED, /* while it waited */
    WAIT_TOKEN_EXPIRED,
    WAIT_TOKEN_NARROWED, /* while it waited: the token's new line doesn't allow the request */
};

struct wait {
    struct chain_link link; /* in the service's `waiters` or `single_tries` */
    struct token *token;    /* the newest line of the request's token, which counts it; NULL: none */
    enum wait_denial denial;
};

enum wait_admission { WAIT_ADMITTED, WAIT_TRY_ONCE, WAIT_REFUSED };
enum wait_admission waiter_admit(struct request *request); /* for an acquire with wait_ms */
void waiter_end(struct request *request);                  /* does nothing for other requests */

/* Its token no longer allows it, so it must not get a grant. */
bool waiter_is_revoked(const struct request *request);
/* It was tried once and would have had to wait. */
bool waiter_needed_to_wait(const struct request *request, const struct outcome *outcome);
/* Answers with the reason of its denial, and leaves the request alone. */
void waiter_send_denial(struct request *request);

/* The service has other tokens now: cancels the waiters that these don't allow. */
void waiters_check_tokens(struct service *service);

#endif
