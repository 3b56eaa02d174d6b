/* failover: a fast election when the leader is gone, and leadership transfer.
 *
 * A "stream" is a connection between two members. A "handover" is a leadership transfer. */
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
    uint64_t leader_id; /* the leader whose stream has ended */
    unsigned attempts;
    uint64_t silent_since_ns;
    struct timer *timer;
    bool transferring; /* raft_transfer was called for the current handover */
    bool resigning;    /* this node is handing leadership over, and keeps running */
    uint64_t heir_id;  /* the only member that may succeed it; 0: any suitable voter */
    struct raft_transfer transfer;
};

void failover_stream_ended(struct replica *replica, struct member *member);
void failover_dial_failed(struct replica *replica, struct member *member, bool refused);
void failover_stream_up(struct replica *replica, struct member *member);
void failover_timer(void *arg);
void failover_set_timeout(struct raft *raft, unsigned timeout_ms);
/* Takes the next step of a leadership transfer. Call it repeatedly. Returns true once this node follows another
 * leader. */
bool failover_leave(struct replica *replica);
/* Starts a leadership transfer after which this node keeps running. The successor is `heir_id`, or any suitable
 * voter if that is 0. Nothing is proposed meanwhile, and the attempt ends after one election time-out. Does nothing
 * if this node doesn't lead, is already transferring or shutting down, or no other voter responds. */
void failover_resign(struct replica *replica, uint64_t heir_id);
void failover_tick(struct replica *replica);
bool failover_can_leave(struct replica *replica); /* true if this node leads and another voter responds */

#endif
