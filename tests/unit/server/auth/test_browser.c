/* CSRF protection: which requests from browsers are allowed, and that other clients are unaffected. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "auth/csrf.h"

struct row {
    const char *host;
    const char *origin;
    const char *site; /* Sec-Fetch-Site */
    const char *agent;
};

static const struct slice no_hosts[1];

static const char *refuse(const struct row *row)
{
    const struct slice names[] = {slice_of("n1"), slice_of("baton.example")};
    struct csrf_headers headers = {
        .host = slice_of(row->host),
        .origin = slice_of(row->origin),
        .sec_fetch_site = slice_of(row->site),
        .user_agent = slice_of(row->agent),
        .has_sec_fetch = row->site != nullptr,
    };
    return csrf_refuse(&headers, names, 2);
}

static void programs_pass_whatever_host_they_name(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"evil.example", nullptr, nullptr, nullptr}, {"evil.example", nullptr, nullptr, "curl/7.88.1"},
        {nullptr, nullptr, nullptr, nullptr},        {"", nullptr, nullptr, "python-requests/2"},
        {"h", nullptr, nullptr, "like Mozilla/5.0"},
    };
    for (size_t i = 0; i < _Countof(rows); i++) {
        assert_null(refuse(&rows[i]));
    }
}

static void pages_of_this_node_pass(void **state)
{
    (void)state;
    static const char browser[] = "Mozilla/5.0 (X11)";
    static const struct row rows[] = {
        {"localhost:7420", nullptr, nullptr, browser},
        {"LOCALHOST", nullptr, "none", browser},
        {"127.0.0.1:7420", "http://127.0.0.1:7420", "same-origin", browser},
        {"[::1]:7420", "http://[::1]:7420", "same-origin", browser},
        {"10.1.2.3:7420", "http://10.1.2.3:7420", nullptr, browser},
        {"n1:7420", "http://N1:7420", "same-origin", browser},
        {"baton.example", "https://baton.example", "same-origin", browser},
        {"baton.example:443", "https://baton.example", "same-origin", browser},
        {"baton.example", "http://baton.example:80", "same-origin", browser},
        {"localhost:7420", nullptr, "same-site", browser},
    };
    for (size_t i = 0; i < _Countof(rows); i++) {
        if (refuse(&rows[i]) != nullptr) {
            fail_msg("row %zu: %s", i, refuse(&rows[i]));
        }
    }
}

static void foreign_pages_are_refused(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"127.0.0.1:7420", "http://evil.example", nullptr, nullptr},
        {"127.0.0.1:7420", "http://127.0.0.1:8080", nullptr, nullptr}, /* another port is another origin */
        {"127.0.0.1:7420", "http://127.0.0.1", nullptr, nullptr},
        {"127.0.0.1:7420", "null", nullptr, nullptr},
        {"127.0.0.1:7420", "", nullptr, nullptr},
        {"127.0.0.1:7420", "file://", nullptr, nullptr},
        {"127.0.0.1:7420", "chrome-extension://127.0.0.1:7420", nullptr, nullptr},
        {"127.0.0.1:7420", "http://127.0.0.1:7420.evil.example", nullptr, nullptr},
        {"127.0.0.1:7420", nullptr, "cross-site", nullptr},
        {"127.0.0.1:7420", "http://127.0.0.1:7420", "cross-site", nullptr},
        {"baton.example:80", "https://baton.example:443", nullptr, nullptr},
        {nullptr, "http://localhost", nullptr, nullptr},
    };
    for (size_t i = 0; i < _Countof(rows); i++) {
        if (refuse(&rows[i]) == nullptr) {
            fail_msg("row %zu passed", i);
        }
    }
}

/* In DNS rebinding, Origin and Host match, but the name is not one of the node's. */
static void browsers_may_use_no_name_that_is_not_ours(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"evil.example:7420", "http://evil.example:7420", "same-origin", "Mozilla/5.0"},
        {"evil.example:7420", nullptr, nullptr, "Mozilla/5.0"},
        {"evil.example:7420", nullptr, "same-origin", nullptr},
        {"n1.evil.example", nullptr, nullptr, "mozilla/5.0"},
        {"n11", nullptr, nullptr, "Mozilla/5.0"},
        {"", nullptr, nullptr, "Mozilla/5.0"},
        {nullptr, nullptr, nullptr, "Mozilla/5.0"},
        {"[::1", nullptr, nullptr, "Mozilla/5.0"},
        {"[n1]:7420", "http://[evil]", nullptr, "Mozilla/5.0"},
        {":7420", nullptr, nullptr, "Mozilla/5.0"},
    };
    for (size_t i = 0; i < _Countof(rows); i++) {
        if (refuse(&rows[i]) == nullptr) {
            fail_msg("row %zu passed", i);
        }
    }
}

