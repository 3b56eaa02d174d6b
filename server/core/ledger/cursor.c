/* Moves a timetable's cursor, and drops the ledger records that the move makes obsolete (see cursor.h). */
#include "core/ledger/cursor.h"

#include "core/ledger/settle.h"
#include "core/model/ledger.h"

/* Moves a trigger to the current time, after the wall clock went back and left the trigger in the future. Without this,
 * an open trigger could not be missed, and a closed trigger would remain the last firing, until the clock caught up.
 * The trigger no longer shares a run (joined.h), because it may now be older than the firing that it joined. */
static void redate_trigger(struct lock_table *table, size_t position, int64_t wall_ms)
{
    struct schedule_draft *draft = &table->draft;
    struct firing_image record = draft->firings[position];
    record.planned_s = record.first_s = wall_ms / 1000;
    record.window_end_ms = firing_trigger_window_end_ms(&draft->image.timetable.definition, wall_ms);
    record.joined_round = 0;
    ledger_remove(draft, position);
    (void)ledger_insert(draft, &record);
}

/* Sets the cursor to `next_s`, and drops the records of planned firings from `next_s` on that have no attempt and no
 * live grant. As an exception, the record of a single firing (not a range) stays if it lies before `future_s`, which is
 * at least `next_s`. */
static void rewind_to(struct lock_table *table, int64_t next_s, int64_t future_s)
{
    struct schedule_draft *draft = &table->draft;
    struct timetable_image *timetable = &draft->image.timetable;
    int64_t wall_ms = table->numbers.wall_ms > 0 ? table->numbers.wall_ms : 0;
    for (size_t i = 0; ledger_reach(draft, i) && draft->firings[i].planned_s >= next_s;) {
        struct firing_image *record = &draft->firings[i];
        const struct occurrence_key key = {.is_instant = true, .instant.seconds = record->planned_s};
        bool is_ahead = firing_is_ahead(&key, wall_ms);
        bool is_early = record->planned_s < future_s && !firing_is_range(record);
        if (record->trigger != 0 && is_ahead) {
            redate_trigger(table, i, wall_ms);
        } else if (record->trigger == 0 && record->attempts == 0 && !record->is_claimed && !is_early) {
            ledger_remove(draft, i);
        } else {
            record->is_ahead |= is_ahead;
            i++;
        }
    }
    timetable->next_s = next_s;
    timetable->last_closed_s = timetable->last_closed_s >= future_s ? 0 : timetable->last_closed_s;
    timetable->idle_since_s = 0;
    if (draft->image.rolling.skipped_round_s >= future_s) {
        draft->image.rolling.skipped_round_s = 0;
    }
}

void cursor_rewind(struct lock_table *table, int64_t next_s)
{
    rewind_to(table, next_s, next_s);
}

void cursor_place(struct lock_table *table, int64_t next_s)
{
    struct schedule_draft *draft = &table->draft;
    int64_t future_s = (table->numbers.wall_ms + FIRING_EARLY_MS) / 1000 + 1;
    future_s = future_s > next_s ? future_s : next_s;
    rewind_to(table, next_s, future_s);
    /* Mark the remaining records of future firings as unplanned, until a tick opens their instants. They may stem from
     * an earlier timetable, and a tick that records a series of missed instants must not count them as firings of the
     * current timetable that ran. */
    for (size_t i = 0; ledger_reach(draft, i) && draft->firings[i].planned_s >= future_s; i++) {
        draft->firings[i].is_unplanned = draft->firings[i].trigger == 0;
    }
}

void cursor_advance(struct schedule_draft *draft, int64_t next_s)
{
    int64_t from_s = draft->image.timetable.next_s;
    draft->image.timetable.next_s = next_s;
    for (size_t i = 0; ledger_reach(draft, i) && draft->firings[i].planned_s >= from_s; i++) {
        ledger_collapse(draft, i);
    }
}
