/* Connections from strangers: members that a node doesn't know yet, or that were removed. n1 knows n2 and dials it; n2
 * knows no peer. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "member.h"

struct pair {
    struct world world;
    struct member members[2];
};

struct keys {
    const char *of_1;
    const char *of_2;
    enum peer_stranger verdict; /* how n2 treats an unknown member */
};

static void pair_open_with(struct pair *pair, struct keys keys, bool introduces,
                           bool (*proves)(const struct connection *connection, const char *name))
{
    const struct member_options first = {
        .world = &pair->world, .number = 1, .key = keys.of_1, .introduces = introduces};
    const struct member_options second = {
        .world = &pair->world, .number = 2, .key = keys.of_2, .introduces = introduces};
    world_open(&pair->world);
    pair->world.network.proves = proves;
    member_open(&pair->members[1], &second);
    pair->members[1].verdict = keys.verdict;
    member_join(&pair->members[1]);
    member_open(&pair->members[0], &first);
    member_join(&pair->members[0]);
    member_add(&pair->members[0], 2);
    world_run(&pair->world);
}

static void pair_open(struct pair *pair, struct keys keys, bool introduces)
{
    pair_open_with(pair, keys, introduces, nullptr);
}

static void an_unknown_member_is_accepted_after_authentication(void **state)
{
    (void)state;
    static const char *const keys[] = {nullptr, TEST_KEY};
    for (size_t i = 0; i < 2; i++) {
        struct pair pair;
        pair_open(&pair, (struct keys){keys[i], keys[i], PEER_STRANGER_WELCOME}, true);
        assert_non_null(strstr((const char *)pair.members[1].events.base,
                               "stranger n1, id 1\nwelcomes n1 at localhost:7001\nn1 inbound up"));
        assert_true(peer_is_inbound_up(pair.members[1].peers[1]) && peer_is_up(pair.members[1].peers[1]));
        assert_true(member_send_vote(&pair.members[0], 2, 7));
        world_run(&pair.world);
        assert_int_equal(pair.members[1].terms_seen, 1);
        members_close(pair.members, 2);
    }
}

static void a_stranger_with_another_key_is_refused(void **state)
{
    (void)state;
    struct pair pair;
    pair_open(&pair, (struct keys){"another key, which is long enough", TEST_KEY, PEER_STRANGER_WELCOME}, true);
    expect_events(&pair.members[1], "stranger n1, id 1\n");
    assert_null(pair.members[1].peers[1]);
    members_close(pair.members, 2);
}

static void a_removed_member_is_notified(void **state)
{
    (void)state;
    static const char *const keys[] = {nullptr, TEST_KEY};
    for (size_t i = 0; i < 2; i++) {
        struct pair pair;
        pair_open(&pair, (struct keys){keys[i], keys[i], PEER_STRANGER_REMOVED}, true);
        expect_events(&pair.members[0], "n2 outbound down\nn2 says that this one was removed\n");
        expect_note(&pair.members[1], "n1 was removed from this cluster, and is being notified");
        members_close(pair.members, 2);
    }
}

static const char *certified; /* the name in n1's certificate */

static bool proves(const struct connection *connection, const char *name)
{
    (void)connection;
    return strcmp(name, "n2") == 0 || strcmp(name, certified) == 0;
}

static void with_tls_a_stranger_needs_a_certificate_for_its_name_or_host(void **state)
{
    (void)state;
    static const char *const certificates[] = {"n1", "localhost", "n3"};
    for (size_t i = 0; i < 3; i++) {
        struct pair pair;
        certified = certificates[i];
        pair_open_with(&pair, (struct keys){TEST_KEY, TEST_KEY, PEER_STRANGER_WELCOME}, true, proves);
        if (i < 2) {
            assert_true(peer_is_inbound_up(pair.members[1].peers[1]));
        } else {
            expect_events(&pair.members[1], "");
            expect_note(&pair.members[1], "its certificate is neither for n1 nor for localhost");
        }
        members_close(pair.members, 2);
    }
}

/* A removal notice shuts a node down permanently, so it must be authenticated. */
static void a_removal_notice_under_another_key_is_ignored(void **state)
{
    (void)state;
    struct pair pair;
    pair_open(&pair, (struct keys){"another key, which is long enough", TEST_KEY, PEER_STRANGER_REMOVED}, true);
    expect_events(&pair.members[0], "n2 outbound down\n");
    expect_note(&pair.members[0], "authentication failed");
    members_close(pair.members, 2);
}

static void a_stranger_without_id_and_address_is_refused(void **state)
{
    (void)state;
    struct pair pair;
    pair_open(&pair, (struct keys){nullptr, nullptr, PEER_STRANGER_WELCOME}, false);
    expect_events(&pair.members[1], "");
    expect_note(&pair.members[1], "n1 is not a member of this cluster");
    members_close(pair.members, 2);
}

/* The report can shut a node down permanently, so it must be authenticated. */
static void a_member_of_another_cluster_is_reported_only_if_authentic(void **state)
{
    (void)state;
    static const char other_key[] = "another key, which is long enough";
    static const struct {
        const char *key_of_1, *key_of_2, *second_key_of_2;
        const char *certified; /* NULL: no TLS */
        bool is_reported;
    } cases[] = {
        {nullptr, nullptr, nullptr, nullptr, true},      {TEST_KEY, TEST_KEY, nullptr, nullptr, true},
        {other_key, TEST_KEY, other_key, nullptr, true}, {nullptr, nullptr, nullptr, "n1", true},
        {other_key, TEST_KEY, nullptr, "n1", true},      {other_key, TEST_KEY, nullptr, nullptr, false},
        {nullptr, TEST_KEY, nullptr, nullptr, false},    {nullptr, nullptr, nullptr, "n3", false},
    };
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct pair pair;
        struct member *n1 = &pair.members[0], *n2 = &pair.members[1];
        world_open(&pair.world);
        certified = cases[i].certified;
        pair.world.network.proves = certified != nullptr ? proves : nullptr;
        member_open(
            n2, &(struct member_options){
                    .world = &pair.world, .number = 2, .key = cases[i].key_of_2, .key_also = cases[i].second_key_of_2});
        peer_set_join(n2->set, (const uint8_t[16]){1});
        member_open_half(n1, &(struct member_options){
                                 .world = &pair.world, .number = 1, .key = cases[i].key_of_1, .introduces = true});
        world_run(&pair.world);
        expect_events(n1, "n2 outbound down\n");
        expect_events(n2, cases[i].is_reported ? "n1 calls from another cluster\n" : "");
        if (cases[i].is_reported) {
            expect_note(n1, "it belongs to another cluster");
            expect_note(n2, "it belongs to another cluster");
        }
        members_close(pair.members, 2);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_unknown_member_is_accepted_after_authentication),
        cmocka_unit_test(a_stranger_with_another_key_is_refused),
        cmocka_unit_test(a_removed_member_is_notified),
        cmocka_unit_test(with_tls_a_stranger_needs_a_certificate_for_its_name_or_host),
        cmocka_unit_test(a_removal_notice_under_another_key_is_ignored),
        cmocka_unit_test(a_stranger_without_id_and_address_is_refused),
        cmocka_unit_test(a_member_of_another_cluster_is_reported_only_if_authentic),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
