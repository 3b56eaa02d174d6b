/* replica: opens and closes the replica, and drives its modules from the event loop.
 *
 * `turn` runs at the end of a loop iteration in which some module called replica_want_turn. It proposes or forwards the
 * queued operations and reads. replica_tick runs every REPLICA_TICK_MS, for libraft's timers and all timeouts.
 * after_step follows calls into libraft, and reacts to a change of term, leader or membership. state/state.h says where
 * libraft may be called. */
#include <stdlib.h>
#include <string.h>

#include "replica/cluster/bootstrap.h"
#include "replica/cluster/campaign.h"
#include "replica/cluster/failover.h"
#include "replica/cluster/full_disk.h"
#include "replica/cluster/members.h"
#include "replica/cluster/reconfigure.h"
#include "replica/cluster/rollback.h"
#include "replica/cluster/unknown_peers.h"
#include "replica/dispatch.h"
#include "replica/libraft/deferred_free.h"
#include "replica/libraft/workarounds.h"
#include "replica/presence/seen.h"
#include "replica/presence/timeouts.h"
#include "replica/raft_io.h"
#include "replica/requests/confirm.h"
#include "replica/requests/forward.h"
#include "replica/requests/operations.h"
#include "replica/requests/read_index.h"
#include "replica/requests/refusals.h"
#include "replica/requests/wait_cancel.h"
#include "replica/snapshot/backup_view.h"
#include "replica/snapshot/install.h"
#include "replica/snapshot/snapshot.h"
#include "replica/startup.h"
#include "replica/state/cluster_time.h"
#include "replica/state/feature_version.h"
#include "replica/state/member.h"
#include "replica/state/state.h"
#include "replica/timetables/ticks.h"
#include "replica/timetables/timetables.h"
#include "replica/timetables/zones.h"
#include "replica/wait/queue.h"

/* ---- reactions to libraft's state changes ---- */

static void leadership_gained(struct replica *replica)
{
    clock_start(replica);
    ticks_start(replica);
    log_info(replica->options.log, "leader elected", LOG_TEXT("node", replica->options.name),
             LOG_U64("term", replica->raft.current_term), LOG_U64("last", raft_last_index(&replica->raft)));
}

static void leadership_lost(struct replica *replica)
{
    log_info(replica->options.log, "leadership ended", LOG_TEXT("node", replica->options.name),
             LOG_U64("term", replica->seen_term), LOG_U64("now", replica->raft.current_term));
    clock_stop(replica);
    ticks_stop(replica);
    operations_leadership_lost(replica);
    reads_leadership_lost(replica);
}

static void note_leadership(struct replica *replica)
{
    const struct raft *raft = &replica->raft;
    bool led = replica->seen_state == RAFT_LEADER;
    bool leads = raft->state == RAFT_LEADER;
    bool other_term = raft->current_term != replica->seen_term;
    if (led && (!leads || other_term)) {
        leadership_lost(replica);
    }
    if (leads && (!led || other_term)) {
        leadership_gained(replica);
    }
}

static bool is_ready(const struct replica *replica)
{
    const struct raft *raft = &replica->raft;
    if (raft->state == RAFT_LEADER) {
        return replica->clock.ready;
    }
    return replica_leader_id(replica) != 0 && replica->has_ready_index && raft->last_applied >= replica->ready_index &&
           feature_version_may_serve(replica);
}

static void note_leader(struct replica *replica, uint64_t leader)
{
    const struct raft *raft = &replica->raft;
    if (leader != 0 && (leader != replica->seen_leader || raft->current_term != replica->seen_term)) {
        struct member *member = member_by_id(replica, leader);
        replica->leader_changes++;
        replica->leader_changed_ns = replica_now_ns(replica);
        if (leader != raft->id) {
            log_info(replica->options.log, "leader known",
                     LOG_TEXT("leader", member == nullptr ? "?" : member->address.name),
                     LOG_U64("term", raft->current_term));
        }
    }
    if (!replica->has_ready_index && leader != 0 && (leader == raft->id || replica->guards.leader_commit > 0)) {
        replica->has_ready_index = true;
        replica->ready_index = leader == raft->id ? raft->commit_index : replica->guards.leader_commit;
        replica->replay_index = raft_last_index(&replica->raft);
    }
}

