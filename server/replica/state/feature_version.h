/* feature_version: checks commands against the cluster's feature version, and tells the leader when to raise it. The
 * version is stored in the lock table, and selects the behaviour of apply, so that different builds compute the same
 * state. core/model/feature_version.h says what each version means. Names in the code also call it "rules". */
#ifndef BATON_REPLICA_STATE_FEATURE_VERSION_H
#define BATON_REPLICA_STATE_FEATURE_VERSION_H

#include "codec/entry.h"
#include "replica/state/state.h"

uint32_t feature_version_in_force(const struct replica *replica);
/* True if the table is loaded and has reached RULES_VERSION_FLOOR. Until then, the node is not ready, and sends no
 * request to the leader. A table is below the floor while the node replays an old or new log from its start, and under
 * a leader of release 1.2.0 that still waits for a member before it raises the version. */
bool feature_version_may_serve(const struct replica *replica);
/* True if the version in force supports the command. The table must be loaded. */
bool feature_version_allows(const struct replica *replica, const struct command *command);
/* Returns the version that the leader should propose now, or 0. `proposed` is the newest that it has already
 * proposed. */
uint32_t feature_version_due(struct replica *replica, uint32_t proposed);
/* True if every command of the entry will find the feature version that it needs in force when it is applied. A correct
 * leader proposes only such entries, but an entry that comes from a file or from another member isn't trusted. */
bool feature_version_fits(const struct lock_table *table, const struct entry *entry);

#endif
