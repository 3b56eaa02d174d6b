/* process: starts and reaps the child processes of the agent's loop. */
#ifndef BATON_AGENT_PROCESS_H
#define BATON_AGENT_PROCESS_H

#include <stdbool.h>
#include <sys/types.h>

#include "base/words.h"
#include "run/job/user.h"

/* Sets the agent's variables. Of those that begin with BATON_, only where the service is, and its token if `has_token`. */
void words_inherit(struct words *words, bool has_token);

enum { PROCESS_FIRST_FD = 3, PROCESS_FDS = 2 };
enum { PROCESS_NOT_EXECUTABLE = 126, PROCESS_NOT_FOUND = 127 }; /* exit codes, as a shell's */

struct process {
    const char *program; /* searched for in the PATH of `environment` */
    const struct words *arguments;
    const struct words *environment;
    int fds[PROCESS_FDS]; /* become PROCESS_FIRST_FD and the next; only the first `fd_count` */
    int fd_count;
    int input_fd;            /* above 2: its standard input; else /dev/null */
    const int *output_fds;   /* two: its standard output and error; NULL: the agent's */
    const struct user *user; /* NULL: the agent's */
    const char *directory;   /* NULL: the agent's. If it can't be entered: the root directory */
};

/* Each process and each waiting firing costs the agent a few descriptors. Processes get the limit that it had before. */
void process_raise_file_limit(void);

/* Starts it in a process group of its own, with default signals and none of the agent's other
 * descriptors. Doesn't wait for the exec, which may hang on a mount. -1: errno says why. */
pid_t process_start(const struct process *process);

/* Reaps one child that has ended, without waiting, and returns its id; 0 or -1: there is none. Call it on the main
 * thread, which also inherits the children of threads that have ended, and all orphans if the agent is a container's
 * first process. The children of a running thread are left alone, because that thread needs their exit status. */
pid_t process_reap(int *wait_status);

#endif
