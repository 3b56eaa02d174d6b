/* firings: writes timetables and firings as JSON, including the fields about a firing in the response to an acquire. */
#include "api/fleetlock.h"
#include "api/render.h"
#include "core/reboot_lock.h"

/* ---- firings ---- */

static void put_run_of_firing(struct json_writer *json, const struct firing_view *firing)
{
    const struct firing_image *record = &firing->record;
    json_put_text_or_null(json, "holder", record->holder);
    json_put_number_or_null(json, "token", record->token != 0, record->token);
    json_put_instant_or_null(json, "started_at", record->token != 0, record->started_wall_ms);
    json_put_instant_or_null(json, "ended_at", record->ended_wall_ms != 0, record->ended_wall_ms);
    if (record->has_exit_code) {
        json_put_signed(json, "exit_code", record->exit_code);
    } else {
        json_put_null(json, "exit_code");
    }
    json_put_text_or_null(json, "message", firing->message);
}

void render_outlived_lock(struct json_writer *json, const struct firing_image *record)
{
    if (record->outlived_ms != 0) {
        json_put_flag(json, "outlived_lock", true);
        json_put_number(json, "duration_ms", record->outlived_ms);
    }
}

void render_firing_fields(struct json_writer *json, const struct firing_view *firing)
{
    const struct firing_image *record = &firing->record;
    char name[FIRING_NAME_BYTES];
    bool has_reason = record->reason != FIRING_REASON_NONE;
    bool is_open = record->state == FIRING_OPEN;
    const char *reason = has_reason && !is_open ? firing_shown_reason(record->reason, record->ttl_refusal) : nullptr;
    json_put_instant(json, "planned_at", record->planned_s * 1000);
    json_put_text(json, "occurrence", firing_name(record, name));
    json_put_word(json, "state", firing_state_name(record->state));
    json_put_text_or_null(json, "reason", slice_of(reason));
    json_put_number(json, "attempts", record->attempts);
    put_run_of_firing(json, firing);
    json_put_number(json, "count", record->count);
    if (record->count > 1) {
        json_put_instant(json, "first_planned_at", record->first_s * 1000);
    }
    if (is_open && has_reason) {
        json_put_word(json, "pending_reason", firing_reason_name(record->reason));
    }
    render_unreported(json, record->is_unreported, record->lacks_result);
    render_outlived_lock(json, record);
    json_put_flag_if_set(json, "rebooted", record->has_rebooted);
    json_put_flag_if_set(json, "awaits_reboot", firing->awaits_reboot);
    json_put_flag_if_set(json, "trigger", record->trigger != 0);
    json_put_flag_if_set(json, "forced", record->is_forced);
    if (record->rerun_of_s != 0) {
        json_put_instant(json, "rerun_of", record->rerun_of_s * 1000);
    }
    if (record->joined_round != 0) {
        uint64_t round = record->joined_round; /* see firing_round */
        const struct firing_image joined = {.planned_s = round < FIRING_NEVER_S ? (int64_t)round : 0,
                                            .trigger = round < FIRING_NEVER_S ? 0 : round - FIRING_NEVER_S};
        json_put_text(json, "shares_run_with", firing_name(&joined, name));
    }
    json_put_flag_if_set(json, "ahead", record->is_ahead);
    json_put_flag_if_set(json, "unplanned", record->is_unplanned);
}

/* Writes null if `firing` is NULL. */
static void put_firing(struct json_writer *json, const char *key, const struct firing_view *firing)
{
    if (firing == nullptr) {
        json_put_null(json, key);
        return;
    }
    json_begin(json, key, '{');
    render_firing_fields(json, firing);
    json_end(json, '}');
}

static void put_firings(struct json_writer *json, const char *key, const struct firing_view *firings, size_t n)
{
    json_begin(json, key, '[');
    for (size_t i = 0; i < n; i++) {
        put_firing(json, nullptr, &firings[i]);
    }
    json_end(json, ']');
}

void api_render_firings(const struct firing_view *firings, size_t n, struct api_answer *answer)
{
    struct json_writer json = answer_begin(answer, 200);
    put_firings(&json, "firings", firings, n);
    answer_end(&json);
}

/* ---- timetables ---- */

