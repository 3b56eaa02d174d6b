/* Detects requests to stop or to drain `baton run` (see control.h). */
#include "run/control.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "lib/call.h"
#include "shared/system/errors.h"

bool control_open(struct control *control, const struct run_options *options, struct job_heritage *heritage)
{
    static const int heard[] = {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, SIGALRM};
    sigset_t signals;
    (void)sigemptyset(&signals);
    for (size_t i = 0; i < _Countof(heard); i++) {
        (void)sigaddset(&signals, heard[i]);
    }
    (void)sigprocmask(SIG_BLOCK, &signals, nullptr);
    control->ignored = heritage->ignored;
    control->signals = signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
    control->events = epoll_create1(EPOLL_CLOEXEC);
    struct epoll_event event = {.events = EPOLLIN, .data = {.fd = control->signals}};
    if (control->signals < 0 || control->events < 0 ||
        epoll_ctl(control->events, EPOLL_CTL_ADD, control->signals, &event) != 0) {
        command_complain("can't watch for signals: %s", strerror(errno));
        return false;
    }
    if (options->progress_fd != OPTION_ABSENT) {
        /* epoll always reports a hang-up, even if no event is requested. A regular file can't hang up, so it doesn't
         * matter that `epoll_ctl` rejects one. */
        event = (struct epoll_event){.events = EPOLLONESHOT | (options->is_agents ? EPOLLRDHUP : 0),
                                     .data = {.fd = (int)options->progress_fd}};
        (void)epoll_ctl(control->events, EPOLL_CTL_ADD, event.data.fd, &event);
        control->drains_by_signal = true;
        /* The program that reads --progress-fd may start this process with SIGUSR2 blocked, so that an early drain
         * request doesn't kill it. The command must not inherit that block. */
        (void)sigdelset(&heritage->blocked, SIGUSR2);
    }
    return true;
}

void control_close(struct control *control)
{
    if (control->events >= 0) {
        (void)close(control->events);
    }
    if (control->signals >= 0) {
        (void)close(control->signals);
    }
}

static void hear_reader(struct control *control)
{
    struct epoll_event events[2];
    for (int count = epoll_wait(control->events, events, 2, 0); count > 0; count--) {
        control->is_draining = control->is_draining || events[count - 1].data.fd != control->signals;
    }
}

/* Records a signal, and returns whether to forward it to the command. A signal from the terminal is not forwarded,
 * because it went to the whole process group, which includes the command. The exception is SIGHUP: when the terminal
 * disconnects, only the session leader gets it, and that may be this process. */
static bool record(struct control *control, const struct signalfd_siginfo *signal)
{
    int number = (int)signal->ssi_signo;
    if (number == SIGUSR2 && control->drains_by_signal) {
        control->is_draining = true;
        return false;
    }
    bool ends =
        number == SIGTERM || (number != SIGUSR1 && number != SIGUSR2 && sigismember(&control->ignored, number) != 1);
    if (ends && control->stop_signal == 0) {
        control->stop_signal = number;
    }
    bool is_from_terminal = signal->ssi_code == SI_KERNEL && number != SIGHUP;
    if (is_from_terminal) {
        control->terminal_signal = number;
    }
    return !is_from_terminal;
}

int control_next_signal(struct control *control)
{
    struct signalfd_siginfo signal;
    hear_reader(control);
    while (read(control->signals, &signal, sizeof signal) == sizeof signal) {
        if (record(control, &signal)) {
            return (int)signal.ssi_signo;
        }
    }
    return 0;
}

bool control_poll(struct control *control)
{
    while (control_next_signal(control) != 0) {
    }
    return control_is_stopping(control);
}

bool control_is_stopping(const struct control *control)
{
    return control->stop_signal != 0 || control->is_draining;
}

void control_sleep(struct control *control, uint64_t ms)
{
    uint64_t until_ms = clock_boot_ms() + ms;
    for (uint64_t now_ms = clock_boot_ms(); now_ms < until_ms && !control_poll(control); now_ms = clock_boot_ms()) {
        uint64_t left_ms = until_ms - now_ms;
        struct pollfd watched = {.fd = control->events, .events = POLLIN};
        (void)poll(&watched, 1, (int)(left_ms < CLOCK_SECOND_MS ? left_ms : CLOCK_SECOND_MS));
    }
}

static bool is_cancelled(void *context)
{
    struct control *control = context;
    if (!control_poll(control) || (control->stop_signal == 0 && !control->drain_cancels)) {
        return false;
    }
    if (control->cancel_at_ms == 0) {
        control->cancel_at_ms = clock_boot_ms() + control->patience_ms;
    }
    return clock_boot_ms() >= control->cancel_at_ms;
}

void control_cancel_calls(struct control *control, struct baton *client, uint64_t patience_ms)
{
    control->drain_cancels = true;
    control->patience_ms = patience_ms;
    control->cancel_at_ms = 0;
    baton_call_cancel_when(client, control->events, is_cancelled, control);
}

void control_cancel_report(struct control *control, struct baton *client, uint64_t patience_ms)
{
    control_cancel_calls(control, client, patience_ms);
    control->drain_cancels = false;
}
