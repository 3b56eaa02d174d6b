/* boot_ids: the leader learns each member's kernel boot id from its health reports, and proposes commands that store
 * the ids in the lock table. */
#ifndef BATON_REPLICA_PRESENCE_BOOT_IDS_H
#define BATON_REPLICA_PRESENCE_BOOT_IDS_H

#include "replica/state/state.h"

/* Fills in a command that stores one member's changed boot id. The caller must propose it in the next entry. Returns
 * false if no command is needed (lock_table_node_needs_update decides), or the previous one is still in flight. */
bool boot_ids_collect(struct replica *replica, struct command *command);

#endif
