/* Applies a trigger, which opens its firing at the current time. The trigger's number is taken from the fencing tokens,
 * so its name "trigger-N" is never reused, not even after a purge or a restore.
 *
 * In a rolling job, all participants that have a timetable get the trigger under the same number. If one of them can't
 * take it, none gets it. A trigger can also be only for the *remaining* hosts (is_remaining). It then continues the
 * newest round that was for all hosts. So does a trigger with `seen_token` if some hosts don't need it (cover_of),
 * because the others must still wait for those of them that have an earlier stage. */
#include "core/commands/apply.h"
#include "core/ledger/joined.h"
#include "core/ledger/settle.h"
#include "core/ledger/view.h"
#include "core/model/feature_version.h"
#include "core/model/ledger.h"
#include "core/model/verdict.h"
#include "core/rolling/skips.h"
#include "core/store/draft.h"
#include "core/store/event.h"
#include "core/store/job.h"
#include "core/store/retention.h"
#include "core/store/view.h"

static const char *field_out_of_bounds(const struct trigger_command *command)
{
    if (command->idempotency_key.len < 1 || command->idempotency_key.len > LIMIT_OCCURRENCE_BYTES) {
        return "idempotency_key";
    }
    if (command->is_for_remaining && command->rerun_of_s != 0) {
        return "remaining";
    }
    if (command->actor.len > LIMIT_NAME_BYTES) {
        return "actor";
    }
    return command->reason.len > LIMIT_REASON_BYTES ? "reason" : nullptr;
}

static const struct firing_image *find_by_key(struct schedule_draft *draft, uint64_t key)
{
    for (size_t i = 0; ledger_reach(draft, i); i++) {
        if (draft->firings[i].trigger != 0 && draft->firings[i].trigger_key == key) {
            return &draft->firings[i];
        }
    }
    return nullptr;
}

static bool is_unfinished(const struct schedule_image *image, int64_t instant_s)
{
    for (size_t i = 0; instant_s != 0 && i < image->n_firings; i++) {
        const struct firing_image *record = &image->firings[i];
        if ((!firing_is_closed(record) || record->is_claimed) &&
            (record->trigger == 0 ? record->planned_s : record->rerun_of_s) == instant_s) {
            return true;
        }
    }
    return instant_s != 0 && instant_s == image->timetable.next_s; /* due, but its tick is yet to come */
}

/* Sets a refusal in `outcome` if the schedule in the open draft cannot take the trigger. It is the `n`th schedule to
 * get the trigger, so the state needs room for `n` records. */
static void check_target(const struct lock_table *table, bool no_growth, const struct trigger_command *command,
                         uint64_t n, struct outcome *outcome)
{
    const struct table_image *numbers = &table->numbers;
    const struct table_growth growth = {.bytes = n * COUNTED_FIRING_BYTES, .has_policy = table->draft.image.has_policy};
    if (!numbers->wall_is_agreed || numbers->wall_ms < 0 || numbers->wall_ms >= FIRING_NEVER_S * 1000) {
        outcome->code = OUTCOME_NOT_READY;
    } else if (command->rerun_of_s < 0 || command->rerun_of_s > numbers->wall_ms / 1000) {
        outcome_refuse_field(outcome, "rerun_of");
    } else if (is_unfinished(&table->draft.image, command->rerun_of_s)) {
        outcome->code = OUTCOME_FIRING_OPEN;
    } else if (ledger_count_triggers(&table->draft.image) >= LIMIT_TRIGGERS) {
        outcome->code = OUTCOME_CAPACITY;
        outcome->field = "triggers";
    } else if (no_growth || !table_has_room(table, growth) || numbers->next_token > LIMIT_NUMBER_MAX) {
        outcome->code = OUTCOME_CAPACITY;
    }
}

/* ---- the schedules that get the trigger ---- */

struct targets {
    struct job_walk walk;
    struct firing_image round;          /* the round that a trigger for the remaining hosts continues; else zero */
    const struct trigger_command *seen; /* leaves out the schedules that don't need this trigger; NULL: none */
};

static bool is_newer(const struct firing_image *a, const struct firing_image *b)
{
    return a->planned_s != b->planned_s ? a->planned_s > b->planned_s : a->trigger > b->trigger;
}

/* True if the open firing can no longer start: a pause has skipped its round, or the timetable has an explicit window
 * and the estimated run no longer fits into it. */
static bool is_too_late_to_start(const struct lock_table *table, const struct firing_image *record)
{
    if (skips_cover_round(table, firing_round(record))) {
        return true;
    }
    const struct timetable_image *timetable = &table->draft.image.timetable;
    return table->numbers.rules_version >= RULES_VERSION_OWN_ROUND && timetable->definition.window_ms != 0 &&
           table->numbers.wall_ms > record->window_end_ms - (int64_t)timetable->info.estimate_ms;
}

/* True if the schedule in the draft is one of the remaining hosts: it has not succeeded since the round began, and is
 * neither running nor still going to run. */
