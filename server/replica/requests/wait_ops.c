/* wait_ops: the life cycle of an acquire with a wait.
 *
 * The leader queues a waiter for each such acquire, whether submitted here or forwarded. If no others are waiting, the
 * waiter is proposed at once, like any other acquire. Otherwise it is normally parked, which means that it waits in its
 * job's queue. A parked waiter is normally proposed when it could be granted, when waiting can't help it, or when its
 * wait ends. If the outcome is a temporary refusal and time remains, wait_ops_outcome parks the waiter again. Any other
 * outcome is the response, and so is a temporary refusal on the waiter's last try. A waiter that is cancelled isn't
 * parked again either, nor is any waiter while this node is closing or has lost leadership: its wait ends without an
 * outcome.
 *
 * A follower forwards the acquire like any other operation, but finds it again through a hash table, because thousands
 * may be outstanding. wait_cancel.c handles a client, stream or leader that goes away. */
#include "replica/requests/wait_ops.h"

#include <string.h>

#include "replica/cluster/outbox.h"
#include "replica/requests/operations.h"
#include "replica/requests/wait_cancel.h"
#include "replica/requests/wait_scheduler.h"
#include "replica/requests/wait_window.h"
#include "replica/state/member.h"
#include "replica/state/state.h"
#include "replica/timetables/facts.h"
#include "replica/wait/queue.h"

static struct waiter *waiter_of(struct chain_link *origin)
{
    return OWNER_OF(origin, struct waiter, origin);
}

bool wait_ops_has_room(const struct replica *replica)
{
    return waiters_count(replica->waiters) < LIMIT_WAITERS;
}

uint64_t wait_ops_left_ms(const struct replica *replica, const struct waiter *waiter)
{
    uint64_t now_ns = replica_now_ns(replica);
    return waiter->until_ns > now_ns ? (waiter->until_ns - now_ns) / NS_PER_MS : 0;
}

uint64_t wait_ops_count(struct replica *replica)
{
    const struct waiters *waiters = replica->waiters;
    bool leads = replica_running(replica) && replica->raft.state == RAFT_LEADER;
    return leads ? waiters->n_waiting : waiters->n_states[WAITER_PASSED];
}

uint64_t replica_waiting(struct replica *replica, struct slice schedule_id)
{
    const struct waiters *waiters = replica->waiters;
    if (replica_running(replica) && replica->raft.state == RAFT_LEADER) {
        const struct duplicates *all = waiters_of_schedule(waiters, schedule_id);
        return all == nullptr ? 0 : all->n_waiting;
    }
    return waiters_passed(waiters, schedule_id);
}

/* ---- responses ---- */

void wait_ops_answer(struct replica *replica, struct waiter *waiter, enum operation_status status,
                     const struct outcome *outcome)
{
    if (waiter->own != nullptr) {
        operation_answer(replica, waiter->own, status, outcome);
        return;
    }
    struct member *member = member_by_id(replica, waiter->member_id);
    if (member != nullptr && member->peer != nullptr) {
        struct frame_operation_result result = {.number = waiter->number, .status = status};
        if (outcome != nullptr) {
            result.outcome = *outcome;
        }
        outbox_add(replica, member, waiter->run_id, &result);
    }
    waiter_free(replica->waiters, waiter);
    replica_want_turn(replica);
}

/* The result for a forwarded waiter needn't be deferred here, because `wait_ops_answer` only puts it into an outbox
 * (cluster/outbox.h), which is sent at the end of the event loop's turn. */
void wait_ops_refuse(struct replica *replica, struct waiter *waiter, enum operation_status status)
{
    struct operation *own = waiter->own;
    if (own == nullptr) {
        wait_ops_answer(replica, waiter, status, nullptr);
        return;
    }
    waiter_leave(replica->waiters, waiter);
    min_heap_remove(&replica->waiters->ends, &waiter->end);
    if (own->state == OPERATION_QUEUED) {
        chain_remove(&own->link);
    }
    operation_refuse(replica, own, status);
}

/* A follower forwards the acquire again on OPERATION_NO_LEADER, but not on OPERATION_CANCELLED. `may_ask_again` is set
 * only for a waiter that the scheduler has never examined. */
void wait_ops_give_up(struct replica *replica, struct waiter *waiter, bool may_ask_again)
{
    bool tell_final = waiter->own == nullptr && !may_ask_again;
    wait_ops_answer(replica, waiter, tell_final ? OPERATION_CANCELLED : OPERATION_NO_LEADER, nullptr);
}

