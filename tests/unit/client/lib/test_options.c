/* Options and requests that libbaton rejects before sending anything, and the syntax of endpoints. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "baton.h"
#include "lib/call.h"
#include "lib/client.h"
#include "lib/result.h"

static struct baton *open_at(const char *endpoints)
{
    struct baton_options options = {.endpoints = endpoints, .holder = "a"};
    struct baton *client = nullptr;
    struct baton_result result;
    assert_int_equal(baton_open(&options, &client, &result), BATON_OK);
    return client;
}

static void test_endpoints_are_urls_or_hosts(void **state)
{
    (void)state;
    struct baton *client =
        open_at("http://a:1, b ,c:2,https://d,https://e:3/baton/,[::1]:7420,http://127.0.0.1,http://LocalHost:7420");
    static const char *const urls[] = {"http://a:1",          "http://b:7420",        "http://c:2",
                                       "https://d:443",       "https://e:3/baton",    "http://[::1]:7420",
                                       "http://127.0.0.1:80", "http://LocalHost:7420"};
    assert_int_equal(client->n_endpoints, _Countof(urls));
    for (size_t i = 0; i < client->n_endpoints; i++) {
        assert_string_equal(client->endpoints[i].url, urls[i]);
        assert_int_equal(client->endpoints[i].is_loopback, i >= 5);
    }
    assert_string_equal(client->endpoints[4].address, "e:3");
    baton_close(client);
}

static void test_a_name_that_begins_with_127_is_not_loopback(void **state)
{
    (void)state;
    struct baton *client = open_at("127.example.com,127.0.0.1.example.com,127.8.9.10");
    assert_false(client->endpoints[0].is_loopback);
    assert_false(client->endpoints[1].is_loopback);
    assert_true(client->endpoints[2].is_loopback);
    baton_close(client);
}

static void test_the_default_endpoint_is_this_machine(void **state)
{
    (void)state;
    struct baton *client = nullptr;
    assert_int_equal(baton_open(nullptr, &client, nullptr), BATON_OK);
    assert_string_equal(client->endpoints[0].url, "http://127.0.0.1:7420");
    assert_true(baton_holder(client)[0] != 0);
    baton_close(client);
}

static void assert_refused(const struct baton_options *options, const char *part)
{
    struct baton *client = nullptr;
    struct baton_result result;
    assert_int_equal(baton_open(options, &client, &result), BATON_INVALID);
    assert_null(client);
    assert_int_equal(result.status, BATON_INVALID);
    if (strstr(result.text, part) == nullptr) {
        fail_msg("\"%s\" doesn't say \"%s\"", result.text, part);
    }
}

static void test_wrong_options_are_explained(void **state)
{
    (void)state;
    static const char *const endpoints[][2] = {
        {"", "isn't a URL"},
        {"http://a,", "isn't a URL"},
        {"http:/a:7420", "isn't a URL"},
        {"ftp://a", "http and https"},
        {"file:///etc/passwd", "isn't a URL"},
        {"http://user:secret@a", "token file"},
        {"http://a/?x=1", "must end"},
        {"http://a b", "isn't a URL"},
        {"1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20,21,22,23,24,25,26,27,28,29,30,31,32,33", "at most 32"},
    };
    for (size_t i = 0; i < _Countof(endpoints); i++) {
        assert_refused(&(struct baton_options){.endpoints = endpoints[i][0]}, endpoints[i][1]);
    }
    char long_one[CLIENT_URL_MAX + 2];
    memset(long_one, 'a', sizeof long_one - 1);
    long_one[sizeof long_one - 1] = 0;
    assert_refused(&(struct baton_options){.endpoints = long_one}, "at most");
    assert_refused(&(struct baton_options){.holder = "a b"}, "without spaces");
    assert_refused(&(struct baton_options){.holder = ""}, "without spaces");
    assert_refused(&(struct baton_options){.token_file = "/nowhere"}, "token file");
    assert_refused(&(struct baton_options){.ca_file = "/nowhere"}, "CA file");
    assert_refused(&(struct baton_options){.timeout_ms = 1ull << 40}, "timeout_ms");
}

static void test_a_secret_in_a_url_is_not_repeated(void **state)
{
    (void)state;
    struct baton *client = nullptr;
    struct baton_result result;
    struct baton_options options = {.endpoints = "http://user:secret@a"};
    assert_int_equal(baton_open(&options, &client, &result), BATON_INVALID);
    assert_null(strstr(result.text, "secret@"));
}

static void test_wrong_requests_are_not_sent(void **state)
{
    (void)state;
    struct baton *client = open_at("http://127.0.0.1:1");
    const struct {
        struct baton_request request;
        const char *part;
    } wrong[] = {
        {{.schedule = nullptr}, "schedule"},
        {{.schedule = ""}, "schedule"},
        {{.schedule = "a/../b"}, "schedule"},
        {{.schedule = "_a"}, "schedule"},
        {{.schedule = "a", .occurrence = "a b"}, "occurrence"},
        {{.schedule = "a", .idempotency_key = "a\r\nEvil: 1"}, "idempotency_key"},
        {{.schedule = "a", .ttl_ms = UINT64_MAX}, "ttl_ms"},
        {{.schedule = "a", .wait_ms = UINT64_MAX}, "wait_ms"},
        {{.schedule = "a", .ttl_ms = 5000, .grace_ms = 5000}, "grace_ms"},
        {{.schedule = "a", .metadata = "[1]"}, "metadata"},
        {{.schedule = "a", .metadata = "{"}, "metadata"},
    };
    for (size_t i = 0; i < _Countof(wrong); i++) {
        struct baton_lock *lock = nullptr;
        struct baton_result result;
        assert_int_equal(baton_acquire(client, &wrong[i].request, &lock, &result), BATON_INVALID);
        assert_null(lock);
        assert_non_null(strstr(result.text, wrong[i].part));
    }
    struct baton_result result;
    assert_int_equal(baton_show(client, "a b", nullptr, nullptr, &result), BATON_INVALID);
    assert_int_equal(baton_list(client, "&x", nullptr, nullptr, &result), BATON_INVALID);
    baton_close(client);
}

static void test_ids_are_escaped(void **state)
{
    (void)state;
    char *escaped = baton_call_escape("a:b@c~d/e?f&g h\xc3\xa9%");
    assert_string_equal(escaped, "a%3Ab%40c~d%2Fe%3Ff%26g%20h%C3%A9%25");
    free(escaped);
}

static void test_text_from_outside_is_cleaned(void **state)
{
    (void)state;
    char text[16];
    result_clean(text, sizeof text, "a\x1b[31mb\r\nc\x7f");
    assert_string_equal(text, "a [31mb  c ");
    result_clean(text, sizeof text,
                 "\xc2\x9b"
                 "31m");
    assert_string_equal(text, " 31m");
    result_clean(text, 5, "abc\xe2\x80\x94"); /* a multibyte character that doesn't fit is dropped whole */
    assert_string_equal(text, "abc");
    result_clean(text, 7, "abc\xe2\x80\x94");
    assert_string_equal(text, "abc\xe2\x80\x94");
    result_clean(text, sizeof text, "a\xe2");
    assert_string_equal(text, "a\xe2");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_endpoints_are_urls_or_hosts),
        cmocka_unit_test(test_a_name_that_begins_with_127_is_not_loopback),
        cmocka_unit_test(test_the_default_endpoint_is_this_machine),
        cmocka_unit_test(test_wrong_options_are_explained),
        cmocka_unit_test(test_a_secret_in_a_url_is_not_repeated),
        cmocka_unit_test(test_wrong_requests_are_not_sent),
        cmocka_unit_test(test_ids_are_escaped),
        cmocka_unit_test(test_text_from_outside_is_cleaned),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
