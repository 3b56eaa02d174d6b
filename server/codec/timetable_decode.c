/* Timetables and firings from messages. List lengths are checked before anything is copied; timetable_rules.c checks values. */
#include "codec/wire.h"

bool reader_expect(struct wire_reader *reader, bool holds, enum error otherwise)
{
    if (!holds && reader->error == ERROR_NONE) {
        reader->error = otherwise;
    }
    return reader->error == ERROR_NONE;
}

void reader_expect_known(struct wire_reader *reader, const ProtobufCMessage *message)
{
    (void)reader_expect(reader, wire_is_known(message), ERROR_VERSION);
}

/* Room for `n` items, of which there may be `most`. NULL: there are none, or the reader has failed. */
static void *reader_allocate(struct wire_reader *reader, size_t n, size_t most, size_t size)
{
    if (n == 0 || !reader_expect(reader, n <= most, ERROR_INVALID)) {
        return NULL;
    }
    void *items = arena_alloc(reader->arena, n * size);
    (void)reader_expect(reader, items != NULL, ERROR_INVALID);
    return items;
}

/* ---- shared parts ---- */

static struct timetable_definition definition_from_wire(struct wire_reader *reader, const Wire__Definition *wire)
{
    reader_expect_known(reader, &wire->base);
    return (struct timetable_definition){
        .cron = wire_optional(wire->has_cron, wire->cron),
        .every_ms = wire->every_ms,
        .timezone = wire_optional(wire->has_timezone, wire->timezone),
        .window_ms = wire->window_ms,
        .retry_delay_ms = wire->retry_delay_ms,
        .max_attempts = wire->max_attempts,
        .is_enforced = wire->is_enforced != 0,
    };
}

static struct job_info info_from_wire(struct wire_reader *reader, const Wire__JobInfo *wire)
{
    if (wire == NULL) {
        return (struct job_info){0};
    }
    reader_expect_known(reader, &wire->base);
    return (struct job_info){.estimate_ms = wire->estimate_ms,
                             .description = wire_optional(wire->has_description, wire->description),
                             .source = wire_optional(wire->has_source, wire->source)};
}

bool report_from_wire(const Wire__Report *wire, struct run_report *report)
{
    *report = (struct run_report){0};
    if (wire == NULL) {
        return true;
    }
    report->message = wire_optional(wire->has_message, wire->message);
    report->has_exit_code = wire->has_exit_code != 0;
    report->exit_code = wire->exit_code;
    report->failure = (enum firing_reason)wire->failure;
    return wire_is_known(&wire->base);
}

static struct firing_image firing_from_wire(struct wire_reader *reader, const Wire__Firing *wire)
{
    reader_expect_known(reader, &wire->base);
    return (struct firing_image){
        .planned_s = wire->planned_s,
        .first_s = wire->has_first_s ? wire->first_s : wire->planned_s,
        .count = wire->has_count ? wire->count : 1,
        .window_end_ms = wire->window_end_ms,
        .local_s = wire->local_s,
        .trigger = wire->trigger,
        .trigger_key = wire->trigger_key,
        .rerun_of_s = wire->rerun_of_s,
        .is_forced = wire->is_forced != 0,
        .state = (enum firing_state)wire->state,
        .reason = (enum firing_reason)wire->reason,
        .attempts = wire->attempts,
        .is_ahead = wire->is_ahead != 0,
        .is_unplanned = wire->is_unplanned != 0,
        .is_claimed = wire->is_claimed != 0,
        .was_missed = wire->was_missed != 0,
        .has_exit_code = wire->has_exit_code != 0,
        .exit_code = wire->exit_code,
        .token = wire->token,
        .holder = wire_optional(wire->has_holder, wire->holder),
        .started_wall_ms = wire->started_wall_ms,
        .ended_wall_ms = wire->ended_wall_ms,
    };
}

/* ---- commands ---- */

