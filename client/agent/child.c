/* A firing under way: the start of its `baton run`, the progress events of that, and the end.
 *
 * A process that ends before its firing is settled is replaced. That is safe at any moment, since the service grants an
 * occurrence no more often than its attempts allow. */
#include "agent/child.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

/* After so many, a longer delay gives no other host a turn. It would only leave this one idle, and then start all jobs late. */
enum { UNRIVALLED_RUNS = 64 };

/* ---- start ---- */

static void progress_close(struct agent *agent, struct child *child)
{
    if (child->progress_fd >= 0) {
        /* Closing alone leaves it registered while a forked process still has a copy. */
        (void)epoll_ctl(agent->progress, EPOLL_CTL_DEL, child->progress_fd, NULL);
        (void)close(child->progress_fd);
        child->progress_fd = -1;
    }
}

void child_remove(struct agent *agent, struct child *child)
{
    struct child **link = &agent->children;
    while (*link != child) {
        link = &(*link)->next;
    }
    *link = child->next;
    progress_close(agent, child);
    config_close(child->config);
    free(child->status_file);
    free(child->line);
    free(child);
}

static void describe_start_error(char *text, size_t size)
{
    (void)snprintf(text, size, "baton run can't be started: %s", strerror(errno));
}

static void fail_to_start(struct agent *agent, struct job_state *job_state, struct firing *firing)
{
    char why[128];
    describe_start_error(why, sizeof why);
    firing_log_unavailable(agent, job_state, firing->occurrence, why);
    if (!job_state_restart(job_state, firing, true, &agent->now)) {
        firing_log_drop(agent, job_state, firing->occurrence, SKIP_UNAVAILABLE, why);
        job_state_finish(job_state, firing, SKIP_UNAVAILABLE);
    }
}

void child_start(struct agent *agent, struct job_state *job_state, struct firing *firing)
{
    struct child *child = malloc(sizeof *child);
    if (child == NULL) {
        fail_to_start(agent, job_state, firing);
        return;
    }
    *child = (struct child){.next = agent->children,
                            .job_state = job_state,
                            .firing = firing,
                            .config = config_retain(agent_config_of(agent, job_state)),
                            .job = job_state->job,
                            .progress_fd = -1};
    agent->children = child;
    firing->phase = FIRING_ASKING;
    log_event(&agent->log, LOG_DEBUG, "acquiring the lock", "schedule", job_state->schedule, "occurrence",
              firing->occurrence, NULL);
    acquisition_begin(agent, child);
}

/* -1: errno says why. */
static pid_t spawn(struct agent *agent, struct child *child, const struct handover *handover, struct launched *launched)
{
    char *status_file;
    agent_keep_directory(agent);
    child->line = malloc(CHILD_LINE_BYTES);
    if (child->line == NULL || asprintf(&status_file, "%s/%" PRIu64, agent->directory, agent->launches++) < 0) {
        return -1;
    }
    child->status_file = status_file;
    const struct launch launch = {
        .config = child->config,
        .job = child->job,
        .occurrence = child->firing->occurrence,
        .ttl_ms = child->acquisition.job_ttl_ms,
        .wait_ms = firing_wait_ms(child->firing, child->job, agent->now.wall_ms),
        .status_file = status_file,
        .handover = handover,
    };
    return launch_start(&agent->spawner, &launch, launched);
}

static void take_failed_launch(struct agent *agent, struct child *child)
{
    struct outcome failure = {.skip = SKIP_UNAVAILABLE};
    describe_start_error(failure.text, sizeof failure.text);
    child_take_refusal(agent, child, &failure);
    free(child->line);
    free(child->status_file);
    child->line = child->status_file = NULL;
}

