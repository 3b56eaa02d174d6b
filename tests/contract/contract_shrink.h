/* contract_shrink: reduces a failing list of steps to a minimal one that still fails. */
#ifndef BATON_TESTS_CONTRACT_SHRINK_H
#define BATON_TESTS_CONTRACT_SHRINK_H

#include "contract_step.h"

/* Drops chunks of steps, and then single steps, as long as `fails` returns true for the rest. The given list must
 * fail. In the result, no single step can be dropped. Returns the number of remaining steps, which are at the front
 * of `steps`. */
size_t contract_shrink(struct contract_step *steps, size_t n_steps,
                       bool (*fails)(void *arg, const struct contract_step *steps, size_t n_steps), void *arg);

#endif
