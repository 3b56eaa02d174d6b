/* peer_handshake: identifies and authenticates both ends of a new connection. Each side sends a hello frame, which
 * names the sender, its cluster and its versions. With a cluster key, each side also sends a proof that it has the key.
 *
 *   dialler                         acceptor
 *   hello                     →     checked
 *   checked                   ←     hello, proof
 *   proof, then frames        →     checked, then the stream is up
 *
 * The acceptor sends its proof first, so the dialler's stream comes up only after the dialler has sent everything that
 * the acceptor needs to accept it. That proof also shows which key the acceptor has. During a key rotation, the dialler
 * accepts a second key (`cluster_key_also`) too, and then uses that key itself on this connection.
 *
 * A new connection replaces the peer's existing one only after its proof was verified. Replaying a recorded handshake
 * therefore has no effect, because the proof depends on the acceptor's fresh nonce.
 *
 * An unacceptable hello closes the connection, and the reason is logged. If the dialler can detect the same mismatch
 * (versions, key or cluster) in the acceptor's hello, the acceptor sends that hello before it closes, so that both
 * nodes log the reason.
 *
 * Nodes of different clusters never get a stream, but the acceptor learns whether the dialler is authentic (`foreign`
 * in peer.h). With a cluster key and no TLS, the dialler therefore sends its proof before it closes. That proof covers
 * two different cluster ids, so it can't open a stream anywhere. */
#include <stdio.h>
#include <string.h>

#include "peer/peer_internal.h"

static struct slice optional_text(const char *text)
{
    return text[0] != 0 ? slice_of(text) : (struct slice){0};
}

enum hello_kind { HELLO_PLAIN, HELLO_ACCEPTING, HELLO_REMOVED };

static void handshake_send_hello(struct stream *stream, struct slice to, enum hello_kind kind)
{
    struct peer_set *set = stream->set;
    struct frame frame = {.kind = FRAME_HELLO};
    struct frame_hello *hello = &frame.hello;
    frame_hello_set_versions(hello);
    hello->founding = stream->founding;
    memcpy(hello->cluster_id, set->cluster_id, sizeof hello->cluster_id); /* zero until peer_set_join */
    memcpy(hello->incarnation, set->options.incarnation, sizeof hello->incarnation);
    memcpy(hello->run_id, set->options.run_id, sizeof hello->run_id);
    loop_random(set->options.loop, hello->nonce, sizeof hello->nonce);
    hello->connection_number = stream->dialled ? stream->connection_number : stream->hello.connection_number;
    hello->name = slice_of(set->name);
    hello->to = to;
    hello->http_address = optional_text(set->http_address);
    hello->raft_address = optional_text(set->raft_address);
    hello->version = optional_text(set->version);
    hello->node_id = set->node_id;
    hello->removed = kind == HELLO_REMOVED;
    hello->keyed = set_is_keyed(set);
    struct frame_member_address hints[LIMIT_MEMBERS];
    if (kind == HELLO_ACCEPTING && !stream->founding) {
        hello->hints = hints;
        hello->n_hints = hints_collect(stream, hints);
    }
    frame_encode(&frame, &stream->own_hello);
    stream_send(stream, FRAME_HELLO, buffer_slice(&stream->own_hello));
}

void handshake_begin(struct stream *stream)
{
    handshake_send_hello(stream, slice_of(stream->peer->name), HELLO_PLAIN);
}

/* ---- checks of a received hello ---- */

static struct auth_transcript handshake_transcript(const struct stream *stream)
{
    struct slice own = buffer_slice(&stream->own_hello);
    struct slice theirs = buffer_slice(&stream->their_hello);
    return stream->dialled ? (struct auth_transcript){.dialer = own, .acceptor = theirs}
                           : (struct auth_transcript){.dialer = theirs, .acceptor = own};
}

/* The connections of one process are ordered by the numbers in their hellos. Those of two processes are ordered by
 * their arrival, because the end of a killed process's handshake can still arrive after its successor's. */
bool handshake_is_outdated(const struct stream *stream)
{
    const struct peer *peer = stream->peer;
    if (peer == nullptr) {
        return false; /* a stranger has no earlier connection */
    }
    const struct peer_newest *newest = stream->founding ? &peer->newest_founding : &peer->newest;
    bool is_same_run = memcmp(newest->run_id, stream->hello.run_id, sizeof newest->run_id) == 0;
    return newest->known && (is_same_run ? stream->hello.connection_number <= newest->connection_number
                                         : stream->accept_number < newest->accept_number);
}

