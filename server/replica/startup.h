/* startup: from an open storage to a running member. */
#ifndef BATON_REPLICA_STARTUP_H
#define BATON_REPLICA_STARTUP_H

#include "replica/cluster/bootstrap.h"
#include "replica/state/state.h"

/* Stores the identity of a new node, or checks that of the data directory. */
enum error startup_settle_identity(struct replica *replica, struct error_text *text) MUST_CHECK;
/* Loads the snapshot, or asks who founded the cluster; libraft starts later. The peers are open. */
void startup_begin(struct replica *replica);
void startup_turn(struct replica *replica);
void startup_founding_changed(struct replica *replica, enum founding_verdict verdict);
/* The members as the disk has them; to be closed. False: they can't be read, and a start would say why. */
bool configuration_on_disk(const struct storage *storage, struct raft_configuration *configuration);

#endif
