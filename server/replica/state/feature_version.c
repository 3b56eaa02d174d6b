/* feature_version: decides when the leader raises the cluster's feature version.
 *
 * Each member announces the newest version that its build supports in its hello, the first frame of a stream. A node
 * exits on an entry that it can't apply, so the leader proposes only a version that all members support, including
 * spares (non-voters that get no log entries). A disconnected member counts with its last hello, and a member that
 * has sent none blocks the raise.
 *
 * The leader ignores a member that has been unreachable for ten minutes. Otherwise, a dead member would block the
 * raise until somebody removes it. If it returns with an old build, it exits and asks for an upgrade.
 *
 * The raise to RULES_VERSION_FLOOR waits for no member, because the handshake refuses every build that lacks that
 * version. It is part of a new leader's first entry (requests/batches.c). */
#include "replica/state/feature_version.h"

#include <stdio.h>

#include "core/model/feature_version.h"
#include "replica/state/member.h"
#include "replica/state/state.h"

#define PATIENCE_MS 600000ull

uint32_t feature_version_in_force(const struct replica *replica)
{
    struct lock_table_counts counts;
    lock_table_count(replica->table, &counts);
    return counts.rules_version;
}

bool feature_version_may_serve(const struct replica *replica)
{
    return replica->table != nullptr && feature_version_in_force(replica) >= RULES_VERSION_FLOOR;
}

bool feature_version_allows(const struct replica *replica, const struct command *command)
{
    return rules_version_needed(command) <= feature_version_in_force(replica);
}

bool feature_version_fits(const struct lock_table *table, const struct entry *entry)
{
    struct lock_table_counts counts;
    lock_table_count(table, &counts);
    uint32_t in_force = counts.rules_version;
    for (size_t i = 0; i < entry->n_commands && in_force < rules_version_newest(); i++) {
        uint32_t needed = rules_version_needed(&entry->commands[i]);
        if (entry->commands[i].kind == COMMAND_RULES) {
            in_force = needed > in_force ? needed : in_force;
        } else if (needed > in_force) {
            return false;
        }
    }
    return true;
}

/* Returns the newest feature version that the member's build supports, or 0 if that is not known yet. */
static uint32_t newest_of(const struct member *member)
{
    if (member == nullptr) {
        return 0;
    }
    return member->is_self ? rules_version_newest() : member->rules_newest;
}

static bool is_given_up(const struct replica *replica, const struct member *member)
{
    uint64_t since_ns = replica->leader_since_ns;
    since_ns = member->heard && member->heard_ns > since_ns ? member->heard_ns : since_ns;
    return !member_reachable(member) && replica_now_ns(replica) - since_ns >= PATIENCE_MS * NS_PER_MS;
}

uint32_t feature_version_due(struct replica *replica, uint32_t proposed)
{
    uint32_t in_force = feature_version_in_force(replica);
    uint32_t all = rules_version_newest();
    if (in_force >= all) {
        return 0;
    }
    const struct raft_configuration *configuration = &replica->raft.configuration;
    for (unsigned i = 0; i < configuration->n; i++) {
        const struct member *member = member_by_id(replica, configuration->servers[i].id);
        uint32_t newest = newest_of(member);
        all = newest < all && (member == nullptr || !is_given_up(replica, member)) ? newest : all;
    }
    return all > in_force && all > proposed ? all : 0;
}

/* True if this node's table is recent enough to show the cluster's feature version. A restarted node begins with the
 * version of its snapshot, and applies the rest of its log only once a leader has committed it. Being ready is not
 * enough: a new leader's commit index can be as low as the snapshot's, so a follower may be ready before it has
 * replayed its log. */
static bool table_is_current(struct replica *replica)
{
    return replica_running(replica) && replica->seen_ready && replica_has_replayed(replica);
}

const char *replica_rules_wait_for(struct replica *replica, uint32_t version)
{
    if (!table_is_current(replica) || feature_version_in_force(replica) >= version) {
        return nullptr;
    }
    const char *silent = nullptr;
    for (size_t i = 0; i < replica->members.n; i++) {
        const struct member *member = replica->members.list[i];
        uint32_t newest = newest_of(member);
        if (newest != 0 && newest < version) {
            (void)snprintf(replica->rules_wait, sizeof replica->rules_wait,
                           "%s only supports feature version %u; upgrade its batond to one that supports version %u",
                           member->address.name, (unsigned)newest, (unsigned)version);
            return replica->rules_wait;
        }
        silent = newest == 0 ? member->address.name : silent;
    }
    if (silent == nullptr) {
        return nullptr;
    }
    (void)snprintf(replica->rules_wait, sizeof replica->rules_wait,
                   "%s hasn't been seen since this node started; start it with a batond that supports feature version "
                   "%u, or wait ten minutes until the others continue without it",
                   silent, (unsigned)version);
    return replica->rules_wait;
}
