/* socket: opens the listening socket, and queries client sockets for what libmicrohttpd doesn't report, such as whether
 * the client has disconnected and how many bytes have arrived. */
#include <errno.h>
#include <limits.h>
#include <linux/tcp.h> /* struct tcp_info with its newer fields, which netinet/tcp.h lacks */
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/socket_port.h"
#include "http/socket.h"

/* Sets the options that accepted sockets inherit. Returns 0, or −1 with errno.
 *
 * A host that loses power closes no connection, so its waiter would stay queued and be granted the lock. Keep-alive
 * ends such a connection after a minute of silence. The times are libbaton's (client/lib/exchange.c). They are longer
 * than those between nodes, because a waiter should keep its place through a network fault of 40 s. */
static int listen_configure(int fd)
{
    static const struct {
        int level, name, value;
    } settings[] = {
        {IPPROTO_TCP, TCP_NODELAY, 1},   {SOL_SOCKET, SO_KEEPALIVE, 1},
        {IPPROTO_TCP, TCP_KEEPIDLE, 15}, /* seconds before the first probe */
        {IPPROTO_TCP, TCP_KEEPINTVL, 5}, /* seconds between probes */
        {IPPROTO_TCP, TCP_KEEPCNT, 9},
    };
    int rv = 0;
    for (size_t i = 0; rv == 0 && i < _Countof(settings); i++) {
        rv = setsockopt(fd, settings[i].level, settings[i].name, &settings[i].value, sizeof settings[i].value);
    }
    return rv;
}

/* Listens on one address; the IPv6 wildcard also accepts IPv4. Returns the descriptor, or −1 with errno. */
static int listen_on(const struct addrinfo *address)
{
    int fd = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
        return -1;
    }
    const int on = 1;
    const int off = 0;
    int rv = setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (rv == 0) {
        rv = listen_configure(fd);
    }
    if (rv == 0 && address->ai_family == AF_INET6) {
        rv = setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
    }
    if (rv == 0) {
        rv = bind(fd, address->ai_addr, address->ai_addrlen);
    }
    if (rv == 0) {
        rv = listen(fd, SOMAXCONN);
    }
    if (rv != 0) {
        int saved = errno;
        (void)close(fd);
        errno = saved;
        return -1;
    }
    return fd;
}

/* Listens on the first usable address of `family`, or returns −1. A failed attempt stores its errno in `*failure`. */
static int listen_on_family(const struct addrinfo *addresses, int family, int *failure)
{
    for (const struct addrinfo *at = addresses; at != nullptr; at = at->ai_next) {
        if (at->ai_family == family) {
            int fd = listen_on(at);
            if (fd >= 0) {
                return fd;
            }
            *failure = errno;
        }
    }
    return -1;
}

static enum error listen_failed(const char *host, uint16_t port, int failure, struct error_text *text)
{
    const char *shown = host[0] == 0 ? "all addresses" : host;
    if (failure == EADDRINUSE) {
        return error_set(text, ERROR_LOCKED,
                         "cannot listen for HTTP on %s, port %u: the port is in use. Is another batond running here? "
                         "Choose another port with --http HOST:PORT",
                         shown, port);
    }
    const char *hint = failure == EADDRNOTAVAIL ? ". The address doesn't belong to this machine"
                       : failure == EACCES      ? ". Ports below 1024 need a privilege"
                                                : "";
    return error_set(text, ERROR_NETWORK, "cannot listen for HTTP on %s, port %u: %s%s", shown, port,
                     strerror(failure == 0 ? EAFNOSUPPORT : failure), hint);
}

