/* frame: the messages between members as plain structs, and their encoding with protobuf-c. server/replica builds and
 * handles most frames. server/peer calls `frame_encode` before it sends one, and `frame_decode` when it has received
 * one.
 *
 * On the wire, a frame begins with a header: a u32 body length, a u8 kind, and a u24 check value over these two. Next
 * comes an 8-byte XXH3-64 of header and body (or a 16-byte authentication tag), and then the body. This module handles
 * only the body, and server/peer the rest. The Raft structs mirror libraft's messages, so that only server/replica
 * depends on libraft. Input is untrusted: each decoder is bounded by its kind's size limit and by its arena.
 *
 * The *founders* are the initial members of a cluster. An operation here is one that a follower forwards to the
 * leader. */
#ifndef BATON_CODEC_FRAME_H
#define BATON_CODEC_FRAME_H

#include "base/checksum.h"
#include "base/error.h"
#include "base/slice.h"
#include "core/model/command.h"
#include "core/model/outcome.h"
#include "core/model/permit.h"

#define PROTOCOL_VERSION 2u

enum frame_kind {
    FRAME_HELLO = 1,
    FRAME_PROOF,
    FRAME_FOUNDING_QUESTION,
    FRAME_FOUNDING_ANSWER,
    FRAME_REQUEST_VOTE,
    FRAME_REQUEST_VOTE_RESULT,
    FRAME_APPEND_ENTRIES,
    FRAME_APPEND_ENTRIES_RESULT,
    FRAME_INSTALL_SNAPSHOT,
    FRAME_TIMEOUT_NOW,
    FRAME_OPERATIONS,
    FRAME_OUTCOMES,
    FRAME_READ_INDEX,
    FRAME_READ_INDEX_RESULT,
    FRAME_SNAPSHOT_CHUNK,
    FRAME_SNAPSHOT_ACK,
    FRAME_CANCEL,
    FRAME_WATERMARK,
    FRAME_CLOCK,
    FRAME_CONFIRM,
    FRAME_ZONES,
    FRAME_SEEN,
    FRAME_HEALTH,
    FRAME_KINDS, /* one past the last kind */
};

/* The IP address (`host`) from which the member `name` is connected to the sender. The receiver can dial it if DNS
 * still returns an old address for that member (peer/peer_hint.c). */
struct frame_member_address {
    struct slice name;
    struct slice host;
};

/* The first frame that each side sends on a new connection. The side that dialled sends its hello first, and the other
 * side's hello is the *reply*. */
struct frame_hello {
    uint32_t protocol_oldest;
    uint32_t protocol_newest;
    uint32_t rules_oldest;
    uint32_t rules_newest;
    uint32_t state_oldest; /* the range of snapshot formats that the sender can read */
    uint32_t state_newest;
    bool founding;          /* the connection is only for bootstrap; cluster id and incarnation aren't compared */
    uint8_t cluster_id[16]; /* zero while unknown */
    uint8_t incarnation[16];
    uint8_t run_id[16];
    uint8_t nonce[32];
    /* A process gives each connection that it dials a higher number, which the reply repeats. Among the connections
     * from one run id, the receiver keeps the newest. */
    uint64_t connection_number;
    struct slice name;         /* the sender's node name */
    struct slice to;           /* the name of the member that the sender expects to reach */
    struct slice http_address; /* advertised HOST:PORT */
    bool keyed;                /* the sender has a cluster key */
    uint64_t node_id;          /* the sender's id in libraft; 0 before it has one */
    struct slice raft_address; /* HOST:PORT at which members reach the sender */
    struct slice version;      /* the version of the sender's build */
    bool removed;              /* in a reply: the receiver has been removed from the cluster */
    /* Hints are sent only in a reply. */
    const struct frame_member_address *hints;
    size_t n_hints; /* at most LIMIT_MEMBERS */
};

struct frame_proof {
    uint8_t mac[32];
};

struct frame_member { /* a founder */
    struct slice name;
    uint8_t incarnation[16];
};

