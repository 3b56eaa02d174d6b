/* shrink: the shortest list of faults that still fails. */
#ifndef BATON_SIM_SHRINK_H
#define BATON_SIM_SHRINK_H

#include <stddef.h>
#include <stdint.h>

/* Minimizes a failing list of fault numbers. Removes halves, then smaller parts, then single numbers, whenever
 * `fails` says that the rest still fails. The result is minimal unless `fails` gives up and always returns false.
 * Returns the number of remaining faults, which are at the front of `numbers` in their original order. */
size_t shrink(uint32_t *numbers, size_t n, bool (*fails)(void *arg, const uint32_t *numbers, size_t n), void *arg);

#endif
