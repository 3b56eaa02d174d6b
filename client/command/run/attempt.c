/* The command while its lock is held, with its retries. News of the lock, and signals from users and the terminal, reach it
 * here. */
#include <errno.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "command/run/record.h"
#include "command/run/run.h"
#include "common/errors.h"
#include "output/log_queue.h"

/* The library's thread writes `told` and `news`, and nothing else. */
struct attempt {
    struct run *run;
    struct job *job;       /* NULL between two starts */
    int news;              /* eventfd: `told` has changed */
    _Atomic unsigned told; /* bit N: enum baton_event N */
    struct record record;
    uint64_t stopped_ms; /* when it was first asked to stop; 0: it wasn't */
};

/* Some ask twice for one stop: `timeout` sends its signal to its child and to the group that this is in. */
enum { AGAIN_MS = 1000 };

/* The command's last lines precede the log lines about its end, unless the log takes longer than this. */
enum { LAST_LINES_MS = 250 };

/* Asked again, the command has no more time. */
static void stop(struct attempt *attempt)
{
    uint64_t now = run_boot_ms();
    if (attempt->stopped_ms == 0 || now - attempt->stopped_ms >= AGAIN_MS) {
        job_stop(attempt->job);
    }
    attempt->stopped_ms = attempt->stopped_ms == 0 ? now : attempt->stopped_ms;
}

/* ---- news ---- */

static void take_event(void *context, struct baton_lock *lock, enum baton_event event,
                       const struct baton_result *result)
{
    struct attempt *attempt = context;
    (void)lock;
    (void)result;
    (void)atomic_fetch_or(&attempt->told, 1u << event);
    (void)eventfd_write(attempt->news, 1);
}

static void hear_lock(struct attempt *attempt)
{
    struct grant *grant = &attempt->run->grant;
    eventfd_t count;
    (void)eventfd_read(attempt->news, &count);
    unsigned told = atomic_exchange(&attempt->told, 0);
    grant->is_lost = grant->is_lost || (told & (1u << BATON_LOST | 1u << BATON_OVER)) != 0;
    grant->is_revoked = grant->is_revoked || (told & 1u << BATON_REVOKED) != 0;
    if (attempt->job == NULL) {
        return;
    }
    job_extend(attempt->job, baton_lock_deadline_ns(grant->lock)); /* in the past when the lock is lost */
    if (grant->is_revoked && attempt->stopped_ms == 0) {
        stop(attempt);
    }
}

/* SIGTERM is how services are stopped: it gives the command a limited time. */
static void hear_signals(struct attempt *attempt)
{
    for (int number; (number = control_next_signal(&attempt->run->control)) != 0;) {
        if (attempt->job != NULL && number == SIGTERM) {
            stop(attempt);
        } else if (attempt->job != NULL) {
            job_signal(attempt->job, number);
        }
    }
    if (attempt->job != NULL && attempt->run->control.stop_signal != 0) {
        job_keep_nothing(attempt->job); /* a command that catches Ctrl-C and exits has not ended by itself */
    }
}

/* Returns when there is news, at the latest after `timeout_ms` unless that is -1. */
static void hear(struct attempt *attempt, int timeout_ms)
{
    struct pollfd watched[] = {
        {.fd = attempt->run->control.events, .events = POLLIN},
        {.fd = attempt->news, .events = POLLIN},
        {.fd = attempt->job != NULL ? job_fd(attempt->job) : -1, .events = POLLIN},
    };
    (void)poll(watched, 3, timeout_ms);
    hear_signals(attempt);
    hear_lock(attempt);
}

/* ---- one start ---- */

static bool start(struct attempt *attempt, struct job_result *result)
{
    struct run *run = attempt->run;
    const struct run_options *options = &run->options;
    run->report.attempts++;
    if (options->input_fd != OPTION_ABSENT) {
        (void)dup2((int)options->input_fd, STDIN_FILENO);
        (void)lseek(STDIN_FILENO, 0, SEEK_SET);
    }
    struct words environment = {0};
    run_environment(run, &environment);
    struct job_options job = {
        .command = options->spec.command,
        .environment = environment.list,
        .heritage = &run->heritage,
        .user = run->user,
        .directory = options->spec.directory,
        .is_directory_optional = run->handover.is_directory_optional,
        .deadline_ns = baton_lock_deadline_ns(run->grant.lock),
        .max_runtime_ms = options->spec.max_runtime_ms > 0 ? options->spec.max_runtime_ms - run->report.duration_ms : 0,
        .kill_after_ms = run->grant.stop_times.kill_after_ms,
        .reap_ms = run->grant.stop_times.reap_ms,
        .stop_signal = options->stop_signal,
        .keeps_children = options->spec.keeps_children,
        .output_fds = run->relay.shared != NULL ? run->relay.fds : NULL,
        .held_fd = attempt->record.fd,
    };
    *result = (struct job_result){.end = JOB_NO_PROCESS, .exit_code = -1, .error = ENOMEM};
    attempt->job = environment.is_broken ? NULL : job_start(&job, result);
    words_close(&environment);
    return attempt->job != NULL;
}

