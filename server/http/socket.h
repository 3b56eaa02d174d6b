/* socket: the socket calls that this module makes itself. They depend on neither libmicrohttpd nor the event loop. */
#ifndef BATON_HTTP_SOCKET_H
#define BATON_HTTP_SOCKET_H

#include <stdint.h>
#include <sys/types.h>

#include "base/check.h"
#include "base/error.h"
#include "base/slice.h"

/* Opens a non-blocking listening socket on one address of `host`, or on all IPv4 and IPv6 addresses if `host` is empty.
 * Accepted sockets inherit TCP_NODELAY and keep-alive. `*bound_port` is the actual port, which matters for port 0.
 * Returns ERROR_LOCKED if the port is in use, and ERROR_NETWORK for other failures. */
enum error listen_open(const char *host, uint16_t port, int *fd, uint16_t *bound_port, struct error_text *text)
    MUST_CHECK;

/* Gets the client's address, with IPv4 as ::ffff:A.B.C.D; zeros if it is unknown. */
void socket_peer_address(int fd, uint8_t address[16]);
/* Whether the client has closed or reset the connection, even if unread bytes remain. */
bool socket_is_gone(int fd);
bool socket_is_readable(int fd); /* also works for a listening socket and for an epoll set */
/* The total number of bytes that the socket has received; 0 if unknown. */
uint64_t socket_received_bytes(int fd);
/* The number of received bytes that this process has read from the socket. The result can be too high while data is
 * arriving, or after the client has closed. */
uint64_t socket_read_bytes(int fd);
/* Milliseconds since the socket last received data, according to the kernel; 0 if unknown. */
uint64_t socket_idle_ms(int fd);
/* Milliseconds since the socket last sent data. If it has sent none, the time counts from when the kernel established
 * the connection, so it includes the wait in the accept queue. */
uint64_t socket_ms_since_send(int fd);
size_t socket_accept_queue_length(int fd); /* `fd` is a listening socket */
/* Makes a listening socket hold back a client that has sent nothing, for about `seconds` (TCP_DEFER_ACCEPT). */
void socket_defer_silent(int fd, int seconds);
/* Limits the socket's send buffer to `bytes`, so that the kernel buffers little for a client that doesn't read. The
 * kernel adds room for its own overhead. */
void socket_bound_unsent(int fd, int bytes);
/* Sends what fits without blocking. Returns the number of bytes, or −1 if the connection has failed. */
ssize_t socket_send(int fd, struct slice bytes) MUST_CHECK;
/* Discards the unread input. */
void socket_discard(int fd);

#endif
