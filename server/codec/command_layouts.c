/* Converts commands to and from their protobuf messages, for log entries and for forwarding to the leader. Each kind
 * except COMMAND_NOOP has a layout table (layout.h), and some have a function that validates combinations of fields. */
#include "codec/layouts.h"
#include "core/model/feature_version.h"

SAME_NUMBER(OBJECTION_NONE, WIRE__OBJECTION__OBJECTION_NONE);
SAME_NUMBER(OBJECTION_UNKNOWN, WIRE__OBJECTION__OBJECTION_UNKNOWN);
SAME_NUMBER(OBJECTION_NAME_IN_USE, WIRE__OBJECTION__OBJECTION_NAME_IN_USE);
SAME_NUMBER(OBJECTION_FULL, WIRE__OBJECTION__OBJECTION_FULL);
SAME_NUMBER(OBJECTION_LAST_VOTER, WIRE__OBJECTION__OBJECTION_LAST_VOTER);
SAME_NUMBER(OBJECTION_QUORUM, WIRE__OBJECTION__OBJECTION_QUORUM);

static const struct rule ttl_rule = {.least = 1, .most = LIMIT_NUMBER_MAX};
static const struct rule estimate_rule = {.most = LIMIT_NUMBER_MAX};
static const struct rule address_rule = {1, ADDRESS_MAX_BYTES, text_is_printable};
static const struct rule objection_rule = {.most = OBJECTION_QUORUM};

/* ---- facts that the leader adds to a command ---- */

static bool own_firing_is_empty(const void *record)
{
    const struct own_firing *own = record;
    return own->instant_s == 0;
}

static bool own_firing_is_valid(const void *own)
{
    return !own_firing_is_empty(own);
}

static const struct field own_firing_fields[] = {
    {"previous_s", .value = AT(own_firing, previous_s), .rule = &seconds_rule},
    {"instant_s", .value = AT(own_firing, instant_s), .rule = &seconds_rule},
    {"next_s", .value = AT(own_firing, next_s), .rule = &seconds_rule},
};
static const struct layout own_firing_layout = {&wire__own_firing__descriptor, sizeof(struct own_firing),
                                                FIELDS(own_firing_fields), .is_empty = own_firing_is_empty,
                                                .is_valid = own_firing_is_valid};

static bool firing_gap_is_empty(const void *record)
{
    const struct firing_gap *gap = record;
    return gap->hash == 0;
}

static bool firing_gap_is_valid(const void *gap)
{
    return !firing_gap_is_empty(gap);
}

static const struct field firing_gap_fields[] = {
    {"hash", .value = AT(firing_gap, hash)},
    {"earlier_s", .value = AT(firing_gap, earlier_s), .rule = &seconds_rule},
    {"start_s", .value = AT(firing_gap, start_s), .rule = &seconds_rule},
    {"end_s", .value = AT(firing_gap, end_s), .rule = &seconds_rule},
};
static const struct layout firing_gap_layout = {&wire__firing_gap__descriptor, sizeof(struct firing_gap),
                                                FIELDS(firing_gap_fields), .is_empty = firing_gap_is_empty,
                                                .is_valid = firing_gap_is_valid};

static bool firing_facts_are_empty(const void *record)
{
    const struct firing_facts *facts = record;
    return facts->hash == 0;
}

static bool firing_facts_are_valid(const void *facts)
{
    return !firing_facts_are_empty(facts);
}

static const struct field firing_facts_fields[] = {
    {"hash", .value = AT(firing_facts, hash)},
    {"instant_s", .value = AT(firing_facts, instant_s), .rule = &seconds_rule},
    {"is_planned", .value = AT(firing_facts, is_planned)},
    {"previous_s", .value = AT(firing_facts, previous_s), .rule = &seconds_rule},
    {"next_s", .value = AT(firing_facts, next_s), .rule = &seconds_rule},
    {"local_s", .value = AT(firing_facts, local_s), .rule = &seconds_rule},
    {"stray_s", .value = AT(firing_facts, stray_s), .rule = &seconds_rule},
    {"own", .value = AT(firing_facts, own), .layout = &own_firing_layout},
    {"gap", .value = AT(firing_facts, gap), .layout = &firing_gap_layout},
};
static const struct layout firing_facts_layout = {&wire__firing_facts__descriptor, sizeof(struct firing_facts),
                                                  FIELDS(firing_facts_fields), .is_empty = firing_facts_are_empty,
                                                  .is_valid = firing_facts_are_valid};

/* For a timetable that a command carries ("declares"), the leader computes a hash and the next firing. In the struct,
 * these two are in the command's `facts`, but on the wire they belong to the `Declaration` message. `wire` is NULL if
 * the command declares no timetable. */
static void declared_facts_to_wire(const struct firing_facts *facts, Wire__Declaration *wire)
{
    if (wire != nullptr) {
        WIRE_SET(wire, hash, facts->declared_hash);
        WIRE_SET(wire, next_s, facts->declared_next_s);
    }
}

static void declared_facts_from_wire(const Wire__Declaration *wire, struct firing_facts *facts)
{
    if (wire != nullptr) {
        facts->declared_hash = wire->hash;
        facts->declared_next_s = wire->next_s;
    }
}

static bool parent_facts_are_empty(const void *record)
{
    const struct parent_facts *facts = record;
    return facts->hash == 0;
}

