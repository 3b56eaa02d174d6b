/* Which firings a job's ledger must account for, through every change of its timetable. Nothing here asks the model.
 *
 * An instant is *due* once a tick has passed it or a request has made its record. It stays due until the end, unless a change or a
 * deletion of the timetable drops it, which is allowed only while its record is open and nobody has run it. */
#include <string.h>

#include "audit_private.h"

#define TICK_LATE_MS 6000

/* ---- the instants that are due ---- */

static bool is_due(const struct followed_job *job, int64_t planned_s)
{
    for (size_t i = job->n_due; i > 0; i--) {
        if (job->due[i - 1].planned_s == planned_s) {
            return true;
        }
    }
    return false;
}

static void add_due(struct followed_job *job, int64_t planned_s)
{
    if (!is_due(job, planned_s)) {
        job->due = audit_grow(job->due, job->n_due, &job->due_capacity, sizeof *job->due);
        job->due[job->n_due++] = (struct due){.planned_s = planned_s, .window_ms = job->longest_window_ms};
    }
}

/* Checks that a tick continues from the cursor without skipping an instant, and opens no future firing. */
void audit_hear_tick(struct audit *audit, struct followed_job *job, const struct tick_command *tick)
{
    int64_t period_s = job->timetable.period_s;
    int64_t at_s = tick->expected_next_s;
    bool is_right = period_s != 0 && at_s == job->next_s && tick->next_s % period_s == 0;
    if (tick->gap_count > 0) {
        is_right = is_right && tick->gap_first_s == at_s;
        at_s += (int64_t)tick->gap_count * period_s;
        is_right = is_right && tick->gap_last_s == at_s - period_s;
    }
    for (size_t i = 0; i < tick->n_instants; i++, at_s += period_s) {
        is_right = is_right && tick->instants_s[i] == at_s;
    }
    is_right = is_right && (tick->expected_next_s == 0 || tick->next_s == at_s || !audit->clocks_are_sound);
    bool is_early = (tick->next_s - period_s) * 1000 > true_wall_ms(audit->world) + AUDIT_CLOCK_ERROR_MS;
    if (!is_right || (is_early && audit->clocks_are_sound)) {
        sim_fail(audit->world, "the tick of %s from %" PRId64 " to %" PRId64 " skips or invents a firing",
                 job->job->name, tick->expected_next_s, tick->next_s);
        return;
    }
    for (int64_t s = job->next_s; audit->clocks_are_sound && s != 0 && s < tick->next_s; s += period_s) {
        add_due(job, s);
    }
    job->may_add = job->may_add || job->next_s == 0; /* requests may have made records before the cursor was placed */
    job->next_s = tick->next_s;
    job->ticked_wall_ms = audit->agreed_wall_ms;
    audit->counts->ticks++;
    audit->counts->ticks_with_gap += tick->gap_count > 0;
}

/* ---- changes ---- */

/* A new expression starts with its first instant after the time of the entry. */
static void move_cursor(struct audit *audit, struct followed_job *job, int64_t next_s)
{
    int64_t period_s = job->timetable.period_s;
    int64_t ahead_ms = next_s * 1000 - audit->hearing.wall_ms;
    if (next_s != 0 && audit->clocks_are_sound &&
        (next_s % period_s != 0 || ahead_ms <= -1000 || ahead_ms > period_s * 1000)) {
        sim_fail(audit->world, "%s fires every %" PRId64 " s from now on, and first in %" PRId64 " ms", job->job->name,
                 period_s, ahead_ms);
    }
    job->next_s = next_s;
    job->may_drop = true;
}

void audit_hear_declaration(struct audit *audit, struct followed_job *job, const struct declaration *declaration,
                            const struct firing_facts *facts)
{
    const struct timetable_definition *definition = &declaration->definition;
    int64_t before_s = job->timetable.period_s;
    job->timetable =
        (struct job_timetable){.period_s = definition->every_ms != 0 ? (int64_t)definition->every_ms / 1000 : 60,
                               .window_ms = definition->window_ms,
                               .max_attempts = definition->max_attempts};
    int64_t window_ms = definition->window_ms != 0 ? (int64_t)definition->window_ms : job->timetable.period_s * 1000;
    job->longest_window_ms = window_ms > job->longest_window_ms ? window_ms : job->longest_window_ms;
    if (job->timetable.period_s != before_s) {
        move_cursor(audit, job, facts->declared_next_s);
    }
    audit->counts->expressions_changed += before_s != 0 && job->timetable.period_s != before_s;
    audit->counts->terms_changed += job->timetable.period_s == before_s;
    audit->counts->timetables_enforced += definition->is_enforced && !job->job->is_enforced;
}

