/* job: runs one command, and ends it and all its descendants by a deadline, even if the caller dies or is frozen
 * (suspended, for example by SIGSTOP).
 *
 * This module deals with processes, signals, clocks and cgroups. It knows nothing of locks, HTTP or JSON.
 *
 *     caller ── outer guard ── inner guard ── command ── the command's descendants
 *
 * The guards are two supervisor processes. Both are subreapers, so every descendant of the command stays below one of
 * them, even after a double fork or setsid. Each guard has its own session, so signals from a terminal or to the
 * caller's process group don't reach it. The caller and both guards each enforce the deadline with their own timer, the
 * outer ones a little later, so it is enough that any one of the three still runs:
 *
 *     deadline − kill_after − reap   the inner guard sends the stop signal to all of the job's processes
 *     deadline − reap                the inner guard kills those that are left
 *     deadline − reap × 4/5          the outer guard kills those that are left, and also kills the inner guard
 *     deadline − reap × 3/5          the caller kills those that are left, and also kills both guards
 *
 * Here kill_after and reap are `kill_after_ms` and `reap_ms` of `struct job_options`. The inner guard also ends the job
 * if the caller or the outer guard dies. The outer guard ends it if the inner guard dies.
 *
 * The command stays in the caller's session and process group, as with `env` or `flock`, so the terminal, pipelines, ^C
 * and ^Z work as usual. Signals from the terminal reach the command directly, so the caller must not forward them.
 * With `note_group`, it leads a process group instead, as under cron, so that its `kill 0` doesn't reach the caller.
 * The program `setsid` is the exception: as a group leader it would fork, and its exit code would be lost.
 *
 * *Background work* means the processes that outlive the command and are still in that session. A daemon has left the
 * session with setsid. While the job waits for background work, its daemons keep running, because the work may need
 * them, as scp needs ssh's shared connection. A process named `sleep` is no background work: if anything is to follow
 * it, the shell that waits for it is still there. */
#ifndef BATON_RUN_JOB_JOB_H
#define BATON_RUN_JOB_JOB_H

#include <signal.h>
#include <stdint.h>

#include "run/job/user.h"

enum {
    /* The least time that is reserved for killing the job before its deadline. Killing takes a few milliseconds,
     * and longer on an overloaded machine. */
    JOB_REAP_MS = 500,
    /* How long processes that outlive the command get to exit by themselves, before they are stopped. */
    JOB_LINGER_MS = 1000,
    /* With `keeps_children`, the delay between the command's exit and the decision to leave its processes running. A
     * signal to the process group, such as ^C, may end the command before the caller has seen that signal. The delay
     * gives the caller time to call `job_keep_nothing`. */
    JOB_KEEP_MS = 100,
    JOB_EXIT_CODES = 256,
    JOB_NAMES_BYTES = 128,
    /* `struct job_heritage` tracks the descriptors below this number. */
    JOB_FILES = 1024,
};

/* The signal settings and descriptors that the caller inherited from its own parent, and passes on to the command. */
struct job_heritage {
    sigset_t blocked;
    sigset_t ignored;
    uint64_t files[JOB_FILES / 64]; /* bit N: descriptor N was open; higher descriptors count as inherited */
};

struct job_options {
    char *const *command;                /* NULL-terminated; searched for in PATH, and run without a shell */
    char *const *environment;            /* the command's whole environment: "NAME=value", NULL-terminated */
    const struct job_heritage *heritage; /* from `job_heritage_get`, called at the start of the program */
    const struct user *user;             /* the user that the command runs as; NULL: the caller's */
    const char *directory;               /* the working directory, entered as `user`; NULL: the caller's */
    bool is_directory_optional;          /* if `directory` can't be entered, the command starts in / */
    uint64_t deadline_ns;                /* on CLOCK_BOOTTIME; all of the job's processes must be gone by then */
    uint64_t max_runtime_ms;             /* 0: no limit */
    uint64_t kill_after_ms;              /* the time from the stop signal to SIGKILL */
    uint64_t reap_ms;                    /* the time from SIGKILL to the deadline; 0: JOB_REAP_MS */
    int stop_signal;                     /* 0: SIGTERM */
    bool keeps_children;                 /* if the command exits by itself, its descendants are left running */
    bool waits_after[JOB_EXIT_CODES];    /* the exit codes after which the job waits for background work */
    uint64_t wait_ms;                    /* the least limit of that wait; see `job_limit_wait` */
    uint64_t failure_wait_ms;            /* the wait after any other end of the command; it never changes the result */
    bool spares_after[JOB_EXIT_CODES];   /* the exit codes after which daemons are left running */
    const int *output_fds;               /* two descriptors above 2, for stdout and stderr; NULL: the caller's */
    int input_fd;                        /* if above 2, the command's stdin; otherwise it gets the caller's */
    int held_fd;                         /* if above 2, a descriptor that the guards keep open until they exit */
    bool (*note_group)(int held_fd);     /* if set, runs in the command's process; true: that gets its own group */
    const int *kept_fds;                 /* the only inherited descriptors above 2 that another user's command gets */
    size_t kept_fd_count;
};

