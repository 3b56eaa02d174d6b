/* campaign: elections that finish although writing a vote takes longer than the election time-out. */
#ifndef BATON_REPLICA_CLUSTER_CAMPAIGN_H
#define BATON_REPLICA_CLUSTER_CAMPAIGN_H

#include "replica/state/state.h"

struct campaign {
    uint64_t ticked_ms;                /* the last tick */
    bool term_written;                 /* since then, so the loop may have been blocked */
    bool vote_written;                 /* with that term */
    bool yields;                       /* this node's current round is left to a rival */
    raft_id promised;                  /* the step in progress granted this member a pre-vote; 0: none */
    raft_term stored_term;             /* of the newest campaign_store */
    raft_term voted_term;              /* in which this process last granted a vote */
    struct frame_request_vote request; /* of this node's newest election */
    uint64_t waited_since_ms;          /* first tick of that election; 0: none yet */
    uint64_t repeated_ms;              /* when the request was last sent */
    unsigned backoffs;                 /* waits that ran out since a leader was last known */
};

/* Ticks libraft. */
void campaign_tick(struct replica *replica);
/* Before libraft receives a message. False: the message is dropped. */
bool campaign_admits(struct replica *replica, struct member *from, const struct raft_message *message);
void campaign_received(struct replica *replica); /* after libraft has received it */
void campaign_sent(struct replica *replica, struct member *to, const struct raft_message *message);
/* Stores a term and a vote in one write, unless that term is stored already. Blocks the loop. */
void campaign_store(struct replica *replica, raft_term term, raft_id vote);

#endif
