#include "batond/certificate_check.h"

#include <arpa/inet.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "problems/node.h"

enum { NAME_BYTES = 256 };

struct x509_chain {
    gnutls_x509_crt_t *list; /* the server's own certificate is first */
    unsigned n;              /* 0: no certificate could be parsed */
};

/* ---- PEM ---- */

/* Returns the start of the last occurrence of `marker` in `text`, or NULL. */
static const uint8_t *find_last(struct slice text, const char *marker)
{
    size_t len = strlen(marker);
    for (size_t end = text.len; end >= len; end--) {
        if (memcmp(text.base + end - len, marker, len) == 0) {
            return text.base + end - len;
        }
    }
    return nullptr;
}

bool pem_is_complete(struct slice pem)
{
    const uint8_t *at = find_last(pem, "-----END ");
    if (at == nullptr) {
        return false;
    }
    const uint8_t *end = pem.base + pem.len;
    at += strlen("-----END ");
    at = memmem(at, (size_t)(end - at), "-----", strlen("-----"));
    /* Comments may follow the last block, but not the start of another. */
    return at != nullptr && memmem(at, (size_t)(end - at), "\n-", 2) == nullptr;
}

static struct x509_chain chain_parse(struct slice pem)
{
    struct x509_chain chain = {nullptr, 0};
    const gnutls_datum_t text = {(unsigned char *)pem.base, (unsigned)pem.len};
    if (pem.len == 0 || gnutls_x509_crt_list_import2(&chain.list, &chain.n, &text, GNUTLS_X509_FMT_PEM, 0) < 0) {
        return (struct x509_chain){nullptr, 0};
    }
    return chain;
}

static void chain_close(struct x509_chain *chain)
{
    for (unsigned i = 0; i < chain->n; i++) {
        gnutls_x509_crt_deinit(chain->list[i]);
    }
    gnutls_free(chain->list);
}

/* ---- validity period ---- */

static enum error check_period(const char *path, const struct x509_chain *chain, struct error_text *error)
{
    if (chain->n == 0) {
        return error_set(error, ERROR_INVALID, "%.200s can't be used for TLS: it holds no PEM certificate", path);
    }
    time_t now = time(nullptr);
    time_t from = gnutls_x509_crt_get_activation_time(chain->list[0]);
    time_t until = gnutls_x509_crt_get_expiration_time(chain->list[0]);
    if (from <= now && now <= until) {
        return ERROR_NONE;
    }
    struct tm parts;
    char date[32] = "";
    if (gmtime_r(now < from ? &from : &until, &parts) != nullptr) {
        (void)strftime(date, sizeof date, "%Y-%m-%dT%H:%M:%SZ", &parts);
    }
    if (now < from) {
        return error_set(error, ERROR_INVALID,
                         "%.200s is not yet valid: wait until %s, or correct this machine's clock", path, date);
    }
    return error_set(error, ERROR_INVALID, "%.200s has expired at %s: renew it, or correct this machine's clock", path,
                     date);
}

static struct certificate_period period_of(gnutls_x509_crt_t certificate)
{
    return (struct certificate_period){.from_s = gnutls_x509_crt_get_activation_time(certificate),
                                       .until_s = gnutls_x509_crt_get_expiration_time(certificate)};
}

void certificate_read_periods(struct slice pem, struct slice authority, struct certificate_period *periods)
{
    struct x509_chain chain = chain_parse(pem);
    struct x509_chain trusted = chain_parse(authority);
    memset(periods, 0, CERTIFICATE_ROLES * sizeof *periods);
    for (unsigned i = 0; i < chain.n; i++) {
        const struct certificate_period period = period_of(chain.list[i]);
        bool is_root = gnutls_x509_crt_check_issuer(chain.list[i], chain.list[i]) != 0;
        struct certificate_period *kept = &periods[i == 0    ? CERTIFICATE_OF_NODE
                                                   : is_root ? CERTIFICATE_OF_CA
                                                             : CERTIFICATE_OF_ISSUER];
        *kept = kept->until_s == 0 || period.until_s < kept->until_s ? period : *kept;
    }
    for (unsigned i = 0; chain.n > 0 && i < trusted.n; i++) {
        const struct certificate_period period = period_of(trusted.list[i]);
        if (gnutls_x509_crt_check_issuer(chain.list[chain.n - 1], trusted.list[i]) != 0 &&
            !gnutls_x509_crt_equals(chain.list[0], trusted.list[i]) &&
            period.until_s > periods[CERTIFICATE_OF_CA].until_s) {
            periods[CERTIFICATE_OF_CA] = period;
        }
    }
    chain_close(&chain);
    chain_close(&trusted);
}

enum error certificate_check_period(const char *path, struct slice pem, struct error_text *error)
{
    struct x509_chain chain = chain_parse(pem);
    enum error failed = check_period(path, &chain, error);
    chain_close(&chain);
    return failed;
}

/* ---- names ---- */

/* Copies the certificate's subject alternative name number `i` into `name`, or "" if that is not a DNS name or an IP
 * address. A certificate without alternative names yields its common name instead. Returns false past the last name. */
static bool name_at(gnutls_x509_crt_t certificate, unsigned i, char name[NAME_BYTES])
{
    char raw[NAME_BYTES] = "";
    size_t len = sizeof raw - 1;
    int kind = gnutls_x509_crt_get_subject_alt_name(certificate, i, raw, &len, nullptr);
    name[0] = 0;
    if (kind == GNUTLS_SAN_DNSNAME) {
        memcpy(name, raw, sizeof raw);
    } else if (kind == GNUTLS_SAN_IPADDRESS) {
        (void)inet_ntop(len == sizeof(struct in_addr) ? AF_INET : AF_INET6, raw, name, NAME_BYTES);
    } else if (kind == GNUTLS_E_REQUESTED_DATA_NOT_AVAILABLE && i == 0) {
        len = NAME_BYTES;
        return gnutls_x509_crt_get_dn_by_oid(certificate, GNUTLS_OID_X520_COMMON_NAME, 0, 0, name, &len) == 0;
    }
    return kind >= 0 || kind == GNUTLS_E_SHORT_MEMORY_BUFFER;
}

