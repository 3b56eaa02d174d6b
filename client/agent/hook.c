/* on_failure: a command for each attempt that failed on this host. It holds no lock, and nothing waits for it but a stop. */
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "agent/agent.h"
#include "agent/process.h"
#include "base/clock.h"
#include "base/sandbox.h"
#include "run/output/relay.h"
#include "run/spec/environment_file.h"

enum { HOOKS_PER_SCHEDULE = 8 };

struct hook {
    struct hook *next;
    pid_t pid;
    uint64_t deadline_ms; /* CLOCK_BOOTTIME */
    bool was_killed;
    char schedule[BATON_NAME_MAX + 1];
    char occurrence[FIRING_NAME_BYTES];
};

static void warn(struct agent *agent, const char *schedule, const char *occurrence, const char *reason)
{
    log_event(&agent->log, LOG_WARNING, "on_failure failed", "schedule", schedule, "occurrence", occurrence, "reason",
              reason, "hint", sandbox_is_active() ? sandbox_advice() : NULL, NULL);
}

static void add_number(struct words *environment, const char *name, int64_t number)
{
    if (number >= 0) {
        words_add(environment, "%s=%" PRId64, name, number);
    } else {
        words_add(environment, "%s=", name);
    }
}

static void add_facts(struct words *environment, const struct outcome *outcome)
{
    words_add(environment, "BATON_OUTCOME=%s", outcome_run_names[outcome->run]);
    words_add(environment, "BATON_REASON=%s", outcome->reason);
    words_add(environment, "BATON_MESSAGE=%s", outcome->text);
    add_number(environment, "BATON_ATTEMPT", outcome->attempt);
    add_number(environment, "BATON_ATTEMPTS_LEFT", outcome->attempts_left);
    add_number(environment, "BATON_EXIT_CODE", outcome->exit_code);
}

/* What the job's command gets, in the same order of precedence. */
static void add_job(struct words *environment, const struct config_job *job, const struct user *user,
                    const struct words *file_variables)
{
    for (size_t i = 0; i < file_variables->count; i++) {
        if (config_job_allows_override(job, file_variables->list[i])) {
            words_set(environment, file_variables->list[i]);
        }
    }
    char **variables = config_job_environment(job);
    environment->is_broken = environment->is_broken || variables == NULL;
    for (size_t i = 0; variables != NULL && variables[i] != NULL; i++) {
        words_set(environment, variables[i]);
    }
    free((void *)variables);
    const char *const names[] = {"HOME", "USER", "LOGNAME"};
    for (size_t i = 0; user != NULL && i < sizeof names / sizeof names[0]; i++) {
        char variable[PATH_MAX];
        (void)snprintf(variable, sizeof variable, "%s=%s", names[i], i == 0 ? user->home : user->name);
        words_set(environment, variable);
    }
    if (!job->has_clean_environment) {
        words_inherit(environment, user == NULL || user->is_caller);
    } else if (getenv(CLIENT_FILE_VARIABLE) != NULL) {
        char variable[sizeof CLIENT_FILE_VARIABLE + PATH_MAX];
        (void)snprintf(variable, sizeof variable, CLIENT_FILE_VARIABLE "=%s", getenv(CLIENT_FILE_VARIABLE));
        words_set(environment, variable);
    }
}

void hook_add_environment(struct words *environment, const struct pending *pending, const struct config *config,
                          const struct config_job *job, const struct user *user, const struct words *file_variables)
{
    char planned_at[CLOCK_TEXT_BYTES];
    clock_format_s(pending->planned_at_s, planned_at);
    words_add(environment, "BATON_SCHEDULE=%s", job->schedule);
    words_add(environment, "BATON_OCCURRENCE=%s", pending->firing.name);
    words_add(environment, "BATON_PLANNED_AT=%s", planned_at);
    words_add(environment, "BATON_HOLDER=%s", config->holder);
    if (job->prefix != NULL) {
        words_add(environment, "BATON_PREFIX=%s", job->prefix);
    }
    add_job(environment, job, user, file_variables);
}

/* What it prints is labelled like the job's output. Its relay ends by itself, and the agent's loop reaps it. */
static pid_t start_process(const struct hook *hook, const struct config *config, const struct config_job *job,
                           struct process process)
{
    struct relay relay = {0};
    const struct relay_options options = {.is_labelled = job->spec.is_labelled || config->logs_json,
                                          .is_json = config->logs_json,
                                          .is_detached = true,
                                          .schedule = hook->schedule,
                                          .occurrence = hook->occurrence,
                                          .source = "on_failure",
                                          .user = process.user};
    if (options.is_labelled && !relay_open(&relay, &options)) {
        return -1;
    }
    process.output_fds = options.is_labelled ? relay.fds : NULL;
    pid_t pid = process_start(&process);
    int error = errno;
    relay_close(&relay);
    errno = error;
    return pid;
}

