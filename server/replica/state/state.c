#include "replica/state/state.h"

#include <stdarg.h>
#include <stdio.h>

#include "replica/state/member.h"

void replica_want_turn(struct replica *replica)
{
    if (!replica->dead) {
        loop_post(replica->options.loop, &replica->turn);
    }
}

void replica_after_step(struct replica *replica)
{
    replica->hooks->after_step(replica);
}

void replica_work(struct replica *replica, struct work *work)
{
    replica->works++;
    loop_work(replica->options.loop, work);
}

void replica_work_done(struct replica *replica)
{
    CHECK(replica->works > 0);
    replica->works--;
    replica_want_turn(replica);
}

void replica_fatal(struct replica *replica, enum replica_exit code, const char *format, ...)
{
    char sentence[512];
    va_list arguments;
    if (replica->dead) {
        return;
    }
    va_start(arguments, format);
    (void)vsnprintf(sentence, sizeof sentence, format, arguments);
    va_end(arguments);
    replica->dead = true;
    replica->guards.dead = true;
    log_error(replica->options.log, "replica stopping", LOG_U64("exit", code), LOG_TEXT("reason", sentence));
    replica->options.fatal(replica->options.arg, code, sentence);
}

bool replica_running(const struct replica *replica)
{
    return !replica->dead && replica->stage == STAGE_RUNNING;
}

bool replica_has_replayed(struct replica *replica)
{
    const struct raft *raft = &replica->raft;
    return raft->last_applied >= replica->replay_index || raft->last_applied == raft_last_index(&replica->raft);
}

bool replica_leads(const struct replica *replica)
{
    const struct raft *raft = &replica->raft;
    return replica_running(replica) && raft->state == RAFT_LEADER && raft->leader_state.transferee == 0 &&
           !replica->leaving;
}

uint64_t replica_leader_id(const struct replica *replica)
{
    const struct raft *raft = &replica->raft;
    switch (raft->state) {
    case RAFT_LEADER:
        return raft->id;
    case RAFT_FOLLOWER:
        return raft->follower_state.current_leader.id;
    default:
        return 0;
    }
}

struct member *replica_leader(struct replica *replica)
{
    if (!replica_running(replica) || replica->raft.state != RAFT_FOLLOWER) {
        return nullptr;
    }
    struct member *member = member_by_id(replica, replica_leader_id(replica));
    return member == nullptr || member->peer == nullptr ? nullptr
                                                        : member; /* a leader without a stream counts as none */
}

struct lock_table *replica_table(struct replica *replica)
{
    return replica->table;
}

/* The hold normally lasts only until the current disk write completes. It is limited to LIMIT_SNAPSHOT_HOLD_MS in each
 * SNAPSHOT_BUSY_NS, because a hung disk on the leader must not block entries that the followers can commit without
 * it. */
bool replica_holds_proposals(const struct replica *replica)
{
    if (!replica->guards.waits_for_disk || replica->raft.last_stored >= replica->raft.last_applied) {
        return false;
    }
    return (replica_now_ns(replica) - replica->disk_since_ns) % SNAPSHOT_BUSY_NS < LIMIT_SNAPSHOT_HOLD_MS * NS_PER_MS;
}
