/* Opens and closes ledger records, on a tick and when a timetable ends. */
#include "contract_model_private.h"

#include <stdio.h>
#include <string.h>

#define TRIGGER_WINDOW_MS 3600000
#define EARLY_MS          60000 /* an ordinary request may come this long before its firing */

static bool is_unasked(const struct contract_firing *firing)
{
    return model_firing_is(firing, "open") && !firing->is_claimed &&
           (model_text_equal(firing->reason, "nobody_asked") || model_text_equal(firing->reason, "service_down"));
}

void model_ledger_drop_unasked(const struct contract_model *model, struct contract_schedule *schedule)
{
    for (size_t i = schedule->n_firings; i > 0; i--) {
        struct contract_firing *firing = &schedule->firings[i - 1];
        if (firing->trigger == 0 && is_unasked(firing) && firing->planned_s * 1000 > model->wall_ms - MODEL_CHANGE_MS) {
            model_ledger_remove(schedule, firing);
        }
    }
}

/* Notes a missed firing that no host asked for. Returns whether the timetable has been idle for long enough to
 * lapse. */
static bool note_idle(struct contract_timetable *timetable, const struct contract_firing *miss)
{
    if (miss->trigger != 0 || !model_text_equal(miss->reason, "nobody_asked")) {
        return false;
    }
    timetable->idle_since_s = timetable->idle_since_s == 0 ? miss->planned_s : timetable->idle_since_s;
    return (miss->planned_s - timetable->idle_since_s) * 1000 >= (int64_t)MODEL_FORGET_MS;
}

static void close_firing(struct contract_model *model, struct contract_schedule *schedule,
                         struct contract_firing *firing)
{
    model_ledger_enter(model, schedule, firing, firing->attempts > 0 ? "failed" : "missed");
}

void model_ledger_close_all(struct contract_model *model, struct contract_schedule *schedule)
{
    for (size_t i = schedule->n_firings; i > 0; i--) {
        struct contract_firing *firing = &schedule->firings[i - 1];
        if (model_firing_is(firing, "open") && !firing->is_claimed) {
            close_firing(model, schedule, firing);
        }
    }
    model_ledger_tidy(model, schedule);
}

size_t model_ledger_count_open(const struct contract_schedule *schedule)
{
    size_t n = 0;
    for (size_t i = 0; i < schedule->n_firings; i++) {
        const struct contract_firing *firing = &schedule->firings[i];
        n += model_firing_is(firing, "open") && firing->trigger == 0 && !firing->is_ahead;
    }
    return n;
}

void model_plan_trigger_now(const struct contract_model *model, const struct contract_schedule *schedule,
                            struct contract_firing *firing)
{
    int64_t window_ms = (int64_t)schedule->timetable.definition.window_ms;
    firing->planned_s = firing->first_s = model->wall_ms / 1000;
    firing->window_end_ms = model->wall_ms + (window_ms != 0 ? window_ms : TRIGGER_WINDOW_MS);
}

static void rewind_to(struct contract_model *model, struct contract_schedule *schedule, int64_t next_s,
                      int64_t early_until_s)
{
    for (size_t i = schedule->n_firings; i > 0; i--) {
        struct contract_firing *firing = &schedule->firings[i - 1];
        if (firing->planned_s < next_s || (firing->planned_s <= early_until_s && !model_firing_is_range(firing))) {
            continue;
        }
        bool is_ahead = firing->planned_s * 1000 > model->wall_ms + MODEL_AHEAD_MS;
        if (firing->trigger == 0 && firing->attempts == 0 && !firing->is_claimed) {
            model_ledger_remove(schedule, firing);
        } else if (firing->trigger == 0) {
            firing->is_ahead = firing->is_ahead || is_ahead;
        } else if (is_ahead) {
            struct contract_firing trigger = *firing;
            model_ledger_remove(schedule, firing);
            model_plan_trigger_now(model, schedule, &trigger);
            trigger.joined_s = 0;
            trigger.joined_trigger = 0;
            (void)model_ledger_add(schedule, &trigger);
        }
    }
    schedule->timetable.next_s = next_s;
    int64_t closed_s = schedule->timetable.last_closed_s;
    schedule->timetable.last_closed_s = closed_s < next_s || closed_s <= early_until_s ? closed_s : 0;
    schedule->timetable.idle_since_s = 0;
}

