/* The checks that refuse to install a valid bundle on this host. Each `_fault` function returns an error message, or
 * NULL if its check passes. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "shared/setup/setup_private.h"

bool preflight_has_data(struct setup *setup)
{
    return access(setup_format(setup, "%s/identity", setup->data_directory), F_OK) == 0;
}

const char *preflight_data_mark(struct setup *setup)
{
    return setup_format(setup, "cluster=%s\nnode=%s\n", setup_cluster(setup), setup->bundle.name);
}

/* Whether the hand-written file `name` contains `setting`, but none of the URLs of the bundle's nodes. */
static bool names_other_cluster(struct setup *setup, const char *name, const char *setting)
{
    const char *text = setup_read(setup, setup_path(setup, name));
    bool is_other = text != nullptr && strstr(setup_format(setup, "\n%s", text), setting) != nullptr;
    for (int i = 0; is_other && i < setup->bundle.node_count; i++) {
        is_other = strstr(text, setup_url(setup, &setup->bundle.nodes[i])) == nullptr;
    }
    return is_other;
}

/* Lists the files that tie this host to its current cluster, for the advice on how to leave that cluster. agent.yaml
 * and the files that the operator created are not listed. */
static const char *cluster_files(struct setup *setup)
{
    json_t *files = json_object_get(setup->old_record, "files");
    const char *list = files != nullptr ? "setup.state" : "ca.pem";
    for (void *at = json_object_iter(files); at != nullptr; at = json_object_iter_next(files, at)) {
        const char *name = json_object_iter_key(at);
        if (strcmp(name, "agent.yaml") != 0 && access(setup_path(setup, name), F_OK) == 0) {
            list = setup_format(setup, "%s %s", list, name);
        }
    }
    return list;
}

static const char *cluster_fault(struct setup *setup)
{
    const char *recorded = field_get(setup->old_record, "cluster");
    const char *ca = setup_read(setup, setup_path(setup, "ca.pem"));
    if (recorded != nullptr ? strcmp(recorded, setup_cluster(setup)) != 0
                            : ca != nullptr && strstr(ca, setup->bundle.ca) == nullptr) {
        return setup_format(
            setup,
            "%s belongs to another cluster: its CA is not the bundle's. Use a bundle of that "
            "cluster. " BUNDLE_LOST_ADVICE ". That keeps all data and jobs, which a new baton init does not. "
            "To leave the cluster instead, stop its services here, keep agent.yaml, and move away only: %s",
            setup->directory, cluster_files(setup));
    }
    static const char *const settings[][2] = {
        {"client.env", "\nBATON_ENDPOINT="}, {"notify.env", "\nBATON_ENDPOINT="}, {"agent.yaml", "\nendpoints:"}};
    for (size_t i = 0; recorded == nullptr && i < _Countof(settings); i++) {
        if (names_other_cluster(setup, settings[i][0], settings[i][1])) {
            return setup_format(setup, "%s has the endpoints of another cluster: remove them from that file",
                                setup_path(setup, settings[i][0]));
        }
    }
    return nullptr;
}

static const char *serial_fault(struct setup *setup)
{
    if (setup->bundle.ca_serial < json_integer_value(json_object_get(setup->old_record, "ca_serial"))) {
        return setup_format(setup,
                            "%s has a CA that was replaced: copy the current bundle from the directory that baton "
                            "bundle replace-ca wrote",
                            setup->request->file);
    }
    long long serial = (long long)setup->bundle.serial;
    long long installed =
        json_integer_value(json_object_get(json_object_get(setup->old_record, "serials"), setup->bundle.name));
    return serial >= installed ? nullptr
                               : setup_format(setup,
                                              "%s is older than the installed bundle (serial %lld, installed %lld): "
                                              "copy the current one from the CA's directory",
                                              setup->request->file, serial, installed);
}

