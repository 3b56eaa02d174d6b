/* batches: on the leader, packs queued operations into log entries and proposes them to libraft. A batch is this
 * process's record of one such entry, and says who is waiting for each command's outcome. operations.c calls
 * batches_turn in every turn, and apply.c reports the outcomes. */
#ifndef BATON_REPLICA_REQUESTS_BATCHES_H
#define BATON_REPLICA_REQUESTS_BATCHES_H

#include "codec/entry.h"
#include "replica/state/state.h"

/* The cluster time and wall clock of one entry. They are read once, so that all its commands agree on the time. */
struct stamp {
    uint64_t now_ms;
    struct replica_wall_time wall;
};
struct stamp stamp_now(struct replica *replica);

struct item { /* who gets the outcome of one command: `own`, `from`, `waiter` or nobody */
    struct operation *own;
    struct passed *from;
    uint64_t number; /* with `from`: the follower's number for the operation */
    struct waiter *waiter;
    bool is_overturned; /* it was held back as a refusal, and needs an entry after all */
};

/* One log entry that this process proposed. Apply recognizes the entry by its run id and `number`. The batch is lost if
 * another entry is applied at its index, or an installed snapshot covers that index. */
struct batch {
    struct batch *next;
    uint64_t number;
    raft_index index;
    uint64_t deadline_ns;
    bool in_flight; /* proposed in the present leadership and not applied: libraft holds `request` */
    struct raft_apply request;
    struct item *items;
    size_t n_items;
    struct chain reads; /* this entry is their barrier */
    struct read_request *read_requests;
    raft_index read_index; /* the commit index when those reads were attached, which is all they must see */
};

void batches_turn(struct replica *replica); /* proposes what waits, if this node leads */
void batches_tick(struct replica *replica, uint64_t now_ns);
void batches_leadership_lost(struct replica *replica);
/* Apply calls these three in order. batches_find returns NULL if this process has no batch for the entry. */
struct batch *batches_find(struct replica *replica, const struct entry *entry);
void batches_outcome(struct replica *replica, struct batch *batch, size_t i, const struct outcome *outcome);
void batches_applied(struct replica *replica, struct batch *batch, raft_index index);
bool batches_pending(const struct replica *replica);
void batches_answer_all(struct replica *replica);
void batches_free_retired(struct replica *replica);
void batches_free(struct replica *replica);

#endif
