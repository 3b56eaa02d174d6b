/* Descriptors that carry something between threads and processes: eventfd, timerfd, signalfd, pipes and socket pairs. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "os/kernel.h"

static int fail(int error)
{
    errno = error;
    return -1;
}

/* ---- eventfd ---- */

struct counter {
    struct file file;
    uint64_t value;
};

static short counter_events(const struct file *file, const struct os_process *process)
{
    (void)process;
    return ((const struct counter *)file)->value > 0 ? POLLIN : 0;
}

static const struct file_kind counter_kind = {counter_events, nullptr};

int os_eventfd(unsigned value, int flags)
{
    struct counter *counter = os_allocate(sizeof *counter);
    CHECK((flags & EFD_NONBLOCK) != 0);
    *counter = (struct counter){.file.kind = &counter_kind, .value = value};
    return descriptor_add(&counter->file);
}

int os_eventfd_read(int fd, eventfd_t *value)
{
    struct counter *counter = (struct counter *)descriptor_get(fd, &counter_kind);
    if (counter == nullptr || counter->value == 0) {
        return fail(counter == nullptr ? EBADF : EAGAIN);
    }
    *value = counter->value;
    counter->value = 0;
    return 0;
}

int os_eventfd_write(int fd, eventfd_t value)
{
    struct counter *counter = (struct counter *)descriptor_get(fd, &counter_kind);
    if (counter == nullptr) {
        return fail(EBADF);
    }
    counter->value += value;
    machine_notify(os.process->machine);
    return 0;
}

/* ---- timerfd ---- */

struct alarm {
    struct file file;
    struct machine *machine;
    struct sim_event *event;
    bool has_fired;
};

static short alarm_events(const struct file *file, const struct os_process *process)
{
    (void)process;
    return ((const struct alarm *)file)->has_fired ? POLLIN : 0;
}

static void alarm_clear(struct file *file)
{
    struct alarm *alarm = (struct alarm *)file;
    sim_cancel(os.options.world, alarm->event);
    alarm->event = nullptr;
    alarm->has_fired = false;
}

static const struct file_kind alarm_kind = {alarm_events, alarm_clear};

static void alarm_fire(void *arg)
{
    struct alarm *alarm = arg;
    alarm->event = nullptr;
    alarm->has_fired = true;
    machine_notify(alarm->machine);
}

int os_timerfd_create(int clock, int flags)
{
    (void)clock, (void)flags;
    struct alarm *alarm = os_allocate(sizeof *alarm);
    *alarm = (struct alarm){.file.kind = &alarm_kind, .machine = os.process->machine};
    return descriptor_add(&alarm->file);
}

/* The program's only absolute timer detects steps of the wall clock. The simulation never signals a step, so that timer
 * never fires. */
int os_timerfd_settime(int fd, int flags, const struct itimerspec *time, struct itimerspec *before)
{
    struct alarm *alarm = (struct alarm *)descriptor_get(fd, &alarm_kind);
    CHECK(alarm != nullptr && before == nullptr && (flags == 0 || (flags & TFD_TIMER_CANCEL_ON_SET) != 0));
    alarm_clear(&alarm->file);
    uint64_t delay_ns = flags == 0 ? (uint64_t)time->it_value.tv_sec * SIM_S + (uint64_t)time->it_value.tv_nsec : 0;
    if (delay_ns > 0) {
        alarm->event = os_schedule(delay_ns, alarm_fire, alarm);
    }
    return 0;
}

/* ---- signalfd: the mask is ignored, and all blocked signals are delivered ---- */

static short signals_events(const struct file *file, const struct os_process *process)
{
    (void)file;
    return sigisemptyset(&process->pending) ? 0 : POLLIN;
}

static const struct file_kind signals_kind = {signals_events, nullptr};

int os_signalfd(int fd, const sigset_t *set, int flags)
{
    (void)set;
    struct file *file = os_allocate(sizeof *file);
    CHECK(fd == -1 && (flags & SFD_NONBLOCK) != 0);
    file->kind = &signals_kind;
    return descriptor_add(file);
}

static ssize_t signals_read(void *bytes)
{
    for (int number = 1; !sigisemptyset(&os.process->pending); number++) {
        if (sigismember(&os.process->pending, number) == 1) {
            const struct signalfd_siginfo info = {.ssi_signo = (uint32_t)number, .ssi_code = SI_USER};
            (void)sigdelset(&os.process->pending, number);
            memcpy(bytes, &info, sizeof info);
            return sizeof info;
        }
    }
    return fail(EAGAIN);
}

/* ---- pipes and socket pairs: a read returns what one write sent, and a writer never waits ---- */

struct datagram {
    struct datagram *next;
    int fd; /* a real descriptor that is passed with the data; -1: none */
    size_t len;
    char bytes[];
};

struct end {
    struct file file;
    struct end *peer; /* NULL: the other end is closed */
    struct datagram *received;
    bool is_at_end; /* the peer sends nothing more */
};

static short end_events(const struct file *file, const struct os_process *process)
{
    const struct end *end = (const struct end *)file;
    (void)process;
    return (short)((end->received != nullptr || end->is_at_end ? POLLIN : 0) | (end->is_at_end ? POLLRDHUP : 0) |
                   (end->peer == nullptr ? POLLHUP : POLLOUT));
}

static void end_drop_first(struct end *end)
{
    struct datagram *datagram = end->received;
    end->received = datagram->next;
    if (datagram->fd >= 0) {
        (void)close(datagram->fd);
    }
    free(datagram);
}

static void end_close(struct file *file)
{
    struct end *end = (struct end *)file;
    while (end->received != nullptr) {
        end_drop_first(end);
    }
    if (end->peer != nullptr) {
        end->peer->peer = nullptr;
        end->peer->is_at_end = true;
    }
}

