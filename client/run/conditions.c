/* Runs the checks of `baton run` that precede the job (see check/check.h). They run before the lock is requested,
 * and attempt.c may repeat them once it is held. */
#include <poll.h>

#include "run/check/check.h"
#include "run/run.h"

static struct check *start(const struct run *run, struct decline *decline)
{
    struct words environment = {0};
    run_environment(run, &environment);
    const struct check_options options = {.only_if = run->options.spec.only_if,
                                          .skip_if = run->options.spec.skip_if,
                                          .stage = run->options.spec.stage,
                                          .environment = environment.list,
                                          .user = run->options.spec.user,
                                          .directory = run->options.spec.directory,
                                          .is_directory_optional = run->handover.is_directory_optional,
                                          .left_ms = firing_check_ms(&run->firing, clock_wall_ms())};
    *decline = (struct decline){DECLINE_CONDITION, "the check can't start: out of memory", .is_error = true};
    struct check *check = environment.is_broken ? nullptr : check_start(&options, decline);
    words_close(&environment);
    return check;
}

static void log_output(void *run, const char *key, const char *output)
{
    run_progress_output(run, BATON_INFO, key, output);
}

enum firing_event run_check_conditions(struct run *run)
{
    struct decline decline;
    struct check *check = start(run, &decline);
    while (check != nullptr && !check_poll(check, &decline)) {
        struct pollfd watched[] = {{.fd = run->control.events, .events = POLLIN},
                                   {.fd = check_fd(check), .events = POLLIN}};
        if (control_poll(&run->control)) {
            check_stop(check);
        }
        (void)poll(watched, 2, -1);
    }
    if (check != nullptr) {
        check_log_output(check, &run->check_log, log_output, run);
    }
    check_close(check);
    if (control_poll(&run->control)) {
        return FIRING_ABORTED;
    }
    if (decline.is_error) {
        run_warn(run, "schedule %s: %s%s", run->options.schedule,
                 decline.reason != DECLINE_NONE ? "declined, because " : "", decline.message);
    }
    run->decline = decline;
    return decline.reason == DECLINE_NONE ? FIRING_CHECK_PASSED : FIRING_DECLINED;
}

/* The job's halt is read before and after the checks, and only a new halt declines the firing. An older halt doesn't
 * count, because during a halt the service deliberately grants the lock to a host that has failed. */
enum firing_event run_recheck_conditions(struct run *run)
{
    json_t *before = run_get_halt(run);
    enum firing_event event = run_check_conditions(run);
    json_t *after = event == FIRING_CHECK_PASSED && json_is_null(before) ? run_get_halt(run) : nullptr;
    if (json_is_object(after)) {
        run->decline = (struct decline){DECLINE_CONDITION, .message = "the job was halted during its checks"};
        event = FIRING_DECLINED;
    }
    json_decref(before);
    json_decref(after);
    return event;
}
