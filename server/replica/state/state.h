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
#define REPLICA_THRESHOLD_IDLE     (1u << 30) /* of libraft's own snapshots: never */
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
    bool refuse_send;          /* while closing: see snapshot_get */
    bool silent;               /* vote requests are not sent: failover.c */
};

enum replica_stage {
    STAGE_FOUNDING,
    STAGE_LOADING,
    STAGE_RUNNING,
    STAGE_ENDING /* raft_close was called, or there was nothing to close */
};
enum closing_step { CLOSING_NOT, CLOSING_HAND_OVER, CLOSING_ANSWER, CLOSING_RAFT, CLOSING_WORKS };

/* The calls from lower modules into higher ones. replica.c sets them. */
struct replica_hooks {
    void (*after_step)(struct replica *replica);
    void (*member_removed)(struct replica *replica, struct member *member); /* before its stream is closed */
    void (*resigning)(struct replica *replica); /* this leader starts to hand leadership over */
};

struct replica {
    struct replica_options options; /* what it points to is in `arena` */
    const struct replica_hooks *hooks;
    struct arena arena;
    struct buffer spec;
    enum replica_stage stage;
    bool dead; /* fatal was called: every entry point does nothing */
    struct post turn;
    struct timer *tick_timer;
    uint8_t run_id[16];
    unsigned works; /* the number of tasks on the thread pool */

    struct peer_set *peers;
    struct members members;
    struct founding *founding; /* STAGE_FOUNDING */
    uint64_t founding_due_ns;
    struct arena answer_arena; /* founders in our answers */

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
    raft_index boot_id_entry; /* the newest that presence/boot_ids.c has proposed */

    /* Each is defined by the module that owns it. */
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

    /* what replica_after_step saw last */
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
    raft_index ready_index;  /* committed when this process first heard of a leader */
    raft_index replay_index; /* the end of this node's log at that time */

    enum closing_step closing;
    bool leaving; /* proposes nothing more: leadership is being handed over */
    uint64_t close_deadline_ns, leave_deadline_ns;
    void (*closed)(void *arg);
    void *closed_arg;

    uint64_t expirations; /* in entries of this process */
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

/* Ends the process; in the simulator it returns, and the replica is inert from then on. */
void replica_fatal(struct replica *replica, enum replica_exit code, const char *format, ...) PRINTF_LIKE(3, 4);
void replica_want_turn(struct replica *replica);
void replica_after_step(struct replica *replica);          /* call this after every call into libraft */
bool replica_running(const struct replica *replica);       /* true while libraft may be called */
bool replica_leads(const struct replica *replica);         /* true while this node leads and isn't handing over */
struct member *replica_leader(struct replica *replica);    /* NULL if the leader is unknown, or is this node */
uint64_t replica_leader_id(const struct replica *replica); /* 0: unknown */
/* True while the leader must stop proposing, so that its own disk catches up and a due snapshot can be taken. */
bool replica_holds_proposals(const struct replica *replica);
/* Runs `work` on the thread pool, and makes replica_close wait for it. Its `done` must first call replica_work_done. */
void replica_work(struct replica *replica, struct work *work);
void replica_work_done(struct replica *replica);

#endif
