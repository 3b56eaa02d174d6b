/* authority: the directory of `baton init`, with a cluster's CA, its state and its bundles. It never uses the network.
 *
 * A command locks the directory, changes the state in memory, replaces state.json, and then rewrites the bundles that differ.
 * Bundles depend only on the state, so the next command completes an interrupted one. */
#ifndef BATON_CLI_AUTHORITY_AUTHORITY_H
#define BATON_CLI_AUTHORITY_AUTHORITY_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

enum { AUTHORITY_SANS = 16 };

struct authority_request {
    const char *directory;
    const char *const *words; /* the arguments after the directory */
    int word_count;
    const char *webhook_file, *notify_command, *holder, *prefixes;
    const char *sans[AUTHORITY_SANS];
    uint64_t days; /* OPTION_ABSENT: as before */
    uint64_t grace_ms;
    const json_t *origin; /* from setup_describe_node, to rebuild a lost directory; may be NULL */
    bool creates;
};

struct authority;

/* False: the reason has been printed, and the state is not saved. */
typedef bool authority_change(struct authority *authority);
authority_change authority_init, authority_add_node, authority_replace_node, authority_remove_node, authority_renew;
authority_change authority_add_host, authority_add_reader, authority_rotate, authority_revoke;
authority_change authority_set_receiver, authority_list, authority_move_node, authority_replace_ca;

/* Applies the change, prints what to do with the bundles, and returns the exit code. */
int authority_run(const struct authority_request *request, authority_change *change);

#endif
