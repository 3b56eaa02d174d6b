/* Decides which member goes next in a round: stages, stage reports, and the order within a stage. */
#include "contract_model_private.h"

#include <string.h>

#define STAGE_LAST UINT32_MAX /* the stage of a member that has none */

static uint32_t stage_by(const struct contract_constraints *constraints, const struct contract_stage_report *report)
{
    if (constraints->staging == CONTRACT_STAGE_FIXED) {
        return constraints->stage;
    }
    return constraints->staging == CONTRACT_STAGE_REPORTED && report->epoch != 0 ? report->stage : STAGE_LAST;
}

static uint32_t stage_of(const struct contract_schedule *member)
{
    return stage_by(&member->rolling.constraints, &member->rolling.report);
}

/* Returns the newest kept run that counts as an attempt, or NULL. */
static const struct contract_run *last_attempt(const struct contract_schedule *schedule, bool may_be_live)
{
    for (size_t i = schedule->n_runs; i > 0; i--) {
        if ((may_be_live || !schedule->runs[i - 1].has_slot) && model_run_counts(&schedule->runs[i - 1])) {
            return &schedule->runs[i - 1];
        }
    }
    return nullptr;
}

bool model_last_attempt_failed(const struct contract_schedule *schedule)
{
    const struct contract_run *run = last_attempt(schedule, false);
    bool has_failed = run != nullptr && !model_run_has_closed(run) && run->token > schedule->rolling.waived_token;
    return has_failed || schedule->rolling.halt.token != 0;
}

bool model_fails_its_stage(const struct contract_schedule *schedule)
{
    return stage_of(schedule) != STAGE_LAST && model_last_attempt_failed(schedule);
}

void model_turn_place(struct contract_model *model, struct model_turn *turn, const char *occurrence)
{
    const struct contract_command *command = turn->command;
    struct contract_schedule *schedule = model_schedule(model, command->name);
    turn->occurrence = occurrence;
    if (schedule == nullptr) {
        return;
    }
    const struct contract_firing *trigger = model_trigger_named(schedule, occurrence);
    const struct contract_instant instant = contract_instant_read(occurrence);
    turn->is_solo = trigger != nullptr && trigger->is_solo;
    if (model_text_equal(schedule->rolling.halt.holder, command->body.holder)) {
        const struct contract_constraints job = contract_model_in_force(model, turn->in_force.job);
        turn->is_retry = turn->is_solo || model_count_out(model, &job, "") > job.max_failures;
    }
    if (schedule->rolling.constraints.job[0] == '\0' || turn->is_solo) {
        return;
    }
    if (trigger != nullptr) {
        turn->round = *trigger;
    } else if (instant.is_valid &&
               (schedule->has_timetable || command->has_declaration || turn->in_force.staging == CONTRACT_UNSTAGED)) {
        turn->round.planned_s = instant.s;
    }
    const struct contract_occurrence *known = model_occurrence(schedule, occurrence);
    turn->follows_stages = turn->round.planned_s != 0 && !turn->is_retry && (known == nullptr || known->attempts == 0);
}

/* ---- reports ---- */

static uint64_t epoch_of_job(const struct contract_model *model, const struct model_turn *turn)
{
    const struct model_schedules members = model_members(model, turn->in_force.job);
    uint64_t epoch = turn->report.epoch > 1 ? turn->report.epoch : 1;
    for (size_t i = 0; i < members.n; i++) {
        epoch = members.at[i]->rolling.report.epoch > epoch ? members.at[i]->rolling.report.epoch : epoch;
    }
    return epoch;
}

/* Takes the acquire's stage as the member's report. Returns false if the member must report again: the acquire may
 * have been waiting since it computed the stage, and the report is outdated or the stage has changed. */
static bool take_report(const struct contract_model *model, struct model_turn *turn)
{
    struct contract_stage_report *report = &turn->report;
    uint64_t epoch = epoch_of_job(model, turn);
    bool is_first_of_round = report->until_s < turn->round.planned_s;
    bool has_changed = report->epoch != 0 && report->stage != turn->command->stage;
    if (!is_first_of_round && turn->command->decline == nullptr && (has_changed || report->epoch < epoch)) {
        report->until_s = 0;
        return false;
    }
    if (is_first_of_round) {
        int64_t now_s = model->wall_ms / 1000;
        report->until_s = now_s > turn->round.planned_s ? now_s : turn->round.planned_s;
    }
    report->epoch = epoch + has_changed;
    report->stage = turn->command->stage;
    return true;
}

const char *model_refuse_report(const struct contract_model *model, struct model_turn *turn,
                                struct contract_answer *answer)
{
    const struct contract_command *command = turn->command;
    if (turn->round.planned_s == 0 || turn->in_force.staging != CONTRACT_STAGE_REPORTED) {
        return nullptr;
    }
    bool is_due = command->has_stage ? !take_report(model, turn) : turn->follows_stages && command->decline == nullptr;
    return is_due
               ? model_block(answer, (struct model_obstacle){"stage_report", turn->in_force.job, command->body.holder})
               : nullptr;
}

