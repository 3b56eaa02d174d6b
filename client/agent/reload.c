/* Replaces the active configuration with a new one, either completely or not at all. A job that keeps its schedule id
 * keeps its state: running commands, pending firings and counters.
 *
 * A job's schedule id is JOB, or JOB@HOST if its `hosts` key makes it run on every host. */
#include <errno.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/agent.h"
#include "agent/config/reboot.h"
#include "agent/tasks/kept_output.h"
#include "agent/warnings/file_errors.h"
#include "shared/system/text.h"

static void job_state_free(struct agent *agent, struct job_state *job_state)
{
    (void)tdelete(job_state, &agent->job_index, job_state_compare);
    config_close(job_state->former);
    job_state_close(job_state);
    free(job_state);
}

void agent_free_job_states(struct agent *agent)
{
    for (int i = 0; i < agent->job_state_count; i++) {
        job_state_free(agent, agent->job_states[i]);
    }
    free((void *)agent->job_states);
    visits_close(&agent->visits);
}

/* Creates a state without a job, and adds it to `agent->job_index`. Returns NULL without memory. */
static struct job_state *job_state_new(struct agent *agent, const char *schedule)
{
    struct job_state *job_state = calloc(1, sizeof *job_state);
    if (job_state != nullptr && ((job_state->schedule = strdup(schedule)) == nullptr ||
                                 tsearch(job_state, &agent->job_index, job_state_compare) == nullptr)) {
        free(job_state->schedule);
        free(job_state);
        return nullptr;
    }
    return job_state;
}

struct job_state *agent_get_job_state(struct agent *agent, const char *schedule)
{
    struct job_state *job_state = agent_find_job_state(agent, schedule);
    if (job_state != nullptr) {
        return job_state;
    }
    struct job_state **job_states =
        realloc((void *)agent->job_states, ((size_t)agent->job_state_count + 1) * sizeof(struct job_state *));
    if (job_states == nullptr) {
        return nullptr;
    }
    agent->job_states = job_states;
    job_state = job_state_new(agent, schedule);
    if (job_state != nullptr) {
        job_state->index = agent->job_state_count;
        job_states[agent->job_state_count++] = job_state;
    }
    return job_state;
}

/* Returns a new array with a state for each job of `config`, reusing the existing states. The array has room to append
 * the states of removed jobs. Returns NULL without memory. */
static struct job_state **job_states_gather(struct agent *agent, const struct config *config)
{
    struct job_state **job_states =
        calloc((size_t)config->job_count + (size_t)agent->job_state_count + 1, sizeof(struct job_state *));
    for (int i = 0; job_states != nullptr && i < config->job_count; i++) {
        struct job_state *old = agent_find_job_state(agent, config->jobs[i].schedule);
        job_states[i] = old != nullptr ? old : job_state_new(agent, config->jobs[i].schedule);
        if (job_states[i] == nullptr) {
            for (int j = 0; j < i; j++) {
                /* Free only the states that were just created. An older state always has a job or a pending firing. */
                if (job_states[j]->job == nullptr && job_states[j]->pendings == nullptr) {
                    job_state_free(agent, job_states[j]);
                }
            }
            free((void *)job_states);
            return nullptr;
        }
    }
    return job_states;
}

static bool has_same_timetable(const struct config_job *a, const struct config_job *b)
{
    if (a->timetable.every_s != 0 || b->timetable.every_s != 0) {
        return a->timetable.every_s == b->timetable.every_s;
    }
    return strcmp(a->spec.cron, b->spec.cron) == 0 && strcmp(a->timetable.zone->name, b->timetable.zone->name) == 0;
}

/* Returns an object that maps each schedule id of the previous configuration to its `since_s` (see the function of that
 * name). At startup the ids come from the state file, and the result is NULL if that file could not be read. */
static json_t *previous_ids(const struct agent *agent)
{
    if (agent->config == nullptr) {
        return sync_saved_ids(agent->sync);
    }
    json_t *ids = json_object();
    for (int i = 0; i < agent->config->job_count; i++) {
        (void)json_object_set_new(ids, agent->job_states[i]->schedule, json_integer(agent->job_states[i]->since_s));
    }
    json_t *kept = agent->kept_jobs;
    for (void *at = json_object_iter(kept); at != nullptr; at = json_object_iter_next(kept, at)) {
        (void)json_object_set(ids, json_object_iter_key(at), json_object_get(json_object_iter_value(at), "since_s"));
    }
    return ids;
}

static bool has_lost_id(const json_t *previous, const struct config *config)
{
    size_t kept = 0;
    for (int i = 0; i < config->job_count; i++) {
        kept += json_object_get(previous, config->jobs[i].schedule) != nullptr;
    }
    return kept < json_object_size(previous);
}

