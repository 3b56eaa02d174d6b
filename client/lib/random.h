/* random: idempotency keys and jitter, for libbaton, the command and the agent. Not installed. */
#ifndef BATON_LIB_RANDOM_H
#define BATON_LIB_RANDOM_H

#include <stdbool.h>
#include <stdint.h>

enum { RANDOM_KEY_BYTES = 33 }; /* 128 bits in hexadecimal, and the terminator */

#define RANDOM_KEY_FAILED "can't generate an idempotency key: allow the getrandom system call, or provide /dev/urandom"

/* Generates an idempotency key. Returns false if the system has no random source; `key` is then empty, and the request
 * must not be sent. There is no weaker fallback, because two requests with the same key would share one grant. */
bool random_key(char key[RANDOM_KEY_BYTES]) __attribute__((warn_unused_result));

/* Returns a number from 0 to `bound` - 1; `bound` must not be 0. It falls back on the clock instead of failing, so use
 * it only for jitter. */
uint64_t random_below(uint64_t bound);

#endif
