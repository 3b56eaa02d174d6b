/* forward: carries operations from a follower to the leader, and their outcomes back.
 *
 * The follower numbers its queued operations and sends them in a FRAME_OPERATIONS. The leader checks their permits, and
 * queues them for batches.c, which packs them into log entries. An acquire with a wait becomes a waiter in the wait
 * queue instead. The leader accepts each frame once, and never forwards an operation further. When an operation is
 * decided, forward_answer returns its outcome under the same number. The follower passes that outcome to `done` at
 * once, without waiting to apply the entry itself.
 *
 * If the receiver responds that it isn't the leader, it has proposed nothing, and the follower queues the operation
 * again. If the stream breaks, the operation may have been proposed, so its outcome is OPERATION_UNKNOWN. The same
 * happens soon after a new leader is known, because a hung leader neither responds nor closes its stream. Such an
 * operation is resent only if it has `repeats_if_unknown`; otherwise the client retries with its idempotency key.
 *
 * The network can hold a frame back until its receiver has lost the leadership and won it again. Meanwhile the follower
 * may have resent an acquire to another leader, and told its client that it was refused. So a frame names the term for
 * which it is meant, and a leader accepts only its own term.
 *
 * In identifiers, "passed" and "foreign" both mean forwarded. The follower's `passed` list holds the operations that it
 * has sent. The leader's `foreign` list holds a `struct passed` for each received frame that it has yet to pack. */
#include "replica/requests/forward.h"

#include <stdlib.h>
#include <string.h>

#include "codec/copy.h"
#include "core/model/released_outcome.h"
#include "replica/cluster/outbox.h"
#include "replica/requests/operations.h"
#include "replica/requests/wait_cancel.h"
#include "replica/requests/wait_ops.h"
#include "replica/state/feature_version.h"
#include "replica/state/member.h"
#include "replica/state/state.h"
#include "replica/wait/queue.h"

/* ---- on the follower ---- */

static size_t fill_frame(const struct replica *replica, struct frame_operation **filled)
{
    const struct operations *operations = replica->operations;
    size_t capacity = 64;
    struct frame_operation *list = malloc(capacity * sizeof *list);
    CHECK(list != nullptr);
    size_t n = 0;
    size_t bytes = REPLICA_FRAME_HEAD_BYTES;
    for (struct operation *operation = operation_of(operations->queued.first); operation != nullptr;
         operation = operation_of(operation->link.next)) {
        struct frame_operation next = {
            .number = operations->next_number + n + 1, .command = operation->command, .permit = operation->permit};
        next.wait_ms = operation->waiter == nullptr ? 0 : wait_ops_left_ms(replica, operation->waiter);
        bytes += frame_operation_size(&next);
        if (bytes > LIMIT_FRAME_OPERATIONS_BYTES) {
            break;
        }
        if (n == capacity) {
            capacity *= 2;
            list = realloc(list, capacity * sizeof *list);
            CHECK(list != nullptr);
        }
        list[n++] = next;
    }
    *filled = list;
    return n;
}

/* Returns true if a frame was sent. */
static bool send_frame(struct replica *replica, struct member *leader)
{
    struct operations *operations = replica->operations;
    struct frame_operation *list;
    size_t n = fill_frame(replica, &list);
    struct frame frame = {
        .kind = FRAME_OPERATIONS,
        .operations = {.sequence = operations->next_sequence + 1,
                       .term = replica->raft.current_term,
                       .operations = list,
                       .n_operations = n},
    };
    memcpy(frame.operations.run_id, replica->run_id, sizeof frame.operations.run_id);
    bool sent = n > 0 && peer_send(leader->peer, &frame);
    if (sent) {
        operations->next_sequence++;
        operations->forwarded_ns = replica_now_ns(replica);
        for (size_t i = 0; i < n; i++) {
            struct operation *operation = operation_of(operations->queued.first);
            chain_remove(&operation->link);
            operation->number = ++operations->next_number;
            operation->to = leader->id;
            operation->state = OPERATION_PASSED;
            if (operation->waiter != nullptr) {
                wait_ops_passed(replica, operation->waiter, leader->id);
            } else {
                operation_insert_by_deadline(&operations->passed, operation);
            }
        }
    }
    free(list);
    return sent;
}

