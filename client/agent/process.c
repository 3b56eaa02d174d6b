#include "agent/process.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/client_file.h"
#include "run/job/process.h"

static bool has_prefix(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Copies the agent's environment, but of the BATON_ variables only those that are needed to reach the service. `baton
 * run` would read the other BATON_ variables as its own options. */
void words_inherit(struct words *words, bool has_token)
{
    for (char **at = environ; at != nullptr && *at != nullptr; at++) {
        if (!has_prefix(*at, "BATON_") || has_prefix(*at, "BATON_ENDPOINT=") || has_prefix(*at, "BATON_CA_FILE=") ||
            has_prefix(*at, "BATON_TIMEOUT=") || has_prefix(*at, CLIENT_FILE_VARIABLE "=") ||
            (has_token && has_prefix(*at, "BATON_TOKEN_FILE="))) {
            words_set_if_absent(words, *at);
        }
    }
}

/* ---- starting a process ---- */

static struct rlimit inherited_files; /* the original limit on open files; zero if it was not raised */

void process_raise_file_limit(void)
{
    if (getrlimit(RLIMIT_NOFILE, &inherited_files) == 0) {
        (void)setrlimit(RLIMIT_NOFILE, &(struct rlimit){inherited_files.rlim_max, inherited_files.rlim_max});
    }
}

/* Sets up the child's descriptors and its limit on open files. No dup2 can overwrite a descriptor that is still to be
 * copied, because the target numbers are the lowest ones, which the agent's long-lived descriptors occupy. */
static bool arrange_files(const struct process *process)
{
    static const int kept[PROCESS_FDS] = {PROCESS_FIRST_FD, PROCESS_FIRST_FD + 1};
    int input = process->input_fd > STDERR_FILENO ? process->input_fd : open("/dev/null", O_RDONLY);
    bool is_arranged = input >= 0 && dup2(input, STDIN_FILENO) >= 0;
    for (int i = 0; is_arranged && process->output_fds != nullptr && i < 2; i++) {
        is_arranged = dup2(process->output_fds[i], STDOUT_FILENO + i) >= 0;
    }
    for (int i = 0; is_arranged && i < process->fd_count; i++) {
        is_arranged = dup2(process->fds[i], PROCESS_FIRST_FD + i) >= 0;
    }
    process_close_but(kept, (size_t)process->fd_count);
    return is_arranged && (inherited_files.rlim_max == 0 || setrlimit(RLIMIT_NOFILE, &inherited_files) == 0);
}

/* A child that can't execute its program leaves the cause in memory that it shares with the agent, in the entry for its
 * pid. An exit code has no room for it, and the agent must not wait for the exec. */
enum { FAILURES = 512 };
static volatile struct failure {
    pid_t pid;
    int error;
} *failures;

static bool map_failures(void)
{
    if (failures == nullptr) {
        void *memory =
            mmap(nullptr, FAILURES * sizeof *failures, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
        failures = memory != MAP_FAILED ? memory : nullptr;
    }
    return failures != nullptr;
}

[[noreturn]] static void fail(void)
{
    failures[getpid() % FAILURES] = (struct failure){getpid(), errno};
    _exit(errno == ENOENT ? PROCESS_NOT_FOUND : PROCESS_NOT_EXECUTABLE);
}

int process_take_error(pid_t pid)
{
    if (failures == nullptr || failures[pid % FAILURES].pid != pid) {
        return 0;
    }
    failures[pid % FAILURES].pid = 0;
    return failures[pid % FAILURES].error;
}

/* Runs in the child between fork and exec. The agent has other threads, so nothing here may allocate memory or take a
 * lock. After vfork, the child also shares the agent's variables, and must not change them. */
static void prepare(const struct process *process)
{
    sigset_t none;
    (void)setpgid(0, 0);
    for (int i = 1; i < NSIG; i++) {
        (void)signal(i, SIG_DFL);
    }
    if (!arrange_files(process) || (process->user != nullptr && !user_become(process->user)) ||
        (process->directory != nullptr && chdir(process->directory) != 0 && chdir("/") != 0)) {
        fail();
    }
    (void)sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, nullptr);
}

static char **environment_of(const struct process *process)
{
    static char *nothing[] = {nullptr};
    return process->environment->list != nullptr ? process->environment->list : nothing;
}

static pid_t start_program(const struct process *process)
{
    pid_t pid = fork();
    if (pid == 0) {
        prepare(process);
        environ = environment_of(process);
        (void)execvp(process->program, process->arguments->list);
        fail();
    }
    return pid;
}

/* fork copies the agent's page tables, so its cost for each start grows with the number of jobs. vfork copies nothing,
 * but waits for the exec. That reads only files which the running agent depends on anyway. posix_spawn would do the
 * same, but can't restore the limit on open files. */
static pid_t start_own_program(const struct process *process)
{
    // NOLINTBEGIN(clang-analyzer-security.insecureAPI.vfork,clang-analyzer-unix.Vfork): only system calls follow
    pid_t pid = vfork();
    if (pid == 0) {
        prepare(process);
        (void)execve("/proc/self/exe", process->arguments->list, environment_of(process));
        fail();
    }
    // NOLINTEND(clang-analyzer-security.insecureAPI.vfork,clang-analyzer-unix.Vfork)
    return pid;
}

pid_t process_start(const struct process *process)
{
    if (process->arguments->is_broken || process->environment->is_broken || !map_failures()) {
        errno = ENOMEM;
        return -1;
    }
    pid_t pid = process->program != nullptr ? start_program(process) : start_own_program(process);
    if (pid > 0) {
        (void)setpgid(pid, pid); /* the child does the same, since either process may run first */
    }
    return pid;
}

pid_t process_reap(int *wait_status)
{
    return waitpid(-1, wait_status, WNOHANG | __WNOTHREAD);
}
