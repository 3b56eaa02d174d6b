/* guard: the two processes between a caller and its command; job.h tells what they are for.
 *
 * They are forks of the caller, which may have threads: nothing here allocates, locks or prints. What caller and guards have
 * to tell each other stands in memory that they share, so that one that is frozen never holds up the others; a byte on a
 * socket says "look", and the end of the socket says that its other side is dead. */
#ifndef BATON_RUN_JOB_GUARD_H
#define BATON_RUN_JOB_GUARD_H

#include <stdatomic.h>

#include "run/job/cgroup.h"
#include "run/job/job.h"
#include "run/job/tree.h"

enum { GUARD_NO_REASON = -1 };

struct guard_shared {
    /* the caller's word */
    _Atomic uint64_t deadline_ns;
    _Atomic uint64_t signals; /* to pass on: bit N − 1 is signal N */
    _Atomic unsigned stops;   /* how often job_stop was called */
    /* the guards' */
    _Atomic int reason;      /* enum job_end: why we ended it; the first one counts */
    _Atomic bool had_exited; /* the command, unreaped, when `reason` was set: its own status then counts */
    _Atomic int inner;
    _Atomic int command;
    _Atomic int fork_error;
    _Atomic int directory_error;
    _Atomic int exec_error;
    _Atomic uint64_t started_ns;
    _Atomic uint64_t ended_ns; /* the command itself; 0: it runs */
    _Atomic int status;        /* as waitpid has it, once ended_ns is set */
    _Atomic unsigned left_behind;
    _Atomic bool keeps_children; /* written by the caller */
    _Atomic unsigned kept;
    _Atomic unsigned survivors;
    _Atomic bool over; /* nothing is left, or nothing more can be done */
};

struct guard_setup {
    struct job_options options;
    struct guard_shared *shared;
    struct tree tree;
    struct cgroup cgroup;
    int outer_socket;
    int inner_socket;
    int caller_ends[2]; /* of these sockets: closed first, since a copy would hide the caller's death */
};

/* What the outer guard does, from its fork to its end. All signals are blocked. */
_Noreturn void guard_run(struct guard_setup *setup);

/* Killing takes a few rounds: what forks may slip through one, and what is stuck in the kernel dies later. */
struct guard_ending {
    uint64_t give_up_ns;
    unsigned rounds;
};

/* One round for all below `root`. Returns when to do the next; 0: nothing lives there, or nothing more can be done, and then
 * shared->survivors says how many there are. */
uint64_t guard_kill_below(struct guard_ending *ending, struct guard_shared *shared, struct tree *tree,
                          const struct cgroup *cgroup, pid_t root);

enum { NS_PER_MS = 1000000 };
uint64_t guard_now_ns(void);                     /* CLOCK_BOOTTIME */
void guard_set_timer(int timer, uint64_t at_ns); /* a timerfd on that clock; at most 1 ms late */

/* `ns` so many milliseconds earlier, not below 0. */
uint64_t guard_earlier(uint64_t ns, uint64_t ms);

void guard_give_reason(struct guard_shared *shared, enum job_end reason);

#endif
