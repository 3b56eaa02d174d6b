/* startup: takes a node from an open storage to a running Raft member.
 *
 * replica_open first has the node's identity stored or checked. A new node that hasn't joined a cluster then agrees
 * with its peers on the initial members, the "founders" (cluster/bootstrap.h), and writes the first log entry. Every
 * node then loads its newest snapshot on the thread pool, and on_loaded starts libraft.
 *
 * The "identity" is the file with the node's name, its ids and its incarnation. */
#include "replica/startup.h"

#include <stdlib.h>
#include <string.h>

#include "replica/cluster/bootstrap.h"
#include "replica/cluster/failover.h"
#include "replica/cluster/members.h"
#include "replica/cluster/unknown_peers.h"
#include "replica/libraft/deferred_free.h"
#include "replica/libraft/workarounds.h"
#include "replica/raft_io.h"
#include "replica/requests/apply.h"
#include "replica/snapshot/install.h"
#include "replica/snapshot/snapshot.h"
#include "replica/state/address.h"
#include "replica/state/member.h"
#include "replica/state/state.h"

static const struct replica_member *own_spec(const struct replica *replica)
{
    for (size_t i = 0; i < replica->options.n_members; i++) {
        if (strcmp(replica->options.members[i].name, replica->options.name) == 0) {
            return &replica->options.members[i];
        }
    }
    return nullptr;
}

/* ---- identity ---- */

static enum error begin_identity(struct replica *replica, const uint8_t *incarnation, struct error_text *text)
{
    struct storage_identity identity = {.spec = buffer_slice(&replica->spec)};
    size_t len = strlen(replica->options.name);
    memcpy(identity.name, replica->options.name, len + 1);
    if (incarnation == nullptr) {
        loop_random(replica->options.loop, identity.incarnation, sizeof identity.incarnation);
    } else {
        memcpy(identity.incarnation, incarnation, sizeof identity.incarnation);
    }
    return storage_identity_begin(replica->options.storage, &identity, text);
}

/* A new node stores its identity before it contacts any peer. Until the cluster is bootstrapped, a changed member list
 * (SPEC) replaces the stored one. After that, a change only causes a warning. */
enum error startup_settle_identity(struct replica *replica, struct error_text *text)
{
    const struct storage_identity *identity = storage_identity(replica->options.storage);
    if (identity == nullptr) {
        return begin_identity(replica, nullptr, text);
    }
    if (strcmp(identity->name, replica->options.name) != 0) {
        return error_set(text, ERROR_FOREIGN, "the data directory belongs to node %s, this is node %s", identity->name,
                         replica->options.name);
    }
    if (identity->removed) {
        return error_set(text, ERROR_FOREIGN, "%s", REPLICA_REMOVED_SENTENCE);
    }
    if (identity->second_cluster) {
        return error_set(text, ERROR_FOREIGN, SECOND_CLUSTER_SENTENCE);
    }
    if (replica_join_is_open(identity)) {
        return error_set(
            text, ERROR_FOREIGN,
            "this node was joining a cluster when it was stopped, and the cluster may know it already: start "
            "it with --join URL again");
    }
    if (slice_equal(identity->spec, buffer_slice(&replica->spec))) {
        return ERROR_NONE;
    }
    if (!identity->initialised) {
        uint8_t incarnation[16];
        memcpy(incarnation, identity->incarnation, sizeof incarnation);
        return begin_identity(replica, incarnation, text);
    }
    log_warning(replica->options.log, "ignoring a member list that differs from the stored one",
                LOG_SLICE("first", identity->spec), LOG_SLICE("now", buffer_slice(&replica->spec)));
    return ERROR_NONE;
}

/* ---- libraft ---- */

static void guards_deliver(void *arg, struct raft_message *message)
{
    struct replica *replica = arg;
    if (message->type != RAFT_INSTALL_SNAPSHOT) {
        replica->side.recv(&replica->io, message);
        return;
    }
    deferred_free_begin(&replica->deferred_free); /* libraft may free the whole log, which would stall the loop */
    replica->side.recv(&replica->io, message);
    deferred_free_end();
}