struct frame_founding_question {
    struct slice spec; /* the cluster specification (`--cluster`), with its entries sorted by name */
    struct slice name; /* the name of the node that asks */
    uint8_t incarnation[16];
};

enum founding_state { FOUNDING_EMPTY = 1, FOUNDING_LIST, FOUNDING_NONE };

struct frame_founding_answer {
    struct slice spec;
    struct slice name; /* the name of the node that responds */
    uint8_t incarnation[16];
    enum founding_state state;
    const struct frame_member *founders; /* set only in the state FOUNDING_LIST */
    size_t n_founders;
};

struct frame_request_vote {
    uint64_t term;
    uint64_t candidate_id;
    uint64_t last_log_index;
    uint64_t last_log_term;
    bool disrupt_leader;
    bool pre_vote;
};

struct frame_request_vote_result {
    uint64_t term;
    bool vote_granted;
    bool pre_vote;
    uint32_t features;
    uint32_t capacity;
};

struct frame_log_entry {
    uint64_t term;
    uint32_t type; /* enum raft_entry_type */
    struct slice data;
};

struct frame_append_entries {
    uint64_t term;
    uint64_t prev_log_index;
    uint64_t prev_log_term;
    uint64_t leader_commit;
    const struct frame_log_entry *entries;
    size_t n_entries; /* at most LIMIT_APPEND_ENTRIES */
};

struct frame_append_entries_result {
    uint64_t term;
    uint64_t rejected;
    uint64_t last_log_index;
    uint32_t features;
    uint32_t capacity;
};

/* Announces the snapshot whose chunks follow. The receiver passes it to libraft once all chunks have arrived. */
struct frame_install_snapshot {
    uint64_t term;
    uint64_t last_index;
    uint64_t last_term;
    uint64_t configuration_index;
    struct slice configuration; /* the Raft configuration, in libraft's encoding */
    uint64_t size;              /* the total size of the chunks in bytes */
    uint64_t chunks;            /* the number of chunks */
    uint64_t checksum;          /* XXH3-64 over the chunks' checksums in order */
};

struct frame_timeout_now {
    uint64_t term;
    uint64_t last_log_index;
    uint64_t last_log_term;
};

struct frame_position {
    uint64_t term;
    uint64_t index;
};

/* A member's *watermark* is its stored term and the highest committed index that it has stored. Neither can decrease,
 * so members exchange them to detect a data directory that was rolled back (replica/cluster/rollback.c). */
struct frame_watermark {
    struct frame_position start; /* the stored term and the end of the log when the sender's process started */
    struct frame_position own;   /* the sender's watermark */
    struct frame_position yours; /* the receiver's watermark, as far as the sender knows it */
    /* The run id of the receiver's latest process that contributed to `yours`, or zero if there is none. If this is the
     * receiver's current run id, `yours` can't be compared with the state in which the receiver started. */
    uint8_t your_run_id[16];
};

/* A request for the receiver's wall clock, the response to one, or both. */
struct frame_clock {
    uint64_t request;  /* a number that the response repeats; 0: no request */
    uint64_t response; /* the number of the request that this responds to; 0: no response */
    int64_t wall_ms;   /* in a response: the sender's wall clock */
};
/* Returns false if `wall_ms` is so far from the epoch that sums of such times could overflow. */
bool frame_clock_is_valid(const struct frame_clock *clock);

/* The leader's list of the agents from which it has received a heartbeat since it last sent this frame, so that other
 * members can show when each agent was last seen (replica/presence/seen.h). */
struct frame_seen {
    const uint64_t *keys; /* for each agent, a checksum of its host and name */
    size_t n_keys;        /* 1 … LIMIT_AGENTS */
};

/* Digests of the sender's tzdata for the time zones in use. Members compare them to detect differing tzdata
 * (replica/timetables/zones.c). */
