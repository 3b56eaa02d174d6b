/* state_writer: keeps one state file up to date through tasks, one at a time. The newest content wins, and a write that fails is
 * repeated. */
#ifndef BATON_AGENT_TASKS_STATE_WRITER_H
#define BATON_AGENT_TASKS_STATE_WRITER_H

#include <jansson.h>

#include "agent/tasks/task.h"
#include "base/log/log.h"

/* Zero is a writer with nothing to write. */
struct state_writer {
    const char *path;  /* borrowed */
    json_t *unwritten; /* NULL: the file is up to date */
    struct task *task;
    uint64_t due_ms; /* CLOCK_BOOTTIME */
    bool has_failed; /* the last write */
};

/* Copies `content`. A `path` of "" stands for no file. */
void state_writer_put(struct state_writer *writer, const char *path, const json_t *content);

/* Starts the write that is due, and logs the first of a series of failures. Returns the time until it repeats one. */
uint64_t state_writer_work(struct state_writer *writer, struct tasks *tasks, struct log *log);

/* Starts a last write if one is needed and none is under way. tasks_await waits for it. */
void state_writer_close(struct state_writer *writer, struct tasks *tasks, struct log *log);

#endif
