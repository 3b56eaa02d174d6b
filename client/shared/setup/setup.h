/* setup: installs a bundle on this host, starts its services and checks the result. `baton setup` and `batond setup` share it.
 *
 * batond can link neither the client's option parser nor libbaton's requests, so this module uses neither. */
#ifndef BATON_SHARED_SETUP_SETUP_H
#define BATON_SHARED_SETUP_SETUP_H

#include <jansson.h>
#include <stdbool.h>

/* The file in a node's data directory that names its cluster and node. */
#define SETUP_DATA_MARK "setup.state"

/* The command line. An option that was not given is NULL. */
struct setup_request {
    const char *file; /* NULL: only the programs are installed or removed */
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

/* Returns the exit code, after printing the result. */
int setup_run(const struct setup_request *request);

/* What a node's configuration directory tells about its cluster, as an object that the caller releases:
 *
 *   first_ca, ca_serial, serial, cluster_key, certificate, moved   as in the node's bundle
 *   founders    its BATON_CLUSTER, unless it joined
 *   endpoints   the members' URLs
 *   entries     every NAME=HOST that it knows, the newest first
 *   receiver    webhook and notify_command, if they came from the bundle
 *   tokens      name, role, prefixes, holder, digest and expires of each line that came from a bundle
 *
 * NULL: the reason has been printed. */
json_t *setup_describe_node(const char *directory);

/* Replaces this process by a service, with the settings and the user that its unit would have. `root` may be NULL, and
 * `arguments` ends with NULL. Returns an exit code if that fails. */
int setup_exec_service(enum setup_service service, const char *root, char *const *arguments);

#endif