static bool parent_facts_are_valid(const void *record)
{
    const struct parent_facts *facts = record;
    bool valid = facts->hash != 0;
    for (size_t i = 0; valid && i < LIMIT_PARENTS; i++) {
        valid = number_keeps_rule(facts->instants_s[i], &seconds_rule);
    }
    return valid;
}

static void parent_facts_to_wire(const void *record, void *message)
{
    const struct parent_facts *facts = record;
    Wire__ParentFacts *wire = message;
    wire->instants_s = (int64_t *)facts->instants_s; /* protobuf-c only reads the array */
    wire->n_instants_s = LIMIT_PARENTS;
    while (wire->n_instants_s > 0 && facts->instants_s[wire->n_instants_s - 1] == 0) {
        wire->n_instants_s--;
    }
}

static void parent_facts_from_wire(struct wire_reader *reader, const void *message, void *record)
{
    const Wire__ParentFacts *wire = message;
    struct parent_facts *facts = record;
    if (reader_expect(reader, wire->n_instants_s <= LIMIT_PARENTS, ERROR_INVALID) && wire->n_instants_s > 0) {
        memcpy(facts->instants_s, wire->instants_s, wire->n_instants_s * sizeof *wire->instants_s);
    }
}

static const struct field parent_facts_fields[] = {
    {"hash", .value = AT(parent_facts, hash)},
    {"at_s", .value = AT(parent_facts, at_s), .rule = &seconds_rule},
    {"instants_s", .is_custom = true},
};
static const struct layout parent_facts_layout = {
    &wire__parent_facts__descriptor,    sizeof(struct parent_facts),        FIELDS(parent_facts_fields),
    .is_empty = parent_facts_are_empty, .is_valid = parent_facts_are_valid, .to_wire = parent_facts_to_wire,
    .from_wire = parent_facts_from_wire};

/* ---- acquire ---- */

static bool endless_acquire_is_valid(const struct acquire_command *acquire)
{
    return !acquire->has_ttl && !acquire->has_estimate && !slice_is_present(acquire->occurrence) &&
           !acquire->wants_firing && !acquire->is_provisional && !acquire->is_standby &&
           acquire->declaration == nullptr;
}

static bool decline_is_valid(const struct acquire_command *acquire)
{
    if (acquire->has_stage_failed) {
        return acquire->decline == FIRING_REASON_DECLINED;
    }
    if (acquire->decline == FIRING_REASON_NONE) {
        return !slice_is_present(acquire->decline_message);
    }
    return firing_reason_is_decline(acquire->decline);
}

static bool acquire_is_valid(const void *record)
{
    const struct acquire_command *acquire = record;
    if (slice_is_present(acquire->occurrence) ? acquire->wants_firing : acquire->occurrence_period_s != 0) {
        return false;
    }
    if (acquire->declaration != nullptr &&
        (acquire->declaration->is_admin || !number_keeps_rule(acquire->facts.declared_next_s, &seconds_rule))) {
        return false;
    }
    return (!acquire->is_endless || endless_acquire_is_valid(acquire)) && decline_is_valid(acquire) &&
           quota_is_valid(acquire->quota_prefixes, acquire->max_schedules);
}

static void acquire_to_wire(const void *record, void *message)
{
    const struct acquire_command *acquire = record;
    Wire__Acquire *wire = message;
    /* `max_schedules` is written whenever `quota_prefixes` is, even if it is 0. */
    wire->has_max_schedules = wire->has_quota_prefixes;
    wire->max_schedules = acquire->max_schedules;
    declared_facts_to_wire(&acquire->facts, wire->declaration);
}

static void acquire_from_wire(struct wire_reader *reader, const void *message, void *record)
{
    (void)reader;
    const Wire__Acquire *wire = message;
    struct acquire_command *acquire = record;
    acquire->max_schedules = wire->max_schedules;
    declared_facts_from_wire(wire->declaration, &acquire->facts);
}

static const struct rule stage_rule = {.most = LIMIT_STAGE};
static const struct rule wait_age_rule = {.most = WAIT_LONG};

