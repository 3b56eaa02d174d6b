/* run: the state of one `baton run`, shared by the files of its steps. docs/reference/run.md describes the behavior.
 *
 * One process serves one firing: loop.c carries out the decisions of run/firing/firing.h. A process of `baton agent` begins with a
 * grant (handover.h), and exits where any other would ask again. */
#ifndef BATON_RUN_RUN_H
#define BATON_RUN_RUN_H

#include <jansson.h>

#include "base/clock.h"
#include "base/global_options.h"
#include "base/words.h"
#include "baton.h"
#include "run/check.h"
#include "run/control.h"
#include "run/handover.h"
#include "run/job/job.h"
#include "run/naming.h"
#include "run/options.h"
#include "run/output/relay.h"
#include "run/spec/environment_file.h"

enum { RUN_TEXT_BYTES = 1024, RUN_WARNINGS_MAX = 16 };

/* The last attempt, or the refusal if there was none. Times are wall-clock times; 0: that didn't happen. */
struct run_report {
    const char *outcome;
    char code[64];
    char endpoint_error[16];
    char blocked_by[16];
    char text[RUN_TEXT_BYTES];
    const char *step;   /* what followed the command's success, as messages name it; NULL: nothing did */
    bool is_unverified; /* that has failed, as `text` says */
    bool is_unreported; /* a success of which the service may not know */
    uint64_t token;     /* 0: no lock */
    int exit_code;
    int command_exit_code;  /* -1: none */
    unsigned kept, stopped; /* background processes, of all starts */
    int command_signal;
    unsigned attempts; /* starts under this lock */
    uint64_t acquired_ms;
    uint64_t started_ms;
    uint64_t ended_ms;
    uint64_t duration_ms;
};

/* The lock of one attempt. */
struct grant {
    struct baton_lock *lock; /* NULL once it is released */
    uint64_t attempt;        /* of the occurrence, from 1; 0 without one */
    uint64_t attempts_left;
    uint64_t ttl_ms;
    uint64_t acquired_ms;
    uint64_t delay_ms; /* --retry-delay, where the service doesn't enforce it */
    struct stop_times stop_times;
    bool is_declared;  /* the service has this host's timetable */
    bool is_unplanned; /* the service plans no such firing */
    bool is_lost;
    bool is_revoked;
};

struct run_policy {
    bool is_loaded; /* else these are the defaults */
    uint64_t estimate_ms;
    uint64_t margin_ms;
    uint64_t max_attempts;
};

struct run {
    struct run_options options;
    struct common common;
    struct job_heritage heritage; /* as `baton run` was started */
    struct user *user;            /* owned; NULL without --user */
    struct baton *client;
    struct handover handover; /* zero unless the agent has started this process */
    struct control control;
    struct naming naming;
    struct firing firing;
    struct decline decline; /* the verdict of the last checks */
    struct check_log check_log;
    struct run_policy policy;
    struct grant grant;
    struct relay relay;                       /* open during an attempt whose output is labelled or reported */
    int archive;                              /* the attempt's file for keep_output; 0: none */
    struct relay_output *check_output;        /* the last that report.step has printed, or NULL */
    struct environment_file environment_file; /* read for each attempt */
    struct run_report report;
    bool has_attempted;
    bool has_explained_skip;
    bool hands_back;                     /* the agent is to ask again */
    bool lacks_user;                     /* the job's account is missing or has expired */
    uint64_t warnings[RUN_WARNINGS_MAX]; /* hashes of those that were given */
    unsigned warning_count;
    int dies_of; /* 0, or the signal that `baton run` ends by */
};

/* prepare.c: fits the command into the window, and warns of likely mistakes. False: the error was printed. */
bool run_prepare(struct run *run);

/* prepare.c: the schedule's policy, read once. The defaults while the service is unavailable. */
const struct run_policy *run_policy(struct run *run);

/* prepare.c: GET /schedules/ID + `rest`, with a short timeout. `response` is to be decref'd, and NULL unless it is BATON_OK. */
enum baton_status run_get(struct run *run, const char *rest, json_t **response);
/* The `halt` of the job's status, to be decref'd. JSON null: there is none. NULL: it could not be read. */
json_t *run_get_halt(struct run *run);

/* The occurrence; NULL: there is none. */
static inline const char *run_occurrence(const struct run *run)
{
    return run->firing.name[0] != 0 ? run->firing.name : NULL;
}

