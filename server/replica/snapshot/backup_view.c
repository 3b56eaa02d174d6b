/* backup_view: the frozen table for somebody else than a snapshot. The table can be frozen once at a time, so that the two wait for
 * each other: who borrows it until the snapshot is written, a snapshot until it comes back. */
#include "replica/snapshot/backup_view.h"

#include "replica/snapshot/snapshot.h"
#include "replica/state/state.h"

void replica_image_take(struct replica *replica, struct replica_image *image)
{
    CHECK(replica->lending->image == NULL);
    replica->lending->image = image;
    replica_want_turn(replica);
}

void lending_turn(struct replica *replica)
{
    struct lending *lending = replica->lending;
    struct replica_image *image = lending->image;
    if (image == NULL || lending->table != NULL) {
        return;
    }
    if (!replica_running(replica) || replica->closing != CLOSING_NOT) {
        lending->image = NULL;
        image->ready(image, NULL);
    } else if (replica->snapshots->frozen == NULL) {
        lending->table = replica->table;
        lending->frozen = lock_table_freeze(replica->table);
        image->ready(image, lending->frozen);
    }
}

void replica_image_give_back(struct replica *replica, struct replica_image *image)
{
    struct lending *lending = replica->lending;
    CHECK(lending->image == image && lending->table != NULL);
    lock_table_thaw(lending->table, lending->frozen);
    if (lending->table != replica->table) { /* a snapshot was installed meanwhile */
        snapshots_discard_table(replica, lending->table);
    }
    *lending = (struct lending){.image = NULL};
    replica_want_turn(replica);
}

bool lending_refuses_snapshot(struct replica *replica)
{
    struct lending *lending = replica->lending;
    if (lending->table != NULL && lending->refused_ns == 0) {
        lending->refused_ns = replica_now_ns(replica);
    }
    return lending->table != NULL;
}

/* On a full disk the log stands still without the segments that a snapshot gives back, and then the process ends. */
void lending_tick(struct replica *replica)
{
    struct lending *lending = replica->lending;
    if (lending->refused_ns == 0 || lending->is_recalled) {
        return;
    }
    if (!replica->seen_reserve || replica_now_ns(replica) - lending->refused_ns >= LIMIT_BACKUP_HOLD_MS * NS_PER_MS) {
        lending->is_recalled = true;
        lending->image->recall(lending->image);
    }
}

bool lending_pending(const struct replica *replica)
{
    return replica->lending->image != NULL;
}
