/* The last step of a setup: starts the services, and polls the nodes until the setup is seen to work or the wait times
 * out. The services are the node (batond), the agent and the notifier. They are configured from a bundle, the file with
 * the cluster's addresses, CA and secrets. */
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "shared/setup/setup_private.h"
#include "shared/system/errors.h"

enum {
    POLL_MS = 400,
    RELOAD_MS = 3000, /* a node notices changed files by itself within about 2 s */
    START_MS = 2000,  /* how long to wait for a service without a unit, which may just have been started by hand */
};

struct verdict {
    int code;
    const char *text;
    bool is_stopped; /* the service does not seem to run */
};

static uint64_t now_ms(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

static struct verdict verdict_of(int code, const char *text)
{
    return (struct verdict){.code = code, .text = text};
}

static int verdict_print(struct verdict verdict)
{
    if (verdict.code == EXIT_DONE) {
        command_say("%s", verdict.text);
    } else {
        command_complain("%s", verdict.text);
    }
    return verdict.code;
}

static const char *start_advice(struct setup *setup, enum setup_service service)
{
    if (strcmp(units_property(setup, service, "LoadState"), "masked") == 0) {
        return setup_format(setup, "the unit %s is masked, so it stays off", units_name(service));
    }
    return setup_format(setup, "no systemd unit runs it. Start it with: %s", units_command(setup, service));
}

/* Starts the service's unit, and calls `look` until it reports success or the wait times out. Prints the result, and
 * returns the exit code. Without a unit, the operator has to start the service, so a stopped service is an error only
 * with --wait. */
static int service_await(struct setup *setup, enum setup_service service, struct verdict (*look)(struct setup *))
{
    bool has_unit = units_has(setup, service);
    if (has_unit && !units_start(setup, service)) {
        return EXIT_REFUSED;
    }
    bool is_new = install_changes(setup, service == SETUP_NODE ? "cluster-key" : "agent.yaml");
    bool must_run = has_unit || setup->request->wait != nullptr;
    for (uint64_t began_ms = now_ms();; (void)usleep(POLL_MS * 1000)) {
        struct verdict verdict = look(setup);
        uint64_t waited_ms = now_ms() - began_ms;
        if (has_unit && !units_check_active(setup, service)) {
            return EXIT_REFUSED;
        }
        if (verdict.is_stopped && !has_unit) {
            verdict.text = setup_format(setup, "%s, and %s", verdict.text, start_advice(setup, service));
            verdict.code = !must_run && (is_new || waited_ms >= START_MS) ? EXIT_DONE : verdict.code;
        }
        if (verdict.code == EXIT_DONE || waited_ms >= setup->wait_ms) {
            if (verdict.code != EXIT_DONE && has_unit) {
                units_print_log(setup, service);
            }
            return verdict_print(verdict);
        }
    }
}

/* ---- a node ---- */

static const char *list_append(struct setup *setup, const char *list, const char *separator, const char *item)
{
    return list == nullptr ? item : setup_format(setup, "%s%s%s", list, separator, item);
}

/* Lists the other nodes that don't respond, for a message. Returns NULL if all of them respond. */
static const char *absent_peers(struct setup *setup)
{
    const char *names = nullptr;
    for (int i = 0; i < setup->bundle.node_count; i++) {
        const struct bundle_node *node = &setup->bundle.nodes[i];
        if (node == setup->self) {
            continue;
        }
        struct probe probe = probe_get(setup, node, "/health", nullptr);
        if (probe.status == 0) {
            names =
                list_append(setup, names, ", ",
                            probe.is_refused ? node->name : setup_format(setup, "%s (%s)", node->name, probe.cause));
        }
    }
    return names;
}

/* Checks in `cluster`, the body of GET /cluster, whether the joining node has become a voter, and if so deletes its
 * join token. The name must be listed exactly once: a replaced node appears twice until its old membership is
 * removed. */
static struct verdict join_finish(struct setup *setup, const json_t *cluster)
{
    const char *name = setup->bundle.name;
    const json_t *nodes = json_object_get(cluster, "nodes");
    int entries = 0;
    bool is_voter = false;
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        if (text_is_same(field_get(json_array_get(nodes, i), "name"), name)) {
            entries++;
            is_voter = text_is_same(field_get(json_array_get(nodes, i), "role"), "voter");
        }
    }
    if (entries != 1 || !is_voter || !json_is_null(json_object_get(cluster, "change"))) {
        return verdict_of(
            EXIT_UNAVAILABLE,
            setup_format(setup, "%s is up, but not a voter yet: repeat this command to keep waiting", name));
    }
    field_set(setup->record, "joined", name);
    if (!install_save_record(setup) || unlink(setup_path(setup, "join-token")) != 0) {
        return verdict_of(EXIT_OUTPUT, "the node has joined, but its join token can't be deleted");
    }
    return verdict_of(EXIT_DONE, setup_format(setup, "%s is up and has joined as a voter; the cluster is ready", name));
}

