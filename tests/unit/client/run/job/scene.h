/* scene: a test fixture that runs one job as real processes. The witness is a pipe whose write end only the job's
 * processes hold. It reaches EOF when the last of them has died, whatever its parent, session or group. */
#ifndef BATON_TESTS_JOB_SCENE_H
#define BATON_TESTS_JOB_SCENE_H

#include "run/job/job.h"

struct scene {
    struct job_options options;
    struct job *job;
    pid_t grandchild; /* set and used by the test only */
    int said;         /* write end of a witness pipe that the test supplies; 0: create one */
    int witness;      /* what the processes write to descriptor 9 comes out here */
};

enum {
    FOREVER_MS = 600000,
    PATIENCE_MS = 60000,
    NOISE_MS = 3000, /* tolerance for a busy machine; the end-to-end tests measure the exact deadline */
};

uint64_t scene_now_ms(void);

/* Starts a job that runs the shell script, with a distant deadline. */
void scene_start(struct scene *scene, const char *script);

/* Moves the deadline to `left_ms` from now. Call it once the processes that the test needs have started. */
void scene_set_left(struct scene *scene, unsigned left_ms);

/* Waits until the script has written a line to descriptor 9. Returns the number in it. */
long scene_read_number(const struct scene *scene);

struct job_result scene_finish(struct scene *scene);

/* Returns whether every process that held the witness has died. */
bool scene_is_empty(const struct scene *scene);
void scene_wait_empty(struct scene *scene); /* also closes the witness */

/* Waits until the process has ended, reaped or not. */
void scene_wait_dead(pid_t pid);

/* Waits until a SIGSTOP has stopped the process. */
void scene_wait_frozen(pid_t pid);

/* Returns the pid of `parent`'s child. The outer guard is the caller's child, and the inner guard is the outer
 * one's. */
pid_t scene_child_of(pid_t parent);

/* Like scene_child_of, but waits until that guard has its own session and has closed its copy of the witness. The
 * command may start earlier. */
pid_t scene_guard_of(pid_t parent);

#endif
