/* control: detects when `baton run` is asked to stop or to drain. Such a request comes as a signal, or as the death of
 * the process that reads --progress-fd. To drain means to start nothing more, while a running command may finish and is
 * reported.
 *
 * The signals are blocked and read from a signalfd. That also works as PID 1, for which the kernel would otherwise drop
 * signals that have no handler. */
#ifndef BATON_RUN_CONTROL_H
#define BATON_RUN_CONTROL_H

#include "baton.h"
#include "run/job/job.h"
#include "run/options.h"

struct control {
    int events;  /* an epoll descriptor; when it is readable, call `control_next_signal` */
    int signals; /* signalfd */
    bool drains_by_signal;
    sigset_t ignored; /* the signals that were ignored when this process started, as under nohup */
    int stop_signal;  /* the first signal that asked this process to end; 0: none */
    int terminal_signal;
    bool is_draining;
    /* The following fields control the cancellation of calls to the service. */
    bool drain_cancels;
    uint64_t patience_ms;
    uint64_t cancel_at_ms; /* when to cancel the calls; 0: no stop was seen yet */
};

/* Blocks the signals and starts watching. Call it before any thread starts. Returns false after printing an error. */
bool control_open(struct control *control, const struct run_options *options, struct job_heritage *heritage);
void control_close(struct control *control);

/* Records the stop and drain requests that have arrived. Returns the next signal to forward to a running command, or 0
 * if there is none. */
int control_next_signal(struct control *control);

/* Like `control_next_signal`, for use while no command runs: it discards the signals to forward. Returns
 * `control_is_stopping`. */
bool control_poll(struct control *control);

/* Whether a stop or a drain was requested. Nothing new may start then, except that a drain lets a rolling job finish
 * what it has begun on this host, such as retrying its command. */
bool control_is_stopping(const struct control *control);

/* Sleeps for `ms`, or until a stop or a drain is requested. */
void control_sleep(struct control *control, uint64_t ms);

/* Arranges for the following calls of `client` to be cancelled `patience_ms` after a stop or a drain is requested. */
void control_cancel_calls(struct control *control, struct baton *client, uint64_t patience_ms);

/* Like `control_cancel_calls`, but only a stop signal cancels the calls, and a drain doesn't. Use it to report a
 * result. */
void control_cancel_report(struct control *control, struct baton *client, uint64_t patience_ms);

#endif
