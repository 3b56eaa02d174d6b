/* parents: decides whether a job's parents have succeeded. Private to core.
 *
 * Each parent is judged by its last planned firing at or before the instant of the child's firing. The leader computes
 * that firing's instant (`struct parent_facts`). It uses the timetable of the parent's first participant that has one,
 * or else the parent's own timetable. If the child's firing is a trigger, the parent's triggers can count too. */
#ifndef BATON_CORE_LEDGER_PARENTS_H
#define BATON_CORE_LEDGER_PARENTS_H

#include "core/store/table.h"

/* Looks up the timetable of each parent in `after`, and fills all of `query` except `at_s`. The `schedule_id` of each
 * plan is the parent's id, even if the timetable is that of a participant. */
void parents_find_plans(const struct lock_table *table, struct slice after, struct parent_query *query);
/* The firing that waits for its parents. */
struct child_firing {
    const struct parent_facts *facts;
    uint64_t trigger; /* the trigger's number; 0: a planned firing */
    bool is_rerun;
    bool is_paused; /* its record shows that it came due in a pause */
};
/* Decides whether `child` may start, and returns OUTCOME_DONE if all its parents have succeeded. Otherwise it sets
 * `parent` to the id of a parent that holds the child back. The result is OUTCOME_PARENT_PENDING if any parent may
 * still succeed, and otherwise OUTCOME_PARENT_SKIPPED or OUTCOME_PARENT_FROZEN for the first parent that was skipped or
 * paused.
 *
 * A parent without a timetable, or with only drained participants, may still succeed. From feature version 6 on, a
 * paused parent counts as pending unless the child came due during the pause. From version 11 on, such a pause takes
 * precedence over all other parents. From version 12 on, a rolling parent can succeed without the hosts that have a
 * pause of their own. Overwrites `table->other`. */
enum outcome_code parents_judge(struct lock_table *table, const struct parent_query *query,
                                const struct child_firing *child, struct slice *parent);

/* Returns the first parent of the schedule in the draft that a pause keeps from running for the schedule's firing at
 * `at_s`, or an absent slice. It serves the tick, which has no `struct parent_facts`. Overwrites `table->other`. */
struct slice parents_find_paused(struct lock_table *table, int64_t at_s);

/* Whether the last firing of `job` at or before `at_s` was missed without an excuse, and nothing has made up for it.
 * A firing that is still open doesn't count, even if its tick is due. Of a rolling job, only the first participant is
 * read, which bounds the cost. Overwrites `table->other`. */
bool parent_has_missed(struct lock_table *table, struct slice job, int64_t at_s);

#endif
