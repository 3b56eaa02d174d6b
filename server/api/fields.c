/* fields: for each write route except FleetLock's (fleetlock.c), the table of its body's fields, with their types,
 * bounds and defaults. A field that is not in the table, has the wrong type or is out of bounds is rejected with an
 * error that names it. */
#include "api/field.h"
#include "base/limits.h"

/* The offset of a field in the request. Offset 0 is the route, which no body field sets, so 0 means "not stored". */
#define AT(field) offsetof(struct api_request, field)

/* The offset of `field`, a member of struct declaration, in the request. `base` is the offset of that struct. */
#define IN_DECLARATION(base, field) ((base) + offsetof(struct declaration, field))
#define IN_DEFINITION(base, field)  IN_DECLARATION(base, definition.field)
/* clang-format off */
#define DECLARATION_FIELDS(base)                                                                                       \
    {"cron", FIELD_TEXT, .min = 1, .max = LIMIT_CRON_BYTES, .at = IN_DEFINITION(base, cron)},                          \
    {"every_ms", FIELD_NUMBER, .min = 1000, .max = LIMIT_WINDOW_MS, .at = IN_DEFINITION(base, every_ms)},              \
    {"timezone", FIELD_VISIBLE, .min = 1, .max = LIMIT_TIMEZONE_BYTES, .at = IN_DEFINITION(base, timezone)},           \
    {"window_ms", FIELD_NUMBER, .min = 1, .max = LIMIT_WINDOW_MS, .at = IN_DEFINITION(base, window_ms)},               \
    {"max_attempts", FIELD_COUNT, .min = 1, .max = LIMIT_ATTEMPTS, .otherwise = 1,                                     \
     .at = IN_DEFINITION(base, max_attempts)},                                                                         \
    {"retry_delay_ms", FIELD_NUMBER, .max = LIMIT_WINDOW_MS, .at = IN_DEFINITION(base, retry_delay_ms)},               \
    {"estimated_duration_ms", FIELD_NUMBER, .max = LIMIT_TTL_MS, .at = IN_DECLARATION(base, info.estimate_ms),         \
     .given_at = IN_DECLARATION(base, has_estimate)},                                                                  \
    {"description", FIELD_KEPT_TEXT, .max = LIMIT_REASON_BYTES, .at = IN_DECLARATION(base, info.description)},         \
    {"source", FIELD_KEPT_TEXT, .max = LIMIT_NAME_BYTES, .at = IN_DECLARATION(base, info.source)},                     \
    {"calendar", FIELD_FLAG, .at = AT(timetable.calendar)},                                                            \
    {"replace", FIELD_FLAG, .at = AT(timetable.replace), .given_at = AT(timetable.has_replace)}
/* clang-format on */

static const struct field_row timetable_fields[] = {
    DECLARATION_FIELDS(AT(command.put_timetable.declaration)),
    {"enforced", FIELD_FLAG, .at = AT(command.put_timetable.declaration.definition.is_enforced),
     .given_at = AT(has_enforced)},
    {"expected_every_ms", FIELD_NUMBER, .max = LIMIT_NUMBER_MAX,
     .at = AT(command.put_timetable.declaration.info.expected_every_ms),
     .given_at = AT(command.put_timetable.declaration.has_expected_every)},
    {"first_request_within_ms", FIELD_NUMBER, .max = LIMIT_NUMBER_MAX,
     .at = AT(command.put_timetable.declaration.info.first_request_within_ms),
     .given_at = AT(command.put_timetable.declaration.has_expected_every)},
    {"last_request_within_ms", FIELD_NUMBER, .max = LIMIT_NUMBER_MAX,
     .at = AT(command.put_timetable.declaration.info.last_request_within_ms),
     .given_at = AT(command.put_timetable.declaration.has_expected_every)},
    {"holder", FIELD_VISIBLE, .min = 1, .max = LIMIT_NAME_BYTES, .at = AT(command.put_timetable.holder)},
    {"constraints", FIELD_CONSTRAINTS, .at = AT(command.put_timetable.constraints),
     .given_at = AT(command.put_timetable.has_constraints)},
};

