/* operations: the entry point of every write. `replica_submit` only queues the operation, and asks for a turn. In that
 * turn, `operations_turn` has a leader pack the queue into log entries (batches.c), and a follower forward it to the
 * leader (forward.c). An acquire with a wait goes through the leader's wait queue first (wait_ops.c). Every path ends
 * in `operation_answer`, which calls the operation's `done`.
 *
 * A command that needs a newer feature version than the cluster's is refused at the last moment: by a follower before
 * it forwards the queue, and by the leader as it packs the command. While this node's table is below
 * RULES_VERSION_FLOOR, operations stay queued as they do without a leader. */
#include "replica/requests/operations.h"

#include <stdlib.h>
#include <string.h>

#include "core/model/feature_version.h"
#include "replica/cluster/outbox.h"
#include "replica/requests/batches.h"
#include "replica/requests/forward.h"
#include "replica/requests/refusals.h"
#include "replica/requests/wait_cancel.h"
#include "replica/requests/wait_ops.h"
#include "replica/state/feature_version.h"
#include "replica/state/member.h"
#include "replica/state/state.h"
#include "replica/wait/queue.h"

/* ---- lists ---- */

static bool ends_earlier(struct chain_link *link, struct chain_link *other)
{
    return operation_of(link)->deadline_ns < operation_of(other)->deadline_ns;
}

void operation_insert_by_deadline(struct chain *list, struct operation *operation)
{
    chain_insert_sorted(list, &operation->link, ends_earlier);
}

bool operation_queue_again(struct replica *replica, struct operation *operation)
{
    struct operations *operations = replica->operations;
    bool in_time = operation->waiter != nullptr ? wait_ops_comes_back(replica, operation->waiter)
                                                : replica_now_ns(replica) < operation->deadline_ns;
    if (replica->closing != CLOSING_NOT || !in_time) {
        return false;
    }
    operation->state = OPERATION_QUEUED;
    operation_insert_by_deadline(&operations->queued, operation);
    operations->hold_ns = replica_now_ns(replica) + REPLICA_TICK_MS * NS_PER_MS;
    return true;
}

void operation_answer(struct replica *replica, struct operation *operation, enum operation_status status,
                      const struct outcome *outcome)
{
    CHECK(operation->state != OPERATION_IDLE);
    if (status == OPERATION_UNKNOWN && operation->repeats_if_unknown && operation_queue_again(replica, operation)) {
        operation->was_unknown = true;
        return;
    }
    if (operation->was_unknown && status != OPERATION_APPLIED) {
        status = OPERATION_UNKNOWN; /* any other status would promise that nothing was changed */
    }
    operation->state = OPERATION_IDLE;
    if (operation->waiter != nullptr) {
        waiter_free(replica->waiters, operation->waiter);
        operation->waiter = nullptr;
    } else {
        CHECK(replica->operations->undecided > 0);
        replica->operations->undecided--;
    }
    operation->done(operation, status, outcome);
}

static void answer_list(struct replica *replica, struct chain *list, enum operation_status status)
{
    while (list->first != nullptr) {
        struct operation *operation = operation_of(list->first);
        chain_remove(&operation->link);
        operation_answer(replica, operation, status, nullptr);
    }
}

void operation_refuse(struct replica *replica, struct operation *operation, enum operation_status status)
{
    operation->state = OPERATION_REFUSED;
    operation->number = (uint64_t)status;
    chain_append(&replica->operations->refused, &operation->link);
    replica_want_turn(replica);
}

/* ---- submission ---- */

void replica_submit(struct replica *replica, struct operation *operation)
{
    struct operations *operations = replica->operations;
    if (replica->dead) {
        return;
    }
    bool waits = operation->wait_ms > 0 && operation->command.kind == COMMAND_ACQUIRE;
    bool overloaded = waits ? !wait_ops_has_room(replica) : operations->undecided >= LIMIT_OPERATIONS_QUEUED;
    bool refused = overloaded || replica->closing != CLOSING_NOT;
    operation->link = (struct chain_link){0};
    operation->waiter = nullptr;
    operation->was_unknown = false;
    operation->deadline_ns = replica_now_ns(replica) + replica->options.commit_timeout_ms * NS_PER_MS;
    replica_want_turn(replica);
    if (waits && !refused) {
        wait_ops_submit(replica, operation);
        return;
    }
    operations->undecided++;
    if (refused) {
        operation_refuse(replica, operation, overloaded ? OPERATION_OVERLOADED : OPERATION_NO_LEADER);
        return;
    }
    operation->state = OPERATION_QUEUED;
    chain_append(&operations->queued, &operation->link);
}

