/* tree: finds all descendants of a process by scanning /proc, and signals or kills them.
 *
 * The descendants may fork while they are being killed. So they are first suspended with SIGSTOP, normally parents
 * before their children, until a scan finds no new process or a limit of scans is reached. Only then do they get
 * SIGKILL. A suspended parent neither forks nor reaps, so the pids of its children cannot be reused. Where the kernel
 * allows it, a signal is also sent through a descriptor of the process that was examined, so that it cannot hit another
 * process with the same pid.
 *
 * This code makes only async-signal-safe calls, because it runs in a fork of a process that may have threads. */
#ifndef BATON_RUN_JOB_TREE_H
#define BATON_RUN_JOB_TREE_H

#include <stddef.h>
#include <sys/types.h>

/* Gives a process the highest scheduling priority (nice -20), if that is permitted. A `pid` of 0 means the caller. On a
 * busy machine, a job's supervisor process (guard.h) needs this to kill in time. So does the process that is killed,
 * because it needs CPU time to finish its current system call before it dies. */
void process_hurry(pid_t pid);

struct tree_process;

struct tree_look { /* the result of one scan of /proc: the live processes, sorted by pid */
    struct tree_process *processes;
    size_t count;
    size_t capacity;
};

struct tree {
    struct tree_look now;
    struct tree_look before;
    unsigned foreign; /* set by `tree_kill`: how many of the live descendants it had no permission to kill */
    /* The session in which the command started. Its id is 0 if its leader is outside this PID namespace. */
    pid_t session;
    bool spares_daemons; /* descendants in other sessions are neither counted, signalled nor killed */
};

bool tree_open(struct tree *tree); /* on failure, returns false with errno set (no memory, or no /proc) */
void tree_close(struct tree *tree);

/* Scans /proc, and returns the number of live descendants of `root`, not counting `root` itself. */
unsigned tree_count(struct tree *tree, pid_t root);

/* Sends signal `number` to each descendant that the last `tree_count` found, followed by SIGCONT in case the process is
 * suspended. */
void tree_signal(const struct tree *tree, int number);

/* Returns whether any descendant that the last `tree_count` found is in `tree->session`, and is not named `sleep`. If
 * so, writes their command names to `names`, separated by commas, and as many as fit into `size` bytes. Otherwise
 * `names` is unchanged. */
bool tree_name_work(const struct tree *tree, char *names, size_t size);

/* Returns whether the process is exiting or has exited, but has not been reaped yet. */
bool tree_is_exiting(pid_t pid);

/* Returns the process group of `pid`, or -1 if the process has ended. The result is 0 if the group's leader is outside
 * this PID namespace. */
pid_t tree_group_of(pid_t pid);

enum { TREE_NAME_BYTES = 16 };

/* Returns the pid of the parent of `pid`, or 0 if there is none. Writes the command name of `pid` itself to `name`. If
 * the process is gone, the result is 0 and `name` is empty. */
pid_t tree_parent_of(pid_t pid, char name[TREE_NAME_BYTES]);

/* Sends SIGKILL to the descendants of `root`, and returns how many were still alive. Call it again until it returns 0,
 * which may never happen if a process belongs to another user (`foreign`) or is stuck in the kernel. */
unsigned tree_kill(struct tree *tree, pid_t root);

/* Calls `each` for every process in /proc. Returns false if /proc can't be read. */
bool tree_each_process(void (*each)(void *context, int pid), void *context);

/* Calls `each` for every file descriptor that the caller has open. Returns false if /proc can't be read. */
bool tree_each_descriptor(void (*each)(void *context, int fd), void *context);

#endif
