#include "core/hosts.h"

#include "core/store/fleet.h"
#include "core/store/index.h"
#include "core/store/pools.h"
#include "core/store/slab.h"

/* Iterates over the hosts in name order, by merging the sorted sets of agents and of drains. */
struct host_cursor {
    struct ordered_cursor agents;
    struct ordered_cursor drains;
    const struct table_agent *agent; /* this and `drain`: the next unread item; NULL: none is left */
    const struct table_drain *drain;
};

static struct host_cursor hosts_seek(const struct lock_table *table, struct slice name)
{
    struct host_cursor at = {.agents = agents_seek(table, name), .drains = ordered_seek(&table->fleet.drains, &name)};
    at.agent = agents_next(&at.agents);
    at.drain = drains_next(&at.drains);
    return at;
}

/* Whether the host has no job, node or lock, and takes no part in a rolling job. An agent with a rejection may have
 * jobs that it could not list. */
static bool host_is_idle(const struct lock_table *table, const struct host_view *host)
{
    for (const struct agent_view *agent = host->agents; agent < host->agents + host->n_agents; agent++) {
        if (job_list_size(agent->jobs) > 0 || slice_is_present(agent->image->rejection)) {
            return false;
        }
    }
    struct slice node;
    for (size_t i = 0; slice_is_present(node = lock_table_node_at(table, i)); i++) {
        if (slice_equal(lock_table_node_host(table, node), host->name)) {
            return false;
        }
    }
    struct table_cursor locks;
    table_seek_held_by(table, host->name, slice_of(""), &locks);
    return table_next(&locks) == nullptr && pool_first(table, pool_of(POOL_HOST, host->name), 0) == nullptr;
}

static bool hosts_next(const struct lock_table *table, struct host_cursor *at, struct host_view *view)
{
    if (at->agent == nullptr && at->drain == nullptr) {
        return false;
    }
    view->is_drained = at->agent == nullptr ||
                       (at->drain != nullptr && slice_compare(at->drain->image.host, at->agent->image.host) <= 0);
    view->name = view->is_drained ? at->drain->image.host : at->agent->image.host;
    view->drain = view->is_drained ? drain_view_of(table, at->drain) : (struct freeze_view){0};
    if (view->is_drained) {
        at->drain = drains_next(&at->drains);
    }
    const struct pool_mark *reboot = pool_first(table, pool_of(POOL_HOST_REBOOT, view->name), 0);
    view->phase = reboot != nullptr ? reboot->entry->phase : PHASE_NONE;
    view->phase_wall_ms = reboot != nullptr ? reboot->entry->phase_wall_ms : 0;
    view->n_agents = 0;
    for (; at->agent != nullptr && slice_equal(at->agent->image.host, view->name);
         at->agent = agents_next(&at->agents)) {
        CHECK(view->n_agents < LIMIT_HOST_AGENTS);
        view->agents[view->n_agents++] = (struct agent_view){.image = &at->agent->image, .jobs = at->agent->list};
    }
    view->is_idle = view->n_agents > 0 && host_is_idle(table, view);
    return true;
}

bool lock_table_host(const struct lock_table *table, struct slice name, struct host_view *view)
{
    struct host_cursor at = hosts_seek(table, name);
    return hosts_next(table, &at, view) && slice_equal(view->name, name);
}

void lock_table_visit_hosts(const struct lock_table *table, struct slice after,
                            bool (*visit)(void *arg, const struct host_view *host), void *arg)
{
    struct host_cursor at = hosts_seek(table, after);
    struct host_view view;
    for (bool is_first = true; hosts_next(table, &at, &view); is_first = false) {
        if (!(is_first && slice_equal(view.name, after)) && !visit(arg, &view)) {
            return;
        }
    }
}

struct slice lock_table_host_awaiting_majority(const struct lock_table *table)
{
    const struct pool_mark *mark = pools_first_from(table, pool_of(POOL_HOST_MAJORITY, slice_of("")), false);
    return mark != nullptr ? mark->entry->host : slice_of(nullptr);
}

size_t lock_table_job_agents(const struct lock_table *table, struct slice schedule_id, size_t max,
                             struct agent_view *agents)
{
    size_t n = 0;
    struct listing_cursor at = job_lists_seek(table, schedule_id);
    for (const struct job_list *list; n < max && (list = job_lists_next(&at)) != nullptr;) {
        for (struct chain_link *link = list->agents.first; n < max && link != nullptr; link = link->next) {
            agents[n++] = (struct agent_view){.image = &OWNER_OF(link, struct table_agent, link)->image, .jobs = list};
        }
    }
    return n;
}

/* Finds the first job after `after_id` that is both in `list` and in the index of triggered timetables. Both are
 * sorted, and the search in each skips ahead to the other's next id, so the cost depends on the smaller set. */
bool lock_table_next_triggered_job(struct lock_table *table, const struct job_list *list, struct slice after_id,
                                   struct timetable_view *view)
{
    size_t position = slice_is_present(after_id) ? job_list_rank(list, after_id) + job_list_has(list, after_id) : 0;
    while (table->index.triggered.count > 0 && position < list->n_jobs) {
        struct table_cursor at;
        table_seek_timetables(table, job_list_at(list, position), true, &at);
        const struct table_handle *handle = table_next(&at);
        if (handle == nullptr) {
            return false;
        }
        const struct slice id = schedule_id(table_schedule(table, handle));
        if (job_list_has(list, id)) {
            return lock_table_timetable(table, id, view);
        }
        position = job_list_rank(list, id);
    }
    return false;
}
