/* The checks of an acquire that need the record of firings: triggers, occurrences, timetables, windows, pauses and
 * attempts. acquire_decide has their order. */
#include "core/commands/acquire.h"
#include "core/commands/apply.h"
#include "core/ledger/declare.h"
#include "core/ledger/joined.h"
#include "core/ledger/outdated.h"
#include "core/model/feature_version.h"
#include "core/model/ledger.h"
#include "core/rolling/skips.h"
#include "core/store/downtime.h"
#include "core/store/draft.h"
#include "core/store/freezes.h"
#include "core/store/job.h"
#include "core/store/planned_pauses.h"

/* ---- triggers ---- */

void acquire_find_trigger(struct acquisition *acquisition, struct slice occurrence)
{
    if (acquisition->table->numbers.rules_version < RULES_VERSION_ROLLING ||
        !slice_begins(occurrence, slice_of(FIRING_TRIGGER_PREFIX))) {
        return;
    }
    size_t position = ledger_find(acquisition->draft, &(struct occurrence_key){.name = occurrence});
    if (position != LEDGER_NONE) {
        const struct firing_image *record = &acquisition->draft->firings[position];
        acquisition->trigger =
            (struct asked_trigger){.planned_s = record->rerun_of_s != 0 ? record->rerun_of_s : record->planned_s,
                                   .triggered_s = record->planned_s,
                                   .number = record->trigger,
                                   .is_solo = record->is_solo,
                                   .is_rerun = record->rerun_of_s != 0,
                                   .is_forced = record->is_forced && !firing_is_closed(record)};
    }
}

/* Refuses a rerun to a client that doesn't know `rerun_of`, because that client would do today's work instead of the
 * earlier firing's. This also finds the trigger and the turn, which later checks use. */
bool acquire_refuses_rerun(struct acquisition *acquisition)
{
    acquire_find_trigger(acquisition, acquisition->key.name);
    acquire_find_turn(acquisition);
    return acquire_refuses_request(acquisition, acquisition->trigger.is_rerun && !acquisition->command->knows_reruns,
                                   OUTCOME_RERUN_UNSUPPORTED);
}

/* ---- an occurrence that is done, running or out of attempts ---- */

/* Returns the run that completed the occurrence, if it is still kept. The occurrence's record names its newest run,
 * which is a different one if an earlier run reported its success late. */
static const struct run_image *run_of_success(struct acquisition *acquisition)
{
    const struct run_image *run = draft_find_run(acquisition->draft, acquisition->history.success->run_token);
    if (acquisition->table->numbers.rules_version < RULES_VERSION_FIRINGS ||
        (run != nullptr && run_closes_occurrence(run))) {
        return run;
    }
    return draft_find_runs(acquisition->draft, &acquisition->key).closing;
}

static struct occurrence_key key_of(const struct acquisition *acquisition, struct slice occurrence)
{
    return occurrence_key_of(occurrence, acquisition->table->numbers.rules_version);
}

/* Refuses a firing that may have run before a restore, with a code that every client takes as final. */
static bool acquire_refuses_doubt(struct acquisition *acquisition)
{
    const struct firing_request request = {.key = &acquisition->key, .facts = &acquisition->command->facts};
    acquisition->is_in_doubt = firing_is_in_doubt(acquisition->table, &request);
    return refuse_if(acquisition->is_in_doubt, acquisition, OUTCOME_ATTEMPTS_EXHAUSTED);
}

/* Refuses a firing that shares its run with one that has succeeded or has a live grant. */
static bool acquire_refuses_joined(struct acquisition *acquisition)
{
    struct schedule_draft *draft = acquisition->draft;
    for (const struct firing_image *other = nullptr;
         (other = joined_next(draft, &acquisition->key, other)) != nullptr;) {
        if (other->state == FIRING_SUCCEEDED) {
            acquisition->run = draft_find_run(draft, other->token);
            return refuse(acquisition, OUTCOME_OCCURRENCE_DONE);
        }
        if (other->state == FIRING_RUNNING || other->is_claimed) {
            return refuse(acquisition, OUTCOME_LOCK_HELD);
        }
    }
    return false;
}

