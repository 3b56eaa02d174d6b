/* refusals: lets the leader refuse an acquire without a log entry, if the refusal changes nothing. batches.c offers
 * each command to refusals_take before packing it.
 *
 * The leader holds such an acquire back until a majority has confirmed its leadership in a round that started after the
 * acquire arrived (confirm.h). Its table then has every write that was acknowledged before the request, so the leader
 * decides the acquire again, at the current cluster time, and responds. If the acquire is no longer such a refusal, it
 * is "overturned" and proposed after all. Acquires with a wait are never held back. See docs/internals/refusals.md. */
#ifndef BATON_REPLICA_REQUESTS_REFUSALS_H
#define BATON_REPLICA_REQUESTS_REFUSALS_H

#include "replica/requests/batches.h"
#include "replica/state/state.h"

#define REFUSALS_KEY_SLOTS 8192u

struct refusal {
    struct chain_link link;
    struct item item;
    const struct command *command; /* owned by the item's operation, and valid until the response */
    uint64_t round;
    uint64_t deadline_ns;
};

/* Tracks recent acquires, so that a retry is never decided before its first copy, which may still be granted. A hash of
 * the schedule id and the idempotency key selects the slot. A collision only costs an extra confirmation round or log
 * entry. */
struct key_slot {
    raft_index proposed; /* the newest entry in which this process packed an acquire of this slot */
    uint64_t round;      /* the round of the newest acquire of this slot that was held back */
};

struct refusals {
    struct chain unconfirmed; /* in order of their rounds */
    struct chain overturned;  /* to be proposed */
    struct key_slot keys[REFUSALS_KEY_SLOTS];
};

/* Called before the leader packs `command` for `item`. `resolved` is that command with the instants that the leader
 * computed for it (timetables/facts.h). Returns true if the command is held back, and must not be packed. */
bool refusals_take(struct replica *replica, struct stamp stamp, const struct command *command,
                   const struct command *resolved, const struct item *item);
/* Called for every command that goes into the next entry. */
void refusals_note_packed(struct replica *replica, const struct command *command);

struct refusal *refusals_first_overturned(const struct replica *replica); /* NULL: none */
void refusal_free(struct refusal *refusal);                               /* the caller has taken over its item */

void refusals_answer_confirmed(struct replica *replica);
void refusals_request_round(struct replica *replica); /* call after a loop iteration's last `refusals_take` */
void refusals_tick(struct replica *replica, uint64_t now_ns);
/* Called when leadership ends or the replica closes. Local operations return to the queue, and forwarded ones end as
 * OPERATION_NO_LEADER. */
void refusals_give_up(struct replica *replica);
bool refusals_pending(const struct replica *replica);
void refusals_free(struct replica *replica);

#endif
