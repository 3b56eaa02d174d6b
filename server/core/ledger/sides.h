/* sides: handles a job whose hosts declare different times. Private to core. Since feature version 12.
 *
 * Hosts declare their timetable with every acquire. The table can't know whether other times are a mistake, a move or
 * a second crontab line, so each acquire brings its own times into force. Only an enforced timetable refuses other
 * times. Host names play no part in this, because containers change theirs.
 *
 * A *side* is a timetable for whose firings hosts have asked (`struct side_image`). The sides tell a lasting
 * disagreement from a move, and status reports that disagreement (status/double_runs.c).
 *
 * The functions work on the table's draft. */
#ifndef BATON_CORE_LEDGER_SIDES_H
#define BATON_CORE_LEDGER_SIDES_H

#include "core/store/table.h"

enum side_verdict {
    SIDE_EXEMPT,  /* the rules of this module don't apply to the declaration */
    SIDE_WINS,    /* the declared timetable comes into force, even if the request asks to keep the existing one */
    SIDE_REFUSED, /* the acquire is refused the firing that only its own timetable has */
};
enum side_verdict sides_judge(struct lock_table *table, const struct put_timetable_command *command, int64_t wall_ms);

/* Whether the command is the first acquire for a firing of its side, so that `sides_record` would store it. */
bool sides_would_record(const struct lock_table *table, const struct put_timetable_command *command, int64_t wall_ms);
/* Returns false if there is nothing to record, or the table has no room. */
bool sides_record(struct lock_table *table, const struct table_handle *handle, bool no_growth,
                  const struct put_timetable_command *command);

/* Call this once a host is no longer listed as a declarer of the definition with `hash`. `successor` is what the host
 * declares now, or NULL if it has withdrawn. */
void sides_note_departure(struct schedule_draft *draft, uint64_t hash, const struct timetable_definition *successor);

#endif
