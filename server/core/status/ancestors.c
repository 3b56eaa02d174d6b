/* Which jobs keep a child from starting. The parents are judged as for a trigger of the child, by their last planned instants. */
#include "core/ledger/parents.h"
#include "core/status/derive.h"
#include "core/store/job.h"
#include "core/store/slab.h"

/* 0: no member has a planned firing. */
static int64_t newest_round_s(const struct lock_table *table, struct slice job)
{
    const struct pool progress = pool_of(POOL_PROGRESS, job);
    int64_t instant_s = 0;
    for (const struct pool_mark *mark = pool_first(table, progress, 0); mark != NULL;
         mark = pool_first(table, progress, pool_progress(instant_s + 1, PARENT_PENDING))) {
        instant_s = (int64_t)(mark->value / PARENT_VERDICTS);
    }
    return instant_s;
}

static bool parent_is_scripted(struct lock_table *table, struct slice id)
{
    const struct table_node *node = table_find(table, id);
    if (node == NULL) {
        return false;
    }
    schedule_unpack(table_schedule(table, node), &table->other);
    return job_is_scripted(table, &table->other.image);
}

/* `parent->id` is a line of `after`, so a newline follows it. Fills the other members. */
static bool parent_blocks(struct lock_table *table, const struct ancestor_query *query, struct ancestor *parent)
{
    struct parent_query parents;
    parents_find_plans(table, (struct slice){parent->id.base, parent->id.len + 1}, &parents);
    const struct timetable_plan *plan = &parents.plans[0];
    const int64_t instant_s = plan->hash != 0 ? query->last_instant_s(query->arg, &plan->definition) : 0;
    const struct parent_facts facts = {.instants_s = {instant_s}};
    struct slice blocking = {0};
    (void)parents_judge(table, &parents, &(struct child_firing){.facts = &facts, .trigger = LIMIT_NUMBER_MAX},
                        &blocking);
    parent->is_rolling = job_is_rolling(table, parent->id);
    parent->is_scripted = !parent->is_rolling && parent_is_scripted(table, parent->id);
    parent->has_round = newest_round_s(table, parent->id) >= instant_s && parent->is_rolling;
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

static bool job_holds_lock(struct lock_table *table, struct slice job)
{
    const struct table_node *plain = table_find(table, job);
    size_t n_plain_grants = 0;
    if (plain != NULL) {
        schedule_unpack(table_schedule(table, plain), &table->other);
        n_plain_grants = table->other.image.n_grants;
    }
    return n_plain_grants > 0 || pool_first(table, pool_of(POOL_GRANT, job), 0) != NULL;
}

/* A depth-first search. Its path and its result share one bound, which also ends a cycle of parents. */
struct ancestors status_find_ancestors(struct lock_table *table, const struct ancestor_query *query)
{
    struct ancestors found = {0};
    struct ancestor path[STATUS_ANCESTORS + 1];
    struct slice unvisited[STATUS_ANCESTORS + 1] = {query->after}; /* the parents of each job in the path */
    for (size_t depth = 0;;) {
        struct ancestor parent = {0};
        if (depth + found.count < STATUS_ANCESTORS && lines_next(&unvisited[depth], &parent.id)) {
            if (!ancestors_include(&found, parent.id) && parent_blocks(table, query, &parent)) {
                path[++depth] = parent;
                unvisited[depth] =
                    permit_covers(query->permit, parent.id) ? parents_of(table, parent.id) : slice_of(NULL);
            }
        } else if (depth == 0) {
            return found;
        } else {
            parent = path[depth--];
            if (!ancestors_include(&found, parent.id)) {
                found.list[found.count++] = parent;
                found.has_running |= job_holds_lock(table, parent.id);
            }
        }
    }
}
