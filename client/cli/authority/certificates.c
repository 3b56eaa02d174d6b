/* Creates and replaces the cluster's CA, and issues the nodes' certificates. The certificates are recorded in
 * state.json (see authority.h), and reach each machine in its bundle, the file that `setup` installs there. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/options.h"
#include "cli/authority/authority_private.h"

enum { DAY_S = 86400, CLOCK_SKEW_S = DAY_S, CA_DAYS = 3650, NODE_DAYS = 365 };

#define NEW_KEY_FILE "ca.key.new"

bool authority_set_certificate_options(struct authority *authority)
{
    const struct authority_request *request = authority->request;
    if (request->days != OPTION_ABSENT) {
        if (request->days < 1 || request->days > CA_DAYS) {
            return authority_fail(authority, EXIT_USAGE, "--days is a number from 1 to %d", CA_DAYS);
        }
        state_set(authority->state, "days", json_integer((json_int_t)request->days));
    }
    if (request->sans[0] != nullptr) {
        state_set(authority->state, "sans", json_array());
    }
    for (int i = 0; i < AUTHORITY_SANS && request->sans[i] != nullptr; i++) {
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

/* Generates a new CA's key and self-signed certificate in `pair`. `request` receives the parameters that were used. */
static bool ca_generate(struct authority *authority, struct crypto_request *request, struct crypto_pair *pair)
{
    /* Trust stores look up a CA by its name, so each CA gets a name with a random part. */
    char random[CRYPTO_SECRET_TEXT_BYTES];
    crypto_secret(random);
    *request = (struct crypto_request){.common_name =
                                           authority_format(authority, "baton CA %.8s", key_digest(authority, random)),
                                       .from_s = authority->now_s - CLOCK_SKEW_S,
                                       .until_s = authority->now_s + (int64_t)CA_DAYS * DAY_S};
    return crypto_issue(request, pair) ||
           authority_fail(authority, EXIT_OUTPUT, "can't create the CA: the TLS library failed");
}

static void ca_record(struct authority *authority, const struct crypto_request *request, const struct crypto_pair *pair)
{
    state_set(authority->state, "ca", json_string(pair->certificate));
    state_set(authority->state, "ca_key_sha256", json_string(key_digest(authority, pair->key)));
    state_set(authority->state, "ca_expires_s", json_integer(request->until_s));
}

static bool is_ca_key(struct authority *authority, const char *key)
{
    return text_is_same(key_digest(authority, key), state_text(authority->state, "ca_key_sha256"));
}

bool authority_create_ca(struct authority *authority)
{
    struct crypto_request request;
    struct crypto_pair pair = {0};
    /* state.json is first saved without the CA. If this command is interrupted, a repeated init then knows that ca.key
     * and ca.pem were never used, and may overwrite them. */
    if (!ca_generate(authority, &request, &pair) || !authority_save(authority) ||
        !authority_write(authority, "ca.key", pair.key) || !authority_write(authority, "ca.pem", pair.certificate)) {
        return false;
    }
    ca_record(authority, &request, &pair);
    return true;
}

bool authority_settle_ca(struct authority *authority)
{
    const char *path = authority_path(authority, NEW_KEY_FILE);
    const char *key = authority_read(authority, NEW_KEY_FILE);
    if (key == nullptr) {
        return errno == ENOENT || system_fail("read", path);
    }
    if (!is_ca_key(authority, key)) {
        return true;
    }
    authority->new_ca_key = key;
    return authority_write(authority, "ca.key", key) &&
           authority_write(authority, "ca.pem", state_text(authority->state, "ca"));
}

bool authority_finish_ca(struct authority *authority)
{
    const char *path = authority_path(authority, NEW_KEY_FILE);
    return access(path, F_OK) != 0 || unlink(path) == 0 || system_fail("delete", path);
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
    const struct crypto_request request = {
        .common_name = authority_format(authority, "%.64s", names[0]),
        .names = names,
        .from_s = authority->now_s - CLOCK_SKEW_S,
        .until_s = certificate_end_s(authority),
        .ca = state_text(authority->state, "ca"),
        .ca_key = authority->new_ca_key != nullptr ? authority->new_ca_key : authority_read(authority, "ca.key")};
    if (request.ca_key == nullptr) {
        (void)system_fail("read", key_path);
        return authority_fail(authority, EXIT_OUTPUT, "if that key is lost, first run: baton bundle replace-ca %s",
                              authority->request->directory);
    }
    if (!is_ca_key(authority, request.ca_key)) {
        return authority_fail(authority, EXIT_REFUSED,
                              "%s is not the file that baton init wrote: restore it from a backup", key_path);
    }
    if (request.until_s <= authority->now_s) {
        return authority_fail(authority, EXIT_REFUSED,
                              "the CA has expired: check the clock, or run baton bundle replace-ca %s",
                              authority->request->directory);
    }
    struct crypto_pair pair = {0};
    if (!crypto_issue(&request, &pair)) {
        return authority_fail(authority, EXIT_OUTPUT, "can't create the certificate of %s: the TLS library failed",
                              names[0]);
    }
    const char *link = state_text(authority->state, "cross_certificate");
    state_set(node, "certificate",
              json_string(authority_format(authority, "%s%s", pair.certificate, link != nullptr ? link : "")));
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
    authority->advice =
        authority_format(authority, "The certificates expire at %s%s.", authority_time(authority, end_s),
                         end_s == state_number(authority->state, "ca_expires_s")
                             ? ", together with the CA; run baton bundle replace-ca before then"
                             : "; run baton bundle renew before then");
    return true;
}

