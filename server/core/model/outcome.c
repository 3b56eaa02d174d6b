#include "core/model/outcome.h"

static const char *const outcome_names[] = {
#define X(name, text) text,
    OUTCOME_ALL(X)
#undef X
};

static const char *const run_names[] = {"running", "succeeded", "failed", "abandoned", "expired", "revoked", "ended"};

static const char *const step_names[] = {"joining", "joined", "leaving", "removed"};

const char *outcome_code_name(enum outcome_code code)
{
    CHECK((size_t)code < _Countof(outcome_names));
    return outcome_names[code];
}

const char *run_outcome_name(enum run_outcome outcome)
{
    CHECK((size_t)outcome < _Countof(run_names));
    return run_names[outcome];
}

const char *member_step_name(enum member_step step)
{
    CHECK((size_t)step < _Countof(step_names));
    return step_names[step];
}

bool run_outcome_parse(struct slice name, enum run_outcome *outcome)
{
    for (size_t i = 0; i < _Countof(run_names); i++) {
        if (slice_equal(name, slice_of(run_names[i]))) {
            *outcome = (enum run_outcome)i;
            return true;
        }
    }
    return false;
}

static bool policy_answers(const struct outcome *outcome, struct slice schedule_id)
{
    return outcome->has_policy && slice_equal(outcome->policy.schedule_id, schedule_id);
}

static bool runs_answer(const struct outcome *outcome, const struct revoke_command *revoke)
{
    for (size_t i = 0; i < outcome->n_runs; i++) {
        const struct slice id = outcome->runs[i].schedule_id;
        bool is_covered = slice_equal(id, revoke->schedule_id) ||
                          (revoke->is_stop && slice_is_present(participant_host(id, revoke->schedule_id)));
        if (outcome->runs[i].outcome != RUN_REVOKED || !is_covered) {
            return false;
        }
    }
    return true;
}

static bool group_answers(const struct outcome *outcome, struct slice name)
{
    return outcome->has_group && slice_equal(outcome->group.name, name);
}

static bool freeze_answers(const struct outcome *outcome, struct slice scope)
{
    return outcome->has_freeze && slice_equal(outcome->freeze.scope, scope);
}

static bool member_answers(const struct outcome *outcome, struct slice name)
{
    return outcome->has_member && slice_equal(outcome->member.name, name);
}

static bool timetable_answers(const struct outcome *outcome, struct slice schedule_id)
{
    return outcome->timetable != nullptr && slice_equal(outcome->timetable->plan.schedule_id, schedule_id);
}

static bool result_answers(const struct outcome *result, const struct renew_command *renewal)
{
    if (result->n_results != 0) {
        return false;
    }
    return result->code != OUTCOME_DONE || (result->has_grant && result->grant.token == renewal->token &&
                                            slice_equal(result->grant.schedule_id, renewal->schedule_id));
}

static bool results_answer(const struct outcome *outcome, const struct renew_batch_command *batch)
{
    if (outcome->n_results != batch->n_renewals) {
        return false;
    }
    for (size_t i = 0; i < outcome->n_results; i++) {
        if (!result_answers(&outcome->results[i], &batch->renewals[i])) {
            return false;
        }
    }
    return true;
}

