/* Applies a tick, by which the leader tells one timetable which of its planned instants have come due.
 *
 * A tick opens a ledger record for each due instant, records a gap of older ones as one range of misses, and moves the
 * timetable's cursor. It also closes open records that have no live grant: those whose window ended at least
 * FIRING_GRACE_MS ago, those in doubt after a restore, and the oldest planned ones while more than LIMIT_OPEN_FIRINGS
 * are open.
 *
 * An instant at or below the schedule's floor may have run. Such an instant gets a record only if its occurrence is
 * remembered, and a gap that begins there gets no range.
 *
 * A schedule with a timetable is never evicted. Instead, a tick may delete it once no host has requested its firings
 * for LIMIT_FORGET_MS. */
#include "core/commands/apply.h"
#include "core/ledger/cursor.h"
#include "core/ledger/local_time.h"
#include "core/ledger/lost_periods.h"
#include "core/ledger/parents.h"
#include "core/ledger/precedence.h"
#include "core/ledger/reboots.h"
#include "core/ledger/settle.h"
#include "core/ledger/view.h"
#include "core/model/feature_version.h"
#include "core/model/ledger.h"
#include "core/rolling/skips.h"
#include "core/store/draft.h"
#include "core/store/event.h"
#include "core/store/freezes.h"
#include "core/store/job.h"
#include "core/store/retention.h"

#define DOWN_AT_LEAST_MS 1000 /* an outage explains a miss if it lasts this long after the instant */

static int64_t local_of(const struct tick_command *command, size_t position)
{
    return command->locals_s != nullptr ? command->locals_s[position] : 0;
}

static bool is_well_formed(const struct tick_command *command)
{
    if (command->n_instants > LIMIT_TICK_INSTANTS || command->next_s < 0 || command->next_s > FIRING_NEVER_S) {
        return false;
    }
    int64_t earliest_s = command->expected_next_s;
    if (command->gap_count > 0) {
        if (command->gap_first_s < earliest_s || command->gap_last_s < command->gap_first_s ||
            command->gap_last_s >= command->next_s ||
            command->gap_count > (uint64_t)(command->gap_last_s - command->gap_first_s) + 1) {
            return false;
        }
        earliest_s = command->gap_last_s + 1;
    }
    for (size_t i = 0; i < command->n_instants; i++) {
        if (command->instants_s[i] < earliest_s || command->instants_s[i] >= command->next_s ||
            local_of(command, i) < 0 || local_of(command, i) >= FIRING_NEVER_S) {
            return false;
        }
        earliest_s = command->instants_s[i] + 1;
    }
    return true;
}

static bool is_current(const struct lock_table *table, const struct tick_command *command)
{
    const struct schedule_image *image = &table->draft.image;
    return table->numbers.wall_is_agreed && image->has_timetable &&
           command->expected_next_s == image->timetable.next_s &&
           command->hash == timetable_instants_hash(&image->timetable.definition) && is_well_formed(command);
}

/* ---- closing records ---- */

struct ticking {
    struct lock_table *table;
    const struct tick_command *command;
    bool has_closed;
    bool is_abandoned; /* no host has asked for a firing for LIMIT_FORGET_MS */
};

/* Returns the reason to record for a firing that no host has requested. No request is expected from a drained
 * participant, or for plain JOB if the job runs only on its participants. These two get a reason that status does not
 * report as a problem. */
static enum firing_reason reason_of_silence(const struct lock_table *table)
{
    if (job_participant_is_drained(table)) {
        return FIRING_REASON_DRAINED;
    }
    return job_runs_only_on_participants(table, table->draft.image.id) ? FIRING_REASON_SKIPPED
                                                                       : FIRING_REASON_NOBODY_ASKED;
}

/* Whether the firing is in doubt, and is missed for that reason. That is not so if it was left out anyway: it was
 * skipped, no host uses its schedule, or it came due in a pause that its hosts don't wait out. */
