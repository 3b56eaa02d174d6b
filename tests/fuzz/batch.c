/* Fuzzes the batch of operations that a follower forwards to the leader. Each accepted operation must fit into a log
 * entry, and applying it must give the follower an outcome that matches the command. */
#include "base/limits.h"
#include "codec/entry.h"
#include "codec/frame.h"
#include "fuzz.h"
#include "newest.h"

static void check_proposed(const struct command *command)
{
    const struct entry entry = {.rules_version = rules_version_newest()};
    struct entry_commands commands = {0};
    CHECK(entry_commands_add(&commands, command));
    struct buffer bytes;
    buffer_init(&bytes);
    entry_encode_with(&entry, &commands, &bytes);
    CHECK(bytes.len <= entry_overhead() + commands.bytes.len);
    buffer_close(&commands.bytes);
    buffer_close(&bytes);
}

static void check_answered(const struct command *command, const struct outcome *outcome)
{
    const struct frame_operation_result result = {.number = 1, .status = OPERATION_APPLIED, .outcome = *outcome};
    const struct frame answer = {.kind = FRAME_OUTCOMES, .outcomes = {.results = &result, .n_results = 1}};
    struct arena arena;
    struct buffer body;
    struct frame decoded;
    buffer_init(&body);
    frame_encode(&answer, &body);
    arena_init(&arena, frame_memory_factor(FRAME_OUTCOMES) * body.len);
    CHECK(frame_decode(FRAME_OUTCOMES, buffer_slice(&body), &arena, &decoded, nullptr) == ERROR_NONE);
    CHECK(outcome_answers(&decoded.outcomes.results[0].outcome, command));
    buffer_close(&body);
    arena_close(&arena);
}

static void check_applied(const struct frame_operations *operations)
{
    const struct apply_context context = {.index = 1, .now_ms = 1000, .wall_ms = 1772330400000};
    struct lock_table *table = newest_table_open(&context);
    struct outcome outcome;
    for (size_t i = 0; i < operations->n_operations; i++) {
        const struct command *command = &operations->operations[i].command;
        check_proposed(command);
        lock_table_apply(table, &context, command, &outcome);
        check_answered(command, &outcome);
    }
    lock_table_check(table);
    lock_table_close(table);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    struct arena arena;
    struct frame frame;
    if (len > LIMIT_FRAME_OPERATIONS_BYTES) {
        return 0;
    }
    arena_init(&arena, frame_memory_factor(FRAME_OPERATIONS) * len + 1);
    if (frame_decode(FRAME_OPERATIONS, (struct slice){bytes, len}, &arena, &frame, nullptr) == ERROR_NONE) {
        check_applied(&frame.operations);
    }
    arena_close(&arena);
    return 0;
}
