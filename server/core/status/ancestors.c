/* Which jobs keep a child from starting. The parents are judged as for a trigger of the child, by their newest planned firings. */
#include "core/ledger/parents.h"
#include "core/status/derive.h"
#include "core/store/job.h"
#include "core/store/slab.h"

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

/* `parent` is a line of `after`, so a newline follows it. */
static bool parent_blocks(struct lock_table *table, struct slice parent)
{
    struct parent_query query;
    parents_find_plans(table, (struct slice){parent.base, parent.len + 1}, &query);
    const struct parent_facts facts = {.instants_s = {newest_instant_s(table, parent)}};
    struct slice blocking = {0};
    (void)parents_judge(table, &query, &(struct child_firing){.facts = &facts, .trigger = LIMIT_NUMBER_MAX}, &blocking);
    return slice_is_present(blocking);
}

static bool ancestors_include(const struct ancestors *ancestors, struct slice id)
{
    for (size_t i = 0; i < ancestors->count; i++) {
        if (slice_equal(ancestors->list[i].id, id)) {
            return true;
        }
    }
    return false;
}

static struct slice parents_of(struct lock_table *table, struct slice job)
{
    const struct pool_entry *plain = pools_find(table, job);
    const struct constraints own = plain != NULL ? plain->rolling.constraints : (struct constraints){0};
    return job_constraints(table, job, &own).after;
}

/* A depth-first search. Its path and its result share one bound, which also ends a cycle of parents. */
struct ancestors ancestors_find_blocking(struct lock_table *table, const struct permit *permit, struct slice after)
{
    struct ancestors found = {0};
    struct {
        struct slice id;
        struct slice parents; /* that are still to be visited */
    } path[STATUS_ANCESTORS + 1] = {{.parents = after}};
    for (size_t depth = 0;;) {
        struct slice parent;
        if (depth + found.count < STATUS_ANCESTORS && lines_next(&path[depth].parents, &parent)) {
            if (!ancestors_include(&found, parent) && parent_blocks(table, parent)) {
                path[++depth].id = parent;
                path[depth].parents = permit_covers(permit, parent) ? parents_of(table, parent) : slice_of(NULL);
            }
        } else if (depth == 0) {
            return found;
        } else {
            const struct slice id = path[depth--].id;
            if (!ancestors_include(&found, id)) {
                found.list[found.count++] = (struct ancestor){id, job_is_rolling(table, id)};
            }
        }
    }
}