/* From then on a late release does harm: the lock expires although its job has ended, or the next firing finds it held. */
static uint64_t release_due_ms(const struct agent *agent, const struct child *child, const struct handover *handover)
{
    int64_t ttl_ms = json_integer_value(json_object_get(handover->grant, "ttl_ms"));
    int64_t gap_ms = child->job_state->next_s * 1000 - agent->now.wall_ms;
    int64_t left_ms = ttl_ms < gap_ms ? ttl_ms : gap_ms;
    return left_ms > 0 ? agent->now.boot_ms + (uint64_t)left_ms : 0;
}

bool child_launch(struct agent *agent, struct child *child, const struct handover *handover)
{
    struct launched launched = {0};
    pid_t pid = spawn(agent, child, handover, &launched);
    if (pid < 0) {
        take_failed_launch(agent, child);
        char *key = child->acquisition.request.item.key;
        if (launched.is_key_taken && !random_key(key)) { /* two processes must never share a grant */
            key[0] = 0;
        }
        return false;
    }
    child->pid = pid;
    child->progress_fd = launched.progress_fd;
    /* If this fails, its events are read when it has ended. */
    (void)epoll_ctl(agent->progress, EPOLL_CTL_ADD, child->progress_fd,
                    &(struct epoll_event){.events = EPOLLIN, .data.ptr = child});
    if (child->config == agent->config) {
        link_relay(agent->link, launched.relay_fd, release_due_ms(agent, child, handover));
    } else {
        (void)close(launched.relay_fd); /* its endpoints may be others */
    }
    return true;
}

/* ---- progress ---- */

static bool is_same_refusal(const struct child *child, const struct outcome *refusal)
{
    return child->was_refused && child->refusal.skip == refusal->skip &&
           strcmp(child->refusal.text, refusal->text) == 0;
}

void child_take_refusal(struct agent *agent, struct child *child, const struct outcome *refusal)
{
    struct job_state *job_state = child->job_state;
    if (refusal->skip == SKIP_UNAVAILABLE) {
        firing_log_unavailable(agent, job_state, child->firing->occurrence, refusal->text);
    } else {
        job_state->lacks_service = false;
        if (!is_same_refusal(child, refusal)) {
            firing_log_refusal(agent, job_state, child->firing->occurrence, refusal);
        }
    }
    if (!outcome_is_dropped(refusal)) {
        agent->unrivalled_runs = 0;
        job_state_lost(job_state);
    }
    child->refusal = *refusal;
    if (refusal->skip == SKIP_LOCK_HELD && !refusal->is_same_occurrence &&
        job_state_count(job_state, FIRING_RUNNING) > 0) {
        child->refusal.is_other_occurrence = true;
        child->refusal.is_held_here = true;
    }
    child->was_refused = true;
    child->firing->phase = FIRING_STANDBY;
}

static void take_started(struct agent *agent, struct child *child, const json_t *event)
{
    char token[24];
    char attempt[24];
    outcome_parse_start(event, &child->attempt);
    (void)snprintf(token, sizeof token, "%" PRIu64, child->attempt.token);
    (void)snprintf(attempt, sizeof attempt, "%" PRId64, child->attempt.attempt);
    log_event(&agent->log, LOG_DEBUG, "job started", "schedule", child->job_state->schedule, "occurrence",
              child->firing->occurrence, "token", token, "attempt", attempt, NULL);
    child->job_state->lacks_service = false;
    job_state_started(child->job_state, child->firing);
    if (++agent->unrivalled_runs > UNRIVALLED_RUNS) {
        job_state_drop_handicap(child->job_state);
    }
}

static void end_attempt(struct agent *agent, struct child *child, const struct outcome *outcome)
{
    child->attempt = *outcome;
    child->has_attempted = true;
    child->was_refused = false;
    firing_log_run(agent, child->job_state, child->firing->occurrence, outcome);
    job_state_attempt_ended(child->job_state, child->firing, outcome, &agent->now);
    if (outcome->run != RUN_SUCCEEDED && child->job->on_failure != NULL) {
        hook_start(agent, child->config, child->job, child->firing->occurrence, outcome);
    }
}