#define CONSTRAINT(field) AT(command.acquire.constraints.field)
static const struct field_row constraints_object_fields[] = {
    {"job", FIELD_NAME, .min = 1, .max = LIMIT_NAME_BYTES, .at = CONSTRAINT(job)},
    {"parallel", FIELD_PARALLEL, .min = 1, .max = LIMIT_JOB_HOSTS, .at = CONSTRAINT(parallel)},
    {"pause_ms", FIELD_NUMBER, .max = LIMIT_TTL_MS, .at = CONSTRAINT(pause_ms)},
    {"on_error", FIELD_ON_ERROR, .at = CONSTRAINT(halts)},
    {"max_failures", FIELD_MAX_FAILURES, .max = LIMIT_JOB_HOSTS, .at = CONSTRAINT(max_failures)},
    {"stage", FIELD_STAGE, .max = LIMIT_STAGE, .at = CONSTRAINT(stage)},
    {"reboots", FIELD_FLAG, .at = CONSTRAINT(reboots)},
    {"group", FIELD_NAME, .min = 1, .max = LIMIT_NAME_BYTES, .at = CONSTRAINT(group)},
    {"after", FIELD_PARENTS, .max = LIMIT_PARENTS, .at = CONSTRAINT(after)},
};

static const struct field_row acquire_timetable_fields[] = {
    DECLARATION_FIELDS(AT(timetable.declaration)),
};

static const struct field_row trigger_fields[] = {
    {"actor", FIELD_VISIBLE, .min = 1, .max = LIMIT_NAME_BYTES, .at = AT(command.trigger.actor)},
    {"reason", FIELD_TEXT, .max = LIMIT_REASON_BYTES, .at = AT(command.trigger.reason)},
    {"force", FIELD_FLAG, .at = AT(command.trigger.is_forced)},
    {"rerun_of", FIELD_INSTANT, .min = 1, .max = LIMIT_OCCURRENCE_BYTES, .at = AT(command.trigger.rerun_of_s)},
    {"remaining", FIELD_FLAG, .at = AT(command.trigger.is_for_remaining)},
    {"seen_token", FIELD_NUMBER, .max = LIMIT_NUMBER_MAX, .at = AT(command.trigger.seen_token),
     .given_at = AT(command.trigger.has_seen)},
};

static const struct field_row stop_fields[] = {
    {"actor", FIELD_VISIBLE, .min = 1, .max = LIMIT_NAME_BYTES, .at = AT(command.revoke.actor)},
    {"reason", FIELD_TEXT, .max = LIMIT_REASON_BYTES, .at = AT(command.revoke.reason)},
};

