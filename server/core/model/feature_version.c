/* Computes the feature version that a command needs. Each function tests the features that the command may use, from
 * the highest version to the lowest, and returns at the first match. feature_version.h says what each version means. */
#include "core/model/feature_version.h"

#include <stddef.h>

#include "base/limits.h"

static const struct policy default_policy = {
    .margin_ms = LIMIT_DEFAULT_MARGIN_MS,
    .max_ttl_ms = LIMIT_TTL_MS,
    .slots = 1,
    .max_attempts = 1,
};

uint32_t rules_version_newest(void)
{
    return RULES_VERSION_RELEASE_1_3;
}

static uint32_t version_needed_by_policy(const struct policy *policy)
{
    return slice_is_present(policy->group) || policy->expected_every_ms != 0 ? RULES_VERSION_GROUPS
                                                                             : RULES_VERSION_FIRST;
}

static uint32_t version_needed_by_holder(struct slice bound_holder)
{
    return slice_is_present(bound_holder) ? RULES_VERSION_GROUPS : RULES_VERSION_FIRST;
}

static uint32_t version_needed_by_declaration(const struct declaration *declaration)
{
    if (!timetable_repeats(&declaration->definition)) {
        return RULES_VERSION_ROLLING;
    }
    if (declaration_informs(declaration)) {
        return RULES_VERSION_FLEET;
    }
    return timetable_has_marker(&declaration->definition) ? RULES_VERSION_DST_MARKER : RULES_VERSION_FIRINGS;
}

static uint32_t version_needed_by_acquire(const struct acquire_command *acquire)
{
    if (acquire->facts.own.instant_s != 0 || acquire->facts.gap.hash != 0) {
        return RULES_VERSION_SIDES;
    }
    if (acquire->facts.stray_s != 0) {
        return RULES_VERSION_OUTDATED_HOSTS;
    }
    if (acquire->lets_expire) {
        return RULES_VERSION_PLANNED_EXPIRY;
    }
    if (acquire->skips_overlap) {
        return RULES_VERSION_SKIP_OVERLAP;
    }
    if (acquire->declaration != NULL && timetable_needs_calendar(&acquire->declaration->definition)) {
        return RULES_VERSION_CALENDAR;
    }
    if (acquire->start_within_ms != 0) {
        return RULES_VERSION_START_WINDOW;
    }
    if (acquire->has_stage_failed) {
        return RULES_VERSION_CAUSES;
    }
    if (acquire->declaration != NULL && acquire->declaration->has_expected_every) {
        return RULES_VERSION_REPORTS;
    }
    if (constraints_need_rounds(&acquire->constraints) || acquire->has_stage || acquire->wait_age != WAIT_NONE) {
        return RULES_VERSION_ROUNDS;
    }
    if (acquire->may_overlap) {
        return RULES_VERSION_OVERLAP;
    }
    if (acquire->has_constraints || acquire->knows_reruns || acquire->decline != FIRING_REASON_NONE ||
        acquire->parents.hash != 0) {
        return RULES_VERSION_ROLLING;
    }
    if (acquire->facts.local_s != 0) {
        return RULES_VERSION_LOCAL_TIMES;
    }
    if (acquire->declaration != NULL) {
        return version_needed_by_declaration(acquire->declaration);
    }
    if (acquire->wants_firing || acquire->is_provisional || acquire->is_standby || acquire->facts.hash != 0) {
        return RULES_VERSION_FIRINGS;
    }
    if (slice_is_present(acquire->quota_prefixes)) {
        return RULES_VERSION_QUOTAS;
    }
    if (acquire->occurrence_period_s != 0) {
        return RULES_VERSION_ISO_8601;
    }
    return acquire->is_endless || acquire->needs_policy ? RULES_VERSION_ENDLESS : RULES_VERSION_FIRST;
}

static uint32_t version_needed_by_renewal(const struct renew_command *renewal)
{
    if (renewal->reboot.sequence != 0 || renewal->reboot.n_voters > 0) {
        return RULES_VERSION_REBOOT_WAIT;
    }
    return renewal->phase != PHASE_NONE ? RULES_VERSION_ROUNDS : version_needed_by_holder(renewal->bound_holder);
}

static uint32_t version_needed_by_release(const struct release_command *release)
{
    if (release->report.failure == FIRING_REASON_RETURNED) {
        return RULES_VERSION_RETURNED_GRANTS;
    }
    if (release->report.failure == FIRING_REASON_UNVERIFIED) {
        return RULES_VERSION_ROUNDS;
    }
    if (firing_reason_is_decline(release->report.failure)) {
        return RULES_VERSION_ROLLING;
    }
    if ((release->has_outcome && release->outcome == RUN_ENDED) || !run_report_is_empty(&release->report)) {
        return RULES_VERSION_FIRINGS;
    }
    return release->is_endless ? RULES_VERSION_ENDLESS : version_needed_by_holder(release->bound_holder);
}