/* True if forwarding may be delayed because only agents' short heartbeats, which carry no report, are queued. Idle
 * agents send many heartbeats, none of them urgent, and a frame for each would wake the leader each time. So they stay
 * queued until REPLICA_TICK_MS after the last frame, or until another operation is queued. */
static bool may_linger(const struct replica *replica)
{
    const struct operations *operations = replica->operations;
    const struct operation *operation = operation_of(operations->queued.first);
    while (operation != nullptr && operation->command.kind == COMMAND_HEARTBEAT &&
           operation->command.heartbeat.revision != 0) {
        operation = operation_of(operation->link.next);
    }
    return operation == nullptr && replica_now_ns(replica) - operations->forwarded_ns < REPLICA_TICK_MS * NS_PER_MS;
}

void forward_send(struct replica *replica)
{
    struct member *leader = replica_leader(replica);
    if (leader == nullptr || !member_reachable(leader) || !feature_version_may_serve(replica) ||
        replica_now_ns(replica) < replica->operations->hold_ns || may_linger(replica)) {
        return;
    }
    while (replica->operations->queued.first != nullptr && send_frame(replica, leader)) {
    }
}

/* Finds the forwarded operation `number`, and removes it from the `passed` list. Returns NULL if the operation has
 * ended or was sent to another member. An acquire with a wait is not on that list, and is found through its waiter. */
static struct operation *take_passed(struct replica *replica, const struct member *member, uint64_t number)
{
    struct operations *operations = replica->operations;
    const struct waiter *waiter = waiters_find(replica->waiters, member->id, number, true);
    if (waiter != nullptr) {
        return waiter->own;
    }
    struct operation *operation =
        operation_of(operations->passed.first); /* outcomes mostly arrive in order, so the search is short */
    while (operation != nullptr && operation->number != number) {
        operation = operation_of(operation->link.next);
    }
    if (operation == nullptr || operation->to != member->id) {
        return nullptr;
    }
    chain_remove(&operation->link);
    return operation;
}

static void take_result(struct replica *replica, const struct member *member,
                        const struct frame_operation_result *result)
{
    struct operation *operation = take_passed(replica, member, result->number);
    if (operation == nullptr || (result->status == OPERATION_NO_LEADER && operation_queue_again(replica, operation))) {
        return;
    }
    bool applied = result->status == OPERATION_APPLIED;
    struct outcome outcome = result->outcome;
    if (applied && operation->command.kind == COMMAND_PUT_ACK) {
        released_freeze_to_ack(&outcome);
    }
    if (applied && !outcome_answers(&outcome, &operation->command)) {
        log_warning(replica->options.log, "a member sent an outcome that doesn't match the operation",
                    LOG_U64("operation", result->number));
        operation_answer(replica, operation, OPERATION_UNKNOWN, nullptr);
    } else if (operation->waiter != nullptr && !applied) {
        operation_answer(replica, operation, wait_ops_status(replica, operation->waiter, result->status), nullptr);
    } else {
        operation_answer(replica, operation, result->status, applied ? &outcome : nullptr);
    }
}

void forward_take_outcomes(struct replica *replica, const struct member *member, const struct frame_outcomes *frame)
{
    if (memcmp(frame->run_id, replica->run_id, sizeof frame->run_id) != 0) {
        return; /* addressed to this node's process before a restart */
    }
    for (size_t i = 0; i < frame->n_results && !replica->dead; i++) {
        take_result(replica, member, &frame->results[i]);
    }
    replica_want_turn(replica);
}

