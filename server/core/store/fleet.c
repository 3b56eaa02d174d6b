/* Saves, loads and checks all fleet items together: agents, job lists, drains, admin actions, nodes, removed jobs and
 * planned pauses. */
#include "core/store/fleet.h"

#include "core/model/wall_end.h"
#include "core/store/actions.h"
#include "core/store/draft.h"
#include "core/store/planned_pauses.h"
#include "core/store/removals.h"

void fleet_open(struct lock_table *table)
{
    agents_open(table);
    job_lists_open(table);
    drains_open(table);
    actions_open(table);
    removals_open(table);
    planned_pauses_open(table);
}

void fleet_close(struct lock_table *table)
{
    ordered_close(&table->fleet.listings);
    ordered_close(&table->fleet.drains_by_deadline);
    ordered_close(&table->fleet.drains_by_wall_end);
    ordered_close_and_free(&table->fleet.agents);
    ordered_close_and_free(&table->fleet.lists);
    ordered_close_and_free(&table->fleet.drains);
    actions_close(table);
    removals_close(table);
    planned_pauses_close(table);
    nodes_clear(table);
}

/* ---- saving ---- */

void fleet_visit(const struct lock_table *table, void (*visit)(void *arg, const struct fleet_item *item), void *arg)
{
    struct ordered_cursor at = ordered_first(&table->fleet.drains);
    for (const struct table_drain *drain; (drain = drains_next(&at)) != nullptr;) {
        visit(arg, &(struct fleet_item){.kind = FLEET_DRAIN, .drain = drain->image});
    }
    at = ordered_first(&table->fleet.lists);
    for (const struct job_list *list; (list = job_lists_next_of_all(&at)) != nullptr;) {
        visit(arg, &(struct fleet_item){.kind = FLEET_JOB_LIST, .list = list->image});
    }
    at = ordered_first(&table->fleet.agents);
    for (const struct table_agent *agent; (agent = agents_next(&at)) != nullptr;) {
        visit(arg, &(struct fleet_item){.kind = FLEET_AGENT, .agent = agent->image});
    }
    const struct ordered *const sets[] = {&table->fleet.actions, &table->fleet.acks};
    for (size_t i = 0; i < _Countof(sets); i++) {
        at = ordered_first(sets[i]);
        for (const struct table_action *action; (action = actions_next(&at)) != nullptr;) {
            visit(arg, &(struct fleet_item){.kind = FLEET_ACTION, .action = action->image});
        }
    }
    for (size_t i = 0; i < table->fleet.nodes.n; i++) {
        visit(arg, &(struct fleet_item){.kind = FLEET_NODE, .node = table->fleet.nodes.list[i]->image});
    }
    at = ordered_first(&table->fleet.removals);
    for (const struct table_removal *removal; (removal = removals_next(&at)) != nullptr;) {
        visit(arg, &(struct fleet_item){.kind = FLEET_REMOVAL, .removal = removal->image});
    }
    at = ordered_first(&table->fleet.pauses);
    for (const struct planned_pause *pause; (pause = planned_pauses_next(&at)) != nullptr;) {
        visit(arg, &(struct fleet_item){.kind = FLEET_PLANNED_PAUSE, .pause = *pause});
    }
}

void fleet_take_snapshot(const struct lock_table *table, struct lock_table_snapshot *snapshot)
{
    struct fleet_snapshot *fleet = &snapshot->fleet;
    fleet->n_drains = fleet->n_lists = fleet->n_agents = fleet->n_actions = fleet->n_removals = fleet->n_pauses = 0;
    fleet->next = 0;
    fleet->nodes = table->fleet.nodes;
    CHECK(table->fleet.drains.count <= LIMIT_DRAINS && table->fleet.agents.count <= LIMIT_AGENTS &&
          table->fleet.lists.count <= LIMIT_AGENTS);
    struct ordered_cursor at = ordered_first(&table->fleet.drains);
    for (const struct table_drain *drain; (drain = drains_next(&at)) != nullptr;) {
        fleet->drains[fleet->n_drains++] = drain;
    }
    at = ordered_first(&table->fleet.lists);
    for (const struct job_list *list; (list = job_lists_next_of_all(&at)) != nullptr;) {
        fleet->lists[fleet->n_lists++] = list->image;
    }
    at = ordered_first(&table->fleet.agents);
    for (const struct table_agent *agent; (agent = agents_next(&at)) != nullptr;) {
        fleet->agents[fleet->n_agents++] = agent;
    }
    const struct ordered *const sets[] = {&table->fleet.actions, &table->fleet.acks};
    for (size_t i = 0; i < _Countof(sets); i++) {
        at = ordered_first(sets[i]);
        for (const struct table_action *action; (action = actions_next(&at)) != nullptr;) {
            fleet->actions[fleet->n_actions++] = action;
        }
    }
    at = ordered_first(&table->fleet.removals);
    for (const struct table_removal *removal; (removal = removals_next(&at)) != nullptr;) {
        fleet->removals[fleet->n_removals++] = removal;
    }
    at = ordered_first(&table->fleet.pauses);
    for (const struct planned_pause *pause; (pause = planned_pauses_next(&at)) != nullptr;) {
        fleet->pauses[fleet->n_pauses++] = pause;
    }
}

