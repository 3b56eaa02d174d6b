/* unknown_peers: handles connections from nodes that the local configuration doesn't list yet, or has dropped.
 *
 * This node may have been down while members were added, and one of those may be the leader. A new node even begins
 * with an empty log. So a node that proves that it belongs to this cluster is normally accepted as a "guest", until
 * the local log reaches the entry that added it. unknown_peers_judge and unknown_peers_welcome have the exceptions.
 *
 * A node that was removed is told so, and then stops for good. That must never happen to a member that this node
 * merely hasn't heard of yet. Member ids come from a counter in the lock table, and are never reused. So a removal
 * is certain if the counter has passed the id, and the id is neither in the configuration nor being added. This
 * holds because the configuration comes from the log, which is never behind the table. An uncommitted configuration
 * proves nothing. */
#include "replica/cluster/unknown_peers.h"

#include <stdio.h>
#include <string.h>

#include "replica/cluster/members.h"
#include "replica/libraft/workarounds.h"
#include "replica/state/address.h"
#include "replica/state/member.h"
#include "replica/state/state.h"

static bool was_removed(const struct replica *replica, uint64_t id)
{
    const struct raft *raft = &replica->raft;
    struct lock_table_counts counts;
    lock_table_count(replica->table, &counts);
    const struct member_change *change = lock_table_member_change(replica->table);
    bool is_coming = change->kind == MEMBER_CHANGE_ADD && change->id == id;
    return raft->configuration_uncommitted_index == 0 && raft->configuration.n > 0 && id < counts.next_member_id &&
           guards_server(raft, id) == nullptr && !is_coming;
}

/* True if a member with the same or a higher id has this name. The connecting node is then only refused. It is told of
 * its removal on a later attempt, once that is certain. */
static bool is_outdated(const struct replica *replica, uint64_t id, struct slice name)
{
    for (size_t i = 0; i < replica->members.n; i++) {
        const struct member *member = replica->members.list[i];
        if (member->id >= id && slice_equal(slice_of(member->address.name), name)) {
            return true;
        }
    }
    return false;
}

enum peer_stranger unknown_peers_judge(void *arg, const struct frame_hello *hello)
{
    const struct replica *replica = arg;
    if (!replica_running(replica)) {
        return PEER_STRANGER_REFUSED;
    }
    if (was_removed(replica, hello->node_id)) {
        return PEER_STRANGER_REMOVED;
    }
    return is_outdated(replica, hello->node_id, hello->name) ? PEER_STRANGER_REFUSED : PEER_STRANGER_WELCOME;
}

static bool is_present(const struct member *member, const void *arg)
{
    (void)arg;
    return !member->is_guest || member_reachable(member);
}

static bool address_of_hello(const struct frame_hello *hello, struct address *address)
{
    struct buffer text;
    buffer_init(&text);
    buffer_printf(&text, "%.*s ", SLICE_PRINT(hello->name));
    for (size_t i = 0; i < sizeof hello->incarnation; i++) {
        buffer_printf(&text, "%02x", hello->incarnation[i]);
    }
    struct slice http = slice_is_present(hello->http_address) ? hello->http_address : hello->raft_address;
    buffer_printf(&text, " %.*s %.*s", SLICE_PRINT(hello->raft_address), SLICE_PRINT(http));
    buffer_append(&text, "", 1);
    bool is_one = address_parse((const char *)text.base, address);
    buffer_close(&text);
    return is_one;
}

struct peer *unknown_peers_welcome(void *arg, const struct frame_hello *hello)
{
    struct replica *replica = arg;
    struct address address;
    if (unknown_peers_judge(replica, hello) != PEER_STRANGER_WELCOME || !address_of_hello(hello, &address)) {
        return nullptr; /* the situation may have changed while the node was authenticating */
    }
    if (replica->members.n == MEMBERS_ROOM) {
        members_drop(replica, is_present, nullptr);
    }
    if (replica->members.n == MEMBERS_ROOM) {
        return nullptr;
    }
    struct member *member = member_add(replica, hello->node_id, &address);
    member->is_guest = true;
    members_settle_streams(replica);
    log_info(replica->options.log, "a member not yet known to this node", LOG_TEXT("peer", address.name),
             LOG_U64("id", member->id), LOG_TEXT("address", address.raft));
    return member->peer;
}

void unknown_peers_tell_removed(void *arg, struct peer *peer)
{
    struct replica *replica = arg;
    struct error_text text = {{0}};
    if (replica->dead || storage_identity(replica->options.storage) == nullptr) {
        return;
    }
    if (storage_identity_remove(replica->options.storage, &text) != ERROR_NONE) {
        replica_fatal(replica, REPLICA_EXIT_FAILURE, "this node was removed from the cluster, and can't record it: %s",
                      text.text);
        return;
    }
    replica_fatal(replica, REPLICA_EXIT_DATA, "%s reports that " REPLICA_REMOVED_SENTENCE, peer_name(peer));
}

/* Called when a member of an existing cluster dials this node before this node has bootstrapped. A node that is the
 * only one in its initial member list (`--cluster`) has no peer to ask whether its cluster already exists. So a
 * connection from a member that joined later is the only sign that the node has lost its data, and the node then
 * exits. The hello (the connection's first frame) may be unauthenticated, but a forged one can do no more than keep
 * an empty node from starting. */
void unknown_peers_miss_us(void *arg, const struct frame_hello *hello)
{
    struct replica *replica = arg;
    if (replica->stage == STAGE_FOUNDING && replica->options.n_members == 1) {
        replica_fatal(replica, REPLICA_EXIT_DATA,
                      "data lost: %.*s belongs to a cluster that has %s as a member, and this data directory is "
                      "empty; " REPLICA_LOST_ADVICE,
                      SLICE_PRINT(hello->name), replica->options.name, replica->options.name);
    }
}

/* Called when an authenticated member of another cluster dials this node by name. If this node founded its cluster
 * alone, it has probably lost its data, and its former peers came too late for unknown_peers_miss_us. Both clusters
 * would grant the same locks, so the node stops for good. It doesn't once it has other members, which would go on
 * without it. A restored or recovered node has no founders, and doesn't stop: its cluster is meant to replace the
 * caller's. */
void unknown_peers_meet_foreign(void *arg, const struct frame_hello *hello)
{
    struct replica *replica = arg;
    const struct storage_identity *identity = replica->dead ? nullptr : storage_identity(replica->options.storage);
    bool founded_alone = identity != nullptr && identity->founders.len > 0 && replica->options.n_members == 1;
    if (!founded_alone || replica->members.n > 1) {
        return;
    }
    log_error(replica->options.log, "a node of another cluster has this node as a member",
              LOG_SLICE("peer", hello->name), LOG_SLICE("http", hello->http_address));
    struct error_text text = {{0}};
    if (storage_identity_mark_second_cluster(replica->options.storage, &text) != ERROR_NONE) {
        log_error(replica->options.log, "can't record the second cluster: don't restart this node with this data",
                  LOG_TEXT("reason", text.text));
    }
    replica_fatal(replica, REPLICA_EXIT_DATA, SECOND_CLUSTER_SENTENCE);
}

static bool still_counts(const struct member *member, const void *arg)
{
    return !member->is_guest || !was_removed(arg, member->id);
}

/* Drops the guests that turn out to have been removed. Such a node loses its streams and dials again, and is then told
 * of its removal. */
void unknown_peers_tick(struct replica *replica)
{
    size_t n = replica->members.n;
    members_drop(replica, still_counts, replica);
    if (replica->members.n < n) {
        members_settle_streams(replica);
    }
}
