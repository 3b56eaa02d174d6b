/* log_queue: writes this process's own lines to standard error without waiting for its reader.
 *
 * The descriptor is shared with jobs, so it can't be made non-blocking, and a job can fill it between a poll and a
 * write. A thread therefore does the writing, from a bounded queue. There is one queue per process, and any thread may
 * call these functions. */
#ifndef BATON_BASE_LOG_LOG_QUEUE_H
#define BATON_BASE_LOG_LOG_QUEUE_H

#include <stddef.h>

enum {
    LOG_QUEUE_BYTES = 256 << 10,
    LOG_QUEUE_EXIT_MS = 2000, /* how long an exiting process waits for a stalled log */
};

/* Queues `line`, which must end with a newline and contain no other. If standard error is a regular file, or after
 * log_queue_bypass, the line is written directly instead. Returns false if the line was dropped. */
bool log_queue_add(const char *line, size_t len);

/* Waits until the queue is empty, but at most until `patience_ms` after the start of the write in progress. */
void log_queue_flush(int patience_ms);

/* Writes all `len` bytes, and blocks until then even if `fd` is non-blocking. After an error, the rest is dropped. It
 * stops early if `is_cancelled`, which may be NULL, returns true. That is called before each system call, so also after
 * a signal has interrupted one. */
void log_write_all(int fd, const char *bytes, size_t len, bool (*is_cancelled)(void *context), void *context);

/* Makes log_queue_add write directly, without the queue. Call it in a forked process, which lacks the writer thread. */
void log_queue_bypass(void);

#endif
