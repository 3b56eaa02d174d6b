/* crypto: random secrets, SHA-256 and X.509 certificates. The build selects GnuTLS or OpenSSL as the backend. */
#ifndef BATON_SHARED_BUNDLE_CRYPTO_H
#define BATON_SHARED_BUNDLE_CRYPTO_H

#include <stddef.h>
#include <stdint.h>

enum {
    CRYPTO_DIGEST_TEXT_BYTES = 65,
    CRYPTO_SECRET_TEXT_BYTES = 45,
    CRYPTO_PEM_BYTES = 16384,
    CRYPTO_SERIAL_BYTES = 16
};

/* Writes the SHA-256 of `bytes` to `text` in hexadecimal. Exits if the TLS library fails. */
void crypto_sha256(const void *bytes, size_t len, char text[CRYPTO_DIGEST_TEXT_BYTES]);
/* Writes a new secret to `text`: 32 random bytes in base64. Exits if the TLS library fails. */
void crypto_secret(char text[CRYPTO_SECRET_TEXT_BYTES]);

struct crypto_request {
    const char *common_name;
    const char *const *names; /* host names and IP addresses, ended by NULL; NULL for a CA certificate */
    int64_t from_s, until_s;
    const char *ca, *ca_key; /* the signer's certificate and key in PEM; NULL for a self-signed certificate */
    const char *key;         /* the private key to certify, in PEM; NULL to generate one */
};

struct crypto_pair {
    char certificate[CRYPTO_PEM_BYTES], key[CRYPTO_PEM_BYTES];
};

/* Issues a certificate for `request->key` or a new P-256 key, and writes both as PEM to `pair`, which must be zeroed.
 * The caller must ensure that `request->ca_key` is the key of `request->ca`. */
bool crypto_issue(const struct crypto_request *request, struct crypto_pair *pair);

/* Writes the host names and IP addresses of the first certificate in `pem` to `names`, each followed by a comma. */
bool crypto_list_names(const char *pem, char names[CRYPTO_PEM_BYTES]);

/* The primitives that crypto.c builds on. Each backend implements both. */
bool crypto_random(unsigned char *bytes, size_t len);
bool crypto_digest(const void *bytes, size_t len, unsigned char digest[CRYPTO_DIGEST_TEXT_BYTES / 2]);

#endif
