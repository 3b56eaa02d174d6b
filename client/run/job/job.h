/* job: one command and everything that it starts, ended in time whatever happens to whoever started it.
 *
 * Knows processes, signals, clocks and cgroups; nothing of locks, HTTP or JSON.
 *
 *     caller ── outer guard ── inner guard ── command ── whatever it starts
 *
 * Both guards are subreapers in sessions of their own: whatever the command starts, double-forked and setsid'd as it may
 * be, stays below one of them, and no signal of a terminal or to a process group reaches them. Each of the three holds the
 * deadline by its own timer, the outer ones a little later, so that any one that still runs is enough:
 *
 *     deadline − kill_after − reap   the inner guard sends the stop signal to all of it
 *     deadline − reap                the inner guard kills what is left
 *     deadline − reap × 4/5          the outer guard does, and the inner one with it
 *     deadline − reap × 3/5          the caller does, and both guards with it
 *
 * The inner guard also ends it when the caller or the outer guard dies, and the outer one when the inner one dies.
 *
 * The command stays in the caller's session and process group, as with `env` or `flock`: the terminal, pipelines, ^C and
 * ^Z work as without us, and what the terminal sends reaches the command directly: don't pass that on. */
#ifndef BATON_RUN_JOB_JOB_H
#define BATON_RUN_JOB_JOB_H

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>

#include "run/job/user.h"

enum {
    JOB_REAP_MS =
        500, /* the least for killing: it takes some milliseconds, and on a machine that is overloaded longer */
    JOB_LINGER_MS = 1000, /* what the command left running may end by itself for so long, before it is stopped */
    JOB_KEEP_MS = 100,    /* the same before it is kept: a signal to the process group may end the command first */
    JOB_FILES = 1024,     /* descriptors whose inheritance is known */
};

/* What a command inherits of who started its caller. */
struct job_heritage {
    sigset_t blocked;
    sigset_t ignored;
    uint64_t files[JOB_FILES / 64]; /* bit N: descriptor N was open. Those above stay as they are. */
};

struct job_options {
    char *const *command;                /* NULL-terminated; run directly, without a shell; looked for in PATH */
    char *const *environment;            /* NULL-terminated "NAME=value": all that it gets */
    const struct job_heritage *heritage; /* as job_heritage_get found it, before the caller changed it */
    const struct user *user;             /* who the command runs as; NULL: the caller */
    const char *directory;               /* entered as that user; NULL: the caller's */
    bool is_directory_optional;          /* if it can't be entered, the command starts in / */
    uint64_t deadline_ns;                /* CLOCK_BOOTTIME: by then nothing of it is left */
    uint64_t max_runtime_ms;             /* 0: none */
    uint64_t kill_after_ms;              /* from the stop signal to SIGKILL */
    uint64_t reap_ms;                    /* from SIGKILL to the deadline; 0: JOB_REAP_MS */
    int stop_signal;                     /* SIGTERM unless given */
    bool keeps_children;                 /* if the command exits by itself, what it started runs on */
    const int *output_fds;               /* two, above 2: its standard output and error; NULL: the caller's */
    int input_fd;                        /* above 2: its standard input; else the caller's */
    int held_fd;                         /* a descriptor above 2 that the guards keep open until they end; else none */
    const int *kept_fds;                 /* the only inherited descriptors above 2 that another user gets */
    size_t kept_fd_count;
};

enum job_end {
    JOB_EXITED,         /* by itself: `exit_code` */
    JOB_SIGNALLED,      /* by a signal that isn't ours: `signal` */
    JOB_DEADLINE,       /* ended by us: the deadline came */
    JOB_MAX_RUNTIME,    /* ended by us: it took too long */
    JOB_STOPPED,        /* ended by us: job_stop, or a guard was killed */
    JOB_NOT_FOUND,      /* never started: 127; `error` is errno */
    JOB_NOT_EXECUTABLE, /* never started: 126; `error` is errno */
    JOB_NO_DIRECTORY,   /* never started: `directory` can't be entered; `error` is errno */
    JOB_NO_PROCESS,     /* never started: fork, pipe, memory, or no /proc; `error` is errno */
    JOB_LATE,           /* never started: it would have been stopped at once */
    JOB_UNGUARDED,      /* both guards were killed, and there is no cgroup: what the command started may still run */
};

struct job_result {
    enum job_end end;
    int exit_code; /* the command's, or -1 */
    int signal;    /* that ended the command, or 0 */
    int error;
    uint64_t duration_ms;
    unsigned
        left_behind;    /* processes that still ran a second after the command had ended by itself, and were stopped */
    unsigned kept;      /* processes that run on, with keeps_children */
    unsigned survivors; /* processes that couldn't be killed by the deadline: another user's, or stuck in the kernel */
};

struct job;

void job_heritage_get(struct job_heritage *heritage);

/* Starts it; that there is no such command is told by job_poll. NULL: `result` says why. Safe beside other threads. What
 * `options` points to may go when it returns. */
struct job *job_start(const struct job_options *options, struct job_result *result);

/* Readable when the job has something to say: then call job_poll. Belongs to the job. */
int job_fd(const struct job *job);

/* True: it and all that it started are gone (but for JOB_UNGUARDED, kept and survivors), `result` is filled, and the job is
 * freed. Never waits. */
bool job_poll(struct job *job, struct job_result *result);

/* A later (or earlier) deadline. Any thread. */
void job_extend(struct job *job, uint64_t deadline_ns);

/* Ends it: the stop signal to all of it, then SIGKILL after kill_after_ms. Again: SIGKILL at once. Async-signal-safe, any
 * thread. */
void job_stop(struct job *job);

/* Withdraws keeps_children, without stopping the command. */
void job_keep_nothing(struct job *job);

/* Passes a signal on to the command itself, as if it had been sent there. Async-signal-safe, any thread. */
void job_signal(struct job *job, int number);

#endif
