/* socket_port: the local port of a bound IPv4 or IPv6 socket. */
#ifndef BATON_BASE_SOCKET_PORT_H
#define BATON_BASE_SOCKET_PORT_H

#include <netinet/in.h>
#include <stdint.h>
#include <sys/socket.h>

#include "base/check.h"

static inline uint16_t socket_port(int fd)
{
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } address = {.v6 = {0}};
    socklen_t len = sizeof address;
    CHECK(getsockname(fd, &address.any, &len) == 0);
    return ntohs(address.any.sa_family == AF_INET6 ? address.v6.sin6_port : address.v4.sin_port);
}

#endif
