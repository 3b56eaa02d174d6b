/* status: reports the state of this node and its members (replica_status). It changes neither Raft's state nor the lock
 * table.
 *
 * SPEC is the list of members that the node was started with (`--cluster`). A member's "streams" are the two
 * connections between it and this node. */
#include <stdio.h>

#include "core/model/feature_version.h"
#include "replica/cluster/bootstrap.h"
#include "replica/cluster/rollback.h"
#include "replica/libraft/workarounds.h"
#include "replica/requests/operations.h"
#include "replica/requests/wait_ops.h"
#include "replica/snapshot/snapshot.h"
#include "replica/state/feature_version.h"
#include "replica/state/health.h"
#include "replica/state/member.h"
#include "replica/state/state.h"
#include "replica/timetables/timetables.h"
#include "replica/wait/queue.h"

const char *replica_role_name(enum replica_role role)
{
    switch (role) {
    case REPLICA_STARTING:
        return "starting";
    case REPLICA_FOUNDING:
        return "founding";
    case REPLICA_FOLLOWER:
        return "follower";
    case REPLICA_CANDIDATE:
        return "candidate";
    case REPLICA_LEADER:
        return "leader";
    }
    return "unknown";
}

static enum replica_role role_of(const struct replica *replica)
{
    switch (replica->stage) {
    case STAGE_FOUNDING:
        return REPLICA_FOUNDING;
    case STAGE_LOADING:
    case STAGE_ENDING:
        return REPLICA_STARTING;
    case STAGE_RUNNING:
        break;
    }
    switch (replica->raft.state) {
    case RAFT_LEADER:
        return REPLICA_LEADER;
    case RAFT_CANDIDATE:
        return REPLICA_CANDIDATE;
    default:
        return REPLICA_FOLLOWER;
    }
}

static const char *member_role(const struct replica *replica, const struct member *member)
{
    const struct raft_server *server =
        replica->stage == STAGE_RUNNING ? guards_server(&replica->raft, member->id) : nullptr;
    if (server == nullptr) {
        return "voter"; /* libraft isn't running, so assume a voter, as every member of SPEC is */
    }
    return server->role == RAFT_VOTER ? "voter" : server->role == RAFT_STANDBY ? "standby" : "spare";
}

static void fill_contact(const struct replica *replica, const struct member *member,
                         struct replica_member_status *status)
{
    status->is_self = member->is_self;
    status->has_contact = status->is_self || member->heard;
    status->last_contact_ms =
        !status->is_self && member->heard ? (replica_now_ns(replica) - member->heard_ns) / NS_PER_MS : 0;
    status->rules_newest = status->is_self ? rules_version_newest() : member->rules_newest;
}

/* True if the member's streams are up, and the member hasn't gone silent. Every node expects the member's reports. The
 * leader also expects a response to its heartbeats. */
static bool seems_reachable(const struct replica *replica, const struct member *member)
{
    bool leads = replica->stage == STAGE_RUNNING && replica->raft.state == RAFT_LEADER;
    return member_reachable(member) && !member_has_stopped_reporting(replica, member) &&
           !(leads && member_is_silent(replica, member));
}

/* While libraft runs, the status lists only the members in its configuration. That hides a node that has joined, if the
 * entry that adds it hasn't arrived here yet. */
static bool is_shown(const struct replica *replica, const struct member *member)
{
    return replica->stage != STAGE_RUNNING || guards_server(&replica->raft, member->id) != nullptr;
}

static void fill_members(struct replica *replica, struct replica_status *status)
{
    size_t n = 0;
    for (size_t i = 0; i < replica->members.n; i++) {
        struct member *member = replica->members.list[i];
        if (!is_shown(replica, member)) {
            continue;
        }
        raft_index match = 0;
        if (replica->stage == STAGE_RUNNING && raft_match_index(&replica->raft, member->id, &match) != 0) {
            match = 0;
        }
        replica->statuses[n] = (struct replica_member_status){
            .name = member->address.name,
            .http_address = member_http(replica, member),
            .raft_address = member->address.raft,
            .role = member_role(replica, member),
            .reachable = seems_reachable(replica, member),
            .rolled_back = rollback_is_known(replica, member),
            .match_index = match,
            .clock_offset_ms = wall_clock_offset_ms(replica, member),
            .differing_zone =
                member->differing_zone[0] != 0 && member_reachable(member) ? member->differing_zone : nullptr,
            .health = member_health_get(replica, member),
            .version = member->is_self           ? replica->options.version
                       : member->version[0] != 0 ? member->version
                                                 : nullptr,
        };
        fill_contact(replica, member, &replica->statuses[n++]);
    }
    status->members = replica->statuses;
    status->n_members = n;
}

