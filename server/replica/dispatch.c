/* dispatch: implements the callbacks of the peer module. on_frame receives every frame that a member sends after the
 * handshake, and routes it by kind: Raft messages to raft_io.c, forwarded operations and their outcomes to
 * requests/forward.c, and so on. The other callbacks tell the replica's modules that a stream has opened or closed. */
#include "replica/dispatch.h"

#include <stdio.h>
#include <string.h>

#include "replica/cluster/bootstrap.h"
#include "replica/cluster/failover.h"
#include "replica/cluster/members.h"
#include "replica/cluster/rollback.h"
#include "replica/cluster/unknown_peers.h"
#include "replica/libraft/workarounds.h"
#include "replica/presence/seen.h"
#include "replica/raft_io.h"
#include "replica/requests/confirm.h"
#include "replica/requests/forward.h"
#include "replica/requests/read_index.h"
#include "replica/requests/wait_cancel.h"
#include "replica/snapshot/install.h"
#include "replica/startup.h"
#include "replica/state/address.h"
#include "replica/state/health.h"
#include "replica/state/state.h"
#include "replica/timetables/zones.h"

/* ---- frames ---- */

static void note_contact(const struct replica *replica, struct member *member)
{
    member->heard = true;
    member->heard_ns = replica_now_ns(replica);
}

/* True for the requests that a follower sends to its leader. They are dropped if they come from a guest (a node that
 * isn't in the local configuration, see cluster/unknown_peers.c): a leader's configuration lists all members, so the
 * sender would be an unverified outsider. */
static bool is_for_members(const struct frame *frame)
{
    return frame->kind == FRAME_OPERATIONS || frame->kind == FRAME_CANCEL || frame->kind == FRAME_READ_INDEX;
}

/* Handles the periodic reports, and returns false for any other frame. A report doesn't show that its sender takes part
 * in Raft, so it doesn't count as contact with the member. */
static bool on_report(struct replica *replica, struct member *member, const struct frame *frame)
{
    switch (frame->kind) {
    case FRAME_CLOCK:
        wall_clock_take(replica, member, &frame->clock);
        return true;
    case FRAME_ZONES:
        zones_take(replica, member, &frame->zones);
        return true;
    case FRAME_SEEN:
        seen_take(replica, &frame->seen);
        return true;
    case FRAME_HEALTH:
        member_health_store(replica, member, &frame->health);
        return true;
    default:
        return false;
    }
}

static void on_frame(void *arg, struct peer *peer, const struct frame *frame)
{
    struct replica *replica = arg;
    struct member *member = peer_data(peer);
    if (replica->dead) {
        return;
    }
    member->alive_ns = replica_now_ns(replica);
    if (on_report(replica, member, frame)) {
        return;
    }
    note_contact(replica, member);
    if (frame->kind == FRAME_WATERMARK) { /* handled even while the snapshot is being loaded */
        rollback_take_watermark(replica, member, &frame->watermark);
        return;
    }
    if (!replica_running(replica) || member->id == 0 || rollback_is_fenced(replica) ||
        (member->is_guest && is_for_members(frame))) {
        return;
    }
    switch (frame->kind) {
    case FRAME_INSTALL_SNAPSHOT:
        install_take_descriptor(replica, member, &frame->install_snapshot);
        return;
    case FRAME_SNAPSHOT_CHUNK:
        install_take_chunk(replica, member, &frame->snapshot_chunk);
        return;
    case FRAME_SNAPSHOT_ACK:
        install_take_ack(replica, member, &frame->snapshot_ack);
        return;
    case FRAME_OPERATIONS:
        forward_take_operations(replica, member, &frame->operations);
        return;
    case FRAME_OUTCOMES:
        forward_take_outcomes(replica, member, &frame->outcomes);
        return;
    case FRAME_CANCEL:
        wait_cancel_take(replica, member, &frame->cancel);
        return;
    case FRAME_READ_INDEX:
        reads_take_request(replica, member, &frame->read_index);
        return;
    case FRAME_READ_INDEX_RESULT:
        reads_take_result(replica, member, &frame->read_index_result);
        return;
    case FRAME_CONFIRM:
        confirm_take_frame(replica, member, &frame->confirm);
        return;
    case FRAME_APPEND_ENTRIES_RESULT:
        if (rollback_admits_result(replica, member, &frame->append_entries_result)) {
            raft_side_receive(replica, member, frame);
        }
        return;
    default:
        raft_side_receive(replica, member, frame);
        return;
    }
}

static void take_hello(const struct replica *replica, struct member *member, const struct frame_hello *hello)
{
    note_contact(replica, member);
    member->rules_newest = hello->rules_newest;
    if (slice_is_present(hello->version)) {
        (void)snprintf(member->version, sizeof member->version, "%.*s", SLICE_PRINT(hello->version));
    }
    if (hello->http_address.len > 0 && hello->http_address.len < sizeof member->advertised) {
        memcpy(member->advertised, hello->http_address.base, hello->http_address.len);
        member->advertised[hello->http_address.len] = 0;
    }
}

static void log_stream(const struct replica *replica, const struct member *member, const char *message)
{
    log_info(replica->options.log, message, LOG_TEXT("peer", member->address.name),
             LOG_TEXT("address", member->address.raft));
}

static void on_inbound_up(void *arg, struct peer *peer, const struct frame_hello *hello)
{
    struct replica *replica = arg;
    struct member *member = peer_data(peer);
    if (replica->dead) {
        return;
    }
    take_hello(replica, member, hello);
    member_follow(member, hello->raft_address);
    memcpy(member->run_id, hello->run_id, sizeof member->run_id);
    member->alive_ns = replica_now_ns(replica);
    wait_cancel_member_begins(replica, member);
    log_stream(replica, member, "peer stream accepted");
    failover_stream_up(replica, member);
    replica_want_turn(replica);
}

