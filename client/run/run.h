/* run: the state of one `baton run`, shared by the files that implement its steps. docs/reference/run.md describes the
 * behavior.
 *
 * One process serves one firing: loop.c carries out the decisions of run/firing/firing.h. A process that `baton agent`
 * starts begins with a grant (handover.h). Where a standalone process would ask for the lock again, it exits and leaves
 * that to the agent.
 *
 * A drain here is a request to this process (control.h). */
#ifndef BATON_RUN_RUN_H
#define BATON_RUN_RUN_H

#include <jansson.h>

#include "base/clock.h"
#include "base/global_options.h"
#include "base/words.h"
#include "baton.h"
#include "run/check/check.h"
#include "run/control.h"
#include "run/handover.h"
#include "run/job/job.h"
#include "run/naming.h"
#include "run/options.h"
#include "run/output/relay.h"
#include "run/spec/environment_file.h"

enum { RUN_TEXT_BYTES = 1024, RUN_WARNINGS_MAX = 16 };

/* The result of the last attempt, or the refusal if there was no attempt. Times are wall-clock times, and 0 if the
 * event didn't happen. */
struct run_report {
    const char *outcome;
    char code[64];
    char endpoint_error[16];
    char blocked_by[16];
    char text[RUN_TEXT_BYTES];
    const char *step;   /* the latest step after the command's success, as named in messages; NULL: none */
    bool is_unverified; /* that step has failed, and `text` says why */
    bool is_unreported; /* the run succeeded, but the report may not have reached the service */
    uint64_t token;     /* 0: no lock */
    int exit_code;
    int command_exit_code;  /* -1: none */
    unsigned kept, stopped; /* how many background processes were left running or stopped, over all starts */
    int command_signal;
    unsigned attempts; /* how often the command was started under this lock */
    uint64_t acquired_ms;
    uint64_t started_ms;
    uint64_t ended_ms;
    uint64_t duration_ms;
};

/* The lock of one attempt. */
struct grant {
    struct baton_lock *lock; /* NULL once it is released */
    uint64_t attempt;        /* the attempt's number within the occurrence, from 1; 0 without an occurrence */
    uint64_t attempts_left;
    uint64_t ttl_ms;
    uint64_t acquired_ms;
    uint64_t delay_ms; /* the --retry-delay to wait before the start, if the service doesn't enforce it */
    struct stop_times stop_times;
    bool is_declared;  /* this host's timetable is the one in force in the service */
    bool is_unplanned; /* the occurrence is not a firing of the service's timetable */
    bool is_lost;
    bool is_revoked;
};

struct run {
    struct run_options options;
    struct common common;
    struct job_heritage heritage; /* the signal settings and descriptors that `baton run` was started with */
    struct user *user;            /* owned; NULL without --user */
    struct baton *client;
    struct handover handover; /* zero unless the agent has started this process */
    struct control control;
    struct naming naming;
    struct firing firing;
    struct decline decline; /* the verdict of the last checks */
    struct check_log check_log;
    struct grant grant;
    struct relay relay;                       /* open during an attempt whose output is captured (see capture.c) */
    int archive;                              /* descriptor of the attempt's `keep_output` file; 0: none */
    struct relay_output *check_output;        /* the latest output of the step in `report.step`, or NULL */
    struct environment_file environment_file; /* read for each attempt */
    struct run_report report;
    bool has_attempted;
    bool has_explained_skip;
    bool hands_back;                     /* the process exits; the agent requests the lock again */
    bool lacks_user;                     /* the job's account is missing or has expired */
    uint64_t warnings[RUN_WARNINGS_MAX]; /* hashes of recent warnings, so that they are not repeated */
    unsigned warning_count;
    int dies_of; /* the signal that `baton run` raises on itself when it exits, or 0 */
};

/* prepare.c: computes the latest start time that lets the command finish within --window. Without --progress-fd, it
 * also warns of likely mistakes, and sets the random delay of the first request. Returns false after printing an
 * error. */
bool run_prepare(struct run *run);
/* prepare.c: makes the latest start time earlier if the job's policy demands that. Call it after an outage, because
 * `run_prepare` may have been unable to read the policy. */
void run_refit_window(struct run *run);

/* prepare.c: sends GET /schedules/ID followed by `rest`, with a short timeout. The caller decrefs `*response`, which is
 * NULL unless the status is BATON_OK. */
enum baton_status run_get(struct run *run, const char *rest, json_t **response);
/* Reads the field `halt` of the job's status, which the caller decrefs. Returns JSON null if the job is not halted, and
 * NULL if the field could not be read. */
json_t *run_get_halt(struct run *run);

/* Returns the firing's name, or NULL if it has none. */
static inline const char *run_occurrence(const struct run *run)
{
    return run->firing.name[0] != 0 ? run->firing.name : nullptr;
}

/* Returns the time left in which the command may start. 0 means that nothing may start any more. */
static inline uint64_t run_left_ms(const struct run *run)
{
    return firing_left_ms(&run->firing, (int64_t)clock_wall_ms());
}

/* peers.c: which hosts have tried this firing. */
struct firing_attempts {
    bool has_untried;    /* another declarer of the timetable has not tried this firing, or that is unknown */
    bool has_tried_here; /* this holder has tried the firing, in this process or an earlier one */
};
struct firing_attempts run_read_attempts(struct run *run);

