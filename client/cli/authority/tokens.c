/* Creates, rotates and revokes the cluster's secrets, and renders the tokens file, which lists the API tokens that the
 * nodes accept. Each machine gets its secrets in its bundle, the file that `setup` installs there. After a rotation,
 * the old secret stays valid for a grace period (--grace). */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/authority/authority_private.h"
#include "cli/authority/prefixes.h"

enum { TOKEN_LINES = 1000, TOKEN_FILE_BYTES = 1024 * 1024 /* batond's limits */, GRACE_MAX_S = 365 * 86400 };

static json_t *secret_create(void)
{
    char secret[CRYPTO_SECRET_TEXT_BYTES];
    crypto_secret(secret);
    return system_require(json_string(secret));
}

static json_t *token_create(const char *role, const char *kind)
{
    return system_require(
        json_pack("{ss ss* so s{}}", "role", role, "kind", kind, "secret", secret_create(), "retired"));
}

void authority_create_secrets(struct authority *authority)
{
    state_set(authority->state, "cluster_key", secret_create());
    state_set(authority->tokens, "hosts", token_create("lock", "host"));
    state_set(authority->tokens, "admin", token_create("admin", "admin"));
    state_set(authority->tokens, "nodes", token_create("lock", nullptr));
    state_set(authority->tokens, "join", token_create("admin", nullptr));
    /* The "nodes" token always has its next secret prepared, and the tokens file accepts that secret already. This is
     * needed for a rotation: the first node that installs its new bundle uses the new secret, while the other nodes
     * still have the old tokens file. */
    state_set(json_object_get(authority->tokens, "nodes"), "next", secret_create());
}

static const char *secret_digest(struct authority *authority, const char *secret)
{
    char digest[CRYPTO_DIGEST_TEXT_BYTES];
    crypto_sha256(secret, strlen(secret), digest);
    return authority_format(authority, "%s", digest);
}

const char *token_prefixes(const json_t *token)
{
    const char *prefixes = state_text(token, "prefixes");
    return prefixes != nullptr ? prefixes : "*";
}

const char *authority_render_tokens(struct authority *authority)
{
    char *text = nullptr;
    size_t len = 0;
    FILE *file = system_require(open_memstream(&text, &len));
    const char *name;
    const json_t *token;
    json_object_foreach(authority->tokens, name, token)
    {
        const char *holder = state_text(token, "holder");
        const char *rights = authority_format(authority, "%s %s%s%s", state_text(token, "role"), token_prefixes(token),
                                              holder != nullptr ? " " : "", holder != nullptr ? holder : "");
        (void)fprintf(file, "%s %s %s\n", name, rights, secret_digest(authority, state_text(token, "secret")));
        if (state_text(token, "next") != nullptr) {
            (void)fprintf(file, "%s~next %s %s\n", name, rights, secret_digest(authority, state_text(token, "next")));
        }
        const char *digest;
        const json_t *end;
        json_object_foreach(json_object_get(token, "retired"), digest, end)
        {
            (void)fprintf(file, "%s~%.8s %s %s expires=%s\n", name, digest, rights, digest,
                          authority_time(authority, json_integer_value(end)));
        }
    }
    const char *kept = authority_format(authority, "%s", (char *)system_require(fclose(file) == 0 ? text : nullptr));
    free(text);
    return kept;
}

/* Deletes the old secrets whose grace period has ended. Then checks the tokens file against `batond`'s limits, and
 * returns false after printing an error if it is too large. */
static bool tokens_prune(struct authority *authority)
{
    size_t lines = 0;
    const char *name;
    const json_t *token;
    json_object_foreach(authority->tokens, name, token)
    {
        json_t *retired = json_object_get(token, "retired");
        const char *digest;
        const json_t *end;
        void *next;
        json_object_foreach_safe(retired, next, digest, end)
        {
            if (json_integer_value(end) <= authority->now_s) {
                state_set(retired, digest, nullptr);
            }
        }
        lines += (state_text(token, "next") != nullptr ? 2 : 1) + json_object_size(retired);
    }
    if (strlen(authority_render_tokens(authority)) >= TOKEN_FILE_BYTES) {
        return authority_fail(authority, EXIT_REFUSED,
                              "a node accepts at most 1 MiB of tokens: revoke one, or use fewer prefixes");
    }
    return lines <= TOKEN_LINES ||
           authority_fail(authority, EXIT_REFUSED, "a node accepts at most %d tokens: revoke one first", TOKEN_LINES);
}

/* Sets the token's prefixes from --prefixes, if that was given. Returns whether they have changed. */
static bool token_set_prefixes(struct authority *authority, json_t *token)
{
    const char *given = authority->request->prefixes;
    if (given == nullptr || text_is_same(given, token_prefixes(token))) {
        return false;
    }
    state_set(token, "prefixes", json_string(given));
    authority_require_format(authority, STATE_FORMAT_WITH_PREFIXES);
    return true;
}

/* Adds the token that the command line names: a host's token that is bound to `holder`, or a read-only token if
 * `holder` is NULL. If that token exists already, only its prefixes are updated. */
