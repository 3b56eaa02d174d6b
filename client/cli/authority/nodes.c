/* The commands that edit the list of the cluster's nodes in state.json (see authority.h): `baton init`, which creates
 * the list with the first nodes, and the commands that add, move, replace and remove a node. */
#include <arpa/inet.h>
#include <ctype.h>
#include <string.h>

#include "base/options.h"
#include "cli/authority/authority_private.h"

enum { NAME_BYTES = 200 /* leaves room for ".bundle" and the like in a file name */, HOST_BYTES = 253 };

static bool is_name(const char *text, size_t len_max)
{
    size_t len = strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-");
    return isalnum((unsigned char)text[0]) && text[len] == 0 && len <= len_max;
}

bool authority_is_host(const char *host)
{
    static const unsigned char any[16] = {0};
    unsigned char address[16] = {0};
    if (inet_pton(strchr(host, ':') != nullptr ? AF_INET6 : AF_INET, host, address) == 1) {
        return memcmp(address, any, sizeof any) != 0;
    }
    return is_name(host, HOST_BYTES) && host[strspn(host, "0123456789.")] != 0 && strstr(host, "..") == nullptr;
}

/* Whether `object` has the key `name` in any letter case. Names must differ by more than case, because certificates and
 * some file systems ignore it. */
static bool has_name(json_t *object, const char *name)
{
    for (void *at = json_object_iter(object); at != nullptr; at = json_object_iter_next(object, at)) {
        if (strcasecmp(json_object_iter_key(at), name) == 0) {
            return true;
        }
    }
    return false;
}

bool authority_check_syntax(struct authority *authority, const char *name)
{
    if (!is_name(name, NAME_BYTES)) {
        return authority_fail(
            authority, EXIT_USAGE,
            "the name \"%.300s\" must be 1 to %d of A-Z a-z 0-9 . _ - and begin with a letter or digit", name,
            NAME_BYTES);
    }
    return true;
}

bool authority_check_name(struct authority *authority, const char *name)
{
    if (!authority_check_syntax(authority, name)) {
        return false;
    }
    bool is_node = has_name(authority->nodes, name);
    if (is_node || has_name(authority->tokens, name)) {
        return authority_fail(authority, EXIT_USAGE, "%s is already the name of a %s: choose another name", name,
                              is_node ? "node" : "token");
    }
    return true;
}

static bool port_parse(const char *text, uint64_t *port)
{
    return (text == nullptr || options_parse_number(text, port)) && *port >= 1 && *port <= UINT16_MAX;
}

json_t *authority_parse_node(struct authority *authority, const char *entry)
{
    char text[1024];
    bool fits = snprintf(text, sizeof text, "%s", entry) < (int)sizeof text;
    char *rest = text;
    const char *name = strsep(&rest, "=");
    if (!fits || rest == nullptr) {
        return nullptr;
    }
    bool is_bracketed = rest[0] == '[';
    const char *host = is_bracketed ? strsep(&rest, "]") + 1 : strsep(&rest, ":");
    if (!authority_is_host(host) ||
        (is_bracketed && (strchr(host, ':') == nullptr || !text_is_same(strsep(&rest, ":"), "")))) {
        return nullptr;
    }
    uint64_t http_port = BUNDLE_HTTP_PORT;
    bool is_valid = port_parse(strsep(&rest, ":"), &http_port);
    uint64_t raft_port = http_port + 1;
    if (!is_valid || !port_parse(rest, &raft_port) || raft_port == http_port) {
        return nullptr;
    }
    return authority_keep(authority, json_pack("{ss ss si si ss}", "name", name, "host", host, "http_port",
                                               (int)http_port, "raft_port", (int)raft_port, "entry", entry));
}

static const char *entry_name(struct authority *authority, const char *entry)
{
    return authority_format(authority, "%.*s", (int)strcspn(entry, "="), entry);
}

static bool node_uses_port(const json_t *node, json_int_t port)
{
    return state_number(node, "http_port") == port || state_number(node, "raft_port") == port;
}

