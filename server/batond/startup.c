/* startup: opens a node's modules in order: storage, which holds the node's identity; the service and the HTTP server;
 * the peer network; and the replica. The HTTP port opens before the cluster is bootstrapped, so that GET /health can
 * say what the node is waiting for. A new node that joins a cluster does so earlier, before its HTTP port opens. If a
 * step fails, the shutdown in daemon.c closes what is already open.
 *
 * The replica runs Raft, and the service handles the API's requests. The identity is the file in a data directory
 * that names its node and cluster. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/loopback.h"
#include "base/text.h"
#include "batond/daemon.h"
#include "batond/pem_files.h"
#include "peer/network_uv.h"
#include "replica/cluster/bootstrap.h"
#include "storage/disk_uv.h"
#include "storage/filesystem.h"
#include "storage/permissions.h"

/* How long a new single node waits before it bootstraps a cluster. If the node has only lost its data, the members of
 * its old cluster contact it within this time, because they redial after at most 2 s (PEER_BACKOFF_MAX_MS). A node on a
 * loopback address doesn't wait, so that trying baton out takes no time. */
#define FOUNDING_WAIT_MS 5000u

static int exit_code_of(enum error error)
{
    switch (error) {
    case ERROR_CORRUPT:
    case ERROR_FOREIGN:
    case ERROR_VERSION:
        return EXIT_DATA;
    default:
        return EXIT_RUNTIME;
    }
}

/* The exit code for a failure to open the data directory. Every error marks the directory as unusable, except a lack of
 * disk space or memory, which may be temporary. */
static int exit_code_of_data(enum error error)
{
    return error == ERROR_NO_SPACE || error == ERROR_NO_MEMORY ? EXIT_RUNTIME : EXIT_DATA;
}

static int start_fail(struct node *node, int exit_code, const struct error_text *error)
{
    log_write(&node->log, LOG_LEVEL_ERROR, slice_of(error->text), nullptr, 0);
    return exit_code;
}

/* Logs a failure to open the data directory, and returns the exit code. It adds the directory's path, and advice about
 * permissions or --data-dir, because storage knows neither the path nor the flag. */
static int start_fail_data(struct node *node, enum error failed, struct error_text *error)
{
    const char *directory = node->options->data_dir;
    const struct log_field fields[] = {
        LOG_TEXT("data_dir", directory),
        LOG_TEXT("advice", "give --data-dir a directory that this user may write to, or may create"),
    };
    bool is_denied = failed == ERROR_IO && permissions_explain(directory, PERMISSIONS_WRITE, error);
    bool has_advice = !is_denied && access(directory, R_OK | W_OK | X_OK) != 0;
    log_write(&node->log, LOG_LEVEL_ERROR, slice_of(error->text), fields, has_advice ? 2 : 1);
    return exit_code_of_data(failed);
}

static int start_storage(struct node *node)
{
    struct error_text error;
    const struct options *options = node->options;
    enum error failed =
        disk_uv_open(&node->disk, loop_uv_handle(node->uv), options->data_dir, options->disk_io, &error);
    if (failed != ERROR_NONE) {
        return start_fail_data(node, failed, &error);
    }
    node->has_disk = true;
    const char *warning = filesystem_warning(options->data_dir);
    if (warning != nullptr) {
        log_warning(&node->log, warning, LOG_TEXT("data_dir", options->data_dir));
    }
    struct storage_options storage = {
        .disk = &node->disk,
        .loop = &node->loop,
        .segment_bytes = LIMIT_SEGMENT_BYTES,
        .snapshot_reserve_bytes = LIMIT_SEGMENT_BYTES,
        .fatal = node_storage_failed,
        .note = node_storage_noted,
        .arg = node,
    };
    failed = storage_open(&storage, &node->storage, &error);
    if (failed != ERROR_NONE) {
        return start_fail_data(node, failed, &error);
    }
    /* A directory that is only readable doesn't stop the start, but the node will exit when it needs a new file. */
    if (permissions_explain(options->data_dir, PERMISSIONS_WRITE, &error)) {
        log_warning(&node->log, error.text, LOG_TEXT("data_dir", options->data_dir));
    }
    return EXIT_ASKED;
}

/* Takes the node's name and member list from the data directory, if it has them. They take precedence over the
 * defaults, and a --node that differs is an error. The stored list also overrides --cluster, once the directory belongs
 * to a cluster. */
