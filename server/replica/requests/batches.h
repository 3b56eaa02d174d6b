/* batches: on the leader, packs queued operations into log entries and proposes them to libraft. A batch is this
 * process's record of one such entry, and says who is waiting for each command's outcome. operations.c calls
 * `batches_turn` in every turn of the event loop, and apply.c reports the outcomes. */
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

/* The recipient of one command's outcome: a local operation (`own`), an operation that a follower forwarded (`from`),
 * or a waiter. All three are NULL if nobody waits for the outcome. */
struct item {
    struct operation *own;
    struct passed *from;
    uint64_t number; /* with `from`: the follower's number for the operation */
    struct waiter *waiter;
    bool is_overturned; /* the command was held back as a refusal, but needs an entry after all (refusals.h) */
};

/* One log entry that this process proposed. Apply recognizes the entry by its run id and `number`. The batch is lost if
 * another entry is applied at its index, or an installed snapshot covers that index. */
struct batch {
    struct batch *next;
    uint64_t number;
    raft_index index;
    uint64_t deadline_ns;
    bool in_flight; /* proposed in the current leadership and not yet applied, so libraft still uses `request` */
    struct raft_apply request;
    struct item *items;
    size_t n_items;
    struct chain reads; /* the local reads that wait for this entry as their barrier (read_index.c) */
    struct read_request *read_requests;
    raft_index read_index; /* the commit index when the reads were attached; followers read at this index */
};

void batches_turn(struct replica *replica); /* proposes the pending commands, if this node leads and may propose */
void batches_tick(struct replica *replica, uint64_t now_ns);
void batches_leadership_lost(struct replica *replica);
/* apply.c calls the next three functions, in this order. `batches_find` returns NULL if this process has no batch for
 * the entry. */
struct batch *batches_find(struct replica *replica, const struct entry *entry);
void batches_outcome(struct replica *replica, struct batch *batch, size_t i, const struct outcome *outcome);
void batches_applied(struct replica *replica, struct batch *batch, raft_index index);
bool batches_pending(const struct replica *replica);
void batches_answer_all(struct replica *replica);
void batches_free_retired(struct replica *replica);
void batches_free(struct replica *replica);

#endif
