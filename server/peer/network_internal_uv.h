/* network_internal_uv: the structs and functions that are shared by the three files that implement network.h on libuv.
 *
 *   network_uv.c         reads, writes and closes an open connection
 *   network_dial_uv.c    resolves a host name and connects to it
 *   network_listen_uv.c  listens and accepts connections */
#ifndef BATON_PEER_NETWORK_INTERNAL_UV_H
#define BATON_PEER_NETWORK_INTERNAL_UV_H

#include <netdb.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "peer/network.h"

#define NETWORK_READ_BYTES        (256u * 1024u)
#define NETWORK_DIAL_MS           2000u
#define NETWORK_USER_TIMEOUT_MS   3000u        /* TCP_USER_TIMEOUT: how long sent data may stay unacknowledged */
#define NETWORK_NOT_SENT_BYTES    (128 * 1024) /* TCP_NOTSENT_LOWAT: the limit of unsent bytes in the kernel */
#define NETWORK_BACKLOG           256
#define NETWORK_ACCEPTS           64u  /* the most accepts on one socket in a loop iteration */
#define NETWORK_ACCEPT_BACKOFF_MS 100u /* the pause after accept has run out of descriptors or memory */
#define NETWORK_LISTEN_SOCKETS    8u   /* the most addresses that a listener binds; more are ignored */
/* After a failed write: how long the reading side gets to deliver the received bytes and report the end itself. */
#define NETWORK_WRITE_FAILED_MS   100u

struct network_uv {
    uv_loop_t *loop;
    uv_timer_t anchor; /* never started; closed last, to call `closed` from the event loop */
    size_t open;       /* the number of connections and listeners that aren't freed yet */
    bool closing;
    void (*closed)(void *arg);
    void *closed_arg;
    uint8_t read_buffer[NETWORK_READ_BYTES]; /* for all connections; each read is consumed before the next */
};

/* A TCP connection, or a dial in progress. Once `done` is set, no handler is called. The connection is freed when it is
 * `done` and `held` is 0. */
struct connection {
    struct network_uv *network;
    const struct connection_handlers *handlers;
    void *arg;
    bool done;
    unsigned held; /* libuv's references: the TCP and timer handles until they are closed, and a running lookup */
    uv_tcp_t tcp;
    bool tcp_is_open; /* `tcp` is initialized, and uv_close hasn't been called on it */
    uv_timer_t timer; /* the timeouts of a dial; later the grace period after a failed write */
    size_t unsent;
    int write_error; /* 0, or libuv's error from a write; then nothing more is sent, and the connection soon ends */

    /* The remaining fields are used only while dialling. */
    uv_getaddrinfo_t lookup;
    uv_connect_t connect;
    struct addrinfo *addresses; /* the result of the lookup; owned */
    const struct addrinfo *next_address;
    struct addrinfo numeric; /* replaces the lookup's result if the host is an IP address */
    struct sockaddr_storage numeric_address;
    uint64_t deadline_ms;
    enum connection_end dial_end; /* the failure to report if no further attempt succeeds */
    bool dial_end_is_local;
    bool looking_up;
    uint16_t port;
};

struct connection *network_connection_new(struct network_uv *network);
void connection_tcp_opened(struct connection *connection); /* call after initializing `tcp`; counts it in `held` */
void connection_configure(int fd);
/* Starts to read. Returns 0 or libuv's error. */
int connection_start(struct connection *connection);
/* Calls connection_shut and then the `closed` handler, unless the connection is already `done`. Call this only from a
 * libuv callback, because network.h promises that no handler runs inside one of its functions. */
void connection_finish(struct connection *connection, enum connection_end end);
void connection_shut(struct connection *connection); /* sets `done` and closes the handles; calls no handler */
void connection_release(struct connection *connection);
enum connection_end connection_end_of(int uv_error);
void network_release(struct network_uv *network); /* call after freeing a connection or a listener */

struct connection *network_uv_dial(void *impl, const char *host, uint16_t port,
                                   const struct connection_handlers *handlers, void *arg);
void dial_cancel(struct connection *connection);

enum error network_uv_listen(void *impl, const char *host, uint16_t port,
                             void (*accepted)(void *arg, struct connection *connection, const char *remote), void *arg,
                             struct listener **listener, struct error_text *text);
uint16_t network_uv_listener_port(const struct listener *listener);
void network_uv_listener_close(struct listener *listener);

#endif