/* Returns the job's `since_s`, the time up to which its firings may have run under another id. A known id keeps its
 * value. A new id gets the current time if the job may be an edited crontab line or a renamed YAML job, which could
 * have run a moment ago under its former id. Otherwise it gets 0. */
static int64_t since_s(const struct agent *agent, const struct config_job *job, const json_t *previous,
                       bool may_be_renamed)
{
    int64_t now_s = agent->now.wall_ms / 1000;
    const json_t *saved = json_object_get(previous, job->schedule);
    if (saved == nullptr) {
        return previous != nullptr && (job->is_crontab_line || may_be_renamed) ? now_s : 0;
    }
    return json_integer_value(saved) < now_s ? json_integer_value(saved)
                                             : now_s; /* the clock may have been far ahead when the value was saved */
}

static void remove_job(struct job_state *job_state)
{
    config_close(job_state->former);
    job_state->former = nullptr;
    job_state->job = nullptr;
    job_state->holder = nullptr;
    job_state->outlives_timetable = job_state->outlives_timetable || job_state->pendings != nullptr;
}

static bool has_same_service(const struct config *a, const struct config *b)
{
    return text_is_same(a->holder, b->holder) && text_is_same(a->endpoints, b->endpoints);
}

/* Removes a job that is not in the new configuration, or lets it *retire*. Retiring is for a crontab line that may just
 * have been edited. An edit gives the line a new id, which starts only with the next firing. So the old id keeps its
 * job and its timetable until it has finished the firings that were already due, but plans no more. */
static void retire_or_remove(const struct agent *agent, struct job_state *job_state, const struct config *config,
                             bool may_be_edited)
{
    struct config *own = agent_config_of(agent, job_state);
    if (job_state->job == nullptr || (job_state->former == nullptr && !may_be_edited) ||
        !has_same_service(own, config) || job_state_retirement_ms(job_state, &agent->now) == 0) {
        remove_job(job_state);
    } else if (job_state->former == nullptr) {
        job_state->former = config_retain(own);
        job_state->has_next = false;
    }
}

void agent_end_retirements(struct agent *agent)
{
    bool has_removed = false;
    for (int i = agent->config->job_count; i < agent->job_state_count; i++) {
        struct job_state *job_state = agent->job_states[i];
        if (job_state->former != nullptr && job_state_retirement_ms(job_state, &agent->now) == 0) {
            remove_job(job_state);
            has_removed = true;
        }
    }
    if (has_removed) {
        agent_declare(agent);
    }
}

/* Called for a job with a new schedule id. A change of `hosts` or of the holder gives an existing job a new id (JOB or
 * JOB@HOST). If `previous`, the previous configuration's ids, shows that this has happened, the new id takes over the
 * old id's waiting firings. */
static void follow_switch(const struct agent *agent, struct job_state *job_state, const json_t *previous)
{
    const struct config_job *job = job_state->job;
    char participant[2 * BATON_NAME_MAX + 2];
    (void)snprintf(participant, sizeof participant, "%s@%s", job->spec.id,
                   agent->config != nullptr ? agent->config->holder : job_state->holder);
    const char *other = json_object_get(previous, job->spec.id) != nullptr ? job->spec.id : participant;
    struct job_state *old = agent_find_job_state(agent, other);
    bool is_still_configured = old != nullptr && old->holder == job_state->holder;
    if (json_object_get(previous, other) != nullptr && !is_still_configured) {
        job_state_switch(job_state, old, &agent->now);
    }
}

/* Attaches `job` to its state, and updates the plan. Pending firings are kept, whatever has changed. */
static void give_job(const struct agent *agent, struct job_state *job_state, const struct config *config,
                     const struct config_job *job, int64_t new_since_s)
{
    if (job_state->former != nullptr) {
        remove_job(job_state);
    }
    const struct config_job *old = job_state->job;
    job_state->job = job;
    job_state->holder = config->holder;
    job_state->is_declared = false;
    if (old == nullptr) {
        job_state->since_s = new_since_s;
        job_state_begin(job_state, &agent->now);
    } else if (!has_same_timetable(old, job)) {
        job_state_plan(job_state, &agent->now);
    }
    for (struct pending *pending = job_state->pendings; pending != nullptr; pending = pending->next) {
        pending_apply_job(pending, job);
        if (old != nullptr && !spec_is_same(&old->spec, &job->spec, KEY_IN_CONDITION) && pending->child.pid == 0) {
            pending_tell(pending, FIRING_EDITED, &agent->now);
        }
    }
}

/* Attaches each job of `config` to its state. Returns whether a crontab line has a new id, which may be the result of
 * an edit. */
