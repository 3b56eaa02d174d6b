/* Runs and supervises the command while its lock is held, including its retries. This file also handles the lock's
 * events, and passes signals from users on to the command.
 *
 * A drain here is a request to this process (control.h). */
#include "run/attempt.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/log/log_queue.h"
#include "lib/lock.h"
#include "lib/result.h"
#include "run/occurrence/cron_zone.h"
#include "run/work_limit.h"
#include "shared/system/errors.h"

/* A second stop request within this time counts as the same request. For example, `timeout` sends its signal both to
 * its child and to the process group, so `baton run` gets it twice. */
enum { AGAIN_MS = 1000 };

/* How long to wait for the command's last lines to be logged, so that they precede the log lines about its end. */
enum { LAST_LINES_MS = 250 };

/* How long a failed command's background work may go on, for example to deliver a mail about the failure. */
constexpr uint64_t FAILURE_WAIT_MS = 10000;

/* Stops the command, with a grace period. A later call, at least AGAIN_MS after the first, kills it at once. */
static void stop(struct attempt *attempt)
{
    uint64_t now = clock_boot_ms();
    if (attempt->stopped_ms == 0 || now - attempt->stopped_ms >= AGAIN_MS) {
        job_stop(attempt->job);
    }
    attempt->stopped_ms = attempt->stopped_ms == 0 ? now : attempt->stopped_ms;
}

/* ---- lock events and signals ---- */

static void take_event(void *context, struct baton_lock *lock, enum baton_event event,
                       const struct baton_result *result)
{
    struct attempt *attempt = context;
    (void)lock;
    (void)result;
    (void)atomic_fetch_or(&attempt->told, 1u << event);
    (void)eventfd_write(attempt->news, 1);
}

static bool keep_lock(struct attempt *attempt)
{
    growth_begin(&attempt->growth, attempt->run);
    return baton_keep(attempt->run->grant.lock, take_event, attempt) == BATON_OK;
}

static void hear_lock(struct attempt *attempt)
{
    struct grant *grant = &attempt->run->grant;
    eventfd_t count;
    (void)eventfd_read(attempt->news, &count);
    unsigned told = atomic_exchange(&attempt->told, 0);
    grant->is_lost = grant->is_lost || (told & (1u << BATON_LOST | 1u << BATON_OVER)) != 0;
    grant->is_revoked = grant->is_revoked || (told & 1u << BATON_REVOKED) != 0;
    if (attempt->job == nullptr) {
        return;
    }
    job_extend(attempt->job, baton_lock_deadline_ns(grant->lock)); /* the deadline is in the past if the lock is lost */
    if (grant->is_revoked && attempt->stopped_ms == 0) {
        stop(attempt);
    }
}

/* Forwards signals to the command. SIGTERM is how services are stopped, so it stops the command instead, which then has
 * a limited time to exit. */
static void hear_signals(struct attempt *attempt)
{
    for (int number; (number = control_next_signal(&attempt->run->control)) != 0;) {
        if (attempt->job != nullptr && number == SIGTERM) {
            stop(attempt);
        } else if (attempt->job != nullptr) {
            job_signal(attempt->job, number);
        }
    }
    if (attempt->job != nullptr && attempt->run->control.stop_signal != 0) {
        /* After a stop signal, background processes are not kept: a command that catches Ctrl-C and exits has not ended
         * by itself. */
        job_keep_nothing(attempt->job);
    }
}

void attempt_hear(struct attempt *attempt, int timeout_ms)
{
    struct pollfd watched[] = {
        {.fd = attempt->run->control.events, .events = POLLIN},
        {.fd = attempt->news, .events = POLLIN},
        {.fd = attempt->job != nullptr ? job_fd(attempt->job) : -1, .events = POLLIN},
    };
    (void)poll(watched, 3, timeout_ms);
    hear_signals(attempt);
    hear_lock(attempt);
}