static const struct file_kind end_kind = {end_events, end_close};

int os_pipe2(int fds[2], int flags)
{
    struct end *ends[] = {os_allocate(sizeof **ends), os_allocate(sizeof **ends)};
    for (int i = 0; i < 2; i++) {
        *ends[i] = (struct end){.file = {&end_kind, .is_nonblocking = (flags & O_NONBLOCK) != 0}, .peer = ends[1 - i]};
        fds[i] = descriptor_add(&ends[i]->file);
    }
    return 0;
}

int os_socketpair(int domain, int type, int protocol, int fds[2])
{
    (void)domain, (void)protocol;
    return os_pipe2(fds, (type & SOCK_NONBLOCK) != 0 ? O_NONBLOCK : 0);
}

/* No simulated process reaches the real network. */
int os_socket(int domain, int type, int protocol)
{
    (void)domain, (void)type, (void)protocol;
    return fail(ENOSYS);
}

int os_shutdown(int fd, int how)
{
    const struct end *end = (struct end *)descriptor_get(fd, &end_kind);
    CHECK(end != nullptr && how == SHUT_WR);
    if (end->peer != nullptr) {
        end->peer->is_at_end = true;
        machine_notify(os.process->machine);
    }
    return 0;
}

ssize_t os_sendmsg(int fd, const struct msghdr *message, int flags)
{
    const struct end *end = (struct end *)descriptor_get(fd, &end_kind);
    const struct cmsghdr *attachment = CMSG_FIRSTHDR(message);
    size_t len = 0;
    (void)flags;
    if (end == nullptr || end->peer == nullptr || end->peer->is_at_end) {
        return fail(end == nullptr ? EBADF : EPIPE);
    }
    for (size_t i = 0; i < message->msg_iovlen; i++) {
        len += message->msg_iov[i].iov_len;
    }
    struct datagram *datagram = os_allocate(sizeof *datagram + len);
    for (size_t i = 0; i < message->msg_iovlen; i++) {
        memcpy(datagram->bytes + datagram->len, message->msg_iov[i].iov_base, message->msg_iov[i].iov_len);
        datagram->len += message->msg_iov[i].iov_len;
    }
    datagram->fd = -1;
    if (attachment != nullptr) {
        memcpy(&datagram->fd, CMSG_DATA(attachment), sizeof datagram->fd);
        datagram->fd = dup(datagram->fd);
    }
    struct datagram **last = &end->peer->received;
    while (*last != nullptr) {
        last = &(*last)->next;
    }
    *last = datagram;
    machine_notify(os.process->machine);
    return (ssize_t)len;
}

ssize_t os_recvmsg(int fd, struct msghdr *message, int flags)
{
    struct end *end = (struct end *)descriptor_get(fd, &end_kind);
    if (end == nullptr) {
        return fail(EBADF);
    }
    if (!end->file.is_nonblocking && (flags & MSG_DONTWAIT) == 0) {
        (void)os_poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, -1);
    }
    struct datagram *datagram = end->received;
    if (datagram == nullptr) {
        return end->is_at_end ? 0 : fail(EAGAIN);
    }
    size_t len = MIN(datagram->len, message->msg_iov[0].iov_len);
    memcpy(message->msg_iov[0].iov_base, datagram->bytes, len);
    struct cmsghdr *attachment = CMSG_FIRSTHDR(message);
    if (attachment != nullptr && datagram->fd >= 0) {
        int received = descriptor_track_real(dup(datagram->fd));
        *attachment = (struct cmsghdr){CMSG_LEN(sizeof received), SOL_SOCKET, SCM_RIGHTS};
        memcpy(CMSG_DATA(attachment), &received, sizeof received);
    }
    end_drop_first(end);
    return (ssize_t)len;
}

ssize_t os_send(int fd, const void *bytes, size_t len, int flags)
{
    return os_sendmsg(fd, &(struct msghdr){.msg_iov = &(struct iovec){(void *)bytes, len}, .msg_iovlen = 1}, flags);
}

ssize_t os_recv(int fd, void *bytes, size_t len, int flags)
{
    return os_recvmsg(fd, &(struct msghdr){.msg_iov = &(struct iovec){bytes, len}, .msg_iovlen = 1}, flags);
}

ssize_t os_writev(int fd, const struct iovec *parts, int count)
{
    return os_sendmsg(fd, &(struct msghdr){.msg_iov = (struct iovec *)parts, .msg_iovlen = (size_t)count}, 0);
}

/* ---- any descriptor ---- */

ssize_t os_read(int fd, void *bytes, size_t len)
{
    if (fd >= SIMULATED_FDS) {
        return read(fd, bytes, len);
    }
    return descriptor_get(fd, &signals_kind) != nullptr ? signals_read(bytes) : os_recv(fd, bytes, len, 0);
}

ssize_t os_write(int fd, const void *bytes, size_t len)
{
    if (fd == STDOUT_FILENO || fd == STDERR_FILENO) {
        process_write(os.process, fd, bytes, len);
        return (ssize_t)len;
    }
    return fd >= SIMULATED_FDS ? write(fd, bytes, len) : os_send(fd, bytes, len, 0);
}

ssize_t os___read_chk(int fd, void *bytes, size_t len, size_t room)
{
    CHECK(len <= room);
    return os_read(fd, bytes, len);
}

ssize_t os___recv_chk(int fd, void *bytes, size_t len, size_t room, int flags)
{
    CHECK(len <= room);
    return os_recv(fd, bytes, len, flags);
}

int os___poll_chk(struct pollfd *fds, nfds_t count, int timeout_ms, size_t room)
{
    CHECK(count * sizeof *fds <= room);
    return os_poll(fds, count, timeout_ms);
}
