/* Members whose names resolve to addresses that they no longer have. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "member.h"

enum { TWO_DIALS_MS = 5000, LONG_MS = 60000 };

/* Starts a new process of member `number`, which knows n1 to n`n`. */
static void restart(struct member *members, unsigned n, unsigned number, const char *key)
{
    struct member *member = &members[number - 1];
    const struct member_options options = {.world = member->world, .number = number, .run = 1, .key = key};
    member_close(member);
    member_open(member, &options);
    member_join(member);
    for (unsigned other = 1; other <= n; other++) {
        if (other != number) {
            member_add(member, other);
        }
    }
}

static void assert_connected(const struct member *members, unsigned n)
{
    for (unsigned from = 1; from <= n; from++) {
        for (unsigned to = 1; to <= n; to++) {
            assert_true(from == to || peer_is_up(members[from - 1].peers[to]));
        }
    }
}

static void test_a_moved_member_is_dialled_where_it_connected_from(void **state)
{
    (void)state;
    struct world world;
    struct member members[2];
    world_open(&world);
    members_open(members, 2, &world, TEST_KEY);
    world.stale_ports[0] = 7002;
    world.source = "10.0.0.22:999";
    restart(members, 2, 2, TEST_KEY);
    world_advance(&world, TWO_DIALS_MS);
    assert_connected(members, 2);
    assert_string_equal(world.last_dial_host, "10.0.0.22");
    members_close(members, 2);
}

/* As in a rolling update: n2 and n3 cannot resolve each other, and n1 has seen both. */
static void test_two_moved_members_find_each_other_through_a_third(void **state)
{
    (void)state;
    struct world world;
    struct member members[3];
    world_open(&world);
    members_open(members, 3, &world, TEST_KEY);
    world.stale_ports[0] = 7003;
    world.source = "[fd00::33]:999";
    restart(members, 3, 3, TEST_KEY);
    world_advance(&world, TWO_DIALS_MS);
    world.stale_ports[1] = 7002;
    world.source = "[fd00::22]:999";
    restart(members, 3, 2, TEST_KEY);
    world_advance(&world, TWO_DIALS_MS);
    assert_connected(members, 3);
    members_close(members, 3);
}

static void expect_no_hint(const char *source, const char *key)
{
    struct world world;
    struct member members[2];
    world_open(&world);
    world.stale_ports[0] = 7002;
    world.source = source;
    member_open_half(&members[0], &(struct member_options){.world = &world, .number = 1, .key = TEST_KEY});
    member_open_half(&members[1], &(struct member_options){.world = &world, .number = 2, .key = key});
    world_advance(&world, LONG_MS);
    assert_int_equal(world.n_numeric_dials, 0);
    members_close(members, 2);
}

static void test_a_connection_with_another_key_gives_no_hint(void **state)
{
    (void)state;
    expect_no_hint("10.0.0.22:999", "fedcba9876543210fedcba9876543210");
}

static void test_a_loopback_source_gives_no_hint(void **state)
{
    (void)state;
    expect_no_hint("127.0.0.6:999", TEST_KEY);
    expect_no_hint("[::1]:999", TEST_KEY);
}

/* Failover takes a refusal as proof that the process is gone, and a hint may be the address of a NAT gateway. */
static void test_a_refusal_at_a_hint_is_not_reported(void **state)
{
    (void)state;
    struct world world;
    struct member members[2];
    world_open(&world);
    world.source = "10.0.0.22:999";
    members_open(members, 2, &world, TEST_KEY);
    world.stale_ports[0] = 7002;
    member_close(&members[1]);
    world_advance(&world, LONG_MS);
    assert_true(world.n_numeric_dials > 0);
    buffer_append(&members[0].events, "", 1);
    assert_null(strstr((const char *)members[0].events.base, "refused"));
    members_close(members, 1);
}

/* Failover redials a few times within 100 ms, and only a refusal at the name ends its wait. */
static void test_a_redial_goes_to_the_name(void **state)
{
    (void)state;
    struct world world;
    struct member members[2];
    world_open(&world);
    world.source = "10.0.0.22:999";
    members_open(members, 2, &world, TEST_KEY);
    member_close(&members[1]);
    world_run(&world);
    for (int i = 0; i < 3; i++) {
        buffer_clear(&members[0].events);
        peer_redial(members[0].peers[2]);
        world_run(&world);
        expect_events(&members[0], "n2 outbound down: refused\n");
    }
    members_close(members, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_moved_member_is_dialled_where_it_connected_from),
        cmocka_unit_test(test_two_moved_members_find_each_other_through_a_third),
        cmocka_unit_test(test_a_connection_with_another_key_gives_no_hint),
        cmocka_unit_test(test_a_loopback_source_gives_no_hint),
        cmocka_unit_test(test_a_refusal_at_a_hint_is_not_reported),
        cmocka_unit_test(test_a_redial_goes_to_the_name),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