enum error listen_open(const char *host, uint16_t port, int *fd, uint16_t *bound_port, struct error_text *text)
{
    char service[8];
    (void)snprintf(service, sizeof service, "%u", port);
    const struct addrinfo hints = {
        .ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE | AI_NUMERICSERV};
    struct addrinfo *addresses = nullptr;
    bool everywhere = host[0] == 0;
    int rv = getaddrinfo(everywhere ? nullptr : host, service, &hints, &addresses);
    if (rv != 0) {
        return error_set(text, ERROR_NETWORK, "cannot listen for HTTP on %s, port %u: %s", host, port,
                         rv == EAI_SYSTEM ? strerror(errno) : gai_strerror(rv));
    }
    /* The IPv6 wildcard covers both families. For a name such as localhost, IPv4 is preferred: a client that uses
     * 127.0.0.1 must reach the server, and a client that uses the name tries both families. */
    int failure = 0;
    *fd = listen_on_family(addresses, everywhere ? AF_INET6 : AF_INET, &failure);
    if (*fd < 0 && failure != EADDRINUSE) {
        *fd = listen_on_family(addresses, everywhere ? AF_INET : AF_INET6, &failure);
    }
    freeaddrinfo(addresses);
    if (*fd < 0) {
        return listen_failed(host, port, failure, text);
    }
    *bound_port = socket_port(*fd);
    return ERROR_NONE;
}

void socket_peer_address(int fd, uint8_t address[16])
{
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
        struct sockaddr_storage room;
    } peer = {.room = {0}};
    socklen_t len = sizeof peer;
    memset(address, 0, 16);
    if (getpeername(fd, &peer.any, &len) != 0) {
        return;
    }
    if (peer.any.sa_family == AF_INET6) {
        memcpy(address, &peer.v6.sin6_addr, 16);
    } else if (peer.any.sa_family == AF_INET) {
        address[10] = address[11] = 0xff;
        memcpy(address + 12, &peer.v4.sin_addr, 4);
    }
}

bool socket_is_gone(int fd)
{
    /* Unlike a peek, POLLRDHUP detects an EOF that follows unread bytes, such as a pipelined request. */
    struct pollfd poll_fd = {.fd = fd, .events = POLLRDHUP};
    return poll(&poll_fd, 1, 0) == 1 && (poll_fd.revents & (POLLRDHUP | POLLHUP | POLLERR | POLLNVAL)) != 0;
}

bool socket_is_readable(int fd)
{
    struct pollfd poll_fd = {.fd = fd, .events = POLLIN};
    return poll(&poll_fd, 1, 0) == 1;
}

/* Returns the kernel's TCP_INFO for the socket, or zeros on failure. */
static struct tcp_info socket_info(int fd)
{
    struct tcp_info info = {0};
    socklen_t len = sizeof info;
    return getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) == 0 ? info : (struct tcp_info){0};
}

uint64_t socket_received_bytes(int fd)
{
    return socket_info(fd).tcpi_bytes_received;
}

uint64_t socket_idle_ms(int fd)
{
    return socket_info(fd).tcpi_last_data_recv;
}

uint64_t socket_ms_since_send(int fd)
{
    return socket_info(fd).tcpi_last_data_sent;
}

size_t socket_accept_queue_length(int fd)
{
    size_t length = socket_info(fd).tcpi_unacked; /* on a listening socket, the length of the accept queue */
    return length > 0 ? length : socket_is_readable(fd);
}

uint64_t socket_read_bytes(int fd)
{
    int unread = 0;
    if (ioctl(fd, FIONREAD, &unread) != 0) {
        return UINT64_MAX;
    }
    /* Bytes that arrive between the two calls count as read, so the result can be too high but not too low. */
    return socket_received_bytes(fd) - (uint64_t)unread;
}

void socket_defer_silent(int fd, int seconds)
{
    /* If this fails, silent clients are accepted at once, and each occupies a connection. */
    (void)setsockopt(fd, IPPROTO_TCP, TCP_DEFER_ACCEPT, &seconds, sizeof seconds);
}

void socket_bound_unsent(int fd, int bytes)
{
    /* If this fails, a slow client is only noticed later. */
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes);
}

ssize_t socket_send(int fd, struct slice bytes)
{
    ssize_t n = send(fd, bytes.base, bytes.len, MSG_DONTWAIT | MSG_NOSIGNAL);
    return n >= 0 ? n : errno == EAGAIN || errno == EINTR ? 0 : -1;
}

void socket_discard(int fd)
{
    (void)!recv(fd, nullptr, INT_MAX, MSG_DONTWAIT | MSG_TRUNC); /* on TCP, MSG_TRUNC discards without copying */
}
