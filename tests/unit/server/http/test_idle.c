/* When there are many connections, most idle ones are detached from libmicrohttpd between requests. Clients must see no
 * difference. */
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "harness.h"
#include "http/server.h"

#define GET "GET / HTTP/1.1\r\nHost: h\r\n\r\n"

#define CROWD (LIMIT_HTTP_KEPT + 4 * LIMIT_HTTP_CALLS)

static struct harness harness;
static struct client clients[CROWD];
static struct client last; /* connects after all the others */

static size_t count_with_library(void)
{
    return MHD_get_daemon_info(harness.server->daemon, MHD_DAEMON_INFO_CURRENT_CONNECTIONS)->num_connections;
}

/* In compatibility mode no connection leaves the library. */
static size_t kept(size_t n)
{
    return harness_is_compat(&harness) ? CROWD + 1 : n;
}

static void wait_until_rested(void)
{
    WAIT_FOR(&harness, http_pending(harness.server) == 0 && TAILQ_EMPTY(&harness.server->queues[CONNECTION_RESTING]));
}

static void ask(struct client *client, const char *text)
{
    size_t before = client_answers(client);
    client_send(client, text);
    WAIT_FOR(&harness, client_answers(client) == before + 1);
    assert_int_equal(client_status(client, before), 200);
}

static void ask_all_at_once(void)
{
    for (size_t i = 0; i < CROWD; i++) {
        assert_int_equal(write(clients[i].fd, GET, sizeof GET - 1), sizeof GET - 1);
    }
}

static int setup(void **state)
{
    (void)state;
    harness_open(&harness, &(struct http_options){.connections = CROWD + 1, .request_timeout_ms = 5000});
    for (size_t i = 0; i < CROWD; i++) {
        client_open(&clients[i], &harness);
        client_send(&clients[i], GET);
    }
    WAIT_FOR(&harness, harness.requests == CROWD);
    wait_until_rested();
    client_open(&last, &harness);
    ask(&last, GET);
    wait_until_rested();
    return 0;
}

/* Closes the server while the clients are still connected. */
static int teardown(void **state)
{
    (void)state;
    harness_begin_close(&harness);
    WAIT_FOR(&harness, harness.closed);
    for (size_t i = 0; i < CROWD; i++) {
        WAIT_FOR(&harness, client_ended(&clients[i]));
        client_close(&clients[i]);
    }
    client_close(&last);
    harness_close(&harness);
    return 0;
}

static void a_crowd_that_asks_again_is_served_in_portions(void **state)
{
    (void)state;
    for (size_t round = 2; round <= 4; round++) {
        const size_t all = harness.requests + CROWD;
        ask_all_at_once();
        for (size_t before = harness.requests; before < all; before = harness.requests) {
            WAIT_FOR(&harness, harness.requests > before);
            assert_uint_in_range(harness.requests - before, 0, kept(LIMIT_HTTP_KEPT + LIMIT_HTTP_CALLS));
        }
        for (size_t i = 0; i < CROWD; i++) {
            WAIT_FOR(&harness, client_answers(&clients[i]) == round);
        }
        wait_until_rested();
        assert_int_equal(count_with_library(), kept(LIMIT_HTTP_KEPT));
        assert_int_equal(http_connections(harness.server), CROWD + 1);
    }
}

static void pipelined_bytes_are_not_lost(void **state)
{
    (void)state;
    ask(&last, GET "GE");
    wait_until_rested();
    assert_int_equal(count_with_library(), kept(LIMIT_HTTP_KEPT + 1));
    ask(&last, "T / HTTP/1.1\r\nHost: h\r\n\r\n");
    wait_until_rested();
    assert_int_equal(count_with_library(), kept(LIMIT_HTTP_KEPT));
}

static void an_incomplete_request_times_out(void **state)
{
    (void)state;
    client_send(&last, "GE");
    WAIT_FOR(&harness, client_ended(&last));
    assert_false(client_ended(&clients[CROWD - 1]));
}

static void a_hang_up_frees_an_idle_connection(void **state)
{
    (void)state;
    client_send(&last, GET);
    assert_int_equal(shutdown(last.fd, SHUT_WR), 0);
    for (size_t i = 0; i < CROWD; i++) {
        assert_int_equal(shutdown(clients[i].fd, SHUT_WR), 0);
    }
    WAIT_FOR(&harness, http_connections(harness.server) == 0 && client_answers(&last) == 2);
}