void attempt_rely_on(struct attempt *attempt, const json_t *lock, uint64_t sent_ns)
{
    struct baton_lock *own = attempt->run->grant.lock;
    struct deadline_terms terms = {.first_sent_ns = sent_ns, .last_sent_ns = sent_ns, .ttl_ms = DEADLINE_MS_MAX};
    (void)result_number(lock, "remaining_ms", &terms.remaining_ms);
    if (attempt->is_extended) {
        atomic_store(own->deadline_ns, deadline_of(&terms));
        return;
    }
    keeper_close(own->keeper);
    own->keeper = nullptr;
    own->sent_ns = sent_ns;
    atomic_store(own->deadline_ns, deadline_of(&terms));
    attempt->is_extended = json_is_string(json_object_get(lock, "phase"));
    (void)(attempt->is_extended ? baton_observe : baton_keep)(own, take_event, attempt);
}

/* ---- one start of the command or a check ---- */

/* Handles the wait for `work`, the processes that the command has left in the background. A signal such as Ctrl-C has
 * no command left to end, so it stops them. */
static void await_work(struct attempt *attempt, const char *work, bool is_new)
{
    struct run *run = attempt->run;
    if (is_new) {
        job_limit_wait(attempt->job, work_limit_until_ms(run) * NS_PER_MS);
        command_complain("schedule %s: %s has exited; waiting for its background work (%s)", run->options.schedule,
                         run->options.spec.command[0], work);
    }
    if (run->control.stop_signal != 0 && attempt->stopped_ms == 0) {
        stop(attempt);
    }
}

/* Runs `job` until it ends, after adding the options that the command and its checks have in common. */
static struct job_result run_job(struct attempt *attempt, struct job_options job)
{
    struct run *run = attempt->run;
    struct job_result result = {.end = JOB_NO_PROCESS, .exit_code = -1, .error = ENOMEM};
    struct words environment = {0};
    run_environment(run, &environment);
    job.environment = environment.list;
    job.heritage = &run->heritage;
    job.user = run->user;
    job.kept_fds = run->options.kept_fds;
    job.kept_fd_count = run->options.kept_fd_count;
    job.directory = run->options.spec.directory;
    job.is_directory_optional = run->handover.is_directory_optional;
    job.deadline_ns = baton_lock_deadline_ns(run->grant.lock);
    job.reap_ms = run->grant.stop_times.reap_ms;
    job.stop_signal = run->options.stop_signal;
    job.held_fd = attempt->record.fd;
    attempt->job = environment.is_broken ? nullptr : job_start(&job, &result);
    words_close(&environment);
    while (attempt->job != nullptr) {
        attempt_hear(attempt, -1);
        bool was_waiting = result.work[0] != 0;
        attempt->job = job_poll(attempt->job, &result) ? nullptr : attempt->job;
        if (attempt->job != nullptr && result.work[0] != 0) {
            await_work(attempt, result.work, !was_waiting);
        }
    }
    return result;
}

/* Whether the command should lead a process group, as cron's jobs do. Anywhere else, a terminal or a supervisor may
 * signal the group of this process, and means the command too. A job of cron can make a terminal, as `expect` does. */
static bool needs_own_group(const struct run *run)
{
    if (run->options.is_agents) {
        return true;
    }
    int terminal = open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (terminal >= 0) {
        (void)close(terminal);
    }
    return terminal < 0 && cron_zone_has_daemon();
}

