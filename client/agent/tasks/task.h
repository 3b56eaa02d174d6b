/* task: runs a function that may wait for a disk or a directory service on a thread of its own, so that the agent's loop doesn't.
 *
 * A mount can hang for good, and a thread can't be stopped. So a task works only on data that it owns, and may outlive the loop's
 * interest in it. All functions here are for the loop's thread. */
#ifndef BATON_AGENT_TASK_H
#define BATON_AGENT_TASK_H

#include <stdbool.h>
#include <stdint.h>

enum {
    TASKS_PER_SUBJECT = 32, /* bounds the threads that a hung mount collects */
    TASK_HUNG_MS = 30000,
};

struct task;
struct tasks;

struct task_work {
    const char *subject;         /* what it reads or writes, for the log; copied */
    void (*run)(void *data);     /* on the task's thread. NULL: the task is done at once */
    void (*release)(void *data); /* on the loop's thread, once the task is closed and `run` has returned */
    void *data;
};

struct tasks *tasks_open(void); /* NULL: errno says why */
void tasks_close(
    struct tasks *tasks); /* once all tasks are closed; those that hang keep their memory. NULL is allowed */

int tasks_fd(const struct tasks *tasks); /* readable when tasks_collect has something to do */
void tasks_collect(struct tasks *tasks); /* makes the results of ended threads available; never waits */
void tasks_await(struct tasks *tasks, uint64_t timeout_ms); /* collects until no thread is left; for the agent's end */

/* The subject of a task that has run for TASK_HUNG_MS, once for each. NULL: none. */
const char *tasks_take_hung(struct tasks *tasks, uint64_t now_ms);

/* NULL: the data is NULL, or was released because there is no room for another thread. */
struct task *task_start(struct tasks *tasks, struct task_work work);
void *task_result(const struct task *task); /* its data; NULL until it is done, and for no task */
void task_close(struct task **task);        /* at any time; sets it to NULL, which is allowed too */

#endif
