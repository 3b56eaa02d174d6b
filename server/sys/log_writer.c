/* log_writer: if no earlier lines are buffered, which is nearly always so, a line goes straight to write(2). Bytes that
 * can't be written without blocking are buffered, up to LIMIT_JOURNAL_BYTES, and each later line first tries to flush
 * the buffer. Lines are dropped if the buffer is full or a write fails. */
#include "sys/log_writer.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "api/api.h"
#include "base/check.h"
#include "base/limits.h"

enum { DROPPED_LINE_BYTES = 256 }; /* the maximum size of the warning about dropped lines */

static int64_t log_writer_wall_ms(void *data)
{
    (void)data;
    struct timespec now;
    CHECK(clock_gettime(CLOCK_REALTIME, &now) == 0);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static int64_t mono_ms(void)
{
    struct timespec now;
    CHECK(clock_gettime(CLOCK_MONOTONIC, &now) == 0);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* ---- non-blocking writes ---- */

/* Behaves like write(2) on a non-blocking descriptor, whichever kind of descriptor the writer has. */
static ssize_t log_writer_try(const struct log_writer *log_writer, const void *bytes, size_t len)
{
    struct pollfd writable = {.fd = log_writer->fd, .events = POLLOUT};
    switch (log_writer->way) {
    case LOG_WRITER_SOCKET:
        return send(log_writer->fd, bytes, len, MSG_DONTWAIT | MSG_NOSIGNAL);
    case LOG_WRITER_POLLED:
        if (poll(&writable, 1, 0) == 0) {
            errno = EAGAIN;
            return -1;
        }
        return write(log_writer->fd, bytes, len < PIPE_BUF ? len : PIPE_BUF); /* a writable pipe accepts PIPE_BUF */
    case LOG_WRITER_DIRECTLY:
    case LOG_WRITER_REOPENED:
        break;
    }
    return write(log_writer->fd, bytes, len);
}

/* Writes as much of `bytes` as possible without blocking, and returns the number of bytes written. Sets `*failed` after
 * any error other than EAGAIN, since retrying is then pointless. */
static size_t log_writer_put(const struct log_writer *log_writer, const uint8_t *bytes, size_t len, bool *failed)
{
    size_t done = 0;
    *failed = false;
    while (done < len) {
        ssize_t n = log_writer_try(log_writer, bytes + done, len - done);
        if (n > 0) {
            done += (size_t)n;
        } else if (n == 0 || errno != EINTR) {
            *failed = n == 0 || errno != EAGAIN;
            break;
        }
    }
    return done;
}

/* ---- buffered lines ---- */

static size_t count_lines(const uint8_t *bytes, size_t len)
{
    size_t n = 0;
    for (size_t i = 0; i < len; i++) {
        n += bytes[i] == '\n';
    }
    return n;
}

/* Returns how many buffered bytes to pass to one write: as many whole lines as fit into PIPE_BUF, which a pipe writes
 * atomically, but at least one line. */
static size_t waiting_piece(const struct buffer *waiting)
{
    size_t most = waiting->len < PIPE_BUF ? waiting->len : PIPE_BUF;
    const uint8_t *end = memrchr(waiting->base, '\n', most);
    if (end == nullptr) {
        end = memchr(waiting->base, '\n', waiting->len);
        CHECK(end != nullptr);
    }
    return (size_t)(end - waiting->base) + 1;
}

static void log_writer_drop(struct log_writer *log_writer, size_t lines)
{
    log_writer->dropped += lines;
    log_writer->dropped_total += lines;
}

static bool waiting_flush(struct log_writer *log_writer)
{
    struct buffer *waiting = &log_writer->waiting;
    while (waiting->len > 0) {
        bool failed;
        size_t piece = waiting_piece(waiting);
        size_t done = log_writer_put(log_writer, waiting->base, piece, &failed);
        if (failed) {
            log_writer_drop(log_writer, count_lines(waiting->base, waiting->len));
            buffer_clear(waiting);
            return true;
        }
        waiting->len -= done;
        memmove(waiting->base, waiting->base + done, waiting->len);
        if (done < piece) {
            return false;
        }
    }
    return true;
}

static void log_writer_wait(struct log_writer *log_writer, const uint8_t *rest, size_t len)
{
    bool is_first = log_writer->waiting.len == 0;
    if (!is_first && log_writer->waiting.len + len > LIMIT_JOURNAL_BYTES) {
        log_writer_drop(log_writer, 1);
        return;
    }
    buffer_append(&log_writer->waiting, rest, len);
    if (is_first && log_writer->waits != nullptr) {
        log_writer->waits(log_writer->waits_arg);
    }
}

/* Logs how many lines were dropped. It is called before the next line is accepted, so the warning appears at the
 * gap. */
static void log_writer_tell_dropped(struct log_writer *log_writer)
{
    uint64_t dropped = log_writer->dropped;
    uint64_t dropped_total = log_writer->dropped_total;
    log_writer->dropped = 0;
    log_warning(log_writer->log, "log lines were dropped", LOG_U64("lines", dropped));
    if (log_writer->dropped > 0) {
        log_writer->dropped = dropped; /* the warning was dropped too: restore the counts for a later attempt */
        log_writer->dropped_total = dropped_total;
    }
}

static void log_writer_write(void *data, const char *line, size_t len)
{
    struct log_writer *log_writer = data;
    bool is_free = waiting_flush(log_writer);
    if (log_writer->dropped > 0) {
        if (log_writer->waiting.len + DROPPED_LINE_BYTES + len > LIMIT_JOURNAL_BYTES) {
            log_writer_drop(log_writer, 1);
            return;
        }
        log_writer_tell_dropped(log_writer);
        is_free = log_writer->waiting.len == 0;
    }
    bool failed = false;
    size_t done = is_free ? log_writer_put(log_writer, (const uint8_t *)line, len, &failed) : 0;
    if (failed) {
        log_writer_drop(log_writer, 1);
    } else if (done < len) {
        log_writer_wait(log_writer, (const uint8_t *)line + done, len - done);
    }
}

bool log_writer_flush(struct log_writer *log_writer)
{
    if (waiting_flush(log_writer) && log_writer->dropped > 0) {
        log_writer_tell_dropped(log_writer);
    }
    return log_writer->waiting.len == 0;
}

/* ---- opening and closing ---- */

void log_writer_open(struct log_writer *log_writer, int fd, enum log_writer_format format, enum log_level level,
                     struct log *log)
{
    *log_writer = (struct log_writer){.fd = fd, .way = LOG_WRITER_DIRECTLY, .log = log};
    buffer_init(&log_writer->waiting);
    struct stat about;
    bool is_open = fstat(fd, &about) == 0;
    if (is_open && S_ISSOCK(about.st_mode)) {
        log_writer->way = LOG_WRITER_SOCKET;
    } else if (is_open && (S_ISFIFO(about.st_mode) || isatty(fd))) {
        char path[32];
        (void)snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
        int reopened = open(path, O_WRONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
        log_writer->way = reopened < 0 ? LOG_WRITER_POLLED : LOG_WRITER_REOPENED;
        log_writer->fd = reopened < 0 ? fd : reopened;
    }
    *log = (struct log){
        .level = level,
        .data = log_writer,
        .wall_ms = log_writer_wall_ms,
        .write = log_writer_write,
        .render = format == LOG_WRITER_JSON ? api_render_log_json : log_render_text,
    };
}

void log_writer_watch(struct log_writer *log_writer, void (*waits)(void *arg), void *arg)
{
    log_writer->waits = waits;
    log_writer->waits_arg = arg;
    if (waits != nullptr && log_writer->waiting.len > 0) {
        waits(arg);
    }
}

void log_writer_close(struct log_writer *log_writer, unsigned within_ms)
{
    int64_t until_ms = mono_ms() + within_ms;
    for (;;) {
        bool is_free = log_writer_flush(log_writer);
        int64_t left_ms = until_ms - mono_ms();
        if (is_free || left_ms <= 0) {
            break;
        }
        struct pollfd writable = {.fd = log_writer->fd, .events = POLLOUT};
        (void)poll(&writable, 1, (int)left_ms);
    }
    buffer_close(&log_writer->waiting);
    if (log_writer->way == LOG_WRITER_REOPENED) {
        (void)close(log_writer->fd);
        log_writer->fd = -1;
    }
}
