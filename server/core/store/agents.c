/* Stores the agents. For each job list, it also counts the agents that are up, and those that are available
 * (model/fleet.h). */
#include "core/store/fleet.h"
#include "core/store/pools.h"
#include "core/store/slab.h"
#include "core/store/view.h"

/* The bytes that an agent adds to `state_bytes`, besides its texts. All nodes must count the same, so this number is a
 * fixed part of feature version 5; see model/schedule.h. */
#define COUNTED_AGENT_BYTES 256u

static struct table_agent *agent_at(uint64_t address)
{
    return (struct table_agent *)(uintptr_t)address;
}

/* ---- ordering and look-up ---- */

struct agent_key {
    struct slice host;
    struct slice name; /* if absent, the key sorts before all agents of the host */
};

static int compare_key_probe(const void *unused, const void *probe, uint64_t address)
{
    (void)unused;
    const struct agent_key *key = probe;
    int order = slice_compare(key->host, agent_at(address)->image.host);
    return order != 0 ? order : slice_compare(key->name, agent_at(address)->image.name);
}

static int compare_agents(const void *unused, uint64_t a, uint64_t b)
{
    return compare_key_probe(unused, &(struct agent_key){agent_at(a)->image.host, agent_at(a)->image.name}, b);
}

void agents_open(struct lock_table *table)
{
    static const struct ordered_order order = {.compare = compare_agents, .compare_probe = compare_key_probe};
    ordered_init(&table->fleet.agents, &order, nullptr);
}

struct table_agent *agents_find(const struct lock_table *table, struct slice host, struct slice name)
{
    uint64_t address;
    return ordered_find(&table->fleet.agents, &(struct agent_key){host, name}, &address) ? agent_at(address) : nullptr;
}

struct ordered_cursor agents_seek(const struct lock_table *table, struct slice host)
{
    return ordered_seek(&table->fleet.agents, &(struct agent_key){.host = host});
}

struct table_agent *agents_next(struct ordered_cursor *at)
{
    uint64_t address;
    return ordered_next(at, &address) ? agent_at(address) : nullptr;
}

struct table_agent *agents_next_of(struct ordered_cursor *at, struct slice host)
{
    struct table_agent *agent = agents_next(at);
    return agent != nullptr && slice_equal(agent->image.host, host) ? agent : nullptr;
}

size_t agents_count_of(const struct lock_table *table, struct slice host)
{
    size_t n = 0;
    for (struct ordered_cursor at = agents_seek(table, host); agents_next_of(&at, host) != nullptr;) {
        n++;
    }
    return n;
}

const char *agent_names_bad_field(struct slice host, struct slice name)
{
    if (host.len < 1 || host.len > LIMIT_NAME_BYTES) {
        return "host";
    }
    return name.len < 1 || name.len > LIMIT_NAME_BYTES ? "agent" : nullptr;
}

struct agent_tally agents_tally(const struct lock_table *table, struct slice host, struct slice schedule_id,
                                struct slice except)
{
    struct agent_tally tally = {0};
    struct ordered_cursor at = agents_seek(table, host);
    for (const struct table_agent *agent; (agent = agents_next_of(&at, host)) != nullptr;) {
        if (job_list_has(agent->list, schedule_id) && !slice_equal(agent->image.name, except)) {
            tally.n_up += agent->image.state == AGENT_UP;
            tally.n_down += agent->image.state == AGENT_DOWN;
            tally.n_stopped += agent->image.state == AGENT_STOPPED;
        }
    }
    return tally;
}

static void merge_sharer(const struct job_list *list, const struct table_agent *other, struct job_sharers *sharers)
{
    for (size_t i = 0, k = 0; i < list->n_jobs && k < other->list->n_jobs;) {
        int order = list == other->list ? 0 : slice_compare(list->listings[i].id, other->list->listings[k].id);
        sharers->states[i] |= (uint8_t)(order == 0 ? 1u << other->image.state : 0);
        i += order <= 0;
        k += order >= 0;
    }
}

void agents_find_sharers(const struct lock_table *table, const struct table_agent *agent, struct job_sharers *sharers)
{
    memset(sharers->states, 0, agent->list->n_jobs);
    struct ordered_cursor at = agents_seek(table, agent->image.host);
    for (const struct table_agent *other; (other = agents_next_of(&at, agent->image.host)) != nullptr;) {
        if (other != agent) {
            merge_sharer(agent->list, other, sharers);
        }
    }
}

/* ---- changes ---- */

uint64_t agent_count_bytes(const struct agent_image *image)
{
    return COUNTED_AGENT_BYTES + image->host.len + image->name.len + image->version.len + image->cannot_start.len +
           image->rejection.len + image->boot_id.len + image->warnings.len + image->rejection_prefixes.len;
}

