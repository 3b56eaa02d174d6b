/* objects: writes locks, runs, policies, groups, freezes and drains as JSON. Many responses contain these objects.
 *
 * A run here is the record of one grant of a lock. */
#include "api/render.h"

void render_phase(struct json_writer *json, enum grant_phase phase, int64_t since_wall_ms)
{
    if (phase != PHASE_NONE) {
        json_put_word(json, "phase", grant_phase_name(phase));
        json_put_instant(json, "phase_since", since_wall_ms);
    }
}

static const struct {
    const char *kind;
    const char *before_name;
    const char *after_name;
} reboot_obstacles[REBOOT_OBSTACLE_KINDS] = {
    [REBOOT_AWAITS_JOB] = {"job", "job ", " is still running"},
    [REBOOT_AWAITS_PAUSE] = {"pause", "", " is paused"},
    [REBOOT_AWAITS_INHIBITOR] = {"inhibitor", "", " holds a shutdown inhibitor"},
    [REBOOT_AWAITS_MISSING_NODE] = {"missing_node", "baton's majority needs node ", ", which is down"},
    [REBOOT_AWAITS_REBOOTING_NODE] = {"rebooting_node", "baton's majority needs node ", ", whose host is rebooting"},
    [REBOOT_AWAITS_REBOOTING_HOST] = {"rebooting_host", "", " is still rebooting"},
};

void describe_reboot_obstacle(struct reboot_obstacle obstacle, struct buffer *text)
{
    if (slice_is_present(obstacle.name)) {
        buffer_printf(text, "%s%.*s%s", reboot_obstacles[obstacle.kind].before_name, SLICE_PRINT(obstacle.name),
                      reboot_obstacles[obstacle.kind].after_name);
    } else {
        buffer_printf(text, "another job is still running");
    }
}

void render_reboot_obstacle(struct json_writer *json, struct reboot_obstacle obstacle)
{
    struct buffer text = {0};
    describe_reboot_obstacle(obstacle, &text);
    json_begin(json, "waits_for", '{');
    json_put_word(json, "kind", reboot_obstacles[obstacle.kind].kind);
    json_put_text_or_null(json, "name", obstacle.name);
    json_put_text(json, "text", buffer_slice(&text));
    json_end(json, '}');
    buffer_close(&text);
}

void render_lock_fields(struct json_writer *json, const struct grant_view *grant, enum lock_form form)
{
    json_put_text(json, "schedule_id", grant->schedule_id);
    json_put_text(json, "holder", grant->holder);
    json_put_number(json, "token", grant->token);
    json_put_number_or_null(json, "ttl_ms", !grant_is_endless(grant), grant->ttl_ms);
    json_put_number_or_null(json, "remaining_ms", !grant_is_endless(grant), grant->remaining_ms);
    json_put_instant(json, "acquired_at", grant->acquired_wall_ms);
    if (grant_is_endless(grant)) {
        json_put_null(json, "expires_at");
    } else {
        json_put_instant(json, "expires_at", grant->expires_wall_ms);
    }
    json_put_text_or_null(json, "occurrence", grant->occurrence);
    json_put_number_or_null(json, "attempt", grant->attempt != 0, grant->attempt);
    json_put_flag_if_set(json, "revoking", grant->is_revoking);
    json_put_flag_if_set(json, "provisional", grant->is_provisional);
    if (grant->lets_expire) {
        json_put_flag(json, "release", false);
    }
    render_phase(json, grant->phase, grant->phase_wall_ms);
    json_put_flag_if_set(json, "awaits_locks", grant->awaits_locks);
    if (grant->reboot_obstacle.kind != REBOOT_AWAITS_NOTHING) {
        render_reboot_obstacle(json, grant->reboot_obstacle);
    }
    if (form == LOCK_WITHOUT_METADATA) {
        return;
    }
    if (slice_is_present(grant->metadata)) { /* stored as compact JSON (metadata.c) */
        json_put_raw(json, "metadata", grant->metadata);
    } else {
        json_put_null(json, "metadata");
    }
}

void render_lock(struct json_writer *json, const char *key, const struct grant_view *grant, enum lock_form form)
{
    json_begin(json, key, '{');
    render_lock_fields(json, grant, form);
    json_end(json, '}');
}

void render_locks(struct json_writer *json, const char *key, const struct grant_view *grants, size_t n,
                  enum lock_form form)
{
    json_begin(json, key, '[');
    for (size_t i = 0; i < n; i++) {
        render_lock(json, nullptr, &grants[i], form);
    }
    json_end(json, ']');
}

static void put_end(struct json_writer *json, const struct run_view *run)
{
    if (run->outcome == RUN_RUNNING) {
        json_put_null(json, "ended_at");
        json_put_null(json, "duration_ms");
    } else {
        json_put_instant(json, "ended_at", run->ended_wall_ms);
        json_put_number(json, "duration_ms", run->duration_ms);
    }
}

