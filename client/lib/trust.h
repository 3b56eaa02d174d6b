/* trust: which CA a libcurl transfer trusts, and why a server's certificate was rejected.
 *
 * Depends on libcurl alone: batond links it too, for --join. Not installed. */
#ifndef BATON_LIB_TRUST_H
#define BATON_LIB_TRUST_H

#include <curl/curl.h>
#include <stdbool.h>
#include <stddef.h>

/* Trusts the CAs in `ca_file` and no others; the file is read for each new connection. False: libcurl refused, and the
 * transfer must not start. */
bool trust_only(CURL *easy, const char *ca_file) __attribute__((warn_unused_result));

/* Completes the default trust of a transfer, before any trust_only. In a program that carries its own libcurl, that is
 * SSL_CERT_FILE or else the distribution's bundle, and SSL_CERT_DIR. The host's libcurl is left as it is. */
void trust_system(CURL *easy);

struct trust_failure {
    CURL *easy; /* with CURLOPT_CERTINFO, some TLS back ends also reveal the issuer */
    CURLcode code;
    const char *detail;  /* the transfer's CURLOPT_ERRORBUFFER */
    const char *ca_file; /* NULL: the system's CAs */
};

/* Whether the transfer failed because this system has no CAs at all. */
bool trust_lacks_cas(const struct trust_failure *failure);

/* Whether it failed because no trusted CA has issued the server's certificate. */
bool trust_lacks_issuer(const struct trust_failure *failure);

/* Says whether CA, chain, name or validity period is wrong, and what to do. False: it is no TLS error; `text` is untouched. */
bool trust_explain(const struct trust_failure *failure, char *text, size_t size);

#endif
