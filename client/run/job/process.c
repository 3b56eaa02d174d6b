/* The steps with which a forked child sets itself up as a job's command or as a helper process. "The caller" is the
 * process that called `job_start` (see job.h). */
#include "run/job/process.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { ARGUMENTS_BEGIN = 48, ARGUMENTS_END = 49 };      /* fields of /proc/self/stat */
enum { RANGE_CLOSE = 0, RANGE_CLOSE_ON_EXEC = 1 << 2 }; /* flags of close_range */

/* Calls close_range, which is much cheaper than listing /proc/self/fd. Returns false if that is unavailable: before
 * Linux 5.11, or in a sandbox that doesn't know the system call. */
static bool range_apply(unsigned first, unsigned last, unsigned flags)
{
#ifdef SYS_close_range
    return first > last || syscall(SYS_close_range, first, last, flags) == 0;
#else
    return false;
#endif
}

static void restore_signals(const struct job_heritage *heritage)
{
    for (int number = 1; number < NSIG; number++) {
        struct sigaction action = {0};
        action.sa_handler = sigismember(&heritage->ignored, number) == 1 ? SIG_IGN : SIG_DFL;
        (void)sigaction(number, &action, nullptr); /* fails for SIGKILL, SIGSTOP and the signals that libc reserves */
    }
    (void)sigprocmask(SIG_SETMASK, &heritage->blocked, nullptr);
}

static bool is_inherited(const struct job_heritage *heritage, unsigned file)
{
    return file >= JOB_FILES || (heritage->files[file / 64] >> (file % 64) & 1) != 0;
}

static void close_on_exec_unless_inherited(void *context, int file)
{
    if (!is_inherited(context, (unsigned)file)) {
        (void)fcntl(file, F_SETFD, FD_CLOEXEC);
    }
}

/* Sets close-on-exec on each descriptor that the caller opened itself rather than inherited. Libraries don't always set
 * that flag: libcurl, for example, omits it for its socket pairs. */
static void close_others_on_exec(const struct job_heritage *heritage)
{
    bool is_done = true;
    for (unsigned first = 0, file = 0; is_done && file <= JOB_FILES; file++) {
        if (is_inherited(heritage, file)) {
            is_done = first == file || range_apply(first, file - 1, RANGE_CLOSE_ON_EXEC);
            first = file + 1;
        }
    }
    if (!is_done) {
        (void)tree_each_descriptor(close_on_exec_unless_inherited, (void *)heritage);
    }
}

static void die_with(pid_t guard)
{
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != guard) {
        _exit(127); /* the guard died before the parent-death signal was set up */
    }
}

void process_become(const struct guard_setup *setup, pid_t guard)
{
    die_with(guard);
    cgroup_join(&setup->cgroup);
    bool gets_group = setup->options.note_group != nullptr && setup->options.note_group(setup->options.held_fd);
    if (gets_group && strcmp(basename(setup->options.command[0]), "setsid") != 0) { /* setsid creates its own */
        (void)setpgid(0, 0);
    }
    restore_signals(setup->options.heritage);
    for (int i = 0; setup->options.output_fds != nullptr && i < 2; i++) {
        (void)dup2(setup->options.output_fds[i], STDOUT_FILENO + i);
    }
    if (setup->options.input_fd > STDERR_FILENO) {
        (void)dup2(setup->options.input_fd, STDIN_FILENO);
    }
    close_others_on_exec(setup->options.heritage);
    if (setup->options.user != nullptr && !setup->options.user->is_caller) {
        /* An inherited descriptor may refer to a file that only root may open, so another user gets only `kept_fds`. */
        process_close_but(setup->options.kept_fds, setup->options.kept_fd_count);
    }
    if (setup->options.user != nullptr) {
        if (!user_become(setup->options.user)) {
            atomic_store(&setup->shared->exec_error, errno);
            _exit(126);
        }
        die_with(guard); /* a change of user clears the parent-death signal */
    }
    if (setup->options.directory != nullptr && chdir(setup->options.directory) != 0 &&
        (!setup->options.is_directory_optional || chdir("/") != 0)) {
        atomic_store(&setup->shared->directory_error, errno);
        _exit(126);
    }
    environ = (char **)setup->options.environment; /* execvpe searches the PATH of `environ` */
    (void)execvpe(setup->options.command[0], setup->options.command, setup->options.environment);
    atomic_store(&setup->shared->exec_error, errno);
    _exit(errno == ENOENT ? 127 : 126);
}

struct kept {
    const int *files;
    size_t count;
};

static void close_unless_kept(void *context, int file)
{
    const struct kept *kept = context;
    for (size_t i = 0; i < kept->count; i++) {
        if (kept->files[i] == file) {
            return;
        }
    }
    if (file > STDERR_FILENO) {
        (void)close(file);
    }
}

static bool close_between_kept(const int *kept, size_t count)
{
    for (unsigned first = STDERR_FILENO + 1;;) {
        unsigned next = ~0u; /* the lowest kept descriptor that is at least `first` */
        for (size_t i = 0; i < count; i++) {
            next = (unsigned)kept[i] >= first && (unsigned)kept[i] < next ? (unsigned)kept[i] : next;
        }
        bool is_closed = range_apply(first, next - 1, RANGE_CLOSE);
        if (!is_closed || next == ~0u) {
            return is_closed;
        }
        first = next + 1;
    }
}

void process_close_but(const int *kept, size_t count)
{
    if (!close_between_kept(kept, count)) {
        (void)tree_each_descriptor(close_unless_kept, &(struct kept){kept, count});
    }
}

/* Finds the start and end address of this process's original arguments, which is the memory that the kernel shows in
 * /proc/PID/cmdline. Leaves `bounds` unchanged if they are unknown. */
static void find_arguments(uintptr_t bounds[2])
{
    char text[1024];
    int file = open("/proc/self/stat", O_RDONLY | O_CLOEXEC);
    ssize_t got = file < 0 ? -1 : read(file, text, sizeof text - 1);
    if (file >= 0) {
        (void)close(file);
    }
    if (got <= 0) {
        return;
    }
    text[got] = 0;
    const char *field = strrchr(text, ')');
    for (int number = 2; field != nullptr && number < ARGUMENTS_END; number++) {
        field = strchr(field + 1, ' ');
        if (field != nullptr && number + 1 >= ARGUMENTS_BEGIN) {
            bounds[number + 1 - ARGUMENTS_BEGIN] = strtoul(field, nullptr, 10);
        }
    }
}

void process_rename(const char *name)
{
    (void)prctl(PR_SET_NAME, name);
    uintptr_t bounds[2] = {0};
    find_arguments(bounds);
    if (bounds[0] == 0 || bounds[1] <= bounds[0] + strlen(name)) {
        return;
    }
    memset((char *)bounds[0], 0, bounds[1] - bounds[0]); // NOLINT(performance-no-int-to-ptr): an address as text
    memcpy((char *)bounds[0], name, strlen(name));       // NOLINT(performance-no-int-to-ptr)
}