void child_take_warning(struct agent *agent, struct child *child, const char *code, const char *text)
{
    /* Sync warns of a service without a ledger, and the agent's own declaration may still be on its way. */
    if (strcmp(code, "timetable") == 0 && child->job_state->is_declared && !child->is_outdated) {
        firing_log_timetable(agent, child->job_state, text);
    } else if (strcmp(code, "timetable") != 0 && strcmp(code, "no_ledger") != 0) {
        log_event(&agent->log, LOG_WARNING, "job warning", "schedule", child->job_state->schedule, "occurrence",
                  child->firing->occurrence, "reason", text, NULL);
    }
}

static void take_event(struct agent *agent, struct child *child, const char *line, size_t len)
{
    json_t *event = json_loadb(line, len, 0, NULL);
    const char *kind = outcome_member(event, "event");
    if (strcmp(kind, "refused") == 0) {
        struct outcome refusal;
        outcome_parse_refusal(event, &refusal);
        child_take_refusal(agent, child, &refusal);
    } else if (strcmp(kind, "started") == 0) {
        take_started(agent, child, event);
    } else if (strcmp(kind, "warning") == 0) {
        child_take_warning(agent, child, outcome_member(event, "code"), outcome_member(event, "text"));
    } else if (strcmp(kind, "ended") == 0) {
        struct outcome outcome;
        outcome_parse(event, &outcome);
        if (outcome.has_run) {
            end_attempt(agent, child, &outcome);
        } else {
            child->firing->phase = FIRING_STANDBY;
        }
    }
    json_decref(event);
}

static void read_progress(struct agent *agent, struct child *child)
{
    ssize_t part = -1;
    while (child->progress_fd >= 0 &&
           (part = read(child->progress_fd, child->line + child->line_len, CHILD_LINE_BYTES - child->line_len)) > 0) {
        char *line = child->line;
        const char *end = line + child->line_len + part;
        for (char *newline; (newline = memchr(line, '\n', (size_t)(end - line))) != NULL; line = newline + 1) {
            take_event(agent, child, line, (size_t)(newline - line));
        }
        child->line_len = (size_t)(end - line) % CHILD_LINE_BYTES; /* a line that fills it is no event */
        memmove(child->line, line, child->line_len);
    }
    if (part == 0) {
        progress_close(agent, child);
    }
}

void children_read(struct agent *agent)
{
    struct epoll_event events[64];
    int count = epoll_wait(agent->progress, events, sizeof events / sizeof events[0], 0);
    for (int i = 0; i < count; i++) {
        read_progress(agent, events[i].data.ptr);
    }
}

/* ---- edits ---- */

void child_drain(struct agent *agent, struct child *child)
{
    if (!child->was_drained && child->pid > 0) {
        (void)kill(child->pid, SIGUSR2);
    } else if (!child->was_drained) {
        acquisition_cancel(agent, child);
    }
    child->was_drained = true;
}

void children_compare(struct agent *agent)
{
    for (struct child *child = agent->children; child != NULL; child = child->next) {
        const struct config_job *job = child->job_state->job;
        struct config *config = agent_config_of(agent, child->job_state);
        if (job != NULL && !launch_is_same(child->config, child->job, config, job)) {
            child->is_outdated = true;
        } else if (job != NULL && child->firing->phase != FIRING_RUNNING) { /* on_failure may be another */
            config_close(child->config);
            child->config = config_retain(config);
            child->job = job;
        }
    }
}

/* One that runs is left alone until its attempt has ended, since draining would also end its `retry`. */
void children_drain(struct agent *agent)
{
    for (struct child *child = agent->children; child != NULL; child = child->next) {
        bool is_unwanted = child->is_outdated || child->firing->is_cancelled;
        if (agent->stops || (is_unwanted && child->firing->phase != FIRING_RUNNING)) {
            child_drain(agent, child);
        }
    }
}

