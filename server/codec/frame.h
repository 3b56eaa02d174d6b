/* frame: the messages between members as plain structs, and their encoding with protobuf-c. replica builds and handles
 * most frames; peer calls frame_encode before it sends one, and frame_decode when it has received one.
 *
 * On the wire, a frame is a u32 body length, a u8 kind, a u24 check of both, an 8-byte XXH3-64 of header and body (or a
 * 16-byte authentication tag), and the body. This module handles only the body, and peer the rest. The Raft structs
 * mirror libraft's messages, so that only replica depends on libraft. Input is untrusted: each decoder is bounded by
 * its kind's size limit and by its arena. */
#ifndef BATON_CODEC_FRAME_H
#define BATON_CODEC_FRAME_H

#include "base/checksum.h"
#include "base/error.h"
#include "base/slice.h"
#include "core/model/command.h"
#include "core/model/outcome.h"
#include "core/model/permit.h"

#define PROTOCOL_VERSION_OLDEST 1u
/* Protocol 2 has waits, permits, counts of waiters and cancellations. A receiver that speaks only protocol 1 would
 * close the connection on any of them, so they are sent only under feature version 2 or later. */
#define PROTOCOL_VERSION_NEWEST 2u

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
    FRAME_WATERMARK, /* only to a member whose hello says that it knows feature version 4 */
    FRAME_CLOCK,     /* likewise */
    FRAME_CONFIRM,   /* likewise */
    FRAME_ZONES,     /* only to builds that know rules 5 */
    FRAME_SEEN,      /* only under rules 5 */
    FRAME_HEALTH,    /* only to builds that know rules 7 */
    FRAME_KINDS,     /* one past the last */
};

struct frame_hint { /* the IP address from which another member is connected to the sender */
    struct slice name;
    struct slice host;
};

/* The first frame of each side. */
struct frame_hello {
    uint32_t protocol_oldest;
    uint32_t protocol_newest;
    uint32_t rules_oldest;
    uint32_t rules_newest;
    uint32_t state_oldest; /* formats of the snapshots that the sender can read */
    uint32_t state_newest;
    bool founding;          /* the connection is only for bootstrap; cluster id and incarnation aren't compared */
    uint8_t cluster_id[16]; /* zero while unknown */
    uint8_t incarnation[16];
    uint8_t run_id[16];
    uint8_t nonce[32];
    uint64_t connection_number; /* grows within one run id; the newest connection of a peer wins */
    struct slice name;          /* of the sender */
    struct slice to;            /* the name of the member that the sender expects to reach */
    struct slice http_address;  /* advertised HOST:PORT */
    bool keyed;                 /* the sender has a cluster key */
    /* A sender of release 0.1.0 omits the following fields, which then decode as zero. */
    uint64_t node_id;          /* libraft's, of the sender; 0 before it has one */
    struct slice raft_address; /* HOST:PORT at which members reach the sender */
    struct slice version;      /* of its build */
    bool removed;              /* in a reply: the receiver has been removed from the cluster */
    /* Only in a reply, and only to builds that support feature version 4. */
    const struct frame_hint *hints;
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
    struct slice spec; /* canonical: entries sorted by name */
    struct slice name; /* of the asker */
    uint8_t incarnation[16];
};

enum founding_state { FOUNDING_EMPTY = 1, FOUNDING_LIST, FOUNDING_NONE };

