/* wait_cancel: clients, leaders, streams and nodes that go, and what becomes of what waits for their sake.
 *
 * When this node leads no more, whoever waits here is told that nothing was changed; of what is in an entry that is
 * undecided, nobody knows yet. To another member that is told as OPERATION_CANCELLED: its client goes away with a 503 and
 * isn't put at the end of the next leader's queue. A member whose stream is lost takes the operations that it passed on for
 * lost, so here they are forgotten. */
#include "replica/requests/wait_cancel.h"

#include <string.h>

#include "replica/requests/forward.h"
#include "replica/requests/operations.h"
#include "replica/requests/wait_ops.h"
#include "replica/state/member.h"
#include "replica/state/state.h"
#include "replica/wait/queue.h"

/* ---- clients that go ---- */

void replica_cancel(struct replica *replica, struct operation *operation)
{
    struct waiter *waiter = operation->waiter;
    if (replica->dead) {
        return;
    }
    if (waiter == NULL) {
        if (operation->state == OPERATION_QUEUED) {
            chain_remove(&operation->link);
            operation_refuse(replica, operation, OPERATION_CANCELLED);
        }
        return;
    }
    if (operation->state == OPERATION_QUEUED || operation->state == OPERATION_WAITING) {
        wait_ops_refuse(replica, waiter, OPERATION_CANCELLED);
    } else if (operation->state == OPERATION_PASSED && !waiter->is_cancelled) {
        chain_append(&replica->waiters->cancelled, &waiter->turn);
        replica_want_turn(replica);
    }
    if (operation->state != OPERATION_REFUSED) {
        waiter->is_cancelled = true;
    }
}

/* As many as go into one frame. */
static size_t fill_cancels(const struct waiters *waiters, uint64_t member_id, uint64_t numbers[LIMIT_CANCELS])
{
    size_t n = 0;
    for (struct chain_link *link = waiters->cancelled.first; link != NULL && n < LIMIT_CANCELS; link = link->next) {
        const struct waiter *waiter = OWNER_OF(link, struct waiter, turn);
        if (waiter->member_id != member_id) {
            break;
        }
        numbers[n++] = waiter->number;
    }
    return n;
}

/* What can't be sent now is tried again; a stream that is lost ends it. */
void wait_cancel_send(struct replica *replica)
{
    uint64_t numbers[LIMIT_CANCELS];
    struct waiters *waiters = replica->waiters;
    while (waiters->cancelled.first != NULL) {
        struct member *member =
            member_by_id(replica, OWNER_OF(waiters->cancelled.first, struct waiter, turn)->member_id);
        struct frame frame = {.kind = FRAME_CANCEL, .cancel = {.numbers = numbers}};
        if (member == NULL || member->peer == NULL) {
            return;
        }
        frame.cancel.n_numbers = fill_cancels(waiters, member->id, numbers);
        memcpy(frame.cancel.run_id, replica->run_id, sizeof frame.cancel.run_id);
        if (!peer_send(member->peer, &frame)) {
            return;
        }
        for (size_t i = 0; i < frame.cancel.n_numbers; i++) {
            chain_remove(waiters->cancelled.first);
        }
    }
}

void wait_cancel_take(struct replica *replica, const struct member *member, const struct frame_cancel *frame)
{
    if (memcmp(frame->run_id, member->run_id, sizeof frame->run_id) != 0) {
        return;
    }
    for (size_t i = 0; i < frame->n_numbers; i++) {
        struct waiter *waiter = waiters_find(replica->waiters, member->id, frame->numbers[i], false);
        if (waiter == NULL) {
            continue; /* both crossed */
        }
        if (waiter->state == WAITER_PROPOSED) {
            waiter->is_cancelled = true;
        } else {
            wait_ops_answer(replica, waiter, OPERATION_CANCELLED, NULL);
        }
    }
}

/* ---- leaders, streams and nodes that go ---- */

/* An operation of this node that was never looked at waits for the next leader. */
static void lose_leadership(struct replica *replica, struct waiter *waiter, const void *unused)
{
    struct operation *own = waiter->own;
    enum waiter_state was = waiter->state;
    (void)unused;
    waiter_leave(replica->waiters, waiter);
    if (was == WAITER_NEW && own != NULL && !waiter->is_last) {
        min_heap_remove(&replica->waiters->ends, &waiter->end);
        own->state = OPERATION_QUEUED;
        own->deadline_ns = replica_now_ns(replica) + replica_commit_ns(replica);
        operation_insert_by_deadline(&replica->operations->queued, own);
    } else if (was == WAITER_NEW || was == WAITER_PARKED || was == WAITER_CALLED) {
        wait_ops_give_up(replica, waiter, was == WAITER_NEW);
    }
}

