/* The client reads a structured field if the response has one, and otherwise parses the message text of an older
 * node. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lib/legacy_text.h"

/* Takes ownership of both arguments. */
static void assert_details(json_t *health, json_t *expected)
{
    json_t *details = legacy_health_details(health);
    json_decref(health);
    assert_true(json_equal(details, expected));
    json_decref(details);
    json_decref(expected);
}

static void test_health_details(void **state)
{
    (void)state;
    json_t *details = json_pack("[{s:s, s:s, s:n, s:b}]", "code", "no_leader", "text", "None.", "name", "note", 0);
    assert_details(json_pack("{s:[s], s:O}", "reasons", "other: words", "details", details), details);
    assert_details(json_pack("{s:[s, s, i], s:[s]}", "reasons", "disk_low: Low: free some.", "no code", 7, "notes",
                             "certificate_expiring: Soon."),
                   json_pack("[{s:s, s:s, s:b}, {s:s, s:s, s:b}]", "code", "disk_low", "text", "Low: free some.",
                             "note", 0, "code", "certificate_expiring", "text", "Soon.", "note", 1));
    assert_details(NULL, json_array());
}

static bool holds(bool (*predicate)(const json_t *), json_t *object)
{
    bool result = predicate(object);
    json_decref(object);
    return result;
}

static void test_upgrade(void **state)
{
    (void)state;
    assert_true(holds(legacy_awaits_upgrade, json_pack("{s:i}", "feature_version", 7)));
    assert_true(
        holds(legacy_awaits_upgrade, json_pack("{s:s}", "detail", "@at require cluster feature version 5: n3")));
    assert_false(holds(legacy_awaits_upgrade, json_pack("{s:s}", "detail", "This node can't serve yet")));
    assert_true(legacy_lacks_percentages("parallel must be an integer"));
    assert_false(legacy_lacks_percentages("parallel must be an integer, or a percentage"));
}

static void test_paused_round(void **state)
{
    (void)state;
    assert_true(holds(legacy_round_is_paused, json_pack("{s:b}", "paused", 1)));
    assert_true(holds(legacy_round_is_paused, json_pack("{s:s}", "text", "1 of 2; b waiting: paused")));
    assert_false(holds(legacy_round_is_paused, json_pack("{s:s}", "text", "1 of 2; b paused")));
}

static void test_heartbeat_for_an_older_node(void **state)
{
    (void)state;
    static const char *const rows[][2] = {{"over_limit", "over limit: why"}, {"file", "why"}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        json_t *body = json_pack("{s:s, s:s}", "rejected", "why", "rejected_kind", rows[i][0]);
        json_t *older = legacy_heartbeat(body);
        assert_int_equal(json_object_size(older), 1);
        assert_string_equal(json_string_value(json_object_get(older, "rejected")), rows[i][1]);
        json_decref(older);
        json_decref(body);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_heartbeat_for_an_older_node),
        cmocka_unit_test(test_health_details),
        cmocka_unit_test(test_upgrade),
        cmocka_unit_test(test_paused_round),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