static const struct field acquire_fields[] = {
    {"schedule_id", .value = AT(acquire_command, schedule_id), .rule = &name_rule},
    {"holder", .value = AT(acquire_command, holder), .rule = &holder_rule},
    {"idempotency_key", .value = AT(acquire_command, idempotency_key), .rule = &occurrence_rule},
    {"occurrence", .value = AT(acquire_command, occurrence), .rule = &occurrence_rule},
    {"metadata", .value = AT(acquire_command, metadata), .rule = &metadata_rule},
    {"ttl_ms", .value = AT(acquire_command, ttl_ms), .flag = AT(acquire_command, has_ttl), .rule = &ttl_rule},
    {"estimate_ms", .value = AT(acquire_command, estimate_ms), .flag = AT(acquire_command, has_estimate),
     .rule = &estimate_rule},
    {"is_endless", .value = AT(acquire_command, is_endless)},
    {"needs_policy", .value = AT(acquire_command, needs_policy)},
    {"quota_prefixes", .value = AT(acquire_command, quota_prefixes)},
    {"max_schedules", .is_custom = true},
    {"occurrence_period_s", .value = AT(acquire_command, occurrence_period_s)},
    {"wants_firing", .value = AT(acquire_command, wants_firing)},
    {"is_provisional", .value = AT(acquire_command, is_provisional)},
    {"is_standby", .value = AT(acquire_command, is_standby)},
    {"declaration", .value = AT(acquire_command, declaration), .is_pointer = true, .layout = &declaration_layout},
    {"facts", .value = AT(acquire_command, facts), .layout = &firing_facts_layout},
    {"constraints", .value = AT(acquire_command, constraints), .flag = AT(acquire_command, has_constraints),
     .layout = &constraints_layout},
    {"parents", .value = AT(acquire_command, parents), .layout = &parent_facts_layout},
    {"knows_reruns", .value = AT(acquire_command, knows_reruns)},
    {"decline", .value = AT(acquire_command, decline)},
    {"decline_message", .value = AT(acquire_command, decline_message), .rule = &message_rule},
    {"may_overlap", .value = AT(acquire_command, may_overlap)},
    {"stage", .value = AT(acquire_command, stage), .flag = AT(acquire_command, has_stage), .rule = &stage_rule},
    {"wait_age", .value = AT(acquire_command, wait_age), .rule = &wait_age_rule},
    {"has_stage_failed", .value = AT(acquire_command, has_stage_failed)},
    {"start_within_ms", .value = AT(acquire_command, start_within_ms), .rule = &estimate_rule},
    {"lets_expire", .value = AT(acquire_command, lets_expire)},
    {"skips_overlap", .value = AT(acquire_command, skips_overlap)},
};
const struct layout acquire_layout = {&wire__acquire__descriptor, sizeof(struct acquire_command),
                                      FIELDS(acquire_fields),     .is_valid = acquire_is_valid,
                                      .to_wire = acquire_to_wire, .from_wire = acquire_from_wire};

/* ---- renew, release and revoke ---- */

static const struct field voter_fact_fields[] = {
    {"node", .value = AT(voter_fact, node), .rule = &name_rule},
    {"is_up", .value = AT(voter_fact, is_up)},
};
static const struct layout voter_fact_layout = {&wire__voter_fact__descriptor, sizeof(struct voter_fact),
                                                FIELDS(voter_fact_fields)};

static bool renew_is_valid(const void *record)
{
    const struct renew_command *renewal = record;
    const struct reboot_request *reboot = &renewal->reboot;
    if (reboot->sequence == 0 && (reboot->ttl_ms != 0 || slice_is_present(reboot->inhibitor))) {
        return false;
    }
    return renewal->phase == PHASE_REBOOTING || (reboot->sequence == 0 && reboot->n_voters == 0);
}

static const struct rule stated_phase_rule = {.most = PHASE_REBOOTING};
static const struct field renew_fields[] = {
    {"schedule_id", .value = AT(renew_command, schedule_id), .rule = &name_rule},
    {"token", .value = AT(renew_command, token)},
    {"ttl_ms", .value = AT(renew_command, ttl_ms), .flag = AT(renew_command, has_ttl), .rule = &ttl_rule},
    {"bound_holder", .value = AT(renew_command, bound_holder), .rule = &holder_rule},
    {"phase", .value = AT(renew_command, phase), .rule = &stated_phase_rule},
    {"sequence", .value = AT(renew_command, reboot.sequence)},
    {"reboot_ttl_ms", .value = AT(renew_command, reboot.ttl_ms), .rule = &ttl_rule},
    {"inhibitor", .value = AT(renew_command, reboot.inhibitor), .rule = &obstacle_name_rule},
    {"voters", .value = AT(renew_command, reboot.voters), .is_pointer = true,
     .count = AT(renew_command, reboot.n_voters), .most_items = LIMIT_MEMBERS, .layout = &voter_fact_layout},
};
static const struct layout renew_layout = {&wire__renew__descriptor, sizeof(struct renew_command), FIELDS(renew_fields),
                                           .is_valid = renew_is_valid};

static bool renew_batch_is_valid(const void *record)
{
    const struct renew_batch_command *batch = record;
    for (size_t i = 0; i < batch->n_renewals; i++) {
        if (slice_is_present(batch->renewals[i].bound_holder) || batch->renewals[i].phase != PHASE_NONE) {
            return false;
        }
    }
    size_t first;
    size_t second;
    return batch->n_renewals > 0 && !renew_batch_find_repeat(batch, &first, &second);
}

static const struct field renew_batch_fields[] = {
    {"renewals", .value = AT(renew_batch_command, renewals), .is_pointer = true,
     .count = AT(renew_batch_command, n_renewals), .most_items = LIMIT_RENEWALS, .layout = &renew_layout},
    {"bound_holder", .value = AT(renew_batch_command, bound_holder), .rule = &holder_rule},
};
static const struct layout renew_batch_layout = {&wire__renew_batch__descriptor, sizeof(struct renew_batch_command),
                                                 FIELDS(renew_batch_fields), .is_valid = renew_batch_is_valid};

static bool release_is_valid(const void *record)
{
    const struct release_command *release = record;
    bool is_reportable = release->outcome == RUN_SUCCEEDED || release->outcome == RUN_FAILED ||
                         release->outcome == RUN_ABANDONED || release->outcome == RUN_ENDED;
    return (!release->has_outcome || is_reportable) &&
           (!release->is_endless ||
            (release->token == 0 && !release->has_outcome && slice_is_present(release->bound_holder)));
}

