/* failover: a fast election when the leader is gone, and leadership transfer. */
#ifndef BATON_REPLICA_CLUSTER_FAILOVER_H
#define BATON_REPLICA_CLUSTER_FAILOVER_H

#include "replica/state/state.h"

enum election_stage {
    ELECTION_QUIET,
    ELECTION_REDIALLING,
    ELECTION_FORCING,
    ELECTION_SILENT,
    ELECTION_WAITING_FOR_TURN
};

struct failover {
    enum election_stage stage;
    uint64_t leader_id; /* the one that is gone */
    unsigned attempts;
    uint64_t silent_since_ns;
    struct timer *timer;
    bool transferring; /* leaving: raft_transfer was called */
    bool resigning;    /* leadership goes to another, and this node stays */
    uint64_t heir_id;  /* to this one only; 0: to whoever is fit */
    struct raft_transfer transfer;
};

void failover_stream_ended(struct replica *replica, struct member *member);
void failover_dial_failed(struct replica *replica, struct member *member, bool refused);
void failover_stream_up(struct replica *replica, struct member *member);
void failover_timer(void *arg);
void failover_set_timeout(struct raft *raft, unsigned timeout_ms);
/* One step of handing leadership over; true when there is nothing (more) to hand over. */
bool failover_leave(struct replica *replica);
/* Lets another voter lead, if one can within an election time-out; nothing is proposed meanwhile. */
void failover_resign(struct replica *replica, uint64_t heir_id);
void failover_tick(struct replica *replica);
bool failover_can_leave(struct replica *replica); /* another voter could take over */

#endif
