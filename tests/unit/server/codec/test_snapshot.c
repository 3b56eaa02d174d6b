/* Tests the snapshot codec alone, with the fake table (fake_table.h) instead of the core's. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/limits.h"
#include "chunks.h"
#include "codec/snapshot.h"
#include "core/model/feature_version.h"
#include "sample.h"

static void fix_two_schedules(struct chunks *f)
{
    f->snapshot.schedules = image_two_schedules(&f->arena);
    f->snapshot.count = 2;
}

static void encoding_gives_the_golden_chunks_and_they_decode_to_the_same(void **state)
{
    struct chunks *f = *state;
    fix_two_schedules(f);
    assert_comes_back(f);
    assert_int_equal(f->n_chunks, 2);
    assert_golden("snapshot_table", buffer_slice(&f->chunks[0]));
    assert_golden("snapshot_schedules", buffer_slice(&f->chunks[1]));
}

static void an_empty_table_is_one_chunk(void **state)
{
    struct chunks *f = *state;
    assert_comes_back(f);
    assert_int_equal(f->n_chunks, 1);
}

static void long_schedules_fill_chunks_up_to_the_target_and_none_is_split(void **state)
{
    struct chunks *f = *state;
    const size_t count = 40;
    f->snapshot.table.rules_version = RULES_VERSION_GROUPS; /* the longest schedule has a group */
    struct schedule_image *schedules = arena_alloc(&f->arena, count * sizeof *schedules);
    for (size_t i = 0; i < count; i++) {
        image_longest_schedule(&f->arena, 1, &schedules[i]);
        schedules[i].n_firings = LIMIT_FIRINGS_ASSURED; /* so that several fit a chunk */
        schedules[i].n_occurrences = LIMIT_OCCURRENCES_PER_SCHEDULE;
    }
    f->snapshot.schedules = schedules;
    f->snapshot.count = 1;
    assert_comes_back(f);
    size_t one = f->chunks[1].len;
    f->snapshot.count = count;
    assert_comes_back(f);
    size_t in_a_chunk = LIMIT_SNAPSHOT_CHUNK_TARGET_BYTES / one;
    assert_true(in_a_chunk > 1);
    assert_int_equal(f->n_chunks, 1 + (count + in_a_chunk - 1) / in_a_chunk);
    for (size_t i = 1; i + 1 < f->n_chunks; i++) {
        assert_int_equal(f->chunks[i].len, in_a_chunk * one);
    }
}

/* A schedule with all slots taken and every field at its maximum exceeds the target size of a chunk. It gets a chunk of
 * its own, which stays within the hard limit. */
static void the_longest_schedule_there_can_be_fits_a_chunk(void **state)
{
    struct chunks *f = *state;
    struct schedule_image *schedules = arena_alloc(&f->arena, 4 * sizeof *schedules);
    f->snapshot.table.rules_version = RULES_VERSION_GROUPS;
    schedules[0] = schedules[3] = (struct schedule_image){.id = slice_of("a")};
    image_longest_schedule(&f->arena, LIMIT_SLOTS, &schedules[1]);
    image_longest_schedule(&f->arena, LIMIT_SLOTS, &schedules[2]);
    f->snapshot.schedules = schedules;
    f->snapshot.count = 4;
    assert_comes_back(f);
    assert_int_equal(f->n_chunks, 5);
    assert_int_equal(f->chunks[1].len, f->chunks[4].len);
    assert_int_equal(f->chunks[2].len, f->chunks[3].len);
    assert_uint_in_range(f->chunks[2].len, 3 * LIMIT_SNAPSHOT_CHUNK_BYTES / 4, LIMIT_SNAPSHOT_CHUNK_BYTES);
}

static void the_shortest_schedules_fit_the_memory_of_a_chunk(void **state)
{
    struct chunks *f = *state;
    const size_t count = 50000;
    struct schedule_image *schedules = arena_alloc(&f->arena, count * sizeof *schedules);
    for (size_t i = 0; i < count; i++) {
        schedules[i] = (struct schedule_image){.id = slice_of("a")};
    }
    f->snapshot.schedules = schedules;
    f->snapshot.count = count;
    assert_comes_back(f);
    assert_true(f->n_chunks > 2);
}

/* A cut between two schedules is detected only at the end, because the first chunk announces their number. */
static void every_truncation_is_refused(void **state)
{
    struct chunks *f = *state;
    fix_two_schedules(f);
    chunks_encode(f);
    for (size_t which = 0; which < f->n_chunks; which++) {
        for (size_t len = 0; len < f->chunks[which].len; len++) {
            uint8_t *copy = exact_copy(f->chunks[which].base, len);
            struct lock_table table = {0};
            assert_int_equal(chunks_decode_with(f, &table, which, (struct slice){.base = copy, .len = len}),
                             ERROR_CORRUPT);
            free(copy);
        }
    }
}

