/* chunks: the fixture of the snapshot codec's tests. It holds a fake snapshot (fake_table.h) and its encoded chunks,
 * and has helpers to encode and decode them. */
#ifndef BATON_TESTS_CODEC_CHUNKS_H
#define BATON_TESTS_CODEC_CHUNKS_H

#include "base/error.h"
#include "base/slice.h"
#include "fake_table.h"

#define CHUNKS 64

struct chunks {
    struct arena arena;                  /* holds the images */
    struct lock_table_snapshot snapshot; /* starts empty, at feature version 1 */
    struct buffer chunks[CHUNKS];
    size_t n_chunks;
    struct error_text text; /* the message of the last decoding error */
};

/* cmocka's setup and teardown: each test gets its own struct chunks as its state. */
int chunks_setup(void **state);
int chunks_teardown(void **state);

void chunks_encode(struct chunks *f);
/* Decodes the chunks in order, using `bytes` in place of chunk number `replaced` (CHUNKS: replace none). Stops at the
 * first error. */
enum error chunks_decode_with(struct chunks *f, struct lock_table *table, size_t replaced, struct slice bytes);
enum error chunks_decode(struct chunks *f, struct lock_table *table);
/* Encodes the snapshot, decodes it, and asserts that the result equals the original. */
void assert_comes_back(struct chunks *f);

#endif
