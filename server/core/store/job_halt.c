/* Decides whether a job is halted, and which failed or absent host is the cause (see job_halt.h). */
#include "core/store/job_halt.h"

#include "core/model/feature_version.h"
#include "core/store/job.h"

static bool has_failed(const struct lock_table *table, struct pool halts, struct slice holder)
{
    struct pool_cursor at = pool_seek(table, halts, 0);
    for (const struct pool_mark *mark; slice_is_present(holder) && (mark = pool_next(&at)) != nullptr;) {
        if (slice_equal(mark->entry->rolling.halt.holder, holder)) {
            return true;
        }
    }
    return false;
}

static struct job_halt halt_by(const struct pool_mark *mark)
{
    const struct pool_entry *entry = mark->entry;
    bool is_absence = mark->pool.kind == POOL_ABSENT || mark->pool.kind == POOL_GROUP_ABSENT;
    return is_absence ? (struct job_halt){OUTCOME_HOST_DOWN, entry->host, entry}
                      : (struct job_halt){OUTCOME_HALTED, entry->rolling.halt.holder, entry};
}

/* Returns the mark of the first absent participant whose host is not `holder`, or NULL if there is none. */
static const struct pool_mark *find_absent(const struct lock_table *table, struct pool absent, struct slice holder)
{
    struct pool_cursor at = pool_seek(table, absent, 0);
    const struct pool_mark *mark = pool_next(&at);
    while (mark != nullptr && slice_equal(mark->entry->host, holder)) {
        mark = pool_next(&at);
    }
    return mark;
}

/* ---- feature version 5 ---- */

static const struct pool_mark *find_any(const struct lock_table *table, struct pool halts, struct pool absent,
                                        struct slice holder)
{
    const struct pool_mark *failed = has_failed(table, halts, holder) ? nullptr : pool_first(table, halts, 0);
    const struct pool_mark *down = find_absent(table, absent, holder);
    return failed != nullptr ? failed : down != nullptr && down->value == 0 ? down : nullptr;
}

static const struct pool_mark *find_in_version_5(const struct lock_table *table, struct slice job,
                                                 const struct constraints *in_force, struct slice holder)
{
    const struct pool absent = pool_of(POOL_ABSENT, in_force->halts ? job : slice_of(nullptr));
    const struct pool_mark *mark = find_any(table, pool_of(POOL_HALT, job), absent, holder);
    return mark != nullptr ? mark
                           : find_any(table, pool_of(POOL_GROUP_HALT, in_force->group),
                                      pool_of(POOL_GROUP_ABSENT, in_force->group), holder);
}

/* ---- since feature version 6 ---- */

/* Whether the host `holder` is an absent participant of the job, and has not also failed. `holder` is requesting a lock
 * and so is evidently up. The caller therefore leaves it out when counting absent hosts. */
static bool is_only_absent(const struct lock_table *table, struct slice job, struct slice holder)
{
    const struct pool_entry *entry = slice_is_present(holder) ? pools_find_participant(table, job, holder) : nullptr;
    return entry != nullptr && entry->is_absent && entry->rolling.halt.token == 0;
}

/* Whether failed hosts do not halt the job, because its participants have `on_error: continue`. Always false before
 * feature version 7. Also false for a job without participants, which has no `on_error` at all, so that the failures of
 * its former participants still count. */
static bool continues_on_error(const struct lock_table *table, struct slice job, const struct constraints *in_force)
{
    return table->numbers.rules_version >= RULES_VERSION_CONTINUE && !in_force->halts &&
           pool_first(table, pool_of(POOL_PARTICIPANT, job), 0) != nullptr;
}

static bool exceeds_max_failures(const struct lock_table *table, struct slice job, const struct constraints *in_force,
                                 struct slice holder)
{
    if (continues_on_error(table, job, in_force)) {
        return false;
    }
    uint64_t n = pool_count(table, pool_of(in_force->halts ? POOL_OUT : POOL_HALT, job), 0);
    if (n > 0 && in_force->halts && is_only_absent(table, job, holder)) {
        n--;
    }
    return n > job_max_failures(table, in_force);
}