static bool acquire_refuses_occurrence(struct acquisition *acquisition, struct occurrence_key asked)
{
    struct schedule_draft *draft = acquisition->draft;
    const struct table_image *numbers = &acquisition->table->numbers;
    const struct occurrence_key *key = &acquisition->key;
    const struct occurrence_history *history = &acquisition->history;
    acquisition->key = asked;
    acquisition->history = draft_find_history(draft, key, numbers->rules_version);
    if (history->success != nullptr) {
        acquisition->run = run_of_success(acquisition);
        return refuse(acquisition, OUTCOME_OCCURRENCE_DONE);
    }
    if (history->is_running) {
        return refuse(acquisition, OUTCOME_LOCK_HELD);
    }
    if (acquire_refuses_joined(acquisition)) {
        return true;
    }
    if (key->is_instant && !history->has_instant_record &&
        schedule_is_below_floor(&draft->image, key->instant, numbers)) {
        acquisition->run = draft_find_run_by_occurrence(draft, key, numbers->rules_version);
        acquisition->is_below_floor = true;
        return refuse(acquisition, OUTCOME_OCCURRENCE_DONE);
    }
    if (history->newest != nullptr) {
        acquisition->run = draft_find_run(draft, history->newest->run_token);
        if (history->is_stopped || history->attempts >= job_max_attempts(acquisition->table)) {
            return refuse(acquisition, OUTCOME_ATTEMPTS_EXHAUSTED);
        }
    }
    return acquire_refuses_doubt(acquisition);
}

/* ---- a firing that only the host's own timetable has ---- */

/* A host is called outdated here if the judgement of its declaration refuses it such a firing (ledger/declare.h). */

static bool is_from_outdated_host(const struct acquisition *acquisition)
{
    if (!acquisition->is_preview || acquisition->command->declaration == nullptr) {
        return acquisition->is_outdated;
    }
    const struct put_timetable_command put = acquire_as_put(acquisition->command);
    return timetable_judge_command(acquisition->table, acquisition->handle, &put).is_outdated;
}

/* Returns the instant that an outdated host means, if the timetable in force does not plan it. Otherwise returns 0. */
static int64_t find_stray_s(const struct acquisition *acquisition)
{
    int64_t stray_s = firing_stray_s(&acquisition->draft->image, &acquisition->command->facts);
    return stray_s != 0 && is_from_outdated_host(acquisition) ? stray_s : 0;
}

/* Checks the firing that an outdated host leaves to the service to name. A firing that was granted before the change
 * keeps its further attempts until its window ends. */
static bool acquire_refuses_named_stray(struct acquisition *acquisition, int64_t stray_s)
{
    const struct firing_image *granted = ledger_find_granted(acquisition->draft, stray_s);
    if (granted == nullptr || acquisition->table->numbers.wall_ms >= granted->window_end_ms) {
        return refuse(acquisition, OUTCOME_TIMETABLE_OUTDATED);
    }
    return acquire_refuses_occurrence(acquisition, key_of(acquisition, firing_name(granted, acquisition->name)));
}

/* Checks the instant that a host names itself, if the host is outdated. The leader may have evaluated another timetable
 * than the one in force, because it didn't know of an entry in flight. The client must then retry, both if
 * the host is outdated now and if it was when the leader computed the facts. */
static bool acquire_refuses_stray(struct acquisition *acquisition)
{
    const struct firing_facts *facts = &acquisition->command->facts;
    if (facts->hash != 0 && !firing_facts_hold(&acquisition->draft->image, facts)) {
        bool was_outdated = facts->stray_s != 0 && acquisition->table->numbers.rules_version >= RULES_VERSION_SIDES;
        return refuse_if(was_outdated || is_from_outdated_host(acquisition), acquisition, OUTCOME_NOT_READY);
    }
    int64_t stray_s = find_stray_s(acquisition);
    return refuse_if(stray_s != 0 && ledger_find_granted(acquisition->draft, stray_s) == nullptr, acquisition,
                     OUTCOME_TIMETABLE_OUTDATED);
}

/* ---- a firing that the service names ---- */

static bool is_enforced(const struct schedule_image *image)
{
    return image->has_timetable && image->timetable.definition.is_enforced;
}

static bool is_named_by_service(const struct acquire_command *command, const struct schedule_image *image)
{
    return command->wants_firing ||
           (is_enforced(image) && !command->is_endless && !slice_is_present(command->occurrence));
}

/* Checks the occurrence `key`. If the time zone's rules have changed, the same firing may already have been granted
 * under another instant. The acquire is then treated as a request for that instant, both in the checks and in a
 * grant. */
static bool acquire_refuses_instant(struct acquisition *acquisition, const struct occurrence_key *key)
{
    const struct acquire_command *command = acquisition->command;
    const struct firing_image *granted =
        firing_granted_elsewhere(acquisition->draft, key, &command->facts, !slice_is_present(command->occurrence));
    if (granted == nullptr) {
        return acquire_refuses_occurrence(acquisition, *key);
    }
    return acquire_refuses_occurrence(acquisition, key_of(acquisition, firing_name(granted, acquisition->name)));
}

static bool is_outside_window(const struct timetable_image *timetable, const struct firing_facts *facts,
                              int64_t wall_ms)
{
    return !facts->is_planned ||
           wall_ms >= firing_window_end_ms(&timetable->definition, facts->instant_s, facts->next_s) ||
           ledger_change_voids(timetable, facts->instant_s);
}

