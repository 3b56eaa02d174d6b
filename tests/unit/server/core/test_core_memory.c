/* Measures the memory of a held lock as the allocator counts it: all blocks, indexes and heaps, minus its strings. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <malloc.h>
#include <stdio.h>
#include <string.h>

#include "fixture.h"

#define WANTED_BYTES 120u

static size_t used_bytes(void)
{
    struct mallinfo2 info = mallinfo2();
    return info.uordblks + info.hblkhd;
}

struct crowd {
    unsigned locks;
    unsigned holders;
    unsigned stride; /* the step between ids, which sets the insertion order; coprime to `locks` */
};

/* Uses ids and holders that are typical of a large installation, and idempotency keys as a node generates them. */
static void expect_small_locks(struct crowd crowd)
{
    struct lock_table *table = lock_table_open();
    size_t empty = used_bytes();
    if (empty == 0) {
        lock_table_close(table);
        skip(); /* a sanitizer's allocator reports nothing to mallinfo2 */
    }
    struct apply_context context = {.now_ms = 400ull * 24 * HOUR_MS, .wall_ms = 1800000000000};
    size_t strings = 0;
    for (unsigned i = 0; i < crowd.locks; i++) {
        char id[32];
        char holder[32];
        char key[40];
        struct outcome outcome;
        (void)snprintf(id, sizeof id, "schedule-%07u", (unsigned)((uint64_t)i * crowd.stride % crowd.locks));
        (void)snprintf(holder, sizeof holder, "holder-%07u", i % crowd.holders);
        (void)snprintf(key, sizeof key, "%032x", i);
        struct command command = {.kind = COMMAND_ACQUIRE};
        command.acquire.schedule_id = slice_of(id);
        command.acquire.holder = slice_of(holder);
        command.acquire.idempotency_key = slice_of(key);
        command.acquire.has_ttl = true;
        command.acquire.ttl_ms = HOUR_MS + i % 1000;
        context.index++;
        context.now_ms += i % 64 == 0;
        lock_table_advance(table, &context);
        lock_table_apply(table, &context, &command, &outcome);
        assert_int_equal(outcome.code, OUTCOME_DONE);
        strings += strlen(id) + strlen(holder) + strlen(key);
    }
    double each = (double)(used_bytes() - empty - strings) / crowd.locks;
    print_message("%u locks of %u holders: %.1f bytes each beyond their strings\n", crowd.locks, crowd.holders, each);
    lock_table_close(table);
    assert_true(each <= WANTED_BYTES);
}

static void a_held_lock_takes_little_more_than_its_strings(void **state)
{
    (void)state;
    expect_small_locks((struct crowd){.locks = 130000, .holders = 130000, .stride = 1});
    expect_small_locks((struct crowd){.locks = 130000, .holders = 130000, .stride = 7919});
    expect_small_locks((struct crowd){.locks = 130000, .holders = 100, .stride = 7919});
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_held_lock_takes_little_more_than_its_strings)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
