/* members: keeps the replica's list of members, and their streams, in line with libraft's configuration. Until the
 * founders are known (bootstrap.h), the list has the members of SPEC instead, each with id 0.
 *
 * The configuration keeps the address that a member joined with. `--moved` overrides it, and the address in the
 * member's own hello (the first frame of a stream) overrides both. Changing an address therefore needs no quorum: the
 * member that has moved dials the others, and they dial back.
 *
 * SPEC is the list of members that the node was started with (`--cluster`). The founders are the cluster's initial
 * members. A "stream" is a connection between two members; there is one in each direction. */
#include "replica/cluster/members.h"

#include <stdlib.h>
#include <string.h>

#include "base/loopback.h"
#include "replica/cluster/outbox.h"
#include "replica/state/address.h"
#include "replica/state/health.h"
#include "replica/state/member.h"
#include "replica/state/state.h"

/* Members that can connect have done so by then, because they redial after at most 2 s (PEER_BACKOFF_MAX_MS). */
#define LOOPBACK_WARNING_AFTER_NS 3000000000ull

static const struct replica_member *members_find_moved(const struct replica *replica, const char *name)
{
    for (size_t i = 0; i < replica->options.n_moved; i++) {
        if (strcmp(replica->options.moved[i].name, name) == 0) {
            return &replica->options.moved[i];
        }
    }
    return nullptr;
}

const struct replica_member *members_find_own(const struct replica *replica)
{
    const struct replica_member *own = members_find_moved(replica, replica->options.name);
    for (const struct replica_member *spec = replica->options.members; own == nullptr; spec++) {
        own = strcmp(spec->name, replica->options.name) == 0 ? spec : nullptr;
    }
    return own;
}

static void member_locate(const struct replica *replica, struct member *member, const struct address *configured)
{
    struct address address = *configured;
    const struct replica_member *moved = members_find_moved(replica, configured->name);
    if (moved != nullptr) {
        struct buffer text;
        buffer_init(&text);
        address_render(moved->name, configured->incarnation, moved, &text);
        CHECK(address_parse((const char *)text.base, &address));
        buffer_close(&text);
    }
    if (member->has_announced) {
        CHECK(address_set_raft(&address, slice_of(member->address.raft)));
    }
    member->address = address;
}

void member_follow(struct member *member, struct slice raft_address)
{
    if (address_set_raft(&member->address, raft_address)) {
        member->has_announced = true;
        peer_set_address(member->peer, member->address.raft_host, member->address.raft_port);
    }
}

struct member *member_add(struct replica *replica, uint64_t id, const struct address *address)
{
    CHECK(replica->members.n < MEMBERS_ROOM);
    struct member *member = calloc(1, sizeof *member);
    CHECK(member != nullptr);
    member->id = id;
    member_locate(replica, member, address);
    member->outbox = outbox_new();
    member->connected_ns = loop_mono_ns(replica->options.loop);
    const struct storage_identity *identity = storage_identity(replica->options.storage);
    bool same_name = strcmp(address->name, replica->options.name) == 0;
    member->is_self = same_name && (id == 0 || id == identity->node_id);
    replica->members.list[replica->members.n++] = member;
    return member;
}

static void member_part(struct replica *replica, struct member *member)
{
    replica->hooks->member_removed(replica, member);
    if (member->peer != nullptr) {
        peer_remove(member->peer);
        member->peer = nullptr;
    }
}

static void member_free(struct replica *replica, struct member *member, bool crash)
{
    if (!crash) {
        member_part(replica, member);
    }
    outbox_free(member->outbox);
    member_health_forget(member);
    free(member);
}

/* True if the member should have streams. The peer module identifies streams by name. While a member is being replaced,
 * two members have the same name: the newer one gets the streams, and the older one, whose data is gone, gets none. A
 * member with this node's name gets none either, whether it is this node or the member that this node replaces. */
static bool member_has_stream(const struct replica *replica, const struct member *member)
{
    if (strcmp(member->address.name, replica->options.name) == 0) {
        return false;
    }
    for (size_t i = 0; i < replica->members.n; i++) {
        const struct member *other = replica->members.list[i];
        if (other->id > member->id && strcmp(other->address.name, member->address.name) == 0) {
            return false;
        }
    }
    return true;
}

void members_settle_streams(struct replica *replica)
{
    struct members *members = &replica->members;
    for (size_t i = 0; i < members->n; i++) {
        if (members->list[i]->peer != nullptr && !member_has_stream(replica, members->list[i])) {
            member_part(replica, members->list[i]);
        }
    }
    for (size_t i = 0; i < members->n; i++) {
        struct member *member = members->list[i];
        if (member->peer == nullptr && member_has_stream(replica, member)) {
            const struct address *address = &member->address;
            member->peer = peer_add(replica->peers, address->name, address->raft_host, address->raft_port,
                                    member->id == 0 ? nullptr : address->incarnation, member);
        }
    }
}

/* Makes an address with an unknown incarnation from an entry of SPEC or `--moved`. */
static void address_of_spec(const struct replica_member *spec, struct address *address)
{
    static const uint8_t unknown[16];
    struct buffer text;
    buffer_init(&text);
    address_render(spec->name, unknown, spec, &text);
    CHECK(address_parse((const char *)text.base, address)); /* the entry was checked at startup */
    buffer_close(&text);
}

