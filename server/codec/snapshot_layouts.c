/* The layouts (layout.h) of the records in a snapshot. Their rules validate the values that later appear in responses.
 * server/core checks whether the records are consistent with each other.
 *
 * The ids of an agent's jobs and the digests of their definitions are stored apart from the agent, in a job list that
 * several agents can share. */
#include "codec/layouts.h"
#include "codec/snapshot.pb-c.h"

SAME_NUMBER(PARTICIPATION_NONE, WIRE__MEMBERSHIP__MEMBERSHIP_NONE);
SAME_NUMBER(PARTICIPATION_ACTIVE, WIRE__MEMBERSHIP__MEMBERSHIP_ACTIVE);
SAME_NUMBER(PARTICIPATION_PLACEHOLDER, WIRE__MEMBERSHIP__MEMBERSHIP_PLACEHOLDER);
SAME_NUMBER(AGENT_UP, WIRE__AGENT_STATE__AGENT_UP);
SAME_NUMBER(AGENT_STOPPED, WIRE__AGENT_STATE__AGENT_STOPPED);
SAME_NUMBER(AGENT_DOWN, WIRE__AGENT_STATE__AGENT_DOWN);

/* ---- downtime, lost periods, groups and freezes ---- */

static const struct field outage_fields[] = {
    {"at_ms", .value = AT(outage, at_ms)},
    {"lost_ms", .value = AT(outage, lost_ms)},
};
static const struct layout outage_layout = {&wire__outage__descriptor, sizeof(struct outage), FIELDS(outage_fields)};

static const struct field downtime_fields[] = {
    {"anchor_ms", .value = AT(downtime, anchor_ms), .flag = AT(downtime, has_anchor)},
    {"anchor_wall_ms", .value = AT(downtime, anchor_wall_ms)},
    {"has_new_leader", .value = AT(downtime, has_new_leader)},
    {"outages", .value = AT(downtime, outages), .count = AT(downtime, n_outages), .most_items = LIMIT_OUTAGES,
     .layout = &outage_layout},
};
const struct layout downtime_layout = {&wire__downtime__descriptor, sizeof(struct downtime), FIELDS(downtime_fields)};

static const struct field lost_period_fields[] = {
    {"saved_wall_ms", .value = AT(lost_period, saved_wall_ms)},
    {"restored_wall_ms", .value = AT(lost_period, restored_wall_ms)},
};
static const struct layout lost_period_layout = {&wire__lost_period__descriptor, sizeof(struct lost_period),
                                                 FIELDS(lost_period_fields)};

static const struct field lost_periods_fields[] = {
    {"list", .value = AT(lost_periods, list), .count = AT(lost_periods, count), .most_items = LOST_PERIODS_KEPT,
     .layout = &lost_period_layout},
};
const struct layout lost_periods_layout = {&wire__lost_periods__descriptor, sizeof(struct lost_periods),
                                           FIELDS(lost_periods_fields)};

static const struct field group_image_fields[] = {
    {"name", .value = AT(group_image, name), .rule = &name_rule},
    {"slots", .value = AT(group_image, slots)},
    {"is_implicit", .value = AT(group_image, is_implicit)},
};
const struct layout group_image_layout = {&wire__group_image__descriptor, sizeof(struct group_image),
                                          FIELDS(group_image_fields)};

static const struct field freeze_image_fields[] = {
    {"scope", .value = AT(freeze_image, scope), .rule = &scope_rule},
    {"actor", .value = AT(freeze_image, actor), .rule = &holder_rule},
    {"reason", .value = AT(freeze_image, reason), .rule = &reason_rule},
    {"ttl_ms", .value = AT(freeze_image, ttl_ms), .rule = &freeze_ttl_rule},
    {"deadline_ms", .value = AT(freeze_image, deadline_ms)},
    {"created_wall_ms", .value = AT(freeze_image, created_wall_ms)},
    {"end_wall_ms", .value = AT(freeze_image, end_wall_ms)},
};
const struct layout freeze_image_layout = {&wire__freeze_image__descriptor, sizeof(struct freeze_image),
                                           FIELDS(freeze_image_fields)};

/* ---- drains, job lists and agents ---- */

static const struct field drain_terms_fields[] = {
    {"host", .value = AT(drain_image, host), .rule = &holder_rule},
    {"actor", .value = AT(drain_image, actor), .rule = &holder_rule},
    {"reason", .value = AT(drain_image, reason), .rule = &reason_rule},
    {"ttl_ms", .value = AT(drain_image, ttl_ms), .rule = &drain_ttl_rule},
};
static const struct layout drain_terms_layout = {&wire__put_drain__descriptor, sizeof(struct drain_image),
                                                 FIELDS(drain_terms_fields)};

