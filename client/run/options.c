/* Checks and completes the options of `baton run` (see options.h). The *prefix* (--prefix) is put in front of the
 * schedule id. */
#include "run/options.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/options.h"
#include "base/run_defaults.h"
#include "run/job/job.h"
#include "run/kubernetes_job.h"
#include "run/occurrence/occurrence.h"
#include "shared/system/errors.h"
#include "shared/system/text.h"
#include "shared/time/duration.h"

/* ---- stopping the command ---- */

/* This table is needed because musl has no `sigabbrev_np`. */
static const char *const signal_names[NSIG] = {
#ifdef SIGSTKFLT
    [SIGSTKFLT] = "STKFLT",
#endif
    [SIGHUP] = "HUP",       [SIGINT] = "INT",     [SIGQUIT] = "QUIT", [SIGILL] = "ILL",   [SIGTRAP] = "TRAP",
    [SIGABRT] = "ABRT",     [SIGBUS] = "BUS",     [SIGFPE] = "FPE",   [SIGKILL] = "KILL", [SIGUSR1] = "USR1",
    [SIGSEGV] = "SEGV",     [SIGUSR2] = "USR2",   [SIGPIPE] = "PIPE", [SIGALRM] = "ALRM", [SIGTERM] = "TERM",
    [SIGCHLD] = "CHLD",     [SIGCONT] = "CONT",   [SIGSTOP] = "STOP", [SIGTSTP] = "TSTP", [SIGTTIN] = "TTIN",
    [SIGTTOU] = "TTOU",     [SIGURG] = "URG",     [SIGXCPU] = "XCPU", [SIGXFSZ] = "XFSZ", [SIGVTALRM] = "VTALRM",
    [SIGPROF] = "PROF",     [SIGWINCH] = "WINCH", [SIGPOLL] = "POLL", [SIGPWR] = "PWR",   [SIGSYS] = "SYS",
};

static int signal_parse(const char *text)
{
    char *end;
    long number = strtol(text, &end, 10);
    if (text[0] >= '0' && text[0] <= '9' && *end == 0) {
        return number >= 1 && number < NSIG ? (int)number : 0;
    }
    text += strncasecmp(text, "SIG", 3) == 0 ? 3 : 0;
    for (int i = 1; i < NSIG; i++) {
        const char *name = signal_names[i];
        if (name != nullptr && strcasecmp(text, name) == 0) {
            return i;
        }
    }
    return 0;
}

bool run_options_stop_times(const struct run_options *options, uint64_t ttl_ms, struct stop_times *times)
{
    bool is_given = options->spec.has_kill_after;
    if (ttl_ms < spec_least_ttl_ms(&options->spec)) {
        command_complain("a lock of %s leaves no time to stop the command and to renew: it takes a TTL of %s%s",
                         DURATION_TEXT(ttl_ms), DURATION_TEXT(spec_least_ttl_ms(&options->spec)),
                         is_given ? ", or a shorter --kill-after" : "");
        return false;
    }
    times->kill_after_ms = is_given                         ? options->spec.kill_after_ms
                           : ttl_ms / 4 < RUN_KILL_AFTER_MS ? ttl_ms / 4
                                                            : RUN_KILL_AFTER_MS;
    uint64_t left_ms = ttl_ms / 2 - times->kill_after_ms;
    uint64_t reap_ms = ttl_ms / 8 < RUN_REAP_MS ? ttl_ms / 8 : RUN_REAP_MS;
    reap_ms = reap_ms < left_ms ? reap_ms : left_ms;
    times->reap_ms = reap_ms > JOB_REAP_MS ? reap_ms : JOB_REAP_MS;
    return true;
}

static bool settle_stopping(struct run_options *options)
{
    struct stop_times times;
    options->stop_signal = options->signal_name == nullptr ? SIGTERM : signal_parse(options->signal_name);
    if (options->stop_signal == 0) {
        command_complain("there is no signal \"%.100s\": use TERM, INT, …, or its number", options->signal_name);
        return false;
    }
    return options->spec.ttl_ms == 0 || run_options_stop_times(options, options->spec.ttl_ms, &times);
}

/* ---- the command ---- */

/* Returns the shell for -c. That is SHELL, which cron would use too, provided that it is known to have the syntax of
 * sh. Otherwise it is /bin/sh: a service account's SHELL is often nologin. */
static const char *shell_path(void)
{
    static const char *const names[] = {"/sh", "/bash", "/dash", "/ksh", "/zsh"};
    const char *shell = getenv(RUN_JOB_ENV_PREFIX "SHELL");
    shell = shell != nullptr ? shell : getenv("SHELL");
    for (size_t i = 0; shell != nullptr && shell[0] == '/' && i < _Countof(names); i++) {
        if (strcmp(strrchr(shell, '/'), names[i]) == 0 && access(shell, X_OK) == 0) {
            return shell;
        }
    }
    return "/bin/sh";
}

