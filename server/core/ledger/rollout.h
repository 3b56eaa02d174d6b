/* rollout: the first seconds of a job with stages, while its file reaches the hosts. Private to core. Since feature version 7.
 *
 * A round has only the hosts that have the job, so the first one to load it would run without its canary. For ROLLOUT_MS after the first
 * participant has joined, no agent's turn starts while a host that is up lacks the job, and a new participant gets the triggers so far. Its agent
 * finds a planned firing by itself.
 *
 * Both functions are about the participant in the table's draft. */
#ifndef BATON_CORE_LEDGER_ROLLOUT_H
#define BATON_CORE_LEDGER_ROLLOUT_H

#include "core/ledger/stages.h"

#define ROLLOUT_MS 10000

/* For how much longer the turn waits for other hosts, at most; 0: it may start. */
uint64_t rollout_wait_ms(const struct lock_table *table, const struct turn *turn);

/* After its timetable was declared. Keeps the draft if it changes, and overwrites table->other. */
void rollout_join_triggers(struct lock_table *table);

#endif
