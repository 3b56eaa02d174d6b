/* skips: closes the turns that participants lose to a pause or drain, in rolling jobs without a `window`. Private to
 * core. Since feature version 7.
 *
 * If a firing comes due during a pause, an agent gives the firing up once the job's own delays, such as `jitter` and
 * `wait`, have passed. If a firing comes due during a drain, the agent gives it up after an hour. A tick closes the
 * firing's record when the agent would give up, but never before the job's delays have passed. Because the leader does
 * this itself, the turn ends even if the host is switched off or restarts. A pause or drain that begins during the
 * round only delays the turn.
 *
 * Once one participant has lost its turn to a pause of the whole job, the round is over for all agents, including those
 * that would wait longer or get the job later.
 *
 * All functions work on the table's draft. */
#ifndef BATON_CORE_ROLLING_SKIPS_H
#define BATON_CORE_ROLLING_SKIPS_H

#include "core/store/table.h"

/* Closes the participant's open firings that its agent has given up by now because of a pause or drain. If the agent
 * will give a firing up later, stores that time in the record's `skip_s`. Triggers, and firings that have had an
 * attempt or have a grant, are not closed. Returns whether the draft has changed. */
bool skips_apply(struct lock_table *table);

/* Whether the participant has lost its turn at `planned_s` to a pause or drain. That is true if its host has reported
 * giving the firing up, or if the record was closed because of a pause or drain and its window has not ended yet. */
bool skips_have_closed(struct lock_table *table, int64_t planned_s);

/* Whether a pause of the whole job has ended this round for all participants. `round` is a value of `firing_round`. */
bool skips_cover_round(const struct lock_table *table, uint64_t round);

#endif
