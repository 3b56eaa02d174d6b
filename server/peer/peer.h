/* peer: the connections between the members of a cluster. They carry frames (codec/frame.h): Raft messages, forwarded
 * operations and snapshots. The module owns the listener, the connections and their send queues, and reconnects by
 * itself. It knows members by name and incarnation, and knows nothing of terms, logs or locks.
 *
 * The replica opens one peer_set, adds a peer for each other member, and sends with peer_send. It receives frames and
 * stream events through peer_handlers. Everything runs on the event loop's thread.
 *
 * A stream is a one-way connection that the sender dials, so two members have two streams. Both sides first send a
 * hello and, if there is a cluster key, prove that they know it. Each later frame carries a checksum or, with a key, a
 * MAC that covers its sequence number, which exposes altered, replayed, reordered and reflected frames. Once a peer's
 * newer connection is accepted, nothing from its older one is delivered. Invalid input uses bounded resources, closes
 * the connection, and is reported through `note`.
 *
 * A *hello* is the frame in which a node introduces itself. *Bootstrap* is a new cluster's first phase, in which
 * nodes only ask each other who founded it (*founding* questions and answers). */
#ifndef BATON_PEER_PEER_H
#define BATON_PEER_PEER_H

#include <stddef.h>
#include <stdint.h>

#include "base/check.h"
#include "base/error.h"
#include "base/loop.h"
#include "base/slice.h"
#include "codec/frame.h"
#include "peer/network.h"

struct peer_set;
struct peer; /* one other member; owned by its set */

enum peer_end {
    /* The peer closed or reset the connection, or died. Every complete frame that arrived was delivered. */
    PEER_END_OF_FILE,
    PEER_END_BROKEN,   /* a timeout, a network error or an invalid frame */
    PEER_END_REPLACED, /* a newer connection of the same peer was accepted */
};

/* What to do with a stranger: a node that claims to be in this cluster, but whose name or incarnation wasn't given to
 * peer_add. */
enum peer_stranger {
    PEER_STRANGER_REFUSED,
    PEER_STRANGER_REMOVED, /* a former member: tell it that it was removed, and close */
    PEER_STRANGER_WELCOME, /* a new member: call `welcome` once it has authenticated */
};

struct peer_handlers {
    /* Delivers one frame, in stream order. The frame is valid until the handler returns. Handshake and bootstrap frames
     * (the kinds below FRAME_REQUEST_VOTE) never arrive here. The handler may send to `peer`, or remove it. */
    void (*frame)(void *arg, struct peer *peer, const struct frame *frame);
    /* The stream from the peer to this node has opened or closed. */
    void (*inbound_up)(void *arg, struct peer *peer, const struct frame_hello *hello);
    void (*inbound_down)(void *arg, struct peer *peer, enum peer_end end);
    /* The stream from this node to the peer has opened or closed. outbound_down also reports a failed dial, with
     * `refused` if nothing listens on the peer's port at its configured host. Bootstrap connections call none of these
     * four handlers. */
    void (*outbound_up)(void *arg, struct peer *peer, const struct frame_hello *hello);
    void (*outbound_down)(void *arg, struct peer *peer, bool refused);
    /* Bootstrap (replica/cluster/bootstrap.h): a peer asks who founded the cluster. The handler fills in `answer`,
     * whose slices must stay valid until the next call, or returns false to close the connection without an answer. */
    bool (*founding_question)(void *arg, const struct frame_founding_question *question,
                              struct frame_founding_answer *answer);
    void (*founding_answer)(void *arg, struct peer *peer, const struct frame_founding_answer *answer);
    /* Decides about a stranger, whose `hello` has a node id and an address. If this handler is NULL, strangers are
     * refused, and `welcome` isn't needed. */
    enum peer_stranger (*stranger)(void *arg, const struct frame_hello *hello);
    /* Adds an authenticated stranger with peer_add, and returns the peer, or NULL if there is no room. */
    struct peer *(*welcome)(void *arg, const struct frame_hello *hello);
    /* The peer reports that this node was removed from the cluster. With a cluster key, the report is authenticated.
     * May be NULL. */
    void (*removed)(void *arg, struct peer *peer);
    /* This node has no cluster yet, but a member of an existing cluster has dialled it by name. The hello is not
     * authenticated, except by its certificate if TLS is on. May be NULL. */
    void (*missed)(void *arg, const struct frame_hello *hello);
    /* A member of another cluster has dialled this node by name, and was rejected. It is authenticated by its
     * certificate if TLS is on, or else by the cluster key if there is one. May be NULL. */
    void (*foreign)(void *arg, const struct frame_hello *hello);
    /* Reports a message for the log, such as a rejected connection. `about` is the peer's name, or the remote address
     * if the peer is unknown. Each cause is limited to a few messages a second. */
    void (*note)(void *arg, struct slice about, const char *sentence);
};

