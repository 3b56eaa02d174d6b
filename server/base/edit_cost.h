/* edit_cost: the edit distance between a typed name and a known one, used to suggest corrections. */
#ifndef BATON_BASE_EDIT_COST_H
#define BATON_BASE_EDIT_COST_H

#include "base/slice.h"

#define EDIT_COST_NAME_MAX 63u

/* The cost of turning `typed` into `name`: 1 for an inserted byte, and 2 for a deleted or replaced one, because people
 * shorten names more often than they lengthen them. `name` has at most EDIT_COST_NAME_MAX bytes. */
size_t edit_cost(struct slice typed, const char *name);

#endif
