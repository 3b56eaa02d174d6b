/* Plans in memory which files a bundle installs, and their text. A host can have several bundles, such as a node's and
 * a job host's. The files that they share are generated from the record (see `struct setup`), so the order in which the
 * bundles are set up does not matter. */
#include <string.h>
#include <unistd.h>

#include "lib/secret.h"
#include "shared/setup/setup_private.h"

static const char agent_yaml[] =
    "# The jobs of this host. The agent reloads this file when it changes, and setup never rewrites it.\n"
    "# List a job on several hosts, and each firing runs on one of them.\n"
    "watch: true\n"
    "include: [jobs.d/*.yaml, jobs.d/*.yml]\n"
    "defaults:\n"
    "  drain: 10m            # a stopping agent waits this long for a running job\n"
    "  output: labelled      # each line that a job prints becomes a log record\n"
    "  keep_output: 10       # baton logs shows the output of each job's last 10 runs on this host\n"
    "jobs:\n"
    "#  - job: hello\n"
    "#    cron: \"* * * * *\"\n"
    "#    shell: echo hello\n";

static const char *path_line(struct setup *setup, const char *variable, const char *name)
{
    return env_file_line(setup, variable, name == nullptr ? nullptr : setup_path(setup, name));
}

static void plan_secret(struct setup *setup, const char *name, const char *secret, const char *group)
{
    (void)install_add(setup, name, setup_format(setup, "%s\n", secret), group);
}

static const char *endpoints_without(struct setup *setup, const struct bundle_node *omitted)
{
    const char *list = "";
    for (int i = 0; i < setup->bundle.node_count; i++) {
        const struct bundle_node *node = &setup->bundle.nodes[i];
        if (node != omitted) {
            list = setup_format(setup, "%s%s%s", list, list[0] == 0 ? "" : ",", setup_url(setup, node));
        }
    }
    return list;
}

static const char *connection_lines(struct setup *setup, const char *token_file, const char *holder)
{
    return setup_format(setup, "%s%s%s%s",
                        env_file_line(setup, "BATON_ENDPOINT", field_get(setup->record, "endpoints")),
                        path_line(setup, "BATON_CA_FILE", "ca.pem"), path_line(setup, "BATON_TOKEN_FILE", token_file),
                        env_file_line(setup, "BATON_HOLDER", holder));
}

static void plan_action(struct setup *setup, enum setup_service service, const char *action)
{
    field_set(setup_section(setup, "actions"), units_name(service), action);
}

static const char *node_env(struct setup *setup)
{
    const struct bundle *bundle = &setup->bundle;
    bool is_joiner = bundle->join_token != nullptr;
    return setup_format(
        setup,
        "# Written by batond setup. Your own settings belong in batond.env, which overrides "
        "these.\n%s%s%s%s%s%s%s%s%s%s",
        env_file_line(setup, "BATON_NODE", bundle->name), env_file_line(setup, "BATON_CLUSTER", bundle->cluster),
        env_file_line(setup, "BATON_MOVED", bundle->moved), path_line(setup, "BATON_CLUSTER_KEY_FILE", "cluster-key"),
        path_line(setup, "BATON_TOKENS", "tokens"), path_line(setup, "BATON_TLS_CA", "ca.pem"),
        path_line(setup, "BATON_TLS_CERT", "node.pem"), path_line(setup, "BATON_TLS_KEY", "node.key"),
        env_file_line(setup, "BATON_JOIN", is_joiner ? endpoints_without(setup, setup->self) : nullptr),
        path_line(setup, "BATON_JOIN_TOKEN_FILE", is_joiner ? "join-token" : nullptr));
}

