/* process: what a fork does to itself before it is what it should be. Only async-signal-safe calls. */
#ifndef BATON_RUN_JOB_PROCESS_H
#define BATON_RUN_JOB_PROCESS_H

#include <stddef.h>

#include "run/job/guard.h"

/* Becomes the command, or tells in `shared` why it can't. It gets signals and files as the caller had them, and dies with
 * `guard`, its parent. */
_Noreturn void process_become(const struct guard_setup *setup, pid_t guard);

/* Closes all descriptors but the standard streams and those of `kept` (-1 is none). */
void process_close_but(const int *kept, size_t count);

/* What `ps` and `pkill -f` see: whoever ends "baton run" by its name shouldn't end those that tidy up after it. */
void process_rename(const char *name);

#endif