/* Rejects the connection so that both nodes log the reason. An acceptor first sends its own hello, without a proof, and
 * the dialler finds the same mismatch in that hello. */
static void hello_refuse_both(struct stream *stream, const char *why)
{
    if (!stream->dialled) {
        handshake_send_hello(stream, stream->hello.name, HELLO_PLAIN);
    }
    stream_refuse(stream, NOTE_REFUSED, "%s", why);
}

/* Whether the sender could be a member that this node doesn't know yet, so that the `stranger` handler should
 * decide. */
static bool hello_may_be_welcome(const struct stream *stream)
{
    const struct peer_set *set = stream->set;
    const struct frame_hello *hello = &stream->hello;
    return set->joined && set->options.handlers->stranger != nullptr && !stream->dialled && !hello->founding &&
           hello->node_id != 0 && slice_is_present(hello->raft_address);
}

/* Whether a member of an existing cluster has dialled this node, although this node has joined no cluster yet, and
 * there is a `missed` handler to report that to. */
static bool hello_misses_us(const struct stream *stream)
{
    const struct peer_set *set = stream->set;
    return !set->joined && set->options.handlers->missed != nullptr && !stream->dialled && !stream->hello.founding;
}

/* Checks the sender's and the recipient's name in the hello. For an accepted connection, it also looks up
 * `stream->peer`, which stays NULL for an unknown name. Like the other checks, it rejects the connection if it
 * returns false. */
static bool hello_check_names(struct stream *stream)
{
    struct peer_set *set = stream->set;
    const struct frame_hello *hello = &stream->hello;
    struct slice own = slice_of(set->name);
    bool has_own_run_id = memcmp(hello->run_id, set->options.run_id, sizeof hello->run_id) == 0;
    if (!stream->dialled && has_own_run_id && slice_equal(hello->name, own) && !slice_equal(hello->to, own)) {
        stream_refuse(stream, NOTE_REFUSED, "the address of %.*s leads to this node itself", SLICE_PRINT(hello->to));
        return false;
    }
    if (has_own_run_id || slice_equal(hello->name, own)) {
        stream_refuse(stream, NOTE_REFUSED, "it has the same name as this node, %s", set->name);
        return false;
    }
    if (!slice_equal(hello->to, own)) {
        stream_refuse(stream, NOTE_REFUSED, "%.*s expects %.*s at this address, but this is %s",
                      SLICE_PRINT(hello->name), SLICE_PRINT(hello->to), set->name);
        return false;
    }
    if (stream->dialled) {
        if (!slice_equal(hello->name, slice_of(stream->peer->name))) {
            stream_refuse(stream, NOTE_REFUSED, "the node at that address is %.*s", SLICE_PRINT(hello->name));
            return false;
        }
        return true;
    }
    stream->peer = set_find(set, hello->name);
    if (stream->peer == nullptr && !hello_may_be_welcome(stream) && !hello_misses_us(stream)) {
        stream_refuse(stream, NOTE_REFUSED, "%.*s is not a member of this cluster", SLICE_PRINT(hello->name));
        return false;
    }
    return true;
}

struct slice address_host(struct slice address)
{
    size_t len = address.len;
    while (len > 0 && address.base[len - 1] != ':') {
        len--;
    }
    struct slice host = {address.base, len > 0 ? len - 1 : address.len};
    if (host.len >= 2 && host.base[0] == '[' && host.base[host.len - 1] == ']') {
        host = (struct slice){host.base + 1, host.len - 2};
    }
    return host;
}

static bool hello_proves(const struct stream *stream, struct slice name)
{
    char text[LIMIT_ADDRESS_BYTES + 1];
    if (name.len >= sizeof text || (name.len > 0 && memchr(name.base, 0, name.len) != nullptr)) {
        return false;
    }
    (void)snprintf(text, sizeof text, "%.*s", SLICE_PRINT(name));
    return stream->set->options.network->proves(stream->connection, text);
}

/* With TLS, checks that the other side's certificate is valid for its member name or its host. If a signature from the
 * CA were enough, any member could impersonate any other. For an unknown member, the name and the host can only be
 * taken from its own hello. */
