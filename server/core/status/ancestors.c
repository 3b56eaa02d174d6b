/* Which job keeps a child from starting. The parents are judged as for a trigger of the child, by their newest planned firings. */
#include "core/ledger/parents.h"
#include "core/status/derive.h"
#include "core/store/job.h"
#include "core/store/slab.h"

#define GENERATIONS_MAX 8 /* parents may form a cycle */

/* 0: it has no planned firing. */
static int64_t newest_instant_s(struct lock_table *table, struct slice job)
{
    const struct pool progress = pool_of(POOL_PROGRESS, job);
    const struct pool_mark *mark = pool_first(table, progress, 0);
    const struct table_node *plain = mark == NULL ? table_find(table, job) : NULL;
    if (plain != NULL) {
        schedule_unpack(table_schedule(table, plain), &table->other);
        return verdict_newest_instant_s(&table->other);
    }
    int64_t instant_s = 0;
    for (; mark != NULL; mark = pool_first(table, progress, pool_progress(instant_s + 1, PARENT_PENDING))) {
        instant_s = (int64_t)(mark->value / PARENT_VERDICTS);
    }
    return instant_s;
}

static struct slice find_blocking_parent(struct lock_table *table, struct slice after)
{
    struct parent_query query;
    struct parent_facts facts = {0};
    parents_find_plans(table, after, &query);
    for (size_t i = 0; i < query.n_parents; i++) {
        facts.instants_s[i] = newest_instant_s(table, query.plans[i].schedule_id);
    }
    struct slice parent = {0};
    (void)parents_judge(table, &query, &(struct child_firing){.facts = &facts, .trigger = LIMIT_NUMBER_MAX}, &parent);
    return parent;
}

struct slice ancestors_find_blocking(struct lock_table *table, const struct permit *permit, struct slice after)
{
    struct slice blocking = find_blocking_parent(table, after);
    for (int i = 1; i < GENERATIONS_MAX && slice_is_present(blocking) && permit_covers(permit, blocking); i++) {
        const struct pool_entry *plain = pools_find(table, blocking);
        const struct constraints own = plain != NULL ? plain->rolling.constraints : (struct constraints){0};
        const struct slice older = find_blocking_parent(table, job_constraints(table, blocking, &own).after);
        if (!slice_is_present(older)) {
            break;
        }
        blocking = older;
    }
    return blocking;
}
