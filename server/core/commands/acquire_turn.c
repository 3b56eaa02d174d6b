/* The checks that decide whether it is a participant's turn in a round of a rolling job: stages, stage reports, and the
 * order within a stage. rolling/stages.h has the rules. */
#include "core/commands/acquire.h"
#include "core/model/feature_version.h"
#include "core/model/ledger.h"
#include "core/rolling/rollout.h"
#include "core/store/draft.h"
#include "core/store/job.h"
#include "core/store/job_halt.h"

static bool refuse_turn(struct acquisition *acquisition, enum outcome_code code)
{
    acquisition->code = code;
    return true;
}

static uint32_t own_stage(const struct acquisition *acquisition)
{
    const struct rolling_image own = {.constraints = acquisition->in_force,
                                      .report = acquisition->draft->image.rolling.report};
    return rolling_stage(&own);
}

void acquire_find_turn(struct acquisition *acquisition)
{
    struct schedule_draft *draft = acquisition->draft;
    const struct schedule_image *image = &draft->image;
    const struct occurrence_key *key = &acquisition->key;
    if (acquisition->table->numbers.rules_version < RULES_VERSION_ROUNDS) {
        return;
    }
    acquisition->is_retry = slice_equal(image->rolling.halt.holder, acquisition->command->holder) &&
                            (acquisition->trigger.is_solo || job_is_halted(acquisition->table, schedule_job(image)));
    if (!slice_is_present(image->rolling.constraints.job) || acquisition->trigger.is_solo) {
        return;
    }
    /* A participant with a stage joins a planned round only if it has or declares a timetable, because later stages can
     * wait for it only through its ledger. A participant without a stage needs none, since nobody waits for it. */
    bool may_join = image->has_timetable || acquisition->command->declaration != nullptr ||
                    acquisition->in_force.staging == STAGING_NONE;
    if (acquisition->trigger.number != 0) {
        acquisition->turn = turn_of_record(&draft->firings[ledger_find(draft, key)], own_stage(acquisition));
    } else if (key->is_instant && key->instant.seconds > 0 && key->instant.seconds < FIRING_NEVER_S && may_join) {
        acquisition->turn =
            turn_of_record(&(struct firing_image){.planned_s = key->instant.seconds}, own_stage(acquisition));
    }
}

static bool follows_stages(const struct acquisition *acquisition)
{
    return acquisition->turn.round != 0 && !acquisition->is_retry && acquisition->history.attempts == 0;
}

uint64_t acquire_rank(const struct acquisition *acquisition)
{
    return acquisition->is_retry ? 0 : pool_rank(&acquisition->draft->image, acquisition->turn.stage);
}

/* Refuses a new grant to a host that is rebooting. A notifier is exempt, because it runs no job that the reboot could
 * cut short. */
bool acquire_refuses_rebooting_host(struct acquisition *acquisition)
{
    bool is_rebooting = host_is_rebooting(acquisition->table, acquisition->command->holder) &&
                        !schedule_is_notifier(acquisition->table, &acquisition->draft->image);
    return acquire_refuses_request(acquisition, is_rebooting, OUTCOME_HOST_REBOOTING);
}

/* An absent participant holds back later stages only if its stage is known. So its first stage is kept whatever becomes
 * of the acquire. That stage is no report for a round. */
void acquire_keep_first_stage(struct acquisition *acquisition)
{
    struct rolling_image *rolling = &acquisition->draft->image.rolling;
    if (acquisition->table->numbers.rules_version >= RULES_VERSION_FIRST_STAGES && acquisition->command->has_stage &&
        rolling->constraints.staging == STAGING_REPORTED && rolling->report.epoch == 0) {
        rolling->report = (struct stage_report){.epoch = 1, .stage = acquisition->command->stage};
        acquisition->has_new_report = true;
    }
}

/* For a participant that reports its stage with each acquire: puts the report into the draft, and refuses the acquire
 * if its report is outdated or missing. A decline is not refused, and its report always counts as fresh, because a
 * decline never waits in the queue. */
