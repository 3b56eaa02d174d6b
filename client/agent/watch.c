/* Reloads each file once it has changed and then stayed the same for a while. Polling also sees renames, swapped symbolic links
 * and network file systems. */
#include <pwd.h>
#include <stdlib.h>
#include <string.h>

#include "agent/agent.h"

enum { POLL_MS = 1000, QUIET_POLLS = 4 };

static bool has_user_appeared(const struct config *config)
{
    bool is_found = false;
    for (int i = 0; !is_found && i < config->error_count; i++) {
        const struct config_error *error = &config->errors[i];
        char why[256];
        struct user *user = error->awaited_user != NULL ? user_open(error->awaited_user, why, sizeof why) : NULL;
        is_found = user != NULL || (error->file->unknown_uid != 0 && getpwuid(error->file->unknown_uid) != NULL);
        user_close(user);
    }
    return is_found;
}

void watch_close(struct watch *watch)
{
    json_decref(watch->stamps);
    json_decref(watch->changing);
}

void watch_reset(struct agent *agent)
{
    watch_close(&agent->watch);
    agent->adopted.polls = agent->adopted.due_ms = 0;
    agent->watch = (struct watch){.stamps = config_stamps(&agent->options, agent->config), .changing = json_object()};
}

static void mark_changes(struct watch *watch, json_t *stamps, const json_t *others)
{
    for (void *at = json_object_iter(stamps); at != NULL; at = json_object_iter_next(stamps, at)) {
        const char *path = json_object_iter_key(at);
        if (!json_equal(json_object_iter_value(at), json_object_get(others, path))) {
            (void)json_object_set_new_nocheck(watch->changing, path, json_integer(watch->polls + QUIET_POLLS));
        }
    }
}

/* Owns `stamps`. True: a file has stopped changing. */
static bool watch_poll(struct watch *watch, json_t *stamps)
{
    watch->polls++;
    mark_changes(watch, stamps, watch->stamps);
    mark_changes(watch, watch->stamps, stamps);
    json_decref(watch->stamps);
    watch->stamps = stamps;
    size_t count = json_object_size(watch->changing);
    for (void *at = json_object_iter(watch->changing), *next; at != NULL; at = next) {
        next = json_object_iter_next(watch->changing, at);
        if (json_integer_value(json_object_iter_value(at)) <= watch->polls) {
            (void)json_object_del(watch->changing, json_object_iter_key(at));
        }
    }
    return json_object_size(watch->changing) < count;
}

uint64_t watch_work(struct agent *agent)
{
    struct watch *watch = &agent->watch;
    if (agent->stops || !agent->config->is_watched) {
        return UINT64_MAX;
    }
    if (agent->now.boot_ms >= watch->due_ms) {
        watch->due_ms = agent->now.boot_ms + POLL_MS;
        if (watch_poll(watch, config_stamps(&agent->options, agent->config)) ||
            (watch->polls % QUIET_POLLS == 0 && has_user_appeared(agent->config))) {
            dispatch_plan(agent);
            agent->options.changing = watch->changing;
            agent_reload(agent);
            agent->options.changing = NULL;
        }
    }
    return watch->due_ms - agent->now.boot_ms;
}

/* ---- the files of `baton adopt` ---- */

static void confirm_files(struct agent *agent)
{
    const char **names = calloc((size_t)agent->config->job_count + 1, sizeof *names);
    if (names == NULL) {
        return;
    }
    for (int i = 0, count = 0; i < agent->config->job_count; i++) {
        const struct config_job *job = &agent->config->jobs[i];
        if (job->problem == NULL && agent->job_states[i]->is_accepted) {
            names[count++] = basename(job->file->path);
        }
    }
    receipts_set(&agent->adopted.receipts, names);
    free((void *)names);
}

/* The report shares its place in the heartbeat with a rejected reload, which goes first. */
static void compare_with_cron(struct agent *agent)
{
    char *stale = agent->adopted.stale;
    char before[sizeof agent->adopted.stale];
    memcpy(before, stale, sizeof before);
    moved_describe_stale(stale, sizeof before);
    if (strcmp(before, stale) == 0) {
        return;
    }
    if (stale[0] != 0) {
        log_event(&agent->log, LOG_WARNING, "cron's files have changed", "reason", stale, NULL);
    }
    if (strcmp(agent->rejection, before) == 0) {
        memcpy(agent->rejection, stale, sizeof agent->rejection);
        agent_declare(agent);
    }
}

uint64_t watch_adopted(struct agent *agent)
{
    struct adopted *adopted = &agent->adopted;
    if (!adopted->is_active || agent->stops) {
        receipts_withdraw(&adopted->receipts);
        return UINT64_MAX;
    }
    if (agent->now.boot_ms >= adopted->due_ms) {
        adopted->due_ms = agent->now.boot_ms + POLL_MS;
        confirm_files(agent);
        if (adopted->polls++ % QUIET_POLLS == 0) {
            compare_with_cron(agent);
        }
    }
    return adopted->due_ms - agent->now.boot_ms;
}