static bool acquire_refuses_planned(struct acquisition *acquisition)
{
    const struct firing_facts *facts = &acquisition->command->facts;
    int64_t stray_s = find_stray_s(acquisition);
    if (stray_s != 0) {
        return acquire_refuses_named_stray(acquisition, stray_s);
    }
    if (is_outside_window(&acquisition->draft->image.timetable, facts, acquisition->table->numbers.wall_ms)) {
        acquisition->next_s = facts->next_s;
        return refuse(acquisition, OUTCOME_OUTSIDE_WINDOW);
    }
    instant_render(facts->instant_s, acquisition->name);
    const struct occurrence_key key = key_of(acquisition, slice_of(acquisition->name));
    return acquire_refuses_instant(acquisition, &key);
}

static bool acquire_refuses_naming(struct acquisition *acquisition)
{
    const struct schedule_image *image = &acquisition->draft->image;
    if (!image->has_timetable) {
        return refuse(acquisition, OUTCOME_NO_TIMETABLE);
    }
    if (!firing_facts_hold(image, &acquisition->command->facts)) {
        return refuse(acquisition, OUTCOME_NOT_READY);
    }
    if (!acquire_refuses_planned(acquisition)) {
        return false;
    }
    const struct firing_image *trigger = firing_waiting_trigger(acquisition->table, acquisition->command->knows_reruns);
    if (acquisition->code == OUTCOME_LOCK_HELD || trigger == nullptr) {
        return true;
    }
    acquisition->code = OUTCOME_DONE;
    acquisition->run = nullptr;
    acquisition->is_below_floor = false;
    acquisition->is_in_doubt = false;
    acquisition->next_s = 0;
    return acquire_refuses_occurrence(acquisition, key_of(acquisition, firing_name(trigger, acquisition->name)));
}

/* ---- a firing that the client names ---- */

/* Under an enforced timetable, refuses an instant that is far in the future. Without an agreed wall clock, the leader's
 * own clock may be behind, and a wrong refusal would skip the firing for good. The refusal is then NOT_READY, so that
 * the client retries. */
static bool acquire_refuses_future(struct acquisition *acquisition, const struct occurrence_key *key)
{
    const struct schedule_image *image = &acquisition->draft->image;
    const struct table_image *numbers = &acquisition->table->numbers;
    if (!is_enforced(image) || numbers->rules_version < RULES_VERSION_GUARDED_FUTURE ||
        !firing_is_ahead(key, numbers->wall_ms)) {
        return false;
    }
    if (!numbers->wall_is_agreed) {
        return refuse(acquisition, OUTCOME_NOT_READY);
    }
    acquisition->is_too_early = true;
    acquisition->refused_wall_ms = acquisition->command->start_within_ms != 0 ? numbers->wall_ms : 0;
    acquisition->next_s = image->timetable.next_s;
    return refuse(acquisition, OUTCOME_OUTSIDE_WINDOW);
}

bool acquire_refuses_firing(struct acquisition *acquisition)
{
    const struct acquire_command *command = acquisition->command;
    if (is_named_by_service(command, &acquisition->draft->image)) {
        return acquire_refuses_naming(acquisition);
    }
    if (!slice_is_present(command->occurrence)) {
        return false;
    }
    const struct occurrence_key key = key_of(acquisition, command->occurrence);
    return acquire_refuses_future(acquisition, &key) || acquire_refuses_stray(acquisition) ||
           acquire_refuses_instant(acquisition, &key);
}

/* ---- the start window ---- */

/* An agent sends `start_within_ms` so that the cluster, rather than the host's own clock, decides whether the firing
 * may start now. */

/* Refuses as OUTSIDE_WINDOW. `wall_ms` is the cluster's time if that is the cause of the refusal, and otherwise 0. */
static bool refuse_at(struct acquisition *acquisition, int64_t wall_ms)
{
    acquisition->code = OUTCOME_OUTSIDE_WINDOW;
    acquisition->next_s = acquisition->draft->image.timetable.next_s;
    acquisition->refused_wall_ms = wall_ms;
    return true;
}

/* Refuses a firing that is too late or too early to start. Without an agreed wall clock, a planned firing is not
 * checked, so the host's clock decides. A host cannot tell the age of a trigger, so a trigger is then checked against
 * the table's estimate of the time. */
bool acquire_refuses_time(struct acquisition *acquisition)
{
    const struct table_image *numbers = &acquisition->table->numbers;
    int64_t within_ms = (int64_t)acquisition->command->start_within_ms;
    bool is_trigger = acquisition->trigger.number != 0;
    if (within_ms == 0 || !(is_trigger || (acquisition->key.is_instant && numbers->wall_is_agreed))) {
        return false;
    }
    int64_t wall_ms = table_estimated_wall_ms(numbers);
    int64_t late_ms =
        wall_ms - (is_trigger ? acquisition->trigger.triggered_s : acquisition->key.instant.seconds) * 1000;
    if (late_ms >= within_ms || (!is_trigger && late_ms < -FIRING_EARLY_MS)) {
        return refuse_at(acquisition, wall_ms);
    }
    acquisition->start_left_ms = (uint64_t)(within_ms - late_ms);
    return false;
}

