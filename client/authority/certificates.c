/* The CA and the nodes' certificates. */
#include <string.h>

#include "authority/authority_private.h"
#include "common/options.h"

enum { DAY_S = 86400, CLOCK_SKEW_S = DAY_S, CA_DAYS = 3650, NODE_DAYS = 365 };

bool authority_set_certificate_options(struct authority *authority)
{
    const struct authority_request *request = authority->request;
    if (request->days != OPTION_ABSENT) {
        if (request->days < 1 || request->days > CA_DAYS) {
            return authority_fail(authority, EXIT_USAGE, "--days is a number from 1 to %d", CA_DAYS);
        }
        state_set(authority->state, "days", json_integer((json_int_t)request->days));
    }
    if (request->sans[0] != NULL) {
        state_set(authority->state, "sans", json_array());
    }
    for (int i = 0; i < AUTHORITY_SANS && request->sans[i] != NULL; i++) {
        if (!authority_is_host(request->sans[i])) {
            return authority_fail(authority, EXIT_USAGE,
                                  "--san \"%s\" must be one host name or IP address, without a port or brackets",
                                  request->sans[i]);
        }
        (void)json_array_append_new(json_object_get(authority->state, "sans"), json_string(request->sans[i]));
    }
    return true;
}

static const char *key_digest(struct authority *authority, const char *key)
{
    char digest[CRYPTO_DIGEST_TEXT_BYTES];
    crypto_sha256(key, strlen(key), digest);
    return authority_format(authority, "%s", digest);
}

bool authority_create_ca(struct authority *authority)
{
    /* Trust stores look up a CA by its name, so each cluster has its own. */
    char random[CRYPTO_SECRET_TEXT_BYTES];
    crypto_secret(random);
    const struct crypto_request request = {
        .common_name = authority_format(authority, "baton CA %.8s", key_digest(authority, random)),
        .from_s = authority->now_s - CLOCK_SKEW_S,
        .until_s = authority->now_s + (int64_t)CA_DAYS * DAY_S};
    struct crypto_pair pair = {0};
    if (!crypto_issue(&request, &pair)) {
        return authority_fail(authority, EXIT_OUTPUT, "can't create the CA: the TLS library failed");
    }
    /* A state without a CA shows a repeated init that these two files were never used. */
    if (!authority_save(authority) || !authority_write(authority, "ca.key", pair.key) ||
        !authority_write(authority, "ca.pem", pair.certificate)) {
        return false;
    }
    state_set(authority->state, "ca", json_string(pair.certificate));
    state_set(authority->state, "ca_key_sha256", json_string(key_digest(authority, pair.key)));
    state_set(authority->state, "ca_expires_s", json_integer(request.until_s));
    return true;
}

static int64_t certificate_end_s(const struct authority *authority)
{
    int64_t days = state_number(authority->state, "days");
    int64_t end_s = authority->now_s + (days > 0 ? days : NODE_DAYS) * DAY_S;
    int64_t ca_end_s = state_number(authority->state, "ca_expires_s");
    return end_s < ca_end_s ? end_s : ca_end_s;
}

bool authority_certify(struct authority *authority, json_t *node)
{
    const char *names[AUTHORITY_SANS + 3] = {state_text(node, "name"), state_text(node, "host")};
    for (size_t i = 0; i < AUTHORITY_SANS; i++) {
        names[i + 2] = json_string_value(json_array_get(json_object_get(authority->state, "sans"), i));
    }
    const char *key_path = authority_path(authority, "ca.key");
    const struct crypto_request request = {.common_name = authority_format(authority, "%.64s", names[0]),
                                           .names = names,
                                           .from_s = authority->now_s - CLOCK_SKEW_S,
                                           .until_s = certificate_end_s(authority),
                                           .ca = state_text(authority->state, "ca"),
                                           .ca_key = authority_read(authority, "ca.key")};
    if (request.ca_key == NULL) {
        return system_fail("read", key_path);
    }
    if (!text_is_same(key_digest(authority, request.ca_key), state_text(authority->state, "ca_key_sha256"))) {
        return authority_fail(authority, EXIT_REFUSED,
                              "%s is not the file that baton init wrote: restore it from a backup", key_path);
    }
    if (request.until_s <= authority->now_s) {
        return authority_fail(
            authority, EXIT_REFUSED,
            "the CA has expired: check the clock, or create a new cluster and restore a backup into it");
    }
    struct crypto_pair pair = {0};
    if (!crypto_issue(&request, &pair)) {
        return authority_fail(authority, EXIT_OUTPUT, "can't create the certificate of %s: the TLS library failed",
                              names[0]);
    }
    state_set(node, "certificate", json_string(pair.certificate));
    state_set(node, "key", json_string(pair.key));
    state_set(node, "valid_from_s", json_integer(request.from_s));
    state_set(node, "expires_s", json_integer(request.until_s));
    return true;
}

bool authority_renew(struct authority *authority)
{
    if (!authority_set_certificate_options(authority)) {
        return false;
    }
    const char *name;
    json_t *node;
    json_object_foreach(authority->nodes, name, node)
    {
        if (!authority_certify(authority, node)) {
            return false;
        }
    }
    int64_t end_s = certificate_end_s(authority);
    state_set(authority->state, "expires_s", json_integer(end_s));
    authority->advice = authority_format(
        authority, "The certificates expire at %s%s.", authority_time(authority, end_s),
        end_s == state_number(authority->state, "ca_expires_s") ? ", together with the CA, which can't be renewed"
                                                                : "; run baton bundle renew before then");
    return true;
}
