/* The table of descriptors of each process, poll and epoll. */
#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>

#include "os/kernel.h"

void descriptors_open(void)
{
    int fd;
    do {
        fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
        CHECK(fd >= 0);
    } while (fd < SIMULATED_FDS - 1);
}

static struct file *file_of(const struct os_process *process, int fd)
{
    return fd >= 0 && fd < SIMULATED_FDS ? process->files[fd] : nullptr;
}

int descriptor_add(struct file *file)
{
    int fd = STDERR_FILENO + 1;
    while (file_of(os.process, fd) != nullptr) {
        fd++;
    }
    CHECK(fd < SIMULATED_FDS);
    file->references++;
    os.process->files[fd] = file;
    return fd;
}

struct file *descriptor_get(int fd, const struct file_kind *kind)
{
    struct file *file = file_of(os.process, fd);
    return file != nullptr && file->kind == kind ? file : nullptr;
}

short descriptor_events(const struct os_process *process, int fd)
{
    const struct file *file = file_of(process, fd);
    return file != nullptr ? file->kind->events(file, process) : 0;
}

/* Returns the slot that tracks the real descriptor `fd`, or NULL. */
static int *real_find(struct os_process *process, int fd)
{
    for (int i = 0; i < REAL_FDS_MAX; i++) {
        if (process->real_fds[i] == fd) {
            return &process->real_fds[i];
        }
    }
    return nullptr;
}

int descriptor_track_real(int fd)
{
    int *slot = real_find(os.process, 0);
    CHECK(slot != nullptr);
    *slot = fd >= 0 ? fd : 0;
    return fd;
}

/* ---- epoll ---- */

struct interest {
    bool is_used;
    struct epoll_event event;
};

/* Edge-triggered interests behave as level-triggered ones, which only adds wake-ups. */
struct epoll {
    struct file file;
    int end; /* one more than the highest descriptor that was ever added */
    struct interest interests[SIMULATED_FDS];
};

/* The EPOLL* flags have the same values as the POLL* flags. */
static uint32_t interest_events(const struct epoll *epoll, const struct os_process *process, int fd)
{
    const struct interest *interest = &epoll->interests[fd];
    return interest->is_used ? (uint16_t)descriptor_events(process, fd) & (interest->event.events | EPOLLHUP) : 0;
}

static short epoll_events(const struct file *file, const struct os_process *process)
{
    const struct epoll *epoll = (const struct epoll *)file;
    for (int fd = 0; fd < epoll->end && fd < SIMULATED_FDS; fd++) {
        if (interest_events(epoll, process, fd) != 0) {
            return POLLIN;
        }
    }
    return 0;
}

static const struct file_kind epoll_kind = {epoll_events, nullptr};

int os_epoll_create1(int flags)
{
    (void)flags;
    struct epoll *epoll = os_allocate(sizeof *epoll);
    epoll->file.kind = &epoll_kind;
    return descriptor_add(&epoll->file);
}

int os_epoll_ctl(int epoll_fd, int operation, int fd, struct epoll_event *event)
{
    struct epoll *epoll = (struct epoll *)descriptor_get(epoll_fd, &epoll_kind);
    if (epoll == nullptr || file_of(os.process, fd) == nullptr) {
        errno = EBADF;
        return -1;
    }
    epoll->interests[fd] = operation == EPOLL_CTL_DEL ? (struct interest){0} : (struct interest){true, *event};
    epoll->end = fd < epoll->end ? epoll->end : fd + 1;
    return 0;
}

int os_epoll_wait(int epoll_fd, struct epoll_event *events, int capacity, int timeout_ms)
{
    struct epoll *epoll = (struct epoll *)descriptor_get(epoll_fd, &epoll_kind);
    int count = 0;
    CHECK(epoll != nullptr && timeout_ms == 0);
    for (int fd = 0; fd < epoll->end && fd < SIMULATED_FDS && count < capacity; fd++) {
        struct interest *interest = &epoll->interests[fd];
        uint32_t ready = interest_events(epoll, os.process, fd);
        if (ready != 0) {
            events[count++] = (struct epoll_event){ready, interest->event.data};
            interest->is_used = (interest->event.events & EPOLLONESHOT) == 0;
        }
    }
    return count;
}

/* ---- poll ---- */

struct polling {
    const struct os_process *process;
    struct pollfd *fds;
    nfds_t count;
};

static int polling_fill(const struct polling *polling)
{
    int ready = 0;
    for (struct pollfd *fd = polling->fds; fd < polling->fds + polling->count; fd++) {
        fd->revents = descriptor_events(polling->process, fd->fd) & (fd->events | POLLHUP);
        ready += fd->revents != 0;
    }
    return ready;
}

static bool polling_is_ready(void *polling)
{
    return polling_fill(polling) > 0;
}

int os_poll(struct pollfd *fds, nfds_t count, int timeout_ms)
{
    struct polling polling = {os.process, fds, count};
    uint64_t timeout_ns = ((uint64_t)timeout_ms + os.process->program.slack_ms) * SIM_MS;
    thread_wait(polling_is_ready, &polling, timeout_ms < 0 ? FOREVER : timeout_ns);
    return polling_fill(&polling);
}

/* ---- any descriptor ---- */

static void descriptor_close(struct os_process *process, int fd)
{
    struct file *file = process->files[fd];
    process->files[fd] = nullptr;
    for (int other = 0; other < SIMULATED_FDS; other++) {
        if (process->files[other] != nullptr && process->files[other]->kind == &epoll_kind) {
            ((struct epoll *)process->files[other])->interests[fd].is_used = false;
        }
    }
    if (--file->references > 0) {
        return;
    }
    if (file->kind->close != nullptr) {
        file->kind->close(file);
    }
    free(file);
}

int os_close(int fd)
{
    if (fd >= SIMULATED_FDS) {
        int *slot = real_find(os.process, fd);
        if (slot != nullptr) {
            *slot = 0;
        }
        return close(fd);
    }
    if (file_of(os.process, fd) == nullptr) {
        errno = EBADF;
        return -1;
    }
    descriptor_close(os.process, fd);
    machine_notify(os.process->machine);
    return 0;
}

void descriptors_close(struct os_process *process)
{
    for (int fd = 0; fd < SIMULATED_FDS; fd++) {
        if (process->files[fd] != nullptr) {
            descriptor_close(process, fd);
        }
    }
    for (int i = 0; i < REAL_FDS_MAX; i++) {
        if (process->real_fds[i] != 0) {
            (void)close(process->real_fds[i]);
        }
    }
}

int os_fcntl(int fd, int command, ...)
{
    struct file *file = file_of(os.process, fd);
    CHECK(file != nullptr && (command == F_GETFL || command == F_SETFL || command == F_SETFD));
    if (command == F_SETFL) {
        va_list arguments;
        va_start(arguments, command);
        file->is_nonblocking = (va_arg(arguments, int) & O_NONBLOCK) != 0;
        va_end(arguments);
    }
    return command == F_GETFL ? O_RDWR : 0;
}

/* Not simulated: the program calls dup2 only for a crontab line with standard input. */
int os_dup2(int from, int to)
{
    (void)from, (void)to;
    errno = ENOSYS;
    return -1;
}