/* Called for a forwarded waiter that its follower has given up as lost, or soon will. A waiter that is in a batch is
 * only marked as cancelled. If its outcome is a temporary refusal, the follower is then sent OPERATION_CANCELLED
 * instead: should the result reach it after all, the refusal would look like the end of the wait. */
void wait_ops_forget(struct replica *replica, struct waiter *waiter)
{
    if (waiter->state == WAITER_PROPOSED) {
        waiter->is_cancelled = true;
    } else {
        waiter_free(replica->waiters, waiter);
    }
}

/* ---- arrivals ---- */

static void arrive(struct replica *replica, struct waiter *waiter)
{
    struct waiters *waiters = replica->waiters;
    const struct replica_wall_time now = replica_wall_time(replica);
    facts_refresh(replica, now, &waiter->command);
    waiter->arrived_ns = replica_now_ns(replica);
    waiter_arrive(waiters, waiter, replica->table);
    uint64_t window_ms = wait_window_left_ms(replica, now, waiter);
    if (window_ms < wait_ops_left_ms(replica, waiter)) {
        waiter->until_ns = waiter->arrived_ns + (window_ms + 1) * NS_PER_MS;
    }
    waiter->is_last |= waiter->is_surplus || window_ms == 0;
    min_heap_put(&waiters->ends, &waiter->end, waiter->until_ns);
    if (waiter->own != nullptr) {
        waiter->own->state = OPERATION_WAITING;
    }
    replica_want_turn(replica);
}

/* Adds the waiter to the wait queue and returns true, if this node leads. Otherwise returns false, and the caller
 * queues the operation like any other. */
static bool arrives(struct replica *replica, struct waiter *waiter)
{
    if (!replica_leads(replica)) {
        return false;
    }
    arrive(replica, waiter);
    return true;
}

static uint64_t until_ns(const struct replica *replica, uint64_t wait_ms)
{
    return replica_now_ns(replica) + (wait_ms < LIMIT_WAIT_MS ? wait_ms : LIMIT_WAIT_MS) * NS_PER_MS;
}

void wait_ops_submit(struct replica *replica, struct operation *operation)
{
    struct waiter *waiter = waiter_new_own(replica->waiters, operation, &operation->command.acquire);
    waiter->until_ns = until_ns(replica, operation->wait_ms);
    operation->waiter = waiter;
    if (!arrives(replica, waiter)) {
        operation->state = OPERATION_QUEUED;
        chain_append(&replica->operations->queued, &operation->link);
    }
}

/* If this node leads, moves the acquires with a wait that were queued for lack of a leader into the wait queue. */
static void take_queued(struct replica *replica)
{
    struct operations *operations = replica->operations;
    struct operation *next;
    if (replica->waiters->n_states[WAITER_QUEUED] == 0 || !replica_leads(replica)) {
        return;
    }
    for (struct operation *operation = operation_of(operations->queued.first); operation != nullptr; operation = next) {
        next = operation_of(operation->link.next);
        if (operation->waiter != nullptr) {
            chain_remove(&operation->link);
            arrive(replica, operation->waiter);
        }
    }
}

static void refuse_passed(struct replica *replica, const struct member *member, const uint8_t run_id[16],
                          uint64_t number)
{
    struct member *asker = member_by_id(replica, member->id);
    struct frame_operation_result result = {.number = number, .status = OPERATION_OVERLOADED};
    if (asker != nullptr) {
        outbox_add(replica, asker, run_id, &result);
        replica_want_turn(replica);
    }
}

void wait_ops_take(struct replica *replica, const struct member *member, const uint8_t run_id[16],
                   const struct frame_operation *operation)
{
    struct waiters *waiters = replica->waiters;
    bool known = waiters_find(waiters, member->id, operation->number, false) != nullptr;
    if (known || operation->number == 0) {
        return; /* a correct follower never uses the number 0, or the same number twice */
    }
    if (!wait_ops_has_room(replica)) {
        refuse_passed(replica, member, run_id, operation->number);
        return;
    }
    struct waiter *waiter = waiter_new_foreign(waiters, &operation->command.acquire);
    waiter->until_ns = until_ns(replica, operation->wait_ms);
    memcpy(waiter->run_id, run_id, sizeof waiter->run_id);
    waiter_number(waiters, waiter, member->id, operation->number);
    arrive(replica, waiter);
}

