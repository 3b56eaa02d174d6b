/* refusals: holds back the acquires that the leader's table would refuse, and decides them again once leadership is
 * confirmed by a round of messages (confirm.h). An acquire that then needs a log entry after all is "overturned".
 * refusals.h explains why that is safe. */
#include "replica/requests/refusals.h"

#include <stdlib.h>

#include "base/checksum.h"
#include "replica/requests/confirm.h"
#include "replica/requests/forward.h"
#include "replica/requests/operations.h"
#include "replica/timetables/facts.h"

/* Returns the refusal that contains `link`, or NULL if `link` is NULL, as at the end of a list. */
static struct refusal *refusal_of(struct chain_link *link)
{
    return link == nullptr ? nullptr : OWNER_OF(link, struct refusal, link);
}

/* ---- the decision to hold an acquire back ---- */

static struct key_slot *slot_of(const struct replica *replica, const struct acquire_command *acquire)
{
    uint64_t hash = checksum_64(acquire->schedule_id.base, acquire->schedule_id.len) * 31 +
                    checksum_64(acquire->idempotency_key.base, acquire->idempotency_key.len);
    return &replica->refusals->keys[hash % REFUSALS_KEY_SLOTS];
}

void refusals_note_packed(struct replica *replica, const struct command *command)
{
    if (command->kind == COMMAND_ACQUIRE) {
        slot_of(replica, &command->acquire)->proposed = raft_last_index(&replica->raft) + 1;
    }
}

/* True if the table would refuse the acquire without changing any state. The table's prediction counts only if every
 * committed entry is applied, and if no unapplied entry can hold an earlier copy of the same acquire. */
static bool is_refused(struct replica *replica, struct stamp stamp, const struct acquire_command *acquire,
                       struct outcome *outcome)
{
    const struct raft *raft = &replica->raft;
    const struct apply_context context = {
        .now_ms = stamp.now_ms, .wall_ms = stamp.wall.ms, .wall_is_agreed = stamp.wall.is_agreed};
    return raft->last_applied == raft->commit_index && slot_of(replica, acquire)->proposed <= raft->last_applied &&
           lock_table_refuses(replica->table, &context, acquire, outcome);
}

/* True if an earlier copy of the acquire may still be held back, waiting for its confirmation round. A retry must not
 * overtake that copy. */
static bool has_held_copy(const struct replica *replica, const struct acquire_command *acquire)
{
    const struct refusal *oldest = refusal_of(replica->refusals->unconfirmed.first);
    return oldest != nullptr && slot_of(replica, acquire)->round >= oldest->round;
}

bool refusals_take(struct replica *replica, struct stamp stamp, const struct command *command,
                   const struct command *resolved, const struct item *item)
{
    bool may_wait = item->waiter != nullptr || (item->own != nullptr && item->own->waiter != nullptr);
    if (command->kind != COMMAND_ACQUIRE || may_wait || item->is_overturned) {
        return false;
    }
    const struct acquire_command *acquire = &resolved->acquire;
    if (!has_held_copy(replica, acquire) && !is_refused(replica, stamp, acquire, nullptr)) {
        return false;
    }
    struct refusal *refusal = malloc(sizeof *refusal);
    CHECK(refusal != nullptr);
    *refusal = (struct refusal){
        .item = *item,
        .command = command,
        .round = confirm_next_round(replica),
        .deadline_ns =
            item->own != nullptr ? item->own->deadline_ns : replica_now_ns(replica) + replica_commit_ns(replica),
    };
    slot_of(replica, acquire)->round = refusal->round;
    chain_append(&replica->refusals->unconfirmed, &refusal->link);
    return true;
}

/* ---- responses ---- */

struct refusal *refusals_first_overturned(const struct replica *replica)
{
    return refusal_of(replica->refusals->overturned.first);
}

void refusal_free(struct refusal *refusal)
{
    chain_remove(&refusal->link);
    free(refusal);
}