/* ---- turns of the event loop ---- */

static void answer_refused(struct replica *replica)
{
    struct chain refused = {0};
    chain_move_all(&replica->operations->refused, &refused); /* a `done` callback may add to the original list */
    while (refused.first != nullptr) {
        struct operation *operation = operation_of(refused.first);
        chain_remove(&operation->link);
        operation_answer(replica, operation, (enum operation_status)operation->number, nullptr);
    }
}

/* Whether an operation that seems to need a newer feature version may stay queued. A node that has restarted knows
 * only the feature version of its snapshot until a leader tells it what is committed. So an operation with
 * `waits_for_leader` is checked by the leader instead, unless the leader's build is too old to decode it. */
static bool leader_checks_version(struct replica *replica, const struct operation *operation)
{
    if (!operation->waits_for_leader) {
        return false;
    }
    const struct member *leader = replica_leader(replica);
    return leader == nullptr || !member_reachable(leader) ||
           leader->rules_newest >= rules_version_needed(&operation->command);
}

/* On a follower, refuses the queued operations whose command needs a newer feature version than the cluster's. */
static void refuse_newer(struct replica *replica)
{
    struct operations *operations = replica->operations;
    if (!replica_running(replica) || !feature_version_may_serve(replica)) {
        return; /* no operation leaves the queue yet */
    }
    if (replica->raft.state == RAFT_LEADER || feature_version_in_force(replica) == rules_version_newest()) {
        return;
    }
    for (struct operation *operation = operation_of(operations->queued.first), *next; operation != nullptr;
         operation = next) {
        next = operation_of(operation->link.next);
        if (!feature_version_allows(replica, &operation->command) && !leader_checks_version(replica, operation)) {
            chain_remove(&operation->link);
            operation_refuse(replica, operation, OPERATION_NOT_READY);
        }
    }
}

void operations_turn(struct replica *replica)
{
    batches_free_retired(replica);
    answer_refused(replica);
    refusals_answer_confirmed(replica);
    wait_ops_turn(replica);
    batches_turn(replica);
    refusals_request_round(replica);
    refuse_newer(replica); /* after all responses above, whose callbacks may submit operations */
    forward_send(replica);
    outbox_flush_all(replica);
}

void operations_leadership_lost(struct replica *replica)
{
    batches_leadership_lost(replica);
    refusals_give_up(replica);
    forward_refuse_foreign(replica, OPERATION_NO_LEADER);
    wait_cancel_leadership_lost(replica);
}

/* ---- timeouts ---- */

enum operation_status operations_unserved_status(const struct replica *replica)
{
    bool awaits_floor = replica->seen_leader != 0 && !feature_version_may_serve(replica);
    return replica->stage != STAGE_RUNNING || awaits_floor ? OPERATION_NOT_READY : OPERATION_NO_LEADER;
}

/* Whether this node leads, or can forward requests to the leader. */
static bool has_way_to_leader(struct replica *replica)
{
    const struct member *leader = replica_leader(replica);
    return replica_leads(replica) ||
           (leader != nullptr && member_reachable(leader) && feature_version_may_serve(replica));
}

uint64_t operations_patience_ns(const struct replica *replica)
{
    return 2ull * replica->options.election_timeout_ms * NS_PER_MS;
}

bool operations_are_cut_off(struct replica *replica)
{
    uint64_t since_ns = replica->operations->leaderless_ns;
    bool is_overdue = since_ns != 0 && replica_now_ns(replica) - since_ns >= operations_patience_ns(replica);
    /* Only the next tick clears `leaderless_ns`, so it is still set just after an election. */
    return is_overdue && !has_way_to_leader(replica);
}

/* Whether the operation waits for a leader until its commit timeout. After an unknown outcome it does, because ending
 * it early would only tell its client that the outcome is unknown. `waits_for_leader` has no effect on a node that is
 * starting or stopping. */
static bool gets_whole_timeout(const struct replica *replica, const struct operation *operation)
{
    bool is_serving = replica->stage == STAGE_RUNNING && replica->closing == CLOSING_NOT;
    return operation->was_unknown || (operation->waits_for_leader && is_serving);
}

