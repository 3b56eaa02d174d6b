/* unknown_peers: connections from nodes that the local configuration does not list. */
#ifndef BATON_REPLICA_CLUSTER_UNKNOWN_PEERS_H
#define BATON_REPLICA_CLUSTER_UNKNOWN_PEERS_H

#include "replica/state/state.h"

#define SECOND_CLUSTER_SENTENCE                                                                                        \
    "second cluster: this node founded a cluster alone, but another cluster has it as a member, and both could grant " \
    "the same lock. Nothing was deleted. If this node had lost its data, empty its directory; " REPLICA_BUNDLE_ADVICE  \
    "; otherwise start it with --join URL of the other cluster. To keep this node's cluster instead, stop the other "  \
    "cluster's nodes for good, and run batond recover on this data directory"

enum peer_stranger unknown_peers_judge(void *arg, const struct frame_hello *hello);
struct peer *unknown_peers_welcome(void *arg, const struct frame_hello *hello);
void unknown_peers_tell_removed(void *arg, struct peer *peer);
void unknown_peers_miss_us(void *arg, const struct frame_hello *hello);
void unknown_peers_meet_foreign(void *arg, const struct frame_hello *hello);
void unknown_peers_tick(struct replica *replica);

#endif
