/* Finds out when a planned firing that no host has started becomes a problem, for a job without agents and without a
 * `window`. The ledger keeps such a firing open until the next one is due, which may be a month later.
 *
 * Unlike an agent, a script doesn't declare how late it may ask, so that delay is learned from the job's earlier
 * grants. The *deadline* of a firing is its planned time, plus the usual delay, plus STATUS_UNASKED_MS. Only older
 * firings count, so the deadline stays the same when the firing is granted late or closed. The notifier relies on that:
 * it would take a problem with a later date for a new one. */
#include "base/min_max.h"
#include "core/ledger/declarers.h"
#include "core/ledger/last_request.h"
#include "core/ledger/reboots.h"
#include "core/model/ledger.h"
#include "core/status/derive.h"
#include "core/store/job.h"

#define RECENT_GRANTS LIMIT_FIRINGS_ASSURED
#define STEADY_MS     60000   /* how much the delay of a job without a random sleep may vary */
#define SCATTER_MS    3600000 /* how far a random delay may exceed the job's other delays, and still count as usual */

/* ---- the usual delay ---- */

/* How long after their planned times the recent firings were granted. */
struct delays {
    int64_t ms[RECENT_GRANTS]; /* in ascending order */
    size_t n;
};

static void delays_add(struct delays *delays, int64_t delay_ms)
{
    size_t place = delays->n++;
    for (; place > 0 && delays->ms[place - 1] > delay_ms; place--) {
        delays->ms[place] = delays->ms[place - 1];
    }
    delays->ms[place] = delay_ms;
}

/* Whether the record is a planned firing that was granted within its window. A firing with several attempts doesn't
 * count, because its record has only the start of the last attempt. */
static bool firing_shows_delay(const struct firing_image *record)
{
    bool is_planned = record->trigger == 0 && !record->is_unplanned && !record->is_ahead;
    return is_planned && record->attempts == 1 && record->started_wall_ms != 0 &&
           record->started_wall_ms < record->window_end_ms;
}

/* Collects the delays of the firings before `record`. A change of the timetable may or may not change the delay, so the
 * grants from before the change count only until there are two newer ones. The job's very first grant is often a trial
 * by hand, so it counts only until there are three others. */
static struct delays delays_before(struct schedule_draft *draft, const struct firing_image *record)
{
    int64_t changed_s = draft->image.timetable.changed_wall_ms / 1000;
    struct delays delays = {0};
    size_t n_since_change = 0;
    for (size_t i = 0; delays.n < RECENT_GRANTS && ledger_reach(draft, i); i++) {
        const struct firing_image *older = &draft->firings[i];
        if (older->planned_s >= record->first_s || !firing_shows_delay(older)) {
            continue;
        }
        if (delays.n >= 3 && !ledger_reach(draft, i + 1)) {
            break;
        }
        if (older->started_wall_ms / 1000 >= changed_s) {
            n_since_change++;
        } else if (n_since_change >= 2) {
            break;
        }
        delays_add(&delays, MAX(older->started_wall_ms - older->planned_s * 1000, 0));
    }
    return delays;
}

/* Returns the longest of the delays, or the second longest if the longest looks like a manual run: the job
 * otherwise starts at a steady time, or that delay lies far beyond the others. `period_ms` is the time between two
 * firings. */
static int64_t usual_delay_ms(const struct delays *delays, int64_t period_ms)
{
    size_t n = delays->n;
    int64_t longest_ms = n > 0 ? delays->ms[n - 1] : 0;
    int64_t second_ms = n > 1 ? delays->ms[n - 2] : 0;
    int64_t shortest_ms = n > 2 ? delays->ms[0] : 0; /* a single other grant shows steadiness only if it was on time */
    bool is_steady = n > 1 && delays->ms[(n - 1) / 2] - shortest_ms <= STEADY_MS;
    bool is_far = longest_ms - second_ms > MIN(SCATTER_MS, period_ms / 4);
    return is_steady || is_far ? second_ms : longest_ms;
}

/* A host may be waiting for the run that holds the lock, as with `baton run --wait`. So the deadline `wall_ms` of a
 * firing that such a run has blocked is postponed until that host has had time to start. */
static int64_t postpone_for_blocking_run(const struct schedule_image *image, const struct firing_image *record,
                                         int64_t wall_ms)
{
    int64_t free_wall_ms = wall_ms;
    for (const struct run_image *run = image->runs; run < image->runs + image->n_runs; run++) {
        if (run->token != record->token && run->acquired_wall_ms < wall_ms) {
            int64_t end_ms = run->outcome == RUN_RUNNING ? record->window_end_ms : run->ended_wall_ms;
            free_wall_ms = MAX(free_wall_ms, end_ms + STATUS_START_MS);
        }
    }
    return free_wall_ms;
}

/* Returns the firing's deadline, or 0 if the ledger closes the firing before that. `every=1d` names no time of day, so
 * such a job has no deadline until its grants have shown when its hosts ask. */
