/* From the command line to the lock, and from there to run_job.c. */
#include "command/cmd/run.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "command/cmd/command.h"
#include "command/format/explain.h"
#include "common/global_options.h"
#include "common/options.h"
#include "time/duration.h"

/* ---- options ---- */

static int signal_parse(const char *text)
{
    char *end;
    long number = strtol(text, &end, 10);
    if (text[0] >= '0' && text[0] <= '9' && *end == 0) {
        return number >= 1 && number < NSIG ? (int)number : 0;
    }
    text += strncasecmp(text, "SIG", 3) == 0 ? 3 : 0;
    for (int i = 1; i < NSIG; i++) {
        const char *name = sigabbrev_np(i);
        if (name != NULL && strcasecmp(text, name) == 0) {
            return i;
        }
    }
    return 0;
}

/* Renewal begins at a third of the TTL, so the stop signal can't be due before half of it is over. */
static bool kill_after_fits(uint64_t kill_after_ms, uint64_t ttl_ms)
{
    return kill_after_ms < ttl_ms && 2 * (kill_after_ms + JOB_REAP_MS) <= ttl_ms;
}

/* Sets it when it wasn't given, and the time for killing. `ttl_ms`: as given, or the lock's own when there is one. */
static bool settle_kill_after(struct run_options *options, uint64_t ttl_ms)
{
    bool is_given = options->kill_after_ms != OPTION_ABSENT;
    uint64_t kill_after_ms = is_given                         ? options->kill_after_ms
                             : ttl_ms / 4 < RUN_KILL_AFTER_MS ? ttl_ms / 4
                                                              : RUN_KILL_AFTER_MS;
    if (!kill_after_fits(kill_after_ms, ttl_ms)) {
        char ttl[32];
        char least[32];
        duration_format(ttl_ms, ttl, sizeof ttl);
        duration_format(is_given ? 2 * (kill_after_ms + JOB_REAP_MS) : 4 * JOB_REAP_MS, least, sizeof least);
        command_complain("a lock of %s leaves no time to stop the command and to renew: it takes a TTL of %s%s", ttl,
                         least, is_given ? ", or a shorter --kill-after" : "");
        return false;
    }
    uint64_t left_ms = ttl_ms / 2 - kill_after_ms;
    uint64_t reap_ms = ttl_ms / 8 < RUN_REAP_MS ? ttl_ms / 8 : RUN_REAP_MS;
    reap_ms = reap_ms < left_ms ? reap_ms : left_ms;
    options->reap_ms = reap_ms > JOB_REAP_MS ? reap_ms : JOB_REAP_MS;
    options->kill_after_ms = kill_after_ms;
    return true;
}

/* SHELL, which cron would run the line with, if it has the syntax of sh. That of a service account is often nologin. */
static const char *shell_path(void)
{
    static const char *const names[] = {"/sh", "/bash", "/dash", "/ksh", "/zsh"};
    const char *shell = getenv("SHELL");
    for (size_t i = 0; shell != NULL && shell[0] == '/' && i < sizeof names / sizeof names[0]; i++) {
        if (strcmp(strrchr(shell, '/'), names[i]) == 0 && access(shell, X_OK) == 0) {
            return shell;
        }
    }
    return "/bin/sh";
}

static bool settle_command(struct run_options *options)
{
    if (options->line != NULL && options->command[0] != NULL) {
        command_complain("\"%.100s\" follows the line of -c: put the whole line in quotes, as in -c 'job --all >log'",
                         options->command[0]);
        return false;
    }
    if (options->line != NULL) {
        options->shell[0] = (char *)shell_path();
        options->shell[1] = (char *)"-c";
        options->shell[2] = (char *)options->line;
        options->command = options->shell;
    } else if (options->command[0] == NULL) {
        command_complain("which command? baton run %s -- COMMAND, or -c 'LINE' (see baton run --help)",
                         options->schedule);
        return false;
    }
    return true;
}

