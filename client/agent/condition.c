/* Runs a firing's checks before its lock request, and declines the firing if a check rules it out or the job's `limit`
 * of concurrent commands is full. If the checks must be repeated once the lock is granted, `baton run` does that. */
#include <stdio.h>
#include <sys/epoll.h>

#include "agent/agent.h"
#include "lib/result.h"
#include "run/check/check.h"

void condition_decline(struct agent *agent, struct pending *pending, const struct decline *decline)
{
    const struct firing_response response = {.event = FIRING_DECLINED, .decline = decline};
    if (!pending_decide(pending, &response, &agent->now).is_silent) {
        firing_record_decline(agent, pending, decline);
    }
}

void condition_decline_as_busy(struct agent *agent, struct pending *pending)
{
    struct decline decline = {.reason = DECLINE_BUSY};
    (void)snprintf(decline.message, sizeof decline.message, "the limit \"%.60s\" is reached on %.64s",
                   pending->job_state->job->limit->name, pending->job_state->holder);
    condition_decline(agent, pending, &decline);
}

static void pass(struct agent *agent, struct pending *pending, const struct decline *verdict)
{
    if (verdict->is_error) {
        firing_record_decline(agent, pending, verdict);
    }
    (void)pending_decide(pending, &(struct firing_response){.event = FIRING_CHECK_PASSED, .decline = verdict},
                         &agent->now);
}

/* Treats the checks as passed without running them, because the job's `environment_file` can't be read. The host then
 * requests the lock, since only the lock's holder can report `could_not_start` to the service. A `stage` command can't
 * be put off until after the grant, so it is reported as failed. */
static void defer_checks(struct agent *agent, struct pending *pending, const struct preparation *preparation)
{
    struct decline verdict = {0};
    if (preparation->job->spec.stage != nullptr) {
        verdict = (struct decline){.is_error = true, .is_of_stage = true};
        (void)snprintf(verdict.message, sizeof verdict.message, "stage can't start: %.140s", preparation->file.message);
        result_make_utf8(verdict.message);
    }
    pass(agent, pending, &verdict);
}

/* Starts the checks, or declines the firing if they can't be started. They use the job as it was when `preparation`
 * began. If a reload changes the checks, reload.c aborts them with FIRING_EDITED. */
static void start_checks(struct agent *agent, struct pending *pending, struct preparation *preparation)
{
    const struct config_job *job = preparation->job;
    pending->has_deferred_checks = !preparation->is_file_read;
    if (pending->has_deferred_checks) {
        defer_checks(agent, pending, preparation);
        return;
    }
    struct decline decline = {.reason = DECLINE_CONDITION, .message = "the check can't be started: out of memory"};
    struct words environment = {0};
    hook_add_firing(&environment, pending, preparation->config, job);
    hook_add_job(&environment, preparation);
    if (preparation->lacks_user || preparation->has_expired) {
        result_clean(decline.message, sizeof decline.message, preparation->why);
    } else if (!environment.is_broken) {
        uint64_t left_ms = firing_check_ms(&pending->firing, agent->now.wall_ms);
        pending->check = check_start(&(struct check_options){.only_if = job->spec.only_if,
                                                             .skip_if = job->spec.skip_if,
                                                             .stage = job->spec.stage,
                                                             .environment = environment.list,
                                                             .user = job->spec.user,
                                                             .account = preparation->user,
                                                             .directory = job->spec.directory,
                                                             .is_directory_optional = job->is_directory_optional,
                                                             .left_ms = left_ms},
                                     &decline);
        preparation->user = nullptr;
    }
    words_close(&environment);
    if (pending->check == nullptr) {
        condition_decline(agent, pending, &decline);
        return;
    }
    /* The descriptor only serves to wake the loop. If the registration fails, the result is still read in the loop's
     * next iteration. */
    (void)epoll_ctl(agent->checks, EPOLL_CTL_ADD, check_fd(pending->check), &(struct epoll_event){.events = EPOLLIN});
}

static void poll_preparation(struct agent *agent, struct pending *pending)
{
    struct preparation *preparation = task_result(pending->preparation);
    if (preparation != nullptr) {
        start_checks(agent, pending, preparation);
        task_close(&pending->preparation);
    }
}

void condition_start(struct agent *agent, struct pending *pending)
{
    const struct job_state *job_state = pending->job_state;
    pending->preparation = preparation_start(agent->tasks, agent_config_of(agent, job_state), job_state->job);
    if (pending->preparation == nullptr) {
        condition_decline(
            agent, pending,
            &(struct decline){.reason = DECLINE_CONDITION,
                              .is_error = true,
                              .message = "the check can't be started: too many lookups of its user or file hang"});
    }
    poll_preparation(agent, pending);
}

void condition_stop(struct agent *agent, struct pending *pending)
{
    if (pending->check != nullptr) {
        check_stop(pending->check);
    } else {
        task_close(&pending->preparation);
        pending_tell(pending, FIRING_ABORTED, &agent->now);
    }
}

struct output_context {
    struct agent *agent;
    const struct pending *pending;
};

static void log_output(void *context, const char *key, const char *output)
{
    const struct output_context *to = context;
    firing_log_output(to->agent, to->pending, LOG_INFO, key, output);
}

void condition_poll(struct agent *agent, struct pending *pending)
{
    struct decline decline;
    poll_preparation(agent, pending);
    if (pending->check == nullptr || !check_poll(pending->check, &decline)) {
        return;
    }
    (void)epoll_ctl(agent->checks, EPOLL_CTL_DEL, check_fd(pending->check), nullptr);
    check_log_output(pending->check, &pending->check_log, log_output, &(struct output_context){agent, pending});
    check_close(pending->check);
    pending->check = nullptr;
    if (decline.reason != DECLINE_NONE) {
        condition_decline(agent, pending, &decline);
    } else {
        pass(agent, pending, &decline);
    }
}