/* ---- forwarded and proposed waiters ---- */

void wait_ops_passed(struct replica *replica, struct waiter *waiter, uint64_t member_id)
{
    struct waiters *waiters = replica->waiters;
    uint64_t now_ns = replica_now_ns(replica);
    uint64_t from_ns = waiter->until_ns > now_ns ? waiter->until_ns : now_ns;
    waiter->own->state = OPERATION_PASSED;
    waiter_move(waiters, waiter, WAITER_PASSED);
    waiter_number(waiters, waiter, member_id, waiter->own->number);
    waiter_count_passed(waiters, waiter);
    min_heap_put(&waiters->ends, &waiter->end, from_ns + replica_commit_ns(replica));
}

bool wait_ops_comes_back(struct replica *replica, struct waiter *waiter)
{
    struct waiters *waiters = replica->waiters;
    uint64_t now_ns = replica_now_ns(replica);
    if (waiter->is_cancelled || now_ns >= waiter->until_ns || replica->closing != CLOSING_NOT) {
        return false;
    }
    waiter_unpass(waiters, waiter);
    min_heap_remove(&waiters->ends, &waiter->end);
    waiter->own->deadline_ns = now_ns + replica_commit_ns(replica);
    return true;
}

/* The leader sends OPERATION_CANCELLED both when this node asked it to cancel the waiter and when it gives up its
 * queue. That status and OPERATION_NO_LEADER become OPERATION_CANCELLED if the client cancelled and this node isn't
 * closing, and OPERATION_NO_LEADER otherwise. Any other status is returned unchanged. */
enum operation_status wait_ops_status(const struct replica *replica, const struct waiter *waiter,
                                      enum operation_status status)
{
    bool is_asked_for = waiter->is_cancelled && replica->closing == CLOSING_NOT;
    if (status == OPERATION_CANCELLED || status == OPERATION_NO_LEADER) {
        return is_asked_for ? OPERATION_CANCELLED : OPERATION_NO_LEADER;
    }
    return status;
}

void wait_ops_proposed(struct replica *replica, struct waiter *waiter)
{
    waiter_move(replica->waiters, waiter, WAITER_PROPOSED);
    if (waiter->own != nullptr) {
        uint64_t now_ns = replica_now_ns(replica);
        uint64_t from_ns = waiter->until_ns < now_ns ? waiter->until_ns : now_ns;
        waiter->own->state = OPERATION_PROPOSED;
        waiter->own->deadline_ns = from_ns + replica_commit_ns(replica);
    }
}

/* Makes sure that a waiter declares its timetable only once. Its later tries must not replace a timetable that another
 * client has declared meanwhile. */
static void note_declaration(struct waiter *waiter, const struct outcome *outcome)
{
    waiter->declaration.keeps_existing |= outcome->notes.declaration != DECLARATION_NONE;
    waiter->has_declared |= outcome->notes.declaration == DECLARATION_DECLARED;
}

static void answer_applied(struct replica *replica, struct waiter *waiter, const struct outcome *applied)
{
    struct outcome outcome = *applied;
    outcome.notes.is_surplus_standby = waiter->is_surplus && outcome_may_be_waited_out(outcome.code);
    if (waiter->has_declared && outcome.notes.declaration == DECLARATION_UNCHANGED) {
        outcome.notes.declaration = DECLARATION_DECLARED;
    }
    wait_ops_answer(replica, waiter, OPERATION_APPLIED, &outcome);
}

/* Called during apply, with the outcome of a proposed waiter. Parks the waiter again if the outcome is a temporary
 * refusal and the wait can go on. Otherwise responds. */
void wait_ops_outcome(struct replica *replica, struct waiter *waiter, const struct outcome *outcome)
{
    struct waiters *waiters = replica->waiters;
    waiter_settle(waiters, waiter, outcome->code == OUTCOME_DONE && !outcome->repeated);
    note_declaration(waiter, outcome);
    bool may_wait = outcome_may_be_waited_out(outcome->code);
    if (may_wait && waiter->is_cancelled) {
        wait_ops_answer(replica, waiter, OPERATION_CANCELLED, nullptr);
    } else if (!may_wait || waiter->is_last || replica_now_ns(replica) >= waiter->until_ns) {
        answer_applied(replica, waiter, outcome);
    } else if (waiter->queue == nullptr || replica->raft.state != RAFT_LEADER || replica->closing != CLOSING_NOT) {
        wait_ops_give_up(replica, waiter, false);
    } else {
        if (waiter->own != nullptr) {
            waiter->own->state = OPERATION_WAITING;
        }
        waiter_park(waiters, waiter);
        replica_want_turn(replica);
    }
}