static const struct field drain_image_fields[] = {
    {"drain", .layout = &drain_terms_layout},
    {"deadline_ms", .value = AT(drain_image, deadline_ms)},
    {"created_wall_ms", .value = AT(drain_image, created_wall_ms)},
    {"end_wall_ms", .value = AT(drain_image, end_wall_ms)},
};
const struct layout drain_image_layout = {&wire__drain_image__descriptor, sizeof(struct drain_image),
                                          FIELDS(drain_image_fields)};

static const struct rule action_kind_rule = {.most = ACTION_KINDS - 1};
static const struct field action_image_fields[] = {
    {"number", .value = AT(action_image, number)},
    {"kind", .value = AT(action_image, kind), .rule = &action_kind_rule},
    {"subject", .value = AT(action_image, subject), .rule = &declarer_rule},
    {"host", .value = AT(action_image, host), .rule = &holder_rule},
    {"origin", .value = AT(action_image, origin), .layout = &origin_layout},
    {"at_ms", .value = AT(action_image, at_ms)},
    {"wall_ms", .value = AT(action_image, wall_ms)},
    {"ttl_ms", .value = AT(action_image, ttl_ms), .rule = &drain_ttl_rule},
    {"causes", .value = AT(action_image, causes), .rule = &ack_causes_rule},
    {"start_s", .value = AT(action_image, start_s), .rule = &pause_start_rule},
};
const struct layout action_image_layout = {&wire__action_image__descriptor, sizeof(struct action_image),
                                           FIELDS(action_image_fields)};

static const struct field job_list_image_fields[] = {
    {"jobs", .value = AT(job_list_image, jobs), .rule = &job_list_rule},
    {"lost_wall_ms", .value = AT(job_list_image, lost_wall_ms)},
    {"orphan_index", .value = AT(job_list_image, orphan_index)},
    {"definitions", .value = AT(job_list_image, definitions)},
};
const struct layout job_list_image_layout = {&wire__job_list_image__descriptor, sizeof(struct job_list_image),
                                             FIELDS(job_list_image_fields)};

static void agent_report_from_wire(struct wire_reader *reader, const void *message, void *record)
{
    (void)record;
    const Wire__AgentReport *wire = message;
    reader_expect(reader, wire->jobs.len == 0 && !wire->has_definitions, ERROR_INVALID);
}

static const struct field agent_report_fields[] = {
    {"version", .value = AT(agent_image, version), .rule = &agent_version_rule},
    {"forget_after_ms", .value = AT(agent_image, forget_after_ms)},
    {"jobs", .is_custom = true}, /* must be empty: `jobs_hash` refers to the agent's job list */
    {"cannot_start", .value = AT(agent_image, cannot_start), .rule = &cannot_start_rule},
    {"definitions", .is_custom = true}, /* must be absent: the job list holds them */
    {"rejection", .value = AT(agent_image, rejection), .rule = &message_rule},
    {"instance", .value = AT(agent_image, instance)},
    {"rejection_kind", .value = AT(agent_image, rejection_kind)},
    {"clock_error_ms", .value = AT(agent_image, clock_error_ms)},
    {"boot_id", .value = AT(agent_image, boot_id), .rule = &holder_rule},
    {"warnings", .value = AT(agent_image, warnings), .rule = &cannot_start_rule},
    {"rejection_prefixes", .value = AT(agent_image, rejection_prefixes)},
};
static const struct layout agent_report_layout = {&wire__agent_report__descriptor, sizeof(struct agent_image),
                                                  FIELDS(agent_report_fields), .from_wire = agent_report_from_wire};

static bool agent_image_is_valid(const void *image)
{
    const struct agent_report report = agent_report_of(image);
    return agent_report_field_out_of_range(&report) == nullptr;
}