static bool doubt_explains_miss(const struct lock_table *table, const struct firing_image *record)
{
    const struct schedule_image *image = &table->draft.image;
    bool is_paused =
        record->reason == FIRING_REASON_FROZEN && record->trigger == 0 && image->timetable.definition.window_ms == 0;
    return record->is_in_doubt && firing_reason_is_miss(record->reason) && record->reason != FIRING_REASON_SKIPPED &&
           !is_paused && !job_runs_only_on_participants(table, image->id);
}

static void explain_closing(struct ticking *ticking, struct firing_image *record)
{
    struct timetable_image *timetable = &ticking->table->draft.image.timetable;
    if (doubt_explains_miss(ticking->table, record)) {
        record->reason = FIRING_REASON_SERVICE_DOWN;
        return;
    }
    if (record->reason == FIRING_REASON_NOBODY_ASKED && record->trigger == 0) {
        timetable->idle_since_s = timetable->idle_since_s != 0 ? timetable->idle_since_s : record->planned_s;
        ticking->is_abandoned |= (record->planned_s - timetable->idle_since_s) * 1000 >= (int64_t)LIMIT_FORGET_MS;
    }
    (void)firing_offer_reason(record, SOURCE_NO_CANDIDATE, reason_of_silence(ticking->table));
    if (ticking->table->numbers.rules_version >= RULES_VERSION_ROUNDS && job_participant_is_drained(ticking->table)) {
        (void)firing_offer_reason(record, SOURCE_DRAINED_IN_QUEUE, FIRING_REASON_DRAINED);
    }
    reboots_explain_miss(ticking->table, record);
}

static void close_record(struct ticking *ticking, size_t position)
{
    explain_closing(ticking, &ticking->table->draft.firings[position]);
    ticking->has_closed = true;
    firing_close(ticking->table, position);
}

static size_t oldest_to_close(const struct lock_table *table)
{
    const struct schedule_image *image = &table->draft.image;
    bool has_too_many = ledger_count_open(image) > LIMIT_OPEN_FIRINGS;
    for (size_t i = image->n_firings; i-- > 0;) {
        const struct firing_image *record = &image->firings[i];
        bool is_surplus = has_too_many && record->trigger == 0 && !record->is_ahead;
        if (firing_is_waiting(record) &&
            (is_surplus || record->is_in_doubt || table->numbers.wall_ms >= record->window_end_ms + FIRING_GRACE_MS)) {
            return i;
        }
    }
    return LEDGER_NONE;
}

static void close_due(struct ticking *ticking)
{
    for (size_t position; (position = oldest_to_close(ticking->table)) != LEDGER_NONE;) {
        close_record(ticking, position);
    }
}

/* ---- opening records ---- */

/* Whether an outage or a pause can be why a firing has not started. That is not so for the plain schedule JOB if the
 * job runs only on its participants, because no host would have requested the firing anyway. */
static bool may_be_hindered(const struct lock_table *table)
{
    return !job_runs_only_on_participants(table, table->draft.image.id);
}

static bool outage_explains(const struct ticking *ticking, int64_t from_ms, int64_t to_ms)
{
    const struct tick_command *command = ticking->command;
    return command->outage_to_ms != 0 && command->outage_from_ms <= from_ms && command->outage_to_ms >= to_ms &&
           (ticking->table->numbers.rules_version < RULES_VERSION_TICK_REASONS || may_be_hindered(ticking->table));
}

static bool may_have_run_unremembered(struct lock_table *table, int64_t planned_s)
{
    const struct occurrence_key key = {.is_instant = true, .instant.seconds = planned_s};
    return schedule_is_below_floor(&table->draft.image, key.instant, &table->numbers) &&
           draft_find_history(&table->draft, &key, RULES_VERSION_FIRINGS).newest == nullptr;
}

static void note_outage(const struct ticking *ticking, struct firing_image *record)
{
    int64_t from_ms = record->planned_s * 1000;
    int64_t until_ms = from_ms + DOWN_AT_LEAST_MS;
    if (outage_explains(ticking, from_ms, record->window_end_ms < until_ms ? record->window_end_ms : until_ms)) {
        (void)firing_offer_reason(record, SOURCE_NO_CANDIDATE, FIRING_REASON_SERVICE_DOWN);
    }
}

