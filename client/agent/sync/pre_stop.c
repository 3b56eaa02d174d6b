/* `baton agent --stop` and `--wait-idle`, for Kubernetes preStop hooks. A running agent holds a file lock in its state
 * directory, and so does each running job. This code finds them and waits for them through those locks. */
#include "agent/sync/pre_stop.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "agent/sync/sync.h"
#include "shared/system/errors.h"

/* Acts on the lock of the open file `fd`. On failure, returns false and sets errno. */
typedef bool lock_action(int fd);

/* Sends SIGTERM to the agent that has locked `fd`, if there is one. Kubernetes may run a hook twice, so this uses
 * sigqueue: the agent doesn't count a queued signal as a second SIGTERM. It fails for an agent in another container,
 * whose process id F_GETLK reports as 0. */
static bool terminate_owner(int fd)
{
    struct flock lock = {.l_type = F_RDLCK};
    if (fcntl(fd, F_GETLK, &lock) != 0) {
        return false;
    }
    errno = ESRCH;
    return lock.l_type == F_UNLCK || (lock.l_pid > 0 && sigqueue(lock.l_pid, SIGTERM, (union sigval){0}) == 0);
}

static bool await_owner(int fd)
{
    return fcntl(fd, F_SETLKW, &(struct flock){.l_type = F_RDLCK}) == 0;
}

static bool await_record(int fd)
{
    return flock(fd, LOCK_SH) == 0;
}

static int is_unreadable(const char *path, int error)
{
    (void)path;
    return error != ENOENT;
}

static bool act_on_files(const char *directory, const char *pattern, lock_action *action)
{
    glob_t files = {0};
    bool is_done = glob(pattern, 0, is_unreadable, &files) != GLOB_ABORTED;
    for (size_t i = 0; is_done && i < files.gl_pathc; i++) {
        int fd = open(files.gl_pathv[i], O_RDONLY | O_CLOEXEC);
        if (fd < 0) {
            is_done = errno == ENOENT;
            continue;
        }
        is_done = action(fd);
        (void)close(fd);
    }
    if (!is_done) {
        command_complain("%s: %s: run this as the agent's user, and --stop in its container", directory,
                         strerror(errno));
    }
    globfree(&files);
    return is_done;
}

int pre_stop(const char *directory, bool stops_agent)
{
    if (chdir(directory) != 0) {
        command_complain("%s: %s: give the agent's STATE_DIRECTORY", directory, strerror(errno));
        return EXIT_OUTPUT;
    }
    bool is_done = stops_agent ? act_on_files(directory, STATE_FILE_LOCKS, terminate_owner) &&
                                     act_on_files(directory, STATE_FILE_LOCKS, await_owner)
                               : act_on_files(directory, SYNC_RECORDS "/*", await_record);
    return is_done ? EXIT_DONE : EXIT_OUTPUT;
}