static void note_members(struct replica *replica)
{
    const struct raft *raft = &replica->raft;
    struct members *members = &replica->members;
    if (members->seen_committed == raft->configuration_committed_index &&
        members->seen_uncommitted == raft->configuration_uncommitted_index &&
        members->seen_servers == raft->configuration.n) {
        return;
    }
    members->seen_committed = raft->configuration_committed_index;
    members->seen_uncommitted = raft->configuration_uncommitted_index;
    members->seen_servers = raft->configuration.n;
    members_sync(replica, &raft->configuration);
}

/* Runs after a callback of the event loop has called into libraft, and reacts to what that call changed. */
static void after_step(struct replica *replica)
{
    if (!replica_running(replica)) {
        return;
    }
    if (guards_release_held(&replica->guards)) {
        install_settle(replica);
    }
    const struct raft *raft = &replica->raft;
    note_members(replica);
    if (replica->dead) {
        return;
    }
    uint64_t leader = replica_leader_id(replica);
    note_leadership(replica);
    note_leader(replica, leader);
    bool ready = is_ready(replica);
    bool changed = raft->state != replica->seen_state || raft->current_term != replica->seen_term ||
                   leader != replica->seen_leader || ready != replica->seen_ready;
    if (leader != replica->seen_leader) {
        replica->leader_since_ns = replica_now_ns(replica);
        replica->has_left_old_leader = false;
    }
    replica->seen_state = raft->state;
    replica->seen_term = raft->current_term;
    replica->seen_leader = leader;
    replica->seen_ready = ready;
    if (changed) {
        replica_want_turn(replica);
        if (replica->options.changed != nullptr) {
            replica->options.changed(replica->options.arg);
        }
    }
}

static void note_space(struct replica *replica, const struct storage_figures *figures)
{
    if (figures->space_low == replica->seen_space_low) {
        return;
    }
    replica->seen_space_low = figures->space_low;
    if (figures->space_low) {
        log_warning(replica->options.log, "disk space is low: free some before the reserve is exhausted",
                    LOG_U64("free_bytes", figures->free_bytes));
    } else {
        log_info(replica->options.log, "disk space is no longer low", LOG_U64("free_bytes", figures->free_bytes));
    }
}

static void note_reserve(struct replica *replica)
{
    struct storage_figures figures;
    storage_figures(replica->options.storage, &figures);
    note_space(replica, &figures);
    if (figures.reserve_ok == replica->seen_reserve) {
        return;
    }
    replica->seen_reserve = figures.reserve_ok;
    if (figures.reserve_ok) {
        log_info(replica->options.log, "disk reserve restored", LOG_U64("free_bytes", figures.free_bytes));
    } else {
        log_warning(replica->options.log, "disk reserve exhausted", LOG_U64("free_bytes", figures.free_bytes));
    }
    if (replica->options.changed != nullptr) {
        replica->options.changed(replica->options.arg);
    }
}

/* ---- freeing and simulated crashes ---- */

static void replica_free(struct replica *replica, bool crash)
{
    const struct loop *loop = replica->options.loop;
    loop_post_cancel(loop, &replica->turn);
    loop_timer_close(loop, replica->tick_timer);
    loop_timer_close(loop, replica->failover->timer);
    raft_side_free(replica);
    reads_free(replica);
    operations_free(replica);
    ticks_stop(replica);
    timetables_close(replica);
    seen_close(replica);
    guards_close(&replica->guards);
    install_close(replica, crash);
    members_close(replica);
    snapshots_free(replica, crash);
    deferred_free_close(&replica->deferred_free);
    if (replica->founding != nullptr) {
        founding_close(replica->founding);
    }
    arena_close(&replica->apply_arena);
    arena_close(&replica->answer_arena);
    buffer_close(&replica->spec);
    const struct slice keys[] = {replica->options.cluster_key,
                                 replica->options.cluster_key_also}; /* the replica's own copies, in the arena */
    for (size_t i = 0; i < _Countof(keys); i++) {
        if (slice_is_present(keys[i])) {
            explicit_bzero((void *)keys[i].base, keys[i].len);
        }
    }
    arena_close(&replica->arena);
    free(replica);
}