/* ---- the end of a wait ---- */

static void end_wait(struct replica *replica, struct waiter *waiter, uint64_t now_ns)
{
    struct waiters *waiters = replica->waiters;
    uint64_t late_ns = waiter->until_ns + replica_commit_ns(replica);
    if (waiter->state == WAITER_PASSED) {
        wait_ops_answer(replica, waiter, OPERATION_UNKNOWN, nullptr);
        return;
    }
    waiter->is_last = true;
    if (waiter->state == WAITER_PROPOSED) {
        min_heap_remove(&waiters->ends, &waiter->end); /* the waiter's batch has its own timeout */
    } else if (now_ns >= late_ns) {
        wait_ops_answer(replica, waiter, OPERATION_OVERLOADED, nullptr);
    } else {
        min_heap_put(&waiters->ends, &waiter->end, late_ns);
        if (waiter->state == WAITER_PARKED) {
            waiter_call(waiters, waiter, CALL_LAST);
        }
    }
}

static void end_waits(struct replica *replica)
{
    struct waiters *waiters = replica->waiters;
    uint64_t now_ns = replica_now_ns(replica);
    struct min_heap_link *link = min_heap_first(&waiters->ends);
    for (unsigned n = 0; link != nullptr && link->key <= now_ns && !replica->dead; n++) {
        if (n == LIMIT_WAITER_LOOKS) {
            replica_want_turn(replica);
            return;
        }
        end_wait(replica, OWNER_OF(link, struct waiter, end), now_ns);
        link = min_heap_first(&waiters->ends);
    }
}

/* ---- turns of the event loop ---- */

void wait_ops_each(struct replica *replica, struct chain *chain, const void *argument,
                   void (*each)(struct replica *replica, struct waiter *waiter, const void *argument))
{
    struct chain_link *next;
    for (struct chain_link *link = chain->first; link != nullptr; link = next) {
        next = link->next;
        each(replica, waiter_of(link), argument);
    }
}

/* Ends the waiters whose clients must repeat their requests ("dismissed", wait/standbys.h) as OPERATION_NOT_READY,
 * which a follower passes on to its client as a 503. On OPERATION_NO_LEADER, the follower would queue
 * the request again by itself. */
static void answer_dismissed(struct replica *replica)
{
    const struct chain *dismissed = &replica->waiters->dismissed;
    while (dismissed->first != nullptr && !replica->dead) {
        wait_ops_answer(replica, OWNER_OF(dismissed->first, struct waiter, turn), OPERATION_NOT_READY, nullptr);
    }
}

void wait_ops_turn(struct replica *replica)
{
    take_queued(replica);
    end_waits(replica);
    if (replica_leads(replica) && replica->clock.ready) {
        wait_scheduler_turn(replica);
    }
    answer_dismissed(replica);
    wait_cancel_send(replica);
}

void wait_ops_tick(struct replica *replica)
{
    if (replica_leads(replica) && replica->clock.ready) {
        wait_scheduler_tick(replica);
    }
}

/* ---- shutdown ---- */

static void answer_last(struct replica *replica, struct waiter *waiter, const void *unused)
{
    (void)unused;
    bool unknown = waiter->state == WAITER_PASSED || waiter->state == WAITER_PROPOSED;
    if (waiter->own == nullptr) {
        wait_ops_forget(replica, waiter);
    } else if (waiter->own->state != OPERATION_PROPOSED) { /* `batches_answer_all` ends the proposed ones */
        wait_ops_answer(replica, waiter, unknown ? OPERATION_UNKNOWN : OPERATION_NO_LEADER, nullptr);
    }
}

void wait_ops_answer_all(struct replica *replica)
{
    wait_ops_each(replica, &replica->waiters->own, nullptr, answer_last);
    wait_ops_each(replica, &replica->waiters->foreign, nullptr, answer_last);
}

static void free_one(struct replica *replica, struct waiter *waiter, const void *unused)
{
    (void)unused;
    waiter_free(replica->waiters, waiter);
}

void wait_ops_free(struct replica *replica)
{
    wait_ops_each(replica, &replica->waiters->own, nullptr, free_one);
    wait_ops_each(replica, &replica->waiters->foreign, nullptr, free_one);
    waiters_close(replica->waiters);
}
