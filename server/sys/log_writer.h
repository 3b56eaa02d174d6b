/* log_writer: writes log lines to a file descriptor without blocking the event loop. node_run owns the writer for
 * standard error, and the other modules log through the struct log that it fills in.
 *
 * If the descriptor accepts no data (a full pipe, a stopped terminal, a slow socket), lines are buffered up to
 * LIMIT_JOURNAL_BYTES. Further lines are dropped, and their number is logged later. Each write(2) is given whole lines
 * where possible, so that the lines of processes that share the descriptor don't mix. */
#ifndef BATON_SYS_LOG_WRITER_H
#define BATON_SYS_LOG_WRITER_H

#include <stdint.h>

#include "base/log.h"
#include "base/slice.h"

enum log_writer_format { LOG_WRITER_TEXT, LOG_WRITER_JSON };

/* How a write is kept from blocking. */
enum log_writer_way {
    LOG_WRITER_DIRECTLY, /* anything else, such as a regular file: plain write(2) */
    LOG_WRITER_SOCKET,   /* a socket: send(2) with MSG_DONTWAIT */
    /* A pipe or a terminal: reopened with O_NONBLOCK, because other processes share the original's flags. */
    LOG_WRITER_REOPENED,
    LOG_WRITER_POLLED, /* a pipe or a terminal that can't be reopened: poll(2) before each write */
};

struct log_writer {
    int fd; /* the caller's descriptor, or the reopened one, which the writer owns */
    enum log_writer_way way;
    const struct log *log;
    struct buffer waiting;  /* buffered lines; the first may be partly written */
    uint64_t dropped;       /* lines dropped since the last report */
    uint64_t dropped_total; /* lines dropped since the start */
    void (*waits)(void *arg);
    void *waits_arg;
};

/* Fills in `log`, which writes to `fd` through `log_writer`. `fd` and `log_writer` must stay valid while `log` is
 * used. */
void log_writer_open(struct log_writer *log_writer, int fd, enum log_writer_format format, enum log_level level,
                     struct log *log);
/* Calls `waits` (may be NULL) when lines begin to be buffered. The caller must then call log_writer_flush periodically.
 * `waits` must not log. */
void log_writer_watch(struct log_writer *log_writer, void (*waits)(void *arg), void *arg);
/* Writes as many buffered lines as possible, and then reports any dropped ones. Returns true if the buffer is empty. */
bool log_writer_flush(struct log_writer *log_writer);
/* Waits up to `within_ms` for the buffered lines to be written, and drops the rest. Don't log afterwards. */
void log_writer_close(struct log_writer *log_writer, unsigned within_ms);

#endif
