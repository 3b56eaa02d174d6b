/* backup_view: the lock table's snapshot for a backup. */
#ifndef BATON_REPLICA_SNAPSHOT_BACKUP_VIEW_H
#define BATON_REPLICA_SNAPSHOT_BACKUP_VIEW_H

#include "replica/state/state.h"

/* The table stands still for one reader at a time: a snapshot, or whoever it was lent to. */
struct backup_view {
    struct replica_image *image;                /* wants it, or has it; NULL: nobody */
    struct lock_table *table;                   /* lent; the replica may have another one since. NULL: none */
    struct lock_table_snapshot *table_snapshot; /* of it */
    uint64_t refused_ns;                        /* since when a snapshot has waited for its return; 0: none does */
    bool is_recalled;
};
void backup_view_turn(struct replica *replica);
void backup_view_tick(struct replica *replica);
bool backup_view_refuses_snapshot(struct replica *replica);
bool backup_view_pending(const struct replica *replica);

#endif
