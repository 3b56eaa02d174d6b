/* Rebuilds state.json (see authority.h) after the directory of `baton init` was lost, from the files that `batond
 * setup` installed on one node.
 *
 * Those files have the cluster key, the receiver of notifications, and the API tokens' names and rights. The tokens
 * file has only digests of the tokens' secrets, so new secrets are needed. */
#include <string.h>

#include "cli/authority/authority_private.h"

/* Parses a comma-separated list of NAME=HOST entries, as in BATON_CLUSTER, into an array of nodes. `list` may be
 * NULL. */
static json_t *nodes_parse(struct authority *authority, const char *list)
{
    json_t *nodes = authority_keep(authority, system_require(json_array()));
    for (const char *at = list; at != nullptr && *(at += strspn(at, ",")) != 0; at += strcspn(at, ",")) {
        const char *entry = authority_format(authority, "%.*s", (int)strcspn(at, ","), at);
        (void)json_array_append(nodes, authority_parse_node(authority, entry));
    }
    return nodes;
}

static const char *node_url(struct authority *authority, const json_t *node)
{
    const char *host = state_text(node, "host");
    return authority_format(authority, strchr(host, ':') != nullptr ? "https://[%s]:%d" : "https://%s:%d", host,
                            (int)state_number(node, "http_port"));
}

/* Returns the first of `nodes` whose name or URL is `key`, or NULL if there is none. */
static const json_t *node_find(struct authority *authority, const json_t *nodes, const char *key)
{
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        if (text_is_same(state_text(node, "name"), key) || text_is_same(node_url(authority, node), key)) {
            return node;
        }
    }
    return nullptr;
}

static bool node_restore(struct authority *authority, const char *entry, const json_t *known)
{
    const json_t *origin = authority->request->origin;
    json_t *node = authority_insert_node(authority, entry);
    if (node == nullptr) {
        return false;
    }
    const char *name = state_text(node, "name");
    const json_t *before = node_find(authority, known, name);
    if (node_find(authority, nodes_parse(authority, state_text(origin, "moved")), name) != nullptr ||
        (before != nullptr && node_find(authority, known, node_url(authority, node)) != before)) {
        state_set(node, "moved", json_true());
    }
    if (node_find(authority, nodes_parse(authority, state_text(origin, "founders")), name) == nullptr) {
        state_set(node, "joins", json_true());
    }
    return true;
}

/* Adds the cluster's members to `authority->nodes`. First come the NAME=HOST entries on the command line. The other
 * members are taken from the list of endpoint URLs in the surviving node's files. A URL has no node name, so it is
 * looked up among the NAME=HOST entries in those files, and the command fails if none matches. */
static bool nodes_restore(struct authority *authority)
{
    const struct authority_request *request = authority->request;
    const json_t *known = nodes_parse(authority, state_text(request->origin, "entries"));
    json_t *given = authority_keep(authority, system_require(json_array()));
    for (int i = 0; i < request->word_count; i++) {
        if (!node_restore(authority, request->words[i], known)) {
            return false;
        }
        (void)json_array_append(given, authority_parse_node(authority, request->words[i]));
    }
    for (const char *at = state_text(request->origin, "endpoints"); *(at += strspn(at, ",")) != 0;
         at += strcspn(at, ",")) {
        const char *url = authority_format(authority, "%.*s", (int)strcspn(at, ","), at);
        const json_t *node = node_find(authority, known, url);
        if (node_find(authority, given, url) != nullptr ||
            (node != nullptr && node_find(authority, given, state_text(node, "name")) != nullptr)) {
            continue;
        }
        if (node == nullptr) {
            return authority_fail(
                authority, EXIT_USAGE,
                "this node's files don't name the member at %s: add NAME=HOST[:HTTP_PORT[:RAFT_PORT]] for it "
                "to this command. GET /cluster lists the names and ports",
                url);
        }
        if (!node_restore(authority, state_text(node, "entry"), known)) {
            return false;
        }
    }
    return true;
}

/* Recovers the values of --san from the node's certificate, whose subject alternative names are the node's name, its
 * host, and then those values. */
static bool sans_restore(struct authority *authority)
{
    char names[CRYPTO_PEM_BYTES];
    if (!crypto_list_names(state_text(authority->request->origin, "certificate"), names)) {
        return authority_fail(authority, EXIT_REFUSED,
                              "this node's node.pem is damaged: use the files of another node");
    }
    json_t *sans = system_require(json_array());
    char *rest = names;
    for (int i = 0; rest != nullptr; i++) {
        const char *name = strsep(&rest, ",");
        if (i >= 2 && authority_is_host(name)) {
            (void)json_array_append_new(sans, json_string(name));
        }
    }
    state_set(authority->state, "sans", sans);
    return true;
}

bool authority_rebuild(struct authority *authority)
{
    static const char *const kept[] = {"first_ca", "ca_serial", "serial",   "cluster_key",
                                       "founders", "receiver",  "heartbeat"};
    const json_t *origin = authority->request->origin;
    authority_create_secrets(authority);
    for (size_t i = 0; i < _Countof(kept); i++) {
        state_set(authority->state, kept[i], json_deep_copy(json_object_get(origin, kept[i])));
    }
    if (!nodes_restore(authority)) {
        return false;
    }
    /* The files of a node that joined later don't name the cluster's founders, the nodes given to `baton init`. So
     * record the first node as the only founder. If the cluster has several nodes, any node that loses its data then
     * joins the others instead of founding a cluster (see `authority_is_grown_founder`). */
    if (state_text(origin, "founders") == nullptr) {
        json_t *first = json_object_iter_value(json_object_iter(authority->nodes));
        state_set(authority->state, "founders", json_string(state_text(first, "entry")));
        state_set(first, "joins", nullptr);
    }
    return sans_restore(authority) && authority_import_tokens(authority, json_object_get(origin, "tokens"));
}
