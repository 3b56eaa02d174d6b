/* local_time: finds the records of a firing that other rules of its time zone have put at another instant. Private to core. The
 * rules are in firing.h. */
#ifndef BATON_CORE_LEDGER_LOCAL_TIME_H
#define BATON_CORE_LEDGER_LOCAL_TIME_H

#include "core/model/schedule.h"

/* These return a position in the ledger, or LEDGER_NONE. Of the facts they use the instant, its local time and its neighbors. */
size_t local_time_find_twin(struct schedule_draft *draft, const struct firing_facts *facts);
size_t local_time_find_superseding(struct schedule_draft *draft, const struct firing_facts *facts, bool only_granted);

/* For a new expression or zone, whose local times are other firings. */
void local_time_forget_all(struct schedule_draft *draft);

#endif