uint64_t lock_table_snapshot_fleet_items(const struct lock_table_snapshot *snapshot)
{
    return snapshot->fleet.n_drains + snapshot->fleet.n_lists + snapshot->fleet.n_agents + snapshot->fleet.n_actions +
           snapshot->fleet.nodes.n + snapshot->fleet.n_removals + snapshot->fleet.n_pauses;
}

bool lock_table_snapshot_next_fleet_item(struct lock_table_snapshot *snapshot, struct fleet_item *item)
{
    struct fleet_snapshot *fleet = &snapshot->fleet;
    if (fleet->next == lock_table_snapshot_fleet_items(snapshot)) {
        return false;
    }
    size_t i = fleet->next++;
    size_t first_list = fleet->n_drains;
    size_t first_agent = first_list + fleet->n_lists;
    size_t first_action = first_agent + fleet->n_agents;
    size_t first_node = first_action + fleet->n_actions;
    size_t first_removal = first_node + fleet->nodes.n;
    size_t first_pause = first_removal + fleet->n_removals;
    if (i < first_list) {
        *item = (struct fleet_item){.kind = FLEET_DRAIN, .drain = fleet->drains[i]->image};
    } else if (i < first_agent) {
        *item = (struct fleet_item){.kind = FLEET_JOB_LIST, .list = fleet->lists[i - first_list]};
    } else if (i < first_action) {
        *item = (struct fleet_item){.kind = FLEET_AGENT, .agent = fleet->agents[i - first_agent]->image};
    } else if (i < first_node) {
        *item = (struct fleet_item){.kind = FLEET_ACTION, .action = fleet->actions[i - first_action]->image};
    } else if (i < first_removal) {
        *item = (struct fleet_item){.kind = FLEET_NODE, .node = fleet->nodes.list[i - first_node]->image};
    } else if (i < first_pause) {
        *item = (struct fleet_item){.kind = FLEET_REMOVAL, .removal = fleet->removals[i - first_removal]->image};
    } else {
        *item = (struct fleet_item){.kind = FLEET_PLANNED_PAUSE, .pause = *fleet->pauses[i - first_pause]};
    }
    return true;
}

/* ---- validation of stored items ---- */

static bool drain_is_sound(const struct drain_image *image, const struct table_image *numbers)
{
    bool ends_in_time =
        image->ttl_ms == 0
            ? image->deadline_ms == SCHEDULE_NEVER_MS && image->end_wall_ms == WALL_END_NONE
            : image->deadline_ms > numbers->now_ms && image->deadline_ms - numbers->now_ms <= image->ttl_ms;
    return drain_image_bad_field(image) == nullptr && ends_in_time && table_wall_is_sound(image->created_wall_ms) &&
           wall_end_is_sound(numbers, image->end_wall_ms);
}

static bool agent_is_sound(const struct agent_image *image)
{
    const struct agent_report report = agent_report_of(image);
    return agent_names_bad_field(image->host, image->name) == nullptr &&
           agent_report_field_out_of_range(&report) == nullptr && (unsigned)image->state <= AGENT_DOWN &&
           image->up_index <= LIMIT_NUMBER_MAX && table_wall_is_sound(image->since_wall_ms) &&
           table_wall_is_sound(image->seen_wall_ms) && table_wall_is_sound(image->last_down_wall_ms) &&
           table_wall_is_sound(image->rejected_wall_ms) && table_wall_is_sound(image->cloned_wall_ms) &&
           table_wall_is_sound(image->clone_seen_wall_ms);
}

bool fleet_is_whole(const struct lock_table *table)
{
    struct ordered_cursor at = ordered_first(&table->fleet.lists);
    for (const struct job_list *list; (list = job_lists_next_of_all(&at)) != nullptr;) {
        if (list->agents.n == 0 || (list->n_available > 0) != (list->image.lost_wall_ms == 0)) {
            return false;
        }
    }
    return true;
}

/* ---- loading (each `load_` function returns false if the item is invalid or exceeds a limit) ---- */

static bool load_drain(struct lock_table *table, const struct drain_image *image)
{
    return drain_is_sound(image, &table->numbers) && table->fleet.lists.count == 0 &&
           table->fleet.drains.count < LIMIT_DRAINS && drains_find(table, image->host) == nullptr &&
           table_has_room_for(table, drain_count_bytes(image)) && drains_put(table, image) != nullptr;
}

