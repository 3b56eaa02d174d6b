/* Switches crontab lines between their current id and their legacy id (agent/crontab/crontab.h). A line uses its legacy
 * id for exactly as long as the cluster has a timetable with that id, since an older agent may still run the line under
 * it.
 *
 * The sync thread looks for those timetables before it declares anything, when one of them changes, and for each firing
 * of such a line. That firing is *held*: it may not request its lock until the result is known. If the result differs
 * from the ids in use, the agent parses the texts of its active configuration again, with the right ids
 * (LOAD_SAME_TEXTS). */
#include <stdio.h>
#include <string.h>

#include "agent/agent.h"

void legacy_ids_set(struct agent *agent, const char *id, bool is_used)
{
    json_t **ids = &agent->options.legacy_ids;
    *ids = *ids != nullptr ? *ids : json_object();
    (void)(is_used ? json_object_set_new(*ids, id, json_true()) : json_object_del(*ids, id));
}

struct config *legacy_ids_restore(struct agent *agent, struct config *config)
{
    json_t *saved = sync_saved_ids(agent->sync);
    for (const struct config_job *job = config->jobs; job < config->jobs + config->job_count; job++) {
        char schedule[3 * BATON_NAME_MAX];
        if (job->legacy_id != nullptr &&
            snprintf(schedule, sizeof schedule, "%s%s", job->legacy_id, job->schedule + strlen(job->spec.id)) > 0 &&
            json_object_get(saved, schedule) != nullptr) {
            legacy_ids_set(agent, job->legacy_id, true);
        }
    }
    json_decref(saved);
    struct load *load = agent->options.legacy_ids != nullptr
                            ? load_open(LOAD_SAME_TEXTS, &agent->options, config, nullptr, agent->now.wall_ms / 1000)
                            : nullptr;
    if (load == nullptr) {
        return config;
    }
    load_run(load);
    struct config *again = load_take_config(load);
    load_close(load);
    config_close(again != nullptr ? config : nullptr);
    return again != nullptr ? again : config;
}

/* Cancels the held firings of a job whose id is about to change. Returns the planned time of the newest cancelled
 * firing, or 0 if none came due after the agent's start. */
static int64_t cancel_held(struct agent *agent, struct job_state *job_state)
{
    int64_t planned_s = 0;
    visits_touch(&agent->visits, job_state->index);
    for (struct pending *pending = job_state->pendings; pending != nullptr; pending = pending->next) {
        if (pending->is_catch_up) {
            planned_s = pending->firing.planned_ms > agent->began.wall_ms ? pending->planned_at_s : planned_s;
            pending->is_accounted = true;
            pending_cancel(pending, "its line has another id now");
        }
    }
    return planned_s;
}

/* Activates the configuration with the changed ids. If a line leaves its legacy id, its held firing moves to the new
 * id. If a line switches to its legacy id, the service's record of that id's firings determines what is due. */
void legacy_ids_apply(struct agent *agent, struct load *load)
{
    char rejection[CONFIG_WHY_BYTES];
    json_t *moved = json_object();
    for (int i = 0; i < agent->config->job_count; i++) {
        const struct config_job *job = &agent->config->jobs[i];
        bool is_used = job->legacy_id != nullptr && strcmp(job->legacy_id, job->spec.id) == 0;
        if (job->legacy_id != nullptr &&
            is_used != (json_object_get(load->options.legacy_ids, job->legacy_id) != nullptr)) {
            int64_t planned_s = cancel_held(agent, agent->job_states[i]);
            (void)json_object_set_new(moved, job->legacy_id, json_integer(is_used ? planned_s : 0));
        }
    }
    memcpy(rejection, agent->rejection, sizeof rejection);
    struct config *config = json_object_size(moved) > 0 ? load_take_config(load) : nullptr;
    if (config != nullptr && agent_take_config(agent, config)) {
        for (int i = 0; i < config->job_count; i++) {
            const char *id = config->jobs[i].legacy_id;
            int64_t planned_s = id != nullptr ? json_integer_value(json_object_get(moved, id)) : 0;
            if (planned_s != 0) {
                job_state_resume(agent->job_states[i], planned_s, JOB_STATE_UNASKED, &agent->now);
            }
        }
        if (strcmp(rejection, agent->adopted.stale) != 0) {
            memcpy(agent->refused, rejection, sizeof rejection);
            agent_declare_rejection(agent, rejection);
        }
    } else if (json_object_size(moved) > 0) {
        log_event(&agent->log, LOG_ERROR, "lines whose id has changed do not run", "reason", load->why, nullptr);
        config_close(config);
    }
    json_decref(moved);
}
