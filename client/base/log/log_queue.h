/* log_queue: writes this process's own lines to standard error without waiting for its reader.
 *
 * The descriptor is shared with jobs, so it can't be made non-blocking, and a job can fill it between a poll and a write. A thread
 * therefore does the writing, from a bounded queue. Like standard error, there is one queue per process. Any thread may call. */
#ifndef BATON_BASE_LOG_LOG_QUEUE_H
#define BATON_BASE_LOG_LOG_QUEUE_H

#include <stdbool.h>
#include <stddef.h>

enum {
    LOG_QUEUE_BYTES = 256 << 10,
    LOG_QUEUE_EXIT_MS = 2000, /* how long a process that ends waits for a stalled log */
};

/* `line` ends with its only newline. False: it was dropped. */
bool log_queue_add(const char *line, size_t len);

/* Waits until all is written, but no longer than `patience_ms` from the start of the write that is under way. */
void log_queue_flush(int patience_ms);

/* Blocks until all is written, also if `fd` is non-blocking. An error drops the rest. `is_cancelled`, which may be NULL, is asked
 * before each system call, so also after a signal has interrupted one. */
void log_write_all(int fd, const char *bytes, size_t len, bool (*is_cancelled)(void *context), void *context);

/* For a forked process, which lacks the writer thread: log_queue_add writes directly from now on. */
void log_queue_bypass(void);

#endif
