/* The ledger: its records, and how runs and refusals change them. contract_model_tick.c opens and closes them. */
#include "contract_model_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define SINGLE_MISSES 16u

bool model_firing_is(const struct contract_firing *firing, const char *state)
{
    return model_text_equal(firing->state, state);
}

bool model_firing_is_closed(const struct contract_firing *firing)
{
    return !model_firing_is(firing, "open") && !model_firing_is(firing, "running");
}

bool model_firing_is_planned(const struct contract_firing *firing)
{
    return firing->trigger == 0 && !firing->is_unplanned && !firing->is_ahead;
}

bool model_firing_is_range(const struct contract_firing *firing)
{
    return firing->first_s != firing->planned_s;
}

bool model_firing_is_granted(const struct contract_firing *firing)
{
    return firing->attempts > 0 || firing->is_claimed;
}

void contract_firing_name(const struct contract_firing *firing, char name[CONTRACT_TEXT])
{
    time_t seconds = (time_t)firing->planned_s;
    struct tm tm;
    if (firing->trigger != 0) {
        (void)snprintf(name, CONTRACT_TEXT, "trigger-%llu", (unsigned long long)firing->trigger);
    } else {
        (void)strftime(name, CONTRACT_TEXT, "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&seconds, &tm));
    }
}

struct contract_firing_answer model_ledger_answer(const struct contract_schedule *schedule,
                                                  const struct contract_firing *firing)
{
    struct contract_firing_answer answer = {.firing = *firing};
    const struct contract_run *run = model_run((struct contract_schedule *)schedule, firing->token);
    if (model_firing_is(firing, "running")) {
        answer.firing.reason = nullptr;
    }
    model_text(answer.message, run == nullptr ? "" : run->report.message);
    const struct contract_firing_answer *note = &schedule->timetable.note;
    if (note->message[0] != '\0' && note->firing.planned_s == firing->planned_s &&
        note->firing.trigger == firing->trigger && answer.firing.reason != nullptr &&
        model_text_equal(note->firing.reason, firing->reason)) {
        model_text(answer.message, note->message);
    }
    return answer;
}

void model_ledger_explain(struct contract_schedule *schedule, const struct contract_firing *firing, const char *message)
{
    struct contract_firing_answer *note = &schedule->timetable.note;
    if (schedule->has_timetable && message[0] != '\0') {
        note->firing = *firing;
        model_text(note->message, message);
    }
}

bool contract_model_firing(const struct contract_model *model, const char *id, size_t position,
                           struct contract_firing_answer *firing)
{
    const struct contract_schedule *schedule = model_schedule((struct contract_model *)model, id);
    if (schedule == nullptr || position >= schedule->n_firings) {
        return false;
    }
    *firing = model_ledger_read(model, schedule, &schedule->firings[position]);
    return true;
}

/* ---- the list ---- */

struct contract_firing *model_ledger_at(struct contract_schedule *schedule, int64_t planned_s)
{
    for (size_t i = 0; i < schedule->n_firings; i++) {
        struct contract_firing *firing = &schedule->firings[i];
        if (firing->planned_s == planned_s && firing->trigger == 0 && !model_firing_is_range(firing)) {
            return firing;
        }
    }
    return nullptr;
}

const struct contract_firing *model_ledger_granted(const struct contract_schedule *schedule, int64_t planned_s)
{
    for (size_t i = 0; i < schedule->n_firings; i++) {
        const struct contract_firing *firing = &schedule->firings[i];
        if (firing->trigger == 0 && firing->planned_s == planned_s && model_firing_is_granted(firing)) {
            return firing;
        }
    }
    return nullptr;
}

struct contract_firing *model_ledger_range_around(struct contract_schedule *schedule, int64_t planned_s)
{
    for (size_t i = 0; i < schedule->n_firings; i++) {
        struct contract_firing *firing = &schedule->firings[i];
        if (model_firing_is_range(firing) && firing->first_s <= planned_s && planned_s <= firing->planned_s) {
            return firing;
        }
    }
    return nullptr;
}

struct contract_firing *model_ledger_find(struct contract_schedule *schedule, const char *occurrence)
{
    struct contract_instant instant = contract_instant_read(occurrence);
    if (instant.is_valid) {
        return instant.ns == 0 ? model_ledger_at(schedule, instant.s) : nullptr;
    }
    for (size_t i = 0; i < schedule->n_firings; i++) {
        char name[CONTRACT_TEXT];
        if (schedule->firings[i].trigger != 0) {
            contract_firing_name(&schedule->firings[i], name);
            if (model_text_equal(name, occurrence)) {
                return &schedule->firings[i];
            }
        }
    }
    return nullptr;
}

/* Lists the records whose local time is compared with that of the instant in `facts`, newest first, and returns
 * their number. */
static size_t list_comparable(struct contract_schedule *schedule, const struct contract_facts *facts,
                              struct contract_firing *list[MODEL_FIRINGS])
{
    size_t n = 0;
    for (size_t i = 0; facts->local_s != 0 && i < schedule->n_firings; i++) {
        struct contract_firing *firing = &schedule->firings[i];
        if (firing->local_s != 0 && !firing->is_unplanned && firing->planned_s != facts->instant_s) {
            if (firing->planned_s < facts->instant_s && firing->local_s < facts->local_s) {
                break;
            }
            list[n++] = firing;
        }
    }
    return n;
}

struct contract_firing *model_ledger_superseding(struct contract_schedule *schedule, const struct contract_facts *facts,
                                                 bool must_be_granted)
{
    struct contract_firing *list[MODEL_FIRINGS];
    size_t n = list_comparable(schedule, facts, list);
    for (size_t i = 0; i < n; i++) {
        bool has_overtaken = list[i]->local_s > facts->local_s && list[i]->planned_s < facts->next_s;
        if ((list[i]->local_s == facts->local_s || has_overtaken) &&
            (!must_be_granted || model_firing_is_granted(list[i]))) {
            return list[i];
        }
    }
    return nullptr;
}

struct contract_firing *model_ledger_twin(struct contract_schedule *schedule, const struct contract_facts *facts)
{
    struct contract_firing *list[MODEL_FIRINGS];
    size_t n = list_comparable(schedule, facts, list);
    for (size_t i = 0; i < n; i++) {
        int64_t shift_s = facts->instant_s - list[i]->planned_s;
        int64_t interval_s = shift_s > 0 ? facts->next_s - facts->instant_s : facts->instant_s - facts->previous_s;
        if (list[i]->local_s == facts->local_s && llabs(shift_s) < interval_s) {
            return list[i];
        }
    }
    return nullptr;
}

static bool is_newer(const struct contract_firing *a, const struct contract_firing *b)
{
    return a->planned_s != b->planned_s ? a->planned_s > b->planned_s
           : a->trigger != b->trigger   ? a->trigger > b->trigger
                                        : a->first_s >= b->first_s;
}

struct contract_firing *model_ledger_add(struct contract_schedule *schedule, const struct contract_firing *firing)
{
    REQUIRE(schedule->n_firings < _Countof(schedule->firings));
    size_t at = schedule->n_firings++;
    for (; at > 0 && !is_newer(&schedule->firings[at - 1], firing); at--) {
        schedule->firings[at] = schedule->firings[at - 1];
    }
    schedule->firings[at] = *firing;
    return &schedule->firings[at];
}

void model_ledger_remove(struct contract_schedule *schedule, struct contract_firing *firing)
{
    size_t behind = (size_t)(&schedule->firings[--schedule->n_firings] - firing);
    memmove(firing, firing + 1, behind * sizeof *firing);
}

struct contract_firing model_ledger_planned(const struct contract_schedule *schedule, int64_t planned_s, int64_t next_s)
{
    int64_t window_ms = (int64_t)schedule->timetable.definition.window_ms;
    return (struct contract_firing){.planned_s = planned_s,
                                    .first_s = planned_s,
                                    .count = 1,
                                    .window_end_ms = window_ms != 0 ? planned_s * 1000 + window_ms : next_s * 1000,
                                    .state = "open",
                                    .reason = "nobody_asked"};
}

bool model_ledger_is_over(const struct contract_model *model, const struct contract_schedule *schedule,
                          const struct contract_firing *firing)
{
    return !schedule->has_timetable || (model->wall_is_agreed && model->wall_ms >= firing->window_end_ms);
}

static void announce(struct contract_model *model, struct contract_schedule *schedule,
                     const struct contract_firing *firing)
{
    bool is_missed = model_firing_is(firing, "missed");
    model_tell(model, is_missed ? CONTRACT_EVENT_MISSED : CONTRACT_EVENT_FAILED, schedule->id)->firing =
        model_ledger_read(model, schedule, firing);
    *(is_missed ? &model->counts.firings_missed : &model->counts.firings_failed) += 1;
}

void model_ledger_enter(struct contract_model *model, struct contract_schedule *schedule,
                        struct contract_firing *firing, const char *state)
{
    struct contract_timetable *timetable = &schedule->timetable;
    firing->was_missed = firing->was_missed || model_firing_is(firing, "missed");
    bool is_news = !model_firing_is(firing, state) && !(firing->was_missed && model_text_equal(state, "missed"));
    firing->state = state;
    firing->has_moved = true;
    firing->is_excused &= model_text_equal(state, "missed");
    firing->is_given_up &= model_text_equal(state, "open");
    firing->is_paused_later &= model_text_equal(state, "open");
    if (is_news && (model_firing_is(firing, "missed") || model_firing_is(firing, "failed"))) {
        announce(model, schedule, firing);
    }
    if (model_firing_is_closed(firing) && firing->trigger == 0 && !firing->is_ahead && !firing->is_unplanned &&
        firing->planned_s > timetable->last_closed_s) {
        timetable->last_closed_s = firing->planned_s;
    }
}

/* ---- settling ---- */

/* The newest kept run of the occurrence for which `matches` holds; NULL: none. */
static const struct contract_run *newest_run(const struct contract_schedule *schedule, const char *occurrence,
                                             bool (*matches)(const struct contract_run *))
{
    for (size_t i = schedule->n_runs; i > 0; i--) {
        const struct contract_run *run = &schedule->runs[i - 1];
        if (matches(run) && model_is_same_occurrence(run->body.occurrence, occurrence)) {
            return run;
        }
    }
    return nullptr;
}

static bool is_running(const struct contract_run *run)
{
    return run->outcome == CONTRACT_RUNNING;
}

static void attribute(struct contract_firing *firing, const struct contract_run *run)
{
    if (run == nullptr) {
        return;
    }
    firing->token = run->token;
    model_text(firing->holder, run->body.holder);
    firing->started_wall_ms = run->acquired_wall_ms;
    firing->ended_wall_ms = run->ended_wall_ms;
    firing->has_exit_code = run->report.has_exit_code;
    firing->exit_code = run->report.exit_code;
    firing->is_unreported = contract_run_is_unreported(run);
}

static bool is_failure(const char *reason)
{
    return reason != nullptr &&
           strstr("exit_code holder_lost revoked interrupted max_runtime stopped unverified", reason) != nullptr;
}

const char *model_reason_of(const struct contract_run *run)
{
    if (run != nullptr && run->outcome == CONTRACT_REVOKED) {
        return "revoked";
    }
    if (run != nullptr && (run->outcome == CONTRACT_FAILED || run->late_outcome == CONTRACT_FAILED)) {
        return run->report.failure != nullptr ? run->report.failure : "exit_code";
    }
    bool is_unverified =
        run != nullptr && run->report.failure != nullptr && model_text_equal(run->report.failure, "unverified");
    return is_unverified ? "unverified" : "holder_lost";
}

static bool is_miss(const char *reason)
{
    return reason != nullptr && !is_failure(reason);
}

/* Whether the holder released the run with `reason=returned`, which the Raft log encodes as nobody_asked. */
bool model_run_was_returned(const struct contract_run *run)
{
    return run != nullptr && run->report.failure != nullptr && model_text_equal(run->report.failure, "nobody_asked");
}

static bool is_any(const struct contract_run *run)
{
    (void)run;
    return true;
}

/* Returns the new reason for a record that has a miss's reason, although its newest run was granted in time. `run` is
 * NULL if that run is no longer kept. */
static const char *reason_after(const struct contract_firing *firing, const struct contract_run *run)
{
    if (run != nullptr && (run->report.has_exit_code || run->report.message[0] != '\0')) {
        return "could_not_start";
    }
    if (strstr("nobody_asked drained skipped", firing->reason) == nullptr) {
        return firing->reason;
    }
    if (run == nullptr) {
        return "could_not_start";
    }
    int64_t resumed_wall_ms = run->ended_wall_ms - (int64_t)(run->ended_ms - run->granted_ms);
    bool was_down = resumed_wall_ms >= run->acquired_wall_ms + MODEL_SHORTEST_OUTAGE_MS;
    return was_down && resumed_wall_ms >= firing->window_end_ms ? "service_down" : "could_not_start";
}

bool model_is_skip_in_stage(const struct contract_schedule *schedule, const char *reason)
{
    return model_text_equal(reason, "skipped") && schedule->rolling.constraints.staging != CONTRACT_UNSTAGED;
}

static void record_decline(struct contract_schedule *schedule, struct contract_firing *firing,
                           const struct contract_report *report)
{
    const char *stronger =
        model_text_equal(report->failure, "skipped") ? "could_not_start declined service_down" : "could_not_start";
    if (firing->reason == nullptr || strstr(stronger, firing->reason) == nullptr ||
        model_is_skip_in_stage(schedule, report->failure)) {
        firing->reason = report->failure;
        model_ledger_explain(schedule, firing, report->message);
    }
}

static bool is_skipped(const struct contract_firing *firing)
{
    return firing->reason != nullptr && model_text_equal(firing->reason, "skipped");
}

bool model_ledger_skip_closes(const struct contract_schedule *schedule, const struct contract_firing *firing)
{
    return schedule->rolling.is_member && firing->trigger != 0 && is_skipped(firing);
}

static void settle_unattempted(struct contract_model *model, struct contract_schedule *schedule,
                               struct contract_firing *firing, const struct contract_run *newest, bool is_stopped)
{
    if (firing->is_unplanned || (firing->is_ahead && firing->planned_s >= schedule->timetable.next_s)) {
        model_ledger_remove(schedule, firing);
        return;
    }
    attribute(firing, &(struct contract_run){0});
    bool was_missed = model_firing_is(firing, "missed") || firing->was_missed;
    bool is_missed = was_missed || model_ledger_is_over(model, schedule, firing);
    bool has_declined = newest != nullptr && is_miss(newest->report.failure) && !model_run_was_returned(newest);
    if (is_stopped) {
        firing->reason = is_skipped(firing)                         ? "skipped"
                         : model_is_drained_member(model, schedule) ? "drained"
                                                                    : "cancelled";
        is_missed = true;
    } else if (has_declined && !is_miss(firing->reason)) {
        record_decline(schedule, firing, &newest->report);
        is_missed |= model_ledger_skip_closes(schedule, firing);
    } else if (!is_miss(firing->reason)) {
        firing->reason = "could_not_start";
    } else if (was_missed || (newest != nullptr && newest->acquired_wall_ms >= firing->window_end_ms)) {
        is_missed = was_missed || !schedule->has_timetable;
    } else if (has_declined) {
        record_decline(schedule, firing, &newest->report);
        is_missed |= model_ledger_skip_closes(schedule, firing);
    } else if (!model_run_was_returned(newest)) {
        firing->reason = reason_after(firing, newest);
    }
    model_ledger_enter(model, schedule, firing, is_missed ? "missed" : "open");
}

/* A late report replaces the presumed success, also in the firings that share the run. */
static void withdraw_success(struct contract_schedule *schedule, const struct contract_firing *firing, const char *name)
{
    for (struct contract_firing *at = schedule->firings; at < schedule->firings + schedule->n_firings; at++) {
        if (at->is_unreported && at->token == firing->token && (at == firing || model_shares_run(schedule, name, at))) {
            at->is_unreported = false;
            at->state = "open";
            at->reason = "holder_lost";
            at->was_missed = false;
        }
    }
}

static void share_success(struct contract_model *model, struct contract_schedule *schedule, const char *name,
                          const struct contract_run *success)
{
    for (struct contract_firing *at = schedule->firings; at < schedule->firings + schedule->n_firings; at++) {
        if (!model_firing_is(at, "succeeded") && model_shares_run(schedule, name, at)) {
            at->attempts = at->attempts > 0 ? at->attempts : 1;
            at->is_claimed = false;
            at->reason = nullptr;
            attribute(at, success);
            model_ledger_enter(model, schedule, at, "succeeded");
        }
    }
}

void model_ledger_settle(struct contract_model *model, struct contract_schedule *schedule,
                         struct contract_firing *firing)
{
    char name[CONTRACT_TEXT];
    if (firing == nullptr) {
        return;
    }
    contract_firing_name(firing, name);
    const struct contract_occurrence *occurrence = model_occurrence(schedule, name);
    const struct contract_run *presumed = firing->is_unreported ? model_run(schedule, firing->token) : nullptr;
    if (presumed != nullptr && presumed->late_outcome != CONTRACT_NOTHING && occurrence != nullptr) {
        withdraw_success(schedule, firing, name);
    }
    if (model_firing_is(firing, "succeeded")) {
        bool was_given_back =
            occurrence != nullptr && occurrence->has_succeeded && occurrence->attempts < firing->attempts;
        firing->attempts = was_given_back ? occurrence->attempts : firing->attempts;
        return;
    }
    const struct contract_run *success = newest_run(schedule, name, model_run_has_closed);
    const struct contract_run *running = newest_run(schedule, name, is_running);
    if (occurrence == nullptr && success == nullptr) {
        return;
    }
    bool is_claimed = running != nullptr && running->is_unconfirmed;
    firing->attempts = occurrence == nullptr ? firing->attempts : occurrence->attempts - is_claimed;
    firing->is_claimed = false;
    if (firing->attempts == 0 &&
        (success != nullptr || occurrence->has_succeeded || (running != nullptr && !is_claimed))) {
        firing->attempts = 1; /* the occurrence memory was cleared since the grant */
    }
    if (success != nullptr || occurrence->has_succeeded) {
        firing->reason = nullptr;
        attribute(firing, success);
        model_ledger_enter(model, schedule, firing, "succeeded");
        share_success(model, schedule, name, success);
    } else if (is_claimed) {
        firing->is_claimed = true;
        firing->is_given_up = false;
    } else if (running != nullptr) {
        firing->reason = is_miss(firing->reason) ? firing->reason : nullptr;
        attribute(firing, running);
        model_ledger_enter(model, schedule, firing, "running");
    } else if (firing->attempts > 0) {
        const struct contract_run *last = newest_run(schedule, name, model_run_counts);
        firing->reason = last != nullptr || !is_failure(firing->reason) ? model_reason_of(last) : firing->reason;
        firing->reason = occurrence->is_stopped ? "stopped" : firing->reason;
        attribute(firing, last);
        bool is_failed = occurrence->is_stopped || firing->attempts >= model_attempts_allowed(model, schedule) ||
                         model_ledger_is_over(model, schedule, firing);
        model_ledger_enter(model, schedule, firing, is_failed ? "failed" : "open");
    } else {
        settle_unattempted(model, schedule, firing, newest_run(schedule, name, is_any), occurrence->is_stopped);
    }
}

void model_ledger_settle_occurrence(struct contract_model *model, struct contract_schedule *schedule,
                                    const char *occurrence)
{
    if (schedule->n_firings > 0) {
        model_ledger_settle(model, schedule, model_ledger_find(schedule, occurrence));
    }
}

/* ---- bounds ---- */

static bool is_plain_miss(const struct contract_schedule *schedule, const struct contract_firing *firing)
{
    return model_firing_is(firing, "missed") && firing->trigger == 0 && !firing->is_ahead && !firing->is_unplanned &&
           !firing->is_claimed && schedule->has_timetable && firing->planned_s < schedule->timetable.next_s;
}

static void collapse_misses(struct contract_model *model, struct contract_schedule *schedule)
{
    for (size_t i = 0; i < schedule->n_firings; i++) {
        struct contract_firing *row = &schedule->firings[i];
        uint64_t count = 0;
        size_t n = 0;
        bool has_moved = false;
        while (i + n < schedule->n_firings && is_plain_miss(schedule, &row[n]) &&
               model_text_equal(row[n].reason, row->reason) && row[n].is_excused == row->is_excused &&
               model_firing_is_host_paused(&row[n]) == model_firing_is_host_paused(row)) {
            has_moved = has_moved || row[n].has_moved;
            count += row[n++].count;
        }
        if (!has_moved || n < 2 || count <= SINGLE_MISSES) {
            continue;
        }
        struct contract_firing range = {.planned_s = row->planned_s,
                                        .first_s = row->first_s,
                                        .count = count,
                                        .window_end_ms = row->window_end_ms,
                                        .state = "missed",
                                        .reason = row->reason,
                                        .is_excused = row->is_excused,
                                        .has_host_pause = row->has_host_pause,
                                        .is_in_doubt = row->is_in_doubt};
        for (; n > 1; n--) {
            range.first_s = row[1].first_s < range.first_s ? row[1].first_s : range.first_s;
            model_ledger_remove(schedule, &row[1]);
        }
        *row = range;
        model->counts.misses_collapsed++;
    }
}

/* Returns the record to evict if more than `most` records have the given `is_ahead`, or else NULL. */
static struct contract_firing *surplus(struct contract_schedule *schedule, bool is_ahead, size_t most)
{
    struct contract_firing *next = nullptr;
    size_t n = 0;
    for (size_t i = 0; i < schedule->n_firings; i++) {
        struct contract_firing *firing = &schedule->firings[i];
        if (firing->is_ahead != is_ahead) {
            continue;
        }
        n++;
        if (next == nullptr || (is_ahead ? firing->token - 1 <= next->token - 1
                                         : model_firing_is_closed(firing) || !model_firing_is_closed(next))) {
            next = firing;
        }
    }
    if (n <= most) {
        return nullptr;
    }
    struct contract_firing *last = &schedule->firings[schedule->n_firings - 1];
    /* The oldest record goes first, even if it is ahead. */
    return !is_ahead && model_firing_is_closed(last) ? last : next;
}

void model_ledger_tidy(struct contract_model *model, struct contract_schedule *schedule)
{
    struct contract_firing *firing;
    collapse_misses(model, schedule);
    for (size_t i = 0; i < schedule->n_firings; i++) {
        schedule->firings[i].has_moved = false;
    }
    while ((firing = surplus(schedule, false, CONTRACT_FIRINGS)) != nullptr ||
           (firing = surplus(schedule, true, CONTRACT_AHEAD_FIRINGS)) != nullptr) {
        model_ledger_remove(schedule, firing);
        model->counts.firings_dropped++;
    }
}
