/* peer_internal: the structs and functions that the files of the peer module share.
 *
 *   peer.c            adds and removes peers, and dials them with back-off
 *   peer_stream.c     runs one connection, and splits the received bytes into frames
 *   peer_handshake.c  exchanges the hellos and the proofs of the cluster key
 *   peer_hint.c       remembers the last IP address of each member, in case DNS is stale
 *   peer_send.c       sends queued frames, and detects stalled streams
 *   peer_note.c       rate-limits messages for the log
 *
 * Every callback from the loop or the network runs between set_enter and set_leave. In between, a closed stream or
 * removed peer is only marked and unlinked, and the outermost set_leave frees it. So a handler may remove its peer or
 * close the whole set, and its caller only has to check whether the stream is dead. */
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
#define PEER_GOOD_MS        1000u /* a connection that was up for this long makes the back-off start again */
#define PEER_HURRIED_MS     300u  /* what is left to our handshake once its member has reached us */
#define PEER_ASK_MS         250u  /* from a founding answer to the next question */

enum note_cause {
    NOTE_REFUSED, /* a hello or proof that we don't take */
    NOTE_FRAME,   /* bytes that are no frame, or not one for this stream */
    NOTE_SILENT,  /* a handshake that took too long */
    NOTE_STALLED,
    NOTE_DIAL,
    NOTE_CAUSES,
};

struct note_window {
    uint64_t began_ms;
    unsigned said;
    uint64_t kept; /* not said */
};

enum stream_state {
    STREAM_OPENING, /* dialled, not connected yet */
    STREAM_HELLO,   /* the other's hello comes next */
    STREAM_PROOF,   /* the other's proof comes next */
    STREAM_UP,
    STREAM_DEAD, /* closed; freed by set_leave */
};

/* One connection. It is in set->streams until it is dead. Once it has said who it belongs to (a dialled one: at once) and
 * was accepted, exactly one of its member's outbound, inbound and founding_inbound points to it. */
struct stream {
    struct stream *next, *previous;
    struct peer_set *set;
    struct peer *peer; /* accepted: NULL until its hello was taken; a stranger's: until it comes up */
    struct connection *connection;
    struct timer *timer; /* of the handshake, and of a founding answer */
    unsigned patience_ms;
    enum stream_state state;
    bool dialled;
    bool founding;
    bool hinted;     /* dialled at a hint, not by the member's name */
    bool half_open;  /* accepted, and not up yet: counted */
    bool keyed_also; /* dialled: the other has proved itself by set->cluster_key_also, which both use from then on */
    char remote[80];
    uint64_t connection_number; /* a dialled one's */

    struct framing_seal sending, receiving;
    struct buffer partial; /* the beginning of a frame; empty between frames */

    /* Of the handshake; given back when it is over. `hello` points into `their_hello` and `hello_arena`. */
    struct buffer own_hello, their_hello;
    struct arena hello_arena;
    struct frame_hello hello;
};

/* The newest connection that was accepted. */
struct peer_newest {
    bool known;
    uint8_t run_id[16];
    uint64_t connection_number;
};

struct peer_hint {
    char name[LIMIT_NAME_BYTES + 1]; /* empty: unused */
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

    struct stream *outbound;         /* dialled, in any state; NULL: waits for dial_timer, or has no reason to dial */
    struct stream *inbound;          /* up */
    struct stream *founding_inbound; /* up */
    struct peer_newest newest, newest_founding;

    struct timer *dial_timer; /* outbound NULL: the next dial. Founding: the next question */
    uint64_t backoff_ms;      /* bound of the next delay */
    uint64_t dialled_ms;
    uint64_t up_ms;
    uint8_t outbound_run_id[16]; /* of the process that `outbound` reached; while that is up and not of the founding */
    bool redial_wanted;          /* dial at once when this connection ends */
    bool dials_hint_next;
    unsigned closed_handshakes; /* by the other side, in a row; noted once */
    int last_dial_end;          /* enum connection_end of the last failed dial, −1: none; each is noted once */
    struct buffer question;     /* body; empty: none */

