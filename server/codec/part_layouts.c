/* The layouts (layout.h) of the parts that commands, outcomes and snapshots share.
 *
 * A timetable's settings are its definition, and a command carries them in a declaration. */
#include "base/text.h"
#include "codec/layouts.h"

SAME_NUMBER(RUN_RUNNING, WIRE__RUN_OUTCOME__RUN_RUNNING);
SAME_NUMBER(RUN_SUCCEEDED, WIRE__RUN_OUTCOME__RUN_SUCCEEDED);
SAME_NUMBER(RUN_FAILED, WIRE__RUN_OUTCOME__RUN_FAILED);
SAME_NUMBER(RUN_ABANDONED, WIRE__RUN_OUTCOME__RUN_ABANDONED);
SAME_NUMBER(RUN_EXPIRED, WIRE__RUN_OUTCOME__RUN_EXPIRED);
SAME_NUMBER(RUN_REVOKED, WIRE__RUN_OUTCOME__RUN_REVOKED);
SAME_NUMBER(RUN_ENDED, WIRE__RUN_OUTCOME__RUN_ENDED);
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
SAME_NUMBER(FIRING_REASON_UNVERIFIED, WIRE__FIRING_REASON__REASON_UNVERIFIED);
SAME_NUMBER(FIRING_REASON_STAGE, WIRE__FIRING_REASON__REASON_STAGE);
SAME_NUMBER(FIRING_REASON_REBOOTING, WIRE__FIRING_REASON__REASON_REBOOTING);

/* ---- policies ---- */

static bool policy_is_valid(const void *policy)
{
    return policy_field_out_of_range(policy) == nullptr;
}

static const struct field policy_fields[] = {
    {"estimate_ms", .value = AT(policy, estimate_ms)},
    {"margin_ms", .value = AT(policy, margin_ms)},
    {"max_ttl_ms", .value = AT(policy, max_ttl_ms)},
    {"min_hold_ms", .value = AT(policy, min_hold_ms)},
    {"slots", .value = AT(policy, slots)},
    {"max_attempts", .value = AT(policy, max_attempts)},
    {"description", .value = AT(policy, description), .rule = &message_rule},
    {"group", .value = AT(policy, group), .rule = &name_rule},
    {"expected_every_ms", .value = AT(policy, expected_every_ms)},
};
const struct layout policy_layout = {&wire__policy__descriptor, sizeof(struct policy), FIELDS(policy_fields),
                                     .is_valid = policy_is_valid};

/* ---- constraints (only the names are checked here; the lock table checks the rest) ---- */

static bool is_parent_list(struct slice lines)
{
    bool valid = true;
    struct slice parent;
    for (size_t n = 0; valid && lines.len > 0; n++) {
        valid = n < LIMIT_PARENTS && lines_next(&lines, &parent) && name_is_valid(parent);
    }
    return valid;
}

static const struct rule parents_rule = {0, INT64_MAX, is_parent_list};

static bool has_no_constraints(const void *constraints)
{
    return constraints_are_empty(constraints);
}

static const struct field constraints_fields[] = {
    {"job", .value = AT(constraints, job), .rule = &name_rule},
    {"group", .value = AT(constraints, group), .rule = &name_rule},
    {"after", .value = AT(constraints, after), .rule = &parents_rule},
    {"pause_ms", .value = AT(constraints, pause_ms)},
    {"parallel", .value = AT(constraints, parallel)},
    {"halts", .value = AT(constraints, halts)},
    {"parallel_is_percent", .value = AT(constraints, parallel_is_percent)},
    {"max_failures", .value = AT(constraints, max_failures)},
    {"max_failures_is_percent", .value = AT(constraints, max_failures_is_percent)},
    {"reboots", .value = AT(constraints, reboots)},
    {"staging", .value = AT(constraints, staging)},
    {"stage", .value = AT(constraints, stage)},
};
const struct layout constraints_layout = {&wire__constraints__descriptor, sizeof(struct constraints),
                                          FIELDS(constraints_fields), .is_empty = has_no_constraints};

/* ---- obstacles to a reboot ---- */

static bool reboot_awaits_nothing(const void *record)
{
    const struct reboot_obstacle *obstacle = record;
    return obstacle->kind == REBOOT_AWAITS_NOTHING;
}

static const struct rule obstacle_kind_rule = {.least = 1, .most = REBOOT_OBSTACLE_KINDS - 1};
static const struct field reboot_obstacle_fields[] = {
    {"kind", .value = AT(reboot_obstacle, kind), .rule = &obstacle_kind_rule},
    {"name", .value = AT(reboot_obstacle, name), .rule = &obstacle_name_rule},
};
const struct layout reboot_obstacle_layout = {&wire__reboot_obstacle__descriptor, sizeof(struct reboot_obstacle),
                                              FIELDS(reboot_obstacle_fields), .is_empty = reboot_awaits_nothing};