/* Returns the reader for the job keys among the options. If this `baton run` is nested in another job, BATON_SCHEDULE
 * already has the prefix, and so does a name that is derived from it. The reader then doesn't add the prefix a second
 * time. */
static struct spec_reader reader_of(struct run_options *options)
{
    const char *outer = getenv("BATON_SCHEDULE");
    const char *prefix = options->prefix;
    return (struct spec_reader){.source = SPEC_OPTIONS,
                                .arena = &options->arena,
                                .shell = shell_path(),
                                .prefix = prefix,
                                .adds_prefix_once = outer != nullptr && prefix != nullptr &&
                                                    strncmp(outer, prefix, strlen(prefix)) == 0,
                                .label = "schedule"};
}

static bool settle_command(struct run_options *options, struct spec_reader *reader, char **command)
{
    struct spec *spec = &options->spec;
    spec->command = spec->line != nullptr ? spec_read_shell_line(reader, spec->line) : command;
    if (spec->command == nullptr) {
        command_complain("%s", reader->why);
    } else if (spec->line != nullptr && command[0] != nullptr) {
        command_complain("\"%.100s\" follows the line of -c: put the whole line in quotes, as in -c 'job --all >log'",
                         command[0]);
    } else if (spec->command[0] == nullptr) {
        command_complain("no command given: baton run %s -- COMMAND, or -c 'LINE' (see baton run --help)",
                         options->schedule);
    } else if (spec_find_shell_operator(spec->command) != nullptr) {
        command_complain("%.100s would get \"%s\" as an argument, since no shell reads the command: use -c 'LINE'",
                         spec->command[0], spec_find_shell_operator(spec->command));
    } else {
        return true;
    }
    return false;
}

/* ---- the firing ---- */

bool run_options_have_timetable(const struct run_options *options)
{
    return options->spec.cron != nullptr || options->spec.every != nullptr;
}

bool run_options_serve_firing(const struct run_options *options)
{
    return run_options_have_timetable(options) || options->standby;
}

/* If both the command line and the environment name the firing, in different ways, the command line wins. */
static void prefer_command_line(struct run_options *options)
{
    bool has_cron = options->spec.cron != nullptr && options->spec.cron != getenv("BATON_CRON");
    bool has_every = options->spec.every != nullptr && options->spec.every != getenv("BATON_EVERY");
    bool is_word = options->occurrence != nullptr && options->occurrence[0] == '@';
    bool has_word = is_word && options->occurrence != getenv("BATON_OCCURRENCE");
    if (has_cron || has_every || has_word) {
        options->spec.cron = has_cron ? options->spec.cron : nullptr;
        options->spec.every = has_every ? options->spec.every : nullptr;
        options->occurrence = is_word && !has_word ? nullptr : options->occurrence;
    }
}

/* Returns the name of a command-line option that needs a timetable, or NULL. Environment variables don't count, because
 * a crontab's variables also apply to its lines without a timetable. */
static const char *find_orphan(const struct run_options *options)
{
    if (options->spec.timezone != nullptr && options->spec.timezone != getenv("BATON_TIMEZONE")) {
        return "--timezone";
    }
    if (options->spec.has_window && getenv("BATON_WINDOW") == nullptr) {
        return "--window";
    }
    if (options->spec.has_expected_every) {
        return "--expected-every";
    }
    return options->keeps_timetable ? "--keep-timetable" : nullptr;
}

static bool check_naming(const struct run_options *options)
{
    char instant[CLOCK_TEXT_BYTES];
    const char *occurrence = options->occurrence;
    bool has_timetable = run_options_have_timetable(options);
    if (options->spec.cron != nullptr && options->spec.every != nullptr) {
        command_complain("--cron and --every are both given: use one of them");
    } else if (occurrence != nullptr && occurrence_expand(occurrence, instant) == nullptr) {
        command_complain("--occurrence %.100s: it is an instant, or @minute, @hour, @day or @firing (see also --cron)",
                         occurrence);
    } else if (has_timetable && occurrence != nullptr && occurrence_expand(occurrence, instant) == instant) {
        command_complain("--occurrence %s and the timetable both name the firing: remove --occurrence", occurrence);
    } else if (!has_timetable && find_orphan(options) != nullptr) {
        command_complain("%s needs a timetable: add --cron EXPR or --every DUR", find_orphan(options));
    } else if (!has_timetable && occurrence == nullptr && (options->spec.has_attempts || options->standby)) {
        command_complain("%s needs to know the firing: add --cron EXPR, --every DUR or --occurrence",
                         options->standby ? "--standby" : "--attempts");
    } else if (!has_timetable && occurrence == nullptr && spec_has_stage(&options->spec)) {
        command_complain(
            "--stage orders the hosts of a round, so it needs a timetable: add --cron EXPR or --every DUR");
    } else {
        return true;
    }
    return false;
}