struct frame_zones {
    int64_t from_s;          /* the first instant that the digests cover */
    const uint64_t *keys;    /* checksums of the zones' names */
    const uint64_t *digests; /* a digest of each zone's UTC offsets; 0: the sender lacks the zone */
    size_t n_zones;          /* 1 … LIMIT_COMPARED_ZONES */
};

/* One problem, or one note that only informs the operator, in the sender's health report. The receiver also accepts a
 * `code` that it doesn't know. */
struct frame_health_reason {
    struct slice code;
    struct slice node; /* the node that is affected; absent: the whole cluster */
    struct slice text;
    uint32_t alert_after_ms;
    bool is_note;
    int64_t since_wall_ms;
    struct slice host;
    /* The first advised action: its verb, and the job, host and node that it applies to. Each may be absent. */
    struct slice verb;
    struct slice action_job, action_host, action_node;
};

/* The sender's complete health report (replica/state/health.h). */
struct frame_health {
    const struct frame_health_reason *reasons;
    size_t n_reasons;     /* 0 … LIMIT_HEALTH_REASONS */
    struct slice boot_id; /* the boot id of the sender's kernel; absent: unknown */
};

/* A leader's request to confirm that it is still the leader, or a member's confirmation
 * (replica/requests/confirm.h). */
struct frame_confirm {
    uint64_t term; /* the leader's term */
    uint64_t round;
    bool is_response;
};

/* A command that a follower forwards to the leader. */
struct frame_operation {
    uint64_t number; /* chosen by the sender, and repeated in the result */
    struct command command;
    uint64_t wait_ms;            /* the remaining wait of an acquire; 0: it doesn't wait */
    const struct permit *permit; /* what the client's API token allows; NULL: the sender requires no API tokens */
};

/* The operations that a follower forwards in one iteration of its event loop. */
struct frame_operations {
    uint8_t run_id[16];
    uint64_t sequence; /* increases within a run id, so that the leader can drop duplicates */
    uint64_t term;     /* in which the sender knows the receiver as the leader */
    const struct frame_operation *operations;
    size_t n_operations;
};

enum operation_status {
    OPERATION_APPLIED = 1, /* the outcome is filled in */
    OPERATION_NO_LEADER,   /* not proposed: nothing was changed */
    OPERATION_NOT_READY,   /* not proposed */
    OPERATION_OVERLOADED,  /* not proposed */
    OPERATION_UNKNOWN,     /* the command may or may not take effect */
    /* The operation was removed from a queue, and nothing was changed. Either its client has disconnected, or the
     * leader has dropped its waiting acquires, for example because it lost the leadership. */
    OPERATION_CANCELLED,
    /* Not proposed: the operation's permit doesn't allow the command, or there is no permit and the leader requires API
     * tokens. */
    OPERATION_FORBIDDEN,
};

/* The leader's result for one forwarded operation.
 *
 * A lock can have many slots, each with one holder. If all are taken, each refusal of that lock lists the same holders,
 * and there can be hundreds of them. So the results in one frame may share the array of holders. It is then sent once,
 * and shared again after decoding. */
struct frame_operation_result {
    uint64_t number;
    enum operation_status status;
    /* The position in the frame, counted from 1, of the earlier result whose holders this outcome shares. 0: the
     * outcome has its own holders, or none. */
    uint32_t holders_of;
    struct outcome outcome; /* set only with OPERATION_APPLIED */
};

struct frame_outcomes {
    uint8_t run_id[16]; /* the run id of the process that forwarded the operations */
    uint64_t index;     /* the leader's last applied index when it sends the frame */
    const struct frame_operation_result *results;
    size_t n_results;
};

/* Asks the leader to cancel forwarded operations that are waiting for a lock. A node sends it if their clients have
 * disconnected, if their API tokens no longer permit them, or if it is shutting down. */
struct frame_cancel {
    uint8_t run_id[16];
    const uint64_t *numbers;
    size_t n_numbers; /* 1 … LIMIT_CANCELS */
};

struct frame_read_index {
    uint8_t run_id[16];
    uint64_t number;
    /* The ids of the schedules whose waiting acquires the leader should count, at most LIMIT_READ_COUNTS. */
    const struct slice *waiting_of;
    size_t n_waiting_of;
};

