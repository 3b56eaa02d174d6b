/* tree: the processes below one, as /proc tells them, and how to end them all.
 *
 * A tree may fork while it is killed. So each process is suspended first, children after their parents, until a look finds
 * none that is new; only then do they get SIGKILL. A suspended parent neither forks nor reaps, so its children's numbers stay
 * theirs, and a signal goes through a descriptor of the process that was looked at, never to a number that was reused.
 *
 * Only async-signal-safe calls: it runs in a child of a process that may have threads. */
#ifndef BATON_RUN_JOB_TREE_H
#define BATON_RUN_JOB_TREE_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/* Lets a process have the processor before others, where that is allowed; 0 is the caller. Who is to die in time needs it as
 * much as who sees to that: a call into the kernel that it was in the middle of is finished first. */
void process_hurry(pid_t pid);

struct tree_process;

struct tree_look { /* all processes of the machine, by number */
    struct tree_process *processes;
    size_t count;
    size_t capacity;
};

struct tree {
    struct tree_look now;
    struct tree_look before;
    unsigned foreign; /* out, of tree_kill: how many of those that lived aren't ours to kill */
};

bool tree_open(struct tree *tree); /* false: errno says why (no memory, no /proc) */
void tree_close(struct tree *tree);

/* How many live below `root`, which isn't counted. */
unsigned tree_count(struct tree *tree, pid_t root);

/* Sends a signal to each process that the last tree_count found, and wakes those that were suspended. */
void tree_signal(const struct tree *tree, int number);

/* Whether the process has exited, or is doing so, and is not reaped yet. */
bool tree_is_exiting(pid_t pid);

/* Its process group; 0: it has ended. */
pid_t tree_group_of(pid_t pid);

enum { TREE_NAME_BYTES = 16 };

/* Its parent, and its own name. 0: it has no parent. If it is gone, the name is empty too. */
pid_t tree_parent_of(pid_t pid, char name[TREE_NAME_BYTES]);

/* Kills all below `root`. Returns how many lived: call again until none does. */
unsigned tree_kill(struct tree *tree, pid_t root);

/* Calls `each` for every process in /proc. Returns false if /proc can't be read. */
bool tree_each_process(void (*each)(void *context, int pid), void *context);

/* Calls `each` for every file descriptor that the caller has open. Returns false if /proc can't be read. */
bool tree_each_descriptor(void (*each)(void *context, int fd), void *context);

#endif
