/* Timetables and firings as messages. */
#include "codec/wire.h"

SAME_NUMBER(FIRING_OPEN, WIRE__FIRING_STATE__STATE_OPEN);
SAME_NUMBER(FIRING_RUNNING, WIRE__FIRING_STATE__STATE_RUNNING);
SAME_NUMBER(FIRING_SUCCEEDED, WIRE__FIRING_STATE__STATE_SUCCEEDED);
SAME_NUMBER(FIRING_FAILED, WIRE__FIRING_STATE__STATE_FAILED);
SAME_NUMBER(FIRING_MISSED, WIRE__FIRING_STATE__STATE_MISSED);
SAME_NUMBER(FIRING_REASON_NONE, WIRE__FIRING_REASON__REASON_NONE);
SAME_NUMBER(FIRING_REASON_EXIT_CODE, WIRE__FIRING_REASON__REASON_EXIT_CODE);
SAME_NUMBER(FIRING_REASON_HOLDER_LOST, WIRE__FIRING_REASON__REASON_HOLDER_LOST);
SAME_NUMBER(FIRING_REASON_REVOKED, WIRE__FIRING_REASON__REASON_REVOKED);
SAME_NUMBER(FIRING_REASON_INTERRUPTED, WIRE__FIRING_REASON__REASON_INTERRUPTED);
SAME_NUMBER(FIRING_REASON_MAX_RUNTIME, WIRE__FIRING_REASON__REASON_MAX_RUNTIME);
SAME_NUMBER(FIRING_REASON_NOBODY_ASKED, WIRE__FIRING_REASON__REASON_NOBODY_ASKED);
SAME_NUMBER(FIRING_REASON_PREVIOUS_RUNNING, WIRE__FIRING_REASON__REASON_PREVIOUS_RUNNING);
SAME_NUMBER(FIRING_REASON_FROZEN, WIRE__FIRING_REASON__REASON_FROZEN);
SAME_NUMBER(FIRING_REASON_GROUP_FULL, WIRE__FIRING_REASON__REASON_GROUP_FULL);
SAME_NUMBER(FIRING_REASON_COOLING_DOWN, WIRE__FIRING_REASON__REASON_COOLING_DOWN);
SAME_NUMBER(FIRING_REASON_COULD_NOT_START, WIRE__FIRING_REASON__REASON_COULD_NOT_START);
SAME_NUMBER(FIRING_REASON_SERVICE_DOWN, WIRE__FIRING_REASON__REASON_SERVICE_DOWN);
SAME_NUMBER(FIRING_REASON_DRAINED, WIRE__FIRING_REASON__REASON_DRAINED);
SAME_NUMBER(FIRING_REASON_HALTED, WIRE__FIRING_REASON__REASON_HALTED);
SAME_NUMBER(FIRING_REASON_DECLINED, WIRE__FIRING_REASON__REASON_DECLINED);
SAME_NUMBER(FIRING_REASON_SKIPPED, WIRE__FIRING_REASON__REASON_SKIPPED);
SAME_NUMBER(FIRING_REASON_HOSTS_BUSY, WIRE__FIRING_REASON__REASON_HOSTS_BUSY);
SAME_NUMBER(FIRING_REASON_DEPENDENCY, WIRE__FIRING_REASON__REASON_DEPENDENCY);
SAME_NUMBER(FIRING_REASON_CANCELLED, WIRE__FIRING_REASON__REASON_CANCELLED);
SAME_NUMBER(FIRING_REASON_STOPPED, WIRE__FIRING_REASON__REASON_STOPPED);
SAME_NUMBER(OBSTACLE_NONE, WIRE__OBSTACLE__OBSTACLE_NONE);
SAME_NUMBER(OBSTACLE_PARALLEL, WIRE__OBSTACLE__OBSTACLE_PARALLEL);
SAME_NUMBER(OBSTACLE_PAUSE, WIRE__OBSTACLE__OBSTACLE_PAUSE);
SAME_NUMBER(OBSTACLE_HALT, WIRE__OBSTACLE__OBSTACLE_HALT);
SAME_NUMBER(OBSTACLE_HOST_DOWN, WIRE__OBSTACLE__OBSTACLE_HOST_DOWN);
SAME_NUMBER(OBSTACLE_DEPENDENCY, WIRE__OBSTACLE__OBSTACLE_DEPENDENCY);
SAME_NUMBER(OBSTACLE_PARENT_SKIPPED, WIRE__OBSTACLE__OBSTACLE_PARENT_SKIPPED);
SAME_NUMBER(OBSTACLE_PARENT_FROZEN, WIRE__OBSTACLE__OBSTACLE_PARENT_FROZEN);
SAME_NUMBER(OBSTACLE_DECLINED, WIRE__OBSTACLE__OBSTACLE_DECLINED);
SAME_NUMBER(OBSTACLE_RERUN, WIRE__OBSTACLE__OBSTACLE_RERUN);
SAME_NUMBER(DECLARATION_NONE, WIRE__DECLARATION_STATUS__STATUS_NONE);
SAME_NUMBER(DECLARATION_UNCHANGED, WIRE__DECLARATION_STATUS__STATUS_UNCHANGED);
SAME_NUMBER(DECLARATION_DECLARED, WIRE__DECLARATION_STATUS__STATUS_DECLARED);
SAME_NUMBER(DECLARATION_DIFFERS, WIRE__DECLARATION_STATUS__STATUS_DIFFERS);
SAME_NUMBER(DECLARATION_ENFORCED, WIRE__DECLARATION_STATUS__STATUS_ENFORCED);
SAME_NUMBER(DECLARATION_CAPACITY, WIRE__DECLARATION_STATUS__STATUS_CAPACITY);
SAME_NUMBER(DECLARATION_INVALID, WIRE__DECLARATION_STATUS__STATUS_INVALID);

