/* Converts outcomes to and from their protobuf messages, which the leader sends to a follower that forwarded a command.
 * An outcome is never stored. Different releases exchange outcomes during an upgrade, so the codes have fixed numbers
 * on the wire. */
#include "codec/layouts.h"
#include "core/model/released_outcome.h"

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
SAME_NUMBER(OBSTACLE_STAGE_REPORT, WIRE__OBSTACLE__OBSTACLE_STAGE_REPORT);
SAME_NUMBER(OBSTACLE_REBOOT, WIRE__OBSTACLE__OBSTACLE_REBOOT);
SAME_NUMBER(OBSTACLE_STAGE, WIRE__OBSTACLE__OBSTACLE_STAGE);
SAME_NUMBER(OBSTACLE_ORDER, WIRE__OBSTACLE__OBSTACLE_ORDER);
SAME_NUMBER(DECLARATION_NONE, WIRE__DECLARATION_STATUS__STATUS_NONE);
SAME_NUMBER(DECLARATION_UNCHANGED, WIRE__DECLARATION_STATUS__STATUS_UNCHANGED);
SAME_NUMBER(DECLARATION_DECLARED, WIRE__DECLARATION_STATUS__STATUS_DECLARED);
SAME_NUMBER(DECLARATION_DIFFERS, WIRE__DECLARATION_STATUS__STATUS_DIFFERS);
SAME_NUMBER(DECLARATION_ENFORCED, WIRE__DECLARATION_STATUS__STATUS_ENFORCED);
SAME_NUMBER(DECLARATION_CAPACITY, WIRE__DECLARATION_STATUS__STATUS_CAPACITY);
SAME_NUMBER(DECLARATION_INVALID, WIRE__DECLARATION_STATUS__STATUS_INVALID);
SAME_NUMBER(MEMBER_JOINING + 1, WIRE__MEMBER_STEP__JOINING);
SAME_NUMBER(MEMBER_JOINED + 1, WIRE__MEMBER_STEP__JOINED);
SAME_NUMBER(MEMBER_LEAVING + 1, WIRE__MEMBER_STEP__LEAVING);
SAME_NUMBER(MEMBER_REMOVED + 1, WIRE__MEMBER_STEP__REMOVED);

/* ---- grants and runs ---- */

static const struct field grant_fields[] = {
    {"schedule_id", .value = AT(grant_view, schedule_id), .rule = &name_rule},
    {"holder", .value = AT(grant_view, holder), .rule = &holder_rule},
    {"occurrence", .value = AT(grant_view, occurrence), .rule = &occurrence_rule},
    {"metadata", .value = AT(grant_view, metadata), .rule = &metadata_rule},
    {"token", .value = AT(grant_view, token)},
    {"ttl_ms", .value = AT(grant_view, ttl_ms)},
    {"remaining_ms", .value = AT(grant_view, remaining_ms)},
    {"acquired_wall_ms", .value = AT(grant_view, acquired_wall_ms)},
    {"expires_wall_ms", .value = AT(grant_view, expires_wall_ms)},
    {"attempt", .value = AT(grant_view, attempt)},
    {"is_revoking", .value = AT(grant_view, is_revoking)},
    {"is_provisional", .value = AT(grant_view, is_provisional)},
    {"phase", .value = AT(grant_view, phase), .rule = &phase_rule},
    {"phase_wall_ms", .value = AT(grant_view, phase_wall_ms)},
    {"awaits_locks", .value = AT(grant_view, awaits_locks)},
    {"reboot_obstacle", .value = AT(grant_view, reboot_obstacle), .layout = &reboot_obstacle_layout},
    {"lets_expire", .value = AT(grant_view, lets_expire)},
};
const struct layout grant_layout = {&wire__grant__descriptor, sizeof(struct grant_view), FIELDS(grant_fields)};

static bool run_is_valid(const void *record)
{
    const struct run_view *run = record;
    return run->late_outcome == RUN_OUTCOME_NONE || number_keeps_rule(run->late_outcome, &run_outcome_rule);
}