static const char *installed_node(struct setup *setup)
{
    const char *name = field_get(setup->old_record, "node");
    return name != nullptr ? name : field_get(env_file_read(setup, "node.env"), "BATON_NODE");
}

static const char *configuration_fault(struct setup *setup)
{
    const char *installed = installed_node(setup);
    if (installed != nullptr) {
        return strcmp(installed, setup->bundle.name) == 0
                   ? nullptr
                   : setup_format(setup, "this host is node %s, but the bundle is for another node, %s: use %s.bundle",
                                  installed, setup->bundle.name, installed);
    }
    /* This node is new. The operator's variables override node.env, so they must not contradict the planned
     * node.env. */
    const json_t *planned = env_file_parse(setup, install_find(setup, "node.env")->text);
    static const char *const names[] = {"BATON_CLUSTER", "BATON_JOIN",     "BATON_NODE",    "BATON_CLUSTER_KEY_FILE",
                                        "BATON_TOKENS",  "BATON_TLS_CERT", "BATON_TLS_KEY", "BATON_TLS_CA"};
    for (size_t i = 0; i < _Countof(names); i++) {
        const char *value = field_get(setup->settings, names[i]);
        if (value != nullptr && !text_is_same(value, field_get(planned, names[i]))) {
            return setup_format(setup,
                                "this node is configured by hand for another cluster: %s or the unit sets %s=%s. "
                                "Remove that setting if it is no longer needed",
                                setup_path(setup, "batond.env"), names[i], value);
        }
    }
    for (int i = 0; i < setup->file_count; i++) {
        if (setup->files[i].state == FILE_CONFLICT && text_is_same(setup->files[i].group, "batond")) {
            return setup_format(setup, "%s was not written by setup and may belong to another cluster: move it away",
                                setup_path(setup, setup->files[i].name));
        }
    }
    return nullptr;
}

/* Refuses a data directory that belongs to another node or cluster, according to its SETUP_DATA_MARK file. Data without
 * that file is accepted only on a node that is already set up, where it was restored from a backup. */
static const char *data_fault(struct setup *setup)
{
    const char *mark = setup_read(setup, setup_format(setup, "%s/" SETUP_DATA_MARK, setup->data_directory));
    if (!preflight_has_data(setup) ||
        (mark == nullptr ? installed_node(setup) != nullptr : strcmp(mark, preflight_data_mark(setup)) == 0)) {
        return nullptr;
    }
    const json_t *owner = env_file_parse(setup, mark);
    const char *node = field_get(owner, "node");
    if (node != nullptr && text_is_same(field_get(owner, "cluster"), field_get(setup->record, "cluster"))) {
        return setup_format(setup, "%s has the data of another node, %s: use %s.bundle", setup->data_directory, node,
                            node);
    }
    return setup_format(
        setup,
        "%s has the data of another cluster: to keep it, use a bundle of that cluster. " BUNDLE_LOST_ADVICE
        ". If the data is no longer needed, stop batond and move it "
        "away. To restore a backup, run setup before batond restore",
        setup->data_directory);
}

/* Returns the NAME=ADDRESS entry of the node `name` in `list`, or "" if there is none. `list` is a value of BATON_MOVED
 * or BATON_CLUSTER, or NULL. */
static const char *entry_find(struct setup *setup, const char *list, const char *name)
{
    const char *at = strstr(setup_format(setup, ",%s", list != nullptr ? list : ""), setup_format(setup, ",%s=", name));
    return at != nullptr ? setup_format(setup, "%.*s", (int)strcspn(at + 1, ","), at + 1) : "";
}

static const char *own_entry(struct setup *setup, const char *list)
{
    return entry_find(setup, list, setup->bundle.name);
}

