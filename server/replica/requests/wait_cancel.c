/* wait_cancel: ends an acquire with a wait when its client, a stream or the leader goes away, or this node shuts down.
 *
 * If the client goes away, replica_cancel ends the waiter here, or asks the leader to end it with a FRAME_CANCEL.
 *
 * If this node loses leadership, a waiter that the scheduler hasn't examined yet moves on to the next leader, unless
 * it is a local one on its last try. A proposed waiter stays until the fate of its entry is known. All others have
 * changed nothing, and their clients get a 503. A follower is told so with OPERATION_CANCELLED, because on
 * OPERATION_NO_LEADER it would silently put the acquire at the end of the next leader's queue.
 *
 * If a stream closes, the follower ends the waiters that it forwarded as OPERATION_UNKNOWN, and the leader drops its
 * copies.
 *
 * A waiter is NEW until the leader's scheduler examines it, PARKED while it waits, CALLED once it is selected for a log
 * entry, and then PROPOSED (wait/queue.h). */
#include "replica/requests/wait_cancel.h"

#include <string.h>

#include "replica/requests/forward.h"
#include "replica/requests/operations.h"
#include "replica/requests/wait_ops.h"
#include "replica/state/member.h"
#include "replica/state/state.h"
#include "replica/wait/queue.h"

/* ---- cancellation by the client ---- */

void replica_cancel(struct replica *replica, struct operation *operation)
{
    struct waiter *waiter = operation->waiter;
    if (replica->dead) {
        return;
    }
    if (waiter == nullptr) {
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

/* Copies the operation numbers of the first cancelled waiters to `numbers`, and returns their count. Stops when one
 * frame is full, or at a waiter that was forwarded to a member other than `member_id`. */
static size_t fill_cancels(const struct waiters *waiters, uint64_t member_id, uint64_t numbers[LIMIT_CANCELS])
{
    size_t n = 0;
    for (struct chain_link *link = waiters->cancelled.first; link != nullptr && n < LIMIT_CANCELS; link = link->next) {
        const struct waiter *waiter = OWNER_OF(link, struct waiter, turn);
        if (waiter->member_id != member_id) {
            break;
        }
        numbers[n++] = waiter->number;
    }
    return n;
}

/* Asks the leader, with FRAME_CANCEL, to end the forwarded waiters that were cancelled. A frame that can't be sent now
 * is tried again in the event loop's next turn. If the stream is lost, `wait_cancel_stream_lost` ends those waiters. */
void wait_cancel_send(struct replica *replica)
{
    struct waiters *waiters = replica->waiters;
    while (waiters->cancelled.first != nullptr) {
        struct member *member =
            member_by_id(replica, OWNER_OF(waiters->cancelled.first, struct waiter, turn)->member_id);
        uint64_t numbers[LIMIT_CANCELS]; /* in the loop, or every turn of the event loop would pay for zeroing it */
        struct frame frame = {.kind = FRAME_CANCEL, .cancel = {.numbers = numbers}};
        if (member == nullptr || member->peer == nullptr) {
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
        if (waiter == nullptr) {
            continue; /* the response was already sent */
        }
        if (waiter->state == WAITER_PROPOSED) {
            waiter->is_cancelled = true;
        } else {
            wait_ops_answer(replica, waiter, OPERATION_CANCELLED, nullptr);
        }
    }
}

/* ---- loss of leadership or of a stream, and restart of a member ---- */

/* Takes one waiter out of its queue when leadership ends. A local waiter that the scheduler hasn't examined yet is kept
 * for the next leader, unless this was to be its last try. Any other NEW, PARKED or CALLED waiter ends. A proposed
 * waiter stays until its outcome is known. */
static void lose_leadership(struct replica *replica, struct waiter *waiter, const void *unused)
{
    struct operation *own = waiter->own;
    enum waiter_state was = waiter->state;
    (void)unused;
    waiter_leave(replica->waiters, waiter);
    if (was == WAITER_NEW && own != nullptr && !waiter->is_last) {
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
    wait_ops_each(replica, &replica->waiters->own, nullptr, lose_leadership);
    wait_ops_each(replica, &replica->waiters->foreign, nullptr, lose_leadership);
}

static void lose_stream_own(struct replica *replica, struct waiter *waiter, const void *argument)
{
    const struct member *member = argument;
    if (waiter->state == WAITER_PASSED && waiter->member_id == member->id) {
        wait_ops_answer(replica, waiter, OPERATION_UNKNOWN, nullptr);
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

/* ---- silent members and former leaders ----
 *
 * The streams of a hung or unreachable machine stay open for a long time, so these functions use timeouts. */

static void leave_silent(struct replica *replica, struct waiter *waiter, const void *argument)
{
    const struct member *member = argument;
    if (waiter->member_id != member->id) {
        return;
    }
    if (waiter->state == WAITER_PROPOSED) {
        waiter->is_cancelled = true;
    } else {
        wait_ops_answer(replica, waiter, OPERATION_UNKNOWN, nullptr); /* as if its stream were lost */
    }
}

/* Drops the waiters of silent followers, so that no lock is granted to a client that would never learn of it. Only the
 * leader hears from every member regularly. */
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
        wait_ops_answer(replica, waiter, OPERATION_UNKNOWN, nullptr);
    }
}

/* Ends the operations that were forwarded to a former leader. If that node is alive, it responds by itself, so it gets
 * a grace period: an election timeout for waiters, and a heartbeat interval for other operations. */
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

/* ---- shutdown ---- */

/* Ends one waiter at shutdown. A waiter that this node has forwarded is cancelled at the leader, and ends when the
 * leader's response arrives. A proposed waiter stays until its outcome is known. */
static void close_one(struct replica *replica, struct waiter *waiter, const void *unused)
{
    (void)unused;
    if (waiter->state == WAITER_PASSED) {
        replica_cancel(replica, waiter->own);
    } else if (waiter->own == nullptr) {
        if (waiter->state != WAITER_PROPOSED) {
            wait_ops_give_up(replica, waiter, waiter->state == WAITER_NEW);
        }
    } else if (waiter->own->state == OPERATION_QUEUED || waiter->own->state == OPERATION_WAITING) {
        wait_ops_refuse(replica, waiter, OPERATION_NO_LEADER);
    }
}

void wait_cancel_close(struct replica *replica)
{
    wait_ops_each(replica, &replica->waiters->own, nullptr, close_one);
    wait_ops_each(replica, &replica->waiters->foreign, nullptr, close_one);
}
