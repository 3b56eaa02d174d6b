/* Runs a job's checks (see check.h). */
#include "run/check/check.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/options.h"
#include "base/words.h"
#include "lib/deadline.h"
#include "lib/result.h"
#include "run/job/job.h"
#include "run/output/excerpt.h"
#include "run/output/relay.h"
#include "run/spec/keys.h"

enum { DECLINE_MS = 500 }; /* checks time out this long before the window ends, so the decline can be recorded */
enum { LOGGED_MAX = 10 };  /* the most times that one firing logs the output of its checks */
enum { RELAY_END_MS = 100 };

enum check_step { STEP_SKIP_IF, STEP_ONLY_IF, STEP_STAGE, STEPS };

/* Each decline message begins with one of these keys. The service relies on the prefix "stage" to recognize a failed
 * stage command when the message comes with the release of a lock. */
static const char *const keys[STEPS] = {"skip_if", "only_if", "stage"};

struct check {
    struct words commands[STEPS];
    struct words environment;
    struct user *user;
    char *directory;
    bool is_directory_optional;
    int events;        /* an epoll descriptor that watches `job` */
    int stage_pipe[2]; /* the stage command's standard output; -1 without one */
    uint64_t end_ns;   /* the deadline for all commands together */
    struct job *job;
    struct relay relay; /* captures the output of `job` */
    char outputs[STEPS][EXCERPT_LOG_BYTES];
    enum check_step step;   /* the step that `job` runs */
    struct decline verdict; /* the verdict of the commands that have run so far */
    bool is_stopped;
};

static struct decline decline_unstarted(enum check_step step, const char *cause)
{
    struct decline decline = {.reason = DECLINE_CONDITION, .is_error = true, .is_of_stage = step == STEP_STAGE};
    (void)snprintf(decline.message, sizeof decline.message, "%s can't start: %.128s", keys[step], cause);
    result_make_utf8(decline.message);
    return decline;
}

/* Parses the stage command's output. The error message never quotes that output, which may hold a secret. */
static struct decline read_stage(const struct check *check)
{
    char text[64];
    struct decline decline = {0};
    ssize_t len = read(check->stage_pipe[0], text, sizeof text - 1);
    len = len > 0 && len < (ssize_t)sizeof text - 1 ? len : 0;
    while (len > 0 && isspace((unsigned char)text[len - 1])) {
        len--;
    }
    text[len] = 0;
    decline.stage.is_known = strlen(text) == (size_t)len &&
                             options_parse_number(text + strspn(text, " \t\r\n"), &decline.stage.number) &&
                             decline.stage.number <= SPEC_STAGE_MAX;
    if (!decline.stage.is_known) {
        decline = (struct decline){.reason = DECLINE_CONDITION, .is_error = true};
        (void)snprintf(decline.message, sizeof decline.message,
                       "stage must print one whole number from 0 to %d, and nothing else", SPEC_STAGE_MAX);
    }
    return decline;
}

static struct decline judge(const struct check *check, const struct job_result *result)
{
    struct decline decline = {.reason = DECLINE_CONDITION, .is_error = true};
    const char *key = keys[check->step];
    const size_t size = sizeof decline.message;
    bool is_skip_if = check->step == STEP_SKIP_IF;
    int code = result->exit_code;
    if (result->error != 0) {
        return decline_unstarted(check->step, result->end == JOB_NO_DIRECTORY ? "the directory can't be entered"
                                                                              : strerror(result->error));
    }
    if (result->end == JOB_DEADLINE && deadline_now_ns() >= check->end_ns) {
        (void)snprintf(decline.message, size, "%s timed out at the end of the window", key);
    } else if (result->end == JOB_DEADLINE) {
        (void)snprintf(decline.message, size, "%s timed out after %d s", key, CHECK_LIMIT_S);
    } else if (result->end != JOB_EXITED || check->is_stopped) {
        (void)snprintf(decline.message, size, "%s was killed", key);
    } else if (code == (is_skip_if ? 1 : 0)) {
        decline = check->step == STEP_STAGE ? read_stage(check) : (struct decline){0};
    } else {
        decline.reason = code == 0 ? DECLINE_SKIP : DECLINE_CONDITION;
        decline.is_error = check->step != STEP_ONLY_IF ? code != 0 : code == 126 || code == 127;
        (void)snprintf(decline.message, size, "%s exited with %d%s", key, code,
                       code == 127               ? " (command not found)"
                       : code != 0 && is_skip_if ? " (0 skips the job, 1 runs it)"
                                                 : "");
    }
    return decline;
}

