/* former_declarers: marks the scripts of a job that moves to agents. Private to core. Since feature version 11.
 *
 * An agent withdraws its declaration when it drops a job, but a script that is deleted from a crontab can't. So when
 * the first agent declares a timetable, the other declarers become *former* declarers. A former declarer doesn't keep
 * the timetable from being deleted once the agents have withdrawn it. Its next declaration makes it an ordinary
 * declarer again. */
#ifndef BATON_CORE_LEDGER_FORMER_DECLARERS_H
#define BATON_CORE_LEDGER_FORMER_DECLARERS_H

#include "core/store/table.h"

/* Whether `declarer` is the first agent to declare the draft's timetable. */
bool former_declarers_are_due(const struct lock_table *table, const struct declarer_image *declarer);
/* Marks the former declarers in the draft, and drops the unlisted ones. Call it before the first agent is recorded. */
void former_declarers_mark(struct schedule_draft *draft);

/* Validates the fields that this module sets, in a timetable from a snapshot. */
bool former_declarers_are_sound(const struct timetable_image *timetable);

#endif
