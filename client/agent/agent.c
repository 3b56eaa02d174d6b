/* `baton agent`: beginning and end.
 *
 * The agent asks for locks, but confirms none and runs no job itself. So a job has the whole promise of `baton run`, and whatever
 * befalls the agent, what runs goes on under its lock, to its end. */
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
#include "agent/process.h"
#include "baton.h"
#include "command/run/clock.h"
#include "common/errors.h"
#include "common/options.h"

enum { EXIT_CONFIG = 78 }; /* as in sysexits.h; a service manager needn't try again */

static int signals_open(void)
{
    static const int numbers[] = {SIGTERM, SIGINT, SIGHUP, SIGCHLD};
    sigset_t set;
    (void)sigemptyset(&set);
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        (void)sigaddset(&set, numbers[i]);
        (void)signal(numbers[i], SIG_DFL); /* an ignored SIGCHLD would take the exit codes with it */
    }
    (void)signal(SIGPIPE, SIG_IGN);
    (void)sigprocmask(SIG_SETMASK, &set, NULL);
    return signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

static void print_firings(const struct config_job *job, int64_t now_s)
{
    enum { FIRINGS = 3 };
    int64_t at_s = now_s;
    printf("%s", job->schedule);
    for (int i = 0; i < FIRINGS && timetable_next(&job->timetable, at_s, &at_s); i++) {
        int64_t offset_min = zone_offset(job->timetable.zone, at_s) / 60;
        char local[32];
        run_time_format_s(at_s + offset_min * 60, local);
        local[strcspn(local, "Z")] = 0;
        int64_t away_min = offset_min < 0 ? -offset_min : offset_min;
        printf("  %s%c%02d:%02d", local, offset_min < 0 ? '-' : '+', (int)(away_min / 60), (int)(away_min % 60));
    }
    putchar('\n');
}

static int check(const struct config *config, int64_t now_s)
{
    if (config->awaited != NULL) {
        command_complain("%s", config->awaited);
        return EXIT_CONFIG;
    }
    for (int i = 0; i < config->warning_count; i++) {
        command_complain("%s", config->warnings[i]);
    }
    for (int i = 0; i < config->job_count; i++) {
        print_firings(&config->jobs[i], now_s);
    }
    return fflush(stdout) == 0 ? EXIT_DONE : EXIT_OUTPUT;
}

/* systemd sets STATE_DIRECTORY, to a list if the unit has several. */
static struct sync *sync_start(void)
{
    const char *directory = getenv("STATE_DIRECTORY");
    char path[PATH_MAX];
    bool has_state = directory != NULL && directory[0] == '/' &&
                     snprintf(path, sizeof path, "%.*s", (int)strcspn(directory, ":"), directory) < PATH_MAX;
    return sync_open(has_state ? path : NULL);
}

/* EXIT_DONE: it is ready. */
static int begin(struct agent *agent, struct config *config)
{
    char why[256];
    agent->signals = signals_open();
    agent->clock = timerfd_create(CLOCK_REALTIME, TFD_CLOEXEC | TFD_NONBLOCK);
    agent->channels = epoll_create1(EPOLL_CLOEXEC);
    process_raise_file_limit();
    agent->sync = sync_start();
    agent->link = link_open();
    if (agent->signals < 0 || agent->clock < 0 || agent->channels < 0 || agent->sync == NULL || agent->link == NULL ||
        !agent_take_config(agent, config)) {
        command_complain("the agent can't start: %s", strerror(errno));
        config_close(config);
        return EXIT_OUTPUT;
    }
    if (!agent_open_web(agent, NULL, why, sizeof why)) {
        if (config->is_listen_given) {
            command_complain("%s", why);
            return EXIT_OUTPUT;
        }
        log_event(&agent->log, LOG_WARNING, "monitoring endpoint not started", "reason", why, NULL);
    }
    return EXIT_DONE;
}

