/* trust: sets which CAs a libcurl transfer trusts, and explains why a server's certificate was rejected.
 *
 * It depends only on libcurl, because batond links it too, for --join. Not installed. */
#ifndef BATON_LIB_TRUST_H
#define BATON_LIB_TRUST_H

#include <curl/curl.h>
#include <stdbool.h>
#include <stddef.h>

/* Makes the transfer trust the CAs in `ca_file` and no others. The file is read for each new connection. Returns false
 * if libcurl rejects the options; the transfer must then not start. */
bool trust_only(CURL *easy, const char *ca_file) __attribute__((warn_unused_result));

/* Makes the transfer trust the system's CAs; call it before any trust_only. In a statically linked program, these are
 * the bundle in SSL_CERT_FILE and the directory in SSL_CERT_DIR. If either variable is unset, libcurl's compiled-in
 * path takes its place, provided that it is readable. The last choice for the bundle is the distribution's file. A
 * program that uses the host's libcurl keeps that library's defaults. */
void trust_system(CURL *easy);

struct trust_failure {
    CURL *easy; /* the failed transfer; with CURLOPT_CERTINFO, some TLS back ends reveal the issuer */
    CURLcode code;
    const char *detail;  /* the transfer's CURLOPT_ERRORBUFFER */
    const char *ca_file; /* NULL: the system's CAs */
};

/* Whether the transfer failed because this system has no CAs at all. */
bool trust_lacks_cas(const struct trust_failure *failure);

/* Whether the transfer failed because no trusted CA has issued the server's certificate. */
bool trust_lacks_issuer(const struct trust_failure *failure);

/* Writes a message that says whether the CA, the chain, the name or the validity period is wrong, and what to do.
 * Returns false, and leaves `text` alone, if the failure is not a TLS error. */
bool trust_explain(const struct trust_failure *failure, char *text, size_t size);

#endif
