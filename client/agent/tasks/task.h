/* task: runs a function on a thread of its own, so that the agent's event loop never waits for a disk or a directory
 * service such as LDAP.
 *
 * A mount can hang forever, and a thread can't be stopped. So a task works only on data that it owns, and may keep
 * running after the loop has closed it. Only the loop's thread may call the functions here. */
#ifndef BATON_AGENT_TASK_H
#define BATON_AGENT_TASK_H

#include <stdint.h>

enum {
    TASKS_PER_SUBJECT = 32, /* limits the threads that can pile up on a hung mount */
    TASK_HUNG_MS = 30000,
};

struct task;
struct tasks;

struct task_work {
    const char *subject;         /* names what the task reads or writes, for the log; copied */
    void (*run)(void *data);     /* runs on the task's thread; if NULL, the task is done at once */
    void (*release)(void *data); /* runs on the loop's thread, once the task is closed and `run` has returned */
    void *data;
};

struct tasks *tasks_open(void); /* on failure, returns NULL and sets errno */
/* Call this after all tasks are closed. If a task still hangs, neither it nor `tasks` is freed. `tasks` may be NULL. */
void tasks_close(struct tasks *tasks);

int tasks_fd(const struct tasks *tasks); /* readable when tasks_collect has something to do */
void tasks_collect(struct tasks *tasks); /* makes the results of ended threads available; never waits */
/* Collects tasks until no thread is left or `timeout_ms` has passed. The agent calls it before it exits. */
void tasks_await(struct tasks *tasks, uint64_t timeout_ms);

/* Returns the subject of a task that has been running for TASK_HUNG_MS, or NULL if there is none. Each task is reported
 * only once. */
const char *tasks_take_hung(struct tasks *tasks, uint64_t now_ms);

/* Starts a task, which takes ownership of `work.data`. Returns NULL if `work.data` is NULL. Also returns NULL, after
 * releasing the data, if the subject has TASKS_PER_SUBJECT threads already, or if there is no memory or thread for the
 * task. */
struct task *task_start(struct tasks *tasks, struct task_work work);
/* Returns the task's `data` once it is done. Returns NULL before that, and if `task` is NULL. */
void *task_result(const struct task *task);
/* Releases the caller's handle, and sets `*task` to NULL. A task that is still running continues, and is freed once it
 * has ended. Does nothing if `*task` is NULL already. */
void task_close(struct task **task);

#endif
