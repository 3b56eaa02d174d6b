/* replay: applies recordings (recording.h) to the lock table, and checks that the state is as it was recorded.
 *
 *   replay FILE...
 *
 * A failure means that a log of an earlier release now gives another state. Mend the product, and never the
 * recording. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "recording.h"

#include "codec/entry.h"
#include "codec/snapshot.h"
#include "core/ledger/lost_periods.h"
#include "core/lock_table.h"

struct replay {
    struct lock_table *table;
    uint64_t index;        /* of the last entry */
    uint64_t sound_index;  /* of the last entry after which the digest was right */
    struct error_text why; /* set by a function that returns an error */
};

static enum error apply_entry(struct replay *replay, struct slice bytes)
{
    struct arena arena;
    struct entry entry;
    arena_init(&arena, 0);
    replay->index++;
    enum error error = entry_decode(bytes, &arena, &entry, &replay->why);
    if (error == ERROR_NONE) {
        const struct apply_context context = {.index = replay->index,
                                              .now_ms = entry.now_ms,
                                              .wall_ms = entry.wall_ms,
                                              .no_growth = entry.no_growth,
                                              .wall_is_agreed = entry.wall_is_agreed};
        lock_table_advance(replay->table, &context);
        for (size_t i = 0; i < entry.n_commands; i++) {
            struct outcome outcome;
            lock_table_apply(replay->table, &context, &entry.commands[i], &outcome);
        }
    }
    arena_close(&arena);
    return error;
}

static enum error compare_digest(struct replay *replay, struct slice recorded)
{
    const struct digest128 digest = lock_table_digest(replay->table);
    if (!slice_equal(recorded, (struct slice){digest.bytes, sizeof digest.bytes})) {
        return error_set(&replay->why, ERROR_CORRUPT, "the state has another digest; it was right after entry %" PRIu64,
                         replay->sound_index);
    }
    replay->sound_index = replay->index;
    return ERROR_NONE;
}

static enum error reload(struct replay *replay)
{
    struct lock_table *loaded = lock_table_open();
    struct lock_table_snapshot *snapshot = lock_table_take_snapshot(replay->table);
    struct snapshot_encoder *encoder = snapshot_encoder_open(snapshot);
    struct snapshot_decoder *decoder = snapshot_decoder_open(loaded);
    struct buffer chunk = {};
    enum error error = ERROR_NONE;
    while (error == ERROR_NONE && snapshot_encoder_next(encoder, &chunk)) {
        error = snapshot_decoder_chunk(decoder, buffer_slice(&chunk), &replay->why);
    }
    if (error == ERROR_NONE) {
        error = snapshot_decoder_finish(decoder, &replay->why);
    }
    buffer_close(&chunk);
    snapshot_decoder_close(decoder);
    snapshot_encoder_close(encoder);
    lock_table_release_snapshot(replay->table, snapshot);
    lock_table_close(replay->table);
    replay->table = loaded;
    return error;
}

static enum error play_record(struct replay *replay, enum record_kind kind, struct slice body)
{
    switch (kind) {
    case RECORD_ENTRY:
        return apply_entry(replay, body);
    case RECORD_DIGEST:
        return compare_digest(replay, body);
    case RECORD_RELOAD:
        return reload(replay);
    case RECORD_RESTORE:
        CHECK(body.len == sizeof(int64_t));
        lost_periods_note_restore(replay->table, (int64_t)bytes_get_u64(body.base));
        return ERROR_NONE;
    }
    return error_set(&replay->why, ERROR_INVALID, "a record has an unknown kind");
}

static enum error play_records(struct replay *replay, FILE *file)
{
    static uint8_t body[LIMIT_ENTRY_BYTES];
    uint8_t header[RECORD_HEADER_BYTES];
    while (fread(header, sizeof header, 1, file) == 1) {
        size_t len = bytes_get_u32(header + 1);
        if (len > sizeof body || fread(body, 1, len, file) != len) {
            return error_set(&replay->why, ERROR_INVALID, "a record has a wrong length");
        }
        enum error error = play_record(replay, header[0], (struct slice){body, len});
        if (error != ERROR_NONE) {
            return error;
        }
    }
    if (replay->index == 0 || replay->sound_index != replay->index) {
        return error_set(&replay->why, ERROR_INVALID, "the recording does not end with a digest");
    }
    return ERROR_NONE;
}

static bool play_file(const char *path)
{
    FILE *file = fopen(path, "rbe");
    if (file == nullptr) {
        perror(path);
        return false;
    }
    struct replay replay = {.table = lock_table_open()};
    bool has_passed = play_records(&replay, file) == ERROR_NONE;
    (void)printf("%s: entry %" PRIu64 ": %s\n", path, replay.index, has_passed ? "ok" : replay.why.text);
    (void)fflush(stdout);
    lock_table_close(replay.table);
    (void)fclose(file);
    return has_passed;
}

int main(int argc, char **argv)
{
    if (argc < 2) {
        (void)fprintf(stderr, "usage: replay FILE...\n");
        return 64;
    }
    bool has_passed = true;
    for (int i = 1; i < argc; i++) {
        has_passed &= play_file(argv[i]);
    }
    return has_passed ? EXIT_SUCCESS : EXIT_FAILURE;
}
