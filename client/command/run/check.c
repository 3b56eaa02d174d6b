#include "command/run/check.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/words.h"
#include "job/job.h"
#include "lib/deadline.h"
#include "lib/result.h"

enum { DECLINE_MS = 500 }; /* to record a time-out before the window ends */

struct check {
    struct words only_if; /* to follow `skip_if` */
    struct words environment;
    struct user *user;
    char *directory;
    bool is_directory_optional;
    int events;      /* epoll over the descriptor of `job` */
    uint64_t end_ns; /* of both commands */
    struct job *job;
    bool is_skip_if; /* which of the two `job` is */
    bool is_stopped;
};

static const char *key_of(bool is_skip_if)
{
    return is_skip_if ? "skip_if" : "only_if";
}

static struct decline decline_unstarted(bool is_skip_if, const char *cause)
{
    struct decline decline = {.reason = DECLINE_CONDITION, .is_error = true};
    (void)snprintf(decline.message, sizeof decline.message, "%s can't start: %.128s", key_of(is_skip_if), cause);
    result_make_utf8(decline.message);
    return decline;
}

static struct decline judge(const struct check *check, const struct job_result *result)
{
    struct decline decline = {.reason = DECLINE_CONDITION, .is_error = true};
    const char *key = key_of(check->is_skip_if);
    const size_t size = sizeof decline.message;
    int code = result->exit_code;
    if (result->error != 0) {
        return decline_unstarted(check->is_skip_if, result->end == JOB_NO_DIRECTORY ? "the directory can't be entered"
                                                                                    : strerror(result->error));
    }
    if (result->end == JOB_DEADLINE && deadline_now_ns() >= check->end_ns) {
        (void)snprintf(decline.message, size, "%s timed out at the end of the window", key);
    } else if (result->end == JOB_DEADLINE) {
        (void)snprintf(decline.message, size, "%s timed out after %d s", key, CHECK_LIMIT_S);
    } else if (result->end != JOB_EXITED || check->is_stopped) {
        (void)snprintf(decline.message, size, "%s was killed", key);
    } else if (code == (check->is_skip_if ? 1 : 0)) {
        decline = (struct decline){0};
    } else {
        decline.reason = code == 0 ? DECLINE_SKIP : DECLINE_CONDITION;
        decline.is_error = check->is_skip_if ? code != 0 : code == 126 || code == 127;
        (void)snprintf(decline.message, size, "%s exited with %d%s", key, code,
                       code == 127                      ? " (command not found)"
                       : code != 0 && check->is_skip_if ? " (0 skips the job, 1 runs it)"
                                                        : "");
    }
    return decline;
}

/* False: `decline` says why not. */
static bool start_command(struct check *check, char *const *command, struct decline *decline)
{
    static char *const no_variables[] = {NULL};
    int nowhere = open("/dev/null", O_RDWR | O_CLOEXEC);
    struct job_result result = {.error = errno};
    const struct job_heritage heritage = {.files = {1u << STDIN_FILENO | 1u << STDOUT_FILENO | 1u << STDERR_FILENO}};
    uint64_t limit_ns = deadline_now_ns() + (uint64_t)CHECK_LIMIT_S * 1000 * NS_PER_MS;
    const struct job_options options = {
        .command = command,
        .environment = check->environment.list != NULL ? check->environment.list : no_variables,
        .heritage = &heritage,
        .user = check->user,
        .directory = check->directory,
        .is_directory_optional = check->is_directory_optional,
        .deadline_ns = MIN(limit_ns, check->end_ns) + (uint64_t)JOB_REAP_MS * NS_PER_MS,
        .output_fds = (const int[]){nowhere, nowhere},
        .input_fd = nowhere,
    };
    if (nowhere >= 0) {
        check->job = job_start(&options, &result);
        (void)close(nowhere);
    }
    if (check->job == NULL) {
        *decline = decline_unstarted(check->is_skip_if, strerror(result.error));
        return false;
    }
    /* Edge-triggered, because a forked process may keep the descriptor registered after the job has closed it. */
    (void)epoll_ctl(check->events, EPOLL_CTL_ADD, job_fd(check->job),
                    &(struct epoll_event){.events = EPOLLIN | EPOLLET});
    return true;
}

static bool copy_words(struct words *words, char *const *list)
{
    for (; list != NULL && *list != NULL; list++) {
        words_add(words, "%s", *list);
    }
    return !words->is_broken;
}

/* False: `why` says why not. */
static bool check_open(struct check *check, const struct check_options *options, char *why, size_t why_size)
{
    *check = (struct check){.events = epoll_create1(EPOLL_CLOEXEC), .is_skip_if = options->skip_if != NULL};
    check->is_directory_optional = options->is_directory_optional;
    uint64_t left_ms = MIN(MAX(options->left_ms, 2 * DECLINE_MS), FIRING_WAIT_MOST_MS);
    check->end_ns = deadline_now_ns() + (left_ms - DECLINE_MS) * NS_PER_MS;
    if (check->events < 0 || !copy_words(&check->only_if, options->only_if) ||
        !copy_words(&check->environment, options->environment) ||
        (options->directory != NULL && (check->directory = strdup(options->directory)) == NULL)) {
        (void)snprintf(why, why_size, "%s", strerror(errno));
        return false;
    }
    return options->user == NULL || (check->user = user_open(options->user, why, why_size)) != NULL;
}

struct check *check_start(const struct check_options *options, struct decline *decline)
{
    char why[256] = "out of memory";
    struct check *check = malloc(sizeof *check);
    if (check == NULL || !check_open(check, options, why, sizeof why)) {
        *decline = decline_unstarted(options->skip_if != NULL, why);
    } else if (start_command(check, check->is_skip_if ? options->skip_if : options->only_if, decline)) {
        return check;
    }
    check_close(check);
    return NULL;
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
    check->job = NULL;
    *decline = judge(check, &result);
    if (decline->reason != DECLINE_NONE || !check->is_skip_if || check->only_if.count == 0) {
        return true;
    }
    check->is_skip_if = false;
    return !start_command(check, check->only_if.list, decline);
}

void check_stop(struct check *check)
{
    if (check->job != NULL && !check->is_stopped) {
        job_stop(check->job);
    }
    check->is_stopped = true;
}

void check_close(struct check *check)
{
    if (check == NULL) {
        return;
    }
    if (check->events >= 0) {
        (void)close(check->events);
    }
    words_close(&check->only_if);
    words_close(&check->environment);
    user_close(check->user);
    free(check->directory);
    free(check);
}
