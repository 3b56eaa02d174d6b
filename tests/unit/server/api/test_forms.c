/* Ordinary variants of a request give the same command as the clean one, and a wrong name gets a suggestion. */
#include "support.h"

#include <stdio.h>
#include <string.h>

#include "api/occurrence.h"

#define BOM "\xef\xbb\xbf"

static void assert_detail(const struct parsed *parsed, const char *part)
{
    const struct buffer *body = &parsed->answer.body;
    if (parsed->ok || memmem(body->base, body->len, part, strlen(part)) == nullptr) {
        fail_msg("\"%s\" is missing in: %.*s", part, (int)body->len, (const char *)body->base);
    }
}

static void a_bom_is_skipped_in_every_body(void **state)
{
    (void)state;
    size_t n;
    const struct api_route_row *rows = api_route_rows(&n);
    for (size_t i = 0; i < n; i++) {
        char line[128];
        char body[512] = BOM;
        line_of(line, sizeof line, &rows[i]);
        if (!row_is_fleetlock(&rows[i]) && body_of(body + 3, sizeof body - 3, &rows[i]) != nullptr) {
            assert_taken(line, nullptr, body);
        }
    }
    struct parsed parsed;
    parsed_input(&parsed,
                 &(struct api_input){.method = slice_of("POST"),
                                     .path = slice_of("/v1/pre-reboot"),
                                     .body = slice_of(BOM "{\"client_params\":{\"id\":\"a\",\"group\":\"g\"}}"),
                                     .has_fleetlock = true,
                                     .fleet_lock_protocol = slice_of("true")});
    assert_true(parsed.ok);
    parsed_close(&parsed);
}

static void utf16_is_named(void **state)
{
    (void)state;
    static const uint8_t bodies[][4] = {{0xff, 0xfe, '{', 0}, {0xfe, 0xff, 0, '{'}, {'{', 0, '}', 0}, {0, '{', 0, '}'}};
    for (size_t i = 0; i < _Countof(bodies); i++) {
        struct parsed parsed;
        parsed_input(&parsed, &(struct api_input){.method = slice_of("POST"),
                                                  .path = slice_of("/locks/a"),
                                                  .body = {.base = bodies[i], .len = sizeof bodies[i]}});
        assert_detail(&parsed, "UTF-16");
        parsed_close(&parsed);
    }
}

static void whole_numbers_are_integers(void **state)
{
    (void)state;
    static const struct {
        const char *json;
        uint64_t value;
    } cases[] = {{"600000.0", 600000},
                 {"6e5", 600000},
                 {"6.0E+5", 600000},
                 {"6000000e-1", 600000},
                 {"0.0006e9", 600000},
                 {"1234.5e1", 12345},
                 {"0.0", 0},
                 {"-0.0", 0},
                 {"0e-999999999999", 0},
                 {"9007199254740991.000", LIMIT_NUMBER_MAX}};
    for (size_t i = 0; i < _Countof(cases); i++) {
        char body[256];
        (void)snprintf(body, sizeof body,
                       "{\"holder\":\"\\\"1.5\",\"metadata\":{\"a\":[0.5,7],\"b\":2.0},\"estimated_duration_ms\":%s}",
                       cases[i].json);
        struct parsed parsed;
        parsed_request(&parsed, ACQUIRE, nullptr, body);
        assert_true(parsed.ok);
        assert_int_equal(parsed.request.command.acquire.estimate_ms, cases[i].value);
        assert_slice(parsed.request.command.acquire.metadata, "{\"a\":[0.5,7],\"b\":2.0}");
        parsed_close(&parsed);
    }
    struct parsed parsed;
    parsed_request(&parsed, RENEW_BATCH, nullptr,
                   "{\"locks\":[{\"schedule_id\":\"a\",\"token\":7.0,\"ttl_ms\":null},"
                   "{\"schedule_id\":\"b\",\"token\":8,\"ttl_ms\":6e4}]}");
    assert_true(parsed.ok);
    const struct renew_command *renewals = parsed.request.command.renew_batch.renewals;
    assert_true(renewals[0].token == 7 && !renewals[0].has_ttl && renewals[1].ttl_ms == 60000);
    parsed_close(&parsed);
}

static void what_only_rounds_to_a_whole_number_is_refused(void **state)
{
    (void)state;
    static const char *const wrong[] = {"1.00000000000000000001",
                                        "0.99999999999999999999",
                                        "1e-400",
                                        "9007199254740990.5",
                                        "9007199254740992.0",
                                        "12345e-1",
                                        "-1.0"};
    for (size_t i = 0; i < _Countof(wrong); i++) {
        assert_value_refused(ACQUIRE, "estimated_duration_ms", wrong[i]);
    }
}

static void null_gives_the_default(void **state)
{
    (void)state;
    struct parsed parsed;
    parsed_request(&parsed, PUT, nullptr,
                   "{\"slots\":null,\"safety_margin_ms\":null,\"max_ttl_ms\":null,\"max_attempts\":null}");
    const struct policy *policy = &parsed.request.command.put_schedule.policy;
    assert_true(parsed.ok && policy->slots == 1 && policy->max_attempts == 1);
    assert_true(policy->margin_ms == LIMIT_DEFAULT_MARGIN_MS && policy->max_ttl_ms == LIMIT_TTL_MS);
    parsed_close(&parsed);
    parsed_request(&parsed, ACQUIRE, nullptr,
                   "{\"holder\":\"h\",\"ttl_ms\":null,\"occurrence\":null,\"metadata\":null}");
    const struct acquire_command *acquire = &parsed.request.command.acquire;
    assert_true(parsed.ok && !acquire->has_ttl);
    assert_slice(acquire->occurrence, nullptr);
    assert_slice(acquire->metadata, nullptr);
    parsed_close(&parsed);
}

