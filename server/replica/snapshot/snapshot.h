/* snapshot: saves the lock table to disk so that older log entries can be dropped, and loads it again at startup.
 * replica_tick calls snapshots_check_due. libraft then takes and stores a snapshot through snapshots_fsm_snapshot and
 * snapshots_put, and restores one through snapshots_fsm_restore. Encoding and decoding run on the thread pool.
 * install.h transfers snapshots to members that are too far behind, and backup_view.h lends the table to backups. */
#ifndef BATON_REPLICA_SNAPSHOT_SNAPSHOT_H
#define BATON_REPLICA_SNAPSHOT_SNAPSHOT_H

#include "replica/snapshot/space.h"
#include "replica/state/state.h"

/* libraft gets this handle in place of a snapshot's bytes, which stay in storage. */
struct snapshot_handle {
    uint64_t index;
    uint64_t term;
};

struct put;
struct discarded;

struct loading {
    struct work work;
    void (*done)(struct replica *replica);
    struct storage_snapshot_reader *reader;
    struct lock_table *table;
    struct storage_snapshot_info info;
    enum error error;
    struct error_text text;
};

struct snapshots {
    struct lock_table_snapshot *table_snapshot; /* the table's view, from `fsm->snapshot` until it is written */
    struct put *put;                            /* the snapshot that is being written; NULL: none */
    uint64_t busy_since_ns;                     /* since when a due snapshot has been refused; 0: none is refused */
    bool busy_reported;
    uint64_t full_ns; /* when a snapshot last failed for lack of disk space; 0: never */
    struct snapshot_space space;
    struct loading loading;
    struct discarded *discarded; /* old tables that are being freed on the pool */
};

/* Frees a table on the thread pool, because a large one would block the loop. */
void snapshots_discard_table(struct replica *replica, struct lock_table *table);
/* Loads the newest snapshot into `loading` on the pool, and then calls `done`, never before this function returns. A
 * failure is fatal, and `done` isn't called then. */
void snapshots_load(struct replica *replica, void (*done)(struct replica *replica));
void snapshots_check_due(struct replica *replica);
/* Checks that the table's index isn't above the snapshot's. It may be below, because libraft's own entries (barriers
 * and membership changes) don't reach the table. */
enum error snapshots_check_index(const struct lock_table *table, const struct storage_snapshot_info *info,
                                 struct error_text *text) MUST_CHECK;
int snapshots_fsm_snapshot(struct raft_fsm *fsm, struct raft_buffer *bufs[], unsigned *n_bufs);
int snapshots_fsm_restore(struct raft_fsm *fsm, struct raft_buffer *buf);
int snapshots_put(struct raft_io *io, unsigned trailing, struct raft_io_snapshot_put *req,
                  const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb cb);
void snapshots_crash(struct replica *replica);
void snapshots_free(struct replica *replica, bool crash);
struct raft_buffer snapshot_handle_new(uint64_t index, uint64_t term);

#endif
