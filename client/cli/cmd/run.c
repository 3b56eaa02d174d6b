/* baton run: runs a command while holding a lock. This file has the options, the help, and the order of the steps,
 * which client/run implements. A user or cron may start `baton run`, and so does the agent, baton's replacement for
 * cron. */
#include "run/run.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>

#include "base/log/log_queue.h"
#include "cli/cmd/command.h"
#include "lib/client.h"
#include "lib/known_addresses.h"
#include "shared/system/errors.h"

static const char about[] =
    "Runs COMMAND, without a shell, while it holds the lock of JOB. If another host has the lock or has run this\n"
    "firing, it exits with 0, and says why only on a terminal.\n"
    "\n"
    "--cron or --every states the timetable on which cron or systemd starts this command. Each firing then runs "
    "once,\n"
    "and the service records those that are missed. With --attempts the other hosts stand by, and one of them takes\n"
    "over when COMMAND fails or its host dies.\n"
    "An outage delays the firing until its --window ends, or for 10 minutes, but not past the next firing.\n"
    "A job with several crontab lines passes all its times on each line: --cron '0 12 * * *; 30 17 * * *'.\n"
    "\n"
    "With --each-host, each firing runs once on every host, in turn. After a failure no other host starts.\n"
    "\n"
    "Pass a line with &&, ;, | or > as -c 'LINE' in place of COMMAND. Otherwise the calling shell runs those parts\n"
    "itself, on every host and without the lock. LINE runs in SHELL if that is sh, bash, dash, ksh or zsh, else in\n"
    "/bin/sh.\n"
    "\n"
    "The lock is renewed while COMMAND runs, and released when it ends. If the lock is lost or revoked, or this "
    "process\n"
    "dies, COMMAND and its descendants get the stop signal and then SIGKILL, before another host gets the lock.\n"
    "If COMMAND succeeds, the run waits for its background processes. If it fails, they are stopped after 10 s.\n"
    "Daemons are left running, except after a failure that may be tried again.\n"
    "\n"
    "BATON_SCHEDULE, BATON_HOLDER, BATON_TOKEN, BATON_OCCURRENCE, BATON_PLANNED_AT, BATON_DEADLINE and\n"
    "BATON_ATTEMPT are set in COMMAND's environment. Signals to this process are forwarded.";

static const char example[] = "baton run nightly --cron '0 3 * * *' --attempts 3 -- /usr/local/bin/nightly-job --all\n"
                              "baton run dump --every 6h -c 'pg_dumpall >/srv/all.sql && gzip -f /srv/all.sql'\n"
                              "baton run compact --cron '0 1 * * *' --window 5h --each-host -- nodetool compact\n"
                              "baton run migrate --ttl 10m --wait 5m -- ./migrate";

static const char exits[] = "     COMMAND's exit code, or 128 + the signal that ended it\n"
                            "0    also when the lock was refused or a check declined, unless -E is given\n"
                            "0    also for each of --success-codes\n"
                            "75   refused despite --wait, and there is no firing; unless -E is given\n"
                            "76   the lock was lost or revoked, and COMMAND was stopped\n"
                            "76   …, or the lock of this --key expired before its response arrived\n"
                            "77   denied: the API token is missing, unknown or lacks permission\n"
                            "123  COMMAND succeeded, but --verify didn't\n"
                            "124  COMMAND was stopped after --max-runtime\n"
                            "125  the service can't be reached, and COMMAND didn't run\n"
                            "126  COMMAND can't be executed\n"
                            "127  COMMAND wasn't found\n"
                            "143  SIGTERM ended COMMAND, or COMMAND exited with 0 when told to stop";

