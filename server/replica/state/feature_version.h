/* feature_version: checks commands against the cluster's feature version, and tells the leader when to raise it. The
 * version is stored in the lock table, and selects the behaviour of apply, so that different builds compute the same
 * state. core/model/feature_version.h says what each version means. Names in the code also call it "rules". */
#ifndef BATON_REPLICA_STATE_FEATURE_VERSION_H
#define BATON_REPLICA_STATE_FEATURE_VERSION_H

#include "codec/entry.h"
#include "replica/state/state.h"

uint32_t feature_version_in_force(const struct replica *replica);
/* True if the version in force supports the command, possibly after its origin is dropped. The table must be loaded. */
bool feature_version_allows(const struct replica *replica, const struct command *command);
/* Drops the command's `origin` if feature version `version` doesn't support that field. A follower that forwards a
 * command passes the newest version that the leader's build supports, because the follower's table may be behind. */
void feature_version_fit_origin(uint32_t version, struct command *command);
/* True if the version in force supports acquires with a wait. The same version introduced permits, which carry the
 * rights of a client's API token to the leader. */
bool feature_version_allows_wait(const struct replica *replica);
/* Returns the version that the leader should propose now, or 0. `proposed` is the newest that it has already
 * proposed. */
uint32_t feature_version_due(struct replica *replica, uint32_t proposed);
/* True if every command of the entry will find the feature version that it needs in force when it is applied. A correct
 * leader proposes only such entries, but an entry that comes from a file or from another member isn't trusted. */
bool feature_version_fits(const struct lock_table *table, const struct entry *entry);

#endif
