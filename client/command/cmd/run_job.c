/* The command while its lock is held: what the library tells about the lock, and what users and the terminal send, reaches
 * it here; then its end becomes an outcome for the service and an exit code. */
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <time.h>
#include <unistd.h>

#include "command/cmd/command.h"
#include "command/cmd/run.h"
#include "lib/call.h"

/* One run from the grant to the release. The library's thread writes `told` and `news`, and nothing else. */
struct shift {
    struct run *run;
    struct job *job;
    int signals;           /* signalfd */
    int news;              /* eventfd: `told` has changed */
    _Atomic unsigned told; /* bit N: enum baton_event N */
    bool is_lost;
    bool is_revoked;
    bool was_signalled; /* somebody wants it to end: no further attempt */
    int terminal_signal;
    uint64_t stopped_ms; /* when it was first asked to stop; 0: it wasn't */
};

/* Some ask twice for one stop: `timeout` sends its signal to its child and to the group that this is in. */
enum { AGAIN_MS = 1000 };

static const int passed_on[] = {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, SIGALRM};

static uint64_t now_ms(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_BOOTTIME, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

/* Asked again, the command has no more time. */
static void stop(struct shift *shift)
{
    uint64_t now = now_ms();
    if (shift->stopped_ms == 0 || now - shift->stopped_ms >= AGAIN_MS) {
        job_stop(shift->job);
    }
    shift->stopped_ms = shift->stopped_ms == 0 ? now : shift->stopped_ms;
}

/* ---- news ---- */

static void take_event(void *context, struct baton_lock *lock, enum baton_event event,
                       const struct baton_result *result)
{
    struct shift *shift = context;
    (void)lock;
    (void)result;
    (void)atomic_fetch_or(&shift->told, 1u << event);
    (void)eventfd_write(shift->news, 1);
}

static void hear_lock(struct shift *shift)
{
    eventfd_t count;
    (void)eventfd_read(shift->news, &count);
    unsigned told = atomic_exchange(&shift->told, 0);
    shift->is_lost = shift->is_lost || (told & (1u << BATON_LOST | 1u << BATON_OVER)) != 0;
    if (shift->job == NULL) {
        return;
    }
    job_extend(shift->job, baton_lock_deadline_ns(shift->run->lock)); /* in the past when the lock is lost */
    if ((told & 1u << BATON_REVOKED) != 0 && !shift->is_revoked) {
        shift->is_revoked = true;
        if (shift->stopped_ms == 0) {
            stop(shift);
        }
    }
}

/* What the terminal sent went to the whole process group, so the command has it already; but of a connection that broke only
 * the session's first process hears, which may be this one. SIGTERM is how services are
 * stopped: it is passed on like the others, and gives the command a limited time. */
static void hear_signals(struct shift *shift)
{
    struct signalfd_siginfo signal;
    while (read(shift->signals, &signal, sizeof signal) == sizeof signal) {
        bool from_terminal = signal.ssi_code == SI_KERNEL && signal.ssi_signo != SIGHUP;
        bool ends = signal.ssi_signo != SIGUSR1 && signal.ssi_signo != SIGUSR2;
        shift->was_signalled = shift->was_signalled || ends;
        if (from_terminal) {
            shift->terminal_signal = (int)signal.ssi_signo;
        } else if (shift->job != NULL && signal.ssi_signo == SIGTERM) {
            stop(shift);
        } else if (shift->job != NULL) {
            job_signal(shift->job, (int)signal.ssi_signo);
        }
    }
}

/* ---- one attempt ---- */

static bool start(struct shift *shift, struct job_result *result)
{
    struct run *run = shift->run;
    const struct run_options *options = &run->options;
    run->report.attempts++;
    char **environment = run_environment(run);
    struct job_options job = {
        .command = options->command,
        .environment = environment,
        .heritage = &run->heritage,
        .user = run->user,
        .deadline_ns = baton_lock_deadline_ns(run->lock),
        .max_runtime_ms = options->max_runtime_ms > 0 ? options->max_runtime_ms - run->report.duration_ms : 0,
        .kill_after_ms = options->kill_after_ms,
        .reap_ms = options->reap_ms,
        .stop_signal = options->stop_signal,
    };
    *result = (struct job_result){.end = JOB_NO_PROCESS, .exit_code = -1, .error = ENOMEM};
    shift->job = environment == NULL ? NULL : job_start(&job, result);
    free(environment);
    return shift->job != NULL;
}

static struct job_result attempt(struct shift *shift)
{
    struct job_result result;
    if (!start(shift, &result)) {
        return result;
    }
    struct pollfd watched[] = {
        {.fd = shift->signals, .events = POLLIN},
        {.fd = shift->news, .events = POLLIN},
        {.fd = job_fd(shift->job), .events = POLLIN},
    };
    do {
        (void)poll(watched, 3, -1);
        hear_signals(shift);
        hear_lock(shift);
    } while (!job_poll(shift->job, &result));
    shift->job = NULL;
    shift->run->report.duration_ms += result.duration_ms;
    return result;
}

/* ---- another attempt ---- */

/* What the policy says counts when it says more; without one the contract's margin does. */
static uint64_t needed_ms(const struct run *run)
{
    uint64_t estimate_ms = run->options.estimate_ms;
    uint64_t margin_ms = RUN_MARGIN_MS;
    char path[sizeof "/schedules/" + BATON_NAME_MAX];
    (void)snprintf(path, sizeof path, "/schedules/%s", run->options.schedule);
    struct baton_call call = {.method = "GET", .path = path, .may_repeat = true};
    json_t *policy = NULL;
    if (baton_call(run->client, &call, &policy, NULL) == BATON_OK) {
        const json_t *estimate = json_object_get(policy, "estimated_duration_ms");
        const json_t *margin = json_object_get(policy, "safety_margin_ms");
        if (json_integer_value(estimate) > 0 && (uint64_t)json_integer_value(estimate) > estimate_ms) {
            estimate_ms = (uint64_t)json_integer_value(estimate);
        }
        if (json_is_integer(margin) && json_integer_value(margin) >= 0) {
            margin_ms = (uint64_t)json_integer_value(margin);
        }
    }
    json_decref(policy);
    return estimate_ms + margin_ms;
}

static bool tries_again(struct shift *shift, const struct job_result *result)
{
    const struct run *run = shift->run;
    bool failed = (result->end == JOB_EXITED && result->exit_code != 0) || result->end == JOB_SIGNALLED;
    if (!failed || run->report.attempts > run->options.retries || result->survivors > 0) {
        return false;
    }
    uint64_t needed = needed_ms(run);
    hear_signals(shift);
    hear_lock(shift);
    uint64_t spent = now_ms() - run->granted_ns / 1000000;
    bool fits = spent + needed <= run->ttl_ms &&
                (run->options.max_runtime_ms == 0 || run->report.duration_ms < run->options.max_runtime_ms);
    if (!fits) {
        command_complain(
            "schedule %s: the command failed, and what is left of the lock's time is too short to try again",
            run->options.schedule);
    }
    return fits && !shift->was_signalled && !shift->is_lost && !shift->is_revoked;
}

/* ---- the end ---- */

struct verdict {
    const char *outcome;
    int exit_code;
    bool releases; /* else it ends at its deadline: it may not be ours any more, or something may still run */
    enum baton_outcome told;
};

static struct verdict judge(const struct shift *shift, const struct job_result *result)
{
    /* Killed together with its guard, it has neither. */
    int own = result->exit_code >= 0 ? result->exit_code : 128 + (result->signal != 0 ? result->signal : SIGKILL);
    bool never_ran = shift->run->report.attempts <= 1;
    bool is_ours = baton_lock_left_ms(shift->run->lock) > 0;
    const char *unstarted = never_ran ? "abandoned" : "failed";
    enum baton_outcome told = never_ran ? BATON_ABANDONED : BATON_FAILED;
    switch (result->end) {
    case JOB_EXITED:
        if (own == 0) {
            return (struct verdict){"succeeded", 0, true, BATON_SUCCEEDED};
        }
        break;
    case JOB_SIGNALLED:
        break;
    case JOB_STOPPED:
        if (shift->is_revoked) {
            return (struct verdict){"revoked", EXIT_LOST, true, BATON_FAILED};
        }
        break;         /* also with 0: it was interrupted, and nobody can say that it was done */
    case JOB_DEADLINE: /* a renewal may have come through since */
        return (struct verdict){shift->is_revoked ? "revoked" : "lost", EXIT_LOST, is_ours, BATON_FAILED};
    case JOB_LATE:
        if (shift->is_revoked) {
            return (struct verdict){"revoked", EXIT_LOST, is_ours, told};
        }
        if (!never_ran) {
            return (struct verdict){"failed", EXIT_LOST, is_ours, told};
        }
        /* who asks again with the key gets this very lock: a release on its way would free it under the job */
        return (struct verdict){"unavailable", EXIT_UNAVAILABLE, is_ours && shift->run->options.key == NULL, told};
    case JOB_MAX_RUNTIME:
        return (struct verdict){"max_runtime", EXIT_MAX_RUNTIME, true, BATON_FAILED};
    case JOB_NOT_FOUND:
        return (struct verdict){unstarted, 127, true, told};
    case JOB_NOT_EXECUTABLE:
    case JOB_NO_PROCESS:
        return (struct verdict){unstarted, 126, true, told};
    case JOB_UNGUARDED:
        return (struct verdict){"failed", 128 + SIGKILL, false, BATON_FAILED};
    }
    return (struct verdict){"failed", own, true, BATON_FAILED};
}

/* What isn't told by the exit code alone. */
static void explain(struct shift *shift, const struct job_result *result)
{
    struct run *run = shift->run;
    const char *command = run->options.command[0];
    char *text = run->report.text;
    switch (result->end) {
    case JOB_NOT_FOUND:
    case JOB_NOT_EXECUTABLE:
        (void)snprintf(text, RUN_TEXT_BYTES, "%s can't be run: %s", command, strerror(result->error));
        break;
    case JOB_NO_PROCESS:
        (void)snprintf(text, RUN_TEXT_BYTES, "%s can't be started: %s%s", command, strerror(result->error),
                       result->error == ENOENT ? " (is /proc mounted?)" : "");
        break;
    case JOB_LATE:
        (void)snprintf(text, RUN_TEXT_BYTES,
                       "the lock came too late to start %s: what is left of it is for stopping it", command);
        break;
    case JOB_UNGUARDED:
        (void)snprintf(text, RUN_TEXT_BYTES, "its guards were killed: what %s started may still run", command);
        break;
    case JOB_DEADLINE:
        (void)snprintf(text, RUN_TEXT_BYTES, "%s was stopped: %s", command,
                       shift->is_revoked ? "its lock was revoked"
                       : shift->is_lost  ? "its lock is lost"
                                         : "its lock ends, and couldn't be renewed");
        break;
    case JOB_STOPPED:
        (void)snprintf(text, RUN_TEXT_BYTES, "%s was stopped: %s", command,
                       shift->is_revoked      ? "its lock was revoked"
                       : shift->was_signalled ? "baton run was asked to"
                                              : "a guard of it was killed");
        break;
    case JOB_MAX_RUNTIME:
        (void)snprintf(text, RUN_TEXT_BYTES, "%s was stopped: it took longer than --max-runtime", command);
        break;
    case JOB_EXITED:
    case JOB_SIGNALLED:
        break;
    }
    if (text[0] != 0 && (result->end != JOB_STOPPED || shift->is_revoked || !shift->was_signalled)) {
        command_complain("schedule %s: %s", run->options.schedule, text);
    }
    if (result->left_behind > 0 && result->survivors == 0) {
        command_complain(
            "schedule %s: stopped what %s had left behind (processes: %u), since the lock is for that, too",
            run->options.schedule, command, result->left_behind);
    }
    if (result->survivors > 0) {
        command_complain(
            "schedule %s: what %s started can't be killed (processes: %u; another user's?), so the lock isn't "
            "released, and ends at its deadline",
            run->options.schedule, command, result->survivors);
    }
}

static void finish(struct shift *shift, const struct job_result *result)
{
    struct run *run = shift->run;
    struct verdict verdict = judge(shift, result);
    run->report.outcome = verdict.outcome;
    run->report.exit_code = verdict.exit_code;
    run->report.command_exit_code = result->error != 0 ? -1 : result->exit_code;
    run->report.command_signal = result->signal;
    run->report.ended_ms = run_wall_ms();
    explain(shift, result);
    if (!verdict.releases || result->survivors > 0) {
        baton_forget(run->lock);
    } else {
        struct baton_result told;
        if (baton_release(run->lock, verdict.told, &told) != BATON_OK) {
            (void)snprintf(run->report.code, sizeof run->report.code, "%s", told.code);
            command_complain("schedule %s: the lock couldn't be released: %s", run->options.schedule, told.text);
        }
    }
    run->lock = NULL;
}

void run_job(struct run *run)
{
    struct shift shift = {.run = run};
    struct job_result result = {.end = JOB_NO_PROCESS, .exit_code = -1};
    sigset_t signals;
    (void)sigemptyset(&signals);
    for (size_t i = 0; i < sizeof passed_on / sizeof passed_on[0]; i++) {
        (void)sigaddset(&signals, passed_on[i]);
    }
    (void)sigprocmask(SIG_BLOCK, &signals, NULL);
    shift.signals = signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
    shift.news = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (shift.signals < 0 || shift.news < 0 || baton_keep(run->lock, take_event, &shift) != BATON_OK) {
        result.error = errno;
    } else {
        run->report.started_ms = run_wall_ms();
        do {
            result = attempt(&shift);
        } while (tries_again(&shift, &result));
    }
    finish(&shift, &result);
    (void)close(shift.signals);
    (void)close(shift.news);
    if (shift.terminal_signal == SIGINT && result.signal == SIGINT) {
        run->dies_of = SIGINT;
    }
}
