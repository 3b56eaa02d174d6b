/* A request whose response is expected soon is "held": its connection is not suspended in libmicrohttpd. The loop must
 * still sleep, other clients are served, and the client may disconnect at any time. */
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "harness.h"
#include "http/server.h"

#define GET  "GET / HTTP/1.1\r\nHost: h\r\n\r\n"
#define SOON "POST /soon?a=b HTTP/1.1\r\nHost: h\r\nContent-Length: 4\r\n\r\nbody"

/* A hold time longer than any test, so that no test passes merely because the hold has expired. */
#define ENDLESS_MS 100000000

static struct harness harness;
static struct client clients[LIMIT_HTTP_HELD + 1];

static void take(struct harness *of, struct exchange *exchange)
{
    static const uint8_t large[LARGE_BYTES];
    struct slice path = exchange_path(exchange);
    if (slice_equal(path, slice_of("/soon"))) {
        exchange_expect_soon(exchange);
        of->parked[of->n_parked++] = exchange;
    } else {
        size_t len = slice_equal(path, slice_of("/large")) ? sizeof large : exchange_body(exchange).len;
        exchange_answer(exchange, 200, nullptr, 0, (struct slice){.base = large, .len = len});
    }
}

static void start(unsigned request_timeout_ms)
{
    harness_open(&harness, &(struct http_options){.request_timeout_ms = request_timeout_ms});
    harness.take = take;
}

static void finish(size_t n_clients)
{
    for (size_t i = 0; i < n_clients; i++) {
        client_close(&clients[i]);
    }
    harness_close(&harness);
}

static struct exchange *ask(struct client *client, const char *request)
{
    size_t i = harness.n_parked;
    client_open(client, &harness);
    client_send(client, request);
    WAIT_FOR(&harness, harness.n_parked == i + 1);
    return harness.parked[i];
}

static void answer(struct exchange *exchange, struct client *client, size_t n_answers)
{
    exchange_answer(exchange, 201, nullptr, 0, slice_of("done"));
    WAIT_FOR(&harness, client_answers(client) == n_answers);
    assert_int_equal(client_status(client, 0), 201);
}

static enum exchange_state held_state(void)
{
    return harness_is_compat(&harness) ? EXCHANGE_PARKED : EXCHANGE_HELD;
}

static void the_loop_sleeps_while_a_request_is_held(void **state)
{
    (void)state;
    start(ENDLESS_MS);
    struct exchange *exchange = ask(&clients[0], SOON);
    harness_settle(&harness);
    assert_int_equal(exchange->state, held_state());
    answer(exchange, &clients[0], 1);
    harness_settle(&harness);
    assert_int_equal(http_pending(harness.server), 0);
    finish(1);
}

static void other_requests_progress_while_one_is_held(void **state)
{
    (void)state;
    static char request[LIMIT_BODY_BYTES + 32000];
    start(ENDLESS_MS);
    struct exchange *exchange = ask(&clients[0], SOON);
    client_open(&clients[1], &harness);
    (void)snprintf(request, sizeof request,
                   "POST / HTTP/1.1\r\nHost: h\r\nX: %018000d\r\nContent-Length: %u\r\n\r\n%0*d", 0, LIMIT_BODY_BYTES,
                   (int)LIMIT_BODY_BYTES, 0);
    client_send(&clients[1], request);
    WAIT_FOR(&harness, client_answers(&clients[1]) == 1);
    assert_int_equal(client_body(&clients[1], 0).len, LIMIT_BODY_BYTES);
    client_send(&clients[1], GET GET GET GET GET GET "GET /large HTTP/1.1\r\nHost: h\r\n\r\n" GET);
    WAIT_FOR(&harness, client_answers(&clients[1]) == 9);
    answer(exchange, &clients[0], 1);
    finish(2);
}

