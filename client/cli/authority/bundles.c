/* Writes the bundles from the contents of state.json (see authority.h), and tells the operator where to install each
 * one. A bundle is a file with the addresses, certificates and secrets that one machine needs. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/authority/authority_private.h"
#include "lib/secret.h"

static bool url_read(struct authority *authority, const char *purpose, const char *file, char *url)
{
    if (!bundle_read_url(purpose, file, url)) {
        authority->failure_code = EXIT_USAGE;
        return false;
    }
    return true;
}

/* The heartbeat's URL is kept apart from the receiver, so that a new receiver leaves the dead man's switch on. */
static bool heartbeat_set(struct authority *authority, const char *file)
{
    char url[SECRET_BYTES_MAX + 1] = "";
    bool is_off = strcmp(file, "/dev/null") == 0;
    if (!is_off && !url_read(authority, "heartbeat", file, url)) {
        return false;
    }
    state_set(authority->state, "heartbeat", is_off ? nullptr : json_string(url));
    return true;
}

bool authority_set_receiver(struct authority *authority)
{
    const char *file = authority->request->webhook_file;
    const char *command = authority->request->notify_command;
    const char *heartbeat_file = authority->request->heartbeat_file;
    if (heartbeat_file != nullptr && !heartbeat_set(authority, heartbeat_file)) {
        return false;
    }
    if (heartbeat_file != nullptr && file == nullptr && command == nullptr) {
        return json_object_size(json_object_get(authority->state, "receiver")) > 0 ||
               authority_fail(authority, EXIT_USAGE,
                              "--heartbeat-file needs a receiver: also give --webhook-file or --notify-command");
    }
    char url[SECRET_BYTES_MAX + 1] = "";
    if (file != nullptr && !url_read(authority, "webhook", file, url)) {
        return false;
    }
    json_t *receiver = authority_keep(
        authority, json_pack("{ss* ss*}", "webhook", file != nullptr ? url : nullptr, "notify_command", command));
    if (json_object_size(receiver) == 0) {
        return authority_fail(authority, EXIT_USAGE,
                              "give --webhook-file, or --notify-command with a command in UTF-8");
    }
    state_set(authority->state, "receiver", json_incref(receiver));
    return true;
}

static void fields_copy(json_t *target, const json_t *source, const char *const *keys)
{
    for (; *keys != nullptr; keys++) {
        state_set(target, *keys, json_incref(json_object_get(source, *keys)));
    }
}

static json_t *token_secret(const struct authority *authority, const char *name)
{
    return json_incref(json_object_get(json_object_get(authority->tokens, name), "secret"));
}

static json_t *bundle_create(struct authority *authority, const char *kind, const char *name)
{
    json_t *bundle =
        system_require(json_pack("{si ss ss s[]}", "baton_bundle", BUNDLE_FORMAT, "kind", kind, "name", name, "nodes"));
    fields_copy(bundle, authority->state,
                (const char *[]){"serial", "expires_s", "ca", "first_ca", "ca_serial", nullptr});
    if (state_text(bundle, "first_ca") != nullptr) {
        state_set(bundle, "baton_bundle", json_integer(BUNDLE_FORMAT_WITH_CHANGES));
    }
    const char *key;
    const json_t *node;
    json_object_foreach(authority->nodes, key, node)
    {
        json_t *address = json_object();
        fields_copy(address, node, (const char *[]){"name", "host", "http_port", "raft_port", nullptr});
        (void)json_array_append_new(json_object_get(bundle, "nodes"), address);
    }
    return authority_keep(authority, bundle);
}

static const char *file_name(struct authority *authority, const char *name)
{
    bool is_reader = text_is_same(state_text(json_object_get(authority->tokens, name), "kind"), "reader");
    return authority_format(authority, "%s.%s", name, is_reader ? "token" : "bundle");
}

/* Writes the bundle's file if anything but its serial and checksum has changed, and tells the operator to install it on
 * `place`. If only the expiry has changed, the file is written without that instruction, because the installed bundle
 * is still good. */
static bool bundle_update(struct authority *authority, json_t *bundle, const char *place)
{
    const char *file = file_name(authority, state_text(bundle, "name"));
    json_t *old = authority_keep(authority, json_load_file(authority_path(authority, file), 0, nullptr));
    bool needs_setup = true;
    if (old != nullptr && bundle_checksum_matches(old)) {
        fields_copy(old, bundle, (const char *[]){"serial", "checksum", nullptr});
        if (json_equal(old, bundle)) {
            return true;
        }
        fields_copy(old, bundle, (const char *[]){"expires_s", nullptr});
        needs_setup = !json_equal(old, bundle);
    }
    char *text = bundle_render(bundle);
    bool is_written = authority_write(authority, file, text);
    free(text);
    if (is_written && needs_setup) {
        command_say("Copy %s to %s: %s setup %s", authority_path(authority, file), place,
                    text_is_same(state_text(bundle, "kind"), "node") ? "batond" : "baton", file);
    }
    return is_written;
}

