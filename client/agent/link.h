/* link: sends the agent's acquires in the background.
 *
 * One thread sends the queued ones together, over a connection that it keeps. An acquire that waits has a thread and a connection
 * of its own, so it keeps its place in the service's queue. So has the return of a grant. The threads know nothing of jobs and log
 * nothing. All functions here are for the loop's thread. */
#ifndef BATON_AGENT_LINK_H
#define BATON_AGENT_LINK_H

#include <pthread.h>
#include <stdbool.h>

#include "lib/acquire_batch.h"

/* Belongs to the link from link_ask until link_take returns it. */
struct link_request {
    struct acquire_item item;
    void *context;
    bool has_reply; /* false: it was cancelled, its time ran out, or the configuration changed */
    /* private */
    struct link *link;
    struct link_request *next;
    struct baton *waiter; /* the client of a request that has its own thread */
    uint64_t token;       /* of the grant that it returns */
    pthread_t thread;
    int cancel; /* eventfd */
};

struct link *link_open(void);       /* with signals blocked. NULL: errno says why */
void link_close(struct link *link); /* once all requests are taken; NULL is allowed */

/* Takes over `client`. If that is NULL, every request gets `failure`. */
void link_configure(struct link *link, struct baton *client, const struct baton_result *failure);

/* Queues it. Nothing is sent before link_flush, unless it waits. While descriptors are scarce, it does not wait. */
void link_ask(struct link *link, struct link_request *request);

/* Gives back the grant that the request has brought, through `client`, which it takes over and which may be NULL. It tries until
 * `item.repeat_until_ns`, or until link_cancel, but at least once. */
void link_return(struct link *link, struct link_request *request, struct baton *client, uint64_t token);

/* While suspended, new requests do not wait in the service, so that link_flush limits their grants too. */
void link_suspend_waiting(struct link *link, bool is_suspended);

/* Sends what is queued, FIFO. Until the next call, at most `room` more requests are sent or taken. */
void link_flush(struct link *link, size_t room);

/* Has it returned soon. It may still bring a grant. */
void link_cancel(struct link *link, struct link_request *request);

/* The agent will not ask again. The batch that is under way, and each waiter that is cancelled from now on, has one more second to
 * learn of a grant. */
void link_stop(struct link *link);

int link_fd(const struct link *link);              /* readable when there is a request to take */
struct link_request *link_take(struct link *link); /* NULL: none; never blocks */

#endif