void model_ledger_place_cursor(struct contract_model *model, struct contract_schedule *schedule, int64_t next_s)
{
    int64_t early_until_s = (model->wall_ms + EARLY_MS) / 1000;
    rewind_to(model, schedule, next_s, early_until_s);
    for (size_t i = 0; i < schedule->n_firings; i++) {
        struct contract_firing *firing = &schedule->firings[i];
        firing->is_unplanned = firing->is_unplanned || (firing->trigger == 0 && firing->planned_s >= next_s &&
                                                        firing->planned_s > early_until_s);
    }
}

/* ---- a tick ---- */

static bool is_in_order(const struct contract_tick *tick)
{
    int64_t least_s = tick->expected_next_s;
    if (tick->gap_count > 0) {
        if (tick->gap_first_s < least_s || tick->gap_last_s < tick->gap_first_s) {
            return false;
        }
        least_s = tick->gap_last_s + 1;
    }
    for (size_t i = 0; i < tick->n_instants; i++) {
        if (tick->instants_s[i] < least_s) {
            return false;
        }
        least_s = tick->instants_s[i] + 1;
    }
    return tick->next_s >= least_s || (tick->gap_count == 0 && tick->n_instants == 0);
}

static bool has_no_reason_yet(const struct contract_firing *firing)
{
    return firing->reason != nullptr && model_text_equal(firing->reason, "nobody_asked") &&
           !model_firing_is(firing, "missed") && !firing->was_missed;
}

/* Whether an outage can be the reason for the schedule's misses. It can't for a plain JOB of which only the members
 * run. */
static bool suffers_outages(const struct contract_model *model, const struct contract_schedule *schedule)
{
    return !model_is_idle_job(model, schedule->id);
}

static void blame_outage(const struct contract_model *model, const struct contract_schedule *schedule,
                         const struct contract_tick *tick, struct contract_firing *firing)
{
    int64_t planned_ms = firing->planned_s * 1000;
    int64_t needed_ms = planned_ms + 1000 < firing->window_end_ms ? planned_ms + 1000 : firing->window_end_ms;
    if (tick->outage_from_ms <= planned_ms && tick->outage_to_ms >= needed_ms && has_no_reason_yet(firing) &&
        suffers_outages(model, schedule)) {
        firing->reason = "service_down";
    }
}

/* Gives the record the reason `frozen` if the schedule or a parent was paused. For a range, the pause must have begun
 * before its first instant. */
static void blame_pause(struct contract_model *model, struct contract_schedule *schedule,
                        struct contract_firing *firing)
{
    if (model_is_idle_job(model, schedule->id) || !has_no_reason_yet(firing)) {
        return;
    }
    const struct contract_freeze *freeze = model_freeze_of(model, schedule->id);
    char parent[CONTRACT_TEXT];
    if (freeze != nullptr && freeze->created_wall_ms < firing->first_s * 1000) {
        firing->reason = "frozen";
        firing->has_host_pause = model_has_host_pause(model, schedule);
    } else if (model_find_paused_parent(model, schedule->id, firing->first_s, parent)) {
        char message[CONTRACT_TEXT];
        (void)snprintf(message, sizeof message, "%.20s was paused", parent);
        firing->reason = "frozen";
        model_ledger_explain(schedule, firing, message);
    }
}

/* Updates a record that a request created before the tick reached its instant. */
static void adopt(struct contract_model *model, struct contract_schedule *schedule, const struct contract_tick *tick,
                  struct contract_firing *firing)
{
    firing->is_unplanned = false;
    firing->is_ahead = firing->is_ahead && model_firing_is_closed(firing);
    blame_pause(model, schedule, firing);
    blame_outage(model, schedule, tick, firing);
}

