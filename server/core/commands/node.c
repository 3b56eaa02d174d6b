/* Matches the cluster's nodes to the hosts on which they run, by their boot ids.
 *
 * A node is matched again when its boot id changes, and when an agent with that id appears or is forgotten. The match
 * does not end when the host's agent reports a new boot id, so a node that stays down keeps its host through any number
 * of reboots. */
#include "core/commands/apply.h"
#include "core/store/fleet.h"

/* Returns the only host that has an agent with this boot id, not counting the agent `ignored` (may be NULL). The result
 * is absent if there is no such host, or if there are several, as with containers on one kernel. */
static struct slice only_host_with(const struct lock_table *table, struct slice boot_id,
                                   const struct agent_image *ignored)
{
    struct slice host = {0};
    struct ordered_cursor at = ordered_first(&table->fleet.agents);
    for (const struct table_agent *agent; (agent = agents_next(&at)) != nullptr;) {
        if (&agent->image == ignored || !slice_equal(agent->image.boot_id, boot_id)) {
            continue;
        }
        if (slice_is_present(host) && !slice_equal(host, agent->image.host)) {
            return (struct slice){0};
        }
        host = agent->image.host;
    }
    return host;
}

static void match_node(struct lock_table *table, struct node_image node, const struct agent_image *ignored)
{
    node.host = only_host_with(table, node.boot_id, ignored);
    nodes_put(table, &node);
}

/* True if the command's boot id should be stored. After a planned reboot, a node may be up before its host's agent, and
 * its new boot id would then match no host. So the update waits until the turn that reboots the host has ended. */
bool lock_table_node_needs_update(const struct lock_table *table, const struct put_node_command *command)
{
    const struct node_image *node = nodes_find(table, command->name);
    if (node == nullptr) {
        return table->fleet.nodes.n < LIMIT_MEMBERS;
    }
    return !slice_equal(node->boot_id, command->boot_id) && !lock_table_node_is_rebooting(table, command->name);
}

void apply_put_node(struct lock_table *table, const struct put_node_command *command)
{
    const struct node_image node = {.name = command->name, .boot_id = command->boot_id};
    if (node_image_is_sound(&node) && lock_table_node_needs_update(table, command)) {
        match_node(table, node, nullptr);
    }
}

void nodes_follow_boot_id(struct lock_table *table, struct slice boot_id)
{
    for (size_t i = 0; i < table->fleet.nodes.n; i++) {
        const struct node_image *node = &table->fleet.nodes.list[i]->image;
        if (slice_equal(node->boot_id, boot_id)) {
            match_node(table, *node, nullptr);
        }
    }
}

void nodes_follow_removal(struct lock_table *table, const struct agent_image *agent)
{
    bool is_last_of_host = agents_count_of(table, agent->host) == 1;
    for (size_t i = 0; i < table->fleet.nodes.n; i++) {
        const struct node_image *node = &table->fleet.nodes.list[i]->image;
        bool loses_host = is_last_of_host && slice_equal(node->host, agent->host);
        bool was_ambiguous = !slice_is_present(node->host) && slice_equal(node->boot_id, agent->boot_id);
        if (loses_host || was_ambiguous) {
            match_node(table, *node, agent);
        }
    }
}