struct bundle_node preflight_installed_address(struct setup *setup, const char *name)
{
    json_t *installed = env_file_read(setup, "node.env");
    (void)json_object_update(installed, setup->settings);
    const char *entry = entry_find(setup, field_get(installed, "BATON_MOVED"), name);
    entry = entry[0] != 0 ? entry : entry_find(setup, field_get(installed, "BATON_CLUSTER"), name);
    return entry[0] != 0 ? setup_parse_address(setup, entry + strlen(name) + 1) : (struct bundle_node){0};
}

bool preflight_moves_node(struct setup *setup)
{
    const char *installed = field_get(env_file_read(setup, "node.env"), "BATON_MOVED");
    return installed_node(setup) != nullptr &&
           strcmp(own_entry(setup, installed), own_entry(setup, setup->bundle.moved)) != 0;
}

void preflight_warn_of_empty_move(struct setup *setup)
{
    if (own_entry(setup, setup->bundle.moved)[0] != 0 && !preflight_has_data(setup)) {
        command_complain("warning: %s has moved, but %s has no data. If it ran on another machine, stop batond here "
                         "and copy that directory from there",
                         setup->bundle.name, setup->data_directory);
    }
}

static const char *address_fault(struct setup *setup)
{
    const struct bundle_node *self = setup->self;
    bool is_moving = preflight_moves_node(setup);
    if (setup->request->is_behind_nat || (installed_node(setup) != nullptr && !is_moving) ||
        probe_bind(self->host, 0) == 0) {
        return nullptr;
    }
    const char *advice = is_moving ? "Give this host the address first" : "Run it on that host";
    for (int i = 0; !is_moving && i < setup->bundle.node_count; i++) {
        const struct bundle_node *node = &setup->bundle.nodes[i];
        if (node != self && probe_bind(node->host, 0) == 0) {
            advice = setup_format(setup, "This host has %s, so use %s.bundle", node->host, node->name);
        }
    }
    return setup_format(setup,
                        "the bundle is for %s at %s, which is not an address of this host. %s. If that address is "
                        "forwarded to this host, or is a name that only others can resolve, add --nat",
                        self->name, self->host, advice);
}

/* Whether the node that is installed here uses `port`. Restarting the node frees that port, so it is no conflict. */
static bool is_own_port(struct setup *setup, unsigned port)
{
    const struct bundle_node installed = preflight_installed_address(setup, setup->bundle.name);
    return installed_node(setup) != nullptr && ((int)port == installed.http_port || (int)port == installed.raft_port);
}

/* Checks that the node's ports are free, if the node is new on this host or is changing its address. The check is
 * skipped if the data directory has data but no node is installed, and the node has never moved: a batond that was
 * started by hand may then be using the ports. */
static bool ports_check(struct setup *setup)
{
    bool has_moved = own_entry(setup, setup->bundle.moved)[0] != 0;
    if (installed_node(setup) != nullptr ? !preflight_moves_node(setup) : preflight_has_data(setup) && !has_moved) {
        return true;
    }
    const unsigned ports[] = {setup->self->http_port, setup->self->raft_port};
    const char *const overrides[] = {"BATON_HTTP", "BATON_RAFT"};
    for (size_t i = 0; i < 2; i++) {
        if (field_get(setup->settings, overrides[i]) == nullptr && !is_own_port(setup, ports[i]) &&
            probe_bind(setup->self->host, ports[i]) == EADDRINUSE) {
            command_complain("port %u is already in use: stop the program that listens there (ss -ltnp shows it)",
                             ports[i]);
            return false;
        }
    }
    return true;
}

/* Returns the installed API token if this setup replaces it, else NULL. */
static const char *replaced_token(struct setup *setup)
{
    return install_changes(setup, setup_token_name(setup)) ? setup_token(setup) : nullptr;
}

static bool replaces_ca(struct setup *setup)
{
    return setup->bundle.first_ca != nullptr && install_find(setup, "ca.pem")->state == FILE_OUTDATED;
}