/* ---- the report of a release ---- */

static bool report_is_empty(const void *report)
{
    return run_report_is_empty(report);
}

static bool report_is_valid(const void *record)
{
    const struct run_report *report = record;
    return report->failure == FIRING_REASON_NONE || firing_reason_is_failure(report->failure) ||
           firing_reason_is_voluntary(report->failure);
}

static const struct field report_fields[] = {
    {"message", .value = AT(run_report, message), .rule = &message_rule},
    {"exit_code", .value = AT(run_report, exit_code), .flag = AT(run_report, has_exit_code)},
    {"failure", .value = AT(run_report, failure)},
};
const struct layout report_layout = {&wire__report__descriptor, sizeof(struct run_report), FIELDS(report_fields),
                                     .is_empty = report_is_empty, .is_valid = report_is_valid};

/* ---- timetables ---- */

static const struct rule cron_rule = {0, LIMIT_CRON_BYTES, text_is_utf8};
static const struct rule timezone_rule = {0, LIMIT_TIMEZONE_BYTES, text_is_utf8};
static const struct rule source_rule = {0, LIMIT_NAME_BYTES, text_is_utf8};

/* Only the texts of a definition are checked here. A number that is out of range must not stop the acquire that carries
 * the definition, so the lock table checks the ranges and rejects only the definition. */
static const struct field definition_fields[] = {
    {"cron", .value = AT(timetable_definition, cron), .rule = &cron_rule},
    {"every_ms", .value = AT(timetable_definition, every_ms)},
    {"timezone", .value = AT(timetable_definition, timezone), .rule = &timezone_rule},
    {"window_ms", .value = AT(timetable_definition, window_ms)},
    {"retry_delay_ms", .value = AT(timetable_definition, retry_delay_ms)},
    {"max_attempts", .value = AT(timetable_definition, max_attempts)},
    {"is_enforced", .value = AT(timetable_definition, is_enforced)},
};
const struct layout definition_layout = {&wire__definition__descriptor, sizeof(struct timetable_definition),
                                         FIELDS(definition_fields)};

static bool job_info_is_empty(const void *record)
{
    const struct job_info *info = record;
    return info->estimate_ms == 0 && !slice_is_present(info->description) && !slice_is_present(info->source) &&
           info->expected_every_ms == 0 && info->first_request_within_ms == 0 && info->last_request_within_ms == 0;
}

static const struct field job_info_fields[] = {
    {"estimate_ms", .value = AT(job_info, estimate_ms)},
    {"description", .value = AT(job_info, description), .rule = &message_rule},
    {"source", .value = AT(job_info, source), .rule = &source_rule},
    {"expected_every_ms", .value = AT(job_info, expected_every_ms)},
    {"first_request_within_ms", .value = AT(job_info, first_request_within_ms)},
    {"last_request_within_ms", .value = AT(job_info, last_request_within_ms)},
};
const struct layout job_info_layout = {&wire__job_info__descriptor, sizeof(struct job_info), FIELDS(job_info_fields),
                                       .is_empty = job_info_is_empty};

static bool declared_info_is_empty(const void *declaration)
{
    return !declaration_informs(declaration);
}

/* This maps the same message as `job_info_fields`, but with presence flags: in a declaration, an estimate of 0 differs
 * from no estimate. */
static const struct field declared_info_fields[] = {
    {"estimate_ms", .value = AT(declaration, info.estimate_ms), .flag = AT(declaration, has_estimate)},
    {"description", .value = AT(declaration, info.description), .rule = &message_rule},
    {"source", .value = AT(declaration, info.source), .rule = &source_rule},
    {"expected_every_ms", .value = AT(declaration, info.expected_every_ms),
     .flag = AT(declaration, has_expected_every)},
    {"first_request_within_ms", .value = AT(declaration, info.first_request_within_ms)},
    {"last_request_within_ms", .value = AT(declaration, info.last_request_within_ms)},
};
static const struct layout declared_info_layout = {&wire__job_info__descriptor, sizeof(struct declaration),
                                                   FIELDS(declared_info_fields), .is_empty = declared_info_is_empty};

static const struct field declaration_fields[] = {
    {"definition", .value = AT(declaration, definition), .layout = &definition_layout},
    {"keeps_existing", .value = AT(declaration, keeps_existing)},
    {"is_admin", .value = AT(declaration, is_admin)},
    /* `hash` and `next_s` are kept in the command's `struct firing_facts`, so the command's layout converts them. */
    {"hash", .is_custom = true},
    {"next_s", .is_custom = true},
    {"info", .layout = &declared_info_layout},
};
const struct layout declaration_layout = {&wire__declaration__descriptor, sizeof(struct declaration),
                                          FIELDS(declaration_fields)};