static void run_to_wire(const void *record, void *message)
{
    const struct run_view *run = record;
    Wire__Run *wire = message;
    wire->has_late_outcome = run->late_outcome != RUN_OUTCOME_NONE;
    wire->late_outcome = (Wire__RunOutcome)run->late_outcome;
}

static void run_from_wire(struct wire_reader *reader, const void *message, void *record)
{
    (void)reader;
    const Wire__Run *wire = message;
    struct run_view *run = record;
    run->late_outcome = wire->has_late_outcome ? (int)wire->late_outcome : RUN_OUTCOME_NONE;
}

static const struct field run_fields[] = {
    {"schedule_id", .value = AT(run_view, schedule_id), .rule = &name_rule},
    {"holder", .value = AT(run_view, holder), .rule = &holder_rule},
    {"occurrence", .value = AT(run_view, occurrence), .rule = &occurrence_rule},
    {"actor", .value = AT(run_view, actor), .rule = &holder_rule},
    {"reason", .value = AT(run_view, reason), .rule = &message_rule},
    {"token", .value = AT(run_view, token)},
    {"duration_ms", .value = AT(run_view, duration_ms)},
    {"acquired_wall_ms", .value = AT(run_view, acquired_wall_ms)},
    {"ended_wall_ms", .value = AT(run_view, ended_wall_ms)},
    {"outcome", .value = AT(run_view, outcome), .rule = &run_outcome_rule},
    {"late_outcome", .is_custom = true},
    {"attempt", .value = AT(run_view, attempt)},
    {"is_newly_revoked", .value = AT(run_view, is_newly_revoked)},
    {"is_newly_freed", .value = AT(run_view, is_newly_freed)},
    {"report", .value = AT(run_view, report), .layout = &report_layout},
    {"is_unreported", .value = AT(run_view, is_unreported)},
    {"has_outlived_lock", .value = AT(run_view, has_outlived_lock)},
};
static const struct layout run_layout = {&wire__run__descriptor,   sizeof(struct run_view), FIELDS(run_fields),
                                         .is_valid = run_is_valid, .to_wire = run_to_wire,  .from_wire = run_from_wire};

/* ---- policies, groups, freezes and members ---- */

static void policy_view_from_wire(struct wire_reader *reader, const void *message, void *record)
{
    (void)reader;
    (void)message;
    struct policy_view *view = record;
    view->overdue_ms = UINT64_MAX; /* not sent between members; this value means "never" */
}

static const struct field policy_view_fields[] = {
    {"schedule_id", .value = AT(policy_view, schedule_id), .rule = &name_rule},
    {"policy", .value = AT(policy_view, policy), .layout = &policy_layout},
    {"last_success_wall_ms", .value = AT(policy_view, last_success_wall_ms), .flag = AT(policy_view, has_success)},
};
static const struct layout policy_view_layout = {&wire__policy_view__descriptor, sizeof(struct policy_view),
                                                 FIELDS(policy_view_fields), .from_wire = policy_view_from_wire};

static const struct field group_view_fields[] = {
    {"name", .value = AT(group_view, name), .rule = &name_rule},
    {"slots", .value = AT(group_view, slots), .rule = &group_slots_rule},
    {"held", .value = AT(group_view, held)},
    {"schedules", .value = AT(group_view, schedules)},
};
static const struct layout group_view_layout = {&wire__group_view__descriptor, sizeof(struct group_view),
                                                FIELDS(group_view_fields)};

