/* The health of all members in GET /status. This node is n1. tests/e2e/test_member_health.py has real members. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "service_rig.h"

static struct rig rig;
static struct replica_member_status members[3];

static int open_rig(void **state)
{
    (void)state;
    rig_open(&rig, LIMIT_REQUESTS);
    rig_use_newest_rules(&rig);
    members[0] = (struct replica_member_status){.name = "n1", .role = "voter", .reachable = true, .is_self = true};
    members[1] = (struct replica_member_status){.name = "n2", .role = "voter", .reachable = true};
    members[2] = (struct replica_member_status){.name = "n3", .role = "voter", .reachable = true};
    rig.replica.status.members = members;
    rig.replica.status.n_members = 3;
    rig.replica.status.leader_age_ms = 60000;
    return 0;
}

static int close_rig(void **state)
{
    (void)state;
    rig_close(&rig);
    return 0;
}

static bool status_has(const char *text)
{
    struct exchange exchange;
    rig_read(&rig, &exchange, "/status");
    fake_loop_settle(&rig.world);
    assert_int_equal(exchange.status, 200);
    bool has_text = exchange_body_has(&exchange, text);
    exchange_close(&exchange);
    return has_text;
}

static struct frame_health_reason reason(const char *code, const char *node, const char *text)
{
    return (struct frame_health_reason){.code = slice_of(code), .node = slice_of(node), .text = slice_of(text)};
}

static void a_report_is_listed_whatever_its_codes(void **state)
{
    (void)state;
    struct frame_health_reason reasons[] = {reason("novel", "n2", "A problem."), reason("minor", nullptr, "A note.")};
    reasons[0].alert_after_ms = 1234;
    reasons[0].since_wall_ms = 86400000;
    reasons[0].host = reasons[0].action_host = slice_of("db-2");
    reasons[0].verb = slice_of("drain");
    reasons[1].verb = slice_of("unknown");
    reasons[1].is_note = true;
    const struct frame_health report = {.reasons = reasons, .n_reasons = 2};
    members[1].health = &report;
    assert_true(
        status_has("\"problems\":[{\"kind\":\"cluster\",\"name\":\"n2\",\"code\":\"novel\",\"text\":\"A problem.\""));
    assert_true(status_has("\"alert_after_ms\":1234,"));
    assert_true(status_has("\"since\":\"1970-01-02T") &&
                status_has("\"hosts\":[\"db-2\"],\"next\":[\"baton drain db-2\"]"));
    assert_true(status_has("\"next\":[\"baton cluster\"]"));
    assert_true(status_has("\"notes\":[{\"kind\":\"cluster\",\"name\":\"n2\",\"code\":\"minor\""));
    assert_true(status_has("\"member_health\":{\"listed\":[\"n1\",\"n2\"],\"missing\":[\"n3\"]}"));
}

static void a_fault_of_one_member_is_listed_once(void **state)
{
    (void)state;
    const struct frame_health_reason of_n2[] = {reason("member_clock", "n3", "Repeated."),
                                                reason("no_leader", nullptr, "Cut off."),
                                                reason("disk_low", "n2", "Disk of n2.")};
    const struct frame_health_reason of_n3[] = {reason("member_clock", "n3", "Repeated."),
                                                reason("no_leader", nullptr, "Cut off."),
                                                reason("disk_low", "n3", "Disk of n3.")};
    const struct frame_health reports[] = {{.reasons = of_n2, .n_reasons = 3}, {.reasons = of_n3, .n_reasons = 3}};
    members[1].health = &reports[0];
    members[2].health = &reports[1];
    members[2].clock_offset_ms = 60000;
    assert_true(status_has("n3 has a clock"));
    assert_true(status_has("\"name\":\"n2\",\"code\":\"no_leader\""));
    assert_true(status_has("\"name\":\"n3\",\"code\":\"no_leader\""));
    assert_true(status_has("Disk of n2.") && status_has("Disk of n3."));
    assert_false(status_has("Repeated."));
}

static void a_broken_link_is_listed_if_both_ends_report_it(void **state)
{
    (void)state;
    const struct frame_health_reason reasons[] = {reason("member_unreachable", "n3", "Lost."),
                                                  reason("member_unreachable", "n2", "Lost.")};
    members[1].health = &(struct frame_health){.reasons = &reasons[0], .n_reasons = 1};
    members[2].health = &(struct frame_health){0};
    assert_false(status_has("member_unreachable"));
    members[2].health = &(struct frame_health){.reasons = &reasons[1], .n_reasons = 1};
    assert_true(status_has("n3 is running, but can't be reached from n2"));
    assert_true(status_has("n2 is running, but can't be reached from n3"));
}

static void a_report_from_an_election_is_not_listed_after_its_end(void **state)
{
    (void)state;
    const struct frame_health_reason reasons[] = {reason("no_leader", nullptr, "Electing."),
                                                  reason("disk_low", "n3", "Disk of n3.")};
    const struct frame_health reports[] = {{.reasons = &reasons[0], .n_reasons = 1},
                                           {.reasons = &reasons[1], .n_reasons = 1}};
    members[1].health = &reports[0];
    members[2].health = &reports[1];
    rig.replica.status.leader_age_ms = 5;
    assert_false(status_has("Electing."));
    assert_true(status_has("Disk of n3."));
    assert_true(status_has("\"missing\":[\"n2\"]"));
    const struct frame_health_reason behind = reason("catching_up", "n2", "Behind.");
    members[1].health = &(struct frame_health){.reasons = &behind, .n_reasons = 1};
    assert_false(status_has("Behind."));
    rig.replica.status.leader_age_ms = 60000;
    assert_true(status_has("Behind."));
}

static void a_node_reports_after_a_change_and_every_second_without_its_local_reasons(void **state)
{
    (void)state;
    members[2].reachable = false;
    members[1].differing_zone = "Europe/Berlin";
    rig.replica.status.ready = false;
    service_look_again(rig.service);
    fake_loop_pass(&rig.world, 0);
    assert_int_equal(rig.replica.n_sent_reasons, 1);
    rig.replica.status.space_low = true;
    fake_loop_pass(&rig.world, REPLICA_HEALTH_EVERY_MS);
    assert_int_equal(rig.replica.n_sent_reasons, 2);
    fake_loop_pass(&rig.world, 5000); /* the node has had time to connect, so n3's absence counts */
    assert_int_equal(rig.replica.n_sent_reasons, 3);
}

static void a_change_that_a_client_has_seen_is_reported_at_once(void **state)
{
    (void)state;
    service_look_again(rig.service);
    fake_loop_pass(&rig.world, 0);
    rig.replica.status.space_low = true;
    struct exchange exchange;
    rig_ask(&rig, &exchange, "GET", "/health", "");
    exchange_close(&exchange);
    fake_loop_pass(&rig.world, 0);
    assert_int_equal(rig.replica.n_sent_reasons, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_rig, close_rig)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_report_is_listed_whatever_its_codes),
        TEST(a_fault_of_one_member_is_listed_once),
        TEST(a_broken_link_is_listed_if_both_ends_report_it),
        TEST(a_report_from_an_election_is_not_listed_after_its_end),
        TEST(a_node_reports_after_a_change_and_every_second_without_its_local_reasons),
        TEST(a_change_that_a_client_has_seen_is_reported_at_once),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