static bool is_remaining(struct lock_table *table, const struct firing_image *round)
{
    struct schedule_draft *draft = &table->draft;
    for (size_t i = 0; ledger_reach(draft, i) && !is_newer(round, &draft->firings[i]); i++) {
        const struct firing_image *record = &draft->firings[i];
        bool is_to_come = firing_is_waiting(record) ? firing_is_to_come(record) && !is_too_late_to_start(table, record)
                                                    : !firing_is_closed(record);
        if (!record->is_ahead && (record->state == FIRING_SUCCEEDED || is_to_come)) {
            return false;
        }
    }
    return true;
}

/* Whether the record is for the work that the trigger asks for. For a rerun, that is its firing and other reruns of
 * that firing. For any other trigger, only reruns of an older firing than the newest are other work. */
static bool does_same_work(struct schedule_draft *draft, const struct firing_image *record,
                           const struct trigger_command *command)
{
    if (command->rerun_of_s != 0) {
        return (record->trigger == 0 ? record->planned_s : record->rerun_of_s) == command->rerun_of_s;
    }
    return record->rerun_of_s == 0 || record->rerun_of_s == verdict_newest_instant_s(draft);
}

/* Whether the record makes the trigger needless. */
static enum trigger_cover cover_of(struct schedule_draft *draft, const struct firing_image *record,
                                   const struct trigger_command *command)
{
    if (!does_same_work(draft, record, command)) {
        return COVER_NONE;
    }
    switch (record->state) {
    case FIRING_RUNNING:
        return COVER_RUNNING;
    case FIRING_OPEN:
        return record->trigger > command->seen_token ? COVER_WAITING : COVER_NONE;
    case FIRING_SUCCEEDED:
        return record->token > command->seen_token ? COVER_SUCCEEDED : COVER_NONE;
    default:
        return COVER_NONE;
    }
}

/* Returns the record that best shows why the schedule in the draft doesn't need the trigger, or NULL if it needs it. */
static const struct firing_image *find_cover(struct schedule_draft *draft, const struct trigger_command *command)
{
    const struct firing_image *best = nullptr;
    enum trigger_cover best_cover = COVER_NONE;
    for (size_t i = 0; command->has_seen && ledger_reach(draft, i); i++) {
        enum trigger_cover cover = cover_of(draft, &draft->firings[i], command);
        if (cover > best_cover) {
            best = &draft->firings[i];
            best_cover = cover;
        }
    }
    return best;
}

/* Opens the next schedule that gets the trigger in the table's draft. Returns NULL if there is none left. */
static struct table_handle *next_target(struct lock_table *table, struct targets *targets)
{
    struct table_handle *handle = job_walk_next(table, &targets->walk);
    while (handle != nullptr &&
           (!table->draft.image.has_timetable || job_runs_only_on_participants(table, table->draft.image.id) ||
            (targets->round.planned_s != 0 && !is_remaining(table, &targets->round)) ||
            (targets->seen != nullptr && find_cover(&table->draft, targets->seen) != nullptr))) {
        handle = job_walk_next(table, &targets->walk);
    }
    return handle;
}

/* Returns the instant and trigger number of the job's newest round that was for all hosts, or zero if there is none. */
static struct firing_image find_newest_round(struct lock_table *table, struct targets all)
{
    struct schedule_draft *draft = &table->draft;
    struct firing_image newest = {0};
    while (next_target(table, &all) != nullptr) {
        for (size_t i = 0; ledger_reach(draft, i) && is_newer(&draft->firings[i], &newest); i++) {
            const struct firing_image *record = &draft->firings[i];
            if (!record->is_solo && record->continues_s == 0 && !record->is_ahead && !record->is_unplanned) {
                newest = (struct firing_image){.planned_s = record->planned_s, .trigger = record->trigger};
            }
        }
    }
    return newest;
}

/* ---- the command ---- */

static void show_firing(struct lock_table *table, const struct trigger_command *command,
                        const struct firing_image *record, struct outcome *outcome)
{
    table->outcome_firing = firing_view_of(&table->draft, record);
    table->outcome_firing.schedule_id = text_keep(table->deleted.id, command->schedule_id);
    outcome->firing = &table->outcome_firing;
}

/* Checks all schedules before any of them gets the trigger. If one already has a trigger with this idempotency key, the
 * outcome is a repeat that shows the first such record. Otherwise the outcome is the first refusal, if any. The key is
 * looked for in all of the job's schedules, not only those that would get the trigger now, since the original trigger
 * has changed which ones would. */
static void check_targets(struct lock_table *table, bool no_growth, const struct trigger_command *command, uint64_t key,
                          const struct targets *targets, struct outcome *outcome)
{
    uint32_t n = 0;
    uint32_t n_copies = 0;
    bool has_timetable = false;
    bool is_rolling = false;
    bool is_selective = command->is_for_remaining || command->has_seen;
    for (struct targets all = {.walk = targets->walk}; next_target(table, &all) != nullptr;) {
        const struct firing_image *copy =
            outcome->repeated && !is_selective ? nullptr : find_by_key(&table->draft, key);
        bool is_target = (targets->round.planned_s == 0 || is_remaining(table, &targets->round)) &&
                         find_cover(&table->draft, command) == nullptr;
        has_timetable = true;
        is_rolling = !slice_equal(table->draft.image.id, command->schedule_id);
        n += is_target;
        n_copies += copy != nullptr;
        if (copy != nullptr && !outcome->repeated) {
            *outcome = (struct outcome){.repeated = true};
            show_firing(table, command, copy, outcome);
        } else if (is_target && !outcome->repeated && outcome->code == OUTCOME_DONE) {
            check_target(table, no_growth, command, n, outcome);
        }
    }
    n = outcome->repeated && is_selective ? n_copies : n;
    if (n == 0) {
        outcome->code = has_timetable ? OUTCOME_NONE_REMAINING : OUTCOME_NO_TIMETABLE;
    }
    outcome->n_affected = is_rolling && outcome->code == OUTCOME_DONE ? n : 0;
}