bool acquire_refuses_stage_report(struct acquisition *acquisition)
{
    const struct acquire_command *command = acquisition->command;
    struct stage_report *stored = &acquisition->draft->image.rolling.report;
    bool is_decline = command->decline != FIRING_REASON_NONE;
    if (acquisition->turn.round == 0 || acquisition->in_force.staging != STAGING_REPORTED) {
        return false;
    }
    if (command->has_stage) {
        const struct stage_report report =
            stages_take_report(acquisition->table, &acquisition->turn, command->stage, is_decline);
        acquisition->has_new_report |=
            report.epoch != stored->epoch || report.until_s != stored->until_s || report.stage != stored->stage;
        *stored = report;
        acquisition->turn.stage = report.stage;
    }
    bool is_due = command->has_stage ? stored->until_s == 0 : follows_stages(acquisition);
    return acquire_refuses_request(acquisition, is_due && !is_decline, OUTCOME_STAGE_REPORT_DUE);
}

/* Refuses while an earlier stage holds the participant back, unless this is a failed host's retry or a further attempt
 * at the firing. Stages exist only within a round, so a request that has a stage but belongs to no round is invalid,
 * unless it is for a trigger of this host alone. */
bool acquire_refuses_stage(struct acquisition *acquisition)
{
    if (acquisition->command->constraints.staging != STAGING_NONE && acquisition->turn.round == 0 &&
        !acquisition->trigger.is_solo) {
        acquisition->code = OUTCOME_INVALID_FIELD;
        acquisition->field = "stage";
        return true;
    }
    if (follows_stages(acquisition)) {
        acquisition->hold = stages_find_hold(acquisition->table, &acquisition->turn);
    }
    return acquisition->hold.kind != HOLD_NONE && refuse_turn(acquisition, OUTCOME_EARLIER_STAGE);
}

/* Delays a turn during the first seconds of a new job with stages, until the job's other hosts have joined
 * (rolling/rollout.h). Only provisional acquires are delayed: the agents of all releases send those, and retry. Another
 * client may not expect this refusal. */
bool acquire_refuses_rollout(struct acquisition *acquisition)
{
    bool may_wait = acquisition->command->is_provisional && follows_stages(acquisition);
    acquisition->remaining_ms = may_wait ? rollout_wait_ms(acquisition->table, &acquisition->turn) : 0;
    if (acquisition->remaining_ms == 0) {
        return false;
    }
    acquisition->turn_pause = TURN_PAUSE_ROLLOUT;
    return refuse_turn(acquisition, OUTCOME_TURN_PAUSE);
}

/* True if the participants that come before this one in the order need all free slots of the job or of the group. A
 * participant in another group needs no slot of this group, and needs none of the job's while its own group is full. */
static bool are_slots_reserved(const struct acquisition *acquisition)
{
    const struct lock_table *table = acquisition->table;
    uint64_t n_ahead = stages_count_ahead(table, &acquisition->turn);
    uint64_t in_job = stages_count_unopened(table, &acquisition->turn);
    uint64_t in_group = in_job;
    uint64_t job_slots = acquire_count_job_slots(acquisition);
    uint64_t group_slots = acquire_count_group_slots(table, acquisition->in_force.group);
    bool may_be_reserved = in_job + n_ahead >= job_slots || in_group + n_ahead >= group_slots;
    if (!may_be_reserved || !slice_is_present(acquisition->in_force.group) ||
        table->numbers.rules_version < RULES_VERSION_OWN_ROUND) {
        return may_be_reserved;
    }
    struct pool_cursor at = stages_seek_ahead(table, &acquisition->turn);
    for (; n_ahead > 0 && in_job < job_slots && in_group < group_slots; n_ahead--) {
        const struct slice group = pool_next(&at)->entry->rolling.constraints.group;
        bool is_shared = !slice_is_present(group) || slice_equal(group, acquisition->in_force.group);
        in_group += is_shared;
        in_job += is_shared || acquire_count_group_slots(table, group) > 0;
    }
    return in_job >= job_slots || in_group >= group_slots;
}

bool acquire_refuses_order(struct acquisition *acquisition)
{
    const struct lock_table *table = acquisition->table;
    enum wait_age age = acquisition->command->wait_age;
    if (!follows_stages(acquisition) || age == WAIT_LONG ||
        (age == WAIT_NONE && !job_has_agent_up(table, acquisition->draft->image.id))) {
        return false;
    }
    return are_slots_reserved(acquisition) && refuse_turn(acquisition, OUTCOME_OUT_OF_ORDER);
}
