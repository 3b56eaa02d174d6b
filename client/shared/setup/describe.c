/* Reads back what setup has installed on a node. If the directory in which `baton init` keeps the CA and the bundles is
 * lost, `baton bundle replace-ca --from` rebuilds it from the result. */
#include <stdlib.h>
#include <string.h>

#include "shared/setup/setup_private.h"

/* Describes one line of the tokens file: NAME[~SUFFIX] ROLE PREFIXES [HOLDER] DIGEST [OPTION...]. Returns NULL unless
 * the token came from a bundle, because a line that the operator added must not be copied into new bundles. */
static json_t *token_describe(const struct setup *setup, char *line)
{
    enum { WORDS = 5 };
    const json_t *issued = json_object_get(setup->record, "tokens");
    const char *expires = strstr(line, "expires=");
    char *words[WORDS];
    char *rest = nullptr;
    for (int i = 0; i < WORDS; i++) {
        words[i] = strtok_r(i == 0 ? line : nullptr, " \t\r", &rest);
        if (words[i] == nullptr || words[i][0] == '#') {
            return nullptr;
        }
        if (i >= 3 && json_object_get(issued, words[i]) != nullptr) {
            words[0][strcspn(words[0], "~")] = 0;
            return json_pack("{ss ss ss ss* ss ss*}", "name", words[0], "role", words[1], "prefixes", words[2],
                             "holder", i == 4 ? words[3] : nullptr, "digest", words[i], "expires",
                             expires != nullptr ? expires + strlen("expires=") : nullptr);
        }
    }
    return nullptr;
}

static json_t *tokens_describe(const struct setup *setup, const char *text)
{
    json_t *tokens = system_require(json_array());
    char *lines = system_require(strdup(text));
    for (char *rest = lines; rest != nullptr;) {
        (void)json_array_append_new(tokens, token_describe(setup, strsep(&rest, "\n")));
    }
    free(lines);
    return tokens;
}

static json_t *receiver_describe(struct setup *setup)
{
    if (json_object_get(setup->record, "receiver") != nullptr) {
        command_complain("warning: this node has its own receiver, so the bundles get none; notifiers keep theirs");
        return nullptr;
    }
    const json_t *variables = env_file_read(setup, "notify.env");
    const char *url = field_get(variables, "BATON_NOTIFY_WEBHOOK_FILE") != nullptr
                          ? setup_read(setup, setup_path(setup, "webhook"))
                          : nullptr;
    return json_pack("{ss* ss*}", "webhook",
                     url != nullptr ? setup_format(setup, "%.*s", (int)strcspn(url, "\r\n"), url) : nullptr,
                     "notify_command", field_get(variables, "BATON_NOTIFY_COMMAND"));
}

static json_t *node_describe(struct setup *setup)
{
    enum { RECORD, SETTINGS, CLUSTER_KEY, TOKENS, CERTIFICATE, FILES };
    static const char *const names[FILES] = {"setup.state", "node.env", "cluster-key", "tokens", "node.pem"};
    const char *texts[FILES];
    for (int i = 0; i < FILES; i++) {
        texts[i] = setup_read(setup, setup_path(setup, names[i]));
        if (texts[i] == nullptr) {
            (void)system_fail("read", setup_path(setup, names[i]));
            command_complain("--from needs the directory that batond setup wrote on a node, which only root can read");
            return nullptr;
        }
    }
    setup->record = setup_keep(setup, json_loads(texts[RECORD], 0, nullptr));
    const json_t *record = setup->record;
    const json_t *settings = env_file_parse(setup, texts[SETTINGS]);
    const char *cluster = field_get(settings, "BATON_CLUSTER");
    const char *moved = field_get(settings, "BATON_MOVED");
    const char *recorded = field_get(record, "entries"); /* missing if an older setup wrote the record */
    const char *endpoints = field_get(record, "endpoints");
    json_t *node =
        cluster == nullptr || endpoints == nullptr || strstr(endpoints, "https://") == nullptr
            ? nullptr
            : json_pack("{ss sO* sO ss ss ss* ss* ss ss so* ss* so}", "first_ca", field_get(record, "cluster"),
                        "ca_serial", json_object_get(record, "ca_serial"), "serial", json_object_get(record, "serial"),
                        "cluster_key", texts[CLUSTER_KEY], "certificate", texts[CERTIFICATE], "moved", moved,
                        "founders", field_get(settings, "BATON_JOIN") == nullptr ? cluster : nullptr, "endpoints",
                        endpoints, "entries",
                        setup_format(setup, "%s,%s,%s", moved != nullptr ? moved : "",
                                     recorded != nullptr ? recorded : "", cluster),
                        "receiver", receiver_describe(setup), "heartbeat", field_get(record, "heartbeat"), "tokens",
                        tokens_describe(setup, texts[TOKENS]));
    if (node == nullptr) {
        command_complain("the files in %s are not as setup wrote them: use those of another node", setup->directory);
    }
    return node;
}

json_t *setup_describe_node(const char *directory)
{
    struct setup setup;
    setup_init(&setup, false);
    setup.directory = directory;
    json_t *node = node_describe(&setup);
    json_decref(setup.pool);
    return node;
}
