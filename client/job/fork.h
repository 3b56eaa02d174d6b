/* fork: forks for the guards and the command, which need no library but libc.
 *
 * Most of what a fork and an exit cost is copying and freeing the mappings of shared libraries. */
#ifndef BATON_JOB_FORK_H
#define BATON_JOB_FORK_H

#include <sys/types.h>

/* Finds the libraries that can be left out. None, if symbols are bound lazily, or if a library or a sanitizer may
 * intercept calls to libc. */
void fork_prepare(void);

/* As fork. After fork_prepare, the child has none of those libraries, and no fork handlers run. Such a child may
 * call it again. */
pid_t fork_lean(void);

#endif
