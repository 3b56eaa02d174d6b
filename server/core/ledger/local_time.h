/* local_time: finds the records of a firing that other rules of its time zone have put at another instant. Private to
 * core. Since rules 5.
 *
 * The local time of a firing is the date and time of day that the expression matched, counted like Unix time. It stays
 * the same when new zone rules move the instant. A record gets it from the leader, with the tick or acquire that
 * creates the record or with a later tick, and loses it when it is merged into a range. Under one set of zone rules
 * these searches find nothing. */
#ifndef BATON_CORE_LEDGER_LOCAL_TIME_H
#define BATON_CORE_LEDGER_LOCAL_TIME_H

#include "core/model/schedule.h"

/* Both searches return a position in the ledger, or LEDGER_NONE. Of the facts they use the instant, its local time and its neighbors. */

/* The twin of an instant has the same local time, and its zone rules cannot plan the instant too: the shift between the
 * two, applied once more, stays between the instant's neighbors. An acquire that names the instant asks for the twin if
 * that was granted. Otherwise, while the instant has no record, a refusal is recorded in the twin and a grant takes the
 * twin over. */
size_t local_time_find_twin(struct schedule_draft *draft, const struct firing_facts *facts);
/* A record supersedes an instant if it has the same local time, or a later one although it lies before the next
 * instant. A tick opens no such instant, and an acquire that the service names asks for the first such record that was
 * granted. */
size_t local_time_find_superseding(struct schedule_draft *draft, const struct firing_facts *facts, bool only_granted);

/* For a new expression or zone, whose local times are other firings. */
void local_time_forget_all(struct schedule_draft *draft);

#endif