static bool token_add(struct authority *authority, const char *holder)
{
    bool is_host = holder != nullptr;
    const char *name = authority->request->words[0];
    const char *prefixes = authority->request->prefixes;
    const char *wrong = prefixes != nullptr ? prefixes_complaint(prefixes) : nullptr;
    if (wrong != nullptr) {
        return authority_fail(authority, EXIT_USAGE, "%s", wrong);
    }
    json_t *existing = json_object_get(authority->tokens, name);
    if (is_host ? text_is_same(state_text(existing, "holder"), holder)
                : text_is_same(state_text(existing, "kind"), "reader")) {
        authority->advice =
            token_set_prefixes(authority, existing)
                ? authority_format(authority,
                                   "%s keeps its secret. Each node applies the new prefixes once it is set up.", name)
                : authority_format(authority, "%s already has a token. For a new secret, use baton bundle rotate.",
                                   name);
        return prefixes == nullptr || tokens_prune(authority);
    }
    if (!authority_check_name(authority, name)) {
        return false;
    }
    json_t *token = is_host ? token_create("lock", "host") : token_create("read", "reader");
    state_set(token, "holder", json_string(holder));
    (void)token_set_prefixes(authority, token);
    state_set(authority->tokens, name, token);
    return tokens_prune(authority);
}

bool authority_add_host(struct authority *authority)
{
    const struct authority_request *request = authority->request;
    const char *name = request->words[0];
    if (json_object_get(authority->nodes, name) != nullptr) {
        return authority_fail(
            authority, EXIT_USAGE,
            "%s.bundle belongs to the node: for its jobs, run baton bundle add-host %s %s-jobs --holder %s", name,
            request->directory, name, name);
    }
    const char *holder = request->holder != nullptr ? request->holder : name;
    return authority_check_syntax(authority, holder) && token_add(authority, holder);
}

bool authority_add_reader(struct authority *authority)
{
    return token_add(authority, nullptr);
}

static json_t *token_find(struct authority *authority)
{
    json_t *token = json_object_get(authority->tokens, authority->request->words[0]);
    if (token == nullptr) {
        (void)authority_fail(authority, EXIT_REFUSED, "there is no token %s: see baton bundle list",
                             authority->request->words[0]);
    }
    return token;
}

static bool grace_check(struct authority *authority)
{
    return authority->request->grace_ms / 1000 <= GRACE_MAX_S ||
           authority_fail(authority, EXIT_USAGE, "--grace is at most 365d");
}

bool authority_import_tokens(struct authority *authority, const json_t *lines)
{
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const json_t *line = json_array_get(lines, i);
        const char *name = state_text(line, "name");
        if (json_object_get(authority->tokens, name) == nullptr) {
            if (!authority_check_name(authority, name)) {
                return false;
            }
            const char *role = state_text(line, "role");
            state_set(authority->tokens, name, token_create(role, strcmp(role, "read") == 0 ? "reader" : "host"));
        }
        json_t *token = json_object_get(authority->tokens, name);
        state_set(token, "holder", json_string(state_text(line, "holder")));
        state_set(token, "prefixes", json_string(state_text(line, "prefixes")));
        int64_t end_s = authority->now_s + (int64_t)(authority->request->grace_ms / 1000);
        const char *expires = state_text(line, "expires");
        struct tm fields = {0};
        if (expires != nullptr && strptime(expires, "%Y-%m-%dT%H:%M:%SZ", &fields) != nullptr &&
            timegm(&fields) < end_s) {
            end_s = timegm(&fields);
        }
        state_set(json_object_get(token, "retired"), state_text(line, "digest"), json_integer(end_s));
    }
    return grace_check(authority) && tokens_prune(authority);
}

bool authority_rotate(struct authority *authority)
{
    json_t *token = token_find(authority);
    if (token == nullptr || !grace_check(authority)) {
        return false;
    }
    int64_t grace_s = (int64_t)(authority->request->grace_ms / 1000);
    int64_t end_s = authority->now_s + grace_s;
    json_t *retired = json_object_get(token, "retired");
    const char *digest;
    json_t *end;
    json_object_foreach(retired, digest, end)
    {
        if (json_integer_value(end) > end_s) {
            (void)json_integer_set(end, end_s);
        }
    }
    state_set(retired, secret_digest(authority, state_text(token, "secret")), json_integer(end_s));
    /* The prepared next secret, if any, becomes the current one, except with --grace 0. That option is used after a
     * leak, which may include the prepared secret, so a fresh one is created. */
    json_t *next = json_object_get(token, "next");
    state_set(token, "secret", next != nullptr && grace_s > 0 ? json_incref(next) : secret_create());
    state_set(token, "next", next != nullptr ? secret_create() : nullptr);
    authority->advice =
        grace_s == 0 ? "Each node rejects the old secrets once it is set up."
                     : authority_format(authority, "The previous secret works until %s: finish the setups before then.",
                                        authority_time(authority, end_s));
    return tokens_prune(authority);
}

bool authority_revoke(struct authority *authority)
{
    const char *name = authority->request->words[0];
    const json_t *token = token_find(authority);
    if (token == nullptr) {
        return false;
    }
    if (state_text(token, "holder") == nullptr && !text_is_same(state_text(token, "kind"), "reader")) {
        return authority_fail(authority, EXIT_REFUSED,
                              "the token %s is built in: end its secret with baton bundle rotate %s %s --grace 0", name,
                              authority->request->directory, name);
    }
    bool is_deleted = authority_delete_bundle(authority, name);
    state_set(authority->tokens, name, nullptr);
    authority->advice = "Each node rejects the token once it is set up.";
    return is_deleted;
}
