/* Scans all jobs, counts them by state, and returns those that match a filter.
 *
 * Deriving a state takes microseconds, so the result is cached for each slot of the table. The cached state ignores
 * pauses, which are looked up on each scan. A cache entry ends:
 * - when a change of the table drops it (store/status_cache.h);
 * - shortly before the passing of time could change the state;
 * - together with all others, when the wall clock shifts against cluster time, and again when the table records an
 *   outage, which may happen later than the shift.
 *
 * A rolling job is counted from the entries of its participants.
 *
 * A *tally* combines the states of a rolling job's participants and of plain JOB. */
#include <stdlib.h>

#include "core/status/parts.h"
#include "core/store/freezes.h"
#include "core/store/index.h"
#include "core/store/pools.h"
#include "core/store/slab.h"

/* If the wall clock shifts against cluster time by more than this, the cache is dropped. To allow for smaller shifts,
 * each entry expires 2 * CLOCK_SHIFT_MS early. */
#define CLOCK_SHIFT_MS 500
#define NO_JOB         JOB_STATES
#define UNTIL_S_MAX    ((1u << STATUS_UNTIL_BITS) - 1)
#define FLAGS_MAX      ((1u << STATUS_FLAGS_BITS) - 1)

/* ---- the cache ---- */

static void cache_prepare(struct lock_table *table, struct status_time now)
{
    struct status_cache *cache = &table->status;
    int64_t offset_ms = now.wall_ms - (int64_t)now.now_ms;
    const struct downtime *downtime = &table->numbers.downtime;
    uint64_t outage_ms = downtime->n_outages > 0 ? downtime->outages[downtime->n_outages - 1].at_ms : 0;
    cache->n_reads++;
    cache->n_dropped = 0;
    if (llabs(offset_ms - cache->offset_ms) > CLOCK_SHIFT_MS || outage_ms != cache->outage_ms) {
        cache->outage_ms = outage_ms;
        cache->offset_ms = offset_ms;
        cache->entries.len = 0;
    }
}

/* Returns the cache entry of `slot`. The cache is extended with zeroed entries on demand, so dropping all entries only
 * takes resetting its length. */
static struct status_entry *cache_entry(struct status_cache *cache, uint32_t slot)
{
    size_t needed = ((size_t)slot + 1) * sizeof(struct status_entry);
    if (needed > cache->entries.len) {
        size_t more = needed - cache->entries.len;
        memset(buffer_extend(&cache->entries, more), 0, more);
    }
    return (struct status_entry *)(void *)cache->entries.base + slot;
}

static uint32_t capped(uint64_t value, uint32_t max)
{
    return value < max ? (uint32_t)value : max;
}

/* Returns a hash of the settings on which the participants of a job should agree, so that a scan can notice a
 * difference without unpacking them. 0: the draft is not an active participant. */
static uint32_t participant_fingerprint(const struct lock_table *table)
{
    const struct schedule_image *image = &table->draft.image;
    if (image->rolling.participation != PARTICIPATION_ACTIVE) {
        return 0;
    }
    uint64_t shared = constraints_hash_shared(&image->rolling.constraints);
    uint64_t timetable = image->has_timetable ? timetable_definition_hash(&image->timetable.definition) : 0;
    uint32_t definition = job_definition_on(table, image->id, part_host(table));
    uint32_t hash = (uint32_t)shared ^ (uint32_t)(timetable ^ timetable >> 32) ^ definition << 1;
    return hash | 1; /* never 0; `definition` is shifted so that this bit hides none of its bits */
}

/* Derives the cache entry for `slot`. Returns the exact time of the schedule's last problem in milliseconds (0: none),
 * which the entry stores only in whole seconds. */
