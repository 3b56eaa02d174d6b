/* joined: finds the firings that share one run. Private to core. Since feature version 12.
 *
 * A trigger with `seen_token` asks for one run, so it *joins* a firing that is already waiting for one. Both stay open,
 * because no one knows which of them a host will request. While one has a grant, the other gets none, and the first
 * success counts for both (settle.c). A later trigger can join them too. All these triggers store the firing_round of
 * the first firing, which need not have a record any more. */
#ifndef BATON_CORE_LEDGER_JOINED_H
#define BATON_CORE_LEDGER_JOINED_H

#include "core/model/ledger.h"

/* Returns a number that is the same for all records that share a run. */
static inline uint64_t joined_round_of(const struct firing_image *record)
{
    return record->joined_round != 0 ? record->joined_round : firing_round(record);
}

/* Returns the `joined_round` for a new trigger: that of the newest open firing that is due and is not a rerun, or 0. So
 * a trigger is never older than the firing that it joins. */
uint64_t joined_choose_round(const struct schedule_image *image, int64_t now_s);

/* Iterates over the records that share a run with the occurrence `key`, including its own. Returns the one after
 * `previous` (NULL: the first), or NULL at the end. An occurrence that shares no run has no such records. */
struct firing_image *joined_next(struct schedule_draft *draft, const struct occurrence_key *key,
                                 const struct firing_image *previous);

#endif
