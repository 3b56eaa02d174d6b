#include "base/log/log_queue.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/client.h"
#include "lib/deadline.h"

static struct {
    pthread_mutex_t mutex;
    pthread_cond_t added;
    bool has_writer;
    bool is_bypassed;
    uint64_t write_began_ns;
    size_t len; /* the bytes in `lines`, including those being written */
} queue = {.mutex = PTHREAD_MUTEX_INITIALIZER, .added = PTHREAD_COND_INITIALIZER};

/* The first queue.len bytes are whole lines. Callers only append, so the writer reads them without the mutex. */
static char lines[LOG_QUEUE_BYTES];

void log_write_all(int fd, const char *bytes, size_t len, bool (*is_cancelled)(void *context), void *context)
{
    for (bool is_full = false; len > 0 && (is_cancelled == nullptr || !is_cancelled(context));) {
        if (is_full) {
            is_full = poll(&(struct pollfd){.fd = fd, .events = POLLOUT}, 1, -1) < 0 && errno == EINTR;
            continue;
        }
        ssize_t written = write(fd, bytes, len);
        if (written > 0) {
            bytes += written;
            len -= (size_t)written;
        } else if (written == 0 || (errno != EINTR && errno != EAGAIN)) {
            return;
        }
        is_full = written < 0 && errno == EAGAIN;
    }
}

/* Writes the first `len` bytes of `lines`. Each line gets its own write, which is atomic on a pipe. */
static void write_lines(size_t len)
{
    for (size_t at = 0, step; at < len; at += step) {
        const char *end = memchr(lines + at, '\n', len - at);
        step = end != nullptr ? (size_t)(end + 1 - (lines + at)) : len - at;
        log_write_all(STDERR_FILENO, lines + at, step, nullptr, nullptr);
    }
}

[[noreturn]] static void *writer_run(void *context)
{
    (void)context;
    (void)pthread_mutex_lock(&queue.mutex);
    for (;;) {
        while (queue.len == 0) {
            (void)pthread_cond_wait(&queue.added, &queue.mutex);
        }
        size_t len = queue.len;
        (void)pthread_mutex_unlock(&queue.mutex);
        write_lines(len);
        (void)pthread_mutex_lock(&queue.mutex);
        queue.len -= len;
        memmove(lines, lines + len, queue.len);
        queue.write_began_ns = deadline_now_ns();
    }
}

void log_queue_bypass(void)
{
    queue.is_bypassed = true;
}

bool log_queue_add(const char *line, size_t len)
{
    struct stat file;
    /* A regular file has no reader that could stall it, so it needs no queue. */
    if (queue.is_bypassed || (fstat(STDERR_FILENO, &file) == 0 && S_ISREG(file.st_mode))) {
        return write(STDERR_FILENO, line, len) == (ssize_t)len;
    }
    pthread_t writer;
    (void)pthread_mutex_lock(&queue.mutex);
    if (!queue.has_writer && client_start_thread(&writer, writer_run, nullptr)) {
        (void)pthread_detach(writer);
        queue.has_writer = true;
    }
    bool fits = queue.has_writer && len <= sizeof lines - queue.len;
    if (fits) {
        queue.write_began_ns = queue.len == 0 ? deadline_now_ns() : queue.write_began_ns;
        memcpy(lines + queue.len, line, len);
        queue.len += len;
        (void)pthread_cond_signal(&queue.added);
    }
    (void)pthread_mutex_unlock(&queue.mutex);
    return fits;
}

/* This polls, because a condition variable can't wait on CLOCK_BOOTTIME. */
void log_queue_flush(int patience_ms)
{
    (void)pthread_mutex_lock(&queue.mutex);
    uint64_t until_ns = queue.write_began_ns + (uint64_t)patience_ms * NS_PER_MS;
    while (queue.len > 0 && deadline_now_ns() < until_ns) {
        (void)pthread_mutex_unlock(&queue.mutex);
        (void)poll(nullptr, 0, 1);
        (void)pthread_mutex_lock(&queue.mutex);
    }
    (void)pthread_mutex_unlock(&queue.mutex);
}
