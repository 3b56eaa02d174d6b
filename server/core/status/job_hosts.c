/* Looks up the agents that list a job: their state, whether they can start the job, and their definitions of it.
 *
 * Agents with equal job lists share one list. */
#include "core/status/derive.h"
#include "core/status/holds.h"
#include "core/store/fleet.h"
#include "core/store/pools.h"

struct job_agents {
    struct listing_cursor lists;
    struct chain_link *link;
};

/* Returns the next agent that lists the job, or NULL after the last. */
static const struct table_agent *job_agents_next(struct job_agents *at)
{
    at->link = at->link == nullptr ? nullptr : at->link->next;
    if (at->link == nullptr) {
        const struct job_list *list = job_lists_next(&at->lists);
        at->link = list == nullptr ? nullptr : list->agents.first;
    }
    return at->link == nullptr ? nullptr : OWNER_OF(at->link, struct table_agent, link);
}

static struct slice cannot_start_message(const struct agent_image *agent, struct slice id)
{
    struct slice lines = agent->cannot_start;
    for (struct slice listed, message; job_messages_next(&lines, &listed, &message);) {
        if (slice_equal(listed, id)) {
            return message;
        }
    }
    return slice_of(nullptr);
}

static struct job_host job_host_of(const struct lock_table *table, const struct agent_image *agent, struct slice id)
{
    return (struct job_host){.name = agent->host,
                             .state = agent->state,
                             .has_agent = true,
                             .is_drained = drains_find(table, agent->host) != nullptr,
                             .is_rebooting = host_is_rebooting(table, agent->host),
                             .cannot_start = cannot_start_message(agent, id)};
}

const struct agent_image *agent_deciding(const struct agent_image *a, const struct agent_image *b)
{
    if (a == nullptr) {
        return b;
    }
    if ((a->state == AGENT_UP) != (b->state == AGENT_UP)) {
        return b->state == AGENT_UP ? b : a;
    }
    if (a->state == AGENT_UP) {
        return b->since_wall_ms < a->since_wall_ms ? b : a;
    }
    if (a->since_wall_ms == b->since_wall_ms) { /* a clean stop must not hide an agent that is down */
        return b->state == AGENT_DOWN ? b : a;
    }
    return b->since_wall_ms > a->since_wall_ms ? b : a;
}

const struct agent_image *job_deciding_agent(const struct lock_table *table, struct slice host, struct slice id)
{
    const struct agent_image *deciding = nullptr;
    struct ordered_cursor at = agents_seek(table, host);
    for (const struct table_agent *agent; (agent = agents_next_of(&at, host)) != nullptr;) {
        if (job_list_has(agent->list, id)) {
            deciding = agent_deciding(deciding, &agent->image);
        }
    }
    return deciding;
}

int64_t job_holder_down_wall_ms(const struct lock_table *table, struct slice id, struct slice holder)
{
    const struct agent_image *agent = job_deciding_agent(table, holder, id);
    bool is_down = agent != nullptr && agent->state == AGENT_DOWN;
    return is_down && !host_is_rebooting(table, holder) && drains_find(table, holder) == nullptr ? agent->since_wall_ms
                                                                                                 : 0;
}

const struct agent_image *participant_absent_agent(const struct lock_table *table, struct slice id)
{
    const struct pool_entry *participant = pools_find(table, id);
    return participant != nullptr && participant->is_absent ? job_deciding_agent(table, participant->host, id)
                                                            : nullptr;
}

/* Whether an undrained host that lists the job is rebooting. */
bool job_awaits_reboot(const struct lock_table *table, struct slice id)
{
    struct job_agents at = {.lists = job_lists_seek(table, id)};
    for (const struct table_agent *agent; (agent = job_agents_next(&at)) != nullptr;) {
        if (host_is_rebooting(table, agent->image.host) && drains_find(table, agent->image.host) == nullptr) {
            return true;
        }
    }
    return false;
}

struct slice job_find_drained_host(const struct lock_table *table, struct slice id)
{
    struct job_host drained = {0};
    struct job_agents at = {.lists = job_lists_seek(table, id)};
    for (const struct table_agent *agent; (agent = job_agents_next(&at)) != nullptr;) {
        const struct job_host host = job_host_of(table, &agent->image, id);
        if (!host.is_drained && (host.state == AGENT_UP || host.is_rebooting)) {
            return slice_of(nullptr);
        }
        if (host.is_drained && (!drained.is_drained || drained.state != AGENT_UP)) {
            drained = host;
        }
    }
    return drained.name;
}

struct job_starters job_find_starters(const struct lock_table *table, struct slice id,
                                      bool (*has_tried)(const void *arg, struct slice host), const void *arg)
{
    struct job_starters starters = {0};
    struct job_agents at = {.lists = job_lists_seek(table, id)};
    for (const struct table_agent *agent; !starters.has_candidate && (agent = job_agents_next(&at)) != nullptr;) {
        const struct job_host host = job_host_of(table, &agent->image, id);
        if ((host.state != AGENT_UP && !host.is_rebooting) || host.is_drained) {
            continue;
        }
        if (!slice_is_present(host.cannot_start)) {
            starters.has_candidate = has_tried == nullptr || !has_tried(arg, host.name);
        } else if (!slice_is_present(starters.unable.name) || slice_compare(host.name, starters.unable.name) < 0) {
            starters.unable = host;
        }
    }
    return starters;
}

