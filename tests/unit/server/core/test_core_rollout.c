/* Hosts that get a job while its first round is open. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "status_fixture.h"

static struct fixture f;

static const struct constraints staged = {.parallel = 1, .staging = STAGING_FIXED, .stage = 1};

static void a_new_job_waits_for_a_host_that_had_it_before(void **state)
{
    (void)state;
    firings_open(&f);
    join(&f, "h2", false);
    member_run(&f, "h2", RUN_SUCCEEDED);
    time_out(&f, "h2");
    forget(&f, "h2");
    beat(&f, (struct beat){.host = "h2", .jobs = ""});
    firings_at(&f, -1);
    join_with(&f, "h1", staged);
    tick_all_at(&f, 0);
    struct command command = firings_acquire_command(&f, (struct firing_ask){.is_provisional = true});
    command.acquire.schedule_id = slice_of("job@h1");
    expect_code(fixture_apply(&f, &command), OUTCOME_TURN_PAUSE);
    firings_at(&f, 9);
    expect_code(fixture_apply(&f, &command), OUTCOME_DONE);
    fixture_close(&f);
}

static void a_new_member_gets_no_more_triggers_than_fit(void **state)
{
    (void)state;
    struct firing_view views[LIMIT_TRIGGERS + 1];
    firings_open(&f);
    join_with(&f, "h1", staged);
    expect_code(firings_trigger(&f, "first"), OUTCOME_DONE);
    declare_member(&f, "h2", staged, (struct declaration){.definition = every(MINUTELY)});
    for (unsigned i = 0; i < LIMIT_TRIGGERS; i++) {
        char key[16];
        (void)snprintf(key, sizeof key, "key%u", i);
        const struct trigger_command solo = {slice_of("job@h2"), .idempotency_key = slice_of(key)};
        expect_code(fixture_apply(&f, &(struct command){COMMAND_TRIGGER, .trigger = solo}), OUTCOME_DONE);
    }
    join_with(&f, "h2", staged);
    assert_int_equal(lock_table_firings(f.table, slice_of("job@h2"), LIMIT_TRIGGERS + 1, views), LIMIT_TRIGGERS);
    fixture_close(&f);
}

/* A declaration without constraints stores one draft twice: with the timetable, and then with the trigger. */
static void a_host_that_returns_to_an_open_trigger_keeps_its_history(void **state)
{
    (void)state;
    struct firing_view views[3];
    firings_open(&f);
    join(&f, "h2", false);
    tick_all_at(&f, 0);
    member_run(&f, "h2", RUN_SUCCEEDED);
    time_out(&f, "h2");
    forget(&f, "h2");
    firings_at(&f, 600);
    join_with(&f, "h1", staged);
    expect_code(firings_trigger(&f, "first"), OUTCOME_DONE);
    beat(&f, (struct beat){.host = "h2", .jobs = "job@h2\n"});
    struct command put = firings_put_command(&f, "h2", (struct declaration){.definition = every(HOURLY)});
    put.put_timetable.schedule_id = slice_of("job@h2");
    expect_code(fixture_apply(&f, &put), OUTCOME_DONE);
    assert_int_equal(lock_table_firings(f.table, slice_of("job@h2"), 3, views), 2);
    assert_int_not_equal(views[0].record.trigger, 0);
    assert_int_equal(views[1].record.state, FIRING_SUCCEEDED);
    expect_text(views[1].record.holder, "h2");
    fixture_close(&f);
}

static void ignore_host(void *arg, struct slice host, const struct firing_view *firing)
{
    (void)arg, (void)host, (void)firing;
}

/* Returns the oldest round that the reader finds. */
static struct round read_oldest(struct round_reader reader)
{
    struct round round = {0};
    reader.on_host = ignore_host;
    name_copy_set(&reader.walk.job, slice_of("job"));
    while (!reader.is_done) {
        if (round_reader_step(f.table, &reader)) {
            round = reader.round;
        }
    }
    return round;
}

static void a_round_counts_the_hosts_that_joined_before_the_next_one_as_late(void **state)
{
    (void)state;
    static const char *const late[] = {"h3", "h4", "h5", "h6"};
    open_rolling(&f, false);
    tick_all_at(&f, 10);
    for (size_t i = 0; i < 4; i++) {
        join(&f, late[i], false);
    }
    tick_all_at(&f, 3610);
    join(&f, "h7", false);
    const struct round first = read_oldest((struct round_reader){0});
    assert_int_equal(first.n_late, 4);
    expect_text(name_copy_get(&first.late[ROUND_NOTES - 1]), "h5");
    const struct slice name = slice_of("2027-01-15T09:00:00Z");
    const struct round second = read_oldest((struct round_reader){.occurrence = name, .before = name});
    assert_int_equal(second.n_late, 1);
    expect_text(name_copy_get(&second.late[0]), "h7");
    fixture_close(&f);
}

static void a_removed_job_keeps_its_rounds_until_it_returns_as_a_plain_one(void **state)
{
    (void)state;
    firings_open(&f);
    join(&f, "h1", false);
    tick_all_at(&f, 0);
    member_run(&f, "h1", RUN_SUCCEEDED);
    const struct command removal = {COMMAND_DELETE_TIMETABLE,
                                    .delete_timetable = {slice_of("job@h1"), .is_admin = true}};
    expect_code(fixture_apply(&f, &removal), OUTCOME_DONE);
    assert_int_equal(read_oldest((struct round_reader){0}).n_hosts, 1);
    declare(&f, "h1", 0);
    assert_int_equal(read_oldest((struct round_reader){0}).n_hosts, 0);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_job_waits_for_a_host_that_had_it_before),
        cmocka_unit_test(a_new_member_gets_no_more_triggers_than_fit),
        cmocka_unit_test(a_host_that_returns_to_an_open_trigger_keeps_its_history),
        cmocka_unit_test(a_round_counts_the_hosts_that_joined_before_the_next_one_as_late),
        cmocka_unit_test(a_removed_job_keeps_its_rounds_until_it_returns_as_a_plain_one),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