/* What the table of options can't check. */
static bool options_check(struct run_options *options, const char *signal_text, const char *occurrence,
                          char occurrence_text[RUN_TIME_BYTES])
{
    options->stop_signal = signal_text == NULL ? SIGTERM : signal_parse(signal_text);
    options->occurrence = run_occurrence(occurrence, occurrence_text);
    if (options->stop_signal == 0) {
        command_complain("there is no signal \"%.100s\": say TERM, INT, …, or its number", signal_text);
    } else if (occurrence != NULL && options->occurrence == NULL) {
        command_complain("--occurrence %.100s: it is an instant, or @minute, @hour or @day", occurrence);
    } else if (options->skip_exit_code > 255) {
        command_complain("--skip-exit-code: an exit code is at most 255");
    } else {
        return options->ttl_ms == 0 || settle_kill_after(options, options->ttl_ms);
    }
    return false;
}

static const char about[] =
    "Runs COMMAND, without a shell, while it holds the lock of SCHEDULE: on one node at a time. When somebody else\n"
    "has the lock, it does nothing, says nothing, and exits with 0: on all nodes but one that is what should happen.\n"
    "\n"
    "Pass a line with &&, ;, | or > as -c 'LINE' in place of COMMAND. Otherwise the calling shell runs those parts\n"
    "itself, on every node and without the lock.\n"
    "\n"
    "The lock is renewed while COMMAND runs, and given back when it ends. When it can't be renewed, or is revoked, or\n"
    "when this process dies, COMMAND and all that it started end before somebody else gets the lock: they get the "
    "stop\n"
    "signal, then SIGKILL. What COMMAND leaves running when it ends by itself is stopped, too.\n"
    "\n"
    "COMMAND finds BATON_SCHEDULE, BATON_HOLDER, BATON_TOKEN, BATON_OCCURRENCE, BATON_DEADLINE and BATON_ATTEMPT in "
    "its\n"
    "environment. Signals to this process are passed on.";

static const char exits[] = "     what COMMAND exits with, or 128 + the signal that ended it\n"
                            "0    also when the lock was refused, unless -E says otherwise\n"
                            "76   the lock was lost or revoked, and COMMAND was stopped\n"
                            "76   …, or the lock of this --key ended before its answer came\n"
                            "77   denied: the token is missing, unknown or too weak\n"
                            "124  COMMAND was stopped after --max-runtime\n"
                            "125  the service can't be reached, and COMMAND didn't run\n"
                            "126  COMMAND can't be executed\n"
                            "127  COMMAND wasn't found";

static int parse(int argc, char **argv, struct run_options *options, struct common *common,
                 char occurrence_text[RUN_TIME_BYTES])
{
    const char *signal_text = NULL;
    const char *occurrence = NULL;
    /* Within a command of `baton run` these tell about that one. */
    const char *occurrence_variable = getenv("BATON_TOKEN") == NULL ? "BATON_OCCURRENCE" : NULL;
    const struct option_entry entries[] = {
        {"command", 'c', "LINE", "run LINE in a shell: SHELL if it is sh, bash, dash, ksh\nor zsh, else /bin/sh",
         .text = &options->line},
        {"ttl", 0, "DUR", "how long the lock lasts without renewal\n(default: the estimate and its margin)",
         .duration_ms = &options->ttl_ms, .variable = "BATON_TTL"},
        {"estimate", 0, "DUR", "how long COMMAND takes (default: the policy's)", .duration_ms = &options->estimate_ms,
         .variable = "BATON_ESTIMATE"},
        {"occurrence", 0, "INSTANT",
         "which firing this is; one that succeeded isn't run again:\nits planned instant, or @minute, @hour, @day, in "
         "UTC",
         .text = &occurrence, .variable = occurrence_variable},
        {"key", 0, "TEXT",
         "an idempotency key: asked again with it after exit code 125,\na lock whose answer was lost is found",
         .text = &options->key, .variable = "BATON_KEY"},
        {"wait", 0, "DUR", "wait for the lock at most so long (default: don't)", .duration_ms = &options->wait_ms,
         .variable = "BATON_WAIT"},
        {"max-runtime", 0, "DUR", "stop COMMAND after so long; 0s: never", .duration_ms = &options->max_runtime_ms,
         .variable = "BATON_MAX_RUNTIME"},
        {"kill-after", 'k', "DUR", "SIGKILL so long after the stop signal\n(default: 10s, or a quarter of the TTL)",
         .duration_ms = &options->kill_after_ms, .variable = "BATON_KILL_AFTER"},
        {"signal", 's', "NAME", "the stop signal (default: TERM)", .text = &signal_text, .variable = "BATON_SIGNAL"},
        {"skip-exit-code", 'E', "N", "exit with N when the lock was refused (default: 0)",
         .number = &options->skip_exit_code, .variable = "BATON_SKIP_EXIT_CODE"},
        {"retry", 0, "N", "run COMMAND up to N times more when it fails, while the\nlock's time is enough",
         .number = &options->retries, .variable = "BATON_RETRY"},
        {"status-file", 0, "FILE", "write there what became of it, as JSON", .text = &options->status_file,
         .variable = "BATON_STATUS_FILE"},
        {"user", 'u', "USER", "run COMMAND as USER, with its groups, HOME, USER and\nLOGNAME (needs root)",
         .text = &options->user},
        {0},
    };
    const struct usage usage = {
        .name = "run",
        .arguments = "SCHEDULE [--] COMMAND [ARGUMENT…]",
        .about = about,
        .example = "baton run nightly --ttl 10m -- /usr/local/bin/nightly-job --all\n"
                   "baton run dump --ttl 10m -c 'pg_dumpall | gzip >/srv/dump.gz'",
        .exits = exits,
        .options = entries,
        .common = common,
        .least = 1,
        .most = 1,
        .command_follows = true,
    };
    struct arguments arguments;
    int code = options_parse(&usage, argc, argv, &arguments);
    if (code != OPTIONS_GO_ON) {
        return code;
    }
    if (common->json) {
        command_complain("standard output is COMMAND's: --status-file FILE gets the outcome as JSON");
        return EXIT_USAGE;
    }
    options->schedule = arguments.list[0];
    options->command = arguments.command;
    bool is_valid = settle_command(options) && options_check(options, signal_text, occurrence, occurrence_text);
    return is_valid ? OPTIONS_GO_ON : EXIT_USAGE;
}

