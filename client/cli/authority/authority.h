/* authority: manages the directory that `baton init` creates. The directory holds a cluster's CA, its state (the nodes
 * and API tokens) in state.json, and the bundles. A bundle is a file with the addresses, certificates and secrets that
 * one machine needs, and `baton setup` or `batond setup` installs it there. This module never uses the network.
 *
 * A command locks the directory, changes the state in memory, replaces state.json, and then rewrites the bundles that
 * have changed. Bundles depend only on the state, so if a command is interrupted, the next one completes its work. */
#ifndef BATON_CLI_AUTHORITY_AUTHORITY_H
#define BATON_CLI_AUTHORITY_AUTHORITY_H

#include <jansson.h>
#include <stdint.h>

enum { AUTHORITY_SANS = 16 };

struct authority_request {
    const char *directory;
    const char *const *words; /* the arguments after the directory */
    int word_count;
    const char *webhook_file, *notify_command, *heartbeat_file, *holder, *prefixes;
    const char *sans[AUTHORITY_SANS];
    uint64_t days; /* lifetime of node certificates; `OPTION_ABSENT` keeps the previous setting */
    uint64_t grace_ms;
    const json_t *origin; /* for --from: the result of `setup_describe_node`, to rebuild a lost directory; else NULL */
    bool creates;
};

struct authority;

/* One command's change to the state. Returns false after printing an error, and `authority_run` then doesn't save the
 * state. */
typedef bool authority_change(struct authority *authority);
authority_change authority_init, authority_add_node, authority_replace_node, authority_remove_node, authority_renew;
authority_change authority_add_host, authority_add_reader, authority_rotate, authority_revoke;
authority_change authority_set_receiver, authority_list, authority_move_node, authority_replace_ca;

/* Applies `change` to the request's directory, tells the operator where to install the changed bundles, and returns the
 * exit code. */
int authority_run(const struct authority_request *request, authority_change *change);

#endif
