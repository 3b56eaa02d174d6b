/* The GnuTLS backend of crypto.h. */
#include "shared/bundle/crypto.h"

#include <arpa/inet.h>
#include <gnutls/crypto.h>
#include <gnutls/x509.h>
#include <stdio.h>
#include <string.h>

struct identity {
    gnutls_x509_crt_t certificate;
    gnutls_x509_privkey_t key;
};

bool crypto_random(unsigned char *bytes, size_t len)
{
    return gnutls_rnd(GNUTLS_RND_KEY, bytes, len) == 0;
}

bool crypto_digest(const void *bytes, size_t len, unsigned char digest[CRYPTO_DIGEST_TEXT_BYTES / 2])
{
    return gnutls_hash_fast(GNUTLS_DIG_SHA256, bytes, len, digest) == 0;
}

static bool identity_init(struct identity *identity)
{
    return gnutls_x509_crt_init(&identity->certificate) == 0 && gnutls_x509_privkey_init(&identity->key) == 0;
}

static void identity_close(const struct identity *identity)
{
    gnutls_x509_crt_deinit(identity->certificate);
    gnutls_x509_privkey_deinit(identity->key);
}

static bool key_import(gnutls_x509_privkey_t key, const char *pem)
{
    const gnutls_datum_t text = {(unsigned char *)pem, (unsigned)strlen(pem)};
    return gnutls_x509_privkey_import2(key, &text, GNUTLS_X509_FMT_PEM, nullptr, 0) == 0;
}

static bool certificate_import(gnutls_x509_crt_t certificate, const char *pem)
{
    const gnutls_datum_t text = {(unsigned char *)pem, (unsigned)strlen(pem)};
    return gnutls_x509_crt_import(certificate, &text, GNUTLS_X509_FMT_PEM) == 0;
}

static bool identity_generate(const struct identity *subject, const struct crypto_request *request)
{
    /* The first byte is fixed, so that the serial number is positive and has no leading zero. */
    unsigned char serial[CRYPTO_SERIAL_BYTES] = {1};
    unsigned char id[64];
    size_t id_len = sizeof id;
    gnutls_x509_crt_t certificate = subject->certificate;
    return crypto_random(serial + 1, sizeof serial - 1) &&
           (request->key != nullptr
                ? key_import(subject->key, request->key)
                : gnutls_x509_privkey_generate(subject->key, GNUTLS_PK_ECDSA,
                                               GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1), 0) == 0) &&
           gnutls_x509_crt_set_version(certificate, 3) == 0 &&
           gnutls_x509_crt_set_key(certificate, subject->key) == 0 &&
           gnutls_x509_crt_set_serial(certificate, serial, sizeof serial) == 0 &&
           gnutls_x509_crt_set_activation_time(certificate, (time_t)request->from_s) == 0 &&
           gnutls_x509_crt_set_expiration_time(certificate, (time_t)request->until_s) == 0 &&
           gnutls_x509_crt_set_dn_by_oid(certificate, GNUTLS_OID_X520_COMMON_NAME, 0, request->common_name,
                                         (unsigned)strlen(request->common_name)) == 0 &&
           gnutls_x509_crt_set_basic_constraints(certificate, request->names == nullptr, -1) == 0 &&
           gnutls_x509_crt_set_key_usage(certificate, request->names == nullptr
                                                          ? GNUTLS_KEY_KEY_CERT_SIGN | GNUTLS_KEY_CRL_SIGN
                                                          : GNUTLS_KEY_DIGITAL_SIGNATURE) == 0 &&
           gnutls_x509_crt_get_key_id(certificate, 0, id, &id_len) == 0 &&
           gnutls_x509_crt_set_subject_key_id(certificate, id, id_len) == 0;
}

static bool ca_load(struct identity *ca, const struct crypto_request *request)
{
    return identity_init(ca) && certificate_import(ca->certificate, request->ca) &&
           key_import(ca->key, request->ca_key);
}