static uint32_t version_needed_by_put(const struct put_timetable_command *put)
{
    if (timetable_needs_calendar(&put->declaration.definition)) {
        return RULES_VERSION_CALENDAR;
    }
    if (put->declaration.has_expected_every) {
        return RULES_VERSION_REPORTS;
    }
    if (constraints_need_rounds(&put->constraints)) {
        return RULES_VERSION_ROUNDS;
    }
    return put->has_constraints ? RULES_VERSION_ROLLING : version_needed_by_declaration(&put->declaration);
}

static uint32_t version_needed_by_trigger(const struct trigger_command *trigger)
{
    if (trigger->has_seen) {
        return RULES_VERSION_SEEN_TRIGGERS;
    }
    if (trigger->is_for_remaining) {
        return RULES_VERSION_ROUNDS;
    }
    return trigger->is_forced || trigger->rerun_of_s != 0 ? RULES_VERSION_ROLLING : RULES_VERSION_FIRINGS;
}

static uint32_t version_needed_by_heartbeat(const struct heartbeat_command *heartbeat)
{
    if (slice_is_present(heartbeat->report.rejection_prefixes)) {
        return RULES_VERSION_REJECTION_PREFIXES;
    }
    if (agent_report_has_host_facts(&heartbeat->report)) {
        return RULES_VERSION_HOST_FACTS;
    }
    if (heartbeat->report.clock_error_ms != 0) {
        return RULES_VERSION_START_WINDOW;
    }
    if (heartbeat->report.rejection_kind != REJECTION_UNSTATED) {
        return RULES_VERSION_CAUSES;
    }
    if (heartbeat->max_host_agents != 0 || heartbeat->max_listed_jobs != 0) {
        return RULES_VERSION_FLEET_QUOTAS;
    }
    return agent_report_has_details(&heartbeat->report) || heartbeat->is_displaced || heartbeat->keeps_report
               ? RULES_VERSION_REPORTS
               : RULES_VERSION_FLEET;
}

uint32_t rules_version_needed(const struct command *command)
{
    if (slice_is_present(command->origin.actor)) {
        return command_pause_start_s(command) != 0 ? RULES_VERSION_PLANNED_PAUSES : RULES_VERSION_ACTIONS;
    }
    switch (command->kind) {
    case COMMAND_PUT_ACK:
    case COMMAND_DELETE_ACK:
        return RULES_VERSION_ACTIONS;
    case COMMAND_RENEW:
        return version_needed_by_renewal(&command->renew);
    case COMMAND_RELEASE:
        return version_needed_by_release(&command->release);
    case COMMAND_ACQUIRE:
        return version_needed_by_acquire(&command->acquire);
    case COMMAND_NOOP:
    case COMMAND_LEADER:
    case COMMAND_DELETE_SCHEDULE:
        return RULES_VERSION_FIRST;
    case COMMAND_REVOKE:
        return command->revoke.is_stop ? RULES_VERSION_ROLLING : RULES_VERSION_FIRST;
    case COMMAND_RULES:
        return command->rules.version;
    case COMMAND_PUT_SCHEDULE:
        return version_needed_by_policy(&command->put_schedule.policy);
    case COMMAND_PUT_FREEZE:
    case COMMAND_DELETE_FREEZE:
        return command_pause_start_s(command) != 0 ? RULES_VERSION_PLANNED_PAUSES : RULES_VERSION_GROUPS;
    case COMMAND_RENEW_BATCH:
    case COMMAND_PUT_GROUP:
    case COMMAND_DELETE_GROUP:
    case COMMAND_ADD_MEMBER:
    case COMMAND_REMOVE_MEMBER:
    case COMMAND_END_CHANGE:
    case COMMAND_TRANSFER:
        return RULES_VERSION_GROUPS;
    case COMMAND_PUT_TIMETABLE:
        return version_needed_by_put(&command->put_timetable);
    case COMMAND_TICK:
        return command->tick.locals_s != NULL ? RULES_VERSION_LOCAL_TIMES : RULES_VERSION_FIRINGS;
    case COMMAND_DELETE_TIMETABLE:
        return slice_is_present(command->delete_timetable.agent) ? RULES_VERSION_FLEET : RULES_VERSION_FIRINGS;
    case COMMAND_RESUME:
        return slice_is_present(command->resume.host) ? RULES_VERSION_ROUNDS : RULES_VERSION_ROLLING;
    case COMMAND_TRIGGER:
        return version_needed_by_trigger(&command->trigger);
    case COMMAND_CLEAR_OCCURRENCES:
    case COMMAND_PURGE_SCHEDULE:
        return RULES_VERSION_FIRINGS;
    case COMMAND_HEARTBEAT:
        return version_needed_by_heartbeat(&command->heartbeat);
    case COMMAND_PUT_NODE:
        return RULES_VERSION_HOST_FACTS;
    case COMMAND_AGENT_TIMEOUT:
    case COMMAND_FORGET_HOST:
    case COMMAND_PUT_DRAIN:
    case COMMAND_DELETE_DRAIN:
    case COMMAND_PUT_NOTIFIER:
        return RULES_VERSION_FLEET;
    }
    CHECK(!"a command of a known kind");
}

const struct policy *rules_default_policy(uint32_t rules_version)
{
    CHECK(rules_version >= RULES_VERSION_FIRST && rules_version <= rules_version_newest());
    return &default_policy;
}
