#include "agent/tasks/state_writer.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "agent/sync/state_file.h"
#include "base/clock.h"

struct write {
    json_t *content;
    int error; /* an errno value; 0: the file was written */
    char path[];
};

static void write_run(void *data)
{
    struct write *write = data;
    if (write->content == nullptr) {
        write->error = ENOMEM;
    } else if (!state_file_write(write->path, write->content)) {
        write->error = errno != 0 ? errno : EIO;
    }
}

static void write_free(void *data)
{
    struct write *write = data;
    json_decref(write->content);
    free(write);
}

void state_writer_put(struct state_writer *writer, const char *path, const json_t *content)
{
    if (path[0] != 0) {
        writer->content = content;
        writer->is_stale = true;
        writer->path = path;
        writer->due_ms = 0;
    }
}

static void begin_write(struct state_writer *writer, struct tasks *tasks, uint64_t now_ms)
{
    struct write *write = calloc(1, sizeof *write + strlen(writer->path) + 1);
    if (write != nullptr) {
        write->content = json_deep_copy(writer->content);
        memcpy(write->path, writer->path, strlen(writer->path) + 1);
    }
    writer->task = task_start(tasks, (struct task_work){writer->path, write_run, write_free, write});
    writer->is_stale = writer->task == nullptr;
    writer->due_ms = now_ms + STATE_FILE_RETRY_MS;
}

static void end_write(struct state_writer *writer, const struct write *write, struct log *log)
{
    if (write->error != 0 && !writer->has_failed) {
        log_event(log, LOG_WARNING, "state file not written", "file", write->path, "reason", strerror(write->error),
                  nullptr);
    }
    writer->has_failed = write->error != 0;
    writer->is_stale = writer->is_stale || writer->has_failed;
    task_close(&writer->task);
}

uint64_t state_writer_work(struct state_writer *writer, struct tasks *tasks, struct log *log)
{
    const struct write *write = task_result(writer->task);
    if (write != nullptr) {
        end_write(writer, write, log);
    }
    if (!writer->is_stale || writer->task != nullptr) {
        return UINT64_MAX;
    }
    uint64_t now_ms = clock_boot_ms();
    if (now_ms >= writer->due_ms) {
        begin_write(writer, tasks, now_ms);
    }
    return writer->due_ms - now_ms;
}

void state_writer_close(struct state_writer *writer, struct tasks *tasks, struct log *log)
{
    writer->due_ms = 0;
    (void)state_writer_work(writer, tasks, log);
    task_close(&writer->task);
    writer->is_stale = false;
}
