/* waiters: the acquires that wait for a lock through this node, whether they may, and what a reload of the tokens does to them.
 *
 * A waiter occupies a connection of this node wherever the leader is, so both the connection reserve and a token's
 * max_waiters are enforced here. An acquire that may not wait is still tried once: the lock may be free, or its key may have a
 * grant already. */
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