static void plan_node(struct setup *setup)
{
    const struct bundle *bundle = &setup->bundle;
    struct setup_file *key = install_add(setup, "node.key", bundle->key, "batond");
    struct setup_file *certificate = install_add(setup, "node.pem", bundle->certificate, "batond");
    /* If the operator has edited the key or the certificate, leave the other one alone too. A key and a certificate
     * that don't match would keep the node from starting. */
    if (key->state == FILE_OUTDATED && certificate->state >= FILE_EDITED) {
        key->state = FILE_CONFLICT;
    } else if (certificate->state == FILE_OUTDATED && key->state >= FILE_EDITED) {
        certificate->state = FILE_CONFLICT;
    }
    (void)install_add(setup, "cluster-key", bundle->cluster_key, "batond");
    (void)install_add(setup, "tokens", bundle->tokens, "batond");
    if (!preflight_has_data(setup)) {
        field_set(setup->record, "joined", nullptr);
    }
    if (bundle->join_token != nullptr && field_get(setup->record, "joined") == nullptr) {
        plan_secret(setup, "join-token", bundle->join_token, "batond");
    }
    /* node.env comes last among the node's files, because the unit can start as soon as that file exists. */
    (void)install_add(setup, "node.env", node_env(setup), nullptr);
    bool must_restart = preflight_moves_node(setup) ||
                        text_is_same(field_get(setup_section(setup, "actions"), units_name(SETUP_NODE)), "restart");
    if (must_restart || install_needs_reload(setup, "node.pem") || install_needs_reload(setup, "tokens")) {
        plan_action(setup, SETUP_NODE, must_restart ? "restart" : "reload");
    }
    /* A node that is still waiting to bootstrap the cluster must be restarted to use a changed node.env, because it
     * reads BATON_JOIN and BATON_MOVED only at its start. */
    if (install_find(setup, "node.env")->state == FILE_OUTDATED &&
        text_is_same(field_get(probe_get(setup, setup->self, "/health", nullptr).body, "role"), "founding")) {
        plan_action(setup, SETUP_NODE, "restart");
    }
}

/* Plans client.env and the file with the API token, except that a node's token does not replace a job host's. On a new
 * job host, it also plans agent.yaml, unless the setup is for one user only. If several bundles are installed in the
 * directory, client.env uses the admin's token if there is one, else the job host's, else the node's. */
static void plan_client(struct setup *setup)
{
    const struct bundle *bundle = &setup->bundle;
    if (bundle->kind != BUNDLE_NODE || field_get(setup->record, "host") == nullptr) {
        plan_secret(setup, setup_token_name(setup), bundle->token, "baton");
    }
    const char *holder = field_get(setup->record, "holder");
    const char *token_file = field_get(setup->record, "admin") != nullptr ? "admin-token" : "client-token";
    const char *text = setup_format(setup, "# Written by setup. Flags and variables override it.\n%s",
                                    connection_lines(setup, token_file, holder));
    (void)install_add(setup, "client.env", text, nullptr);
    if (install_needs_reload(setup, "client.env")) {
        plan_action(setup, SETUP_AGENT, "reload");
    }
    struct stat status;
    if (bundle->kind == BUNDLE_HOST && !setup->is_per_user && lstat(setup_path(setup, "agent.yaml"), &status) != 0) {
        (void)install_add(setup, "agent.yaml", agent_yaml, nullptr);
    }
}

static void plan_notifier(struct setup *setup)
{
    const json_t *given = json_object_get(setup->record, "receiver");
    const char *webhook = given != nullptr ? field_get(given, "webhook") : setup->bundle.webhook;
    const char *command = given != nullptr ? field_get(given, "command") : setup->bundle.notify_command;
    if (webhook == nullptr && command == nullptr) {
        return;
    }
    if (webhook != nullptr) {
        plan_secret(setup, "webhook", webhook, "baton-notify");
    }
    const char *heartbeat = field_get(setup->record, "heartbeat");
    if (heartbeat != nullptr) {
        plan_secret(setup, "heartbeat", heartbeat, "baton-notify");
    }
    const char *text =
        setup_format(setup,
                     "# Written by setup. The cluster and the token are in client.env; `baton notify "
                     "--help` lists more settings.\n%s%s%s%s",
                     path_line(setup, "BATON_CLIENT_CONFIG", "client.env"),
                     path_line(setup, "BATON_NOTIFY_WEBHOOK_FILE", webhook != nullptr ? "webhook" : nullptr),
                     env_file_line(setup, "BATON_NOTIFY_COMMAND", command),
                     path_line(setup, "BATON_NOTIFY_HEARTBEAT_FILE", heartbeat != nullptr ? "heartbeat" : nullptr));
    (void)install_add(setup, "notify.env", text, "baton-notify");
}

