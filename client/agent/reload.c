/* A configuration takes the place of another: whole, or not at all. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/agent.h"
#include "time/duration.h"

struct job_state *agent_find_job_state(const struct agent *agent, const char *schedule)
{
    for (int i = 0; i < agent->job_state_count; i++) {
        if (strcmp(agent->job_states[i]->schedule, schedule) == 0) {
            return agent->job_states[i];
        }
    }
    return NULL;
}

static void job_state_free(struct job_state *job_state)
{
    if (job_state != NULL) {
        config_close(job_state->former);
        job_state_close(job_state);
        free(job_state);
    }
}

void agent_free_job_states(struct agent *agent)
{
    for (int i = 0; i < agent->job_state_count; i++) {
        job_state_free(agent->job_states[i]);
    }
    free((void *)agent->job_states);
}

struct config *agent_config_of(const struct agent *agent, const struct job_state *job_state)
{
    return job_state->former != NULL ? job_state->former : agent->config;
}

static struct job_state *job_state_new(const char *schedule)
{
    struct job_state *job_state = calloc(1, sizeof *job_state);
    if (job_state != NULL && (job_state->schedule = strdup(schedule)) == NULL) {
        free(job_state);
        job_state = NULL;
    }
    return job_state;
}

/* The states of all jobs of `config`, old ones where there are, with room for those that are left over. NULL: no memory. */
static struct job_state **job_states_gather(const struct agent *agent, const struct config *config)
{
    struct job_state **job_states =
        calloc((size_t)config->job_count + (size_t)agent->job_state_count + 1, sizeof(struct job_state *));
    for (int i = 0; job_states != NULL && i < config->job_count; i++) {
        struct job_state *old = agent_find_job_state(agent, config->jobs[i].schedule);
        job_states[i] = old != NULL ? old : job_state_new(config->jobs[i].schedule);
        if (job_states[i] == NULL) {
            for (int j = 0; j < i; j++) {
                if (agent_find_job_state(agent, job_states[j]->schedule) == NULL) {
                    job_state_free(job_states[j]);
                }
            }
            free((void *)job_states);
            return NULL;
        }
    }
    return job_states;
}

static bool has_same_timetable(const struct config_job *a, const struct config_job *b)
{
    if (a->timetable.every_s != 0 || b->timetable.every_s != 0) {
        return a->timetable.every_s == b->timetable.every_s;
    }
    return strcmp(a->cron, b->cron) == 0 && strcmp(a->timetable.zone->name, b->timetable.zone->name) == 0;
}

/* A new id in a crontab may be an edited line that ran a moment ago under its former id. */
static int64_t since_s(const struct agent *agent, const struct config_job *job)
{
    int64_t now_s = agent->now.wall_ms / 1000;
    if (agent->format == CONFIG_YAML) {
        return 0;
    }
    int64_t saved_s = agent->config != NULL ? now_s : sync_since_s(agent->sync, job->schedule, now_s);
    return saved_s < now_s ? saved_s : now_s; /* the clock may have been far ahead */
}

static void remove_job(struct job_state *job_state)
{
    config_close(job_state->former);
    job_state->former = NULL;
    job_state->job = NULL;
    job_state->holder = NULL;
    job_state->outlives_timetable = job_state->outlives_timetable || job_state->firings != NULL;
}

static bool has_same_service(const struct config *a, const struct config *b)
{
    return strcmp(a->holder, b->holder) == 0 &&
           strcmp(a->endpoints != NULL ? a->endpoints : "", b->endpoints != NULL ? b->endpoints : "") == 0;
}

/* An edited line's new id starts with the next firing. So its former id retires: it plans nothing more, but keeps its job and
 * its timetable for the firings that were due. */
static void retire_or_remove(const struct agent *agent, struct job_state *job_state, const struct config *config,
                             bool may_be_edited)
{
    struct config *own = agent_config_of(agent, job_state);
    if (job_state->job == NULL || (job_state->former == NULL && !may_be_edited) || !has_same_service(own, config) ||
        job_state_retirement_ms(job_state, &agent->now) == 0) {
        remove_job(job_state);
    } else if (job_state->former == NULL) {
        job_state->former = config_retain(own);
        job_state->has_next = false;
    }
}

void agent_end_retirements(struct agent *agent)
{
    bool has_removed = false;
    for (int i = agent->config->job_count; i < agent->job_state_count; i++) {
        struct job_state *job_state = agent->job_states[i];
        if (job_state->former != NULL && job_state_retirement_ms(job_state, &agent->now) == 0) {
            remove_job(job_state);
            has_removed = true;
        }
    }
    if (has_removed) {
        agent->gather_until_ms = 0;
        ledger_declare(agent);
    }
}

