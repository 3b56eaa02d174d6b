#include "shared/bundle/crypto.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "shared/system/errors.h"

void crypto_sha256(const void *bytes, size_t len, char text[CRYPTO_DIGEST_TEXT_BYTES])
{
    unsigned char digest[CRYPTO_DIGEST_TEXT_BYTES / 2];
    if (!crypto_digest(bytes, len, digest)) {
        command_complain("the TLS library can't compute SHA-256");
        _exit(EXIT_OUTPUT);
    }
    for (size_t i = 0; i < sizeof digest; i++) {
        (void)snprintf(text + 2 * i, 3, "%02x", digest[i]);
    }
}

void crypto_secret(char text[CRYPTO_SECRET_TEXT_BYTES])
{
    static const char base64[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    unsigned char digits[CRYPTO_SECRET_TEXT_BYTES - sizeof "="];
    if (!crypto_random(digits, sizeof digits)) {
        command_complain("can't generate a secret: the TLS library failed");
        _exit(EXIT_OUTPUT);
    }
    digits[sizeof digits - 1] &= 0x3c; /* the last base64 digit of 32 bytes holds only four bits */
    for (size_t i = 0; i < sizeof digits; i++) {
        text[i] = base64[digits[i] % 64];
    }
    memcpy(text + sizeof digits, "=", sizeof "=");
    explicit_bzero(digits, sizeof digits);
}