struct slice job_unable_host(const struct lock_table *table, struct slice id)
{
    const struct job_starters starters = job_find_starters(table, id, nullptr, nullptr);
    return starters.has_candidate ? slice_of(nullptr) : starters.unable.name;
}

/* Returns the hash of the job's definition in `list`, or 0 if the list has none. The list stores the hash as four
 * hexadecimal digits. The result is their four ASCII bytes read as one number, so a real hash is never 0. */
static uint32_t definition_in(const struct job_list *list, struct slice id)
{
    const struct slice digits = job_list_definition(list, id);
    return slice_is_present(digits) ? bytes_get_u32(digits.base) : 0;
}

uint32_t job_definition_on(const struct lock_table *table, struct slice id, struct slice host)
{
    const struct agent_image *agent = job_deciding_agent(table, host, id);
    return agent != nullptr && agent->state == AGENT_UP ? definition_in(job_lists_find(table, agent->jobs_hash), id)
                                                        : 0;
}

/* Returns the hash of the majority's definition of the job, or 0 if the agents that are up don't disagree. It uses the
 * Boyer-Moore majority vote, in which a job list has one vote for each of its agents that is up. Without a majority,
 * the result is any one of the definitions. */
static uint32_t disputed_definition(const struct lock_table *table, struct slice id)
{
    uint32_t leading = 0;
    size_t lead = 0;
    bool is_disputed = false;
    struct listing_cursor at = job_lists_seek(table, id);
    for (const struct job_list *list; (list = job_lists_next(&at)) != nullptr;) {
        uint32_t own = list->n_up > 0 ? definition_in(list, id) : 0;
        if (own != 0 && (own == leading || leading == 0)) {
            leading = own;
            lead += list->n_up;
        } else if (own != 0) {
            is_disputed = true;
            leading = list->n_up > lead ? own : leading;
            lead = list->n_up > lead ? list->n_up - lead : lead - list->n_up;
        }
    }
    return is_disputed ? leading : 0;
}

/* Finds the hosts whose definition of a job differs from the majority's, among the agents that are up. `notes` must
 * have no differing hosts yet. A host of the majority becomes `notes->reference`. The hosts of a rolling job are
 * compared in rolling_summary.c instead. */
void job_find_differing(const struct lock_table *table, struct slice id, struct job_notes *notes)
{
    uint32_t typical = disputed_definition(table, id);
    if (typical == 0) {
        return;
    }
    struct job_agents at = {.lists = job_lists_seek(table, id)};
    for (const struct table_agent *agent; (agent = job_agents_next(&at)) != nullptr;) {
        uint32_t own = agent->image.state == AGENT_UP ? definition_in(agent->list, id) : 0;
        if (own != 0 && own != typical) {
            notes_name_differing(notes, agent->image.host);
            notes->n_differing++;
        } else if (own != 0 &&
                   (!slice_is_present(notes->reference) || slice_compare(agent->image.host, notes->reference) < 0)) {
            notes->reference = agent->image.host;
        }
    }
}

void job_visit_hosts(const struct lock_table *table, struct slice id, void (*visit)(void *arg, struct slice host),
                     void *arg)
{
    struct job_agents at = {.lists = job_lists_seek(table, id)};
    for (const struct table_agent *agent; (agent = job_agents_next(&at)) != nullptr;) {
        visit(arg, agent->image.host);
    }
}

bool job_is_listed(const struct lock_table *table, struct slice id)
{
    struct listing_cursor at = job_lists_seek(table, id);
    return job_lists_next(&at) != nullptr;
}

struct job_host job_host_named(const struct lock_table *table, struct slice id, struct slice host)
{
    const struct agent_image *agent = job_deciding_agent(table, host, id);
    return agent != nullptr ? job_host_of(table, agent, id)
                            : (struct job_host){.name = host, .is_drained = drains_find(table, host) != nullptr};
}

size_t job_list_hosts(const struct lock_table *table, struct slice id, struct job_host hosts[STATUS_DETAILS])
{
    struct slice names[STATUS_DETAILS + 1];
    size_t n = 0;
    struct job_agents at = {.lists = job_lists_seek(table, id)};
    for (const struct table_agent *agent; (agent = job_agents_next(&at)) != nullptr;) {
        size_t place = n;
        while (place > 0 && slice_compare(agent->image.host, names[place - 1]) < 0) {
            place--;
        }
        if (place == 0 || !slice_equal(agent->image.host, names[place - 1])) {
            memmove(&names[place + 1], &names[place], (n - place) * sizeof names[0]);
            names[place] = agent->image.host;
            n = n < STATUS_DETAILS ? n + 1 : n;
        }
    }
    for (size_t i = 0; i < n; i++) {
        hosts[i] = job_host_named(table, id, names[i]);
    }
    return n;
}
