/* Detects two mistakes of a script that runs a job: a lock with `release=no` that lasts until the next firing, and a
 * request that comes too early. The table stores no refused request, so the mistakes are inferred from the retained
 * runs and the ledger. A mistake is reported until a newer grant is free of it, or the timetable changes.
 *
 * A lock with `release=no` is meant to be left to expire. */
#include "base/min_max.h"
#include "core/model/ledger.h"
#include "core/status/derive.h"
#include "core/store/job.h"

#define HOUR_MS        3600000
#define ZONE_OFFSET_MS (14 * HOUR_MS) /* the largest offset of any time zone from UTC */
#define PUNCTUALITY_MS (HOUR_MS / 4)  /* how much a cron job's start time may vary, as with a random sleep */
#define RECENT_FIRINGS LIMIT_RUNS_PER_SCHEDULE

/* A planned firing that was granted under the present timetable. */
struct granted_firing {
    const struct run_image *run;
    int64_t gap_ms;        /* from its planned time to the next firing */
    int64_t lead_ms;       /* from its grant to the next firing */
    bool has_blocked_next; /* the next firing was refused as previous_running, and is missed or still open */
};

/* Fills `found` with the recently granted firings, newest first, and returns their number. */
static size_t find_granted_firings(struct schedule_draft *draft, struct granted_firing found[RECENT_FIRINGS])
{
    const struct schedule_image *image = &draft->image;
    int64_t next_s = image->timetable.next_s;
    bool is_next_blocked = false;
    size_t n = 0;
    for (size_t i = 0; n < RECENT_FIRINGS && ledger_reach(draft, i); i++) {
        const struct firing_image *record = &draft->firings[i];
        if (record->trigger != 0 || record->is_unplanned || record->planned_s >= next_s) {
            continue;
        }
        if (record->token != 0) {
            const struct run_image *run = schedule_image_find_run(image, record->token);
            if (run == nullptr || run->acquired_wall_ms < image->timetable.changed_wall_ms) {
                break;
            }
            found[n++] = (struct granted_firing){.run = run,
                                                 .gap_ms = (next_s - record->planned_s) * 1000,
                                                 .lead_ms = next_s * 1000 - run->acquired_wall_ms,
                                                 .has_blocked_next = is_next_blocked};
        }
        next_s = record->first_s;
        is_next_blocked = (record->state == FIRING_MISSED || record->state == FIRING_OPEN) &&
                          record->reason == FIRING_REASON_PREVIOUS_RUNNING;
    }
    return n;
}

/* ---- a lock with release=no that lasts too long ---- */

/* Describes the lock of `run` if it was acquired with `release=no`. The length of an expired lock is rounded down to
 * whole seconds, to leave out the short delay with which the table expired it. */
static struct expiring_lock expiring_lock_of(struct schedule_draft *draft, const struct run_image *run)
{
    if (run_expired_as_planned(run) && run_counts(run)) {
        uint64_t held_ms = run->ended_ms - run->granted_ms;
        return (struct expiring_lock){.length_ms = held_ms / 1000 * 1000, .has_expired = true};
    }
    const struct grant_image *grant = run->lets_expire ? draft_find_grant(draft, run->token) : nullptr;
    return (struct expiring_lock){.length_ms = grant != nullptr ? grant->granted_ttl_ms : 0};
}

/* Whether a long TTL may be harmless, because the job has several slots, or because its script releases the lock
 * although it sends `release=no`. */
static bool long_ttl_may_be_harmless(const struct lock_table *table)
{
    const struct schedule_image *image = &table->draft.image;
    const struct run_image *newest = &image->runs[image->n_runs - 1];
    bool may_release = newest->outcome == RUN_RUNNING && image->n_runs > 1 && newest[-1].outcome == RUN_SUCCEEDED;
    return may_release || newest->may_overlap || (image->has_policy && image->policy.policy.slots > 1);
}

/* Finds out whether the script's lock with `release=no` is so long that it blocks the next firing. The gaps between a
 * timetable's firings may differ, so the result has the shortest recent gap that both the lock of that time and the
 * newest lock are long enough to cover. An expired lock may have been held for longer than its TTL, so it counts only
 * if it did block a firing. */