static void declaration_from_wire(struct wire_reader *reader, const Wire__Declaration *wire,
                                  struct declaration *declaration, struct firing_facts *facts)
{
    reader_expect_known(reader, &wire->base);
    *declaration = (struct declaration){
        .definition = definition_from_wire(reader, wire->definition),
        .info = info_from_wire(reader, wire->info),
        .has_estimate = wire->info != NULL && wire->info->has_estimate_ms,
        .keeps_existing = wire->keeps_existing != 0,
        .is_admin = wire->is_admin != 0,
    };
    facts->declared_hash = wire->hash;
    facts->declared_next_s = wire->next_s;
}

void acquire_firing_from_wire(struct wire_reader *reader, const Wire__Declaration *declaration,
                              const Wire__FiringFacts *facts, struct acquire_command *acquire)
{
    struct declaration *declared = reader_allocate(reader, declaration != NULL, 1, sizeof *declared);
    acquire->declaration = declared;
    if (declared != NULL) {
        declaration_from_wire(reader, declaration, declared, &acquire->facts);
    }
    if (facts != NULL) {
        reader_expect_known(reader, &facts->base);
        (void)reader_expect(reader, facts->hash != 0, ERROR_INVALID);
        acquire->facts.hash = facts->hash;
        acquire->facts.instant_s = facts->instant_s;
        acquire->facts.is_planned = facts->is_planned != 0;
        acquire->facts.previous_s = facts->previous_s;
        acquire->facts.next_s = facts->next_s;
        acquire->facts.local_s = facts->local_s;
    }
}

void put_timetable_from_wire(struct wire_reader *reader, const Wire__PutTimetable *wire,
                             struct put_timetable_command *put)
{
    reader_expect_known(reader, &wire->base);
    *put = (struct put_timetable_command){
        .schedule_id = wire_slice(wire->schedule_id),
        .holder = wire_optional(wire->has_holder, wire->holder),
        .needs_policy = wire->needs_policy != 0,
        .quota_prefixes = wire_optional(wire->has_quota_prefixes, wire->quota_prefixes),
        .max_schedules = wire->max_schedules,
        .has_constraints = wire->constraints != NULL,
        .constraints = constraints_from_wire(reader, wire->constraints),
    };
    declaration_from_wire(reader, wire->declaration, &put->declaration, &put->facts);
}

void delete_timetable_from_wire(struct wire_reader *reader, const Wire__DeleteTimetable *wire,
                                struct delete_timetable_command *command)
{
    reader_expect_known(reader, &wire->base);
    *command = (struct delete_timetable_command){
        .schedule_id = wire_slice(wire->schedule_id),
        .holder = wire_optional(wire->has_holder, wire->holder),
        .is_admin = wire->is_admin != 0,
        .agent = wire_optional(wire->has_agent, wire->agent),
    };
}

void tick_from_wire(struct wire_reader *reader, const Wire__Tick *wire, struct tick_command *tick)
{
    reader_expect_known(reader, &wire->base);
    bool has_locals =
        wire->n_locals_s != 0 && reader_expect(reader, wire->n_locals_s == wire->n_instants_s, ERROR_INVALID);
    *tick = (struct tick_command){
        .schedule_id = wire_slice(wire->schedule_id),
        .hash = wire->hash,
        .expected_next_s = wire->expected_next_s,
        .next_s = wire->next_s,
        .gap_count = wire->gap_count,
        .gap_first_s = wire->gap_first_s,
        .gap_last_s = wire->gap_last_s,
        .instants_s = wire->instants_s,
        .locals_s = has_locals ? wire->locals_s : NULL,
        .n_instants = wire->n_instants_s,
        .outage_from_ms = wire->outage_from_ms,
        .outage_to_ms = wire->outage_to_ms,
    };
}

void trigger_from_wire(struct wire_reader *reader, const Wire__Trigger *wire, struct trigger_command *trigger)
{
    reader_expect_known(reader, &wire->base);
    *trigger = (struct trigger_command){
        .schedule_id = wire_slice(wire->schedule_id),
        .idempotency_key = wire_slice(wire->idempotency_key),
        .actor = wire_optional(wire->has_actor, wire->actor),
        .reason = wire_optional(wire->has_reason, wire->reason),
        .rerun_of_s = wire->rerun_of_s,
        .is_forced = wire->is_forced != 0,
    };
}

