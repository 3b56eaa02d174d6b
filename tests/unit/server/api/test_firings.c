/* Timetables and firings in requests and responses. */
#include <string.h>

#include "sample.h"

#define PLANNED_S 1767322800 /* 2026-01-02T03:00:00Z */

static void an_inline_timetable_is_parsed_like_a_body(void **state)
{
    (void)state;
    struct parsed parsed;
    parsed_request(&parsed, ACQUIRE, nullptr,
                   "{\"holder\": \"h\", \"metadata\": {\"x\": 0.5}, \"occurrence\": \"@firing\", "
                   "\"timetable\": {\"every_ms\": 6e4, \"replace\": false}}");
    assert_true(parsed.ok && parsed.request.wants_notes && parsed.request.command.acquire.wants_firing);
    assert_slice(parsed.request.command.acquire.occurrence, nullptr);
    const struct declaration *declaration = &parsed.request.timetable.declaration;
    assert_int_equal(declaration->definition.every_ms, 60000);
    assert_int_equal(declaration->definition.max_attempts, 1);
    assert_true(declaration->keeps_existing);
    parsed_close(&parsed);
    assert_value_refused(ACQUIRE, "timetable", "\"* * * * *\"");
    assert_refused(ACQUIRE, nullptr, "{\"holder\": \"h\", \"timetable\": {\"window_ms\": 0}}", 400, "invalid_field",
                   "timetable.window_ms");
    assert_refused(ACQUIRE, nullptr, "{\"holder\": \"h\", \"timetable\": {\"enforced\": true}}", 400, "unknown_field",
                   "timetable.enforced");
}

static void assert_text_limit(const char *field, size_t limit)
{
    char json[LIMIT_CRON_BYTES + 4] = "\"";
    memset(json + 1, 'a', limit);
    json[limit + 1] = '"';
    assert_value_taken("PUT /schedules/a/timetable", field, json);
    json[limit + 1] = 'a';
    json[limit + 2] = '"';
    assert_value_refused("PUT /schedules/a/timetable", field, json);
}

static void the_fields_of_a_timetable_have_limits(void **state)
{
    (void)state;
    static_assert(LIMIT_WINDOW_MS == 316224000000, "as written below");
    assert_text_limit("cron", LIMIT_CRON_BYTES);
    assert_text_limit("timezone", LIMIT_TIMEZONE_BYTES);
    assert_value_taken("PUT /schedules/a/timetable", "window_ms", "316224000000");
    assert_value_refused("PUT /schedules/a/timetable", "window_ms", "316224000001");
}

static void a_release_carries_a_report(void **state)
{
    (void)state;
    struct parsed parsed;
    parsed_request(&parsed, "DELETE /locks/a", "token=1&reason=interrupted&outcome=failed&exit_code=-2147483648",
                   nullptr);
    const struct run_report *report = &parsed.request.command.release.report;
    assert_true(parsed.ok && report->has_exit_code && report->exit_code == INT32_MIN);
    assert_int_equal(report->failure, FIRING_REASON_INTERRUPTED);
    parsed_close(&parsed);
    static const char *const wrong[][2] = {
        {"token=1&exit_code=2147483648", "exit_code"},
        {"token=1&exit_code=-0", "exit_code"},
        {"token=1&exit_code=", "exit_code"},
        {"token=1&message=\xc3", "message"},
        {"token=1&outcome=failed&reason=revoked", "reason"},
        {"token=1&outcome=failed&reason=frozen", "reason"},
        {"token=1&reason=exit_code", "reason"},
    };
    for (size_t i = 0; i < _Countof(wrong); i++) {
        assert_refused("DELETE /locks/a", wrong[i][0], nullptr, 400, "invalid_field", wrong[i][1]);
    }
}

static void an_exit_code_decides_the_outcome_unless_one_is_given(void **state)
{
    (void)state;
    static const struct {
        const char *query;
        enum run_outcome outcome;
    } releases[] = {
        {"token=1&exit_code=0", RUN_SUCCEEDED},
        {"token=1&exit_code=3", RUN_FAILED},
        {"token=1&exit_code=-9&reason=interrupted", RUN_FAILED},
        {"token=1&exit_code=3&outcome=succeeded", RUN_SUCCEEDED},
        {"token=1&outcome=failed&exit_code=0", RUN_FAILED},
    };
    for (size_t i = 0; i < _Countof(releases); i++) {
        struct parsed parsed;
        parsed_request(&parsed, "DELETE /locks/a", releases[i].query, nullptr);
        assert_true(parsed.ok && parsed.request.command.release.has_outcome);
        assert_int_equal(parsed.request.command.release.outcome, releases[i].outcome);
        parsed_close(&parsed);
    }
}

