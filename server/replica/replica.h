/* replica: this node's copy of the lock table, kept identical to the other nodes' copies by Raft.
 *
 * The replica owns the libraft instance, the lock table, the streams to the other members, and cluster time, by which
 * locks expire. It borrows the storage. It knows nothing of HTTP or JSON, and leaves the decision on a command to core.
 *
 * batond opens one replica at startup. service calls replica_submit for each write, and replica_read before a
 * linearizable read. A write that changes the table takes this path:
 *
 *   requests/operations.c  queues the command
 *   requests/forward.c     on a follower, sends the command to the leader and receives the outcome
 *   requests/batches.c     on the leader, packs the queued commands into one log entry and proposes it
 *   raft_io.c              writes the entry to storage and sends it to the followers, as libraft directs
 *   requests/apply.c       on every node, applies the entry once a majority of the voters has it on disk
 *
 * All functions and callbacks run on the event loop's thread. A callback may call replica_submit and replica_read,
 * which only queue work for a turn. "The pool" is the loop's thread pool, and SPEC is the list of members that the node
 * was started with.
 *
 * A node has its "disk reserve" while its disk has room for the next WAL segment, a snapshot and a margin. */
#ifndef BATON_REPLICA_REPLICA_H
#define BATON_REPLICA_REPLICA_H

#include <stddef.h>
#include <stdint.h>

#include "base/check.h"
#include "base/error.h"
#include "base/list.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/slice.h"
#include "codec/frame.h"
#include "core/lock_table.h"
#include "peer/network.h"
#include "storage/storage.h"

struct replica;

struct replica_member { /* one entry of SPEC */
    const char *name;
    const char *host;
    uint16_t http_port;
    uint16_t raft_port;
};

/* The exit codes for a fatal error. REPLICA_EXIT_DATA means that the node can't use its data. */
enum replica_exit { REPLICA_EXIT_FAILURE = 1, REPLICA_EXIT_DATA = 65 };

/* The error that a removed node reports when it learns of its removal, and at every later start. */
#define REPLICA_REMOVED_SENTENCE                                                                                       \
    "this node was removed from the cluster, so its data directory is obsolete; to let it join again, empty that "     \
    "directory; if the node was set up from a bundle, get a new bundle with baton bundle add-node; otherwise start "   \
    "it with --join URL"

/* A node doesn't know whether its flags came from a bundle. So any advice to join again with an empty data directory
 * has this text, followed by the flag for a node without a bundle. */
#define REPLICA_BUNDLE_ADVICE "if the node was set up from a bundle, get a new bundle with baton bundle replace-node"

/* Part of a format string, which takes the node's name. */
#define REPLICA_LOST_ADVICE "this node must join again; " REPLICA_BUNDLE_ADVICE "; otherwise start %s with --join URL"

#define REPLICA_ROLLED_BACK_ADVICE                                                                                     \
    "restore its current data directory, or empty the directory and let the node join again; " REPLICA_BUNDLE_ADVICE   \
    "; otherwise start it with --join URL"

struct replica_options {
    const struct loop *loop;
    const struct log *log;
    const struct network *network;
    struct storage *storage; /* must be open, and outlive the replica */
    const char *name;
    const struct replica_member *members; /* SPEC, sorted by name, copied; contains `name` */
    size_t n_members;
    const struct replica_member *moved; /* addresses that override SPEC and the configuration; copied */
    size_t n_moved;
    const char *listen_host; /* the address on which this node listens for other members */
    uint16_t listen_port;
    const char *advertise_http;    /* the HTTP address that this node announces, as HOST:PORT */
    const char *version;           /* this build's version, announced to the other members; may be NULL */
    const char *boot_id;           /* the kernel's boot id, as an agent here reports it; NULL: unknown */
    struct slice cluster_key;      /* the shared secret that authenticates members; absent: none */
    struct slice cluster_key_also; /* a second key that is accepted during a key rotation; absent: none */
    /* Before a new single node bootstraps a cluster, it waits this long in case an existing cluster contacts it. */
    unsigned founding_wait_ms;
    bool wants_permits; /* API tokens are in use: forwarded operations need a permit */
    unsigned election_timeout_ms;
    unsigned heartbeat_ms;
    unsigned commit_timeout_ms; /* an operation times out this long after replica_submit, or after its wait ends */
    /* Snapshot thresholds, which tests and the simulator lower. 0 selects the default: 16 MiB, 128 MiB and
     * LIMIT_SNAPSHOT_TRAILING (docs/internals/libraft.md, "Settings"). A snapshot is due when the entries since the
     * last snapshot exceed both `snapshot_entry_bytes` and half of that snapshot's size. It is also due when their
     * WAL records exceed `snapshot_log_bytes`. A full disk changes these rules (`is_due` in snapshot/snapshot.c). */
    uint64_t snapshot_entry_bytes;
    uint64_t snapshot_log_bytes;
    unsigned snapshot_trailing; /* how many of the entries that a snapshot covers stay in the log */
    uint64_t state_hash_every;  /* log the table's digest at each multiple of this index; 0: never */
    unsigned test_guards_off;   /* tests only: bit N − 1 disables libraft workaround N */
    /* Called when the node can't continue, for example after data loss or at an entry that it can't decode. `sentence`
     * is the message for the operator. batond exits. The simulator returns, and the replica then does nothing. */
    void (*fatal)(void *arg, enum replica_exit code, const char *sentence);
    /* Called when the role, term, leader, readiness or disk reserve has changed. May be NULL. */
    void (*changed)(void *arg);
    /* Called for the simulator's checks, after an entry of commands was applied or a snapshot was restored. `index` is
     * that of the entry or the snapshot. It must not change the table. May be NULL. */
    void (*applied)(void *arg, uint64_t index, const struct lock_table *table);
    /* `event` is called during apply, on every node, for each event of the table. It must not change the table, and its
     * argument is valid until it returns. When a snapshot replaces the table, the events in between are lost, and
     * `skipped` is called instead. Either may be NULL. */
    void (*event)(void *arg, const struct event *event);
    void (*skipped)(void *arg);
    void *arg;
};

