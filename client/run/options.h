/* options: what `baton run` was told, and the rules between its options. Those that are job keys are in
 * run/spec/keys.c, and the others in cli/cmd/run.c. */
#ifndef BATON_RUN_OPTIONS_H
#define BATON_RUN_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"
#include "base/words.h"
#include "run/spec/command_line.h"

enum {
    RUN_TTL_MS = 60000, /* of a firing without an estimate */
    RUN_REAP_MS = 5000, /* or an eighth of the TTL, or what --kill-after leaves; never below JOB_REAP_MS */
};

/* What isn't given is NULL or 0, or OPTION_ABSENT where RUN_OPTIONS_UNSET says so. */
struct run_options {
    struct spec spec;
    struct client_arena *arena; /* of its ids and lists */
    const char *schedule;       /* as given, until run_options_name_lock has added prefix and host */
    const char *prefix;
    const char *key;
    /* the firing */
    const char *occurrence; /* as it was written */
    bool standby;           /* implied by --attempts */
    bool keeps_timetable;
    const char *kubernetes_job;
    char kubernetes_firing[CLOCK_TEXT_BYTES]; /* `occurrence` may point here */
    /* the command */
    uint64_t input_fd;
    struct words kept_fd_words; /* as given; run_options_settle reads them, and the caller closes them */
    int *kept_fds;              /* in `arena` */
    size_t kept_fd_count;
    bool has_clean_environment;
    const char *signal_name;
    int stop_signal;
    /* its output */
    const char *log_format;
    const char *mailer; /* the path of sendmail; NULL: no mail */
    bool mails_only_failure;
    /* the result */
    uint64_t skip_exit_code;
    const char *status_file;
    uint64_t progress_fd;
    bool is_agents; /* `progress_fd` is the channel of handover.h */
};

#define RUN_OPTIONS_UNSET                                                                                              \
    {                                                                                                                  \
        .input_fd = OPTION_ABSENT, .progress_fd = OPTION_ABSENT                                                        \
    }

/* Reads the job keys, checks the rules between options, and fills in what follows. Afterwards `attempts` is 0 if it wasn't
 * given. Both return false after printing the error. */
bool run_options_settle(struct run_options *options, const struct spec_options *keys, char **command);
bool run_options_name_lock(struct run_options *options, const char *holder);

bool run_options_log_json(const struct run_options *options); /* also before they are settled */
bool run_options_have_timetable(const struct run_options *options);
bool run_options_serve_firing(const struct run_options *options); /* with a timetable, or as a standby */

/* How a command is stopped before its lock ends. */
struct stop_times {
    uint64_t kill_after_ms; /* from the stop signal to SIGKILL */
    uint64_t reap_ms;       /* from SIGKILL to the deadline */
};

/* False: `ttl_ms` is too short, and the error was printed. */
bool run_options_stop_times(const struct run_options *options, uint64_t ttl_ms, struct stop_times *times);

#endif
