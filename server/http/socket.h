/* socket: the socket calls that this module makes itself. They depend on neither libmicrohttpd nor the event loop. */
#ifndef BATON_HTTP_SOCKET_H
#define BATON_HTTP_SOCKET_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/check.h"
#include "base/error.h"
#include "base/slice.h"

/* A listening, non-blocking socket: on one address of `host`, or on all of them when it is empty (IPv4 and IPv6 at
 * once). Accepted sockets inherit its TCP_NODELAY. `*bound_port` is what port 0 became. ERROR_LOCKED: the port is in use; ERROR_NETWORK: anything else. */
enum error listen_open(const char *host, uint16_t port, int *fd, uint16_t *bound_port, struct error_text *text)
    MUST_CHECK;

/* The other side's address, of IPv4 as ::ffff:A.B.C.D; zeros when it isn't known. */
void socket_peer_address(int fd, uint8_t address[16]);
/* True when the other side has closed or reset, even behind bytes that nobody has read yet. */
bool socket_is_gone(int fd);
bool socket_is_readable(int fd); /* of a listening one: somebody waits to be accepted; of an epoll set: it has events */
/* All bytes that it has ever received; 0 when the kernel doesn't say. */
uint64_t socket_received_bytes(int fd);
/* Of these, the ones that were read. A few too many when more are just coming, or the other side has closed. */
uint64_t socket_read_bytes(int fd);
/* Milliseconds since data last arrived, by the kernel; 0 when it is unknown. */
uint64_t socket_idle_ms(int fd);
/* Since it last sent data, or since it was established, which is before it was accepted. */
uint64_t socket_ms_since_send(int fd);
size_t socket_accept_queue_length(int fd); /* of a listening one */
/* Of a listening one: who says nothing yet is accepted only after so long (TCP_DEFER_ACCEPT). */
void socket_defer_silent(int fd, int seconds);
/* How much the kernel keeps for a client that doesn't read; it takes some more for itself. */
void socket_bound_unsent(int fd, int bytes);
/* Sends what fits without waiting. Returns how much; −1 when nothing can be sent any more. */
ssize_t socket_send(int fd, struct slice bytes) MUST_CHECK;
/* Throws away what has arrived. */
void socket_discard(int fd);

#endif
