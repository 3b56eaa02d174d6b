/* record: runs one seed of the reference model (tests/contract), and writes what the lock table gets as a recording
 * (recording.h) to standard output. Fails if the model and the table disagree.
 *
 *   record VERSION plain|rolling SEED STEPS
 *
 * The linker's --wrap (CMakeLists.txt) routes the model's calls of the table through this file. */
#include <setjmp.h>
#include <stdio.h>
#include <stdlib.h>

#include "contract_core_private.h"
#include "contract_run.h"
#include "recording.h"

#include "codec/entry.h"

constexpr uint64_t DIGEST_EVERY = 10; /* entries; a digest reads the whole state, and does not compress */

/* The current entry, which is written once all of its commands are known. */
static struct entry entry;
static struct entry_commands commands;
static bool has_entry;

static void write_record(enum record_kind kind, struct slice body)
{
    uint8_t header[RECORD_HEADER_BYTES] = {kind};
    bytes_put_u32(header + 1, (uint32_t)body.len);
    CHECK(fwrite(header, sizeof header, 1, stdout) == 1 && fwrite(body.base, 1, body.len, stdout) == body.len);
}

static void write_entry(void)
{
    if (!has_entry) {
        return;
    }
    struct buffer bytes = {};
    entry_encode_with(&entry, &commands, &bytes);
    write_record(RECORD_ENTRY, buffer_slice(&bytes));
    buffer_close(&bytes);
    buffer_close(&commands.bytes);
    commands = (struct entry_commands){};
    has_entry = false;
}

static void write_digest(struct lock_table *table)
{
    const struct digest128 digest = lock_table_digest(table);
    write_record(RECORD_DIGEST, (struct slice){digest.bytes, sizeof digest.bytes});
}

/* The model also sends invalid commands, which change nothing. No log holds such a command, because the encoder fails
 * a CHECK on it. That failure is caught, and the command is left out. */
static jmp_buf refusal;
static bool is_encoding;

typeof(check_failed) __real_check_failed, __wrap_check_failed;
void __wrap_check_failed(const char *condition, const char *file, int line)
{
    if (is_encoding) {
        longjmp(refusal, 1);
    }
    __real_check_failed(condition, file, line);
}

static bool add_command(const struct command *command)
{
    is_encoding = true;
    if (setjmp(refusal) != 0) {
        is_encoding = false;
        return false;
    }
    CHECK(entry_commands_add(&commands, command));
    is_encoding = false;
    return true;
}

typeof(lock_table_advance) __real_lock_table_advance, __wrap_lock_table_advance;
void __wrap_lock_table_advance(struct lock_table *table, const struct apply_context *context)
{
    write_entry();
    if (context->index % DIGEST_EVERY == 0) {
        write_digest(table);
    }
    struct lock_table_counts counts;
    lock_table_count(table, &counts);
    entry = (struct entry){.rules_version = counts.rules_version,
                           .now_ms = context->now_ms,
                           .wall_ms = context->wall_ms,
                           .no_growth = context->no_growth,
                           .wall_is_agreed = context->wall_is_agreed};
    has_entry = true;
    __real_lock_table_advance(table, context);
}

typeof(lock_table_apply) __real_lock_table_apply, __wrap_lock_table_apply;
void __wrap_lock_table_apply(struct lock_table *table, const struct apply_context *context,
                             const struct command *command, struct outcome *outcome)
{
    bool is_added = add_command(command);
    __real_lock_table_apply(table, context, command, outcome);
    CHECK(is_added || outcome->code == OUTCOME_INVALID_FIELD);
}

typeof(contract_core_reload) __real_contract_core_reload, __wrap_contract_core_reload;
void __wrap_contract_core_reload(struct contract_core *core, struct contract_text *text)
{
    write_entry();
    write_record(RECORD_RELOAD, slice_of(""));
    __real_contract_core_reload(core, text);
}

typeof(contract_core_restore) __real_contract_core_restore, __wrap_contract_core_restore;
void __wrap_contract_core_restore(struct contract_core *core, int64_t wall_ms)
{
    uint8_t body[sizeof wall_ms];
    bytes_put_u64(body, (uint64_t)wall_ms);
    write_entry();
    write_record(RECORD_RESTORE, (struct slice){body, sizeof body});
    __real_contract_core_restore(core, wall_ms);
}

/* Ends the recording with an upgrade to the next feature version, because that too can change the state. */
typeof(contract_core_close) __real_contract_core_close, __wrap_contract_core_close;
void __wrap_contract_core_close(struct contract_core *core)
{
    struct lock_table_counts counts;
    struct outcome outcome;
    lock_table_count(core->table, &counts);
    const struct command upgrade = {.kind = COMMAND_RULES, .rules = {.version = counts.rules_version + 1}};
    core->context.index++;
    __wrap_lock_table_advance(core->table, &core->context);
    __wrap_lock_table_apply(core->table, &core->context, &upgrade, &outcome);
    write_entry();
    write_digest(core->table);
    __real_contract_core_close(core);
}

int main(int argc, char **argv)
{
    if (argc != 5) {
        (void)fprintf(stderr, "usage: record VERSION plain|rolling SEED STEPS\n");
        return 64;
    }
    const struct contract_profile profile = {.rules = (uint32_t)strtoul(argv[1], nullptr, 10),
                                             .is_rolling = strcmp(argv[2], "rolling") == 0};
    struct contract_steps steps = {};
    struct contract_tally tally = {};
    bool are_equal =
        contract_run_seed(strtoull(argv[3], nullptr, 10), profile, strtoul(argv[4], nullptr, 10), &steps, &tally);
    contract_steps_close(&steps);
    return are_equal && fflush(stdout) == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
