/* bundle: reads and writes bundles. A bundle is the file that `baton init` or `baton bundle` issues for a node, a job
 * host or the admin. It holds the cluster's addresses and CA, and the recipient's secrets. batond links this module
 * too.
 *
 * A bundle is a JSON object with the fields of `struct bundle`, `baton_bundle` (the format version) and `checksum`. The
 * checksum is the SHA-256 of the other fields as compact JSON with sorted keys, so changed line endings do no harm. */
#ifndef BATON_SHARED_BUNDLE_BUNDLE_H
#define BATON_SHARED_BUNDLE_BUNDLE_H

#include <jansson.h>

/* A bundle that has `moved` or `first_ca` is marked as BUNDLE_FORMAT_WITH_CHANGES, so that a program that knows only
 * BUNDLE_FORMAT rejects it. Such a program would ignore `moved`, and mistake a replaced CA for another cluster's. */
enum { BUNDLE_FORMAT = 1, BUNDLE_FORMAT_WITH_CHANGES = 2, BUNDLE_NODES = 31, BUNDLE_HTTP_PORT = 7420 };

enum { BUNDLE_VOTERS_TO_KEEP = 3 /* a cluster with this many voters refuses to remove one */ };

#define BUNDLE_LOST_ADVICE                                                                                             \
    "If the directory of baton init is lost, run as root on a node: baton bundle replace-ca NEW_DIR --from /etc/baton"

/* The shell command that stops a node for good. It also masks the unit, because setup would enable a unit again that is
 * only disabled. */
#define BUNDLE_RETIRE_COMMAND "systemctl disable --now batond && systemctl mask batond"

enum bundle_kind { BUNDLE_NODE, BUNDLE_HOST, BUNDLE_ADMIN };

struct bundle_node {
    const char *name;
    const char *host; /* a host name or IP address; IPv6 without brackets */
    int http_port, raft_port;
};

struct bundle {
    enum bundle_kind kind;
    const char *name;
    json_int_t serial;
    json_int_t expires_s; /* Unix time */
    const char *ca;       /* PEM */
    const char *first_ca; /* digest of the cluster's first CA certificate; NULL if `ca` is still the first */
    json_int_t ca_serial; /* rises with each replacement of the CA */
    const char *moved;    /* BATON_MOVED: a NAME=ADDRESS list of the nodes whose address has changed; may be NULL */
    struct bundle_node nodes[BUNDLE_NODES];
    int node_count;
    const char *token;
    const char *cluster;                                  /* the value of BATON_CLUSTER; only in a node's bundle */
    const char *certificate, *key, *cluster_key, *tokens; /* the contents of files; only in a node's bundle */
    /* Each may be NULL. `holder` is the only name under which `token` may hold locks, `join_token` lets a new node join
     * the cluster, and the other two say where `baton notify` sends its messages. */
    const char *holder, *join_token, *webhook, *notify_command;
    const char *heartbeat; /* the URL of a dead man's switch for `baton notify`; may be NULL */
    json_t *json;          /* owns all the strings above */
};

/* Reads and validates the bundle at `path`. Prints the reason and returns false if the file is unreadable, damaged, in
 * an unknown format, expired or not yet valid. */
bool bundle_read(const char *path, struct bundle *bundle);
void bundle_close(struct bundle *bundle);
/* Returns the node called `name`, or NULL if the bundle lists none. A node's own bundle always lists that node. */
const struct bundle_node *bundle_find_node(const struct bundle *bundle, const char *name);

/* Reads a secret URL from `file` into `url`, which must have room for SECRET_BYTES_MAX + 1 bytes. `purpose` names the
 * option that gave the file, as in "webhook" for --webhook-file. On failure, prints the reason and returns false. */
bool bundle_read_url(const char *purpose, const char *file, char *url);

/* Sets the field `checksum` of the object `json`, and returns the object as text, which the caller frees. */
char *bundle_render(json_t *json);
bool bundle_checksum_matches(json_t *json);

#endif