static int parse(int argc, char **argv, struct run_options *options, struct common *common)
{
    /* A job's command, or a check that runs before or after it, gets BATON_OCCURRENCE, which names the planned
     * execution of that job. If such a program itself calls `baton run`, that value must not become the default of
     * --occurrence. BATON_TOKEN or BATON_PLANNED_AT shows that this process is nested in that way. */
    const char *occurrence_variable =
        getenv("BATON_TOKEN") == nullptr && getenv("BATON_PLANNED_AT") == nullptr ? "BATON_OCCURRENCE" : nullptr;
    const struct option_entry entries[] = {
        {"prefix", 0, "TEXT", "put TEXT before JOB, --group and --after", .text = &options->prefix,
         .variable = "BATON_PREFIX"},
        {"occurrence", 0, "INSTANT",
         "which firing this is; one that succeeded isn't run again:\nits planned instant; @minute, @hour or @day in "
         "UTC; or\n"
         "@firing, by the service's timetable",
         .text = &options->occurrence, .variable = occurrence_variable},
        {"kubernetes-job", 0, "NAME",
         "the Job of a CronJob, whose name identifies the firing; a\nmanual Job takes a plain lock. A skip fails if "
         "this\n"
         "host's earlier attempt has not succeeded",
         .text = &options->kubernetes_job, .variable = "BATON_KUBERNETES_JOB"},
        {"key", 0, "TEXT",
         "an idempotency key: a retry with it after exit code 125\nrecovers a lock whose response was lost",
         .text = &options->key, .variable = "BATON_KEY"},
        {"signal", 's', "NAME", "the stop signal (default: TERM)", .text = &options->signal_name,
         .variable = "BATON_SIGNAL"},
        {"skip-exit-code", 'E', "N", "exit with N when the lock was refused (default: 0 or 75)",
         .number = &options->skip_exit_code, .variable = "BATON_SKIP_EXIT_CODE"},
        {"status-file", 0, "FILE", "write the outcome to FILE as JSON", .text = &options->status_file,
         .variable = "BATON_STATUS_FILE"},
        {"log-format", 0, "FORMAT", "text (default), or json: one object a line, and\nlabelled output",
         .text = &options->log_format},
        {"clean-environment", 0, nullptr,
         "give COMMAND only the variables above, and NAME for each\nBATON_JOB_ENV_NAME",
         .flag = &options->has_clean_environment},
        {"keep-fd", 0, "N", "with --user, pass descriptor N on to COMMAND; may be repeated",
         .list = &options->kept_fd_words},
        {"mailer", 0, "FILE", nullptr, .text = &options->mailer},
        {"mail-only-failure", 0, nullptr, nullptr, .flag = &options->mails_only_failure},
        {"input-fd", 0, "N", "descriptor of COMMAND's input file, rewound for each start",
         .number = &options->input_fd},
        {"progress-fd", 0, "N", "write events to descriptor N as JSON lines; SIGUSR2 then drains",
         .number = &options->progress_fd},
        {"standby", 0, nullptr, "stand by as with --attempts, without setting their number", .flag = &options->standby},
        {"keep-timetable", 0, nullptr, "don't replace the service's window, attempts and retry delay",
         .flag = &options->keeps_timetable},
        {"handover", 0, nullptr, nullptr, .flag = &options->is_agents},
        {0},
    };
    struct spec_options keys = {0};
    spec_options_open(&keys);
    const struct usage usage = {
        .name = "run",
        .arguments = "JOB [--] COMMAND [ARGUMENT…]",
        .about = about,
        .example = example,
        .exits = exits,
        .options = keys.entries,
        .more_options = entries,
        .common = common,
        .command_follows = true,
    };
    struct arguments arguments;
    int code = options_parse(&usage, argc, argv, &arguments);
    options->schedule = arguments.list[0];
    if (code == OPTIONS_GO_ON && common->json) {
        command_complain("standard output is COMMAND's: --status-file FILE gets the outcome as JSON");
        code = EXIT_USAGE;
    } else if (code == OPTIONS_GO_ON && !run_options_settle(options, &keys, arguments.command)) {
        code = EXIT_USAGE;
        if (options->status_file != nullptr) {
            (void)run_status_prepare(options); /* removes the outcome of the previous run */
        }
    }
    spec_options_close(&keys);
    words_close(&options->kept_fd_words);
    return code;
}

/* Reports that the job's user account is missing or has expired, and marks the run as invalid. Returns whether to
 * continue anyway. A `baton run` that an agent has started must continue, to release the lock that the agent acquired
 * for it. */