/* Returns the certificate's names as "a, b, c", truncated to fit `text`, or "no name". */
static const char *names_print(gnutls_x509_crt_t certificate, char *text, size_t size)
{
    char name[NAME_BYTES];
    size_t len = 0;
    for (unsigned i = 0; len < size && name_at(certificate, i, name); i++) {
        if (name[0] != 0) {
            len += (size_t)snprintf(text + len, size - len, "%s%s", len == 0 ? "" : ", ", name);
        }
    }
    return len == 0 ? "no name" : text;
}

static bool covers(gnutls_x509_crt_t certificate, const char *name)
{
    return gnutls_x509_crt_check_hostname(certificate, name) != 0;
}

/* Whether `certificate` lists a name other than `except` that `other` covers. */
static bool shares_name(gnutls_x509_crt_t certificate, const char *except, gnutls_x509_crt_t other)
{
    char name[NAME_BYTES];
    for (unsigned i = 0; name_at(certificate, i, name); i++) {
        if (name[0] != 0 && strcasecmp(name, except) != 0 && covers(other, name)) {
            return true;
        }
    }
    return false;
}

/* Whether `next` still covers a name by which clients may know `current`. The node name is in a certificate for the
 * peers' sake, so it counts as a name for clients only if `current` has no other. */
static bool keeps_a_name(gnutls_x509_crt_t current, gnutls_x509_crt_t next, const char *node)
{
    if (!shares_name(current, node, current)) {
        return !covers(current, node) || covers(next, node);
    }
    return shares_name(current, node, next) || shares_name(next, node, current); /* either may be a wildcard */
}

/* Whether the peer handshake would accept the certificate: it must list the node's name or host, without a wildcard. */
static bool peers_accept(gnutls_x509_crt_t certificate, const struct certificate_change *change)
{
    return gnutls_x509_crt_check_hostname2(certificate, change->node, GNUTLS_VERIFY_DO_NOT_ALLOW_WILDCARDS) != 0 ||
           gnutls_x509_crt_check_hostname2(certificate, change->peer_host, GNUTLS_VERIFY_DO_NOT_ALLOW_WILDCARDS) != 0;
}

/* Copies the HOST of a HOST:PORT address, without the brackets of an IPv6 address. */
static void host_print(const char *address, char host[NAME_BYTES])
{
    bool has_brackets = address[0] == '[';
    address += has_brackets;
    (void)snprintf(host, NAME_BYTES, "%.*s", (int)strcspn(address, has_brackets ? "]" : ":"), address);
}

static enum error check_names(const struct certificate_change *change, gnutls_x509_crt_t current,
                              gnutls_x509_crt_t next, struct error_text *error)
{
    char listed[2][96];
    const char *names = names_print(next, listed[0], sizeof listed[0]);
    if (change->peer_host != nullptr && peers_accept(current, change) && !peers_accept(next, change)) {
        return error_set(
            error, ERROR_INVALID,
            "wrong name: %.120s is for %s, but the other nodes expect %.64s or %.100s, without a wildcard: "
            "reissue it",
            change->path, names, change->node, change->peer_host);
    }
    char host[NAME_BYTES];
    host_print(change->http_address, host);
    if (covers(next, host)) {
        return ERROR_NONE;
    }
    if (!keeps_a_name(current, next, change->node)) {
        return error_set(
            error, ERROR_INVALID,
            "wrong name: %.120s is for %s, but clients know this node as %s: reissue it, or restart the node "
            "to change its names",
            change->path, names, names_print(current, listed[1], sizeof listed[1]));
    }
    if (covers(current, host) && !change->is_confirmed) {
        return error_set(
            error, ERROR_INVALID,
            "wrong name: %.120s is for %s, but no longer for %.100s, which this node advertises: reissue it, "
            "or send SIGHUP if no client uses that name",
            change->path, names, host);
    }
    return ERROR_NONE;
}

/* ---- the whole check ---- */

/* Whether the new file lacks an intermediate CA that the current chain includes, and that issued the new certificate
 * too. */
static bool loses_intermediate(const struct x509_chain *current, const struct x509_chain *next)
{
    return next->n == 1 && current->n > 1 && gnutls_x509_crt_check_issuer(next->list[0], current->list[1]) != 0 &&
           gnutls_x509_crt_check_issuer(current->list[1], current->list[1]) == 0;
}

enum error certificate_check_change(const struct certificate_change *change, struct error_text *error)
{
    struct x509_chain current = chain_parse(change->current);
    struct x509_chain next = chain_parse(change->next);
    enum error failed = check_period(change->path, &next, error);
    if (failed == ERROR_NONE && current.n > 0 && next.n > 0) {
        failed = check_names(change, current.list[0], next.list[0], error);
    }
    if (failed == ERROR_NONE && !change->is_confirmed && loses_intermediate(&current, &next)) {
        failed =
            error_set(error, ERROR_INVALID,
                      "incomplete chain: %.200s lacks the intermediate CA that issued it: append that certificate, "
                      "or send SIGHUP if all clients have it",
                      change->path);
    }
    chain_close(&current);
    chain_close(&next);
    return failed;
}
