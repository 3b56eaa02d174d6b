/* standbys: the places of a firing's standbys, and which standbys are dismissed because their hosts may be unreachable.
 *
 * A frozen or disconnected host closes no connection. Its standby is dismissed with a response that makes a live client ask
 * again. That is done only to provisional standbys and participants that are parked. */
#ifndef BATON_REPLICA_WAIT_STANDBYS_H
#define BATON_REPLICA_WAIT_STANDBYS_H

#include "replica/wait/queue.h"

/* A provisional grant with this token lapses. The queue and the group may each be NULL. */
void standbys_note_lapse(struct wait_queue *queue, struct wait_group *group, uint64_t token);
/* Dismisses the waiter if it was already waiting when a grant was made that has lapsed since. Returns whether it did. */
bool standby_dismiss_after_lapse(struct waiters *waiters, struct waiter *waiter);
/* Gives an arriving standby a place among those of its occurrence, or marks it as surplus. */
void standby_admit(struct waiters *waiters, struct waiter *waiter);

#endif
