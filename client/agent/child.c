/* The agent's side of a `baton run` process: starts it, handles the events that it sends over its socket (the
 * *channel*), and evaluates its exit.
 *
 * `baton run` *stores* its turn on disk before a reboot, and a new process *resumes* it afterwards. The *sync thread*
 * (sync/sync.h) finds stored turns, and releases the locks of dead processes. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "agent/agent.h"
#include "agent/process.h"
#include "lib/result.h"
#include "run/handover.h"

/* A host that ran a job's last firings adds a delay to its next lock request, to give other hosts a chance. If no other
 * host competes, that delay only makes the jobs start late. So the agent drops the delay once it has made more than
 * this many runs, of any jobs, without losing a firing to another host. A job that lost one of its own recent firings
 * keeps the delay. */
enum { UNRIVALLED_RUNS = 64 };

/* ---- start ---- */

bool child_start(struct agent *agent, struct pending *pending, json_t *turn)
{
    struct child *child = &pending->child;
    *child = (struct child){
        .launched_ms = agent->now.boot_ms, .is_confirming = turn == nullptr, .is_resumed = turn != nullptr};
    if (!launch_start(agent, pending, turn)) {
        struct outcome failure;
        outcome_of_failed_start(errno, &failure);
        firing_record_refusal(agent, pending, &failure);
        return false;
    }
    if (turn == nullptr) {
        (void)result_number(pending->request.item.reply.response, "token", &child->attempt.token);
    }
    child->next = agent->children;
    agent->children = pending;
    /* If the registration fails, `child_end` still reads the events once the process has exited. */
    (void)epoll_ctl(agent->channels, EPOLL_CTL_ADD, child->channel,
                    &(struct epoll_event){.events = EPOLLIN, .data.ptr = pending});
    return true;
}

/* Tells the process to start nothing more, and to exit once its command has ended. */
void child_drain(struct pending *pending)
{
    if (pending->child.channel >= 0) {
        (void)shutdown(pending->child.channel, SHUT_WR);
    }
}

/* ---- events ---- */

static void handle_start(struct agent *agent, struct pending *pending, const struct outcome *start)
{
    pending_tell(pending, FIRING_STARTED, &agent->now);
    pending->child.attempt = *start;
    pending->child.has_stored_turn = pending->child.is_resumed;
    log_event(&agent->log, LOG_DEBUG, "job started", "schedule", pending->job_state->schedule, "occurrence",
              pending->firing.name, "token", LOG_NUMBER(start->token), "attempt", LOG_NUMBER(start->attempt), nullptr);
    pending->job_state->lacks_service = false;
    job_state_started(pending);
    if (++agent->unrivalled_runs > UNRIVALLED_RUNS) {
        job_state_drop_handicap(pending->job_state);
    }
}

static void handle_phase(struct agent *agent, struct pending *pending, const char *phase)
{
    pending->child.has_stored_turn = pending->child.has_stored_turn || strcmp(phase, "verifying") != 0;
    log_event(&agent->log, LOG_INFO, "job phase", "schedule", pending->job_state->schedule, "occurrence",
              pending->firing.name, "phase", phase, nullptr);
}

/* Logs and counts an attempt that has ended. After a failure, starts the job's `on_failure` command, except when the
 * job could not be started and this firing has had that failure before. `*output` is the descriptor of a file with the
 * end of the command's output, or -1. `hook_start` may take that descriptor over. */
static void end_attempt(struct agent *agent, struct pending *pending, const struct outcome *outcome, int *output)
{
    pending->child.attempt = *outcome;
    pending->child.has_stored_turn = false;
    pending->child.is_unreported = outcome->run == RUN_SUCCEEDED;
    pending->was_refused = false;
    firing_log_run(agent, pending, outcome);
    job_state_attempt_ended(pending, outcome, &agent->now);
    bool is_repeat = outcome->run == RUN_ABANDONED && pending->could_not_start;
    if (outcome->run != RUN_SUCCEEDED && !is_repeat && pending->job->spec.on_failure != nullptr) {
        hook_start(agent, pending, outcome, output);
    }
}

