/* parents: whether the jobs that a job runs after have succeeded. Private to core. The rules are in model/constraints.h. */
#ifndef BATON_CORE_LEDGER_PARENTS_H
#define BATON_CORE_LEDGER_PARENTS_H

#include "core/store/table.h"

/* Fills all but `at_s`. Each plan has the id of its parent. */
void parents_find_plans(const struct lock_table *table, struct slice after, struct parent_query *query);
/* NONE: all have succeeded; otherwise `parent` names the one that refuses. Overwrites table->other. */
enum obstacle parents_judge(struct lock_table *table, const struct parent_query *query,
                            const struct parent_facts *facts, struct slice *parent);

#endif