void render_unreported(struct json_writer *json, bool is_presumed, bool lacks_result)
{
    json_put_flag_if_set(json, "unreported", is_presumed || lacks_result);
    json_put_flag_if_set(json, "released", lacks_result);
}

void render_run_fields(struct json_writer *json, const struct run_view *run)
{
    bool has_late = run->late_outcome != RUN_OUTCOME_NONE;
    const char *late = has_late ? run_outcome_name((enum run_outcome)run->late_outcome) : nullptr;
    json_put_number(json, "token", run->token);
    json_put_text(json, "holder", run->holder);
    json_put_text_or_null(json, "occurrence", run->occurrence);
    json_put_number_or_null(json, "attempt", run->attempt != 0, run->attempt);
    json_put_word(json, "outcome", run_outcome_name(run->outcome));
    json_put_text_or_null(json, "late_outcome", slice_of(late));
    json_put_flag_if_set(json, "unreported", run->is_unreported);
    json_put_flag_if_set(json, "outlived_lock", run->has_outlived_lock);
    json_put_instant(json, "acquired_at", run->acquired_wall_ms);
    put_end(json, run);
    json_put_text_or_null(json, "actor", run->actor);
    json_put_text_or_null(json, "reason", run->reason);
    if (run->report.has_exit_code) {
        json_put_signed(json, "exit_code", run->report.exit_code);
    }
    if (slice_is_present(run->report.message)) {
        json_put_text(json, "message", run->report.message);
    }
}

void render_run(struct json_writer *json, const char *key, const struct run_view *run)
{
    if (run == nullptr) {
        json_put_null(json, key);
        return;
    }
    json_begin(json, key, '{');
    render_run_fields(json, run);
    json_end(json, '}');
}

void render_runs(struct json_writer *json, const char *key, const struct run_view *runs, size_t n)
{
    json_begin(json, key, '[');
    for (size_t i = 0; i < n; i++) {
        render_run(json, nullptr, &runs[i]);
    }
    json_end(json, ']');
}

void render_schedule_fields(struct json_writer *json, const struct policy_view *view)
{
    const struct policy *policy = &view->policy;
    json_put_text(json, "schedule_id", view->schedule_id);
    json_put_number(json, "estimated_duration_ms", policy->estimate_ms);
    json_put_number(json, "safety_margin_ms", policy->margin_ms);
    json_put_number(json, "max_ttl_ms", policy->max_ttl_ms);
    json_put_number(json, "min_hold_ms", policy->min_hold_ms);
    json_put_number(json, "slots", policy->slots);
    json_put_text_or_null(json, "group", policy->group);
    json_put_number(json, "max_attempts", policy->max_attempts);
    json_put_number_or_null(json, "expected_every_ms", policy->expected_every_ms != 0, policy->expected_every_ms);
    json_put_text_or_null(json, "description", policy->description);
}

void render_group_fields(struct json_writer *json, const struct group_view *group)
{
    json_put_text(json, "name", group->name);
    json_put_number(json, "slots", group->slots);
    json_put_number(json, "held", group->held);
    json_put_number(json, "schedules", group->schedules);
}

void render_freeze_fields(struct json_writer *json, const struct freeze_view *freeze)
{
    json_put_text(json, "scope", freeze->scope);
    json_put_text(json, "reason", freeze->reason);
    json_put_text(json, "actor", freeze->actor);
    json_put_number(json, "ttl_ms", freeze->ttl_ms);
    json_put_number(json, "remaining_ms", freeze->remaining_ms);
    json_put_instant(json, "created_at", freeze->created_wall_ms);
    json_put_instant(json, "expires_at", freeze->expires_wall_ms);
}

void render_plan_fields(struct json_writer *json, const struct planned_pause *pause)
{
    json_put_text(json, "scope", pause->scope);
    json_put_text(json, "actor", pause->actor);
    json_put_text(json, "reason", pause->reason);
    json_put_instant(json, "starts_at", pause->start_s * 1000);
    json_put_instant(json, "expires_at", planned_pause_end_ms(pause));
}

void render_drain_fields(struct json_writer *json, const struct freeze_view *drain)
{
    json_put_text(json, "actor", drain->actor);
    json_put_text(json, "reason", drain->reason);
    json_put_instant(json, "created_at", drain->created_wall_ms);
    json_put_instant_or_null(json, "expires_at", !drain->is_endless, drain->expires_wall_ms);
}

void render_drain(struct json_writer *json, const struct freeze_view *drain)
{
    if (drain == nullptr) {
        json_put_null(json, "drain");
        return;
    }
    json_begin(json, "drain", '{');
    render_drain_fields(json, drain);
    json_end(json, '}');
}