/* Ends queued operations at their commit timeout. Most end earlier, once they have waited two election timeouts for a
 * leader, so that their clients can try another node. */
static void expire_queued(struct replica *replica, uint64_t now_ns)
{
    struct operations *operations = replica->operations;
    uint64_t commit_ns = replica->options.commit_timeout_ms * NS_PER_MS;
    uint64_t patience_ns = operations_patience_ns(replica);
    struct chain expired = {0};
    for (struct operation *operation = operation_of(operations->queued.first), *next; operation != nullptr;
         operation = next) {
        next = operation_of(operation->link.next);
        uint64_t since_ns = operation->deadline_ns - commit_ns;
        since_ns = since_ns > operations->leaderless_ns ? since_ns : operations->leaderless_ns;
        bool is_leaderless = operations->leaderless_ns != 0 && now_ns - since_ns >= patience_ns;
        bool is_overdue = now_ns >= operation->deadline_ns;
        if (!is_leaderless && !is_overdue) {
            break; /* the rest of the queue is younger */
        }
        if (is_overdue || !gets_whole_timeout(replica, operation)) {
            chain_remove(&operation->link);
            chain_append(&expired, &operation->link);
        }
    }
    answer_list(replica, &expired,
                operations->leaderless_ns != 0 ? operations_unserved_status(replica) : OPERATION_OVERLOADED);
}

/* Cancels the queued operations whose clients have gone. Such a client may have retried at another node and moved on,
 * so the next leader must not get the old copy. */
static void cancel_abandoned(struct replica *replica)
{
    struct operations *operations = replica->operations;
    for (struct operation *operation = operation_of(operations->queued.first), *next; operation != nullptr;
         operation = next) {
        next = operation_of(operation->link.next);
        if (operation->is_abandoned != nullptr && operation->is_abandoned(operation)) {
            chain_remove(&operation->link);
            operation_refuse(replica, operation, OPERATION_CANCELLED);
        }
    }
}

void operations_tick(struct replica *replica)
{
    struct operations *operations = replica->operations;
    uint64_t now_ns = replica_now_ns(replica);
    bool served = has_way_to_leader(replica);
    operations->leaderless_ns = served ? 0 : operations->leaderless_ns != 0 ? operations->leaderless_ns : now_ns;
    if (!served) {
        cancel_abandoned(replica);
    }
    expire_queued(replica, now_ns);
    batches_tick(replica, now_ns);
    refusals_tick(replica, now_ns);
    wait_ops_tick(replica);
    if (replica_running(replica)) {
        wait_cancel_tick(replica);
    }
    while (operations->passed.first != nullptr && now_ns >= operation_of(operations->passed.first)->deadline_ns) {
        struct operation *operation = operation_of(operations->passed.first);
        chain_remove(&operation->link);
        operation_answer(replica, operation, OPERATION_UNKNOWN, nullptr);
    }
}

/* ---- shutdown ---- */

bool operations_pending(const struct replica *replica)
{
    const struct operations *operations = replica->operations;
    return operations->queued.first != nullptr || operations->passed.first != nullptr ||
           operations->refused.first != nullptr || operations->foreign.first != nullptr ||
           replica->waiters->own.n > 0 || batches_pending(replica) || refusals_pending(replica);
}

void operations_answer_all(struct replica *replica)
{
    struct operations *operations = replica->operations;
    answer_refused(replica);
    refusals_give_up(replica);
    answer_list(replica, &operations->queued, OPERATION_NO_LEADER);
    answer_list(replica, &operations->passed, OPERATION_UNKNOWN);
    wait_ops_answer_all(replica);
    batches_answer_all(replica);
    forward_refuse_foreign(replica, OPERATION_NO_LEADER);
    outbox_flush_all(replica);
}

/* Frees what is left, without calling any `done`. libraft must be closed. */
void operations_free(struct replica *replica)
{
    struct operations *operations = replica->operations;
    while (operations->foreign.first != nullptr) {
        struct passed *passed = OWNER_OF(operations->foreign.first, struct passed, link);
        chain_remove(&passed->link);
        for (size_t unpacked = passed->n_operations - passed->packed; unpacked > 0; unpacked--) {
            forward_forget(passed); /* the last call frees `passed`, unless a batch or a refusal still refers to it */
        }
    }
    refusals_free(replica);
    batches_free(replica);
    wait_ops_free(replica);
}