static int64_t entry_derive(struct lock_table *table, uint32_t slot, struct status_time now, struct status_entry *entry)
{
    const struct schedule_image *image = &table->draft.image;
    struct derivation derivation = {.table = table, .now = now, .is_brief = true, .until_ms = UINT64_MAX};
    struct job_status status;
    schedule_unpack(table_schedule_at(table, slot), &table->draft);
    unsigned flags = schedule_has_job(image) ? part_derive(&derivation, &status) : 0;
    bool is_job = flags != 0;
    if (!schedule_has_job(image) && job_is_rolling(table, image->id)) {
        /* Don't cache the result. When the last participant leaves, plain JOB becomes a job again, although the
         * schedule itself does not change. */
        derivation.until_ms = 0;
    } else if (!schedule_has_job(image)) {
        is_job = job_derive_state(&derivation, &status);
        flags = overdue_derive(&derivation, &status.overdue) | (is_job ? unknown_flag(&status) : 0);
    }
    int64_t problem_wall_ms = is_job && status.history.problem_wall_ms > 0 ? status.history.problem_wall_ms : 0;
    bool may_have_notes = is_job && job_may_have_notes(&derivation, &status);
    uint64_t early_ms = 2 * (uint64_t)CLOCK_SHIFT_MS;
    uint64_t until_s = derivation.until_ms > early_ms ? (derivation.until_ms - early_ms) / 1000 : 0;
    *entry = (struct status_entry){.until_s = capped(until_s, UNTIL_S_MAX) & UNTIL_S_MAX,
                                   .state = (is_job ? status.state : NO_JOB) & 7u,
                                   .is_declared = image->has_policy || image->has_timetable,
                                   .problem_s = capped((uint64_t)problem_wall_ms / 1000, UINT32_MAX),
                                   .job_len = (uint8_t)image->rolling.constraints.job.len,
                                   .flags = flags & FLAGS_MAX,
                                   .may_have_notes = may_have_notes,
                                   .fingerprint = participant_fingerprint(table)};
    return problem_wall_ms;
}

static const struct status_entry *entry_of(struct lock_table *table, uint32_t slot, struct status_time now)
{
    struct status_entry *entry = cache_entry(&table->status, slot);
    if (now.now_ms / 1000 >= entry->until_s) {
        (void)entry_derive(table, slot, now, entry);
    }
    return entry;
}

/* ---- one schedule ---- */

static uint8_t lower(uint8_t c)
{
    return c >= 'A' && c <= 'Z' ? (uint8_t)(c + ('a' - 'A')) : c;
}

static bool id_contains(struct slice id, struct slice part)
{
    for (size_t begin = 0; begin + part.len <= id.len; begin++) {
        size_t n = 0;
        while (n < part.len && lower(id.base[begin + n]) == lower(part.base[n])) {
            n++;
        }
        if (n == part.len) {
            return true;
        }
    }
    return false;
}

/* Whether the last problem of the schedule in `slot` came after `wall_ms`. The cache entry has only whole seconds, so
 * if both fall into the same second, the exact time is derived again. */
static bool problem_is_later(struct lock_table *table, uint32_t slot, struct status_time now, int64_t wall_ms)
{
    struct status_entry *entry = cache_entry(&table->status, slot);
    return entry->problem_s == wall_ms / 1000 ? entry_derive(table, slot, now, entry) > wall_ms
                                              : entry->problem_s > wall_ms / 1000;
}

/* Raises the scan's `quiet_since_wall_ms` to the time of a problem. It rounds up, since `problem_s` has only whole
 * seconds. */
static void scan_note_problem(struct status_scan *scan, int64_t problem_s)
{
    int64_t end_ms = (problem_s + 1) * 1000;
    if (problem_s > 0 && end_ms > scan->quiet_since_wall_ms) {
        scan->quiet_since_wall_ms = end_ms;
    }
}

/* Completes `match`, and returns whether the scan is to return it. The caller has set its id, its state, `is_selected`
 * and `may_have_notes`. */
static bool match_complete(struct status_match *match, const struct status_filter *filter)
{
    match->has_problem = filter->wants_problems && state_is_problem(match->state);
    match->may_have_notes = match->may_have_notes && filter->wants_notes;
    return (match->is_selected || match->has_problem || match->may_have_notes) &&
           slice_compare(match->id, filter->after_id) > 0;
}

/* Counts the job in `slot`, unless it belongs to a rolling job or doesn't match `scan->search`. Returns true, and fills
 * `match`, if the scan is to return the job. It reads the stored schedule only where it must, since that costs a CPU
 * cache miss. */
static bool scan_count(struct lock_table *table, struct status_scan *scan, uint32_t slot, struct status_time now,
                       struct status_match *match)
{
    const struct schedule *schedule = table_schedule_at(table, slot);
    if (scan->search.len > 0 && !id_contains(schedule_id(schedule), scan->search)) {
        return false;
    }
    const struct status_entry *entry = entry_of(table, slot, now);
    if (entry->state == NO_JOB || entry->job_len != 0) {
        return false;
    }
    bool is_paused = table->freezes.by_scope.count > 0 && freezes_find_over(table, schedule_id(schedule)) != nullptr &&
                     pause_hides_state((enum job_state)entry->state, entry->flags);
    enum job_state state = state_if_overdue(is_paused ? JOB_PAUSED : (enum job_state)entry->state, entry->flags);
    const struct status_filter *filter = &scan->filter;
    scan->counts[state]++;
    scan_note_problem(scan, entry->problem_s);
    bool is_selected = (filter->states & JOB_STATE_BIT(state)) != 0 && (!filter->only_declared || entry->is_declared) &&
                       (filter->problem_wall_ms == 0 || problem_is_later(table, slot, now, filter->problem_wall_ms));
    if (!is_selected && !(filter->wants_notes && entry->may_have_notes) &&
        !(filter->wants_problems && state_is_problem(state))) {
        return false;
    }
    *match = (struct status_match){.id = schedule_id(schedule),
                                   .state = state,
                                   .is_selected = is_selected,
                                   .may_have_notes = entry->may_have_notes};
    return match_complete(match, filter);
}