static void headers_that_stand_twice_are_refused_for_browsers_only(void **state)
{
    (void)state;
    struct csrf_headers headers = {.host = slice_of("localhost"), .ambiguous = true};
    assert_null(csrf_refuse(&headers, no_hosts, 0));
    headers.has_sec_fetch = true;
    assert_non_null(csrf_refuse(&headers, no_hosts, 0));
}

static void any_name_will_do_when_tokens_are_on(void **state)
{
    (void)state;
    struct csrf_headers headers = {.host = slice_of("baton.example.org"), .user_agent = slice_of("Mozilla/")};
    assert_non_null(csrf_refuse(&headers, no_hosts, 0));
    assert_null(csrf_refuse(&headers, nullptr, 0));
    headers.origin = slice_of("http://baton.example.org");
    assert_null(csrf_refuse(&headers, nullptr, 0));
    headers.origin = slice_of("http://example.org");
    assert_non_null(csrf_refuse(&headers, nullptr, 0));
}

static void a_host_of_any_length_and_bytes_is_looked_at_safely(void **state)
{
    (void)state;
    char host[600];
    memset(host, 'x', sizeof host);
    struct csrf_headers headers = {
        .host = {(const uint8_t *)host, sizeof host},
        .user_agent = slice_of("Mozilla/"),
    };
    assert_non_null(csrf_refuse(&headers, no_hosts, 0));
    headers.host = (struct slice){(const uint8_t *)"n1\0", 3};
    const struct slice names[] = {slice_of("n1")};
    assert_non_null(csrf_refuse(&headers, names, 1));
}

/* A link on any site may open one of the node's pages, but the Host header is still checked. */
static void a_link_of_another_site_may_open_a_page(void **state)
{
    (void)state;
    struct csrf_headers headers = {
        .host = slice_of("localhost:7420"),
        .sec_fetch_site = slice_of("cross-site"),
        .has_sec_fetch = true,
        .opens_page = true,
    };
    assert_null(csrf_refuse(&headers, no_hosts, 0));
    headers.host = slice_of("evil.example");
    assert_non_null(csrf_refuse(&headers, no_hosts, 0));
    headers.host = slice_of("localhost:7420");
    headers.origin = slice_of("http://evil.example"); /* following a link sends no Origin */
    assert_non_null(csrf_refuse(&headers, no_hosts, 0));
}

/* The proxy sends its upstream's address as Host. */
static void the_dashboard_passes_behind_a_proxy_by_an_allowed_name(void **state)
{
    (void)state;
    static const struct {
        const char *host;
        const char *origin;
        const char *page_origin;
        bool passes;
        bool passes_with_tokens;
    } rows[] = {
        {"127.0.0.1:7420", "http://10.0.0.5", "http://10.0.0.5", true, true},
        {"127.0.0.1:7420", "https://baton.example", "https://baton.example", true, true},
        {"127.0.0.1:7420", "http://10.0.0.5", nullptr, false, false},
        {"127.0.0.1:7420", "http://evil.example", "http://10.0.0.5", false, false},
        {"127.0.0.1:7420", "null", "null", false, false},
        {"127.0.0.1:7420", "", "", false, false},
        {"127.0.0.1:7420", "http://evil.example", "http://evil.example", false, true}, /* DNS rebinding of the proxy */
        {"127.0.0.1:7420", nullptr, "http://evil.example", false, true},
        {"evil.example", nullptr, "http://localhost", false, true}, /* DNS rebinding of the node */
    };
    const struct slice names[] = {slice_of("baton.example")};
    for (size_t i = 0; i < _Countof(rows); i++) {
        struct csrf_headers headers = {
            .host = slice_of(rows[i].host),
            .origin = slice_of(rows[i].origin),
            .page_origin = slice_of(rows[i].page_origin),
            .user_agent = slice_of("Mozilla/5.0"),
        };
        if ((csrf_refuse(&headers, names, 1) == nullptr) != rows[i].passes ||
            (csrf_refuse(&headers, nullptr, 0) == nullptr) != rows[i].passes_with_tokens) {
            fail_msg("row %zu", i);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(programs_pass_whatever_host_they_name),
        cmocka_unit_test(pages_of_this_node_pass),
        cmocka_unit_test(foreign_pages_are_refused),
        cmocka_unit_test(the_dashboard_passes_behind_a_proxy_by_an_allowed_name),
        cmocka_unit_test(browsers_may_use_no_name_that_is_not_ours),
        cmocka_unit_test(headers_that_stand_twice_are_refused_for_browsers_only),
        cmocka_unit_test(any_name_will_do_when_tokens_are_on),
        cmocka_unit_test(a_link_of_another_site_may_open_a_page),
        cmocka_unit_test(a_host_of_any_length_and_bytes_is_looked_at_safely),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