void wait_cancel_leadership_lost(struct replica *replica)
{
    wait_ops_each(replica, &replica->waiters->own, NULL, lose_leadership);
    wait_ops_each(replica, &replica->waiters->foreign, NULL, lose_leadership);
}

static void lose_stream_own(struct replica *replica, struct waiter *waiter, const void *argument)
{
    const struct member *member = argument;
    if (waiter->state == WAITER_PASSED && waiter->member_id == member->id) {
        wait_ops_answer(replica, waiter, OPERATION_UNKNOWN, NULL);
    }
}

static void lose_stream_foreign(struct replica *replica, struct waiter *waiter, const void *argument)
{
    const struct member *member = argument;
    if (waiter->member_id == member->id) {
        wait_ops_forget(replica, waiter);
    }
}

void wait_cancel_stream_lost(struct replica *replica, const struct member *member)
{
    wait_ops_each(replica, &replica->waiters->own, member, lose_stream_own);
    wait_ops_each(replica, &replica->waiters->foreign, member, lose_stream_foreign);
}

static void forget_earlier(struct replica *replica, struct waiter *waiter, const void *argument)
{
    const struct member *member = argument;
    if (waiter->member_id == member->id && memcmp(waiter->run_id, member->run_id, sizeof waiter->run_id) != 0) {
        wait_ops_forget(replica, waiter);
    }
}

void wait_cancel_member_begins(struct replica *replica, const struct member *member)
{
    wait_ops_each(replica, &replica->waiters->foreign, member, forget_earlier);
}

/* ---- who stands still ----
 * A machine that has stopped, or that nobody reaches, ends no stream for a long time. */

static void leave_silent(struct replica *replica, struct waiter *waiter, const void *argument)
{
    const struct member *member = argument;
    if (waiter->member_id != member->id) {
        return;
    }
    if (waiter->state == WAITER_PROPOSED) {
        waiter->is_cancelled = true;
    } else {
        wait_ops_answer(replica, waiter, OPERATION_UNKNOWN, NULL); /* as if its stream were lost */
    }
}

/* At the leader, which hears of each member with every heartbeat: the slot of a lock isn't for who can't take it. */
static void leave_silent_members(struct replica *replica)
{
    for (size_t i = 0; i < replica->members.n; i++) {
        struct member *member = replica->members.list[i];
        bool is_silent = member_is_silent(replica, member);
        if (is_silent && !member->is_left) {
            wait_ops_each(replica, &replica->waiters->foreign, member, leave_silent);
        }
        member->is_left = is_silent;
    }
}

static void leave_old_leader(struct replica *replica, struct waiter *waiter, const void *argument)
{
    const uint64_t *leader_id = argument;
    if (waiter->state == WAITER_PASSED && waiter->member_id != *leader_id) {
        wait_ops_answer(replica, waiter, OPERATION_UNKNOWN, NULL);
    }
}

/* Elsewhere: what was passed to a leader that is none any more waits in no queue. One that is alive says so itself, and has an
 * election time-out for that, but only a heartbeat's time for what doesn't wait. */
void wait_cancel_tick(struct replica *replica)
{
    uint64_t leader_id = replica->seen_leader;
    if (replica->raft.state == RAFT_LEADER) {
        leave_silent_members(replica);
    }
    if (leader_id == 0 || replica->has_left_old_leader) {
        return;
    }
    uint64_t known_ns = replica_now_ns(replica) - replica->leader_since_ns;
    if (known_ns >= replica->options.heartbeat_ms * NS_PER_MS) {
        forward_leave_old_leader(replica);
    }
    if (known_ns >= replica->options.election_timeout_ms * NS_PER_MS) {
        replica->has_left_old_leader = true;
        wait_ops_each(replica, &replica->waiters->own, &leader_id, leave_old_leader);
    }
}

/* ---- the node's end ---- */

/* Whoever waits elsewhere for this node's sake is taken back; that comes as an answer. */
static void close_one(struct replica *replica, struct waiter *waiter, const void *unused)
{
    (void)unused;
    if (waiter->state == WAITER_PASSED) {
        replica_cancel(replica, waiter->own);
    } else if (waiter->own == NULL) {
        if (waiter->state != WAITER_PROPOSED) {
            wait_ops_give_up(replica, waiter, waiter->state == WAITER_NEW);
        }
    } else if (waiter->own->state == OPERATION_QUEUED || waiter->own->state == OPERATION_WAITING) {
        wait_ops_refuse(replica, waiter, OPERATION_NO_LEADER);
    }
}

void wait_cancel_close(struct replica *replica)
{
    wait_ops_each(replica, &replica->waiters->own, NULL, close_one);
    wait_ops_each(replica, &replica->waiters->foreign, NULL, close_one);
}