static void *allocate(struct arena *arena, size_t size)
{
    void *memory = arena_alloc(arena, size);
    CHECK(memory != NULL);
    return memory;
}

/* ---- shared parts ---- */

static Wire__Definition *definition_to_wire(const struct timetable_definition *definition, Wire__Definition *wire)
{
    wire__definition__init(wire);
    WIRE_SET_BYTES(wire, cron, definition->cron);
    WIRE_SET(wire, every_ms, definition->every_ms);
    WIRE_SET_BYTES(wire, timezone, definition->timezone);
    WIRE_SET(wire, window_ms, definition->window_ms);
    WIRE_SET(wire, retry_delay_ms, definition->retry_delay_ms);
    wire->max_attempts = definition->max_attempts;
    WIRE_SET(wire, is_enforced, definition->is_enforced);
    return wire;
}

static Wire__JobInfo *info_to_wire(const struct job_info *info, bool has_estimate, Wire__JobInfo *wire)
{
    wire__job_info__init(wire);
    wire->has_estimate_ms = has_estimate;
    wire->estimate_ms = info->estimate_ms;
    WIRE_SET_BYTES(wire, description, info->description);
    WIRE_SET_BYTES(wire, source, info->source);
    return has_estimate || wire->has_description || wire->has_source ? wire : NULL;
}

Wire__Report *report_to_wire(const struct run_report *report, Wire__Report *wire)
{
    if (run_report_is_empty(report)) {
        return NULL;
    }
    wire__report__init(wire);
    WIRE_SET_BYTES(wire, message, report->message);
    wire->has_exit_code = report->has_exit_code;
    wire->exit_code = report->exit_code;
    WIRE_SET(wire, failure, (Wire__FiringReason)report->failure);
    return wire;
}

Wire__Report *report_to_arena(const struct run_report *report, struct arena *arena)
{
    return run_report_is_empty(report) ? NULL : report_to_wire(report, allocate(arena, sizeof(Wire__Report)));
}

static Wire__Firing *firing_to_wire(const struct firing_image *record, struct arena *arena)
{
    Wire__Firing *wire = allocate(arena, sizeof *wire);
    wire__firing__init(wire);
    wire->planned_s = record->planned_s;
    wire->has_first_s = record->first_s != record->planned_s;
    wire->first_s = record->first_s;
    wire->has_count = record->count != 1;
    wire->count = record->count;
    wire->window_end_ms = record->window_end_ms;
    WIRE_SET(wire, local_s, record->local_s);
    WIRE_SET(wire, trigger, record->trigger);
    WIRE_SET(wire, trigger_key, record->trigger_key);
    WIRE_SET(wire, rerun_of_s, record->rerun_of_s);
    WIRE_SET(wire, is_forced, record->is_forced);
    wire->state = (Wire__FiringState)record->state;
    WIRE_SET(wire, reason, (Wire__FiringReason)record->reason);
    WIRE_SET(wire, attempts, record->attempts);
    WIRE_SET(wire, is_ahead, record->is_ahead);
    WIRE_SET(wire, is_unplanned, record->is_unplanned);
    WIRE_SET(wire, is_claimed, record->is_claimed);
    WIRE_SET(wire, was_missed, record->was_missed);
    wire->has_exit_code = record->has_exit_code;
    wire->exit_code = record->exit_code;
    WIRE_SET(wire, token, record->token);
    WIRE_SET_BYTES(wire, holder, record->holder);
    WIRE_SET(wire, started_wall_ms, record->started_wall_ms);
    WIRE_SET(wire, ended_wall_ms, record->ended_wall_ms);
    return wire;
}