static void open_instant(struct contract_model *model, struct contract_schedule *schedule,
                         const struct contract_tick *tick, struct contract_facts facts)
{
    struct contract_firing *known = model_ledger_at(schedule, facts.instant_s);
    if (known != nullptr) {
        known->local_s = known->local_s == 0 ? facts.local_s : known->local_s;
        adopt(model, schedule, tick, known);
        return;
    }
    struct contract_firing firing = model_ledger_planned(schedule, facts.instant_s, facts.next_s);
    firing.local_s = facts.local_s;
    firing.is_in_doubt = model_is_in_doubt(model, &firing);
    char name[CONTRACT_TEXT];
    contract_firing_name(&firing, name);
    if (model_is_below_floor(model, schedule, name)) {
        return;
    }
    if (model_ledger_superseding(schedule, &facts, false) != nullptr) {
        model->counts.ticks_superseded++;
        return;
    }
    blame_pause(model, schedule, &firing);
    blame_outage(model, schedule, tick, &firing);
    model_ledger_settle(model, schedule, model_ledger_add(schedule, &firing));
}

/* Returns how many instants in the tick's gap have their own record. First opens one for each instant in the
 * occurrence memory. */
static uint64_t count_accounted(struct contract_model *model, struct contract_schedule *schedule,
                                const struct contract_tick *tick)
{
    uint64_t n = 0;
    for (size_t i = 0; i < schedule->n_occurrences; i++) {
        struct contract_instant at = schedule->occurrences[i].instant;
        if (at.is_valid && at.ns == 0 && at.s >= tick->gap_first_s && at.s <= tick->gap_last_s &&
            model_ledger_at(schedule, at.s) == nullptr) {
            open_instant(model, schedule, tick, (struct contract_facts){.instant_s = at.s, .next_s = at.s + 1});
        }
    }
    for (size_t i = 0; i < schedule->n_firings; i++) {
        struct contract_firing *firing = &schedule->firings[i];
        bool is_inside = firing->planned_s >= tick->gap_first_s && firing->planned_s <= tick->gap_last_s;
        if (is_inside && firing->trigger == 0 && !firing->is_unplanned) {
            adopt(model, schedule, tick, firing);
            n++;
        }
    }
    return n;
}

/* Closes a record with its final reason. Returns whether the timetable may lapse; a miss counts as idle even if a
 * drain or a reboot explains it. */
static bool close_by_tick(struct contract_model *model, struct contract_schedule *schedule,
                          struct contract_firing *firing)
{
    bool is_left_out = model_text_equal(firing->reason, "skipped") || model_is_idle_job(model, schedule->id) ||
                       (model_text_equal(firing->reason, "frozen") && firing->trigger == 0 &&
                        schedule->timetable.definition.window_ms == 0);
    if (firing->is_in_doubt && firing->attempts == 0 && !is_left_out) {
        firing->reason = "service_down";
        close_firing(model, schedule, firing);
        return false;
    }
    bool is_idle = note_idle(&schedule->timetable, firing);
    if (model_text_equal(firing->reason, "nobody_asked")) {
        firing->reason = model_is_drained_member(model, schedule) ? "drained"
                         : model_is_idle_job(model, schedule->id) ? "skipped"
                                                                  : "nobody_asked";
    }
    bool was_queued = model_text_equal(firing->reason, "group_full") || model_text_equal(firing->reason, "stage");
    if (was_queued && model_is_drained_member(model, schedule)) {
        firing->reason = "drained";
    }
    model_blame_reboot(model, schedule, firing);
    close_firing(model, schedule, firing);
    return is_idle;
}

