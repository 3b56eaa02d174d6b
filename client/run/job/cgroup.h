/* cgroup: a control group of the job's own, where cgroup v2 is mounted and we may make one.
 *
 * It isn't needed to end a job. It adds what signals can't do: all at once, processes of other users, and what is left when
 * both guards were killed. Without it everything here does nothing. */
#ifndef BATON_RUN_JOB_CGROUP_H
#define BATON_RUN_JOB_CGROUP_H

#include <limits.h>
#include <stdbool.h>

#define CGROUP_NAME_PREFIX "baton-%ld-" /* with the process id of the caller */

struct cgroup {
    char path[PATH_MAX]; /* "": there is none */
    int join;            /* cgroup.procs, or -1 */
    int kill;            /* cgroup.kill, or -1 */
};

void cgroup_open(struct cgroup *cgroup);

/* These are async-signal-safe. */
void cgroup_join(const struct cgroup *cgroup);   /* the process that calls it */
void cgroup_kill(const struct cgroup *cgroup);   /* SIGKILL to all in it */
bool cgroup_remove(const struct cgroup *cgroup); /* true: it was there, and all that were in it are dead */

/* Moves its processes to the parent group, and removes it. Async-signal-safe. */
void cgroup_dissolve(const struct cgroup *cgroup);

void cgroup_close(struct cgroup *cgroup); /* removes it, too */

#endif