static int start_identity(struct node *node)
{
    struct error_text error;
    struct options *options = node->options;
    const struct storage_identity *identity = storage_identity(node->storage);
    if (identity == nullptr) {
        return EXIT_ASKED;
    }
    if (options->has_node && strcmp(options->node, identity->name) != 0) {
        (void)error_set(&error, ERROR_FOREIGN,
                        "the data directory %s belongs to node %s, not to %s: give --node %s, or another --data-dir",
                        options->data_dir, identity->name, options->node, identity->name);
        return start_fail(node, EXIT_DATA, &error);
    }
    memcpy(options->node, identity->name, sizeof options->node);
    if (identity->removed) {
        (void)error_set(&error, ERROR_FOREIGN, REPLICA_REMOVED_SENTENCE);
        return start_fail(node, EXIT_DATA, &error);
    }
    if (!identity->initialised && options->has_cluster) {
        return EXIT_ASKED; /* no cluster was bootstrapped yet, so --cluster can still correct the stored list */
    }
    struct error_text why;
    if (spec_parse(identity->spec, &node->spec, &why) != ERROR_NONE) {
        (void)error_set(&error, ERROR_CORRUPT, "the member list in %s's identity file is invalid: %s",
                        options->data_dir, why.text);
        return start_fail(node, EXIT_DATA, &error);
    }
    /* A node that joined or was restored has no founders (the cluster's initial members) in its identity. Its stored
     * member list has only its own entry, by which the other members know it. */
    bool has_joined = identity->initialised && !slice_is_present(identity->founders);
    node->spec_is_default = node->spec.n_members == 1 && !options->has_cluster && !has_joined;
    if (spec_find(&options->moved, options->node) != nullptr) {
        return EXIT_ASKED; /* no warning: a moved node's --cluster may have its old or its new address */
    }
    const struct replica_member *own = spec_find(&options->cluster, options->node);
    if (options->has_cluster && !has_joined && !spec_equal(&options->cluster, &node->spec)) {
        log_warning(&node->log, "ignoring --cluster: it differs from the stored member list",
                    LOG_SLICE("counts", identity->spec));
    } else if (has_joined && own != nullptr && !spec_member_equal(own, &node->spec.members[0])) {
        log_warning(&node->log, "ignoring this node's address in --cluster: it differs from the stored address",
                    LOG_SLICE("counts", identity->spec));
    }
    return EXIT_ASKED;
}

static bool is_to_join(const struct node *node)
{
    const struct storage_identity *identity = storage_identity(node->storage);
    return node->options->join != nullptr && (identity == nullptr || !identity->initialised);
}

/* Reduces `spec` to the entry of `name`. A joining node learns the other members from the cluster. */
static void spec_keep_own(struct spec *spec, const char *name)
{
    for (size_t i = 0; i < spec->n_members; i++) {
        if (strcmp(spec->members[i].name, name) == 0) {
            const struct replica_member own = spec->members[i];
            struct spec single;
            spec_single(own.name, own.host, own.http_port, own.raft_port, &single);
            spec_close(spec);
            *spec = single;
            return;
        }
    }
}

/* Determines the member list and the endpoints. If the data directory has supplied no list, it takes that of --cluster,
 * or else makes one for a single node. */
static int start_spec(struct node *node)
{
    struct error_text error;
    struct options *options = node->options;
    const struct storage_identity *identity = storage_identity(node->storage);
    if (options->join == nullptr && identity != nullptr && replica_join_is_open(identity)) {
        options->join = options->rejoin; /* continue an interrupted rejoin */
    }
    if (node->spec.n_members == 0 && options->has_cluster) {
        node->spec = options->cluster; /* ownership moves to the node */
        options->cluster = (struct spec){0};
    }
    if (is_to_join(node)) {
        /* Keep the stored address instead of deriving it from the flags again: an earlier join request may have given
         * it to the cluster. */
        node->spec_is_default = false;
        spec_keep_own(&node->spec, options->node);
    }
    bool is_given = node->spec.n_members > 0 && !node->spec_is_default;
    if (options_resolve(options, is_given ? &node->spec : nullptr, &node->endpoints, &error) != ERROR_NONE) {
        return start_fail(node, EXIT_USAGE, &error);
    }
    if (node->spec.n_members == 0) {
        char name[LIMIT_NAME_BYTES + 1] = "localhost";
        (void)gethostname(name, sizeof name - 1);
        const char *host = node->endpoints.raft.host;
        spec_single(options->node, host_is_any(host) ? name : host, node->endpoints.http.port,
                    node->endpoints.raft.port, &node->spec);
    }
    if (is_to_join(node) && options_check_join(options, &node->spec.members[0], &error) != ERROR_NONE) {
        return start_fail(node, EXIT_USAGE, &error);
    }
    return EXIT_ASKED;
}

static void hosts_add(struct node *node, struct slice name)
{
    if (name.len > 0 && node->n_hosts < ALLOWED_HOSTS) {
        node->hosts[node->n_hosts++] = name;
    }
}

