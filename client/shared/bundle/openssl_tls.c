/* The OpenSSL backend of crypto.h. */
#include "shared/bundle/crypto.h"

#include <arpa/inet.h>
#include <openssl/ec.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>

struct identity {
    X509 *certificate;
    EVP_PKEY *key;
};

static void library_init(void)
{
#ifdef BATON_STATIC /* the system's openssl.cnf may name modules, which a static program can't load */
    (void)OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr);
#endif
}

bool crypto_random(unsigned char *bytes, size_t len)
{
    library_init();
    return RAND_priv_bytes(bytes, (int)len) == 1;
}

bool crypto_digest(const void *bytes, size_t len, unsigned char digest[CRYPTO_DIGEST_TEXT_BYTES / 2])
{
    library_init();
    return EVP_Digest(bytes, len, digest, nullptr, EVP_sha256(), nullptr) == 1;
}

static void identity_close(const struct identity *identity)
{
    X509_free(identity->certificate);
    EVP_PKEY_free(identity->key);
}

static bool key_import(EVP_PKEY **key, const char *text)
{
    BIO *pem = BIO_new_mem_buf(text, -1);
    bool is_read = pem != nullptr && PEM_read_bio_PrivateKey(pem, key, nullptr, nullptr) != nullptr;
    BIO_free_all(pem);
    return is_read;
}

static bool certificate_import(X509 **certificate, const char *text)
{
    BIO *pem = BIO_new_mem_buf(text, -1);
    bool is_read = pem != nullptr && PEM_read_bio_X509(pem, certificate, nullptr, nullptr) != nullptr;
    BIO_free_all(pem);
    return is_read;
}

static bool identity_generate(struct identity *subject, const struct crypto_request *request)
{
    /* The first byte is fixed, so that the serial number is positive and has no leading zero. */
    unsigned char serial[CRYPTO_SERIAL_BYTES] = {1};
    EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_id(EVP_PKEY_EC, nullptr);
    X509 *certificate = subject->certificate = X509_new();
    bool is_generated = context != nullptr && certificate != nullptr && EVP_PKEY_keygen_init(context) == 1 &&
                        EVP_PKEY_CTX_set_ec_paramgen_curve_nid(context, NID_X9_62_prime256v1) == 1 &&
                        (request->key != nullptr ? key_import(&subject->key, request->key)
                                                 : EVP_PKEY_keygen(context, &subject->key) == 1) &&
                        crypto_random(serial + 1, sizeof serial - 1) && X509_set_version(certificate, 2) == 1 &&
                        X509_set_pubkey(certificate, subject->key) == 1 &&
                        ASN1_STRING_set(X509_get_serialNumber(certificate), serial, sizeof serial) == 1 &&
                        ASN1_TIME_set(X509_getm_notBefore(certificate), (time_t)request->from_s) != nullptr &&
                        ASN1_TIME_set(X509_getm_notAfter(certificate), (time_t)request->until_s) != nullptr &&
                        X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), "CN", MBSTRING_ASC,
                                                   (const unsigned char *)request->common_name, -1, -1, 0) == 1;
    EVP_PKEY_CTX_free(context);
    return is_generated;
}

static bool identity_export(const struct identity *subject, struct crypto_pair *pair)
{
    BIO *pem = BIO_new(BIO_s_mem());
    bool is_exported = pem != nullptr && PEM_write_bio_X509(pem, subject->certificate) == 1 &&
                       BIO_read(pem, pair->certificate, sizeof pair->certificate - 1) > 0 &&
                       BIO_ctrl_pending(pem) == 0 &&
                       PEM_write_bio_PrivateKey(pem, subject->key, nullptr, nullptr, 0, nullptr, nullptr) == 1 &&
                       BIO_read(pem, pair->key, sizeof pair->key - 1) > 0;
    BIO_free_all(pem);
    return is_exported;
}

static bool ca_load(struct identity *ca, const struct crypto_request *request)
{
    return certificate_import(&ca->certificate, request->ca) && key_import(&ca->key, request->ca_key);
}

