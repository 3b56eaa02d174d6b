/* libcurl reports every rejected certificate as CURLE_PEER_FAILED_VERIFICATION. The cause is in
 * CURLINFO_SSL_VERIFYRESULT, in the numbering of the TLS back end, or else only in the error text. */
#include "lib/trust.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <unistd.h>

#include "lib/curl_options.h"

enum cause { CAUSE_UNKNOWN, CAUSE_CA, CAUSE_ISSUER, CAUSE_NAME, CAUSE_EXPIRED, CAUSE_NOT_YET_VALID };

/* Whether this program is statically linked, and so contains its own libcurl. That is true of the static `baton` and of
 * the release archive's `batond`, which the kernel starts without an ELF interpreter. Their libcurl was not built for
 * this host, so its compiled-in CA paths are used only if they exist. */
static bool carries_libcurl(void)
{
    return getauxval(AT_BASE) == 0;
}

/* Returns the value of an environment variable, or NULL if it is unset or empty. */
static const char *variable(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && value[0] != 0 ? value : NULL;
}

static bool uses_gnutls(void)
{
    const char *back_end = curl_version_info(CURLVERSION_NOW)->ssl_version;
    return back_end != NULL && strncmp(back_end, "GnuTLS", strlen("GnuTLS")) == 0;
}

static const char *if_readable(const char *path)
{
    return path != NULL && access(path, R_OK) == 0 ? path : NULL;
}

/* Returns the path of the system's CA bundle, or NULL if there is none. */
static const char *system_bundle(void)
{
    static const char *const paths[] = {
        "/etc/ssl/certs/ca-certificates.crt", /* Debian, Ubuntu, Alpine, Arch, NixOS, distroless */
        "/etc/pki/tls/certs/ca-bundle.crt",   /* RHEL, Fedora, Amazon Linux */
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
        "/etc/ssl/ca-bundle.pem", /* SUSE */
        "/etc/ssl/cert.pem",      /* Alpine */
    };
    const char *bundle = variable("SSL_CERT_FILE");
    bundle = bundle != NULL ? bundle : if_readable(curl_version_info(CURLVERSION_NOW)->cainfo);
    for (size_t i = 0; bundle == NULL && i < sizeof paths / sizeof paths[0]; i++) {
        bundle = if_readable(paths[i]);
    }
    return bundle;
}

void trust_system(CURL *easy)
{
    if (!carries_libcurl()) {
        return;
    }
    const char *bundle = system_bundle();
    const char *folders = variable("SSL_CERT_DIR");
    char first[PATH_MAX];
    if (folders != NULL && uses_gnutls()) { /* only OpenSSL accepts a list of directories */
        (void)snprintf(first, sizeof first, "%.*s", (int)strcspn(folders, ":"), folders);
        folders = first;
    }
    folders = folders != NULL ? folders : if_readable(curl_version_info(CURLVERSION_NOW)->capath);
    (void)curl_easy_setopt(easy, CURLOPT_CAINFO, bundle);
    (void)curl_easy_setopt(easy, CURLOPT_PROXY_CAINFO, bundle);
    (void)curl_easy_setopt(easy, CURLOPT_CAPATH, folders);
    (void)curl_easy_setopt(easy, CURLOPT_PROXY_CAPATH, folders);
}

/* Returns the name of the CA store that the transfer used, for error messages, or NULL if it had none. */
static const char *store_name(const struct trust_failure *failure)
{
    if (failure->ca_file != NULL) {
        return failure->ca_file;
    }
    if (!carries_libcurl()) {
        return "the system's CA store";
    }
    return system_bundle() != NULL ? system_bundle() : variable("SSL_CERT_DIR");
}

bool trust_lacks_cas(const struct trust_failure *failure)
{
    bool is_untrusted = failure->code == CURLE_PEER_FAILED_VERIFICATION || failure->code == CURLE_SSL_CACERT_BADFILE;
    return is_untrusted && store_name(failure) == NULL;
}