/* Collects the host names by which browsers may reach this node: the members' names, and those of --allow-host. */
static void start_hosts(struct node *node)
{
    for (size_t i = 0; i < node->spec.n_members; i++) {
        hosts_add(node, slice_of(node->spec.members[i].name));
    }
    struct slice rest = node->options->allow_hosts;
    while (rest.len > 0) {
        const uint8_t *comma = memchr(rest.base, ',', rest.len);
        size_t len = comma == nullptr ? rest.len : (size_t)(comma - rest.base);
        hosts_add(node, text_trim((struct slice){.base = rest.base, .len = len}));
        size_t skip = comma == nullptr ? rest.len : len + 1;
        rest = (struct slice){.base = rest.base + skip, .len = rest.len - skip};
    }
}

static size_t connection_reserve(size_t connections)
{
    return connections / 4 < LIMIT_HTTP_RESERVE ? connections / 4 : LIMIT_HTTP_RESERVE;
}

static int start_http(struct node *node)
{
    struct error_text error;
    struct service_options service = {
        .loop = &node->loop,
        .log = &node->log,
        .node = node->options->node,
        .hosts = node->hosts,
        .n_hosts = node->n_hosts,
        .has_fleetlock = node->options->fleetlock,
        .requests = LIMIT_REQUESTS,
        .reserve = connection_reserve(node->connections),
        .storage = node->storage,
        .log_writer = &node->log_writer,
    };
    node->service = service_open(&service);
    if (node->tokens != nullptr) {
        service_use_tokens(node->service, node->tokens);
    }
    struct buffer pem[TLS_FILES];
    enum error failed = pem_files_read(node->options, pem, &error);
    const struct http_tls_files tls = {
        .certificate = node->options->tls_cert,
        .key = node->options->tls_key,
        .certificate_pem = buffer_slice(&pem[TLS_CERTIFICATE]),
        .key_pem = buffer_slice(&pem[TLS_KEY]),
    };
    struct http_options http = {
        .loop = loop_uv_handle(node->uv),
        .log = &node->log,
        .listen_host = node->endpoints.http.host,
        .listen_port = node->endpoints.http.port,
        .request_timeout_ms = node->options->request_timeout_ms,
        .connections = node->connections,
        .reserve = service.reserve,
        .compat = node->options->http_compat,
        .tls = tls.certificate == nullptr ? nullptr : &tls,
        .body_limit = service_body_limit,
        .request = service_request,
        .body_too_large = service_refuse_body,
        .arg = node->service,
    };
    if (failed == ERROR_NONE) {
        failed = http_open(&http, &node->http, &error);
    }
    pem_files_close(pem);
    if (failed != ERROR_NONE) { /* ERROR_INVALID: the TLS files are unusable */
        return start_fail(node, failed == ERROR_INVALID ? EXIT_USAGE : EXIT_RUNTIME, &error);
    }
    service_attach_http(node->service, node->http);
    return EXIT_ASKED;
}

static enum error open_peer_tls(struct node *node, struct error_text *error)
{
    struct buffer pem[TLS_FILES];
    enum error failed = pem_files_read(node->options, pem, error);
    if (failed == ERROR_NONE) {
        const struct network_tls_files files = {
            .certificate = node->options->tls_cert,
            .key = node->options->tls_key,
            .authority = node->options->tls_ca,
            .certificate_pem = buffer_slice(&pem[TLS_CERTIFICATE]),
            .key_pem = buffer_slice(&pem[TLS_KEY]),
            .authority_pem = buffer_slice(&pem[TLS_AUTHORITY]),
        };
        failed = network_tls_open(&node->network, &files, &node->guarded, &node->network_tls, error);
    }
    pem_files_close(pem);
    return failed;
}

static int start_network(struct node *node)
{
    struct error_text error;
    const struct options *options = node->options;
    network_uv_open(&node->network, loop_uv_handle(node->uv));
    node->has_network = true;
    if (options->tls_ca != nullptr) {
        if (open_peer_tls(node, &error) != ERROR_NONE) {
            return start_fail(node, EXIT_USAGE, &error);
        }
        /* The node starts even with an invalid certificate, because the machine's clock may be set only after its
         * services have started. */
        if (network_tls_check(node->network_tls, &error) != ERROR_NONE) {
            log_error(&node->log, "this node can't connect to peers until its TLS files are replaced",
                      LOG_TEXT("path", options->tls_cert), LOG_TEXT("reason", error.text));
        }
    }
    return EXIT_ASKED;
}

enum { BOOT_ID_BYTES = 40 };

/* Returns the kernel's boot id, or NULL if it is unknown. The systemd unit's sandbox hides /proc/sys, so the unit
 * passes the id in BOOT_ID, where it has no dashes. */