static const struct field freeze_view_fields[] = {
    {"scope", .value = AT(freeze_view, scope), .rule = &scope_rule},
    {"actor", .value = AT(freeze_view, actor), .rule = &holder_rule},
    {"reason", .value = AT(freeze_view, reason), .rule = &reason_rule},
    {"ttl_ms", .value = AT(freeze_view, ttl_ms), .rule = &freeze_ttl_rule},
    {"remaining_ms", .value = AT(freeze_view, remaining_ms)},
    {"created_wall_ms", .value = AT(freeze_view, created_wall_ms)},
    {"expires_wall_ms", .value = AT(freeze_view, expires_wall_ms)},
    {"is_drain", .value = AT(freeze_view, is_drain)},
    {"is_endless", .value = AT(freeze_view, is_endless)},
};
static const struct layout freeze_view_layout = {&wire__freeze_view__descriptor, sizeof(struct freeze_view),
                                                 FIELDS(freeze_view_fields)};

static bool member_view_is_valid(const void *record)
{
    const struct member_view *member = record;
    return (member->name.len == 0 || name_is_valid(member->name)) && (unsigned)member->step <= MEMBER_REMOVED;
}

static void member_view_to_wire(const void *record, void *message)
{
    const struct member_view *member = record;
    Wire__MemberView *wire = message;
    wire->step = (Wire__MemberStep)(member->step + 1);
}

static void member_view_from_wire(struct wire_reader *reader, const void *message, void *record)
{
    const Wire__MemberView *wire = message;
    struct member_view *member = record;
    member->step = (enum member_step)((unsigned)wire->step - 1);
    reader_expect(reader, (unsigned)member->step <= MEMBER_REMOVED, ERROR_VERSION);
}

static const struct field member_view_fields[] = {
    {"id", .value = AT(member_view, id)},
    {"name", .value = AT(member_view, name)},
    {"step", .is_custom = true},
};
static const struct layout member_view_layout = {&wire__member_view__descriptor, sizeof(struct member_view),
                                                 FIELDS(member_view_fields),     .is_valid = member_view_is_valid,
                                                 .to_wire = member_view_to_wire, .from_wire = member_view_from_wire};

/* ---- acquire notes and fleet notes ---- */

static const struct rule declaration_status_rule = {.most = DECLARATION_INVALID};

static bool acquire_notes_are_empty(const void *outcome)
{
    return notes_are_empty(outcome);
}

static const struct field acquire_notes_fields[] = {
    {"attempts_left", .value = AT(outcome, notes.attempts_left), .flag = AT(outcome, notes.has_attempts_left)},
    {"is_same_occurrence", .value = AT(outcome, notes.is_same_occurrence)},
    {"is_retry_delay", .value = AT(outcome, notes.is_retry_delay)},
    {"is_below_floor", .value = AT(outcome, notes.is_below_floor)},
    {"is_ahead", .value = AT(outcome, notes.is_ahead)},
    {"is_unplanned", .value = AT(outcome, notes.is_unplanned)},
    {"is_surplus_standby", .value = AT(outcome, notes.is_surplus_standby)},
    {"next_s", .value = AT(outcome, notes.next_s), .rule = &seconds_rule},
    {"declaration", .value = AT(outcome, notes.declaration), .rule = &declaration_status_rule},
    {"conflicts", .value = AT(outcome, notes.conflicts), .is_pointer = true, .count = AT(outcome, notes.n_conflicts),
     .most_items = LIMIT_DECLARERS, .rule = &declarer_rule},
    {"obstacle", .is_custom = true}, /* derived from the outcome's code; see `head_to_wire` */
    {"planned_s", .value = AT(outcome, notes.planned_s), .rule = &seconds_rule},
    {"is_rerun", .value = AT(outcome, notes.is_rerun)},
    {"refused_wall_ms", .value = AT(outcome, notes.refused_wall_ms)},
    {"start_left_ms", .value = AT(outcome, notes.start_left_ms)},
    {"is_in_doubt", .value = AT(outcome, notes.is_in_doubt)},
};
static const struct layout acquire_notes_layout = {&wire__acquire_notes__descriptor, sizeof(struct outcome),
                                                   FIELDS(acquire_notes_fields), .is_empty = acquire_notes_are_empty};

static bool fleet_notes_are_empty(const void *record)
{
    const struct fleet_notes *notes = record;
    return notes->revision == 0 && notes->n_forgotten == 0 && !notes->has_more;
}

