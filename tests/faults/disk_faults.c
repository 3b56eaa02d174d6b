/* Injects one disk failure at a chosen call. Loaded into a real batond with LD_PRELOAD, this library intercepts the
 * system calls that change the data directory, and counts them across all threads.
 *
 * A call is named "OPERATION FILE NUMBER": "sync log/highest 2" is the second sync of that file. The operations are
 * write, sync, rename (FILE is the new name), unlink, and log, which is a durable write to the log, by threads or by
 * kernel AIO. Numbers in FILE are shown as #, so that a name means the same in every run.
 *
 *   DISK_FAULTS_DIR    the absolute path of the data directory; other files are ignored
 *   DISK_FAULTS_AT     the name of the call that fails; if unset, none fails
 *   DISK_FAULTS_ERRNO  the errno; 0: a log write is short; -9: the process is killed before the call
 *   DISK_FAULTS_TRACE  a file that gets a line for each call, with "! " before the one that failed
 *   DISK_FAULTS_DELAY  a file with a delay in milliseconds for each sync, and each log write by threads
 *
 * With kernel AIO the write itself takes place, and only its completion reports the failure. */
#include <ctype.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <libaio.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#define CALLS      512u
#define NAME_BYTES 160u

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct {
    char name[NAME_BYTES];
    unsigned count;
} calls[CALLS];

/* "/data/log/0012.segment" becomes "log/#.segment". False: it isn't in the data directory. */
static bool show_file(char *shown, const char *path)
{
    const char *directory = getenv("DISK_FAULTS_DIR");
    size_t len = directory == nullptr ? 0 : strlen(directory);
    if (len == 0 || strncmp(path, directory, len) != 0 || (path[len] != 0 && path[len] != '/')) {
        return false;
    }
    path += len + (path[len] == '/');
    size_t n = 0;
    for (; *path != 0 && n + 1 < NAME_BYTES / 2; path++) {
        if (!isdigit((unsigned char)*path)) {
            shown[n++] = *path;
        } else if (n == 0 || shown[n - 1] != '#') {
            shown[n++] = '#';
        }
    }
    shown[n] = 0;
    return true;
}

static unsigned count_call(const char *name)
{
    for (unsigned i = 0; i < CALLS; i++) {
        if (calls[i].name[0] == 0) {
            (void)snprintf(calls[i].name, NAME_BYTES, "%s", name);
        }
        if (strcmp(calls[i].name, name) == 0) {
            return ++calls[i].count;
        }
    }
    abort();
}

static void trace(const char *line, bool failed)
{
    const char *path = getenv("DISK_FAULTS_TRACE");
    int fd = path == nullptr ? -1 : open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (fd >= 0) {
        (void)dprintf(fd, "%s%s\n", failed ? "! " : "", line);
        (void)close(fd);
    }
}

static int fault_errno(void)
{
    const char *text = getenv("DISK_FAULTS_ERRNO");
    return text == nullptr ? EIO : (int)strtol(text, nullptr, 10);
}

/* Whether this is the call that fails. */
static bool fails(const char *operation, const char *path)
{
    char file[NAME_BYTES / 2];
    char name[NAME_BYTES];
    char line[NAME_BYTES + 16];
    int before = errno;
    if (!show_file(file, path)) {
        return false;
    }
    (void)snprintf(name, sizeof name, "%s %s", operation, file[0] == 0 ? "." : file);
    const char *at = getenv("DISK_FAULTS_AT");
    (void)pthread_mutex_lock(&mutex);
    (void)snprintf(line, sizeof line, "%s %u", name, count_call(name));
    bool failed = at != nullptr && strcmp(at, line) == 0;
    trace(line, failed);
    (void)pthread_mutex_unlock(&mutex);
    if (failed && fault_errno() == -SIGKILL) {
        (void)raise(SIGKILL);
    }
    errno = before;
    return failed;
}

static bool fails_fd(const char *operation, int fd)
{
    char link[64];
    char path[PATH_MAX];
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t len = readlink(link, path, sizeof path - 1);
    if (len < 0) {
        return false;
    }
    path[len] = 0;
    return fails(operation, path);
}

static bool fails_at(const char *operation, int directory, const char *name)
{
    char link[64];
    char path[PATH_MAX];
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", directory);
    ssize_t len = readlink(link, path, sizeof path - 1);
    if (len < 0 || (size_t)len + strlen(name) + 2 > sizeof path) {
        return false;
    }
    (void)snprintf(path + len, sizeof path - (size_t)len, "/%s", name);
    return fails(operation, path);
}

static int fail(void)
{
    errno = fault_errno();
    return -1;
}

/* The file is read at each call, so that a test can change the delay of a running process. */
static void delay(void)
{
    char text[16] = "";
    const char *path = getenv("DISK_FAULTS_DELAY");
    int fd = path == nullptr ? -1 : open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return;
    }
    long ms = read(fd, text, sizeof text - 1) > 0 ? strtol(text, nullptr, 10) : 0;
    (void)close(fd);
    (void)nanosleep(&(struct timespec){.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000}, nullptr);
}

/* ---- the intercepted functions of libc and libaio ---- */

ssize_t pwrite(int fd, const void *base, size_t len, off_t offset)
{
    return fails_fd("write", fd) ? fail() : syscall(SYS_pwrite64, fd, base, len, offset);
}

ssize_t pwritev2(int fd, const struct iovec *parts, int n, off_t offset, int flags)
{
    static ssize_t (*real)(int, const struct iovec *, int, off_t, int);
    if (real == nullptr) {
        *(void **)&real = dlsym(RTLD_NEXT, "pwritev2");
    }
    delay();
    return fails_fd("log", fd) ? fail() : real(fd, parts, n, offset, flags);
}

int fdatasync(int fd)
{
    delay();
    return fails_fd("sync", fd) ? fail() : (int)syscall(SYS_fdatasync, fd);
}

int fsync(int fd)
{
    delay();
    return fails_fd("sync", fd) ? fail() : (int)syscall(SYS_fsync, fd);
}

int renameat(int from_directory, const char *from, int to_directory, const char *to)
{
    return fails_at("rename", to_directory, to)
               ? fail()
               : (int)syscall(SYS_renameat2, from_directory, from, to_directory, to, 0);
}

int unlinkat(int directory, const char *name, int flags)
{
    return fails_at("unlink", directory, name) ? fail() : (int)syscall(SYS_unlinkat, directory, name, flags);
}

int io_getevents(io_context_t context, long least, long most, struct io_event *events, struct timespec *timeout)
{
    int n = (int)syscall(SYS_io_getevents, context, least, most, events, timeout);
    for (int i = 0; i < n; i++) {
        const struct iocb *iocb = events[i].obj;
        if (fails_fd("log", iocb->aio_fildes)) {
            events[i].res = fault_errno() == 0 ? events[i].res / 2 : (unsigned long)-(long)fault_errno();
        }
    }
    return n < 0 ? -errno : n;
}
