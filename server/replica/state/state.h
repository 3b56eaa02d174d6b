/* state: defines struct replica, which all files under replica/ share, and simple queries on it. This folder also keeps
 * cluster time, the agreed wall clock, the feature version and what is known of each member.
 *
 * To avoid reentering libraft, the replica calls it only from callbacks of the event loop: replica_tick, the arrival of
 * a frame, a completion from storage, and the turn at the end of a loop iteration. Each of them then calls
 * replica_after_step, which reacts to what libraft changed. Code that libraft calls (struct raft_io, struct raft_fsm,
 * and through apply the callbacks of operations) must not drive libraft. It records what is to be done, and calls
 * replica_want_turn. */
#ifndef BATON_REPLICA_STATE_STATE_H
#define BATON_REPLICA_STATE_STATE_H

#include <raft.h>

#include "base/limits.h"
#include "base/loop.h"
#include "replica/libraft/deferred_free.h"
#include "replica/libraft/workarounds.h"
#include "replica/replica.h"
#include "replica/state/cluster_time.h"
#include "replica/state/member.h"
#include "replica/state/wall_clock.h"

#define REPLICA_TICK_MS            10u
#define REPLICA_THRESHOLD_IDLE     (1u << 30) /* a snapshot threshold that libraft never reaches */
#define REPLICA_INSTALL_TIMEOUT_MS 5000u
#define REPLICA_CATCH_UP_ROUND_MS  5000u
#define REPLICA_FRAME_HEAD_BYTES   1024u /* an upper bound on a frame's size without operations or results */
#define SNAPSHOT_BUSY_NS           (60000ull * NS_PER_MS)

/* The state of struct raft_io (raft_io.c). */
struct raft_side {
    raft_io_tick_cb tick;
    raft_io_recv_cb recv;
    raft_io_close_cb close;
    raft_index next_index;
    struct io_callback *callbacks; /* completed sends and snapshot_gets, reported to libraft in the next turn */
    size_t n_callbacks, capacity;
    struct io_append *appends; /* appends that aren't durable yet */
    bool refuse_send;          /* libraft is closing: sends fail, and snapshot_get returns an empty snapshot */
    bool silent;               /* vote requests are suppressed (cluster/failover.c) */
};

enum replica_stage {
    STAGE_FOUNDING,
    STAGE_LOADING,
    STAGE_RUNNING,
    STAGE_ENDING /* raft_close was called, or there was nothing to close */
};
enum closing_step { CLOSING_NOT, CLOSING_HAND_OVER, CLOSING_ANSWER, CLOSING_RAFT, CLOSING_WORKS };

/* Callbacks through which the replica's lower modules call higher ones, which they may not include. replica.c sets
 * them. */
struct replica_hooks {
    void (*after_step)(struct replica *replica);
    void (*member_removed)(struct replica *replica, struct member *member); /* before its stream closes */
    void (*resigning)(struct replica *replica); /* this leader starts to hand leadership over */
};

struct replica {
    struct replica_options options; /* a copy, whose strings and member lists are in `arena` */
    const struct replica_hooks *hooks;
    struct arena arena;
    struct buffer spec;
    enum replica_stage stage;
    bool dead; /* set by a fatal error or a simulated crash; every entry point then does nothing */
    struct post turn;
    struct timer *tick_timer;
    uint8_t run_id[16];
    unsigned works; /* the number of tasks on the thread pool */

    struct peer_set *peers;
    struct members members;
    struct founding *founding; /* only in STAGE_FOUNDING */
    uint64_t founding_due_ns;
    struct arena answer_arena; /* holds the initial members while this node answers a peer's founding question */

    struct raft raft;
    struct raft_io io;
    struct raft_fsm fsm;
    bool raft_open; /* between raft_init and the end of raft_close */
    struct guards guards;
    uint64_t disk_since_ns; /* when guards.waits_for_disk became true */
    struct raft_side side;
    struct lock_table *table;
    struct arena apply_arena;

    struct clock clock;
    struct wall_clock wall_clock;
    uint64_t applied_ns; /* when the newest entry was applied, by the monotonic clock */
    struct deferred_free deferred_free;
    raft_index boot_id_entry; /* the newest log entry that presence/boot_ids.c has proposed */