/* Signs the new CA with the old one, and stores the result as "cross_certificate". The nodes send it along with their
 * own certificate, so hosts that still trust the old CA accept them. A host that has installed its new bundle trusts
 * only the new CA. If the old key is missing or the old CA has expired, there is no cross-certificate.
 *
 * Only the latest cross-certificate is kept, because GnuTLS does not find a trusted CA in the middle of a longer
 * chain. */
static bool ca_cross_sign(struct authority *authority, struct crypto_request request, const char *new_key)
{
    const char *path = authority_path(authority, "ca.key");
    request.ca = state_text(authority->state, "ca");
    request.ca_key = authority_read(authority, "ca.key");
    request.key = new_key;
    if (request.ca_key == nullptr && errno != ENOENT) {
        return system_fail("read", path);
    }
    if (request.ca_key == nullptr || state_number(authority->state, "ca_expires_s") <= authority->now_s) {
        state_set(authority->state, "cross_certificate", nullptr);
        return true;
    }
    if (!is_ca_key(authority, request.ca_key)) {
        return authority_fail(authority, EXIT_REFUSED,
                              "%s is not this CA's key: restore it from a backup, or move it away", path);
    }
    struct crypto_pair pair = {0};
    if (!crypto_issue(&request, &pair)) {
        return authority_fail(authority, EXIT_OUTPUT, "can't sign the new CA: the TLS library failed");
    }
    state_set(authority->state, "cross_certificate", json_string(pair.certificate));
    return true;
}

static const char *order_advice(const struct authority *authority)
{
    if (json_object_get(authority->state, "cross_certificate") != nullptr) {
        return "Set up all nodes, and then the other hosts. Jobs keep their locks.";
    }
    return json_object_size(authority->nodes) > 1
               ? "The old CA can't vouch for the new one, so hosts reach only nodes that have the same CA.\n"
                 "Set up one node, then all job hosts, then the other nodes, without restarting any."
               : "The old CA can't vouch for the new one. Set up the node, and each job host right after it:\n"
                 "in between, the host starts no job, and a running job loses its lock if its TTL ends.";
}

bool authority_replace_ca(struct authority *authority)
{
    json_t *state = authority->state;
    const json_t *origin = authority->request->origin;
    const char *old = state_text(state, "ca");
    /* If an earlier replacement of the CA was interrupted, only complete that one. Yet another CA would be signed by
     * the interrupted replacement's CA, which no host trusts yet. */
    if (authority->new_ca_key != nullptr) {
        authority->advice =
            authority_format(authority, "This completes an interrupted replacement.\n%s", order_advice(authority));
        return true;
    }
    if (origin != nullptr && old != nullptr) {
        authority->advice = "The directory already has this cluster. To replace its CA again, omit --from.";
        return (text_is_same(state_text(state, "first_ca"), state_text(origin, "first_ca"))) ||
               authority_fail(authority, EXIT_REFUSED,
                              "%s already has a CA. If it comes from a second baton init, choose a new directory. If "
                              "it is the node's CA, omit --from",
                              authority->request->directory);
    }
    struct crypto_request request;
    struct crypto_pair pair = {0};
    if (!ca_generate(authority, &request, &pair) ||
        !(origin != nullptr ? authority_rebuild(authority) : ca_cross_sign(authority, request, pair.key))) {
        return false;
    }
    if (old != nullptr && state_text(state, "first_ca") == nullptr) {
        state_set(state, "first_ca", json_string(key_digest(authority, old)));
    }
    json_int_t serial = state_number(state, "ca_serial") + 1;
    if (serial > 1 && state_text(state, "cross_certificate") != nullptr) {
        command_complain("warning: the CA was also replaced at %s. If a host has not been set up since then, set up "
                         "one node, then all job hosts, then the other nodes",
                         authority_time(authority, serial - 1));
    }
    state_set(state, "ca_serial", json_integer(serial > authority->now_s ? serial : authority->now_s));
    authority_require_format(authority, STATE_FORMAT_WITH_CHANGES);
    ca_record(authority, &request, &pair);
    authority->new_ca_key = authority_format(authority, "%s", pair.key);
    if (!authority_renew(authority)) {
        return false;
    }
    authority->advice = authority_format(
        authority,
        "%s\nEach host trusts the old CA until its setup. Give ca.pem to Prometheus and other clients.\n%s%s",
        order_advice(authority),
        origin != nullptr
            ? "All tokens have new secrets. Keep the directory private and backed up, on another machine.\n"
            : "",
        authority->advice);
    return authority_write(authority, NEW_KEY_FILE, pair.key);
}
