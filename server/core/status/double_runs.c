/* Detects hosts that don't share a job's firings, so that the job runs twice or at a time that nobody has chosen.
 * Either the hosts keep declaring different times (ledger/sides.h), or a host names its firings without regard to the
 * timetable, as with `@day`.
 *
 * Both problems end by themselves once the request that would repeat them is overdue. */
#include "base/min_max.h"
#include "core/ledger/declarers.h"
#include "core/model/ledger.h"
#include "core/status/derive.h"

/* Whether the request for a firing has stayed away. The request for the previous firing, `gap_s` earlier, came
 * `delay_ms` after its time, and a script that sleeps before it asks will be as late again. */
static bool request_is_overdue(struct derivation *derivation, int64_t planned_s, int64_t gap_s, int64_t delay_ms)
{
    return return_is_overdue(derivation, planned_s * 1000 + MAX(delay_ms, 0) + MIN(gap_s * 1000 / 4, STATUS_REPEAT_MS));
}

/* ---- hosts that declare different times ---- */

static bool is_still_asked_for(struct derivation *derivation, const struct side_image *side)
{
    return side->presence != SIDE_LEFT && !request_is_overdue(derivation, side->next_s, side->next_s - side->asked_s,
                                                              side->asked_wall_ms - side->asked_s * 1000);
}

static bool sides_disagree(struct derivation *derivation, const struct side_image *sides, size_t a, size_t b)
{
    return (sides[a].alternates_with & SIDE_BIT(b)) != 0 && (sides[b].alternates_with & SIDE_BIT(a)) != 0 &&
           ((sides[a].differs_from & SIDE_BIT(b)) != 0 || (sides[b].differs_from & SIDE_BIT(a)) != 0) &&
           is_still_asked_for(derivation, &sides[a]) && is_still_asked_for(derivation, &sides[b]);
}

/* Whether the two sides that disagree are two crontab lines which all hosts have. A side has returned if its hosts have
 * gone on to the other times, and come back. Lines of one crontab share their zone, and an enforced timetable refuses
 * one of them. */
static bool are_two_lines(const struct lock_table *table, const struct side_image *a, const struct side_image *b)
{
    return a->presence == SIDE_RETURNED && b->presence == SIDE_RETURNED &&
           slice_equal(a->definition.timezone, b->definition.timezone) &&
           !table->draft.image.timetable.definition.is_enforced && !declarers_disagree(table);
}

static bool is_every_place_in_use(struct derivation *derivation, const struct timetable_image *timetable)
{
    bool is_in_use = timetable->n_sides == LIMIT_SIDES;
    for (size_t i = 0; is_in_use && i < timetable->n_sides; i++) {
        is_in_use = is_still_asked_for(derivation, &timetable->sides[i]);
    }
    return is_in_use;
}

static void find_sides(struct derivation *derivation, struct double_runs *found)
{
    const struct timetable_image *timetable = &derivation->table->draft.image.timetable;
    const struct side_image *disagreeing[LIMIT_SIDES];
    for (size_t a = 0; a < timetable->n_sides; a++) {
        const struct side_image *side = &timetable->sides[a];
        bool disagrees = false;
        for (size_t b = 0; b < timetable->n_sides && !disagrees; b++) {
            disagrees = sides_disagree(derivation, timetable->sides, a, b);
        }
        if (disagrees) {
            disagreeing[found->n_sides] = side;
            found->since_wall_ms = MAX(found->since_wall_ms, side->first_s * 1000);
            found->sides[found->n_sides++] = (struct side_view){side->definition, side->holder};
        }
    }
    found->has_two_lines = found->n_sides == 2 && are_two_lines(derivation->table, disagreeing[0], disagreeing[1]);
    if (found->n_sides > 0 && !found->has_two_lines) {
        found->kind = CAUSE_SIDES;
        found->may_lack_sides = is_every_place_in_use(derivation, timetable);
    }
}

/* ---- a host that names its firings in another way ---- */

