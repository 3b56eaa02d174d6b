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
    struct sim_node *node; /* nothing arrives while the node is paused; connections are refused while it is down */
    void (*request)(void *arg, struct exchange *exchange);
    void *arg;
    struct exchange *exchanges; /* private */
};

/* Makes the listener reachable as http://NAME:PORT, where NAME is its node's name. */
void listener_add(struct listener *listener);

/* Call this when the node's process has died. Resets the listener's connections, without further callbacks for them. */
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
    uint64_t arrived_ns; /* when the packet reaches the receiver's kernel, if the route is open */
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
/* Whether the client has sent a reset that the node has yet to read. */
bool connection_was_reset(const struct connection *connection);
/* Closes one side, which receives nothing more and must not use the connection again. The other side gets a reset after
 * the packets in flight. */
void connection_close(struct connection *connection, enum side side);

/* In http.c. Handles a request that has arrived, and takes ownership of it. Sets `*node` before it calls the
 * listener. */
void exchange_open(struct listener *listener, struct connection *connection, struct packet *request,
                   struct endpoint *node);

#endif
