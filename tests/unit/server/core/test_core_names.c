/* The names of outcomes in the API, and which outcomes are a valid response to which command. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/model/firing.h"
#include "core/model/outcome.h"

static void codes_have_the_names_of_the_contract(void **state)
{
    (void)state;
    assert_string_equal(outcome_code_name(OUTCOME_DONE), "done");
    assert_string_equal(outcome_code_name(OUTCOME_INVALID_FIELD), "invalid_field");
    assert_string_equal(outcome_code_name(OUTCOME_IDEMPOTENCY_CONFLICT), "idempotency_conflict");
    assert_string_equal(outcome_code_name(OUTCOME_GRANT_ENDED), "grant_ended");
    assert_string_equal(outcome_code_name(OUTCOME_ATTEMPTS_EXHAUSTED), "attempts_exhausted");
    assert_string_equal(outcome_code_name(OUTCOME_LOCK_HELD), "lock_held");
    assert_string_equal(outcome_code_name(OUTCOME_COOLING_DOWN), "cooling_down");
    assert_string_equal(outcome_code_name(OUTCOME_LOCK_LOST), "lock_lost");
    assert_string_equal(outcome_code_name(OUTCOME_NOT_FOUND), "not_found");
}

static void a_refused_ttl_is_shown_only_in_place_of_nobody_asked(void **state)
{
    (void)state;
    assert_string_equal(firing_shown_reason(FIRING_REASON_NOBODY_ASKED, TTL_REFUSAL_NONE), "nobody_asked");
    assert_string_equal(firing_shown_reason(FIRING_REASON_NOBODY_ASKED, TTL_REFUSAL_TOO_SHORT), "ttl_too_short");
    assert_string_equal(firing_shown_reason(FIRING_REASON_NOBODY_ASKED, TTL_REFUSAL_TOO_LONG), "ttl_too_long");
    assert_string_equal(firing_shown_reason(FIRING_REASON_FROZEN, TTL_REFUSAL_TOO_LONG), "frozen");
}

static void run_outcomes_are_parsed_by_their_names_only(void **state)
{
    (void)state;
    static const char *const names[] = {"running", "succeeded", "failed", "abandoned", "expired", "revoked"};
    for (int i = 0; i < 6; i++) {
        enum run_outcome outcome;
        assert_string_equal(run_outcome_name((enum run_outcome)i), names[i]);
        assert_true(run_outcome_parse(slice_of(names[i]), &outcome));
        assert_int_equal(outcome, i);
    }
    static const char *const others[] = {"", "Succeeded", "succeed", "succeeded ", "done", nullptr};
    for (size_t i = 0; i < _Countof(others); i++) {
        enum run_outcome outcome;
        assert_false(run_outcome_parse(slice_of(others[i]), &outcome));
    }
}

static void an_outcome_fits_a_command_only_with_the_parts_its_response_needs(void **state)
{
    (void)state;
    const struct slice a = slice_of("a");
    const struct command acquire = {.kind = COMMAND_ACQUIRE, .acquire = {.schedule_id = a}};
    const struct command renew = {.kind = COMMAND_RENEW, .renew = {.schedule_id = a}};
    const struct command release = {.kind = COMMAND_RELEASE, .release = {.schedule_id = a}};
    const struct command put = {.kind = COMMAND_PUT_SCHEDULE, .put_schedule = {.schedule_id = a}};
    const struct command delete = {.kind = COMMAND_DELETE_SCHEDULE, .delete_schedule = {.schedule_id = a}};
    const struct command revoke = {.kind = COMMAND_REVOKE, .revoke = {.schedule_id = a}};
    const struct command *const commands[] = {&acquire, &renew, &release, &put, &delete, &revoke};
    const struct outcome nothing = {.code = OUTCOME_DONE};
    const struct outcome grant = {.code = OUTCOME_DONE, .has_grant = true, .grant = {.schedule_id = a}};
    const struct outcome other_grant = {.code = OUTCOME_DONE, .has_grant = true, .grant.schedule_id = slice_of("b")};
    const struct outcome run = {.code = OUTCOME_DONE, .has_run = true, .run = {.schedule_id = a}};
    const struct outcome other_run = {.code = OUTCOME_DONE, .has_run = true, .run = {.schedule_id = slice_of("b")}};
    const struct outcome policy = {.code = OUTCOME_DONE, .has_policy = true, .policy = {.schedule_id = a}};
    const struct outcome half_policy = {.code = OUTCOME_DONE, .policy = {.schedule_id = a}};
    const struct outcome other_policy = {.code = OUTCOME_DONE, .has_policy = true, .policy.schedule_id = slice_of("b")};
    const struct run_view revoked[] = {{.schedule_id = a, .outcome = RUN_REVOKED},
                                       {.schedule_id = a, .outcome = RUN_REVOKED},
                                       {.schedule_id = slice_of("b"), .outcome = RUN_REVOKED},
                                       {.schedule_id = a, .outcome = RUN_FAILED}};
    const struct outcome two_runs = {.code = OUTCOME_DONE, .runs = revoked, .n_runs = 2};
    const struct outcome foreign_runs = {.code = OUTCOME_DONE, .runs = revoked, .n_runs = 3};
    const struct outcome failed_run = {.code = OUTCOME_DONE, .runs = revoked + 3, .n_runs = 1};
    const struct outcome refusal = {.code = OUTCOME_LOCK_LOST};
    const struct {
        const struct outcome *outcome;
        const char *answers; /* one character for each command; '-' means that the outcome doesn't fit it */
    } rows[] = {
        {&nothing, "-----v"},      {&grant, "ar---v"},      {&other_grant, "-----v"},  {&run, "--l--v"},
        {&other_run, "-----v"},    {&policy, "---pdv"},     {&other_policy, "-----v"}, {&two_runs, "-----v"},
        {&foreign_runs, "------"}, {&failed_run, "------"}, {&refusal, "arlpdv"},      {&half_policy, "-----v"},
    };
    for (size_t i = 0; i < _Countof(rows); i++) {
        for (size_t j = 0; j < _Countof(commands); j++) {
            assert_int_equal(outcome_answers(rows[i].outcome, commands[j]), rows[i].answers[j] != '-');
        }
        /* Any outcome fits a command other than acquire, renew and release. */
        for (int kind = COMMAND_NOOP; kind <= COMMAND_RULES; kind++) {
            const struct command command = {.kind = (enum command_kind)kind};
            bool is_seen = kind == COMMAND_ACQUIRE || kind == COMMAND_RENEW || kind == COMMAND_RELEASE;
            assert_true(is_seen || outcome_answers(rows[i].outcome, &command));
        }
    }
}

