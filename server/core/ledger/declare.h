/* declare: installs, replaces and deletes timetables. Private to core.
 *
 * A declaration comes with a PUT_TIMETABLE, or with an acquire before that is decided. The latest one wins, unless it
 * asks to keep an existing timetable, or the timetable is enforced and the declarer is no admin. Even then the declarer
 * is recorded, so that the conflict shows. EVENT_TIMETABLE precedes the EVENT_MISMATCH of a conflict. */
#ifndef BATON_CORE_LEDGER_DECLARE_H
#define BATON_CORE_LEDGER_DECLARE_H

#include "core/store/table.h"

struct declared {
    enum declaration_status status; /* NONE: the command needs a policy, and there is none */
    const char *field;              /* INVALID; and CAPACITY, when it is a quota's */
    bool has_changed;
    bool is_rejected; /* before it was compared with the timetable in force */
};
/* Opens the table's draft, and keeps it if anything changes. Schedule id and holder are within their bounds. */
struct declared timetable_declare(struct lock_table *table, bool no_growth,
                                  const struct put_timetable_command *command);

/* The same for the open draft, which is `handle` (NULL: new), without a change and room aside. */
struct declared timetable_judge_command(struct lock_table *table, const struct table_handle *handle,
                                        const struct put_timetable_command *command);

/* Whether the command needs a policy, and neither the open draft nor its job has one. */
bool timetable_lacks_policy(const struct lock_table *table, const struct put_timetable_command *command);

/* What a declaration within its ranges comes to in the open draft, room aside; and whether it or its declarer would be stored. */
enum declaration_status timetable_judge(const struct lock_table *table, struct slice holder,
                                        const struct declaration *declaration);
bool timetable_would_change(const struct lock_table *table, struct slice holder, const struct declaration *declaration,
                            int64_t wall_ms);

/* Whether the declaration changes the job's description in the open draft; and doing so, if there is room, and keeping the draft. */
bool timetable_would_inform(const struct lock_table *table, const struct declaration *declaration);
bool timetable_inform(struct lock_table *table, struct table_handle *handle, bool no_growth,
                      const struct declaration *declaration);

/* These work on the table's draft, and leave it to the caller to keep it. */
/* Installs the command's definition in `handle` (NULL: new). False: there is no room, and the draft must not be kept. */
bool timetable_install(struct lock_table *table, const struct table_handle *handle, bool no_growth,
                       const struct put_timetable_command *command);
/* Drops the recent firings that nobody has asked for, and closes the other open ones. */
void timetable_delete(struct lock_table *table);
void outcome_set_declaration(struct outcome *outcome, struct lock_table *table, enum declaration_status status);

#endif
