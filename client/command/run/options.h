/* options: what `baton run` was told, and the rules between its options. cmd/run.c has their table. */
#ifndef BATON_COMMAND_RUN_OPTIONS_H
#define BATON_COMMAND_RUN_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "command/run/clock.h"
#include "common/options.h"
#include "common/words.h"

enum {
    RUN_TTL_MS = 60000, /* of a firing without an estimate */
    RUN_REAP_MS = 5000, /* or an eighth of the TTL, or what --kill-after leaves; never below JOB_REAP_MS */
};

/* What isn't given is NULL or 0, or OPTION_ABSENT where RUN_OPTIONS_UNSET says so. */
struct run_options {
    const char *schedule; /* as given, until target_open has added prefix and host */
    const char *prefix;
    /* the constraints */
    bool each_host;
    const char *parallel;
    uint64_t pause_ms;
    const char *on_error;
    const char *children;
    const char *overlap;
    const char *group;
    struct words after;
    /* the checks: lines, and the commands that follow from them or from the handover */
    const char *only_if_line;
    const char *skip_if_line;
    char *check_shells[2][4];
    char **only_if;
    char **skip_if;
    /* the firing */
    const char *cron;
    const char *every;
    const char *timezone;
    const char *occurrence; /* as it was written */
    uint64_t window_ms;
    uint64_t attempts;
    uint64_t retry_delay_ms;
    bool standby; /* implied by `attempts` */
    bool keeps_timetable;
    const char *kubernetes_job;
    char kubernetes_firing[RUN_TIME_BYTES]; /* `occurrence` may point here */
    /* the lock */
    const char *key;
    uint64_t ttl_ms;
    uint64_t estimate_ms;
    uint64_t margin_ms;
    uint64_t wait_ms;
    /* the command */
    char **command;
    const char *line; /* of -c; `command` then points to `shell` */
    char *shell[4];
    const char *user;
    const char *directory;
    uint64_t input_fd;
    bool has_clean_environment;
    uint64_t retries;
    uint64_t max_runtime_ms;
    uint64_t kill_after_ms;
    const char *signal_name;
    int stop_signal;
    /* its output */
    const char *output;
    const char *log_format;
    bool is_labelled; /* follows from these two */
    bool reports_output;
    const char *mailer; /* the path of sendmail; NULL: no mail */
    bool mails_only_failure;
    /* the result */
    struct words success_codes;
    bool is_success[256]; /* by exit code; follows from them */
    uint64_t skip_exit_code;
    const char *status_file;
    uint64_t progress_fd;
    bool is_agents; /* `progress_fd` is the channel of handover.h */
};

#define RUN_OPTIONS_UNSET                                                                                              \
    {                                                                                                                  \
        .window_ms = OPTION_ABSENT, .attempts = OPTION_ABSENT, .margin_ms = OPTION_ABSENT, .input_fd = OPTION_ABSENT,  \
        .kill_after_ms = OPTION_ABSENT, .progress_fd = OPTION_ABSENT, .pause_ms = OPTION_ABSENT                        \
    }

/* Checks what the table can't, and fills in what follows. Afterwards a window and attempts that weren't given are 0. False: the
 * error was printed. */
bool run_options_settle(struct run_options *options);

void run_options_close(struct run_options *options);

bool run_options_log_json(const struct run_options *options); /* also before they are settled */
bool run_options_have_timetable(const struct run_options *options);
bool run_options_have_constraints(const struct run_options *options);
bool run_options_serve_firing(const struct run_options *options); /* with a timetable, or as a standby */

/* How a command is stopped before its lock ends. */
struct stop_times {
    uint64_t kill_after_ms; /* from the stop signal to SIGKILL */
    uint64_t reap_ms;       /* from SIGKILL to the deadline */
};

/* The shortest TTL that leaves time to renew and to stop the command. */
uint64_t run_options_least_ttl_ms(const struct run_options *options);

/* False: `ttl_ms` is too short, and the error was printed. */
bool run_options_stop_times(const struct run_options *options, uint64_t ttl_ms, struct stop_times *times);

#endif
