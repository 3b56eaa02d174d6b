/* control: what tells `baton run` to stop: signals, and the death of the reader of --progress-fd.
 *
 * The signals are blocked and read from a descriptor, so they also reach PID 1, for which the kernel drops those that have no
 * handler. To drain is to start nothing more, while a running command may end and is reported. */
#ifndef BATON_RUN_CONTROL_H
#define BATON_RUN_CONTROL_H

#include "baton.h"
#include "run/job/job.h"
#include "run/options.h"

struct control {
    int events;  /* readable: call control_next_signal */
    int signals; /* signalfd */
    bool drains_by_signal;
    sigset_t ignored; /* by whoever started this process, as by nohup */
    int stop_signal;  /* the first signal that asked this process to end; 0: none */
    int terminal_signal;
    bool is_draining;
    /* of the calls to the service that are under way */
    bool drain_cancels;
    uint64_t patience_ms;
    uint64_t cancel_at_ms; /* 0: no stop was seen yet */
};

/* Call it before any thread starts. False: the error was printed. */
bool control_open(struct control *control, const struct run_options *options, struct job_heritage *heritage);
void control_close(struct control *control);

/* Records what has arrived. Returns the next signal that a running command is to get, or 0. */
int control_next_signal(struct control *control);

/* The same while no command runs. Returns control_is_stopping. */
bool control_poll(struct control *control);

/* Whether nothing more may start. */
bool control_is_stopping(const struct control *control);

/* Ends early when control_is_stopping. */
void control_sleep(struct control *control, uint64_t ms);

/* From now on the client's calls are cancelled `patience_ms` after a stop or drain. */
void control_cancel_calls(struct control *control, struct baton *client, uint64_t patience_ms);

/* The same for the report of a result, which a drain doesn't cancel. */
void control_cancel_report(struct control *control, struct baton *client, uint64_t patience_ms);

#endif
