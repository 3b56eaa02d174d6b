/* check: runs a job's `skip_if`, `only_if` and stage command in that order, without blocking. `baton run` and `baton agent` share it.
 *
 * Each command is a job of run/job/job.h, so nothing that it starts outlives its time limit or the caller. Its input is /dev/null, and
 * the end of its output is kept for the local log. The stage command also runs after a decline, though not after a skip. */
#ifndef BATON_RUN_CHECK_H
#define BATON_RUN_CHECK_H

#include "run/firing/firing.h"

enum { CHECK_LIMIT_S = 30 }; /* for each command */

/* The lists are NULL-terminated. At least one command is given. */
struct check_options {
    char *const *only_if;
    char *const *skip_if;
    char *const *stage;
    char *const *environment; /* all that they get */
    const char *user;         /* NULL: the caller */
    struct user *account;     /* of `user`, which the check takes over; NULL: it looks that up, and may wait */
    const char *directory;    /* NULL: the caller's */
    bool is_directory_optional;
    uint64_t left_ms; /* from firing_check_ms; the check times out shortly before */
};

struct check;

/* Copies the options. NULL: it can't start, and `decline` says why. */
struct check *check_start(const struct check_options *options, struct decline *decline);

/* Readable: call check_poll. The same for the life of the check. */
int check_fd(const struct check *check);

/* True: it is over, and `decline` is the verdict; DECLINE_NONE lets the job run. Never waits. */
bool check_poll(struct check *check, struct decline *decline);

/* What one firing has logged of its checks' output. Zero is a valid start. */
struct check_log {
    uint64_t hash; /* of the last output */
    unsigned count;
};

typedef void check_sink(void *context, const char *key, const char *output);

/* After check_poll has returned true: passes the end of each command's output to `sink`, unless it repeats the last check's, or the
 * firing has logged enough. */
void check_log_output(const struct check *check, struct check_log *log, check_sink *sink, void *context);

/* Kills the command; check_poll then declines. */
void check_stop(struct check *check);

/* After check_poll has returned true. */
void check_close(struct check *check);

#endif
