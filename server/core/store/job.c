#include "core/store/job.h"

#include "core/model/feature_version.h"
#include "core/store/draft.h"
#include "core/store/fleet.h"
#include "core/store/index.h"
#include "core/store/slab.h"

/* Those of the pool's first schedule; empty if it has none. */
static const struct constraints *first_constraints(const struct lock_table *table, enum pool_kind kind,
                                                   struct slice job)
{
    static const struct constraints empty = {0};
    const struct pool_mark *mark = pool_first(table, (struct pool){kind, job}, 0);
    return mark == NULL ? &empty : &mark->entry->rolling.constraints;
}

uint64_t job_longest_pause_ms(const struct lock_table *table, struct pool pauses)
{
    return first_constraints(table, pauses.kind, pauses.name)->pause_ms;
}

struct constraints job_constraints(const struct lock_table *table, struct slice job, const struct constraints *own)
{
    uint32_t parallel = pools_are_empty(table) ? 0 : first_constraints(table, POOL_PARALLEL, job)->parallel;
    if (parallel == 0) {
        return *own;
    }
    uint64_t pause_ms = job_longest_pause_ms(table, (struct pool){POOL_PAUSE_LENGTH, job});
    return (struct constraints){
        .job = job,
        .group = slice_is_present(own->group) ? own->group : first_constraints(table, POOL_GROUPED, job)->group,
        .after = slice_is_present(own->after) ? own->after : first_constraints(table, POOL_DEPENDENT, job)->after,
        .pause_ms = own->pause_ms > pause_ms ? own->pause_ms : pause_ms,
        .parallel = own->parallel != 0 && own->parallel < parallel ? own->parallel : parallel,
        .halts = own->halts || first_constraints(table, POOL_HALTING, job)->halts,
    };
}

bool job_policy(const struct lock_table *table, struct slice job, struct policy *policy)
{
    const struct table_node *node = slice_is_present(job) ? table_find(table, job) : NULL;
    if (node != NULL && schedule_policy(table_schedule(table, node), policy)) {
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

uint64_t job_count_grants(const struct lock_table *table, struct slice job)
{
    uint64_t n = pool_count(table, (struct pool){POOL_GRANT, job}, 0);
    const struct table_node *plain = table_find(table, job);
    if (plain != NULL) {
        struct schedule_glance glance;
        schedule_glance(table_schedule(table, plain), &glance);
        n += glance.head.n_grants;
    }
    return n;
}

bool job_runs_only_on_members(const struct lock_table *table, struct slice job)
{
    if (pool_first(table, (struct pool){POOL_TIMED, job}, 0) == NULL) {
        return false;
    }
    struct listing_cursor lists = job_lists_seek(table, job);
    return job_lists_next(&lists) == NULL;
}

bool job_member_is_drained(const struct lock_table *table)
{
    const struct schedule_image *image = &table->draft.image;
    return image->rolling.membership != MEMBERSHIP_NONE &&
           drains_find(table, member_host(image->id, schedule_job(image))) != NULL;
}

/* ---- halts ---- */

/* Every host that has failed may start, or two of them would block each other for good. */
static bool find_failed(const struct lock_table *table, struct pool halts, struct slice holder, struct job_halt *halt)
{
    struct pool_cursor at = pool_seek(table, halts, 0);
    const struct pool_mark *first = pool_next(&at);
    for (const struct pool_mark *mark = first; mark != NULL && slice_is_present(holder); mark = pool_next(&at)) {
        if (slice_equal(mark->entry->rolling.halt.holder, holder)) {
            return false;
        }
    }
    if (first != NULL) {
        *halt = (struct job_halt){OBSTACLE_HALT, first->entry->rolling.halt.holder, first->entry};
    }
    return first != NULL;
}

static bool find_down(const struct lock_table *table, struct pool down, struct slice holder, struct job_halt *halt)
{
    struct pool_cursor at = pool_seek(table, down, 0);
    for (const struct pool_mark *mark; (mark = pool_next(&at)) != NULL;) {
        if (!slice_equal(mark->entry->host, holder)) {
            *halt = (struct job_halt){OBSTACLE_HOST_DOWN, mark->entry->host, mark->entry};
            return true;
        }
    }
    return false;
}

struct job_halt job_find_halt(const struct lock_table *table, struct slice job, const struct constraints *in_force,
                              struct slice holder)
{
    struct job_halt halt = {0};
    (void)(pools_are_empty(table) || find_failed(table, (struct pool){POOL_HALT, job}, holder, &halt) ||
           (in_force->halts && find_down(table, (struct pool){POOL_DOWN, job}, holder, &halt)) ||
           find_failed(table, (struct pool){POOL_GROUP_HALT, in_force->group}, holder, &halt) ||
           find_down(table, (struct pool){POOL_GROUP_DOWN, in_force->group}, holder, &halt));
    return halt;
}

/* ---- walks ---- */

struct job_walk job_walk_begin(struct slice job)
{
    return (struct job_walk){.named.pool = {POOL_NAMED, job}};
}

struct table_node *job_walk_next(struct lock_table *table, struct job_walk *walk)
{
    struct table_node *plain = walk->has_begun ? NULL : table_open_draft(table, walk->named.pool.name);
    walk->has_begun = true;
    const struct pool_entry *entry = plain != NULL ? NULL : pool_walk_next(table, &walk->named);
    return entry == NULL ? plain : table_open_draft(table, entry->id);
}