/* ---- firings ---- */

static const struct rule firing_state_rule = {.most = FIRING_MISSED};
static const struct rule ttl_refusal_rule = {.most = TTL_REFUSAL_TOO_LONG};

/* One firing record can stand for a range of missed firings. `first_s` and `count` are omitted if they have the values
 * of a single firing: `planned_s` and 1. */
static void firing_to_wire(const void *record, void *message)
{
    const struct firing_image *firing = record;
    Wire__Firing *wire = message;
    wire->has_first_s = firing->first_s != firing->planned_s;
    wire->first_s = firing->first_s;
    wire->has_count = firing->count != 1;
    wire->count = firing->count;
}

static void firing_from_wire(struct wire_reader *reader, const void *message, void *record)
{
    (void)reader;
    const Wire__Firing *wire = message;
    struct firing_image *firing = record;
    firing->first_s = wire->has_first_s ? wire->first_s : wire->planned_s;
    firing->count = wire->has_count ? wire->count : 1;
}

static bool firing_is_valid(const void *record)
{
    const struct firing_image *firing = record;
    return firing->first_s >= 0 && firing->first_s <= firing->planned_s && firing->planned_s < FIRING_NEVER_S &&
           firing->count >= 1;
}

static const struct field firing_fields[] = {
    {"planned_s", .value = AT(firing_image, planned_s)},
    {"first_s", .is_custom = true},
    {"count", .is_custom = true},
    {"window_end_ms", .value = AT(firing_image, window_end_ms)},
    {"trigger", .value = AT(firing_image, trigger)},
    {"trigger_key", .value = AT(firing_image, trigger_key)},
    {"state", .value = AT(firing_image, state), .rule = &firing_state_rule},
    {"reason", .value = AT(firing_image, reason), .rule = &firing_reason_rule},
    {"attempts", .value = AT(firing_image, attempts)},
    {"is_ahead", .value = AT(firing_image, is_ahead)},
    {"is_unplanned", .value = AT(firing_image, is_unplanned)},
    {"is_claimed", .value = AT(firing_image, is_claimed)},
    {"exit_code", .value = AT(firing_image, exit_code), .flag = AT(firing_image, has_exit_code)},
    {"token", .value = AT(firing_image, token)},
    {"holder", .value = AT(firing_image, holder), .rule = &holder_rule},
    {"started_wall_ms", .value = AT(firing_image, started_wall_ms)},
    {"ended_wall_ms", .value = AT(firing_image, ended_wall_ms)},
    {"was_missed", .value = AT(firing_image, was_missed)},
    {"local_s", .value = AT(firing_image, local_s)},
    {"rerun_of_s", .value = AT(firing_image, rerun_of_s), .rule = &seconds_rule},
    {"is_forced", .value = AT(firing_image, is_forced)},
    {"is_solo", .value = AT(firing_image, is_solo)},
    {"continues_s", .value = AT(firing_image, continues_s), .rule = &seconds_rule},
    {"is_given_up", .value = AT(firing_image, is_given_up)},
    {"skip_s", .value = AT(firing_image, skip_s), .rule = &seconds_rule},
    {"is_excused", .value = AT(firing_image, is_excused)},
    {"has_rebooted", .value = AT(firing_image, has_rebooted)},
    {"is_unreported", .value = AT(firing_image, is_unreported)},
    {"lacks_result", .value = AT(firing_image, lacks_result)},
    {"outlived_ms", .value = AT(firing_image, outlived_ms)},
    {"is_in_doubt", .value = AT(firing_image, is_in_doubt)},
    {"is_paused_later", .value = AT(firing_image, is_paused_later)},
    {"ttl_refusal", .value = AT(firing_image, ttl_refusal), .rule = &ttl_refusal_rule},
    {"joined_round", .value = AT(firing_image, joined_round)},
    {"has_host_pause", .value = AT(firing_image, has_host_pause)},
};
const struct layout firing_layout = {&wire__firing__descriptor, sizeof(struct firing_image),
                                     FIELDS(firing_fields),     .is_valid = firing_is_valid,
                                     .to_wire = firing_to_wire, .from_wire = firing_from_wire};

bool stored_timetable_is_valid(const struct timetable_definition *definition, struct slice unplanned_occurrence,
                               struct slice unplanned_holder)
{
    return timetable_field_out_of_range(definition) == nullptr &&
           slice_is_present(unplanned_occurrence) == slice_is_present(unplanned_holder);
}
