/* declare: installs, replaces and deletes timetables. Private to core.
 *
 * A declaration comes either with a PUT_TIMETABLE or with an acquire. An acquire's declaration is applied before the
 * acquire is decided. A declaration normally replaces the stored timetable. It does not if it asks to keep an existing
 * timetable, or if the timetable is enforced and the client is not an admin. For an acquire that declares other times,
 * sides.h has further rules, as has outdated.h under feature version 11. If the stored timetable stays, the
 * client is still recorded as a declarer, so that the conflict is visible. If a declaration both replaces the
 * timetable and causes a conflict, EVENT_TIMETABLE is sent before EVENT_MISMATCH.
 *
 * `timetable_judge` makes the decision. It has special rules for a stored definition that no declarer uses any more,
 * and for definitions that differ only in the prefix `DST=cron`.
 *
 * An *enforced* timetable is one that only an admin may replace. */
#ifndef BATON_CORE_LEDGER_DECLARE_H
#define BATON_CORE_LEDGER_DECLARE_H

#include "core/store/table.h"

struct declared {
    enum declaration_status status; /* NONE: the command requires a policy, and the schedule has none */
    const char *field;              /* the invalid field for INVALID, or the quota that was reached for CAPACITY */
    bool has_changed;
    bool is_rejected; /* the command was refused before it was compared with the stored timetable */
    bool is_outdated; /* the host is refused a firing that only its own timetable has */
};
/* Applies the command's declaration: opens the schedule in the table's draft, and stores the draft if anything changes.
 * The caller must have checked the lengths of the schedule id and the holder. */
struct declared timetable_declare(struct lock_table *table, bool no_growth,
                                  const struct put_timetable_command *command);

/* Predicts the result of `timetable_declare` without changing anything, and without checking whether the table has
 * room. The schedule must be open in the draft. `handle` is its handle, or NULL if the schedule is new. */
struct declared timetable_judge_command(struct lock_table *table, const struct table_handle *handle,
                                        const struct put_timetable_command *command);

/* Whether the command requires a policy, and neither the schedule in the draft nor its rolling job has one. */
bool timetable_lacks_policy(const struct lock_table *table, const struct put_timetable_command *command);

/* Compares a valid declaration with the timetable in the draft, and returns the status that it would get. Changes
 * nothing, and does not check whether the table has room. */
struct declared timetable_judge(struct lock_table *table, const struct put_timetable_command *command, int64_t wall_ms);
/* The part of `timetable_judge` that depends neither on the time nor on the requested firing. */
enum declaration_status timetable_compare(const struct lock_table *table, struct slice holder,
                                          const struct declaration *declaration);
/* Whether the declaration would change the timetable in the draft, its declarers or its sides. Does not check
 * for room. */
bool timetable_would_change(struct lock_table *table, const struct put_timetable_command *command, int64_t wall_ms);

/* Whether the declaration would change the `job_info` (description, estimate and so on) of the timetable in the
 * draft. */
bool timetable_would_inform(const struct lock_table *table, const struct declaration *declaration);
/* Stores the declaration's `job_info` in the draft's timetable, and stores the draft. Returns false if
 * `timetable_would_inform` is false, or the table has no room. */
bool timetable_inform(struct lock_table *table, struct table_handle *handle, bool no_growth,
                      const struct declaration *declaration);

/* The following functions change the table's draft, and the caller must store it. */
/* Makes the command's definition the timetable of the draft. `handle` is the schedule's handle, or NULL if the schedule
 * is new. Returns false if the table has no room, and the draft must then not be stored. */
bool timetable_install(struct lock_table *table, const struct table_handle *handle, bool no_growth,
                       const struct put_timetable_command *command);
/* Deletes the draft's timetable, and takes the schedule out of its rolling job. Open planned firings that came due
 * recently and that no host has requested are dropped, and the other open firings without a grant are closed. */
void timetable_delete(struct lock_table *table);
void outcome_set_declaration(struct outcome *outcome, struct lock_table *table, enum declaration_status status);

#endif