static bool guards_install_recent(void *arg, raft_id id)
{
    struct replica *replica = arg;
    for (size_t i = 0; i < replica->members.n; i++) {
        struct member *member = replica->members.list[i];
        if ((id == 0 ? !install_lacks_space(member) : member->id == id) && install_recent(replica, member)) {
            return true;
        }
    }
    return false;
}

static bool guards_answers(void *arg, raft_id id)
{
    struct member *member = member_by_id(arg, id);
    return member != nullptr && member_answers(arg, member);
}

static uint64_t guards_log_bytes(void *arg)
{
    struct replica *replica = arg;
    struct storage_figures figures;
    storage_figures(replica->options.storage, &figures);
    /* With neither a next WAL segment nor the disk reserve (room for a segment and a snapshot), the log must be
     * compacted soon. UINT64_MAX keeps guard 12 (docs/internals/libraft.md) from delaying the snapshot for lagging
     * followers. */
    return figures.reserve_ok || figures.segment_ready ? figures.log_bytes_since_snapshot : UINT64_MAX;
}

static uint64_t guards_now_ms(void *arg)
{
    const struct replica *replica = arg;
    return loop_mono_ms(replica->options.loop);
}

static void guards_fatal(void *arg, const char *sentence)
{
    replica_fatal(arg, REPLICA_EXIT_FAILURE, "%s", sentence);
}

static void configure(struct replica *replica)
{
    static const struct guards_world world = {
        .deliver = guards_deliver,
        .install_recent = guards_install_recent,
        .answers = guards_answers,
        .log_bytes = guards_log_bytes,
        .now_ms = guards_now_ms,
        .fatal = guards_fatal,
    };
    struct raft *raft = &replica->raft;
    unsigned trailing = replica->options.snapshot_trailing;
    trailing = trailing == 0 ? LIMIT_SNAPSHOT_TRAILING : trailing;
    guards_init(&replica->guards, raft, &world, replica);
    replica->guards.off = replica->options.test_guards_off;
    replica->guards.election_timeout_ms = replica->options.election_timeout_ms;
    replica->guards.trailing = trailing;
    raft_set_pre_vote(raft, true);
    failover_set_timeout(raft, replica->options.election_timeout_ms);
    raft_set_heartbeat_timeout(raft, replica->options.heartbeat_ms);
    raft_set_install_snapshot_timeout(raft, REPLICA_INSTALL_TIMEOUT_MS);
    raft_set_snapshot_trailing(raft, trailing);
    raft_set_snapshot_threshold(raft, REPLICA_THRESHOLD_IDLE);
    raft_set_capacity_threshold(raft, 0);
    raft_set_max_inflight_entries(raft, LIMIT_APPEND_ENTRIES);
    raft_set_max_catch_up_round_duration(raft, REPLICA_CATCH_UP_ROUND_MS);
}

static void start_raft(struct replica *replica)
{
    const struct storage_identity *identity = storage_identity(replica->options.storage);
    struct buffer address;
    buffer_init(&address);
    address_render(replica->options.name, identity->incarnation, own_spec(replica), &address);
    replica->fsm = (struct raft_fsm){
        .version = 1,
        .data = replica,
        .apply = apply_entry,
        .snapshot = snapshots_fsm_snapshot,
        .restore = snapshots_fsm_restore,
    };
    raft_side_init(replica);
    int rv = raft_init(&replica->raft, &replica->io, &replica->fsm, identity->node_id, (const char *)address.base);
    buffer_close(&address);
    CHECK(rv == 0);
    replica->raft_open = true;
    replica->raft.tracer = nullptr; /* the default tracer formats every message, only to drop it */
    configure(replica);
    if (!guards_layout_known(&replica->raft)) {
        replica_fatal(replica, REPLICA_EXIT_FAILURE, "libraft 0.22.1 is required, but a different version is loaded");
        return;
    }
    rv = raft_start(&replica->raft);
    if (rv != 0 && !replica->dead) {
        replica_fatal(replica, REPLICA_EXIT_FAILURE, "libraft can't start: %s", raft_strerror(rv));
    }
}

