/* Helpers for `struct setup`: paths, addresses, JSON fields, and the pool of strings that live until the setup ends. */
#include <limits.h>
#include <pwd.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/secret.h"
#include "shared/bundle/crypto.h"
#include "shared/setup/setup_private.h"

static void log_as_batond(void *context, const char *level, const char *text)
{
    (void)context;
    (void)level;
    char *escaped = text_escape(text);
    (void)fprintf(stderr, "batond: %s\n", escaped);
    free(escaped);
}

void setup_init(struct setup *setup, bool is_batond)
{
    *setup = (struct setup){.pool = system_require(json_array())};
    if (is_batond) {
        command_log_to(log_as_batond, nullptr);
    }
}

json_t *setup_keep(struct setup *setup, json_t *value)
{
    return json_array_append_new(setup->pool, value) == 0 ? value : nullptr;
}

const char *setup_format(struct setup *setup, const char *format, ...)
{
    char *text = nullptr;
    va_list values;
    va_start(values, format);
    int len = vasprintf(&text, format, values);
    va_end(values);
    const json_t *kept = system_require(len < 0 ? nullptr : setup_keep(setup, json_string_nocheck(text)));
    free(text);
    return json_string_value(kept);
}

const char *setup_digest(struct setup *setup, const char *text)
{
    char digest[CRYPTO_DIGEST_TEXT_BYTES];
    crypto_sha256(text, strlen(text), digest);
    return setup_format(setup, "%s", digest);
}

const char *setup_path(struct setup *setup, const char *name)
{
    return setup_format(setup, "%s/%s", setup->directory, name);
}

const char *setup_read(struct setup *setup, const char *path)
{
    char target[PATH_MAX];
    struct stat status;
    char *text = realpath(path, target) == nullptr ? nullptr : system_read(target, &status);
    const char *kept = text == nullptr ? nullptr : setup_format(setup, "%s", text);
    free(text);
    return kept;
}

static const char *user_directory(struct setup *setup)
{
    const char *config = getenv("XDG_CONFIG_HOME");
    if (config != nullptr && config[0] == '/') {
        return setup_format(setup, "%s/baton", config);
    }
    const char *home = getenv("HOME");
    if (home == nullptr || home[0] != '/') {
        const struct passwd *user = getpwuid(geteuid());
        home = user == nullptr ? nullptr : user->pw_dir;
    }
    return home == nullptr ? nullptr : setup_format(setup, "%s/.config/baton", home);
}

bool setup_locate(struct setup *setup, const char *root)
{
    char path[PATH_MAX];
    if (root == nullptr) {
        setup->root = "";
    } else if (realpath(root, path) != nullptr) {
        setup->root = strcmp(path, "/") == 0 ? "" : setup_format(setup, "%s", path);
    } else if (root[0] == '/') {
        setup->root = root;
    } else if (root[0] != 0 && getcwd(path, sizeof path) != nullptr) {
        setup->root = setup_format(setup, "%s/%s", path, root);
    } else {
        return system_fail("find the directory of --root", root);
    }
    setup->is_system = setup->root[0] == 0 && !setup->is_per_user;
    setup->directory = setup->is_per_user && root == nullptr
                           ? user_directory(setup)
                           : setup_format(setup, "%s/%s/baton", setup->root, setup->is_per_user ? ".config" : "etc");
    if (setup->directory == nullptr) {
        command_complain("this user has no home directory: set HOME, or give --root DIR");
    }
    return setup->directory != nullptr;
}

const char *setup_url(struct setup *setup, const struct bundle_node *node)
{
    return setup_format(setup, strchr(node->host, ':') != nullptr ? "https://[%s]:%u" : "https://%s:%u", node->host,
                        (unsigned)node->http_port);
}

struct bundle_node setup_parse_address(struct setup *setup, const char *text)
{
    const char *address = setup_format(setup, "%.*s", (int)strcspn(text, ","), text);
    bool is_bracketed = address[0] == '[';
    const char *host = is_bracketed ? address + 1 : address;
    size_t len = strcspn(host, is_bracketed ? "]" : ":");
    const char *http = strchr(host + len, ':');
    const char *raft = http != nullptr ? strchr(http + 1, ':') : nullptr;
    struct bundle_node node = {.host = setup_format(setup, "%.*s", (int)len, host)};
    node.http_port = http != nullptr ? (uint16_t)strtoul(http + 1, nullptr, 10) : BUNDLE_HTTP_PORT;
    node.raft_port = raft != nullptr ? (uint16_t)strtoul(raft + 1, nullptr, 10) : node.http_port + 1;
    return node;
}

const char *setup_cluster(struct setup *setup)
{
    return setup->bundle.first_ca != nullptr ? setup->bundle.first_ca : setup_digest(setup, setup->bundle.ca);
}

const char *field_get(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

void field_set(json_t *object, const char *key, const char *text)
{
    if (text == nullptr) {
        (void)json_object_del(object, key);
    } else if (json_object_set_new_nocheck(object, key, json_string_nocheck(text)) != 0) {
        (void)system_require(nullptr);
    }
}

json_t *setup_section(struct setup *setup, const char *key)
{
    if (!json_is_object(json_object_get(setup->record, key))) {
        (void)json_object_set_new(setup->record, key, json_object());
    }
    return system_require(json_object_get(setup->record, key));
}

const char *setup_holder(struct setup *setup, const json_t *record)
{
    char host[HOST_NAME_MAX + 1] = "";
    (void)gethostname(host, sizeof host - 1);
    const char *holder = field_get(record, "holder");
    return holder != nullptr ? holder : setup_format(setup, "%s", host);
}

const char *setup_token_name(const struct setup *setup)
{
    return setup->bundle.kind == BUNDLE_ADMIN ? "admin-token" : "client-token";
}

const char *setup_token(struct setup *setup)
{
    char secret[SECRET_BYTES_MAX + 1];
    char why[256];
    return secret_read(setup_path(setup, setup_token_name(setup)), secret, why, sizeof why) == SECRET_OK
               ? setup_format(setup, "%s", secret)
               : nullptr;
}