static void handle_exit(struct agent *agent, struct pending *pending, const json_t *event, const struct outcome *skip)
{
    pending->has_yielded = json_is_true(json_object_get(event, "has_yielded"));
    pending->child.is_unreported = json_is_true(json_object_get(event, "is_unreported"));
    pending->child.lacks_user = json_is_true(json_object_get(event, "lacks_user"));
    if (handover_read_decline(event, &pending->child.decline)) {
        pending->child.last_event = FIRING_DECLINED;
        return;
    }
    pending->child.last_event =
        json_is_true(json_object_get(event, "hands_back")) ? FIRING_HANDED_BACK : FIRING_FINISHED;
    /* Record why the command was not started, except for two vague reasons, for which the agent has a more precise one
     * of its own: SKIP_OTHER (the process was told to stop, or gave no reason) and SKIP_WINDOW_OVER (it was too late to
     * start the command). */
    if (skip->skip != SKIP_OTHER && skip->skip != SKIP_WINDOW_OVER) {
        firing_record_refusal(agent, pending, skip);
    }
}

static void handle_event(struct agent *agent, struct pending *pending, const json_t *event, int *output)
{
    const char *kind = result_string(event, "event");
    struct outcome outcome;
    outcome_parse(event, &outcome);
    if (strcmp(kind, "warning") == 0) {
        firing_log_warning(agent, pending, result_string(event, "code"), outcome.text);
    } else if (strcmp(kind, "refused") == 0) {
        firing_record_refusal(agent, pending, &outcome);
    } else if (strcmp(kind, "settled") == 0) {
        pending->child.is_confirming = false;
    } else if (strcmp(kind, "started") == 0) {
        handle_start(agent, pending, &outcome);
    } else if (strcmp(kind, "phase") == 0) {
        handle_phase(agent, pending, result_string(event, "phase"));
    } else if (strcmp(kind, "output") == 0) {
        firing_log_output(agent, pending, json_is_true(json_object_get(event, "is_warning")) ? LOG_WARNING : LOG_INFO,
                          result_string(event, "check"), result_string(event, "output"));
    } else if (strcmp(kind, "ended") == 0) {
        pending_tell(pending, FIRING_ENDED, &agent->now);
        if (outcome.has_run) { /* otherwise the grant came too late, and the command never started */
            end_attempt(agent, pending, &outcome, output);
        }
    } else if (strcmp(kind, "exited") == 0) {
        handle_exit(agent, pending, event, &outcome);
    }
}

static void close_channel(struct agent *agent, struct child *child)
{
    if (child->channel >= 0) {
        /* close() alone would leave the socket in the epoll set while a forked process still has a copy. */
        (void)epoll_ctl(agent->channels, EPOLL_CTL_DEL, child->channel, nullptr);
        (void)close(child->channel);
        child->channel = -1;
    }
}

static void read_channel(struct agent *agent, struct pending *pending)
{
    visits_touch(&agent->visits, pending->job_state->index);
    while (pending->child.channel >= 0) {
        char bytes[HANDOVER_MESSAGE_BYTES];
        int output;
        ssize_t len = handover_receive_event(pending->child.channel, bytes, &output);
        if (len < 0 && (errno == EAGAIN || errno == EINTR)) {
            return;
        }
        if (len <= 0) {
            close_channel(agent, &pending->child);
            return;
        }
        json_t *event = json_loadb(bytes, (size_t)len, 0, nullptr);
        handle_event(agent, pending, event, &output);
        json_decref(event);
        if (output >= 0) {
            (void)close(output);
        }
    }
}

void children_read(struct agent *agent)
{
    struct epoll_event events[64];
    int count = epoll_wait(agent->channels, events, _Countof(events), 0);
    for (int i = 0; i < count; i++) {
        read_channel(agent, events[i].data.ptr);
    }
}

