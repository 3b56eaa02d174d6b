/* Hosts in the service: what is shown of the table's agents, how the work is bounded, and what is logged. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/limits.h"
#include "core/model/feature_version.h"
#include "service_rig.h"

static struct rig rig;
static uint64_t now_ms;

static int open_rig(void **state)
{
    (void)state;
    rig_open(&rig, LIMIT_REQUESTS);
    rig_use_newest_rules(&rig);
    now_ms = 0;
    return 0;
}

static int close_rig(void **state)
{
    (void)state;
    rig_close(&rig);
    return 0;
}

/* A second after the one before. The wall clock begins at 22:13:20. */
static void apply(const struct command *command)
{
    now_ms += 1000;
    rig_apply(&rig, now_ms, command);
}

static void report(const char *host, const char *agent, struct slice jobs, enum agent_state state)
{
    const struct agent_report report = {
        .version = slice_of("1"), .forget_after_ms = LIMIT_AGENT_FORGET_MS, .jobs = jobs, .cannot_start = slice_of("")};
    apply(&(struct command){.kind = COMMAND_HEARTBEAT,
                            .heartbeat = {.host = slice_of(host),
                                          .agent = slice_of(agent),
                                          .report = report,
                                          .is_stopping = state == AGENT_STOPPED}});
    if (state == AGENT_DOWN) {
        apply(&(struct command){.kind = COMMAND_AGENT_TIMEOUT,
                                .agent_timeout = {.host = slice_of(host), .agent = slice_of(agent)}});
    }
}

static void assert_shows(const char *path, const char *text)
{
    struct exchange exchange;
    rig_read(&rig, &exchange, path);
    fake_loop_settle(&rig.world);
    if (!exchange_body_has(&exchange, text)) {
        fail_msg("expected %s in %.2000s", text, (const char *)exchange.answer_body.base);
    }
    exchange_close(&exchange);
}

/* `n` ids from `first` on in steps of `step`, each of `width` bytes. */
struct ids {
    unsigned first;
    unsigned step;
    unsigned n;
    int width;
};

static void report_ids(const char *host, const char *agent, struct ids ids)
{
    struct buffer jobs;
    buffer_init(&jobs);
    for (unsigned i = 0; i < ids.n; i++) {
        buffer_printf(&jobs, "%0*u\n", ids.width, ids.first + i * ids.step);
    }
    report(host, agent, buffer_slice(&jobs), AGENT_UP);
    buffer_close(&jobs);
}

static void one_agent_does_not_hide_the_death_of_another(void **state)
{
    (void)state;
    report("h", "db", slice_of("db.a\nshared\n"), AGENT_DOWN);
    report("h", "web", slice_of("shared\nweb.a\n"), AGENT_UP);
    assert_shows("/hosts", "{\"up\":1,\"stopped\":0,\"down\":0,\"drained\":0}");
    assert_shows("/hosts/h", "\"job_count\":3,\"jobs\":[\"db.a\",\"shared\",\"web.a\"]");
    assert_shows("/hosts?state=down", "\"hosts\":[]");
    assert_shows("/hosts?state=agent_down", "{\"name\":\"h\",\"state\":\"up\"");
    assert_shows("/hosts?prefix=db.", "\"down\":1,\"drained\":0},\"hosts\":[{\"name\":\"h\",\"state\":\"down\"");
    assert_shows("/hosts?prefix=db.", "\"job_count\":1,\"jobs\":[\"db.a\"]");
    assert_shows("/hosts?prefix=e", "{\"up\":0,\"stopped\":0,\"down\":0,\"drained\":0},\"hosts\":[]");
    assert_shows("/hosts?changed_since=2023-11-14T22:13:21.999Z", "\"last_down_at\":\"2023-11-14T22:13:22.000Z\"");
    assert_shows("/hosts?changed_since=2023-11-14T22:13:22Z", "\"hosts\":[]");
}

static void the_agent_that_left_last_gives_the_state(void **state)
{
    (void)state;
    report("h", "a", slice_of("a\n"), AGENT_DOWN);
    report("h", "b", slice_of("b\n"), AGENT_STOPPED);
    assert_shows("/hosts/h", "{\"name\":\"h\",\"state\":\"stopped\",\"since\":\"2023-11-14T22:13:23.000Z\"");
    report("h", "c", slice_of("c\n"), AGENT_DOWN);
    assert_shows("/hosts/h", "{\"name\":\"h\",\"state\":\"down\",\"since\":\"2023-11-14T22:13:25.000Z\"");
}

static void a_list_shows_the_first_jobs_of_a_host(void **state)
{
    (void)state;
    report_ids("h", "a", (struct ids){.first = 1, .step = 1, .n = LIMIT_LIST_HOST_JOBS + 20, .width = 3});
    report_ids("h", "b", (struct ids){.first = 111, .step = 1, .n = 20, .width = 3});
    assert_shows("/hosts", "\"job_count\":130,");
    assert_shows("/hosts", "\"099\",\"100\"],");
    assert_shows("/hosts/h", "\"129\",\"130\"],");
}

