/* feature_version: the version of the rules in force, and when the leader raises it. */
#ifndef BATON_REPLICA_STATE_FEATURE_VERSION_H
#define BATON_REPLICA_STATE_FEATURE_VERSION_H

#include "codec/entry.h"
#include "replica/state/state.h"

uint32_t feature_version_in_force(const struct replica *replica);
/* May this command be applied by the rules in force, if need be without its origin? The replica has its table. */
bool feature_version_allows(const struct replica *replica, const struct command *command);
/* Drops the origin if `version` has none. Only the leader knows the version in force: another node may still be replaying its log. */
void feature_version_fit_origin(uint32_t version, struct command *command);
bool feature_version_allows_wait(const struct replica *replica); /* and permits, which came with them */
/* The version that the leader is to propose now; 0: none. `proposed`: the newest one that it has proposed. */
uint32_t feature_version_due(struct replica *replica, uint32_t proposed);
/* Whether the rules that its commands need are in force when each is applied. A leader proposes nothing else; what a file holds,
 * or a member sends, may be anything. */
bool feature_version_fits(const struct lock_table *table, const struct entry *entry);

#endif
