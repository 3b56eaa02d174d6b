/* Decides when the agent reloads its configuration: after a signal, and when a crontab line must switch to or from its
 * legacy id (legacy_ids.c). If the files are watched, it also reloads once a file has changed and then stayed the same
 * for QUIET_POLLS polls, or a missing user account has appeared. The files are polled, because that also detects
 * renames, replaced symbolic links, and changes on network file systems.
 *
 * Polls and loads run as tasks on other threads. Only one runs at a time, so the active configuration does not change
 * during either.
 *
 * *Adopted* lines and files are those that `baton adopt` has moved from cron to this agent. With *receipts*, the agent
 * confirms to that command which of those files it runs. */
#include <pwd.h>
#include <stdlib.h>
#include <string.h>

#include "agent/agent.h"

enum { POLL_MS = 1000, QUIET_POLLS = 4 };

#define SUBJECT "the agent's files"

/* ---- the part of a poll that runs on its task's thread ---- */

struct poll {
    struct config_options options; /* only the paths are used */
    struct config *config;         /* retained */
    bool is_thorough;              /* this poll also checks user accounts and cron's files */
    json_t *stamps;                /* the result of `config_stamps`; NULL if the files are not watched */
    bool has_user_appeared;

    /* The base names of the adopted files whose jobs this agent runs, which it confirms to `baton adopt`. NULL if the
     * agent does not read the directory of adopted files. */
    const char **confirmed;
    struct receipts receipts;
    char stale[CONFIG_WHY_BYTES];
};

static bool has_user_appeared(const struct config *config)
{
    bool is_found = false;
    for (int i = 0; !is_found && i < config->error_count; i++) {
        const struct config_error *error = &config->errors[i];
        char why[256];
        struct user *user = error->awaited_user != nullptr ? user_open(error->awaited_user, why, sizeof why) : nullptr;
        is_found = user != nullptr || (error->file->unknown_uid != 0 && getpwuid(error->file->unknown_uid) != nullptr);
        user_close(user);
    }
    return is_found;
}

static void poll_run(void *data)
{
    struct poll *poll = data;
    if (poll->config->is_watched) {
        poll->stamps = config_stamps(&poll->options, poll->config);
        poll->has_user_appeared = poll->is_thorough && has_user_appeared(poll->config);
    }
    if (poll->confirmed != nullptr) {
        receipts_set(&poll->receipts, poll->confirmed);
    }
    if (poll->confirmed != nullptr && poll->is_thorough) {
        moved_describe_stale(poll->stale, sizeof poll->stale);
    }
}

/* ---- the part of a poll that runs on the loop's thread ---- */

static void poll_free(void *data)
{
    struct poll *poll = data;
    receipts_withdraw(&poll->receipts);
    free((void *)poll->confirmed);
    json_decref(poll->stamps);
    config_close(poll->config);
    free(poll);
}

static const char **list_confirmed(const struct agent *agent)
{
    const char **names = calloc((size_t)agent->config->job_count + 1, sizeof *names);
    for (int i = 0, count = 0; names != nullptr && i < agent->config->job_count; i++) {
        const struct config_job *job = &agent->config->jobs[i];
        if (job->problem == nullptr && agent->job_states[i]->is_accepted) {
            names[count++] = basename(job->file->path);
        }
    }
    return names;
}

/* Starts a poll. The poll owns the agent's `receipts` (adopt/agent_side.h) until it ends. */
static void begin_poll(struct agent *agent)
{
    struct poll *poll = calloc(1, sizeof *poll);
    if (poll != nullptr) {
        poll->options = agent->options;
        poll->config = config_retain(agent->config);
        poll->is_thorough = agent->watch.polls % QUIET_POLLS == 0;
        poll->confirmed = agent->adopted.is_active ? list_confirmed(agent) : nullptr;
        poll->receipts = agent->adopted.receipts;
        agent->adopted.receipts = (struct receipts){0};
        memcpy(poll->stale, agent->adopted.stale, sizeof poll->stale);
    }
    agent->watch.poll = task_start(agent->tasks, (struct task_work){SUBJECT, poll_run, poll_free, poll});
    agent->watch.due_ms = agent->now.boot_ms + POLL_MS;
}

static void mark_changes(struct watch *watch, json_t *stamps, const json_t *others)
{
    for (void *at = json_object_iter(stamps); at != nullptr; at = json_object_iter_next(stamps, at)) {
        const char *path = json_object_iter_key(at);
        if (!json_equal(json_object_iter_value(at), json_object_get(others, path))) {
            (void)json_object_set_new_nocheck(watch->changing, path, json_integer(watch->polls + QUIET_POLLS));
        }
    }
}

/* Compares a poll's `stamps` with the previous ones, and stores them. Returns true if a changed file has been stable
 * for QUIET_POLLS polls. */
