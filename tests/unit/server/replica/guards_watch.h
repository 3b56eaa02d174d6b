/* guards_watch: intercepts all calls between libraft and the replica in a running cluster, and checks them against
 * docs/internals/libraft.md.
 *
 * The linker wraps raft_start and libraft's other functions. The wrapper of raft_start also wraps each function of
 * struct raft_io and struct raft_fsm. A breach of the contract is recorded, and fails the test in watch_end. Calls are
 * also counted, so that tests can check their number and timing. */
#ifndef BATON_TESTS_REPLICA_GUARDS_WATCH_H
#define BATON_TESTS_REPLICA_GUARDS_WATCH_H

#include "cluster.h"

#define WATCH_FRAMES 65536u

struct watch { /* one process's libraft */
    struct raft *raft;
    struct replica *replica;
    struct raft_io io; /* the real functions */
    struct raft_fsm fsm;
    raft_io_tick_cb tick;
    raft_io_recv_cb recv;
    raft_io_close_cb close;
    unsigned depth;       /* the nesting depth of calls into libraft */
    bool closing, closed; /* raft_close was called; its callback came */
    bool putting;

    unsigned ticks, received, proposals, transfers, closes;
    unsigned snapshots_asked, taken, installed, restored;
    unsigned installs_heard; /* InstallSnapshots that libraft got */
    unsigned canceled;       /* callbacks with RAFT_CANCELED */
    unsigned gets_closing;   /* snapshot_get calls that succeeded while closing */
    unsigned sends_refused;  /* sends that were refused while closing */
    unsigned most_entries;   /* the most entries in one AppendEntries that libraft sent */
    raft_id transfer_to;
    raft_index next_apply; /* raft_last_applied() + 1 during the latest apply */
    size_t loaded_entries, loaded_snapshots;
    bool pre_vote_at_start;
    unsigned election_ms_at_start, heartbeat_ms_at_start;
    int next_proposal_fails;               /* the next raft_apply returns this error; 0: none */
    void (*at_close)(struct watch *watch); /* a test's hook, called just before raft_close */
    void *data;                            /* for the test's use */
};

struct watch_frame { /* a Raft message that was given to a stream */
    uint64_t at_ns;
    uint64_t from, to; /* ids */
    enum frame_kind kind;
    size_t n_entries;
    bool pre_vote;
    bool queued;                                  /* the stream accepted the frame */
    struct frame_append_entries_result result;    /* set for an AppendEntries result */
    struct frame_request_vote_result vote_result; /* set for a RequestVote result */
};

void watch_begin(struct cluster *cluster); /* before any member is started */
void watch_end(void);                      /* fails the test with the first breach */
struct watch *watch_of(const struct node *node);
size_t watch_pending(const struct watch *watch); /* callbacks that libraft waits for */

/* From now on storage hands out a log that ends before its snapshot, when there is one. */
void watch_shorten_log(bool on);

size_t watch_frames(void);
const struct watch_frame *watch_frame(size_t i); /* oldest first */
/* Returns the first frame of this kind that `from` (0: any member) sent at or after `at_ns`, or NULL. */
const struct watch_frame *watch_find(enum frame_kind kind, uint64_t from, uint64_t at_ns);

/* Acquires `n` different locks in sequence, which writes at least `n` entries. Fails unless all are granted. */
void watch_propose(struct cluster *cluster, struct node *node, unsigned n);
struct node *watch_node(struct cluster *cluster, uint64_t id); /* the member that libraft knows under this id */
uint64_t watch_id(const struct node *node);
struct member *watch_member(struct node *node, const struct node *other);
void watch_isolate(struct cluster *cluster, const struct node *node, bool isolated);

#endif
