/* The commands of feature version 5 with fields out of range, and in a state that has no room. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/model/permit.h"
#include "core/store/table.h"
#include "firings.h"
#include "specimen.h"

static struct command command;

static struct acquire_command *member_acquire(struct fixture *f)
{
    command = firings_acquire_command(f, (struct firing_ask){.is_bare = true});
    command.acquire.schedule_id = TEXT("job@h1");
    command.acquire.has_constraints = true;
    command.acquire.constraints = (struct constraints){.job = TEXT("job"), .parallel = 1};
    return &command.acquire;
}

static struct heartbeat_command *heartbeat(void)
{
    command = (struct command){
        COMMAND_HEARTBEAT,
        .heartbeat = {TEXT("h1"), TEXT("a"), .report = {TEXT("1"), 1000, TEXT("job\n"), .cannot_start = TEXT("")}}};
    return &command.heartbeat;
}

static struct put_notifier_command *notifier(uint64_t token)
{
    command = (struct command){COMMAND_PUT_NOTIFIER, .put_notifier = {TEXT("job"), .token = token}};
    return &command.put_notifier;
}

static struct revoke_command *stop_command(void)
{
    command = (struct command){COMMAND_REVOKE, .revoke = {TEXT("job"), TEXT("ops"), TEXT("why"), .is_stop = true}};
    return &command.revoke;
}

static void expect_bad_field(struct fixture *f, const char *field)
{
    expect_code(fixture_apply(f, &command), OUTCOME_INVALID_FIELD);
    assert_string_equal(f->outcome.field, field);
}

/* Applies the command as if the state had this size. */
static const struct outcome *apply_at_size(struct fixture *f, uint64_t bytes)
{
    uint64_t filler = bytes - f->table->state_bytes;
    f->table->state_bytes += filler;
    lock_table_apply(f->table, &f->context, &command, &f->outcome);
    f->table->state_bytes -= filler;
    lock_table_check(f->table);
    return &f->outcome;
}

/* Applies the command as if the table's index `set` had `n` more items. */
static const struct outcome *apply_with_more(struct fixture *f, struct ordered *set, size_t n)
{
    set->count += n;
    lock_table_apply(f->table, &f->context, &command, &f->outcome);
    set->count -= n;
    return &f->outcome;
}

static void an_acquire_names_its_bad_field(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    member_acquire(&f)->decline = FIRING_REASON_FROZEN;
    expect_bad_field(&f, "decline");
    member_acquire(&f)->decline = FIRING_REASON_SKIPPED;
    command.acquire.is_endless = true;
    expect_bad_field(&f, "decline");
    member_acquire(&f)->decline_message = TEXT("");
    expect_bad_field(&f, "message");
    member_acquire(&f)->constraints.after = TEXT("job\n");
    expect_bad_field(&f, "after");
    member_acquire(&f)->constraints.parallel = 0;
    expect_bad_field(&f, "parallel");
    assert_int_equal(fixture_count(&f).schedules, 0);
    fixture_close(&f);
}

static void other_commands_name_their_bad_field(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    heartbeat()->host = TEXT("");
    expect_bad_field(&f, "host");
    heartbeat()->report.jobs = TEXT("job");
    expect_bad_field(&f, "jobs");
    heartbeat()->report.warnings = TEXT("job\n");
    expect_bad_field(&f, "warnings");
    heartbeat()->report.rejection = TEXT("why");
    command.heartbeat.report.rejection_prefixes = TEXT("web*db");
    expect_bad_field(&f, "rejected_prefix");
    notifier(0)->schedule_id = TEXT("");
    expect_bad_field(&f, "schedule_id");
    notifier(0)->schedule_id = long_slice(LIMIT_NAME_BYTES + 1);
    expect_bad_field(&f, "schedule_id");
    notifier(0)->state = TEXT("{}");
    expect_bad_field(&f, "state");
    notifier(1)->state = long_slice(LIMIT_NOTIFIER_BYTES + 1);
    expect_bad_field(&f, "state");
    stop_command()->actor = TEXT("");
    expect_bad_field(&f, "actor");
    command = (struct command){COMMAND_TRIGGER, .trigger = {TEXT("job"), TEXT("key"), .rerun_of_s = -1}};
    expect_bad_field(&f, "rerun_of");
    command = (struct command){COMMAND_RELEASE, .release = {TEXT("job"), fixture_take(&f, "h1"), true, RUN_FAILED,
                                                            .report.failure = FIRING_REASON_SKIPPED}};
    expect_bad_field(&f, "reason");
    command.release.report.failure = FIRING_REASON_STOPPED;
    expect_bad_field(&f, "reason");
    fixture_close(&f);
}