static bool hello_check_certificate(struct stream *stream)
{
    const struct peer *peer = stream->peer;
    struct slice name = peer != nullptr ? slice_of(peer->name) : stream->hello.name;
    struct slice host = peer != nullptr ? slice_of(peer->host) : address_host(stream->hello.raft_address);
    if (stream->set->options.network->proves == nullptr || hello_proves(stream, name) || hello_proves(stream, host)) {
        return true;
    }
    stream_refuse(stream, NOTE_REFUSED, "its certificate is neither for %.*s nor for %.*s", SLICE_PRINT(name),
                  SLICE_PRINT(host));
    return false;
}

struct versions {
    uint32_t oldest;
    uint32_t newest;
};

/* Returns true if the two ranges of versions overlap, and otherwise rejects the connection. `does` is the phrase for
 * the log message, such as "speaks protocol". */
static bool hello_check_range(struct stream *stream, const char *does, struct versions theirs, struct versions ours)
{
    if (theirs.oldest <= ours.newest && theirs.newest >= ours.oldest) {
        return true;
    }
    char why[200];
    (void)snprintf(why, sizeof why, "it %s %u to %u, and this node %s %u to %u: install the newer batond on %s", does,
                   (unsigned)theirs.oldest, (unsigned)theirs.newest, does, (unsigned)ours.oldest, (unsigned)ours.newest,
                   theirs.newest < ours.oldest ? "it" : "this node");
    hello_refuse_both(stream, why);
    return false;
}

/* Checks that the sender supports RULES_VERSION_FLOOR, and that the two nodes share a protocol version and a snapshot
 * format. Above the floor, the nodes' feature versions may differ: the version in force is part of the replicated
 * state, and the replica raises it when every member supports the newer one. */
static bool hello_check_versions(struct stream *stream)
{
    const struct frame_hello *hello = &stream->hello;
    if (!frame_hello_supports_floor(hello)) {
        stream_refuse(stream, NOTE_REFUSED, "%s",
                      "its batond is older than 1.2.0: stop all nodes that run such a release, and upgrade them "
                      "together");
        return false;
    }
    struct frame_hello own = {0};
    frame_hello_set_versions(&own);
    return hello_check_range(stream, "speaks protocol",
                             (struct versions){hello->protocol_oldest, hello->protocol_newest},
                             (struct versions){own.protocol_oldest, own.protocol_newest}) &&
           hello_check_range(stream, "reads state format", (struct versions){hello->state_oldest, hello->state_newest},
                             (struct versions){own.state_oldest, own.state_newest});
}

static bool hello_check_key(struct stream *stream)
{
    const struct frame_hello *hello = &stream->hello;
    if (hello->keyed != set_is_keyed(stream->set)) {
        hello_refuse_both(stream, hello->keyed ? "it has a cluster key and this node has none: give all nodes the "
                                                 "same --cluster-key-file"
                                               : "it has no cluster key and this node has one: give all nodes the "
                                                 "same --cluster-key-file");
        return false;
    }
    return true;
}

static void handshake_send_proof(struct stream *stream);

/* Lets the `stranger` handler decide about a node of this cluster whose name or incarnation is unknown here. Such a
 * node can be a member, or even the leader, if this node's log is too far behind to contain its addition. */
static bool hello_check_stranger(struct stream *stream)
{
    struct peer_set *set = stream->set;
    const struct frame_hello *hello = &stream->hello;
    enum peer_stranger verdict = set->options.handlers->stranger(set->options.arg, hello);
    if (stream->state == STREAM_DEAD) {
        return false;
    }
    stream->peer = nullptr;
    if (verdict == PEER_STRANGER_WELCOME) {
        return true;
    }
    if (verdict == PEER_STRANGER_REMOVED) {
        handshake_send_hello(stream, hello->name, HELLO_REMOVED);
        if (set_is_keyed(set)) {
            handshake_send_proof(stream);
        }
    }
    stream_refuse(stream, NOTE_REFUSED, "%.*s %s", SLICE_PRINT(hello->name),
                  verdict == PEER_STRANGER_REMOVED ? "was removed from this cluster, and is being notified"
                                                   : "is not a member of this cluster with this data directory");
    return false;
}

