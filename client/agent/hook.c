/* Runs a job's `on_failure` command (a *hook*) after an attempt has failed on this host. At most HOOKS_PER_SCHEDULE run
 * at once for a job, and further ones are dropped with a warning. A hook holds no lock, and only a stopping agent waits
 * for it. */
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent/agent.h"
#include "agent/process.h"
#include "base/clock.h"
#include "base/sandbox.h"
#include "run/output/relay.h"

enum { HOOKS_PER_SCHEDULE = 8 };

/* A hook first waits for `preparation`, the task that reads the job's user and environment file, and then runs as a
 * process. Its time limit covers both phases. */
struct hook {
    struct hook *next;
    struct task *preparation;
    struct words environment;
    int input;            /* the descriptor for its standard input; -1: none */
    pid_t pid;            /* 0: not started yet */
    uint64_t deadline_ms; /* CLOCK_BOOTTIME */
    bool was_killed;
    char schedule[BATON_NAME_MAX + 1];
    char occurrence[FIRING_NAME_BYTES];
};

static void warn(struct agent *agent, const char *schedule, const char *occurrence, const char *reason)
{
    log_event(&agent->log, LOG_WARNING, "on_failure failed", "schedule", schedule, "occurrence", occurrence, "reason",
              reason, "hint", sandbox_is_active() ? sandbox_advice() : nullptr, nullptr);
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

/* Adds the environment variables that the job's own command would get. A name keeps its first value, so the sources are
 * read from the highest precedence to the lowest. */
void hook_add_job(struct words *environment, const struct preparation *preparation)
{
    const struct config_job *job = preparation->job;
    const struct user *user = preparation->user;
    const struct words *file_variables = &preparation->file.variables;
    for (size_t i = 0; i < file_variables->count; i++) {
        if (config_job_allows_override(job, file_variables->list[i])) {
            words_set_if_absent(environment, file_variables->list[i]);
        }
    }
    char **variables = config_job_environment(job);
    environment->is_broken = environment->is_broken || variables == nullptr;
    for (size_t i = 0; variables != nullptr && variables[i] != nullptr; i++) {
        words_set_if_absent(environment, variables[i]);
    }
    free((void *)variables);
    const char *const names[] = {"HOME", "USER", "LOGNAME"};
    for (size_t i = 0; user != nullptr && i < _Countof(names); i++) {
        char variable[PATH_MAX];
        (void)snprintf(variable, sizeof variable, "%s=%s", names[i], i == 0 ? user->home : user->name);
        words_set_if_absent(environment, variable);
    }
    if (!job->has_clean_environment) {
        words_inherit(environment, user == nullptr || user->is_caller);
    } else if (getenv(CLIENT_FILE_VARIABLE) != nullptr) {
        char variable[sizeof CLIENT_FILE_VARIABLE + PATH_MAX];
        (void)snprintf(variable, sizeof variable, CLIENT_FILE_VARIABLE "=%s", getenv(CLIENT_FILE_VARIABLE));
        words_set_if_absent(environment, variable);
    }
}

void hook_add_firing(struct words *environment, const struct pending *pending, const struct config *config,
                     const struct config_job *job)
{
    char planned_at[CLOCK_TEXT_BYTES];
    clock_format_s(pending->planned_at_s, planned_at);
    words_add(environment, "BATON_SCHEDULE=%s", job->schedule);
    words_add(environment, "BATON_OCCURRENCE=%s", pending->firing.name);
    words_add(environment, "BATON_PLANNED_AT=%s", planned_at);
    words_add(environment, "BATON_HOLDER=%s", config->holder);
    if (job->prefix != nullptr) {
        words_add(environment, "BATON_PREFIX=%s", job->prefix);
    }
}

/* Starts the hook's process. If the job's output is labelled, a relay process labels the hook's output in the same way.
 * The relay exits by itself, and the agent's loop reaps it. */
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
    process.output_fds = options.is_labelled ? relay.fds : nullptr;
    pid_t pid = process_start(&process);
    int error = errno;
    relay_close(&relay);
    errno = error;
    return pid;
}

/* Starts a hook whose preparation has finished. On failure, logs the reason and returns false. The hook runs even if
 * the environment file is unreadable, since that may be the very failure that it has to report. A misread
 * line is an error in the job's definition, and so stops all of its commands: a cleanup could do harm without that
 * variable. */