static const struct field agent_image_fields[] = {
    {"host", .value = AT(agent_image, host), .rule = &holder_rule},
    {"name", .value = AT(agent_image, name), .rule = &name_rule},
    {"report", .layout = &agent_report_layout},
    {"jobs_hash", .value = AT(agent_image, jobs_hash)},
    {"state", .value = AT(agent_image, state)},
    {"up_index", .value = AT(agent_image, up_index)},
    {"since_wall_ms", .value = AT(agent_image, since_wall_ms)},
    {"seen_wall_ms", .value = AT(agent_image, seen_wall_ms)},
    {"last_down_wall_ms", .value = AT(agent_image, last_down_wall_ms)},
    {"rejected_wall_ms", .value = AT(agent_image, rejected_wall_ms)},
    {"cloned_wall_ms", .value = AT(agent_image, cloned_wall_ms)},
    {"clone_seen_wall_ms", .value = AT(agent_image, clone_seen_wall_ms)},
};
const struct layout agent_image_layout = {&wire__agent_image__descriptor, sizeof(struct agent_image),
                                          FIELDS(agent_image_fields), .is_valid = agent_image_is_valid};

static const struct field node_image_fields[] = {
    {"name", .value = AT(node_image, name), .rule = &name_rule},
    {"boot_id", .value = AT(node_image, boot_id), .rule = &holder_rule},
    {"host", .value = AT(node_image, host), .rule = &holder_rule},
};
const struct layout node_image_layout = {&wire__node_image__descriptor, sizeof(struct node_image),
                                         FIELDS(node_image_fields)};

static const struct field removal_image_fields[] = {
    {"job", .value = AT(removal_image, job), .rule = &name_rule},
    {"host", .value = AT(removal_image, host), .rule = &holder_rule},
    {"wall_ms", .value = AT(removal_image, wall_ms)},
};
const struct layout removal_image_layout = {&wire__removal_image__descriptor, sizeof(struct removal_image),
                                            FIELDS(removal_image_fields)};

static const struct field planned_pause_fields[] = {
    {"scope", .value = AT(planned_pause, scope), .rule = &scope_rule},
    {"actor", .value = AT(planned_pause, actor), .rule = &holder_rule},
    {"reason", .value = AT(planned_pause, reason), .rule = &reason_rule},
    {"start_s", .value = AT(planned_pause, start_s), .rule = &pause_start_rule},
    {"ttl_ms", .value = AT(planned_pause, ttl_ms), .rule = &freeze_ttl_rule},
    {"has_begun", .value = AT(planned_pause, has_begun)},
};
const struct layout planned_pause_layout = {&wire__planned_pause__descriptor, sizeof(struct planned_pause),
                                            FIELDS(planned_pause_fields)};

/* ---- a schedule's grants, runs and occurrences ---- */

static const struct field grant_image_fields[] = {
    {"token", .value = AT(grant_image, token)},
    {"granted_ms", .value = AT(grant_image, granted_ms)},
    {"deadline_ms", .value = AT(grant_image, deadline_ms)},
    {"ttl_ms", .value = AT(grant_image, ttl_ms)},
    {"granted_ttl_ms", .value = AT(grant_image, granted_ttl_ms)},
    {"estimate_ms", .value = AT(grant_image, estimate_ms)},
    {"margin_ms", .value = AT(grant_image, margin_ms)},
    {"max_ttl_ms", .value = AT(grant_image, max_ttl_ms)},
    {"metadata", .value = AT(grant_image, metadata), .rule = &metadata_rule},
    {"is_revoking", .value = AT(grant_image, is_revoking)},
    {"group", .value = AT(grant_image, group), .rule = &name_rule},
    {"phase", .value = AT(grant_image, phase), .rule = &phase_rule},
    {"phase_wall_ms", .value = AT(grant_image, phase_wall_ms)},
    {"has_reboot", .value = AT(grant_image, has_reboot)},
    {"reboot_sequence", .value = AT(grant_image, reboot.sequence)},
    {"reboot_next_token", .value = AT(grant_image, reboot.next_token)},
    {"reboot_obstacle", .value = AT(grant_image, reboot.obstacle), .layout = &reboot_obstacle_layout},
    {"added_estimate_ms", .value = AT(grant_image, added_estimate_ms)},
};
static const struct layout grant_image_layout = {&wire__grant_image__descriptor, sizeof(struct grant_image),
                                                 FIELDS(grant_image_fields)};

static void run_image_to_wire(const void *record, void *message)
{
    const struct run_image *run = record;
    Wire__RunImage *wire = message;
    wire->has_late_outcome = run->late_outcome != RUN_OUTCOME_NONE;
    wire->late_outcome = (Wire__RunOutcome)run->late_outcome;
}

static void run_image_from_wire(struct wire_reader *reader, const void *message, void *record)
{
    const Wire__RunImage *wire = message;
    struct run_image *run = record;
    reader_expect(reader, number_keeps_rule(wire->late_outcome, &run_outcome_rule), ERROR_INVALID);
    run->late_outcome = wire->has_late_outcome ? (int)wire->late_outcome : RUN_OUTCOME_NONE;
}