static void a_request_that_came_meanwhile_is_read_behind_the_answer(void **state)
{
    (void)state;
    start(ENDLESS_MS);
    struct exchange *other = ask(&clients[0], SOON);
    struct exchange *exchange = ask(&clients[1], SOON);
    client_send(&clients[1], GET);
    harness_turn(&harness);
    harness_settle(&harness);
    answer(exchange, &clients[1], 2);
    answer(other, &clients[0], 1);
    finish(2);
}

static void an_exchange_outlives_a_connection_that_is_reset(void **state)
{
    (void)state;
    size_t n_query;
    start(ENDLESS_MS);
    struct exchange *exchange = ask(&clients[0], SOON);
    client_reset(&clients[0]);
    /* In compatibility mode the request is suspended, and keeps its connection. */
    const bool is_compat = harness_is_compat(&harness);
    WAIT_FOR(&harness, is_compat ? exchange_is_gone(exchange) : exchange->state == EXCHANGE_ORPHANED);
    harness_settle(&harness);
    assert_true(exchange_is_gone(exchange));
    assert_true(slice_equal(exchange_method(exchange), slice_of("POST")));
    assert_true(slice_equal(exchange_path(exchange), slice_of("/soon")));
    assert_true(slice_equal(exchange_body(exchange), slice_of("body")));
    assert_int_equal(slice_is_present(exchange_header(exchange, "Host", nullptr)), is_compat);
    assert_int_equal(exchange_query(exchange, &n_query) != nullptr, is_compat);
    assert_int_equal(http_pending(harness.server), 1);
    /* Still counted, or requests could pile up without a bound. */
    assert_int_equal(http_connections(harness.server), 1);
    exchange_answer(exchange, 201, nullptr, 0, slice_of("to nobody"));
    WAIT_FOR(&harness, http_pending(harness.server) == 0 && http_connections(harness.server) == 0);
    finish(0);
}

static void a_request_held_too_long_is_suspended(void **state)
{
    (void)state;
    start(5000);
    struct exchange *exchange = ask(&clients[0], SOON);
    WAIT_FOR(&harness, exchange->state == EXCHANGE_PARKED);
    answer(exchange, &clients[0], 1);
    client_send(&clients[0], GET);
    WAIT_FOR(&harness, client_answers(&clients[0]) == 2);
    finish(1);
}

static void a_request_beyond_the_hold_limit_is_suspended(void **state)
{
    (void)state;
    harness_allow_descriptors(3 * LIMIT_HTTP_HELD);
    start(ENDLESS_MS);
    for (size_t i = 0; i <= LIMIT_HTTP_HELD; i++) {
        assert_int_equal(ask(&clients[i], SOON)->state, i < LIMIT_HTTP_HELD ? held_state() : EXCHANGE_PARKED);
    }
    for (size_t i = LIMIT_HTTP_HELD + 1; i-- > 0;) {
        answer(harness.parked[i], &clients[i], 1);
    }
    finish(LIMIT_HTTP_HELD + 1);
}

static void a_client_that_half_closes_gets_its_response_and_eof(void **state)
{
    (void)state;
    start(100000); /* longer than a test waits */
    client_open(&clients[0], &harness);
    assert_int_equal(send(clients[0].fd, SOON, strlen(SOON), 0), strlen(SOON));
    assert_int_equal(shutdown(clients[0].fd, SHUT_WR), 0);
    WAIT_FOR(&harness, harness.n_parked == 1);
    answer(harness.parked[0], &clients[0], 1);
    WAIT_FOR(&harness, client_ended(&clients[0]));
    finish(1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_loop_sleeps_while_a_request_is_held),
        cmocka_unit_test(other_requests_progress_while_one_is_held),
        cmocka_unit_test(a_request_that_came_meanwhile_is_read_behind_the_answer),
        cmocka_unit_test(an_exchange_outlives_a_connection_that_is_reset),
        cmocka_unit_test(a_request_held_too_long_is_suspended),
        cmocka_unit_test(a_request_beyond_the_hold_limit_is_suspended),
        cmocka_unit_test(a_client_that_half_closes_gets_its_response_and_eof),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