static void end(struct agent *agent)
{
    web_close(agent->web);
    sync_close(agent->sync);
    link_close(agent->link);
    agent_free_job_states(agent);
    config_close(agent->config);
    (void)close(agent->signals);
    (void)close(agent->clock);
    (void)close(agent->channels);
}

/* --crontab overrides BATON_CONFIG, but not --config. */
static int choose_file(struct agent *agent, const char *crontab, bool is_system)
{
    const char *inherited = getenv("BATON_CONFIG");
    if (crontab != NULL && agent->path != NULL && (inherited == NULL || strcmp(inherited, agent->path) != 0)) {
        command_complain("give --config or --crontab, not both: a crontab takes every key in a # baton: comment");
    } else if (crontab == NULL && is_system) {
        command_complain("--system needs --crontab FILE");
    } else if (crontab == NULL && agent->path == NULL) {
        command_complain("no jobs given: baton agent --config FILE, or --crontab FILE (see baton agent --help)");
    } else {
        agent->path = crontab != NULL ? crontab : agent->path;
        agent->format = crontab == NULL ? CONFIG_YAML : is_system ? CONFIG_SYSTEM_CRONTAB : CONFIG_CRONTAB;
        return OPTIONS_GO_ON;
    }
    return EXIT_USAGE;
}

static int parse(int argc, char **argv, struct agent *agent, bool *only_check)
{
    const char *crontab = NULL;
    bool is_system = false;
    const struct option_entry entries[] = {
        {"config", 'c', "FILE", "YAML file with this host's jobs", .text = &agent->path, .variable = "BATON_CONFIG"},
        {"crontab", 0, "FILE", "read the jobs from a crontab instead", .text = &crontab},
        {"system", 0, NULL, "the crontab has a user column, as /etc/crontab does", .flag = &is_system},
        {"check", 0, NULL, "only validate FILE, warn of likely mistakes, and print the\nnext firings",
         .flag = only_check},
        {0},
    };
    const struct usage usage = {
        .name = "agent",
        .arguments = "",
        .about =
            "Runs jobs on a timetable. Each firing runs on one of the hosts that have the job.\n"
            "\n"
            "A host that is refused stands by, and takes over if the job allows more attempts.\n"
            "\n"
            "SIGHUP reloads FILE: running commands are not affected, and an invalid FILE changes nothing. SIGTERM "
            "lets\n"
            "running commands finish for their drain time, then stops them. SIGINT or a second SIGTERM stops them at\n"
            "once, and one more signal, a second later, kills them.",
        .example = "baton agent --config /etc/baton/agent.yaml\n"
                   "baton agent --crontab /etc/baton/crontab --system --check",
        .exits = "78   FILE is invalid",
        .options = entries,
    };
    struct arguments arguments;
    int code = options_parse(&usage, argc, argv, &arguments);
    return code == OPTIONS_GO_ON ? choose_file(agent, crontab, is_system) : code;
}

int command_agent(int argc, char **argv)
{
    struct agent agent = {.signals = -1, .clock = -1, .channels = -1};
    bool only_check = false;
    int code = parse(argc, argv, &agent, &only_check);
    if (code != OPTIONS_GO_ON) {
        return code;
    }
    char why[CONFIG_WHY_BYTES];
    agent.began = agent.now = run_now();
    struct config *config = config_load(agent.path, agent.format, agent.now.wall_ms / 1000, why);
    if (config == NULL) {
        command_complain("%s", why);
        return EXIT_CONFIG;
    }
    if (only_check) {
        code = check(config, agent.now.wall_ms / 1000);
        config_close(config);
        return code;
    }
    code = begin(&agent, config);
    if (code == EXIT_DONE) {
        log_event(&agent.log, LOG_INFO, "started", "version", BATON_VERSION, "holder", config->holder, "jobs",
                  LOG_NUMBER(config->job_count), "listen", agent.web != NULL ? config->listen : NULL, NULL);
        agent_loop(&agent);
        log_event(&agent.log, LOG_INFO, "stopped", NULL);
    }
    end(&agent);
    return code;
}