static void records_show_only_what_applies(void **state)
{
    (void)state;
    const struct firing_view firings[] = {
        {.record = {.planned_s = PLANNED_S, .count = 1, .trigger = 9, .reason = FIRING_REASON_FROZEN}},
        {.record = {.planned_s = PLANNED_S,
                    .count = 1,
                    .state = FIRING_FAILED,
                    .reason = FIRING_REASON_EXIT_CODE,
                    .attempts = 2,
                    .has_exit_code = true,
                    .exit_code = -9,
                    .token = 7,
                    .holder = slice_of("h"),
                    .started_wall_ms = WALL_MS,
                    .ended_wall_ms = WALL_MS + 1},
         .message = slice_of("killed")},
        {.record = {.planned_s = PLANNED_S,
                    .first_s = PLANNED_S - 3600,
                    .count = 61,
                    .state = FIRING_MISSED,
                    .reason = FIRING_REASON_SERVICE_DOWN}},
    };
#define AT "{\"planned_at\":\"2026-01-02T03:00:00.000Z\",\"occurrence\":"
#define NO_RUN                                                                                                         \
    "\"attempts\":0,\"holder\":null,\"token\":null,\"started_at\":null,\"ended_at\":null,\"exit_code\":null,"          \
    "\"message\":null"
    struct api_answer answer;
    api_answer_init(&answer);
    api_render_firings(firings, 3, &answer);
    assert_answer(&answer, 200, "application/json",
                  "{\"firings\":[" AT "\"trigger-9\",\"state\":\"open\",\"reason\":null," NO_RUN
                  ",\"count\":1,\"pending_reason\":\"frozen\",\"trigger\":true}," AT
                  "\"2026-01-02T03:00:00Z\",\"state\":\"failed\",\"reason\":\"exit_code\",\"attempts\":2,\"holder\":"
                  "\"h\",\"token\":7,"
                  "\"started_at\":\"2026-01-02T03:04:05.678Z\",\"ended_at\":\"2026-01-02T03:04:05.679Z\",\"exit_code\":"
                  "-9,\"message\":\"killed\",\"count\":1}," AT
                  "\"2026-01-02T03:00:00Z\",\"state\":\"missed\",\"reason\":\"service_down\"," NO_RUN ",\"count\":61,"
                  "\"first_planned_at\":\"2026-01-02T02:00:00.000Z\"}]}");
    api_answer_close(&answer);
}

static void only_a_client_that_uses_a_new_field_gets_notes(void **state)
{
    (void)state;
    const struct slice conflict = slice_of("b");
    const struct outcome outcome = {
        .has_grant = true,
        .grant = full_grant(),
        .notes = {.has_attempts_left = true,
                  .attempts_left = 1,
                  .is_ahead = true,
                  .is_surplus_standby = true,
                  .declaration = DECLARATION_DECLARED,
                  .conflicts = &conflict,
                  .n_conflicts = 1},
    };
    struct api_request request = acquire_request;
    assert_outcome(&request, &outcome, 201, FULL_LOCK);
    request.wants_notes = true;
    assert_outcome(&request, &outcome, 201,
                   FULL_HOLDER_OPEN ",\"metadata\":{\"pid\":4711},\"attempts_left\":1,\"ahead\":true,"
                                    "\"timetable\":{\"status\":\"declared\",\"conflicts\":[\"b\"]}}");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_inline_timetable_is_parsed_like_a_body),
        cmocka_unit_test(the_fields_of_a_timetable_have_limits),
        cmocka_unit_test(a_release_carries_a_report),
        cmocka_unit_test(an_exit_code_decides_the_outcome_unless_one_is_given),
        cmocka_unit_test(records_show_only_what_applies),
        cmocka_unit_test(only_a_client_that_uses_a_new_field_gets_notes),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
