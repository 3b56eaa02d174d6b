/* Parsing of requests about hosts, drains and notifiers, and the text of their refusals. */
#include <stdio.h>
#include <string.h>

#include "api/hosts.h"
#include "sample.h"

#define HEARTBEAT "POST /heartbeats"
#define WHO       "{\"host\":\"h\",\"agent\":\"a\","

static void assert_body_has(const struct api_answer *answer, const char *text)
{
    if (memmem(answer->body.base, answer->body.len, text, strlen(text)) == nullptr) {
        fail_msg("expected %s in %.*s", text, SLICE_PRINT(buffer_slice(&answer->body)));
    }
}

static void a_full_heartbeat_is_sorted_and_narrowed(void **state)
{
    (void)state;
    struct parsed parsed;
    parsed_request(&parsed, HEARTBEAT, nullptr,
                   WHO
                   "\"jobs\":[\"web.b\",\"db.a\",\"web.a\",\"web.b\"],\"cannot_start\":[{\"id\":\"db.a\",\"message\":"
                   "\"m\"},{\"id\":\"web.b\",\"message\":\"no\\nsuch file\"}]}");
    assert_true(parsed.ok);
    const struct agent_report *report = &parsed.request.command.heartbeat.report;
    assert_slice(report->jobs, "db.a\nweb.a\nweb.b\n");
    assert_slice(report->cannot_start, "db.a m\nweb.b no such file\n");
    assert_int_equal(report->forget_after_ms, 7 * 86400000);
    assert_null(agent_report_field_out_of_range(report));

    const struct slice web = slice_of("web.");
    const struct permit permit = {.role = PERMIT_LOCK, .prefixes = &web, .n_prefixes = 1};
    assert_true(api_heartbeat_narrow(&parsed.request, &permit, &parsed.arena));
    assert_slice(report->jobs, "web.a\nweb.b\n");
    assert_slice(report->cannot_start, "web.b no such file\n");
    assert_int_equal(parsed.request.n_ignored_jobs, 1);
    parsed_close(&parsed);
}

static void a_heartbeat_has_one_of_two_forms(void **state)
{
    (void)state;
    struct parsed parsed;
    parsed_request(&parsed, HEARTBEAT, nullptr, WHO "\"revision\":\"f123456789abcde0\",\"stopping\":true}");
    assert_true(parsed.ok && parsed.request.command.heartbeat.is_stopping);
    assert_int_equal(parsed.request.command.heartbeat.revision, 0xf123456789abcde0);
    parsed_close(&parsed);
    assert_taken(HEARTBEAT, nullptr, WHO "\"jobs\":[]}");

    static const char *const wrong[][2] = {
        {WHO "\"version\":\"1\"}", "jobs"},
        {WHO "\"revision\":\"0000000000000001\",\"jobs\":[]}", "revision"},
        {WHO "\"revision\":\"0000000000000001\",\"forget_after_ms\":1000}", "revision"},
        {WHO "\"revision\":\"0000000000000000\"}", "revision"},
        {WHO "\"revision\":\"1\"}", "revision"},
        {WHO "\"jobs\":\"a\"}", "jobs"},
        {WHO "\"jobs\":[\"a\",\"b c\"]}", "jobs[1]"},
        {WHO "\"jobs\":[1]}", "jobs[0]"},
        {WHO "\"jobs\":[\"ab\"],\"cannot_start\":[{\"id\":\"a\",\"message\":\"m\"}]}", "cannot_start"},
        {WHO "\"jobs\":[\"a\",\"b\"],\"definitions\":\"0123\"}", "definitions"},
        {WHO "\"rejected\":\"why\"}", "jobs"},
        {WHO "\"revision\":\"0000000000000001\",\"instance\":1}", "revision"},
        {WHO "\"jobs\":[\"a\"],\"cannot_start\":[\"a\"]}", "cannot_start[0]"},
        {WHO "\"jobs\":[\"a\"],\"cannot_start\":[{\"id\":\"a\"}]}", "cannot_start[0].message"},
    };
    for (size_t i = 0; i < _Countof(wrong); i++) {
        assert_refused(HEARTBEAT, nullptr, wrong[i][0], 400, "invalid_field", wrong[i][1]);
    }
}

/* Sends a heartbeat with `n` ids of `width` bytes, the first `n_problems` of which cannot start. `field` NULL: it is valid. */
static void assert_report(unsigned n, int width, unsigned n_problems, const char *field)
{
    struct buffer body;
    buffer_init(&body);
    buffer_printf(&body, WHO "\"jobs\":[");
    for (unsigned i = 0; i < n; i++) {
        buffer_printf(&body, "%s\"%0*u\"", i == 0 ? "" : ",", width, i);
    }
    buffer_printf(&body, "],\"cannot_start\":[");
    for (unsigned i = 0; i < n_problems; i++) {
        buffer_printf(&body, "%s{\"id\":\"%0*u\",\"message\":\"m\"}", i == 0 ? "" : ",", width, i);
    }
    buffer_append(&body, "]}", 3);
    if (field == nullptr) {
        assert_taken(HEARTBEAT, nullptr, (const char *)body.base);
    } else {
        assert_refused(HEARTBEAT, nullptr, (const char *)body.base, 400, "invalid_field", field);
    }
    buffer_close(&body);
}

