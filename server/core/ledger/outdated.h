/* outdated: keeps a job from running at both its old and its new time while its hosts disagree. Private to core. Only
 * under feature version 11.
 *
 * Scripts declare their timetable with every acquire, so the newest declaration need not be the newest change. A host
 * that only repeats other times than those in force is *outdated*, provided that the timetable in force is *served*,
 * which means that some host can be expected to run its firings. An outdated host does not replace the timetable
 * (declare.c), and is refused the firings that only its own timetable has (commands/acquire_firing.c).
 *
 * A timetable that is not served has no such protection, or one trial from a laptop would stop the job for good.
 *
 * The functions work on the table's draft. */
#ifndef BATON_CORE_LEDGER_OUTDATED_H
#define BATON_CORE_LEDGER_OUTDATED_H

#include "core/store/table.h"

/* Whether `holder` is outdated at `wall_ms` if it sends this declaration, which must be valid and not yet recorded. */
bool host_is_outdated(struct lock_table *table, struct slice holder, const struct declaration *declaration,
                      int64_t wall_ms);

/* Whether the declaration has other times than those in force, and would be a change by `holder` if it did not ask to
 * keep the existing timetable. The result becomes the declarer's `has_deferred`. */
bool host_defers_change(const struct lock_table *table, struct slice holder, const struct declaration *declaration);

/* Returns the instant of the requester's own firing if the timetable in force does not plan it, and otherwise 0. */
int64_t firing_stray_s(const struct schedule_image *image, const struct firing_facts *facts);

#endif