static bool give_jobs(const struct agent *agent, struct job_state **job_states, const struct config *config)
{
    json_t *previous = previous_ids(agent);
    bool may_be_renamed = has_lost_id(previous, config);
    bool may_have_edits = false;
    for (int i = 0; i < config->job_count; i++) {
        bool is_new = job_states[i]->job == nullptr || job_states[i]->former != nullptr;
        may_have_edits = may_have_edits || (is_new && config->jobs[i].is_crontab_line);
        give_job(agent, job_states[i], config, &config->jobs[i],
                 since_s(agent, &config->jobs[i], previous, may_be_renamed));
    }
    for (int i = 0; i < config->job_count; i++) {
        if (json_object_get(previous, job_states[i]->schedule) == nullptr) {
            follow_switch(agent, job_states[i], previous);
        }
    }
    json_decref(previous);
    return may_have_edits;
}

static void log_error(struct agent *agent, const struct config_error *error)
{
    bool has_old_text = error->file->text != nullptr && text_is_same(error->message, error->file->error);
    (void)snprintf(agent->refused, sizeof agent->refused, "%s", error->problem);
    log_event(&agent->log, LOG_ERROR,
              has_old_text ? "configuration rejected, keeping the previous one" : "jobs not loaded", "reason",
              error->message, nullptr);
}

static void log_errors(struct agent *agent)
{
    const struct config *config = agent->config;
    agent->refused[0] = 0;
    memcpy(agent->rejection, agent->adopted.stale, sizeof agent->rejection);
    for (int i = 0; i < config->job_count; i++) {
        const struct config_job *job = &config->jobs[i];
        if (job->error != nullptr) {
            log_error(agent, &(struct config_error){job->file, .problem = job->problem, .message = job->error});
        }
    }
    for (int i = 0; i < config->error_count; i++) {
        log_error(agent, &config->errors[i]);
    }
}

static json_t *keeps_render(const struct agent *agent)
{
    json_t *keeps = json_object();
    for (int i = 0; i < agent->job_state_count; i++) {
        const struct job_state *job_state = agent->job_states[i];
        bool is_kept = job_state->job == nullptr || job_state->job->spec.keep_output > 0;
        (void)json_object_set_new(keeps, job_state->schedule, json_boolean(is_kept));
    }
    return keeps;
}

static void tend_archive(struct agent *agent)
{
    char path[PATH_MAX];
    if (state_directory_find(path)) {
        kept_output_sweep(agent->tasks, path, keeps_render(agent));
        return;
    }
    for (int i = 0; i < agent->config->job_count; i++) {
        if (agent->config->jobs[i].spec.keep_output > 0) {
            log_event(&agent->log, LOG_WARNING, "configuration warning", "reason",
                      "keep_output has no effect without STATE_DIRECTORY: set it to the absolute path of a directory",
                      nullptr);
            return;
        }
    }
}

/* Gives watch.c the stamps (see `config_stamps`) of the files that it doesn't know yet. Included files are discovered
 * only by a load, and without a stamp the next poll would take them for changed. */
static void stamp_new_files(struct watch *watch, const struct config_files *files)
{
    for (int i = 0; i < files->count; i++) {
        const struct config_file *file = &files->list[i];
        if (file->stamp != nullptr && json_object_get(watch->stamps, file->path) == nullptr) {
            (void)json_object_set_new_nocheck(watch->stamps, file->path, json_string(file->stamp));
        }
    }
}

/* Returns the jobs that the agent had before this load, as a new object in the form of `sync_saved_jobs`. Returns NULL
 * if the holder has changed, since the host had no jobs under its new name. */
static json_t *former_jobs(const struct agent *agent, const char *holder)
{
    if (agent->config == nullptr) {
        return sync_saved_jobs(agent->sync, holder);
    }
    if (strcmp(agent->config->holder, holder) != 0) {
        return nullptr;
    }
    json_t *jobs = json_deep_copy(agent->kept_jobs);
    for (int i = 0; i < agent->config->job_count; i++) {
        const struct config_job *job = &agent->config->jobs[i];
        (void)json_object_set_new(jobs, job->schedule,
                                  json_pack("{s:I, s:o*}", "since_s", (json_int_t)agent->job_states[i]->since_s, "file",
                                            json_string(job->file->absolute)));
    }
    return jobs;
}

static void keep_unloaded_jobs(struct agent *agent, const struct config *config)
{
    json_t *former = config->error_count > 0 ? former_jobs(agent, config->holder) : nullptr;
    json_decref(agent->kept_jobs);
    agent->kept_jobs = file_errors_keep_jobs(config, former);
    json_decref(former);
}