/* Merges one command's verdict into the overall one. The first decline is kept, except that a failure of the stage
 * command replaces an ordinary decline. If only the stage command has failed, the verdict is marked as an error but
 * does not decline yet, because the service needs no stage for a retry. */
static void add_verdict(struct check *check, struct decline verdict)
{
    bool has_passed = check->verdict.reason == DECLINE_NONE;
    if (has_passed || (verdict.is_error && !check->verdict.is_error)) {
        check->verdict = verdict;
        check->verdict.is_of_stage = check->step == STEP_STAGE;
    }
    if (has_passed && check->step == STEP_STAGE) {
        check->verdict.reason = DECLINE_NONE;
    }
    check->verdict.stage = verdict.stage;
}

/* Saves the end of the current command's output for the log, and closes its relay. */
static void keep_output(struct check *check)
{
    relay_finish(&check->relay);
    struct relay_output *output = relay_copy_output(&check->relay);
    (void)excerpt_for_log(output != nullptr ? &output->screen : nullptr, check->outputs[check->step]);
    free(output);
    relay_flush(&check->relay, RELAY_END_MS);
    relay_close(&check->relay);
}

/* Starts the command of the current step. If it can't start, records the error in the verdict and returns false. */
static bool start_command(struct check *check)
{
    static char *const no_variables[] = {nullptr};
    const struct relay_options silent = {.is_silent = true, .schedule = "", .user = check->user};
    int nowhere = relay_open(&check->relay, &silent) ? open("/dev/null", O_RDONLY | O_CLOEXEC) : -1;
    const int output = check->relay.fds[0];
    struct job_result result = {.error = errno};
    const struct job_heritage heritage = {.files = {1u << STDIN_FILENO | 1u << STDOUT_FILENO | 1u << STDERR_FILENO}};
    uint64_t limit_ns = deadline_now_ns() + (uint64_t)CHECK_LIMIT_S * 1000 * NS_PER_MS;
    const struct job_options options = {
        .command = check->commands[check->step].list,
        .environment = check->environment.list != nullptr ? check->environment.list : no_variables,
        .heritage = &heritage,
        .user = check->user,
        .directory = check->directory,
        .is_directory_optional = check->is_directory_optional,
        .deadline_ns = MIN(limit_ns, check->end_ns) + (uint64_t)JOB_REAP_MS * NS_PER_MS,
        .output_fds = (const int[]){check->step == STEP_STAGE ? check->stage_pipe[1] : output, output},
        .input_fd = nowhere,
    };
    if (nowhere >= 0) {
        check->job = job_start(&options, &result);
        (void)close(nowhere);
    }
    if (check->job == nullptr) {
        keep_output(check);
        add_verdict(check, decline_unstarted(check->step, strerror(result.error)));
        return false;
    }
    /* Edge-triggered, because a forked process may keep the descriptor registered after the job has closed it. */
    (void)epoll_ctl(check->events, EPOLL_CTL_ADD, job_fd(check->job),
                    &(struct epoll_event){.events = EPOLLIN | EPOLLET});
    return true;
}

/* Starts the first command, from `step` on, that the job has and that the verdict so far calls for. Returns false if
 * none is left. */
static bool start_next(struct check *check, enum check_step step)
{
    for (check->step = step; check->step < STEPS && !check->is_stopped; check->step++) {
        enum decline_reason reason = check->verdict.reason;
        bool is_due = check->step == STEP_STAGE ? reason != DECLINE_SKIP : reason == DECLINE_NONE;
        if (is_due && check->commands[check->step].count > 0 && start_command(check)) {
            return true;
        }
    }
    return false;
}

