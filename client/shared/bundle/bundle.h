/* bundle: the file that gives one host its cluster and its secrets. batond links this too.
 *
 * A bundle is a JSON object with the fields of the struct, `baton_bundle` (the format version) and `checksum`. The checksum is
 * the SHA-256 of the other fields as compact JSON with sorted keys, so changed line endings do no harm. */
#ifndef BATON_SHARED_BUNDLE_BUNDLE_H
#define BATON_SHARED_BUNDLE_BUNDLE_H

#include <jansson.h>
#include <stdbool.h>

/* A program that knows only the first format would ignore `moved`, and take a replaced CA for another cluster's. */
enum { BUNDLE_FORMAT = 1, BUNDLE_FORMAT_WITH_CHANGES = 2, BUNDLE_NODES = 31, BUNDLE_HTTP_PORT = 7420 };

enum { BUNDLE_VOTERS_TO_KEEP = 3 /* a cluster of this size refuses to shrink */ };

#define BUNDLE_LOST_ADVICE                                                                                             \
    "If the directory of baton init is lost, run as root on a node: baton bundle replace-ca NEW_DIR --from /etc/baton"

/* Keeps a node off. A unit that is only disabled would be enabled again by setup. */
#define BUNDLE_RETIRE_COMMAND "systemctl disable --now batond && systemctl mask batond"

enum bundle_kind { BUNDLE_NODE, BUNDLE_HOST, BUNDLE_ADMIN };

struct bundle_node {
    const char *name;
    const char *host; /* without brackets */
    int http_port, raft_port;
};

struct bundle {
    enum bundle_kind kind;
    const char *name;
    json_int_t serial;
    json_int_t expires_s; /* Unix time */
    const char *ca;       /* PEM */
    const char *first_ca; /* digest of the cluster's first CA; NULL: `ca` is the first */
    json_int_t ca_serial; /* rises with each replacement of the CA */
    const char *moved;    /* a node's BATON_MOVED; may be NULL */
    struct bundle_node nodes[BUNDLE_NODES];
    int node_count;
    const char *token;
    const char *cluster;                                        /* a node's BATON_CLUSTER */
    const char *certificate, *key, *cluster_key, *tokens;       /* a node's files */
    const char *holder, *join_token, *webhook, *notify_command; /* each may be NULL */
    json_t *json;                                               /* owns the texts */
};

/* False: the file is unreadable, damaged, expired or not yet valid, and the reason has been printed. */
bool bundle_read(const char *path, struct bundle *bundle);
void bundle_close(struct bundle *bundle);
/* NULL: there is none. A node's bundle always lists that node. */
const struct bundle_node *bundle_find_node(const struct bundle *bundle, const char *name);

/* Reads the file of --webhook-file into SECRET_BYTES_MAX + 1 bytes. False: the reason has been printed. */
bool bundle_read_webhook(const char *file, char *url);

/* Sets the checksum of an object and returns its text, which the caller frees. */
char *bundle_render(json_t *json);
bool bundle_checksum_matches(json_t *json);

#endif
