/* Before a reboot, `baton run` stores its turn on disk (run/reboot.c). This file resumes such a turn by starting a new
 * `baton run` for it. The new process gets the job's current settings, and fails the turn if the job has lost its
 * `reboot_if`. */
#include <string.h>

#include "agent/agent.h"
#include "lib/result.h"
#include "run/record/record.h"
#include "shared/time/datetime.h"

/* Whether the stored turn belongs to this agent. Several agents may share a state directory. */
static bool is_own(const struct agent *agent, const char *schedule, const json_t *turn)
{
    const struct job_state *job_state = agent_find_job_state(agent, schedule);
    return (job_state != nullptr && job_state->job != nullptr) || result_has_string(turn, "agent", agent->config->name);
}

static bool has_process(const struct agent *agent, uint64_t token)
{
    const struct pending *pending = agent->children;
    while (pending != nullptr && pending->child.attempt.token != token) {
        pending = pending->child.next;
    }
    return pending != nullptr;
}

static struct pending pending_of(struct job_state *job_state, const json_t *turn)
{
    const json_t *grant = json_object_get(turn, "grant");
    struct pending pending = {.job_state = job_state,
                              .ends_s = json_integer_value(json_object_get(turn, "window_end_ms")) / 1000,
                              .firing.planned_ms = json_integer_value(json_object_get(turn, "planned_ms"))};
    result_clean(pending.firing.name, sizeof pending.firing.name, result_string(grant, "occurrence"));
    pending.is_trigger = !datetime_parse(pending.firing.name, &pending.planned_at_s);
    (void)datetime_parse(result_string(grant, "planned_at"), &pending.planned_at_s);
    return pending;
}

static void start(struct agent *agent, const struct record_lock *lock, json_t *turn)
{
    static const struct config_job removed = {0};
    struct job_state *job_state = agent_get_job_state(agent, lock->schedule);
    const struct pending model = pending_of(job_state, turn);
    struct pending *pending = job_state != nullptr ? job_state_adopt(&model) : nullptr;
    if (pending == nullptr) {
        return;
    }
    visits_touch(&agent->visits, job_state->index);
    pending->config = config_retain(agent_config_of(agent, job_state));
    pending->job = job_state->job != nullptr ? job_state->job : &removed;
    log_event(&agent->log, LOG_INFO, "turn resumed", "schedule", lock->schedule, "occurrence", pending->firing.name,
              "token", LOG_NUMBER(lock->token), nullptr);
    if (job_state->job != nullptr) { /* replace the stored window, since the reboot may have changed the clock */
        (void)json_object_set_new(turn, "window_end_ms", json_integer(pending->firing.window_end_ms));
        (void)json_object_set_new(turn, "last_start_ms", json_integer(pending->firing.last_start_ms));
    }
    bool has_started = child_start(agent, pending, turn);
    pending_tell(pending, has_started ? FIRING_STARTED : FIRING_FINISHED, &agent->now);
    pending->child.attempt.token = lock->token;
}

void agent_resume_turn(struct agent *agent, const char *record)
{
    json_t *stored = sync_take_turn(agent->sync, record);
    struct record_lock lock = {.token = (uint64_t)json_integer_value(json_array_get(stored, 1))};
    json_t *turn = json_array_get(stored, 2);
    if (turn != nullptr) {
        result_clean(lock.schedule, sizeof lock.schedule, json_string_value(json_array_get(stored, 0)));
        if (is_own(agent, lock.schedule, turn) && !has_process(agent, lock.token)) {
            start(agent, &lock, turn);
        }
    }
    json_decref(stored);
}