static const struct field run_image_fields[] = {
    {"token", .value = AT(run_image, token)},
    {"granted_ms", .value = AT(run_image, granted_ms)},
    {"ended_ms", .value = AT(run_image, ended_ms)},
    {"acquired_wall_ms", .value = AT(run_image, acquired_wall_ms)},
    {"ended_wall_ms", .value = AT(run_image, ended_wall_ms)},
    {"holder", .value = AT(run_image, holder), .rule = &holder_rule},
    {"occurrence", .value = AT(run_image, occurrence), .rule = &occurrence_rule},
    {"idempotency_key", .value = AT(run_image, idempotency_key), .rule = &occurrence_rule},
    {"actor", .value = AT(run_image, actor), .rule = &holder_rule},
    {"reason", .value = AT(run_image, reason), .rule = &message_rule},
    {"fingerprint", .value = AT(run_image, fingerprint.bytes), .is_fixed = true},
    {"outcome", .value = AT(run_image, outcome), .rule = &run_outcome_rule},
    {"late_outcome", .is_custom = true},
    {"attempt", .value = AT(run_image, attempt)},
    {"is_released", .value = AT(run_image, is_released)},
    {"is_unconfirmed", .value = AT(run_image, is_unconfirmed)},
    {"is_named", .value = AT(run_image, is_named)},
    {"report", .value = AT(run_image, report), .layout = &report_layout},
    {"may_overlap", .value = AT(run_image, may_overlap)},
    {"lets_expire", .value = AT(run_image, lets_expire)},
    {"takes_triggers", .value = AT(run_image, takes_triggers)},
    {"is_scripted", .value = AT(run_image, is_scripted)},
    {"outlived_ms", .value = AT(run_image, outlived_ms)},
};
static const struct layout run_image_layout = {&wire__run_image__descriptor, sizeof(struct run_image),
                                               FIELDS(run_image_fields), .to_wire = run_image_to_wire,
                                               .from_wire = run_image_from_wire};

static const struct field instant_fields[] = {
    {"seconds", .value = AT(occurrence_image, instant_s)},
    {"nanoseconds", .value = AT(occurrence_image, instant_ns)},
};
static const struct layout instant_layout = {&wire__instant__descriptor, sizeof(struct occurrence_image),
                                             FIELDS(instant_fields)};

static const struct field occurrence_image_fields[] = {
    {"name", .value = AT(occurrence_image, name), .rule = &occurrence_rule},
    {"instant", .flag = AT(occurrence_image, is_instant), .layout = &instant_layout},
    {"attempts", .value = AT(occurrence_image, attempts)},
    {"succeeded", .value = AT(occurrence_image, succeeded)},
    {"run_token", .value = AT(occurrence_image, run_token)},
    {"order", .value = AT(occurrence_image, order)},
    {"is_stopped", .value = AT(occurrence_image, is_stopped)},
};
static const struct layout occurrence_image_layout = {&wire__occurrence_image__descriptor,
                                                      sizeof(struct occurrence_image), FIELDS(occurrence_image_fields)};

/* ---- a schedule's timetable ---- */

static const struct field declarer_image_fields[] = {
    {"name", .value = AT(declarer_image, name), .rule = &declarer_rule},
    {"hash", .value = AT(declarer_image, hash)},
    {"seen_wall_ms", .value = AT(declarer_image, seen_wall_ms)},
    {"is_agent", .value = AT(declarer_image, is_agent)},
    {"is_superseded", .value = AT(declarer_image, is_superseded)},
    {"constraints_hash", .value = AT(declarer_image, constraints_hash)},
    {"is_outdated", .value = AT(declarer_image, is_outdated)},
    {"has_deferred", .value = AT(declarer_image, has_deferred)},
    {"is_former", .value = AT(declarer_image, is_former)},
};
static const struct layout declarer_image_layout = {&wire__declarer_image__descriptor, sizeof(struct declarer_image),
                                                    FIELDS(declarer_image_fields)};

static const struct rule side_presence_rule = {.most = SIDE_RETURNED};

