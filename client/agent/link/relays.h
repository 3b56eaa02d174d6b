/* relays: the sockets of `baton run` processes, and their calls that are under way. For the link's thread.
 *
 * Calls are served over one connection. More connections are used only while a backlog lasts, since each costs a handshake.
 * Renewals go first, because a job starts only after one, and those that wait together share a request. While the agent has
 * more processes to start, renewals are gathered for a moment, and releases wait a little: on a busy host, the work that
 * follows a job's end would delay the starts of the others. */
#ifndef BATON_AGENT_LINK_RELAYS_H
#define BATON_AGENT_LINK_RELAYS_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/relay.h"

enum { RELAYS_CONNECTIONS_MAX = 16 };

struct relay_socket {
    struct relay_socket *next;
    int fd;
    uint64_t release_due_ms; /* see link_relay */
    /* private */
    struct relay_socket **link;    /* what points to it */
    struct relay_socket *follower; /* in its queue or call */
    json_t *request;               /* NULL: it has no call */
    uint64_t received_ms;
};

enum relay_kind { RELAY_RENEWAL, RELAY_OTHER, RELAY_RELEASE, RELAY_KINDS }; /* in the order of service */

struct relays {
    int events; /* epoll set of the sockets that have no call under way */
    struct relay_socket *sockets;
    struct relay_queue {
        struct relay_socket *first;
        struct relay_socket *last;
    } queues[RELAY_KINDS];
    struct relay_call {
        struct relayed relayed;       /* in use while it has a request */
        struct relay_socket *sockets; /* several: a batch. NULL: the link's own call, which keeps the connection open */
    } calls[RELAYS_CONNECTIONS_MAX];
    bool is_launching; /* set by the link: the agent has more processes to start */
    int busy;
    int width;         /* how many calls may be under way */
    uint64_t widen_ms; /* when a backlog makes it wider; 0: there is none */
};

bool relays_open(struct relays *relays); /* false: errno says why */

/* Takes over a list of malloc'd sockets. */
void relays_add(struct relays *relays, struct relay_socket *sockets);
void relays_free_sockets(struct relay_socket *sockets);

/* Ends all calls and closes all sockets. */
void relays_reset(struct relays *relays, struct baton *client);

/* Responds to the calls that have ended, and begins others. Returns how long that will do, unless a transfer ends or
 * `events` is readable. */
uint64_t relays_work(struct relays *relays, struct baton *client, uint64_t now_ms);

/* Sends GET /health, unless a call is under way. */
void relays_ping(struct relays *relays, struct baton *client);

#endif
