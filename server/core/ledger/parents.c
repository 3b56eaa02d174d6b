#include "core/ledger/parents.h"

#include "core/store/fleet.h"
#include "core/store/index.h"
#include "core/store/pools.h"
#include "core/store/slab.h"

void parents_find_plans(const struct lock_table *table, struct slice after, struct parent_query *query)
{
    query->hash = 0;
    query->n_parents = 0;
    for (struct slice parent; lines_next(&after, &parent);) {
        CHECK(query->n_parents < LIMIT_PARENTS);
        struct timetable_plan *plan = &query->plans[query->n_parents++];
        const struct pool_mark *member = pool_first(table, (struct pool){POOL_TIMED, parent}, 0);
        if (!lock_table_plan(table, member != NULL ? member->entry->id : parent, plan)) {
            *plan = (struct timetable_plan){0};
        }
        plan->schedule_id = parent;
        query->hash = checksum_64_seeded(parent.base, parent.len, query->hash ^ plan->hash) | 1;
    }
}

/* The index has each member's verdict on its newest firing, so only members with another newest firing are unpacked. */
static enum parent_verdict verdict_of_members(struct lock_table *table, struct slice job, int64_t instant_s)
{
    const struct pool progress = {POOL_PROGRESS, job};
    struct pool_cursor at = pool_seek(table, progress, 0);
    enum parent_verdict first = PARENT_DRAINED;
    for (const struct pool_mark *mark; first != PARENT_PENDING && (mark = pool_next(&at)) != NULL;) {
        enum parent_verdict verdict = (enum parent_verdict)(mark->value % PARENT_VERDICTS);
        if (mark->value == pool_progress(instant_s, verdict)) {
            at = pool_seek(table, progress, pool_progress(instant_s + 1, PARENT_PENDING));
        } else {
            schedule_unpack(table_schedule_at(table, mark->entry->slot), &table->other);
            verdict = verdict_on_instant(&table->other, instant_s, drains_find(table, mark->entry->host) != NULL);
        }
        first = verdict < first ? verdict : first;
    }
    return first;
}

static enum parent_verdict verdict_of_parent(struct lock_table *table, const struct timetable_plan *plan,
                                             int64_t instant_s)
{
    if (plan->hash == 0 || instant_s < 0 || instant_s >= FIRING_NEVER_S) {
        return PARENT_PENDING;
    }
    if (pool_first(table, (struct pool){POOL_MEMBER, plan->schedule_id}, 0) != NULL) {
        return verdict_of_members(table, plan->schedule_id, instant_s);
    }
    schedule_unpack(table_schedule(table, table_find(table, plan->schedule_id)), &table->other);
    return verdict_on_instant(&table->other, instant_s, false);
}

enum obstacle parents_judge(struct lock_table *table, const struct parent_query *query,
                            const struct parent_facts *facts, struct slice *parent)
{
    enum obstacle obstacle = OBSTACLE_NONE;
    for (size_t i = 0; i < query->n_parents; i++) {
        enum parent_verdict verdict = verdict_of_parent(table, &query->plans[i], facts->instants_s[i]);
        if (verdict == PARENT_PENDING || verdict == PARENT_DRAINED) {
            *parent = query->plans[i].schedule_id;
            return OBSTACLE_DEPENDENCY;
        }
        if (verdict != PARENT_SUCCEEDED && obstacle == OBSTACLE_NONE) {
            *parent = query->plans[i].schedule_id;
            obstacle = verdict == PARENT_SKIPPED ? OBSTACLE_PARENT_SKIPPED : OBSTACLE_PARENT_FROZEN;
        }
    }
    return obstacle;
}
