/* Orders the turns of a rolling job's participants, by stage and within a stage (see stages.h). */
#include "core/rolling/stages.h"

#include "core/model/feature_version.h"
#include "core/store/freezes.h"

struct turn turn_of_record(const struct firing_image *record, uint32_t stage)
{
    return (struct turn){.round = firing_round(record),
                         .planned_s = record->planned_s,
                         .began_s = record->continues_s != 0 ? record->continues_s : record->planned_s,
                         .stage = stage,
                         .is_forced = record->is_forced,
                         .is_for_remaining = record->continues_s != 0};
}

static struct slice own_job(const struct lock_table *table)
{
    return schedule_job(&table->draft.image);
}

/* ---- reports ---- */

static uint64_t job_epoch(const struct lock_table *table)
{
    const struct pool_mark *newest = pool_first(table, pool_of(POOL_EPOCH, own_job(table)), 0);
    uint64_t of_others = newest == nullptr ? 1 : LIMIT_NUMBER_MAX - newest->value;
    uint64_t own = table->draft.image.rolling.report.epoch;
    return own > of_others ? own : of_others;
}

struct stage_report stages_take_report(const struct lock_table *table, const struct turn *turn, uint32_t stage,
                                       bool is_fresh)
{
    struct stage_report report = table->draft.image.rolling.report;
    uint64_t epoch = job_epoch(table);
    bool differs = report.epoch != 0 && report.stage != stage;
    if (report.until_s < turn->planned_s) {
        int64_t now_s = table->numbers.wall_ms / 1000;
        report.until_s = now_s > turn->planned_s && now_s < FIRING_NEVER_S ? now_s : turn->planned_s;
    } else if (!is_fresh && (differs || report.epoch < epoch)) {
        report.until_s = 0;
        return report;
    }
    report.epoch = differs && epoch < LIMIT_NUMBER_MAX ? epoch + 1 : epoch;
    report.stage = stage;
    return report;
}

/* ---- holds ---- */

/* Whether `turn` must wait for `participant`, which the caller has found in a pool. A turn does not wait for its own
 * participant. Unless it is forced, it does not wait for a paused participant that has no grant either. Pauses are
 * looked up here because the pools don't reflect them, whereas the pools already leave out drained and absent
 * participants that aren't running. */
static bool is_waited_for(const struct lock_table *table, const struct turn *turn, const struct pool_entry *participant)
{
    return !slice_equal(participant->id, table->draft.image.id) &&
           (participant->has_grant || turn->is_forced || freezes_find_over(table, participant->id) == nullptr);
}

/* Returns the first mark in `pool` that has a value below `value` and belongs to a participant for which `turn` must
 * wait. Returns NULL if there is none. */
static const struct pool_mark *find_below(const struct lock_table *table, const struct turn *turn, struct pool pool,
                                          uint64_t value)
{
    struct pool_cursor at = pool_seek(table, pool, 0);
    for (const struct pool_mark *mark; (mark = pool_next(&at)) != nullptr && mark->value < value;) {
        if (is_waited_for(table, turn, mark->entry)) {
            return mark;
        }
    }
    return nullptr;
}

/* Finds a participant that has yet to report its stage for the turn's round, or returns NULL. One that has had an
 * attempt in that round owes no further report: a second attempt ignores the stages, and may never be requested. */
static const struct pool_mark *find_unreported(const struct lock_table *table, const struct turn *turn)
{
    const uint64_t epoch = job_epoch(table);
    struct pool_cursor at = pool_seek(table, (struct pool){POOL_REPORT, own_job(table), turn->round}, 0);
    for (const struct pool_mark *mark; (mark = pool_next(&at)) != nullptr && mark->value < epoch;) {
        bool has_started = table->numbers.rules_version >= RULES_VERSION_FINAL_REPORTS && mark->has_attempt;
        if (!has_started && is_waited_for(table, turn, mark->entry)) {
            return mark;
        }
    }
    return nullptr;
}

/* Finds a participant of a lower stage that has not finished its turn, or returns NULL. Normally only the turn's own
 * round is searched. But a trigger for the remaining hosts (`baton trigger --remaining`) is not given to participants
 * that still have an open firing. These participants must still succeed before later stages start, so for this kind of
 * trigger, other rounds are searched too. */
static const struct pool_mark *find_unfinished(const struct lock_table *table, const struct turn *turn)
{
    const struct pool of_any_round = pool_of(POOL_UNFINISHED, own_job(table));
    if (turn->is_for_remaining && table->numbers.rules_version < RULES_VERSION_OWN_ROUND) {
        return find_below(table, turn, of_any_round, turn->stage);
    }
    const struct pool_mark *mark =
        find_below(table, turn, (struct pool){POOL_UNFINISHED, own_job(table), turn->round}, turn->stage);
    if (mark != nullptr || !turn->is_for_remaining) {
        return mark;
    }
    struct pool_cursor at = pool_seek(table, of_any_round, 0);
    while ((mark = pool_next(&at)) != nullptr && mark->value < turn->stage) {
        if (mark->entry->succeeded_s < turn->began_s && is_waited_for(table, turn, mark->entry)) {
            return mark;
        }
    }
    return nullptr;
}

