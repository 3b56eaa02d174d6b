/* participants: stores constraints, and lets schedules join and leave rolling jobs. Private to core.
 *
 * An acquire or a PUT_TIMETABLE may carry constraints, which this module calls the command's *statement*. They are
 * stored before the command's timetable is applied. If they cannot be stored, the whole command is refused, so that no
 * host runs without them. A schedule joins a rolling job by naming it in its constraints, and can never name another
 * job afterwards.
 *
 * From feature version 6 on, while an agent that is up lists a schedule, only a PUT_TIMETABLE from such an agent's host
 * or without a holder changes the schedule's constraints. The constraints of an acquire then apply only to that
 * acquire, unless they make the schedule join a job. */
#ifndef BATON_CORE_ROLLING_PARTICIPANTS_H
#define BATON_CORE_ROLLING_PARTICIPANTS_H

#include "core/store/table.h"

enum statement_source { STATED_BY_PUT, STATED_BY_ACQUIRE };

struct statement {
    const char *bad_field;          /* the name of an invalid field; NULL: the statement is valid */
    struct constraints constraints; /* the schedule's constraints after the command */
    bool is_change;                 /* the command changes the constraints, participation or timetable */
    bool has_no_effect;             /* valid, and changes nothing, not even a declarer or a placeholder */
};
/* Whether the command's constraints are *private*, which means that they are not stored. That is the case if an agent
 * that is up controls the constraints of the schedule in the draft (see the top of this file). */
bool statement_is_private(const struct lock_table *table, const struct put_timetable_command *command,
                          enum statement_source source);
/* Returns what the command's constraints would do to the schedule in the draft. Changes nothing, and does not check
 * whether the table has room. */
struct statement statement_judge(const struct lock_table *table, const struct put_timetable_command *command,
                                 enum statement_source source);

/* The following functions open schedules in the table's draft themselves, and store those that they change. */

/* Stores the command's constraints, and returns whether anything has changed. If the command must be refused, it writes
 * the refusal into `outcome`. */
bool statement_apply(struct lock_table *table, bool no_growth, const struct put_timetable_command *command,
                     enum statement_source source, struct outcome *outcome);
/* Stores the hash of the constraints in the holder's declarer entry, which the command's declaration has just written.
 * Returns whether anything changed. */
bool statement_record_declarer(struct lock_table *table, const struct put_timetable_command *command,
                               enum statement_source source);

/* Updates the participants of `job` after a change to the job's timetable. Call it if the timetable is enforced, or was
 * enforced before the change. Each participant gets a copy of an enforced timetable, including its next planned
 * instant, if the table has room. When the job's timetable is deleted or ceases to be enforced, the copies stay but
 * cease to be enforced. */
void participants_follow_timetable(struct lock_table *table, bool no_growth, struct slice job);
/* Removes an active participant from its job and deletes its timetable, because its host is being forgotten. The job's
 * last participant normally stays as a placeholder instead, so that its missed firings raise the alarm that the job has
 * no host. No placeholder stays if an agent lists the job as an ordinary one, under the id JOB. `has_vanished` means
 * that the host is forgotten only because its agent was gone for too long. */
void participant_forget(struct lock_table *table, struct slice schedule_id, bool has_vanished);
/* Removes the job's placeholder, and returns false if there is none. Called when a command declares constraints for a
 * participant or for the schedule JOB itself, or when the job is purged. */
bool participants_drop_placeholder(struct lock_table *table, struct slice job);

#endif