void members_add_founding(struct replica *replica)
{
    for (size_t i = 0; i < replica->options.n_members; i++) {
        struct address address;
        address_of_spec(&replica->options.members[i], &address);
        (void)member_add(replica, 0, &address);
    }
    members_settle_streams(replica);
}

/* Returns the existing member that a server of the configuration stands for, or NULL if the server is new. The name
 * must match, and so must the id unless the member has none yet. The same id under another name is a different
 * member. */
static struct member *member_meant(struct replica *replica, uint64_t id, const char *name)
{
    for (size_t i = 0; i < replica->members.n; i++) {
        struct member *member = replica->members.list[i];
        if ((member->id == id || member->id == 0) && strcmp(member->address.name, name) == 0) {
            return member;
        }
    }
    return nullptr;
}

static void member_update(const struct replica *replica, struct member *member, uint64_t id,
                          const struct address *address)
{
    member->id = id;
    member_locate(replica, member, address);
    member->is_guest = false;
    if (member->peer != nullptr) {
        peer_set_incarnation(member->peer, address->incarnation);
        peer_set_address(member->peer, member->address.raft_host, member->address.raft_port);
    }
}

static bool configuration_has(const struct raft_configuration *configuration, const struct member *member)
{
    size_t len = strlen(member->address.name);
    for (unsigned i = 0; i < configuration->n; i++) {
        const struct raft_server *server = &configuration->servers[i];
        if (server->id == member->id && strncmp(server->address, member->address.name, len) == 0 &&
            server->address[len] == ' ') {
            return true;
        }
    }
    return false;
}

void members_drop(struct replica *replica, bool (*keeps)(const struct member *member, const void *arg), const void *arg)
{
    struct member *dropped[MEMBERS_ROOM];
    size_t n_dropped = 0;
    size_t kept = 0;
    for (size_t i = 0; i < replica->members.n; i++) {
        struct member *member = replica->members.list[i];
        if (keeps(member, arg)) {
            replica->members.list[kept++] = member;
        } else {
            dropped[n_dropped++] = member;
        }
    }
    /* Shorten the list first. Freeing a member ends its requests, and their callbacks may read the list. */
    replica->members.n = kept;
    for (size_t i = 0; i < n_dropped; i++) {
        member_free(replica, dropped[i], false);
    }
}

/* The filter for the first pass of members_sync. It also keeps the members of SPEC that have no id yet, because the
 * configuration is about to give them one. */
static bool is_kept_at_first(const struct member *member, const void *configuration)
{
    return member->is_self || member->id == 0 || member->is_guest || configuration_has(configuration, member);
}

static bool is_kept(const struct member *member, const void *configuration)
{
    return member->is_self || member->is_guest || configuration_has(configuration, member);
}

/* Updates the list of members to match `configuration`. This node stays in the list, and so do guests, which the local
 * configuration doesn't list yet (unknown_peers.c). */
void members_sync(struct replica *replica, const struct raft_configuration *configuration)
{
    members_drop(replica, is_kept_at_first, configuration);
    for (unsigned i = 0; i < configuration->n; i++) {
        const struct raft_server *server = &configuration->servers[i];
        struct address address;
        if (!address_parse(server->address, &address)) {
            replica_fatal(replica, REPLICA_EXIT_FAILURE, "the address of member %llu can't be parsed: %s", server->id,
                          server->address);
            return;
        }
        struct member *member = member_meant(replica, server->id, address.name);
        if (member != nullptr) {
            member_update(replica, member, server->id, &address);
        } else if (replica->members.n < MEMBERS_ROOM) {
            (void)member_add(replica, server->id, &address);
        }
    }
    members_drop(replica, is_kept, configuration);
    members_settle_streams(replica);
}

static struct loopback_member addresses_of(const struct address *address)
{
    return (struct loopback_member){.name = address->name, .http = address->http, .raft = address->raft};
}

/* This node's address comes from its options, because a joining node isn't in its own list of members yet. */
static void member_warn_of_loopback(const struct replica *replica, const struct member *member)
{
    struct address own;
    struct error_text advice;
    address_of_spec(members_find_own(replica), &own);
    if (loopback_explain(addresses_of(&own), addresses_of(&member->address), &advice)) {
        log_warning(replica->options.log, "not connected to a member", LOG_TEXT("peer", member->address.name),
                    LOG_TEXT("advice", advice.text));
    }
}

void members_tick(struct replica *replica)
{
    uint64_t now_ns = loop_mono_ns(replica->options.loop);
    for (size_t i = 0; i < replica->members.n; i++) {
        struct member *member = replica->members.list[i];
        if (member->peer == nullptr || member_reachable(member)) {
            member->connected_ns = now_ns;
            member->is_loopback_checked = false;
        } else if (!member->is_loopback_checked && now_ns - member->connected_ns >= LOOPBACK_WARNING_AFTER_NS) {
            member->is_loopback_checked = true;
            member_warn_of_loopback(replica, member);
        }
    }
}

void members_close(struct replica *replica)
{
    for (size_t i = 0; i < replica->members.n; i++) {
        member_free(replica, replica->members.list[i], true); /* peer_set_close frees the peers */
    }
    replica->members.n = 0;
    if (replica->peers != nullptr) {
        peer_set_close(replica->peers);
        replica->peers = nullptr;
    }
}
