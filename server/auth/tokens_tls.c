/* tokens_tls: SHA-256 and constant-time comparison, with GnuTLS. Neither can fail because of its input. */
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>

#include "auth/tokens.h"

void token_digest(struct slice secret, uint8_t digest[TOKEN_DIGEST_BYTES])
{
    CHECK(gnutls_hash_fast(GNUTLS_DIG_SHA256, secret.base, secret.len, digest) == 0);
}

bool token_digests_equal(const uint8_t a[TOKEN_DIGEST_BYTES], const uint8_t b[TOKEN_DIGEST_BYTES])
{
    return gnutls_memcmp(a, b, TOKEN_DIGEST_BYTES) == 0;
}