/* Closes the connection of an authenticated member of another cluster, and reports it. */
static void handshake_end_foreign(struct stream *stream)
{
    struct peer_set *set = stream->set;
    stream_fail(stream, PEER_END_BROKEN);
    if (set->options.handlers->foreign != nullptr) {
        set->options.handlers->foreign(set->options.arg, &stream->hello);
    }
}

/* Rejects a node of another cluster, so that both nodes log the reason. With TLS, the dialler's certificate has
 * authenticated it. With only a cluster key, the acceptor leaves the connection open for the dialler's proof. */
static void hello_refuse_foreign(struct stream *stream)
{
    bool needs_proof = set_is_keyed(stream->set) && stream->set->options.network->proves == nullptr;
    stream_note_refusal(stream, NOTE_REFUSED, "it belongs to another cluster");
    if (stream->state == STREAM_DEAD) {
        return;
    }
    if (stream->dialled) {
        if (needs_proof) {
            handshake_send_proof(stream);
        }
        stream_fail(stream, PEER_END_BROKEN);
        return;
    }
    handshake_send_hello(stream, stream->hello.name, HELLO_PLAIN);
    if (needs_proof) {
        stream->foreign = true;
        stream->state = STREAM_PROOF;
    } else {
        handshake_end_foreign(stream);
    }
}

static bool hello_check_cluster(struct stream *stream)
{
    struct peer_set *set = stream->set;
    const struct peer *peer = stream->peer;
    const struct frame_hello *hello = &stream->hello;
    if (stream->dialled && hello->founding != stream->founding) {
        stream_refuse(stream, NOTE_REFUSED, "%s", "its response is for a different request");
        return false;
    }
    if (stream->founding) {
        return true; /* a bootstrap connection needs no matching cluster id or incarnation */
    }
    if (!set->joined) {
        if (hello_misses_us(stream)) {
            set->options.handlers->missed(set->options.arg, hello);
        }
        if (stream->state == STREAM_DEAD) {
            return false;
        }
        /* Not logged: it is normal that members that finished bootstrap before this node keep dialling it. */
        stream_fail(stream, PEER_END_BROKEN);
        return false;
    }
    if (memcmp(hello->cluster_id, set->cluster_id, sizeof hello->cluster_id) != 0) {
        hello_refuse_foreign(stream);
        return false;
    }
    bool is_known = peer != nullptr && peer->has_incarnation &&
                    memcmp(hello->incarnation, peer->incarnation, sizeof hello->incarnation) == 0;
    if (!is_known && hello_may_be_welcome(stream)) {
        return hello_check_stranger(stream);
    }
    if (!peer->has_incarnation || memcmp(hello->incarnation, peer->incarnation, sizeof hello->incarnation) != 0) {
        stream_refuse(stream, NOTE_REFUSED, "%s",
                      "its data directory differs from the one registered for this member (another incarnation)");
        return false;
    }
    return true;
}

static bool hello_check(struct stream *stream)
{
    if (!hello_check_names(stream)) {
        return false;
    }
    if (!stream->dialled) {
        stream->founding = stream->hello.founding;
    }
    if (!hello_check_certificate(stream) || !hello_check_versions(stream) || !hello_check_key(stream) ||
        !hello_check_cluster(stream)) {
        return false;
    }
    if (stream->dialled ? stream->hello.connection_number != stream->connection_number
                        : handshake_is_outdated(stream)) {
        stream_refuse(stream, NOTE_REFUSED, "%s",
                      stream->dialled ? "its response is for a different connection"
                                      : "a newer connection from it was already accepted");
        return false;
    }
    return true;
}

/* ---- proofs ---- */

static struct slice handshake_key(const struct stream *stream)
{
    return buffer_slice(stream->keyed_also ? &stream->set->cluster_key_also : &stream->set->cluster_key);
}

static void handshake_send_proof(struct stream *stream)
{
    struct auth_transcript transcript = handshake_transcript(stream);
    struct frame frame = {.kind = FRAME_PROOF};
    auth_prove(handshake_key(stream), stream->dialled ? AUTH_DIALER : AUTH_ACCEPTOR, &transcript, frame.proof.mac);
    stream_send_frame(stream, &frame);
}

static bool handshake_proves(const struct stream *stream, const uint8_t mac[AUTH_MAC_BYTES])
{
    uint8_t expected[AUTH_MAC_BYTES];
    struct auth_transcript transcript = handshake_transcript(stream);
    auth_prove(handshake_key(stream), stream->dialled ? AUTH_ACCEPTOR : AUTH_DIALER, &transcript, expected);
    return auth_equal(mac, expected, sizeof expected);
}