/* Refuses a planned firing if the job was triggered after the end of the firing's window. That trigger makes up for the
 * firing. A host still requests the firing if its own `window` is longer, and it has not heard of the miss. */
bool acquire_refuses_replaced_firing(struct acquisition *acquisition)
{
    if (acquisition->command->start_within_ms == 0 || !acquisition->key.is_instant ||
        acquisition->table->numbers.rules_version < RULES_VERSION_REPLACED_FIRINGS) {
        return false;
    }
    struct schedule_draft *draft = acquisition->draft;
    size_t position = ledger_find_planned(draft, acquisition->key.instant.seconds);
    if (position == LEDGER_NONE) {
        return false;
    }
    const struct firing_image *firing = &draft->firings[position];
    for (const struct firing_image *newer = draft->firings; newer < firing; newer++) {
        if (newer->trigger != 0 && newer->planned_s * 1000 >= firing->window_end_ms) {
            return refuse_at(acquisition, 0);
        }
    }
    return false;
}

bool acquire_refuses_skipped_turn(struct acquisition *acquisition)
{
    const struct turn *turn = &acquisition->turn;
    if (acquisition->command->start_within_ms == 0 || turn->round == 0 || !turn_is_planned(turn)) {
        return false;
    }
    return (skips_cover_round(acquisition->table, turn->round) ||
            skips_have_closed(acquisition->table, turn->planned_s)) &&
           refuse_at(acquisition, 0);
}

/* ---- pauses ---- */

static bool acquire_refuses_planned_pause(struct acquisition *acquisition)
{
    if (acquisition->table->fleet.pauses.count == 0 || acquisition->trigger.is_forced) {
        return false;
    }
    int64_t instant_s = acquisition->key.is_instant ? acquisition->key.instant.seconds : 0;
    acquisition->pause = planned_pauses_find_blocking(acquisition->table, acquisition->command->schedule_id, instant_s);
    return refuse_if(acquisition->pause != nullptr, acquisition, OUTCOME_FROZEN);
}

/* Refuses if a freeze or a planned pause covers the schedule or its job. A forced trigger is blocked only by the freeze
 * that a restore sets, and a notifier's lock by none. */
bool acquire_refuses_freeze(struct acquisition *acquisition)
{
    if (schedule_is_notifier(acquisition->table, &acquisition->draft->image)) {
        return false;
    }
    acquisition->freeze = acquisition->trigger.is_forced
                              ? freezes_find_of_restore(acquisition->table)
                              : freezes_find_over(acquisition->table, acquisition->command->schedule_id);
    return refuse_if(acquisition->freeze != nullptr, acquisition, OUTCOME_FROZEN) ||
           acquire_refuses_planned_pause(acquisition);
}

/* ---- overlaps and further attempts ---- */

/* With `skips_overlap`, a firing is skipped if other runs hold the lock. Its parents and other conditions then don't
 * matter, so this check precedes theirs. Triggers and further attempts are never skipped. */
bool acquire_refuses_overlap(struct acquisition *acquisition)
{
    bool may_skip =
        acquisition->command->skips_overlap && acquisition->trigger.number == 0 && acquisition->history.attempts == 0;
    acquisition->is_overlap_skip = may_skip && acquire_refuses_slot(acquisition);
    return acquisition->is_overlap_skip;
}

uint64_t acquire_retry_delay_end_ms(const struct acquisition *acquisition)
{
    const struct schedule_image *image = &acquisition->draft->image;
    uint64_t delay_ms = image->has_timetable ? image->timetable.definition.retry_delay_ms : 0;
    if (delay_ms == 0 || acquisition->history.attempts == 0) {
        return 0;
    }
    const struct run_image *last = draft_find_runs(acquisition->draft, &acquisition->key).counted;
    return last == nullptr ? 0 : downtime_end_ms(&acquisition->table->numbers, last->ended_ms, delay_ms);
}

/* Refuses "release": false if the job allows several attempts or is rolling. That field makes an expiry count as a
 * success, but retries and the other hosts depend on the run's real result. */
bool acquire_refuses_planned_expiry(struct acquisition *acquisition)
{
    const struct lock_table *table = acquisition->table;
    if (!acquisition->command->lets_expire || (job_max_attempts(table) == 1 && !job_draft_is_rolling(table))) {
        return false;
    }
    acquisition->field = "release";
    return refuse(acquisition, OUTCOME_INVALID_FIELD);
}