static bool extension_add(X509V3_CTX *context, int nid, const char *value)
{
    X509_EXTENSION *extension = X509V3_EXT_nconf_nid(nullptr, context, nid, value);
    bool is_added = extension != nullptr && X509_add_ext(context->subject_cert, extension, -1) == 1;
    X509_EXTENSION_free(extension);
    return is_added;
}

static bool names_add(X509V3_CTX *context, const char *const *names)
{
    char list[CRYPTO_PEM_BYTES] = "";
    size_t len = 0;
    for (; *names != nullptr && len < sizeof list; names++) {
        struct in_addr address;
        bool is_ip = strchr(*names, ':') != nullptr || inet_pton(AF_INET, *names, &address) == 1;
        len += (size_t)snprintf(list + len, sizeof list - len, ",%s:%s", is_ip ? "IP" : "DNS", *names);
    }
    return len < sizeof list && extension_add(context, NID_subject_alt_name, list + 1);
}

static bool extensions_add(X509 *certificate, const struct identity *signer, const struct crypto_request *request)
{
    X509V3_CTX context = {0};
    X509V3_set_ctx(&context, signer->certificate, certificate, nullptr, nullptr, 0);
    bool is_ca = request->names == nullptr;
    return extension_add(&context, NID_subject_key_identifier, "hash") &&
           extension_add(&context, NID_basic_constraints, is_ca ? "critical,CA:TRUE" : "critical,CA:FALSE") &&
           extension_add(&context, NID_key_usage,
                         is_ca ? "critical,keyCertSign,cRLSign" : "critical,digitalSignature") &&
           (request->ca == nullptr || extension_add(&context, NID_authority_key_identifier, "keyid:always")) &&
           (is_ca || (extension_add(&context, NID_ext_key_usage, "serverAuth,clientAuth") &&
                      names_add(&context, request->names)));
}

bool crypto_issue(const struct crypto_request *request, struct crypto_pair *pair)
{
    library_init();
    struct identity subject = {0};
    struct identity ca = {0};
    const struct identity *signer = request->ca == nullptr ? &subject : &ca;
    bool is_issued = identity_generate(&subject, request) && (request->ca == nullptr || ca_load(&ca, request)) &&
                     X509_set_issuer_name(subject.certificate, X509_get_subject_name(signer->certificate)) == 1 &&
                     extensions_add(subject.certificate, signer, request) &&
                     X509_sign(subject.certificate, signer->key, EVP_sha256()) > 0 && identity_export(&subject, pair);
    identity_close(&subject);
    identity_close(&ca);
    return is_issued;
}

bool crypto_list_names(const char *pem, char names[CRYPTO_PEM_BYTES])
{
    library_init();
    X509 *certificate = nullptr;
    bool is_read = certificate_import(&certificate, pem);
    GENERAL_NAMES *list = is_read ? X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr) : nullptr;
    size_t len = 0;
    names[0] = 0;
    for (int i = 0; i < sk_GENERAL_NAME_num(list) && len < CRYPTO_PEM_BYTES; i++) {
        int kind = 0;
        char address[INET6_ADDRSTRLEN];
        const ASN1_STRING *value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(list, i), &kind);
        const char *name = kind == GEN_DNS ? (const char *)ASN1_STRING_get0_data(value) : nullptr;
        if (kind == GEN_IPADD && (ASN1_STRING_length(value) == 4 || ASN1_STRING_length(value) == 16)) {
            name = inet_ntop(ASN1_STRING_length(value) == 4 ? AF_INET : AF_INET6, ASN1_STRING_get0_data(value), address,
                             sizeof address);
        }
        len += name != nullptr ? (size_t)snprintf(names + len, CRYPTO_PEM_BYTES - len, "%s,", name) : 0;
    }
    GENERAL_NAMES_free(list);
    X509_free(certificate);
    return is_read && len < CRYPTO_PEM_BYTES;
}
