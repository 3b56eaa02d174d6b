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
#include "problems/node.h"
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

/* Applies the command one second after the previous one. The wall clock begins at 22:13:20. */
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
    assert_uint_in_range(exchange.answer_body.len, LIMIT_LIST_HOSTS_BYTES, LIMIT_LIST_HOSTS_BYTES + 32768);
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

/* ---- problems ---- */

#define START_S 1700000000 /* the wall clock at a `now_ms` of 0 */

static bool shows(const char *path, const char *text)
{
    struct exchange exchange;
    rig.replica.now_ms = now_ms;
    rig.replica.wall_ms = START_S * INT64_C(1000) + (int64_t)now_ms;
    rig_read(&rig, &exchange, path);
    fake_loop_settle(&rig.world);
    assert_int_equal(exchange.status, 200);
    bool is_shown = exchange_body_has(&exchange, text);
    exchange_close(&exchange);
    return is_shown;
}

static void assert_truncated(const char *path, bool is_truncated)
{
    assert_int_equal(shows(path, "{\"kind\":\"cluster\",\"name\":null,\"code\":\"list_truncated\""), is_truncated);
    assert_int_equal(shows(path, "\"truncated\":true"), is_truncated);
}

static void report_numbered(unsigned first, unsigned end, enum agent_state state)
{
    for (unsigned i = first; i < end; i++) {
        char host[16];
        (void)snprintf(host, sizeof host, "h%04u", i);
        report(host, "a", slice_of("job\n"), state);
    }
}

static uint64_t acquire(const char *id, const char *holder)
{
    struct schedule_view view;
    apply(&(struct command){.kind = COMMAND_ACQUIRE,
                            .acquire = {.schedule_id = slice_of(id),
                                        .holder = slice_of(holder),
                                        .idempotency_key = slice_of("k"),
                                        .has_ttl = true,
                                        .ttl_ms = 3600000}});
    lock_table_view(rig.replica.table, slice_of(id), &view);
    return view.holders[0].token;
}

static void hosts_that_were_not_checked_are_a_problem(void **state)
{
    (void)state;
    report_numbered(0, LIMIT_LIST, AGENT_DOWN);
    report_numbered(LIMIT_LIST, LIMIT_LIST + 300, AGENT_UP);
    assert_truncated("/status", false);
    report_numbered(LIMIT_LIST, LIMIT_LIST + 300, AGENT_DOWN);
    assert_truncated("/status", true);
    assert_truncated("/status?limit=1", true);
    assert_truncated("/status?prefix=other", false);
}

static void many_notes_of_hosts_are_no_problem(void **state)
{
    (void)state;
    const struct agent_report warned = {.version = slice_of("1"),
                                        .forget_after_ms = 1000,
                                        .jobs = slice_of("job\n"),
                                        .cannot_start = slice_of(""),
                                        .warnings = slice_of("job one\njob two\n")};
    for (unsigned i = 0; i < LIMIT_LIST; i++) {
        char host[16];
        (void)snprintf(host, sizeof host, "h%04u", i);
        apply(&(struct command){COMMAND_HEARTBEAT, .heartbeat = {slice_of(host), slice_of("a"), .report = warned}});
    }
    assert_true(shows("/status", "\"problems\":[]") && shows("/status", "\"truncated\":true"));
}

static void notifiers_that_were_not_checked_are_a_problem(void **state)
{
    (void)state;
    for (unsigned i = 0; i <= LIMIT_LIST; i++) {
        char id[16];
        (void)snprintf(id, sizeof id, "n%04u", i);
        if (i == LIMIT_LIST) {
            assert_truncated("/status", false);
        }
        struct command put = {.kind = COMMAND_PUT_NOTIFIER, .put_notifier = {.schedule_id = slice_of(id)}};
        apply(&put);
        put.put_notifier.token = acquire(id, "h");
        put.put_notifier.state = slice_of("state");
        apply(&put);
    }
    assert_truncated("/status", true);
    assert_truncated("/status?prefix=n0", false);
}

static void use_certificate(int64_t until_s)
{
    const struct certificate_period periods[CERTIFICATE_ROLES] = {{.from_s = START_S, .until_s = START_S + until_s}};
    rig.world.wall_ms = START_S * INT64_C(1000) + (int64_t)now_ms;
    service_note_certificates(rig.service, periods);
}

/* The host `name` falls silent with the jobs NAME.idle, which is then without a host, and NAME.held, which is stuck. */
static void fall_silent(const char *name, uint64_t at_s)
{
    char idle[32];
    char held[32];
    char jobs[80];
    (void)snprintf(idle, sizeof idle, "%s.idle", name);
    (void)snprintf(held, sizeof held, "%s.held", name);
    (void)snprintf(jobs, sizeof jobs, "%s\n%s\n", held, idle);
    now_ms = at_s * 1000;
    report(name, "a", slice_of(jobs), AGENT_UP);
    struct command put = {.kind = COMMAND_PUT_TIMETABLE,
                          .put_timetable = {.schedule_id = slice_of(idle), .holder = slice_of(name)}};
    struct timetable_definition *definition = &put.put_timetable.declaration.definition;
    *definition = (struct timetable_definition){.every_ms = 60000, .timezone = slice_of("UTC"), .max_attempts = 1};
    put.put_timetable.facts.declared_hash = timetable_instants_hash(definition);
    apply(&put);
    (void)acquire(held, name);
    report(name, "a", slice_of(jobs), AGENT_DOWN);
}

static void assert_blames_certificate(const char *name, bool is_blamed)
{
    static const char sentence[] = "A certificate of the service expired at 2023-11-14T22:30:00Z, so hosts could not";
    static const char *const reads[][3] = {{"/status?prefix=", ".", "\"code\":\"down\""},
                                           {"/status/", ".idle", "\"state\":\"no_host\""},
                                           {"/status/", ".held", "\"state\":\"stuck\""}};
    for (size_t i = 0; i < _Countof(reads); i++) {
        char path[64];
        (void)snprintf(path, sizeof path, "%s%s%s", reads[i][0], name, reads[i][1]);
        if (!shows(path, reads[i][2])) {
            fail_msg("expected %s in %s", reads[i][2], path);
        }
        assert_int_equal(shows(path, sentence), is_blamed);
    }
}

static void a_certificate_is_blamed_for_the_hosts_that_fell_silent_while_it_had_expired(void **state)
{
    (void)state;
    use_certificate(1000);
    fall_silent("before", 950);
    fall_silent("during", 1100);
    now_ms = 1500000;
    assert_blames_certificate("during", true);
    assert_blames_certificate("before", false);
    use_certificate(100000000);
    fall_silent("after", 1600);
    now_ms = 2000000;
    assert_blames_certificate("during", true);
    assert_blames_certificate("before", false);
    assert_blames_certificate("after", false);
}

/* ---- the log ---- */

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
    static_assert(LIMIT_AGENT_LOG_LINES == 100, "as written below");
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
        TEST(one_agent_does_not_hide_the_death_of_another),
        TEST(the_agent_that_left_last_gives_the_state),
        TEST(a_list_shows_the_first_jobs_of_a_host),
        TEST(merging_the_jobs_of_a_host_is_bounded),
        TEST(a_long_list_takes_several_turns_and_ends_early),
        TEST(the_leader_logs_a_limited_number_of_agents),
        TEST(hosts_that_were_not_checked_are_a_problem),
        TEST(many_notes_of_hosts_are_no_problem),
        TEST(notifiers_that_were_not_checked_are_a_problem),
        TEST(a_certificate_is_blamed_for_the_hosts_that_fell_silent_while_it_had_expired),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