static bool refuse_user(struct run *run, const char *why)
{
    command_complain("--user: %s", why);
    run->report = (struct run_report){.outcome = "invalid", .exit_code = EXIT_USAGE, .command_exit_code = -1};
    (void)snprintf(run->report.text, sizeof run->report.text, "user: %s", why);
    run->lacks_user = true;
    run->firing.is_settled = true;
    return run->options.is_agents;
}

static bool open_user(struct run *run)
{
    char why[256];
    return run->options.spec.user == nullptr ||
           (run->user = user_open(run->options.spec.user, why, sizeof why)) != nullptr || refuse_user(run, why);
}

static bool accept_handover(struct run *run)
{
    if (!handover_receive((int)run->options.progress_fd, &run->handover, &run->firing, &run->naming.declaration) ||
        !handover_get_commands(&run->handover, &run->options.spec, &run->options.arena)) {
        command_complain("--handover is only for baton agent");
        return false;
    }
    run->firing.rules.has_checks = spec_has_checks(&run->options.spec);
    run->firing.rules.reports_stage = run->options.spec.stage != nullptr;
    (void)prctl(PR_SET_NAME, "baton"); /* the agent starts /proc/self/exe, so the name would be "exe" */
    known_addresses_import(run->client, run->handover.addresses);
    endpoints_follow(run->client, run->handover.endpoint);
    char why[256];
    return !run->handover.checks_expiry || !user_has_expired(run->user, why, sizeof why) || refuse_user(run, why);
}

/* Prepares everything that `run_loop` needs. Returns `OPTIONS_GO_ON` on success, and otherwise the exit code. */
static int run_open(struct run *run)
{
    if (run->options.status_file != nullptr && !run_status_prepare(&run->options)) {
        return EXIT_OUTPUT;
    }
    if (!naming_open(&run->naming, &run->firing, &run->options) || !open_user(run)) {
        return EXIT_USAGE;
    }
    run->common.ignores_client_file = run->options.is_agents;
    run->common.is_patient = run->options.is_agents;
    int code = common_open(&run->common, &run->client);
    if (code != OPTIONS_GO_ON) {
        return code;
    }
    (void)signal(SIGPIPE, SIG_IGN); /* a closed log pipe must not kill this process and so stop the job */
    if (!control_open(&run->control, &run->options, &run->heritage)) {
        return 126;
    }
    bool is_ready = run->options.is_agents
                        ? accept_handover(run)
                        : run_options_name_lock(&run->options, baton_holder(run->client)) && run_prepare(run);
    return is_ready ? OPTIONS_GO_ON : EXIT_USAGE;
}

/* Ends the process with the signal `number`, so that the calling shell sees that it was interrupted, as by ^C. In PID 1
 * the signal has no effect, and the function returns. */
static void die_of(int number)
{
    sigset_t only;
    (void)sigemptyset(&only);
    (void)sigaddset(&only, number);
    (void)signal(number, SIG_DFL);
    (void)raise(number);
    (void)sigprocmask(SIG_UNBLOCK, &only, nullptr);
}

int command_run(int argc, char **argv)
{
    struct run run = {
        .options = RUN_OPTIONS_UNSET, .control = {.events = -1, .signals = -1}, .report = {.command_exit_code = -1}};
    job_heritage_get(&run.heritage);
    command_log_to(run_log, &run.options);
    int code = parse(argc, argv, &run.options, &run.common);
    code = code == OPTIONS_GO_ON ? run_open(&run) : code;
    if (code == OPTIONS_GO_ON) {
        run_loop(&run);
        if (run.options.status_file != nullptr) {
            (void)run_status_write(&run);
        }
        if (run.options.is_agents) {
            run_progress_exited(&run);
        }
        code = run.report.exit_code;
    }
    handover_close(&run.handover);
    baton_close(run.client);
    control_close(&run.control);
    user_close(run.user);
    log_queue_flush(LOG_QUEUE_EXIT_MS);
    command_log_to(nullptr, nullptr);
    client_arena_close(run.options.arena);
    if (run.dies_of != 0) {
        die_of(run.dies_of);
    }
    return code;
}
