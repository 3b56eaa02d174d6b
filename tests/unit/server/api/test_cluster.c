/* The request that a joining node sends to the cluster, and how it parses valid and invalid responses. */
#include <string.h>

#include "support.h"

static const uint8_t id[16] = {0,    0x11, 0x22, 0x33, 0x44, 0x55, 0x66, 0x77,
                               0x88, 0x99, 0xaa, 0xbb, 0xcc, 0xdd, 0xee, 0xff};

static void the_join_request_is_accepted_by_the_parser(void **state)
{
    (void)state;
    const struct api_join join = {.name = "n4", .incarnation = id, .http = "[::1]:7420", .raft = "h:7421"};
    struct buffer body;
    buffer_init(&body);
    api_render_join(&join, &body);
    buffer_append(&body, "", 1);
    struct parsed parsed;
    parsed_request(&parsed, ADD_MEMBER, nullptr, (const char *)body.base);
    assert_true(parsed.ok);
    const struct add_member_command *add = &parsed.request.command.add_member;
    assert_slice(add->name, "n4");
    assert_slice(add->http, "[::1]:7420");
    assert_slice(add->raft, "h:7421");
    assert_memory_equal(add->incarnation, id, sizeof id);
    parsed_close(&parsed);
    buffer_close(&body);
}

static void the_answer_is_read_back(void **state)
{
    (void)state;
    struct api_node node = {.name = "n1", .http = "h:1", .raft = "h:2"};
    struct api_cluster cluster = {.nodes = &node, .n_nodes = 1};
    const struct outcome outcome = {.has_member = true, .member = {.name = slice_of("n4"), .id = 4}};
    struct api_answer answer;
    struct api_joined joined;
    struct error_text why;
    memcpy(cluster.id, id, sizeof id);
    api_answer_init(&answer);
    api_render_joining(&outcome, &cluster, &answer);
    assert_true(api_parse_joined(answer.status, buffer_slice(&answer.body), &joined, &why));
    assert_int_equal(joined.id, 4);
    assert_memory_equal(joined.cluster_id, id, sizeof id);
    api_answer_close(&answer);
}

static void a_foreign_response_is_not_taken_for_a_cluster(void **state)
{
    (void)state;
    static const struct {
        unsigned status;
        const char *body;
        const char *why;
    } cases[] = {
        {409, "{\"detail\": \"Another change is in progress.\"}",
         "it responded with 409: Another change is in progress."},
        {200, "{\"id\": 4, \"cluster_id\": \"00112233445566778899aabbccddeeff\"}", "200: not a batond response"},
        {202, "", "not a batond response"},
        {202, "<html>", "not a batond response"},
        {202, "[]", "not a batond response"},
        {202, "{\"id\": 0, \"cluster_id\": \"00112233445566778899aabbccddeeff\"}", "not a batond response"},
        {202, "{\"id\": 4, \"cluster_id\": \"00112233445566778899AABBCCDDEEFF\"}", "not a batond response"},
        {202, "{\"id\": 4, \"cluster_id\": 7}", "not a batond response"},
        {302, "{\"detail\": 7}", "not a batond response"},
    };
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct api_joined joined;
        struct error_text why;
        assert_false(api_parse_joined(cases[i].status, slice_of(cases[i].body), &joined, &why));
        assert_non_null(strstr(why.text, cases[i].why));
    }
}

static void addresses_and_incarnations_have_a_form(void **state)
{
    (void)state;
    static const char *const wrong[] = {"\"h\"",      "\"h:\"",     "\"h:0\"",   "\"h:65536\"", "\":1\"", "\"::1:7\"",
                                        "\"[::1:7\"", "\"::1]:7\"", "\"a b:1\"", "\"h:07\"",    "7",      "null"};
    for (size_t i = 0; i < _Countof(wrong); i++) {
        assert_value_refused(ADD_MEMBER, "http", wrong[i]);
        assert_value_refused(ADD_MEMBER, "raft", wrong[i]);
    }
    assert_value_taken(ADD_MEMBER, "raft", "\"[::1]:65535\"");
    assert_value_refused(ADD_MEMBER, "incarnation", "\"00112233445566778899aabbccddeef\"");
    assert_value_refused(ADD_MEMBER, "incarnation", "\"00112233445566778899aabbccddeefg\"");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_join_request_is_accepted_by_the_parser),
        cmocka_unit_test(the_answer_is_read_back),
        cmocka_unit_test(a_foreign_response_is_not_taken_for_a_cluster),
        cmocka_unit_test(addresses_and_incarnations_have_a_form),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
