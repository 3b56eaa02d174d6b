/* read_index: linearizable reads. */
#ifndef BATON_REPLICA_REQUESTS_READ_INDEX_H
#define BATON_REPLICA_REQUESTS_READ_INDEX_H

#include "replica/requests/batches.h"
#include "replica/state/state.h"

enum read_state { READ_WAITING = 1, READ_BARRIER, READ_ASKED, READ_INDEXED };

struct read_request { /* a follower's FRAME_READ_INDEX */
    struct read_request *next;
    uint64_t member_id;
    uint8_t run_id[16];
    uint64_t number;
    struct arena arena;
    const struct slice *waiting_of;
    size_t n_waiting_of;
};

struct reads {
    struct chain waiting; /* for a barrier, or to be asked for */
    struct chain asked;   /* FRAME_READ_INDEX was sent */
    struct chain indexed; /* wait until `index` is applied */
    struct chain refused; /* `number` is the status to answer with */
    struct read_request *requests;
    size_t n_requests;
    uint64_t n_pending;
    uint64_t next_number;
    unsigned asks; /* FRAME_READ_INDEX without an answer */
    uint64_t asked_id;
};

bool reads_want_barrier(const struct replica *replica);
void reads_attach(struct replica *replica, struct batch *batch);
void reads_detach(struct replica *replica, struct batch *batch); /* the batch was lost */
void reads_barrier_applied(struct replica *replica, struct batch *batch);
void reads_applied(struct replica *replica, raft_index index);
void reads_turn(struct replica *replica);
void reads_tick(struct replica *replica);
void reads_leadership_lost(struct replica *replica);
void reads_stream_lost(struct replica *replica, const struct member *member);
void reads_take_request(struct replica *replica, struct member *member, const struct frame_read_index *frame);
void reads_take_result(struct replica *replica, struct member *member, const struct frame_read_index_result *frame);
void reads_answer_all(struct replica *replica);
bool reads_pending(const struct replica *replica);
void reads_free(struct replica *replica);

#endif
