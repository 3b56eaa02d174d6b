/* Backup files: their golden bytes, and the refusal of a truncated, altered or extended file. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/checksum.h"
#include "codec/backup.h"
#include "core/model/feature_version.h"
#include "sample.h"
#include "shared/backup/framing.h"

#define HEAD_BYTES 56u

struct file {
    struct buffer bytes;
    size_t at;
};

static enum error file_read(void *arg, void *base, size_t len, size_t *got, struct error_text *text)
{
    struct file *file = arg;
    size_t left = file->bytes.len - file->at;
    (void)text;
    *got = len < left ? len : left;
    memcpy(base, file->bytes.base + file->at, *got);
    file->at += *got;
    return ERROR_NONE;
}

static void apply(struct lock_table *table, uint64_t index, const struct command *command)
{
    const struct apply_context context = {.index = index, .now_ms = 1000 * index, .wall_ms = 1772330400000};
    struct outcome outcome;
    lock_table_advance(table, &context);
    lock_table_apply(table, &context, command, &outcome);
    assert_int_equal(outcome.code, OUTCOME_DONE);
}

/* Builds a table that encodes to four chunks: its counters, a group, a freeze, and two schedules. */
static struct lock_table *make_table(void)
{
    struct lock_table *table = lock_table_open();
    const struct command commands[] = {
        {.kind = COMMAND_RULES, .rules = {.version = RULES_VERSION_GROUPS}},
        {.kind = COMMAND_PUT_GROUP, .put_group = {.name = slice_of("db"), .slots = 2}},
        {.kind = COMMAND_ACQUIRE,
         .acquire = {.schedule_id = slice_of("nightly-backup"),
                     .holder = slice_of("host-a"),
                     .idempotency_key = slice_of("k1"),
                     .has_ttl = true,
                     .ttl_ms = 600000}},
        {.kind = COMMAND_ACQUIRE,
         .acquire = {.schedule_id = slice_of("reindex"),
                     .holder = slice_of("host-b"),
                     .idempotency_key = slice_of("k2"),
                     .has_ttl = true,
                     .ttl_ms = 600000}},
        {.kind = COMMAND_PUT_FREEZE,
         .put_freeze =
             {.scope = slice_of("db-*"), .actor = slice_of("ops"), .reason = slice_of("moving"), .ttl_ms = 60000}},
    };
    for (size_t i = 0; i < _Countof(commands); i++) {
        apply(table, i + 1, &commands[i]);
    }
    return table;
}

static int setup(void **state)
{
    struct file *file = calloc(1, sizeof *file);
    struct lock_table *table = make_table();
    struct lock_table_snapshot *snapshot = lock_table_take_snapshot(table);
    struct backup_head head = {.taken_wall_ms = 1772330400123, .index = 5};
    struct buffer part;
    assert_non_null(file);
    memset(head.cluster_id, 0xc1, sizeof head.cluster_id);
    struct backup_encoder *encoder = backup_encoder_open(snapshot, &head);
    buffer_init(&part);
    while (backup_encoder_next(encoder, &part)) {
        buffer_append_slice(&file->bytes, buffer_slice(&part));
    }
    assert_int_equal(part.len, 0);
    buffer_close(&part);
    backup_encoder_close(encoder);
    lock_table_release_snapshot(table, snapshot);
    lock_table_close(table);
    *state = file;
    return 0;
}

static int teardown(void **state)
{
    struct file *file = *state;
    buffer_close(&file->bytes);
    free(file);
    return 0;
}

/* Reads the backup into a scratch table. On an error, `text` names the offset. */
static enum error try_read(struct file *file, struct backup_info *info, struct error_text *text)
{
    struct lock_table *table = lock_table_open();
    const struct backup_source source = {.read = file_read, .arg = file};
    file->at = 0;
    enum error error = backup_read(&source, table, info, text);
    lock_table_close(table);
    return error;
}

static uint64_t told_offset(const struct error_text *text)
{
    static const char before[] = "offset ";
    char *end;
    assert_memory_equal(text->text, before, sizeof before - 1);
    uint64_t offset = strtoull(text->text + sizeof before - 1, &end, 10);
    assert_int_equal(*end, ':');
    return offset;
}

static void the_bytes_are_the_golden_ones_and_come_back(void **state)
{
    struct file *file = *state;
    struct lock_table *table = make_table();
    struct lock_table *copy = lock_table_open();
    const struct backup_source source = {.read = file_read, .arg = file};
    struct backup_info info;
    struct error_text text;
    assert_golden("backup", buffer_slice(&file->bytes));
    assert_int_equal(backup_read(&source, copy, &info, &text), ERROR_NONE);
    assert_int_equal(info.bytes, file->bytes.len);
    assert_int_equal(info.chunks, 4);
    assert_int_equal(info.head.index, 5);
    assert_int_equal(info.head.taken_wall_ms, 1772330400123);
    assert_int_equal(info.head.cluster_id[15], 0xc1);
    struct digest128 a = lock_table_digest(table);
    struct digest128 b = lock_table_digest(copy);
    assert_true(digest128_equal(&a, &b));
    lock_table_close(table);
    lock_table_close(copy);
}

static void every_truncation_is_refused_where_it_is(void **state)
{
    struct file *file = *state;
    struct backup_info info;
    struct error_text text;
    size_t whole = file->bytes.len;
    for (size_t len = 0; len < whole; len++) {
        file->bytes.len = len;
        assert_int_equal(try_read(file, &info, &text), ERROR_CORRUPT);
        assert_int_equal(told_offset(&text), len);
    }
    file->bytes.len = whole;
    assert_int_equal(try_read(file, &info, &text), ERROR_NONE);
}

/* The error must name the offset of the part that contains the flipped byte: the head, a record, or its payload. */
static void every_flipped_byte_is_refused_near_its_place(void **state)
{
    struct file *file = *state;
    struct backup_info info;
    struct error_text text;
    for (size_t at = 0; at < file->bytes.len; at++) {
        for (unsigned bit = 1; bit < 256; bit <<= 1) {
            file->bytes.base[at] ^= (uint8_t)bit;
            assert_int_equal(try_read(file, &info, &text), ERROR_CORRUPT);
            assert_true(told_offset(&text) <= at);
            assert_true(at < HEAD_BYTES ? told_offset(&text) == 0 : told_offset(&text) >= HEAD_BYTES);
            assert_true(at - told_offset(&text) < 400);
            file->bytes.base[at] ^= (uint8_t)bit;
        }
    }
}

static void what_follows_the_end_is_refused(void **state)
{
    struct file *file = *state;
    struct backup_info info;
    struct error_text text;
    size_t len = file->bytes.len;
    buffer_append(&file->bytes, "", 1);
    assert_int_equal(try_read(file, &info, &text), ERROR_CORRUPT);
    assert_int_equal(told_offset(&text), len);
}

static void a_newer_format_is_another_version(void **state)
{
    struct file *file = *state;
    struct backup_info info;
    struct error_text text;
    bytes_put_u32(file->bytes.base + 8, BACKUP_FORMAT + 1);
    bytes_put_u64(file->bytes.base + HEAD_BYTES - 8, checksum_64(file->bytes.base, HEAD_BYTES - 8));
    assert_int_equal(try_read(file, &info, &text), ERROR_VERSION);
    assert_int_equal(told_offset(&text), 8);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
        TEST(the_bytes_are_the_golden_ones_and_come_back),
        TEST(every_truncation_is_refused_where_it_is),
        TEST(every_flipped_byte_is_refused_near_its_place),
        TEST(what_follows_the_end_is_refused),
        TEST(a_newer_format_is_another_version),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
