/* Reads a job's `environment_file`, a file of NAME=value lines. The file is read in a child process, because a child
 * can switch to another user, and can be killed if a mount hangs. */
#include "run/spec/environment_file.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "run/job/process.h"
#include "run/job/user_path.h"

enum { OPEN_FLAGS = O_RDONLY | O_NONBLOCK | O_NOCTTY };

struct source {
    const char *path;
    const struct user *user; /* NULL: no other user is involved */
    bool is_users_own;       /* the path comes from `user`'s own crontab, so the file is always read as `user` */
};

/* How the job's user could redirect a path that root has configured. */
enum influence { INFLUENCE_NONE, INFLUENCE_MAY_REPLACE, INFLUENCE_SYMBOLIC_LINK, INFLUENCE_HARD_LINK };

/* The result of the child process, in memory that it shares with its parent. */
struct content {
    enum influence influence;
    int error; /* an errno value; ESPIPE means that the file is not a regular file */
    char text[ENVIRONMENT_FILE_KIB_MAX * 1024 + 1];
};

/* Reads the file into `content->text`, and returns 0 or an errno value. It reads only as many bytes as fstat reports.
 * Files in /proc report a size of 0, so a path such as /proc/self/environ can't expose this process's own data. */
static int read_text(int fd, struct content *content)
{
    struct stat status;
    if (fstat(fd, &status) != 0 || !S_ISREG(status.st_mode)) {
        return ESPIPE;
    }
    if (status.st_size >= (off_t)sizeof content->text) {
        return EFBIG;
    }
    ssize_t len = read(fd, content->text, (size_t)status.st_size);
    if (len != status.st_size) {
        return len < 0 ? errno : EIO;
    }
    return strlen(content->text) == (size_t)len ? 0 : EILSEQ;
}

static int open_as(const struct user *user, const char *path)
{
    bool is_ready = (user == nullptr || user_become(user)) && prctl(PR_SET_DUMPABLE, 0) == 0;
    return is_ready ? open(path, OPEN_FLAGS) : -1;
}

/* Returns whether `found` still names the open file `fd`, and, for a regular file, is its only hard link. The name is
 * looked up again because the user could remove a hard link after the open, which would hide it from the link count. */
static bool is_only_name(const struct user_path *found, int fd)
{
    struct stat opened;
    struct stat named;
    return fstat(fd, &opened) == 0 && fstatat(found->directory, found->name, &named, AT_SYMLINK_NOFOLLOW) == 0 &&
           opened.st_dev == named.st_dev && opened.st_ino == named.st_ino &&
           (!S_ISREG(opened.st_mode) || (opened.st_nlink <= 1 && named.st_nlink <= 1));
}

/* Opens the file as root, unless somebody else may have linked the path to one of root's files. In that case it
 * switches to `user` and opens the file as that user. Unused descriptors stay open until the child process exits. */
static int open_for(const struct user *user, const char *path, enum influence *influence)
{
    struct user_path found;
    bool is_found = user_path_find_file(&found, path, user);
    if (found.has_untrusted_link) {
        *influence = INFLUENCE_SYMBOLIC_LINK;
        return open_as(user, path);
    }
    int fd = is_found ? openat(found.directory, found.name, OPEN_FLAGS | O_NOFOLLOW) : -1;
    if (fd >= 0 && found.is_replaceable && !is_only_name(&found, fd)) {
        *influence = INFLUENCE_HARD_LINK;
        return open_as(user, path);
    }
    *influence = found.is_replaceable ? INFLUENCE_MAY_REPLACE : INFLUENCE_NONE;
    return fd;
}

static int open_source(const struct source *source, enum influence *influence)
{
    if (source->user == nullptr || source->user->is_caller || source->is_users_own) {
        return open_as(source->user, source->path);
    }
    return open_for(source->user, source->path, influence);
}

/* The child process, which may make only async-signal-safe calls. It first closes the parent's descriptors and leaves
 * the parent's working directory, because a path through /proc/self could reach them. */
[[noreturn]] static void run_child(const struct source *source, int done, struct content *content)
{
    process_close_but(&done, 1);
    for (int stream = STDIN_FILENO; stream <= STDERR_FILENO; stream++) {
        (void)dup2(done, stream);
    }
    int fd = chdir("/") == 0 && prctl(PR_SET_DUMPABLE, 0) == 0 ? open_source(source, &content->influence) : -1;
    content->error = fd >= 0 ? read_text(fd, content) : errno;
    (void)!write(done, "", 1);
    _exit(0);
}

/* Waits for the child to write to the pipe `done`, and then kills and reaps it. Returns false after a timeout. A child
 * that is stuck may not die at once, so in that case this function doesn't wait to reap it. */