static const struct field release_fields[] = {
    {"schedule_id", .value = AT(release_command, schedule_id), .rule = &name_rule},
    {"token", .value = AT(release_command, token)},
    {"outcome", .value = AT(release_command, outcome), .flag = AT(release_command, has_outcome)},
    {"bound_holder", .value = AT(release_command, bound_holder), .rule = &holder_rule},
    {"is_endless", .value = AT(release_command, is_endless)},
    {"report", .value = AT(release_command, report), .layout = &report_layout},
};
static const struct layout release_layout = {&wire__release__descriptor, sizeof(struct release_command),
                                             FIELDS(release_fields), .is_valid = release_is_valid};

static const struct field revoke_fields[] = {
    {"schedule_id", .value = AT(revoke_command, schedule_id), .rule = &name_rule},
    {"actor", .value = AT(revoke_command, actor), .rule = &holder_rule},
    {"reason", .value = AT(revoke_command, reason), .rule = &reason_rule},
    {"token", .value = AT(revoke_command, token)},
    {"force", .value = AT(revoke_command, force)},
    {"is_stop", .value = AT(revoke_command, is_stop)},
};
static const struct layout revoke_layout = {&wire__revoke__descriptor, sizeof(struct revoke_command),
                                            FIELDS(revoke_fields)};

/* ---- policies, groups and freezes ---- */

static const struct field put_schedule_fields[] = {
    {"schedule_id", .value = AT(put_schedule_command, schedule_id), .rule = &name_rule},
    {"policy", .value = AT(put_schedule_command, policy), .layout = &policy_layout},
};
static const struct layout put_schedule_layout = {&wire__put_schedule__descriptor, sizeof(struct put_schedule_command),
                                                  FIELDS(put_schedule_fields)};

static const struct field delete_schedule_fields[] = {
    {"schedule_id", .value = AT(delete_schedule_command, schedule_id), .rule = &name_rule},
};
static const struct layout delete_schedule_layout = {
    &wire__delete_schedule__descriptor, sizeof(struct delete_schedule_command), FIELDS(delete_schedule_fields)};

static const struct field put_group_fields[] = {
    {"name", .value = AT(put_group_command, name), .rule = &name_rule},
    {"slots", .value = AT(put_group_command, slots), .rule = &group_slots_rule},
};
static const struct layout put_group_layout = {&wire__put_group__descriptor, sizeof(struct put_group_command),
                                               FIELDS(put_group_fields)};

static const struct field delete_group_fields[] = {
    {"name", .value = AT(delete_group_command, name), .rule = &name_rule},
};
static const struct layout delete_group_layout = {&wire__delete_group__descriptor, sizeof(struct delete_group_command),
                                                  FIELDS(delete_group_fields)};

static const struct field put_freeze_fields[] = {
    {"scope", .value = AT(put_freeze_command, scope), .rule = &scope_rule},
    {"actor", .value = AT(put_freeze_command, actor), .rule = &holder_rule},
    {"reason", .value = AT(put_freeze_command, reason), .rule = &reason_rule},
    {"ttl_ms", .value = AT(put_freeze_command, ttl_ms), .rule = &freeze_ttl_rule},
    {"start_s", .value = AT(put_freeze_command, start_s), .rule = &pause_start_rule},
};
static const struct layout put_freeze_layout = {&wire__put_freeze__descriptor, sizeof(struct put_freeze_command),
                                                FIELDS(put_freeze_fields)};

static const struct field delete_freeze_fields[] = {
    {"scope", .value = AT(delete_freeze_command, scope), .rule = &scope_rule},
    {"start_s", .value = AT(delete_freeze_command, start_s), .rule = &pause_start_rule},
};
static const struct layout delete_freeze_layout = {&wire__delete_freeze__descriptor,
                                                   sizeof(struct delete_freeze_command), FIELDS(delete_freeze_fields)};

/* ---- the cluster ---- */

static const struct field leader_fields[] = {
    {"member_id_floor", .value = AT(leader_command, member_id_floor)},
};
static const struct layout leader_layout = {&wire__leader__descriptor, sizeof(struct leader_command),
                                            FIELDS(leader_fields)};

static bool rules_are_valid(const void *record)
{
    const struct rules_command *rules = record;
    return rules->version >= RULES_VERSION_FIRST && rules->version <= rules_version_newest();
}

static void rules_from_wire(struct wire_reader *reader, const void *message, void *record)
{
    (void)record;
    const Wire__Rules *wire = message;
    reader_expect(reader, wire->version <= rules_version_newest(), ERROR_VERSION);
}

static const struct field rules_fields[] = {
    {"version", .value = AT(rules_command, version)},
};
static const struct layout rules_layout = {&wire__rules__descriptor, sizeof(struct rules_command), FIELDS(rules_fields),
                                           .is_valid = rules_are_valid, .from_wire = rules_from_wire};

static bool member_facts_are_empty(const void *record)
{
    const struct member_facts *facts = record;
    return facts->id == 0 && !facts->is_same && facts->objection == OBJECTION_NONE;
}

static const struct field member_facts_fields[] = {
    {"id", .value = AT(member_facts, id)},
    {"is_same", .value = AT(member_facts, is_same)},
    {"objection", .value = AT(member_facts, objection), .rule = &objection_rule},
};
static const struct layout member_facts_layout = {&wire__member_facts__descriptor, sizeof(struct member_facts),
                                                  FIELDS(member_facts_fields), .is_empty = member_facts_are_empty};

