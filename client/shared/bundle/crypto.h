/* crypto: secrets, hashes and certificates, by GnuTLS or OpenSSL. */
#ifndef BATON_SHARED_BUNDLE_CRYPTO_H
#define BATON_SHARED_BUNDLE_CRYPTO_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    CRYPTO_DIGEST_TEXT_BYTES = 65,
    CRYPTO_SECRET_TEXT_BYTES = 45,
    CRYPTO_PEM_BYTES = 16384,
    CRYPTO_SERIAL_BYTES = 16
};

/* In hexadecimal. Exits if the library fails. */
void crypto_sha256(const void *bytes, size_t len, char text[CRYPTO_DIGEST_TEXT_BYTES]);
/* 32 random bytes in base64. Exits if the library fails. */
void crypto_secret(char text[CRYPTO_SECRET_TEXT_BYTES]);

struct crypto_request {
    const char *common_name;
    const char *const *names; /* host names and IP addresses, ended by NULL. NULL: the result is a CA */
    int64_t from_s, until_s;
    const char *ca, *ca_key; /* PEM. NULL: the result is self-signed */
    const char *key;         /* PEM. NULL: a new one */
};

struct crypto_pair {
    char certificate[CRYPTO_PEM_BYTES], key[CRYPTO_PEM_BYTES];
};

/* Creates a P-256 key and its certificate in a zeroed pair. The caller ensures that the CA's key matches the CA. */
bool crypto_issue(const struct crypto_request *request, struct crypto_pair *pair);

/* The host names and IP addresses of the first certificate in `pem`, each followed by a comma. */
bool crypto_list_names(const char *pem, char names[CRYPTO_PEM_BYTES]);

/* Each backend also provides these two. */
bool crypto_random(unsigned char *bytes, size_t len);
bool crypto_digest(const void *bytes, size_t len, unsigned char digest[CRYPTO_DIGEST_TEXT_BYTES / 2]);

#endif
