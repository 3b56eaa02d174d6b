/* How the server treats libmicrohttpd: the version decides on compatibility mode, and a new connection may be announced late.
 * The functions of the library that are defined here take precedence over its own. */
#include <dlfcn.h>
#include <netinet/in.h>
#include <string.h>
#include <unistd.h>

#include "harness.h"
#include "http/server.h"

#define GET "GET / HTTP/1.1\r\nHost: h\r\n\r\n"

static const char *version; /* NULL: the real one */
static bool defers;         /* MHD_add_connection only notes the socket */
static int deferred_fd;

const char *MHD_get_version(void)
{
    const char *(*real)(void) = (const char *(*)(void))dlsym(RTLD_NEXT, "MHD_get_version");
    return version != nullptr ? version : real();
}

enum MHD_Result MHD_add_connection(struct MHD_Daemon *daemon, MHD_socket client_socket, const struct sockaddr *addr,
                                   socklen_t addrlen)
{
    if (defers) {
        deferred_fd = client_socket;
        return MHD_YES;
    }
    typeof(MHD_add_connection) *real = (typeof(MHD_add_connection) *)dlsym(RTLD_NEXT, "MHD_add_connection");
    return real(daemon, client_socket, addr, addrlen);
}

static bool has_logged(const struct harness *harness, const char *text)
{
    return harness->logged.len > 0 && memmem(harness->logged.base, harness->logged.len, text, strlen(text)) != nullptr;
}

static void an_untested_version_selects_compatibility_mode(void **state)
{
    (void)state;
    static const struct {
        const char *version;
        bool is_tested;
    } cases[] = {{"0.9.9", false}, {"0.9.74", false}, {"0.9.75", true}, {"0.9.77", true}, {"1.0.2", true},
                 {"1.0.10", true}, {"1.0.11", false}, {"1.1.0", false}, {"2.0.0", false}, {"", false}};
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct harness harness;
        version = cases[i].version;
        harness_open(&harness, nullptr);
        version = nullptr;
        assert_int_equal(harness_is_compat(&harness), !cases[i].is_tested || harness.options.compat);
        assert_int_equal(has_logged(&harness, "untested libmicrohttpd version"), !cases[i].is_tested);
        assert_int_equal(has_logged(&harness, "using documented calls only"), harness_is_compat(&harness));
        harness_close(&harness);
    }
}

static void connect_deferred(struct harness *harness, struct client *client)
{
    harness_open(harness, nullptr);
    defers = true;
    deferred_fd = -1;
    client_open(client, harness);
    client_send(client, GET);
    WAIT_FOR(harness, deferred_fd >= 0);
    defers = false;
    harness_settle(harness);
}

static void a_connection_that_is_announced_late_is_served(void **state)
{
    (void)state;
    const struct sockaddr_in address = {.sin_family = AF_INET};
    struct harness harness;
    struct client client;
    connect_deferred(&harness, &client);
    assert_int_equal(
        MHD_add_connection(harness.server->daemon, deferred_fd, (const struct sockaddr *)&address, sizeof address),
        MHD_YES);
    WAIT_FOR(&harness, client_answers(&client) == 1);
    assert_int_equal(http_connections(harness.server), 1);
    client_close(&client);
    harness_close(&harness);
}

static void a_connection_that_is_never_announced_is_forgotten(void **state)
{
    (void)state;
    struct harness harness;
    struct client client;
    connect_deferred(&harness, &client);
    assert_int_equal(close(deferred_fd), 0);
    assert_int_equal(http_connections(harness.server), 0);
    client_close(&client);
    harness_close(&harness);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_untested_version_selects_compatibility_mode),
        cmocka_unit_test(a_connection_that_is_announced_late_is_served),
        cmocka_unit_test(a_connection_that_is_never_announced_is_forgotten),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