static void merging_the_jobs_of_a_host_is_bounded(void **state)
{
    (void)state;
    enum { JOBS = LIMIT_MERGE_STEPS / LIMIT_HOST_AGENTS / 16 };
    for (unsigned i = 0; i < LIMIT_HOST_AGENTS; i++) {
        char agent[16];
        (void)snprintf(agent, sizeof agent, "a%u", i);
        report_ids("h", agent, (struct ids){.first = i, .step = LIMIT_HOST_AGENTS, .n = JOBS, .width = 6});
    }
    char count[32];
    (void)snprintf(count, sizeof count, "\"job_count\":%u,", JOBS * LIMIT_HOST_AGENTS);
    assert_shows("/hosts/h", count);
    struct exchange exchange;
    rig_read(&rig, &exchange, "/hosts/h");
    assert_true(exchange_body_has(&exchange, "\"003000\",\"003001\""));
    assert_false(exchange_body_has(&exchange, "\"004000\""));
    exchange_close(&exchange);
}

static void report_hosts_with_long_ids(unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        char host[16];
        (void)snprintf(host, sizeof host, "h%03u", i);
        report_ids(host, "a", (struct ids){.step = 1, .n = LIMIT_LIST_HOST_JOBS, .width = LIMIT_NAME_BYTES});
    }
}

static void a_long_list_takes_several_turns_and_ends_early(void **state)
{
    (void)state;
    struct exchange exchange;
    report_hosts_with_long_ids(100);
    rig_read(&rig, &exchange, "/hosts");
    assert_int_equal(exchange.answers, 0);
    fake_loop_settle(&rig.world);
    assert_true(exchange_body_has(&exchange, "{\"up\":100,") && exchange_body_has(&exchange, "\"next\":\"h079\""));
    assert_in_range(exchange.answer_body.len, LIMIT_LIST_HOSTS_BYTES, LIMIT_LIST_HOSTS_BYTES + 32768);
    exchange_close(&exchange);
    assert_shows("/hosts?after=h079",
                 "{\"up\":100,\"stopped\":0,\"down\":0,\"drained\":0},\"hosts\":[{\"name\":\"h080\"");
    assert_shows("/hosts?after=h079&limit=20", "\"next\":null");

    rig_read(&rig, &exchange, "/hosts");
    service_stop(rig.service);
    fake_loop_settle(&rig.world);
    assert_int_equal(exchange.status, 503);
    exchange_close(&exchange);
}

static void an_old_cluster_has_no_hosts_and_gets_no_new_fields(void **state)
{
    (void)state;
    struct exchange exchange;
    rig.replica.rules_wait_for = "n3 only supports feature version 4";
    rig_ask(&rig, &exchange, "GET", "/hosts", "");
    assert_true(exchange.status == 404 && exchange_body_has(&exchange, "n3 only supports"));
    exchange_close(&exchange);

    static const char *const requests[][3] = {
        {"PUT", "/schedules/a/timetable", "{\"cron\":\"@daily\",\"source\":\"\",\"estimated_duration_ms\":0}"},
        {"POST", "/locks/a", "{\"holder\":\"h\",\"timetable\":{\"cron\":\"@daily\",\"description\":\"d\"}}"},
        {"DELETE", "/schedules/a/timetable?holder=h&agent=a", ""},
    };
    for (size_t i = 0; i < sizeof requests / sizeof requests[0]; i++) {
        rig_ask(&rig, &exchange, requests[i][0], requests[i][1], requests[i][2]);
        struct command command = rig.replica.operations[0]->command;
        command.origin = (struct origin){0}; /* the replica drops it */
        assert_true(rules_version_needed(&command) < RULES_VERSION_FLEET);
        fake_replica_decide(&rig.replica, OPERATION_NO_LEADER, NULL);
        exchange_close(&exchange);
    }

    rig.replica.status.caught_up = false; /* its table may lack the entry that raised the version */
    rig_ask(&rig, &exchange, "GET", "/hosts", "");
    fake_replica_decide_read(&rig.replica, OPERATION_NOT_READY);
    assert_int_equal(exchange.status, 503);
    exchange_close(&exchange);
}

static void record_host(unsigned number, enum agent_state state)
{
    char host[16];
    (void)snprintf(host, sizeof host, "h%u", number);
    service_record_event(rig.service,
                         &(struct event){.kind = EVENT_HOST,
                                         .index = number,
                                         .host = {.host = slice_of(host), .agent = slice_of("a"), .state = state}});
}

static void the_leader_logs_a_limited_number_of_agents(void **state)
{
    (void)state;
    _Static_assert(LIMIT_AGENT_LOG_LINES == 100, "as written below");
    rig.replica.status.role = REPLICA_LEADER;
    service_look_again(rig.service);
    for (unsigned i = 1; i <= 150; i++) {
        record_host(i, AGENT_UP);
    }
    record_host(151, AGENT_DOWN);
    assert_true(fake_loop_logged(&rig.world, "host=h100 ") && !fake_loop_logged(&rig.world, "host=h101 "));
    assert_true(fake_loop_logged(&rig.world, "\"agent is down\" host=h151 agent=a"));
    fake_loop_pass(&rig.world, 60000);
    service_note_turn(rig.service, 0);
    assert_true(fake_loop_logged(&rig.world, "state=up count=50"));
    record_host(152, AGENT_UP);
    assert_true(fake_loop_logged(&rig.world, "\"agent is up\" host=h152"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_rig, close_rig)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(one_agent_does_not_hide_the_death_of_another),   TEST(the_agent_that_left_last_gives_the_state),
        TEST(a_list_shows_the_first_jobs_of_a_host),          TEST(merging_the_jobs_of_a_host_is_bounded),
        TEST(a_long_list_takes_several_turns_and_ends_early), TEST(an_old_cluster_has_no_hosts_and_gets_no_new_fields),
        TEST(the_leader_logs_a_limited_number_of_agents),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