static const struct field fleet_notes_fields[] = {
    {"revision", .value = AT(fleet_notes, revision)},     {"declare_epoch", .value = AT(fleet_notes, declare_epoch)},
    {"is_drained", .value = AT(fleet_notes, is_drained)}, {"n_forgotten", .value = AT(fleet_notes, n_forgotten)},
    {"has_more", .value = AT(fleet_notes, has_more)},
};
static const struct layout fleet_notes_layout = {&wire__fleet_notes__descriptor, sizeof(struct fleet_notes),
                                                 FIELDS(fleet_notes_fields), .is_empty = fleet_notes_are_empty};

/* ---- timetables ---- */

static const struct field firing_view_fields[] = {
    {"schedule_id", .value = AT(firing_view, schedule_id), .rule = &name_rule},
    {"record", .value = AT(firing_view, record), .layout = &firing_layout},
    {"message", .value = AT(firing_view, message), .rule = &message_rule},
};
static const struct layout firing_view_layout = {&wire__firing_view__descriptor, sizeof(struct firing_view),
                                                 FIELDS(firing_view_fields)};

static const struct field declarer_view_fields[] = {
    {"name", .value = AT(declarer_view, name), .rule = &declarer_rule},
    {"is_conflict", .value = AT(declarer_view, is_conflict)},
};
static const struct layout declarer_view_layout = {&wire__declarer_view__descriptor, sizeof(struct declarer_view),
                                                   FIELDS(declarer_view_fields)};

static bool timetable_view_is_valid(const void *record)
{
    const struct timetable_view *view = record;
    return stored_timetable_is_valid(&view->plan.definition, view->unplanned_occurrence, view->unplanned_holder);
}

static const struct field timetable_view_fields[] = {
    {"schedule_id", .value = AT(timetable_view, plan.schedule_id), .rule = &name_rule},
    {"definition", .value = AT(timetable_view, plan.definition), .layout = &definition_layout},
    {"hash", .value = AT(timetable_view, plan.hash)},
    {"next_s", .value = AT(timetable_view, plan.next_s), .rule = &seconds_rule},
    {"due_s", .value = AT(timetable_view, plan.due_s)},
    {"changed_ms", .value = AT(timetable_view, changed_ms), .flag = AT(timetable_view, has_changed)},
    {"declarers", .value = AT(timetable_view, declarers), .count = AT(timetable_view, n_declarers),
     .most_items = LIMIT_DECLARERS, .layout = &declarer_view_layout},
    {"unplanned_occurrence", .value = AT(timetable_view, unplanned_occurrence), .rule = &occurrence_rule},
    {"unplanned_holder", .value = AT(timetable_view, unplanned_holder), .rule = &holder_rule},
    {"last_firing", .value = AT(timetable_view, last_firing), .flag = AT(timetable_view, has_last_firing),
     .layout = &firing_view_layout},
    {"last_problem", .value = AT(timetable_view, last_problem), .flag = AT(timetable_view, has_last_problem),
     .layout = &firing_view_layout},
    {"triggers", .value = AT(timetable_view, triggers), .count = AT(timetable_view, n_triggers),
     .most_items = LIMIT_TRIGGERS, .layout = &firing_view_layout},
    {"info", .value = AT(timetable_view, info), .layout = &job_info_layout},
    {"constraints", .value = AT(timetable_view, constraints), .layout = &constraints_layout},
};
static const struct layout timetable_view_layout = {&wire__timetable_view__descriptor, sizeof(struct timetable_view),
                                                    FIELDS(timetable_view_fields), .is_valid = timetable_view_is_valid};

/* ---- an outcome's `code` and `field` ---- */

static Wire__OutcomeCode code_to_wire(enum outcome_code code)
{
    switch (released_code(code)) {
#define X(name, text)                                                                                                  \
    case OUTCOME_##name:                                                                                               \
        return WIRE__OUTCOME_CODE__##name;
        OUTCOME_TABLE(X)
#undef X
    default:
        check_failed("a known outcome", __FILE__, __LINE__);
    }
}

