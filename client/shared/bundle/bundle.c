#include "shared/bundle/bundle.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "lib/bom.h"
#include "shared/bundle/crypto.h"
#include "shared/system/errors.h"
#include "shared/system/system.h"
#include "shared/system/text.h"

const struct bundle_node *bundle_find_node(const struct bundle *bundle, const char *name)
{
    for (int i = 0; i < bundle->node_count; i++) {
        if (strcmp(bundle->nodes[i].name, name) == 0) {
            return &bundle->nodes[i];
        }
    }
    return nullptr;
}

static void checksum_compute(json_t *json, char digest[CRYPTO_DIGEST_TEXT_BYTES])
{
    json_t *content = system_require(json_copy(json));
    (void)json_object_del(content, "checksum");
    char *text = system_require(json_dumps(content, JSON_COMPACT | JSON_SORT_KEYS));
    crypto_sha256(text, strlen(text), digest);
    free(text);
    json_decref(content);
}

char *bundle_render(json_t *json)
{
    char digest[CRYPTO_DIGEST_TEXT_BYTES];
    checksum_compute(json, digest);
    (void)json_object_set_new(json, "checksum", system_require(json_string(digest)));
    char *text = system_require(json_dumps(json, JSON_INDENT(1)));
    size_t len = strlen(text);
    text = system_require(realloc(text, len + sizeof "\n"));
    memcpy(text + len, "\n", sizeof "\n");
    return text;
}

bool bundle_checksum_matches(json_t *json)
{
    char digest[CRYPTO_DIGEST_TEXT_BYTES];
    checksum_compute(json, digest);
    return text_is_same(digest, json_string_value(json_object_get(json, "checksum")));
}

static bool bundle_parse(struct bundle *bundle)
{
    const char *kind = nullptr;
    json_t *nodes = nullptr;
    if (json_unpack(bundle->json, "{ss ss sI sI ss so ss s?s s?s s?s s?s}", "kind", &kind, "name", &bundle->name,
                    "serial", &bundle->serial, "expires_s", &bundle->expires_s, "ca", &bundle->ca, "nodes", &nodes,
                    "token", &bundle->token, "holder", &bundle->holder, "join_token", &bundle->join_token, "webhook",
                    &bundle->webhook, "notify_command", &bundle->notify_command) != 0 ||
        json_unpack(bundle->json, "{s?s s?I s?s s?s}", "first_ca", &bundle->first_ca, "ca_serial", &bundle->ca_serial,
                    "moved", &bundle->moved, "heartbeat", &bundle->heartbeat) != 0 ||
        json_array_size(nodes) == 0 || json_array_size(nodes) > BUNDLE_NODES) {
        return false;
    }
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        struct bundle_node *node = &bundle->nodes[bundle->node_count++];
        if (json_unpack(json_array_get(nodes, i), "{ss ss si si}", "name", &node->name, "host", &node->host,
                        "http_port", &node->http_port, "raft_port", &node->raft_port) != 0) {
            return false;
        }
    }
    if (strcmp(kind, "node") != 0) {
        bundle->kind = strcmp(kind, "host") == 0 ? BUNDLE_HOST : BUNDLE_ADMIN;
        return bundle->kind == BUNDLE_HOST || strcmp(kind, "admin") == 0;
    }
    bundle->kind = BUNDLE_NODE;
    return bundle_find_node(bundle, bundle->name) != nullptr &&
           json_unpack(bundle->json, "{ss ss ss ss ss}", "cluster", &bundle->cluster, "certificate",
                       &bundle->certificate, "key", &bundle->key, "cluster_key", &bundle->cluster_key, "tokens",
                       &bundle->tokens) == 0;
}

static const char *bundle_fault(struct bundle *bundle)
{
    json_int_t format = json_integer_value(json_object_get(bundle->json, "baton_bundle"));
    if (format < 1) {
        return "is damaged, or is not a bundle: copy a .bundle file from the directory of baton init";
    }
    if (!bundle_checksum_matches(bundle->json)) {
        return "is damaged: its checksum is wrong. Copy it again from the directory of baton init";
    }
    if (format > BUNDLE_FORMAT_WITH_CHANGES || !bundle_parse(bundle)) {
        return "has a format that this version can't read: upgrade baton on this host";
    }
    if (json_integer_value(json_object_get(bundle->json, "valid_from_s")) > time(nullptr)) {
        return "is not yet valid: check the clocks of this host and of the machine that issued it";
    }
    return bundle->expires_s > time(nullptr)
               ? nullptr
               : "has expired: check this host's clock, or run baton bundle renew where the CA is";
}

bool bundle_read(const char *path, struct bundle *bundle)
{
    FILE *file = fopen(path, "re");
    if (file == nullptr) {
        return system_fail("read", path);
    }
    *bundle = (struct bundle){0};
    char *text = nullptr;
    ssize_t len = getdelim(&text, &(size_t){0}, 0, file); /* the whole file, since JSON has no NUL byte */
    if (len > 0) {
        size_t start = bom_length(text);
        bundle->json = json_loadb(text + start, (size_t)len - start, JSON_REJECT_DUPLICATES, nullptr);
    }
    free(text);
    (void)fclose(file);
    const char *fault = bundle_fault(bundle);
    if (fault != nullptr) {
        command_complain("%s %s", path, fault);
        bundle_close(bundle);
    }
    return fault == nullptr;
}

void bundle_close(struct bundle *bundle)
{
    json_decref(bundle->json);
    bundle->json = nullptr;
}