/* ---- the other members ---- */

static struct model_schedules others_of(const struct contract_model *model, const struct model_turn *turn)
{
    const struct model_schedules members = model_members(model, turn->in_force.job);
    struct model_schedules others = {.n = 0};
    for (size_t i = 0; i < members.n; i++) {
        if (!model_text_equal(members.at[i]->id, turn->command->name)) {
            others.at[others.n++] = members.at[i];
        }
    }
    return others;
}

static bool is_present(const struct contract_model *model, const struct contract_schedule *member)
{
    return !model_is_absent(model, member) && !model_is_drained_member(model, member);
}

static bool is_paused(const struct contract_model *model, const struct contract_schedule *member,
                      const struct model_turn *turn)
{
    return model_freeze_of(model, member->id) != nullptr && model_live(member) == 0 && !turn->round.is_forced;
}

/* Returns the member's record for the round, or NULL. */
static const struct contract_firing *record_in(struct contract_schedule *member, const struct contract_firing *round)
{
    char name[CONTRACT_TEXT];
    contract_firing_name(round, name);
    return model_ledger_find(member, name);
}

static bool is_to_come(const struct contract_model *model, const struct contract_schedule *member,
                       const struct contract_firing *record)
{
    return record != nullptr && model_firing_is(record, "open") && !record->is_claimed &&
           !model_text_equal(record->reason, "skipped") && !record->is_given_up && is_present(model, member);
}

static bool is_unfinished(const struct contract_model *model, const struct contract_schedule *member,
                          const struct contract_firing *record)
{
    return record != nullptr &&
           (model_firing_is(record, "running") || record->is_claimed || is_to_come(model, member, record));
}

/* Whether the round is a planned one that no tick has opened yet for this member, although the member is present. */
static bool is_unopened(const struct contract_model *model, const struct contract_schedule *member,
                        const struct model_turn *turn)
{
    return turn->round.trigger == 0 && member->has_timetable && member->timetable.next_s <= turn->round.planned_s &&
           is_present(model, member);
}

/* ---- stages ---- */

static bool has_attempt_since(const struct contract_schedule *member, int64_t since_s, bool needs_success)
{
    for (const struct contract_firing *at = member->firings; at < member->firings + member->n_firings; at++) {
        if (at->planned_s >= since_s && !at->is_ahead &&
            (needs_success ? model_firing_is(at, "succeeded") : at->attempts > 0)) {
            return true;
        }
    }
    return false;
}

static bool holds_by_stage(const struct contract_model *model, struct contract_schedule *member,
                           const struct model_turn *turn)
{
    if (stage_of(member) >= stage_by(&turn->in_force, &turn->report)) {
        return false;
    }
    if (turn->round.continues_s == 0 || has_attempt_since(member, turn->round.continues_s, true)) {
        return is_unfinished(model, member, record_in(member, &turn->round));
    }
    for (size_t i = 0; i < member->n_firings; i++) {
        if (!member->firings[i].is_ahead && is_unfinished(model, member, &member->firings[i])) {
            return true;
        }
    }
    return false;
}

static bool holds_by_report(const struct contract_model *model, struct contract_schedule *member,
                            const struct model_turn *turn)
{
    const struct contract_stage_report *report = &member->rolling.report;
    const struct contract_firing *record = record_in(member, &turn->round);
    if (record != nullptr && record->attempts > 0) {
        return false;
    }
    return member->rolling.constraints.staging == CONTRACT_STAGE_REPORTED && is_to_come(model, member, record) &&
           (report->until_s < record->planned_s || report->epoch < epoch_of_job(model, turn));
}

static bool holds_by_fault(const struct contract_model *model, const struct contract_schedule *member,
                           const struct model_turn *turn)
{
    if (stage_of(member) >= stage_by(&turn->in_force, &turn->report) ||
        !(model_fails_its_stage(member) || model_is_absent(model, member))) {
        return false;
    }
    if (model_is_drained_member(model, member) && member->rolling.halt.token == 0 &&
        !has_attempt_since(member, turn->round.planned_s, false)) {
        return false;
    }
    const struct model_schedules members = model_members(model, turn->in_force.job);
    int64_t began_s = turn->round.continues_s != 0 ? turn->round.continues_s : turn->round.planned_s;
    for (size_t i = 0; i < members.n; i++) {
        const struct contract_schedule *peer = members.at[i];
        if (stage_of(peer) == stage_of(member) && peer->has_success && peer->last_success_wall_ms >= began_s * 1000) {
            return false;
        }
    }
    return true;
}

static enum model_hold hold_by(const struct contract_model *model, struct contract_schedule *member,
                               const struct model_turn *turn)
{
    bool is_waited_for = !is_paused(model, member, turn);
    if (is_waited_for && holds_by_stage(model, member, turn)) {
        return HOLD_STAGE;
    }
    if (is_waited_for && holds_by_report(model, member, turn)) {
        return HOLD_REPORT;
    }
    if (is_waited_for && is_unopened(model, member, turn)) {
        return HOLD_TICK;
    }
    return holds_by_fault(model, member, turn) ? HOLD_FAULT : HOLD_NONE;
}