/* ---- commands ---- */

Wire__Declaration *declaration_to_wire(const struct declaration *declaration, const struct firing_facts *facts,
                                       struct declaration_wire *wire)
{
    if (declaration == NULL) {
        return NULL;
    }
    Wire__Declaration *message = &wire->declaration;
    wire__declaration__init(message);
    message->definition = definition_to_wire(&declaration->definition, &wire->definition);
    message->info = info_to_wire(&declaration->info, declaration->has_estimate, &wire->info);
    WIRE_SET(message, keeps_existing, declaration->keeps_existing);
    WIRE_SET(message, is_admin, declaration->is_admin);
    WIRE_SET(message, hash, facts->declared_hash);
    WIRE_SET(message, next_s, facts->declared_next_s);
    return message;
}

Wire__FiringFacts *firing_facts_to_wire(const struct firing_facts *facts, Wire__FiringFacts *wire)
{
    if (facts->hash == 0) {
        return NULL;
    }
    wire__firing_facts__init(wire);
    wire->hash = facts->hash;
    wire->instant_s = facts->instant_s;
    wire->is_planned = facts->is_planned;
    wire->previous_s = facts->previous_s;
    wire->next_s = facts->next_s;
    WIRE_SET(wire, local_s, facts->local_s);
    return wire;
}

void put_timetable_to_wire(const struct put_timetable_command *put, struct declaration_wire *declaration,
                           Wire__PutTimetable *wire)
{
    wire__put_timetable__init(wire);
    wire->schedule_id = wire_bytes(put->schedule_id);
    WIRE_SET_BYTES(wire, holder, put->holder);
    wire->declaration = declaration_to_wire(&put->declaration, &put->facts, declaration);
    WIRE_SET(wire, needs_policy, put->needs_policy);
    WIRE_SET_BYTES(wire, quota_prefixes, put->quota_prefixes);
    WIRE_SET(wire, max_schedules, put->max_schedules);
    wire->constraints = constraints_to_wire(&put->constraints, put->has_constraints, &declaration->constraints);
}

void delete_timetable_to_wire(const struct delete_timetable_command *command, Wire__DeleteTimetable *wire)
{
    wire__delete_timetable__init(wire);
    wire->schedule_id = wire_bytes(command->schedule_id);
    WIRE_SET_BYTES(wire, holder, command->holder);
    WIRE_SET(wire, is_admin, command->is_admin);
    WIRE_SET_BYTES(wire, agent, command->agent);
}

void tick_to_wire(const struct tick_command *tick, Wire__Tick *wire)
{
    wire__tick__init(wire);
    wire->schedule_id = wire_bytes(tick->schedule_id);
    wire->hash = tick->hash;
    wire->expected_next_s = tick->expected_next_s;
    wire->next_s = tick->next_s;
    WIRE_SET(wire, gap_count, tick->gap_count);
    WIRE_SET(wire, gap_first_s, tick->gap_first_s);
    WIRE_SET(wire, gap_last_s, tick->gap_last_s);
    wire->n_instants_s = tick->n_instants;
    wire->instants_s = (int64_t *)tick->instants_s; /* only read */
    wire->n_locals_s = tick->locals_s != NULL ? tick->n_instants : 0;
    wire->locals_s = (int64_t *)tick->locals_s;
    WIRE_SET(wire, outage_from_ms, tick->outage_from_ms);
    WIRE_SET(wire, outage_to_ms, tick->outage_to_ms);
}