/* Refuses a host's or admin's bundle with a new CA that comes too early. If the host still reaches the cluster with the
 * old CA, some node must already use the new one, or the host would be cut off. If the host is also a node, the node's
 * bundle must be set up first, because both use the same ca.pem. */
static const char *ca_order_fault(struct setup *setup)
{
    if (!replaces_ca(setup)) {
        return nullptr;
    }
    const char *own = field_get(setup->old_record, "node");
    /* The operator deletes node.env after moving the node to another machine, but the record still names the node. */
    bool is_node = own != nullptr && access(setup_path(setup, "node.env"), F_OK) == 0;
    if (is_node && bundle_find_node(&setup->bundle, own) != nullptr) {
        return setup_format(setup,
                            "the bundle has a new CA, and this host is also node %s: first run batond setup %s.bundle",
                            own, own);
    }
    bool is_reached = false;
    for (int i = 0; i < setup->bundle.node_count; i++) {
        if (probe_get_with_new_ca(setup, &setup->bundle.nodes[i], "/health", nullptr).status != 0) {
            return nullptr;
        }
        is_reached = is_reached || probe_get(setup, &setup->bundle.nodes[i], "/health", nullptr).status != 0;
    }
    return is_reached ? "no node uses the bundle's new CA yet, so the working CA stays: set up a node first" : nullptr;
}

static const char *token_fault(struct setup *setup)
{
    const char *old = replaced_token(setup);
    if (old == nullptr) {
        return nullptr;
    }
    probe_getter *get = replaces_ca(setup) ? probe_get_with_new_ca : probe_get;
    for (int i = 0; i < setup->bundle.node_count; i++) {
        const struct bundle_node *node = &setup->bundle.nodes[i];
        struct probe with_new = get(setup, node, "/cluster", setup->bundle.token);
        if (!probe_is_denied(&with_new)) {
            continue;
        }
        struct probe with_old = get(setup, node, "/cluster", old);
        if (!probe_is_denied(&with_old)) {
            return setup_format(setup,
                                "%s does not accept the bundle's token yet (401), so the working token stays: set up "
                                "the nodes first, with their current bundles",
                                node->name);
        }
    }
    return nullptr;
}

/* Refuses a bundle whose API token has been rotated. This can be detected only on a host that is also a node, where the
 * tokens file gives the old token an expiry time. That node's notifier would get the outdated token too. */
static const char *rotation_fault(struct setup *setup)
{
    const char *tokens = setup_read(setup, setup_path(setup, "tokens"));
    if (!install_token_expires(setup, tokens, setup_digest(setup, setup->bundle.token))) {
        return nullptr;
    }
    return "the bundle's token has been rotated: copy the current bundle from the CA's directory";
}

bool preflight_rejects_jobs(struct setup *setup)
{
    const char *path = setup_path(setup, "agent.yaml");
    const char *client_file = setup_format(setup, "BATON_CLIENT_CONFIG=%s", setup_path(setup, "client.env"));
    const char *argv[] = {"/proc/self/exe", "agent", "--config", path, "--check", nullptr};
    return access(path, F_OK) == 0 && system_run_with(argv, client_file, nullptr) == EXIT_CONFIG;
}

const char *preflight_own_holder(struct setup *setup)
{
    const char *yaml = setup_read(setup, setup_path(setup, "agent.yaml"));
    const char *key = yaml != nullptr ? strstr(setup_format(setup, "\n%s", yaml), "\nholder:") : nullptr;
    if (key != nullptr) {
        const char *value = key + strlen("\nholder:");
        value += strspn(value, " \t'\"");
        return setup_format(setup, "%.*s", (int)strcspn(value, " \t\r\n'\""), value);
    }
    return field_get(env_file_of_unit(setup, SETUP_AGENT), "BATON_HOLDER");
}

/* Refuses a token that is bound to one holder if the operator has configured another. The cluster would reject all of
 * this host's jobs. */