/* ---- outcomes ---- */

void notes_from_wire(struct wire_reader *reader, const Wire__AcquireNotes *wire, struct acquire_notes *notes)
{
    *notes = (struct acquire_notes){0};
    if (wire == NULL) {
        return;
    }
    reader_expect_known(reader, &wire->base);
    struct slice *conflicts = reader_allocate(reader, wire->n_conflicts, LIMIT_DECLARERS, sizeof *conflicts);
    *notes = (struct acquire_notes){
        .has_attempts_left = wire->has_attempts_left != 0,
        .attempts_left = wire->attempts_left,
        .is_same_occurrence = wire->is_same_occurrence != 0,
        .is_retry_delay = wire->is_retry_delay != 0,
        .is_below_floor = wire->is_below_floor != 0,
        .is_ahead = wire->is_ahead != 0,
        .is_unplanned = wire->is_unplanned != 0,
        .is_surplus_standby = wire->is_surplus_standby != 0,
        .next_s = wire->next_s,
        .declaration = (enum declaration_status)wire->declaration,
        .conflicts = conflicts,
        .n_conflicts = conflicts == NULL ? 0 : wire->n_conflicts,
        .obstacle = (enum obstacle)wire->obstacle,
        .planned_s = wire->planned_s,
        .is_rerun = wire->is_rerun != 0,
    };
    for (size_t i = 0; conflicts != NULL && i < wire->n_conflicts; i++) {
        conflicts[i] = wire_slice(wire->conflicts[i]);
    }
}

/* False: there is none. */
static bool take_firing_view(struct wire_reader *reader, const Wire__FiringView *wire, struct firing_view *view)
{
    if (wire == NULL) {
        return false;
    }
    reader_expect_known(reader, &wire->base);
    *view = (struct firing_view){
        .schedule_id = wire_slice(wire->schedule_id),
        .record = firing_from_wire(reader, wire->record),
        .message = wire_optional(wire->has_message, wire->message),
    };
    return true;
}

const struct firing_view *firing_view_from_wire(struct wire_reader *reader, const Wire__FiringView *wire)
{
    struct firing_view *view = reader_allocate(reader, wire != NULL, 1, sizeof *view);
    return view != NULL && take_firing_view(reader, wire, view) ? view : NULL;
}

const struct timetable_view *timetable_view_from_wire(struct wire_reader *reader, const Wire__TimetableView *wire)
{
    struct timetable_view *view = reader_allocate(reader, wire != NULL, 1, sizeof *view);
    if (view == NULL ||
        !reader_expect(reader, wire->n_declarers <= LIMIT_DECLARERS && wire->n_triggers <= LIMIT_TRIGGERS,
                       ERROR_INVALID)) {
        return NULL;
    }
    reader_expect_known(reader, &wire->base);
    *view = (struct timetable_view){
        .plan = {.schedule_id = wire_slice(wire->schedule_id),
                 .definition = definition_from_wire(reader, wire->definition),
                 .hash = wire->hash,
                 .next_s = wire->next_s,
                 .due_s = wire->due_s},
        .constraints = constraints_from_wire(reader, wire->constraints),
        .info = info_from_wire(reader, wire->info),
        .has_changed = wire->has_changed_ms != 0,
        .changed_ms = wire->changed_ms,
        .n_declarers = wire->n_declarers,
        .unplanned_occurrence = wire_optional(wire->has_unplanned_occurrence, wire->unplanned_occurrence),
        .unplanned_holder = wire_optional(wire->has_unplanned_holder, wire->unplanned_holder),
        .n_triggers = wire->n_triggers,
    };
    for (size_t i = 0; i < wire->n_declarers; i++) {
        const Wire__DeclarerView *declarer = wire->declarers[i];
        reader_expect_known(reader, &declarer->base);
        view->declarers[i] =
            (struct declarer_view){.name = wire_slice(declarer->name), .is_conflict = declarer->is_conflict != 0};
    }
    view->has_last_firing = take_firing_view(reader, wire->last_firing, &view->last_firing);
    view->has_last_problem = take_firing_view(reader, wire->last_problem, &view->last_problem);
    for (size_t i = 0; i < wire->n_triggers; i++) {
        (void)take_firing_view(reader, wire->triggers[i], &view->triggers[i]);
    }
    return view;
}