/* Gives the reason `frozen` to a firing that came due during a pause of its job, or of a job that it runs after. A
 * refused request would do the same, but the job's hosts may be off and send none. A pause that has ended leaves no
 * trace, so a tick that an outage has delayed can miss the pause. */
static void note_pause(struct lock_table *table, struct firing_image *record)
{
    const struct slice id = table->draft.image.id;
    if (table->numbers.rules_version < RULES_VERSION_TICK_REASONS || !may_be_hindered(table)) {
        return;
    }
    if (table->freezes.by_scope.count == 0 || record->reason != FIRING_REASON_NOBODY_ASKED) {
        return; /* avoid the search below, which unpacks every parent */
    }
    if (freeze_began_before(freezes_find_over(table, id), record->first_s * 1000)) {
        (void)firing_offer_reason(record, SOURCE_NO_CANDIDATE, FIRING_REASON_FROZEN);
        record->has_host_pause = freezes_pause_host(table, id, table->draft.image.rolling.constraints.job, nullptr);
        return;
    }
    const struct slice parent = parents_find_paused(table, record->first_s);
    if (slice_is_present(parent)) {
        firing_note_paused_parent(table, record, parent);
    }
}

/* Before feature version 9, a tick records a pause only for a job that is not rolling and whose host is in a planned
 * reboot. */
static void note_pause_during_reboot(const struct lock_table *table, struct firing_image *record)
{
    const struct schedule_image *image = &table->draft.image;
    if (table->numbers.rules_version < RULES_VERSION_TICK_REASONS && !schedule_has_job(image) &&
        firing_awaits_reboot(table, record) && freezes_find_over(table, image->id) != nullptr) {
        (void)firing_offer_reason(record, SOURCE_NO_CANDIDATE, FIRING_REASON_FROZEN);
    }
}

/* Updates a record that a request created before the tick for its instant. The firing is now known to be planned and
 * due, so from here on a failure of it counts as a problem like any other. */
static void mark_due(const struct ticking *ticking, struct firing_image *record)
{
    if (ticking->table->numbers.rules_version >= RULES_VERSION_KEPT_REASONS && !firing_has_been_missed(record)) {
        note_pause(ticking->table, record);
        note_outage(ticking, record);
    }
    record->is_unplanned = false;
    record->is_ahead = record->is_ahead && firing_is_closed(record);
}

/* Opens the ledger record of one instant. In `facts`, only `instant_s`, `next_s` and `local_s` are set. */
static void open_instant(const struct ticking *ticking, const struct firing_facts *facts)
{
    struct schedule_draft *draft = &ticking->table->draft;
    int64_t planned_s = facts->instant_s;
    size_t position = ledger_find_instant(draft, planned_s);
    if (position != LEDGER_NONE) {
        struct firing_image *known = &draft->firings[position];
        known->local_s = known->local_s != 0 ? known->local_s : facts->local_s;
        mark_due(ticking, known);
        return;
    }
    if (may_have_run_unremembered(ticking->table, planned_s) ||
        local_time_find_superseding(draft, facts, false) != LEDGER_NONE) {
        return;
    }
    struct firing_image record =
        firing_new(planned_s, firing_window_end_ms(&draft->image.timetable.definition, planned_s, facts->next_s));
    record.local_s = facts->local_s;
    record.is_in_doubt = lost_periods_overlap(&ticking->table->numbers, &record);
    note_pause(ticking->table, &record);
    note_pause_during_reboot(ticking->table, &record);
    note_outage(ticking, &record);
    firing_settle(ticking->table, ledger_insert(draft, &record));
}

/* Returns how many instants of the gap have a record of their own, and so are no part of its range of misses. Each
 * remembered occurrence within the gap gets a record first, and is assumed to be a planned instant. */
