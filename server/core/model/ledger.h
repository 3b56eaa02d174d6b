/* ledger: keeps the firing records of a draft as a sorted list of limited length. Private to core. The newest planned
 * instant comes first, and among equal instants the highest trigger number.
 *
 * Unpacking a schedule unpacks its records only up to the last one that is open, running or claimed by an unconfirmed
 * grant. That is usually one record or none. The others, the *cold* records, stay packed in `draft->cold`. They are
 * unpacked on demand, newest first, so that a long ledger does not slow down every command.
 *
 * A *position* is an index into `draft->firings`. It is valid until a record is inserted or removed. */
#ifndef BATON_CORE_MODEL_LEDGER_H
#define BATON_CORE_MODEL_LEDGER_H

#include "core/model/schedule.h"

#define LEDGER_NONE SIZE_MAX /* returned instead of a position if no record is found */

static inline bool firing_is_closed(const struct firing_image *record)
{
    return record->state != FIRING_OPEN && record->state != FIRING_RUNNING;
}

static inline bool firing_is_host_paused(const struct firing_image *record)
{
    return record->reason == FIRING_REASON_FROZEN && record->has_host_pause;
}

static inline bool firing_is_range(const struct firing_image *record)
{
    return record->first_s != record->planned_s;
}

/* Whether the firing is open and has no unconfirmed grant. Ticks close only the firings for which this is true. */
static inline bool firing_is_waiting(const struct firing_image *record)
{
    return record->state == FIRING_OPEN && !record->is_claimed;
}

/* Whether the firing is waiting and is still expected to run: it has not been skipped or given up. */
static inline bool firing_is_to_come(const struct firing_image *record)
{
    return firing_is_waiting(record) && record->reason != FIRING_REASON_SKIPPED && !record->is_given_up;
}

/* Whether the firing has a counted attempt or a live unconfirmed grant. Abandoned and lapsed grants don't count. */
static inline bool firing_is_granted(const struct firing_image *record)
{
    return record->attempts > 0 || record->is_claimed;
}

/* Whether the record stands for firings that a timetable has planned, and that were not granted far too early. */
static inline bool firing_is_planned(const struct firing_image *record)
{
    return record->trigger == 0 && !record->is_unplanned && !record->is_ahead;
}

static inline bool firing_is_problem(const struct firing_image *record)
{
    return (record->state == FIRING_MISSED || record->state == FIRING_FAILED) && !record->is_ahead &&
           record->reason != FIRING_REASON_SKIPPED && !record->is_excused;
}

static inline uint32_t firing_count_bytes(const struct firing_image *record)
{
    return COUNTED_FIRING_BYTES + (uint32_t)record->holder.len;
}

static inline bool ledger_exists(const struct schedule_draft *draft)
{
    return draft->image.n_firings > 0 || draft->cold.n > 0;
}

/* ---- cold records (firing_pack.c) ---- */

/* Unpacks cold records until the one at `position` is available. Returns false if the ledger is not that long. */
bool ledger_reach(struct schedule_draft *draft, size_t position);
void ledger_unpack_all(struct schedule_draft *draft);
void ledger_drop_coldest(struct schedule_draft *draft); /* drops the oldest record; there must be a cold one */

/* ---- queries that need only the open and running records ---- */

/* Returns when the schedule next needs a tick (`timetable_plan.due_s`). The schedule must have a timetable. */
int64_t ledger_due_s(const struct schedule_image *image);
size_t ledger_count_triggers(const struct schedule_image *image); /* counts the open or running triggers */
/* Counts the open records to which LIMIT_OPEN_FIRINGS applies. */
size_t ledger_count_open(const struct schedule_image *image);
/* Whether a change of the expression or zone came too long after the planned instant for that to be still due. */
bool ledger_change_voids(const struct timetable_image *timetable, int64_t planned_s);

/* ---- searching and changing the list ---- */

size_t ledger_find_instant(struct schedule_draft *draft, int64_t planned_s); /* ignores ranges and triggers */
size_t ledger_find_range(struct schedule_draft *draft, int64_t planned_s);   /* a range that covers the instant */
size_t ledger_find_planned(struct schedule_draft *draft, int64_t planned_s); /* its own record, or else its range */
/* Returns the record of the firing at `planned_s` if it has been granted, and otherwise NULL. */
const struct firing_image *ledger_find_granted(struct schedule_draft *draft, int64_t planned_s);
/* Finds the record of an occurrence, which may be an instant or a trigger's name. Ignores ranges. */
size_t ledger_find(struct schedule_draft *draft, const struct occurrence_key *key);
size_t ledger_insert(struct schedule_draft *draft, const struct firing_image *record);
void ledger_remove(struct schedule_draft *draft, size_t position);

/* If the record at `position` is a miss, merges it with the adjacent misses that have the same reason into one range,
 * provided that together they stand for more than LIMIT_SINGLE_MISSES firings. Some misses are never merged, such as
 * triggers and instants that no tick has opened yet; see can_merge. */
void ledger_collapse(struct schedule_draft *draft, size_t position);
/* Takes the instant `facts->instant_s` out of the range of misses at `position`. The range's count drops by one, and an
 * empty range is removed. If the instant is the range's first or last, that end may move inward. `rules` is the feature
 * version. */
void ledger_split(struct schedule_draft *draft, size_t position, const struct firing_facts *facts, uint32_t rules);

struct ledger_size ledger_size_of(const struct schedule_draft *draft);
/* Drops records until the ledger is within two limits:
 * - While more than LIMIT_AHEAD_FIRINGS records have `is_ahead` (granted long before their instant), it drops the one
 *   among them that was granted first.
 * - While the ledger is larger than `most`, it drops the oldest closed record. A record with `is_ahead` is skipped
 *   unless it is the oldest in the ledger. If that leaves no closed record to drop, it drops the oldest record of any
 *   state. */
void ledger_trim(struct schedule_draft *draft, struct ledger_size most);

#endif