static const struct field side_image_fields[] = {
    {"definition", .value = AT(side_image, definition), .layout = &definition_layout},
    {"holder", .value = AT(side_image, holder), .rule = &holder_rule},
    {"first_s", .value = AT(side_image, first_s), .rule = &seconds_rule},
    {"asked_s", .value = AT(side_image, asked_s), .rule = &seconds_rule},
    {"next_s", .value = AT(side_image, next_s), .rule = &seconds_rule},
    {"asked_wall_ms", .value = AT(side_image, asked_wall_ms)},
    {"alternates_with", .value = AT(side_image, alternates_with)},
    {"differs_from", .value = AT(side_image, differs_from)},
    {"presence", .value = AT(side_image, presence), .rule = &side_presence_rule},
};
static const struct layout side_image_layout = {&wire__side_image__descriptor, sizeof(struct side_image),
                                                FIELDS(side_image_fields)};

static bool timetable_image_is_valid(const void *record)
{
    const struct timetable_image *image = record;
    return stored_timetable_is_valid(&image->definition, image->unplanned_occurrence, image->unplanned_holder);
}

static const struct field timetable_image_fields[] = {
    {"definition", .value = AT(timetable_image, definition), .layout = &definition_layout},
    {"next_s", .value = AT(timetable_image, next_s), .rule = &seconds_rule},
    {"changed_ms", .value = AT(timetable_image, changed_ms), .flag = AT(timetable_image, has_changed)},
    {"changed_wall_ms", .value = AT(timetable_image, changed_wall_ms)},
    {"last_closed_s", .value = AT(timetable_image, last_closed_s)},
    {"idle_since_s", .value = AT(timetable_image, idle_since_s)},
    {"unplanned_occurrence", .value = AT(timetable_image, unplanned_occurrence), .rule = &occurrence_rule},
    {"unplanned_holder", .value = AT(timetable_image, unplanned_holder), .rule = &holder_rule},
    {"declarers", .value = AT(timetable_image, declarers), .is_pointer = true,
     .count = AT(timetable_image, n_declarers), .most_items = LIMIT_DECLARERS, .layout = &declarer_image_layout},
    {"unlisted", .value = AT(timetable_image, unlisted)},
    {"hostless_wall_ms", .value = AT(timetable_image, hostless_wall_ms)},
    {"info", .value = AT(timetable_image, info), .layout = &job_info_layout},
    {"note_message", .value = AT(timetable_image, note.message), .rule = &message_rule},
    {"note_planned_s", .value = AT(timetable_image, note.planned_s)},
    {"note_trigger", .value = AT(timetable_image, note.trigger)},
    {"note_reason", .value = AT(timetable_image, note.reason), .rule = &firing_reason_rule},
    {"expected_wall_ms", .value = AT(timetable_image, expected_wall_ms)},
    {"note_halting_host", .value = AT(timetable_image, note.cause.halting_host), .rule = &declarer_rule},
    {"note_has_stage_failed", .value = AT(timetable_image, note.cause.has_stage_failed)},
    {"note_wall_ms", .value = AT(timetable_image, note.wall_ms)},
    {"changed_firing_s", .value = AT(timetable_image, changed_firing_s)},
    {"has_had_agent", .value = AT(timetable_image, has_had_agent)},
    {"ttl_refused_holder", .value = AT(timetable_image, ttl_refused_holder), .rule = &holder_rule},
    {"sides", .value = AT(timetable_image, sides), .is_pointer = true, .count = AT(timetable_image, n_sides),
     .most_items = LIMIT_SIDES, .layout = &side_image_layout},
};
static const struct layout timetable_image_layout = {&wire__timetable_image__descriptor, sizeof(struct timetable_image),
                                                     FIELDS(timetable_image_fields),
                                                     .is_valid = timetable_image_is_valid};

/* ---- a schedule's constraints and rolling state ---- */

static const struct rule participation_rule = {.most = PARTICIPATION_PLACEHOLDER};

static bool halt_is_valid(const struct halt_image *halt)
{
    if (halt->token == 0) {
        return !slice_is_present(halt->holder) && !slice_is_present(halt->group) && halt->since_wall_ms == 0 &&
               halt->reason == FIRING_REASON_NONE;
    }
    return slice_is_present(halt->holder) && firing_reason_is_failure(halt->reason);
}

static bool rolling_image_is_empty(const void *image)
{
    return !rolling_is_used(image);
}

static bool rolling_image_is_valid(const void *record)
{
    const struct rolling_image *image = record;
    return rolling_is_used(image) && halt_is_valid(&image->halt);
}

