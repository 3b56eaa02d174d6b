/* peer_internal: the structs and functions that the files of the peer module share.
 *
 *   peer.c            adds and removes peers, and dials them with back-off
 *   peer_stream.c     runs one connection, and splits the received bytes into frames
 *   peer_handshake.c  exchanges the hellos and the proofs of the cluster key
 *   peer_hint.c       remembers the last IP address of each member, in case DNS is stale
 *   peer_send.c       sends queued frames, and detects stalled streams
 *   peer_note.c       rate-limits messages for the log
 *
 * A *bootstrap* stream (`founding`) carries only founding questions and answers (peer_ask_founding in peer.h).
 *
 * Every callback from the loop or the network runs between set_enter and set_leave. In between, a closed stream or
 * removed peer is only marked and unlinked, and the outermost set_leave frees it. So a handler may remove its peer or
 * close the whole set, and its caller only has to check whether the stream is dead.
 *
 * A *stranger* claims to be in this cluster, but its name or incarnation is unknown here. A *hint* is the IP address at
 * which a member was last seen. */
#ifndef BATON_PEER_PEER_INTERNAL_H
#define BATON_PEER_PEER_INTERNAL_H

#include <netinet/in.h>

#include "base/limits.h"
#include "peer/peer.h"
#include "peer/peer_auth.h"
#include "peer/peer_framing.h"
#include "peer/peer_queue.h"

#define PEER_BACKOFF_MIN_MS 50u
#define PEER_BACKOFF_MAX_MS 2000u
#define PEER_GOOD_MS        1000u /* a connection that stayed up for this long resets the back-off */
#define PEER_HURRIED_MS     300u  /* the shortened timeout of an outbound handshake (peer_seen_alive) */
#define PEER_ASK_MS         250u  /* the delay between a founding answer and the next question */

enum note_cause {
    NOTE_REFUSED, /* a hello, proof or certificate was rejected */
    NOTE_FRAME,   /* a frame is invalid, or not expected on this stream */
    NOTE_SILENT,  /* a handshake or a founding answer took too long */
    NOTE_STALLED,
    NOTE_DIAL,
    NOTE_CAUSES,
};

struct note_window {
    uint64_t began_ms;
    unsigned said;
    uint64_t kept; /* messages suppressed since the last one that was logged */
};

enum stream_state {
    STREAM_OPENING, /* dialled, not connected yet */
    STREAM_HELLO,   /* waiting for the other side's hello */
    STREAM_PROOF,   /* waiting for the other side's proof of the cluster key */
    STREAM_UP,
    STREAM_DEAD, /* closed; freed by set_leave */
};

/* One connection, listed in `set->streams` until it is dead. A dialled stream is its peer's `outbound` from the start.
 * An accepted stream becomes its peer's `inbound` or `founding_inbound` when its handshake is complete. */
struct stream {
    struct stream *next, *previous;
    struct peer_set *set;
    struct peer *peer; /* if accepted: NULL until the hello arrives, or for a stranger until the handshake ends */
    struct connection *connection;
    struct timer *timer; /* the timeout for the handshake, and for a founding answer */
    unsigned patience_ms;
    enum stream_state state;
    bool dialled;
    bool founding;
    bool hinted;     /* dialled at the peer's last seen IP address (peer_hint.c), not at its host name */
    bool half_open;  /* accepted and still in its handshake; counted in `set->half_open` */
    bool keyed_also; /* the other side has proved `set->cluster_key_also`, so both sides use that key */
    bool foreign;    /* accepted from a member of another cluster, and open only until its proof arrives */
    char remote[80];
    uint64_t connection_number; /* if dialled: the number in its hello, which grows with each dial */
    uint64_t accept_number;     /* if accepted: grows with each connection that this node accepts */

    struct framing_seal sending, receiving;
    struct buffer partial; /* the received part of an incomplete frame; empty between frames */

    /* The handshake's data, freed when it is complete. `hello` points into `their_hello` and `hello_arena`. */
    struct buffer own_hello, their_hello;
    struct arena hello_arena;
    struct frame_hello hello;
};

/* Identifies the newest connection that was accepted from a peer, so that older ones can be rejected. */
struct peer_newest {
    bool known;
    uint8_t run_id[16];
    uint64_t connection_number;
    uint64_t accept_number;
};

struct peer_hint {
    char name[LIMIT_NAME_BYTES + 1]; /* the member's name; empty if the entry is unused */
    char host[INET6_ADDRSTRLEN];
};

struct peer {
    struct peer *next, *previous;
    struct peer_set *set;
    void *data;
    char *name;
    char *host;
    uint16_t port;
    bool has_incarnation;
    uint8_t incarnation[16];

    struct stream *outbound;         /* the dialled stream, in any state; NULL if there is none, as during back-off */
    struct stream *inbound;          /* NULL, or an accepted stream that is up */
    struct stream *founding_inbound; /* like `inbound`, for the peer's founding questions */
    struct peer_newest newest, newest_founding;

    struct timer *dial_timer; /* starts the next dial, or on a bootstrap stream the next founding question */
    uint64_t backoff_ms;      /* the upper bound of the next random delay before a dial */
    uint64_t dialled_ms;
    uint64_t up_ms;
    uint8_t outbound_run_id[16]; /* the run id of the process that `outbound` reached; valid while peer_is_up */
    bool redial_wanted;          /* skip the back-off when the current outbound connection ends */
    bool dials_hint_next;
    unsigned closed_handshakes; /* handshakes that the peer closed since the last success; the second is logged */
    int last_dial_end;          /* the `enum connection_end` of the last failed dial, or −1; repeats aren't logged */
    struct buffer question;     /* the encoded founding question; empty if there is none */

