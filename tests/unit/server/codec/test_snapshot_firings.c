/* Timetables, ledgers and downtime in snapshots, with the fake table. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#include "chunks.h"
#include "core/model/feature_version.h"
#include "sample.h"

static struct schedule_image *fix_schedule(struct chunks *f)
{
    struct schedule_image *schedule = sample_timetabled_schedule(&f->arena);
    f->snapshot.table.rules_version = RULES_VERSION_FIRINGS;
    f->snapshot.table.wall_is_agreed = true;
    f->snapshot.table.downtime =
        (struct downtime){.has_anchor = true,
                          .anchor_ms = 900,
                          .anchor_wall_ms = 1803870000000,
                          .has_new_leader = true,
                          .n_outages = 2,
                          .outages = {{.at_ms = 0, .lost_ms = 100}, {.at_ms = 800, .lost_ms = 60000}}};
    f->snapshot.schedules = schedule;
    f->snapshot.count = 1;
    return schedule;
}

static enum error load(struct chunks *f)
{
    chunks_encode(f);
    return chunks_decode(f, &(struct lock_table){0});
}

static void rules_4_have_their_golden_chunks_and_they_decode_to_the_same(void **state)
{
    struct chunks *f = *state;
    (void)fix_schedule(f);
    assert_comes_back(f);
    assert_int_equal(f->n_chunks, 2);
    assert_golden("snapshot_4_table", buffer_slice(&f->chunks[0]));
    assert_golden("snapshot_4_schedules", buffer_slice(&f->chunks[1]));
}

static void lost_periods_have_their_golden_chunk(void **state)
{
    struct chunks *f = *state;
    f->snapshot.table.rules_version = RULES_VERSION_LOST_PERIODS;
    f->snapshot.table.lost_periods =
        (struct lost_periods){.count = 2, .list = {{1803870000000, 1803880000000}, {1803890000000, 1803900000000}}};
    assert_comes_back(f);
    assert_golden("snapshot_10_table", buffer_slice(&f->chunks[0]));
}

static void a_ledger_outlives_its_timetable(void **state)
{
    struct chunks *f = *state;
    struct schedule_image *schedule = fix_schedule(f);
    schedule->has_timetable = false;
    schedule->timetable = (struct timetable_image){0};
    assert_comes_back(f);
}

static void every_altered_byte_is_refused_or_loads(void **state)
{
    struct chunks *f = *state;
    (void)fix_schedule(f);
    chunks_encode(f);
    for (size_t which = 0; which < f->n_chunks; which++) {
        size_t len = f->chunks[which].len;
        for (size_t bit = 0; bit < 8 * len; bit++) {
            uint8_t *copy = exact_copy(f->chunks[which].base, len);
            copy[bit / 8] ^= (uint8_t)(1u << bit % 8);
            enum error error =
                chunks_decode_with(f, &(struct lock_table){0}, which, (struct slice){.base = copy, .len = len});
            assert_true(error == ERROR_NONE || error == ERROR_CORRUPT || error == ERROR_VERSION);
            free(copy);
        }
    }
}

static void lists_are_bounded(void **state)
{
    static struct firing_image firings[FIRINGS_MAX + 1];
    static const struct declarer_image declarers[LIMIT_DECLARERS + 1];
    static struct side_image sides[LIMIT_SIDES + 1];
    struct chunks *f = *state;
    for (size_t i = 0; i <= FIRINGS_MAX; i++) {
        firings[i].count = 1;
    }
    for (size_t i = 0; i <= LIMIT_SIDES; i++) {
        sides[i].holder = slice_of("h");
    }
    for (size_t over = 0; over < 2; over++) {
        struct schedule_image *schedule = fix_schedule(f);
        schedule->firings = firings;
        schedule->n_firings = FIRINGS_MAX + over;
        assert_int_equal(load(f), over ? ERROR_CORRUPT : ERROR_NONE);
        schedule = fix_schedule(f);
        schedule->timetable.declarers = declarers;
        schedule->timetable.n_declarers = LIMIT_DECLARERS + over;
        assert_int_equal(load(f), over ? ERROR_CORRUPT : ERROR_NONE);
        schedule = fix_schedule(f);
        schedule->timetable.sides = sides;
        schedule->timetable.n_sides = LIMIT_SIDES + over;
        assert_int_equal(load(f), over ? ERROR_CORRUPT : ERROR_NONE);
    }
}

/* The test appends `downtime` fields to the first chunk by hand, because the encoder would not exceed the limit. */
static void outages_are_bounded(void **state)
{
    static const uint8_t outage[] = {0x22, 4, 0x08, 1, 0x10, 100};
    struct chunks *f = *state;
    for (size_t over = 0; over < 2; over++) {
        uint8_t len = (uint8_t)((LIMIT_OUTAGES + over) * sizeof outage);
        f->snapshot.table.rules_version = RULES_VERSION_FIRINGS;
        chunks_encode(f);
        struct buffer *chunk = &f->chunks[0];
        struct buffer longer = {0};
        size_t table_len = chunk->len + len;
        buffer_append(&longer, (uint8_t[]){0x0a, (uint8_t)(table_len | 0x80), (uint8_t)(table_len >> 7)}, 3);
        buffer_append(&longer, chunk->base + 2, chunk->len - 2);
        buffer_append(&longer, (uint8_t[]){0x6a, len}, 2);
        for (size_t i = 0; i < LIMIT_OUTAGES + over; i++) {
            buffer_append(&longer, outage, sizeof outage);
        }
        assert_int_equal(chunks_decode_with(f, &(struct lock_table){0}, 0, buffer_slice(&longer)),
                         over ? ERROR_CORRUPT : ERROR_NONE);
        buffer_close(&longer);
    }
}

static void values_that_cannot_be_rendered_are_refused(void **state)
{
    struct chunks *f = *state;
    fix_schedule(f)->timetable.definition.timezone = slice_of("\xc3");
    assert_int_equal(load(f), ERROR_CORRUPT);
    fix_schedule(f)->timetable.unplanned_holder = (struct slice){0};
    assert_int_equal(load(f), ERROR_CORRUPT);
    fix_schedule(f)->firings =
        (struct firing_image[3]){{.planned_s = -1, .first_s = -1, .count = 1}, {.count = 1}, {.count = 1}};
    assert_int_equal(load(f), ERROR_CORRUPT);
    fix_schedule(f)->firings =
        (struct firing_image[3]){{.count = 1, .holder = slice_of("a\n")}, {.count = 1}, {.count = 1}};
    assert_int_equal(load(f), ERROR_CORRUPT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define TEST(name) cmocka_unit_test_setup_teardown(name, chunks_setup, chunks_teardown)
        TEST(rules_4_have_their_golden_chunks_and_they_decode_to_the_same),
        TEST(lost_periods_have_their_golden_chunk),
        TEST(a_ledger_outlives_its_timetable),
        TEST(every_altered_byte_is_refused_or_loads),
        TEST(lists_are_bounded),
        TEST(outages_are_bounded),
        TEST(values_that_cannot_be_rendered_are_refused),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
