/* process: the steps with which a forked child sets itself up as a job's command, as a guard (see job.h) or as another
 * helper process. This code makes only async-signal-safe calls. */
#ifndef BATON_RUN_JOB_PROCESS_H
#define BATON_RUN_JOB_PROCESS_H

#include <stddef.h>

#include "run/job/guard.h"

/* Executes the command in the calling process, which is a fork of the inner guard, whose pid is `guard`. The command
 * gets the signal settings and descriptors in `setup->options.heritage`, except that another user's command gets only
 * the standard streams and `kept_fds`. It has SIGKILL as its parent-death signal, in case that guard dies. On failure,
 * stores errno in `setup->shared` and exits. */
[[noreturn]] void process_become(const struct guard_setup *setup, pid_t guard);

/* Closes all descriptors except the standard streams and those in `kept`. Entries of -1 in `kept` are ignored. */
void process_close_but(const int *kept, size_t count);

/* Changes the name and command line that `ps` and `pkill -f` see for this process. This way, killing "baton run" by
 * name doesn't also kill the helper processes that clean up after it. */
void process_rename(const char *name);

#endif