static uint32_t snapshot_busy_ms(const struct replica *replica)
{
    uint64_t since_ns = replica->snapshots->busy_since_ns;
    if (since_ns == 0) {
        return 0;
    }
    uint64_t ms = (replica_now_ns(replica) - since_ns) / NS_PER_MS;
    return ms == 0 ? 1 : ms < UINT32_MAX ? (uint32_t)ms : UINT32_MAX;
}

static bool has_applied_ready_index(const struct replica *replica)
{
    return replica->stage == STAGE_RUNNING && replica->has_ready_index &&
           replica->raft.last_applied >= replica->ready_index;
}

static const char *waiting(struct replica *replica)
{
    if (replica->stage == STAGE_FOUNDING && replica->founding != nullptr) {
        (void)snprintf(replica->waiting, sizeof replica->waiting, "%s", founding_waiting(replica->founding));
        return replica->waiting;
    }
    if (replica->stage == STAGE_LOADING) {
        return "for the snapshot to be loaded";
    }
    if (replica->stage == STAGE_RUNNING && replica->seen_leader == 0) {
        return "for a leader";
    }
    if (has_applied_ready_index(replica) && !feature_version_may_serve(replica)) {
        return "for the leader to raise the cluster's feature version; if this lasts, upgrade the leader";
    }
    return nullptr;
}

static uint64_t operations_queued(const struct replica *replica)
{
    const uint64_t *waiting = replica->waiters->n_states;
    return replica->operations->undecided + waiting[WAITER_QUEUED] + waiting[WAITER_NEW] + waiting[WAITER_CALLED] +
           waiting[WAITER_PROPOSED];
}

void replica_status(struct replica *replica, struct replica_status *status)
{
    struct storage_figures figures;
    struct storage_snapshot_info newest;
    *status = (struct replica_status){.role = role_of(replica), .reserve_ok = true};
    if (replica->dead) {
        return; /* the storage may be gone */
    }
    storage_figures(replica->options.storage, &figures);
    storage_snapshot_newest(replica->options.storage, &newest);
    struct member *leader = member_by_id(replica, replica->seen_leader);
    status->leader = leader == nullptr ? nullptr : leader->address.name;
    status->leader_http = leader == nullptr ? nullptr : member_http(replica, leader);
    status->term = replica->raft.current_term;
    status->commit_index = replica->raft.commit_index;
    status->applied_index = replica->raft.last_applied;
    status->caught_up = has_applied_ready_index(replica) && feature_version_may_serve(replica);
    status->has_replayed = has_applied_ready_index(replica) && replica_has_replayed(replica);
    status->ready = replica->stage == STAGE_RUNNING && replica->seen_ready;
    status->is_cut_off = replica->stage == STAGE_RUNNING && operations_are_cut_off(replica);
    status->waiting = waiting(replica);
    status->snapshot_busy = replica->snapshots->busy_reported;
    status->reserve_ok = figures.reserve_ok;
    status->space_low = figures.space_low;
    status->no_growth = replica->no_growth;
    status->free_bytes = figures.free_bytes;
    status->slow_write_ms = figures.slow_write_ms;
    status->leader_changes = replica->leader_changes;
    status->leader_age_ms = (replica_now_ns(replica) - replica->leader_changed_ns) / NS_PER_MS;
    status->last_snapshot_index = newest.index;
    status->operations_queued = operations_queued(replica);
    status->waiters = wait_ops_count(replica);
    status->expirations = replica->expirations;
    status->rules_version = replica->table == nullptr ? 0 : feature_version_in_force(replica);
    status->snapshot_busy_ms = snapshot_busy_ms(replica);
    status->unusable_timetable = schedule_name_slice(&replica->timetables->unusable);
    status->unusable_reason = replica->timetables->unusable_why;
    wall_clock_status(replica, status);
    fill_members(replica, status);
}
