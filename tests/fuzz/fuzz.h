/* fuzz: each file is one fuzz target. libFuzzer calls it with generated inputs, and replay.c with the stored ones. A
 * target passes the input to production code, and CHECKs what must hold for any bytes.
 *
 * Where a format has a checksum, the target replaces a zero there with the correct value. Otherwise almost no input
 * would pass the checksum test. */
#ifndef BATON_TESTS_FUZZ_FUZZ_H
#define BATON_TESTS_FUZZ_FUZZ_H

#include <stddef.h>
#include <stdint.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len); /* always 0 */

#endif