static enum outcome_code code_from_wire(struct wire_reader *reader, Wire__OutcomeCode wire)
{
    switch ((int)wire) {
#define X(name, text)                                                                                                  \
    case WIRE__OUTCOME_CODE__##name:                                                                                   \
        return OUTCOME_##name;
        OUTCOME_TABLE(X)
#undef X
    default:
        reader_expect(reader, false, ERROR_VERSION);
        return OUTCOME_DONE;
    }
}

/* Returns a NUL-terminated copy of `name` in the arena, or NULL if the name is absent. If the name is invalid or the
 * arena is full, records an error and returns NULL. */
static const char *field_name_from_wire(struct wire_reader *reader, struct slice name)
{
    if (!slice_is_present(name) ||
        !reader_expect(reader, printable_is_valid(name, OUTCOME_FIELD_BYTES), ERROR_INVALID)) {
        return nullptr;
    }
    struct slice copy = arena_copy(reader->arena, name);
    reader_expect(reader, slice_is_present(copy), ERROR_INVALID);
    return (const char *)copy.base;
}

/* ---- the result of one renewal in a batch ---- */

static void result_to_wire(const void *record, void *message)
{
    const struct outcome *result = record;
    Wire__RenewalOutcome *wire = message;
    wire->code = code_to_wire(result->code);
    WIRE_SET_BYTES(wire, field, slice_of(result->field));
}

static void result_from_wire(struct wire_reader *reader, const void *message, void *record)
{
    const Wire__RenewalOutcome *wire = message;
    struct outcome *result = record;
    result->code = code_from_wire(reader, wire->code);
    result->field = field_name_from_wire(reader, wire_optional(wire->has_field, wire->field));
}

static const struct field result_fields[] = {
    {"code", .is_custom = true},
    {"field", .is_custom = true},
    {"grant", .value = AT(outcome, grant), .flag = AT(outcome, has_grant), .layout = &grant_layout},
    {"run", .value = AT(outcome, run), .flag = AT(outcome, has_run), .layout = &run_layout},
    {"holder", .value = AT(outcome, holders), .is_pointer = true, .count = AT(outcome, n_holders), .most_items = 1,
     .layout = &grant_layout},
    {"minimum_ms", .value = AT(outcome, minimum_ms)},
    {"maximum_ms", .value = AT(outcome, maximum_ms)},
    {"estimate_ms", .value = AT(outcome, estimate_ms)},
    {"margin_ms", .value = AT(outcome, margin_ms)},
};
static const struct layout result_layout = {&wire__renewal_outcome__descriptor, sizeof(struct outcome),
                                            FIELDS(result_fields), .to_wire = result_to_wire,
                                            .from_wire = result_from_wire};

/* ---- the outcome ---- */

static void head_to_wire(const void *record, void *message)
{
    const struct outcome *outcome = record;
    Wire__Outcome *wire = message;
    wire->code = code_to_wire(outcome->code);
    enum obstacle obstacle = released_obstacle(outcome->code);
    if (obstacle != OBSTACLE_NONE) {
        wire->notes->has_obstacle = true;
        wire->notes->obstacle = (Wire__Obstacle)obstacle;
    }
    WIRE_SET_BYTES(wire, field, slice_of(outcome->field));
}

static void head_from_wire(struct wire_reader *reader, const void *message, void *record)
{
    const Wire__Outcome *wire = message;
    struct outcome *outcome = record;
    outcome->code = code_from_wire(reader, wire->code);
    if (wire->notes != nullptr && wire->notes->has_obstacle) {
        reader_expect(reader, released_code_resolve(&outcome->code, (enum obstacle)wire->notes->obstacle),
                      ERROR_INVALID);
    }
    if (outcome->code == OUTCOME_FROZEN && outcome->freeze.is_drain) {
        outcome->code = OUTCOME_DRAINED;
    }
    outcome->field = field_name_from_wire(reader, wire_optional(wire->has_field, wire->field));
}

