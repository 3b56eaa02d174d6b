/* A child process reads the file: it can take a user's rights, and be killed if a mount hangs. */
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
#include "run/job/user.h"

/* Shared with the child. */
struct content {
    int error; /* an errno value; ESPIPE: it is no regular file */
    char text[ENVIRONMENT_FILE_KIB_MAX * 1024 + 1];
};

/* Returns an errno value. It reads only as much as the file's size, which is 0 for this process's own data in /proc. */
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

/* Only async-signal-safe calls. The caller's descriptors and directory go first, since /proc/self leads to them. */
static _Noreturn void run_child(const char *path, const struct user *user, int done, struct content *content)
{
    process_close_but(&done, 1);
    for (int stream = STDIN_FILENO; stream <= STDERR_FILENO; stream++) {
        (void)dup2(done, stream);
    }
    bool is_ready = chdir("/") == 0 && (user == NULL || user_become(user)) && prctl(PR_SET_DUMPABLE, 0) == 0;
    int fd = is_ready ? open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY) : -1;
    content->error = fd >= 0 ? read_text(fd, content) : errno;
    (void)!write(done, "", 1);
    _exit(0);
}

/* False: it has timed out. Then it may not die at once, so nothing waits for it here. */
static bool await_child(pid_t pid, int done)
{
    int ready;
    do {
        ready = poll(&(struct pollfd){.fd = done, .events = POLLIN}, 1, ENVIRONMENT_FILE_TIMEOUT_S * 1000);
    } while (ready < 0 && errno == EINTR);
    if (waitpid(pid, NULL, WNOHANG) == 0) { /* the agent's loop may have reaped it */
        (void)kill(pid, SIGKILL);
        (void)waitpid(pid, NULL, ready > 0 ? 0 : WNOHANG);
    }
    return ready > 0;
}

/* Returns an errno value. */
static int read_in_child(const char *path, const struct user *user, struct content *content)
{
    int done[2];
    if (pipe2(done, O_CLOEXEC) != 0) {
        return errno;
    }
    content->error = EINTR; /* stays if the child is killed */
    pid_t pid = fork();
    if (pid == 0) {
        run_child(path, user, done[1], content);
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

static bool load(struct environment_file *file, const char *path, const struct user *user)
{
    struct content *content = mmap(NULL, sizeof *content, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (content == MAP_FAILED) {
        return fail(file, errno);
    }
    int error = read_in_child(path, user, content);
    bool is_loaded = error == 0 ? environment_file_parse(file, content->text) : fail(file, error);
    (void)munmap(content, sizeof *content);
    return is_loaded;
}

bool environment_file_read(struct environment_file *file, const char *path, const char *reader)
{
    environment_file_close(file);
    if (path == NULL) {
        return true;
    }
    struct environment_file loaded = {0};
    struct user *user = reader != NULL ? user_open(reader, loaded.message, sizeof loaded.message) : NULL;
    bool is_read = (reader == NULL || user != NULL) && load(&loaded, path, user);
    user_close(user);
    file->variables = loaded.variables;
    if (loaded.message[0] != 0) {
        (void)snprintf(file->message, sizeof file->message, "environment_file %.120s: %.115s", path, loaded.message);
    }
    return is_read;
}

void environment_file_close(struct environment_file *file)
{
    words_close(&file->variables);
    file->message[0] = 0;
}