static bool receiver_remember(struct setup *setup)
{
    const char *file = setup->request->webhook_file;
    const char *command = setup->request->notify_command;
    if (file == nullptr && command == nullptr) {
        return true;
    }
    char url[SECRET_BYTES_MAX + 1] = "";
    const char *fault = nullptr;
    if (setup->is_per_user) {
        fault = "a per-user setup starts no notifier: give the receiver to the setup of a node or job host, as root";
    } else if (command != nullptr && (command[0] == 0 || setup_keep(setup, json_string(command)) == nullptr)) {
        fault = "--notify-command needs a shell command, in UTF-8";
    } else if (file != nullptr && !bundle_read_url("webhook", file, url)) {
        return false;
    }
    if (fault != nullptr) {
        command_complain("%s", fault);
        return false;
    }
    field_set(setup_section(setup, "receiver"), "webhook", file != nullptr ? url : nullptr);
    field_set(setup_section(setup, "receiver"), "command", command);
    return true;
}

static const char *entries_render(struct setup *setup)
{
    const char *list = "";
    for (int i = 0; i < setup->bundle.node_count; i++) {
        const struct bundle_node *node = &setup->bundle.nodes[i];
        list = setup_format(setup, "%s%s%s=%s:%d", list, i == 0 ? "" : ",", node->name,
                            setup_url(setup, node) + strlen("https://"), node->raft_port);
    }
    return list;
}

static void bundle_remember(struct setup *setup)
{
    static const char *const roles[] = {[BUNDLE_NODE] = "node", [BUNDLE_HOST] = "host", [BUNDLE_ADMIN] = "admin"};
    const struct bundle *bundle = &setup->bundle;
    json_int_t serial = (json_int_t)bundle->serial;
    field_set(setup->record, "cluster", setup_cluster(setup));
    if (bundle->first_ca != nullptr) {
        (void)json_object_set_new(setup->record, "ca_serial", json_integer(bundle->ca_serial));
    }
    field_set(setup->record, roles[bundle->kind], bundle->name);
    (void)json_object_set_new(setup_section(setup, "serials"), bundle->name, json_integer(serial));
    if (serial >= json_integer_value(json_object_get(setup->record, "serial"))) {
        (void)json_object_set_new(setup->record, "serial", json_integer(serial));
        field_set(setup->record, "endpoints", endpoints_without(setup, nullptr));
        field_set(setup->record, "entries", entries_render(setup));
    }
    if (bundle->kind == BUNDLE_HOST) {
        field_set(setup->record, "holder", bundle->holder);
    }
    if (bundle->kind == BUNDLE_NODE) {
        field_set(setup->record, "heartbeat", bundle->heartbeat);
    }
}

bool plan_make(struct setup *setup)
{
    if (!receiver_remember(setup)) {
        return false;
    }
    bundle_remember(setup);
    (void)install_add(setup, "ca.pem", setup->bundle.ca, nullptr);
    if (setup->self != nullptr) {
        plan_node(setup);
    }
    plan_client(setup);
    plan_notifier(setup);
    if (install_needs_reload(setup, "notify.env") || install_needs_reload(setup, "client.env")) {
        plan_action(setup, SETUP_NOTIFIER, "restart");
    }
    return true;
}