/* ---- the lock ---- */

/* The answers that are part of everyday life: the job runs elsewhere, has run, or isn't to run now. */
static bool is_skip(const struct baton_result *result)
{
    static const char *const codes[] = {"lock_held",          "group_full",   "occurrence_done",
                                        "attempts_exhausted", "cooling_down", "frozen"};
    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        if (strcmp(result->code, codes[i]) == 0) {
            return true;
        }
    }
    return result->status == BATON_HELD;
}

/* The service speaks of its fields where these are options here. */
static void describe(const struct run_options *options, const struct baton_result *result, char *text, size_t size)
{
    bool lacks_length = options->ttl_ms == 0 && options->estimate_ms == 0 && strcmp(result->code, "invalid_field") == 0;
    if (result->minimum_ms == 0 && !lacks_length) {
        (void)snprintf(text, size, "%s", result->text);
        return;
    }
    json_t *problem = json_pack("{s:I,s:s}", "minimum_ms", (json_int_t)result->minimum_ms, "field", "ttl_ms");
    explain(result, problem, text, size);
    json_decref(problem);
}

static void refuse(struct run *run, const struct baton_result *result)
{
    struct run_report *report = &run->report;
    (void)snprintf(report->code, sizeof report->code, "%s", result->code);
    describe(&run->options, result, report->text, sizeof report->text);
    int status = result->http_status;
    /* A grant that ended while it was waited for, or before its answer came: another one may follow. */
    bool came_late = strcmp(result->code, "lock_lost") == 0 || strcmp(result->code, "grant_ended") == 0;
    if (is_skip(result)) {
        report->outcome = "skipped";
        report->exit_code = (int)run->options.skip_exit_code;
        return;
    }
    if (status == 401 || status == 403 || status == 429) {
        report->outcome = "denied";
        report->exit_code = EXIT_DENIED;
    } else if (!came_late && (result->status == BATON_INVALID ||
                              (result->status == BATON_REFUSED && status >= 400 && status < 500))) {
        report->outcome = "invalid";
        report->exit_code = EXIT_USAGE;
    } else {
        bool is_key_used = strcmp(result->code, "grant_ended") == 0; /* asking again with it brings nothing else */
        report->outcome = "unavailable";
        report->exit_code = is_key_used ? EXIT_LOST : EXIT_UNAVAILABLE;
    }
    if (result->status != BATON_UNAVAILABLE) { /* the library has said that */
        command_complain("schedule %s: %s", run->options.schedule, report->text);
    }
}

