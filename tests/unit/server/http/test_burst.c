/* A burst of requests on connections that libmicrohttpd manages is spread over several loop iterations. */
#include <sys/socket.h>
#include <unistd.h>

#include "harness.h"
#include "http/server.h"

#define BURST      (2 * LIMIT_HTTP_REQUESTS + 1)
#define INCOMPLETE "POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 4\r\n\r\nbo"

static struct harness harness;
static struct client clients[BURST];
static struct client late; /* its request is not completed with the others */

static bool has_begun_all(void)
{
    size_t n = 0;
    const struct connection *connection;
    TAILQ_FOREACH(connection, &harness.server->queues[CONNECTION_READING], entry)
    {
        n += connection->exchange != nullptr;
    }
    return n == BURST + 1;
}

/* Each client sends an incomplete request, which keeps its connection in libmicrohttpd, as TLS connections always are.
 * Then all requests are completed at once, and the loop runs until the first ones are served. */
static int begin_burst(void **state)
{
    (void)state;
    harness_open(&harness, &(struct http_options){.connections = BURST + 2, .request_timeout_ms = 60000});
    for (size_t i = 0; i < BURST; i++) {
        client_open(&clients[i], &harness);
        client_send(&clients[i], INCOMPLETE);
    }
    client_open(&late, &harness);
    client_send(&late, INCOMPLETE);
    WAIT_FOR(&harness, has_begun_all());
    for (size_t i = 0; i < BURST; i++) {
        assert_int_equal(write(clients[i].fd, "dy", 2), 2);
    }
    WAIT_FOR(&harness, harness.requests > 0);
    return 0;
}

static int close_all(void **state)
{
    (void)state;
    for (size_t i = 0; i < BURST; i++) {
        client_close(&clients[i]);
    }
    client_close(&late);
    harness_close(&harness);
    return 0;
}

static void a_burst_is_served_in_portions(void **state)
{
    (void)state;
    assert_int_equal(harness.requests, harness_is_compat(&harness) ? BURST : LIMIT_HTTP_REQUESTS);
    for (size_t before = harness.requests; before < BURST; before = harness.requests) {
        WAIT_FOR(&harness, harness.requests > before);
        assert_uint_in_range(harness.requests - before, 1, LIMIT_HTTP_REQUESTS);
    }
    for (size_t i = 0; i < BURST; i++) {
        WAIT_FOR(&harness, client_answers(&clients[i]) == 1);
        assert_int_equal(client_status(&clients[i], 0), 200);
        assert_true(slice_equal(client_body(&clients[i], 0), client_body(&clients[0], 0)));
    }
}

static void new_and_deferred_requests_each_have_a_share(void **state)
{
    (void)state;
    assert_int_equal(write(late.fd, "dy", 2), 2);
    const size_t before = harness.requests;
    WAIT_FOR(&harness, harness.requests > before);
    assert_int_equal(harness.requests - before, harness_is_compat(&harness) ? 1 : LIMIT_HTTP_REQUESTS + 1);
}

static void clients_that_half_close_get_their_responses(void **state)
{
    (void)state;
    for (size_t i = 0; i < BURST; i++) {
        assert_int_equal(shutdown(clients[i].fd, SHUT_WR), 0);
    }
    for (size_t i = 0; i < BURST; i++) {
        WAIT_FOR(&harness, client_answers(&clients[i]) == 1);
    }
}

static void take_for_soon(struct harness *of, struct exchange *exchange)
{
    exchange_expect_soon(exchange);
    of->parked[of->n_parked++] = exchange;
}

static void a_deferred_request_can_be_answered_later(void **state)
{
    (void)state;
    harness.take = take_for_soon;
    WAIT_FOR(&harness, harness.requests == BURST);
    assert_int_equal(harness.n_parked, harness_is_compat(&harness) ? 0 : BURST - LIMIT_HTTP_REQUESTS);
    for (size_t i = 0; i < harness.n_parked; i++) {
        harness_answer_parked(&harness, i, "later");
    }
    for (size_t i = 0; i < BURST; i++) {
        WAIT_FOR(&harness, client_answers(&clients[i]) == 1);
    }
}

static void take_and_note_deferral(struct harness *of, struct exchange *exchange)
{
    *(uint64_t *)of->take_arg = exchange_deferred_ms(exchange);
    exchange_answer(exchange, 200, nullptr, 0, slice_of("done"));
}

static void the_owner_learns_how_long_a_request_was_deferred(void **state)
{
    (void)state;
    uint64_t deferred_ms = 0;
    harness.take = take_and_note_deferral;
    harness.take_arg = &deferred_ms;
    uv_sleep(30);
    WAIT_FOR(&harness, harness.requests == BURST);
    assert_true(harness_is_compat(&harness) || deferred_ms >= 20);
    client_send(&late, "dy");
    WAIT_FOR(&harness, client_answers(&late) == 1);
    assert_int_equal(deferred_ms, 0);
}

static void a_server_that_quiesces_serves_the_deferred_requests(void **state)
{
    (void)state;
    http_quiesce(harness.server);
    WAIT_FOR(&harness, !http_is_busy(harness.server));
    assert_int_equal(harness.requests, BURST);
}

static void a_server_that_closes_does_not_execute_them(void **state)
{
    (void)state;
    const size_t before = harness.requests;
    harness_begin_close(&harness);
    WAIT_FOR(&harness, harness.closed);
    assert_int_equal(harness.requests, before);
    for (size_t i = 0; i < BURST; i++) {
        WAIT_FOR(&harness, client_ended(&clients[i]));
    }
}

static void deferred_connections_that_are_reset_are_freed(void **state)
{
    (void)state;
    for (size_t i = 0; i < BURST; i++) {
        client_reset(&clients[i]);
    }
    client_reset(&late);
    WAIT_FOR(&harness, http_connections(harness.server) == 0);
    assert_false(http_is_busy(harness.server));
    harness_close(&harness);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin_burst, close_all)

int main(void)
{
    harness_allow_descriptors(2 * BURST + 200);
    const struct CMUnitTest tests[] = {
        TEST(a_burst_is_served_in_portions),
        TEST(new_and_deferred_requests_each_have_a_share),
        TEST(clients_that_half_close_get_their_responses),
        TEST(a_deferred_request_can_be_answered_later),
        TEST(the_owner_learns_how_long_a_request_was_deferred),
        TEST(a_server_that_quiesces_serves_the_deferred_requests),
        TEST(a_server_that_closes_does_not_execute_them),
        cmocka_unit_test_setup(deferred_connections_that_are_reset_are_freed, begin_burst),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