static const struct field add_member_fields[] = {
    {"name", .value = AT(add_member_command, name), .rule = &name_rule},
    {"incarnation", .value = AT(add_member_command, incarnation), .is_fixed = true},
    {"http", .value = AT(add_member_command, http), .rule = &address_rule},
    {"raft", .value = AT(add_member_command, raft), .rule = &address_rule},
    {"facts", .value = AT(add_member_command, facts), .layout = &member_facts_layout},
};
static const struct layout add_member_layout = {&wire__add_member__descriptor, sizeof(struct add_member_command),
                                                FIELDS(add_member_fields)};

static const struct field remove_member_fields[] = {
    {"name", .value = AT(remove_member_command, name), .rule = &name_rule},
    {"facts", .value = AT(remove_member_command, facts), .layout = &member_facts_layout},
};
static const struct layout remove_member_layout = {&wire__remove_member__descriptor,
                                                   sizeof(struct remove_member_command), FIELDS(remove_member_fields)};

static bool end_change_is_valid(const void *record)
{
    const struct end_change_command *end = record;
    return end->id != 0;
}

static const struct field end_change_fields[] = {
    {"id", .value = AT(end_change_command, id)},
    {"removes", .value = AT(end_change_command, removes)},
};
static const struct layout end_change_layout = {&wire__end_change__descriptor, sizeof(struct end_change_command),
                                                FIELDS(end_change_fields), .is_valid = end_change_is_valid};

static const struct field transfer_fields[] = {
    {"to", .value = AT(transfer_command, to), .rule = &name_rule},
    {"facts", .value = AT(transfer_command, facts), .layout = &member_facts_layout},
};
static const struct layout transfer_layout = {&wire__transfer__descriptor, sizeof(struct transfer_command),
                                              FIELDS(transfer_fields)};

/* ---- timetables ---- */

static bool put_timetable_is_valid(const void *record)
{
    const struct put_timetable_command *put = record;
    return number_keeps_rule(put->facts.declared_next_s, &seconds_rule) &&
           quota_is_valid(put->quota_prefixes, put->max_schedules);
}

static void put_timetable_to_wire(const void *record, void *message)
{
    const struct put_timetable_command *put = record;
    Wire__PutTimetable *wire = message;
    declared_facts_to_wire(&put->facts, wire->declaration);
}

static void put_timetable_from_wire(struct wire_reader *reader, const void *message, void *record)
{
    (void)reader;
    const Wire__PutTimetable *wire = message;
    struct put_timetable_command *put = record;
    declared_facts_from_wire(wire->declaration, &put->facts);
}

static const struct field put_timetable_fields[] = {
    {"schedule_id", .value = AT(put_timetable_command, schedule_id), .rule = &name_rule},
    {"holder", .value = AT(put_timetable_command, holder), .rule = &holder_rule},
    {"declaration", .value = AT(put_timetable_command, declaration), .layout = &declaration_layout},
    {"needs_policy", .value = AT(put_timetable_command, needs_policy)},
    {"quota_prefixes", .value = AT(put_timetable_command, quota_prefixes)},
    {"max_schedules", .value = AT(put_timetable_command, max_schedules)},
    {"constraints", .value = AT(put_timetable_command, constraints), .flag = AT(put_timetable_command, has_constraints),
     .layout = &constraints_layout},
};
static const struct layout put_timetable_layout = {
    &wire__put_timetable__descriptor,   sizeof(struct put_timetable_command), FIELDS(put_timetable_fields),
    .is_valid = put_timetable_is_valid, .to_wire = put_timetable_to_wire,     .from_wire = put_timetable_from_wire};

static const struct field delete_timetable_fields[] = {
    {"schedule_id", .value = AT(delete_timetable_command, schedule_id), .rule = &name_rule},
    {"holder", .value = AT(delete_timetable_command, holder), .rule = &holder_rule},
    {"is_admin", .value = AT(delete_timetable_command, is_admin)},
    {"agent", .value = AT(delete_timetable_command, agent), .rule = &holder_rule},
};
static const struct layout delete_timetable_layout = {
    &wire__delete_timetable__descriptor, sizeof(struct delete_timetable_command), FIELDS(delete_timetable_fields)};

/* `instants_s` and `locals_s` share the count `n_instants`, so `locals_s` must be empty or as long as `instants_s`. */
static void tick_from_wire(struct wire_reader *reader, const void *message, void *record)
{
    (void)record;
    const Wire__Tick *wire = message;
    reader_expect(reader, wire->n_locals_s == 0 || wire->n_locals_s == wire->n_instants_s, ERROR_INVALID);
}