bool trust_only(CURL *easy, const char *ca_file)
{
    /* Disable both caches: with a cached CA store or a resumed TLS session, the old CAs would stay trusted after the
     * file is replaced. */
    (void)curl_easy_setopt(easy, CURLOPT_CA_CACHE_TIMEOUT, 0L);
    (void)curl_easy_setopt(easy, CURLOPT_SSL_SESSIONID_CACHE, 0L);
    /* CURLOPT_CAINFO replaces the default bundle, but not the default CA directory, so that is cleared too. Some TLS
     * back ends don't support a directory. */
    CURLcode cleared = curl_easy_setopt(easy, CURLOPT_CAPATH, (char *)NULL);
    return (cleared == CURLE_OK || cleared == CURLE_NOT_BUILT_IN) &&
           curl_easy_setopt(easy, CURLOPT_CAINFO, ca_file) == CURLE_OK;
}

/* Derives the cause from `status`, which has the bits of `gnutls_certificate_status_t`. */
static enum cause cause_of_gnutls(long status)
{
    enum { SIGNER_NOT_FOUND = 1 << 6, NOT_ACTIVATED = 1 << 9, EXPIRED = 1 << 10, SIGNATURE_FAILURE = 1 << 11 };
    if (status <= 0) {
        return CAUSE_UNKNOWN;
    }
    if ((status & SIGNER_NOT_FOUND) != 0) {
        return CAUSE_ISSUER;
    }
    if ((status & SIGNATURE_FAILURE) != 0) {
        return CAUSE_CA;
    }
    if ((status & EXPIRED) != 0) {
        return CAUSE_EXPIRED;
    }
    return (status & NOT_ACTIVATED) != 0 ? CAUSE_NOT_YET_VALID : CAUSE_UNKNOWN;
}

/* Derives the cause from libcurl's error text. OpenSSL and its forks quote X509_verify_cert_error_string; mbedTLS,
 * wolfSSL, NSS and rustls have their own phrases. */
static enum cause cause_of_text(const char *detail)
{
    static const struct {
        const char *phrase;
        enum cause cause;
    } phrases[] = {
        {"subject name", CAUSE_NAME},
        {"does not match", CAUSE_NAME},
        {"not valid for name", CAUSE_NAME},
        {"expired", CAUSE_EXPIRED},
        {"expiration date", CAUSE_EXPIRED},
        {"not yet valid", CAUSE_NOT_YET_VALID},
        {"not activated", CAUSE_NOT_YET_VALID},
        {"in the future", CAUSE_NOT_YET_VALID},
        {"self-signed", CAUSE_CA},
        {"self signed", CAUSE_CA},
        {"signature failure", CAUSE_CA},
        {"issuer", CAUSE_ISSUER},
        {"signer", CAUSE_ISSUER},
        {"first certificate", CAUSE_ISSUER},
        {"trusted CA", CAUSE_ISSUER},
    };
    for (size_t i = 0; i < sizeof phrases / sizeof phrases[0]; i++) {
        if (strcasestr(detail, phrases[i].phrase) != NULL) {
            return phrases[i].cause;
        }
    }
    return CAUSE_UNKNOWN;
}

static enum cause cause_of(const struct trust_failure *failure)
{
    long status = 0;
    (void)curl_easy_getinfo(failure->easy, CURLINFO_SSL_VERIFYRESULT, &status);
    enum cause cause = uses_gnutls() ? cause_of_gnutls(status) : CAUSE_UNKNOWN;
    return cause != CAUSE_UNKNOWN ? cause : cause_of_text(failure->detail);
}

bool trust_lacks_issuer(const struct trust_failure *failure)
{
    enum cause cause = failure->code == CURLE_PEER_FAILED_VERIFICATION ? cause_of(failure) : CAUSE_UNKNOWN;
    return cause == CAUSE_CA || cause == CAUSE_ISSUER || trust_lacks_cas(failure);
}

