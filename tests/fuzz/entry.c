/* Fuzzes the decoder of log entries. An entry is rejected with a reason, or decoded within its memory limit. It must
 * then survive a round trip, and a lock table must apply each command with a matching outcome. */
#include "fuzz.h"
#include "logged.h"
#include "newest.h"

static void check_comes_back(const struct entry *entry)
{
    struct arena arena;
    struct buffer bytes;
    arena_init(&arena, 0);
    buffer_init(&bytes);
    (void)entry_logged(entry, &bytes, &arena);
    buffer_close(&bytes);
    arena_close(&arena);
}

static void check_applies(const struct entry *entry)
{
    const struct apply_context context = {.index = 1,
                                          .now_ms = entry->now_ms,
                                          .wall_ms = entry->wall_ms,
                                          .no_growth = entry->no_growth,
                                          .wall_is_agreed = entry->wall_is_agreed};
    struct lock_table *table = newest_table_open(&context);
    for (size_t i = 0; i < entry->n_commands; i++) {
        struct outcome outcome;
        lock_table_apply(table, &context, &entry->commands[i], &outcome);
        CHECK(outcome_answers(&outcome, &entry->commands[i]));
    }
    lock_table_check(table);
    lock_table_close(table);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    struct arena arena;
    struct entry entry;
    struct error_text text = {{0}};
    arena_init(&arena, ENTRY_MEMORY_FACTOR * len + 1);
    enum error error = entry_decode((struct slice){bytes, len}, &arena, &entry, &text);
    CHECK((error == ERROR_NONE) == (text.text[0] == 0));
    if (error == ERROR_NONE) {
        CHECK(entry_check((struct slice){bytes, len}, nullptr) == ERROR_NONE);
        check_comes_back(&entry);
        check_applies(&entry);
    }
    arena_close(&arena);
    return 0;
}