static struct job_result execute(struct attempt *attempt)
{
    struct run *run = attempt->run;
    const struct spec *spec = &run->options.spec;
    run->report.attempts++;
    if (run->options.input_fd != OPTION_ABSENT) {
        (void)dup2((int)run->options.input_fd, STDIN_FILENO);
        (void)lseek(STDIN_FILENO, 0, SEEK_SET);
    }
    struct job_options job = {
        .command = spec->command,
        .max_runtime_ms = spec->max_runtime_ms > 0 ? spec->max_runtime_ms - run->report.duration_ms : 0,
        .kill_after_ms = run->grant.stop_times.kill_after_ms,
        .keeps_children = spec->children == CHILDREN_KEEP,
        .wait_ms = WORK_LIMIT_MS,
        .failure_wait_ms = spec->children == CHILDREN_STOP ? 0 : FAILURE_WAIT_MS,
        .note_group = needs_own_group(run) ? record_note_group : nullptr,
        .output_fds = run->relay.shared != nullptr ? run->relay.fds : nullptr,
    };
    /* A failed command's daemons must not run beside the next try. */
    bool is_last_try = run->report.attempts > spec->retry && run->grant.attempts_left == 0;
    for (int code = 0; spec->children == CHILDREN_WAIT && code < JOB_EXIT_CODES; code++) {
        job.waits_after[code] = spec_is_success(spec, code);
        job.spares_after[code] = job.waits_after[code] || is_last_try;
    }
    struct job_result result = run_job(attempt, job);
    if (result.end == JOB_EXITED && result.work[0] != 0 && run->control.stop_signal != 0) {
        /* A signal to the whole process group may have ended the background work before the guards could stop it. */
        result.end = JOB_STOPPED;
        result.is_unfinished = true;
    }
    run->report.duration_ms += result.duration_ms;
    run->report.kept += result.kept;
    run->report.stopped += result.survivors == 0 ? result.left_behind : 0;
    return result;
}

/* Runs a check with its output going to `relay`, which this function opens. A check gets no grace period between the
 * stop signal and SIGKILL, so it never outlasts its time limit. */
static struct job_result run_check(struct attempt *attempt, struct job_options job, int archive, struct relay *relay)
{
    const struct run *run = attempt->run;
    const struct relay_options silent = {
        .is_silent = true, .archive = archive, .schedule = run->options.schedule, .user = run->user};
    struct job_result result = {.end = JOB_NO_PROCESS, .exit_code = -1};
    job.input_fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
    job.output_fds = relay->fds;
    if (job.input_fd >= 0 && relay_open(relay, &silent)) {
        result = run_job(attempt, job);
    } else {
        result.error = errno;
    }
    if (job.input_fd >= 0) {
        (void)close(job.input_fd);
    }
    return result;
}

struct job_result attempt_run_check(struct attempt *attempt, char *const *command, uint64_t limit_ms,
                                    bool keeps_children)
{
    struct relay relay = {0};
    const struct job_options job = {
        .command = command, .max_runtime_ms = MAX(limit_ms, 1), .keeps_children = keeps_children};
    const struct job_result result = run_check(attempt, job, attempt->run->archive, &relay);
    run_capture_check(attempt->run, &relay);
    attempt->result.survivors += result.survivors;
    attempt->result.end = result.end == JOB_UNGUARDED ? JOB_UNGUARDED : attempt->result.end;
    return result;
}

char *attempt_run_query(struct attempt *attempt, char *const *command, uint64_t limit_ms)
{
    struct run *run = attempt->run;
    struct relay relay = {0};
    const struct job_result result =
        run_check(attempt, (struct job_options){.command = command, .max_runtime_ms = limit_ms}, 0, &relay);
    run_capture_check(run, &relay);
    bool has_output = result.end == JOB_EXITED && result.exit_code == 0 && run->check_output != nullptr;
    char *output = has_output ? strndup(run->check_output->tail, run->check_output->len) : nullptr;
    run_capture_clear_check(run);
    return output;
}

/* ---- retries ---- */

/* Whether nothing more may start under this lock. For a rolling job whose command has already run once (`has_begun`),
 * only a stop signal counts and a drain does not, so that a restart of the agent doesn't cancel the turn's retries. */
static bool is_called_off(const struct run *run, bool has_begun)
{
    return has_begun && run->firing.rules.is_participant ? run->control.stop_signal != 0
                                                         : control_is_stopping(&run->control);
}

/* Waits for `ms` while holding the lock. Returns false if nothing may start any more. */
static bool rest(struct attempt *attempt, uint64_t ms, bool has_begun)
{
    const struct run *run = attempt->run;
    uint64_t until_ms = clock_boot_ms() + ms;
    for (uint64_t left_ms = 0;;) {
        attempt_hear(attempt, (int)(left_ms < CLOCK_SECOND_MS ? left_ms : CLOCK_SECOND_MS));
        if (is_called_off(run, has_begun) || run->grant.is_lost || run->grant.is_revoked) {
            return false;
        }
        uint64_t now_ms = clock_boot_ms();
        if (now_ms >= until_ms) {
            return run_left_ms(run) > 0;
        }
        left_ms = until_ms - now_ms;
    }
}

