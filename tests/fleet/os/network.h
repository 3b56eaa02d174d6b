/* network: HTTP between simulated machines and nodes, one connection for each request.
 *
 * Packets keep their order. While the route is blocked they are retransmitted, and after a minute of that both ends are reset. */
#ifndef BATON_FLEET_OS_NETWORK_H
#define BATON_FLEET_OS_NETWORK_H

#include "http/http.h"
#include "os/os.h"

enum { LISTENERS_MAX = 3 };

/* A node's HTTP port. It stands in for http/http.h's server. */
struct listener {
    struct sim_node *node; /* nothing arrives while it is paused, and connections are refused while it does not run */
    void (*request)(void *arg, struct exchange *exchange);
    void *arg;
    struct exchange *exchanges; /* private */
};

/* Makes it reachable as http://NAME:PORT, by its node's name. */
void listener_add(struct listener *listener);

/* Its process has died: resets its connections, and calls it back no more. */
void listener_reset(struct listener *listener);

struct os_response {
    bool has_ended;
    unsigned status; /* 0: the connection failed */
    struct buffer body;
    struct connection *connection; /* private */
};

/* Sends a request, in the form of PACKET_REQUEST, from outside any process. `*response` must live until it has ended. */
void machine_send_request(struct machine *machine, const char *url, struct slice request, struct os_response *response);

/* ---- private to os/ ---- */

enum packet_kind {
    PACKET_CONNECT,   /* to the node */
    PACKET_REQUEST,   /* to the node: lines of method, target and headers, an empty line, and the body */
    PACKET_CONNECTED, /* to the client, as are the next four */
    PACKET_REFUSED,
    PACKET_HEAD, /* `status`, and lines of headers */
    PACKET_BODY,
    PACKET_END,
    PACKET_RESET, /* either way */
};

struct packet {
    struct packet *next;
    enum packet_kind kind;
    unsigned status;
    uint64_t arrived_ns; /* in the receiver's kernel, if the route is open */
    size_t len;
    char bytes[]; /* NUL-terminated */
};

struct connection;

enum side { SIDE_CLIENT, SIDE_NODE };

/* One end of a connection. `receive` owns the packet. */
struct endpoint {
    void (*receive)(void *context, struct packet *packet);
    void *context;
};

struct listener *listener_find(const char *url); /* NULL: no node has that name */
struct connection *connection_open(struct machine *machine, struct listener *listener, struct endpoint client);
void connection_send(struct connection *connection, enum side from, enum packet_kind kind, unsigned status,
                     struct slice bytes);
bool connection_was_reset(const struct connection *connection); /* by the client, which the node has yet to read */
/* That side gets nothing more, and must not use the connection again. The other one is reset after what is under way. */
void connection_close(struct connection *connection, enum side side);

/* http.c: a request has arrived. Owns it. Sets `*node` before it calls the listener. */
void exchange_open(struct listener *listener, struct connection *connection, struct packet *request,
                   struct endpoint *node);

#endif
