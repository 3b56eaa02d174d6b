/* logged: the round trip of a log entry through its encoding. */
#ifndef BATON_FUZZ_LOGGED_H
#define BATON_FUZZ_LOGGED_H

#include "codec/entry.h"

/* Encodes and decodes the entry, and checks that the copy encodes to the same bytes. Returns the copy, which points
 * into `bytes` and `arena`. */
static inline struct entry entry_logged(const struct entry *entry, struct buffer *bytes, struct arena *arena)
{
    struct entry logged;
    struct buffer again;
    buffer_init(&again);
    entry_encode(entry, bytes);
    CHECK(entry_decode(buffer_slice(bytes), arena, &logged, nullptr) == ERROR_NONE);
    entry_encode(&logged, &again);
    CHECK(slice_equal(buffer_slice(bytes), buffer_slice(&again)));
    buffer_close(&again);
    return logged;
}

#endif