static void moves_add(struct authority *authority, json_t *bundle)
{
    const char *name;
    const json_t *node;
    json_object_foreach(authority->nodes, name, node)
    {
        if (json_is_true(json_object_get(node, "moved"))) {
            const char *list = state_text(bundle, "moved");
            const char *entry = state_text(node, "entry");
            state_set(bundle, "moved",
                      json_string(list == nullptr ? entry : authority_format(authority, "%s,%s", list, entry)));
            state_set(bundle, "baton_bundle", json_integer(BUNDLE_FORMAT_WITH_CHANGES));
        }
    }
}

static bool node_write(struct authority *authority, const char *name, const json_t *node)
{
    json_t *bundle = bundle_create(authority, "node", name);
    bool joins = json_is_true(json_object_get(node, "joins")) || authority_is_grown_founder(authority, node);
    fields_copy(bundle, node, (const char *[]){"valid_from_s", "expires_s", "certificate", "key", nullptr});
    fields_copy(bundle, authority->state, (const char *[]){"cluster_key", "heartbeat", nullptr});
    fields_copy(bundle, json_object_get(authority->state, "receiver"),
                (const char *[]){"webhook", "notify_command", nullptr});
    state_set(bundle, "cluster",
              json_string(joins ? state_text(node, "entry") : state_text(authority->state, "founders")));
    moves_add(authority, bundle);
    state_set(bundle, "tokens", json_string(authority_render_tokens(authority)));
    state_set(bundle, "token", token_secret(authority, "nodes"));
    state_set(bundle, "join_token", joins ? token_secret(authority, "join") : nullptr);
    return bundle_update(authority, bundle,
                         authority_format(authority, "%s and run as root", state_text(node, "host")));
}

static bool reader_write(struct authority *authority, const char *name, const json_t *token)
{
    const char *file = file_name(authority, name);
    const char *text = authority_format(authority, "%s\n", state_text(token, "secret"));
    if (text_is_same(text, authority_read(authority, file))) {
        return true;
    }
    bool is_written = authority_write(authority, file, text);
    if (is_written) {
        command_say("Give %s and ca.pem to the reader, once the nodes are set up", authority_path(authority, file));
    }
    return is_written;
}

static bool token_write(struct authority *authority, const char *name, const json_t *token)
{
    const char *kind = state_text(token, "kind");
    if (kind == nullptr) {
        return true;
    }
    if (strcmp(kind, "reader") == 0) {
        return reader_write(authority, name, token);
    }
    json_t *bundle = bundle_create(authority, kind, name);
    state_set(bundle, "token", token_secret(authority, name));
    fields_copy(bundle, token, (const char *[]){"holder", nullptr});
    const char *holder = state_text(token, "holder");
    bool is_admin = strcmp(kind, "admin") == 0;
    const char *place = is_admin ? "your machine" : "each job host";
    bool is_abrupt =
        authority->new_ca_key != nullptr && json_object_get(authority->state, "cross_certificate") == nullptr;
    return bundle_update(authority, bundle,
                         authority_format(authority, "%s and, after the %s, run as %s",
                                          holder != nullptr ? holder : place, is_abrupt ? "first node" : "nodes",
                                          is_admin ? "yourself" : "root"));
}

bool authority_write_bundles(struct authority *authority)
{
    if (authority->preface != nullptr) {
        command_say("%s", authority->preface);
    }
    const json_t *first = authority->first_node;
    bool is_written = first == nullptr || node_write(authority, state_text(first, "name"), first);
    const char *name;
    const json_t *entry;
    json_object_foreach(authority->nodes, name, entry)
    {
        is_written = is_written && (entry == first || node_write(authority, name, entry));
    }
    json_object_foreach(authority->tokens, name, entry)
    {
        is_written = is_written && token_write(authority, name, entry);
    }
    if (state_number(authority->state, "expires_s") <= authority->now_s) {
        command_complain("the bundles have expired: run baton bundle renew %s", authority->request->directory);
    }
    return is_written || authority_fail(authority, EXIT_OUTPUT,
                                        "the change is recorded: baton bundle list %s writes the remaining bundles",
                                        authority->request->directory);
}

bool authority_delete_bundle(struct authority *authority, const char *name)
{
    const char *path = authority_path(authority, file_name(authority, name));
    return unlink(path) == 0 || errno == ENOENT || system_fail("delete", path);
}

bool authority_list(struct authority *authority)
{
    (void)printf("ca\tca.pem\texpires %s\n", authority_time(authority, state_number(authority->state, "ca_expires_s")));
    const char *name;
    const json_t *entry;
    json_object_foreach(authority->nodes, name, entry)
    {
        (void)printf("node\t%s\texpires %s\n", state_text(entry, "entry"),
                     authority_time(authority, state_number(entry, "expires_s")));
    }
    json_object_foreach(authority->tokens, name, entry)
    {
        const char *prefixes = token_prefixes(entry);
        (void)printf("token\t%s\t%s%s%s\n", name, state_text(entry, "role"),
                     state_text(entry, "holder") != nullptr ? ", bound" : "",
                     strcmp(prefixes, "*") != 0 ? authority_format(authority, ", prefixes %s", prefixes) : "");
        const char *digest;
        const json_t *end;
        json_object_foreach(json_object_get(entry, "retired"), digest, end)
        {
            (void)printf("retired\t%s~%.8s\texpires %s\n", name, digest,
                         authority_time(authority, json_integer_value(end)));
        }
    }
    return true;
}