void replica_crash(struct replica *replica)
{
    replica->dead = true;
    replica->guards.dead = true;
    replica->stage = STAGE_ENDING;
    raft_side_crash(replica);
    replica_free(replica, true);
}

/* ---- orderly shutdown ---- */

static void close_hand_over(struct replica *replica)
{
    bool over = !replica_running(replica) || replica_now_ns(replica) >= replica->leave_deadline_ns;
    if (over || !replica->leaving || failover_leave(replica)) {
        /* If the transfer failed, this node still leads, and may propose the pending operations itself. */
        replica->leaving = false;
        replica->closing = CLOSING_ANSWER;
    }
}

static void close_answer(struct replica *replica)
{
    bool pending = operations_pending(replica) || reads_pending(replica);
    if (pending && replica_running(replica) && replica_now_ns(replica) < replica->close_deadline_ns) {
        return;
    }
    operations_answer_all(replica);
    reads_answer_all(replica);
    replica->closing = CLOSING_RAFT;
    if (replica->raft_open) {
        replica->stage = STAGE_ENDING;
        raft_close(&replica->raft, nullptr);
    }
}

static void close_raft(struct replica *replica)
{
    if (replica->raft_open) {
        if (!raft_side_idle(replica)) {
            return;
        }
        replica->side.close(&replica->io);
        replica->raft_open = false;
    }
    replica->stage = STAGE_ENDING;
    replica->closing = CLOSING_WORKS;
}

/* Advances the shutdown as far as it can. Returns true if it has finished and freed the replica. */
static bool close_step(struct replica *replica)
{
    if (replica->closing == CLOSING_HAND_OVER) {
        close_hand_over(replica);
        after_step(replica);
    }
    if (replica->closing == CLOSING_ANSWER) {
        close_answer(replica);
    }
    if (replica->closing == CLOSING_RAFT) {
        close_raft(replica);
    }
    /* A request submitted after close_answer is refused in the next turn, so the replica must live until then. */
    bool pending = operations_pending(replica) || reads_pending(replica);
    if (replica->closing != CLOSING_WORKS || replica->works > 0 || pending || backup_view_pending(replica)) {
        return false;
    }
    void (*closed)(void *arg) = replica->closed;
    void *arg = replica->closed_arg;
    replica_free(replica, false);
    if (closed != nullptr) {
        closed(arg);
    }
    return true;
}

void replica_close(struct replica *replica, uint64_t within_ms, void (*closed)(void *arg), void *arg)
{
    CHECK(replica->closing == CLOSING_NOT);
    uint64_t now_ns = replica_now_ns(replica);
    replica->closing = CLOSING_HAND_OVER;
    replica->closed = closed;
    replica->closed_arg = arg;
    replica->close_deadline_ns = now_ns + within_ms * NS_PER_MS;
    replica->leave_deadline_ns = now_ns + replica->options.election_timeout_ms * NS_PER_MS;
    if (replica->leave_deadline_ns > replica->close_deadline_ns) {
        replica->leave_deadline_ns = replica->close_deadline_ns;
    }
    rollback_report(replica);
    replica->leaving = replica_running(replica) && failover_can_leave(replica);
    if (replica->leaving) {
        forward_refuse_foreign(replica, OPERATION_NO_LEADER);
    }
    wait_cancel_close(replica);
    replica_want_turn(replica);
}

/* ---- turns and ticks ---- */

