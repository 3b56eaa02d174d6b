/* participants: stores constraints, and lets schedules join and leave rolling jobs. Private to core.
 *
 * An acquire or a PUT_TIMETABLE may carry constraints, which are stored before its declaration is applied. If they
 * cannot be stored, the whole command is refused, so that no host runs without them. A schedule joins a job by naming
 * it, and can never name another.
 *
 * From feature version 6 on, while an agent that is up lists a schedule, only the declarations of such agents and those without a holder
 * change its constraints. Those of an acquire bind only that acquire, unless the schedule joins a job by them. */
#ifndef BATON_CORE_LEDGER_PARTICIPANTS_H
#define BATON_CORE_LEDGER_PARTICIPANTS_H

#include "core/store/table.h"

enum statement_source { STATED_BY_PUT, STATED_BY_ACQUIRE };

struct statement {
    const char *bad_field;          /* NULL: it is valid */
    struct constraints constraints; /* that the schedule has afterwards */
    bool is_change;                 /* of these, of the participation or of the timetable */
    bool has_no_effect;             /* it is valid and no change, and no declarer or placeholder changes either */
};
/* Whether the command's constraints are left out of the open draft. */
bool statement_is_private(const struct lock_table *table, const struct put_timetable_command *command,
                          enum statement_source source);
/* What the command's constraints come to in the open draft, room aside. */
struct statement statement_judge(const struct lock_table *table, const struct put_timetable_command *command,
                                 enum statement_source source);

/* The remaining functions open drafts, and keep those that change. */

/* Returns whether anything changed. A refusal is put into `outcome`. */
bool statement_apply(struct lock_table *table, bool no_growth, const struct put_timetable_command *command,
                     enum statement_source source, struct outcome *outcome);
/* Stores the hash of the constraints in the holder's declarer entry, which the command's declaration has just written.
 * Returns whether anything changed. */
bool statement_record_declarer(struct lock_table *table, const struct put_timetable_command *command,
                               enum statement_source source);

/* The timetable of `job` has changed, and is enforced or has been until now. Each participant has a copy of an enforced one,
 * with the job's cursor. A copy stays when the job's is deleted or no longer enforced, but ceases to be enforced. */
void participants_follow_timetable(struct lock_table *table, bool no_growth, struct slice job);
/* The host of this active participant is forgotten, so the participant leaves and loses its timetable. The job's last participant
 * stays as a placeholder unless an agent lists plain JOB: its missed firings raise the alarm that the job has no
 * host. */
void participant_forget(struct lock_table *table, struct slice schedule_id, bool has_vanished);
/* For when a participant or plain JOB states its constraints, or the job is purged. False: the job has no placeholder. */
bool participants_drop_placeholder(struct lock_table *table, struct slice job);

#endif