static const struct rule cover_rule = {.most = COVER_RUNNING};

static const struct field outcome_fields[] = {
    {"code", .is_custom = true},
    {"field", .is_custom = true},
    {"repeat", .value = AT(outcome, repeated)},
    {"grant", .value = AT(outcome, grant), .flag = AT(outcome, has_grant), .layout = &grant_layout},
    {"run", .value = AT(outcome, run), .flag = AT(outcome, has_run), .layout = &run_layout},
    {"holders", .value = AT(outcome, holders), .is_pointer = true, .count = AT(outcome, n_holders),
     .most_items = LIMIT_SLOTS, .layout = &grant_layout},
    {"remaining_ms", .value = AT(outcome, remaining_ms)},
    {"minimum_ms", .value = AT(outcome, minimum_ms)},
    {"maximum_ms", .value = AT(outcome, maximum_ms)},
    {"estimate_ms", .value = AT(outcome, estimate_ms)},
    {"margin_ms", .value = AT(outcome, margin_ms)},
    {"policy", .value = AT(outcome, policy), .flag = AT(outcome, has_policy), .layout = &policy_view_layout},
    {"runs", .value = AT(outcome, runs), .is_pointer = true, .count = AT(outcome, n_runs), .most_items = LIMIT_SLOTS,
     .layout = &run_layout},
    {"group", .value = AT(outcome, group), .flag = AT(outcome, has_group), .layout = &group_view_layout},
    {"freeze", .value = AT(outcome, freeze), .flag = AT(outcome, has_freeze), .layout = &freeze_view_layout},
    {"results", .value = AT(outcome, results), .is_pointer = true, .count = AT(outcome, n_results),
     .most_items = LIMIT_RENEWALS, .layout = &result_layout},
    {"member", .value = AT(outcome, member), .flag = AT(outcome, has_member), .layout = &member_view_layout},
    {"notes", .layout = &acquire_notes_layout},
    {"timetable", .value = AT(outcome, timetable), .is_pointer = true, .layout = &timetable_view_layout},
    {"is_timetable_gone", .value = AT(outcome, is_timetable_gone)},
    {"firing", .value = AT(outcome, firing), .is_pointer = true, .layout = &firing_view_layout},
    {"fleet", .value = AT(outcome, fleet), .layout = &fleet_notes_layout},
    {"n_affected", .value = AT(outcome, n_affected)},
    {"cover", .value = AT(outcome, cover), .rule = &cover_rule},
};
const struct layout outcome_layout = {&wire__outcome__descriptor, sizeof(struct outcome), FIELDS(outcome_fields),
                                      .to_wire = head_to_wire, .from_wire = head_from_wire};

Wire__Outcome *outcome_to_wire(const struct outcome *outcome, const struct outcome *shared, struct wire_writer *writer)
{
    CHECK(writer->validates && outcome_is_valid(outcome, shared));
    if (shared == nullptr && !outcome_has_blocker(outcome->code) && !outcome->has_ack) {
        return layout_encode(&outcome_layout, outcome, writer);
    }
    struct outcome sent = *outcome;
    sent.has_freeze = released_freeze(outcome, &sent.freeze);
    if (shared != nullptr) {
        sent.n_holders = 0;
    }
    return layout_encode(&outcome_layout, &sent, writer);
}

enum error outcome_from_wire(const Wire__Outcome *wire, const struct outcome *shared, struct arena *arena,
                             struct outcome *outcome)
{
    enum error error = layout_decode(&outcome_layout, wire, arena, outcome);
    if (error != ERROR_NONE) {
        return error;
    }
    if (outcome_has_blocker(outcome->code)) {
        released_freeze_to_blocker(outcome);
    }
    if (shared != nullptr && outcome->n_holders == 0) {
        outcome->holders = shared->holders;
        outcome->n_holders = shared->n_holders;
    }
    return outcome_is_valid(outcome, shared) ? ERROR_NONE : ERROR_INVALID;
}
