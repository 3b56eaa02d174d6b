#include "agent/tasks/task.h"

#include <poll.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "lib/client.h"

struct task {
    struct task *next; /* in the list `tasks->running` */
    struct task_work work;
    pthread_t thread;
    int ended_fd;
    atomic_bool has_ended; /* set by the thread */
    uint64_t began_ms;
    bool is_done; /* the thread was joined, or there was none */
    bool is_closed;
    bool is_known_hung;
    char subject[];
};

struct tasks {
    int ended_fd; /* eventfd */
    struct task *running;
};

struct tasks *tasks_open(void)
{
    struct tasks *tasks = calloc(1, sizeof *tasks);
    if (tasks != nullptr && (tasks->ended_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) < 0) {
        free(tasks);
        return nullptr;
    }
    return tasks;
}

void tasks_close(struct tasks *tasks)
{
    if (tasks != nullptr && tasks->running == nullptr) {
        (void)close(tasks->ended_fd);
        free(tasks);
    }
}

int tasks_fd(const struct tasks *tasks)
{
    return tasks->ended_fd;
}

static void task_free(struct task *task)
{
    task->work.release(task->work.data);
    free(task);
}

void tasks_collect(struct tasks *tasks)
{
    eventfd_t count;
    if (eventfd_read(tasks->ended_fd, &count) != 0) {
        return;
    }
    for (struct task **link = &tasks->running, *task; (task = *link) != nullptr;) {
        if (!atomic_load(&task->has_ended)) {
            link = &task->next;
            continue;
        }
        *link = task->next;
        (void)pthread_join(task->thread, nullptr);
        task->is_done = true;
        if (task->is_closed) {
            task_free(task);
        }
    }
}

void tasks_await(struct tasks *tasks, uint64_t timeout_ms)
{
    const uint64_t until_ms = clock_boot_ms() + timeout_ms;
    for (uint64_t now_ms; tasks->running != nullptr && (now_ms = clock_boot_ms()) < until_ms;) {
        (void)poll(&(struct pollfd){.fd = tasks->ended_fd, .events = POLLIN}, 1, (int)(until_ms - now_ms));
        tasks_collect(tasks);
    }
}

const char *tasks_take_hung(struct tasks *tasks, uint64_t now_ms)
{
    for (struct task *task = tasks->running; task != nullptr; task = task->next) {
        if (!task->is_known_hung && now_ms >= task->began_ms + TASK_HUNG_MS) {
            task->is_known_hung = true;
            return task->subject;
        }
    }
    return nullptr;
}

static void *task_run(void *context)
{
    struct task *task = context;
    task->work.run(task->work.data);
    atomic_store(&task->has_ended, true);
    (void)eventfd_write(task->ended_fd, 1);
    return nullptr;
}

static bool task_start_thread(struct tasks *tasks, struct task *task)
{
    int count = 0;
    for (const struct task *other = tasks->running; other != nullptr; other = other->next) {
        count += strcmp(other->subject, task->subject) == 0;
    }
    if (count >= TASKS_PER_SUBJECT || !client_start_thread(&task->thread, task_run, task)) {
        return false;
    }
    task->next = tasks->running;
    tasks->running = task;
    return true;
}

struct task *task_start(struct tasks *tasks, struct task_work work)
{
    if (work.data == nullptr) {
        return nullptr;
    }
    struct task *task = malloc(sizeof *task + strlen(work.subject) + 1);
    if (task == nullptr) {
        work.release(work.data);
        return nullptr;
    }
    *task = (struct task){
        .work = work, .ended_fd = tasks->ended_fd, .began_ms = clock_boot_ms(), .is_done = work.run == nullptr};
    memcpy(task->subject, work.subject, strlen(work.subject) + 1);
    if (!task->is_done && !task_start_thread(tasks, task)) {
        task_free(task);
        return nullptr;
    }
    return task;
}

void *task_result(const struct task *task)
{
    return task != nullptr && task->is_done ? task->work.data : nullptr;
}

void task_close(struct task **task)
{
    if (*task != nullptr && (*task)->is_done) {
        task_free(*task);
    } else if (*task != nullptr) {
        (*task)->is_closed = true;
    }
    *task = nullptr;
}