bool agent_take_config(struct agent *agent, struct config *config)
{
    struct visits visits;
    struct job_state **job_states =
        visits_open(&visits, config->job_count, &agent->now) ? job_states_gather(agent, config) : nullptr;
    if (job_states == nullptr) {
        visits_close(&visits);
        return false;
    }
    bool may_have_edits = give_jobs(agent, job_states, config);
    keep_unloaded_jobs(agent, config);
    int count = config->job_count;
    for (int i = 0; i < agent->job_state_count; i++) {
        struct job_state *job_state = agent->job_states[i];
        if (job_state->holder != config->holder) { /* the job is not in the new configuration */
            retire_or_remove(agent, job_state, config, may_have_edits);
            job_states[count++] = job_state;
        }
    }
    for (int i = 0; i < count; i++) {
        job_states[i]->index = i;
    }
    free((void *)agent->job_states);
    agent->job_states = job_states;
    agent->job_state_count = count;
    visits_close(&agent->visits);
    agent->visits = visits;
    config_close(agent->config);
    agent->config = config;
    agent_forget_job_states(agent);
    stamp_new_files(&agent->watch, &config->files);
    agent->loaded_s = agent->now.wall_ms / 1000;
    agent->log.level = config->log_level;
    agent->log.is_json = config->logs_json;
    log_errors(agent);
    tend_archive(agent);
    if (config->awaited != nullptr) {
        log_event(&agent->log, LOG_ERROR, "waiting for a file", "reason", config->awaited, nullptr);
    }
    for (int i = 0; i < config->warning_count; i++) {
        log_event(&agent->log, LOG_WARNING, "configuration warning", "reason", config->warnings[i], nullptr);
    }
    for (int i = 0; i < agent->job_state_count; i++) {
        for (struct pending *pending = agent->job_states[i]->pendings; pending != nullptr; pending = pending->next) {
            request_compare(agent, pending);
        }
    }
    struct baton_result failure;
    link_configure(agent->link, agent_open_client(config, &failure), &failure);
    obstacles_reset(agent->obstacles);
    host_files_reset(&agent->host_files, agent->config);
    agent_declare(agent);
    return true;
}

void agent_forget_job_states(struct agent *agent)
{
    int kept = agent->config->job_count;
    for (int i = kept; i < agent->job_state_count; i++) {
        struct job_state *job_state = agent->job_states[i];
        if (job_state->job == nullptr && job_state->pendings == nullptr) {
            if (job_state->outlives_timetable) {
                sync_reconcile(agent->sync, job_state->schedule);
            }
            job_state_free(agent, job_state);
        } else {
            agent->job_states[kept++] = job_state;
        }
    }
    agent->job_state_count = kept;
}

bool agent_open_web(struct agent *agent, const char *listen_before, char *why, size_t why_size)
{
    const char *wanted = agent->config->listen;
    struct web_address address;
    if (wanted != nullptr && listen_before != nullptr && strcmp(wanted, listen_before) == 0 && agent->web != nullptr) {
        return true;
    }
    web_close(agent->web);
    agent->web = nullptr;
    if (wanted != nullptr && web_parse(wanted, &address)) {
        agent->web = web_open(&address, report_answer, agent);
        if (agent->web == nullptr) {
            (void)snprintf(why, why_size, "listen: can't listen on %.100s: %s", wanted, strerror(errno));
            return false;
        }
    }
    return true;
}

void agent_reload(struct agent *agent, struct load *load)
{
    char *why = load->why;
    char *listen_before = agent->config->listen != nullptr ? strdup(agent->config->listen) : nullptr;
    struct config *config = load_take_config(load);
    /* Reject the reload if it changes `token_file` or `ca_file`, and one of the two files is missing or empty. That is
     * probably a typo, which would stop jobs that work so far. */
    bool is_typo = config != nullptr && config->awaited != nullptr &&
                   !(text_is_same(config->token_file, agent->config->token_file) &&
                     text_is_same(config->ca_file, agent->config->ca_file));
    if (config != nullptr && (is_typo || !agent_take_config(agent, config))) {
        (void)snprintf(why, sizeof load->why, "%s", is_typo ? config->awaited : "out of memory");
        (void)snprintf(load->verdict.rejection, sizeof load->verdict.rejection, "%.400s: %s", config->path,
                       is_typo ? "its token_file or ca_file is missing or empty" : "out of memory");
        config_close(config);
        config = nullptr;
    }
    if (config == nullptr) {
        (void)snprintf(agent->refused, sizeof agent->refused, "%s", why);
        agent_declare_rejection(agent, load->verdict.rejection);
        log_event(&agent->log, LOG_ERROR, "configuration rejected, keeping the previous one", "reason", why, nullptr);
    } else if (!config->files.is_single || config->files.count == 0 || config->files.list[0].error == nullptr) {
        log_event(&agent->log, LOG_INFO, "configuration reloaded", "file", agent->options.paths[0], "jobs",
                  LOG_NUMBER(config->job_count), nullptr);
        if (!agent_open_web(agent, listen_before, why, sizeof load->why)) {
            log_event(&agent->log, LOG_ERROR, "monitoring endpoint not started", "reason", why, nullptr);
        }
    }
    free(listen_before);
}