static void stream_lost(struct replica *replica, struct member *member)
{
    if (replica->stage != STAGE_RUNNING) {
        return;
    }
    forward_stream_lost(replica, member);
    reads_stream_lost(replica, member);
    replica_want_turn(replica);
}

static void on_inbound_down(void *arg, struct peer *peer, enum peer_end end)
{
    struct replica *replica = arg;
    struct member *member = peer_data(peer);
    if (replica->dead) {
        return;
    }
    if (end != PEER_END_REPLACED) {
        log_stream(replica, member, "peer stream ended");
    }
    stream_lost(replica, member);
    install_stream_lost(replica, member);
    member_health_forget(member);
    if (replica_running(replica)) {
        (void)guards_stream_ended(&replica->guards, member->id);
        if (end != PEER_END_REPLACED) {
            failover_stream_ended(replica, member);
        }
    }
}

static void on_outbound_up(void *arg, struct peer *peer, const struct frame_hello *hello)
{
    struct replica *replica = arg;
    struct member *member = peer_data(peer);
    if (replica->dead) {
        return;
    }
    take_hello(replica, member, hello);
    log_stream(replica, member, "peer connected");
    rollback_stream_up(replica, member);
    wall_clock_stream_up(replica, member);
    install_stream_up(replica, member);
    replica_want_turn(replica);
}

static void on_outbound_down(void *arg, struct peer *peer, bool refused)
{
    struct replica *replica = arg;
    struct member *member = peer_data(peer);
    if (replica->dead) {
        return;
    }
    stream_lost(replica, member);
    if (replica_running(replica)) {
        failover_dial_failed(replica, member, refused);
    }
}

/* ---- bootstrap questions and responses ---- */

static bool on_founding_question(void *arg, const struct frame_founding_question *question,
                                 struct frame_founding_answer *answer)
{
    struct replica *replica = arg;
    const struct storage_identity *identity = replica->dead ? nullptr : storage_identity(replica->options.storage);
    if (identity == nullptr) {
        return false;
    }
    const struct frame_member *founders = nullptr;
    size_t n_founders = 0;
    arena_clear(&replica->answer_arena);
    if (identity->initialised && identity->founders.len > 0 &&
        founding_decode_founders(identity->founders, &replica->answer_arena, &founders, &n_founders) != ERROR_NONE) {
        replica_fatal(replica, REPLICA_EXIT_DATA, "the initial members in the identity file can't be read");
        return false;
    }
    /* `spec` is the initial member list (`--cluster`), and the asker disregards a response whose list differs from
     * its own. A node that joined later or was restored has no founders, and no original list to compare, so it
     * repeats the asker's list. */
    struct slice spec = identity->initialised && n_founders == 0 ? question->spec : identity->spec;
    founding_reply(spec, replica->options.name, identity->incarnation, founders, n_founders, !identity->initialised,
                   answer);
    return true;
}

static void on_founding_answer(void *arg, struct peer *peer, const struct frame_founding_answer *answer)
{
    struct replica *replica = arg;
    if (replica->dead || replica->stage != STAGE_FOUNDING || replica->founding == nullptr) {
        return;
    }
    note_contact(replica, peer_data(peer));
    startup_founding_changed(replica, founding_take(replica->founding, peer_name(peer), answer));
}

static void on_note(void *arg, struct slice about, const char *sentence)
{
    struct replica *replica = arg;
    if (!replica->dead) {
        log_warning(replica->options.log, "peer", LOG_SLICE("about", about), LOG_TEXT("note", sentence));
    }
}

/* Appends the address at which other members reach this node to `text`, with a terminating NUL. */
static void render_own_raft_address(const struct replica *replica, struct buffer *text)
{
    const struct replica_member *own = members_find_own(replica);
    address_render_host_port(own->host, own->raft_port, text);
    buffer_append(text, "", 1);
}

enum error dispatch_open(struct replica *replica, struct error_text *text)
{
    static const struct peer_handlers handlers = {
        .frame = on_frame,
        .inbound_up = on_inbound_up,
        .inbound_down = on_inbound_down,
        .outbound_up = on_outbound_up,
        .outbound_down = on_outbound_down,
        .founding_question = on_founding_question,
        .founding_answer = on_founding_answer,
        .stranger = unknown_peers_judge,
        .welcome = unknown_peers_welcome,
        .removed = unknown_peers_tell_removed,
        .missed = unknown_peers_miss_us,
        .foreign = unknown_peers_meet_foreign,
        .note = on_note,
    };
    const struct replica_options *options = &replica->options;
    struct buffer raft_address;
    buffer_init(&raft_address);
    render_own_raft_address(replica, &raft_address);
    struct peer_set_options peer_options = {
        .loop = options->loop,
        .network = options->network,
        .name = options->name,
        .listen_host = options->listen_host,
        .listen_port = options->listen_port,
        .http_address = options->advertise_http,
        .raft_address = (const char *)raft_address.base,
        .version = options->version,
        .cluster_key = options->cluster_key,
        .cluster_key_also = options->cluster_key_also,
        .stall_ms = 2ull * options->election_timeout_ms,
        .handlers = &handlers,
        .arg = replica,
    };
    memcpy(peer_options.run_id, replica->run_id, sizeof peer_options.run_id);
    memcpy(peer_options.incarnation, storage_identity(options->storage)->incarnation, sizeof peer_options.incarnation);
    enum error error = peer_set_open(&peer_options, &replica->peers, text);
    buffer_close(&raft_address);
    return error;
}
