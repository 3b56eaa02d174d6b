/* startup: takes a node from an open storage to a running Raft member. replica_open calls startup_settle_identity and
 * then startup_begin. */
#ifndef BATON_REPLICA_STARTUP_H
#define BATON_REPLICA_STARTUP_H

#include "replica/cluster/bootstrap.h"
#include "replica/state/state.h"

/* Stores the identity of a new node, or checks that of the data directory. */
enum error startup_settle_identity(struct replica *replica, struct error_text *text) MUST_CHECK;
/* Starts loading the snapshot or, on a new node, asking the peers for the cluster's initial members. libraft starts
 * later. The peer set must be open. */
void startup_begin(struct replica *replica);
void startup_turn(struct replica *replica);
void startup_founding_changed(struct replica *replica, enum founding_verdict verdict);
/* Decodes the newest Raft configuration in the loaded log or snapshot. The caller must close it. Returns false if there
 * is none or it is invalid. */
bool configuration_on_disk(const struct storage *storage, struct raft_configuration *configuration);

#endif
