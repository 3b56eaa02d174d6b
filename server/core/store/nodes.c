/* Stores the boot id and the host of each node of the cluster. There are few nodes, so they don't count towards the
 * size of the replicated state (`state_bytes`), and can be stored even when the state is full. */
#include "core/store/fleet.h"
#include "core/store/pools.h"
#include "core/store/slab.h"
#include "core/store/view.h"

/* Returns the node's position in the list, or `nodes->n` if it is not there. */
static size_t position_of(const struct table_nodes *nodes, struct slice name)
{
    size_t i = 0;
    while (i < nodes->n && !slice_equal(nodes->list[i]->image.name, name)) {
        i++;
    }
    return i;
}

const struct node_image *nodes_find(const struct lock_table *table, struct slice name)
{
    size_t i = position_of(&table->fleet.nodes, name);
    return i < table->fleet.nodes.n ? &table->fleet.nodes.list[i]->image : nullptr;
}

bool node_image_is_sound(const struct node_image *image)
{
    return image->name.len >= 1 && image->name.len <= LIMIT_NAME_BYTES && image->boot_id.len >= 1 &&
           image->boot_id.len <= LIMIT_NAME_BYTES;
}

void nodes_put(struct lock_table *table, const struct node_image *image)
{
    struct table_nodes *nodes = &table->fleet.nodes;
    struct cluster_node *node =
        table_block_new(table, sizeof *node + image->name.len + image->boot_id.len + image->host.len);
    node->image.name = text_keep(node->texts, image->name);
    node->image.boot_id = text_keep(node->texts + image->name.len, image->boot_id);
    node->image.host = text_keep(node->texts + image->name.len + image->boot_id.len, image->host);
    size_t i = position_of(nodes, image->name);
    CHECK(i < LIMIT_MEMBERS);
    if (i < nodes->n) {
        table_block_discard(table, &nodes->list[i]->block);
    } else {
        nodes->n++;
    }
    nodes->list[i] = node;
}

void nodes_remove(struct lock_table *table, struct slice name)
{
    struct table_nodes *nodes = &table->fleet.nodes;
    size_t i = position_of(nodes, name);
    if (i < nodes->n) {
        table_block_discard(table, &nodes->list[i]->block);
        nodes->list[i] = nodes->list[--nodes->n];
    }
}

void nodes_clear(struct lock_table *table)
{
    while (table->fleet.nodes.n > 0) {
        table_block_discard(table, &table->fleet.nodes.list[--table->fleet.nodes.n]->block);
    }
}

/* Finds the host on which the node runs. If a host with the node's name exists, that host is returned. A host exists if
 * it has an agent or takes part in a rolling job, which a host that runs only scripts can do without an agent.
 * Otherwise the result is the host that was matched to the node by boot id, unless that host has a node's name. */
struct slice lock_table_node_host(const struct lock_table *table, struct slice node)
{
    if (!slice_is_present(node) || agents_count_of(table, node) > 0 ||
        pool_first(table, pool_of(POOL_HOST, node), 0) != nullptr) {
        return node;
    }
    const struct node_image *image = nodes_find(table, node);
    return image != nullptr && nodes_find(table, image->host) == nullptr ? image->host : (struct slice){0};
}

struct slice lock_table_node_at(const struct lock_table *table, size_t position)
{
    return position < table->fleet.nodes.n ? table->fleet.nodes.list[position]->image.name : (struct slice){0};
}

bool lock_table_node_is_rebooting(const struct lock_table *table, struct slice node)
{
    const struct slice host = lock_table_node_host(table, node);
    return slice_is_present(host) && host_is_rebooting(table, host);
}
