/* options: the options of `baton run`, and the checks of their combinations. The options that are also job keys are
 * defined in run/spec/keys.c, and the others in cli/cmd/run.c.
 *
 * *Job keys* are the settings that a job of the agent has too. */
#ifndef BATON_RUN_OPTIONS_H
#define BATON_RUN_OPTIONS_H

#include <stdint.h>

#include "base/clock.h"
#include "base/words.h"
#include "run/spec/command_line.h"
#include "shared/time/timetable.h"

enum {
    /* The usual default TTL of a firing without an estimate. ttl.c has the exceptions. */
    RUN_TTL_MS = 60000,
    /* The time from SIGKILL to the lock's deadline. It is reduced to an eighth of the TTL, or to what --kill-after
     * leaves of half the TTL, but never below JOB_REAP_MS. */
    RUN_REAP_MS = 5000,
};

/* An option that isn't given is NULL or 0, or OPTION_ABSENT for the fields that RUN_OPTIONS_UNSET sets. */
struct run_options {
    struct spec spec;
    struct client_arena *arena; /* holds the ids and lists of `spec` */
    const char *schedule;       /* as given, until `run_options_name_lock` adds the prefix and the host */
    const char *prefix;
    const char *key;
    /* Options about the firing. */
    const char *occurrence; /* as given, so a word such as @hour is not expanded */
    bool standby;           /* implied by --attempts */
    bool keeps_timetable;
    const char *kubernetes_job;
    char kubernetes_firing[CLOCK_TEXT_BYTES];   /* `occurrence` may point here */
    char kubernetes_cron[TIMETABLE_TEXT_BYTES]; /* likewise `spec.cron` */
    /* Options about the command. */
    uint64_t input_fd;
    struct words kept_fd_words; /* --keep-fd as given; `run_options_settle` reads the list, and the caller frees it */
    int *kept_fds;              /* allocated in `arena` */
    size_t kept_fd_count;
    bool has_clean_environment;
    const char *signal_name;
    int stop_signal;
    /* Options about the command's output. */
    const char *log_format;
    const char *mailer; /* the path of sendmail; NULL: no mail */
    bool mails_only_failure;
    /* Options about reporting the result. */
    uint64_t skip_exit_code;
    bool has_skip_exit_code; /* set by `run_options_settle`, which replaces an absent code with 0 */
    const char *status_file;
    uint64_t progress_fd;
    bool is_agents; /* the agent started this process, and `progress_fd` is the channel of handover.h */
};

#define RUN_OPTIONS_UNSET {.input_fd = OPTION_ABSENT, .skip_exit_code = OPTION_ABSENT, .progress_fd = OPTION_ABSENT}

/* `run_options_settle` reads the job keys, checks the combination of options, and fills in the derived fields.
 * Afterwards `spec.attempts` is 0 if --attempts wasn't given. `run_options_name_lock` then turns `schedule` into the
 * lock's full id. Both return false after printing an error. */
bool run_options_settle(struct run_options *options, const struct spec_options *keys, char **command);
bool run_options_name_lock(struct run_options *options, const char *holder);

bool run_options_log_json(const struct run_options *options); /* may be called before `run_options_settle` */
bool run_options_have_timetable(const struct run_options *options);
bool run_options_serve_firing(const struct run_options *options); /* true with a timetable, or for a standby */

/* How a command is stopped before its lock ends. */
struct stop_times {
    uint64_t kill_after_ms; /* from the stop signal to SIGKILL */
    uint64_t reap_ms;       /* from SIGKILL to the deadline */
};

/* Computes `times` for a lock with this TTL. Returns false after printing an error if `ttl_ms` is too short. */
bool run_options_stop_times(const struct run_options *options, uint64_t ttl_ms, struct stop_times *times);

#endif