static const struct field tick_fields[] = {
    {"schedule_id", .value = AT(tick_command, schedule_id), .rule = &name_rule},
    {"hash", .value = AT(tick_command, hash)},
    {"expected_next_s", .value = AT(tick_command, expected_next_s), .rule = &seconds_rule},
    {"next_s", .value = AT(tick_command, next_s), .rule = &seconds_rule},
    {"gap_count", .value = AT(tick_command, gap_count), .rule = &gap_count_rule},
    {"gap_first_s", .value = AT(tick_command, gap_first_s), .rule = &seconds_rule},
    {"gap_last_s", .value = AT(tick_command, gap_last_s), .rule = &seconds_rule},
    {"instants_s", .value = AT(tick_command, instants_s), .is_pointer = true, .count = AT(tick_command, n_instants),
     .most_items = LIMIT_TICK_INSTANTS, .rule = &seconds_rule},
    {"outage_from_ms", .value = AT(tick_command, outage_from_ms)},
    {"outage_to_ms", .value = AT(tick_command, outage_to_ms)},
    {"locals_s", .value = AT(tick_command, locals_s), .is_pointer = true, .count = AT(tick_command, n_instants),
     .most_items = LIMIT_TICK_INSTANTS, .rule = &seconds_rule},
};
static const struct layout tick_layout = {&wire__tick__descriptor, sizeof(struct tick_command), FIELDS(tick_fields),
                                          .from_wire = tick_from_wire};

static const struct field trigger_fields[] = {
    {"schedule_id", .value = AT(trigger_command, schedule_id), .rule = &name_rule},
    {"idempotency_key", .value = AT(trigger_command, idempotency_key), .rule = &occurrence_rule},
    {"actor", .value = AT(trigger_command, actor), .rule = &holder_rule},
    {"reason", .value = AT(trigger_command, reason), .rule = &message_rule},
    {"rerun_of_s", .value = AT(trigger_command, rerun_of_s), .rule = &seconds_rule},
    {"is_forced", .value = AT(trigger_command, is_forced)},
    {"is_for_remaining", .value = AT(trigger_command, is_for_remaining)},
    {"seen_token", .value = AT(trigger_command, seen_token), .flag = AT(trigger_command, has_seen)},
};
static const struct layout trigger_layout = {&wire__trigger__descriptor, sizeof(struct trigger_command),
                                             FIELDS(trigger_fields)};

static const struct field resume_fields[] = {
    {"schedule_id", .value = AT(resume_command, schedule_id), .rule = &name_rule},
    {"host", .value = AT(resume_command, host), .rule = &holder_rule},
};
static const struct layout resume_layout = {&wire__resume__descriptor, sizeof(struct resume_command),
                                            FIELDS(resume_fields)};

/* ---- agents, drains and notifiers ---- */

static bool heartbeat_is_short(const void *record)
{
    const struct heartbeat_command *heartbeat = record;
    return heartbeat->revision != 0;
}

static const struct field agent_report_fields[] = {
    {"version", .value = AT(heartbeat_command, report.version), .rule = &agent_version_rule},
    {"forget_after_ms", .value = AT(heartbeat_command, report.forget_after_ms)},
    {"jobs", .value = AT(heartbeat_command, report.jobs), .rule = &job_list_rule},
    {"cannot_start", .value = AT(heartbeat_command, report.cannot_start), .rule = &cannot_start_rule},
    {"definitions", .value = AT(heartbeat_command, report.definitions)},
    {"rejection", .value = AT(heartbeat_command, report.rejection), .rule = &message_rule},
    {"instance", .value = AT(heartbeat_command, report.instance)},
    {"rejection_kind", .value = AT(heartbeat_command, report.rejection_kind)},
    {"clock_error_ms", .value = AT(heartbeat_command, report.clock_error_ms)},
    {"boot_id", .value = AT(heartbeat_command, report.boot_id), .rule = &holder_rule},
    {"warnings", .value = AT(heartbeat_command, report.warnings), .rule = &cannot_start_rule},
    {"rejection_prefixes", .value = AT(heartbeat_command, report.rejection_prefixes)},
};
static const struct layout agent_report_layout = {&wire__agent_report__descriptor, sizeof(struct heartbeat_command),
                                                  FIELDS(agent_report_fields), .is_empty = heartbeat_is_short};

static bool heartbeat_is_valid(const void *record)
{
    const struct heartbeat_command *heartbeat = record;
    return quota_is_valid(heartbeat->prefixes,
                          heartbeat->max_agents | heartbeat->max_host_agents | heartbeat->max_listed_jobs) &&
           (heartbeat_is_short(heartbeat) || agent_report_field_out_of_range(&heartbeat->report) == nullptr);
}

static void heartbeat_from_wire(struct wire_reader *reader, const void *message, void *record)
{
    const Wire__Heartbeat *wire = message;
    reader_expect(reader, heartbeat_is_short(record) == (wire->report == nullptr), ERROR_INVALID);
}

static const struct field heartbeat_fields[] = {
    {"host", .value = AT(heartbeat_command, host), .rule = &holder_rule},
    {"agent", .value = AT(heartbeat_command, agent), .rule = &name_rule},
    {"revision", .value = AT(heartbeat_command, revision)},
    {"report", .layout = &agent_report_layout},
    {"is_stopping", .value = AT(heartbeat_command, is_stopping)},
    {"prefixes", .value = AT(heartbeat_command, prefixes)},
    {"max_agents", .value = AT(heartbeat_command, max_agents)},
    {"is_displaced", .value = AT(heartbeat_command, is_displaced)},
    {"keeps_report", .value = AT(heartbeat_command, keeps_report)},
    {"max_host_agents", .value = AT(heartbeat_command, max_host_agents)},
    {"max_listed_jobs", .value = AT(heartbeat_command, max_listed_jobs)},
};
static const struct layout heartbeat_layout = {&wire__heartbeat__descriptor, sizeof(struct heartbeat_command),
                                               FIELDS(heartbeat_fields), .is_valid = heartbeat_is_valid,
                                               .from_wire = heartbeat_from_wire};