/* Returns a message if the running node does not use the installed tokens file or certificate, else NULL. */
static const char *reload_fault(struct setup *setup, const struct probe *health)
{
    const json_t *details = json_object_get(health->body, "details");
    for (size_t i = 0; i < json_array_size(details); i++) {
        const char *code = field_get(json_array_get(details, i), "code");
        const char *text = field_get(json_array_get(details, i), "text");
        if (text != nullptr &&
            (text_is_same(code, "tokens_not_reloaded") || text_is_same(code, "certificates_not_reloaded"))) {
            return setup_format(setup, "%s: %s", code, text);
        }
    }
    return health->has_other_certificate && install_find(setup, "node.pem")->state < FILE_EDITED
               ? "it does not serve the bundle's certificate: check whether batond.env sets BATON_TLS_CERT"
               : nullptr;
}

static struct verdict node_look_unready(struct setup *setup, const struct probe *health, bool is_joining)
{
    const char *name = setup->bundle.name;
    const char *absent = is_joining ? nullptr : absent_peers(setup);
    if (absent != nullptr) {
        return verdict_of(EXIT_DONE, setup_format(setup, "%s is up; waiting for %s", name, absent));
    }
    return verdict_of(
        EXIT_UNAVAILABLE,
        setup_format(setup, "%s is up, but not ready: %s Check that the nodes reach each other's Raft port (here %u)",
                     name, health->cause, (unsigned)setup->self->raft_port));
}

static struct verdict node_look(struct setup *setup)
{
    const char *name = setup->bundle.name;
    bool is_joining = field_get(setup_section(setup, "files"), "join-token") != nullptr &&
                      access(setup_path(setup, "join-token"), F_OK) == 0;
    struct probe health = probe_get(setup, setup->self, "/health", nullptr);
    if (health.is_refused) { /* a joining node listens only after a member has accepted it */
        const char *state = is_joining && preflight_has_data(setup)
                                ? "has not joined (the other nodes must be up, with their current bundles)"
                                : "not running";
        if (setup->bundle.moved != nullptr && !is_joining && !units_has(setup, SETUP_NODE)) {
            state = setup_format(setup, "not running at %s (stop a batond that runs at an earlier address)",
                                 setup_url(setup, setup->self));
        }
        return (struct verdict){EXIT_UNAVAILABLE, setup_format(setup, "%s is installed but %s", name, state), true};
    }
    const char *fault = health.status == 0 ? health.cause : reload_fault(setup, &health);
    if (fault != nullptr) {
        return verdict_of(EXIT_UNAVAILABLE,
                          setup_format(setup, "%s at %s: %s", name, setup_url(setup, setup->self), fault));
    }
    if (health.status != 200) {
        return node_look_unready(setup, &health, is_joining);
    }
    struct probe cluster = probe_get(setup, setup->self, "/cluster", setup->bundle.token);
    if (cluster.status != 200) {
        return verdict_of(probe_is_denied(&cluster) ? EXIT_DENIED : EXIT_UNAVAILABLE,
                          setup_format(setup, "%s is up, but %s", name, cluster.cause));
    }
    if (is_joining) {
        return join_finish(setup, cluster.body);
    }
    bool is_renewed = install_find(setup, "node.pem")->state == FILE_OUTDATED;
    const char *absent = absent_peers(setup);
    return verdict_of(EXIT_DONE,
                      setup_format(setup, "%s is up%s; the cluster is ready%s%s", name,
                                   is_renewed ? " and serves the new certificate" : "",
                                   absent != nullptr ? "; waiting for " : "", absent != nullptr ? absent : ""));
}

int verify_node(struct setup *setup)
{
    bool would_start =
        units_has(setup, SETUP_NODE) && strcmp(units_property(setup, SETUP_NODE, "ActiveState"), "active") != 0;
    if (would_start && preflight_has_data(setup) && !leave_check_not_moved(setup)) {
        return EXIT_REFUSED;
    }
    bool is_cross_signed = strstr(setup->bundle.certificate, "-----\n-----BEGIN") != nullptr;
    if (install_find(setup, "ca.pem")->state == FILE_OUTDATED && !is_cross_signed) {
        command_say("job hosts with the old CA no longer reach this node: set them up next");
    }
    if (!units_has(setup, SETUP_NODE) && install_find(setup, "tokens")->state == FILE_OUTDATED) {
        (void)sleep(RELOAD_MS / 1000);
    }
    int code = service_await(setup, SETUP_NODE, node_look);
    if (strcmp(units_property(setup, SETUP_NODE, "ExecMainStatus"), "65") == 0 && code != EXIT_DONE) {
        command_complain("if this node has lost its data, get a new bundle with: baton bundle replace-node DIR %s",
                         setup->bundle.name);
    }
    /* A running agent on this host shares client.env with the node, so it may have a reload pending. */
    if (code == EXIT_DONE && strcmp(units_property(setup, SETUP_AGENT, "ActiveState"), "active") == 0 &&
        field_get(setup->record, "host") != nullptr && !units_start(setup, SETUP_AGENT)) {
        return EXIT_REFUSED;
    }
    return code;
}

/* ---- a job host or an admin ---- */

/* Checks whether the nodes are ready and accept this host's API token. Sets `setup->ready` to a ready node, if there is
 * one. */