static bool record_gap(struct contract_model *model, struct contract_schedule *schedule,
                       const struct contract_tick *tick)
{
    uint64_t accounted = tick->gap_count == 0 ? 0 : count_accounted(model, schedule, tick);
    if (accounted >= tick->gap_count ||
        model_floor_reaches(model, schedule, (struct contract_instant){.s = tick->gap_first_s})) {
        return false;
    }
    bool was_down = tick->outage_to_ms >= tick->gap_first_s * 1000 && tick->outage_from_ms <= tick->gap_last_s * 1000;
    struct contract_firing gap =
        model_ledger_planned(schedule, tick->gap_last_s, tick->n_instants > 0 ? tick->instants_s[0] : tick->next_s);
    gap.first_s = tick->gap_first_s;
    gap.count = tick->gap_count - accounted;
    gap.is_in_doubt = model_is_in_doubt(model, &gap);
    blame_pause(model, schedule, &gap);
    if (was_down && has_no_reason_yet(&gap) && suffers_outages(model, schedule)) {
        gap.reason = "service_down";
    }
    model->counts.gaps++;
    return close_by_tick(model, schedule, model_ledger_add(schedule, &gap));
}

static bool close_due(struct contract_model *model, struct contract_schedule *schedule, bool *has_closed)
{
    bool is_idle = false;
    size_t n_open = model_ledger_count_open(schedule);
    for (size_t i = schedule->n_firings; i > 0; i--) {
        struct contract_firing *firing = &schedule->firings[i - 1];
        bool is_counted = firing->trigger == 0 && !firing->is_ahead;
        bool is_due = firing->is_in_doubt || model->wall_ms >= firing->window_end_ms + MODEL_GRACE_MS;
        if (model_firing_is(firing, "open") && !firing->is_claimed &&
            (is_due || (is_counted && n_open > MODEL_OPEN_FIRINGS))) {
            n_open -= is_counted;
            *has_closed = true;
            is_idle = close_by_tick(model, schedule, firing) || is_idle;
        }
    }
    return is_idle;
}

/* Moves the cursor. The misses that it passes may then be merged into ranges. */
static void move_cursor(struct contract_schedule *schedule, int64_t next_s)
{
    for (size_t i = 0; i < schedule->n_firings; i++) {
        struct contract_firing *firing = &schedule->firings[i];
        if (firing->planned_s >= schedule->timetable.next_s) {
            REQUIRE(!model_firing_is_range(firing)); /* a range ahead of the cursor would hide future firings */
            firing->has_moved = firing->has_moved || firing->planned_s < next_s;
        }
    }
    schedule->timetable.next_s = next_s;
}

void model_tick(struct contract_model *model, const struct contract_command *command, struct contract_answer *answer)
{
    const struct contract_tick *tick = &command->tick;
    struct contract_schedule *schedule = model_schedule(model, command->name);
    answer->repeated = schedule == nullptr || !schedule->has_timetable || !model->wall_is_agreed ||
                       tick->rule != schedule->timetable.definition.rule ||
                       tick->expected_next_s != schedule->timetable.next_s || !is_in_order(tick);
    if (answer->repeated) {
        return;
    }
    if (tick->expected_next_s == 0) {
        model_ledger_place_cursor(model, schedule, tick->next_s);
    } else if (tick->next_s < tick->expected_next_s) {
        rewind_to(model, schedule, tick->next_s, 0);
        model->counts.rewinds++;
    }
    move_cursor(schedule, tick->next_s);
    bool is_idle = record_gap(model, schedule, tick);
    for (size_t i = 0; i < tick->n_instants; i++) {
        int64_t next_s = i + 1 < tick->n_instants ? tick->instants_s[i + 1] : tick->next_s;
        open_instant(
            model, schedule, tick,
            (struct contract_facts){.instant_s = tick->instants_s[i], .next_s = next_s, .local_s = tick->locals_s[i]});
    }
    bool has_closed = false;
    is_idle = close_due(model, schedule, &has_closed) || is_idle;
    answer->repeated = !has_closed && tick->next_s == tick->expected_next_s;
    model_ledger_tidy(model, schedule);
    if (is_idle && !schedule->has_policy && schedule->rolling.halt.token == 0 && model_live(schedule) == 0 &&
        !schedule->timetable.definition.is_enforced) {
        model_purge(model, schedule);
        model->events[model->n_events - 1].is_unused = true;
        model->counts.lapsed++;
    }
}