/* Who is killed while it asks may leave a lock behind that nobody knows of, until its TTL is over. So what ends a process
 * waits for the answer, which comes soon unless the lock is waited for. */
static void signals_hold(sigset_t *held)
{
    (void)sigemptyset(held);
    (void)sigaddset(held, SIGTERM);
    (void)sigaddset(held, SIGINT);
    (void)sigaddset(held, SIGHUP);
    (void)sigprocmask(SIG_BLOCK, held, NULL);
}

/* The signal that came meanwhile and wants this process to end; 0: none. */
static int signal_held(const sigset_t *held)
{
    sigset_t pending;
    (void)sigpending(&pending);
    for (int i = 1; i < NSIG; i++) {
        if (sigismember(held, i) == 1 && sigismember(&pending, i) == 1) {
            return i;
        }
    }
    return 0;
}

static void run_locked(struct run *run)
{
    struct run_options *options = &run->options;
    struct baton_result result;
    struct baton_request request = {
        .schedule = options->schedule,
        .ttl_ms = options->ttl_ms,
        .estimated_duration_ms = options->estimate_ms,
        .occurrence = options->occurrence,
        .idempotency_key = options->key,
        .wait_ms = options->wait_ms,
    };
    sigset_t held;
    (void)sigemptyset(&held);
    if (options->wait_ms == 0) {
        signals_hold(&held);
    }
    if (baton_acquire(run->client, &request, &run->lock, &result) != BATON_OK) {
        refuse(run, &result);
        return;
    }
    run->report.token = baton_lock_token(run->lock);
    run->report.acquired_ms = run_wall_ms();
    run->ttl_ms = baton_lock_left_ms(run->lock);
    run->granted_ns = baton_lock_deadline_ns(run->lock) - run->ttl_ms * 1000000;
    if (options->ttl_ms == 0 && !settle_kill_after(options, run->ttl_ms)) {
        run->report.outcome = "invalid";
        run->report.exit_code = EXIT_USAGE;
        (void)baton_release(run->lock, BATON_ABANDONED, NULL);
        return;
    }
    int asked = signal_held(&held);
    if (asked != 0) {
        run->report.outcome = "abandoned";
        run->report.exit_code = 128 + asked;
        (void)snprintf(run->report.text, sizeof run->report.text, "signal %d came before it was started", asked);
        (void)baton_release(run->lock, BATON_ABANDONED, NULL);
        return;
    }
    run_job(run);
}

/* ---- the whole ---- */

/* Else a descriptor of ours would be taken for standard input or output. */
static void open_standard_streams(void)
{
    int file;
    do {
        file = open("/dev/null", O_RDWR);
    } while (file >= 0 && file <= STDERR_FILENO);
    if (file > STDERR_FILENO) {
        (void)close(file);
    }
}

static bool open_user(struct run *run)
{
    char why[256];
    if (run->options.user != NULL && (run->user = user_open(run->options.user, why, sizeof why)) == NULL) {
        command_complain("--user: %s", why);
        return false;
    }
    return true;
}

int command_run(int argc, char **argv)
{
    struct run run = {.options = {.kill_after_ms = OPTION_ABSENT}, .report = {.command_exit_code = -1}};
    struct common common;
    char occurrence[RUN_TIME_BYTES];
    open_standard_streams();
    job_heritage_get(&run.heritage);
    int code = parse(argc, argv, &run.options, &common, occurrence);
    if (code != OPTIONS_GO_ON) {
        return code;
    }
    if (run.options.status_file != NULL && !run_status_prepare(run.options.status_file)) {
        return EXIT_OUTPUT;
    }
    code = open_user(&run) ? common_open(&common, &run.client) : EXIT_USAGE;
    if (code != OPTIONS_GO_ON) {
        user_close(run.user);
        return code;
    }
    (void)signal(SIGPIPE, SIG_IGN); /* a log that nobody reads is no reason to stop a job */
    run_locked(&run);
    if (run.options.status_file != NULL) {
        (void)run_status_write(&run);
    }
    baton_close(run.client);
    user_close(run.user);
    if (run.dies_of != 0) {
        sigset_t blocked;
        (void)sigemptyset(&blocked);
        (void)signal(run.dies_of, SIG_DFL);
        (void)raise(run.dies_of);
        (void)sigprocmask(SIG_SETMASK, &blocked, NULL);
    }
    return run.report.exit_code;
}