struct frame_founding_answer {
    struct slice spec;
    struct slice name; /* of the answerer */
    uint8_t incarnation[16];
    enum founding_state state;
    const struct frame_member *founders; /* FOUNDING_LIST */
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
    struct slice configuration; /* libraft's encoding */
    uint64_t size;              /* bytes of all chunks */
    uint64_t chunks;            /* their number */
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

/* A watermark is a member's stored term and the highest committed index that it has stored. */
struct frame_watermark {
    struct frame_position start; /* the stored term and the end of the log when the sender's process started */
    struct frame_position own;   /* the sender's watermark */
    struct frame_position yours; /* the receiver's watermark, as far as the sender knows it */
    uint8_t your_run_id[16];     /* the receiver's newest process that `yours` covers; zero: none */
};

/* A request for the receiver's wall clock, the response to one, or both. */
struct frame_clock {
    uint64_t request;  /* a number that the response repeats; 0: no request */
    uint64_t response; /* the number of the request; 0: no response */
    int64_t wall_ms;   /* of a response: the sender's wall clock */
};
/* False for a time so far from the epoch that sums of such times could overflow. */
bool frame_clock_is_valid(const struct frame_clock *clock);

/* The agents whose heartbeats the leader has had since its last such frame (replica/presence). */
struct frame_seen {
    const uint64_t *keys; /* checksums of host and name */
    size_t n_keys;        /* 1 … LIMIT_AGENTS */
};

/* The sender's rules for the time zones in use (replica/timetables/zones.c). */
struct frame_zones {
    int64_t from_s;          /* the first instant that the digests cover */
    const uint64_t *keys;    /* checksums of the zones' names */
    const uint64_t *digests; /* of the rules of each; 0: the sender lacks the zone */
    size_t n_zones;          /* 1 … LIMIT_COMPARED_ZONES */
};

/* A problem or note of the sender's health. The receiver need not know its code. */
struct frame_health_reason {
    struct slice code;
    struct slice node; /* that it is about; absent: the whole cluster */
    struct slice text;
    uint32_t alert_after_ms;
    bool is_note;
    int64_t since_wall_ms;
    struct slice host;
    struct slice verb; /* of the first advised action, with its subject; each may be absent */
    struct slice action_job, action_host, action_node;
};

/* The sender's whole health (replica/state/health.h). */
struct frame_health {
    const struct frame_health_reason *reasons;
    size_t n_reasons;     /* 0 … LIMIT_HEALTH_REASONS */
    struct slice boot_id; /* of the sender's kernel; absent: unknown */
};

/* A leader asks whether it still leads, or a member confirms it (replica/requests/confirm.h). */
struct frame_confirm {
    uint64_t term; /* the leader's */
    uint64_t round;
    bool is_response;
};

/* A command that a follower forwards to the leader. */
struct frame_operation {
    uint64_t number; /* chosen by the sender, and repeated in the result */
    struct command command;
    uint64_t wait_ms;            /* the remaining wait of an acquire; 0: it doesn't wait */
    const struct permit *permit; /* of the client's API token; NULL: the sender requires none */
};

struct frame_operations { /* the operations of one loop iteration of a follower */
    uint8_t run_id[16];
    uint64_t sequence; /* increases within a run id, so that the leader can drop duplicates */
    const struct frame_operation *operations;
    size_t n_operations;
};

enum operation_status {
    OPERATION_APPLIED = 1, /* the outcome is filled in */
    OPERATION_NO_LEADER,   /* not proposed: nothing was changed */
    OPERATION_NOT_READY,   /* not proposed */
    OPERATION_OVERLOADED,  /* not proposed */
    OPERATION_UNKNOWN,     /* it may or may not take effect */
    OPERATION_CANCELLED,   /* it waited, and left the queue because its client had gone: nothing was changed */
    /* Not proposed: its permit doesn't allow it, or it has none and the leader requires API tokens. */
    OPERATION_FORBIDDEN,
};

/* Refusals for one full schedule list the same holders, which can be hundreds. So the results in one frame may share
 * that array. It is then sent once, and shared again after decoding. */
struct frame_operation_result {
    uint64_t number;
    enum operation_status status;
    /* The earlier result whose holders this outcome shares, counted from 1. 0: it has its own, or none. */
    uint32_t holders_of;
    struct outcome outcome; /* OPERATION_APPLIED */
};

struct frame_outcomes {
    uint8_t run_id[16]; /* of the process that asked */
    uint64_t index;     /* the leader's last applied index when it sends the frame */
    const struct frame_operation_result *results;
    size_t n_results;
};

/* Cancels forwarded operations that are waiting for a lock, because their clients have disconnected. */
struct frame_cancel {
    uint8_t run_id[16];
    const uint64_t *numbers;
    size_t n_numbers; /* 1 … LIMIT_CANCELS */
};

struct frame_read_index {
    uint8_t run_id[16];
    uint64_t number;
    const struct slice *waiting_of; /* schedules whose waiting requests are to be counted, at most LIMIT_READ_COUNTS */
    size_t n_waiting_of;
};

struct frame_read_index_result {
    uint8_t run_id[16]; /* of the process that asked */
    uint64_t number;
    enum operation_status status;
    uint64_t index;          /* OPERATION_APPLIED: read once this index has been applied */
    const uint64_t *waiting; /* the number of waiters for each schedule of `waiting_of` */
    size_t n_waiting;
};

struct frame_snapshot_chunk {
    uint64_t last_index; /* which snapshot */
    uint64_t last_term;
    uint64_t number; /* 0 … chunks − 1 */
    struct slice bytes;
};

struct frame_snapshot_ack {
    uint64_t last_index;
    uint64_t last_term;
    uint64_t next; /* chunk wanted next; equals `chunks` when all are there; a resumed transfer goes on from here */
    bool refused;  /* the receiver has no use for it */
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

/* The longest body of `kind`; 0 for a kind that doesn't exist. */
size_t frame_limit(unsigned kind);
const char *frame_kind_name(enum frame_kind kind);

/* Decoding a body of `kind` takes at most this many times its length in memory. Use it to set the arena's limit. */
size_t frame_memory_factor(enum frame_kind kind);

/* Upper bounds for the size of one item, used to fill a frame up to its limit: a non-empty frame is never longer than
 * their sum. A small outcome of a batch counts for more than its bytes, to bound its memory after decoding. */
size_t frame_operation_size(const struct frame_operation *operation);
size_t frame_operation_result_size(const struct frame_operation_result *result);

/* Appends the body. A frame that breaks a limit, or a rule for names and values, fails a CHECK. */
void frame_encode(const struct frame *frame, struct buffer *body);

/* The decoded frame points into `arena`, whose limit the caller sets (frame_memory_factor), and into `body`. Log
 * entries and chunks are not copied, and may have any alignment.
 *
 * ERROR_INVALID: the bytes are not exactly one well-formed body of this kind. Lengths, counts and enumerations are all
 * checked here, so the caller need not check them. An unknown field is an error, except in a hello. */
enum error frame_decode(enum frame_kind kind, struct slice body, struct arena *arena, struct frame *frame,
                        struct error_text *text) MUST_CHECK;

#endif