/* Whether --retry starts the command again after `result`. If so, this first waits for the retry delay. The lock is
 * renewed meanwhile, so its TTL does not limit the retries. */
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
    return rest(attempt, options->spec.retry_delay_ms, true);
}

/* ---- the steps of an attempt ---- */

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

/* Repeats `skip_if`, `only_if` and the stage command once the lock is held, because their result may have changed while
 * the host waited for the lock. Checks that have only just passed are not repeated, unless the job has a stage command.
 * The lock is given back if the checks don't pass, or if the stage differs from the one that the acquire request
 * reported. */
static enum firing_event check_again(struct attempt *attempt)
{
    struct run *run = attempt->run;
    const struct firing *firing = &run->firing;
    if (!firing->rules.has_checks || (clock_boot_ms() < firing->fresh_until_ms && !firing->rules.reports_stage)) {
        return FIRING_CHECK_PASSED;
    }
    enum firing_event event = run_recheck_conditions(run);
    const struct stage *stage = &run->decline.stage;
    if (event == FIRING_CHECK_PASSED && firing->stage.is_known &&
        (!stage->is_known || stage->number != firing->stage.number)) {
        run_return_grant(run);
        return FIRING_ERROR;
    }
    if (event == FIRING_CHECK_PASSED && rest(attempt, 0, false)) {
        return event;
    }
    run_abandon(run, run->decline.message);
    return event == FIRING_DECLINED ? event : FIRING_ERROR;
}

static bool has_succeeded(const struct attempt *attempt)
{
    const struct run *run = attempt->run;
    return attempt->result.end == JOB_EXITED && spec_is_success(&run->options.spec, attempt->result.exit_code) &&
           !run->report.is_unverified;
}

/* Ends the attempt and reports its outcome. A success that can't be reported stays in the lock's record, so that the
 * agent reports it later. */
static enum firing_event conclude(struct attempt *attempt)
{
    struct run *run = attempt->run;
    bool is_success = has_succeeded(attempt);
    if (is_success) {
        relay_note_success(&run->relay);
    }
    json_t *success = is_success && attempt->result.survivors == 0 ? json_integer(attempt->result.exit_code) : nullptr;
    (void)record_append(&attempt->record, json_pack("{s:n, s:o?}", "turn", "succeeded_with", success));
    relay_finish(&run->relay);
    relay_flush(&run->relay, LAST_LINES_MS);
    if (run->control.terminal_signal == SIGINT && (attempt->result.signal == SIGINT || attempt->result.is_unfinished ||
                                                   (run->report.step != nullptr && !is_success))) {
        run->dies_of = SIGINT;
    }
    if (attempt->has_rebooted && !is_success) {
        attempt_announce_boot(attempt);
    }
    enum firing_event event = run_conclude(run, &attempt->result);
    (run->report.is_unreported ? record_leave : record_close)(&attempt->record);
    relay_flush(&run->relay, LOG_QUEUE_EXIT_MS);
    return event;
}

/* Continues after the command has succeeded; `reboot` is the result of the reboot step. With REBOOT_LEFT, leaves the
 * lock and the record to the next agent, and reports no outcome to the service. Otherwise ends the attempt, after
 * running `verify` in the case of REBOOT_DONE. `began_ms` is the time up to which `report.duration_ms` has been
 * counted. */
static enum firing_event end_turn(struct attempt *attempt, enum reboot_end reboot, uint64_t began_ms)
{
    struct run *run = attempt->run;
    if (reboot == REBOOT_LEFT) {
        run->report.outcome = "rebooting";
        record_leave(&attempt->record);
        baton_forget(run->grant.lock);
        run->grant.lock = nullptr;
        return FIRING_FINISHED;
    }
    if (reboot == REBOOT_DONE) {
        attempt_verify(attempt);
    }
    run->report.duration_ms += run->report.step != nullptr ? clock_boot_ms() - began_ms : 0;
    return conclude(attempt);
}

