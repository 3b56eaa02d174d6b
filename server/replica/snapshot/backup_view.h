/* backup_view: lends a point-in-time view of the lock table to a backup (struct replica_image in replica.h). */
#ifndef BATON_REPLICA_SNAPSHOT_BACKUP_VIEW_H
#define BATON_REPLICA_SNAPSHOT_BACKUP_VIEW_H

#include "replica/state/state.h"

/* The table has only one copy-on-write view at a time. Either a Raft snapshot uses it, or a backup. */
struct backup_view {
    struct replica_image *image; /* the backup that waits for the view or has it; NULL: none */
    /* The table whose view is lent, or NULL. A snapshot from the leader may since have replaced it as the replica's
     * table. */
    struct lock_table *table;
    struct lock_table_snapshot *table_snapshot; /* the lent view */
    uint64_t refused_ns;                        /* since when a Raft snapshot has waited for the view; 0: none waits */
    bool is_recalled;
};
void backup_view_turn(struct replica *replica);
void backup_view_tick(struct replica *replica);
bool backup_view_refuses_snapshot(struct replica *replica);
bool backup_view_pending(const struct replica *replica);

#endif