/* Opens the peer port and starts the node: a new node bootstraps (cluster/bootstrap.h), and any other loads its
 * snapshot on the pool. Both finish after this function returns. Until then, replica_status says what the node is
 * waiting for, and operations wait or are refused. */
enum error replica_open(const struct replica_options *options, struct replica **replica, struct error_text *text)
    MUST_CHECK;

/* Shuts the replica down. It refuses new operations, and a leader with another responding voter tries for up to one
 * election timeout to transfer leadership. Pending operations get `within_ms` to finish; those still proposed or
 * forwarded then end as OPERATION_UNKNOWN. Finally the replica is freed and `closed` is called. The caller closes
 * the storage afterwards. */
void replica_close(struct replica *replica, uint64_t within_ms, void (*closed)(void *arg), void *arg);
/* Simulates a crash: frees the replica without calling back or touching the disk. Work on the pool isn't awaited, so
 * the simulator must discard the loop's posts and work at the same time. Call this before storage_crash. */
void replica_crash(struct replica *replica);

/* ---- joining ---- */

/* batond calls these two before replica_open, to turn an empty data directory into a new member of a running cluster.
 * replica_join_begin stores the node's name and incarnation before batond asks the cluster to add the node; `self` is
 * the node's own entry in SPEC. replica_join_end stores the ids from the cluster's response. The log starts empty, and
 * the leader fills it. */
enum error replica_join_begin(struct storage *storage, const struct loop *loop, const struct replica_member *self,
                              struct error_text *text) MUST_CHECK;
enum error replica_join_end(struct storage *storage, const uint8_t cluster_id[16], uint64_t node_id,
                            struct error_text *text) MUST_CHECK;
/* True if replica_join_begin was called on this data directory, but replica_join_end was not. */
bool replica_join_is_open(const struct storage_identity *identity);

/* ---- operations ---- */

/* One command on its way to an outcome. The caller owns the struct, and keeps it alive until `done` is called. */
struct operation {
    struct command command; /* the slices stay valid until `done` */
    /* How long an acquire may wait in the leader's queue (wait/queue.h) while a temporary refusal, such as lock_held,
     * applies. When the wait ends, the refusal is the outcome. 0: don't wait. */
    uint64_t wait_ms;
    /* What the client's API token allows; valid until `done`. NULL if this node requires no API tokens. The caller has
     * already checked it with permit_refuse, and the leader checks a forwarded one again. */
    const struct permit *permit;
    /* Only for an acquire without a wait, whose idempotency key makes a second copy harmless. If the outcome is
     * unknown, the replica submits the command again, until the commit timeout of the first attempt. The operation then
     * ends as OPERATION_APPLIED or OPERATION_UNKNOWN, and a grant from an earlier attempt has `repeated` set. */
    bool repeats_if_unknown;
    /* The client can't try another node, so the operation waits for a leader for its whole commit timeout. */
    bool waits_for_leader;
    /* Called once, never from inside replica_submit. `outcome` is set only with OPERATION_APPLIED, may be a refusal,
     * and is valid until the callback returns. */
    void (*done)(struct operation *operation, enum operation_status status, const struct outcome *outcome);
    /* Optional. Polled while the operation is queued for lack of a leader; true ends it with OPERATION_CANCELLED. */
    bool (*is_abandoned)(const struct operation *operation);
    void *data;
    /* private */
    struct chain_link link;
    uint64_t number;
    uint64_t to; /* the id of the leader that the operation was forwarded to */
    uint64_t deadline_ns;
    int state;
    bool was_unknown;      /* an attempt has ended without an outcome, and may still take effect */
    struct waiter *waiter; /* NULL unless this is an acquire with a wait */
};

