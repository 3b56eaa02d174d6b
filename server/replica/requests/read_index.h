/* read_index: implements `replica_read`, the linearizable read. A read waits until this node's lock table has every
 * write that was acknowledged before the read began. For that, the leader commits a "barrier": any entry that it
 * proposes after the read arrived. A batch (batches.h) is its record of such an entry. read_index.c has the details. */
#ifndef BATON_REPLICA_REQUESTS_READ_INDEX_H
#define BATON_REPLICA_REQUESTS_READ_INDEX_H

#include "replica/requests/batches.h"
#include "replica/state/state.h"

enum read_state { READ_WAITING = 1, READ_BARRIER, READ_ASKED, READ_INDEXED };

struct read_request { /* on the leader: a follower's FRAME_READ_INDEX that has no response yet */
    struct read_request *next;
    uint64_t member_id;
    uint8_t run_id[16];
    uint64_t number;
    struct arena arena;
    const struct slice *waiting_of;
    size_t n_waiting_of;
};

struct reads {
    struct chain waiting; /* reads that need a barrier entry (on the leader) or a request to the leader */
    struct chain asked;   /* reads for which a FRAME_READ_INDEX was sent to the leader */
    struct chain indexed; /* reads that wait until this node has applied their `index` */
    struct chain refused; /* reads that fail in the loop's next turn, with the status stored in `number` */
    struct read_request *requests;
    size_t n_requests;
    uint64_t n_pending;
    uint64_t next_number;
    unsigned asks; /* the number of FRAME_READ_INDEX requests that have no response yet */
    uint64_t asked_id;
};

bool reads_want_barrier(const struct replica *replica);
void reads_attach(struct replica *replica, struct batch *batch);
/* Called when the batch can't serve as a barrier, because its entry or leadership was lost. Its local reads wait again,
 * and the followers' requests end as OPERATION_NO_LEADER. */
void reads_detach(struct replica *replica, struct batch *batch);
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
