/* removal: the notes about jobs that were removed from all hosts. */
#ifndef BATON_PROBLEMS_REMOVAL_H
#define BATON_PROBLEMS_REMOVAL_H

#include "core/model/fleet.h"
#include "problems/problem.h"

/* Adds the notes `job_removed`, newest first and at most LIMIT_LIST. `removals` must be sorted oldest first. */
void removals_add_notes(const struct removal_image *removals, size_t n, struct problem_list *list);

#endif