/* ---- a rolling job ---- */

/* Adds plain JOB to the tally of the rolling job. Its cache entry may date from before the job was rolling, so the
 * entry is dropped and the state is derived afresh. */
static void rolling_add_plain(struct status_scan *scan, struct derivation *derivation, uint32_t slot)
{
    struct lock_table *table = derivation->table;
    const struct schedule_image *image = &table->draft.image;
    struct job_status status;
    status_cache_drop_slot(&table->status, slot);
    if (!participant_walk_open(&scan->rolling.walk, table, slot)) {
        return;
    }
    unsigned flags = part_derive(derivation, &status);
    if (flags != 0) {
        (void)tally_add(&scan->rolling.tally, table, &(struct part){image->id, part_host(table), status.state, flags});
        scan->rolling.has_later_problem |= status.history.problem_wall_ms > scan->filter.problem_wall_ms;
        scan->rolling.may_have_notes = true;
        scan_note_problem(scan, status.history.problem_wall_ms / 1000);
    }
    scan->rolling.may_have_notes |= image->has_policy && (scan->rolling.tally.flags & PART_SKIPPED) != 0;
    (void)tally_add_policy(&scan->rolling.tally, derivation, &status);
}

static void rolling_visit(void *arg, struct derivation *derivation, uint32_t slot)
{
    struct status_scan *scan = arg;
    struct lock_table *table = derivation->table;
    const struct slice job = name_copy_get(&scan->rolling.walk.job);
    const struct slice id = schedule_id(table_schedule_at(table, slot));
    if (id.len == job.len) {
        rolling_add_plain(scan, derivation, slot);
        return;
    }
    const struct status_entry *entry = entry_of(table, slot, derivation->now);
    if (entry->job_len != job.len || entry->flags == 0) {
        return;
    }
    (void)tally_add(&scan->rolling.tally, table,
                    &(struct part){id, participant_host(id, job), (enum job_state)entry->state, entry->flags});
    scan->rolling.fingerprint = scan->rolling.fingerprint != 0 ? scan->rolling.fingerprint : entry->fingerprint;
    scan->rolling.may_have_notes |=
        entry->may_have_notes || (entry->fingerprint != 0 && entry->fingerprint != scan->rolling.fingerprint);
    scan_note_problem(scan, entry->problem_s);
    if (scan->filter.problem_wall_ms != 0 && !scan->rolling.has_later_problem) {
        scan->rolling.has_later_problem = problem_is_later(table, slot, derivation->now, scan->filter.problem_wall_ms);
    }
}

static bool rolling_has_timetable(const struct lock_table *table, struct slice job)
{
    return pool_first(table, pool_of(POOL_TIMED, job), 0) != nullptr || table_find_timetable(table, job) != nullptr;
}

static void rolling_begin(const struct lock_table *table, struct status_scan *scan, struct slice job)
{
    name_copy_set(&scan->last, job);
    memset(&scan->rolling, 0, sizeof scan->rolling);
    if (permit_covers(scan->permit, job) && id_contains(job, scan->search) &&
        (!scan->only_timetabled || rolling_has_timetable(table, job))) {
        scan->rolling.walk.job = scan->last;
    }
}

static bool rolling_step(struct lock_table *table, struct status_scan *scan, struct status_time now,
                         struct status_match *match)
{
    const struct status_filter *filter = &scan->filter;
    participant_walk_step(&scan->rolling.walk, &(struct derivation){.table = table, .now = now, .is_brief = true},
                          rolling_visit, scan);
    if (!scan->rolling.walk.is_done) {
        return false;
    }
    scan->rolling.walk.job.len = 0;
    if (scan->rolling.tally.flags == 0) {
        return false;
    }
    match->id = name_copy_get(&scan->last);
    match->state = tally_state(&scan->rolling.tally);
    if (freezes_find_over(table, match->id) != nullptr && pause_hides_state(match->state, scan->rolling.tally.flags)) {
        match->state = JOB_PAUSED;
    }
    match->state = state_if_overdue(match->state, scan->rolling.tally.flags);
    scan->counts[match->state]++;
    match->is_selected = (filter->states & JOB_STATE_BIT(match->state)) != 0 &&
                         (filter->problem_wall_ms == 0 || scan->rolling.has_later_problem);
    match->may_have_notes = scan->rolling.may_have_notes || flags_have_covered_skips(scan->rolling.tally.flags);
    return match_complete(match, filter);
}

