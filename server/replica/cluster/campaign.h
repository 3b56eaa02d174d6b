/* campaign: lets elections finish even if writing a vote takes longer than the election time-out. It ticks libraft,
 * and watches the vote requests and results that this node sends and receives. */
#ifndef BATON_REPLICA_CLUSTER_CAMPAIGN_H
#define BATON_REPLICA_CLUSTER_CAMPAIGN_H

#include "replica/state/state.h"

struct campaign {
    uint64_t ticked_ms;                /* the time of the last tick */
    bool term_written;                 /* a term was stored since then; the write may have blocked the loop */
    bool vote_written;                 /* a vote was stored together with that term */
    bool yields;                       /* this node has abandoned its own election in favour of a rival */
    raft_id promised;                  /* the member that libraft has just granted a pre-vote; 0: none */
    raft_term stored_term;             /* the term of the last call to campaign_store */
    raft_term voted_term;              /* the last term in which this process granted a vote */
    struct frame_request_vote request; /* the vote request of this node's latest election, for repeating it */
    uint64_t waited_since_ms;          /* when the wait for that election's votes began; 0: not yet */
    uint64_t repeated_ms;              /* when the request was last sent */
    unsigned backoffs;                 /* how many waits for votes have run out since a leader was last known */
};

/* Adjusts the election timer for slow writes, and then ticks libraft. */
void campaign_tick(struct replica *replica);
/* Call this before passing a received message to libraft. Returns false if the message must be dropped. */
bool campaign_admits(struct replica *replica, struct member *from, const struct raft_message *message);
void campaign_received(struct replica *replica); /* call this after libraft has handled an admitted message */
void campaign_sent(struct replica *replica, struct member *to, const struct raft_message *message);
/* Stores a term and a vote in one write, which blocks the loop. Writes nothing if that term or a higher one is already
 * stored. */
void campaign_store(struct replica *replica, raft_term term, raft_id vote);

#endif