    /* What peer_send filled. `handed` counts the bytes given to the network on this stream: less `unsent`, it is what the
     * kernel has taken, and a stall is when that stands still. */
    struct queue queue;
    struct post flush;
    struct timer *defer_timer;
    bool defer_armed;
    struct timer *stall_timer;
    bool stall_armed;
    unsigned stall_looks; /* since stall_since_ms */
    uint64_t handed;
    uint64_t stall_taken;
    uint64_t stall_since_ms;
};

struct peer_set {
    struct peer_set_options options; /* its strings and key are copies, below */
    char *name;
    char *http_address;
    char *raft_address;
    char *version;
    uint64_t node_id;
    struct buffer cluster_key;      /* empty: none */
    struct buffer cluster_key_also; /* likewise */
    struct listener *listener;
    bool joined;
    uint8_t cluster_id[16];
    uint64_t connections; /* number of the last one dialled */
    struct peer *peers;
    struct stream *streams; /* oldest first */
    struct stream *last_stream;
    size_t half_open;
    struct arena arena;    /* of the frame that is being delivered */
    struct buffer scratch; /* a frame of the handshake or of the founding on its way out */
    struct note_window notes[NOTE_CAUSES];
    struct peer_hint hints[LIMIT_MEMBERS];
    size_t hints_added;

    unsigned depth; /* of set_enter */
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

/* Dials, if there is a reason to and no connection yet. */
void peer_dial(struct peer *peer);
/* The outbound stream is gone: says when the next dial comes. */
void peer_outbound_ended(struct peer *peer, bool was_up);
/* The founding question is answered: asks again in a while. */
void peer_outbound_answered(struct peer *peer);
/* The process `run_id` of this member has reached us. If we are waiting out a back-off, that is over; and a stream to another
 * process of it is dead, as is a handshake that stands still, though nobody could say so: a machine that lost its power
 * closes no connection. */
void peer_seen_alive(struct peer *peer, const uint8_t run_id[16]);

/* ---- peer_stream.c ---- */

struct stream *stream_dial(struct peer *peer);
void stream_accepted(void *arg, struct connection *connection, const char *remote);
/* Calls nobody. */
void stream_close(struct stream *stream);
/* Closes, and tells the handlers if it had been somebody's. */
void stream_fail(struct stream *stream, enum peer_end end);
/* The same with a note. */
void stream_refuse(struct stream *stream, enum note_cause cause, const char *format, ...) PRINTF_LIKE(3, 4);
/* Sends a frame of the handshake or of the founding, before all others. */
void stream_send(struct stream *stream, enum frame_kind kind, struct slice body);
void stream_send_frame(struct stream *stream, const struct frame *frame);
/* The handshake is over: the stream becomes its member's, and the handlers hear of it. */
void stream_come_up(struct stream *stream);
/* Shortens the patience with a handshake. */
void stream_hurry(struct stream *stream);
void stream_ask(struct stream *stream);
void stream_free(struct stream *stream);

/* ---- peer_handshake.c ---- */

void handshake_begin(struct stream *stream);
void handshake_take_hello(struct stream *stream, struct slice body);
void handshake_take_proof(struct stream *stream, struct slice body);
/* Is this connection older than the newest of its member? */
bool handshake_is_outdated(const struct stream *stream);
/* Of HOST:PORT; without the brackets of an IPv6 address. */
struct slice address_host(struct slice address);

/* ---- peer_hint.c ---- */

/* From a stream that has just passed its handshake. */
void hints_learn(const struct stream *stream);
/* For the hello that answers `stream`: the other members that are connected to this node. Returns their number. */
size_t hints_collect(const struct stream *stream, struct frame_hint hints[LIMIT_MEMBERS]);
/* Called once for each dial. NULL: this one goes to the member's name. */
const char *hint_for_dial(struct peer *peer);

/* ---- peer_send.c ---- */

void sending_init(struct peer *peer);
void sending_close(struct peer *peer);
void sending_reset(struct peer *peer); /* forgets what is queued */
void sending_flush(struct peer *peer);

/* ---- peer_note.c ---- */

void set_note(struct peer_set *set, enum note_cause cause, struct slice about, const char *format, ...)
    PRINTF_LIKE(4, 5);

#endif