/* The fields that a single acquire (POST /locks/{schedule_id}) shares with an item of POST /acquisitions. */
/* clang-format off */
#define ACQUIRE_FIELDS                                                                                                 \
    {"holder", FIELD_VISIBLE, .min = 1, .max = LIMIT_NAME_BYTES, .at = AT(command.acquire.holder)},                    \
    {"ttl_ms", FIELD_NUMBER, .min = 1, .max = LIMIT_NUMBER_MAX, .at = AT(command.acquire.ttl_ms),                      \
     .given_at = AT(command.acquire.has_ttl)},                                                                         \
    {"estimated_duration_ms", FIELD_NUMBER, .max = LIMIT_NUMBER_MAX, .at = AT(command.acquire.estimate_ms),            \
     .given_at = AT(command.acquire.has_estimate)},                                                                    \
    {"occurrence", FIELD_OCCURRENCE, .min = 1, .max = LIMIT_OCCURRENCE_BYTES, .at = AT(command.acquire.occurrence)},   \
    {"metadata", FIELD_OBJECT, .max = LIMIT_METADATA_BYTES, .at = AT(command.acquire.metadata)},                       \
    {"timetable", FIELD_TIMETABLE, .given_at = AT(timetable.is_given)},                                                \
    {"constraints", FIELD_CONSTRAINTS, .at = AT(command.acquire.constraints),                                          \
     .given_at = AT(command.acquire.has_constraints)},                                                                 \
    {"stage", FIELD_COUNT, .max = LIMIT_STAGE, .at = AT(command.acquire.stage),                                        \
     .given_at = AT(command.acquire.has_stage)},                                                                       \
    {"decline", FIELD_DECLINE, .at = AT(command.acquire.decline)},                                                     \
    {"message", FIELD_TEXT, .max = LIMIT_REASON_BYTES, .at = AT(command.acquire.decline_message)},                     \
    {"reruns", FIELD_FLAG, .at = AT(command.acquire.knows_reruns)},                                                    \
    {"release", FIELD_FLAG, .at = AT(release), .given_at = AT(has_release)},                                           \
    {"overlap", FIELD_FLAG, .at = AT(command.acquire.may_overlap)},                                                    \
    {"skip_overlap", FIELD_FLAG, .at = AT(command.acquire.skips_overlap)},                                             \
    {"start_within_ms", FIELD_NUMBER, .min = 1, .max = LIMIT_NUMBER_MAX, .at = AT(command.acquire.start_within_ms)},   \
    {"provisional", FIELD_FLAG, .at = AT(command.acquire.is_provisional), .given_at = AT(wants_notes)}
/* clang-format on */

static const struct field_row acquire_fields[] = {
    ACQUIRE_FIELDS,
    {"wait_ms", FIELD_NUMBER, .max = LIMIT_WAIT_MS, .at = AT(wait_ms)},
    {"standby", FIELD_FLAG, .at = AT(command.acquire.is_standby), .given_at = AT(wants_notes)},
};

static const struct field_row acquire_batch_fields[] = {
    {"locks", FIELD_ACQUISITIONS, .required = true, .min = 1, .max = LIMIT_ACQUISITIONS},
};
static const struct field_row acquire_batch_item_fields[] = {
    {"schedule_id", FIELD_NAME, .required = true, .min = 1, .max = LIMIT_NAME_BYTES,
     .at = AT(command.acquire.schedule_id)},
    {"idempotency_key", FIELD_VISIBLE, .required = true, .min = 1, .max = LIMIT_OCCURRENCE_BYTES,
     .at = AT(command.acquire.idempotency_key)},
    ACQUIRE_FIELDS,
};

#define TOKEN                                                                                                          \
    {"token", FIELD_NUMBER, .required = true, .min = 1, .max = LIMIT_NUMBER_MAX, .at = AT(command.renew.token)}
#define TTL                                                                                                            \
    {"ttl_ms",                                                                                                         \
     FIELD_NUMBER,                                                                                                     \
     .min = 1,                                                                                                         \
     .max = LIMIT_NUMBER_MAX,                                                                                          \
     .at = AT(command.renew.ttl_ms),                                                                                   \
     .given_at = AT(command.renew.has_ttl)}
static const struct field_row renew_fields[] = {
    TOKEN,
    TTL,
    {"phase", FIELD_PHASE, .at = AT(command.renew.phase)},
    {"sequence", FIELD_NUMBER, .min = 1, .max = LIMIT_NUMBER_MAX, .at = AT(command.renew.reboot.sequence)},
    {"reboot_ttl_ms", FIELD_NUMBER, .min = 1, .max = LIMIT_NUMBER_MAX, .at = AT(command.renew.reboot.ttl_ms)},
    {"inhibitor", FIELD_TEXT, .max = LIMIT_NAME_BYTES, .at = AT(command.renew.reboot.inhibitor)},
};

static const struct field_row renew_batch_fields[] = {
    {"locks", FIELD_RENEWALS, .required = true, .min = 1, .max = LIMIT_RENEWALS, .at = AT(command.renew_batch)},
};
static const struct field_row renew_batch_item_fields[] = {
    {"schedule_id", FIELD_NAME, .required = true, .min = 1, .max = LIMIT_NAME_BYTES,
     .at = AT(command.renew.schedule_id)},
    TOKEN,
    TTL,
};

