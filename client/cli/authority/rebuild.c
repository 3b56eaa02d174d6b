/* Rebuilds the state of a lost directory from what setup installed on one node.
 *
 * The node has the cluster key, the receiver and the tokens' names and rights, but only the digests of their secrets. */
#include <string.h>

#include "cli/authority/authority_private.h"

/* The nodes of a list in the syntax of BATON_CLUSTER, in an array. `list` may be NULL. */
static json_t *nodes_parse(struct authority *authority, const char *list)
{
    json_t *nodes = authority_keep(authority, system_require(json_array()));
    for (const char *at = list; at != NULL && *(at += strspn(at, ",")) != 0; at += strcspn(at, ",")) {
        const char *entry = authority_format(authority, "%.*s", (int)strcspn(at, ","), at);
        (void)json_array_append(nodes, authority_parse_node(authority, entry));
    }
    return nodes;
}

static const char *node_url(struct authority *authority, const json_t *node)
{
    const char *host = state_text(node, "host");
    return authority_format(authority, strchr(host, ':') != NULL ? "https://[%s]:%d" : "https://%s:%d", host,
                            (int)state_number(node, "http_port"));
}

/* The first node with this name or URL; NULL: there is none. */
static const json_t *node_find(struct authority *authority, const json_t *nodes, const char *key)
{
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        if (text_is_same(state_text(node, "name"), key) || text_is_same(node_url(authority, node), key)) {
            return node;
        }
    }
    return NULL;
}

static bool node_restore(struct authority *authority, const char *entry, const json_t *known)
{
    const json_t *origin = authority->request->origin;
    json_t *node = authority_insert_node(authority, entry);
    if (node == NULL) {
        return false;
    }
    const char *name = state_text(node, "name");
    const json_t *before = node_find(authority, known, name);
    if (node_find(authority, nodes_parse(authority, state_text(origin, "moved")), name) != NULL ||
        (before != NULL && node_find(authority, known, node_url(authority, node)) != before)) {
        state_set(node, "moved", json_true());
    }
    if (node_find(authority, nodes_parse(authority, state_text(origin, "founders")), name) == NULL) {
        state_set(node, "joins", json_true());
    }
    return true;
}

/* The node's endpoints say who the members are. Their names come from the command line, or else from the node's files. */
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
        if (node_find(authority, given, url) != NULL ||
            (node != NULL && node_find(authority, given, state_text(node, "name")) != NULL)) {
            continue;
        }
        if (node == NULL) {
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

/* A certificate lists the node's name, its host, and then the names of --san. */
static bool sans_restore(struct authority *authority)
{
    char names[CRYPTO_PEM_BYTES];
    if (!crypto_list_names(state_text(authority->request->origin, "certificate"), names)) {
        return authority_fail(authority, EXIT_REFUSED,
                              "this node's node.pem is damaged: use the files of another node");
    }
    json_t *sans = system_require(json_array());
    char *rest = names;
    for (int i = 0; rest != NULL; i++) {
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
    static const char *const kept[] = {"first_ca", "ca_serial", "serial", "cluster_key", "founders", "receiver"};
    const json_t *origin = authority->request->origin;
    authority_create_secrets(authority);
    for (size_t i = 0; i < sizeof kept / sizeof kept[0]; i++) {
        state_set(authority->state, kept[i], json_deep_copy(json_object_get(origin, kept[i])));
    }
    if (!nodes_restore(authority)) {
        return false;
    }
    /* A node that joined does not know the founders. Then all nodes join after a disk loss, unless there is only one. */
    if (state_text(origin, "founders") == NULL) {
        json_t *first = json_object_iter_value(json_object_iter(authority->nodes));
        state_set(authority->state, "founders", json_string(state_text(first, "entry")));
        state_set(first, "joins", NULL);
    }
    return sans_restore(authority) && authority_import_tokens(authority, json_object_get(origin, "tokens"));
}
