#include "replica/presence/boot_ids.h"

#include "core/hosts.h"
#include "replica/state/health.h"

static struct slice member_boot_id(const struct replica *replica, const struct member *member)
{
    if (member->is_self) {
        return slice_of(replica->options.boot_id);
    }
    const struct frame_health *report = member->peer != nullptr ? member_health_get(replica, member) : nullptr;
    return report != nullptr ? report->boot_id : (struct slice){0};
}

bool boot_ids_collect(struct replica *replica, struct command *command)
{
    raft_index last = raft_last_index(&replica->raft);
    bool is_in_flight = replica->raft.last_applied < replica->boot_id_entry && replica->boot_id_entry <= last;
    if (is_in_flight) {
        return false;
    }
    for (size_t i = 0; i < replica->members.n; i++) {
        const struct member *member = replica->members.list[i];
        const struct put_node_command node = {slice_of(member->address.name), member_boot_id(replica, member)};
        if (!member->is_guest && slice_is_present(node.boot_id) &&
            lock_table_node_needs_update(replica->table, &node)) {
            *command = (struct command){.kind = COMMAND_PUT_NODE, .put_node = node};
            replica->boot_id_entry = last + 1;
            return true;
        }
    }
    return false;
}
