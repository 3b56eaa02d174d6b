/* log_writer: the log's lines, on a file descriptor. The log never stops the service: where the descriptor takes nothing for
 * now (a full pipe, a stopped terminal, a slow socket), lines wait in memory up to LIMIT_JOURNAL_BYTES, and past it they
 * are dropped, counted, and the count is told in a line of its own. One write(2) a line, so that lines of several
 * processes on one descriptor stay whole. */
#ifndef BATON_SYS_LOG_WRITER_H
#define BATON_SYS_LOG_WRITER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/log.h"
#include "base/slice.h"

enum log_writer_format { LOG_WRITER_TEXT, LOG_WRITER_JSON };

/* How a write is kept from blocking. */
enum log_writer_way {
    LOG_WRITER_DIRECTLY, /* a file: it never takes long */
    LOG_WRITER_SOCKET,   /* asked for with each write */
    LOG_WRITER_REOPENED, /* a pipe or a terminal, opened once more without blocking: the given description is others', too */
    LOG_WRITER_POLLED, /* one that can't be opened again: looked at before each write */
};

struct log_writer {
    int fd; /* what is written to: the caller's, or ours when it was reopened */
    enum log_writer_way way;
    const struct log *log;
    struct buffer waiting;  /* whole lines, but for the first, of which a part may have left */
    uint64_t dropped;       /* lines, since it was told last … */
    uint64_t dropped_total; /* … and since the start */
    void (*waits)(void *arg);
    void *waits_arg;
};

/* Fills in `log`, which writes to `fd` through `log_writer`; both must outlive it. */
void log_writer_open(struct log_writer *log_writer, int fd, enum log_writer_format format, enum log_level level,
                     struct log *log);
/* Calls `waits` (NULL: nobody) when lines begin to wait: log_writer_flush is to be called from time to time then. It must
 * not log. */
void log_writer_watch(struct log_writer *log_writer, void (*waits)(void *arg), void *arg);
/* Writes what waits, as far as it goes, and then tells of dropped lines. True when nothing waits any more. */
bool log_writer_flush(struct log_writer *log_writer);
/* Gives what waits up to `within_ms` to leave, and drops the rest. Nothing may be logged afterwards. */
void log_writer_close(struct log_writer *log_writer, unsigned within_ms);

#endif