/* The stream to `member` broke. The operations forwarded to it may have been proposed, so they end as unknown. */
void forward_stream_lost(struct replica *replica, const struct member *member)
{
    struct operation *operation = operation_of(replica->operations->passed.first);
    while (operation != nullptr) {
        struct operation *next = operation_of(operation->link.next);
        if (operation->to == member->id) {
            chain_remove(&operation->link);
            operation_answer(replica, operation, OPERATION_UNKNOWN, nullptr);
        }
        operation = next;
    }
    wait_cancel_stream_lost(replica, member);
}

void forward_leave_old_leader(struct replica *replica)
{
    struct operations *operations = replica->operations;
    struct chain left = {0};
    for (struct operation *operation = operation_of(operations->passed.first), *next; operation != nullptr;
         operation = next) {
        next = operation_of(operation->link.next);
        if (operation->to != replica->seen_leader) {
            chain_remove(&operation->link);
            chain_append(&left, &operation->link);
        }
    }
    while (left.first != nullptr) {
        struct operation *operation = operation_of(left.first);
        chain_remove(&operation->link);
        operation_answer(replica, operation, OPERATION_UNKNOWN, nullptr);
    }
}

/* ---- on the leader ---- */

static void refuse_frame(struct replica *replica, struct member *member, const struct frame_operations *frame,
                         enum operation_status status)
{
    for (size_t i = 0; i < frame->n_operations; i++) {
        struct frame_operation_result result = {.number = frame->operations[i].number, .status = status};
        outbox_add(replica, member, frame->run_id, &result);
    }
    replica_want_turn(replica);
}

static bool takes_frame(struct member *member, const struct frame_operations *frame)
{
    if (memcmp(frame->run_id, member->run_id, sizeof frame->run_id) != 0) {
        return false;
    }
    bool known = memcmp(frame->run_id, member->taken_run_id, sizeof frame->run_id) == 0;
    if (known && frame->sequence <= member->taken_sequence) {
        return false; /* a duplicate */
    }
    memcpy(member->taken_run_id, frame->run_id, sizeof member->taken_run_id);
    member->taken_sequence = frame->sequence;
    return true;
}

static bool waits(const struct frame_operation *operation)
{
    return operation->wait_ms > 0 && operation->command.kind == COMMAND_ACQUIRE;
}

/* Copies the frame's `n` operations that have no wait (n > 0). Acquires with a wait go to the wait queue instead. */
static struct passed *passed_new(const struct member *member, const struct frame_operations *frame, size_t n)
{
    struct passed *passed = calloc(1, sizeof *passed);
    CHECK(passed != nullptr);
    passed->member_id = member->id;
    memcpy(passed->run_id, frame->run_id, sizeof passed->run_id);
    arena_init(&passed->arena, 0);
    passed->operations = arena_alloc(&passed->arena, n * sizeof passed->operations[0]);
    CHECK(passed->operations != nullptr);
    for (size_t i = 0; i < frame->n_operations; i++) {
        if (waits(&frame->operations[i])) {
            continue;
        }
        struct frame_operation *operation = &passed->operations[passed->n_operations++];
        operation->number = frame->operations[i].number;
        CHECK(copy_command(&passed->arena, &frame->operations[i].command, &operation->command));
    }
    CHECK(passed->n_operations == n);
    passed->unanswered = n;
    return passed;
}

static bool may_be_passed(const struct frame_operations *frame)
{
    for (size_t i = 0; i < frame->n_operations; i++) {
        enum command_kind kind = frame->operations[i].command.kind;
        if (kind == COMMAND_LEADER || kind == COMMAND_RULES || kind == COMMAND_END_CHANGE || kind == COMMAND_TICK ||
            kind == COMMAND_AGENT_TIMEOUT || kind == COMMAND_PUT_NODE) {
            return false; /* only the leader itself may propose these */
        }
    }
    return frame->n_operations > 0;
}

static bool is_permitted(const struct replica *replica, const struct frame_operation *operation)
{
    return operation->permit == nullptr ? !replica->options.wants_permits
                                        : permit_refuse(operation->permit, &operation->command) == nullptr;
}

/* Refuses the operations that their clients' API tokens don't allow. Copies the others to `kept`, which has room for
 * the whole frame, and returns their number. */