static void an_outcome_fits_a_command_only_if_their_names_match(void **state)
{
    (void)state;
    const struct slice a = slice_of("a");
    const struct slice b = slice_of("b");
    const struct command commands[] = {
        {.kind = COMMAND_PUT_GROUP, .put_group.name = a},
        {.kind = COMMAND_DELETE_GROUP, .delete_group.name = a},
        {.kind = COMMAND_PUT_FREEZE, .put_freeze.scope = a},
        {.kind = COMMAND_DELETE_FREEZE, .delete_freeze.scope = a},
        {.kind = COMMAND_REMOVE_MEMBER, .remove_member.name = a},
        {.kind = COMMAND_ADD_MEMBER, .add_member.name = a},
    };
    struct outcome whole = {.code = OUTCOME_DONE, .has_group = true, .has_freeze = true, .has_member = true};
    whole.group.name = whole.freeze.scope = whole.member.name = a;
    whole.member.id = 1;
    struct outcome half = whole;
    half.has_group = half.has_freeze = half.has_member = false;
    struct outcome other = whole;
    other.group.name = other.freeze.scope = other.member.name = b;
    struct outcome unnumbered = whole;
    unnumbered.member.id = 0;
    for (size_t i = 0; i < _Countof(commands); i++) {
        assert_true(outcome_answers(&whole, &commands[i]));
        assert_false(outcome_answers(&half, &commands[i]));
        assert_false(outcome_answers(&other, &commands[i]));
        assert_int_equal(outcome_answers(&unnumbered, &commands[i]), commands[i].kind != COMMAND_ADD_MEMBER);
    }
    const struct command transfer = {.kind = COMMAND_TRANSFER, .transfer.to = a};
    assert_true(outcome_answers(&other, &transfer)); /* the outcome of a transfer may name any member */
    assert_false(outcome_answers(&half, &transfer));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(codes_have_the_names_of_the_contract),
        cmocka_unit_test(a_refused_ttl_is_shown_only_in_place_of_nobody_asked),
        cmocka_unit_test(run_outcomes_are_parsed_by_their_names_only),
        cmocka_unit_test(an_outcome_fits_a_command_only_with_the_parts_its_response_needs),
        cmocka_unit_test(an_outcome_fits_a_command_only_if_their_names_match),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