static int64_t deadline_wall_ms(struct schedule_draft *draft, const struct firing_image *record)
{
    const struct delays delays = delays_before(draft, record);
    int64_t planned_ms = record->planned_s * 1000;
    int64_t delay_ms = usual_delay_ms(&delays, record->window_end_ms - planned_ms);
    if (draft->image.timetable.definition.every_ms != 0 && delays.n < 3) {
        if (delays.n == 0) {
            return 0;
        }
        delay_ms = delays.ms[delays.n - 1];
    }
    int64_t wall_ms = planned_ms + delay_ms + STATUS_UNASKED_MS;
    if (record->reason == FIRING_REASON_PREVIOUS_RUNNING) {
        wall_ms = postpone_for_blocking_run(&draft->image, record, wall_ms);
    }
    /* If the timetable was changed while the hosts still had time, they may have moved to the new times already. */
    int64_t changed_wall_ms = draft->image.timetable.changed_wall_ms;
    bool was_moved = changed_wall_ms > planned_ms && changed_wall_ms < wall_ms;
    return wall_ms < record->window_end_ms && !was_moved ? wall_ms : 0;
}

/* ---- the firing ---- */

/* Whether no host is waiting to start the firing: none has asked, or those that did were refused, and by default
 * give up then. A record keeps its reason while its first attempt runs. */
static bool firing_is_unattended(const struct schedule_image *image, const struct firing_image *record)
{
    return record->reason == FIRING_REASON_NOBODY_ASKED || record->reason == FIRING_REASON_SERVICE_DOWN ||
           (firing_reason_is_miss(record->reason) && !firing_hosts_persist(image, record));
}

/* Whether the rule of this file applies to the firing. The next tick closes a firing that is in doubt. */
static bool firing_has_deadline(const struct lock_table *table, const struct firing_image *record)
{
    const struct schedule_image *image = &table->draft.image;
    return firing_is_unattended(image, record) && record->trigger == 0 && !record->is_unplanned &&
           !record->is_in_doubt && image->has_timetable && image->timetable.definition.window_ms == 0 &&
           record->planned_s * 1000 + STATUS_UNASKED_MS < record->window_end_ms && !job_is_listed(table, image->id) &&
           !timetable_depends_on_agents(table, image);
}

/* Whether the miss would be no problem if the ledger closed the firing now. */
static bool miss_would_be_excused(struct derivation *derivation, const struct firing_image *record)
{
    struct lock_table *table = derivation->table;
    if (job_participant_is_drained(table) || job_runs_only_on_participants(table, table->draft.image.id)) {
        return true;
    }
    struct firing_image closed = *record;
    reboots_explain_miss(table, &closed);
    if (closed.is_excused) {
        /* Don't cache the result: the status cache is not invalidated when another host's reboot ends. */
        derivation->until_ms = 0;
    }
    return closed.is_excused;
}

/* Whether the timetable was in force when the firing came due. A job's first request declares the timetable, and may be
 * granted a firing that was due hours before. */
static bool firing_was_awaited(struct schedule_draft *draft, const struct firing_image *record)
{
    const struct timetable_image *timetable = &draft->image.timetable;
    if (timetable->changed_wall_ms > record->planned_s * 1000) {
        return false;
    }
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        if (timetable->declarers[i].seen_wall_ms < record->planned_s * 1000) {
            return true;
        }
    }
    for (size_t i = 0; ledger_reach(draft, i); i++) {
        const struct firing_image *older = &draft->firings[i];
        if (older->planned_s < record->planned_s && older->started_wall_ms < record->planned_s * 1000) {
            return true;
        }
    }
    return false;
}

/* Whether the running firing was granted only after `due_wall_ms`, or after its extension by an outage. */
static bool grant_was_late(const struct derivation *derivation, const struct firing_image *record, int64_t due_wall_ms)
{
    const struct run_image *run = schedule_image_find_run(&derivation->table->draft.image, record->token);
    return run != nullptr && run->acquired_wall_ms >= due_wall_ms &&
           run->granted_ms >= outage_grace_end_ms(derivation, due_wall_ms);
}

int64_t firing_unasked_wall_ms(struct derivation *derivation, const struct firing_image *record)
{
    struct schedule_draft *draft = &derivation->table->draft;
    if (!firing_has_deadline(derivation->table, record)) {
        return 0;
    }
    if (firing_has_been_missed(record)) {
        return deadline_wall_ms(draft, record);
    }
    /* Most firings are granted in time. Compare with the earliest deadline first, which needs no older record. */
    bool is_running = record->state == FIRING_RUNNING;
    int64_t earliest_wall_ms = record->planned_s * 1000 + STATUS_UNASKED_MS;
    if (is_running ? record->started_wall_ms < earliest_wall_ms : !return_is_overdue(derivation, earliest_wall_ms)) {
        return 0;
    }
    int64_t wall_ms = deadline_wall_ms(draft, record);
    if (wall_ms == 0 || (firing_is_granted(record) && !firing_was_awaited(draft, record))) {
        return 0;
    }
    bool is_late = is_running ? grant_was_late(derivation, record, wall_ms) : return_is_overdue(derivation, wall_ms);
    return is_late && !miss_would_be_excused(derivation, record) ? wall_ms : 0;
}