static bool load_list(struct lock_table *table, const struct job_list_image *image)
{
    size_t n_jobs;
    return job_lines_are_sound(image->jobs, &n_jobs) && definitions_are_sound(image->definitions, n_jobs) &&
           image->lost_wall_ms >= 0 && table_wall_is_sound(image->lost_wall_ms) &&
           image->orphan_index <= LIMIT_NUMBER_MAX && table->fleet.lists.count < LIMIT_AGENTS &&
           table->fleet.listings.count + n_jobs <= LIMIT_LISTED_JOBS &&
           job_lists_find(table, job_lines_hash(image->jobs, image->definitions)) == nullptr &&
           table_has_room_for(table, job_list_count_bytes(image, n_jobs)) && job_lists_add(table, image) != nullptr;
}

static bool load_agent(struct lock_table *table, const struct agent_image *image)
{
    return agent_is_sound(image) && table->fleet.agents.count < LIMIT_AGENTS &&
           agents_count_of(table, image->host) < LIMIT_HOST_AGENTS &&
           agents_find(table, image->host, image->name) == nullptr &&
           job_lists_find(table, image->jobs_hash) != nullptr && table_has_room_for(table, agent_count_bytes(image)) &&
           agents_load(table, image) != nullptr;
}

static bool load_node(struct lock_table *table, const struct node_image *image)
{
    bool is_valid = node_image_is_sound(image) && table->fleet.nodes.n < LIMIT_MEMBERS &&
                    nodes_find(table, image->name) == nullptr &&
                    (!slice_is_present(image->host) || agents_count_of(table, image->host) > 0);
    if (is_valid) {
        nodes_put(table, image);
    }
    return is_valid;
}

enum error lock_table_load_fleet_item(struct lock_table *table, const struct fleet_item *item)
{
    bool is_loaded = (item->kind == FLEET_DRAIN && load_drain(table, &item->drain)) ||
                     (item->kind == FLEET_JOB_LIST && load_list(table, &item->list)) ||
                     (item->kind == FLEET_AGENT && load_agent(table, &item->agent)) ||
                     (item->kind == FLEET_NODE && load_node(table, &item->node)) ||
                     (item->kind == FLEET_REMOVAL && removals_load(table, &item->removal)) ||
                     (item->kind == FLEET_PLANNED_PAUSE && planned_pauses_load(table, &item->pause)) ||
                     (item->kind == FLEET_ACTION && actions_load(table, &item->action));
    return is_loaded ? ERROR_NONE : ERROR_CORRUPT;
}

/* ---- checking ---- */

/* Checks a job list and its agents, and returns the bytes that they add to `state_bytes`. */
static uint64_t check_list(const struct lock_table *table, const struct job_list *list)
{
    uint64_t bytes = job_list_count_bytes(&list->image, list->n_jobs);
    size_t n_up = 0;
    size_t n_available = 0;
    for (struct chain_link *link = list->agents.first; link != nullptr; link = link->next) {
        const struct table_agent *agent = OWNER_OF(link, struct table_agent, link);
        CHECK(agent_is_sound(&agent->image) && agent->list == list && agent->image.jobs_hash == list->hash);
        CHECK(agents_find(table, agent->image.host, agent->image.name) == agent);
        n_up += agent->image.state == AGENT_UP;
        n_available += agent->image.state == AGENT_UP && drains_find(table, agent->image.host) == nullptr;
        bytes += agent_count_bytes(&agent->image);
    }
    CHECK(n_up == list->n_up && n_available == list->n_available);
    return bytes;
}

uint64_t fleet_check(const struct lock_table *table)
{
    const struct table_fleet *fleet = &table->fleet;
    uint64_t bytes = actions_check(table) + planned_pauses_check(table);
    uint64_t n_agents = 0;
    uint64_t n_up = 0;
    uint64_t n_listings = 0;
    struct ordered_cursor at = ordered_first(&fleet->lists);
    for (const struct job_list *list; (list = job_lists_next_of_all(&at)) != nullptr;) {
        bytes += check_list(table, list);
        n_agents += list->agents.n;
        n_up += list->n_up;
        n_listings += list->n_jobs;
    }
    at = ordered_first(&fleet->drains_by_deadline);
    for (const struct table_drain *drain; (drain = drains_next(&at)) != nullptr;) {
        CHECK(drain_is_sound(&drain->image, &table->numbers) && drains_find(table, drain->image.host) == drain);
        bytes += drain_count_bytes(&drain->image);
    }
    CHECK(n_agents == fleet->agents.count && n_up == fleet->n_up && n_listings == fleet->listings.count);
    CHECK(fleet->drains.count == fleet->drains_by_deadline.count && fleet_is_whole(table));
    ordered_check(&fleet->agents);
    ordered_check(&fleet->listings);
    ordered_check(&fleet->drains_by_deadline);
    ordered_check(&fleet->drains_by_wall_end);
    return bytes;
}