/* ---- exit ---- */

void child_forget(struct agent *agent, struct pending *pending)
{
    struct pending **link = &agent->children;
    while (*link != pending) {
        link = &(*link)->child.next;
    }
    *link = pending->child.next;
    close_channel(agent, &pending->child);
    pending->child.pid = 0;
}

/* Handles a `baton run` that exited without sending its final event. Returns FIRING_ERROR if the agent should request
 * the lock again, and otherwise FIRING_FINISHED. Another request is safe, since the service grants a firing no more
 * often than its attempts allow. After a revoked run, however, further attempts are left to other hosts. */
static enum firing_event handle_crash(struct agent *agent, struct pending *pending, int wait_status)
{
    const struct outcome *attempt = &pending->child.attempt;
    struct outcome crash;
    outcome_of_crash(wait_status, &crash);
    pending->has_yielded = false;
    if (pending_is_running(pending)) {
        crash.has_run = true;
        crash.token = attempt->token;
        crash.attempt = attempt->attempt;
        end_attempt(agent, pending, &crash, &(int){-1});
        /* Have the sync thread release the dead process's lock. Don't if the process was resuming a turn: the thread
         * would find that turn still on disk and have it resumed again, so a repeated crash would loop forever. */
        if (!pending->child.is_resumed) {
            sync_find_orphans(agent->sync);
        }
    } else if (!attempt->has_run) {
        firing_record_refusal(agent, pending, &crash);
        return crash.skip == SKIP_INVALID ? FIRING_FINISHED : FIRING_ERROR;
    }
    bool is_final = attempt->run == RUN_SUCCEEDED || attempt->run == RUN_ABANDONED || attempt->run == RUN_REVOKED;
    return is_final || attempt->attempts_left == 0 ? FIRING_FINISHED : FIRING_ERROR;
}

/* Handles a process that could not execute `baton run`. Returns as `handle_crash` does. */
static enum firing_event handle_failed_exec(struct agent *agent, struct pending *pending, int error)
{
    struct outcome failure;
    outcome_of_failed_start(error, &failure);
    if (!failure.has_run || pending->child.is_resumed) {
        firing_record_refusal(agent, pending, &failure);
        return FIRING_ERROR;
    }
    failure.token = pending->child.attempt.token;
    end_attempt(agent, pending, &failure, &(int){-1});
    sync_report_failed_start(agent->sync, pending->job_state->schedule, pending->config->holder, failure.token,
                             failure.text);
    return FIRING_FINISHED;
}

enum firing_event child_end(struct agent *agent, struct pending *pending, int wait_status)
{
    const struct child *child = &pending->child;
    int exec_error = process_take_error(child->pid);
    read_channel(agent, pending);
    child_forget(agent, pending);
    if (child->is_unreported) {
        sync_report_success(agent->sync, pending->job_state->schedule, pending->config->holder, child->attempt.token,
                            child->attempt.exit_code);
    }
    /* The process has stored its turn on disk for a reboot. Its exit is therefore no failure, even if the system's
     * shutdown killed it. The sync thread finds the stored turn, and tells the loop to resume it. */
    if (child->has_stored_turn) {
        sync_find_orphans(agent->sync);
        return FIRING_FINISHED;
    }
    enum firing_event event = exec_error != 0                       ? handle_failed_exec(agent, pending, exec_error)
                              : child->last_event != FIRING_NOTHING ? child->last_event
                                                                    : handle_crash(agent, pending, wait_status);
    bool is_unstarted = child->attempt.has_run ? child->attempt.run == RUN_ABANDONED
                                               : child->lacks_user || pending->job_state->cannot_start;
    if (event == FIRING_FINISHED && is_unstarted) {
        pending->could_not_start = true;
        return FIRING_CANNOT_START;
    }
    return event;
}