static struct job_result execute(struct attempt *attempt)
{
    struct job_result result;
    if (!start(attempt, &result)) {
        return result;
    }
    do {
        hear(attempt, -1);
    } while (!job_poll(attempt->job, &result));
    attempt->job = NULL;
    attempt->run->report.duration_ms += result.duration_ms;
    attempt->run->report.kept += result.kept;
    attempt->run->report.stopped += result.survivors == 0 ? result.left_behind : 0;
    return result;
}

/* ---- retries ---- */

/* Keeps the lock for `ms` without a command. False: nothing may start any more. */
static bool rest(struct attempt *attempt, uint64_t ms)
{
    const struct run *run = attempt->run;
    uint64_t until_ms = run_boot_ms() + ms;
    for (uint64_t left_ms = 0;;) {
        hear(attempt, (int)(left_ms < RUN_SECOND_MS ? left_ms : RUN_SECOND_MS));
        if (control_is_stopping(&run->control) || run->grant.is_lost || run->grant.is_revoked) {
            return false;
        }
        uint64_t now_ms = run_boot_ms();
        if (now_ms >= until_ms) {
            return run_left_ms(run) > 0;
        }
        left_ms = until_ms - now_ms;
    }
}

/* The lock is renewed, so its TTL is no limit. */
static bool retries(struct attempt *attempt, const struct job_result *result)
{
    const struct run *run = attempt->run;
    const struct run_options *options = &run->options;
    bool failed = (result->end == JOB_EXITED && !spec_is_success(&options->spec, result->exit_code)) ||
                  result->end == JOB_SIGNALLED;
    if (!failed || run->report.attempts > options->spec.retry || result->survivors > 0) {
        return false;
    }
    bool is_overlong = options->spec.max_runtime_ms > 0 && run->report.duration_ms >= options->spec.max_runtime_ms;
    if (is_overlong || run_left_ms(run) <= options->spec.retry_delay_ms) {
        command_complain("schedule %s: the command failed, and what is left of %s is too short to try again",
                         options->schedule, is_overlong ? "--max-runtime" : "the firing's window");
        return false;
    }
    return rest(attempt, options->spec.retry_delay_ms);
}

/* ---- the whole ---- */

static void begin_report(struct run *run)
{
    run->has_attempted = true;
    run->report = (struct run_report){
        .token = baton_lock_token(run->grant.lock), .acquired_ms = run->grant.acquired_ms, .command_exit_code = -1};
}

static void open_record(struct attempt *attempt)
{
    const struct run *run = attempt->run;
    struct record_lock lock = {.token = run->report.token};
    (void)snprintf(lock.schedule, sizeof lock.schedule, "%s", run->options.schedule);
    (void)snprintf(lock.holder, sizeof lock.holder, "%s", baton_holder(run->client));
    record_open(&attempt->record, run->handover.records, &lock);
}

/* What held before the wait may not hold now. Unless the checks pass with the stage of the grant, the lock is given back. */
static enum firing_event check_again(struct attempt *attempt)
{
    struct run *run = attempt->run;
    const struct firing *firing = &run->firing;
    if (!firing->rules.has_checks || (run_boot_ms() < firing->fresh_until_ms && !firing->rules.reports_stage)) {
        return FIRING_CHECK_PASSED;
    }
    enum firing_event event = run_recheck_conditions(run);
    if (event == FIRING_CHECK_PASSED && firing->stage.is_known && run->decline.stage.number != firing->stage.number) {
        run_return_grant(run);
        return FIRING_ERROR;
    }
    if (event == FIRING_CHECK_PASSED && rest(attempt, 0)) {
        return event;
    }
    run_abandon(run, run->decline.message);
    return event == FIRING_DECLINED ? event : FIRING_ERROR;
}

static enum firing_event supervise(struct attempt *attempt)
{
    struct run *run = attempt->run;
    struct job_result result;
    if (run->grant.delay_ms > 0 && !rest(attempt, run->grant.delay_ms)) {
        run_abandon(run, NULL);
        return FIRING_HANDED_BACK;
    }
    enum firing_event event = check_again(attempt);
    if (event != FIRING_CHECK_PASSED) {
        return event;
    }
    begin_report(run);
    open_record(attempt);
    run->report.started_ms = run_wall_ms();
    run_progress_started(run);
    do {
        result = execute(attempt);
    } while (retries(attempt, &result));
    if (result.end == JOB_EXITED && spec_is_success(&run->options.spec, result.exit_code)) {
        relay_note_success(&run->relay);
    }
    relay_finish(&run->relay);
    relay_flush(&run->relay, LAST_LINES_MS);
    if (run->control.terminal_signal == SIGINT && result.signal == SIGINT) {
        run->dies_of = SIGINT;
    }
    event = run_conclude(run, &result);
    record_close(&attempt->record);
    relay_flush(&run->relay, LOG_QUEUE_EXIT_MS);
    return event;
}

enum firing_event run_attempt(struct run *run)
{
    struct attempt attempt = {.run = run, .news = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
    enum firing_event event = FIRING_FINISHED;
    if (attempt.news >= 0 && run_capture_open(run) && baton_keep(run->grant.lock, take_event, &attempt) == BATON_OK) {
        event = supervise(&attempt);
    } else {
        struct job_result result = {.end = JOB_NO_PROCESS, .exit_code = -1, .error = errno};
        begin_report(run);
        (void)run_conclude(run, &result);
    }
    relay_close(&run->relay);
    (void)close(attempt.news);
    return event;
}