static void put_next_at(struct json_writer *json, int64_t next_s)
{
    json_put_instant_or_null(json, "next_at", next_s > 0 && next_s < FIRING_NEVER_S, next_s * 1000);
}

void render_definition_fields(struct json_writer *json, const struct timetable_plan *plan)
{
    const struct timetable_definition *definition = &plan->definition;
    json_put_text(json, "schedule_id", plan->schedule_id);
    json_put_text_or_null(json, "cron", definition->cron);
    json_put_number_or_null(json, "every_ms", definition->every_ms != 0, definition->every_ms);
    json_put_text(json, "timezone", definition->timezone);
    json_put_number_or_null(json, "window_ms", definition->window_ms != 0, definition->window_ms);
    json_put_number(json, "max_attempts", definition->max_attempts);
    json_put_number(json, "retry_delay_ms", definition->retry_delay_ms);
    json_put_flag(json, "enforced", definition->is_enforced);
    put_next_at(json, plan->next_s);
}

static void put_declarers(struct json_writer *json, const char *key, const struct timetable_view *view,
                          bool only_conflicts)
{
    json_begin(json, key, '[');
    for (size_t i = 0; i < view->n_declarers; i++) {
        if (!only_conflicts || view->declarers[i].is_conflict) {
            json_put_text(json, nullptr, view->declarers[i].name);
        }
    }
    json_end(json, ']');
}

static void put_last_unplanned(struct json_writer *json, const struct timetable_view *view)
{
    if (!slice_is_present(view->unplanned_occurrence)) {
        json_put_null(json, "last_unplanned");
        return;
    }
    json_begin(json, "last_unplanned", '{');
    json_put_text(json, "occurrence", view->unplanned_occurrence);
    json_put_text(json, "holder", view->unplanned_holder);
    json_end(json, '}');
}

static void put_info(struct json_writer *json, const struct job_info *info)
{
    if (info->estimate_ms != 0) {
        json_put_number(json, "estimated_duration_ms", info->estimate_ms);
    }
    if (info->expected_every_ms != 0) {
        json_put_number(json, "expected_every_ms", info->expected_every_ms);
    }
    if (info->last_request_within_ms != 0) {
        json_put_number(json, "last_request_within_ms", info->last_request_within_ms);
    }
    if (info->description.len > 0) {
        json_put_text(json, "description", info->description);
    }
    if (info->source.len > 0) {
        json_put_text(json, "source", info->source);
    }
}

void render_timetable_fields(struct json_writer *json, const struct timetable_view *view,
                             const struct api_answer *answer)
{
    /* The age can be negative, because `now_ms` may be a follower's estimate of the leader's clock, which can lag. */
    int64_t age_ms = (int64_t)answer->now_ms - view->changed_ms;
    render_definition_fields(json, &view->plan);
    json_put_number_or_null(json, "changed_age_ms", view->has_changed, age_ms > 0 ? (uint64_t)age_ms : 0);
    put_declarers(json, "declarers", view, false);
    put_declarers(json, "conflicts", view, true);
    put_last_unplanned(json, view);
    put_firing(json, "last_firing", view->has_last_firing ? &view->last_firing : nullptr);
    put_firing(json, "last_problem", view->has_last_problem ? &view->last_problem : nullptr);
    put_firings(json, "triggers", view->triggers, view->n_triggers);
    put_info(json, &view->info);
    render_constraints(json, &view->constraints);
    if (slice_begins(view->plan.schedule_id, slice_of(REBOOT_LOCK_PREFIX))) {
        json_put_flag(json, "fleetlock", answer->has_fleetlock && fleetlock_is_group(view->plan.schedule_id));
    }
}

void render_timetable(struct json_writer *json, const char *key, const struct timetable_view *view,
                      const struct api_answer *answer)
{
    json_begin(json, key, '{');
    render_timetable_fields(json, view, answer);
    json_end(json, '}');
}

void api_render_timetable(const struct timetable_view *timetable, struct api_answer *answer)
{
    struct json_writer json = answer_begin(answer, 200);
    render_timetable_fields(&json, timetable, answer);
    answer_end(&json);
}