/* zone_change.c: whether this firing has already run under another name, because different time zone rules mapped its
 * local time to another instant. If so, `name` receives that name. */
bool run_find_shifted_run(struct run *run, char name[CLOCK_TEXT_BYTES]);

/* loop.c: requests the lock, stands by and runs the command until this host is done with the firing. Fills
 * `run->report`. */
void run_loop(struct run *run);

/* conditions.c: runs the checks, and fills `run->decline`. Returns FIRING_CHECK_PASSED, FIRING_DECLINED, or
 * FIRING_ABORTED if a stop signal or a drain has interrupted them. */
enum firing_event run_check_conditions(struct run *run);
/* Like `run_check_conditions`, but while the lock is held. It also declines if the job was halted during the checks. */
enum firing_event run_recheck_conditions(struct run *run);

/* attempt.c: runs the command under `run->grant`, and normally releases the lock (see `run_conclude`). For a reboot, it
 * leaves the lock to the next agent. Returns the event for `firing_decide`. */
enum firing_event run_attempt(struct run *run);

/* capture.c: opens `run->relay` if the options need one. On failure, returns false and sets errno. */
bool run_capture_open(struct run *run);
/* With `keep_output`, these open and close the file that keeps an attempt's output. If the file can't be created, the
 * attempt goes on with a warning. */
void run_archive_begin(struct run *run);
void run_archive_end(struct run *run);
/* Closes a check's `relay`, and stores its output in `run->check_output`. If the check printed nothing, the earlier
 * output stays. */
void run_capture_check(struct run *run, struct relay *relay);
void run_capture_clear_check(struct run *run);
/* With --report-output, appends the last lines of the output to `message`, with secrets masked. Call it while the lock
 * is held. */
void run_capture_quote(const struct run *run, char message[RUN_TEXT_BYTES]);
/* With --report-output, returns the descriptor of an in-memory file with the end of the output, which the caller
 * closes. Returns -1 if there is no such output. */
int run_capture_export(const struct run *run);

/* outcome.c: fills `run->report` from `result`, and releases the lock with that outcome. It lets the lock expire
 * instead if that is unsafe, as when processes may still run. Returns the event for `firing_decide`. */
enum firing_event run_conclude(struct run *run, const struct job_result *result);
/* Releases a lock under which nothing has started, with the reason in `run->decline`. `message` may be NULL. */
void run_abandon(struct run *run, const char *message);
void run_return_grant(struct run *run); /* likewise, but the ledger keeps the firing's earlier reason */
bool run_may_give_back(const struct run *run);

/* refusal.c: fills `run->report` for a firing that the checks have declined. */
void run_decline(struct run *run);
/* After a skip with --kubernetes-job, sets a failing exit code if this holder has started the firing before, and the
 * firing has not succeeded. */
void run_repeat_failure(struct run *run);

/* These two fill `run->report` for a refusal or an outage, and for a window that has closed. */
void run_refuse(struct run *run, const struct baton_result *result);
void run_miss_window(struct run *run);
/* Writes the message for a refusal to `text`, naming the options of `baton run` instead of the API's fields. */
void run_describe_refusal(const struct run_options *options, const struct baton_result *result, char *text,
                          size_t size);
/* Warns if `problem` refuses a firing that this host has already run, although the user probably meant this start to be
 * a new firing. */
void run_check_repeat(struct run *run, const json_t *problem);

/* progress.c: these two send a warning as an event on --progress-fd. Without that option, they print it to standard
 * error if the log level allows. A repetition of a recent warning is dropped. */
void run_warn(struct run *run, const char *format, ...) __attribute__((format(printf, 2, 3)));
void run_warn_as(struct run *run, const char *code, const char *text);
/* Prints why the job is "skipped" or "waiting", but only if standard error is a terminal, because cron would mail the
 * line. Prints nothing at the log level BATON_ERROR, or at BATON_DEBUG, where the reason is logged anyway. */
void run_tell_terminal(const struct run *run, const char *state, const char *why);
/* The `command_sink` of `baton run`. `context` is its `struct run_options`. A stalled log never blocks it for long. */
void run_log(void *context, const char *level, const char *text);
void run_progress_refused(struct run *run, const struct baton_result *result, bool stands_by);
void run_progress_settled(struct run *run); /* sent only to the agent */
void run_progress_started(struct run *run);
void run_progress_phase(struct run *run, const char *phase); /* sent only to the agent */
/* Logs `output`, the end of what `check` has printed. If the agent has started this process, the output is sent to the
 * agent. Otherwise it goes to standard error, if `level` is enabled. */
void run_progress_output(struct run *run, enum baton_level level, const char *check, const char *output);
void run_progress_ended(struct run *run, const char *reason);
void run_progress_exited(struct run *run); /* sent only to the agent */

/* status.c: the --status-file. These two print the error when they return false. */
bool run_status_prepare(const struct run_options *options);
bool run_status_write(const struct run *run);
json_t *run_status_document(const struct run *run);
/* Returns a JSON string for a text that may not be valid UTF-8, such as a command's name. */
json_t *run_status_text(const char *text);

/* environment.c: adds the environment variables for the command or a check to `environment`, which must be empty. */
void run_environment(const struct run *run, struct words *environment);
/* Reads the job's environment file, and returns whether the job may start with it. Call it after `run_capture_open`, so
 * that the mailer, which gets its environment there, sees none of the file's variables. */
bool run_read_environment_file(struct run *run);

#endif