static const struct field_row revoke_fields[] = {
    {"reason", FIELD_TEXT, .required = true, .min = 1, .max = LIMIT_REASON_BYTES, .at = AT(command.revoke.reason)},
    {"actor", FIELD_VISIBLE, .required = true, .min = 1, .max = LIMIT_NAME_BYTES, .at = AT(command.revoke.actor)},
    {"token", FIELD_NUMBER, .min = 1, .max = LIMIT_NUMBER_MAX, .at = AT(command.revoke.token)},
    {"force", FIELD_FLAG, .at = AT(command.revoke.force)},
};

#define POLICY(field) AT(command.put_schedule.policy.field)
static const struct field_row schedule_fields[] = {
    {"estimated_duration_ms", FIELD_NUMBER, .max = LIMIT_TTL_MS, .at = POLICY(estimate_ms)},
    {"safety_margin_ms", FIELD_NUMBER, .max = LIMIT_TTL_MS, .otherwise = LIMIT_DEFAULT_MARGIN_MS,
     .at = POLICY(margin_ms)},
    {"max_ttl_ms", FIELD_NUMBER, .min = 1, .max = LIMIT_TTL_MS, .otherwise = LIMIT_TTL_MS, .at = POLICY(max_ttl_ms)},
    {"min_hold_ms", FIELD_NUMBER, .max = LIMIT_NUMBER_MAX, .at = POLICY(min_hold_ms)},
    {"slots", FIELD_COUNT, .min = 1, .max = LIMIT_SLOTS, .otherwise = 1, .at = POLICY(slots)},
    {"group", FIELD_NAME, .min = 1, .max = LIMIT_NAME_BYTES, .at = POLICY(group)},
    {"max_attempts", FIELD_COUNT, .min = 1, .max = LIMIT_ATTEMPTS, .otherwise = 1, .at = POLICY(max_attempts)},
    {"expected_every_ms", FIELD_NUMBER, .min = 1, .max = LIMIT_NUMBER_MAX, .at = POLICY(expected_every_ms)},
    {"description", FIELD_TEXT, .max = LIMIT_REASON_BYTES, .at = POLICY(description)},
};

static const struct field_row group_fields[] = {
    {"slots", FIELD_COUNT, .required = true, .max = LIMIT_GROUP_SLOTS, .at = AT(command.put_group.slots)},
};

static const struct field_row freeze_fields[] = {
    {"reason", FIELD_TEXT, .required = true, .min = 1, .max = LIMIT_REASON_BYTES, .at = AT(command.put_freeze.reason)},
    {"actor", FIELD_VISIBLE, .required = true, .min = 1, .max = LIMIT_NAME_BYTES, .at = AT(command.put_freeze.actor)},
    {"ttl_ms", FIELD_NUMBER, .required = true, .min = 1, .max = LIMIT_FREEZE_MS, .at = AT(command.put_freeze.ttl_ms)},
    {"starts_at", FIELD_INSTANT, .min = 1, .max = LIMIT_OCCURRENCE_BYTES, .at = AT(command.put_freeze.start_s)},
};

