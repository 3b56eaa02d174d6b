/* TCP ports that no concurrent test can take.
 *
 * A listener on port 0 has its port on one address only, and only until it closes. That is not enough for a test that expects a
 * refusal, listens on several addresses, or listens again. */
#ifndef BATON_TESTS_PORTS_H
#define BATON_TESTS_PORTS_H

#include <stdint.h>

/* A port that is free on every address, and reserved until this process ends. */
uint16_t port_reserve(void);

#endif