static const struct field put_node_fields[] = {
    {"name", .value = AT(put_node_command, name), .rule = &name_rule},
    {"boot_id", .value = AT(put_node_command, boot_id), .rule = &holder_rule},
};
static const struct layout put_node_layout = {&wire__put_node__descriptor, sizeof(struct put_node_command),
                                              FIELDS(put_node_fields)};

static const struct field agent_timeout_fields[] = {
    {"host", .value = AT(agent_timeout_command, host), .rule = &holder_rule},
    {"agent", .value = AT(agent_timeout_command, agent), .rule = &name_rule},
    {"forgets", .value = AT(agent_timeout_command, forgets)},
    {"last_seen_wall_ms", .value = AT(agent_timeout_command, last_seen_wall_ms)},
};
static const struct layout agent_timeout_layout = {&wire__agent_timeout__descriptor,
                                                   sizeof(struct agent_timeout_command), FIELDS(agent_timeout_fields)};

static const struct field host_fields[] = {
    {"host", .value = AT(host_command, host), .rule = &holder_rule},
};
static const struct layout host_layout = {&wire__host__descriptor, sizeof(struct host_command), FIELDS(host_fields)};

static const struct field put_drain_fields[] = {
    {"host", .value = AT(put_drain_command, host), .rule = &holder_rule},
    {"actor", .value = AT(put_drain_command, actor), .rule = &holder_rule},
    {"reason", .value = AT(put_drain_command, reason), .rule = &reason_rule},
    {"ttl_ms", .value = AT(put_drain_command, ttl_ms), .rule = &drain_ttl_rule},
};
static const struct layout put_drain_layout = {&wire__put_drain__descriptor, sizeof(struct put_drain_command),
                                               FIELDS(put_drain_fields)};

static bool put_notifier_is_valid(const void *record)
{
    const struct put_notifier_command *put = record;
    return quota_is_valid(put->quota_prefixes, put->max_schedules);
}

static const struct field put_notifier_fields[] = {
    {"schedule_id", .value = AT(put_notifier_command, schedule_id), .rule = &name_rule},
    {"token", .value = AT(put_notifier_command, token)},
    {"state", .value = AT(put_notifier_command, state), .rule = &notifier_state_rule},
    {"bound_holder", .value = AT(put_notifier_command, bound_holder), .rule = &holder_rule},
    {"needs_policy", .value = AT(put_notifier_command, needs_policy)},
    {"quota_prefixes", .value = AT(put_notifier_command, quota_prefixes)},
    {"max_schedules", .value = AT(put_notifier_command, max_schedules)},
};
static const struct layout put_notifier_layout = {&wire__put_notifier__descriptor, sizeof(struct put_notifier_command),
                                                  FIELDS(put_notifier_fields), .is_valid = put_notifier_is_valid};

static const struct field put_ack_fields[] = {
    {"schedule_id", .value = AT(put_ack_command, schedule_id), .rule = &name_rule},
    {"causes", .value = AT(put_ack_command, causes), .rule = &ack_causes_rule},
    {"ttl_ms", .value = AT(put_ack_command, ttl_ms), .rule = &drain_ttl_rule},
};
static const struct layout put_ack_layout = {&wire__put_ack__descriptor, sizeof(struct put_ack_command),
                                             FIELDS(put_ack_fields)};

/* ---- conversion of a command of any kind ---- */

static const struct field origin_fields[] = {
    {"actor", .value = AT(origin, actor), .rule = &holder_rule},
    {"reason", .value = AT(origin, reason), .rule = &reason_rule},
    {"token_name", .value = AT(origin, token_name), .rule = &holder_rule},
};
const struct layout origin_layout = {&wire__origin__descriptor, sizeof(struct origin), FIELDS(origin_fields)};

