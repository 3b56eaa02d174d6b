/* link: the agent's kept connections for locks.
 *
 * One background thread sends the queued acquires in one request, and relays the calls of `baton run` processes
 * (lib/relay.h). An acquire that waits has a thread and a connection of its own, so it keeps its place in the service's queue.
 * The threads know nothing of jobs and log nothing. All functions here are for the loop's thread. */
#ifndef BATON_AGENT_LINK_LINK_H
#define BATON_AGENT_LINK_LINK_H

#include <pthread.h>
#include <stdbool.h>

#include "lib/acquire_batch.h"

enum link_end {
    LINK_SENT,        /* item.reply has the result */
    LINK_UNSENT,      /* withdrawn, or the configuration changed first */
    LINK_UNSUPPORTED, /* the service has no batch route, or this process lacks the means */
};

/* Belongs to the link from link_ask until link_take returns it. Zero but for `item` and `context`. */
struct link_request {
    struct acquire_item item;
    void *context;
    enum link_end end;
    uint64_t ended_ns; /* CLOCK_BOOTTIME */
    /* private */
    struct link *link;
    struct link_request *next;
    struct baton *waiter; /* the client of a request that waits */
    pthread_t thread;
    int cancel; /* eventfd */
};

struct link *link_open(void);       /* with signals blocked. NULL: errno says why */
void link_close(struct link *link); /* once all requests are taken; NULL is allowed */

/* Takes over `client`, which may be NULL. Relays end: their processes may belong to another cluster. */
void link_configure(struct link *link, struct baton *client);

/* Queues it. Nothing is sent before link_flush, unless it waits. */
void link_ask(struct link *link, struct link_request *request);
void link_flush(struct link *link);

/* Has it returned soon. It may still bring a grant. */
void link_cancel(struct link *link, struct link_request *request);

/* The batch that is under way has one more second. */
void link_hurry(struct link *link);

int link_fd(const struct link *link);              /* readable when there is a request to take */
struct link_request *link_take(struct link *link); /* NULL: none; never blocks */

/* Relays the calls that arrive on `socket`, which it takes over. Closes it if descriptors are scarce. A release is held back
 * only well before `release_due_ms` (CLOCK_BOOTTIME). */
void link_relay(struct link *link, int socket, uint64_t release_due_ms);

#endif