/* Updates the list's `lost_wall_ms`, the time since which the list has had no available agent. The value 0 is reserved
 * for a list that has an available agent, so a time at or before the Unix epoch is stored as 1. */
static void date_loss(const struct lock_table *table, struct job_list *list)
{
    if (list->n_available > 0) {
        list->image.lost_wall_ms = 0;
    } else if (list->image.lost_wall_ms == 0) {
        list->image.lost_wall_ms = table->numbers.wall_ms > 0 ? table->numbers.wall_ms : 1;
    }
}

static void link_agent(struct lock_table *table, struct table_agent *agent)
{
    bool is_up = agent->image.state == AGENT_UP;
    CHECK(ordered_insert(&table->fleet.agents, (uintptr_t)agent));
    chain_append(&agent->list->agents, &agent->link);
    agent->list->n_up += is_up;
    agent->list->n_available += is_up && drains_find(table, agent->image.host) == nullptr;
    table->fleet.n_up += is_up;
    status_cache_drop_agent(table, agent);
    table->state_bytes += agent_count_bytes(&agent->image);
}

static void unlink_agent(struct lock_table *table, struct table_agent *agent)
{
    bool is_up = agent->image.state == AGENT_UP;
    CHECK(ordered_remove(&table->fleet.agents, (uintptr_t)agent));
    chain_remove(&agent->link);
    agent->list->n_up -= is_up;
    agent->list->n_available -= is_up && drains_find(table, agent->image.host) == nullptr;
    table->fleet.n_up -= is_up;
    status_cache_drop_agent(table, agent);
    table->state_bytes -= agent_count_bytes(&agent->image);
}

static void discard_agent(struct lock_table *table, struct table_agent *agent)
{
    if (agent->list->agents.n == 0) {
        job_lists_remove(table, agent->list);
    } else {
        date_loss(table, agent->list);
    }
    table_block_discard(table, &agent->block);
}

static struct table_agent *agent_new(const struct lock_table *table, const struct agent_image *image)
{
    struct table_agent *agent = table_block_new(table, sizeof *agent + agent_count_bytes(image) - COUNTED_AGENT_BYTES);
    const struct agent_report report = agent_report_of(image);
    *agent = (struct table_agent){.block = agent->block,
                                  .image = *image,
                                  .revision = agent_revision(&report, image->jobs_hash),
                                  .list = job_lists_find(table, image->jobs_hash)};
    struct slice *texts[] = {
        &agent->image.host,      &agent->image.name,    &agent->image.version,  &agent->image.cannot_start,
        &agent->image.rejection, &agent->image.boot_id, &agent->image.warnings, &agent->image.rejection_prefixes};
    uint8_t *at = agent->texts;
    for (size_t i = 0; i < _Countof(texts); at += texts[i++]->len) {
        *texts[i] = text_keep(at, *texts[i]);
    }
    CHECK(agent->list != nullptr);
    return agent;
}

struct table_agent *agents_load(struct lock_table *table, const struct agent_image *image)
{
    struct table_agent *agent = agent_new(table, image);
    link_agent(table, agent);
    return agent;
}

struct table_agent *agents_put(struct lock_table *table, const struct agent_image *image, struct table_agent *before)
{
    if (before != nullptr) {
        unlink_agent(table, before);
    }
    struct table_agent *agent = agents_load(table, image);
    date_loss(table, agent->list);
    if (before != nullptr) {
        discard_agent(table, before);
    }
    pools_update_host(table, agent->image.host);
    return agent;
}

/* Removes the agent, and updates the index entries (pools.h) of the participants that it lists. An entry depends on
 * which states the participant's agents are in, but not on how many are in each. So the update is skipped where
 * `sharers` shows that another agent of the host lists the participant and is in the same state as `agent`. */
void agents_remove(struct lock_table *table, struct table_agent *agent, const struct job_sharers *sharers)
{
    unlink_agent(table, agent);
    for (size_t i = 0; i < agent->list->n_jobs; i++) {
        if ((sharers->states[i] & 1u << agent->image.state) == 0) {
            pools_update_participant(table, agent->list->listings[i].id);
        }
    }
    discard_agent(table, agent);
}

void agents_follow_drain(struct lock_table *table, struct slice host, bool is_drained)
{
    struct ordered_cursor at = agents_seek(table, host);
    for (const struct table_agent *agent; (agent = agents_next_of(&at, host)) != nullptr;) {
        if (agent->image.state == AGENT_UP) {
            agent->list->n_available = is_drained ? agent->list->n_available - 1 : agent->list->n_available + 1;
            date_loss(table, agent->list);
        }
        status_cache_drop_agent(table, agent);
    }
}