/* ---- the walks ---- */

/* Sets `prefix` to the prefix of the ids that the scan is to visit next. The API token's permit may allow several
 * prefixes, which the scan takes one after another (`scan->range`). The result is the longer of the current one and
 * `scan->prefix`. Returns false if no id can begin with both. */
static bool scan_range_prefix(const struct status_scan *scan, struct slice *prefix)
{
    struct slice covered = scan->permit == nullptr ? slice_of("") : scan->permit->prefixes[scan->range];
    bool is_narrower = scan->prefix.len > covered.len;
    *prefix = is_narrower ? scan->prefix : covered;
    return slice_begins(*prefix, is_narrower ? covered : scan->prefix);
}

static bool handle_is_in_range(const struct lock_table *table, const struct table_handle *handle, struct slice prefix)
{
    return handle != nullptr && (prefix.len == 0 || slice_begins(schedule_id(table_schedule(table, handle)), prefix));
}

bool status_scan_step(struct lock_table *table, struct status_scan *scan, struct status_time now,
                      struct status_match *match)
{
    CHECK(!scan->is_done);
    cache_prepare(table, now);
    if (scan->rolling.walk.job.len > 0) {
        return rolling_step(table, scan, now, match);
    }
    struct slice prefix;
    bool has_range = scan_range_prefix(scan, &prefix);
    const struct slice rolling = job_next_rolling(table, prefix, name_copy_get(&scan->last));
    bool has_rolling = has_range && slice_is_present(rolling) && slice_begins(rolling, prefix);
    struct table_cursor at = {.table = table};
    const struct ordered *set = scan->only_timetabled ? &table->index.timetables : &table->index.by_id;
    const struct table_handle *handle = table_seek_after(set, prefix, name_copy_get(&scan->last), &at);
    for (size_t n = 1; has_range && handle_is_in_range(table, handle, prefix); handle = table_next(&at), n++) {
        if (has_rolling && slice_compare(schedule_id(table_schedule(table, handle)), rolling) >= 0) {
            break;
        }
        bool is_match = scan_count(table, scan, handle->slot, now, match);
        if (is_match || n == STEP_SCHEDULES) {
            name_copy_set(&scan->last, schedule_id(table_schedule(table, handle)));
            return is_match;
        }
    }
    if (has_rolling) {
        rolling_begin(table, scan, rolling);
        return false;
    }
    scan->is_done = scan->permit == nullptr || ++scan->range == scan->permit->n_prefixes;
    return false;
}

bool status_count_step(struct lock_table *table, struct status_scan *scan, struct status_time now,
                       struct status_match *match)
{
    cache_prepare(table, now);
    if (scan->rolling.walk.job.len > 0) {
        return rolling_step(table, scan, now, match);
    }
    const struct slice rolling =
        scan->slot == 0 ? job_next_rolling(table, slice_of(""), name_copy_get(&scan->last)) : slice_of(nullptr);
    if (slice_is_present(rolling)) {
        rolling_begin(table, scan, rolling);
        return false;
    }
    bool sees_all = permit_covers_all(scan->permit);
    for (size_t n = 0; n < STEP_SCHEDULES && scan->slot < table->n_slots; n++) {
        uint32_t slot = scan->slot++;
        const struct schedule *schedule = table_schedule_at(table, slot);
        if (schedule != nullptr && (sees_all || permit_covers(scan->permit, schedule_id(schedule))) &&
            scan_count(table, scan, slot, now, match)) {
            return true;
        }
    }
    scan->is_done = scan->slot >= table->n_slots;
    return false;
}

/* ---- one job ---- */

bool job_has_problem(struct lock_table *table, struct slice id, struct status_time now)
{
    cache_prepare(table, now);
    if (!job_is_rolling(table, id)) {
        const struct table_handle *handle = table_find(table, id);
        const struct status_entry *entry = handle != nullptr ? entry_of(table, handle->slot, now) : nullptr;
        return entry != nullptr && entry->state != NO_JOB &&
               state_is_problem(state_if_overdue((enum job_state)entry->state, entry->flags));
    }
    struct derivation derivation = {.table = table, .now = now, .is_brief = true};
    struct status_scan scan = {0};
    name_copy_set(&scan.rolling.walk.job, id);
    while (!scan.rolling.walk.is_done) {
        participant_walk_step(&scan.rolling.walk, &derivation, rolling_visit, &scan);
    }
    return state_is_problem(state_if_overdue(tally_state(&scan.rolling.tally), scan.rolling.tally.flags));
}
