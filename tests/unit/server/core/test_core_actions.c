/* The record of admin actions, and how acknowledgements are stored. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "core/actions.h"
#include "fixture.h"

static struct command signed_by(struct command command, const char *actor)
{
    command.origin = (struct origin){slice_of(actor), slice_of("why"), slice_of("ops-token")};
    return command;
}

static struct command pause_of(const char *scope)
{
    return (struct command){COMMAND_PUT_FREEZE,
                            .put_freeze = {slice_of(scope), slice_of("ops"), slice_of("why"), .ttl_ms = HOUR_MS}};
}

static struct command resume_of(const char *scope)
{
    return (struct command){COMMAND_DELETE_FREEZE, .delete_freeze = {.scope = slice_of(scope)}};
}

static struct command ack_of(const char *job, uint64_t ttl_ms)
{
    return signed_by((struct command){COMMAND_PUT_ACK, .put_ack = {slice_of(job), slice_of("8 bytes."), ttl_ms}},
                     "ops");
}

/* Applies a command without the fixture's checks, which are too slow for thousands of commands. */
static enum outcome_code apply(struct fixture *f, struct command command)
{
    fixture_begin_entry(f);
    lock_table_apply(f->table, &f->context, &command, &f->outcome);
    return f->outcome.code;
}

/* `expected` has "SUBJECT:ACTOR " for each action that the query selects. */
static void expect_actions(const struct fixture *f, struct action_query query, const char *expected)
{
    struct buffer text = {0};
    buffer_printf(&text, "=");
    for (const struct action_image *action; (action = lock_table_next_action(f->table, &query)) != nullptr;) {
        buffer_printf(&text, "%.*s:%.*s ", SLICE_PRINT(action->subject), SLICE_PRINT(action->origin.actor));
    }
    expect_text((struct slice){.base = text.base + 1, .len = text.len - 1}, expected);
    buffer_close(&text);
}

static void expect_copy_is_equal(struct fixture *f)
{
    struct lock_table *copy = table_copy(f->table);
    expect_equal_digests(f->table, copy);
    lock_table_close(copy);
    fixture_tick(f);
}

static void only_a_successful_command_with_an_origin_is_recorded(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open_newest(&f);
    assert_int_equal(apply(&f, signed_by(resume_of("job"), "early")), OUTCOME_NOT_FOUND);
    assert_int_equal(apply(&f, pause_of("job")), OUTCOME_DONE);
    assert_int_equal(apply(&f, signed_by(pause_of("job"), "alice")), OUTCOME_DONE);
    assert_int_equal(apply(&f, signed_by(resume_of("job"), "bob")), OUTCOME_DONE);
    expect_actions(&f, (struct action_query){0}, "job:alice job:bob ");
    expect_copy_is_equal(&f);
    fixture_close(&f);
}

static void a_query_selects_by_job_and_by_permit(void **state)
{
    (void)state;
    static const char *const scopes[] = {"*", "db.*", "db.a", "db.a@h1", "db.ab", "web.*"};
    struct fixture f;
    fixture_open_newest(&f);
    for (size_t i = 0; i < _Countof(scopes); i++) {
        assert_int_equal(apply(&f, signed_by(pause_of(scopes[i]), "x")), OUTCOME_DONE);
    }
    const struct command drain = {COMMAND_PUT_DRAIN,
                                  .put_drain = {slice_of("db.a"), slice_of("y"), .reason = slice_of("why")}};
    assert_int_equal(apply(&f, signed_by(drain, "y")), OUTCOME_DONE);
    expect_actions(&f, (struct action_query){.job = slice_of("db.a")}, "*:x db.*:x db.a:x db.a@h1:x ");
    expect_actions(&f, (struct action_query){.job = slice_of("db.a@h2")}, "*:x db.*:x db.a:x ");
    expect_actions(&f, (struct action_query){.after = 5}, "web.*:x db.a:y ");
    const struct slice prefix = slice_of("db.a");
    const struct permit permit = {.role = PERMIT_READ, .prefixes = &prefix, .n_prefixes = 1};
    expect_actions(&f, (struct action_query){.permit = &permit}, "*:x db.*:x db.a:x db.a@h1:x db.ab:x ");
    fixture_close(&f);
}

static void a_subject_keeps_its_newest_actions(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open_newest(&f);
    assert_int_equal(apply(&f, signed_by(pause_of("other"), "first")), OUTCOME_DONE);
    for (unsigned i = 0; i <= LIMIT_SUBJECT_ACTIONS; i++) {
        assert_int_equal(apply(&f, signed_by(pause_of("job"), "ops")), OUTCOME_DONE);
    }
    struct action_query query = {0};
    assert_int_equal(lock_table_next_action(f.table, &query)->number, 1);
    assert_int_equal(lock_table_next_action(f.table, &query)->number, 3);
    expect_copy_is_equal(&f);
    fixture_close(&f);
}

