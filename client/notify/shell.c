/* Runs --command with the message as its standard input. The input is a file in memory, so the command need not read
 * it. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/words.h"
#include "notify/receiver.h"
#include "run/job/process.h"
#include "shared/time/duration.h"

enum { WAIT_STEP_NS = 10000000, EXIT_NOT_FOUND = 127 };

/* Runs in the child between fork and exec. The parent has other threads, so nothing here may allocate memory or take a
 * lock. */
[[noreturn]] static void shell_exec(const char *line, int input, char **environment)
{
    sigset_t none;
    (void)setpgid(0, 0);
    (void)signal(SIGPIPE, SIG_DFL);
    (void)sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, nullptr);
    if (dup2(input, STDIN_FILENO) >= 0) {
        process_close_but(nullptr, 0);
        (void)execle("/bin/sh", "sh", "-c", line, (char *)nullptr, environment);
    }
    _exit(EXIT_NOT_FOUND);
}

/* Starts the command in its own process group. Returns its pid, or -1 with errno set. */
static pid_t shell_start(const struct receiver *receiver)
{
    struct words environment = {0};
    words_add(&environment, "BATON_SUBJECT=%s", receiver->message.subject);
    for (char **variable = environ; *variable != nullptr; variable++) {
        words_set_if_absent(&environment, *variable);
    }
    size_t len = strlen(receiver->message.body);
    int input = memfd_create("message", MFD_CLOEXEC);
    bool is_prepared =
        input >= 0 && !environment.is_broken && pwrite(input, receiver->message.body, len, 0) == (ssize_t)len;
    pid_t pid = is_prepared ? fork() : -1;
    if (pid == 0) {
        shell_exec(receiver->command, input, environment.list);
    }
    int error = errno;
    if (pid > 0) {
        (void)setpgid(pid, pid); /* the child does this too, since either process may run first */
    }
    if (input >= 0) {
        (void)close(input);
    }
    words_close(&environment);
    errno = error;
    return pid;
}

/* A timeout kills the command's whole process group. Processes that outlive a command that has exited are left alone,
 * because a mail system may deliver in the background. */
void shell_send(struct receiver *receiver)
{
    struct attempt *attempt = &receiver->attempt;
    pid_t pid = shell_start(receiver);
    if (pid < 0) {
        (void)snprintf(attempt->error, sizeof attempt->error, "can't start it: %s", strerror(errno));
        return;
    }
    int status = -1;
    uint64_t end_ms = clock_boot_ms() + receiver->timeout_ms;
    while (waitpid(pid, &status, WNOHANG) == 0) {
        if (clock_boot_ms() >= end_ms) {
            (void)kill(-pid, SIGKILL);
            (void)waitpid(pid, nullptr, 0);
            (void)snprintf(attempt->error, sizeof attempt->error, "killed after %s",
                           DURATION_TEXT(receiver->timeout_ms));
            return;
        }
        (void)nanosleep(&(struct timespec){.tv_nsec = WAIT_STEP_NS}, nullptr);
    }
    attempt->is_accepted = WIFEXITED(status) && WEXITSTATUS(status) == 0;
    (void)snprintf(attempt->error, sizeof attempt->error, WIFEXITED(status) ? "exit code %d" : "signal %d",
                   WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status));
}
