/* guard: the two supervisor processes between the caller of `job_start` and its command. They end the command and its
 * descendants (the *job*) by a deadline; see job.h.
 *
 * The guards are forks of the caller, which may have threads, so this code never allocates, locks or prints. The caller
 * and the guards communicate through shared memory, so that a frozen process never blocks the others. Each guard also
 * has a socket to the caller. A byte on it wakes the other side to read the shared memory, and end of file means that
 * the other side is dead. */
#ifndef BATON_RUN_JOB_GUARD_H
#define BATON_RUN_JOB_GUARD_H

#include <stdatomic.h>

#include "run/job/cgroup.h"
#include "run/job/job.h"
#include "run/job/tree.h"

enum { GUARD_NO_REASON = -1 };

struct guard_shared {
    /* requests from the caller */
    _Atomic uint64_t deadline_ns;
    _Atomic uint64_t signals; /* signals to forward to the command: bit N − 1 is signal N */
    _Atomic unsigned stops;   /* how many times `job_stop` was called */
    _Atomic bool keeps_nothing;
    _Atomic uint64_t wait_until_ns; /* see `job_limit_wait`; UINT64_MAX until that is called */
    /* the job's state, mostly written by the guards */
    _Atomic int reason; /* why the job was ended (enum job_end); only the first reason is stored */
    /* `had_exited` is true if the command had exited by itself, when `reason` was set. The job's result is then the
     * command's own status, and not `reason`, unless background work was stopped. */
    _Atomic bool had_exited;
    _Atomic int inner;
    _Atomic int command;
    _Atomic int fork_error;
    _Atomic int directory_error;
    _Atomic int exec_error;
    _Atomic uint64_t started_ns;
    _Atomic uint64_t ended_ns; /* when the command itself ended; 0: it still runs */
    _Atomic int status;        /* the command's status in waitpid's format; valid once `ended_ns` is set */
    _Atomic unsigned left_behind;
    _Atomic unsigned kept;
    _Atomic bool has_work;      /* background work is running, or was running when `reason` was set */
    _Atomic uint64_t worked_ns; /* when background work was last seen */
    char work[JOB_NAMES_BYTES]; /* its names at that time; read them only when the job is over */
    _Atomic bool is_announced;  /* `first_work` is set, and won't change any more */
    char first_work[JOB_NAMES_BYTES];
    _Atomic unsigned survivors;
    _Atomic bool over; /* no process of the job is left, or the rest are kept or can't be killed */
};

struct guard_setup {
    struct job_options options;
    struct guard_shared *shared;
    struct tree tree;
    struct cgroup cgroup;
    int outer_socket;
    int inner_socket;
    /* The caller's ends of the two sockets. The outer guard closes them first, because an open copy would hide the
     * caller's death. */
    int caller_ends[2];
};

/* The main function of the outer guard. Call it right after the fork, with all signals blocked. */
[[noreturn]] void guard_run(struct guard_setup *setup);

/* The progress of killing a job. That can take several rounds, because a process that forks may escape one round, and a
 * process that is stuck in the kernel dies only later. */
struct guard_ending {
    uint64_t give_up_ns;
    unsigned rounds;
};

/* Does one round of killing the descendants of `root`, and returns the time for the next round. Returns 0 if no
 * descendant is alive. Also returns 0 when it gives up, and then stores the number of live ones in
 * `shared->survivors`. */
uint64_t guard_kill_below(struct guard_ending *ending, struct guard_shared *shared, struct tree *tree,
                          const struct cgroup *cgroup, pid_t root);

enum { NS_PER_MS = 1000000 };
uint64_t guard_now_ns(void);                     /* CLOCK_BOOTTIME */
void guard_set_timer(int timer, uint64_t at_ns); /* sets a CLOCK_BOOTTIME timerfd, to at most 1 ms after `at_ns` */

/* Returns the time `ms` milliseconds before `ns`, or 0 if that would be negative. */
uint64_t guard_earlier(uint64_t ns, uint64_t ms);

/* Returns whether the command has exited with one of `codes`. */
bool guard_has_exited_with(const struct guard_shared *shared, const bool codes[JOB_EXIT_CODES]);

void guard_give_reason(struct guard_shared *shared, enum job_end reason);

#endif