/* Only the end that this process reads is non-blocking. */
static bool open_stage_pipe(int ends[2])
{
    return pipe2(ends, O_CLOEXEC) == 0 && fcntl(ends[0], F_SETFL, O_NONBLOCK) == 0;
}

static bool copy_words(struct words *words, char *const *list)
{
    for (; list != nullptr && *list != nullptr; list++) {
        words_add(words, "%s", *list);
    }
    return !words->is_broken;
}

/* On failure, returns false and writes the error to `why`. */
static bool check_open(struct check *check, const struct check_options *options, char *why, size_t why_size)
{
    *check = (struct check){.events = epoll_create1(EPOLL_CLOEXEC), .stage_pipe = {-1, -1}, .user = options->account};
    check->is_directory_optional = options->is_directory_optional;
    uint64_t left_ms = MIN(MAX(options->left_ms, 2 * DECLINE_MS), FIRING_WAIT_MOST_MS);
    check->end_ns = deadline_now_ns() + (left_ms - DECLINE_MS) * NS_PER_MS;
    if (check->events < 0 || !copy_words(&check->commands[STEP_SKIP_IF], options->skip_if) ||
        !copy_words(&check->commands[STEP_ONLY_IF], options->only_if) ||
        !copy_words(&check->commands[STEP_STAGE], options->stage) ||
        (options->stage != nullptr && !open_stage_pipe(check->stage_pipe)) ||
        !copy_words(&check->environment, options->environment) ||
        (options->directory != nullptr && (check->directory = strdup(options->directory)) == nullptr)) {
        (void)snprintf(why, why_size, "%s", strerror(errno));
        return false;
    }
    return options->user == nullptr || check->user != nullptr ||
           (check->user = user_open(options->user, why, why_size)) != nullptr;
}

struct check *check_start(const struct check_options *options, struct decline *decline)
{
    char why[256] = "out of memory";
    struct check *check = malloc(sizeof *check);
    if (check == nullptr) {
        user_close(options->account);
    }
    if (check == nullptr || !check_open(check, options, why, sizeof why)) {
        *decline = decline_unstarted(options->skip_if != nullptr   ? STEP_SKIP_IF
                                     : options->only_if != nullptr ? STEP_ONLY_IF
                                                                   : STEP_STAGE,
                                     why);
    } else if (start_next(check, STEP_SKIP_IF)) {
        return check;
    } else {
        *decline = check->verdict;
    }
    check_close(check);
    return nullptr;
}

int check_fd(const struct check *check)
{
    return check->events;
}

bool check_poll(struct check *check, struct decline *decline)
{
    struct job_result result;
    struct epoll_event events[2];
    (void)epoll_wait(check->events, events, 2, 0);
    if (!job_poll(check->job, &result)) {
        return false;
    }
    check->job = nullptr;
    keep_output(check);
    add_verdict(check, judge(check, &result));
    bool is_over = !start_next(check, check->step + 1);
    *decline = check->verdict;
    return is_over;
}

void check_log_output(const struct check *check, struct check_log *log, check_sink *sink, void *context)
{
    uint64_t hash = 0;
    for (int step = 0; step < STEPS; step++) {
        for (const char *at = check->outputs[step]; *at != 0; at++) {
            hash = hash * 131 + (unsigned char)*at;
        }
    }
    if (hash == 0 || hash == log->hash || log->count == LOGGED_MAX) {
        return;
    }
    *log = (struct check_log){hash, log->count + 1};
    for (int step = 0; step < STEPS; step++) {
        sink(context, keys[step], check->outputs[step]);
    }
}

void check_stop(struct check *check)
{
    if (check->job != nullptr && !check->is_stopped) {
        job_stop(check->job);
    }
    check->is_stopped = true;
}

void check_close(struct check *check)
{
    if (check == nullptr) {
        return;
    }
    const int fds[] = {check->events, check->stage_pipe[0], check->stage_pipe[1]};
    for (size_t i = 0; i < _Countof(fds); i++) {
        if (fds[i] >= 0) {
            (void)close(fds[i]);
        }
    }
    for (int step = 0; step < STEPS; step++) {
        words_close(&check->commands[step]);
    }
    words_close(&check->environment);
    user_close(check->user);
    free(check->directory);
    free(check);
}
