/* setup: installs a bundle on this host, starts its services and checks the result. `baton setup` and `batond setup` share it.
 *
 * batond can link neither the client's option parser nor libbaton's requests, so this module uses neither. */
#ifndef BATON_SETUP_SETUP_H
#define BATON_SETUP_SETUP_H

#include <stdbool.h>

/* The file in a node's data directory that names its cluster and node. */
#define SETUP_DATA_MARK "setup.state"

/* The command line. An option that was not given is NULL. */
struct setup_request {
    const char *file;
    const char *root;
    const char *webhook_file;
    const char *notify_command;
    const char *wait;
    bool is_batond;
    bool is_behind_nat;
};

enum setup_service { SETUP_NODE, SETUP_AGENT, SETUP_NOTIFIER };

/* Returns the exit code, after printing the result. */
int setup_run(const struct setup_request *request);

/* Replaces this process by a service, with the settings and the user that its unit would have. `root` may be NULL, and
 * `arguments` ends with NULL. Returns an exit code if that fails. */
int setup_exec_service(enum setup_service service, const char *root, char *const *arguments);

#endif
