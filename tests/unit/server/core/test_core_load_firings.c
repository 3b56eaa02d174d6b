/* Snapshots with timetables, ledgers and attempts that commands would not produce: refused, or safe to continue from. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "firings.h"
#include "specimen.h"

#include "core/store/table.h"

static struct specimen specimen;

/* Loads the specimen's image into a new table in `f`, and closes the specimen. */
static void continue_from_specimen(struct fixture *f)
{
    *f = specimen.f;
    f->table = lock_table_open();
    assert_int_equal(lock_table_load_table(f->table, &specimen.numbers), ERROR_NONE);
    assert_int_equal(lock_table_load_schedule(f->table, &specimen.image), ERROR_NONE);
    assert_int_equal(lock_table_load_end(f->table), ERROR_NONE);
    specimen_close(&specimen);
}

static void a_declarer_without_a_name_has_the_empty_one(void **state)
{
    (void)state;
    firings_open(&specimen.f);
    expect_code(firings_put(&specimen.f, nullptr, (struct declaration){.definition = every(MINUTELY)}), OUTCOME_DONE);
    specimen_take(&specimen);
    struct declarer_image declarer = specimen.image.timetable.declarers[0];
    declarer.name = NOTHING;
    specimen.image.timetable.declarers = &declarer;
    const struct digest128 original = lock_table_digest(specimen.f.table);
    struct digest128 loaded;
    assert_int_equal(specimen_load(&specimen, &loaded), ERROR_NONE);
    assert_true(digest128_equal(&original, &loaded));
    specimen_close(&specimen);
}

/* The test raises the index's count instead of loading that many timetables. */
static void no_more_timetables_are_loaded_than_the_limit(void **state)
{
    (void)state;
    firings_open_with(&specimen.f, MINUTELY);
    specimen_take(&specimen);
    for (unsigned others = LIMIT_TIMETABLES - 1; others <= LIMIT_TIMETABLES; others++) {
        struct lock_table *table = lock_table_open();
        assert_int_equal(lock_table_load_table(table, &specimen.numbers), ERROR_NONE);
        assert_int_equal(lock_table_load_schedule(table, &specimen.image), ERROR_NONE);
        table->index.timetables.count += others;
        assert_int_equal(lock_table_load_end(table), others < LIMIT_TIMETABLES ? ERROR_NONE : ERROR_CORRUPT);
        table->index.timetables.count -= others;
        lock_table_close(table);
    }
    specimen_close(&specimen);
}

static void only_a_single_instant_has_a_local_time(void **state)
{
    (void)state;
    struct digest128 digest;
    firings_open_with(&specimen.f, (struct timetable_definition){.window_ms = 1000});
    firings_tick_at(&specimen.f, 0);
    firings_tick_at(&specimen.f, 3);
    specimen_take(&specimen);
    struct firing_image sound = specimen.image.firings[0];
    sound.local_s = T0_S + 3600;
    specimen.numbers.next_token = 2;
    struct firing_image records[] = {sound, sound, sound};
    records[0].local_s = -1;
    records[1].trigger = 1;
    records[2].first_s -= 60;
    for (size_t i = 0; i < _Countof(records); i++) {
        specimen.image.firings = &records[i];
        assert_int_equal(specimen_load(&specimen, &digest), ERROR_CORRUPT);
    }
    specimen.image.firings = &sound;
    assert_int_equal(specimen_load(&specimen, &digest), ERROR_NONE);
    specimen_close(&specimen);
}

static void a_trigger_skips_no_name_beyond_the_last_token(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&specimen.f, MINUTELY);
    (void)firings_grant(&specimen.f, (struct firing_ask){.occurrence = "trigger-9007199254740991"});
    specimen_take(&specimen);
    specimen.numbers.next_token = LIMIT_NUMBER_MAX;
    continue_from_specimen(&f);
    assert_int_equal(firings_trigger(&f, "k")->firing->record.trigger, LIMIT_NUMBER_MAX);
    fixture_close(&f);
}

static void misses_of_one_instant_do_not_become_a_range(void **state)
{
    (void)state;
    struct fixture f;
    struct firing_image copies[LIMIT_SINGLE_MISSES + 1];
    firings_open_with(&specimen.f, (struct timetable_definition){.window_ms = 1000});
    firings_tick_at(&specimen.f, 0);
    specimen_take(&specimen);
    for (size_t i = 0; i <= LIMIT_SINGLE_MISSES; i++) {
        copies[i] = specimen.image.firings[0];
    }
    specimen.image.firings = copies;
    specimen.image.n_firings = LIMIT_SINGLE_MISSES + 1;
    continue_from_specimen(&f);
    firings_tick_at(&f, 3);
    assert_int_equal(firings_count(&f), LIMIT_SINGLE_MISSES + 1);
    assert_int_equal(firings_record(&f, 0).record.state, FIRING_MISSED);
    lock_table_close(table_copy(f.table));
    fixture_close(&f);
}

