/* process: starts the child processes of the agent's loop, with a controlled environment, descriptors and signals, and
 * reaps them. */
#ifndef BATON_AGENT_PROCESS_H
#define BATON_AGENT_PROCESS_H

#include <sys/types.h>

#include "base/words.h"
#include "run/job/user.h"

/* Adds the agent's own environment variables to `words`, unless they are set there already. Of the BATON_ variables, it
 * adds only those for reaching the service, and BATON_TOKEN_FILE only if `has_token`. */
void words_inherit(struct words *words, bool has_token);

enum { PROCESS_FIRST_FD = 3, PROCESS_FDS = 2 };
enum { PROCESS_NOT_EXECUTABLE = 126, PROCESS_NOT_FOUND = 127 }; /* the same exit codes as in a shell */

struct process {
    /* Searched for in the PATH of `environment`. NULL: the agent's own program, without `user` and `directory`. */
    const char *program;
    const struct words *arguments;
    const struct words *environment;
    int fds[PROCESS_FDS]; /* the child gets the first `fd_count` of these as PROCESS_FIRST_FD and up */
    int fd_count;
    int input_fd;            /* standard input if above 2; otherwise the child reads /dev/null */
    const int *output_fds;   /* two descriptors, for standard output and error; NULL: the agent's */
    const struct user *user; /* NULL: the agent's */
    const char *directory;   /* NULL: the agent's. The child starts in / if it can't enter the directory */
};

/* Raises the agent's soft limit on open files to the hard limit, since each process and each waiting firing needs a few
 * descriptors. Child processes get the original limit. */
void process_raise_file_limit(void);

/* Starts the process in a process group of its own, with default signal handling and none of the agent's other
 * descriptors. Doesn't wait for the exec of another program, which may hang on a mount. Returns the pid, or -1 with
 * errno set. */
pid_t process_start(const struct process *process);

/* For a process that has been reaped: returns the errno that kept it from executing its program, or 0. Call it once. */
int process_take_error(pid_t pid);

/* Reaps one child that has ended, without waiting, and returns its id; 0 or -1: there is none. Call it on the main
 * thread, which also inherits the children of threads that have ended, and all orphans if the agent is a container's
 * first process. The children of a running thread are left alone, because that thread needs their exit status. */
pid_t process_reap(int *wait_status);

#endif