/* ---- snapshots ---- */

const struct firing_image *firings_from_wire(struct wire_reader *reader, Wire__Firing *const *wire, size_t n)
{
    struct firing_image *firings = reader_allocate(reader, n, FIRINGS_MAX, sizeof *firings);
    for (size_t i = 0; firings != NULL && i < n; i++) {
        firings[i] = firing_from_wire(reader, wire[i]);
    }
    return firings;
}

void timetable_image_from_wire(struct wire_reader *reader, const Wire__TimetableImage *wire,
                               struct timetable_image *image)
{
    *image = (struct timetable_image){0};
    if (wire == NULL) {
        return;
    }
    reader_expect_known(reader, &wire->base);
    struct declarer_image *declarers = reader_allocate(reader, wire->n_declarers, LIMIT_DECLARERS, sizeof *declarers);
    *image = (struct timetable_image){
        .definition = definition_from_wire(reader, wire->definition),
        .next_s = wire->next_s,
        .has_changed = wire->has_changed_ms != 0,
        .changed_ms = wire->changed_ms,
        .changed_wall_ms = wire->changed_wall_ms,
        .last_closed_s = wire->last_closed_s,
        .idle_since_s = wire->idle_since_s,
        .unplanned_occurrence = wire_optional(wire->has_unplanned_occurrence, wire->unplanned_occurrence),
        .unplanned_holder = wire_optional(wire->has_unplanned_holder, wire->unplanned_holder),
        .declarers = declarers,
        .n_declarers = declarers == NULL ? 0 : wire->n_declarers,
        .unlisted = wire_optional(wire->has_unlisted, wire->unlisted),
        .hostless_wall_ms = wire->hostless_wall_ms,
        .note = {.message = wire_optional(wire->has_note_message, wire->note_message),
                 .planned_s = wire->note_planned_s,
                 .trigger = wire->note_trigger,
                 .reason = (enum firing_reason)wire->note_reason},
        .info = info_from_wire(reader, wire->info),
    };
    for (size_t i = 0; declarers != NULL && i < wire->n_declarers; i++) {
        const Wire__DeclarerImage *declarer = wire->declarers[i];
        reader_expect_known(reader, &declarer->base);
        declarers[i] = (struct declarer_image){.name = wire_slice(declarer->name),
                                               .hash = declarer->hash,
                                               .constraints_hash = declarer->constraints_hash,
                                               .seen_wall_ms = declarer->seen_wall_ms,
                                               .is_agent = declarer->is_agent != 0,
                                               .is_superseded = declarer->is_superseded != 0};
    }
}

void downtime_from_wire(struct wire_reader *reader, const Wire__Downtime *wire, struct downtime *downtime)
{
    *downtime = (struct downtime){0};
    if (wire == NULL || !reader_expect(reader, wire->n_outages <= LIMIT_OUTAGES, ERROR_INVALID)) {
        return;
    }
    reader_expect_known(reader, &wire->base);
    downtime->has_anchor = wire->has_anchor_ms != 0;
    downtime->anchor_ms = wire->anchor_ms;
    downtime->anchor_wall_ms = wire->anchor_wall_ms;
    downtime->has_new_leader = wire->has_new_leader != 0;
    downtime->n_outages = wire->n_outages;
    for (size_t i = 0; i < wire->n_outages; i++) {
        reader_expect_known(reader, &wire->outages[i]->base);
        downtime->outages[i] = (struct outage){.at_ms = wire->outages[i]->at_ms, .lost_ms = wire->outages[i]->lost_ms};
    }
}
