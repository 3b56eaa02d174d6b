/* run: `baton run [options] SCHEDULE [--] COMMAND [ARGUMENT…]`, one command under its lock.
 *
 * `baton agent` starts one such process for each firing, and reads what became of it from the exit code and from the
 * status file. Most options may also come from the environment; what is given on the command line wins.
 *
 *   --ttl DUR             BATON_TTL             how long the lock lasts without renewal; default: estimate + margin
 *   --estimate DUR        BATON_ESTIMATE        how long the command takes; default: the policy's
 *   --occurrence INSTANT  BATON_OCCURRENCE      which firing this is: a planned instant, or @minute, @hour, @day
 *   --key TEXT            BATON_KEY             an idempotency key: who asks again with it after EXIT_UNAVAILABLE gets a lock
 *                                               whose answer was lost, when the TTL is the same
 *   --wait DUR            BATON_WAIT            wait for the lock at most so long; default: don't
 *   --max-runtime DUR     BATON_MAX_RUNTIME     stop the command after so long, all attempts together
 *   -k, --kill-after DUR  BATON_KILL_AFTER      SIGKILL so long after the stop signal; default: 10s, or a quarter of the TTL
 *   -s, --signal NAME     BATON_SIGNAL          the stop signal; default: TERM
 *   -E, --skip-exit-code N BATON_SKIP_EXIT_CODE exit with N instead of 0 when the lock was refused
 *   --retry N             BATON_RETRY           run a command that failed up to N times more under the same lock, while
 *                                               estimate + the policy's margin fits into what is left of the TTL, counted
 *                                               from the grant; not after a signal to `baton run`
 *   --status-file FILE    BATON_STATUS_FILE     what became of it, as JSON, put there at the end by a rename; an old one is
 *                                               removed at the start, so none there means: killed, still running,
 *                                               or wrong usage
 *   -c, --command LINE                          the command is a shell with this line
 *   -u, --user NAME                             the command runs as this user, with its groups, HOME, USER and LOGNAME
 *   and the options of every subcommand: --endpoint, --holder, --token-file, -v …
 *
 * The command gets BATON_SCHEDULE, BATON_HOLDER, BATON_TOKEN, BATON_OCCURRENCE (unless there is none), BATON_DEADLINE
 * (RFC 3339; the lock's end as it stood at the start, later with each renewal) and BATON_ATTEMPT (1, 2, … of --retry).
 * The variables of this table aren't handed on. Within such a command BATON_OCCURRENCE is not taken for an option.
 *
 * Signals are passed on to the command. SIGTERM stops it: the stop signal goes to all that it started, SIGKILL follows after
 * --kill-after, or with another SIGTERM a second later or more; the lock is released then.
 *
 * Exit codes: the command's, or 128 + its signal; 0 (or N of -E) when the lock was refused, which prints nothing without
 * -v; EXIT_LOST when the lock was lost or revoked, or its deadline came, and the command was stopped; EXIT_DENIED;
 * EXIT_MAX_RUNTIME; EXIT_UNAVAILABLE: no answer from the service, the command didn't run; 126, 127 as in POSIX;
 * EXIT_USAGE.
 *
 * The status file (each member is always there, null where it doesn't apply):
 *   {"outcome": "succeeded" | "failed" | "abandoned"   the command ended so, "abandoned": it couldn't be started
 *               | "skipped" | "denied" | "unavailable" | "invalid"   no lock, so it didn't run; `code` and `text` say why
 *               | "lost" | "revoked" | "max_runtime",    it was stopped
 *    "code": "lock_held" …, "text": a sentence, "schedule", "holder", "token", "occurrence",
 *    "exit_code": of `baton run`, "command_exit_code", "command_signal", "attempts": how often it was started,
 *    "acquired_at", "started_at", "ended_at": RFC 3339, "duration_ms": of the command, all attempts together} */
#ifndef BATON_COMMAND_CMD_RUN_H
#define BATON_COMMAND_CMD_RUN_H

#include <stdbool.h>
#include <stdint.h>

#include "baton.h"
#include "common/run_defaults.h"
#include "job/job.h"

enum {
    RUN_KILL_AFTER_MS = 10000,
    RUN_REAP_MS = 5000,  /* or an eighth of the TTL, or what --kill-after leaves; never below JOB_REAP_MS */
    RUN_TIME_BYTES = 32, /* "2026-01-02T03:04:05.678Z" */
    RUN_TEXT_BYTES = 1024,
};

struct run_options {
    const char *schedule;
    char **command;
    const char *line; /* of -c; `command` then points to `shell` */
    char *shell[4];
    const char *user;       /* NULL: the caller */
    const char *occurrence; /* NULL: none */
    uint64_t ttl_ms;        /* 0: not given; likewise below */
    uint64_t estimate_ms;
    const char *key; /* NULL: one is drawn */
    uint64_t wait_ms;
    uint64_t max_runtime_ms;
    uint64_t kill_after_ms; /* OPTION_ABSENT: not given */
    uint64_t reap_ms;       /* from SIGKILL to the deadline, as the TTL allows */
    uint64_t retries;
    uint64_t skip_exit_code;
    int stop_signal;
    const char *status_file; /* NULL: none */
};

/* What became of it. Wall-clock times are Unix milliseconds; 0: that didn't happen. */
struct run_report {
    const char *outcome;
    char code[64];
    char text[RUN_TEXT_BYTES];
    uint64_t token; /* 0: no lock */
    int exit_code;
    int command_exit_code; /* -1: none */
    int command_signal;
    unsigned attempts;
    uint64_t acquired_ms;
    uint64_t started_ms;
    uint64_t ended_ms;
    uint64_t duration_ms;
};

struct run {
    struct run_options options;
    struct run_report report;
    struct job_heritage heritage; /* as `baton run` was started */
    struct user *user;            /* owned; NULL without --user */
    struct baton *client;
    struct baton_lock *lock;
    uint64_t granted_ns; /* CLOCK_BOOTTIME */
    uint64_t ttl_ms;     /* what was left then */
    int dies_of;         /* 0, or the signal that `baton run` ends by, so that the shell above sees ^C */
};

/* run_job.c: runs the command under run->lock, as often as it should, releases the lock, and fills the report. */
void run_job(struct run *run);

/* run_status.c. The first says what is wrong when it returns false. */
bool run_status_prepare(const char *file);
bool run_status_write(const struct run *run);

/* run_environment.c: what the command gets, malloc'd as one piece; NULL: no memory. */
char **run_environment(const struct run *run);

/* "@minute", "@hour", "@day" as the instant at which the present one began, in UTC; any other text is itself. `text` has room
 * for it when it begins with "@". NULL: there is no such word. */
const char *run_occurrence(const char *wanted, char text[RUN_TIME_BYTES]);

uint64_t run_wall_ms(void);
void run_time_format(uint64_t wall_ms, char text[RUN_TIME_BYTES]);

#endif
