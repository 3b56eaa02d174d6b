/* members: stores constraints, and lets schedules join and leave rolling jobs. Private to core. The rules are in model/constraints.h.
 *
 * An acquire states its constraints as a PUT_TIMETABLE does. The declaration of that command is not looked at. */
#ifndef BATON_CORE_LEDGER_MEMBERS_H
#define BATON_CORE_LEDGER_MEMBERS_H

#include "core/store/table.h"

struct statement {
    const char *bad_field;          /* NULL: it is valid */
    struct constraints constraints; /* that the schedule has afterwards */
    bool is_change;                 /* of these, of the membership or of the timetable */
    bool has_no_effect;             /* it is valid and no change, and no declarer or ghost changes either */
};
/* What the command's constraints come to in the open draft, room aside. */
struct statement statement_judge(const struct lock_table *table, const struct put_timetable_command *command);

/* The remaining functions open drafts, and keep those that change. */

/* Returns whether anything changed. A refusal is put into `outcome`. */
bool statement_apply(struct lock_table *table, bool no_growth, const struct put_timetable_command *command,
                     struct outcome *outcome);
/* After the command's declaration. Returns whether anything changed. */
bool statement_record_declarer(struct lock_table *table, const struct put_timetable_command *command);

/* The timetable of `job` has changed, and is enforced or has been until now. */
void members_follow_timetable(struct lock_table *table, bool no_growth, struct slice job);
/* The host of this active member is forgotten. */
void member_forget(struct lock_table *table, struct slice schedule_id);
bool members_drop_ghost(struct lock_table *table, struct slice job); /* false: it has none */

#endif