static const struct {
    Wire__Command__KindCase number;
    const struct layout *layout;
} kinds[] = {
    [COMMAND_NOOP] = {WIRE__COMMAND__KIND_NOOP, nullptr},
    [COMMAND_LEADER] = {WIRE__COMMAND__KIND_LEADER, &leader_layout},
    [COMMAND_ACQUIRE] = {WIRE__COMMAND__KIND_ACQUIRE, &acquire_layout},
    [COMMAND_RENEW] = {WIRE__COMMAND__KIND_RENEW, &renew_layout},
    [COMMAND_RELEASE] = {WIRE__COMMAND__KIND_RELEASE, &release_layout},
    [COMMAND_RULES] = {WIRE__COMMAND__KIND_RULES, &rules_layout},
    [COMMAND_PUT_SCHEDULE] = {WIRE__COMMAND__KIND_PUT_SCHEDULE, &put_schedule_layout},
    [COMMAND_DELETE_SCHEDULE] = {WIRE__COMMAND__KIND_DELETE_SCHEDULE, &delete_schedule_layout},
    [COMMAND_REVOKE] = {WIRE__COMMAND__KIND_REVOKE, &revoke_layout},
    [COMMAND_RENEW_BATCH] = {WIRE__COMMAND__KIND_RENEW_BATCH, &renew_batch_layout},
    [COMMAND_PUT_GROUP] = {WIRE__COMMAND__KIND_PUT_GROUP, &put_group_layout},
    [COMMAND_DELETE_GROUP] = {WIRE__COMMAND__KIND_DELETE_GROUP, &delete_group_layout},
    [COMMAND_PUT_FREEZE] = {WIRE__COMMAND__KIND_PUT_FREEZE, &put_freeze_layout},
    [COMMAND_DELETE_FREEZE] = {WIRE__COMMAND__KIND_DELETE_FREEZE, &delete_freeze_layout},
    [COMMAND_ADD_MEMBER] = {WIRE__COMMAND__KIND_ADD_MEMBER, &add_member_layout},
    [COMMAND_REMOVE_MEMBER] = {WIRE__COMMAND__KIND_REMOVE_MEMBER, &remove_member_layout},
    [COMMAND_END_CHANGE] = {WIRE__COMMAND__KIND_END_CHANGE, &end_change_layout},
    [COMMAND_TRANSFER] = {WIRE__COMMAND__KIND_TRANSFER, &transfer_layout},
    [COMMAND_PUT_TIMETABLE] = {WIRE__COMMAND__KIND_PUT_TIMETABLE, &put_timetable_layout},
    [COMMAND_DELETE_TIMETABLE] = {WIRE__COMMAND__KIND_DELETE_TIMETABLE, &delete_timetable_layout},
    [COMMAND_TICK] = {WIRE__COMMAND__KIND_TICK, &tick_layout},
    [COMMAND_TRIGGER] = {WIRE__COMMAND__KIND_TRIGGER, &trigger_layout},
    [COMMAND_CLEAR_OCCURRENCES] = {WIRE__COMMAND__KIND_CLEAR_OCCURRENCES, &delete_schedule_layout},
    [COMMAND_PURGE_SCHEDULE] = {WIRE__COMMAND__KIND_PURGE_SCHEDULE, &delete_schedule_layout},
    [COMMAND_HEARTBEAT] = {WIRE__COMMAND__KIND_HEARTBEAT, &heartbeat_layout},
    [COMMAND_AGENT_TIMEOUT] = {WIRE__COMMAND__KIND_AGENT_TIMEOUT, &agent_timeout_layout},
    [COMMAND_FORGET_HOST] = {WIRE__COMMAND__KIND_FORGET_HOST, &host_layout},
    [COMMAND_PUT_DRAIN] = {WIRE__COMMAND__KIND_PUT_DRAIN, &put_drain_layout},
    [COMMAND_DELETE_DRAIN] = {WIRE__COMMAND__KIND_DELETE_DRAIN, &host_layout},
    [COMMAND_PUT_NOTIFIER] = {WIRE__COMMAND__KIND_PUT_NOTIFIER, &put_notifier_layout},
    [COMMAND_RESUME] = {WIRE__COMMAND__KIND_RESUME, &resume_layout},
    [COMMAND_PUT_ACK] = {WIRE__COMMAND__KIND_PUT_ACK, &put_ack_layout},
    [COMMAND_DELETE_ACK] = {WIRE__COMMAND__KIND_DELETE_ACK, &delete_schedule_layout},
    [COMMAND_PUT_NODE] = {WIRE__COMMAND__KIND_PUT_NODE, &put_node_layout},
};
#define KINDS _Countof(kinds)

const struct layout *command_layout(enum command_kind kind)
{
    CHECK(kind >= COMMAND_NOOP && (size_t)kind < KINDS);
    return kinds[kind].layout;
}

/* The messages of all kinds of command share a union in `Wire__Command`, so this code uses the member `acquire` for any
 * kind. */
void command_to_wire(const struct command *command, struct wire_writer *writer, Wire__Command *wire)
{
    CHECK(writer->validates);
    const struct layout *layout = command_layout(command->kind);
    wire__command__init(wire);
    wire->kind_case = kinds[command->kind].number;
    if (slice_is_present(command->origin.actor)) {
        wire->origin = layout_encode(&origin_layout, &command->origin, writer);
    } else {
        /* Without an `origin` (who sent an admin command, and why), the message has only one field: the one for the
         * command's kind. These fields are numbered from 1 without a gap, so the field's index in the descriptor is its
         * number minus 1. */
        wire_writer_narrow(writer, &wire->base, wire->kind_case - 1, 1);
    }
    if (command->kind == COMMAND_NOOP) {
        wire->noop = true;
    } else {
        wire->acquire = layout_encode(layout, command_body(command), writer);
    }
}

enum error command_from_wire(const Wire__Command *wire, struct arena *arena, struct command *command)
{
    if (!wire_is_known(&wire->base)) {
        return ERROR_VERSION; /* an unknown kind of command also appears as an unknown field */
    }
    size_t kind = COMMAND_NOOP;
    while (kind < KINDS && kinds[kind].number != wire->kind_case) {
        kind++;
    }
    if (kind == KINDS) {
        return ERROR_INVALID;
    }
    command->kind = (enum command_kind)kind;
    command->origin = (struct origin){0};
    enum error error =
        wire->origin != nullptr ? layout_decode(&origin_layout, wire->origin, arena, &command->origin) : ERROR_NONE;
    if (error != ERROR_NONE) {
        return error;
    }
    if (kind == COMMAND_NOOP) {
        return wire->noop ? ERROR_NONE : ERROR_INVALID;
    }
    return layout_decode(kinds[kind].layout, wire->acquire, arena, command_body(command));
}