void trigger_to_wire(const struct trigger_command *trigger, Wire__Trigger *wire)
{
    wire__trigger__init(wire);
    wire->schedule_id = wire_bytes(trigger->schedule_id);
    wire->idempotency_key = wire_bytes(trigger->idempotency_key);
    WIRE_SET_BYTES(wire, actor, trigger->actor);
    WIRE_SET_BYTES(wire, reason, trigger->reason);
    WIRE_SET(wire, rerun_of_s, trigger->rerun_of_s);
    WIRE_SET(wire, is_forced, trigger->is_forced);
}

/* ---- outcomes ---- */

Wire__AcquireNotes *notes_to_wire(const struct acquire_notes *notes, struct arena *arena, Wire__AcquireNotes *wire)
{
    if (notes_are_empty(notes)) {
        return NULL;
    }
    wire__acquire_notes__init(wire);
    wire->has_attempts_left = notes->has_attempts_left;
    wire->attempts_left = notes->attempts_left;
    WIRE_SET(wire, is_same_occurrence, notes->is_same_occurrence);
    WIRE_SET(wire, is_retry_delay, notes->is_retry_delay);
    WIRE_SET(wire, is_below_floor, notes->is_below_floor);
    WIRE_SET(wire, is_ahead, notes->is_ahead);
    WIRE_SET(wire, is_unplanned, notes->is_unplanned);
    WIRE_SET(wire, is_surplus_standby, notes->is_surplus_standby);
    WIRE_SET(wire, next_s, notes->next_s);
    WIRE_SET(wire, declaration, (Wire__DeclarationStatus)notes->declaration);
    WIRE_SET(wire, obstacle, (Wire__Obstacle)notes->obstacle);
    WIRE_SET(wire, planned_s, notes->planned_s);
    WIRE_SET(wire, is_rerun, notes->is_rerun);
    wire->n_conflicts = notes->n_conflicts;
    wire->conflicts = notes->n_conflicts == 0 ? NULL : allocate(arena, notes->n_conflicts * sizeof *wire->conflicts);
    for (size_t i = 0; i < notes->n_conflicts; i++) {
        wire->conflicts[i] = wire_bytes(notes->conflicts[i]);
    }
    return wire;
}

Wire__FiringView *firing_view_to_wire(const struct firing_view *view, struct arena *arena)
{
    if (view == NULL) {
        return NULL;
    }
    Wire__FiringView *wire = allocate(arena, sizeof *wire);
    wire__firing_view__init(wire);
    wire->schedule_id = wire_bytes(view->schedule_id);
    wire->record = firing_to_wire(&view->record, arena);
    WIRE_SET_BYTES(wire, message, view->message);
    return wire;
}

static Wire__DeclarerView *declarer_view_to_wire(const struct declarer_view *view, struct arena *arena)
{
    Wire__DeclarerView *wire = allocate(arena, sizeof *wire);
    wire__declarer_view__init(wire);
    wire->name = wire_bytes(view->name);
    wire->is_conflict = view->is_conflict;
    return wire;
}

Wire__TimetableView *timetable_view_to_wire(const struct timetable_view *view, struct arena *arena)
{
    if (view == NULL) {
        return NULL;
    }
    Wire__TimetableView *wire = allocate(arena, sizeof *wire);
    wire__timetable_view__init(wire);
    wire->schedule_id = wire_bytes(view->plan.schedule_id);
    wire->definition = definition_to_wire(&view->plan.definition, allocate(arena, sizeof *wire->definition));
    wire->info = info_to_wire(&view->info, view->info.estimate_ms != 0, allocate(arena, sizeof *wire->info));
    wire->constraints = constraints_to_wire(&view->constraints, !constraints_are_empty(&view->constraints),
                                            allocate(arena, sizeof *wire->constraints));
    wire->hash = view->plan.hash;
    wire->next_s = view->plan.next_s;
    wire->due_s = view->plan.due_s;
    wire->has_changed_ms = view->has_changed;
    wire->changed_ms = view->changed_ms;
    wire->n_declarers = view->n_declarers;
    wire->declarers = allocate(arena, view->n_declarers * sizeof *wire->declarers);
    for (size_t i = 0; i < view->n_declarers; i++) {
        wire->declarers[i] = declarer_view_to_wire(&view->declarers[i], arena);
    }
    WIRE_SET_BYTES(wire, unplanned_occurrence, view->unplanned_occurrence);
    WIRE_SET_BYTES(wire, unplanned_holder, view->unplanned_holder);
    wire->last_firing = firing_view_to_wire(view->has_last_firing ? &view->last_firing : NULL, arena);
    wire->last_problem = firing_view_to_wire(view->has_last_problem ? &view->last_problem : NULL, arena);
    wire->n_triggers = view->n_triggers;
    wire->triggers = allocate(arena, view->n_triggers * sizeof *wire->triggers);
    for (size_t i = 0; i < view->n_triggers; i++) {
        wire->triggers[i] = firing_view_to_wire(&view->triggers[i], arena);
    }
    return wire;
}

