/* Fuzzes the snapshot loader. The input is a series of chunks, each with a two-byte length prefix. It is rejected
 * with a reason, or gives a lock table whose invariants hold. That table's own snapshot must load to an equal table,
 * and the two must stay equal as time advances. */
#include "codec/snapshot.h"
#include "base/limits.h"
#include "fuzz.h"

enum { DEADLINES = 4 }; /* time is advanced to this many of the table's deadlines */

static void check_same(struct lock_table *a, struct lock_table *b)
{
    struct digest128 first = lock_table_digest(a);
    struct digest128 second = lock_table_digest(b);
    CHECK(digest128_equal(&first, &second));
    lock_table_check(a);
    lock_table_check(b);
}

static void copy(struct lock_table *from, struct lock_table *to)
{
    struct lock_table_snapshot *snapshot = lock_table_take_snapshot(from);
    struct snapshot_encoder *encoder = snapshot_encoder_open(snapshot);
    struct snapshot_decoder *decoder = snapshot_decoder_open(to);
    struct buffer chunk;
    buffer_init(&chunk);
    while (snapshot_encoder_next(encoder, &chunk)) {
        CHECK(chunk.len <= LIMIT_SNAPSHOT_CHUNK_BYTES);
        CHECK(snapshot_decoder_chunk(decoder, buffer_slice(&chunk), nullptr) == ERROR_NONE);
    }
    CHECK(snapshot_decoder_finish(decoder, nullptr) == ERROR_NONE);
    buffer_close(&chunk);
    snapshot_decoder_close(decoder);
    snapshot_encoder_close(encoder);
    lock_table_release_snapshot(from, snapshot);
}

static void check_table(struct lock_table *table)
{
    struct lock_table *twin = lock_table_open();
    struct lock_table_counts counts;
    copy(table, twin);
    check_same(table, twin);
    lock_table_count(table, &counts);
    for (unsigned i = 1; i <= DEADLINES && lock_table_next_deadline(table) != UINT64_MAX; i++) {
        const struct apply_context context = {.index = counts.index + i, .now_ms = lock_table_next_deadline(table)};
        lock_table_advance(table, &context);
        lock_table_advance(twin, &context);
        check_same(table, twin);
    }
    lock_table_close(twin);
}

static enum error load(struct lock_table *table, struct slice input, struct error_text *text)
{
    struct snapshot_decoder *decoder = snapshot_decoder_open(table);
    enum error error = ERROR_NONE;
    while (error == ERROR_NONE && input.len >= 2) {
        size_t wanted = bytes_get_u16(input.base);
        size_t len = wanted < input.len - 2 ? wanted : input.len - 2;
        error = snapshot_decoder_chunk(decoder, (struct slice){input.base + 2, len}, text);
        input = (struct slice){input.base + 2 + len, input.len - 2 - len};
    }
    if (error == ERROR_NONE) {
        error = snapshot_decoder_finish(decoder, text);
    }
    snapshot_decoder_close(decoder);
    return error;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    struct lock_table *table = lock_table_open();
    struct error_text text = {{0}};
    enum error error = load(table, (struct slice){bytes, len}, &text);
    CHECK((error == ERROR_NONE) == (text.text[0] == 0));
    if (error == ERROR_NONE) {
        check_table(table);
    }
    lock_table_close(table);
    return 0;
}