static bool is_halted_for(const struct lock_table *table, struct slice job, struct slice holder)
{
    const struct constraints in_force = job_constraints(table, job, &(struct constraints){0});
    return exceeds_max_failures(table, job, &in_force, holder);
}

bool job_is_halted(const struct lock_table *table, struct slice job)
{
    return is_halted_for(table, job, slice_of(nullptr));
}

bool job_tolerates_failure(const struct lock_table *table, struct slice job, struct slice schedule_id)
{
    const struct constraints in_force = job_constraints(table, job, &(struct constraints){0});
    const struct pool_entry *entry = pools_find(table, schedule_id);
    bool is_counted = entry != nullptr && (entry->is_absent || entry->rolling.halt.token != 0);
    return pool_count(table, pool_of(POOL_OUT, job), 0) + (is_counted ? 0 : 1) <= job_max_failures(table, &in_force);
}

/* Returns the mark of a failed or absent host of `job` that keeps the host `holder` from starting, or NULL. The result
 * is NULL if `holder` has itself failed, because two failed hosts would otherwise block each other forever. */
static const struct pool_mark *find_in_job(const struct lock_table *table, struct slice job,
                                           const struct constraints *in_force, struct slice holder)
{
    const struct pool halts = pool_of(POOL_HALT, job);
    if (!exceeds_max_failures(table, job, in_force, holder) || has_failed(table, halts, holder)) {
        return nullptr;
    }
    return pool_count(table, halts, 0) > job_max_failures(table, in_force)
               ? pool_first(table, halts, 0)
               : find_absent(table, pool_of(POOL_ABSENT, job), holder);
}

/* Searches `pool`, a group's failed or absent hosts, for a host other than `holder` whose job is halted and is not
 * `own_job`. Returns the first such host's mark, or NULL. The marks of one job are mostly adjacent, so `cleared`
 * remembers the last job that was found not to be halted, to avoid testing that job again. */
static const struct pool_mark *find_in_group(const struct lock_table *table, struct pool pool, struct slice own_job,
                                             struct slice holder)
{
    struct slice cleared = own_job;
    struct pool_cursor at = pool_seek(table, pool, 0);
    for (const struct pool_mark *mark; (mark = pool_next(&at)) != nullptr;) {
        const struct slice job = mark->entry->job;
        if (slice_equal(job, cleared) || slice_equal(job, own_job) ||
            (slice_is_present(holder) && slice_equal(mark->entry->host, holder))) {
            continue;
        }
        if (is_halted_for(table, job, holder)) {
            return mark;
        }
        cleared = job;
    }
    return nullptr;
}

static const struct pool_mark *find_in_version_6(const struct lock_table *table, struct slice job,
                                                 const struct constraints *in_force, struct slice holder)
{
    const struct pool group_halts = pool_of(POOL_GROUP_HALT, in_force->group);
    const struct pool_mark *mark = find_in_job(table, job, in_force, holder);
    if (mark != nullptr || !slice_is_present(in_force->group)) {
        return mark;
    }
    mark = find_in_group(table, group_halts, job, holder);
    mark = mark != nullptr ? mark : find_in_group(table, pool_of(POOL_GROUP_ABSENT, in_force->group), job, holder);
    return mark != nullptr && has_failed(table, group_halts, holder) ? nullptr : mark;
}

struct job_halt job_find_halt(const struct lock_table *table, struct slice job, const struct constraints *in_force,
                              struct slice holder)
{
    if (pools_are_empty(table)) {
        return (struct job_halt){0};
    }
    const struct pool_mark *mark = table->numbers.rules_version >= RULES_VERSION_ROUNDS
                                       ? find_in_version_6(table, job, in_force, holder)
                                       : find_in_version_5(table, job, in_force, holder);
    return mark != nullptr ? halt_by(mark) : (struct job_halt){0};
}
