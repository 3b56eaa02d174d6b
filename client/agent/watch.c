/* Reloads each file once it has changed and then stayed the same for a while. Polling also sees renames, swapped symbolic links
 * and network file systems. */
#include <pwd.h>

#include "agent/agent.h"

enum { POLL_MS = 1000, QUIET_POLLS = 4 };

static bool has_user_appeared(const struct config *config)
{
    bool is_found = false;
    for (int i = 0; !is_found && i < config->job_count; i++) {
        const struct config_job *job = &config->jobs[i];
        char why[256];
        struct user *user = job->awaited_user != NULL ? user_open(job->awaited_user, why, sizeof why) : NULL;
        is_found = user != NULL || (job->file->unknown_uid != 0 && getpwuid(job->file->unknown_uid) != NULL);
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
    agent->watch = (struct watch){.stamps = config_stamps(&agent->options), .changing = json_object()};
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
        if (watch_poll(watch, config_stamps(&agent->options)) ||
            (watch->polls % QUIET_POLLS == 0 && has_user_appeared(agent->config))) {
            dispatch_plan(agent);
            agent->options.changing = watch->changing;
            agent_reload(agent);
            agent->options.changing = NULL;
        }
    }
    return watch->due_ms - agent->now.boot_ms;
}