bool outcome_answers(const struct outcome *outcome, const struct command *command)
{
    if (outcome->code != OUTCOME_DONE) {
        return true; /* a refusal has no parts that must match the command */
    }
    const struct slice granted = outcome->has_grant ? outcome->grant.schedule_id : (struct slice){0};
    switch (command->kind) {
    case COMMAND_ACQUIRE:
        return slice_equal(granted, command->acquire.schedule_id);
    case COMMAND_RENEW:
        return slice_equal(granted, command->renew.schedule_id);
    case COMMAND_RELEASE:
        return outcome->has_run ? slice_equal(outcome->run.schedule_id, command->release.schedule_id)
                                : command->release.is_endless;
    case COMMAND_PUT_SCHEDULE:
        return policy_answers(outcome, command->put_schedule.schedule_id);
    case COMMAND_DELETE_SCHEDULE:
        return policy_answers(outcome, command->delete_schedule.schedule_id);
    case COMMAND_REVOKE:
        return runs_answer(outcome, &command->revoke);
    case COMMAND_RENEW_BATCH:
        return results_answer(outcome, &command->renew_batch);
    case COMMAND_PUT_GROUP:
        return group_answers(outcome, command->put_group.name);
    case COMMAND_DELETE_GROUP:
        return group_answers(outcome, command->delete_group.name);
    case COMMAND_PUT_FREEZE:
        return freeze_answers(outcome, command->put_freeze.scope);
    case COMMAND_DELETE_FREEZE:
        return freeze_answers(outcome, command->delete_freeze.scope);
    case COMMAND_ADD_MEMBER:
        return outcome->member.id != 0 && member_answers(outcome, command->add_member.name);
    case COMMAND_REMOVE_MEMBER:
        return member_answers(outcome, command->remove_member.name);
    case COMMAND_TRANSFER:
        return outcome->has_member;
    case COMMAND_PUT_TIMETABLE:
        return timetable_answers(outcome, command->put_timetable.schedule_id);
    case COMMAND_DELETE_TIMETABLE:
        return timetable_answers(outcome, command->delete_timetable.schedule_id);
    case COMMAND_TRIGGER:
        return outcome->firing != nullptr && slice_equal(outcome->firing->schedule_id, command->trigger.schedule_id);
    case COMMAND_HEARTBEAT:
        return outcome->fleet.revision != 0;
    case COMMAND_PUT_DRAIN:
    case COMMAND_DELETE_DRAIN:
        return outcome->has_freeze && outcome->freeze.is_drain;
    case COMMAND_PUT_ACK:
        return outcome->has_ack && slice_equal(outcome->ack.job, command->put_ack.schedule_id);
    case COMMAND_DELETE_ACK:
    case COMMAND_AGENT_TIMEOUT:
    case COMMAND_PUT_NODE:
    case COMMAND_FORGET_HOST:
    case COMMAND_PUT_NOTIFIER:
    case COMMAND_RESUME:
    case COMMAND_TICK:
    case COMMAND_CLEAR_OCCURRENCES:
    case COMMAND_PURGE_SCHEDULE:
    case COMMAND_NOOP:
    case COMMAND_LEADER:
    case COMMAND_RULES:
    case COMMAND_END_CHANGE:
        break;
    }
    return true;
}

const char *grant_phase_name(enum grant_phase phase)
{
    static const char *const names[] = {nullptr, "verifying", "rebooting", "waiting_to_reboot"};
    CHECK((size_t)phase < _Countof(names));
    return names[phase];
}

bool outcome_is_halt(enum outcome_code code)
{
    return code == OUTCOME_HALTED || code == OUTCOME_HOST_DOWN;
}

bool outcome_is_of_parent(enum outcome_code code)
{
    return code == OUTCOME_PARENT_PENDING || code == OUTCOME_PARENT_SKIPPED || code == OUTCOME_PARENT_FROZEN;
}

bool outcome_has_blocker(enum outcome_code code)
{
    bool is_of_holder = code == OUTCOME_HOST_REBOOTING || code == OUTCOME_DECLINED ||
                        code == OUTCOME_RERUN_UNSUPPORTED || code == OUTCOME_STAGE_REPORT_DUE;
    return is_of_holder || outcome_is_halt(code) || outcome_is_of_parent(code);
}

bool outcome_is_delay(enum outcome_code code)
{
    return code == OUTCOME_COOLING_DOWN || code == OUTCOME_TURN_PAUSE;
}

bool outcome_awaits_turn(enum outcome_code code)
{
    return code == OUTCOME_JOB_FULL || code == OUTCOME_PARTICIPANT_REBOOTING || code == OUTCOME_EARLIER_STAGE ||
           code == OUTCOME_OUT_OF_ORDER;
}

bool outcome_may_be_waited_out(enum outcome_code code)
{
    return code == OUTCOME_LOCK_HELD || code == OUTCOME_GROUP_FULL || outcome_is_delay(code) ||
           outcome_awaits_turn(code);
}