/* Whether to ignore a participant's failure in an earlier round (from feature version 7 on). The failure is ignored if
 * the participant is drained and has caused no halt. A drained participant cannot run again to make up for the failure,
 * and without a halt, nothing would show the operator what blocks the job. */
static bool is_fault_excused(const struct lock_table *table, const struct turn *turn,
                             const struct pool_entry *participant)
{
    return table->numbers.rules_version >= RULES_VERSION_OWN_ROUND && participant->is_drained &&
           participant->rolling.halt.token == 0 && participant->attempted_s < turn->planned_s;
}

static const struct pool_mark *find_fault(const struct lock_table *table, const struct turn *turn)
{
    const struct pool faults = pool_of(POOL_FAULT, own_job(table));
    const struct pool_mark *mark = pool_first(table, faults, 0);
    for (; mark != nullptr && mark->value < turn->stage; mark = pool_first(table, faults, mark->value + 1)) {
        const struct pool successes = {POOL_SUCCESS, own_job(table), mark->value};
        if (pool_first(table, successes, (uint64_t)turn->began_s * 1000) != nullptr) {
            continue;
        }
        /* Skip the draft's own participant. The pool may still list it under the stage that it had before its current
         * report. */
        struct pool_cursor at = pool_seek(table, faults, mark->value);
        for (const struct pool_mark *other; (other = pool_next(&at)) != nullptr && other->value == mark->value;) {
            if (!slice_equal(other->entry->id, table->draft.image.id) && !is_fault_excused(table, turn, other->entry)) {
                return other;
            }
        }
    }
    return nullptr;
}

static struct stage_hold hold_by(enum hold_kind kind, const struct pool_mark *mark)
{
    return (struct stage_hold){kind, rolling_stage(&mark->entry->rolling), mark->entry->host};
}

struct stage_hold stages_find_hold(const struct lock_table *table, const struct turn *turn)
{
    const struct slice job = own_job(table);
    if (table->draft.image.rolling.constraints.staging == STAGING_NONE &&
        pool_first(table, pool_of(POOL_STAGED, job), 0) == nullptr) {
        return (struct stage_hold){0};
    }
    const struct pool_mark *mark = find_unfinished(table, turn);
    if (mark != nullptr) {
        return hold_by(HOLD_STAGE, mark);
    }
    mark = find_unreported(table, turn);
    if (mark != nullptr) {
        return hold_by(HOLD_REPORT, mark);
    }
    mark = turn_is_planned(turn) ? find_below(table, turn, pool_of(POOL_CURSOR, job), (uint64_t)turn->planned_s + 1)
                                 : nullptr;
    if (mark != nullptr) {
        return hold_by(HOLD_TICK, mark);
    }
    mark = find_fault(table, turn);
    return mark != nullptr ? hold_by(HOLD_FAULT, mark) : (struct stage_hold){0};
}

/* ---- the order within a stage ---- */

static uint64_t count_below(const struct lock_table *table, struct pool pool, uint64_t value)
{
    return pool_count(table, pool, 0) - pool_count(table, pool, value);
}

static struct pool waiting_in(const struct lock_table *table, const struct turn *turn)
{
    return (struct pool){POOL_WAITING, own_job(table), turn->round};
}

uint64_t stages_count_ahead(const struct lock_table *table, const struct turn *turn)
{
    return pool_count(table, waiting_in(table, turn), pool_rank_of_stage(turn->stage)) -
           pool_count(table, waiting_in(table, turn), pool_rank(&table->draft.image, turn->stage));
}

uint64_t stages_count_unopened(const struct lock_table *table, const struct turn *turn)
{
    const struct schedule_image *image = &table->draft.image;
    if (!turn_is_planned(turn) || pool_rank(image, turn->stage) == pool_rank_of_stage(turn->stage)) {
        return 0;
    }
    const struct pool_entry *own = pools_find(table, image->id);
    bool counts_itself = own != nullptr && own->has_cursor && image->timetable.next_s <= turn->planned_s;
    return count_below(table, pool_of(POOL_CURSOR, own_job(table)), (uint64_t)turn->planned_s + 1) - counts_itself;
}

struct pool_cursor stages_seek_ahead(const struct lock_table *table, const struct turn *turn)
{
    return pool_seek(table, waiting_in(table, turn), pool_rank_of_stage(turn->stage));
}
