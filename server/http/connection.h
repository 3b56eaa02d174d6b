/* connection: a client's socket, its place and its deadline.
 *
 * A connection is a client's socket, which MHD has but while a request waits long, or while one of a crowd is silent (detached.c);
 * it carries one exchange at a time. Time limits hang on connections, because a client that is slow before its request line is complete
 * has no exchange yet. A connection is in exactly one place:
 *
 *      accept ──> reading ──(whole request)──> busy ──(answer sent)──> waiting ──(request line or first bytes)──┐
 *                    ^                         │ ^ └─(more bytes were here already)─┐                           │
 *                    │                         │ └──(answered soon, or left MHD)──┐ │                           │
 *                    │                         ├─(owner expects a wait)─> patient ┘ │                           │
 *                    │                         ├─(answered, away from MHD)─> returning ─(sent)─> as from busy   │
 *                    │                         └─(stream ended, or full)─> ending ─(sent)─> as from busy        │
 *                    └──────────────────────────────────────────────────────────────┴───────────────────────────┘
 *
 * Like `patient` there is `held`, where the owner expects to answer soon (inline_wait.c). Whether more bytes were here is asked after a
 * moment of `resting` behind the answer: a client that keeps asking has its next request here before, and saves a system call.
 * When many are `waiting` already it is `idle` in place of that, away from MHD, until its first bytes.
 *
 * In a burst, a whole request can be `deferred` to a later turn before it is `busy` (deferred.c).
 *
 * With TLS there is `greeting` in front of `reading`, until the first request line: a handshake costs more than most requests,
 * and all of a turn's are computed in it, so that few are begun in one (accept_uv.c), and few are continued (hangup_uv.c).
 *
 * All but `busy` are queues in the order of their deadlines, since every connection that enters one gets the same time
 * from now on. Who is late in `reading` with its request, or in `ending` with taking the rest of a stream, the next bytes
 * of one that goes on, or an answer that MHD doesn't send, has its socket shut down, and whoever has it closes it. MHD tells
 * nobody about the first bytes of a request line, so bytes are counted: when the socket has received more than the requests
 * so far took, a next one has begun, be it with bytes that came in one piece with the last one. A connection in `waiting` is
 * looked at a few times during each request timeout. After a request whose length isn't known (a chunked one), nothing can be
 * told from bytes any more, and the connection goes from `resting` to `reading` always: what is idle then lives no longer than
 * what is slow. */
#ifndef BATON_HTTP_CONNECTION_H
#define BATON_HTTP_CONNECTION_H

#include <microhttpd.h>
#include <stdbool.h>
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
    CONNECTION_SENDING, /* MHD writes a response, under its own time-out */
    CONNECTION_EVICTED, /* shut down to make room (reserve.c), and about to be closed */
    CONNECTION_BUSY,
};
#define CONNECTION_DEADLINES CONNECTION_SENDING /* the places before it have deadlines */
#define CONNECTION_QUEUES    CONNECTION_BUSY    /* all but that */

enum connection_hands {
    CONNECTION_GIVEN, /* MHD owns the socket, and hasn't announced the connection yet */
    CONNECTION_WITH_MHD,
    CONNECTION_PARTING, /* the socket is ours, and MHD hasn't noticed yet; it does in its next run */
    CONNECTION_AWAY,    /* MHD knows nothing of it */
};

/* See handshake_tls.c. */
enum connection_handshake {
    HANDSHAKE_NONE,      /* there is no TLS, or it is complete, or can't be watched */
    HANDSHAKE_ACTIVE,    /* in the server's `handshakes` */
    HANDSHAKE_SUSPENDED, /* and watched */
};

struct connection {
    TAILQ_ENTRY(connection) entry; /* in the queue of its place; unused when busy */
    TAILQ_ENTRY(connection) given_entry;
    TAILQ_ENTRY(connection) handshake_entry;
    enum connection_place place;
    enum connection_hands hands;
    enum connection_handshake handshake;
    uint64_t deadline_ms; /* of its place, in the loop's time */
    uint64_t taken;       /* bytes of all whole requests so far … */
    bool is_uncounted;    /* … but for one whose length isn't known */
    bool may_be_shut;     /* its last answer was a stream, or failed: MHD may have shut it down, and say so later */
    struct http_server *server;
    struct certificate *certificate; /* a reference to the one that its TLS session uses */
    struct MHD_Connection *mhd;      /* while MHD has it */
    struct exchange *exchange;       /* owned; NULL between requests */
    struct drain *drain;             /* takes over when MHD closes; NULL but after a refused upload */
    int fd;                          /* closed by who has it in hands */
};
TAILQ_HEAD(connection_queue, connection);

struct connection *connection_new(struct http_server *server, int fd); /* not given to MHD yet */
void connection_move(struct connection *connection, enum connection_place place);
uint64_t connection_time_in_place_ms(const struct connection *connection);
void connection_free(struct connection *connection); /* its socket is closed, or about to be */
/* Acts on every deadline that has passed. MHD must run next. */
void connections_expire(struct http_server *server, uint64_t now_ms);

#endif