#define REPORT(field) AT(command.heartbeat.report.field)
static const struct field_row heartbeat_fields[] = {
    {"host", FIELD_VISIBLE, .required = true, .min = 1, .max = LIMIT_NAME_BYTES, .at = AT(command.heartbeat.host)},
    {"agent", FIELD_NAME, .required = true, .min = 1, .max = LIMIT_NAME_BYTES, .at = AT(command.heartbeat.agent)},
    {"revision", FIELD_REVISION, .min = 16, .max = 16, .at = AT(command.heartbeat.revision)},
    {"jobs", FIELD_JOBS, .max = LIMIT_AGENT_JOBS, .at = REPORT(jobs)},
    {"cannot_start", FIELD_CANNOT_START, .max = LIMIT_CANNOT_START, .at = REPORT(cannot_start)},
    {"version", FIELD_VISIBLE, .min = 1, .max = LIMIT_AGENT_VERSION_BYTES, .at = REPORT(version)},
    {"forget_after_ms", FIELD_NUMBER, .min = 1000, .max = LIMIT_AGENT_FORGET_MS, .at = REPORT(forget_after_ms)},
    {"stopping", FIELD_FLAG, .at = AT(command.heartbeat.is_stopping)},
    {"definitions", FIELD_VISIBLE, .min = DEFINITION_DIGITS, .max = (uint64_t)DEFINITION_DIGITS * LIMIT_AGENT_JOBS,
     .at = REPORT(definitions)},
    {"rejected", FIELD_TEXT, .min = 1, .max = LIMIT_REASON_BYTES, .at = REPORT(rejection)},
    {"rejected_kind", FIELD_REJECTION, .at = REPORT(rejection_kind)},
    {"rejected_prefix", FIELD_NAME, .min = 1, .max = LIMIT_NAME_BYTES, .at = AT(rejected_prefix)},
    {"clock_error_ms", FIELD_NUMBER, .max = LIMIT_NUMBER_MAX, .at = REPORT(clock_error_ms)},
    {"boot_id", FIELD_VISIBLE, .min = 1, .max = LIMIT_NAME_BYTES, .at = REPORT(boot_id)},
    {"warnings", FIELD_CANNOT_START, .max = LIMIT_CANNOT_START, .at = REPORT(warnings)},
    {"instance", FIELD_NUMBER, .min = 1, .max = LIMIT_NUMBER_MAX, .at = REPORT(instance)},
    {"displaced", FIELD_FLAG, .at = AT(command.heartbeat.is_displaced)},
};
static const struct field_row cannot_start_item_fields[] = {
    {"id", FIELD_NAME, .required = true, .min = 1, .max = LIMIT_NAME_BYTES, .at = AT(schedule_id)},
    {"message", FIELD_TEXT, .required = true, .min = 1, .max = LIMIT_NAME_BYTES, .at = AT(name)},
};

static const struct field_row drain_fields[] = {
    {"actor", FIELD_VISIBLE, .min = 1, .max = LIMIT_NAME_BYTES, .at = AT(command.put_drain.actor)},
    {"reason", FIELD_TEXT, .max = LIMIT_REASON_BYTES, .at = AT(command.put_drain.reason)},
    {"ttl_ms", FIELD_NUMBER, .min = 1, .max = LIMIT_FREEZE_MS, .at = AT(command.put_drain.ttl_ms)},
};

static const struct field_row ack_fields[] = {
    {"reason", FIELD_TEXT, .required = true, .min = 1, .max = LIMIT_REASON_BYTES, .at = AT(origin.reason)},
    {"actor", FIELD_VISIBLE, .min = 1, .max = LIMIT_NAME_BYTES, .at = AT(origin.actor)},
    {"ttl_ms", FIELD_NUMBER, .min = 1, .max = LIMIT_FREEZE_MS, .at = AT(command.put_ack.ttl_ms)},
};

static const struct field_row notifier_fields[] = {
    {"token", FIELD_NUMBER, .min = 1, .max = LIMIT_NUMBER_MAX, .at = AT(command.put_notifier.token)},
    {"state", FIELD_KEPT_TEXT, .max = LIMIT_NOTIFIER_BYTES, .at = AT(command.put_notifier.state)},
};

#define MEMBER_ADDRESS_MAX (LIMIT_NAME_BYTES + 8u)
static const struct field_row member_fields[] = {
    {"name", FIELD_NAME, .required = true, .min = 1, .max = LIMIT_NAME_BYTES, .at = AT(command.add_member.name)},
    {"incarnation", FIELD_INCARNATION, .required = true, .min = 32, .max = 32,
     .at = AT(command.add_member.incarnation)},
    {"http", FIELD_ADDRESS, .required = true, .min = 3, .max = MEMBER_ADDRESS_MAX, .at = AT(command.add_member.http)},
    {"raft", FIELD_ADDRESS, .required = true, .min = 3, .max = MEMBER_ADDRESS_MAX, .at = AT(command.add_member.raft)},
};