/* Firings that are under way stay, whatever has changed. */
static void give_job(const struct agent *agent, struct job_state *job_state, const struct config *config,
                     const struct config_job *job)
{
    if (job_state->former != NULL) {
        remove_job(job_state);
    }
    const struct config_job *old = job_state->job;
    job_state->job = job;
    job_state->holder = config->holder;
    job_state->is_declared = false;
    if (old == NULL) {
        job_state->since_s = since_s(agent, job);
        job_state_begin(job_state, &agent->now);
    } else if (!has_same_timetable(old, job)) {
        job_state_plan(job_state, &agent->now);
    }
}

struct baton *agent_open_client(const struct agent *agent, struct baton_result *result)
{
    struct baton *client;
    struct baton_options options = config_client_options(agent->config);
    const char *timeout = getenv("BATON_TIMEOUT");
    if (timeout != NULL) {
        (void)duration_parse(timeout, &options.timeout_ms); /* `baton run` reports a wrong one */
    }
    return baton_open(&options, &client, result) == BATON_OK ? client : NULL;
}

bool agent_take_config(struct agent *agent, struct config *config)
{
    struct job_state **job_states = job_states_gather(agent, config);
    if (job_states == NULL) {
        return false;
    }
    bool may_have_edits = false;
    for (int i = 0; i < config->job_count; i++) {
        bool is_new = job_states[i]->job == NULL || job_states[i]->former != NULL;
        may_have_edits = may_have_edits || (is_new && agent->format != CONFIG_YAML);
        give_job(agent, job_states[i], config, &config->jobs[i]);
    }
    int count = config->job_count;
    for (int i = 0; i < agent->job_state_count; i++) {
        struct job_state *job_state = agent->job_states[i];
        if (job_state->holder != config->holder) { /* it was given no job */
            retire_or_remove(agent, job_state, config, may_have_edits);
            job_states[count++] = job_state;
        }
    }
    free((void *)agent->job_states);
    agent->job_states = job_states;
    agent->job_state_count = count;
    agent_forget_job_states(agent);
    config_close(agent->config);
    agent->config = config;
    agent->loaded_s = agent->now.wall_ms / 1000;
    agent->log.level = config->log_level;
    for (int i = 0; i < config->warning_count; i++) {
        log_event(&agent->log, LOG_WARNING, "configuration warning", "reason", config->warnings[i], NULL);
    }
    children_compare(agent);
    link_configure(agent->link, agent_open_client(agent, NULL));
    ledger_declare(agent);
    return true;
}

void agent_forget_job_states(struct agent *agent)
{
    int kept = 0;
    for (int i = 0; i < agent->job_state_count; i++) {
        struct job_state *job_state = agent->job_states[i];
        if (job_state->job == NULL && job_state->firings == NULL) {
            if (job_state->outlives_timetable) {
                sync_withdraw(agent->sync, job_state->schedule);
            }
            job_state_free(job_state);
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
    if (wanted != NULL && listen_before != NULL && strcmp(wanted, listen_before) == 0 && agent->web != NULL) {
        return true;
    }
    web_close(agent->web);
    agent->web = NULL;
    if (wanted != NULL && web_parse(wanted, &address)) {
        agent->web = web_open(&address, report_answer, agent);
        if (agent->web == NULL) {
            (void)snprintf(why, why_size, "listen: can't listen on %.100s: %s", wanted, strerror(errno));
            return false;
        }
    }
    return true;
}

void agent_reload(struct agent *agent)
{
    char why[CONFIG_WHY_BYTES];
    char *listen_before = agent->config->listen != NULL ? strdup(agent->config->listen) : NULL;
    struct config *config = config_load(agent->path, agent->format, agent->now.wall_ms / 1000, why);
    if (config != NULL && !agent_take_config(agent, config)) {
        config_close(config);
        config = NULL;
        (void)snprintf(why, sizeof why, "out of memory");
    }
    if (config == NULL) {
        (void)snprintf(agent->refused, sizeof agent->refused, "%s", why);
        log_event(&agent->log, LOG_ERROR, "configuration rejected, keeping the previous one", "reason", why, NULL);
    } else {
        char jobs[16];
        agent->refused[0] = 0;
        (void)snprintf(jobs, sizeof jobs, "%d", config->job_count);
        log_event(&agent->log, LOG_INFO, "configuration reloaded", "file", agent->path, "jobs", jobs, NULL);
        if (!agent_open_web(agent, listen_before, why, sizeof why)) {
            log_event(&agent->log, LOG_ERROR, "monitoring endpoint not started", "reason", why, NULL);
        }
    }
    free(listen_before);
}