static void an_idle_connection_times_out(void **state)
{
    (void)state;
    if (harness_is_compat(&harness)) { /* the library's own time-out closes them */
        const struct connection *first = TAILQ_FIRST(&harness.server->queues[CONNECTION_WAITING]);
        assert_int_equal(
            MHD_get_connection_info(first->mhd, MHD_CONNECTION_INFO_CONNECTION_TIMEOUT)->connection_timeout,
            LIMIT_HTTP_IDLE_S);
        return;
    }
    struct connection *connection;
    TAILQ_FOREACH(connection, &harness.server->queues[CONNECTION_IDLE], entry)
    {
        const uint64_t idle_ms = LIMIT_HTTP_IDLE_S * 1000ull;
        assert_uint_in_range(connection->deadline_ms - uv_now(&harness.loop), idle_ms / 2, idle_ms);
        connection->deadline_ms -= idle_ms;
    }
    server_wake(harness.server);
    WAIT_FOR(&harness, client_ended(&last) && http_connections(harness.server) == LIMIT_HTTP_KEPT);
}

static void without_descriptors_a_connection_is_not_detached(void **state)
{
    (void)state;
    struct rlimit limit;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){.rlim_cur = 3, .rlim_max = limit.rlim_max}), 0);
    ask(&last, GET);
    wait_until_rested();
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
    assert_int_equal(count_with_library(), kept(LIMIT_HTTP_KEPT + 1));
    ask(&last, GET);
}

static void take_waiting(struct harness *of, struct exchange *exchange)
{
    exchange_expect_wait(exchange);
    of->parked[of->n_parked++] = exchange;
    of->take = nullptr;
}

static void a_connection_is_detached_again_after_a_wait(void **state)
{
    (void)state;
    harness.take = take_waiting;
    client_send(&last, GET);
    WAIT_FOR(&harness, harness.n_parked == 1 && count_with_library() == kept(LIMIT_HTTP_KEPT));
    harness_answer_parked(&harness, 0, "at last");
    WAIT_FOR(&harness, client_answers(&last) == 2);
    wait_until_rested();
    assert_int_equal(count_with_library(), kept(LIMIT_HTTP_KEPT));
    ask(&last, GET);
}

static void stream_closed(void *arg)
{
    (void)arg;
}

static void take_streaming(struct harness *of, struct exchange *exchange)
{
    exchange_stream_begin(exchange, 200, nullptr, 0, &(struct exchange_stream){.closed = stream_closed});
    of->take_arg = exchange;
    of->take = nullptr;
}

/* A request on such a connection could be executed, but its response could not be sent. */
static void a_connection_that_a_stream_has_ended_takes_no_request(void **state)
{
    (void)state;
    harness.take = take_streaming;
    client_send(&last, "GET / HTTP/1.0\r\n\r\n");
    WAIT_FOR(&harness, harness.take == nullptr);
    harness_settle(&harness);
    assert_true(exchange_write(harness.take_arg, slice_of("all of it")));
    exchange_end(harness.take_arg);
    WAIT_FOR(&harness, client_ended(&last));
    wait_until_rested();
    const size_t before = harness.requests;
    (void)!send(last.fd, GET, sizeof GET - 1, MSG_NOSIGNAL);
    WAIT_FOR(&harness, http_connections(harness.server) == CROWD);
    assert_int_equal(harness.requests, before);
}

static void a_server_that_quiesces_answers_all_that_has_arrived(void **state)
{
    (void)state;
    const size_t all = harness.requests + CROWD;
    ask_all_at_once();
    http_quiesce(harness.server);
    WAIT_FOR(&harness, !http_is_busy(harness.server));
    assert_int_equal(harness.requests, all);
    WAIT_FOR(&harness, client_answers(&clients[CROWD - 1]) == 2);
    assert_true(client_has_header(&clients[CROWD - 1], 1, "Connection: close"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    harness_allow_descriptors(2 * CROWD + 200);
    const struct CMUnitTest tests[] = {
        TEST(a_crowd_that_asks_again_is_served_in_portions),
        TEST(pipelined_bytes_are_not_lost),
        TEST(an_incomplete_request_times_out),
        TEST(a_hang_up_frees_an_idle_connection),
        TEST(an_idle_connection_times_out),
        TEST(without_descriptors_a_connection_is_not_detached),
        TEST(a_connection_is_detached_again_after_a_wait),
        TEST(a_connection_that_a_stream_has_ended_takes_no_request),
        TEST(a_server_that_quiesces_answers_all_that_has_arrived),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