static int name_add(gnutls_x509_crt_t certificate, const char *name)
{
    unsigned char address[16];
    bool is_ipv6 = strchr(name, ':') != nullptr;
    if (inet_pton(is_ipv6 ? AF_INET6 : AF_INET, name, address) == 1) {
        return gnutls_x509_crt_set_subject_alt_name(certificate, GNUTLS_SAN_IPADDRESS, address, is_ipv6 ? 16 : 4,
                                                    GNUTLS_FSAN_APPEND);
    }
    return gnutls_x509_crt_set_subject_alt_name(certificate, GNUTLS_SAN_DNSNAME, name, (unsigned)strlen(name),
                                                GNUTLS_FSAN_APPEND);
}

static bool issuer_add(gnutls_x509_crt_t certificate, const struct identity *ca)
{
    unsigned char id[64];
    size_t id_len = sizeof id;
    return gnutls_x509_crt_get_subject_key_id(ca->certificate, id, &id_len, nullptr) == 0 &&
           gnutls_x509_crt_set_authority_key_id(certificate, id, id_len) == 0;
}

static bool node_extensions_add(gnutls_x509_crt_t certificate, const char *const *names)
{
    for (; *names != nullptr; names++) {
        if (name_add(certificate, *names) != 0) {
            return false;
        }
    }
    return gnutls_x509_crt_set_key_purpose_oid(certificate, GNUTLS_KP_TLS_WWW_SERVER, 0) == 0 &&
           gnutls_x509_crt_set_key_purpose_oid(certificate, GNUTLS_KP_TLS_WWW_CLIENT, 0) == 0;
}

bool crypto_issue(const struct crypto_request *request, struct crypto_pair *pair)
{
    struct identity subject = {0};
    struct identity ca = {0};
    const struct identity *signer = request->ca == nullptr ? &subject : &ca;
    size_t certificate_len = sizeof pair->certificate - 1;
    size_t key_len = sizeof pair->key - 1;
    bool is_issued =
        identity_init(&subject) && identity_generate(&subject, request) &&
        (request->ca == nullptr || (ca_load(&ca, request) && issuer_add(subject.certificate, &ca))) &&
        (request->names == nullptr || node_extensions_add(subject.certificate, request->names)) &&
        gnutls_x509_crt_sign2(subject.certificate, signer->certificate, signer->key, GNUTLS_DIG_SHA256, 0) == 0 &&
        gnutls_x509_crt_export(subject.certificate, GNUTLS_X509_FMT_PEM, pair->certificate, &certificate_len) == 0 &&
        gnutls_x509_privkey_export_pkcs8(subject.key, GNUTLS_X509_FMT_PEM, nullptr, GNUTLS_PKCS_PLAIN, pair->key,
                                         &key_len) == 0;
    identity_close(&subject);
    identity_close(&ca);
    return is_issued;
}

bool crypto_list_names(const char *pem, char names[CRYPTO_PEM_BYTES])
{
    struct identity subject = {0};
    bool is_read = identity_init(&subject) && certificate_import(subject.certificate, pem);
    size_t len = 0;
    names[0] = 0;
    for (int i = 0, kind = 0; is_read && kind >= 0 && len < CRYPTO_PEM_BYTES; i++) {
        char raw[256] = "";
        char address[INET6_ADDRSTRLEN];
        size_t raw_len = sizeof raw - 1;
        kind = gnutls_x509_crt_get_subject_alt_name(subject.certificate, (unsigned)i, raw, &raw_len, nullptr);
        const char *name = kind == GNUTLS_SAN_DNSNAME ? raw : nullptr;
        if (kind == GNUTLS_SAN_IPADDRESS) {
            name = inet_ntop(raw_len == sizeof(struct in_addr) ? AF_INET : AF_INET6, raw, address, sizeof address);
        }
        len += name != nullptr ? (size_t)snprintf(names + len, CRYPTO_PEM_BYTES - len, "%s,", name) : 0;
    }
    identity_close(&subject);
    return is_read && len < CRYPTO_PEM_BYTES;
}
