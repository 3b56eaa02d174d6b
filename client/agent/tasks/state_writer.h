/* state_writer: keeps one file in the agent's state directory up to date without blocking the event loop. Each write
 * runs on a thread of its own (task.h), and only one runs at a time. Newer content replaces content that is not written
 * yet, and a failed write is repeated. */
#ifndef BATON_AGENT_TASKS_STATE_WRITER_H
#define BATON_AGENT_TASKS_STATE_WRITER_H

#include <jansson.h>

#include "agent/tasks/task.h"
#include "base/log/log.h"

/* A zeroed struct is a valid writer with nothing to write. */
struct state_writer {
    const char *path; /* borrowed, like `content` */
    const json_t *content;
    bool is_stale; /* the file may differ from `content`, even after the write that is under way */
    struct task *task;
    uint64_t due_ms; /* when the next write may start, on CLOCK_BOOTTIME */
    bool has_failed; /* the last write has failed */
};

/* Notes that `content` must be written to `path`. It is copied only when the write starts, so it must last until
 * state_writer_close. Does nothing if `path` is "". */
void state_writer_put(struct state_writer *writer, const char *path, const json_t *content);

/* Collects the result of a finished write, and starts the next write if one is due. Of consecutive failures, only the
 * first is logged. Returns the milliseconds until a retry may be due, or UINT64_MAX if no timer is needed. */
uint64_t state_writer_work(struct state_writer *writer, struct tasks *tasks, struct log *log);

/* Starts a last write if one is needed and none is under way. tasks_await waits a limited time for it. */
void state_writer_close(struct state_writer *writer, struct tasks *tasks, struct log *log);

#endif