static uint64_t adopt_within_gap(const struct ticking *ticking)
{
    struct schedule_draft *draft = &ticking->table->draft;
    const struct tick_command *command = ticking->command;
    uint64_t n = 0;
    for (size_t i = 0; ledger_reach(draft, i) && draft->firings[i].planned_s >= command->gap_first_s; i++) {
        struct firing_image *record = &draft->firings[i];
        if (record->planned_s <= command->gap_last_s && record->trigger == 0 && !record->is_unplanned) {
            mark_due(ticking, record);
            n++;
        }
    }
    for (size_t i = 0; i < draft->image.n_occurrences; i++) {
        const struct occurrence_key key = occurrence_key_of_image(&draft->occurrences[i], RULES_VERSION_FIRINGS);
        int64_t planned_s = key.instant.seconds;
        if (key.is_instant && key.instant.nanoseconds == 0 && planned_s >= command->gap_first_s &&
            planned_s <= command->gap_last_s && ledger_find_instant(draft, planned_s) == LEDGER_NONE) {
            open_instant(ticking, &(struct firing_facts){.instant_s = planned_s, .next_s = planned_s + 1});
            n++;
        }
    }
    return n;
}

static void record_gap(struct ticking *ticking)
{
    struct lock_table *table = ticking->table;
    const struct tick_command *command = ticking->command;
    uint64_t n_recorded = adopt_within_gap(ticking);
    if (n_recorded >= command->gap_count ||
        schedule_is_below_floor(&table->draft.image, (struct instant){.seconds = command->gap_first_s},
                                &table->numbers)) {
        return;
    }
    int64_t next_s = command->n_instants > 0 ? command->instants_s[0] : command->next_s;
    struct firing_image range =
        firing_new(command->gap_last_s,
                   firing_window_end_ms(&table->draft.image.timetable.definition, command->gap_last_s, next_s));
    range.first_s = command->gap_first_s;
    range.count = command->gap_count - n_recorded;
    range.is_in_doubt = lost_periods_overlap(&table->numbers, &range);
    note_pause(table, &range);
    if (outage_explains(ticking, command->gap_last_s * 1000, command->gap_first_s * 1000)) {
        (void)firing_offer_reason(&range, SOURCE_NO_CANDIDATE, FIRING_REASON_SERVICE_DOWN);
    }
    close_record(ticking, ledger_insert(&table->draft, &range));
}

static void open_all(struct ticking *ticking)
{
    const struct tick_command *command = ticking->command;
    if (command->gap_count > 0) {
        record_gap(ticking);
    }
    for (size_t i = 0; i < command->n_instants; i++) {
        const struct firing_facts facts = {
            .instant_s = command->instants_s[i],
            .next_s = i + 1 < command->n_instants ? command->instants_s[i + 1] : command->next_s,
            .local_s = local_of(command, i),
        };
        open_instant(ticking, &facts);
    }
}

void apply_tick(struct lock_table *table, const struct tick_command *command, struct outcome *outcome)
{
    struct schedule_draft *draft = &table->draft;
    struct schedule_image *image = &draft->image;
    struct table_handle *handle = table_open_draft(table, command->schedule_id);
    if (!is_current(table, command)) {
        outcome->repeated = true;
        return;
    }
    struct ticking ticking = {.table = table, .command = command};
    if (command->expected_next_s == 0) {
        cursor_place(table, command->next_s);
    } else if (command->next_s < command->expected_next_s) {
        cursor_rewind(table, command->next_s);
    }
    open_all(&ticking);
    cursor_advance(draft, command->next_s);
    bool has_skips = skips_apply(table);
    close_due(&ticking);
    outcome->repeated = !has_skips && !ticking.has_closed && command->next_s == command->expected_next_s;
    if (ticking.is_abandoned && !image->has_policy && image->n_grants == 0 && image->rolling.halt.token == 0 &&
        !image->timetable.definition.is_enforced) {
        const struct timetable_plan plan = timetable_plan_of(draft);
        event_tell_unused(table, &plan);
        table_drop(table, handle);
    } else if (!outcome->repeated) {
        table_keep(table, handle, draft);
    }
}