static bool node_add(struct authority *authority, const char *entry)
{
    json_t *node = authority_parse_node(authority, entry);
    if (node == nullptr) {
        return authority_fail(authority, EXIT_USAGE,
                              "\"%.300s\" is not NAME=HOST[:HTTP_PORT[:RAFT_PORT]], as in n1=10.0.0.1. HOST is a name "
                              "or address that other hosts can reach (IPv6 in brackets), and the two ports differ",
                              entry);
    }
    if (json_object_size(authority->nodes) == BUNDLE_NODES) {
        return authority_fail(authority, EXIT_USAGE, "a cluster has at most %d nodes", BUNDLE_NODES);
    }
    if (!authority_check_name(authority, state_text(node, "name"))) {
        return false;
    }
    const char *name;
    const json_t *other;
    json_object_foreach(authority->nodes, name, other)
    {
        if (strcasecmp(state_text(node, "host"), state_text(other, "host")) == 0 &&
            (node_uses_port(other, state_number(node, "http_port")) ||
             node_uses_port(other, state_number(node, "raft_port")))) {
            return authority_fail(authority, EXIT_USAGE,
                                  "%s has the same address and port as %s: each node needs two ports of its own", entry,
                                  name);
        }
    }
    state_set(authority->nodes, state_text(node, "name"), json_incref(node));
    return true;
}

json_t *authority_insert_node(struct authority *authority, const char *entry)
{
    return node_add(authority, entry) ? json_object_get(authority->nodes, entry_name(authority, entry)) : nullptr;
}

static void even_count_warn(const struct authority *authority)
{
    size_t count = json_object_size(authority->nodes);
    if (count % 2 == 0) {
        command_complain("%zu nodes tolerate no more failures than %zu: an odd number is better", count, count - 1);
    }
}

static bool founders_add(struct authority *authority, const char *list)
{
    for (;;) {
        size_t len = strcspn(list, ",");
        bool is_added = node_add(authority, authority_format(authority, "%.*s", (int)len, list));
        if (!is_added || list[len] == 0) {
            return is_added;
        }
        list += len + 1;
    }
}

bool authority_init(struct authority *authority)
{
    const struct authority_request *request = authority->request;
    const json_t *before = authority_keep(authority, json_deep_copy(authority->state));
    const char *founders = request->words[0];
    for (int i = 1; i < request->word_count; i++) {
        founders = authority_format(authority, "%s,%s", founders, request->words[i]);
    }
    state_set(authority->state, "founders", json_string(founders));
    bool has_receiver = request->webhook_file != nullptr || request->notify_command != nullptr;
    if (!authority_set_certificate_options(authority)) {
        return false;
    }
    if ((has_receiver || request->heartbeat_file != nullptr) && !authority_set_receiver(authority)) {
        return false;
    }
    if (state_text(before, "ca") != nullptr) {
        authority->advice = "The directory already has this cluster; its CA and secrets are unchanged.";
        return json_equal(before, authority->state) ||
               authority_fail(authority, EXIT_REFUSED,
                              "%s already has a cluster: change it with baton bundle. To start over, "
                              "choose another directory",
                              request->directory);
    }
    authority_create_secrets(authority);
    if (!founders_add(authority, founders) || !authority_create_ca(authority) || !authority_renew(authority)) {
        return false;
    }
    even_count_warn(authority);
    if (!has_receiver) {
        command_complain("warning: the bundles name no receiver, so nobody will be notified when a job fails. To add "
                         "one, run: baton bundle set-receiver %s --webhook-file FILE (or --notify-command CMD)",
                         request->directory);
    }
    authority->advice = authority_format(authority,
                                         "Bundles hold secrets: delete each copy after its setup.\nKeep %s private and "
                                         "backed up: it has the CA's key, which is in no bundle.\n%s",
                                         request->directory, authority->advice);
    return true;
}

bool authority_is_grown_founder(const struct authority *authority, const json_t *node)
{
    const char *founders = state_text(authority->state, "founders");
    return json_object_size(authority->nodes) > 1 && strchr(founders, ',') == nullptr &&
           strncmp(founders, state_text(node, "entry"), strcspn(founders, "=") + 1) == 0;
}

bool authority_add_node(struct authority *authority)
{
    const char *entry = authority->request->words[0];
    const char *name = entry_name(authority, entry);
    if (text_is_same(state_text(json_object_get(authority->nodes, name), "entry"), entry)) {
        authority->advice = authority_format(
            authority, "%s is already a node. If it has lost its data, use baton bundle replace-node.", name);
        return true;
    }
    if (json_object_get(authority->nodes, name) != nullptr) {
        return authority_fail(
            authority, EXIT_USAGE,
            "%s is already the name of a node: choose another name, or change its address with baton bundle move-node",
            name);
    }
    json_t *node = authority_insert_node(authority, entry);
    if (node == nullptr) {
        return false;
    }
    even_count_warn(authority);
    state_set(node, "joins", json_true());
    authority->first_node = node;
    authority->advice = authority_format(
        authority, "%s joins with its own setup. The other setups tell clients and notifiers its address.", name);
    const json_t *first = json_object_iter_value(json_object_iter(authority->nodes));
    if (authority_is_grown_founder(authority, first)) {
        authority->advice =
            authority_format(authority,
                             "%s joins with its own setup, while the cluster runs.\nSet up %s too, and delete its "
                             "older bundles: after a disk loss, they could found a second cluster.",
                             name, state_text(first, "name"));
    }
    return authority_certify(authority, node);
}