/* The time from one planned firing to the next. */
struct period {
    int64_t start_s;
    bool is_granted;
    int64_t extra_wall_ms; /* the start of a run that belongs to no planned firing or trigger; 0: none */
    struct slice extra_holder;
};
#define PERIODS 3u /* the current one, whose extra run may be yet to come, and the two before it */

/* Finds the newest periods of the present timetable, newest first, and returns their number. */
static size_t find_periods(struct derivation *derivation, struct period periods[PERIODS])
{
    struct schedule_draft *draft = &derivation->table->draft;
    const struct timetable_image *timetable = &draft->image.timetable;
    size_t n = 0;
    for (size_t i = 0; n < PERIODS && ledger_reach(draft, i); i++) {
        const struct firing_image *record = &draft->firings[i];
        if (firing_is_planned(record) && record->planned_s < timetable->next_s &&
            !ledger_change_voids(timetable, record->planned_s)) {
            periods[n++] = (struct period){.start_s = record->planned_s, .is_granted = firing_is_granted(record)};
        }
    }
    return n;
}

static void add_extra_run(struct period *periods, size_t n, int64_t wall_ms, struct slice holder)
{
    for (struct period *period = periods; period < periods + n; period++) {
        if (wall_ms >= period->start_s * 1000) {
            period->extra_holder = wall_ms > period->extra_wall_ms ? holder : period->extra_holder;
            period->extra_wall_ms = MAX(period->extra_wall_ms, wall_ms);
            return;
        }
    }
}

/* The ledger has the runs that are named after an instant. Other names are found only among the retained runs. */
static void find_extra_runs(struct lock_table *table, struct period *periods, size_t n)
{
    struct schedule_draft *draft = &table->draft;
    const struct schedule_image *image = &draft->image;
    for (size_t i = 0; slice_is_present(image->timetable.unplanned_occurrence) && ledger_reach(draft, i); i++) {
        const struct firing_image *record = &draft->firings[i];
        if (record->is_unplanned && record->attempts > 0) {
            add_extra_run(periods, n, record->started_wall_ms, record->holder);
        }
    }
    for (size_t i = image->n_runs; i-- > 0 && image->runs[i].acquired_wall_ms >= periods[n - 1].start_s * 1000;) {
        const struct run_image *run = &image->runs[i];
        if (slice_is_present(run->occurrence) && run_counts(run) &&
            !slice_begins(run->occurrence, slice_of(FIRING_TRIGGER_PREFIX)) &&
            !occurrence_key_of(run->occurrence, table->numbers.rules_version).is_instant) {
            add_extra_run(periods, n, run->acquired_wall_ms, run->holder);
        }
    }
}

static bool has_run_twice(const struct period *period)
{
    return period->is_granted && period->extra_wall_ms != 0;
}

static void find_second_runs(struct derivation *derivation, struct double_runs *found)
{
    struct period periods[PERIODS] = {0};
    size_t n = find_periods(derivation, periods);
    if (n < 2) {
        return;
    }
    find_extra_runs(derivation->table, periods, n);
    const struct period *newest = periods[0].extra_wall_ms != 0 ? &periods[0] : &periods[1];
    if (!has_run_twice(newest) || !has_run_twice(newest + 1) ||
        (newest != periods && request_is_overdue(derivation, periods[0].start_s, periods[0].start_s - newest->start_s,
                                                 newest->extra_wall_ms - newest->start_s * 1000))) {
        return;
    }
    *found = (struct double_runs){
        .kind = CAUSE_RUNS_TWICE, .since_wall_ms = newest[1].extra_wall_ms, .holder = newest->extra_holder};
}

void job_find_double_runs(struct derivation *derivation, struct double_runs *found)
{
    const struct schedule_image *image = &derivation->table->draft.image;
    *found = (struct double_runs){.kind = CAUSE_NONE};
    if (!image->has_timetable || schedule_has_job(image)) {
        return;
    }
    find_sides(derivation, found);
    if (found->kind == CAUSE_NONE) {
        find_second_runs(derivation, found);
    }
}