static void an_unknown_name_gets_a_suggestion(void **state)
{
    (void)state;
    static const struct {
        const char *line;
        const char *query;
        const char *body;
        const char *detail;
    } cases[] = {
        {ACQUIRE, nullptr, "{\"ttl\":1}", "mean ttl_ms, in milliseconds?"},
        {ACQUIRE, nullptr, "{\"ttlMs\":1}", "mean ttl_ms,"},
        {ACQUIRE, nullptr, "{\"TTL_SECONDS\":1}", "mean ttl_ms,"},
        {ACQUIRE, nullptr, "{\"wait\":1}", "mean wait_ms,"},
        {ACQUIRE, nullptr, "{\"estimate_ms\":1}", "mean estimated_duration_ms,"},
        {ACQUIRE, nullptr, "{\"estimatedDurationMs\":1}", "mean estimated_duration_ms,"},
        {ACQUIRE, nullptr, "{\"occurrenze\":1}", "mean occurrence?"},
        {ACQUIRE, nullptr, "{\"hodler\":1}", "mean holder?"},
        {ACQUIRE, nullptr, "{\"owner\":1}",
         "accepts holder, ttl_ms, estimated_duration_ms, occurrence, metadata, timetable, constraints, stage, "
         "decline, message, reruns, release, overlap, skip_overlap, start_within_ms, provisional, wait_ms, standby."},
        {PUT, nullptr, "{\"margin\":1}", "mean safety_margin_ms,"},
        {PUT, nullptr, "{\"ttl_ms\":1}", "mean max_ttl_ms,"},
        {PUT, nullptr, "{\"\":1}", "expected_every_ms, description."},
        {RENEW_BATCH, nullptr, "{\"locks\":[{\"scheduleId\":1}]}", "mean schedule_id?"},
        {"GET /locks", "Limit=1", nullptr, "mean limit?"},
        {"GET /events", "schedule_id=a", nullptr, "mean schedule?"},
        {"GET /locks/a", "stale=true", nullptr, "accepts consistency."},
        {"GET /metrics", "verbose=1", nullptr, "accepts none."},
        {ACQUIRE, "ttl=1h", nullptr, "send -d ttl=1h."},
        {"GET /locks/a", "ttl=1h", nullptr, "send -d ttl=1h."},
    };
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct parsed parsed;
        parsed_request(&parsed, cases[i].line, cases[i].query, cases[i].body);
        assert_problem(&parsed.answer, 400, "unknown_field", nullptr);
        assert_detail(&parsed, cases[i].detail);
        parsed_close(&parsed);
    }
}

static void an_acquire_without_a_body_is_shown_a_form(void **state)
{
    (void)state;
    struct parsed parsed;
    parsed_request(&parsed, ACQUIRE, nullptr, "");
    assert_problem(&parsed.answer, 400, "malformed_json", "body");
    assert_detail(&parsed, "send -d ttl=1h.");
    parsed_close(&parsed);
}

static void only_an_instant_may_have_spaces(void **state)
{
    (void)state;
    static const char *const same[] = {"\"2026-12-25 04:00:00+0100\"", "\"2026-12-25 04:00:00 +0100\""};
    for (size_t i = 0; i < _Countof(same); i++) {
        char body[256];
        struct parsed parsed;
        body_with(body, sizeof body, ACQUIRE, "occurrence", same[i]);
        parsed_request(&parsed, ACQUIRE, nullptr, body);
        assert_true(parsed.ok);
        assert_slice(parsed.request.command.acquire.occurrence, "2026-12-25T04:00:00+0100");
        parsed_close(&parsed);
    }
    static const char *const wrong[] = {"\"2026-12-25 04:00:00\"",    "\"2026-12-25 04:00:00 0100\"",
                                        "\"2026 -12-25T04:00:00Z\"",  "\"2026-12-25T04:00:00Z \"",
                                        "\"2026-12-25T04:00Z[a b]\"", "\" +2026-12-25T04:00:00Z\""};
    for (size_t i = 0; i < _Countof(wrong); i++) {
        assert_value_refused(ACQUIRE, "occurrence", wrong[i]);
    }
}

static void periods_expand_to_their_start(void **state)
{
    (void)state;
    static const struct {
        const char *given;
        const char *expanded;
        uint32_t period_s;
    } cases[] = {{"@minute", "2026-12-25T03:59:00.000Z", 60},
                 {"@hour", "2026-12-25T03:00:00.000Z", 3600},
                 {"@day", "2026-12-25T00:00:00.000Z", 86400},
                 {"@days", "@days", 0},
                 {nullptr, nullptr, 0}};
    for (size_t i = 0; i < _Countof(cases); i++) {
        char text[API_OCCURRENCE_TEXT_BYTES];
        struct slice occurrence = slice_of(cases[i].given);
        assert_int_equal(api_expand_occurrence(&occurrence, 1798171199999, text), cases[i].period_s);
        assert_slice(occurrence, cases[i].expanded);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_bom_is_skipped_in_every_body),
        cmocka_unit_test(utf16_is_named),
        cmocka_unit_test(whole_numbers_are_integers),
        cmocka_unit_test(what_only_rounds_to_a_whole_number_is_refused),
        cmocka_unit_test(null_gives_the_default),
        cmocka_unit_test(an_unknown_name_gets_a_suggestion),
        cmocka_unit_test(an_acquire_without_a_body_is_shown_a_form),
        cmocka_unit_test(only_an_instant_may_have_spaces),
        cmocka_unit_test(periods_expand_to_their_start),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