static bool await_child(pid_t pid, int done)
{
    int ready;
    do {
        ready = poll(&(struct pollfd){.fd = done, .events = POLLIN}, 1, ENVIRONMENT_FILE_TIMEOUT_S * 1000);
    } while (ready < 0 && errno == EINTR);
    if (waitpid(pid, nullptr, WNOHANG) == 0) { /* waitpid fails if SIGCHLD is ignored and the child is already gone */
        (void)kill(pid, SIGKILL);
        (void)waitpid(pid, nullptr, ready > 0 ? 0 : WNOHANG);
    }
    return ready > 0;
}

/* Reads the file into `content` in a child process. Returns 0 or an errno value. */
static int read_in_child(const struct source *source, struct content *content)
{
    int done[2];
    if (pipe2(done, O_CLOEXEC) != 0) {
        return errno;
    }
    content->error = EINTR; /* remains the result if the child is killed before it stores its own */
    pid_t pid = fork();
    if (pid == 0) {
        run_child(source, done[1], content);
    }
    int error = errno;
    (void)close(done[1]);
    if (pid > 0) {
        error = await_child(pid, done[0]) ? content->error : ETIMEDOUT;
    }
    (void)close(done[0]);
    return error;
}

static bool fail(struct environment_file *file, int error)
{
    const size_t size = sizeof file->message;
    file->is_invalid = error == ESPIPE || error == EFBIG || error == EILSEQ;
    switch (error) {
    case ESPIPE:
        (void)snprintf(file->message, size, "it is not a regular file");
        break;
    case EFBIG:
        (void)snprintf(file->message, size, "it is larger than %d KiB", ENVIRONMENT_FILE_KIB_MAX);
        break;
    case EILSEQ:
        (void)snprintf(file->message, size, "it has a zero byte: save it as UTF-8");
        break;
    default:
        (void)snprintf(file->message, size, "it can't be read: %s", strerror(error));
    }
    return false;
}

static void explain_influence(struct environment_file *file, const char *user, const struct content *content)
{
    if (content->error == 0 && file->message[0] == 0 && content->influence == INFLUENCE_MAY_REPLACE) {
        (void)snprintf(file->message, sizeof file->message,
                       "root reads it, but \"%.32s\" can replace it: keep it where only root can write, or give a "
                       "symbolic link that the user owns",
                       user);
    } else if (content->error == EACCES && content->influence == INFLUENCE_SYMBOLIC_LINK) {
        (void)snprintf(file->message, sizeof file->message,
                       "\"%.32s\" may not read it, and a symbolic link in its path isn't root's: give the real path",
                       user);
    } else if (content->error == EACCES && content->influence == INFLUENCE_HARD_LINK) {
        (void)snprintf(file->message, sizeof file->message,
                       "\"%.32s\" may not read it, and could have made this hard link: use a copy", user);
    }
}

static bool load(struct environment_file *file, const struct source *source)
{
    struct content *content = mmap(nullptr, sizeof *content, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (content == MAP_FAILED) {
        return fail(file, errno);
    }
    int error = read_in_child(source, content);
    bool is_loaded = error == 0 ? environment_file_parse(file, content->text) : fail(file, error);
    if (source->user != nullptr && error != ETIMEDOUT) {
        explain_influence(file, source->user->name, content);
    }
    (void)munmap(content, sizeof *content);
    return is_loaded;
}

static void describe(struct environment_file *file, const char *path, const char *cause)
{
    (void)snprintf(file->message, sizeof file->message, "environment_file %.100s: %.135s", path, cause);
}

bool environment_file_read(struct environment_file *file, const char *path, const char *owner, const struct user *user)
{
    environment_file_close(file);
    if (path == nullptr) {
        return true;
    }
    struct environment_file loaded = {0};
    struct user *account = owner != nullptr ? user_open(owner, loaded.message, sizeof loaded.message) : nullptr;
    const struct source source = {
        .path = path, .user = owner != nullptr ? account : user, .is_users_own = owner != nullptr};
    bool is_read = (owner == nullptr || account != nullptr) && load(&loaded, &source);
    user_close(account);
    file->variables = loaded.variables;
    file->faults = loaded.faults;
    file->is_invalid = loaded.is_invalid;
    if (loaded.message[0] != 0) {
        describe(file, path, loaded.message);
    }
    return is_read;
}

bool environment_file_suits(struct environment_file *file, const char *path, environment_override *overrides,
                            const void *job)
{
    for (size_t i = 0; i < file->faults.count; i++) {
        const char *fault = file->faults.list[i];
        if (fault[0] == '=' || !overrides(job, fault)) {
            describe(file, path, strchr(fault, '=') + 1);
            return false;
        }
    }
    return true;
}

void environment_file_close(struct environment_file *file)
{
    words_close(&file->variables);
    words_close(&file->faults);
    file->is_invalid = false;
    file->message[0] = 0;
}