struct peer_set_options {
    const struct loop *loop;
    const struct network *network;
    const char *name;
    const char *listen_host;
    uint16_t listen_port;
    const char *http_address; /* this node's HTTP address, which its hellos advertise */
    const char *raft_address; /* this node's peer address, also advertised; may be NULL */
    const char *version;      /* the version of this build; may be NULL */
    uint8_t incarnation[16];
    uint8_t run_id[16];
    struct slice cluster_key;      /* copied; at least 32 bytes, or absent: frames then carry only checksums */
    struct slice cluster_key_also; /* copied; for key rotation: a second key that a dialled peer may use, or absent */
    uint64_t stall_ms;             /* a stream that can't send its queued bytes for this long is closed */
    const struct peer_handlers *handlers;
    void *arg;
};

/* Starts listening. If that fails, it returns ERROR_NETWORK, and `text` has the address and advice. Returns
 * ERROR_INVALID if the cluster key is too short. */
enum error peer_set_open(const struct peer_set_options *options, struct peer_set **set, struct error_text *text)
    MUST_CHECK;
/* Closes all connections and frees the set, without calling any handler. */
void peer_set_close(struct peer_set *set);
uint16_t peer_set_port(const struct peer_set *set);

/* Ends the bootstrap phase, and closes its connections. From now on, a peer must present this cluster id and the
 * incarnation that was given to peer_add or peer_set_incarnation. A node with another name or incarnation may be passed
 * to the `stranger` handler. */
void peer_set_join(struct peer_set *set, const uint8_t cluster_id[16]);

/* Sets the node id that later hellos announce. */
void peer_set_node_id(struct peer_set *set, uint64_t node_id);

/* Adds a peer. The set dials it once there is a founding question for it or, after peer_set_join, a known incarnation.
 * It redials indefinitely, with a jittered back-off from 50 ms to 2 s. During bootstrap, `incarnation` may be NULL, and
 * any is accepted. `data` is for the caller (peer_data). */
struct peer *peer_add(struct peer_set *set, const char *name, const char *host, uint16_t port,
                      const uint8_t *incarnation, void *data);
/* If the incarnation changes, the peer's streams are closed without calling a handler. After peer_set_join, a peer
 * without an incarnation is neither dialled nor accepted. */
void peer_set_incarnation(struct peer *peer, const uint8_t incarnation[16]);
/* Changes the address for later dials. An open stream stays open, because the peer's identity was already checked. */
void peer_set_address(struct peer *peer, const char *host, uint16_t port);
void peer_remove(struct peer *peer);
const char *peer_name(const struct peer *peer);
void *peer_data(const struct peer *peer);

/* Asks the peer repeatedly, until peer_set_join, who founded the cluster. Responses go to founding_answer. */
void peer_ask_founding(struct peer *peer, const struct frame_founding_question *question);

/* Copies a frame into the peer's send queue. Returns false if the stream is down or the queue is full. True doesn't
 * guarantee delivery. Frames of one priority keep their order: Raft messages go first, then operations, then snapshot
 * chunks.
 *
 * An AppendEntries with entries flushes the queue before this function returns, so that a follower's disk write
 * overlaps with the leader's. For other frames, the queue is flushed at the end of the loop iteration. A flush stops
 * once the network holds LIMIT_PEER_SEND_AHEAD_BYTES of unsent data, and the rest follows as that data drains. */
bool peer_send(struct peer *peer, const struct frame *frame) MUST_CHECK;
/* Like peer_send, but the flush is put off until the next peer_send to this peer, for at most LIMIT_PEER_DEFER_MS. A
 * queue that has reached LIMIT_PEER_SEND_AHEAD_BYTES is flushed at once. */
bool peer_send_deferred(struct peer *peer, const struct frame *frame) MUST_CHECK;
/* Flushes the queues of all peers now (see peer_send), instead of at the end of the loop iteration. Calls no
 * handler. */
void peer_set_flush(struct peer_set *set);
bool peer_is_up(const struct peer *peer); /* whether the outbound stream has completed its handshake */
bool peer_is_inbound_up(const struct peer *peer);
size_t peer_queued(const struct peer *peer); /* bytes for this peer that the kernel hasn't accepted yet */
/* Dials now instead of waiting for the back-off, to find out whether a leader is really gone. If a connection still
 * seems to be open, it is left alone, and the dial follows as soon as it closes. */
void peer_redial(struct peer *peer);

#endif