static void answer(struct replica *replica, struct refusal *refusal, enum operation_status status,
                   const struct outcome *outcome)
{
    const struct item item = refusal->item;
    refusal_free(refusal);
    if (item.own != nullptr) {
        operation_answer(replica, item.own, status, outcome);
    } else {
        forward_answer(replica, item.from, item.number, status, outcome);
    }
}

/* Decides a held-back acquire again, and either responds or overturns it. While an overturned acquire waits to be
 * packed, later ones are overturned too, because they may be retries of it. */
static void decide(struct replica *replica, struct stamp stamp, struct refusal *refusal)
{
    struct command command = *refusal->command;
    struct outcome outcome;
    facts_resolve(replica, stamp.wall, &command);
    if (replica->refusals->overturned.first == nullptr && is_refused(replica, stamp, &command.acquire, &outcome)) {
        answer(replica, refusal, OPERATION_APPLIED, &outcome);
    } else {
        refusal->item.is_overturned = true;
        chain_remove(&refusal->link);
        chain_append(&replica->refusals->overturned, &refusal->link);
    }
}

void refusals_answer_confirmed(struct replica *replica)
{
    struct chain *unconfirmed = &replica->refusals->unconfirmed;
    if (unconfirmed->first == nullptr || !replica_running(replica) || replica->raft.state != RAFT_LEADER) {
        return;
    }
    uint64_t confirmed = confirm_newest_round(replica);
    const struct stamp stamp = stamp_now(replica);
    while (unconfirmed->first != nullptr && refusal_of(unconfirmed->first)->round <= confirmed) {
        decide(replica, stamp, refusal_of(unconfirmed->first));
    }
}

void refusals_request_round(struct replica *replica)
{
    if (replica->refusals->unconfirmed.first != nullptr && replica_running(replica) &&
        replica->raft.state == RAFT_LEADER) {
        confirm_start_round(replica);
    }
}

/* ---- timeouts, loss of leadership and shutdown ---- */

static void expire(struct replica *replica, const struct chain *list, uint64_t now_ns, enum operation_status status)
{
    for (struct refusal *refusal = refusal_of(list->first), *next; refusal != nullptr; refusal = next) {
        next = refusal_of(refusal->link.next);
        if (now_ns >= refusal->deadline_ns) {
            answer(replica, refusal, status, nullptr);
        }
    }
}

/* Ends the held-back acquires whose deadlines have passed. They were never proposed, so each gets a status that
 * promises that nothing was changed, and not OPERATION_UNKNOWN. */
void refusals_tick(struct replica *replica, uint64_t now_ns)
{
    expire(replica, &replica->refusals->unconfirmed, now_ns, OPERATION_NO_LEADER);
    expire(replica, &replica->refusals->overturned, now_ns, OPERATION_OVERLOADED);
}

static void give_up(struct replica *replica, const struct chain *list)
{
    for (struct refusal *refusal = refusal_of(list->first), *next; refusal != nullptr; refusal = next) {
        next = refusal_of(refusal->link.next);
        struct operation *own = refusal->item.own;
        if (own == nullptr) {
            answer(replica, refusal, OPERATION_NO_LEADER, nullptr);
            continue;
        }
        refusal_free(refusal);
        own->state = OPERATION_QUEUED;
        operation_insert_by_deadline(&replica->operations->queued, own);
    }
}

void refusals_give_up(struct replica *replica)
{
    give_up(replica, &replica->refusals->overturned);
    give_up(replica, &replica->refusals->unconfirmed);
}

bool refusals_pending(const struct replica *replica)
{
    return replica->refusals->unconfirmed.first != nullptr || replica->refusals->overturned.first != nullptr;
}

static void free_all(const struct chain *list)
{
    for (struct refusal *refusal = refusal_of(list->first), *next; refusal != nullptr; refusal = next) {
        next = refusal_of(refusal->link.next);
        if (refusal->item.from != nullptr) {
            forward_forget(refusal->item.from);
        }
        refusal_free(refusal);
    }
}

void refusals_free(struct replica *replica)
{
    free_all(&replica->refusals->overturned);
    free_all(&replica->refusals->unconfirmed);
}