static bool start(struct agent *agent, struct hook *hook, const struct preparation *preparation)
{
    const struct config_job *job = preparation->job;
    if (preparation->lacks_user || preparation->is_misread) {
        warn(agent, hook->schedule, hook->occurrence,
             preparation->lacks_user ? preparation->why : preparation->file.message);
        return false;
    }
    struct words arguments = {0};
    for (char **word = job->spec.on_failure; *word != nullptr; word++) {
        words_add(&arguments, "%s", *word);
    }
    hook_add_job(&hook->environment, preparation);
    hook->pid = start_process(hook, preparation->config, job,
                              (struct process){.program = job->spec.on_failure[0],
                                               .arguments = &arguments,
                                               .environment = &hook->environment,
                                               .input_fd = hook->input,
                                               .user = preparation->user,
                                               .directory = job->spec.directory});
    if (hook->pid < 0) {
        char why[256];
        (void)snprintf(why, sizeof why, "it can't be started: %s", strerror(errno));
        warn(agent, hook->schedule, hook->occurrence, why);
    }
    words_close(&arguments);
    return hook->pid > 0;
}

static void hook_free(struct hook *hook)
{
    task_close(&hook->preparation);
    words_close(&hook->environment);
    if (hook->input >= 0) {
        (void)close(hook->input);
    }
    free(hook);
}

void hook_start(struct agent *agent, const struct pending *pending, const struct outcome *outcome, int *input)
{
    const struct config_job *job = pending->job;
    const char *occurrence = pending->firing.name;
    int running = 0;
    for (const struct hook *other = agent->hooks; other != nullptr; other = other->next) {
        running += strcmp(other->schedule, job->schedule) == 0;
    }
    if (running >= HOOKS_PER_SCHEDULE) {
        warn(agent, job->schedule, occurrence, "not started: too many earlier ones are still running");
        return;
    }
    struct task *preparation = preparation_start(agent->tasks, pending->config, job);
    struct hook *hook = preparation != nullptr ? malloc(sizeof *hook) : nullptr;
    if (hook == nullptr) {
        task_close(&preparation);
        warn(agent, job->schedule, occurrence, "not started: too many lookups of its user or file hang");
        return;
    }
    *hook = (struct hook){.next = agent->hooks,
                          .preparation = preparation,
                          .input = *input,
                          .deadline_ms = agent->now.boot_ms + HOOK_LIMIT_MS};
    *input = -1;
    (void)snprintf(hook->schedule, sizeof hook->schedule, "%s", job->schedule);
    (void)snprintf(hook->occurrence, sizeof hook->occurrence, "%s", occurrence);
    add_facts(&hook->environment, outcome);
    hook_add_firing(&hook->environment, pending, pending->config, job);
    agent->hooks = hook;
}

static void report(struct agent *agent, const struct hook *hook, int wait_status)
{
    char why[128];
    int error = process_take_error(hook->pid);
    int code = WIFEXITED(wait_status) ? WEXITSTATUS(wait_status) : 128 + WTERMSIG(wait_status);
    (void)snprintf(why, sizeof why, "exit code %d%s%s%s", code,
                   code == PROCESS_NOT_FOUND        ? ": not found"
                   : code == PROCESS_NOT_EXECUTABLE ? ": not executable"
                                                    : "",
                   error != 0 ? ": " : "", error != 0 ? strerror(error) : "");
    if (code != 0) {
        warn(agent, hook->schedule, hook->occurrence, hook->was_killed ? "killed after its time limit" : why);
    }
}

void hooks_reap(struct agent *agent, pid_t pid, int wait_status)
{
    for (struct hook **link = &agent->hooks; *link != nullptr; link = &(*link)->next) {
        struct hook *hook = *link;
        if (hook->pid == pid) {
            report(agent, hook, wait_status);
            *link = hook->next;
            hook_free(hook);
            return;
        }
    }
}

/* Starts the hook's process once its preparation has finished, and kills the process if `is_over`. Returns false if the
 * hook could not be started, or was not prepared in time. The caller must then free the hook. */
static bool tend(struct agent *agent, struct hook *hook, bool is_over)
{
    const struct preparation *preparation = task_result(hook->preparation);
    if (hook->pid == 0 && is_over) {
        warn(agent, hook->schedule, hook->occurrence, "not started: its user or environment_file was not read in time");
        return false;
    }
    if (preparation != nullptr && !start(agent, hook, preparation)) {
        return false;
    }
    if (preparation != nullptr) {
        task_close(&hook->preparation);
    }
    if (is_over && !hook->was_killed) {
        (void)kill(-hook->pid, SIGKILL);
        hook->was_killed = true;
    }
    return true;
}

uint64_t hooks_tend(struct agent *agent, bool kills_all)
{
    uint64_t wake_ms = UINT64_MAX;
    for (struct hook **link = &agent->hooks, *hook; (hook = *link) != nullptr;) {
        if (!tend(agent, hook, kills_all || hook->deadline_ms <= agent->now.boot_ms)) {
            *link = hook->next;
            hook_free(hook);
            continue;
        }
        if (!hook->was_killed && hook->deadline_ms - agent->now.boot_ms < wake_ms) {
            wake_ms = hook->deadline_ms - agent->now.boot_ms;
        }
        link = &hook->next;
    }
    return wake_ms;
}
