/* parents: whether the jobs that a job runs after have succeeded. Private to core.
 *
 * Each parent is judged by its last planned firing up to the instant of the child's firing. The leader resolves that
 * firing (struct parent_facts) from the timetable of the parent's first participant that has one, or else from the parent's
 * own. */
#ifndef BATON_CORE_LEDGER_PARENTS_H
#define BATON_CORE_LEDGER_PARENTS_H

#include "core/store/table.h"

/* Fills all but `at_s`. Each plan has the id of its parent. */
void parents_find_plans(const struct lock_table *table, struct slice after, struct parent_query *query);
/* The firing that waits for its parents. */
struct child_firing {
    const struct parent_facts *facts;
    uint64_t trigger; /* 0: it is planned */
    bool is_rerun;
    bool is_paused; /* its record has the reason `frozen` */
};
/* DONE: all have succeeded. Otherwise `parent` names the first one that may still succeed (PARENT_PENDING), or else the
 * first that was skipped or frozen. A parent without a timetable, or with only drained participants, may still succeed.
 * From feature version 6 on, a pause excuses only a child that came due during it. Overwrites table->other. */
enum outcome_code parents_judge(struct lock_table *table, const struct parent_query *query,
                                const struct child_firing *child, struct slice *parent);

#endif
