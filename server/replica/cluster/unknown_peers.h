/* unknown_peers: connections from nodes that the local configuration does not list. */
#ifndef BATON_REPLICA_CLUSTER_UNKNOWN_PEERS_H
#define BATON_REPLICA_CLUSTER_UNKNOWN_PEERS_H

#include "replica/state/state.h"

enum peer_stranger unknown_peers_judge(void *arg, const struct frame_hello *hello);
struct peer *unknown_peers_welcome(void *arg, const struct frame_hello *hello);
void unknown_peers_tell_removed(void *arg, struct peer *peer);
void unknown_peers_miss_us(void *arg, const struct frame_hello *hello);
void unknown_peers_tick(struct replica *replica);

#endif