static struct verdict cluster_look(struct setup *setup)
{
    const char *faults = nullptr;
    bool is_denied = false;
    bool is_forming = false;
    for (int i = 0; i < setup->bundle.node_count; i++) {
        const struct bundle_node *node = &setup->bundle.nodes[i];
        struct probe probe = probe_get(setup, node, "/cluster", setup_token(setup));
        is_denied = is_denied || probe_is_denied(&probe);
        if (probe.status == 200 || probe.status == 503) {
            probe = probe_get(setup, node, "/health", nullptr);
            is_forming = is_forming || text_is_same(field_get(probe.body, "role"), "founding");
        }
        if (probe.status == 200) {
            setup->ready = node;
        } else {
            faults = list_append(setup, faults, "; ",
                                 setup_format(setup, "%s at %s: %s", node->name, setup_url(setup, node), probe.cause));
        }
    }
    if (is_denied && install_find(setup, setup_token_name(setup))->state >= FILE_EDITED) {
        return verdict_of(EXIT_DENIED,
                          setup_format(setup, "%s. That token is from the edited file, not from the bundle", faults));
    }
    if (is_denied) {
        return verdict_of(EXIT_DENIED, setup_format(setup,
                                                    "%s. Set up the nodes first; if they are current, this "
                                                    "bundle was replaced or revoked",
                                                    faults));
    }
    if (setup->ready != nullptr) {
        const char *text = "the cluster is ready and accepts the token";
        return verdict_of(EXIT_DONE, faults == nullptr ? text : setup_format(setup, "%s; %s", text, faults));
    }
    return is_forming ? verdict_of(EXIT_DONE, "the token is accepted; waiting for the nodes to form the cluster")
                      : verdict_of(EXIT_UNAVAILABLE, setup_format(setup,
                                                                  "the bundle is installed, but no node is ready (%s). "
                                                                  "Repeat this command once the nodes are up",
                                                                  faults));
}

static struct verdict agent_look(struct setup *setup)
{
    const char *holder = field_get(env_file_read(setup, "client.env"), "BATON_HOLDER");
    holder = holder != nullptr ? holder : setup_holder(setup, nullptr);
    const char *path = setup_format(setup, "/hosts/%s", probe_escape(setup, holder));
    if (text_is_same(field_get(probe_get(setup, setup->ready, path, setup_token(setup)).body, "state"), "up")) {
        return verdict_of(EXIT_DONE, setup_format(setup, "the agent of %s is up; its jobs are in %s", holder,
                                                  setup_path(setup, "agent.yaml")));
    }
    return (struct verdict){EXIT_UNAVAILABLE, setup_format(setup, "the cluster sees no agent on %s", holder), true};
}

/* Starts the service's unit, or prints how to start the service by hand. Unlike `service_await`, it does not wait for
 * the cluster to see the service, so it suits a service whose state the cluster can't report. */
static int service_start(struct setup *setup, enum setup_service service, const char *title)
{
    if (!units_has(setup, service)) {
        command_say("no systemd unit runs the %s. Unless it is running, start it with: %s", title,
                    units_command(setup, service));
        return EXIT_DONE;
    }
    return units_start(setup, service) ? EXIT_DONE : EXIT_REFUSED;
}

int verify_client(struct setup *setup)
{
    uint64_t began_ms = now_ms();
    uint64_t wait_ms = setup->request->wait != nullptr ? setup->wait_ms : RELOAD_MS;
    struct verdict verdict;
    while ((verdict = cluster_look(setup)).code != EXIT_DONE && now_ms() - began_ms < wait_ms) {
        (void)sleep(1);
    }
    int code = verdict_print(verdict);
    if (setup->is_per_user) {
        return code;
    }
    if (!install_changes(setup, "agent.yaml") && preflight_rejects_jobs(setup)) {
        command_complain("warning: agent.yaml is invalid or includes an invalid file, so a running agent may keep its "
                         "previous jobs and endpoints");
    }
    const char *bound = field_get(setup->old_record, "holder");
    if (bound != nullptr && setup->bundle.holder == nullptr) {
        command_complain(
            "warning: the shared token has replaced the one bound to %s: to get that back, set up %s.bundle", bound,
            field_get(setup->old_record, "host"));
    }
    int agent_code = code == EXIT_DONE && setup->ready != nullptr && preflight_own_holder(setup) == nullptr
                         ? service_await(setup, SETUP_AGENT, agent_look)
                         : service_start(setup, SETUP_AGENT, "agent");
    return code != EXIT_DONE ? code : agent_code;
}

int verify_notifier(struct setup *setup)
{
    if (field_get(setup_section(setup, "files"), "notify.env") == nullptr ||
        access(setup_path(setup, "notify.env"), F_OK) != 0) {
        return EXIT_DONE;
    }
    if (units_has(setup, SETUP_NODE) && strcmp(units_property(setup, SETUP_NOTIFIER, "LoadState"), "not-found") == 0) {
        command_complain("warning: no notifier runs on this node: install the package baton, and repeat this command");
        return EXIT_DONE;
    }
    return service_start(setup, SETUP_NOTIFIER, "notifier");
}
