/* check: runs a job's `skip_if`, `only_if` and stage command in that order, without blocking. `baton run` and `baton
 * agent` share it.
 *
 * Each command is supervised by run/job/job.h, so nothing that it starts outlives its time limit or the caller. Its
 * input is /dev/null, and the end of its output is kept for the local log. The stage command runs even if an earlier
 * command has declined the firing, unless `skip_if` has found that there is nothing to do. */
#ifndef BATON_RUN_CHECK_CHECK_H
#define BATON_RUN_CHECK_CHECK_H

#include "run/firing/firing.h"

enum { CHECK_LIMIT_S = 30 }; /* the time limit of each command */

/* The commands and the environment are NULL-terminated lists. A command is NULL if the job lacks it, but at least one
 * must be given. */
struct check_options {
    char *const *only_if;
    char *const *skip_if;
    char *const *stage;
    char *const *environment; /* the commands' complete environment */
    const char *user;         /* the user to run as; NULL: the caller */
    /* The account of `user`, which the check then owns. If it is NULL, `check_start` looks the user up, which may
     * block. */
    struct user *account;
    const char *directory; /* the working directory; NULL: the caller's */
    bool is_directory_optional;
    uint64_t left_ms; /* from `firing_check_ms`; the check times out shortly before this time is up */
};

struct check;

/* Starts the first command, and copies what it needs of `options`. Returns NULL if no command could start, and
 * `decline` then says why. */
struct check *check_start(const struct check_options *options, struct decline *decline);

/* Returns a descriptor that becomes readable when `check_poll` should be called. It stays the same for the life of the
 * check. */
int check_fd(const struct check *check);

/* Advances the check without blocking. Returns true when all commands have ended. `decline` is then the verdict, and
 * the reason DECLINE_NONE lets the job run. */
bool check_poll(struct check *check, struct decline *decline);

/* Tracks how much of its checks' output one firing has logged. Initialize it to zero. */
struct check_log {
    uint64_t hash; /* a hash of the output that was logged last */
    unsigned count;
};

typedef void check_sink(void *context, const char *key, const char *output);

/* Passes the end of each command's output to `sink`, unless the output is the same as the last one logged, or the
 * firing has reached its limit of logged outputs. Call it after `check_poll` has returned true. */
void check_log_output(const struct check *check, struct check_log *log, check_sink *sink, void *context);

/* Kills the running command, and starts no further one. `check_poll` then reports the command as killed. */
void check_stop(struct check *check);

/* Frees the check. Call it only after `check_poll` has returned true. */
void check_close(struct check *check);

#endif
