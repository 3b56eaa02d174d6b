/* Which host a node runs on. tests/fleet/scenarios/nodes.c has the reboots. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/hosts.h"
#include "firings.h"

static struct fixture f;

static void apply(struct command command)
{
    expect_code(fixture_apply(&f, &command), OUTCOME_DONE);
}

static void put_node(const char *name, const char *boot_id)
{
    apply((struct command){COMMAND_PUT_NODE, .put_node = {slice_of(name), slice_of(boot_id)}});
}

/* Adds an agent that has stopped, so that the test can forget it. */
static void put_agent(const char *host, const char *agent, const char *boot_id)
{
    const struct agent_report report = {.version = slice_of("1"),
                                        .forget_after_ms = 1000,
                                        .jobs = slice_of(""),
                                        .cannot_start = slice_of(""),
                                        .boot_id = slice_of(boot_id)};
    apply((struct command){
        COMMAND_HEARTBEAT,
        .heartbeat = {.host = slice_of(host), .agent = slice_of(agent), .report = report, .is_stopping = true}});
}

static void forget(const char *host)
{
    apply((struct command){COMMAND_FORGET_HOST, .forget_host = {slice_of(host)}});
}

/* Checks the node's host in a copy of the table, so the link must also survive a snapshot. */
static void expect_host(const char *node, const char *host)
{
    struct lock_table *copy = table_copy(f.table);
    expect_equal_digests(f.table, copy);
    expect_text(lock_table_node_host(copy, slice_of(node)), host);
    lock_table_close(copy);
}

static int place_n1_on_a(void **state)
{
    (void)state;
    firings_open(&f);
    put_node("n1", "x");
    put_agent("a", "main", "x");
    expect_host("n1", "a");
    return 0;
}

static int close_table(void **state)
{
    (void)state;
    fixture_close(&f);
    return 0;
}

static void a_node_keeps_its_host_until_it_starts_elsewhere(void **state)
{
    (void)state;
    put_agent("a", "main", "y");
    put_agent("a", "main", "z");
    put_agent("b", "main", "w");
    expect_host("n1", "a");
    put_node("n1", "w");
    expect_host("n1", "b");
    put_node("n1", "v");
    expect_host("n1", nullptr);
}

static void a_boot_id_must_match_exactly_one_host(void **state)
{
    (void)state;
    put_agent("a", "second", "x");
    expect_host("n1", "a");
    put_agent("b", "main", "x");
    expect_host("n1", nullptr);
    forget("b");
    expect_host("n1", "a");
}

static void names_go_before_boot_ids(void **state)
{
    (void)state;
    put_node("a", "x");
    expect_host("a", "a");
    expect_host("n1", nullptr);
    put_agent("n1", "main", "y");
    expect_host("n1", "n1");
}

static void a_removed_host_has_no_node(void **state)
{
    (void)state;
    put_agent("a", "main", "y");
    forget("a");
    expect_host("n1", nullptr);
}

static void a_removed_node_has_no_host(void **state)
{
    (void)state;
    apply((struct command){COMMAND_LEADER, .leader = {.member_id_floor = 4}});
    apply((struct command){COMMAND_REMOVE_MEMBER, .remove_member = {slice_of("n1"), {.id = 1}}});
    apply((struct command){COMMAND_END_CHANGE, .end_change = {.id = 1, .removes = true}});
    expect_host("n1", nullptr);
}

static void a_restore_forgets_the_old_nodes(void **state)
{
    (void)state;
    lock_table_revive(f.table, &(struct revival){.wall_ms = f.context.wall_ms, .reason = slice_of("restored")});
    expect_host("n1", nullptr);
}

static void a_repeated_or_empty_boot_id_changes_nothing(void **state)
{
    (void)state;
    put_agent("a", "main", "y");
    put_node("n1", "x");
    put_node("n1", "");
    expect_host("n1", "a");
}

static void a_node_keeps_its_host_until_the_last_agent_is_forgotten(void **state)
{
    (void)state;
    put_node("n2", "w");
    put_agent("a", "main", "y");
    put_agent("a", "second", "y");
    forget("a");
    assert_true(f.outcome.fleet.has_more);
    expect_host("n1", "a");
    forget("a");
    expect_host("n1", nullptr);
    expect_host("n2", nullptr);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, place_n1_on_a, close_table)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_node_keeps_its_host_until_it_starts_elsewhere),
        TEST(a_boot_id_must_match_exactly_one_host),
        TEST(names_go_before_boot_ids),
        TEST(a_removed_host_has_no_node),
        TEST(a_removed_node_has_no_host),
        TEST(a_restore_forgets_the_old_nodes),
        TEST(a_repeated_or_empty_boot_id_changes_nothing),
        TEST(a_node_keeps_its_host_until_the_last_agent_is_forgotten),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
