/* certificate_tls: loads the server's HTTPS certificate and key, and supplies them to libmicrohttpd's TLS sessions.
 *
 * The certificate is parsed once, and shared by the sessions. Each connection holds a reference to the certificate that
 * was current when the connection was accepted, so the server's certificate can be replaced at any time. */
#include <gnutls/abstract.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <stdlib.h>

#include "base/limits.h"
#include "http/server.h"

#define PRIORITIES "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2"

struct certificate {
    gnutls_pcert_st *chain; /* the server's own certificate comes first */
    unsigned n_chain;
    gnutls_privkey_t key;
    int64_t expiry_s; /* the earliest expiry in the chain, in Unix time */
    size_t n_references;
};

/* ---- loading and freeing ---- */

void certificate_release(struct certificate *certificate)
{
    if (certificate == nullptr || --certificate->n_references > 0) {
        return;
    }
    for (unsigned i = 0; i < certificate->n_chain; i++) {
        gnutls_pcert_deinit(&certificate->chain[i]);
    }
    gnutls_privkey_deinit(certificate->key);
    free(certificate->chain);
    free(certificate);
}

int64_t certificate_expiry_s(const struct certificate *certificate)
{
    return certificate->expiry_s;
}

static gnutls_datum_t datum_of(struct slice text)
{
    return (gnutls_datum_t){(unsigned char *)text.base, (unsigned)text.len};
}

static int chain_parse(struct certificate *certificate, const gnutls_datum_t *text)
{
    gnutls_x509_crt_t *list = nullptr;
    unsigned n = 0;
    int error = gnutls_x509_crt_list_import2(&list, &n, text, GNUTLS_X509_FMT_PEM, 0);
    if (error < 0 || n == 0) {
        return error < 0 ? error : GNUTLS_E_NO_CERTIFICATE_FOUND;
    }
    certificate->chain = calloc(n, sizeof certificate->chain[0]);
    CHECK(certificate->chain != nullptr);
    for (unsigned i = 0; i < n; i++) {
        int64_t expiry_s = gnutls_x509_crt_get_expiration_time(list[i]);
        certificate->expiry_s = i == 0 || expiry_s < certificate->expiry_s ? expiry_s : certificate->expiry_s;
        error = error < 0 ? error : gnutls_pcert_import_x509(&certificate->chain[i], list[i], 0);
        if (error >= 0) {
            certificate->n_chain++;
        }
        gnutls_x509_crt_deinit(list[i]);
    }
    gnutls_free(list);
    return error < 0 ? error : 0;
}

/* Has GnuTLS check that the key matches the certificate. Returns 0 or a GnuTLS error. */
static int pair_check(const gnutls_datum_t *chain, const gnutls_datum_t *key)
{
    gnutls_certificate_credentials_t credentials;
    CHECK(gnutls_certificate_allocate_credentials(&credentials) == 0);
    int error = gnutls_certificate_set_x509_key_mem(credentials, chain, key, GNUTLS_X509_FMT_PEM);
    gnutls_certificate_free_credentials(credentials);
    return error < 0 ? error : 0;
}

enum error certificate_read(const struct http_tls_files *files, struct certificate **read, struct error_text *text)
{
    struct certificate *certificate = calloc(1, sizeof *certificate);
    CHECK(certificate != nullptr && gnutls_privkey_init(&certificate->key) == 0);
    certificate->n_references = 1;
    const char *path = files->certificate;
    const gnutls_datum_t chain = datum_of(files->certificate_pem);
    const gnutls_datum_t key = datum_of(files->key_pem);
    int error = chain_parse(certificate, &chain);
    if (error == 0) {
        path = files->key;
        error = gnutls_privkey_import_x509_raw(certificate->key, &key, GNUTLS_X509_FMT_PEM, nullptr, 0);
    }
    error = error != 0 ? error : pair_check(&chain, &key);
    if (error != 0) {
        certificate_release(certificate);
        *read = nullptr;
        return error_set(text, ERROR_INVALID, "%.300s can't be used for TLS: %s", path, gnutls_strerror(error));
    }
    *read = certificate;
    return ERROR_NONE;
}

/* ---- the certificate callback for libmicrohttpd ---- */

/* Stores the certificate in the session, where certificate_show finds it. That callback has no argument for user data,
 * and libmicrohttpd uses the session's user pointer itself. So the certificate goes into the pointer that is meant for
 * a session cache, which this server doesn't have. */
struct certificate *certificate_attach(struct certificate *certificate, gnutls_session_t session)
{
    gnutls_db_set_ptr(session, certificate);
    certificate->n_references++;
    return certificate;
}

static int certificate_show(gnutls_session_t session, const struct gnutls_cert_retr_st *info, gnutls_pcert_st **chain,
                            unsigned *n_chain, gnutls_ocsp_data_st **ocsp, unsigned *n_ocsp, gnutls_privkey_t *key,
                            unsigned *flags)
{
    (void)info;
    const struct certificate *certificate = gnutls_db_get_ptr(session);
    CHECK(certificate != nullptr);
    *chain = certificate->chain;
    *n_chain = certificate->n_chain;
    *ocsp = nullptr;
    *n_ocsp = 0;
    *key = certificate->key;
    *flags = 0;
    return 0;
}

void certificate_fill_options(struct MHD_OptionItem options[CERTIFICATE_OPTIONS])
{
    options[0] = (struct MHD_OptionItem){MHD_OPTION_HTTPS_CERT_CALLBACK2, 0, (void *)certificate_show};
    options[1] = (struct MHD_OptionItem){MHD_OPTION_HTTPS_PRIORITIES, 0, (void *)PRIORITIES};
    options[2] = (struct MHD_OptionItem){MHD_OPTION_END, 0, nullptr};
}