static void a_report_is_within_its_limits(void **state)
{
    (void)state;
    static_assert(LIMIT_AGENT_JOBS_BYTES == 4096 * 100 && LIMIT_AGENT_FORGET_MS == 31536000000, "as written below");
    assert_report(LIMIT_AGENT_JOBS, 5, LIMIT_CANNOT_START, nullptr);
    assert_report(LIMIT_AGENT_JOBS + 1, 5, 0, "jobs");
    assert_report(20, 5, LIMIT_CANNOT_START + 1, "cannot_start");
    assert_report(4096, 99, 0, nullptr);
    assert_report(4097, 99, 0, "jobs");
    assert_value_taken(HEARTBEAT, "forget_after_ms", "31536000000");
    assert_value_refused(HEARTBEAT, "forget_after_ms", "31536000001");
    assert_value_refused(HEARTBEAT, "forget_after_ms", "999");
    char version[LIMIT_AGENT_VERSION_BYTES + 8];
    (void)snprintf(version, sizeof version, "\"%0*d\"", (int)LIMIT_AGENT_VERSION_BYTES, 0);
    assert_value_taken(HEARTBEAT, "version", version);
    (void)snprintf(version, sizeof version, "\"%0*d\"", (int)LIMIT_AGENT_VERSION_BYTES + 1, 0);
    assert_value_refused(HEARTBEAT, "version", version);
}

static void a_notifier_state_needs_a_token_and_is_limited(void **state)
{
    (void)state;
    static char body[LIMIT_NOTIFIER_BYTES + 64];
    assert_taken("PUT /notifiers/a", nullptr, nullptr);
    assert_taken("PUT /notifiers/a", nullptr, "{\"token\":1,\"state\":\"\"}");
    assert_refused("PUT /notifiers/a", nullptr, "{\"token\":1}", 400, "invalid_field", "state");
    assert_refused("PUT /notifiers/a", nullptr, "{\"state\":\"\"}", 400, "invalid_field", "token");
    (void)snprintf(body, sizeof body, "{\"token\":1,\"state\":\"%0*d\"}", (int)LIMIT_NOTIFIER_BYTES, 0);
    assert_taken("PUT /notifiers/a", nullptr, body);
    (void)snprintf(body, sizeof body, "{\"token\":1,\"state\":\"%0*d\"}", (int)LIMIT_NOTIFIER_BYTES + 1, 0);
    assert_refused("PUT /notifiers/a", nullptr, body, 400, "invalid_field", "state");
}

static void a_host_is_any_holder_name(void **state)
{
    (void)state;
    struct parsed parsed;
    parsed_request(&parsed, "PUT /hosts/-ns%2Fpod%25/drain", nullptr, nullptr);
    assert_true(parsed.ok);
    assert_slice(parsed.request.command.put_drain.host, "-ns/pod%");
    parsed_close(&parsed);
    assert_refused("GET /hosts/a%20b", nullptr, nullptr, 400, "invalid_name", "host");
    assert_taken("GET /hosts", "after=-ns/pod", nullptr);
    assert_refused("GET /hosts", "state=up,gone", nullptr, 400, "invalid_field", "state");
    assert_refused("GET /hosts", "changed_since=yesterday", nullptr, 400, "invalid_field", "changed_since");
    assert_refused("DELETE /schedules/a/timetable", "agent=main", nullptr, 400, "invalid_field", "agent");
}

static void each_limit_of_agents_has_its_own_advice(void **state)
{
    (void)state;
    static const char *const cases[][2] = {{"agents", "maximum of 20000 agents"},
                                           {"host_agents", "maximum of 64 agents"},
                                           {"max_agents", "(max_agents=3)"},
                                           {"max_host_agents", "(max_host_agents=0)"},
                                           {"max_listed_jobs", "(max_listed_jobs=0)"},
                                           {"jobs", "maximum of 1000000 jobs"},
                                           {nullptr, "disk reserve"}};
    const struct api_request request = {.route = API_HEARTBEAT,
                                        .command = {.kind = COMMAND_HEARTBEAT, .heartbeat.max_agents = 3}};
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct api_answer answer;
        api_answer_init(&answer);
        api_render_outcome(&request, &(struct outcome){.code = OUTCOME_CAPACITY, .field = cases[i][0]}, &answer);
        assert_problem(&answer, 507, "capacity", nullptr);
        assert_body_has(&answer, cases[i][1]);
        api_answer_close(&answer);
    }
}

static void only_a_timetable_that_lapsed_is_unused(void **state)
{
    (void)state;
    for (int is_unused = 0; is_unused <= 1; is_unused++) {
        struct buffer text;
        buffer_init(&text);
        api_render_event(1, &(struct event){.kind = EVENT_TIMETABLE, .is_gone = true, .is_unused = is_unused}, &text);
        const char *end = is_unused ? "\"deleted\":true,\"unused\":true}" : "\"deleted\":true}";
        assert_non_null(memmem(text.base, text.len, end, strlen(end)));
        buffer_close(&text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_full_heartbeat_is_sorted_and_narrowed),
        cmocka_unit_test(a_heartbeat_has_one_of_two_forms),
        cmocka_unit_test(a_report_is_within_its_limits),
        cmocka_unit_test(a_notifier_state_needs_a_token_and_is_limited),
        cmocka_unit_test(a_host_is_any_holder_name),
        cmocka_unit_test(each_limit_of_agents_has_its_own_advice),
        cmocka_unit_test(only_a_timetable_that_lapsed_is_unused),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