static void an_attempt_is_given_back_when_the_newest_run_is_not_kept(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&specimen.f, (struct timetable_definition){.max_attempts = 2});
    uint64_t stalled = fixture_expire(&specimen.f, "x");
    (void)fixture_run(&specimen.f, "x", RUN_FAILED);
    specimen_take(&specimen);
    specimen.image.n_runs = 1;
    continue_from_specimen(&f);
    expect_code(fixture_try(&f, "x"), OUTCOME_ATTEMPTS_EXHAUSTED);
    expect_code(fixture_release(&f, "job", stalled, RUN_ABANDONED), OUTCOME_LOCK_LOST);
    expect_code(fixture_try(&f, "x"), OUTCOME_DONE);
    assert_int_equal(f.outcome.grant.attempt, 2);
    fixture_close(&f);
}

/* With more attempts than fencing tokens issued, the next snapshot would be refused. */
static void a_late_success_counts_no_more_attempts_than_tokens(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&specimen.f);
    uint64_t token = firings_grant(&specimen.f, (struct firing_ask){.is_provisional = true});
    firings_at(&specimen.f, 0);
    fixture_tick(&specimen.f);
    specimen_take(&specimen);
    assert_int_equal(specimen.occurrences[0].attempts, 0);
    specimen.occurrences[0].attempts = 1;
    continue_from_specimen(&f);
    expect_code(fixture_release(&f, "job", token, RUN_SUCCEEDED), OUTCOME_LOCK_LOST);
    expect_code(firings_acquire(&f, (struct firing_ask){0}), OUTCOME_OCCURRENCE_DONE);
    lock_table_close(table_copy(f.table));
    fixture_close(&f);
}

static void records_are_loaded_only_in_order(void **state)
{
    (void)state;
    struct digest128 digest;
    firings_open_with(&specimen.f, MINUTELY);
    firings_tick_at(&specimen.f, 60);
    specimen_take(&specimen);
    const struct firing_image swapped[] = {specimen.image.firings[1], specimen.image.firings[0]};
    specimen.image.firings = swapped;
    assert_int_equal(specimen_load(&specimen, &digest), ERROR_CORRUPT);
    specimen.image.firings = nullptr;
    specimen_close(&specimen);
}

static void a_holder_has_two_grants_only_if_both_may_overlap(void **state)
{
    (void)state;
    struct digest128 digest;
    firings_open(&specimen.f);
    fixture_slots(&specimen.f, 2);
    (void)fixture_take_many(&specimen.f, 2);
    specimen_take(&specimen);
    specimen.runs[1].holder = specimen.runs[0].holder;
    specimen.runs[1].may_overlap = true;
    assert_int_equal(specimen_load(&specimen, &digest), ERROR_CORRUPT);
    specimen.runs[0].may_overlap = true;
    assert_int_equal(specimen_load(&specimen, &digest), ERROR_NONE);
    specimen_close(&specimen);
}

static void a_full_list_of_unlisted_hosts_does_not_grow(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&specimen.f, MINUTELY);
    specimen_take(&specimen);
    specimen.image.timetable.unlisted = long_slice(DRAFT_UNLISTED_BYTES);
    continue_from_specimen(&f);
    for (unsigned i = 0; i < LIMIT_DECLARERS; i++) {
        const char holder[] = {(char)('a' + i), 0};
        uint64_t bytes = fixture_count(&f).state_bytes;
        expect_code(firings_put(&f, holder, (struct declaration){.definition = every(MINUTELY)}), OUTCOME_DONE);
        assert_int_equal(fixture_count(&f).state_bytes == bytes, i == LIMIT_DECLARERS - 1);
    }
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_declarer_without_a_name_has_the_empty_one),
        cmocka_unit_test(no_more_timetables_are_loaded_than_the_limit),
        cmocka_unit_test(only_a_single_instant_has_a_local_time),
        cmocka_unit_test(a_trigger_skips_no_name_beyond_the_last_token),
        cmocka_unit_test(misses_of_one_instant_do_not_become_a_range),
        cmocka_unit_test(an_attempt_is_given_back_when_the_newest_run_is_not_kept),
        cmocka_unit_test(a_late_success_counts_no_more_attempts_than_tokens),
        cmocka_unit_test(records_are_loaded_only_in_order),
        cmocka_unit_test(a_holder_has_two_grants_only_if_both_may_overlap),
        cmocka_unit_test(a_full_list_of_unlisted_hosts_does_not_grow),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