void audit_hear_deletion(struct audit *audit, struct followed_job *job, bool is_withdrawal)
{
    job->timetable = (struct job_timetable){.max_attempts = 1};
    job->next_s = 0;
    job->may_drop = true;
    *(is_withdrawal ? &audit->counts->timetables_withdrawn : &audit->counts->timetables_deleted) += 1;
}

void audit_hear_request(struct followed_job *job, const struct firing_facts *facts)
{
    job->may_add =
        job->may_add || (facts->is_planned && facts->instant_s < job->next_s && !is_due(job, facts->instant_s));
}

/* ---- the ledger ---- */

struct ledger {
    struct firing_view views[FIRINGS_MAX];
    size_t n;
};

static const struct ledger *read_ledger(struct lock_table *table, const struct followed_job *job)
{
    static struct ledger ledger;
    ledger.n = lock_table_firings(table, slice_of(job->job->name), FIRINGS_MAX, ledger.views);
    return &ledger;
}

static bool is_planned(const struct firing_image *record)
{
    return record->trigger == 0 && !record->is_unplanned;
}

static bool is_single(const struct firing_image *record)
{
    return record->first_s == record->planned_s;
}

struct accounts {
    size_t n_singles;
    size_t n_ranges;
};

static struct accounts accounts_of(const struct ledger *ledger, int64_t planned_s)
{
    struct accounts accounts = {0};
    for (size_t i = 0; i < ledger->n; i++) {
        const struct firing_image *record = &ledger->views[i].record;
        if (is_planned(record) && record->first_s <= planned_s && planned_s <= record->planned_s) {
            *(is_single(record) ? &accounts.n_singles : &accounts.n_ranges) += 1;
        }
    }
    return accounts;
}

static struct truth truth_at(const struct audit *audit, const struct followed_job *job, int64_t planned_s)
{
    char name[CONTRACT_TEXT];
    contract_firing_name(&(struct contract_firing){.planned_s = planned_s}, name);
    return audit_truth_of(audit, job, slice_of(name));
}

static void excuse_dropped(struct audit *audit, struct followed_job *job, const struct ledger *ledger)
{
    for (size_t i = job->n_due; i > 0; i--) {
        struct due *due = &job->due[i - 1];
        struct accounts accounts = accounts_of(ledger, due->planned_s);
        if (accounts.n_singles + accounts.n_ranges > 0) {
            continue;
        }
        struct truth truth = truth_at(audit, job, due->planned_s);
        bool is_over = due->planned_s * 1000 + due->window_ms + FIRING_GRACE_MS <= job->closed_wall_ms;
        if (truth.started > 0 || (is_over && truth.allowed == 0)) { /* ticks don't close a firing that has a grant */
            sim_fail(audit->world, "a change of %s dropped the firing at %" PRId64 ", which had run or was closed",
                     job->job->name, due->planned_s);
        }
        *due = job->due[--job->n_due];
        audit->counts->firings_dropped++;
    }
}

/* A range does not store its timetable, so a late run lowers its count even if only a later timetable plans that instant.
 * docs/internals/edge-cases.md states this limit. */
static void add_requested(struct followed_job *job, const struct ledger *ledger, int64_t planned_s)
{
    if (!is_due(job, planned_s) && accounts_of(ledger, planned_s).n_ranges > 0) {
        job->n_uncounted++;
    }
    add_due(job, planned_s);
}

void audit_follow_ledgers(struct audit *audit, struct lock_table *table)
{
    for (struct followed_job *job = audit->jobs; job < audit->jobs + JOBS && audit->clocks_are_sound; job++) {
        const struct ledger *ledger = job->may_add || job->may_drop ? read_ledger(table, job) : nullptr;
        if (job->may_drop && ledger->n < LIMIT_FIRINGS) {
            excuse_dropped(audit, job, ledger);
        }
        for (size_t i = 0; ledger != nullptr && i < ledger->n; i++) {
            const struct firing_image *record = &ledger->views[i].record;
            if (is_planned(record) && is_single(record) &&
                ((job->may_drop && !record->is_ahead) || record->planned_s < job->next_s)) {
                add_requested(job, ledger, record->planned_s);
            }
        }
        job->is_trimmed = job->is_trimmed || (ledger != nullptr && ledger->n >= LIMIT_FIRINGS);
        job->may_add = job->may_drop = false;
        job->closed_wall_ms = job->ticked_wall_ms;
    }
}