static void a_notifier_needs_its_policy_and_a_name_without_a_ledger(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    firings_tick_at(&f, 100);
    expect_code(firings_delete(&f, nullptr, true), OUTCOME_DONE);
    notifier(0)->needs_policy = true;
    expect_code(fixture_apply(&f, &command), OUTCOME_FORBIDDEN);
    fixture_slots(&f, 1);
    expect_code(fixture_apply(&f, &command), OUTCOME_NAME_IN_USE);
    fixture_close(&f);
}

static void a_notifier_has_no_lock_without_an_end(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open_newest(&f);
    (void)notifier(0);
    expect_code(fixture_apply(&f, &command), OUTCOME_DONE);
    command = (struct command){COMMAND_ACQUIRE,
                               .acquire = {.schedule_id = TEXT("job"), .holder = TEXT("h"), .is_endless = true}};
    expect_code(fixture_apply(&f, &command), OUTCOME_INVALID_FIELD);
    fixture_close(&f);
}

static void a_member_needs_the_policy_of_its_job(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    member_acquire(&f)->needs_policy = true;
    expect_code(fixture_apply(&f, &command), OUTCOME_FORBIDDEN);
    fixture_slots(&f, 1);
    expect_code(fixture_apply(&f, &command), OUTCOME_DONE);
    assert_true(fixture_apply(&f, &command)->repeated);
    command.acquire.decline = FIRING_REASON_DECLINED;
    assert_false(fixture_apply(&f, &command)->repeated);
    fixture_close(&f);
}

static void nothing_is_added_to_a_full_state(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    (void)heartbeat();
    expect_code(apply_at_size(&f, LIMIT_STATE_BYTES), OUTCOME_CAPACITY);
    (void)notifier(0);
    expect_code(apply_at_size(&f, LIMIT_STATE_BYTES), OUTCOME_CAPACITY);
    command = (struct command){COMMAND_PUT_DRAIN, .put_drain = {TEXT("h1"), TEXT("ops"), TEXT("why"), 0}};
    expect_code(apply_at_size(&f, LIMIT_STATE_BYTES), OUTCOME_CAPACITY);

    member_acquire(&f)->constraints.group = TEXT("group");
    assert_string_equal(apply_with_more(&f, &f.table->groups.by_name, LIMIT_GROUPS)->field, "groups");
    for (uint64_t room = 0; fixture_count(&f).schedules == 0; room++) {
        assert_int_equal(fixture_count(&f).groups, 0);
        expect_code(apply_at_size(&f, LIMIT_STATE_BYTES - LIMIT_STATE_RESERVE_BYTES - room), OUTCOME_CAPACITY);
    }
    fixture_close(&f);
}

static void a_member_counts_against_the_quota(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    member_acquire(&f)->quota_prefixes = TEXT("j*");
    command.acquire.max_schedules = 1;
    assert_string_equal(fixture_apply(&f, &command)->field, "max_schedules");
    fixture_close(&f);
}

