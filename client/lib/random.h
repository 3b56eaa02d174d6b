/* random: idempotency keys and jitter, for libbaton, the command and the agent. Not installed. */
#ifndef BATON_LIB_RANDOM_H
#define BATON_LIB_RANDOM_H

#include <stdbool.h>
#include <stdint.h>

enum { RANDOM_KEY_BYTES = 33 }; /* 128 bits in hexadecimal, and the terminator */

#define RANDOM_KEY_FAILED "can't generate an idempotency key: allow the getrandom system call, or provide /dev/urandom"

/* False: the system has no random source, `key` is empty and nothing may be sent. Two requests with one key share one grant,
 * so there is no weaker fallback. */
bool random_key(char key[RANDOM_KEY_BYTES]) __attribute__((warn_unused_result));

/* 0 … bound − 1, for jitter only; bound > 0. Never fails. */
uint64_t random_below(uint64_t bound);

#endif
