/* Which relayed calls wait while the agent has more processes to start, and which share a request. */
#include <arpa/inet.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "../lib/server.h"
#include "agent/link/relays.h"
#include "lib/client.h"

enum { NOW_MS = 1000000, CALLERS = 3 };

/* A client of a listener that never responds. */
static struct baton *client_open(int listener)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    assert_int_equal(bind(listener, (struct sockaddr *)&address, size), 0);
    assert_int_equal(listen(listener, 1), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &size), 0);
    char endpoint[64];
    struct baton *client;
    (void)snprintf(endpoint, sizeof endpoint, "http://127.0.0.1:%d", ntohs(address.sin_port));
    assert_int_equal(baton_open(&(struct baton_options){.endpoints = endpoint, .holder = "a"}, &client, NULL),
                     BATON_OK);
    return client;
}

/* Returns the caller's end of a new socket, on which it has sent `request`. Takes over `request`. */
static int add_caller(struct relays *relays, json_t *request, uint64_t release_due_ms)
{
    int ends[2];
    struct relay_socket *added = calloc(1, sizeof *added);
    assert_int_equal(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends), 0);
    *added = (struct relay_socket){.fd = ends[0], .release_due_ms = release_due_ms};
    relays_add(relays, added);
    assert_true(relay_send(ends[1], request));
    json_decref(request);
    return ends[1];
}

/* Whether a release that arrives at NOW_MS is under way `after_ms` later. */
static bool is_release_sent(uint64_t due_ms, uint64_t after_ms)
{
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    struct baton *client = client_open(listener);
    struct relays relays = {.is_launching = true};
    assert_true(relays_open(&relays));
    int caller = add_caller(&relays, json_pack("{s:s, s:s}", "method", "DELETE", "path", "/locks/job?token=1"), due_ms);
    (void)relays_work(&relays, client, NOW_MS);
    (void)relays_work(&relays, client, NOW_MS + after_ms);
    bool is_sent = relays.busy == 1;
    relays_reset(&relays, client);
    baton_close(client);
    (void)close(relays.events);
    (void)close(caller);
    (void)close(listener);
    return is_sent;
}

static void test_a_release_waits_for_a_second(void **state)
{
    (void)state;
    assert_false(is_release_sent(NOW_MS + 60000, 999));
    assert_true(is_release_sent(NOW_MS + 60000, 1000));
}

static void test_a_release_does_not_wait_close_to_the_expiry_or_the_next_firing(void **state)
{
    (void)state;
    assert_true(is_release_sent(NOW_MS + 1000, 0));
    assert_true(is_release_sent(0, 0));
}

/* The batch renews all but the last lock. */
static void answer_renewals(struct server *server, int connection, size_t n)
{
    (void)server;
    if (n == 0) {
        server_reply(connection, 200, "", "{\"results\":[{\"token\":1},{\"token\":2},{\"code\":\"lock_lost\"}]}");
    } else {
        server_reply(connection, 409, "", "{\"code\":\"lock_lost\",\"detail\":\"it expired\",\"token\":3}");
    }
}

static void expect_response(struct relays *relays, struct baton *client, int caller, int token, int status)
{
    while (poll(&(struct pollfd){.fd = caller, .events = POLLIN}, 1, 0) == 0) { /* a failed call closes the socket */
        (void)relays_work(relays, client, NOW_MS + 20);
        client_turn(client, 10);
    }
    json_t *response = relay_receive(caller);
    assert_int_equal(json_integer_value(json_object_get(response, "status")), status);
    assert_int_equal(json_integer_value(json_object_get(json_object_get(response, "body"), "token")), token);
    json_decref(response);
}

static void test_renewals_that_wait_together_share_a_request(void **state)
{
    (void)state;
    static const char *const paths[CALLERS] = {"/locks/a/renew", "/locks/b/renew", "/locks/c/renew"};
    struct server *server = server_open(answer_renewals, NULL);
    struct relays relays = {.is_launching = true};
    struct baton *client;
    int callers[CALLERS];
    assert_int_equal(baton_open(&(struct baton_options){.endpoints = server_url(server), .holder = "a"}, &client, NULL),
                     BATON_OK);
    assert_true(relays_open(&relays));
    for (int i = 0; i < CALLERS; i++) {
        json_t *request = json_pack("{s:s, s:s, s:{s:i}}", "method", "POST", "path", paths[i], "body", "token", i + 1);
        callers[i] = add_caller(&relays, request, 0);
        (void)relays_work(&relays, client, NOW_MS + (uint64_t)i);
        assert_int_equal(relays.busy, 0);
    }
    expect_response(&relays, client, callers[0], 1, 200);
    expect_response(&relays, client, callers[1], 2, 200);
    expect_response(&relays, client, callers[2], 3, 409);
    assert_int_equal(server_count(server), 2);
    assert_non_null(strstr(server_request(server, 0), "POST /renew "));
    assert_non_null(strstr(server_request(server, 0),
                           "{\"locks\":[{\"schedule_id\":\"a\",\"token\":1},{\"schedule_id\":\"b\",\"token\":2},"
                           "{\"schedule_id\":\"c\",\"token\":3}]}"));
    assert_non_null(strstr(server_request(server, 1), "POST /locks/c/renew "));
    relays_reset(&relays, client);
    baton_close(client);
    server_close(server);
    (void)close(relays.events);
    for (int i = 0; i < CALLERS; i++) {
        (void)close(callers[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_release_waits_for_a_second),
        cmocka_unit_test(test_a_release_does_not_wait_close_to_the_expiry_or_the_next_firing),
        cmocka_unit_test(test_renewals_that_wait_together_share_a_request),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
