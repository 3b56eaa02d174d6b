#include "base/loopback.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/limits.h"

bool host_is_loopback(const char *host)
{
    static const uint8_t mapped[12] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
    static const char suffix[] = ".localhost";
    uint8_t address[16];
    if (inet_pton(AF_INET, host, address) == 1) {
        return address[0] == 127;
    }
    if (inet_pton(AF_INET6, host, address) == 1) {
        struct in6_addr loopback = IN6ADDR_LOOPBACK_INIT;
        return memcmp(address, &loopback, sizeof address) == 0 ||
               (memcmp(address, mapped, sizeof mapped) == 0 && address[12] == 127);
    }
    size_t len = strlen(host);
    return strcasecmp(host, "localhost") == 0 ||
           (len > sizeof suffix - 1 && strcasecmp(host + len - (sizeof suffix - 1), suffix) == 0);
}

/* Returns the ":PORT" of HOST:PORT. */
static const char *port_suffix(const char *address)
{
    const char *colon = strrchr(address, ':');
    return colon != nullptr ? colon : "";
}

static bool address_is_loopback(const char *address)
{
    char host[LIMIT_NAME_BYTES + 1];
    const char *begin = address[0] == '[' ? address + 1 : address;
    (void)snprintf(host, sizeof host, "%.*s", (int)strcspn(begin, begin == address ? ":" : "]"), begin);
    return host_is_loopback(host);
}

bool loopback_explain(struct loopback_member a, struct loopback_member b, struct error_text *advice)
{
    if (a.raft == nullptr || b.raft == nullptr || address_is_loopback(a.raft) == address_is_loopback(b.raft)) {
        return false;
    }
    const struct loopback_member *local = address_is_loopback(a.raft) ? &a : &b;
    const struct loopback_member *other = local == &a ? &b : &a;
    (void)error_set(advice, ERROR_NETWORK,
                    "%s has the loopback address %s for Raft. If %s runs on another host or in another container, "
                    "restart %s with --moved %s=HOST%s%s, where HOST is an address that the other nodes can reach, and "
                    "remove any loopback address from its --raft",
                    local->name, local->raft, other->name, local->name, local->name, port_suffix(local->http),
                    port_suffix(local->raft));
    return true;
}
