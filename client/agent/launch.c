/* Builds the command line, environment and descriptors of a `baton run` process, and starts it by executing the agent's
 * own binary again.
 *
 * The agent hands the process either a lock that was just granted, or a stored turn to resume. A turn is stored on disk
 * before the reboot. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "agent/agent.h"
#include "agent/process.h"
#include "base/run_defaults.h"
#include "run/handover.h"
#include "run/spec/command_line.h"

enum { CHANNEL_FD = PROCESS_FIRST_FD, INPUT_FD };

static void add(struct words *arguments, const char *name, const char *value)
{
    if (value != nullptr) {
        words_add(arguments, "%s", name);
        words_add(arguments, "%s", value);
    }
}

static void add_keys(struct words *arguments, const struct config_job *job)
{
    spec_add_arguments(&job->spec, arguments);
    add(arguments, "--prefix", job->prefix);
    if (job->has_clean_environment) {
        words_add(arguments, "--clean-environment");
    }
}

/* Adds the arguments that don't come from the job's keys. survivors.c parses --holder, --endpoint, --handover and the
 * schedule id from running processes, which another release may have started, so their form must stay the same. */
static void add_settings(struct words *arguments, const struct pending *pending)
{
    const struct config *config = pending->config;
    add(arguments, "baton", "run");
    add(arguments, "--occurrence", pending->firing.name);
    add(arguments, "--holder", config->holder);
    add(arguments, "--endpoint", config->endpoints);
    add(arguments, "--token-file", config->token_file);
    add(arguments, "--ca-file", config->ca_file);
    add(arguments, "--handover", "--standby");
    words_add(arguments, "--progress-fd=%d", CHANNEL_FD);
    add(arguments, "--log-level", "error"); /* the agent logs the outcome itself */
    add(arguments, "--log-format", config->logs_json ? "json" : nullptr);
}

/* Adds the arguments for a resumed turn. Its command has already run, so `true` takes its place. `job` is NULL if the
 * job was removed. */
static void add_resumed_job(struct words *arguments, const char *schedule, const struct config_job *job)
{
    if (job != nullptr) {
        add_keys(arguments, job);
    }
    add(arguments, schedule, "--");
    words_add(arguments, "true");
}

static void add_job(struct words *arguments, const struct config_job *job)
{
    add_keys(arguments, job);
    if (job->input != nullptr) {
        words_add(arguments, "--input-fd=%d", INPUT_FD);
    }
    add(arguments, "--mailer", job->mailer);
    if (job->mails_only_failure) {
        words_add(arguments, "--mail-only-failure");
    }
    add(arguments, job->schedule, "--");
    for (char **word = job->spec.command; *word != nullptr; word++) {
        words_add(arguments, "%s", *word);
    }
}

/* Builds the environment of `baton run`. The job's variables get a prefix, which `baton run` removes for the command,
 * so that a variable such as http_proxy has no effect on `baton run` itself. */
static void add_variables(struct words *environment, const struct config_job *job)
{
    char **variables = config_job_environment(job);
    environment->is_broken = variables == nullptr;
    words_inherit(environment, true);
    for (size_t i = 0; variables != nullptr && variables[i] != nullptr; i++) {
        bool is_default = config_job_allows_override(job, variables[i]);
        words_add(environment, "%s%s", is_default ? RUN_DEFAULT_ENV_PREFIX : RUN_JOB_ENV_PREFIX, variables[i]);
    }
    free((void *)variables);
}

static void close_file(int fd)
{
    int error = errno;
    if (fd >= 0) {
        (void)close(fd);
    }
    errno = error;
}

/* Returns a descriptor of an in-memory file that contains `text`, or -1 with errno set. */
static int open_input(const char *text)
{
    int fd = memfd_create("input", MFD_CLOEXEC);
    if (fd >= 0 && pwrite(fd, text, strlen(text), 0) != (ssize_t)strlen(text)) {
        close_file(fd);
        errno = ENOMEM;
        return -1;
    }
    return fd;
}

static pid_t start(const struct pending *pending, const json_t *turn, int channel)
{
    const char *text = turn == nullptr ? pending->job->input : nullptr;
    int input = text != nullptr ? open_input(text) : -1;
    if (text != nullptr && input < 0) {
        return -1;
    }
    struct words arguments = {0};
    struct words environment = {0};
    add_settings(&arguments, pending);
    if (turn != nullptr) {
        add_resumed_job(&arguments, pending->job_state->schedule, pending->job_state->job);
    } else {
        add_job(&arguments, pending->job);
    }
    add_variables(&environment, pending->job);
    pid_t pid = process_start(&(struct process){
        .arguments = &arguments, .environment = &environment, .fds = {channel, input}, .fd_count = input >= 0 ? 2 : 1});
    words_close(&arguments);
    words_close(&environment);
    close_file(input);
    return pid;
}

/* Sends the grant and its firing to the process. The grant may show that less of the firing's window is left than this
 * host has computed, because the host's clock is behind or it learned of a manual trigger late. The process then gets
 * the shorter window. The window limits the checks after the grant, the job's `retry`, and the wait for a reboot. */
static bool send_grant(int channel, const struct agent *agent, const struct pending *pending, struct handover *handover)
{
    struct firing firing = pending->firing;
    if (pending->has_deferred_checks) {
        firing.fresh_until_ms = 0;
    }
    int64_t left_ms = json_integer_value(json_object_get(handover->grant, "start_left_ms"));
    if (left_ms > 0) {
        firing.last_start_ms = MIN(firing.last_start_ms, agent->now.wall_ms + left_ms);
    }
    if (pending->job->spec.window_ms != 0 || pending->is_trigger) {
        int64_t end_ms = firing.window_end_ms - (pending->firing.last_start_ms - firing.last_start_ms);
        handover->window_until_ms = agent->now.boot_ms + (uint64_t)MAX(end_ms - agent->now.wall_ms, 0);
    }
    return handover_send(channel, handover, &firing, &pending->job->spec);
}

static bool send_handover(int channel, const struct agent *agent, const struct pending *pending, json_t *turn)
{
    const struct acquire_item *item = &pending->request.item;
    struct handover handover = {.grant = item->reply.response,
                                .timetable = json_object_get(item->body, "timetable"),
                                .sent_ns = item->sent_ns,
                                .endpoint = item->endpoint,
                                .is_directory_optional = pending->job->is_directory_optional,
                                .checks_expiry = pending->job->checks_expiry,
                                .has_yielded = pending->has_yielded,
                                .records = sync_records(agent->sync),
                                .agent = pending->config->name,
                                .owner = config_job_owner(pending->job),
                                .margin_ms = pending->job->spec.margin_ms,
                                .agent_began_ms = agent->began.boot_ms};
    return turn != nullptr ? handover_send_stored(channel, &handover, turn, &pending->job->spec)
                           : send_grant(channel, agent, pending, &handover);
}

/* Starts the `baton run` for the grant in `pending->request`, and sets the child's `pid` and `channel`. The process
 * holds the lock, supervises the command and ends it in time, even if the agent dies. If `turn` is not NULL, the
 * process resumes that stored turn instead. */
bool launch_start(const struct agent *agent, struct pending *pending, json_t *turn)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
        return false;
    }
    pid_t pid = send_handover(ends[0], agent, pending, turn) ? start(pending, turn, ends[1]) : -1;
    close_file(ends[1]);
    if (pid < 0) {
        close_file(ends[0]);
        return false;
    }
    pending->child.pid = pid;
    pending->child.channel = ends[0];
    return true;
}