/* ---- snapshots ---- */

Wire__Firing **firings_to_wire(const struct firing_image *firings, size_t n, struct arena *arena)
{
    Wire__Firing **wire = n == 0 ? NULL : allocate(arena, n * sizeof *wire);
    for (size_t i = 0; i < n; i++) {
        wire[i] = firing_to_wire(&firings[i], arena);
    }
    return wire;
}

static Wire__DeclarerImage *declarer_image_to_wire(const struct declarer_image *image, struct arena *arena)
{
    Wire__DeclarerImage *wire = allocate(arena, sizeof *wire);
    wire__declarer_image__init(wire);
    wire->name = wire_bytes(image->name);
    wire->hash = image->hash;
    wire->seen_wall_ms = image->seen_wall_ms;
    WIRE_SET(wire, is_agent, image->is_agent);
    WIRE_SET(wire, is_superseded, image->is_superseded);
    WIRE_SET(wire, constraints_hash, image->constraints_hash);
    return wire;
}

Wire__TimetableImage *timetable_image_to_wire(const struct timetable_image *image, struct arena *arena)
{
    Wire__TimetableImage *wire = allocate(arena, sizeof *wire);
    wire__timetable_image__init(wire);
    wire->definition = definition_to_wire(&image->definition, allocate(arena, sizeof *wire->definition));
    wire->next_s = image->next_s;
    wire->has_changed_ms = image->has_changed;
    wire->changed_ms = image->changed_ms;
    WIRE_SET(wire, changed_wall_ms, image->changed_wall_ms);
    WIRE_SET(wire, last_closed_s, image->last_closed_s);
    WIRE_SET(wire, idle_since_s, image->idle_since_s);
    WIRE_SET_BYTES(wire, unplanned_occurrence, image->unplanned_occurrence);
    WIRE_SET_BYTES(wire, unplanned_holder, image->unplanned_holder);
    WIRE_SET_BYTES(wire, unlisted, image->unlisted);
    WIRE_SET(wire, hostless_wall_ms, image->hostless_wall_ms);
    WIRE_SET_BYTES(wire, note_message, image->note.message);
    WIRE_SET(wire, note_planned_s, image->note.planned_s);
    WIRE_SET(wire, note_trigger, image->note.trigger);
    WIRE_SET(wire, note_reason, (Wire__FiringReason)image->note.reason);
    wire->info = info_to_wire(&image->info, image->info.estimate_ms != 0, allocate(arena, sizeof *wire->info));
    wire->n_declarers = image->n_declarers;
    wire->declarers = allocate(arena, image->n_declarers * sizeof *wire->declarers);
    for (size_t i = 0; i < image->n_declarers; i++) {
        wire->declarers[i] = declarer_image_to_wire(&image->declarers[i], arena);
    }
    return wire;
}

Wire__Downtime *downtime_to_wire(const struct downtime *downtime, struct arena *arena)
{
    if (!downtime->has_anchor && !downtime->has_new_leader && downtime->n_outages == 0) {
        return NULL;
    }
    Wire__Downtime *wire = allocate(arena, sizeof *wire);
    wire__downtime__init(wire);
    wire->has_anchor_ms = downtime->has_anchor;
    wire->anchor_ms = downtime->anchor_ms;
    WIRE_SET(wire, anchor_wall_ms, downtime->anchor_wall_ms);
    WIRE_SET(wire, has_new_leader, downtime->has_new_leader);
    wire->n_outages = downtime->n_outages;
    wire->outages = allocate(arena, downtime->n_outages * sizeof *wire->outages);
    for (size_t i = 0; i < downtime->n_outages; i++) {
        Wire__Outage *outage = allocate(arena, sizeof *outage);
        wire__outage__init(outage);
        outage->at_ms = downtime->outages[i].at_ms;
        outage->lost_ms = downtime->outages[i].lost_ms;
        wire->outages[i] = outage;
    }
    return wire;
}