/* Called when the newest snapshot has been loaded into a table, which is empty if there is no snapshot. Starts libraft,
 * which applies the later entries of the log once it knows that they are committed. */
static void on_loaded(struct replica *replica)
{
    if (replica->closing != CLOSING_NOT) {
        replica_want_turn(replica);
        return;
    }
    replica->table = replica->snapshots->loading.table;
    replica->snapshots->loading.table = nullptr;
    apply_observe_table(replica);
    start_raft(replica);
    if (replica->dead) {
        return;
    }
    replica->stage = STAGE_RUNNING;
    log_info(replica->options.log, "replica started", LOG_TEXT("node", replica->options.name),
             LOG_U64("term", replica->raft.current_term), LOG_U64("snapshot", replica->raft.trail.snapshot.index),
             LOG_U64("last", raft_last_index(&replica->raft)));
    replica_after_step(replica);
    replica_want_turn(replica);
}

/* ---- founding ---- */

static const struct replica_member *spec_by_name(const struct replica *replica, struct slice name)
{
    for (size_t i = 0; i < replica->options.n_members; i++) {
        if (slice_equal(slice_of(replica->options.members[i].name), name)) {
            return &replica->options.members[i];
        }
    }
    return nullptr;
}

/* Encodes the configuration for log entry 1. It depends only on the member list and the founders, so every founder
 * writes the same entry. */
static bool first_configuration(const struct replica *replica, const struct frame_member *founders, size_t n,
                                struct raft_buffer *encoded, uint64_t *own_id)
{
    struct raft_configuration configuration;
    raft_configuration_init(&configuration);
    bool complete = true;
    *own_id = 0;
    for (size_t i = 0; i < n && complete; i++) {
        const struct replica_member *spec = spec_by_name(replica, founders[i].name);
        complete = spec != nullptr;
        if (complete) {
            struct buffer address;
            buffer_init(&address);
            address_render(spec->name, founders[i].incarnation, spec, &address);
            complete = raft_configuration_add(&configuration, i + 1, (const char *)address.base, RAFT_VOTER) == 0;
            buffer_close(&address);
            *own_id = strcmp(spec->name, replica->options.name) == 0 ? i + 1 : *own_id;
        }
    }
    complete = complete && *own_id != 0 && raft_configuration_encode(&configuration, encoded) == 0;
    raft_configuration_close(&configuration);
    return complete;
}

static void join_peers(struct replica *replica, const struct frame_member *founders, size_t n,
                       const uint8_t cluster_id[16])
{
    for (size_t i = 0; i < replica->members.n; i++) {
        struct member *member = replica->members.list[i];
        for (size_t j = 0; j < n && member->peer != nullptr; j++) {
            if (slice_equal(founders[j].name, slice_of(member->address.name))) {
                peer_set_incarnation(member->peer, founders[j].incarnation);
            }
        }
    }
    peer_set_node_id(replica->peers, storage_identity(replica->options.storage)->node_id);
    peer_set_join(replica->peers, cluster_id);
}

static void bootstrap(struct replica *replica)
{
    const struct frame_member *founders;
    size_t n;
    founding_result(replica->founding, &founders, &n);
    struct storage_identity identity = *storage_identity(replica->options.storage);
    struct raft_buffer configuration;
    if (!first_configuration(replica, founders, n, &configuration, &identity.node_id)) {
        replica_fatal(replica, REPLICA_EXIT_FAILURE, "the initial members are not the members of the cluster");
        return;
    }
    struct buffer encoded;
    buffer_init(&encoded);
    founding_encode_founders(founders, n, &encoded);
    identity.founders = buffer_slice(&encoded);
    identity.spec = buffer_slice(&replica->spec);
    founding_compute_cluster_id(identity.spec, founders, n, identity.cluster_id);
    struct storage_entry first = {
        .term = 1,
        .type = RAFT_CHANGE,
        .data = {.base = configuration.base, .len = configuration.len},
    };
    struct error_text text = {{0}};
    enum error error = storage_bootstrap(replica->options.storage, &identity, &first, &text);
    buffer_close(&encoded);
    raft_free(configuration.base);
    if (error != ERROR_NONE) {
        replica_fatal(replica, REPLICA_EXIT_FAILURE, "the first start failed: %s", text.text);
        return;
    }
    log_info(replica->options.log, "cluster bootstrapped", LOG_TEXT("node", replica->options.name),
             LOG_U64("members", n));
    join_peers(replica, founders, n, identity.cluster_id);
    founding_close(replica->founding);
    replica->founding = nullptr;
    replica->stage = STAGE_LOADING;
    snapshots_load(replica, on_loaded);
}