static void an_acquire_is_granted_without_room_for_its_timetable(void **state)
{
    (void)state;
    struct fixture f;
    const struct declaration declaration = {.definition = every(MINUTELY), .info.source = TEXT("file")};
    firings_open(&f);
    command = firings_acquire_command(&f, (struct firing_ask){.declaration = &declaration});
    expect_code(apply_with_more(&f, &f.table->index.timetables, LIMIT_TIMETABLES), OUTCOME_DONE);
    assert_int_equal(f.outcome.notes.declaration, DECLARATION_CAPACITY);
    fixture_close(&f);
}

static void a_member_gets_an_enforced_timetable_only_with_room(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    (void)member_acquire(&f);
    expect_code(fixture_apply(&f, &command), OUTCOME_DONE);
    command = firings_put_command(
        &f, "h1", (struct declaration){every((struct timetable_definition){.is_enforced = true}), .is_admin = true});
    expect_code(apply_with_more(&f, &f.table->index.timetables, LIMIT_TIMETABLES), OUTCOME_DONE);
    assert_int_equal(fixture_count(&f).timetables, 1);
    fixture_close(&f);
}

static void a_decline_without_room_keeps_its_reason_but_no_message(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    firings_tick_at(&f, 0);
    command = firings_acquire_command(&f, (struct firing_ask){0});
    command.acquire.decline = FIRING_REASON_DECLINED;
    command.acquire.decline_message = TEXT("why");
    expect_code(apply_at_size(&f, LIMIT_STATE_BYTES), OUTCOME_DECLINED);
    expect_ledger(&f, "0 open declined");
    expect_text(firings_record(&f, 0).message, nullptr);
    fixture_close(&f);
}

static void a_stop_needs_room_and_a_token_only_for_firings_that_have_not_run(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    firings_tick_at(&f, 0);
    member_acquire(&f)->occurrence = TEXT("round");
    expect_code(fixture_apply(&f, &command), OUTCOME_DONE);
    (void)stop_command();
    assert_int_equal(apply_at_size(&f, LIMIT_STATE_BYTES)->n_runs, 1);
    f.table->numbers.next_token = LIMIT_NUMBER_MAX + 1;
    assert_int_equal(fixture_apply(&f, &command)->n_affected, 0);
    expect_ledger(&f, "0 open nobody_asked");
    fixture_close(&f);
}

static void a_heartbeat_stays_within_its_permit(void **state)
{
    (void)state;
    const struct slice prefix = TEXT("j");
    const struct permit permit = {.role = PERMIT_LOCK, .prefixes = &prefix, .n_prefixes = 1};
    heartbeat()->prefixes = NOTHING;
    assert_non_null(permit_refuse(&permit, &command));
    heartbeat()->prefixes = TEXT("a*j*");
    assert_non_null(permit_refuse(&permit, &command));
    heartbeat()->prefixes = TEXT("j*");
    assert_null(permit_refuse(&permit, &command));
    command.heartbeat.report.jobs = TEXT("a\njob\n");
    assert_non_null(permit_refuse(&permit, &command));
}

static void the_outcome_of_another_command_is_no_answer(void **state)
{
    (void)state;
    const struct run_view run = {.schedule_id = TEXT("other@h1"), .outcome = RUN_REVOKED};
    (void)stop_command();
    assert_false(outcome_answers(&(struct outcome){.runs = &run, .n_runs = 1}, &command));
    command.kind = COMMAND_PUT_DRAIN;
    assert_false(outcome_answers(&(struct outcome){0}, &command));
    assert_false(outcome_answers(&(struct outcome){.has_freeze = true}, &command));
}

static void unknown_names_are_not_parsed(void **state)
{
    (void)state;
    enum firing_reason reason;
    enum permit_role role;
    assert_false(firing_reason_parse(TEXT("other"), &reason));
    assert_false(permit_role_parse(TEXT("other"), &role));
}

