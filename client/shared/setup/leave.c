/* Queries the cluster about this machine's node, before an uninstall stops the node or a setup starts it again. */
#include <string.h>
#include <unistd.h>

#include "shared/setup/setup_private.h"

struct membership {
    bool is_known; /* a node has responded */
    bool is_voter, is_reachable;
    const char *moved_to; /* the node's Raft address in the cluster; NULL unless it differs from the installed one */
    int other_voters, other_voters_up;
};

/* Returns the body of GET /cluster, or NULL if no node provides it. Prefers a node that knows a leader, since a node
 * without one may have a stale view. */
static const json_t *cluster_fetch(struct setup *setup)
{
    const json_t *cluster = nullptr;
    const char *at = field_get(setup->record, "endpoints");
    while (field_get(cluster, "leader") == nullptr && at != nullptr && (at = strstr(at, "://")) != nullptr) {
        at += strlen("://");
        const struct bundle_node node = setup_parse_address(setup, at);
        struct probe probe = probe_get(setup, &node, "/cluster", setup_token(setup));
        if (probe.status == 200 && json_array_size(json_object_get(probe.body, "nodes")) > 0) {
            cluster = probe.body;
        }
    }
    return cluster;
}

static bool is_elsewhere(struct setup *setup, const char *name, const char *raft_address)
{
    const struct bundle_node own = preflight_installed_address(setup, name);
    if (own.host == nullptr) {
        return false;
    }
    return !text_is_same(raft_address, setup_format(setup, strchr(own.host, ':') != nullptr ? "[%s]:%d" : "%s:%d",
                                                    own.host, own.raft_port));
}

static struct membership membership_fetch(struct setup *setup, const char *name)
{
    const json_t *nodes = json_object_get(cluster_fetch(setup), "nodes");
    struct membership membership = {.is_known = nodes != nullptr};
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        if (!text_is_same(field_get(node, "role"), "voter")) {
            continue;
        }
        bool is_reachable = json_is_true(json_object_get(node, "reachable"));
        if (text_is_same(field_get(node, "name"), name)) {
            const char *address = field_get(node, "raft");
            membership.is_voter = true;
            membership.is_reachable = is_reachable;
            membership.moved_to = is_elsewhere(setup, name, address) ? address : nullptr;
        } else {
            membership.other_voters++;
            membership.other_voters_up += is_reachable;
        }
    }
    return membership;
}

static void removal_advise(const char *name, bool needs_successor)
{
    command_complain("unless the node moves or returns, or the whole cluster is being retired, run as the admin:");
    if (needs_successor) {
        command_complain("  baton bundle add-node DIR NAME=HOST");
        command_complain("  (set up that node before you go on: three nodes can't shrink to two)");
    }
    command_complain("  baton bundle remove-node DIR %s", name);
    command_complain("  baton member rm %s", name);
}

static void node_advise(struct setup *setup, const char *name)
{
    const struct membership membership = membership_fetch(setup, name);
    int voters = membership.other_voters + 1;
    if (!membership.is_known) {
        command_complain(
            "warning: %s may still be a voter, but the cluster can't be asked from here: see baton cluster", name);
        removal_advise(name, false);
    } else if (membership.moved_to != nullptr) {
        command_say("%s has moved to %s: never start its old data in %s", name, membership.moved_to,
                    setup->data_directory);
    } else if (!membership.is_voter) {
        command_say("%s has no vote in its cluster, so it can go", name);
    } else if (voters == 1) {
        command_complain(
            "warning: %s is still a voter, and the only one: no job starts without it. To bring the cluster "
            "back, install it again: batond setup %s.bundle",
            name, name);
    } else {
        command_complain("warning: %s is still a voter, one of %d, so the cluster will count it as down", name, voters);
        if (membership.other_voters_up <= voters / 2) {
            command_complain(
                "warning: the other nodes have no majority without it, so no job starts and no node can be "
                "removed. To bring it back, install it again: batond setup %s.bundle",
                name);
        }
        removal_advise(name, voters == BUNDLE_VOTERS_TO_KEEP);
    }
}

static void host_advise(struct setup *setup)
{
    const char *holder = preflight_own_holder(setup);
    holder = holder != nullptr ? holder : field_get(env_file_read(setup, "client.env"), "BATON_HOLDER");
    holder = holder != nullptr ? holder : setup_holder(setup, nullptr);
    command_say("if this job host leaves for good, run as the admin once its agent has stopped:\nbaton host rm %s",
                env_file_quote(setup, holder));
}

void leave_advise(struct setup *setup)
{
    const char *name = field_get(env_file_read(setup, "node.env"), "BATON_NODE");
    if (name != nullptr) {
        node_advise(setup, name);
    } else if (preflight_has_data(setup)) {
        /* This node was configured by hand, so setup has neither endpoints nor a token to query its cluster with. */
        name = field_get(setup->settings, "BATON_NODE");
        command_complain("warning: this node may still be a voter. If it leaves for good and baton cluster lists it, "
                         "run as the admin: baton member rm %s",
                         name != nullptr ? name : "NODE");
    }
    if (access(setup_path(setup, "agent.yaml"), F_OK) == 0) {
        host_advise(setup);
    }
}

bool leave_check_not_moved(struct setup *setup)
{
    const struct membership membership = membership_fetch(setup, setup->bundle.name);
    if (membership.moved_to == nullptr || !membership.is_reachable) {
        return true;
    }
    command_complain("%s already runs at %s, so it was not started here. If it is moving here, turn it off there, copy "
                     "its data again, and repeat this command",
                     setup->bundle.name, membership.moved_to);
    command_complain("on the machine that it leaves, run: " BUNDLE_RETIRE_COMMAND);
    return false;
}