bool authority_move_node(struct authority *authority)
{
    const char *entry = authority->request->words[0];
    const char *name = entry_name(authority, entry);
    json_t *node = json_object_get(authority->nodes, name);
    if (node == nullptr) {
        return authority_fail(authority, EXIT_REFUSED, "there is no node %s: see baton bundle list", name);
    }
    if (text_is_same(state_text(node, "entry"), entry)) {
        authority->advice = authority_format(authority, "The bundles already have this address of %s.", name);
        return true;
    }
    /* Validate the new address by inserting it into a copy of the nodes that lacks this node. The real entry is then
     * updated in place, so that the node keeps its position in the list of endpoints. */
    json_t *nodes = authority->nodes;
    authority->nodes = authority_keep(authority, system_require(json_copy(nodes)));
    state_set(authority->nodes, name, nullptr);
    json_t *address = authority_insert_node(authority, entry);
    authority->nodes = nodes;
    if (address == nullptr || json_object_update(node, address) != 0) {
        return false;
    }
    state_set(node, "moved", json_true());
    authority_require_format(authority, STATE_FORMAT_WITH_CHANGES);
    authority->first_node = node;
    authority->preface = authority_format(
        authority,
        "Set up %s first, once its host has the address: it restarts with its data. For another "
        "machine, turn it off for good on the old one, and then copy /var/lib/baton before the setup.\n"
        "To turn it off: " BUNDLE_RETIRE_COMMAND "\n"
        "Running jobs keep their endpoints: those that know no other node lose their locks.",
        name);
    authority->advice =
        "If the node has left a machine, its secrets and its notifier are still there. Once the node is up, run there "
        "as root:\n"
        "  to retire the machine: baton setup --uninstall (or remove the packages), and delete /etc/baton\n"
        "  to keep it as a job host: systemctl disable --now baton-notify; cd /etc/baton && "
        "rm -f node.env node.key node.pem cluster-key tokens notify.env webhook heartbeat";
    return authority_certify(authority, node);
}

static bool node_check_has_peers(struct authority *authority, const char *name)
{
    if (json_object_get(authority->nodes, name) == nullptr) {
        return authority_fail(authority, EXIT_REFUSED, "there is no node %s: see baton bundle list", name);
    }
    return json_object_size(authority->nodes) > 1 ||
           authority_fail(authority, EXIT_REFUSED,
                          "%s is the only node: add another first, or restore a backup if its data is lost", name);
}

bool authority_replace_node(struct authority *authority)
{
    const char *name = authority->request->words[0];
    if (!node_check_has_peers(authority, name)) {
        return false;
    }
    json_t *node = json_object_get(authority->nodes, name);
    state_set(node, "joins", json_true());
    authority->advice = "The node needs an empty data directory, and the other nodes must form a majority.";
    return authority_certify(authority, node);
}

bool authority_remove_node(struct authority *authority)
{
    const char *name = authority->request->words[0];
    if (!node_check_has_peers(authority, name) || !authority_delete_bundle(authority, name)) {
        return false;
    }
    bool needs_replacement = json_object_size(authority->nodes) == BUNDLE_VOTERS_TO_KEEP;
    state_set(authority->nodes, name, nullptr);
    if (needs_replacement) {
        command_complain("warning: three nodes can't shrink to two, so the cluster will refuse to remove %s until a "
                         "replacement has joined",
                         name);
        command_complain("add it first, and follow that command's setups in place of those below: baton bundle "
                         "add-node %s NAME=HOST",
                         authority->request->directory);
    } else {
        even_count_warn(authority);
    }
    authority->advice =
        authority_format(authority,
                         "Then remove it from the running cluster, as the admin: baton member rm %s\nRunning jobs keep "
                         "their endpoints, so first wait for any that know none of the remaining nodes.",
                         name);
    return true;
}
