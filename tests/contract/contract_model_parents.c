/* Whether the parents of a schedule let a firing start. */
#include "contract_model_private.h"

#include <string.h>

/* Of a parent's members, the greatest decides. */
enum verdict { DRAINED, SKIPPED, SUCCEEDED, FROZEN, PENDING };

static const struct contract_firing *record_of(struct contract_schedule *schedule, int64_t instant_s)
{
    for (size_t i = 0; instant_s == 0 && i < schedule->n_firings; i++) {
        if (schedule->firings[i].trigger != 0) {
            return &schedule->firings[i];
        }
    }
    const struct contract_firing *record = model_ledger_at(schedule, instant_s);
    return record != NULL ? record : model_ledger_range_around(schedule, instant_s);
}

static bool was_made_up_for(const struct contract_schedule *schedule, int64_t instant_s)
{
    for (const struct contract_firing *at = schedule->firings; at < schedule->firings + schedule->n_firings; at++) {
        bool covers = at->planned_s >= instant_s && (at->rerun_of_s == 0 || at->rerun_of_s == instant_s);
        if (instant_s != 0 && at->trigger != 0 && covers && model_firing_is(at, "succeeded")) {
            return true;
        }
    }
    return false;
}

static enum verdict judge_schedule(const struct contract_model *model, struct contract_schedule *schedule,
                                   int64_t instant_s)
{
    const struct contract_firing *record = record_of(schedule, instant_s);
    if ((record != NULL && model_firing_is(record, "succeeded")) || was_made_up_for(schedule, instant_s)) {
        return SUCCEEDED;
    }
    if (model_is_drained_member(model, schedule)) {
        return DRAINED;
    }
    if (record == NULL || !(model_firing_is(record, "open") || model_firing_is(record, "missed"))) {
        return PENDING;
    }
    return model_text_equal(record->reason, "skipped")   ? SKIPPED
           : model_text_equal(record->reason, "frozen")  ? FROZEN
           : model_text_equal(record->reason, "drained") ? DRAINED
                                                         : PENDING;
}

static enum verdict judge_parent(struct contract_model *model, const char *id, int64_t instant_s)
{
    struct contract_schedule *plain = model_schedule(model, id);
    if (!model_has_timetabled_member(model, id) && (plain == NULL || !plain->has_timetable)) {
        return PENDING;
    }
    const struct model_schedules members = model_members(model, id);
    enum verdict verdict = members.n == 0 ? judge_schedule(model, plain, instant_s) : DRAINED;
    for (size_t i = 0; i < members.n; i++) {
        enum verdict own = judge_schedule(model, members.at[i], instant_s);
        verdict = own > verdict ? own : verdict;
    }
    return verdict == DRAINED ? PENDING : verdict;
}

static int64_t reference_of(struct contract_model *model, const struct contract_command *command,
                            const char *occurrence)
{
    struct contract_instant instant = contract_instant_read(occurrence);
    const struct contract_firing *trigger = model_trigger_named(model_schedule(model, command->name), occurrence);
    if (trigger != NULL) {
        return trigger->rerun_of_s != 0 ? trigger->rerun_of_s : trigger->planned_s;
    }
    return instant.is_valid ? instant.s : command->parents.at_s;
}

const char *model_refuse_for_parents(struct contract_model *model, const struct contract_command *command,
                                     const char *occurrence, struct contract_answer *answer)
{
    const struct contract_constraints in_force = contract_model_in_force(model, command->name);
    const struct contract_parent_facts *facts = &command->parents;
    if (in_force.after[0] != '\0' && (!facts->is_current || facts->at_s != reference_of(model, command, occurrence))) {
        return "not_ready";
    }
    const char *refusal = NULL;
    size_t n = 0;
    for (const char *line = in_force.after; *line != '\0'; line = strchr(line, '\n') + 1) {
        char parent[CONTRACT_TEXT] = "";
        memcpy(parent, line, strcspn(line, "\n"));
        REQUIRE(n < CONTRACT_PARENTS);
        enum verdict verdict = judge_parent(model, parent, facts->instants_s[n++]);
        if (verdict == PENDING) {
            return model_block(answer, (struct model_obstacle){"dependency", parent, command->body.holder});
        }
        if (verdict != SUCCEEDED && refusal == NULL) {
            const char *name = verdict == SKIPPED ? "parent_skipped" : "parent_frozen";
            refusal = model_block(answer, (struct model_obstacle){name, parent, command->body.holder});
        }
    }
    return refusal;
}