static bool agrees(const struct firing_image *record, const struct truth *truth)
{
    if (record->attempts < truth->started || record->attempts > truth->confirmed) {
        return false;
    }
    if (record->state == FIRING_SUCCEEDED) {
        return truth->succeeded > 0;
    }
    if (truth->is_closed) {
        return false;
    }
    if (record->state == FIRING_MISSED) {
        return truth->started == 0;
    }
    return record->state != FIRING_FAILED || record->reason == FIRING_REASON_HOLDER_LOST || truth->failed > 0;
}

static void check_record(struct audit *audit, const struct followed_job *job, const struct firing_image *record,
                         int64_t closed_until_ms)
{
    char text[FIRING_NAME_BYTES];
    struct slice name = firing_name(record, text);
    struct truth truth = audit_truth_of(audit, job, name);
    bool is_left_open = record->state == FIRING_OPEN && !record->is_claimed && record->window_end_ms < closed_until_ms;
    if (is_left_open || (is_single(record) && !agrees(record, &truth))) {
        sim_fail(audit->world,
                 "the ledger has %s of %s as %s (%s) with %" PRIu32 " attempts; %" PRIu32 " started, %" PRIu32
                 " succeeded",
                 text, job->job->name, firing_state_name(record->state), firing_reason_name(record->reason),
                 record->attempts, truth.started, truth.succeeded);
    }
    audit->counts->accounts_succeeded += record->state == FIRING_SUCCEEDED;
    audit->counts->accounts_failed += record->state == FIRING_FAILED;
    audit->counts->accounts_missed += record->state == FIRING_MISSED ? record->count : 0;
    audit->counts->accounts_service_down += record->reason == FIRING_REASON_SERVICE_DOWN ? record->count : 0;
}

/* Checks that the ledger accounts for each due instant once, and for no other instant before the cursor. A firing
 * that started needs its own record, not a range. */
static void check_accounts(struct audit *audit, const struct followed_job *job, const struct ledger *ledger)
{
    uint64_t accounted = job->n_uncounted;
    for (size_t i = 0; i < ledger->n; i++) {
        const struct firing_image *record = &ledger->views[i].record;
        if (is_planned(record) && (record->planned_s < job->next_s || is_due(job, record->planned_s))) {
            accounted += record->count;
        }
    }
    if (accounted != job->n_due) {
        sim_fail(audit->world, "%s had %zu planned firings, and its ledger accounts for %" PRIu64, job->job->name,
                 job->n_due, accounted);
    }
    for (size_t i = 0; i < job->n_due; i++) {
        struct accounts accounts = accounts_of(ledger, job->due[i].planned_s);
        if (accounts.n_singles != 1 && (accounts.n_singles > 1 || accounts.n_ranges == 0 ||
                                        truth_at(audit, job, job->due[i].planned_s).started > 0)) {
            sim_fail(audit->world, "the firing of %s at %" PRId64 " has %zu records, and lies in %zu ranges",
                     job->job->name, job->due[i].planned_s, accounts.n_singles, accounts.n_ranges);
        }
    }
    audit->counts->ledgers += job->n_due > 0;
}

void audit_check_ledgers(struct audit *audit, struct lock_table *table)
{
    struct lock_table_counts counts;
    lock_table_count(table, &counts);
    int64_t ticked_until_ms = counts.wall_is_agreed ? true_wall_ms(audit->world) - TICK_LATE_MS : 0;
    for (const struct followed_job *job = audit->jobs; job < audit->jobs + JOBS && audit->clocks_are_sound; job++) {
        if (job->next_s != 0 && job->next_s * 1000 < ticked_until_ms) {
            sim_fail(audit->world, "the firing of %s at %" PRId64 " was never opened", job->job->name, job->next_s);
        }
        const struct ledger *ledger = read_ledger(table, job);
        for (size_t i = 0; i < ledger->n; i++) {
            if (!ledger->views[i].record.is_ahead) {
                check_record(audit, job, &ledger->views[i].record, ticked_until_ms - FIRING_GRACE_MS);
            }
        }
        if (ledger->n < LIMIT_FIRINGS && !job->is_trimmed) {
            check_accounts(audit, job, ledger);
        }
    }
}
