/* link: sends the agent's acquire requests in the background.
 *
 * One thread sends the queued requests in batches, over a persistent connection. A waiter gets its own thread and
 * connection, so that it keeps its place there. A request that returns an unused grant also gets its own. The threads
 * know nothing of jobs and log nothing. Only the loop's thread may call these functions. */
#ifndef BATON_AGENT_LINK_H
#define BATON_AGENT_LINK_H

#include <pthread.h>

#include "lib/acquire_batch.h"

/* The link owns a request from `link_ask` or `link_return` until `link_take` returns it. */
struct link_request {
    struct acquire_item item;
    void *context;
    bool has_reply; /* false if a cancellation, its deadline or a reload ended the request without a reply */
    /* The remaining fields are private to link.c. */
    struct link *link;
    struct link_request *next;
    struct baton *waiter; /* the client of a request that has its own thread */
    uint64_t token;       /* the fencing token of the grant to return */
    pthread_t thread;
    int cancel; /* eventfd that cancels the request's own thread */
};

struct link *link_open(void);       /* call with signals blocked; on failure, returns NULL and sets errno */
void link_close(struct link *link); /* call once all requests are taken; NULL is allowed */

/* Switches the link to `client`, and takes ownership of it. Queued requests finish without a reply. If `client` is
 * NULL, every later request gets `failure` as its result. */
void link_configure(struct link *link, struct baton *client, const struct baton_result *failure);

/* Submits a request. A waiter (`item.wait_ms` > 0) is sent at once, and any other request is queued until `link_flush`.
 * A waiter is turned into a request that does not wait if descriptors or threads are scarce, or while
 * `link_suspend_waiting` is in effect. */
void link_ask(struct link *link, struct link_request *request);

/* Releases a grant that `request` has received but that will not be used. `token` is the grant's fencing token. The
 * release is sent through `client`, which the link takes over. Nothing is sent if `client` is NULL, or if no thread can
 * be started. Otherwise the link tries at least once, and during an outage it retries until `item.repeat_until_ns` or
 * `link_cancel`. */
void link_return(struct link *link, struct link_request *request, struct baton *client, uint64_t token);

/* While `is_suspended` is set, a new request never becomes a waiter, but is batched like the others. The `room` of
 * `link_flush` then limits these requests too. */
void link_suspend_waiting(struct link *link, bool is_suspended);

/* Lets the batch thread send the queued requests, in FIFO order. It sends at most `room` of them until the next call. A
 * request that has finished, but that `link_take` had not returned before this call, uses up room too. */
void link_flush(struct link *link, size_t room);

/* Asks the link to finish the request early. A request that was already sent may still bring a grant. */
void link_cancel(struct link *link, struct link_request *request);

/* Call when the agent will send no more acquires. The batch in flight, and each waiter that is cancelled from then on,
 * gets one more second to learn whether it was granted. */
void link_stop(struct link *link);

int link_fd(const struct link *link);              /* readable when a request has finished */
struct link_request *link_take(struct link *link); /* returns a finished request or NULL; never blocks */

#endif
