/* cursor: moves the cursor (`next_s`) of the timetable in the table's draft, and keeps the ledger consistent with it.
 * Private to core.
 *
 * Invariant: once the cursor is set, every record that stands for a range of missed firings ends before the cursor. A
 * range therefore never covers a firing that no tick has seen. */
#ifndef BATON_CORE_LEDGER_CURSOR_H
#define BATON_CORE_LEDGER_CURSOR_H

#include "core/store/table.h"

/* Moves the cursor back to `next_s`, for example after the wall clock was ahead. The records of planned firings from
 * `next_s` on are dropped unless they were granted, since ticks will open them again. */
void cursor_rewind(struct lock_table *table, int64_t next_s);
/* Sets the cursor for the first time under the current cron expression and time zone. The ledger may hold records of an
 * earlier timetable, so this function drops records as `cursor_rewind` does. The exception is a single firing that is
 * already due or will be within FIRING_EARLY_MS. Its record stays, since hosts may already have requested that
 * firing. */
void cursor_place(struct lock_table *table, int64_t next_s);
/* Moves the cursor forward to `next_s` after a tick has recorded the instants before it. Long series of misses that the
 * cursor has passed are merged into ranges. */
void cursor_advance(struct schedule_draft *draft, int64_t next_s);

#endif