static bool has_stages(const struct contract_model *model, const struct model_turn *turn)
{
    const struct model_schedules members = model_members(model, turn->in_force.job);
    bool has_any = contract_model_rolling(model, turn->command->name).constraints.staging != CONTRACT_UNSTAGED;
    for (size_t i = 0; i < members.n; i++) {
        has_any |= members.at[i]->rolling.constraints.staging != CONTRACT_UNSTAGED;
    }
    return has_any;
}

const char *model_refuse_stage(const struct contract_model *model, struct model_turn *turn,
                               struct contract_answer *answer)
{
    if (turn->command->constraints.staging != CONTRACT_UNSTAGED && turn->round.planned_s == 0 && !turn->is_solo) {
        answer->field = "stage";
        return "invalid_field";
    }
    if (!turn->follows_stages || !has_stages(model, turn)) {
        return nullptr;
    }
    const struct model_schedules others = others_of(model, turn);
    for (size_t i = 0; i < others.n; i++) {
        enum model_hold hold = hold_by(model, others.at[i], turn);
        if (hold != HOLD_NONE && (turn->hold == HOLD_NONE || hold < turn->hold)) {
            turn->hold = hold;
        }
    }
    return turn->hold == HOLD_NONE ? nullptr : model_wait_in_job(model, turn, "stage", answer);
}

/* ---- the order ---- */

static bool has_older_start(const struct contract_schedule *member, const struct contract_run *start)
{
    const struct contract_run *last = last_attempt(member, true);
    return last == nullptr || last->granted_ms < start->granted_ms;
}

static bool is_expected_to_ask(const struct contract_model *model, const struct contract_schedule *member,
                               const struct contract_firing *record)
{
    return is_to_come(model, member, record) &&
           strstr("declined hosts_busy rebooting frozen could_not_start", record->reason) == nullptr;
}

const char *model_refuse_order(const struct contract_model *model, const struct model_turn *turn,
                               struct contract_answer *answer)
{
    const struct contract_command *command = turn->command;
    if (!turn->follows_stages) {
        return nullptr;
    }
    const struct contract_run *start =
        last_attempt(model_schedule((struct contract_model *)model, command->name), true);
    bool is_of_agent = model_count_agents(model, (struct agent_filter){.job = command->name, .state = "up"}) > 0;
    bool yields = command->wait_age == CONTRACT_WAIT_BRIEF || (command->wait_age == CONTRACT_WAIT_NONE && is_of_agent);
    if (start == nullptr || !yields) {
        return nullptr;
    }
    const struct model_schedules others = others_of(model, turn);
    uint64_t in_job = 0;
    uint64_t in_group = 0;
    for (size_t i = 0; i < others.n; i++) {
        struct contract_schedule *other = others.at[i];
        const char *group = other->rolling.constraints.group;
        bool is_ahead = stage_of(other) == stage_by(&turn->in_force, &turn->report) && has_older_start(other, start) &&
                        is_expected_to_ask(model, other, record_in(other, &turn->round));
        bool has_other_group = group[0] != '\0' && turn->group[0] != '\0' && !model_text_equal(group, turn->group);
        in_job += is_unopened(model, other, turn);
        in_group += is_unopened(model, other, turn);
        in_job += is_ahead && (!has_other_group || model_free_group_slots(model, group) > 0);
        in_group += is_ahead && !has_other_group;
    }
    bool has_room = in_job < model_free_job_slots(model, turn) && in_group < model_free_group_slots(model, turn->group);
    return has_room ? nullptr : model_wait_in_job(model, turn, "order", answer);
}

/* ---- after the decision ---- */

static bool has_lower_stage(const struct contract_model *model, const struct model_turn *turn)
{
    const struct model_schedules others = others_of(model, turn);
    for (size_t i = 0; i < others.n; i++) {
        if (stage_of(others.at[i]) < stage_by(&turn->in_force, &turn->report)) {
            return true;
        }
    }
    return false;
}

void model_turn_record(struct contract_model *model, const struct model_turn *turn, bool is_granted)
{
    struct contract_counts *counts = &model->counts;
    struct contract_schedule *schedule = model_schedule(model, turn->command->name);
    if (schedule == nullptr) {
        return;
    }
    counts->stage_changes +=
        schedule->rolling.report.epoch != 0 && schedule->rolling.report.stage != turn->report.stage;
    schedule->rolling.report = turn->report;
    counts->held_by_stage += turn->hold == HOLD_STAGE;
    counts->held_by_report += turn->hold == HOLD_REPORT;
    counts->held_by_fault += turn->hold == HOLD_FAULT;
    if (is_granted) {
        counts->staged_grants += turn->follows_stages && has_lower_stage(model, turn);
        counts->retry_grants += turn->is_retry;
        counts->tolerated_grants += schedule->rolling.halt.token == 0 && turn->in_force.max_failures > 0 &&
                                    model_count_out(model, &turn->in_force, turn->command->body.holder) > 0;
        counts->private_grants += turn->command->has_constraints && model_is_private(model, turn->command);
    }
}
