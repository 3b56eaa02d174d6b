/* full_disk: moves leadership away from nodes without a disk reserve, because such a leader refuses every new lock.
 *
 * Followers report their fitness in each AppendEntries result. A leader without its reserve hands over to a fit voter
 * that keeps up, and a node without its reserve campaigns late. Both are only preferences: when no fit voter can lead,
 * a full one does, so that renewals and releases continue.
 *
 * A node has its "disk reserve" while its disk has room for the next WAL segment, a snapshot and a margin. Without
 * it the node is "full". A node is "unfit" while it is full or stopping, and "fit" once it has had its reserve for
 * some seconds. */
#ifndef BATON_REPLICA_CLUSTER_FULL_DISK_H
#define BATON_REPLICA_CLUSTER_FULL_DISK_H

#include "replica/state/state.h"

struct full_disk {
    uint64_t recovered_ns;    /* when the reserve will have been back long enough for this node to count as fit */
    raft_term term;           /* the newest term in which this node voted */
    uint64_t term_since_ns;   /* when it voted in that term */
    raft_index mark;          /* a successor must have stored this entry; 0: no successor is being sought */
    uint64_t mark_since_ns;   /* when `mark` was set to the log's last index */
    uint64_t next_attempt_ns; /* no handover starts before this */
    unsigned attempts;        /* the number of recent handovers, successful or not */
};

void full_disk_tick(struct replica *replica);
/* True when this node must not ask for pre-votes yet, so that a node with disk space can win. */
bool full_disk_defers_campaign(const struct replica *replica);
/* True when a transfer to `member` would be undone at once, because it is unfit and this leader is not. */
bool full_disk_rejects_successor(const struct replica *replica, const struct member *member);

/* Convert between a member's fitness and the `capacity` field of an AppendEntries result, which carries it. */
uint32_t full_disk_encode_fitness(const struct replica *replica);
enum member_fitness full_disk_decode_fitness(uint32_t capacity);

#endif