static const struct field rolling_image_fields[] = {
    {"constraints", .value = AT(rolling_image, constraints), .layout = &constraints_layout},
    {"membership", .value = AT(rolling_image, participation), .rule = &participation_rule},
    {"pause_end_ms", .value = AT(rolling_image, pause_end_ms)},
    {"pause_group", .value = AT(rolling_image, pause_group), .rule = &name_rule},
    {"halt_token", .value = AT(rolling_image, halt.token)},
    {"halt_holder", .value = AT(rolling_image, halt.holder), .rule = &holder_rule},
    {"halt_group", .value = AT(rolling_image, halt.group), .rule = &name_rule},
    {"halt_since_wall_ms", .value = AT(rolling_image, halt.since_wall_ms)},
    {"halt_reason", .value = AT(rolling_image, halt.reason)},
    {"report_epoch", .value = AT(rolling_image, report.epoch)},
    {"report_until_s", .value = AT(rolling_image, report.until_s)},
    {"report_stage", .value = AT(rolling_image, report.stage)},
    {"waived_token", .value = AT(rolling_image, waived_token)},
    {"joined_wall_ms", .value = AT(rolling_image, joined_wall_ms)},
    {"skipped_round_s", .value = AT(rolling_image, skipped_round_s)},
    {"reboot_from_wall_ms", .value = AT(rolling_image, last_reboot.from_ms)},
    {"reboot_to_wall_ms", .value = AT(rolling_image, last_reboot.to_ms)},
    {"rebooted_wall_ms", .value = AT(rolling_image, rebooted_wall_ms)},
    {"has_vanished", .value = AT(rolling_image, has_vanished)},
};
static const struct layout rolling_image_layout = {&wire__rolling_image__descriptor, sizeof(struct rolling_image),
                                                   FIELDS(rolling_image_fields), .is_empty = rolling_image_is_empty,
                                                   .is_valid = rolling_image_is_valid};

/* ---- the schedule ---- */

static const struct field floor_fields[] = {
    {"seconds", .value = AT(schedule_image, floor_s)},
    {"nanoseconds", .value = AT(schedule_image, floor_ns)},
};
static const struct layout floor_layout = {&wire__instant__descriptor, sizeof(struct schedule_image),
                                           FIELDS(floor_fields)};

static const struct field policy_image_fields[] = {
    {"policy", .value = AT(policy_image, policy), .layout = &policy_layout},
    {"created_ms", .value = AT(policy_image, created_ms)},
};
static const struct layout policy_image_layout = {&wire__policy_image__descriptor, sizeof(struct policy_image),
                                                  FIELDS(policy_image_fields)};

static const struct field success_fields[] = {
    {"ended_ms", .value = AT(schedule_image, last_success_ms)},
    {"ended_wall_ms", .value = AT(schedule_image, last_success_wall_ms)},
};
static const struct layout success_layout = {&wire__success__descriptor, sizeof(struct schedule_image),
                                             FIELDS(success_fields)};

static const struct field schedule_image_fields[] = {
    {"id", .value = AT(schedule_image, id), .rule = &name_rule},
    {"floor", .flag = AT(schedule_image, has_floor), .layout = &floor_layout},
    {"next_order", .value = AT(schedule_image, next_order)},
    {"forget_ms", .value = AT(schedule_image, forget_ms)},
    {"grants", .value = AT(schedule_image, grants), .is_pointer = true, .count = AT(schedule_image, n_grants),
     .layout = &grant_image_layout},
    {"runs", .value = AT(schedule_image, runs), .is_pointer = true, .count = AT(schedule_image, n_runs),
     .layout = &run_image_layout},
    {"occurrences", .value = AT(schedule_image, occurrences), .is_pointer = true,
     .count = AT(schedule_image, n_occurrences), .layout = &occurrence_image_layout},
    {"policy", .value = AT(schedule_image, policy), .flag = AT(schedule_image, has_policy),
     .layout = &policy_image_layout},
    {"last_success", .flag = AT(schedule_image, has_success), .layout = &success_layout},
    {"timetable", .value = AT(schedule_image, timetable), .flag = AT(schedule_image, has_timetable),
     .layout = &timetable_image_layout},
    {"firings", .value = AT(schedule_image, firings), .is_pointer = true, .count = AT(schedule_image, n_firings),
     .most_items = FIRINGS_MAX, .layout = &firing_layout},
    {"is_notifier", .value = AT(schedule_image, is_notifier)},
    {"notifier_state", .value = AT(schedule_image, notifier_state), .rule = &notifier_state_rule},
    {"rolling", .value = AT(schedule_image, rolling), .layout = &rolling_image_layout},
};
const struct layout schedule_image_layout = {&wire__schedule_image__descriptor, sizeof(struct schedule_image),
                                             FIELDS(schedule_image_fields)};