static const char *read_boot_id(char id[BOOT_ID_BYTES])
{
    FILE *file = fopen("/proc/sys/kernel/random/boot_id", "re");
    if (file != nullptr) {
        bool is_read = fscanf(file, "%39[!-~]", id) == 1;
        (void)fclose(file);
        return is_read ? id : nullptr;
    }
    const char *digits = getenv("BOOT_ID");
    if (digits == nullptr || strspn(digits, "0123456789abcdef") != 32) {
        return nullptr;
    }
    (void)snprintf(id, BOOT_ID_BYTES, "%.8s-%.4s-%.4s-%.4s-%.12s", digits, digits + 8, digits + 12, digits + 16,
                   digits + 20);
    return id;
}

static int start_replica(struct node *node)
{
    struct error_text error;
    const struct options *options = node->options;
    char boot_id[BOOT_ID_BYTES];
    struct replica_options replica = {
        .loop = &node->loop,
        .log = &node->log,
        .network = node->network_tls == nullptr ? &node->network : &node->guarded,
        .storage = node->storage,
        .name = options->node,
        .members = node->spec.members,
        .n_members = node->spec.n_members,
        .moved = options->moved.members,
        .n_moved = options->moved.n_members,
        .listen_host = node->endpoints.raft.host,
        .listen_port = node->endpoints.raft.port,
        .advertise_http = node->endpoints.advertise_http.text,
        .wants_permits = node->tokens != nullptr,
        .founding_wait_ms = host_is_loopback(node->endpoints.raft.host) ? 0 : FOUNDING_WAIT_MS,
        .version = BATON_VERSION,
        .boot_id = read_boot_id(boot_id),
        .election_timeout_ms = options->election_timeout_ms,
        .heartbeat_ms = options->heartbeat_ms,
        .commit_timeout_ms = options->commit_timeout_ms,
        .state_hash_every = options->state_hash_every,
        .fatal = node_replica_failed,
        .changed = node_replica_changed,
        .event = node_replica_event,
        .skipped = node_replica_skipped,
        .arg = node,
    };
    if (options->cluster_key_len > 0) {
        replica.cluster_key = (struct slice){.base = options->cluster_key, .len = options->cluster_key_len};
    }
    if (options->cluster_key_also_len > 0) {
        replica.cluster_key_also =
            (struct slice){.base = options->cluster_key_also, .len = options->cluster_key_also_len};
    }
    enum error failed = replica_open(&replica, &node->replica, &error);
    explicit_bzero(node->options->cluster_key, sizeof node->options->cluster_key); /* the replica has its own copies */
    explicit_bzero(node->options->cluster_key_also, sizeof node->options->cluster_key_also);
    if (failed != ERROR_NONE) {
        return start_fail(node, exit_code_of(failed), &error);
    }
    node->served = true;
    service_attach(node->service, node->replica);
    loop_post(&node->loop, &node->look);
    return EXIT_ASKED;
}

static void log_start(struct node *node)
{
    struct address_text http;
    struct address_text raft;
    struct buffer spec;
    struct storage_figures figures;
    buffer_init(&spec);
    founding_render_spec(node->spec.members, node->spec.n_members, &spec);
    spec_address_print(node->endpoints.http.host, node->endpoints.http.port, &http);
    spec_address_print(node->endpoints.raft.host, node->endpoints.raft.port, &raft);
    storage_figures(node->storage, &figures);
    log_info(&node->log, "started", LOG_TEXT("version", BATON_VERSION), LOG_TEXT("node", node->options->node),
             LOG_TEXT("http", http.text), LOG_TEXT("raft", raft.text),
             LOG_TEXT("advertise_http", node->endpoints.advertise_http.text),
             LOG_TEXT("data_dir", node->options->data_dir), LOG_TEXT("disk_io", figures.log_mode),
             LOG_SLICE("cluster", buffer_slice(&spec)),
             LOG_TEXT("peers", node->network_tls != nullptr         ? "tls"
                               : node->options->cluster_key_len > 0 ? "keyed"
                                                                    : "unprotected"),
             LOG_U64("tokens", node->tokens == nullptr ? 0 : node->tokens->n));
    buffer_close(&spec);
}

int node_start(struct node *node)
{
    int (*const steps[])(struct node *) = {start_storage, start_identity, start_spec};
    for (size_t i = 0; i < _Countof(steps); i++) {
        int exit_code = steps[i](node);
        if (exit_code != EXIT_ASKED) {
            return exit_code;
        }
    }
    start_hosts(node);
    int exit_code = is_to_join(node) ? node_join(node) : EXIT_ASKED;
    if (exit_code == EXIT_ASKED) {
        exit_code = start_http(node);
    }
    if (exit_code == EXIT_ASKED) {
        exit_code = start_network(node);
    }
    if (exit_code == EXIT_ASKED) {
        exit_code = start_replica(node);
    }
    if (exit_code == EXIT_ASKED) {
        log_start(node);
    }
    return exit_code;
}
