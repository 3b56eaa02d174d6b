/* cgroup: a separate control group for one job, if cgroup v2 is mounted and this process may create a group.
 *
 * A job can be ended without a cgroup, but a cgroup can do what signals can't: kill all processes at once, kill other
 * users' processes, and kill those that are left after both of the job's guards (see job.h) were killed. If there is no
 * cgroup, the functions here do nothing. */
#ifndef BATON_RUN_JOB_CGROUP_H
#define BATON_RUN_JOB_CGROUP_H

#include <limits.h>

#define CGROUP_NAME_PREFIX "baton-%ld-" /* %ld is the pid of the process that calls `cgroup_open` */

struct cgroup {
    char path[PATH_MAX]; /* empty if there is no cgroup */
    int join;            /* a descriptor of cgroup.procs, or -1 */
    int kill;            /* a descriptor of cgroup.kill, or -1 */
};

void cgroup_open(struct cgroup *cgroup);

/* The next three functions are async-signal-safe. */
void cgroup_join(const struct cgroup *cgroup);   /* moves the calling process into the cgroup */
void cgroup_kill(const struct cgroup *cgroup);   /* sends SIGKILL to all processes in the cgroup */
bool cgroup_remove(const struct cgroup *cgroup); /* true if the cgroup was removed, so all its processes are dead */

/* Moves the cgroup's processes to the parent group, and removes the cgroup. Gives up after about 100 ms if it can't be
 * removed. Async-signal-safe. */
void cgroup_dissolve(const struct cgroup *cgroup);

void cgroup_close(struct cgroup *cgroup); /* also removes the cgroup, if it is empty */

#endif