static bool compare_stamps(struct watch *watch, json_t *stamps)
{
    mark_changes(watch, stamps, watch->stamps);
    mark_changes(watch, watch->stamps, stamps);
    json_decref(watch->stamps);
    watch->stamps = json_incref(stamps);
    size_t count = json_object_size(watch->changing);
    for (void *at = json_object_iter(watch->changing), *next; at != nullptr; at = next) {
        next = json_object_iter_next(watch->changing, at);
        if (json_integer_value(json_object_iter_value(at)) <= watch->polls) {
            (void)json_object_del(watch->changing, json_object_iter_key(at));
        }
    }
    return json_object_size(watch->changing) < count;
}

/* `stale` describes how cron's files differ from the adopted lines, or is "". If that text has changed, logs it unless
 * it is empty, and updates the heartbeat. The heartbeat uses the same field for a failed reload, which takes
 * precedence. */
static void report_stale_lines(struct agent *agent, const char stale[CONFIG_WHY_BYTES])
{
    if (strcmp(agent->adopted.stale, stale) == 0) {
        return;
    }
    if (stale[0] != 0) {
        log_event(&agent->log, LOG_WARNING, "cron's files have changed", "reason", stale, nullptr);
    }
    bool has_failed_reload = strcmp(agent->rejection, agent->adopted.stale) != 0;
    memcpy(agent->adopted.stale, stale, sizeof agent->adopted.stale);
    if (!has_failed_reload) {
        memcpy(agent->rejection, stale, sizeof agent->rejection);
        agent_declare(agent);
    }
}

static void end_poll(struct agent *agent, struct poll *poll)
{
    struct watch *watch = &agent->watch;
    watch->polls++;
    if (poll->stamps != nullptr && (compare_stamps(watch, poll->stamps) || poll->has_user_appeared)) {
        watch->has_settled_change = true;
    }
    agent->adopted.receipts = poll->receipts;
    poll->receipts = (struct receipts){0};
    report_stale_lines(agent, poll->stale);
    task_close(&watch->poll);
}

/* ---- loads ---- */

/* Resets the polling, with `stamps` as the files' known state. Takes ownership of `stamps`. */
static void restart_polls(struct watch *watch, json_t *stamps)
{
    json_decref(watch->stamps);
    json_decref(watch->changing);
    watch->stamps = stamps;
    watch->changing = json_object();
    watch->polls = 0;
    watch->due_ms = 0;
}

/* Starts a load. Clears `*is_wanted` only if the task has started, so that a failed start is tried again. */
static void begin_load(struct agent *agent, enum load_kind kind, bool *is_wanted)
{
    struct watch *watch = &agent->watch;
    struct load *load = load_open(kind, &agent->options, agent->config, watch->changing, agent->now.wall_ms / 1000);
    watch->load = task_start(agent->tasks, (struct task_work){SUBJECT, load_run, load_close, load});
    *is_wanted = watch->load == nullptr;
}

static void end_load(struct agent *agent, struct load *load)
{
    dispatch_plan(agent); /* firings that are already due still use the old timetables and ids */
    if (load->kind == LOAD_ALL) {
        restart_polls(&agent->watch, json_incref(load->stamps));
    }
    if (load->kind == LOAD_SAME_TEXTS) {
        legacy_ids_apply(agent, load);
    } else {
        agent_reload(agent, load);
    }
    task_close(&agent->watch.load);
}

/* ---- scheduling of polls and loads ---- */

void watch_open(struct agent *agent)
{
    restart_polls(&agent->watch, config_stamps(&agent->options, nullptr));
}

void watch_close(struct watch *watch)
{
    task_close(&watch->poll);
    task_close(&watch->load);
    json_decref(watch->stamps);
    json_decref(watch->changing);
    *watch = (struct watch){0};
}

/* Starts the load or poll that is due, if any. Returns the time until the next poll. */
static uint64_t begin_task(struct agent *agent)
{
    struct watch *watch = &agent->watch;
    /* A change of ids goes first. If another kind of load applied the new ids, a crontab line's waiting firings would
     * not move to its new id (legacy_ids.c). */
    if (watch->has_other_ids && !agent->stops) {
        begin_load(agent, LOAD_SAME_TEXTS, &watch->has_other_ids);
    } else if (watch->has_signal) {
        /* Reload even during a stop: the signal came before the stop, and the new file may raise a job's `drain`. */
        watch->has_settled_change = false;
        begin_load(agent, LOAD_ALL, &watch->has_signal);
    } else if (watch->has_settled_change && !agent->stops) {
        begin_load(agent, LOAD_SETTLED, &watch->has_settled_change);
    } else if (agent->stops || (!agent->config->is_watched && !agent->adopted.is_active)) {
        return UINT64_MAX;
    } else if (agent->now.boot_ms < watch->due_ms) {
        return watch->due_ms - agent->now.boot_ms;
    } else {
        begin_poll(agent);
    }
    return POLL_MS;
}

uint64_t watch_work(struct agent *agent)
{
    struct watch *watch = &agent->watch;
    if (task_result(watch->poll) != nullptr) {
        end_poll(agent, task_result(watch->poll));
    }
    if (task_result(watch->load) != nullptr) {
        end_load(agent, task_result(watch->load));
    }
    if (agent->stops) {
        receipts_withdraw(&agent->adopted.receipts);
    }
    return watch->poll == nullptr && watch->load == nullptr ? begin_task(agent) : UINT64_MAX;
}
