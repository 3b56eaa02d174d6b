/* ledger: the records of a draft as a sorted, bounded list. Private to core. The newest planned instant comes first,
 * and of equal ones the highest trigger number.
 *
 * Unpacking a schedule unpacks its records up to the last one that is open, running or claimed: mostly one or none. The others
 * stay packed in draft->cold and are unpacked on demand, from the newest, so that a command doesn't pay for a long ledger.
 * A position is an index into draft->firings, and holds until a record is inserted or removed. */
#ifndef BATON_CORE_MODEL_LEDGER_H
#define BATON_CORE_MODEL_LEDGER_H

#include "core/model/schedule.h"

#define LEDGER_NONE SIZE_MAX /* instead of a position */

static inline bool firing_is_closed(const struct firing_image *record)
{
    return record->state != FIRING_OPEN && record->state != FIRING_RUNNING;
}

static inline bool firing_is_range(const struct firing_image *record)
{
    return record->first_s != record->planned_s;
}

/* Open, and nothing keeps a tick from closing it. */
static inline bool firing_is_waiting(const struct firing_image *record)
{
    return record->state == FIRING_OPEN && !record->is_claimed;
}

/* It is waiting, and its participant has not said that it leaves the firing out. */
static inline bool firing_is_to_come(const struct firing_image *record)
{
    return firing_is_waiting(record) && record->reason != FIRING_REASON_SKIPPED && !record->is_given_up;
}

/* It has been granted, and that was not taken back. */
static inline bool firing_is_granted(const struct firing_image *record)
{
    return record->attempts > 0 || record->is_claimed;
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

bool ledger_reach(struct schedule_draft *draft, size_t position); /* unpacks up to it; false: there are fewer */
void ledger_unpack_all(struct schedule_draft *draft);
void ledger_drop_coldest(struct schedule_draft *draft); /* there is a cold one */

/* ---- of an image whose open and running records are unpacked ---- */

int64_t ledger_due_s(const struct schedule_image *image);         /* it has a timetable; see struct timetable_plan */
size_t ledger_count_triggers(const struct schedule_image *image); /* open or running */
size_t ledger_count_open(const struct schedule_image *image);     /* those that LIMIT_OPEN_FIRINGS bounds */

/* ---- the list ---- */

size_t ledger_find_instant(struct schedule_draft *draft, int64_t planned_s);        /* its own record */
size_t ledger_find_range(struct schedule_draft *draft, int64_t planned_s);          /* one that covers it */
size_t ledger_find(struct schedule_draft *draft, const struct occurrence_key *key); /* of an instant or a trigger */
size_t ledger_insert(struct schedule_draft *draft, const struct firing_image *record);
void ledger_remove(struct schedule_draft *draft, size_t position);

/* Merges the adjacent misses with the reason of this record into one range, if they stand for more than
 * LIMIT_SINGLE_MISSES firings. Misses from the cursor on are left alone. */
void ledger_collapse(struct schedule_draft *draft, size_t position);
/* Takes the instant of `facts` out of the range at `position`. */
void ledger_split(struct schedule_draft *draft, size_t position, const struct firing_facts *facts, uint32_t rules);

struct ledger_size ledger_size_of(const struct schedule_draft *draft);
/* Drops the oldest closed records beyond `most`, or the oldest of any state if none is closed. Records that are ahead
 * have their own limit, LIMIT_AHEAD_FIRINGS, beyond which the one that was granted first goes. */
void ledger_trim(struct schedule_draft *draft, struct ledger_size most);

#endif
