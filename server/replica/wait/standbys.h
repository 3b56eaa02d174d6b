/* standbys: limits the number of standbys for one firing, and dismisses those whose hosts may be unreachable. A
 * standby's waiter has `is_standby`.
 *
 * A hung or disconnected host doesn't close its connection, so the leader can't tell its standby from a live one. The
 * leader finds out by dismissing the standby, with a response that makes a live client send its request again. This is
 * done only to waiters that are parked in their queue, that ask for a provisional grant, and that are standbys or hosts
 * of a rolling job. */
#ifndef BATON_REPLICA_WAIT_STANDBYS_H
#define BATON_REPLICA_WAIT_STANDBYS_H

#include "replica/wait/queue.h"

/* Records in the queue and the group that the provisional grant with fencing token `token` has lapsed, or is about to.
 * Either may be NULL. */
void standbys_note_lapse(struct wait_queue *queue, struct wait_group *group, uint64_t token);
/* Dismisses the waiter if it is of a kind that may be dismissed (see above), and a provisional grant of its job or
 * group was made while it was waiting, and has lapsed since. That grant's host didn't confirm it, so this waiter's host
 * may be unreachable too. In a rolling job's queue, this also dismisses the waiters behind it, or one that arrived
 * after the grant would take its turn while it asks again. Returns true if the waiter was dismissed. */
bool standby_dismiss_after_lapse(struct waiters *waiters, struct waiter *waiter);
/* Gives an arriving standby one of the LIMIT_STANDBYS places of its occurrence. If all are taken, and a standby that
 * may be dismissed has waited for LIMIT_PROVISIONAL_MS, all that may be dismissed lose their places to make room. A
 * waiter that gets no place is marked `is_surplus`. */
void standby_admit(struct waiters *waiters, struct waiter *waiter);

#endif
