/* voter_facts: the leader tells the lock table which voters are up, so that the table can hold back a host's reboot
 * that would leave the cluster without a majority. */
#ifndef BATON_REPLICA_CLUSTER_VOTER_FACTS_H
#define BATON_REPLICA_CLUSTER_VOTER_FACTS_H

#include "replica/state/state.h"

/* Lists the voters, and whether each is up, in the `request` of a lock renewal by which a host asks to reboot
 * (PHASE_REBOOTING). A voter is up if it responds and has caught up. The caller provides the array `voters`, to
 * which `request` then points. */
void voter_facts_resolve(struct replica *replica, struct reboot_request *request,
                         struct voter_fact voters[LIMIT_MEMBERS]);

#endif