/* Returns a field, such as "Issuer:", of the last certificate that the server sent, or NULL if it is not available. */
static const char *last_certificate_field(CURL *easy, const char *name)
{
    struct curl_certinfo *chain = NULL;
    if (curl_easy_getinfo(easy, CURLINFO_CERTINFO, &chain) != CURLE_OK || chain == NULL || chain->num_of_certs < 1) {
        return NULL;
    }
    for (const struct curl_slist *field = chain->certinfo[chain->num_of_certs - 1]; field != NULL;
         field = field->next) {
        if (strncmp(field->data, name, strlen(name)) == 0) {
            return field->data + strlen(name);
        }
    }
    return NULL;
}

/* Writes the message for an untrusted issuer. Unless the server's chain ends in a self-signed root, an unknown root CA
 * looks the same as a missing intermediate certificate, so the message then names both causes. */
static void explain_issuer(const struct trust_failure *failure, enum cause cause, char *text, size_t size)
{
    const char *store = store_name(failure);
    const char *issuer = last_certificate_field(failure->easy, "Issuer:");
    const char *subject = last_certificate_field(failure->easy, "Subject:");
    char named[72] = "";
    if (issuer != NULL) {
        (void)snprintf(named, sizeof named, " (%.60s)", issuer);
    }
    if (cause == CAUSE_CA || (issuer != NULL && subject != NULL && strcmp(issuer, subject) == 0)) {
        (void)snprintf(text, size,
                       "TLS: unknown CA: the certificate authority%s isn't in %.100s; give the CA file of this cluster",
                       named, store);
        return;
    }
    (void)snprintf(text, size,
                   "TLS: unknown CA or incomplete chain: the issuing authority%s isn't in %.100s; give the CA file of "
                   "this cluster, or add the missing intermediate to the server's certificate file",
                   named, store);
}

static void explain_certificate(const struct trust_failure *failure, char *text, size_t size)
{
    static const char *const texts[] = {
        [CAUSE_NAME] = "wrong name: the server's certificate doesn't match the host name in this URL; use a name "
                       "that it lists, or reissue it with this one",
        [CAUSE_EXPIRED] = "the server's certificate or one of its issuers has expired; renew it, or correct this "
                          "machine's clock",
        [CAUSE_NOT_YET_VALID] =
            "the server's certificate or one of its issuers is not yet valid; check the clocks here and "
            "where it was issued",
    };
    enum cause cause = cause_of(failure);
    if (cause == CAUSE_CA || cause == CAUSE_ISSUER) {
        explain_issuer(failure, cause, text, size);
    } else if (cause == CAUSE_UNKNOWN) {
        (void)snprintf(text, size, "TLS: the server's certificate was rejected: %s", failure->detail);
    } else {
        (void)snprintf(text, size, "TLS: %s", texts[cause]);
    }
}

bool trust_explain(const struct trust_failure *failure, char *text, size_t size)
{
    if (trust_lacks_cas(failure)) {
        (void)snprintf(text, size,
                       "TLS: unknown CA: this system has no CA bundle; give the CA file of this cluster with --ca-file "
                       "or BATON_CA_FILE (batond: --tls-ca), or install ca-certificates");
        return true;
    }
    switch (failure->code) {
    case CURLE_PEER_FAILED_VERIFICATION:
        explain_certificate(failure, text, size);
        return true;
    case CURLE_SSL_CACERT_BADFILE:
        (void)snprintf(text, size, "TLS: can't load CA certificates from %.150s; it must be a readable PEM file",
                       store_name(failure));
        return true;
    case CURLE_SSL_CONNECT_ERROR:
        (void)snprintf(text, size, "TLS: the handshake failed; is the node up, and does it serve https? (%s)",
                       failure->detail);
        return true;
    default:
        return false;
    }
}
