/* Which relayed calls wait while the agent has more processes to start. */
#include <arpa/inet.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "agent/link/relays.h"

enum { NOW_MS = 1000000 };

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

/* Whether a release that arrives at NOW_MS is under way `after_ms` later. */
static bool is_release_sent(uint64_t due_ms, uint64_t after_ms)
{
    int ends[2];
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    struct baton *client = client_open(listener);
    struct relays relays = {.is_launching = true};
    struct relay_socket *added = calloc(1, sizeof *added);
    json_t *request = json_pack("{s:s, s:s}", "method", "DELETE", "path", "/locks/job?token=1");
    assert_int_equal(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends), 0);
    assert_true(relays_open(&relays));
    *added = (struct relay_socket){.fd = ends[0], .release_due_ms = due_ms};
    relays_add(&relays, added);
    assert_true(relay_send(ends[1], request));
    (void)relays_work(&relays, client, NOW_MS);
    (void)relays_work(&relays, client, NOW_MS + after_ms);
    bool is_sent = relays.busy == 1;
    relays_reset(&relays, client);
    baton_close(client);
    json_decref(request);
    (void)close(relays.events);
    (void)close(ends[1]);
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_release_waits_for_a_second),
        cmocka_unit_test(test_a_release_does_not_wait_close_to_the_expiry_or_the_next_firing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
