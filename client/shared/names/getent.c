#include "shared/names/getent.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { ANSWER_MS = 5000, BACKOFF_MS = 20000, OUTPUT_BYTES_MAX = 16 << 20, EXIT_NO_DATABASE = 1, EXIT_NO_KEY = 2 };

/* After a lookup of a user or group has timed out, further such lookups fail at once until this time. Otherwise the
 * agent, which looks up the accounts of many jobs in a row, would wait for each timeout. Lookups of hosts have no
 * backoff: they run on separate threads, and one slow name does not mean that the next is slow. */
static _Atomic int64_t accounts_backoff_until_ms;

static int64_t now_ms(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* Returns the path of `getent`, or NULL if the host has none. PATH is not searched, because it may be a job's PATH. */
static const char *program_find(void)
{
    static const char *const paths[] = {"/usr/bin/getent", "/bin/getent", "/run/current-system/sw/bin/getent"};
    for (size_t i = 0; i < _Countof(paths); i++) {
        if (access(paths[i], X_OK) == 0) {
            return paths[i];
        }
    }
    return nullptr;
}

/* Starts `argv` in a new process group, with `output` as its standard output. The process inherits no environment
 * variables, other descriptors or signal settings. Returns 0 or an errno value. */
static int process_start(pid_t *pid, const char *const *argv, int output)
{
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t signals;
    (void)posix_spawn_file_actions_init(&files); /* neither init call can fail in glibc */
    (void)posix_spawnattr_init(&attributes);
    (void)sigemptyset(&signals);
    (void)posix_spawnattr_setsigmask(&attributes, &signals);
    (void)sigfillset(&signals);
    (void)posix_spawnattr_setsigdefault(&attributes, &signals);
    (void)posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETPGROUP);
    bool is_arranged = posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO) == 0 &&
                       posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0) == 0 &&
                       posix_spawn_file_actions_addopen(&files, STDERR_FILENO, "/dev/null", O_WRONLY, 0) == 0 &&
                       posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1) == 0;
    char *const environment[] = {nullptr};
    int error = is_arranged ? posix_spawn(pid, argv[0], &files, &attributes, (char *const *)argv, environment) : ENOMEM;
    (void)posix_spawnattr_destroy(&attributes);
    (void)posix_spawn_file_actions_destroy(&files);
    return error;
}

/* Copies from the descriptor `from` to `output` until the end of file, for at most ANSWER_MS. Returns 0 or an errno
 * value. An incomplete last line is an error. */
static int output_collect(int from, FILE *output)
{
    const int64_t deadline_ms = now_ms() + ANSWER_MS;
    char bytes[4096];
    char last = '\n';
    for (;;) {
        int64_t left_ms = deadline_ms - now_ms();
        int ready = poll(&(struct pollfd){.fd = from, .events = POLLIN}, 1, left_ms > 0 ? (int)left_ms : 0);
        if (ready == 0) {
            return ETIMEDOUT;
        }
        ssize_t len = ready > 0 ? read(from, bytes, sizeof bytes) : -1;
        if (len == 0) {
            return last == '\n' ? 0 : EIO;
        }
        if (len > 0 ? fwrite(bytes, (size_t)len, 1, output) != 1 : errno != EINTR) {
            return EIO;
        }
        last = len > 0 ? bytes[len - 1] : last;
    }
}

/* Waits for getent to exit, and returns whether it failed. An unknown key or database is not a failure. If SIGCHLD is
 * ignored, the exit status is lost. The function then returns false, so that the output alone decides. */
static bool process_has_failed(pid_t pid)
{
    int status = 0;
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    int code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
    return code != 0 && code != EXIT_NO_DATABASE && code != EXIT_NO_KEY;
}

/* Runs `argv` and copies its standard output to `output`. Returns 0 or an errno value. */
static int process_run(const char *const *argv, FILE *output)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return errno;
    }
    pid_t pid = 0;
    int error = process_start(&pid, argv, ends[1]);
    (void)close(ends[1]);
    if (error == 0) {
        error = output_collect(ends[0], output);
        if (error != 0) {
            (void)kill(-pid, SIGKILL);
        }
        error = process_has_failed(pid) && error == 0 ? EIO : error;
    }
    (void)close(ends[0]);
    return error;
}

FILE *getent_ask(const char *database, const char *key)
{
    /* A key that begins with "-" counts as not found. glibc's getent would parse it as an option, and a "--" in front
     * of it does not help, because musl's getent would take that as the key. */
    const char *program = key[0] != 0 && key[0] != '-' ? program_find() : nullptr;
    bool is_account = strcmp(database, "ahosts") != 0;
    if (program == nullptr || (is_account && now_ms() < accounts_backoff_until_ms)) {
        errno = program == nullptr ? 0 : ETIMEDOUT;
        return nullptr;
    }
    FILE *output = fmemopen(nullptr, OUTPUT_BYTES_MAX, "w+");
    if (output == nullptr) {
        return nullptr;
    }
    int error = process_run((const char *[]){program, database, key, nullptr}, output);
    if (error == 0 && ftell(output) > 0 && fseek(output, 0, SEEK_SET) == 0) {
        return output;
    }
    (void)fclose(output);
    if (error == ETIMEDOUT && is_account) {
        accounts_backoff_until_ms = now_ms() + BACKOFF_MS;
    }
    /* ENOENT means that the interpreter of getent is missing, which is treated like a missing getent. */
    errno = error == ENOENT ? 0 : error;
    return nullptr;
}

bool getent_is_redundant(const char *database)
{
    FILE *file = fopen("/etc/nsswitch.conf", "re");
    if (file == nullptr) {
        return false;
    }
    bool is_listed = false;
    bool has_others = false;
    char *line = nullptr;
    for (size_t size = 0; getline(&line, &size, file) > 0;) {
        line[strcspn(line, "#")] = 0;
        char *rest = nullptr;
        const char *word = strtok_r(line, ": \t\n", &rest);
        bool is_its_line = word != nullptr && strcmp(word, database) == 0;
        is_listed = is_listed || is_its_line;
        /* If nsswitch.conf has an `initgroups` line, glibc uses it instead of the `group` line to list a user's groups.
         * So both lines are checked. */
        is_its_line =
            is_its_line || (word != nullptr && strcmp(word, "initgroups") == 0 && strcmp(database, "group") == 0);
        while (is_its_line && (word = strtok_r(nullptr, " \t\n", &rest)) != nullptr) {
            has_others = has_others || (strcmp(word, "files") != 0 && strcmp(word, "dns") != 0);
        }
    }
    free(line);
    (void)fclose(file);
    return is_listed && !has_others;
}