uint64_t children_ask(struct agent *agent)
{
    uint64_t wake_ms = UINT64_MAX;
    for (struct child *child = agent->children, *next; child != NULL; child = next) {
        next = child->next;
        uint64_t left_ms = child->pid == 0 ? acquisition_tend(agent, child) : UINT64_MAX;
        wake_ms = left_ms < wake_ms ? left_ms : wake_ms;
    }
    link_flush(agent->link);
    return wake_ms;
}

/* ---- end ---- */

/* A program that couldn't be started, or was revoked here, is left to other hosts. */
static bool has_more_attempts(const struct child *child)
{
    enum outcome_run run = child->attempt.run;
    bool is_final = run == RUN_SUCCEEDED || run == RUN_ABANDONED || run == RUN_REVOKED;
    return !child->has_attempted || (!is_final && child->attempt.attempts_left != 0);
}

/* Why the firing had no start here: the last refusal tells more than that the window has ended since. */
static struct outcome explain(const struct agent *agent, const struct child *child, const struct outcome *last)
{
    bool is_vague = last->has_run || last->skip == SKIP_WINDOW_OVER || last->skip == SKIP_OTHER;
    if (child->was_refused && (is_vague || last->skip == child->refusal.skip)) {
        return child->refusal;
    }
    if (!child->was_drained || !is_vague) {
        return last->has_run ? (struct outcome){.skip = SKIP_OTHER, .text = "baton run was killed"} : *last;
    }
    struct outcome outcome = {.skip = SKIP_OTHER};
    (void)snprintf(outcome.text, sizeof outcome.text, "%s", agent->stops ? FIRING_LOG_STOPPING : "it was withdrawn");
    return outcome;
}

static void finish(struct agent *agent, struct child *child, const struct outcome *last)
{
    struct job_state *job_state = child->job_state;
    struct outcome why = explain(agent, child, last);
    enum outcome_skip reason = why.is_held_here ? SKIP_STILL_RUNNING : why.skip;
    if (!child->firing->has_run && outcome_is_dropped(&why)) {
        firing_log_drop(agent, job_state, child->firing->occurrence, reason, why.is_held_here ? "" : why.text);
    } else if (!child->firing->has_run && !is_same_refusal(child, &why)) {
        firing_log_refusal(agent, job_state, child->firing->occurrence, &why);
    }
    job_state_finish(job_state, child->firing, reason);
}

static bool replace(struct agent *agent, struct child *child, bool is_error)
{
    return !agent->stops && (is_error || child->is_outdated) && has_more_attempts(child) &&
           job_state_restart(child->job_state, child->firing, is_error, &agent->now);
}

void child_give_up(struct agent *agent, struct child *child)
{
    if (!replace(agent, child, false)) {
        finish(agent, child, &(struct outcome){.skip = SKIP_WINDOW_OVER});
    }
    child_remove(agent, child);
}

static void take_end(struct agent *agent, struct child *child, int wait_status)
{
    struct outcome last;
    read_progress(agent, child);
    outcome_read(child->status_file, wait_status, &last);
    bool is_unknown = last.has_run && last.run == RUN_UNKNOWN;
    if (child->firing->phase == FIRING_RUNNING && last.has_run) {
        last.token = child->attempt.token;
        last.attempt = child->attempt.attempt;
        end_attempt(agent, child, &last);
    }
    bool is_error = !child->was_drained && (is_unknown || (!last.has_run && last.skip == SKIP_UNAVAILABLE));
    if (!replace(agent, child, is_error)) {
        finish(agent, child, &last);
    } else if (is_error && !is_unknown) {
        firing_log_unavailable(agent, child->job_state, child->firing->occurrence, last.text);
    }
}

bool children_reap(struct agent *agent, pid_t pid, int wait_status)
{
    for (struct child *child = agent->children; child != NULL; child = child->next) {
        if (child->pid == pid) {
            take_end(agent, child, wait_status);
            child_remove(agent, child);
            return true;
        }
    }
    return false;
}