/* False: `why` says why not. */
static bool start(struct hook *hook, const struct pending *pending, const struct outcome *outcome, int input, char *why,
                  size_t why_size)
{
    const struct config *config = pending->config;
    const struct config_job *job = pending->job;
    struct user *user = job->spec.user != NULL ? user_open(job->spec.user, why, why_size) : NULL;
    if (job->spec.user != NULL && user == NULL) {
        return false;
    }
    struct words arguments = {0};
    struct words environment = {0};
    for (char **word = job->spec.on_failure; *word != NULL; word++) {
        words_add(&arguments, "%s", *word);
    }
    add_facts(&environment, outcome);
    struct environment_file file = {0};
    /* It also runs without the file, whose absence may be the failure to report. */
    (void)environment_file_read(&file, job->spec.environment_file, config_job_owner(job));
    hook_add_environment(&environment, pending, config, job, user, &file.variables);
    environment_file_close(&file);
    hook->pid = start_process(hook, config, job,
                              (struct process){.program = job->spec.on_failure[0],
                                               .arguments = &arguments,
                                               .environment = &environment,
                                               .input_fd = input,
                                               .user = user,
                                               .directory = job->spec.directory});
    (void)snprintf(why, why_size, "it can't be started: %s", strerror(errno));
    words_close(&arguments);
    words_close(&environment);
    user_close(user);
    return hook->pid > 0;
}

void hook_start(struct agent *agent, const struct pending *pending, const struct outcome *outcome, int input)
{
    const struct config_job *job = pending->job;
    const char *occurrence = pending->firing.name;
    int running = 0;
    for (const struct hook *other = agent->hooks; other != NULL; other = other->next) {
        running += strcmp(other->schedule, job->schedule) == 0;
    }
    if (running >= HOOKS_PER_SCHEDULE) {
        warn(agent, job->schedule, occurrence, "not started: too many earlier ones are still running");
        return;
    }
    char why[256] = "out of memory";
    struct hook *hook = malloc(sizeof *hook);
    if (hook != NULL) {
        *hook = (struct hook){.next = agent->hooks, .deadline_ms = agent->now.boot_ms + HOOK_LIMIT_MS};
        (void)snprintf(hook->schedule, sizeof hook->schedule, "%s", job->schedule);
        (void)snprintf(hook->occurrence, sizeof hook->occurrence, "%s", occurrence);
        if (start(hook, pending, outcome, input, why, sizeof why)) {
            agent->hooks = hook;
            return;
        }
    }
    warn(agent, job->schedule, occurrence, why);
    free(hook);
}

static void report(struct agent *agent, const struct hook *hook, int wait_status)
{
    char why[64];
    int code = WIFEXITED(wait_status) ? WEXITSTATUS(wait_status) : 128 + WTERMSIG(wait_status);
    (void)snprintf(why, sizeof why, "exit code %d%s", code,
                   code == PROCESS_NOT_FOUND        ? ": not found"
                   : code == PROCESS_NOT_EXECUTABLE ? ": not executable"
                                                    : "");
    if (code != 0) {
        warn(agent, hook->schedule, hook->occurrence, hook->was_killed ? "killed after its time limit" : why);
    }
}

void hooks_reap(struct agent *agent, pid_t pid, int wait_status)
{
    for (struct hook **link = &agent->hooks; *link != NULL; link = &(*link)->next) {
        struct hook *hook = *link;
        if (hook->pid == pid) {
            report(agent, hook, wait_status);
            *link = hook->next;
            free(hook);
            return;
        }
    }
}

uint64_t hooks_tend(struct agent *agent, bool kills_all)
{
    uint64_t wake_ms = UINT64_MAX;
    for (struct hook *hook = agent->hooks; hook != NULL; hook = hook->next) {
        if (!hook->was_killed && (kills_all || hook->deadline_ms <= agent->now.boot_ms)) {
            (void)kill(-hook->pid, SIGKILL);
            hook->was_killed = true;
        }
        if (!hook->was_killed && hook->deadline_ms - agent->now.boot_ms < wake_ms) {
            wake_ms = hook->deadline_ms - agent->now.boot_ms;
        }
    }
    return wake_ms;
}