void api_render_timetables(const struct timetable_view *timetables, size_t n, bool more, struct api_answer *answer)
{
    struct json_writer json = answer_begin(answer, 200);
    json_begin(&json, "timetables", '[');
    for (size_t i = 0; i < n; i++) {
        render_timetable(&json, nullptr, &timetables[i], answer);
    }
    json_end(&json, ']');
    json_put_text_or_null(&json, "next", more && n > 0 ? timetables[n - 1].plan.schedule_id : (struct slice){0});
    render_list_end(&json, answer);
}

/* ---- the response to an acquire ---- */

const char *declaration_detail(enum declaration_status status)
{
    switch (status) {
    case DECLARATION_DIFFERS:
        return "A different timetable is active for this job, and it was kept. Give all hosts the same one.";
    case DECLARATION_ENFORCED:
        return "Another timetable is enforced for this job. Use that one, or have an admin change it.";
    case DECLARATION_CAPACITY:
        return "The timetable was not stored, so missed firings go unrecorded: a quota, a limit of the cluster or the "
               "disk reserve is reached. Check the API token's max_schedules, and GET /status.";
    case DECLARATION_INVALID:
        return "The leader cannot evaluate the timetable, so it was not stored. Install the same batond and tzdata on "
               "all nodes.";
    case DECLARATION_NONE:
    case DECLARATION_UNCHANGED:
    case DECLARATION_DECLARED:
        break;
    }
    return nullptr;
}

void declaration_write_detail(const struct outcome *outcome, struct buffer *detail)
{
    enum declaration_status status = outcome->notes.declaration;
    if (status != DECLARATION_CAPACITY || !refusal_write_cluster_limit(outcome->field, detail)) {
        buffer_append_slice(detail, slice_of(declaration_detail(status)));
    }
}

static void put_declaration(struct json_writer *json, const struct api_request *request, const struct outcome *outcome)
{
    const struct acquire_notes *notes = &outcome->notes;
    bool was_left_out = slice_is_present(request->timetable.problem);
    enum declaration_status status = was_left_out ? DECLARATION_INVALID : notes->declaration;
    if (status == DECLARATION_NONE) {
        return;
    }
    struct buffer detail = {0};
    if (was_left_out) {
        buffer_append_slice(&detail, request->timetable.problem);
    } else {
        declaration_write_detail(outcome, &detail);
    }
    json_begin(json, "timetable", '{');
    json_put_word(json, "status", declaration_status_name(status));
    if (detail.len > 0) {
        json_put_text(json, "detail", buffer_slice(&detail));
    }
    buffer_close(&detail);
    json_begin(json, "conflicts", '[');
    for (size_t i = 0; i < notes->n_conflicts; i++) {
        json_put_text(json, nullptr, notes->conflicts[i]);
    }
    json_end(json, ']');
    json_end(json, '}');
}

void render_acquire_notes(struct json_writer *json, const struct api_request *request, const struct outcome *outcome)
{
    const struct acquire_notes *notes = &outcome->notes;
    if (outcome->code == OUTCOME_OUTSIDE_WINDOW) {
        put_next_at(json, notes->next_s);
    }
    if (notes->refused_wall_ms > 0) {
        json_put_number(json, "cluster_time_ms", (uint64_t)notes->refused_wall_ms);
    }
    if (notes->start_left_ms > 0) {
        json_put_number(json, "start_left_ms", notes->start_left_ms);
    }
    json_put_flag_if_set(json, "below_floor", notes->is_below_floor);
    render_blocked_by(json, outcome->code);
    if (outcome->code == OUTCOME_DONE && notes->planned_s != 0) {
        json_put_instant(json, "planned_at", notes->planned_s * 1000);
        if (notes->is_rerun) {
            json_put_instant(json, "rerun_of", notes->planned_s * 1000);
        }
    }
    if (!request->wants_notes) {
        return;
    }
    if (notes->has_attempts_left) {
        json_put_number(json, "attempts_left", notes->attempts_left);
    }
    if (outcome->code == OUTCOME_LOCK_HELD) {
        json_put_flag(json, "same_occurrence", notes->is_same_occurrence);
    }
    json_put_flag_if_set(json, "retry_delay", notes->is_retry_delay);
    if (notes->is_surplus_standby && outcome_may_be_waited_out(outcome->code)) {
        json_put_flag(json, "standby", false);
    }
    json_put_flag_if_set(json, "ahead", notes->is_ahead);
    json_put_flag_if_set(json, "unplanned", notes->is_unplanned);
    put_declaration(json, request, outcome);
}
