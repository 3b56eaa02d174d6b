/* setup: installs a bundle on this host, starts its services and checks the result. A bundle is the file that gives a
 * machine the cluster's addresses, CA and secrets (see shared/bundle/bundle.h). This module implements both `baton
 * setup` and `batond setup`.
 *
 * batond can link neither the client's option parser nor libbaton's request functions, so this module uses neither. */
#ifndef BATON_SHARED_SETUP_SETUP_H
#define BATON_SHARED_SETUP_SETUP_H

#include <jansson.h>

/* The file in a node's data directory that records which cluster and node the data belongs to. */
#define SETUP_DATA_MARK "setup.state"

/* The command line. An option that was not given is NULL. */
struct setup_request {
    const char *file; /* the bundle's path; if NULL, setup only installs or removes the programs */
    const char *root;
    const char *webhook_file;
    const char *notify_command;
    const char *wait;
    bool is_batond;
    bool is_behind_nat;
    bool may_downgrade;
    bool is_uninstall;
};

enum setup_service { SETUP_NODE, SETUP_AGENT, SETUP_NOTIFIER };

/* Performs the setup and prints its result. Returns the exit code. */
int setup_run(const struct setup_request *request);

/* Reads a node's configuration directory, so that a lost directory of `baton init` can be rebuilt from it. Returns a
 * JSON object that the caller releases, with these keys:
 *
 *   first_ca    the digest of the cluster's first CA certificate
 *   ca_serial, serial, cluster_key, certificate, moved   as in the node's bundle
 *   founders    the node's BATON_CLUSTER; absent if the node joined an existing cluster
 *   endpoints   the members' URLs
 *   entries     every NAME=HOST entry that the node knows, the newest first
 *   receiver    the webhook and notify_command, if they came from the bundle
 *   heartbeat   the URL of the dead man's switch in the node's bundle, if it has one
 *   tokens      name, role, prefixes, holder, digest and expires of each API token that came from a bundle
 *
 * On failure, prints the reason and returns NULL. */
json_t *setup_describe_node(const char *directory);

/* Replaces this process with a service, which gets the settings and the user that its systemd unit would give it.
 * `root` is the value of --root, or NULL. `arguments` ends with NULL. Returns only on failure, with an exit code. */
int setup_exec_service(enum setup_service service, const char *root, char *const *arguments);

#endif