    /* The state of the other modules. Each struct is defined in the file that is named beside it. */
    struct operations *operations;   /* requests/operations.h */
    struct waiters *waiters;         /* wait/queue.h */
    struct reads *reads;             /* requests/read_index.h */
    struct refusals *refusals;       /* requests/refusals.h */
    struct confirm *confirm;         /* requests/confirm.h */
    struct snapshots *snapshots;     /* snapshot/snapshot.h */
    struct backup_view *backup_view; /* snapshot/backup_view.h */
    struct campaign *campaign;       /* cluster/campaign.h */
    struct failover *failover;       /* cluster/failover.h */
    struct full_disk *full_disk;     /* cluster/full_disk.h */
    struct reconfigure *reconfigure; /* cluster/reconfigure.h */
    struct rollback *rollback;       /* cluster/rollback.h */
    struct timetables *timetables;   /* timetables/timetables.h */
    struct seen *seen;               /* presence/seen.h */
    struct timeouts *timeouts;       /* presence/timeouts.h */
    struct receiving *receiving;     /* snapshot/install.c */

    /* The `seen_*` fields hold the values that replica.c observed last, so that it can detect changes. */
    unsigned short seen_state;
    raft_term seen_term;
    uint64_t seen_leader;
    uint64_t leader_since_ns;
    bool has_left_old_leader; /* the requests that were forwarded to an earlier leader have been ended */
    bool seen_ready;
    bool seen_reserve;
    bool seen_space_low;
    bool no_growth; /* from the last applied entry: the leader has no disk reserve */
    uint64_t leader_changes;
    uint64_t leader_changed_ns;
    bool has_ready_index;
    /* The index that a follower must have applied to be ready (`is_ready` in replica.c). It is the commit index when
     * this process first heard of a leader. snapshot/space.c raises it when the leader's snapshot doesn't fit on the
     * disk. */
    raft_index ready_index;
    raft_index replay_index; /* the end of this node's log when this process first heard of a leader */

    enum closing_step closing;
    bool leaving; /* leadership is being handed over, so this node proposes nothing more */
    uint64_t close_deadline_ns, leave_deadline_ns;
    void (*closed)(void *arg);
    void *closed_arg;

    uint64_t expirations; /* the number of locks that expired in entries that this process proposed */
    char waiting[512];
    char rules_wait[LIMIT_NAME_BYTES + 256];
    struct replica_member_status statuses[MEMBERS_ROOM];
};

static inline uint64_t replica_now_ns(const struct replica *replica)
{
    return loop_mono_ns(replica->options.loop);
}

static inline uint64_t replica_commit_ns(const struct replica *replica)
{
    return replica->options.commit_timeout_ms * NS_PER_MS;
}

/* Logs a fatal error and ends the process. In the simulator this function returns, and the replica does nothing from
 * then on. */
void replica_fatal(struct replica *replica, enum replica_exit code, const char *format, ...) PRINTF_LIKE(3, 4);
void replica_want_turn(struct replica *replica);
void replica_after_step(struct replica *replica);    /* call this after every call into libraft */
bool replica_running(const struct replica *replica); /* true while libraft may be called */
bool replica_leads(const struct replica *replica);   /* true while this node leads and isn't handing over */
/* Whether this node has applied its log up to `replay_index`, or to its end if a leader has shortened it since. */
bool replica_has_replayed(struct replica *replica);
/* Returns the member that leads. Returns NULL if the leader is unknown, is this node, or has no `peer`. */
struct member *replica_leader(struct replica *replica);
uint64_t replica_leader_id(const struct replica *replica); /* 0: unknown */
/* True while the leader must stop proposing, so that its own disk catches up and a due snapshot can be taken. */
bool replica_holds_proposals(const struct replica *replica);
/* Runs `work` on the thread pool, and makes replica_close wait for it. The work's `done` callback must call
 * replica_work_done exactly once. */
void replica_work(struct replica *replica, struct work *work);
void replica_work_done(struct replica *replica);

#endif