/* Returns the outcome for the case that no schedule needs the trigger. Its `cover` is unset if no record covers it. */
static struct outcome find_job_cover(struct lock_table *table, const struct trigger_command *command)
{
    struct outcome found = {.repeated = true};
    struct targets all = {.walk = job_walk_begin(command->schedule_id)};
    while (command->has_seen && next_target(table, &all) != nullptr) {
        const struct firing_image *record = find_cover(&table->draft, command);
        found.n_affected += record != nullptr && !slice_equal(table->draft.image.id, command->schedule_id);
        if (record != nullptr && cover_of(&table->draft, record, command) > found.cover) {
            found.cover = cover_of(&table->draft, record, command);
            show_firing(table, command, record, &found);
        }
    }
    return found;
}

/* True if the draft already remembers an occurrence with this trigger's name. That can happen because fencing tokens
 * are predictable, and a client may use any name as an occurrence. */
static bool name_is_used(struct lock_table *table, uint64_t number)
{
    char name[FIRING_NAME_BYTES];
    const struct occurrence_key key = {.name = firing_name(&(struct firing_image){.trigger = number}, name)};
    return table->numbers.rules_version >= RULES_VERSION_GUARDED_FUTURE &&
           draft_find_history(&table->draft, &key, table->numbers.rules_version).newest != nullptr;
}

/* Takes the next fencing token as the trigger's number, skipping numbers whose names a target has already used. It
 * makes only one pass over the targets, to bound its cost. So a participant that was checked early may have used the
 * number that is finally chosen, but then only that participant loses the trigger. */
static uint64_t choose_number(struct lock_table *table, struct targets targets)
{
    while (next_target(table, &targets) != nullptr) {
        while (table->numbers.next_token < LIMIT_NUMBER_MAX && name_is_used(table, table->numbers.next_token)) {
            table->numbers.next_token++;
        }
    }
    return table->numbers.next_token++;
}

void apply_trigger(struct lock_table *table, bool no_growth, const struct trigger_command *command,
                   struct outcome *outcome)
{
    struct schedule_draft *draft = &table->draft;
    const char *field = field_out_of_bounds(command);
    if (field != nullptr) {
        outcome_refuse_field(outcome, field);
        return;
    }
    uint64_t key = checksum_64(command->idempotency_key.base, command->idempotency_key.len);
    struct targets targets = {.walk = job_walk_begin(command->schedule_id)};
    if (command->is_for_remaining) {
        targets.round = find_newest_round(table, targets);
    }
    check_targets(table, no_growth, command, key, &targets, outcome);
    if (outcome->repeated) {
        return;
    }
    const struct outcome covered = find_job_cover(table, command);
    if (outcome->code != OUTCOME_DONE) {
        *outcome = outcome->code == OUTCOME_NONE_REMAINING && covered.cover != COVER_NONE ? covered : *outcome;
        return;
    }
    struct firing_image record = firing_new(table->numbers.wall_ms / 1000, 0);
    record.continues_s = targets.round.planned_s;
    if (covered.cover != COVER_NONE && record.continues_s == 0) {
        int64_t round_s = find_newest_round(table, targets).planned_s;
        record.continues_s = round_s != 0 ? round_s : record.planned_s;
    }
    targets.seen = command;
    record.trigger = choose_number(table, targets);
    record.trigger_key = key;
    record.rerun_of_s = command->rerun_of_s;
    record.is_forced = command->is_forced;
    for (struct table_handle *handle; (handle = next_target(table, &targets)) != nullptr;) {
        record.is_solo = table->numbers.rules_version >= RULES_VERSION_ROUNDS &&
                         !slice_equal(schedule_job(&draft->image), command->schedule_id);
        record.window_end_ms = firing_trigger_window_end_ms(&draft->image.timetable.definition, table->numbers.wall_ms);
        record.joined_round =
            command->has_seen && command->rerun_of_s == 0 ? joined_choose_round(&draft->image, record.planned_s) : 0;
        (void)ledger_insert(draft, &record);
        draft->image.timetable.idle_since_s = 0;
        table_keep(table, handle, draft);
        const struct firing_event event = {
            .view = firing_view_of(draft, &record), .actor = command->actor, .reason = command->reason};
        event_tell_firing(table, EVENT_TRIGGERED, &event);
        if (outcome->firing == nullptr) {
            show_firing(table, command, &record, outcome);
        }
    }
}
