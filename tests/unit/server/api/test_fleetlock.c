/* The FleetLock protocol: its header, bodies and errors, and how machine ids that aren't valid holder names are
 * mapped. */
#include <stdio.h>
#include <string.h>

#include "support.h"

static void ask(struct parsed *parsed, const char *path, const char *header, const char *body)
{
    parsed_input(parsed, &(struct api_input){.method = slice_of("POST"),
                                             .path = slice_of(path),
                                             .body = slice_of(body),
                                             .has_fleetlock = true,
                                             .fleet_lock_protocol = slice_of(header)});
}

static void ask_as(struct parsed *parsed, const char *group, const char *id)
{
    char body[2048];
    (void)snprintf(body, sizeof body, "{\"client_params\":{\"group\":\"%s\",\"id\":\"%s\"}}", group, id);
    ask(parsed, "/v1/pre-reboot", "true", body);
}

static void expect_error(const struct parsed *parsed, unsigned status, const char *kind)
{
    char begin[64];
    (void)snprintf(begin, sizeof begin, "{\"kind\":\"%s\",\"value\":\"", kind);
    assert_false(parsed->ok);
    assert_int_equal(parsed->answer.status, status);
    assert_string_equal(parsed->answer.content_type, "application/json");
    assert_memory_equal(parsed->answer.body.base, begin, strlen(begin));
    assert_null(memmem(parsed->answer.body.base, parsed->answer.body.len, "\"field\"", 7));
}

static void a_machine_holds_a_lock_of_its_group(void **state)
{
    (void)state;
    static const char body[] = "{\"client_params\":{\"id\":\"c988\",\"group\":\"w.1-A\",\"more\":[1]},\"else\":null}";
    struct parsed parsed;
    ask(&parsed, "/v1/pre-reboot", "true", body);
    assert_true(parsed.ok);
    const struct acquire_command *acquire = &parsed.request.command.acquire;
    assert_int_equal(parsed.request.command.kind, COMMAND_ACQUIRE);
    assert_slice(acquire->schedule_id, "reboot.w.1-A");
    assert_slice(acquire->holder, "c988");
    assert_true(acquire->is_endless && !acquire->has_ttl);
    parsed_close(&parsed);
    ask(&parsed, "/v1/steady-state", "true", body);
    assert_true(parsed.ok);
    const struct release_command *release = &parsed.request.command.release;
    assert_int_equal(parsed.request.command.kind, COMMAND_RELEASE);
    assert_slice(release->schedule_id, "reboot.w.1-A");
    assert_slice(release->bound_holder, "c988");
    assert_true(release->is_endless && release->token == 0);
    parsed_close(&parsed);
}

static void distinct_machine_ids_map_to_distinct_holders(void **state)
{
    (void)state;
    static const char *const ids[][2] = {
        {"a b", "a%20b"}, {"a%20b", "a%2520b"}, {"\\u00fc", "%C3%BC"}, {"\\n", "%0A"}, {"/#?\\\"", "/#?\""},
    };
    for (size_t i = 0; i < _Countof(ids); i++) {
        struct parsed parsed;
        ask_as(&parsed, "g", ids[i][0]);
        assert_true(parsed.ok);
        assert_slice(parsed.request.command.acquire.holder, ids[i][1]);
        parsed_close(&parsed);
    }
}

/* Tries each name at its maximum length, and one byte longer. */
static void names_have_bounds(void **state)
{
    (void)state;
    char text[300];
    memset(text, 'a', sizeof text);
    for (int too_long = 0; too_long < 2; too_long++) {
        struct parsed parsed;
        text[249 + too_long] = 0;
        ask_as(&parsed, text, "m");
        assert_int_equal(parsed.ok, !too_long);
        parsed_close(&parsed);
        text[249 + too_long] = 'a';
        text[256 + too_long] = 0;
        ask_as(&parsed, "g", text);
        assert_int_equal(parsed.ok, !too_long);
        parsed_close(&parsed);
        text[256 + too_long] = 'a';
    }
}

static void errors_use_the_fleetlock_format(void **state)
{
    (void)state;
    static const char good[] = "{\"client_params\":{\"group\":\"g\",\"id\":\"m\"}}";
    static const struct {
        const char *header;
        const char *body;
        const char *kind;
    } wrong[] = {
        {nullptr, good, "invalid_field"},
        {"True", good, "invalid_field"},
        {"", good, "invalid_field"},
        {"true", "", "malformed_json"},
        {"true", "[]", "malformed_json"},
        {"true", "{", "malformed_json"},
        {"true", "{}", "invalid_field"},
        {"true", "{\"client_params\":7}", "invalid_field"},
        {"true", "{\"client_params\":{\"group\":\"g\"}}", "invalid_field"},
        {"true", "{\"client_params\":{\"id\":\"m\"}}", "invalid_field"},
        {"true", "{\"client_params\":{\"group\":\"g\",\"id\":7}}", "invalid_field"},
        {"true", "{\"client_params\":{\"group\":\"\",\"id\":\"m\"}}", "invalid_field"},
        {"true", "{\"client_params\":{\"group\":\"g\",\"id\":\"\"}}", "invalid_field"},
        {"true", "{\"client_params\":{\"group\":\"g_1\",\"id\":\"m\"}}", "invalid_field"},
        {"true", "{\"client_params\":{\"group\":\"g\",\"group\":\"h\",\"id\":\"m\"}}", "invalid_field"},
    };
    for (size_t i = 0; i < _Countof(wrong); i++) {
        struct parsed parsed;
        ask(&parsed, i % 2 == 0 ? "/v1/pre-reboot" : "/v1/steady-state", wrong[i].header, wrong[i].body);
        expect_error(&parsed, 400, wrong[i].kind);
        parsed_close(&parsed);
    }
}

static void fleetlock_is_disabled_by_default(void **state)
{
    (void)state;
    struct parsed parsed;
    parsed_request(&parsed, "POST /v1/pre-reboot", nullptr, "{}");
    expect_error(&parsed, 404, "not_found");
    parsed_close(&parsed);
}

static void a_refusal_names_the_machine_that_reboots(void **state)
{
    (void)state;
    struct parsed parsed;
    ask_as(&parsed, "default", "m2");
    const struct grant_view holder = {
        .schedule_id = slice_of("reboot.default"), .holder = slice_of("m1"), .remaining_ms = GRANT_ENDLESS_MS};
    const struct outcome held = {.code = OUTCOME_LOCK_HELD, .holders = &holder, .n_holders = 1};
    api_render_outcome(&parsed.request, &held, &parsed.answer);
    assert_int_equal(parsed.answer.status, 409);
    assert_slice(buffer_slice(&parsed.answer.body),
                 "{\"kind\":\"lock_held\",\"value\":\"schedule reboot.default skipped — lock held by peer m1\"}");
    parsed_close(&parsed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_machine_holds_a_lock_of_its_group),
        cmocka_unit_test(distinct_machine_ids_map_to_distinct_holders),
        cmocka_unit_test(names_have_bounds),
        cmocka_unit_test(errors_use_the_fleetlock_format),
        cmocka_unit_test(fleetlock_is_disabled_by_default),
        cmocka_unit_test(a_refusal_names_the_machine_that_reboots),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
