#include "agent/launch.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/run_defaults.h"
#include "time/duration.h"

/* ---- arguments ---- */

static void add(struct words *arguments, const char *name, const char *value)
{
    if (value != NULL) {
        words_add(arguments, "%s", name);
        words_add(arguments, "%s", value);
    }
}

static void add_number(struct words *arguments, const char *name, uint64_t number)
{
    if (number != 0) {
        words_add(arguments, "%s", name);
        words_add(arguments, "%" PRIu64, number);
    }
}

static void add_duration(struct words *arguments, const char *name, uint64_t ms)
{
    if (ms != 0) {
        char text[32];
        duration_format(ms, text, sizeof text);
        add(arguments, name, text);
    }
}

/* The agent declares the timetable itself. Its firings must not, or two hosts with different files would take turns. */
static void add_timetable(struct words *arguments, const struct config_job *job)
{
    if (job->timetable.every_s != 0) {
        add_duration(arguments, "--every", (uint64_t)job->timetable.every_s * 1000);
    } else {
        add(arguments, "--cron", job->cron);
        add(arguments, "--timezone", job->timetable.zone->name);
    }
    add_duration(arguments, "--window", job->window_ms);
    add_number(arguments, "--attempts", job->attempts > 1 ? job->attempts : 0);
    add_duration(arguments, "--retry-delay", job->retry_delay_ms);
    words_add(arguments, "--keep-timetable");
}

bool launch_gives_margin(const struct config_job *job)
{
    return job->window_ms != 0 || job->margin_ms != RUN_MARGIN_MS;
}

static void arguments_make(struct words *arguments, const struct launch *launch)
{
    const struct config *config = launch->config;
    const struct config_job *job = launch->job;
    char margin[32];
    duration_format(job->margin_ms, margin, sizeof margin);
    add(arguments, "baton", "run");
    add(arguments, "--occurrence", launch->occurrence);
    add(arguments, "--holder", config->holder);
    add(arguments, "--endpoint", config->endpoints);
    add(arguments, "--token-file", config->token_file);
    add(arguments, "--ca-file", config->ca_file);
    add(arguments, "--status-file", launch->status_file);
    add_number(arguments, "--progress-fd", SPAWNER_PROGRESS_FD);
    add(arguments, "--log-level", "error"); /* the agent says what became of it */
    add_timetable(arguments, job);
    words_add(arguments, "--standby");
    add_duration(arguments, "--ttl", launch->ttl_ms);
    add_duration(arguments, "--wait", launch->wait_ms);
    add_duration(arguments, "--estimate", job->estimate_ms);
    add(arguments, "--margin", launch_gives_margin(job) ? margin : NULL);
    add_duration(arguments, "--max-runtime", job->max_runtime_ms);
    add_duration(arguments, "--kill-after", job->kill_after_ms);
    add_number(arguments, "--retry", job->retry);
    add(arguments, "--user", job->user);
    add(arguments, "--directory", job->directory);
    add_number(arguments, "--input-fd", job->input != NULL ? SPAWNER_INPUT_FD : 0);
    if (job->has_clean_environment) {
        words_add(arguments, "--clean-environment");
    }
    add(arguments, job->schedule, "--");
    for (char **word = job->command; *word != NULL; word++) {
        words_add(arguments, "%s", *word);
    }
}

/* ---- comparing ---- */

static bool is_same_text(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

static bool is_same_list(char *const *a, char *const *b)
{
    for (; a != NULL && b != NULL && is_same_text(*a, *b); a++, b++) {
        if (*a == NULL) {
            return true;
        }
    }
    return a == NULL && b == NULL;
}

bool launch_is_same(const struct config *config, const struct config_job *job, const struct config *other_config,
                    const struct config_job *other_job)
{
    struct words one = {0};
    struct words other = {0};
    arguments_make(&one, &(struct launch){config, job, .ttl_ms = job->ttl_ms, .wait_ms = job->wait_ms});
    arguments_make(
        &other, &(struct launch){other_config, other_job, .ttl_ms = other_job->ttl_ms, .wait_ms = other_job->wait_ms});
    char **variables = config_job_environment(job);
    char **other_variables = config_job_environment(other_job);
    bool is_same = !one.is_broken && !other.is_broken && is_same_list(one.list, other.list) && variables != NULL &&
                   is_same_list(variables, other_variables) && is_same_text(job->input, other_job->input);
    free((void *)variables);
    free((void *)other_variables);
    words_close(&one);
    words_close(&other);
    return is_same;
}

/* ---- the process ---- */

/* The job's variables are wrapped, so that none of them, such as http_proxy, has an effect on `baton run`. */
static pid_t start(struct spawner *spawner, const struct launch *launch, struct spawn spawn)
{
    struct words arguments = {0};
    struct words variables = {0};
    arguments_make(&arguments, launch);
    char **environment = config_job_environment(launch->job);
    variables.is_broken = environment == NULL;
    for (char **variable = environment; variable != NULL && *variable != NULL; variable++) {
        words_add(&variables, RUN_JOB_ENV_PREFIX "%s", *variable);
    }
    free((void *)environment);
    spawn.arguments = &arguments;
    spawn.variables = &variables;
    spawn.input = launch->job->input;
    pid_t pid = spawner_start(spawner, &spawn);
    words_close(&arguments);
    words_close(&variables);
    return pid;
}

/* Closes the process's end, and the agent's too if there is no process. Returns the agent's. */
static int keep_end(const int ends[2], pid_t pid)
{
    int error = errno;
    for (int i = pid > 0 ? 1 : 0; i < 2 && ends[i] >= 0; i++) {
        (void)close(ends[i]);
    }
    errno = error;
    return pid > 0 ? ends[0] : -1;
}

/* A spawner that did not respond may still start the process. False: that has read the handover already. */
static bool recall_handover(int socket)
{
    char byte;
    int error = errno;
    bool is_recalled = recv(socket, &byte, 1, MSG_DONTWAIT) == 1; /* discards the whole message */
    errno = error;
    return is_recalled;
}

pid_t launch_start(struct spawner *spawner, const struct launch *launch, struct launched *launched)
{
    int progress[2] = {-1, -1};
    int relay[2] = {-1, -1};
    bool is_ready = pipe2(progress, O_CLOEXEC) == 0 && fcntl(progress[0], F_SETFL, O_NONBLOCK) == 0 &&
                    socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, relay) == 0 &&
                    handover_send(relay[0], launch->handover);
    pid_t pid =
        is_ready ? start(spawner, launch, (struct spawn){.progress_fd = progress[1], .relay_fd = relay[1]}) : -1;
    launched->is_key_taken = is_ready && pid < 0 && !recall_handover(relay[1]);
    launched->progress_fd = keep_end(progress, pid);
    launched->relay_fd = keep_end(relay, pid);
    return pid;
}
