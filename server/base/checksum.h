/* checksum: wrappers for XXH3 from libxxhash. These checksums detect accidental damage, not forgery; peers use an HMAC
 * for that. */
#ifndef BATON_BASE_CHECKSUM_H
#define BATON_BASE_CHECKSUM_H

#include <stddef.h>
#include <stdint.h>

/* 128 bits in their canonical byte order: equal on every machine, printable, comparable with memcmp. */
struct digest128 {
    uint8_t bytes[16];
};

uint64_t checksum_64(const void *bytes, size_t len);
/* The checksum of two pieces, as if they were concatenated. */
uint64_t checksum_64_joined(const void *first, size_t first_len, const void *second, size_t second_len);
/* A checksum that depends on `seed`, for hash tables whose keys clients choose. A client that doesn't know the seed
 * cannot construct collisions. */
uint64_t checksum_64_seeded(const void *bytes, size_t len, uint64_t seed);
struct digest128 checksum_128(const void *bytes, size_t len);
bool digest128_equal(const struct digest128 *a, const struct digest128 *b);

/* Writes the digest as 32 lower-case hexadecimal digits and a NUL byte. */
void digest128_print(const struct digest128 *digest, char text[33]);

#endif