    /* The state of peer_send.c. `handed` counts the bytes passed to the network on the outbound stream. `handed` minus
     * the network's `unsent` is what the kernel has accepted, and the stream is stalled if that stops growing. */
    struct queue queue;
    struct post flush;
    struct timer *defer_timer;
    bool defer_armed;
    struct timer *stall_timer;
    bool stall_armed;
    unsigned stall_looks; /* stall checks without progress since `stall_since_ms` */
    uint64_t handed;
    uint64_t stall_taken;
    uint64_t stall_since_ms;
};

struct peer_set {
    struct peer_set_options options; /* its strings point to the copies below, and its keys are cleared */
    char *name;
    char *http_address;
    char *raft_address;
    char *version;
    uint64_t node_id;
    struct buffer cluster_key;      /* empty if there is no key */
    struct buffer cluster_key_also; /* empty if there is no second key */
    struct listener *listener;
    bool joined;
    uint8_t cluster_id[16];
    uint64_t connections; /* the connection number of the latest dial */
    uint64_t accepts;     /* the accept number of the latest accepted connection */
    struct peer *peers;
    struct stream *streams; /* oldest first */
    struct stream *last_stream;
    size_t half_open;
    struct arena arena;    /* memory for the decoded frame that is being delivered */
    struct buffer scratch; /* a handshake or bootstrap frame while it is being sent */
    struct note_window notes[NOTE_CAUSES];
    struct peer_hint hints[LIMIT_MEMBERS];
    size_t hints_added;

    unsigned depth; /* the nesting depth of set_enter */
    bool closed;
    struct stream *dead_streams;
    struct peer *dead_peers;
};

void set_enter(struct peer_set *set);
void set_leave(struct peer_set *set);
struct peer *set_find(struct peer_set *set, struct slice name);
static inline bool set_is_keyed(const struct peer_set *set)
{
    return set->cluster_key.len > 0;
}

/* ---- peer.c ---- */

/* Dials the peer unless `outbound` exists. Needs a founding question or, after peer_set_join, a known incarnation. */
void peer_dial(struct peer *peer);
/* Schedules the next dial, with back-off, after the outbound stream has closed or a dial has failed. */
void peer_outbound_ended(struct peer *peer, bool was_up);
/* Schedules the next founding question, after the peer has answered one. */
void peer_outbound_answered(struct peer *peer);
/* Call this when a process of the peer, identified by `run_id`, has connected to this node. It ends any back-off. It
 * also closes an outbound stream that leads to a different process of the peer, and shortens the timeout of an
 * unfinished outbound handshake. Such connections can be dead without any sign, because a machine that loses power
 * doesn't close them. */
void peer_seen_alive(struct peer *peer, const uint8_t run_id[16]);

/* ---- peer_stream.c ---- */

struct stream *stream_dial(struct peer *peer);
void stream_accepted(void *arg, struct connection *connection, const char *remote);
/* Closes the stream, without calling a handler or scheduling a dial. */
void stream_close(struct stream *stream);
/* Closes the stream. If it was a peer's `inbound` or `outbound`, calls `inbound_down` or `outbound_down`, except for a
 * bootstrap stream. For an outbound stream, it also schedules the next dial. */
void stream_fail(struct stream *stream, enum peer_end end);
/* Logs why the connection is rejected. The `note` handler may close the stream. */
void stream_note_refusal(struct stream *stream, enum note_cause cause, const char *why);
/* Logs the reason, and then calls stream_fail with PEER_END_BROKEN. */
void stream_refuse(struct stream *stream, enum note_cause cause, const char *format, ...) PRINTF_LIKE(3, 4);
/* Both send a handshake or bootstrap frame at once, bypassing the send queue. */
void stream_send(struct stream *stream, enum frame_kind kind, struct slice body);
void stream_send_frame(struct stream *stream, const struct frame *frame);
/* Puts the stream into use after its handshake, and calls `inbound_up` or `outbound_up` unless it is for bootstrap. An
 * accepted stream replaces the peer's previous one. */
void stream_come_up(struct stream *stream);
/* Restarts the handshake's timeout with the shorter PEER_HURRIED_MS. */
void stream_hurry(struct stream *stream);
void stream_ask(struct stream *stream);
void stream_free(struct stream *stream);

/* ---- peer_handshake.c ---- */

void handshake_begin(struct stream *stream);
void handshake_take_hello(struct stream *stream, struct slice body);
void handshake_take_proof(struct stream *stream, struct slice body);
/* Whether a newer connection from the peer has already completed its handshake. */
bool handshake_is_outdated(const struct stream *stream);
/* Returns the HOST of HOST:PORT, without the brackets of an IPv6 address. */
struct slice address_host(struct slice address);

/* ---- peer_hint.c ---- */

/* Records hints after a handshake: an accepted stream's source address, or the hints in a dialled peer's hello. */
void hints_learn(const struct stream *stream);
/* Fills `hints` with the known addresses of the other peers that have an inbound stream, and returns their number. They
 * are sent in the hello that accepts `stream`. */
size_t hints_collect(const struct stream *stream, struct frame_member_address hints[LIMIT_MEMBERS]);
/* Returns the IP address for this dial, or NULL to use the host name. Call it once per dial, because the two alternate
 * if the peer has a hint. */
const char *hint_for_dial(struct peer *peer);

/* ---- peer_send.c ---- */

void sending_init(struct peer *peer);
void sending_close(struct peer *peer);
void sending_reset(struct peer *peer); /* discards the queued frames, and stops the send timers */
void sending_flush(struct peer *peer);

/* ---- peer_note.c ---- */

void set_note(struct peer_set *set, enum note_cause cause, struct slice about, const char *format, ...)
    PRINTF_LIKE(4, 5);

#endif