static struct long_lock find_long_lock(struct lock_table *table, const struct granted_firing *firings, size_t n)
{
    struct schedule_draft *draft = &table->draft;
    struct expiring_lock newest = expiring_lock_of(draft, firings[0].run);
    bool may_be_harmless = long_ttl_may_be_harmless(table);
    struct long_lock lock = {0};
    for (const struct granted_firing *firing = firings; firing < firings + n; firing++) {
        uint64_t gap_ms = (uint64_t)firing->gap_ms;
        struct expiring_lock own = expiring_lock_of(draft, firing->run);
        bool covers_gap = newest.length_ms >= gap_ms && own.length_ms >= gap_ms;
        bool is_harmful = firing->has_blocked_next || (!own.has_expired && !may_be_harmless);
        if (covers_gap && is_harmful && (lock.gap_ms == 0 || gap_ms < lock.gap_ms)) {
            lock = (struct long_lock){.newest = newest, .gap_ms = gap_ms};
        }
    }
    return lock;
}

struct expiring_lock firing_blocking_lock(struct schedule_draft *draft, const struct firing_image *record)
{
    for (size_t i = draft->image.n_runs; record->reason == FIRING_REASON_PREVIOUS_RUNNING && i-- > 0;) {
        const struct run_image *run = &draft->image.runs[i];
        bool has_outlasted = run->outcome == RUN_RUNNING || run->ended_wall_ms >= record->planned_s * 1000;
        if (run->acquired_wall_ms < record->planned_s * 1000 && has_outlasted) {
            return expiring_lock_of(draft, run);
        }
    }
    return (struct expiring_lock){0};
}

/* ---- a script that requests the lock too early, and so gets the previous firing ---- */

/* Whether the script let the service choose the firing, and was granted `firing` only shortly before the next one was
 * due. False for firings that are less than an hour apart, because a script that runs in a loop may request the lock at
 * any moment between them. */
static bool is_granted_just_before_next(const struct granted_firing *firing)
{
    return firing->run->takes_triggers && firing->gap_ms >= HOUR_MS && firing->lead_ms > 0 &&
           firing->lead_ms <= MIN(firing->gap_ms / 4, ZONE_OFFSET_MS);
}

/* Returns how long before the next firing the script regularly requests the lock, or 0 if it is not early. A single
 * grant shortly before the next firing may be a manual run, or may follow a pause or an outage. So it takes two grants
 * in a row with about the same lead time to conclude that cron starts the script too early. They don't count if the
 * second grant came right after the first lock ended, since its request may just have waited. */
static uint64_t find_early_lead_ms(const struct granted_firing *newer, const struct granted_firing *older)
{
    int64_t tolerance_ms = MIN(newer->gap_ms / 100, PUNCTUALITY_MS);
    bool is_repeated = is_granted_just_before_next(newer) && is_granted_just_before_next(older) &&
                       MAX(newer->lead_ms, older->lead_ms) - MIN(newer->lead_ms, older->lead_ms) <= tolerance_ms;
    bool may_have_waited = newer->run->acquired_wall_ms - older->run->ended_wall_ms <= tolerance_ms;
    return is_repeated && !may_have_waited ? (uint64_t)newer->lead_ms : 0;
}

/* Sets `long_lock` and `early_lead_ms` in `notes`. */
void job_find_script_mistakes(struct lock_table *table, struct job_notes *notes)
{
    const struct schedule_image *image = &table->draft.image;
    if (!image->has_timetable || image->n_runs == 0 || schedule_has_job(image)) {
        return;
    }
    bool is_scripted = job_is_scripted(table, image);
    if (!is_scripted && !image->runs[image->n_runs - 1].lets_expire) {
        return;
    }
    struct granted_firing firings[RECENT_FIRINGS];
    size_t n = find_granted_firings(&table->draft, firings);
    if (n > 0) {
        notes->long_lock = find_long_lock(table, firings, n);
    }
    bool names_times = image->timetable.definition.every_ms == 0; /* `every=1d` names no time of day */
    if (n > 1 && is_scripted && names_times) {
        notes->early_lead_ms = find_early_lead_ms(&firings[0], &firings[1]);
    }
}