static const struct field_row transfer_fields[] = {
    {"to", FIELD_NAME, .min = 1, .max = LIMIT_NAME_BYTES, .at = AT(command.transfer.to)},
};

/* clang-format off */
#define FIELDS(table) {(table), _Countof(table)}
#define NO_FIELDS     {nullptr, 0}
/* clang-format on */

static const struct body_row bodies[] = {
    {API_ACQUIRE, COMMAND_ACQUIRE, AT(command.acquire.schedule_id), FIELDS(acquire_fields)},
    {API_ACQUIRE_BATCH, COMMAND_NOOP, 0, FIELDS(acquire_batch_fields)},
    {API_RENEW, COMMAND_RENEW, AT(command.renew.schedule_id), FIELDS(renew_fields)},
    {API_RELEASE, COMMAND_RELEASE, AT(command.release.schedule_id), NO_FIELDS},
    {API_REVOKE, COMMAND_REVOKE, AT(command.revoke.schedule_id), FIELDS(revoke_fields)},
    {API_SCHEDULE_PUT, COMMAND_PUT_SCHEDULE, AT(command.put_schedule.schedule_id), FIELDS(schedule_fields)},
    {API_SCHEDULE_DELETE, COMMAND_DELETE_SCHEDULE, AT(command.delete_schedule.schedule_id), NO_FIELDS},
    {API_TIMETABLE_PUT, COMMAND_PUT_TIMETABLE, AT(command.put_timetable.schedule_id), FIELDS(timetable_fields)},
    {API_TIMETABLE_DELETE, COMMAND_DELETE_TIMETABLE, AT(command.delete_timetable.schedule_id), NO_FIELDS},
    {API_TRIGGER, COMMAND_TRIGGER, AT(command.trigger.schedule_id), FIELDS(trigger_fields)},
    {API_STOP, COMMAND_REVOKE, AT(command.revoke.schedule_id), FIELDS(stop_fields)},
    {API_HALT_DELETE, COMMAND_RESUME, AT(command.resume.schedule_id), NO_FIELDS},
    {API_ACK_PUT, COMMAND_PUT_ACK, AT(command.put_ack.schedule_id), FIELDS(ack_fields)},
    {API_ACK_DELETE, COMMAND_DELETE_ACK, AT(command.delete_ack.schedule_id), NO_FIELDS},
    {API_OCCURRENCES_CLEAR, COMMAND_CLEAR_OCCURRENCES, AT(command.clear_occurrences.schedule_id), NO_FIELDS},
    {API_RENEW_BATCH, COMMAND_RENEW_BATCH, 0, FIELDS(renew_batch_fields)},
    {API_GROUP_PUT, COMMAND_PUT_GROUP, AT(command.put_group.name), FIELDS(group_fields)},
    {API_GROUP_DELETE, COMMAND_DELETE_GROUP, AT(command.delete_group.name), NO_FIELDS},
    {API_FREEZE_PUT, COMMAND_PUT_FREEZE, AT(command.put_freeze.scope), FIELDS(freeze_fields)},
    {API_FREEZE_DELETE, COMMAND_DELETE_FREEZE, AT(command.delete_freeze.scope), NO_FIELDS},
    {API_HEARTBEAT, COMMAND_HEARTBEAT, 0, FIELDS(heartbeat_fields)},
    {API_HOST_DELETE, COMMAND_FORGET_HOST, AT(command.forget_host.host), NO_FIELDS},
    {API_DRAIN_PUT, COMMAND_PUT_DRAIN, AT(command.put_drain.host), FIELDS(drain_fields)},
    {API_DRAIN_DELETE, COMMAND_DELETE_DRAIN, AT(command.delete_drain.host), NO_FIELDS},
    {API_NOTIFIER_PUT, COMMAND_PUT_NOTIFIER, AT(command.put_notifier.schedule_id), FIELDS(notifier_fields)},
    {API_MEMBER_ADD, COMMAND_ADD_MEMBER, 0, FIELDS(member_fields)},
    {API_MEMBER_REMOVE, COMMAND_REMOVE_MEMBER, AT(command.remove_member.name), NO_FIELDS},
    {API_TRANSFER, COMMAND_TRANSFER, 0, FIELDS(transfer_fields)},
};