struct frame_read_index_result {
    uint8_t run_id[16]; /* the run id of the process that sent the request */
    uint64_t number;
    enum operation_status status;
    uint64_t index;          /* with OPERATION_APPLIED: the read may run once this index is applied */
    const uint64_t *waiting; /* the number of waiters for each schedule in the request's `waiting_of` */
    size_t n_waiting;
};

struct frame_snapshot_chunk {
    uint64_t last_index; /* with `last_term`, identifies the snapshot */
    uint64_t last_term;
    uint64_t number; /* the chunk's position in the snapshot, counted from 0 */
    struct slice bytes;
};

struct frame_snapshot_ack {
    uint64_t last_index;
    uint64_t last_term;
    /* The number of the chunk that the receiver wants next, and at which a resumed transfer continues. It equals the
     * snapshot's `chunks` once all have arrived. */
    uint64_t next;
    bool refused; /* the receiver rejects the snapshot, or doesn't need it */
};

struct frame {
    enum frame_kind kind;
    union {
        struct frame_hello hello;
        struct frame_proof proof;
        struct frame_founding_question founding_question;
        struct frame_founding_answer founding_answer;
        struct frame_request_vote request_vote;
        struct frame_request_vote_result request_vote_result;
        struct frame_append_entries append_entries;
        struct frame_append_entries_result append_entries_result;
        struct frame_install_snapshot install_snapshot;
        struct frame_timeout_now timeout_now;
        struct frame_watermark watermark;
        struct frame_clock clock;
        struct frame_zones zones;
        struct frame_seen seen;
        struct frame_health health;
        struct frame_confirm confirm;
        struct frame_operations operations;
        struct frame_outcomes outcomes;
        struct frame_cancel cancel;
        struct frame_read_index read_index;
        struct frame_read_index_result read_index_result;
        struct frame_snapshot_chunk snapshot_chunk;
        struct frame_snapshot_ack snapshot_ack;
    };
};

/* Fills in the protocol versions, feature versions and snapshot formats that this build supports. */
void frame_hello_set_versions(struct frame_hello *hello);
/* True if the sender's build supports RULES_VERSION_FLOOR. */
bool frame_hello_supports_floor(const struct frame_hello *hello);

/* Returns the maximum size of a body of `kind`, or 0 for a kind that doesn't exist. */
size_t frame_limit(unsigned kind);
const char *frame_kind_name(enum frame_kind kind);

/* Decoding a body of `kind` takes at most this many times its length in memory. Use it to set the arena's limit. */
size_t frame_memory_factor(enum frame_kind kind);

/* These two return an upper bound for the encoded size of one item, so that the caller can fill a frame up to its
 * limit. A non-empty frame is never longer than the sum for its items. The results of a batch of renewals can count for
 * more than their encoded size, to bound the memory that they take after decoding. */
size_t frame_operation_size(const struct frame_operation *operation);
size_t frame_operation_result_size(const struct frame_operation_result *result);

/* Appends the frame's encoded body to `body`. A frame that exceeds a limit, or has an invalid name or value, fails a
 * CHECK. */
void frame_encode(const struct frame *frame, struct buffer *body);

/* Decodes and validates the body of a frame. The decoded frame points into `body`, and into `arena`, whose limit the
 * caller sets (frame_memory_factor). Log entries and chunks are not copied, and may have any alignment.
 *
 * Returns ERROR_INVALID unless the bytes are exactly one well-formed body of this kind. Lengths, counts, names and the
 * frame's own enumerations are checked here, so the caller need not check them. The contents of log entries, snapshot
 * chunks and a Raft configuration are not checked, and some ranges within a command are left to the lock table. An
 * unknown field is an error, except in a hello. */
enum error frame_decode(enum frame_kind kind, struct slice body, struct arena *arena, struct frame *frame,
                        struct error_text *text) MUST_CHECK;

#endif