/* Derives the connection's keys. From the next frame on, frames carry a MAC. Each direction has its own key and its own
 * sequence numbers, which start at 0. */
static void handshake_take_keys(struct stream *stream)
{
    struct slice key = handshake_key(stream);
    struct auth_transcript transcript = handshake_transcript(stream);
    enum auth_side own = stream->dialled ? AUTH_DIALER : AUTH_ACCEPTOR;
    enum auth_side theirs = stream->dialled ? AUTH_ACCEPTOR : AUTH_DIALER;
    stream->sending = (struct framing_seal){.tagger = auth_open(key, own, &transcript)};
    stream->receiving = (struct framing_seal){.tagger = auth_open(key, theirs, &transcript)};
}

/* Completes a handshake whose checks have all passed. If the dialled peer reports that this node was removed, it closes
 * the stream and calls `removed`. Otherwise it brings the stream up, after adding a stranger through `welcome`. */
static void handshake_end(struct stream *stream)
{
    struct peer_set *set = stream->set;
    const struct peer_handlers *handlers = set->options.handlers;
    if (stream->dialled && stream->hello.removed) {
        struct peer *peer = stream->peer;
        stream_fail(stream, PEER_END_BROKEN);
        if (handlers->removed != nullptr && !set->closed) {
            handlers->removed(set->options.arg, peer);
        }
        return;
    }
    if (stream->peer == nullptr) {
        stream->peer = handlers->welcome(set->options.arg, &stream->hello);
        if (stream->state == STREAM_DEAD) {
            return;
        }
        if (stream->peer == nullptr) {
            stream_refuse(stream, NOTE_REFUSED, "there is no free peer slot for %.*s", SLICE_PRINT(stream->hello.name));
            return;
        }
    }
    stream_come_up(stream);
}

void handshake_take_hello(struct stream *stream, struct slice body)
{
    struct frame frame;
    struct error_text text = {""};
    buffer_append_slice(&stream->their_hello, body);
    if (frame_decode(FRAME_HELLO, buffer_slice(&stream->their_hello), &stream->hello_arena, &frame, &text) !=
        ERROR_NONE) {
        stream_refuse(stream, NOTE_FRAME, "a malformed hello: %s", text.text);
        return;
    }
    stream->hello = frame.hello;
    if (!hello_check(stream)) {
        return;
    }
    if (!stream->dialled) {
        handshake_send_hello(stream, stream->hello.name, HELLO_ACCEPTING);
    }
    if (!set_is_keyed(stream->set)) {
        handshake_end(stream);
        return;
    }
    if (!stream->dialled) {
        handshake_send_proof(stream);
    }
    stream->state = STREAM_PROOF;
}

void handshake_take_proof(struct stream *stream, struct slice body)
{
    struct frame frame;
    struct arena arena;
    struct error_text text = {""};
    arena_init(&arena, LIMIT_FRAME_HANDSHAKE_BYTES);
    enum error error = frame_decode(FRAME_PROOF, body, &arena, &frame, &text);
    arena_close(&arena);
    bool is_right = error == ERROR_NONE && handshake_proves(stream, frame.proof.mac);
    /* During a key rotation, the side that proves first may have either key. */
    bool is_first_proof = stream->dialled || stream->foreign;
    if (error == ERROR_NONE && !is_right && is_first_proof && stream->set->cluster_key_also.len > 0) {
        stream->keyed_also = true;
        is_right = handshake_proves(stream, frame.proof.mac);
    }
    if (!is_right) {
        stream_refuse(stream, NOTE_REFUSED,
                      "authentication failed: it has another cluster key (every byte of the key file counts, a final "
                      "newline too: compare the files with sha256sum), or its hello was altered");
        return;
    }
    if (stream->foreign) {
        handshake_end_foreign(stream);
        return;
    }
    /* A newer connection of the peer may have completed its handshake since this one's hello was checked. */
    if (!stream->dialled && handshake_is_outdated(stream)) {
        stream_refuse(stream, NOTE_REFUSED, "%s", "a newer connection from it was already accepted");
        return;
    }
    if (stream->dialled) {
        handshake_send_proof(stream);
    }
    handshake_take_keys(stream);
    handshake_end(stream);
}
