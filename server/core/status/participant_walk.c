/* Finds the rolling jobs, and walks through the schedules of one job in steps of bounded size. */
#include "core/status/parts.h"
#include "core/store/pools.h"
#include "core/store/slab.h"

/* A job counts as rolling while it has a mark in one of these pools. POOL_HALT is included so that a halted job is
 * still listed after its last participant has left. */
static const enum pool_kind rolling_pools[] = {POOL_PARTICIPANT, POOL_HALT};

struct slice job_next_rolling(const struct lock_table *table, struct slice prefix, struct slice last)
{
    bool has_begun = slice_compare(last, prefix) >= 0;
    struct slice next = slice_of(nullptr);
    for (size_t i = 0; !pools_are_empty(table) && i < _Countof(rolling_pools); i++) {
        const struct pool_mark *mark =
            pools_first_from(table, pool_of(rolling_pools[i], has_begun ? last : prefix), has_begun);
        if (mark != nullptr && (!slice_is_present(next) || slice_compare(mark->pool.name, next) < 0)) {
            next = mark->pool.name;
        }
    }
    return next;
}

bool job_is_rolling(const struct lock_table *table, struct slice id)
{
    return slice_equal(job_next_rolling(table, id, slice_of(nullptr)), id);
}

/* Returns the first schedule in `set` whose id sorts at or after `prefix`, and after `last`, or NULL. The caller must
 * set `at->table`. Afterwards, `table_next(at)` continues behind the returned schedule. */
const struct table_handle *table_seek_after(const struct ordered *set, struct slice prefix, struct slice last,
                                            struct table_cursor *at)
{
    const struct slice from = slice_compare(last, prefix) > 0 ? last : prefix;
    at->at = ordered_seek(set, &from);
    const struct table_handle *handle = table_next(at);
    return handle != nullptr && slice_equal(schedule_id(table_schedule(at->table, handle)), last) ? table_next(at)
                                                                                                  : handle;
}

static void walk_through(struct participant_walk *walk, const struct ordered *set, size_t most,
                         struct derivation *derivation, participant_visit *visit, void *arg)
{
    const struct lock_table *table = derivation->table;
    uint8_t bytes[LIMIT_NAME_BYTES + 1];
    memcpy(bytes, walk->job.bytes, walk->job.len);
    bytes[walk->job.len] = '@';
    const struct slice prefix = {.base = bytes, .len = walk->job.len + 1};
    struct table_cursor at = {.table = table};
    const struct table_handle *handle = table_seek_after(set, prefix, name_copy_get(&walk->last), &at);
    for (; handle != nullptr && slice_begins(schedule_id(table_schedule(table, handle)), prefix);
         handle = table_next(&at)) {
        visit(arg, derivation, handle->slot);
        if (--most == 0) {
            name_copy_set(&walk->last, schedule_id(table_schedule(table, handle)));
            return;
        }
    }
    walk->is_done = true;
    handle = table_find(table, name_copy_get(&walk->job));
    if (handle != nullptr) {
        visit(arg, derivation, handle->slot);
    }
}

/* Continues the walk: visits up to STEP_SCHEDULES schedules whose id begins with `JOB@`. After the last of them, it
 * sets `is_done` and visits plain JOB, the schedule with the job's own id. */
void participant_walk_step(struct participant_walk *walk, struct derivation *derivation, participant_visit *visit,
                           void *arg)
{
    walk_through(walk, &derivation->table->index.by_id, STEP_SCHEDULES, derivation, visit, arg);
}

/* Like `participant_walk_step`, but leaves out participants without a grant, and stops after LIMIT_SLOTS. */
void participant_walk_held(struct participant_walk *walk, struct derivation *derivation, participant_visit *visit,
                           void *arg)
{
    walk_through(walk, &derivation->table->index.live, LIMIT_SLOTS, derivation, visit, arg);
}

bool participant_walk_open(const struct participant_walk *walk, struct lock_table *table, uint32_t slot)
{
    schedule_unpack(table_schedule_at(table, slot), &table->draft);
    return slice_equal(schedule_job(&table->draft.image), name_copy_get(&walk->job));
}
