/* cluster: the problems and notes that the replicated state has beside those of jobs and hosts. */
#ifndef BATON_PROBLEMS_CLUSTER_H
#define BATON_PROBLEMS_CLUSTER_H

#include "core/status.h"
#include "problems/problem.h"

void cluster_add_problems(const struct lock_table *table, struct problem_list *list);
void cluster_add_notifier_problem(const struct notifier_fault *fault, struct problem_list *list);

/* For a list that lacks some hosts or notifiers. */
void cluster_add_truncation(struct problem_list *list);

/* A pause or a drain that may have been forgotten. `name` is its scope or its host. */
bool freeze_is_old(const struct freeze_view *freeze, int64_t wall_ms);
void cluster_note_old_freeze(struct slice name, const struct freeze_view *freeze, struct problem_list *list);

#endif