/* 0: nothing may start any more. */
static inline uint64_t run_left_ms(const struct run *run)
{
    return firing_left_ms(&run->firing, (int64_t)clock_wall_ms());
}

/* peers.c */
struct peers {
    bool has_untried; /* another declarer of the timetable has not tried this firing, or the service can't tell now */
    bool has_tried_here; /* this holder has, in any process */
};
struct peers run_read_peers(struct run *run);

/* zone_change.c: whether the firing's local time has run already, under other rules of its time zone and as `name`. */
bool run_find_shifted_run(struct run *run, char name[CLOCK_TEXT_BYTES]);

/* loop.c: asks, stands by and runs until this host is done with the firing, and fills the report. */
void run_loop(struct run *run);

/* conditions.c: runs the checks, and fills run->decline. FIRING_ABORTED: a stop has cut them short. */
enum firing_event run_check_conditions(struct run *run);
/* The same under a grant. It also declines if a halt has begun during the checks. */
enum firing_event run_recheck_conditions(struct run *run);

/* attempt.c: runs the command under run->grant, and releases the lock. Returns what follows for the firing. */
enum firing_event run_attempt(struct run *run);

/* capture.c: opens run->relay if the options ask for one. False: errno says why. */
bool run_capture_open(struct run *run);
/* With keep_output, around an attempt. Without its file, the attempt goes on with a warning. */
void run_archive_begin(struct run *run);
void run_archive_end(struct run *run);
/* Keeps what a check has printed, unless that is nothing, and closes its relay. */
void run_capture_check(struct run *run, struct relay *relay);
void run_capture_clear_check(struct run *run);
/* With --report-output: appends the last lines to `message`. Call it while the lock is held. */
void run_capture_quote(const struct run *run, char message[RUN_TEXT_BYTES]);
/* With --report-output: a file with the end of the output, which the caller closes. -1: there is none. */
int run_capture_export(const struct run *run);

/* outcome.c: fills the report and tells the service. Returns as run_attempt. */
enum firing_event run_conclude(struct run *run, const struct job_result *result);
/* Gives back a lock under which nothing has started, with the reason of run->decline. `message` may be NULL. */
void run_abandon(struct run *run, const char *message);
void run_return_grant(struct run *run); /* the same, so that the firing keeps its reason */
bool run_may_give_back(const struct run *run);

/* refusal.c. The first three fill the report. */
void run_decline(struct run *run);
/* refusal.c: after a skip with --kubernetes-job, fails if this holder has started the firing and that has not succeeded. */
void run_repeat_failure(struct run *run);
void run_refuse(struct run *run, const struct baton_result *result);
void run_miss_window(struct run *run);
/* The text of a refusal, in terms of the options. */
void run_describe_refusal(const struct run_options *options, const struct baton_result *result, char *text,
                          size_t size);
/* Warns if `problem` refuses what was probably meant as a new firing. */
void run_check_repeat(struct run *run, const json_t *problem);

/* progress.c: events for --progress-fd. Without it a warning goes to standard error. Each warning is given once. */
void run_warn(struct run *run, const char *format, ...) __attribute__((format(printf, 2, 3)));
void run_warn_as(struct run *run, const char *code, const char *text);
/* Tells a user at a terminal why the job is "skipped" or "waiting". Under cron that would be mail. */
void run_tell_terminal(const struct run *run, const char *state, const char *why);
/* The command_sink of `baton run`, whose context is its options. It never waits for a stalled log. */
void run_log(void *context, const char *level, const char *text);
void run_progress_refused(struct run *run, const struct baton_result *result, bool stands_by);
void run_progress_settled(struct run *run); /* only to the agent */
void run_progress_started(struct run *run);
void run_progress_reboot_check(struct run *run, int exit_code); /* only to the agent */
void run_progress_phase(struct run *run, const char *phase);    /* only to the agent */
/* Logs the end of what `check` has printed: on standard error, if `level` is logged, or through the agent. */
void run_progress_output(struct run *run, enum baton_level level, const char *check, const char *output);
void run_progress_ended(struct run *run, const char *reason);
void run_progress_exited(struct run *run); /* only to the agent */

/* status.c. The first two print the error when they return false. */
bool run_status_prepare(const struct run_options *options);
bool run_status_write(const struct run *run);
json_t *run_status_document(const struct run *run);
/* A JSON string of a text that may not be UTF-8, such as a command's name. */
json_t *run_status_text(const char *text);

/* environment.c: what the command or a check gets, added to an empty list. */
void run_environment(const struct run *run, struct words *environment);

#endif
