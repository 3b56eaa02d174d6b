#include "ports.h"

#include <errno.h>
#include <netinet/in.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/check.h"

enum { FIRST_PORT = 10000, FIRST_EPHEMERAL_PORT = 32768 };

/* The same lock as in tests/e2e/harness.py: an abstract socket. Returns -1 if the port is already locked. */
static int port_lock(uint16_t port)
{
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    int len = snprintf(name.sun_path + 1, sizeof name.sun_path - 1, "baton-e2e-port-%u", (unsigned)port);
    size_t size = offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)len;
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    CHECK(fd >= 0);
    if (bind(fd, (struct sockaddr *)&name, (socklen_t)size) != 0) {
        (void)close(fd);
        return -1;
    }
    return fd;
}

static bool address_is_free(const struct sockaddr *address, socklen_t size)
{
    int fd = socket(address->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return errno == EAFNOSUPPORT;
    }
    bool is_free = bind(fd, address, size) == 0;
    (void)close(fd);
    return is_free;
}

static bool port_is_free(uint16_t port)
{
    const struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = htons(port)};
    const struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
    return address_is_free((const struct sockaddr *)&v4, sizeof v4) &&
           address_is_free((const struct sockaddr *)&v6, sizeof v6);
}

uint16_t port_reserve(void)
{
    for (uint16_t port = FIRST_PORT;; port++) {
        CHECK(port < FIRST_EPHEMERAL_PORT);
        /* Locks before probing, because a probe could make the bind of the port's owner fail. */
        int lock = port_lock(port);
        if (lock < 0) {
            continue;
        }
        if (port_is_free(port)) {
            return port;
        }
        (void)close(lock);
    }
}