enum job_end {
    JOB_EXITED,         /* the command exited by itself, with `exit_code` */
    JOB_SIGNALLED,      /* it was ended by `signal`, but not because this module was stopping it */
    JOB_DEADLINE,       /* it was stopped because of the deadline */
    JOB_MAX_RUNTIME,    /* it was stopped after `max_runtime_ms` or `wait_ms` */
    JOB_STOPPED,        /* it was stopped by `job_stop`, or because the outer guard died */
    JOB_NOT_FOUND,      /* not started: the program was not found (127 in a shell); `error` is errno */
    JOB_NOT_EXECUTABLE, /* not started: the program can't be executed (126 in a shell); `error` is errno */
    JOB_NO_DIRECTORY,   /* not started: `directory` can't be entered; `error` is errno */
    JOB_NO_PROCESS,     /* not started: no process, descriptor or memory was available, or no /proc; `error` is errno */
    JOB_LATE,           /* not started: the deadline was so near that it would have been stopped at once */
    JOB_UNGUARDED,      /* both guards were killed, and no cgroup ended the job: its processes may still run */
};

struct job_result {
    enum job_end end;
    int exit_code; /* the command's exit code, or -1 */
    int signal;    /* the signal that ended the command, or 0 */
    int error;
    uint64_t duration_ms;
    unsigned left_behind; /* processes that outlived the command and were stopped, normally after JOB_LINGER_MS */
    unsigned kept;        /* processes that were left running because of `keeps_children` or `spares_after` */
    unsigned survivors; /* processes that couldn't be killed by the deadline: another user's, or stuck in the kernel */
    bool is_unfinished; /* the command exited by itself, and `end` says why its background work was stopped */
    char work[JOB_NAMES_BYTES]; /* the process names of the background work that was last seen; "": none */
};

struct job;

void job_heritage_get(struct job_heritage *heritage);

/* Starts the guards and the command. Returns NULL if that fails at once, with the cause in `result`. Later failures,
 * such as a missing program, are reported by `job_poll`. The caller may have other threads. The data that `options`
 * points to is not needed after the call. */
struct job *job_start(const struct job_options *options, struct job_result *result);

/* Returns a descriptor that becomes readable when `job_poll` should be called. The job owns the descriptor. */
int job_fd(const struct job *job);

/* Checks without blocking whether the job has ended. If so, fills `result`, frees `job` and returns true. The command
 * and all its descendants are then gone, unless `result` has JOB_UNGUARDED, `kept` or `survivors`. If the job
 * has not ended, this only sets `result->work`, once the job has waited for background work for JOB_LINGER_MS. */
bool job_poll(struct job *job, struct job_result *result);

/* Moves the deadline, to a later or an earlier time. Thread-safe. */
void job_extend(struct job *job, uint64_t deadline_ns);

/* Without `max_runtime_ms`, the wait for background work has no limit until this is called. It then ends at `until_ns`,
 * on CLOCK_BOOTTIME, or `wait_ms` after the command's exit if that is later. Call it once `job_poll` shows the work. */
void job_limit_wait(struct job *job, uint64_t until_ns);

/* Stops the job: all its processes get the stop signal, and SIGKILL after `kill_after_ms`. SIGKILL comes sooner if the
 * deadline requires that, and at once after a second call. Async-signal-safe and thread-safe. */
void job_stop(struct job *job);

/* Turns `keeps_children`, `spares_after` and `failure_wait_ms` off, so that processes that outlive the command are
 * stopped after all. The command itself is not stopped. */
void job_keep_nothing(struct job *job);

/* Forwards a signal to the command, but not to its descendants. Does nothing once the command has ended.
 * Async-signal-safe and thread-safe. */
void job_signal(struct job *job, int number);

#endif
