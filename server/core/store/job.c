/* Works out the settings and counts that apply to all schedules of one job. */
#include "core/store/job.h"

#include "core/model/feature_version.h"
#include "core/store/draft.h"
#include "core/store/fleet.h"
#include "core/store/index.h"
#include "core/store/slab.h"

/* The constraints of the pool's first schedule, or empty constraints if the pool is empty. */
static const struct constraints *first_constraints(const struct lock_table *table, struct pool pool)
{
    static const struct constraints empty = {0};
    const struct pool_mark *mark = pool_first(table, pool, 0);
    return mark == nullptr ? &empty : &mark->entry->rolling.constraints;
}

uint64_t job_longest_turn_pause_ms(const struct lock_table *table, struct pool pauses)
{
    return first_constraints(table, pauses)->pause_ms;
}

static uint32_t count_hosts(const struct lock_table *table, struct slice job, uint32_t amount, bool is_percent)
{
    return is_percent ? (uint32_t)(pool_count(table, pool_of(POOL_UNDRAINED, job), 0) * amount / 100) : amount;
}

uint32_t job_parallel(const struct lock_table *table, const struct constraints *in_force)
{
    uint32_t n = count_hosts(table, in_force->job, in_force->parallel, in_force->parallel_is_percent);
    return n > 0 ? n : 1;
}

uint32_t job_max_failures(const struct lock_table *table, const struct constraints *in_force)
{
    return count_hosts(table, in_force->job, in_force->max_failures, in_force->max_failures_is_percent);
}

static void take_lower_parallel(const struct lock_table *table, struct constraints *in_force,
                                const struct constraints *other)
{
    if (other->parallel != 0 &&
        (in_force->parallel == 0 || job_parallel(table, other) < job_parallel(table, in_force))) {
        in_force->parallel = other->parallel;
        in_force->parallel_is_percent = other->parallel_is_percent;
    }
}

static void take_fewer_failures(const struct lock_table *table, struct constraints *in_force,
                                const struct constraints *other)
{
    if (other->halts && (!in_force->halts || job_max_failures(table, other) < job_max_failures(table, in_force))) {
        in_force->halts = true;
        in_force->max_failures = other->max_failures;
        in_force->max_failures_is_percent = other->max_failures_is_percent;
    }
}

/* Returns the key under which `job_constraints` searches POOL_GROUPED and POOL_DEPENDENT, for a participant from which
 * a schedule can inherit its group or parents. Key 0 selects all participants, and key 1 only those that an agent
 * lists. The result is 1 from feature version 6 on, if an undrained participant has an agent that is up. */
static uint64_t key_of_binding(const struct lock_table *table, struct slice job)
{
    const struct pool_mark *first = pool_first(table, pool_of(POOL_UNDRAINED, job), 0);
    return table->numbers.rules_version >= RULES_VERSION_PARENTS && first != nullptr && first->value == 0;
}

struct constraints job_constraints(const struct lock_table *table, struct slice job, const struct constraints *own)
{
    struct constraints in_force = {.job = job, .reboots = own->reboots, .staging = own->staging, .stage = own->stage};
    for (uint64_t key = 0; key <= 1 && !pools_are_empty(table); key++) {
        take_lower_parallel(table, &in_force, first_constraints(table, (struct pool){POOL_PARALLEL, job, key}));
    }
    if (in_force.parallel == 0) {
        return *own;
    }
    for (uint64_t key = 0; key <= 1; key++) {
        take_fewer_failures(table, &in_force, first_constraints(table, (struct pool){POOL_HALTING, job, key}));
    }
    take_lower_parallel(table, &in_force, own);
    if (in_force.halts) {
        take_fewer_failures(table, &in_force, own);
    }
    /* If only `own` has `halts`, the result gets the flag, but its `max_failures` stays 0. Taking `own->max_failures`
     * as well could let this schedule start during a halt that blocks the participants. */
    in_force.halts |= own->halts;
    uint64_t pause_ms = job_longest_turn_pause_ms(table, pool_of(POOL_TURN_PAUSE_LENGTH, job));
    uint64_t key = key_of_binding(table, job);
    in_force.pause_ms = own->pause_ms > pause_ms ? own->pause_ms : pause_ms;
    in_force.group = slice_is_present(own->group)
                         ? own->group
                         : first_constraints(table, (struct pool){POOL_GROUPED, job, key})->group;
    in_force.after = slice_is_present(own->after)
                         ? own->after
                         : first_constraints(table, (struct pool){POOL_DEPENDENT, job, key})->after;
    return in_force;
}

bool job_policy(const struct lock_table *table, struct slice job, struct policy *policy)
{
    const struct table_handle *handle = slice_is_present(job) ? table_find(table, job) : nullptr;
    if (handle != nullptr && schedule_policy(table_schedule(table, handle), policy)) {
        return true;
    }
    *policy = table->draft.image.policy.policy;
    return table->draft.image.has_policy;
}

uint32_t job_max_attempts(const struct lock_table *table)
{
    const struct schedule_image *image = &table->draft.image;
    struct policy policy;
    if (!job_policy(table, image->rolling.constraints.job, &policy)) {
        policy = *rules_default_policy(table->numbers.rules_version);
    }
    const struct timetable_definition *timetable = &image->timetable.definition;
    bool timetable_decides =
        image->has_timetable && (timetable->is_enforced || timetable->max_attempts > policy.max_attempts);
    return timetable_decides ? timetable->max_attempts : policy.max_attempts;
}

bool job_draft_is_rolling(const struct lock_table *table)
{
    const struct schedule_image *image = &table->draft.image;
    return slice_is_present(job_constraints(table, schedule_job(image), &image->rolling.constraints).job);
}

uint64_t job_count_grants(const struct lock_table *table, struct slice job)
{
    uint64_t n = pool_count(table, pool_of(POOL_GRANT, job), 0);
    const struct table_handle *plain = table_find(table, job);
    if (plain != nullptr) {
        struct schedule_glance glance;
        schedule_glance(table_schedule(table, plain), &glance);
        n += glance.head.n_grants;
    }
    return n;
}

bool job_runs_only_on_participants(const struct lock_table *table, struct slice job)
{
    if (pool_first(table, pool_of(POOL_TIMED, job), 0) == nullptr) {
        return false;
    }
    struct listing_cursor lists = job_lists_seek(table, job);
    return job_lists_next(&lists) == nullptr;
}

bool job_has_agent_up(const struct lock_table *table, struct slice schedule_id)
{
    struct listing_cursor lists = job_lists_seek(table, schedule_id);
    for (const struct job_list *list; (list = job_lists_next(&lists)) != nullptr;) {
        if (list->n_up > 0) {
            return true;
        }
    }
    return false;
}

bool job_participant_is_drained(const struct lock_table *table)
{
    const struct schedule_image *image = &table->draft.image;
    return image->rolling.participation != PARTICIPATION_NONE &&
           drains_find(table, participant_host(image->id, schedule_job(image))) != nullptr;
}

/* ---- iteration over a job's schedules ---- */

struct job_walk job_walk_begin(struct slice job)
{
    return (struct job_walk){.named.pool = pool_of(POOL_NAMED, job)};
}

struct table_handle *job_walk_next(struct lock_table *table, struct job_walk *walk)
{
    struct table_handle *plain = walk->has_begun ? nullptr : table_open_draft(table, walk->named.pool.name);
    walk->has_begun = true;
    const struct pool_entry *entry = plain != nullptr ? nullptr : pool_walk_next(table, &walk->named);
    return entry == nullptr ? plain : table_open_draft(table, entry->id);
}
