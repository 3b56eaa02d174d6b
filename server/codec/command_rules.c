/* What the contract allows in a command, and in the policy of one. */
#include "codec/wire.h"
#include "core/model/feature_version.h"

static bool ttl_is_valid(bool has_ttl, uint64_t ttl_ms)
{
    return !has_ttl || (ttl_ms >= 1 && ttl_ms <= LIMIT_NUMBER_MAX);
}

/* Nothing that only has a meaning with an end. */
static bool endless_acquire_is_valid(const struct acquire_command *acquire)
{
    return !acquire->has_ttl && !acquire->has_estimate && !slice_is_present(acquire->occurrence) &&
           !acquire->wants_firing && !acquire->is_provisional && !acquire->is_standby && acquire->declaration == NULL;
}

bool quota_is_valid(struct slice prefixes, uint64_t most)
{
    if (!slice_is_present(prefixes)) {
        return most == 0;
    }
    return printable_is_valid(prefixes, (size_t)LIMIT_TOKEN_PREFIXES * (LIMIT_NAME_BYTES + 1)) &&
           prefixes.base[prefixes.len - 1] == '*';
}

static bool acquire_firing_is_valid(const struct acquire_command *acquire)
{
    const struct declaration *declaration = acquire->declaration;
    return (!acquire->wants_firing || !slice_is_present(acquire->occurrence)) &&
           firing_facts_are_valid(&acquire->facts) &&
           (declaration == NULL || (!declaration->is_admin && declaration_is_valid(declaration, &acquire->facts)));
}

static bool acquire_conditions_are_valid(const struct acquire_command *acquire)
{
    if (!constraints_are_valid(&acquire->constraints) || !parent_facts_are_valid(&acquire->parents)) {
        return false;
    }
    if (acquire->decline == FIRING_REASON_NONE) {
        return !slice_is_present(acquire->decline_message);
    }
    return firing_reason_is_decline(acquire->decline) &&
           optional_sentence_is_valid(acquire->decline_message, LIMIT_REASON_BYTES);
}

static bool acquire_is_valid(const struct acquire_command *acquire)
{
    return name_is_valid(acquire->schedule_id) && printable_is_valid(acquire->holder, LIMIT_NAME_BYTES) &&
           printable_is_valid(acquire->idempotency_key, LIMIT_OCCURRENCE_BYTES) &&
           (!slice_is_present(acquire->occurrence) ||
            printable_is_valid(acquire->occurrence, LIMIT_OCCURRENCE_BYTES)) &&
           (acquire->occurrence_period_s == 0 || slice_is_present(acquire->occurrence)) &&
           (!slice_is_present(acquire->metadata) || metadata_is_valid(acquire->metadata)) &&
           ttl_is_valid(acquire->has_ttl, acquire->ttl_ms) &&
           (!acquire->has_estimate || acquire->estimate_ms <= LIMIT_NUMBER_MAX) &&
           (!acquire->is_endless || endless_acquire_is_valid(acquire)) &&
           quota_is_valid(acquire->quota_prefixes, acquire->max_schedules) && acquire_firing_is_valid(acquire) &&
           acquire_conditions_are_valid(acquire);
}

static bool release_is_valid(const struct release_command *release)
{
    bool reported = release->outcome == RUN_SUCCEEDED || release->outcome == RUN_FAILED ||
                    release->outcome == RUN_ABANDONED || release->outcome == RUN_ENDED;
    return name_is_valid(release->schedule_id) && (!release->has_outcome || reported) &&
           report_is_valid(&release->report) && optional_printable_is_valid(release->bound_holder, LIMIT_NAME_BYTES) &&
           (!release->is_endless ||
            (release->token == 0 && !release->has_outcome && slice_is_present(release->bound_holder)));
}

static bool renew_is_valid(const struct renew_command *renew)
{
    return name_is_valid(renew->schedule_id) && ttl_is_valid(renew->has_ttl, renew->ttl_ms) &&
           optional_printable_is_valid(renew->bound_holder, LIMIT_NAME_BYTES);
}

static bool renew_batch_is_valid(const struct renew_batch_command *batch)
{
    if (batch->n_renewals < 1 || batch->n_renewals > LIMIT_RENEWALS ||
        !optional_printable_is_valid(batch->bound_holder, LIMIT_NAME_BYTES)) {
        return false;
    }
    for (size_t i = 0; i < batch->n_renewals; i++) {
        if (!renew_is_valid(&batch->renewals[i]) || slice_is_present(batch->renewals[i].bound_holder)) {
            return false;
        }
    }
    size_t first;
    size_t second;
    return !renew_batch_find_repeat(batch, &first, &second);
}

bool policy_is_valid(const struct policy *policy)
{
    return policy_field_out_of_range(policy) == NULL &&
           (!slice_is_present(policy->group) || name_is_valid(policy->group)) &&
           (!slice_is_present(policy->description) || sentence_is_valid(policy->description, LIMIT_REASON_BYTES));
}