static void settings_do_not_push_out_operations(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open_newest(&f);
    assert_int_equal(apply(&f, signed_by(pause_of("job"), "first")), OUTCOME_DONE);
    for (unsigned i = 0; i <= LIMIT_ACTIONS; i++) {
        char id[16];
        (void)snprintf(id, sizeof id, "job%u", i);
        const struct command put = {COMMAND_PUT_SCHEDULE, .put_schedule = {slice_of(id), policy_default()}};
        assert_int_equal(apply(&f, signed_by(put, "tool")), OUTCOME_DONE);
    }
    struct action_query query = {0};
    expect_text(lock_table_next_action(f.table, &query)->subject, "job");
    expect_text(lock_table_next_action(f.table, &query)->subject, "job1");
    expect_copy_is_equal(&f);
    fixture_close(&f);
}

static void acks_are_bounded_and_expired_ones_make_room(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open_newest(&f);
    for (unsigned i = 0; i < LIMIT_ACKS; i++) {
        char id[16];
        (void)snprintf(id, sizeof id, "job%u", i);
        assert_int_equal(apply(&f, ack_of(id, i == 5 ? LIMIT_FREEZE_MS : 0)), OUTCOME_DONE);
    }
    f.now_ms += LIMIT_ACK_MS - 1;
    assert_int_equal(apply(&f, ack_of("new", 0)), OUTCOME_CAPACITY);
    assert_int_equal(apply(&f, ack_of("job7", 0)), OUTCOME_DONE);
    expect_copy_is_equal(&f);
    f.now_ms++;
    assert_int_equal(apply(&f, (struct command){COMMAND_DELETE_ACK, .delete_ack = {slice_of("job6")}}),
                     OUTCOME_NOT_FOUND);
    assert_int_equal(apply(&f, ack_of("new", 0)), OUTCOME_DONE);
    assert_int_equal(apply(&f, (struct command){COMMAND_DELETE_ACK, .delete_ack = {slice_of("job5")}}), OUTCOME_DONE);
    f.no_growth = true;
    assert_int_equal(apply(&f, ack_of("job5", 0)), OUTCOME_CAPACITY);
    struct command unexplained = ack_of("job5", 0);
    unexplained.origin.reason = slice_of(nullptr);
    assert_int_equal(apply(&f, unexplained), OUTCOME_INVALID_FIELD);
    expect_copy_is_equal(&f);
    fixture_close(&f);
}

static void an_acquire_is_no_action_even_with_an_origin(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open_newest(&f);
    const struct command acquire = {COMMAND_ACQUIRE, .acquire = {.schedule_id = slice_of("job"),
                                                                 .holder = slice_of("h1"),
                                                                 .idempotency_key = slice_of("key"),
                                                                 .is_endless = true}};
    assert_int_equal(apply(&f, signed_by(acquire, "x")), OUTCOME_DONE);
    expect_actions(&f, (struct action_query){0}, "");
    fixture_close(&f);
}

static void a_query_by_job_leaves_out_a_group_of_that_name_and_an_empty_subject(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open_newest(&f);
    const struct fleet_item empty = {FLEET_ACTION,
                                     .action = {1, ACTION_PAUSE, slice_of(""), .origin.actor = slice_of("x")}};
    assert_int_equal(lock_table_load_fleet_item(f.table, &empty), ERROR_NONE);
    const struct command group = {COMMAND_PUT_GROUP, .put_group = {slice_of("db"), 1}};
    assert_int_equal(apply(&f, signed_by(group, "y")), OUTCOME_DONE);
    assert_int_equal(apply(&f, signed_by(pause_of("db"), "z")), OUTCOME_DONE);
    expect_actions(&f, (struct action_query){0}, ":x db:y db:z ");
    expect_actions(&f, (struct action_query){.job = slice_of("db")}, "db:z ");
    fixture_close(&f);
}

static void an_ack_is_answered_only_by_the_outcome_for_its_job(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open_newest(&f);
    const struct command own = ack_of("job", 0);
    const struct command other = ack_of("other", 0);
    assert_int_equal(apply(&f, own), OUTCOME_DONE);
    assert_true(outcome_answers(&f.outcome, &own));
    assert_false(outcome_answers(&f.outcome, &other));
    fixture_close(&f);
}

static void a_transfer_to_any_member_is_recorded_with_an_empty_subject(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open_newest(&f);
    const struct command transfer = {COMMAND_TRANSFER, .transfer.facts.id = 2};
    assert_int_equal(apply(&f, signed_by(transfer, "ops")), OUTCOME_DONE);
    const struct action_image *action = lock_table_next_action(f.table, &(struct action_query){0});
    assert_non_null(action);
    assert_int_equal(action->kind, ACTION_TRANSFER);
    expect_text(action->subject, "");
    expect_copy_is_equal(&f);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_successful_command_with_an_origin_is_recorded),
        cmocka_unit_test(a_query_selects_by_job_and_by_permit),
        cmocka_unit_test(a_subject_keeps_its_newest_actions),
        cmocka_unit_test(settings_do_not_push_out_operations),
        cmocka_unit_test(acks_are_bounded_and_expired_ones_make_room),
        cmocka_unit_test(an_acquire_is_no_action_even_with_an_origin),
        cmocka_unit_test(a_query_by_job_leaves_out_a_group_of_that_name_and_an_empty_subject),
        cmocka_unit_test(an_ack_is_answered_only_by_the_outcome_for_its_job),
        cmocka_unit_test(a_transfer_to_any_member_is_recorded_with_an_empty_subject),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
