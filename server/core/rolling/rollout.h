/* rollout: holds back a new rolling job with stages for its first seconds, while its job file reaches the hosts.
 * Private to core. Since feature version 7.
 *
 * A round includes only the hosts that already have the job, so the first host to load the file could run before the
 * hosts of an earlier stage, such as a canary. Therefore, for ROLLOUT_MS after the first participant has joined, no
 * agent's turn starts while a host that is up still lacks the job. A participant that joins in this time also gets the
 * triggers that were opened before it joined. Planned firings need not be copied to the new participant, because its
 * agent requests them by itself.
 *
 * Both functions work on the participant in the table's draft. */
#ifndef BATON_CORE_ROLLING_ROLLOUT_H
#define BATON_CORE_ROLLING_ROLLOUT_H

#include "core/rolling/stages.h"

#define ROLLOUT_MS 10000

/* Returns how much longer, at most, the turn must wait for other hosts to join, or 0 if it need not wait. */
uint64_t rollout_wait_ms(const struct lock_table *table, const struct turn *turn);

/* During the rollout, copies to the participant the triggers that the job's first participant already has, up to
 * LIMIT_TRIGGERS. Triggers that were stopped, or are meant for only some hosts, are not copied. Call it after the
 * participant's timetable was declared. Stores the draft if it changes, and overwrites `table->other`. */
void rollout_join_triggers(struct lock_table *table);

#endif