/* Queues the operation. Normally in the next turn, a leader proposes it and a follower forwards it to the leader. It
 * is refused if the queue is full or the replica is closing. Without a leader, the operation normally waits for up
 * to two election timeouts (`expire_queued` in requests/operations.c). A command that needs a newer feature version
 * than the cluster's ends as OPERATION_NOT_READY, and replica_rules_wait_for gives the reason. */
void replica_submit(struct replica *replica, struct operation *operation);

/* Tells the replica that the operation's client has gone. An operation that is still queued, here or in the leader's
 * wait queue, ends as OPERATION_CANCELLED in a later turn. One that may already be in a log entry continues, and can
 * still take effect. Call this only between replica_submit and `done`. A second call has no effect. */
void replica_cancel(struct replica *replica, struct operation *operation);

/* Returns how many acquires wait for this schedule. The leader counts all of them, and a follower those that it has
 * forwarded. */
uint64_t replica_waiting(struct replica *replica, struct slice schedule_id);

/* Estimates cluster time from the last applied entry and the time since. For display only, never for a decision. */
uint64_t replica_now_estimate_ms(struct replica *replica);

/* The Unix time of an agent's last heartbeat, as far as this node knows: agent->seen_wall_ms or later. O(1). */
int64_t replica_agent_seen_wall_ms(struct replica *replica, const struct agent_image *agent);

/* ---- the time of day ---- */

#define REPLICA_CLOCK_TOLERANCE_MS 2000 /* wall clocks that differ by at most this agree */

struct replica_wall_time {
    int64_t ms;     /* Unix time */
    bool is_agreed; /* false: `ms` is the best guess, and must not name or close a firing */
};
/* Returns the wall-clock time on which a majority of the voters agree, even if this node's own clock differs.
 * Without such a majority, it extrapolates the last agreed time, or uses this node's clock if there was none;
 * `is_agreed` then holds only if a voter's clock confirms the extrapolation. The time can jump backward. */
struct replica_wall_time replica_wall_time(struct replica *replica);

/* ---- health ---- */

#define REPLICA_HEALTH_EVERY_MS 1000u

/* Sends this node's health report to the connected members whose build supports it. Call it every
 * REPLICA_HEALTH_EVERY_MS: a report expires after five such periods. */
void replica_send_health(struct replica *replica, const struct frame_health *report);

/* ---- linearizable reads ---- */

struct replica_read {
    /* With OPERATION_APPLIED, the local table contains every write that was acknowledged before the read began, and the
     * caller reads it inside this callback. Any other status means that the read failed. */
    void (*done)(struct replica_read *read, enum operation_status status);
    void *data;
    struct slice waiting_of; /* optional: the schedule whose waiters to count; valid until `done` */
    uint64_t waiting;        /* the result of that count, for the whole cluster */
    /* private */
    struct chain_link link;
    uint64_t number;
    uint64_t index;
    size_t place; /* the position of `waiting_of` in the request to the leader */
    uint64_t deadline_ns;
    int state;
};
/* Starts a read, on any node. The caller owns `read`, and keeps it alive until `done` is called. */
void replica_read(struct replica *replica, struct replica_read *read);

/* This node's table, which the caller must not change. It may be stale, except in the `done` of a read. NULL until
 * loaded. */
struct lock_table *replica_table(struct replica *replica);

/* ---- a view of the table for backups ---- */

/* Lends a point-in-time view of the table to a backup. Only one view can exist, so a backup and a Raft snapshot wait
 * for each other, and only one backup may ask at a time.
 *
 * `ready` is called once, in a later turn. The view is NULL if the replica isn't running or is closing. Otherwise the
 * caller may read the view on the pool, and must return it with replica_image_give_back, or replica_close can't finish.
 *
 * `recall` is called once if a snapshot has waited for LIMIT_BACKUP_HOLD_MS, or is waiting while the disk is full. The
 * caller must then return the view as soon as the pool has stopped reading it. */
struct replica_image {
    void (*ready)(struct replica_image *image, struct lock_table_snapshot *snapshot);
    void (*recall)(struct replica_image *image);
    void *data;
};
void replica_image_take(struct replica *replica, struct replica_image *image);
void replica_image_give_back(struct replica *replica, struct replica_image *image);

