/* scene: one job of real processes, and a witness of it: a pipe whose writing end they all hold, and nobody else. It ends
 * when the last of them is dead, whatever its parent, session or group. */
#ifndef BATON_TESTS_JOB_SCENE_H
#define BATON_TESTS_JOB_SCENE_H

#include "run/job/job.h"

struct scene {
    struct job_options options;
    struct job *job;
    pid_t grandchild; /* for the test to keep */
    int said;         /* the writing end of an own pipe for the witness; 0: one is made */
    int witness;      /* what the processes write to descriptor 9 comes out here */
};

enum {
    FOREVER_MS = 600000,
    PATIENCE_MS = 60000,
    NOISE_MS = 3000, /* what a busy machine may add; that nothing outlives a lock is measured end to end */
};

uint64_t scene_now_ms(void);

/* A shell script as the command; its deadline is far. */
void scene_start(struct scene *scene, const char *script);

/* Brings the deadline near, once everything that the test needs has started. */
void scene_set_left(struct scene *scene, unsigned left_ms);

/* Waits until the script has written a line to descriptor 9. Returns the number in it. */
long scene_read_number(const struct scene *scene);

struct job_result scene_finish(struct scene *scene);

/* True: every process that held the witness is dead now. */
bool scene_is_empty(const struct scene *scene);
void scene_wait_empty(struct scene *scene); /* and closes it */

/* Until this process has ended, reaped or not. */
void scene_wait_dead(pid_t pid);

/* Until a SIGSTOP has taken effect. */
void scene_wait_frozen(pid_t pid);

/* The guards' numbers: children of `parent`, and of `parent`'s child. */
pid_t scene_child_of(pid_t parent);

/* The same, once that guard has its own session and has closed its copy of the witness. The command may start earlier. */
pid_t scene_guard_of(pid_t parent);

#endif
