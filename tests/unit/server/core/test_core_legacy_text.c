/* Versions 0.5.0 and 0.6.0 stated some facts only through the wording of a message. These tests check that the wording
 * is still recognized, and that the newer fields take precedence. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/model/legacy_text.h"

static void a_message_gives_the_cause_only_if_no_field_does(void **state)
{
    (void)state;
    const struct {
        enum firing_reason reason;
        const char *message;
        struct refusal_cause stated;
        struct refusal_cause expected;
    } rows[] = {
        {FIRING_REASON_HALTED, "halted by h2", .expected.halting_host = slice_of("h2")},
        {FIRING_REASON_HALTED, "halted by h2, which is down", .expected.halting_host = slice_of("h2")},
        {FIRING_REASON_HALTED, .message = "halted by another job of its group"},
        {FIRING_REASON_HALTED, .message = "reworded"},
        {FIRING_REASON_HALTED, "reworded", {.halting_host = slice_of("h2")}, {.halting_host = slice_of("h2")}},
        {FIRING_REASON_HALTED, "halted by others", {.halting_host = slice_of("")}, {.halting_host = slice_of("")}},
        {FIRING_REASON_DECLINED, "stage exited with 1", .expected.has_stage_failed = true},
        {FIRING_REASON_DECLINED, .message = "only_if exited with 1"},
        {FIRING_REASON_SKIPPED, .message = "stage was skipped"},
    };
    for (size_t i = 0; i < _Countof(rows); i++) {
        const struct refusal_note note = {
            .message = slice_of(rows[i].message), .reason = rows[i].reason, .cause = rows[i].stated};
        const struct refusal_cause cause = refusal_note_cause(&note);
        assert_true(slice_equal(cause.halting_host, rows[i].expected.halting_host));
        assert_int_equal(cause.has_stage_failed, rows[i].expected.has_stage_failed);
    }
}

static void a_rejection_is_classified_by_its_text_only_if_it_has_no_kind(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        enum rejection_kind stated;
        enum rejection_kind expected;
    } rows[] = {
        {nullptr, REJECTION_UNSTATED, REJECTION_UNSTATED},
        {"invalid YAML", REJECTION_UNSTATED, REJECTION_FILE},
        {"over limit: too many", REJECTION_UNSTATED, REJECTION_OVER_LIMIT},
        {"On that host, `baton adopt` lists the differences", REJECTION_UNSTATED, REJECTION_CRON_CHANGED},
        {"over limit: `baton adopt`", REJECTION_FILE, REJECTION_FILE},
    };
    for (size_t i = 0; i < _Countof(rows); i++) {
        const struct agent_report report = {.rejection = slice_of(rows[i].text), .rejection_kind = rows[i].stated};
        assert_int_equal(agent_report_rejection(&report).kind, rows[i].expected);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_message_gives_the_cause_only_if_no_field_does),
        cmocka_unit_test(a_rejection_is_classified_by_its_text_only_if_it_has_no_kind),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
