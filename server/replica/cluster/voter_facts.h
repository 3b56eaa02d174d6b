/* voter_facts: the leader tells the lock table which voters are up, so that no reboot costs the majority. */
#ifndef BATON_REPLICA_CLUSTER_VOTER_FACTS_H
#define BATON_REPLICA_CLUSTER_VOTER_FACTS_H

#include "replica/state/state.h"

/* For a renewal to PHASE_REBOOTING. `request` then points to `voters`. */
void voter_facts_resolve(struct replica *replica, struct reboot_request *request,
                         struct voter_fact voters[LIMIT_MEMBERS]);

#endif
