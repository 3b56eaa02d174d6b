/* The command line, startup and shutdown of `baton agent`.
 *
 * The agent requests locks, but a `baton run` process confirms each grant and runs the job. So every job has all the
 * guarantees of `baton run`, and a running job continues under its lock even if the agent's process dies. */
#include "agent/agent.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/signalfd.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "agent/command.h"
#include "agent/config/reboot.h"
#include "agent/process.h"
#include "agent/sync/pre_stop.h"
#include "base/clock.h"
#include "base/log/log_line.h"
#include "base/options.h"
#include "baton.h"
#include "run/output/mail.h"
#include "shared/system/errors.h"

static void describe_job(const void *agent, const char *schedule, struct log_line *line)
{
    const struct job_state *job_state = agent_find_job_state(agent, schedule);
    const struct config_job *job = job_state != nullptr ? job_state->job : nullptr;
    if (job != nullptr && job->is_crontab_line) {
        char source[CONFIG_WHY_BYTES];
        (void)snprintf(source, sizeof source, "%s:%d", job->file->absolute, job->line);
        log_line_add(line, "source", source);
        log_line_add(line, "description", job->spec.description);
    }
}

static int signals_open(void)
{
    static const int numbers[] = {SIGTERM, SIGQUIT, SIGINT, SIGHUP, SIGUSR1, SIGUSR2, SIGCHLD};
    sigset_t set;
    (void)sigemptyset(&set);
    for (size_t i = 0; i < _Countof(numbers); i++) {
        (void)sigaddset(&set, numbers[i]);
        (void)signal(numbers[i], SIG_DFL); /* if SIGCHLD stayed ignored, the children's exit codes would be lost */
    }
    (void)signal(SIGPIPE, SIG_IGN);
    (void)sigprocmask(SIG_SETMASK, &set, nullptr);
    return signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

static void print_firings(const struct config_job *job, int64_t now_s)
{
    enum { FIRINGS = 3 };
    int64_t at_s = now_s;
    printf("%s", job->spec.id);
    for (int i = 0; i < FIRINGS && timetable_next(&job->timetable, at_s, &at_s); i++) {
        int64_t offset_min = zone_offset(job->timetable.zone, at_s) / 60;
        char local[32];
        clock_format_s(at_s + offset_min * 60, local);
        local[strcspn(local, "Z")] = 0;
        int64_t away_min = offset_min < 0 ? -offset_min : offset_min;
        printf("  %s%c%02d:%02d", local, offset_min < 0 ? '-' : '+', (int)(away_min / 60), (int)(away_min % 60));
    }
    putchar('\n');
}

static bool print_errors(const struct config *config)
{
    bool has_errors = config->error_count > 0;
    for (int i = 0; i < config->error_count; i++) {
        command_complain("%s", config->errors[i].message);
    }
    for (int i = 0; i < config->job_count; i++) {
        if (config->jobs[i].error != nullptr) {
            command_complain("%s", config->jobs[i].error);
            has_errors = true;
        }
    }
    for (int i = 0; i < config->files.count; i++) {
        has_errors = has_errors || config->files.list[i].is_absent;
    }
    return has_errors;
}

struct check_flags {
    bool is_wanted;
    bool is_strict;
};

static int check(const struct agent *agent, const struct config *config, bool is_strict)
{
    if (config->awaited != nullptr) {
        command_complain("%s", config->awaited);
        return EXIT_CONFIG;
    }
    for (int i = 0; i < config->warning_count; i++) {
        command_complain("%s", config->warnings[i]);
    }
    bool has_warned = !agent->options.is_portable && !request_check_policies(config);
    if (print_errors(config)) {
        return EXIT_CONFIG;
    }
    if (is_strict && (has_warned || config->warning_count > 0)) {
        command_complain("--strict: warnings count as errors");
        return EXIT_CONFIG;
    }
    for (int i = 0; i < config->job_count; i++) {
        const struct config_job *job = &config->jobs[i];
        print_firings(job, agent->now.wall_ms / 1000);
        if (job->is_crontab_line) {
            if (fflush(stdout) != 0) {
                return EXIT_OUTPUT;
            }
            command_complain("%s:%d: %s runs %s", job->file->path, job->line, job->spec.id, job->spec.command[2]);
        }
    }
    return fflush(stdout) == 0 ? EXIT_DONE : EXIT_OUTPUT;
}

static struct sync *sync_start(const struct config *config)
{
    char path[PATH_MAX];
    bool has_state = state_directory_find(path);
    json_t *ids = json_object();
    for (int i = 0; i < config->job_count; i++) {
        (void)json_object_set_new(ids, config->jobs[i].schedule, json_true());
    }
    const struct state_owner owner = {config->name, access(config->path, F_OK) == 0 ? config->path : "", ids};
    struct sync *sync = sync_open(has_state ? path : nullptr, &owner);
    json_decref(ids);
    return sync;
}

static void recall_given_up(struct agent *agent)
{
    char path[PATH_MAX];
    if (!given_up_open(&agent->given_up, state_directory_find(path) ? path : nullptr, agent->config->name)) {
        log_event(&agent->log, LOG_WARNING, "state file not read: firings that this host has given up may start",
                  "file", agent->given_up.path, nullptr);
    }
}

/* Opens the agent's descriptors and threads, and activates `config`. Takes ownership of `config`, and may replace it
 * (`legacy_ids_restore`). Returns EXIT_DONE if the agent is ready, otherwise the exit code. */
static int begin(struct agent *agent, struct config *config)
{
    char why[256];
    agent->log.describe = describe_job;
    agent->log.context = agent;
    agent->signals = signals_open();
    agent->clock = timerfd_create(CLOCK_REALTIME, TFD_CLOEXEC | TFD_NONBLOCK);
    agent->channels = epoll_create1(EPOLL_CLOEXEC);
    agent->checks = epoll_create1(EPOLL_CLOEXEC);
    process_raise_file_limit();
    agent->sync = sync_start(config);
    agent->link = link_open();
    agent->tasks = tasks_open();
    agent->obstacles = obstacles_open();
    config = agent->sync != nullptr ? legacy_ids_restore(agent, config) : config;
    if (agent->signals < 0 || agent->clock < 0 || agent->channels < 0 || agent->checks < 0 || agent->sync == nullptr ||
        agent->link == nullptr || agent->tasks == nullptr || agent->obstacles == nullptr ||
        !agent_take_config(agent, config)) {
        command_complain("the agent can't start: %s", strerror(errno));
        config_close(config);
        return EXIT_OUTPUT;
    }
    recall_given_up(agent);
    if (!agent_open_web(agent, nullptr, why, sizeof why)) {
        if (config->is_listen_given) {
            command_complain("%s", why);
            return EXIT_OUTPUT;
        }
        log_event(&agent->log, LOG_WARNING, "monitoring endpoint not started", "reason", why, nullptr);
    }
    return EXIT_DONE;
}

/* Closes the background tasks and writes any unsaved state files. It waits only briefly for the tasks, so that a hung
 * file system does not block the exit. */
static void end_tasks(struct agent *agent)
{
    enum { PATIENCE_MS = 1000 };
    watch_close(&agent->watch);
    task_close(&agent->host_files.task);
    tasks_await(agent->tasks, PATIENCE_MS);
    state_writer_close(&agent->given_up_writer, agent->tasks, &agent->log);
    tasks_await(agent->tasks, PATIENCE_MS);
}

static void end(struct agent *agent)
{
    web_close(agent->web);
    sync_close(agent->sync);
    link_close(agent->link);
    if (agent->tasks != nullptr) {
        end_tasks(agent);
    }
    obstacles_close(agent->obstacles);
    agent->obstacles = nullptr;
    stop_detach(agent);
    tasks_close(agent->tasks);
    given_up_close(&agent->given_up);
    agent_free_job_states(agent);
    json_decref(agent->kept_jobs);
    config_close(agent->config);
    (void)close(agent->signals);
    (void)close(agent->clock);
    (void)close(agent->channels);
    (void)close(agent->checks);
}

static int serve(struct agent *agent, struct config *loaded)
{
    int code = begin(agent, loaded);
    if (code == EXIT_DONE) {
        const struct config *config = agent->config;
        log_event(&agent->log, LOG_INFO, "started", "version", BATON_VERSION, "holder", config->holder, "jobs",
                  LOG_NUMBER(config->job_count), "listen", agent->web != nullptr ? config->listen : nullptr, "name",
                  config->name, "client_file",
                  config->client_file.state == CLIENT_FILE_USED ? config->client_file.path : nullptr, nullptr);
        survivors_find(agent);
        agent->adopted.is_active =
            agent->options.format == CONFIG_SYSTEM_CRONTAB && receipts_are_expected(agent->options.paths);
        agent_loop(agent);
        if (!agent->detaches && !mail_await_senders()) {
            log_event(&agent->log, LOG_WARNING, "sendmail has not exited, and is left running", nullptr);
        }
        log_event(&agent->log, LOG_INFO, "stopped", nullptr);
    }
    end(agent);
    return code;
}

/* Removes and returns the last entry of a NULL-terminated list. Returns NULL if the list is empty. */
static const char *pop_last(const char **list)
{
    while (list[0] != nullptr && list[1] != nullptr) {
        list++;
    }
    const char *last = *list;
    *list = nullptr;
    return last;
}

/* Chooses between the YAML file and the crontabs of the command line. --crontab overrides a YAML file from
 * BATON_CONFIG, but together with --config it is a usage error. */
static int choose_file(struct agent *agent, const char *yaml, bool is_system)
{
    const char *crontab = agent->options.paths[0];
    const char *inherited = getenv("BATON_CONFIG");
    if (crontab != nullptr && yaml != nullptr && (inherited == nullptr || strcmp(inherited, yaml) != 0)) {
        command_complain("give --config or --crontab, not both: a crontab takes every key in a # baton: comment");
    } else if (crontab == nullptr && (is_system || agent->options.has_seconds)) {
        command_complain("%s needs --crontab FILE", is_system ? "--system" : "--seconds");
    } else if (crontab == nullptr && yaml == nullptr) {
        command_complain("no jobs given: baton agent --config FILE, or --crontab FILE (see baton agent --help)");
    } else {
        agent->options.is_tolerant = true;
        agent->options.paths[0] = crontab != nullptr ? crontab : yaml;
        agent->options.format = crontab == nullptr ? CONFIG_YAML : is_system ? CONFIG_SYSTEM_CRONTAB : CONFIG_CRONTAB;
        return OPTIONS_GO_ON;
    }
    return EXIT_USAGE;
}

static int parse(int argc, char **argv, struct agent *agent, struct check_flags *checks)
{
    const char *stopped = nullptr;
    const char *awaited = nullptr;
    bool is_system = false;
    const struct option_entry entries[] = {
        {"config", 'c', "FILE", "YAML file with this host's jobs", .text = agent->options.ignored_paths,
         .repeats_max = CONFIG_PATHS_MAX, .variable = "BATON_CONFIG"},
        {"crontab", 0, "FILE", "read the jobs from a crontab or a directory of\nthem instead; may be repeated",
         .text = agent->options.paths, .repeats_max = CONFIG_PATHS_MAX},
        {"system", 0, nullptr, "the crontab has a user column, as /etc/crontab does", .flag = &is_system},
        {"inherit", 0, nullptr, "give a crontab's jobs the agent's environment and directory",
         .flag = &agent->options.inherits},
        {"seconds", 0, nullptr,
         "read lines as supercronic does: up to seven time\nfields, and % is an ordinary character",
         .flag = &agent->options.has_seconds},
        {"set", 0, "KEY=VALUE", "set a default that the file doesn't set; may be repeated",
         .pairs = &agent->options.settings},
        {"check", 0, nullptr, "only validate FILE, warn of likely mistakes, and print the\nnext firings",
         .flag = &checks->is_wanted},
        {"portable", 0, nullptr, "with --check: skip what depends on this machine, such as\nusers, programs and paths",
         .flag = &agent->options.is_portable},
        {"strict", 0, nullptr, "with --check: fail on warnings too", .flag = &checks->is_strict},
        {"stop", 0, "DIR", "only send SIGTERM to the agent whose STATE_DIRECTORY\nis DIR, and wait for its exit",
         .text = &stopped},
        {"wait-idle", 0, "DIR", "only wait until that agent's running jobs have ended", .text = &awaited},
        {0},
    };
    const struct usage usage = {
        .name = "agent",
        .arguments = "",
        .about =
            "Runs jobs on a timetable. Each firing runs on one of the hosts that have the job,\n"
            "or with \"hosts: each\" on all of them in turn.\n"
            "\n"
            "A host that is refused stands by, and takes over if the job allows more attempts.\n"
            "\n"
            "SIGHUP and SIGUSR2 reload FILE. A crontab is also reloaded when it changes, as is YAML with include or\n"
            "watch: true.\n"
            "Running commands are not affected, and an invalid FILE keeps its old jobs. SIGTERM lets\n"
            "running commands finish for their drain time, then stops them. SIGINT or a second SIGTERM stops them at\n"
            "once, and one more signal, a second later, kills them. SIGUSR1 ends the agent and leaves them running.\n"
            "SIGQUIT is like SIGTERM, but a crontab's commands get no drain time unless they set one.",
        .example = "baton agent --config /etc/baton/agent.yaml\n"
                   "baton agent --crontab /etc/baton/crontab --system --check",
        .exits = "78   FILE is invalid",
        .options = entries,
    };
    struct arguments arguments;
    int code = options_parse(&usage, argc, argv, &arguments);
    if (code == OPTIONS_GO_ON && !checks->is_wanted && (checks->is_strict || agent->options.is_portable)) {
        command_complain("%s needs --check", checks->is_strict ? "--strict" : "--portable");
        return EXIT_USAGE;
    }
    if (code == OPTIONS_GO_ON && (stopped != nullptr) + (awaited != nullptr) + checks->is_wanted > 1) {
        command_complain("give only one of --check, --stop and --wait-idle");
        return EXIT_USAGE;
    }
    if (code == OPTIONS_GO_ON && (stopped != nullptr || awaited != nullptr)) {
        return pre_stop(stopped != nullptr ? stopped : awaited, stopped != nullptr);
    }
    return code == OPTIONS_GO_ON ? choose_file(agent, pop_last(agent->options.ignored_paths), is_system) : code;
}

int command_agent(int argc, char **argv)
{
    struct agent agent = {.signals = -1, .clock = -1, .channels = -1, .checks = -1};
    struct check_flags checks = {0};
    int code = parse(argc, argv, &agent, &checks);
    if (code != OPTIONS_GO_ON) {
        words_close(&agent.options.settings);
        return code;
    }
    char why[CONFIG_WHY_BYTES];
    struct config_verdict verdict;
    agent.began = agent.now = clock_now();
    agent.instance = (uint64_t)agent.now.wall_ms * 1000 + (uint64_t)getpid() % 1000;
    agent.options.is_check = checks.is_wanted;
    watch_open(&agent);
    struct config *config = config_load_first(&agent.options, agent.now.wall_ms / 1000, why, &verdict);
    agent.log.is_json = verdict.logs_json;
    command_log_to(agent.log.is_json && !checks.is_wanted ? log_complaint : nullptr, &agent.log);
    if (config == nullptr) {
        command_complain("%s", why);
        if (!checks.is_wanted) {
            agent_declare_failed_start(&agent, verdict.rejection);
        }
        code = EXIT_CONFIG;
    } else if (checks.is_wanted) {
        code = check(&agent, config, checks.is_strict);
        config_close(config);
    } else {
        code = serve(&agent, config);
    }
    command_log_to(nullptr, nullptr);
    log_flush();
    watch_close(&agent.watch);
    json_decref(agent.options.legacy_ids);
    words_close(&agent.options.settings);
    return code;
}
