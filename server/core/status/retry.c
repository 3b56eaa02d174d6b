/* Collects the facts that show whether a trigger could end a job's problem, and what has become of the last trigger. */
#include "core/model/ledger.h"
#include "core/status/derive.h"
#include "core/status/holds.h"
#include "core/store/pools.h"
#include "core/store/slab.h"

static bool last_turn_is_unfinished(const struct schedule_image *image)
{
    for (size_t i = image->n_runs; i-- > 0;) {
        const struct run_image *run = &image->runs[i];
        if (run_counts(run) && !run->is_unconfirmed) {
            return !run_closes_occurrence(run);
        }
    }
    return image->rolling.halt.token != 0;
}

/* Whether the host's last turn in any of its rolling jobs has failed or is still running. It checks at most
 * STEP_SCHEDULES of the host's jobs, to bound the cost: a status request may call it once for each of them. */
static bool host_has_unfinished_turn(struct lock_table *table, struct slice host)
{
    struct pool_cursor at = pool_seek(table, pool_of(POOL_HOST, host), 0);
    const struct pool_mark *mark;
    for (size_t n = 0; n < STEP_SCHEDULES && (mark = pool_next(&at)) != nullptr; n++) {
        schedule_unpack(table_schedule_at(table, mark->entry->slot), &table->other);
        if (last_turn_is_unfinished(&table->other.image)) {
            return true;
        }
    }
    return false;
}

/* Whether the host counts as down, but has started its running turn since then. Such a host is back, and has not died
 * in that turn: its request for the lock has only overtaken its first heartbeat. */
static bool turn_shows_return(const struct lock_table *table, struct slice host)
{
    const struct schedule_image *image = &table->draft.image;
    int64_t down_wall_ms = job_holder_down_wall_ms(table, image->id, host);
    for (const struct firing_image *record = image->firings; record < image->firings + image->n_firings; record++) {
        if (record->state == FIRING_RUNNING && down_wall_ms != 0 && record->started_wall_ms > down_wall_ms) {
            return true;
        }
    }
    return false;
}

/* Returns what has become of the last trigger that could retry the job. RETRY_SKIPPED: the host skipped a trigger, and
 * holds no lock. RETRY_WAITING: a trigger for this host alone has yet to start. Triggers that are older than a firing
 * that ran or was missed don't count. Otherwise the result is RETRY_RUNNING if the schedule holds a lock, and
 * RETRY_NONE if not. */
static enum retry_state retry_state_of(struct schedule_draft *draft)
{
    for (size_t i = 0; ledger_reach(draft, i); i++) {
        const struct firing_image *record = &draft->firings[i];
        if (record->trigger != 0 && record->reason == FIRING_REASON_SKIPPED && draft->image.n_grants == 0) {
            return RETRY_SKIPPED;
        }
        bool is_untried = firing_is_to_come(record) && !firing_is_granted(record);
        if (record->is_solo && is_untried) {
            return RETRY_WAITING;
        }
        if (!is_untried && !record->is_ahead && !firing_is_excused(record, schedule_has_job(&draft->image))) {
            break;
        }
    }
    return draft->image.n_grants > 0 ? RETRY_RUNNING : RETRY_NONE;
}

/* Whether a request for `@firing` would get an open firing. It gets none that an earlier timetable has planned. */
static bool schedule_has_open_firing(const struct schedule_image *image)
{
    const struct timetable_image *timetable = &image->timetable;
    for (const struct firing_image *record = image->firings; record < image->firings + image->n_firings; record++) {
        bool is_outdated = record->trigger == 0 && ledger_change_voids(timetable, record->planned_s);
        if (firing_is_waiting(record) && !record->is_ahead && record->rerun_of_s == 0 && !is_outdated) {
            return true;
        }
    }
    return false;
}

static void name_open_firing(const struct schedule_image *image, char name[FIRING_NAME_BYTES])
{
    for (const struct firing_image *record = image->firings; record < image->firings + image->n_firings; record++) {
        if (firing_is_waiting(record) && !record->is_ahead) {
            (void)firing_name(record, name);
            return;
        }
    }
}

/* Returns an absent host of the rolling job with a stage below `stage`, if there is one. */
static struct slice job_absent_host_before(const struct lock_table *table, struct slice job, uint32_t stage)
{
    struct pool_cursor at = pool_seek(table, pool_of(POOL_FAULT, job), 0);
    const struct pool_mark *mark;
    for (size_t n = 0; n < STEP_SCHEDULES && (mark = pool_next(&at)) != nullptr && mark->value < stage; n++) {
        if (mark->entry->is_absent) {
            return mark->entry->host;
        }
    }
    return slice_of(nullptr);
}

/* Collects the facts about the schedule `id`. In a rolling job, `name` is the host that the facts are about, and
 * otherwise `name` is absent. Leaves the schedule in the draft if it exists, and may overwrite `table->other`. */
struct retry_facts retry_find_facts(struct derivation *derivation, struct slice id, struct slice name)
{
    struct lock_table *table = derivation->table;
    struct retry_facts facts = {.host = name};
    const struct table_handle *handle = table_find(table, id);
    if (handle == nullptr) {
        return facts;
    }
    const struct schedule_image *image = &table->draft.image;
    facts.pending = schedule_find_pending_run(derivation, id);
    facts.seen_token = job_find_seen_token(table, id);
    facts.state = retry_state_of(&table->draft);
    facts.has_open_firing = schedule_has_open_firing(image);
    name_open_firing(image, facts.open_firing);
    facts.job = schedule_job(image);
    if (!slice_is_present(name)) {
        /* A drain lets a run finish, so it is no obstacle while the job is running. */
        facts.host = image->n_grants == 0 ? job_find_drained_host(table, id) : slice_of(nullptr);
        facts.drain = host_find_drain(table, facts.host);
        return facts;
    }
    const struct job_host host = job_host_named(table, id, name);
    facts.is_away = host.has_agent && host.state != AGENT_UP && !host.is_rebooting && !turn_shows_return(table, name);
    facts.has_agent = host.has_agent && (schedule_has_job(image) || !facts.is_away);
    facts.drain = host_find_drain(table, name);
    facts.pause = schedule_find_pause(table, id);
    facts.is_unfinished = last_turn_is_unfinished(image);
    facts.is_unfinished_elsewhere = facts.is_away && !facts.is_unfinished && host_has_unfinished_turn(table, name);
    if (schedule_has_job(image)) {
        facts.has_left = image->rolling.participation != PARTICIPATION_ACTIVE;
        facts.has_stage = image->rolling.constraints.staging != STAGING_NONE;
        facts.has_other_failures = pool_count(table, pool_of(POOL_HALT, facts.job), 0) > 1;
        facts.missing_canary = job_absent_host_before(table, facts.job, rolling_stage(&image->rolling));
    }
    return facts;
}