static void turn(struct post *post)
{
    struct replica *replica = post->data;
    if (replica->dead) {
        return;
    }
    if (replica->raft_open) {
        raft_side_run_callbacks(replica);
    }
    startup_turn(replica);
    if (replica->dead) {
        return;
    }
    deferred_free_turn(&replica->deferred_free);
    backup_view_turn(replica);
    reads_turn(replica);
    operations_turn(replica);
    if (replica_running(replica)) {
        reconfigure_turn(replica);
        failover_tick(replica);
    }
    if (!replica->dead && replica->closing != CLOSING_NOT && close_step(replica)) {
        return;
    }
    after_step(replica);
}

static void replica_tick(void *arg)
{
    struct replica *replica = arg;
    if (replica->dead) {
        return;
    }
    loop_timer_start(replica->options.loop, replica->tick_timer, REPLICA_TICK_MS);
    members_tick(replica);
    rollback_tick(replica);
    wall_clock_tick(replica);
    if (replica_running(replica) && !rollback_is_fenced(replica)) {
        snapshots_check_due(replica);
        campaign_tick(replica);
        after_step(replica);
        install_tick(replica);
        note_reserve(replica);
        full_disk_tick(replica);
        zones_tick(replica);
        seen_tick(replica);
        backup_view_tick(replica);
        unknown_peers_tick(replica);
        failover_tick(replica);
        reconfigure_tick(replica);
        after_step(replica);
    }
    if (!replica->dead) {
        operations_tick(replica);
        reads_tick(replica);
        replica_want_turn(replica);
    }
}

/* ---- opening ---- */

static bool is_word(const char *text)
{
    if (text == nullptr || text[0] == 0 || strlen(text) > LIMIT_NAME_BYTES) {
        return false;
    }
    for (const char *at = text; *at != 0; at++) {
        if ((unsigned char)*at <= ' ' || *at == 0x7f) {
            return false;
        }
    }
    return true;
}

static enum error check_options(const struct replica_options *options, struct error_text *text)
{
    bool self = false;
    if (options->n_members == 0 || options->n_members > LIMIT_MEMBERS) {
        return error_set(text, ERROR_INVALID, "a cluster has 1 to %u members", LIMIT_MEMBERS);
    }
    for (size_t i = 0; i < options->n_members; i++) {
        const struct replica_member *member = &options->members[i];
        if (!is_word(member->name) || !is_word(member->host) || member->raft_port == 0 || member->http_port == 0) {
            return error_set(text, ERROR_INVALID, "member %zu has no usable name, host or port", i + 1);
        }
        if (i > 0 && strcmp(options->members[i - 1].name, member->name) >= 0) {
            return error_set(text, ERROR_INVALID, "member %s is named twice or out of order", member->name);
        }
        self = self || strcmp(member->name, options->name) == 0;
    }
    if (!self) {
        return error_set(text, ERROR_INVALID, "this node, %s, is not one of the members", options->name);
    }
    if (options->heartbeat_ms == 0 || options->heartbeat_ms >= options->election_timeout_ms) {
        return error_set(text, ERROR_INVALID, "the heartbeat must be shorter than the election timeout");
    }
    return ERROR_NONE;
}

static const char *copy_text(struct replica *replica, const char *text)
{
    return text == nullptr ? nullptr : (const char *)arena_copy(&replica->arena, slice_of(text)).base;
}

static const struct replica_member *copy_members(struct replica *replica, const struct replica_member *given, size_t n)
{
    struct replica_member *members = arena_alloc(&replica->arena, n * sizeof *members);
    CHECK(members != nullptr);
    for (size_t i = 0; i < n; i++) {
        members[i] = given[i];
        members[i].name = copy_text(replica, given[i].name);
        members[i].host = copy_text(replica, given[i].host);
    }
    return members;
}