const struct body_row *body_row(enum api_route route)
{
    for (size_t i = 0; i < _Countof(bodies); i++) {
        if (bodies[i].route == route) {
            return &bodies[i];
        }
    }
    return nullptr;
}

const struct field_list *renewal_fields(void)
{
    static const struct field_list fields = FIELDS(renew_batch_item_fields);
    return &fields;
}

const struct field_list *acquisition_fields(void)
{
    static const struct field_list fields = FIELDS(acquire_batch_item_fields);
    return &fields;
}

const struct field_list *inline_timetable_fields(void)
{
    static const struct field_list fields = FIELDS(acquire_timetable_fields);
    return &fields;
}

const struct field_list *constraint_fields(void)
{
    static const struct field_list fields = FIELDS(constraints_object_fields);
    return &fields;
}

const struct field_list *cannot_start_fields(void)
{
    static const struct field_list fields = FIELDS(cannot_start_item_fields);
    return &fields;
}

/* ---- field descriptions for the tests against the OpenAPI file ---- */

static const char *json_type_name(enum field_kind kind)
{
    switch (kind) {
    case FIELD_VISIBLE:
    case FIELD_OCCURRENCE:
    case FIELD_NAME:
    case FIELD_TEXT:
    case FIELD_KEPT_TEXT:
    case FIELD_REVISION:
    case FIELD_ADDRESS:
    case FIELD_INCARNATION:
    case FIELD_ON_ERROR:
    case FIELD_DECLINE:
    case FIELD_REJECTION:
    case FIELD_PHASE:
    case FIELD_INSTANT:
        return "string";
    case FIELD_NUMBER:
    case FIELD_COUNT:
        return "integer";
    case FIELD_PARALLEL:
    case FIELD_MAX_FAILURES:
    case FIELD_STAGE:
        return "integer string";
    case FIELD_FLAG:
        return "boolean";
    case FIELD_OBJECT:
    case FIELD_TIMETABLE:
    case FIELD_CONSTRAINTS:
        return "object";
    case FIELD_RENEWALS:
    case FIELD_ACQUISITIONS:
    case FIELD_CANNOT_START:
    case FIELD_JOBS:
    case FIELD_PARENTS:
        return "array";
    }
    return "unknown";
}

static bool show_field(const struct field_list *fields, size_t i, struct api_field *field)
{
    if (i >= fields->n) {
        return false;
    }
    const struct field_row *row = &fields->rows[i];
    *field = (struct api_field){
        .name = row->name,
        .type = json_type_name(row->kind),
        .required = row->required,
        .nullable = !row->required,
        .min = row->min,
        .max = row->max,
        .otherwise = row->otherwise,
    };
    return true;
}

bool api_field(enum api_route route, size_t i, struct api_field *field)
{
    const struct body_row *body = body_row(route);
    return body != nullptr && show_field(&body->fields, i, field);
}

bool api_item_field(enum api_route route, size_t i, struct api_field *field)
{
    return (route == API_RENEW_BATCH && show_field(renewal_fields(), i, field)) ||
           (route == API_ACQUIRE_BATCH && show_field(acquisition_fields(), i, field)) ||
           (route == API_HEARTBEAT && show_field(cannot_start_fields(), i, field)) ||
           (route == API_TIMETABLE_PUT && show_field(constraint_fields(), i, field)) ||
           (route == API_ACQUIRE && show_field(inline_timetable_fields(), i, field));
}