static void every_altered_byte_is_refused_or_loads_within_bounds(void **state)
{
    struct chunks *f = *state;
    fix_two_schedules(f);
    chunks_encode(f);
    for (size_t which = 0; which < f->n_chunks; which++) {
        size_t len = f->chunks[which].len;
        for (size_t at = 0; at < len; at++) {
            for (unsigned flip = 1; flip < 256; flip++) {
                uint8_t *copy = exact_copy(f->chunks[which].base, len);
                copy[at] ^= (uint8_t)flip;
                struct lock_table table = {0};
                enum error error = chunks_decode_with(f, &table, which, (struct slice){.base = copy, .len = len});
                assert_true(error == ERROR_NONE || error == ERROR_CORRUPT || error == ERROR_VERSION);
                assert_true(table.taken <= f->snapshot.count);
                free(copy);
            }
        }
    }
}

static void chunks_out_of_order_missing_or_twice_are_refused(void **state)
{
    struct chunks *f = *state;
    fix_two_schedules(f);
    chunks_encode(f);
    struct slice first = buffer_slice(&f->chunks[0]);
    struct slice second = buffer_slice(&f->chunks[1]);
    struct lock_table table = {0};
    assert_int_equal(chunks_decode_with(f, &table, 0, second), ERROR_CORRUPT);
    assert_int_equal(chunks_decode_with(f, &table, 1, first), ERROR_CORRUPT);
    assert_int_equal(chunks_decode_with(f, &table, 0, slice_of("")), ERROR_CORRUPT);
    assert_int_equal(chunks_decode_with(f, &table, 1, slice_of("")), ERROR_CORRUPT);
    assert_int_equal(table.taken, 0);
    f->n_chunks = 1;
    assert_int_equal(chunks_decode(f, &table), ERROR_CORRUPT);
    f->n_chunks = 0;
    assert_int_equal(chunks_decode(f, &table), ERROR_CORRUPT);
    f->n_chunks = 3;
    buffer_append_slice(&f->chunks[2], second);
    assert_int_equal(chunks_decode(f, &table), ERROR_CORRUPT);
    assert_int_equal(table.taken, 2);
}

static void a_chunk_over_its_bound_is_refused_unread(void **state)
{
    struct chunks *f = *state;
    chunks_encode(f);
    struct lock_table table = {0};
    struct slice nowhere = {.base = (const uint8_t *)"", .len = LIMIT_SNAPSHOT_CHUNK_BYTES + 1};
    assert_int_equal(chunks_decode_with(f, &table, 0, nowhere), ERROR_CORRUPT);
}

/* Decodes the snapshot with a modified first chunk, as a later build might write it: `more` is appended, and the byte
 * at `at` (unless 0) is set to `value`. */
static enum error decode_table(struct chunks *f, size_t at, uint8_t value, const char *more, size_t more_len)
{
    chunks_encode(f);
    struct buffer chunk;
    buffer_init(&chunk);
    buffer_append_slice(&chunk, buffer_slice(&f->chunks[0]));
    buffer_append(&chunk, more, more_len);
    if (at > 0) {
        chunk.base[at] = value;
    }
    struct lock_table table = {0};
    enum error error = chunks_decode_with(f, &table, 0, buffer_slice(&chunk));
    buffer_close(&chunk);
    return error;
}

/* Decodes a snapshot that announces two schedules, with the hand-written `chunk` in place of chunk 1. */
static enum error decode_schedules(struct chunks *f, const char *chunk, size_t len)
{
    fix_two_schedules(f);
    chunks_encode(f);
    struct lock_table table = {0};
    enum error error = chunks_decode_with(f, &table, 1, (struct slice){.base = (const uint8_t *)chunk, .len = len});
    assert_int_equal(table.taken, 0);
    return error;
}
#define DECODE_SCHEDULES(f, chunk) decode_schedules(f, chunk, sizeof(chunk) - 1)

static void unknown_fields_give_a_version_error(void **state)
{
    struct chunks *f = *state;
    const size_t format = 3; /* the format's offset, after two tags and a length */
    const size_t rules = 5;
    assert_int_equal(decode_table(f, 0, 0, "", 0), ERROR_NONE);
    assert_int_equal(decode_table(f, format, SNAPSHOT_FORMAT_NEWEST + 1, "", 0), ERROR_VERSION);
    assert_int_equal(decode_table(f, format, 0, "", 0), ERROR_CORRUPT);
    assert_int_equal(decode_table(f, rules, (uint8_t)(rules_version_newest() + 1), "", 0), ERROR_VERSION);
    assert_int_equal(decode_table(f, 0, 0, "\x7a\0", 2), ERROR_VERSION);
    /* Unknown fields: first in a schedule, then in its policy and its last success. */
    assert_int_equal(DECODE_SCHEDULES(f, "\x12\x09\x0a\1a\x18\0\x20\0\x7a\0"), ERROR_VERSION);
    assert_int_equal(DECODE_SCHEDULES(f, "\x12\x1b\x0a\1a\x18\0\x20\0\x42\x12"
                                         "\x0a\x0c\x08\0\x10\0\x18\1\x20\0\x28\1\x30\1\x10\5\x78\1"),
                     ERROR_VERSION);
    assert_int_equal(DECODE_SCHEDULES(f, "\x12\x1b\x0a\1a\x18\0\x20\0\x42\x12"
                                         "\x0a\x0e\x08\0\x10\0\x18\1\x20\0\x28\1\x30\1\x38\1\x10\5"),
                     ERROR_CORRUPT); /* the description has the wrong wire type */
    assert_int_equal(DECODE_SCHEDULES(f, "\x12\x1b\x0a\1a\x18\0\x20\0\x42\x12"
                                         "\x0a\x0e\x08\0\x10\0\x18\1\x20\0\x28\1\x30\1\x78\1\x10\5"),
                     ERROR_VERSION);
    assert_int_equal(DECODE_SCHEDULES(f, "\x12\x0f\x0a\1a\x18\0\x20\0\x4a\6\x08\1\x10\1\x78\1"), ERROR_VERSION);
}

