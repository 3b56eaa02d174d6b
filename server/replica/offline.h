/* offline: reads or creates a data directory without running a node. The subcommands in server/tools (inspect, restore
 * and recover) use it to load the lock table from disk, to describe the log, and to start a new cluster from a table.
 * The caller owns the storage and the table. */
#ifndef BATON_REPLICA_OFFLINE_H
#define BATON_REPLICA_OFFLINE_H

#include <stddef.h>
#include <stdint.h>

#include "base/error.h"
#include "base/limits.h"
#include "base/loop.h"
#include "base/slice.h"
#include "core/lock_table.h"
#include "replica/replica.h"
#include "storage/storage.h"

/* ---- reading ---- */

/* Loads the newest snapshot into the empty `table`, and applies all later entries. The disk doesn't record which
 * entries were committed, so uncommitted ones are applied too. */
enum error offline_load(struct storage *storage, struct lock_table *table, struct error_text *text) MUST_CHECK;

struct offline_member {
    char name[LIMIT_NAME_BYTES + 1];
    char raft[LIMIT_NAME_BYTES + 16];
    char http[LIMIT_NAME_BYTES + 16];
    const char *role; /* "voter", "standby", "spare" */
};
/* Fills in the members of the newest Raft configuration, and returns their number, or 0 if it can't be read. */
size_t offline_members(const struct storage *storage, struct offline_member members[LIMIT_MEMBERS]);

/* Appends a description of a log entry to `text`: "acquire nightly-backup for host-a, renew …". */
void offline_describe(const struct storage_entry *entry, struct buffer *text);

/* ---- a new cluster ---- */

/* offline_found turns an empty data directory into that of a one-node cluster whose state is `table`. The node's
 * identity lists no founders (initial members), and further nodes must join it. The caller has already prepared the
 * table with lock_table_revive, and `node_id` is the member id that it reserved. `done` is called once, on the loop.
 * This struct, the storage and the table must stay alive until then. */
struct offline_founding {
    struct storage *storage;
    const struct loop *loop;
    const struct replica_member *self;
    struct lock_table *table;
    uint64_t node_id;
    void (*done)(struct offline_founding *founding, enum error error);
    void *data;
    struct error_text text; /* after an error: what is wrong */
    /* private */
    struct storage_publish publish;
    struct storage_snapshot_info info;
};
void offline_found(struct offline_founding *founding);

#endif
