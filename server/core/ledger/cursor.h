/* cursor: moves the cursor of the draft's timetable, and keeps the ledger consistent with it. Private to core.
 *
 * Invariant: every range of misses ends before the cursor, once that is placed. A range therefore never stands for a firing that no
 * tick has seen. */
#ifndef BATON_CORE_LEDGER_CURSOR_H
#define BATON_CORE_LEDGER_CURSOR_H

#include "core/store/table.h"

/* Moves it back after the wall clock was ahead. Planned records from there on are dropped unless they were granted,
 * since ticks will open them again. */
void cursor_rewind(struct lock_table *table, int64_t next_s);
/* Sets it for the first time under this expression and zone. The ledger may hold records of an earlier timetable, so
 * this is a rewind that spares single records up to FIRING_EARLY_MS ahead, for which hosts may already have asked. */
void cursor_place(struct lock_table *table, int64_t next_s);
/* Moves it past instants that have been recorded. */
void cursor_advance(struct schedule_draft *draft, int64_t next_s);

#endif
