/* connection: a client's socket, its state and its deadline.
 *
 * A connection carries one exchange (a request and its response) at a time. libmicrohttpd (MHD) normally has the
 * socket, except while the connection is detached from it (detached.c). Timeouts belong to connections, because a
 * client that is slow to send its request line has no exchange yet. A connection is always in one state, called its
 * `place`. These are the usual ones:
 *
 *      accept ──> reading ──> busy ──> sending ──> resting ──> waiting
 *                    ^                                │           │
 *                    └────(the next request begins)───┴───────────┘
 *
 *      greeting    replaces `reading` on a new TLS connection, until the first request line
 *      reading     the request is arriving
 *      deferred    the request is complete, but postponed during a burst (deferred.c)
 *      busy        the owner (the service, see http.h) is handling the request
 *      held        like `busy`, and the owner expects to respond soon (inline_wait.c)
 *      patient     like `busy`, and the owner expects a long wait; it is detached after 20 ms if possible
 *      sending     MHD is writing the response
 *      returning   the response of a detached connection is ready to be written
 *      ending      waiting for the client to read: a stream has ended or its buffer is over half full, or the
 *                  response of a detached connection is only partly sent
 *      resting     a short time after a response, in which the server doesn't yet check for the next request; an active
 *                  client sends that request meanwhile, which saves the check's system call
 *      waiting     kept alive between requests
 *      idle        like `waiting`, but detached from MHD because many connections are waiting
 *
 * Every place but `busy` is a FIFO queue. All connections get the same time in a place, so each queue is sorted by
 * deadline. In `greeting`, `reading`, `ending` and `idle`, the server shuts the socket down at the deadline.
 *
 * MHD doesn't report a partial request line, so the server counts bytes: a new request has begun if the socket has
 * received more than the earlier requests contained. The server checks this at the end of `resting`, and
 * periodically in `waiting`. Without TLS, a chunked request makes the count useless. Such a connection always goes
 * from `resting` to `reading`, so it may be idle only for the request timeout. */
#ifndef BATON_HTTP_CONNECTION_H
#define BATON_HTTP_CONNECTION_H

#include <microhttpd.h>
#include <stdint.h>
#include <sys/queue.h>

#include "http/http.h"

struct certificate;
struct drain;

enum connection_place {
    CONNECTION_GREETING,
    CONNECTION_READING,
    CONNECTION_ENDING,
    CONNECTION_RESTING,
    CONNECTION_WAITING,
    CONNECTION_IDLE,
    CONNECTION_HELD,
    CONNECTION_PATIENT,
    CONNECTION_RETURNING,
    CONNECTION_DEFERRED,
    CONNECTION_SENDING, /* MHD is writing a response, and enforces its own timeout */
    CONNECTION_EVICTED, /* shut down to make room for a new client (reserve.c), and about to be closed */
    CONNECTION_BUSY,
};
#define CONNECTION_DEADLINES CONNECTION_SENDING /* the places before this value have deadlines */
#define CONNECTION_QUEUES    CONNECTION_BUSY    /* every place except `busy` has a queue */

enum connection_hands {
    CONNECTION_GIVEN, /* passed to MHD_add_connection, but MHD hasn't reported the connection as started yet */
    CONNECTION_WITH_MHD,
    CONNECTION_PARTING, /* just detached: this module has the socket, and MHD drops the connection in its next run */
    CONNECTION_AWAY,    /* this module has the socket, and MHD doesn't know the connection */
};

/* The state of a connection's TLS handshake (handshake_tls.c). */
enum connection_handshake {
    HANDSHAKE_NONE,      /* no TLS, or the handshake is complete or can't be watched */
    HANDSHAKE_ACTIVE,    /* MHD retries the handshake in each run; listed in the server's `handshakes` */
    HANDSHAKE_SUSPENDED, /* suspended in MHD until its socket is ready (hangup_uv.c) */
};

struct connection {
    TAILQ_ENTRY(connection) entry; /* in the queue of its place; unused when busy */
    TAILQ_ENTRY(connection) given_entry;
    TAILQ_ENTRY(connection) handshake_entry;
    enum connection_place place;
    enum connection_hands hands;
    enum connection_handshake handshake;
    uint64_t deadline_ms; /* when the time in the current place ends, on the event loop's clock */
    uint64_t taken;       /* the total size in bytes of the complete requests so far */
    bool is_uncounted;    /* a request's size was unknown, so `taken` is unreliable */
    bool may_be_shut;     /* the last response was a stream or failed, so MHD may have shut the socket down */
    struct http_server *server;
    struct certificate *certificate; /* a reference to the certificate of its TLS session; NULL without TLS */
    struct MHD_Connection *mhd;      /* NULL while MHD doesn't have the connection */
    struct exchange *exchange;       /* owned; NULL between requests */
    /* Discards the rest of a rejected request once MHD has closed the socket (drain_uv.c); normally NULL. */
    struct drain *drain;
    int fd; /* closed by MHD or by this module, according to `hands` */
};
TAILQ_HEAD(connection_queue, connection);

/* Creates the connection for an accepted socket. The caller passes it to MHD later, with connection_give. */
struct connection *connection_new(struct http_server *server, int fd);
void connection_move(struct connection *connection, enum connection_place place);
uint64_t connection_time_in_place_ms(const struct connection *connection);
void connection_free(struct connection *connection); /* doesn't close the socket, which the caller or MHD does */
/* Handles the deadlines that have passed. A `greeting`, `reading`, `ending` or `idle` connection is shut down. A
 * `resting` or `waiting` one is checked for the start of its next request, in this call or, after many connections were
 * detached, in a later one. MHD must run next. */
void connections_expire(struct http_server *server, uint64_t now_ms);

#endif
