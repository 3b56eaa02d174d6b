/* boot_ids: the leader's commands that store the boot id of each member, which it knows from their health reports. */
#ifndef BATON_REPLICA_PRESENCE_BOOT_IDS_H
#define BATON_REPLICA_PRESENCE_BOOT_IDS_H

#include "replica/state/state.h"

/* A command for the next entry, which the caller must then propose. False: none is needed, or the last one is still in flight. */
bool boot_ids_collect(struct replica *replica, struct command *command);

#endif
