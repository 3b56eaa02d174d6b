/* cluster: the problems and notes in the replicated state that concern no single job or host, such as a capacity limit,
 * a restore or a failing notifier. It also has the notes about old pauses and drains. */
#ifndef BATON_PROBLEMS_CLUSTER_H
#define BATON_PROBLEMS_CLUSTER_H

#include "core/status.h"
#include "problems/problem.h"

void cluster_add_problems(const struct lock_table *table, struct problem_list *list);
void cluster_add_notifier_problem(const struct notifier_fault *fault, struct problem_list *list);

/* Adds the problem that says that the list is incomplete, because there were too many hosts or notifiers. */
void cluster_add_truncation(struct problem_list *list);

/* A pause or a drain is old after a week, and the operator may then have forgotten it. cluster_note_old_freeze adds a
 * note as a reminder. Its `name` is the pause's scope or the drained host. */
bool freeze_is_old(const struct freeze_view *freeze, int64_t wall_ms);
void cluster_note_old_freeze(struct slice name, const struct freeze_view *freeze, struct problem_list *list);

#endif