static bool settle_firing(struct run_options *options)
{
    prefer_command_line(options);
    if (!check_naming(options)) {
        return false;
    }
    struct spec *spec = &options->spec;
    if (spec->has_window && spec->window_ms == 0) {
        command_complain("--window 0s lets no firing start: leave it out to allow a start until the next firing");
        return false;
    }
    options->standby = options->standby || spec->has_attempts;
    spec->attempts = spec->has_attempts ? spec->attempts : 0;
    spec->window_ms = run_options_have_timetable(options) ? spec->window_ms : 0;
    return true;
}

/* ---- the output ---- */

bool run_options_log_json(const struct run_options *options)
{
    return text_is_same(options->log_format, "json");
}

static bool settle_output(struct run_options *options)
{
    if (options->log_format != nullptr && !run_options_log_json(options) && strcmp(options->log_format, "text") != 0) {
        command_complain("--log-format is text or json, not \"%.100s\"", options->log_format);
        return false;
    }
    options->spec.is_labelled = options->spec.is_labelled || run_options_log_json(options);
    return true;
}

/* ---- descriptors and the entry points ---- */

/* Checks that the descriptor of `option` is open in a suitable mode, and sets close-on-exec so that the command doesn't
 * inherit it. */
static bool settle_descriptor(const char *option, uint64_t number, int unfit_mode)
{
    if (number == OPTION_ABSENT) {
        return true;
    }
    int flags = number > STDERR_FILENO && number <= INT32_MAX ? fcntl((int)number, F_GETFL) : -1;
    if (flags < 0 || (flags & O_ACCMODE) == unfit_mode) {
        command_complain("%s %llu: it must be a descriptor above 2 that is open for %s", option,
                         (unsigned long long)number, unfit_mode == O_RDONLY ? "writing" : "reading");
        return false;
    }
    (void)fcntl((int)number, F_SETFD, FD_CLOEXEC);
    return true;
}

/* Parses and checks --keep-fd. Call it after `settle_descriptor`, because it recognizes the descriptors that `baton
 * run` itself uses by their close-on-exec flag. */
static bool settle_kept_descriptors(struct run_options *options)
{
    const struct words *words = &options->kept_fd_words;
    if (words->count > 0 &&
        (options->kept_fds = client_arena_alloc(&options->arena, words->count * sizeof(int))) == nullptr) {
        command_complain("out of memory");
        return false;
    }
    for (size_t i = 0; i < words->count; i++) {
        uint64_t number;
        if (!options_parse_number(words->list[i], &number) || number > INT32_MAX) {
            command_complain("--keep-fd requires the number of a descriptor, such as 3, not \"%.100s\"",
                             words->list[i]);
            return false;
        }
        int fd = (int)number;
        int flags = fcntl(fd, F_GETFD);
        if (flags < 0) {
            command_complain("--keep-fd %d: that descriptor is not open: open it for baton run, as with %d<FILE", fd,
                             fd);
            return false;
        }
        if ((flags & FD_CLOEXEC) != 0) {
            command_complain("--keep-fd %d: baton run uses that descriptor itself: choose another", fd);
            return false;
        }
        options->kept_fds[options->kept_fd_count++] = fd;
    }
    return true;
}

bool run_options_settle(struct run_options *options, const struct spec_options *keys, char **command)
{
    struct spec_reader reader = reader_of(options);
    options->has_skip_exit_code = options->skip_exit_code != OPTION_ABSENT;
    options->skip_exit_code = options->has_skip_exit_code ? options->skip_exit_code : 0;
    if (options->skip_exit_code > 255) {
        command_complain("--skip-exit-code: an exit code is at most 255");
        return false;
    }
    return spec_options_read(keys, &reader, &options->spec) && kubernetes_job_apply(options) &&
           settle_command(options, &reader, command) && settle_firing(options) && settle_stopping(options) &&
           settle_output(options) && settle_descriptor("--input-fd", options->input_fd, O_WRONLY) &&
           settle_descriptor("--progress-fd", options->progress_fd, O_RDONLY) && settle_kept_descriptors(options);
}

bool run_options_name_lock(struct run_options *options, const char *holder)
{
    struct spec *spec = &options->spec;
    if (options->prefix == nullptr && !spec_has_constraints(spec)) {
        return true; /* the acquire validates the id instead, so that an error reaches the status file */
    }
    struct spec_reader reader = reader_of(options);
    spec->id = spec_read_id(&reader, options->schedule);
    const char *schedule = spec->id != nullptr ? spec_complete(&reader, spec, holder) : nullptr;
    if (schedule == nullptr) {
        command_complain("%s", reader.why);
        return false;
    }
    for (const char *const *parent = spec->constraints.after; parent != nullptr && *parent != nullptr; parent++) {
        if (strcmp(*parent, spec->id) == 0) {
            command_complain("--after %s is a cycle: a job can't wait for itself", spec->id);
            return false;
        }
    }
    options->schedule = schedule;
    return true;
}