static enum firing_event supervise(struct attempt *attempt)
{
    struct run *run = attempt->run;
    if (run->grant.delay_ms > 0 && !rest(attempt, run->grant.delay_ms, false)) {
        run_abandon(run, nullptr);
        return FIRING_HANDED_BACK;
    }
    if (!run_read_environment_file(run)) {
        begin_report(run);
        attempt->result = (struct job_result){.end = JOB_NO_PROCESS, .exit_code = -1};
        (void)snprintf(run->report.text, sizeof run->report.text, "%s", run->environment_file.message);
        return conclude(attempt);
    }
    enum firing_event event = check_again(attempt);
    if (event != FIRING_CHECK_PASSED) {
        return event;
    }
    begin_report(run);
    open_record(attempt);
    if (run->options.spec.reboot_if != nullptr && !record_sync(&attempt->record)) {
        attempt->result = (struct job_result){.end = JOB_NO_PROCESS, .exit_code = -1, .error = errno};
        (void)snprintf(run->report.text, sizeof run->report.text,
                       "reboot_if needs a STATE_DIRECTORY in which the turn can be stored: %s",
                       run->handover.records != nullptr ? strerror(errno) : "it is not set");
        return conclude(attempt);
    }
    run->report.started_ms = clock_wall_ms();
    run_progress_started(run);
    do {
        attempt->result = execute(attempt);
    } while (retries(attempt, &attempt->result));
    if (!has_succeeded(attempt)) {
        return conclude(attempt);
    }
    uint64_t ended_ms = clock_boot_ms();
    attempt->until_ms = ended_ms + run->options.spec.verify_timeout_ms;
    return end_turn(attempt, reboot_if_needed(attempt), ended_ms);
}

/* Resumes the turn that an earlier process has stored. If the job's user is missing or has expired, `run->report`
 * already holds that error, and the turn fails without running anything. */
static enum firing_event resume(struct attempt *attempt)
{
    struct run *run = attempt->run;
    const struct run_report refusal = run->report;
    uint64_t began_ms = clock_boot_ms();
    begin_report(run);
    run->report.started_ms = clock_wall_ms();
    atomic_store(run->grant.lock->deadline_ns, 0); /* the handover's times may be from an earlier boot */
    if (!record_adopt(&attempt->record, run->handover.records, run->report.token)) {
        return end_turn(attempt, REBOOT_LEFT, began_ms);
    }
    run_progress_started(run);
    struct record_content stored;
    record_read(attempt->record.path, &stored);
    attempt->has_rebooted = stored.has_rebooted;
    json_decref(stored.notes);
    if (refusal.outcome != nullptr || run->options.spec.reboot_if == nullptr ||
        !run_options_stop_times(&run->options, run->grant.ttl_ms, &run->grant.stop_times)) {
        attempt_begin_step(attempt, "the reboot");
        attempt_fail(attempt, "the turn can't go on: %s",
                     run->options.spec.reboot_if == nullptr ? "the job was removed, or no longer has reboot_if"
                                                            : refusal.text);
        return conclude(attempt);
    }
    if (!run_read_environment_file(run)) {
        attempt_begin_step(attempt, "the reboot");
        attempt_fail(attempt, "the turn can't go on: %s", run->environment_file.message);
        return conclude(attempt);
    }
    return end_turn(attempt, reboot_resume(attempt), began_ms);
}

enum firing_event run_attempt(struct run *run)
{
    struct attempt attempt = {.run = run, .news = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK), .record.fd = -1};
    enum firing_event event = FIRING_FINISHED;
    run_archive_begin(run);
    if (run->handover.is_stored) {
        event = resume(&attempt);
    } else if (attempt.news >= 0 && run_capture_open(run) && keep_lock(&attempt)) {
        event = supervise(&attempt);
    } else {
        struct job_result result = {.end = JOB_NO_PROCESS, .exit_code = -1, .error = errno};
        begin_report(run);
        (void)run_conclude(run, &result);
    }
    relay_close(&run->relay);
    run_archive_end(run);
    environment_file_close(&run->environment_file);
    run_capture_clear_check(run);
    (void)close(attempt.news);
    return event;
}