/* Each round makes a different string invalid. */
static void a_string_that_breaks_the_rules_of_the_contract_is_refused(void **state)
{
    struct chunks *f = *state;
    for (int which = 0; which < 10; which++) {
        fix_two_schedules(f);
        struct schedule_image *schedule = (struct schedule_image *)&f->snapshot.schedules[1];
        struct run_image *run = (struct run_image *)&schedule->runs[0];
        struct slice *strings[] = {&run->holder,
                                   &run->occurrence,
                                   &run->idempotency_key,
                                   &run->actor,
                                   &run->reason,
                                   &schedule->id,
                                   &schedule->policy.policy.description,
                                   (struct slice *)&schedule->occurrences[0].name,
                                   (struct slice *)&schedule->grants[0].metadata};
        if (which < 9) {
            *strings[which] = slice_of("{\xff }");
        }
        chunks_encode(f);
        struct lock_table table = {0};
        assert_int_equal(chunks_decode(f, &table), which < 9 ? ERROR_CORRUPT : ERROR_NONE);
        assert_int_equal(table.taken, which < 9 ? 1 : 2);
    }
}

/* A loaded policy must be safe to render, and its grants must stay within the limits that memory accounting assumes. */
static void a_policy_out_of_its_ranges_is_refused(void **state)
{
    struct chunks *f = *state;
    for (int which = 0; which < 9; which++) {
        fix_two_schedules(f);
        struct policy *policy = &((struct schedule_image *)&f->snapshot.schedules[1])->policy.policy;
        uint64_t *numbers[] = {&policy->estimate_ms, &policy->margin_ms, &policy->max_ttl_ms, &policy->min_hold_ms};
        uint32_t *counts[] = {&policy->slots, &policy->max_attempts};
        if (which < 4) {
            *numbers[which] = UINT64_MAX;
        } else if (which < 8) {
            *counts[which / 2 - 2] = which % 2 == 0 ? 0 : UINT32_MAX;
        }
        chunks_encode(f);
        struct lock_table table = {0};
        assert_int_equal(chunks_decode(f, &table), which < 8 ? ERROR_CORRUPT : ERROR_NONE);
        assert_int_equal(table.taken, which < 8 ? 1 : 2);
    }
}

static void a_schedule_that_the_table_refuses_ends_the_load(void **state)
{
    struct chunks *f = *state;
    fix_two_schedules(f);
    chunks_encode(f);
    struct lock_table table = {.answer = ERROR_CORRUPT};
    assert_int_equal(chunks_decode(f, &table), ERROR_CORRUPT);
    assert_int_equal(table.taken, 1);
}

static void a_failure_of_the_tables_final_check_fails_the_load(void **state)
{
    struct chunks *f = *state;
    fix_two_schedules(f);
    chunks_encode(f);
    struct lock_table table = {.end_answer = ERROR_CORRUPT};
    assert_int_equal(chunks_decode(f, &table), ERROR_CORRUPT);
    assert_int_equal(table.taken, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define TEST(name) cmocka_unit_test_setup_teardown(name, chunks_setup, chunks_teardown)
        TEST(encoding_gives_the_golden_chunks_and_they_decode_to_the_same),
        TEST(an_empty_table_is_one_chunk),
        TEST(long_schedules_fill_chunks_up_to_the_target_and_none_is_split),
        TEST(the_longest_schedule_there_can_be_fits_a_chunk),
        TEST(the_shortest_schedules_fit_the_memory_of_a_chunk),
        TEST(every_truncation_is_refused),
        TEST(every_altered_byte_is_refused_or_loads_within_bounds),
        TEST(chunks_out_of_order_missing_or_twice_are_refused),
        TEST(a_chunk_over_its_bound_is_refused_unread),
        TEST(unknown_fields_give_a_version_error),
        TEST(a_string_that_breaks_the_rules_of_the_contract_is_refused),
        TEST(a_policy_out_of_its_ranges_is_refused),
        TEST(a_schedule_that_the_table_refuses_ends_the_load),
        TEST(a_failure_of_the_tables_final_check_fails_the_load),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