static void an_acquire_is_granted_without_its_overlong_source(void **state)
{
    (void)state;
    struct fixture f;
    const struct declaration declaration = {.definition = every(MINUTELY),
                                            .info.source = long_slice(LIMIT_NAME_BYTES + 1)};
    firings_open_with(&f, MINUTELY);
    (void)firings_grant(&f, (struct firing_ask){.declaration = &declaration});
    expect_text(firings_timetable(&f).info.source, nullptr);
    fixture_close(&f);
}

static void a_full_group_and_a_pause_can_be_waited_out(void **state)
{
    (void)state;
    assert_true(outcome_may_be_waited_out(OUTCOME_GROUP_FULL));
    assert_true(outcome_may_be_waited_out(OUTCOME_COOLING_DOWN));
    assert_false(outcome_may_be_waited_out(OUTCOME_CAPACITY));
}

static void a_transfer_names_its_target(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    command = (struct command){COMMAND_TRANSFER, .transfer = {TEXT("n2"), {.id = 2}}};
    expect_text(fixture_apply(&f, &command)->member.name, "n2");
    fixture_close(&f);
}

static void a_notifier_cannot_take_the_name_of_a_member_that_has_never_run(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    member_acquire(&f)->decline = FIRING_REASON_DECLINED;
    expect_code(fixture_apply(&f, &command), OUTCOME_DECLINED);
    notifier(0)->schedule_id = TEXT("job@h1");
    expect_code(fixture_apply(&f, &command), OUTCOME_NAME_IN_USE);
    notifier(0)->schedule_id = TEXT("job@h2");
    expect_code(fixture_apply(&f, &command), OUTCOME_DONE);
    fixture_close(&f);
}

static void a_notifier_stores_no_state_once_its_name_has_a_timetable(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    (void)notifier(0);
    expect_code(fixture_apply(&f, &command), OUTCOME_DONE);
    notifier(fixture_take(&f, "h1"))->state = TEXT("{}");
    expect_code(fixture_apply(&f, &command), OUTCOME_DONE);
    expect_code(firings_put(&f, "h1", (struct declaration){.definition = every(MINUTELY)}), OUTCOME_DONE);
    expect_code(fixture_apply(&f, &command), OUTCOME_LOCK_LOST);
    fixture_close(&f);
}

static void a_heartbeat_with_a_truncated_definition_is_refused(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    heartbeat()->report.definitions = TEXT("09a");
    expect_bad_field(&f, "definitions");
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_acquire_names_its_bad_field),
        cmocka_unit_test(other_commands_name_their_bad_field),
        cmocka_unit_test(a_notifier_has_no_lock_without_an_end),
        cmocka_unit_test(a_notifier_needs_its_policy_and_a_name_without_a_ledger),
        cmocka_unit_test(a_member_needs_the_policy_of_its_job),
        cmocka_unit_test(nothing_is_added_to_a_full_state),
        cmocka_unit_test(a_member_counts_against_the_quota),
        cmocka_unit_test(an_acquire_is_granted_without_room_for_its_timetable),
        cmocka_unit_test(a_member_gets_an_enforced_timetable_only_with_room),
        cmocka_unit_test(a_decline_without_room_keeps_its_reason_but_no_message),
        cmocka_unit_test(a_stop_needs_room_and_a_token_only_for_firings_that_have_not_run),
        cmocka_unit_test(a_heartbeat_stays_within_its_permit),
        cmocka_unit_test(the_outcome_of_another_command_is_no_answer),
        cmocka_unit_test(unknown_names_are_not_parsed),
        cmocka_unit_test(an_acquire_is_granted_without_its_overlong_source),
        cmocka_unit_test(a_full_group_and_a_pause_can_be_waited_out),
        cmocka_unit_test(a_transfer_names_its_target),
        cmocka_unit_test(a_notifier_cannot_take_the_name_of_a_member_that_has_never_run),
        cmocka_unit_test(a_notifier_stores_no_state_once_its_name_has_a_timetable),
        cmocka_unit_test(a_heartbeat_with_a_truncated_definition_is_refused),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