void startup_founding_changed(struct replica *replica, enum founding_verdict verdict)
{
    switch (verdict) {
    case FOUNDING_WAIT:
        return;
    case FOUNDING_DECIDED:
        bootstrap(replica);
        break;
    case FOUNDING_LOST:
        replica_fatal(replica, REPLICA_EXIT_DATA, "%s", founding_waiting(replica->founding));
        return;
    }
    if (!replica->dead && replica->options.changed != nullptr) {
        replica->options.changed(replica->options.arg);
    }
}

static void begin_founding(struct replica *replica)
{
    const struct storage_identity *identity = storage_identity(replica->options.storage);
    const struct replica_options *options = &replica->options;
    replica->stage = STAGE_FOUNDING;
    replica->founding = founding_open(options->members, options->n_members, options->name, identity->incarnation);
    members_add_founding(replica);
    struct frame_founding_question question = {
        .spec = buffer_slice(&replica->spec),
        .name = slice_of(options->name),
    };
    memcpy(question.incarnation, identity->incarnation, sizeof question.incarnation);
    for (size_t i = 0; i < replica->members.n; i++) {
        if (replica->members.list[i]->peer != nullptr) {
            peer_ask_founding(replica->members.list[i]->peer, &question);
        }
    }
    if (options->n_members == 1) {
        replica->founding_due_ns = replica_now_ns(replica) + options->founding_wait_ms * NS_PER_MS;
    } else {
        log_info(options->log, "querying peers for the initial members",
                 LOG_TEXT("waiting", founding_waiting(replica->founding)));
    }
}

bool configuration_on_disk(const struct storage *storage, struct raft_configuration *configuration)
{
    struct storage_loaded loaded;
    storage_loaded(storage, &loaded);
    struct slice newest = loaded.snapshot.index > 0 ? loaded.snapshot.configuration : (struct slice){0};
    for (size_t i = 0; i < loaded.n_entries; i++) {
        newest = loaded.entries[i].type == RAFT_CHANGE ? loaded.entries[i].data : newest;
    }
    struct raft_buffer encoded = {.base = (void *)newest.base, .len = newest.len};
    return guards_configuration_valid(newest.base, newest.len) &&
           raft_configuration_decode(&encoded, configuration) == 0;
}

/* Creates the members of the stored configuration, so that their streams are accepted while the snapshot is loading. */
static void meet_members(struct replica *replica)
{
    struct raft_configuration configuration;
    if (configuration_on_disk(replica->options.storage, &configuration)) { /* io_load reports an invalid one */
        members_sync(replica, &configuration);
        raft_configuration_close(&configuration);
    }
}

/* ---- entry points ---- */

/* Bootstraps a cluster of one node, which has no peer to ask. That happens only after replica_open has returned and
 * founding_wait_ms has passed. If the node has lost its data, the members of its old cluster can reach it meanwhile. */
void startup_turn(struct replica *replica)
{
    if (replica->stage == STAGE_FOUNDING && replica->founding != nullptr && replica->closing == CLOSING_NOT &&
        replica_now_ns(replica) >= replica->founding_due_ns) {
        startup_founding_changed(replica, founding_verdict(replica->founding));
    }
}

void startup_begin(struct replica *replica)
{
    const struct storage_identity *identity = storage_identity(replica->options.storage);
    if (identity->initialised) {
        peer_set_node_id(replica->peers, identity->node_id);
        peer_set_join(replica->peers, identity->cluster_id);
        meet_members(replica);
        replica->stage = STAGE_LOADING;
        snapshots_load(replica, on_loaded);
    } else {
        begin_founding(replica);
    }
}
