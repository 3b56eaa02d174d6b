/* skips: the turns that a pause or drain costs the participants of a rolling job without a window. Private to core. Since feature version 7.
 *
 * An agent gives up a firing that came due during a pause once its jitter and wait have passed, and one that came due during a drain
 * after an hour. A tick closes the record at that time, so that the turn is also over for a host that is off, or restarts. A pause or
 * drain that begins during the round only delays it. Once a pause of the whole job has cost one participant its turn, the round is over for all
 * agents, also for those that would wait longer or get the job later.
 *
 * All functions are about the table's draft. */
#ifndef BATON_CORE_LEDGER_SKIPS_H
#define BATON_CORE_LEDGER_SKIPS_H

#include "core/store/table.h"

/* Closes the records whose time has come, and sets `skip_s` in the others. Returns whether the draft has changed. */
bool skips_apply(struct lock_table *table);

/* Whether the firing was closed in that way, and its window would still be open. */
bool skips_have_closed(struct lock_table *table, int64_t planned_s);

bool skips_cover_round(const struct lock_table *table, uint64_t round); /* of firing_round */

#endif
