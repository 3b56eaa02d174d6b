/* backup_view: lends the table's copy-on-write snapshot to a backup. The table has one such snapshot at a time, so a
 * backup waits until a Raft snapshot is written, and a Raft snapshot waits until the backup has returned it. That
 * lent snapshot is called the "view". To "recall" it is to ask the backup to return it early. */
#include "replica/snapshot/backup_view.h"

#include "replica/snapshot/snapshot.h"
#include "replica/state/state.h"

void replica_image_take(struct replica *replica, struct replica_image *image)
{
    CHECK(replica->backup_view->image == nullptr);
    replica->backup_view->image = image;
    replica_want_turn(replica);
}

void backup_view_turn(struct replica *replica)
{
    struct backup_view *backup_view = replica->backup_view;
    struct replica_image *image = backup_view->image;
    if (image == nullptr || backup_view->table != nullptr) {
        return;
    }
    if (!replica_running(replica) || replica->closing != CLOSING_NOT) {
        backup_view->image = nullptr;
        image->ready(image, nullptr);
    } else if (replica->snapshots->table_snapshot == nullptr) {
        backup_view->table = replica->table;
        backup_view->table_snapshot = lock_table_take_snapshot(replica->table);
        image->ready(image, backup_view->table_snapshot);
    }
}

void replica_image_give_back(struct replica *replica, struct replica_image *image)
{
    struct backup_view *backup_view = replica->backup_view;
    CHECK(backup_view->image == image && backup_view->table != nullptr);
    lock_table_release_snapshot(backup_view->table, backup_view->table_snapshot);
    if (backup_view->table != replica->table) { /* a snapshot from the leader has replaced the table meanwhile */
        snapshots_discard_table(replica, backup_view->table);
    }
    *backup_view = (struct backup_view){.image = nullptr};
    replica_want_turn(replica);
}

bool backup_view_refuses_snapshot(struct replica *replica)
{
    struct backup_view *backup_view = replica->backup_view;
    if (backup_view->table != nullptr && backup_view->refused_ns == 0) {
        backup_view->refused_ns = replica_now_ns(replica);
    }
    return backup_view->table != nullptr;
}

/* Recalls the view from a backup that has delayed a Raft snapshot for LIMIT_BACKUP_HOLD_MS. On a full disk it does so
 * at once: the log needs the segments that the snapshot frees, and without them it stalls and the process exits. */
void backup_view_tick(struct replica *replica)
{
    struct backup_view *backup_view = replica->backup_view;
    if (backup_view->refused_ns == 0 || backup_view->is_recalled) {
        return;
    }
    if (!replica->seen_reserve ||
        replica_now_ns(replica) - backup_view->refused_ns >= LIMIT_BACKUP_HOLD_MS * NS_PER_MS) {
        backup_view->is_recalled = true;
        backup_view->image->recall(backup_view->image);
    }
}

bool backup_view_pending(const struct replica *replica)
{
    return replica->backup_view->image != nullptr;
}