/* ---- status ---- */

enum replica_role { REPLICA_STARTING, REPLICA_FOUNDING, REPLICA_FOLLOWER, REPLICA_CANDIDATE, REPLICA_LEADER };

enum replica_clock_agreement {
    REPLICA_CLOCK_MAJORITY,
    REPLICA_CLOCK_HOLD_OVER, /* no majority agrees, but a voter's clock confirms the time that was last agreed */
    REPLICA_CLOCK_NONE,
};

struct replica_member_status {
    const char *name;
    const char *http_address; /* the address that the member advertises */
    const char *raft_address;
    const char *role;     /* "voter", "standby", "spare" */
    bool reachable;       /* both streams are up (a leader also requires recent contact), or it is this node */
    uint64_t match_index; /* the last entry that it is known to have stored; 0 unless this node leads */
    bool rolled_back;     /* the member is known to have restarted with less than it had stored */
    bool is_self;
    bool has_contact;                  /* the member was heard from since startup; true for this node */
    uint64_t last_contact_ms;          /* the age of its last frame, ignoring periodic reports; 0 for this node */
    uint32_t rules_newest;             /* the newest feature version that its build supports; 0: not known yet */
    const char *version;               /* its build's version; NULL: not known */
    int64_t clock_offset_ms;           /* how far its wall clock is ahead of the agreed time; 0: not known */
    const char *differing_zone;        /* a time zone in use whose rules differ from this node's; NULL: none known */
    const struct frame_health *health; /* its latest report; NULL if that has expired, and for this node */
};

struct replica_status {
    enum replica_role role;
    const char *leader;      /* the leader's name; NULL: unknown */
    const char *leader_http; /* the leader's advertised HTTP address; NULL: unknown */
    uint64_t term;
    uint64_t commit_index;
    uint64_t applied_index;
    /* This node has applied what was committed when it first knew a leader. If a snapshot from the leader didn't fit
     * on its disk, it must have reached that snapshot's index too. Its table must be at RULES_VERSION_FLOOR or
     * above. */
    bool caught_up;
    /* This node has also applied the log that it had when it first knew a leader. `caught_up` doesn't imply that: after
     * a restart of all nodes, even the leader doesn't know at first how much of its log is committed. */
    bool has_replayed;
    bool ready;             /* this node knows a leader and has caught up */
    bool is_cut_off;        /* requests fail for lack of a way to the leader, which can happen even if `ready` */
    const char *waiting;    /* what the node is waiting for, such as "for a leader"; or NULL */
    bool snapshot_busy;     /* a snapshot was due for a minute and could not be taken */
    bool reserve_ok;        /* the disk has room for the next WAL segment and a snapshot */
    bool space_low;         /* free space is low, so the reserve is at risk or gone */
    bool no_growth;         /* the last applied entry says that the leader has no reserve: the table may not grow */
    uint64_t free_bytes;    /* free space on the disk */
    uint64_t slow_write_ms; /* how long a write takes while the disk counts as slow; otherwise 0 */
    const struct replica_member_status *members;
    size_t n_members;
    uint64_t leader_changes; /* the number of leader changes that this process has seen */
    uint64_t leader_age_ms;  /* the time since the last leader change */
    uint64_t last_snapshot_index;
    uint64_t operations_queued;
    uint64_t waiters;          /* waiting acquires: all on the leader, the forwarded ones on a follower */
    uint64_t expirations;      /* locks that ended by their deadline in entries that this process proposed */
    uint32_t rules_version;    /* the cluster's feature version */
    uint32_t snapshot_busy_ms; /* how long a due snapshot has been delayed; 0: none is delayed */
    bool clock_is_agreed;      /* the `is_agreed` of replica_wall_time */
    /* Whether the voters' wall clocks agree. It leaves REPLICA_CLOCK_MAJORITY only after a cluster with a leader has
     * had no majority of agreeing clocks for some seconds. */
    enum replica_clock_agreement clock_agreement;
    struct slice unusable_timetable; /* a schedule whose timetable this leader can't evaluate; absent: none */
    const char *unusable_reason;
};
/* Fills in `status`. What it points to is valid until the next loop iteration. */
void replica_status(struct replica *replica, struct replica_status *status);
/* Returns a message that names the member that keeps the cluster from reaching feature version `version`. It is valid
 * until the next call. Returns NULL if no member does, and also while this node has no leader or is catching up,
 * because the node can't know the cluster's version then. */
const char *replica_rules_wait_for(struct replica *replica, uint32_t version);
const char *replica_role_name(enum replica_role role); /* such as "follower" */

#endif