static const char *binding_fault(struct setup *setup)
{
    const char *bound = setup->bundle.holder;
    const char *own = bound != nullptr ? preflight_own_holder(setup) : nullptr;
    if (own == nullptr) {
        own = field_get(env_file_parse(setup, install_find(setup, "client.env")->appended), "BATON_HOLDER");
    }
    if (bound == nullptr || own == nullptr || strcmp(own, bound) == 0) {
        return nullptr;
    }
    return setup_format(
        setup,
        "the bundle's token is bound to %s, but agent.yaml, client.env or the agent's unit sets the holder %s: remove "
        "that setting, or issue a bundle with baton bundle add-host DIR NAME --holder %s",
        bound, own, own);
}

/* Refuses a token that is bound to a holder if the operator has edited client.env, and that file would give this host a
 * different holder. Setup would replace the token, but keep the edited file with the wrong holder. */
static const char *edited_holder_fault(struct setup *setup)
{
    const char *bound = setup->bundle.holder;
    if (bound == nullptr || install_find(setup, "client.env")->state < FILE_EDITED) {
        return nullptr;
    }
    const char *holder = field_get(env_file_read(setup, "client.env"), "BATON_HOLDER");
    if (strcmp(holder != nullptr ? holder : setup_holder(setup, nullptr), bound) == 0) {
        return nullptr;
    }
    return setup_format(setup,
                        "the bundle's token is bound to %s, but %s was edited: set BATON_HOLDER=%s there, or delete "
                        "the file. Then repeat this command",
                        bound, setup_path(setup, "client.env"), bound);
}

const char *preflight_replaced_holder(struct setup *setup)
{
    const char *bound = setup->bundle.holder;
    const char *holder = setup_holder(setup, setup->old_record);
    return bound != nullptr && strcmp(holder, bound) != 0 && replaced_token(setup) != nullptr ? holder : nullptr;
}

/* Refuses to change this host's holder while it holds locks, other than those of `baton notify`, or while agent.yaml is
 * invalid. Running jobs would pick up the new token, which can't renew their locks. */
static const char *holder_fault(struct setup *setup)
{
    const char *old = replaced_token(setup);
    const char *holder = preflight_replaced_holder(setup);
    if (holder == nullptr) {
        return nullptr;
    }
    if (preflight_rejects_jobs(setup)) {
        return "the host's name can't change while agent.yaml is invalid or includes an invalid file: correct that "
               "file first";
    }
    const char *path = setup_format(setup, "/locks?holder=%s", probe_escape(setup, holder));
    for (int i = 0; i < setup->bundle.node_count; i++) {
        const json_t *locks = json_object_get(probe_get(setup, &setup->bundle.nodes[i], path, old).body, "locks");
        for (size_t k = 0; k < json_array_size(locks); k++) {
            const char *id = field_get(json_array_get(locks, k), "schedule_id");
            if (id != nullptr && strstr(id, "baton.notify") == nullptr) {
                return setup_format(setup,
                                    "%s is running here as host %s, and would lose its lock with a token bound to "
                                    "%s: wait for it, or run baton drain %s first",
                                    id, holder, setup->bundle.holder, holder);
            }
        }
    }
    return nullptr;
}

bool preflight_check(struct setup *setup)
{
    typedef const char *fault_finder(struct setup *);
    static fault_finder *const of_node[] = {cluster_fault, configuration_fault, data_fault,
                                            serial_fault,  address_fault,       nullptr};
    static fault_finder *const of_client[] = {cluster_fault,  serial_fault,        ca_order_fault,
                                              rotation_fault, token_fault,         binding_fault,
                                              holder_fault,   edited_holder_fault, nullptr};
    for (fault_finder *const *find = setup->self != nullptr ? of_node : of_client; *find != nullptr; find++) {
        const char *fault = (*find)(setup);
        if (fault != nullptr) {
            command_complain("%s", fault);
            return false;
        }
    }
    return setup->self == nullptr || ports_check(setup);
}