static void copy_options(struct replica *replica, const struct replica_options *options)
{
    replica->options = *options;
    replica->options.members = copy_members(replica, options->members, options->n_members);
    replica->options.moved = options->n_moved > 0 ? copy_members(replica, options->moved, options->n_moved) : nullptr;
    replica->options.name = copy_text(replica, options->name);
    replica->options.listen_host = copy_text(replica, options->listen_host);
    replica->options.advertise_http = copy_text(replica, options->advertise_http);
    replica->options.version = copy_text(replica, options->version);
    replica->options.boot_id = copy_text(replica, options->boot_id);
    replica->options.cluster_key = arena_copy(&replica->arena, options->cluster_key);
    replica->options.cluster_key_also = arena_copy(&replica->arena, options->cluster_key_also);
}

static void on_member_removed(struct replica *replica, struct member *member)
{
    forward_stream_lost(replica, member);
    install_member_removed(replica, member);
}

static void on_resigning(struct replica *replica)
{
    forward_refuse_foreign(replica, OPERATION_NO_LEADER);
}

/* Allocates a module's state, zeroed. It is freed with the replica's arena. */
static void *module_state_new(struct replica *replica, size_t size)
{
    void *state = arena_alloc(&replica->arena, size);
    CHECK(state != nullptr);
    return memset(state, 0, size);
}

static struct replica *replica_new(const struct replica_options *options)
{
    static const struct replica_hooks hooks = {
        .after_step = after_step,
        .member_removed = on_member_removed,
        .resigning = on_resigning,
    };
    struct replica *replica = calloc(1, sizeof *replica);
    CHECK(replica != nullptr);
    arena_init(&replica->arena, 0);
    arena_init(&replica->apply_arena, ENTRY_MEMORY_FACTOR * LIMIT_ENTRY_BYTES);
    arena_init(&replica->answer_arena, 64u * LIMIT_FRAME_HANDSHAKE_BYTES);
    replica->hooks = &hooks;
    replica->operations = module_state_new(replica, sizeof *replica->operations);
    replica->waiters = module_state_new(replica, sizeof *replica->waiters);
    replica->reads = module_state_new(replica, sizeof *replica->reads);
    replica->refusals = module_state_new(replica, sizeof *replica->refusals);
    replica->confirm = module_state_new(replica, sizeof *replica->confirm);
    replica->snapshots = module_state_new(replica, sizeof *replica->snapshots);
    replica->backup_view = module_state_new(replica, sizeof *replica->backup_view);
    replica->campaign = module_state_new(replica, sizeof *replica->campaign);
    replica->failover = module_state_new(replica, sizeof *replica->failover);
    replica->full_disk = module_state_new(replica, sizeof *replica->full_disk);
    replica->rollback = module_state_new(replica, sizeof *replica->rollback);
    replica->reconfigure = module_state_new(replica, sizeof *replica->reconfigure);
    replica->timetables = module_state_new(replica, sizeof *replica->timetables);
    replica->seen = module_state_new(replica, sizeof *replica->seen);
    replica->timeouts = module_state_new(replica, sizeof *replica->timeouts);
    copy_options(replica, options);
    founding_render_spec(replica->options.members, replica->options.n_members, &replica->spec);
    loop_random(options->loop, replica->run_id, sizeof replica->run_id);
    memcpy(&replica->waiters->seed, replica->run_id, sizeof replica->waiters->seed);
    replica->seen_reserve = true;
    replica->turn = (struct post){.run = turn, .data = replica};
    replica->tick_timer = loop_timer_open(options->loop, replica_tick, replica);
    replica->failover->timer = loop_timer_open(options->loop, failover_timer, replica);
    return replica;
}

enum error replica_open(const struct replica_options *options, struct replica **result, struct error_text *text)
{
    enum error error = check_options(options, text);
    if (error != ERROR_NONE) {
        return error;
    }
    struct replica *replica = replica_new(options);
    error = startup_settle_identity(replica, text);
    if (error == ERROR_NONE) {
        rollback_open(replica);
        error = dispatch_open(replica, text);
    }
    if (error != ERROR_NONE) {
        replica_free(replica, true);
        return error;
    }
    startup_begin(replica);
    loop_timer_start(options->loop, replica->tick_timer, REPLICA_TICK_MS);
    replica_want_turn(replica);
    *result = replica;
    return ERROR_NONE;
}
