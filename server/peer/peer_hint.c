/* peer_hint: remembers the IP address at which each member was last seen (a *hint*), in case its host name still
 * resolves to an earlier address. For example, a replaced pod has a new IP address, but DNS caches keep the old one for
 * a while.
 *
 * A hint is the source address of the member's authenticated connection to this node. This node also gets hints from
 * the nodes that it dials, which pass theirs on in their hellos. Dials alternate between the host name and the hint.
 * The handshake is the same for both, so a wrong hint, as behind NAT, only costs a failed dial. Hints are stored by
 * member name, because a member that replaces another gets a new `struct peer`.
 *
 * No hint is kept for a loopback address, or for a member whose host is configured as an IP address. */
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "peer/peer_internal.h"

static bool is_ip_address(const char *host)
{
    struct in6_addr address;
    return inet_pton(AF_INET, host, &address) == 1 || inet_pton(AF_INET6, host, &address) == 1;
}

/* Copies `host` into `text` as a C string. Returns false unless it is an IP address other than loopback. A connection
 * from a loopback address comes through a local proxy, or at least doesn't reveal the address on which the member
 * listens. */
static bool copy_host(struct slice host, char text[INET6_ADDRSTRLEN])
{
    if (host.len == 0 || host.len >= INET6_ADDRSTRLEN) {
        return false;
    }
    (void)snprintf(text, INET6_ADDRSTRLEN, "%.*s", SLICE_PRINT(host));
    return is_ip_address(text) && strncmp(text, "127.", 4) != 0 && strcmp(text, "::1") != 0;
}

static struct peer_hint *hint_find(struct peer_set *set, const char *name)
{
    for (size_t i = 0; i < LIMIT_MEMBERS; i++) {
        if (strcmp(set->hints[i].name, name) == 0) {
            return &set->hints[i];
        }
    }
    return nullptr;
}

/* Stores `host` as the peer's hint. Returns true if it replaces a different address. If the table is full, the entry
 * that was added first is overwritten. */
static bool hint_store(struct peer *peer, const char host[INET6_ADDRSTRLEN])
{
    struct peer_set *set = peer->set;
    struct peer_hint *hint = hint_find(set, peer->name);
    bool has_moved = hint != nullptr && strcmp(hint->host, host) != 0;
    if (hint == nullptr) {
        hint = &set->hints[set->hints_added++ % LIMIT_MEMBERS];
        (void)snprintf(hint->name, sizeof hint->name, "%s", peer->name);
    }
    (void)snprintf(hint->host, sizeof hint->host, "%s", host);
    return has_moved;
}

static void hint_learn(struct peer *peer, struct slice address)
{
    char host[INET6_ADDRSTRLEN];
    if (!is_ip_address(peer->host) && copy_host(address, host) && hint_store(peer, host)) {
        peer->dials_hint_next = true;
    }
}

void hints_learn(const struct stream *stream)
{
    if (!stream->dialled) {
        hint_learn(stream->peer, address_host(slice_of(stream->remote)));
        return;
    }
    for (size_t i = 0; i < stream->hello.n_hints; i++) {
        struct peer *peer = set_find(stream->set, stream->hello.hints[i].name);
        if (peer != nullptr &&
            peer->inbound == nullptr) { /* with an inbound stream, this node has the address first-hand */
            hint_learn(peer, stream->hello.hints[i].host);
        }
    }
}

size_t hints_collect(const struct stream *stream, struct frame_member_address hints[LIMIT_MEMBERS])
{
    size_t n = 0;
    for (struct peer *peer = stream->set->peers; peer != nullptr && n < LIMIT_MEMBERS; peer = peer->next) {
        const struct peer_hint *hint = hint_find(stream->set, peer->name);
        if (peer != stream->peer && peer->inbound != nullptr && hint != nullptr) {
            hints[n++] = (struct frame_member_address){.name = slice_of(hint->name), .host = slice_of(hint->host)};
        }
    }
    return n;
}

const char *hint_for_dial(struct peer *peer)
{
    const struct peer_hint *hint = peer->dials_hint_next ? hint_find(peer->set, peer->name) : nullptr;
    peer->dials_hint_next = hint == nullptr;
    return hint != nullptr ? hint->host : nullptr;
}