static bool put_schedule_is_valid(const struct put_schedule_command *put)
{
    return name_is_valid(put->schedule_id) && policy_is_valid(&put->policy);
}

static bool revoke_is_valid(const struct revoke_command *revoke)
{
    return name_is_valid(revoke->schedule_id) && printable_is_valid(revoke->actor, LIMIT_NAME_BYTES) &&
           revoke->reason.len > 0 && sentence_is_valid(revoke->reason, LIMIT_REASON_BYTES);
}

bool put_freeze_is_valid(const struct put_freeze_command *put)
{
    return freeze_scope_is_valid(put->scope) && printable_is_valid(put->actor, LIMIT_NAME_BYTES) &&
           put->reason.len > 0 && sentence_is_valid(put->reason, LIMIT_REASON_BYTES) && put->ttl_ms >= 1 &&
           put->ttl_ms <= LIMIT_FREEZE_MS;
}

/* A host's name or address has none of the characters that stand between the words of libraft's addresses. */
bool address_is_valid(struct slice address)
{
    return printable_is_valid(address, LIMIT_NAME_BYTES + 8u);
}

static bool facts_are_valid(const struct member_facts *facts)
{
    return facts->objection >= OBJECTION_NONE && facts->objection <= OBJECTION_QUORUM;
}

static bool put_timetable_is_valid(const struct put_timetable_command *put)
{
    return name_is_valid(put->schedule_id) && optional_printable_is_valid(put->holder, LIMIT_NAME_BYTES) &&
           declaration_is_valid(&put->declaration, &put->facts) && constraints_are_valid(&put->constraints) &&
           quota_is_valid(put->quota_prefixes, put->max_schedules);
}

bool command_is_valid(const struct command *command)
{
    switch (command->kind) {
    case COMMAND_NOOP:
    case COMMAND_LEADER:
        return true;
    case COMMAND_ACQUIRE:
        return acquire_is_valid(&command->acquire);
    case COMMAND_RENEW:
        return renew_is_valid(&command->renew);
    case COMMAND_RELEASE:
        return release_is_valid(&command->release);
    case COMMAND_RULES:
        return command->rules.version >= RULES_VERSION_FIRST && command->rules.version <= rules_version_newest();
    case COMMAND_PUT_SCHEDULE:
        return put_schedule_is_valid(&command->put_schedule);
    case COMMAND_DELETE_SCHEDULE:
        return name_is_valid(command->delete_schedule.schedule_id);
    case COMMAND_REVOKE:
        return revoke_is_valid(&command->revoke);
    case COMMAND_RENEW_BATCH:
        return renew_batch_is_valid(&command->renew_batch);
    case COMMAND_PUT_GROUP:
        return name_is_valid(command->put_group.name) && command->put_group.slots <= LIMIT_GROUP_SLOTS;
    case COMMAND_DELETE_GROUP:
        return name_is_valid(command->delete_group.name);
    case COMMAND_PUT_FREEZE:
        return put_freeze_is_valid(&command->put_freeze);
    case COMMAND_DELETE_FREEZE:
        return freeze_scope_is_valid(command->delete_freeze.scope);
    case COMMAND_ADD_MEMBER:
        return name_is_valid(command->add_member.name) && address_is_valid(command->add_member.http) &&
               address_is_valid(command->add_member.raft) && facts_are_valid(&command->add_member.facts);
    case COMMAND_REMOVE_MEMBER:
        return name_is_valid(command->remove_member.name) && facts_are_valid(&command->remove_member.facts);
    case COMMAND_END_CHANGE:
        return command->end_change.id >= 1;
    case COMMAND_TRANSFER:
        return (!slice_is_present(command->transfer.to) || name_is_valid(command->transfer.to)) &&
               facts_are_valid(&command->transfer.facts);
    case COMMAND_PUT_TIMETABLE:
        return put_timetable_is_valid(&command->put_timetable);
    case COMMAND_DELETE_TIMETABLE:
        return name_is_valid(command->delete_timetable.schedule_id) &&
               optional_printable_is_valid(command->delete_timetable.holder, LIMIT_NAME_BYTES) &&
               optional_printable_is_valid(command->delete_timetable.agent, LIMIT_NAME_BYTES);
    case COMMAND_TICK:
        return tick_is_valid(&command->tick);
    case COMMAND_TRIGGER:
        return trigger_is_valid(&command->trigger);
    case COMMAND_CLEAR_OCCURRENCES:
        return name_is_valid(command->clear_occurrences.schedule_id);
    case COMMAND_RESUME:
        return name_is_valid(command->resume.schedule_id);
    case COMMAND_PURGE_SCHEDULE:
        return name_is_valid(command->purge_schedule.schedule_id);
    case COMMAND_HEARTBEAT:
    case COMMAND_AGENT_TIMEOUT:
    case COMMAND_FORGET_HOST:
    case COMMAND_PUT_DRAIN:
    case COMMAND_DELETE_DRAIN:
    case COMMAND_PUT_NOTIFIER:
        return fleet_command_is_valid(command);
    }
    return false;
}