static size_t refuse_forbidden(struct replica *replica, struct member *member, const struct frame_operations *frame,
                               struct frame_operation *kept)
{
    size_t n = 0;
    const struct permit *refused = nullptr;
    for (size_t i = 0; i < frame->n_operations; i++) {
        const struct frame_operation *operation = &frame->operations[i];
        if (is_permitted(replica, operation)) {
            kept[n++] = *operation;
            continue;
        }
        refused = operation->permit;
        struct frame_operation_result result = {.number = operation->number, .status = OPERATION_FORBIDDEN};
        outbox_add(replica, member, frame->run_id, &result);
    }
    if (n < frame->n_operations) {
        log_warning(replica->options.log, "a member forwarded a request that its client's API token doesn't allow",
                    LOG_TEXT("peer", member->address.name), LOG_U64("operations", frame->n_operations - n),
                    LOG_SLICE("token_name", refused == nullptr ? slice_of("") : refused->name));
    }
    return n;
}

static void take_operations(struct replica *replica, struct member *member, const struct frame_operations *frame)
{
    struct operations *operations = replica->operations;
    size_t n = 0;
    for (size_t i = 0; i < frame->n_operations; i++) {
        n += !waits(&frame->operations[i]);
    }
    if (n > 0 && operations->undecided + n > LIMIT_OPERATIONS_QUEUED) {
        refuse_frame(replica, member, frame, OPERATION_OVERLOADED);
        return;
    }
    if (n > 0) {
        operations->undecided += n;
        struct passed *passed = passed_new(member, frame, n);
        chain_append(&operations->foreign, &passed->link);
    }
    for (size_t i = 0; i < frame->n_operations; i++) {
        if (waits(&frame->operations[i])) {
            wait_ops_take(replica, member, frame->run_id, &frame->operations[i]);
        }
    }
}

void forward_take_operations(struct replica *replica, struct member *member, const struct frame_operations *frame)
{
    if (!takes_frame(member, frame)) {
        return;
    }
    if (!replica_leads(replica) || frame->term != replica->raft.current_term || replica->closing != CLOSING_NOT) {
        refuse_frame(replica, member, frame, OPERATION_NO_LEADER);
        return;
    }
    if (!may_be_passed(frame)) {
        refuse_frame(replica, member, frame, OPERATION_NOT_READY);
        return;
    }
    struct frame_operation *kept = malloc(frame->n_operations * sizeof *kept);
    CHECK(kept != nullptr);
    struct frame_operations permitted = *frame;
    permitted.operations = kept;
    permitted.n_operations = refuse_forbidden(replica, member, frame, kept);
    take_operations(replica, member, &permitted);
    free(kept);
    replica_want_turn(replica);
}

void forward_forget(struct passed *passed)
{
    CHECK(passed->unanswered > 0);
    if (--passed->unanswered == 0) {
        arena_close(&passed->arena);
        free(passed);
    }
}

/* Queues the result of one forwarded operation for its follower. The last result frees `passed`. */
void forward_answer(struct replica *replica, struct passed *passed, uint64_t number, enum operation_status status,
                    const struct outcome *outcome)
{
    struct member *member = member_by_id(replica, passed->member_id);
    CHECK(replica->operations->undecided > 0);
    replica->operations->undecided--;
    if (member != nullptr && member->peer != nullptr) {
        struct frame_operation_result result = {.number = number, .status = status};
        if (outcome != nullptr) {
            result.outcome = *outcome;
        }
        outbox_add(replica, member, passed->run_id, &result);
    }
    forward_forget(passed);
}

void forward_refuse_foreign(struct replica *replica, enum operation_status status)
{
    struct operations *operations = replica->operations;
    while (operations->foreign.first != nullptr) {
        struct passed *passed = OWNER_OF(operations->foreign.first, struct passed, link);
        chain_remove(&passed->link);
        size_t n = passed->n_operations;
        for (size_t i = passed->packed; i < n; i++) {
            forward_answer(replica, passed, passed->operations[i].number, status, nullptr);
        }
    }
}
