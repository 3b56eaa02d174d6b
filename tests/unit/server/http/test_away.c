/* The connection of a long-waiting request is detached from libmicrohttpd ("away") to save memory. Clients must see no
 * difference: the response has the same bytes, and the connection stays usable. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "harness.h"
#include "http/server.h"

#define GET  "GET / HTTP/1.1\r\nHost: h\r\n\r\n"
#define WAIT "POST /wait HTTP/1.1\r\nHost: h\r\nContent-Length: 4\r\n\r\nbody"

#define CROWD 1000

static struct harness harness;
static struct client clients[CROWD];

/* The request handler: paths under /wait become long waits, paths under /park are parked, and others get a response at
 * once. */
static void take(struct harness *of, struct exchange *exchange)
{
    struct slice path = exchange_path(exchange);
    bool waits = path.len >= 5 && memcmp(path.base, "/wait", 5) == 0;
    if (waits) {
        exchange_expect_wait(exchange);
    }
    if (waits || slice_equal(path, slice_of("/park"))) {
        of->parked[of->n_parked++] = exchange;
    } else {
        exchange_answer(exchange, 200, nullptr, 0, slice_of("at once"));
    }
}

static int setup(void **state)
{
    (void)state;
    harness_open(&harness, nullptr);
    harness.take = take;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    harness_close(&harness);
    return 0;
}

static void restart(const struct http_options *options)
{
    harness_close(&harness);
    harness_open(&harness, options);
    harness.take = take;
}

/* A request loses its headers only when it is detached from libmicrohttpd. */
static bool is_away(const struct exchange *exchange)
{
    return !slice_is_present(exchange_header(exchange, "Host", nullptr));
}

/* Whether the request has been detached or, in compatibility mode, has been considered for it and stayed. */
static bool has_settled(const struct exchange *exchange)
{
    if (harness_is_compat(&harness)) {
        assert_false(is_away(exchange));
        return exchange->connection->place == CONNECTION_BUSY;
    }
    return is_away(exchange);
}

static void open_waiting(struct client *client, const char *request)
{
    size_t i = harness.n_parked;
    client_open(client, &harness);
    client_send(client, request);
    WAIT_FOR(&harness, harness.n_parked == i + 1 && has_settled(harness.parked[i]));
}

/* ---- identical responses ---- */

/* Receives the client's response into `text`, without the Date header. */
static void read_plainly(struct client *client, struct buffer *text)
{
    WAIT_FOR(&harness, client_answers(client) == 1);
    struct slice all = buffer_slice(&client->received);
    const uint8_t *date = memmem(all.base, all.len, "Date: ", 6);
    assert_non_null(date);
    size_t before = (size_t)(date - all.base);
    assert_memory_equal(date + 32, "GMT\r\n", 5);
    buffer_init(text);
    buffer_append(text, all.base, before);
    buffer_append(text, date + 37, all.len - before - 37);
}

static void compare(const char *format, bool goes_on)
{
    static const char *const paths[] = {"/park", "/wait"};
    const struct http_header headers[] = {{"Content-Type", "text/plain"}, {"Retry-After", "1"}};
    struct buffer answers[2];
    for (size_t i = 0; i < 2; i++) {
        char request[256];
        (void)snprintf(request, sizeof request, format, paths[i]);
        size_t at = harness.n_parked;
        client_open(&clients[i], &harness);
        client_send(&clients[i], request);
        WAIT_FOR(&harness, harness.n_parked == at + 1 && (i == 0 || has_settled(harness.parked[at])));
        assert_false(i == 0 && is_away(harness.parked[at]));
        exchange_answer(harness.parked[at], 409, headers, 2, slice_of("not yet"));
        WAIT_FOR(&harness, http_pending(harness.server) == 0);
        if (!goes_on) {
            WAIT_FOR(&harness, client_ended(&clients[i]));
        }
        if (memcmp(format, "HEAD", 4) == 0) { /* a response to HEAD has no body */
            WAIT_FOR(&harness, (client_ended(&clients[i]), clients[i].received.len > 0));
            assert_null(memmem(clients[i].received.base, clients[i].received.len, "not yet", 7));
            buffer_append(&clients[i].received, "not yet", 7);
        }
        read_plainly(&clients[i], &answers[i]);
        assert_int_equal(client_status(&clients[i], 0), 409);
    }
    assert_int_equal(answers[0].len, answers[1].len);
    assert_memory_equal(answers[0].base, answers[1].base, answers[0].len);
    for (size_t i = 0; i < 2; i++) {
        if (goes_on) {
            buffer_clear(&clients[i].received);
            client_send(&clients[i], GET);
            WAIT_FOR(&harness, client_answers(&clients[i]) == 1);
        }
        client_close(&clients[i]);
        buffer_close(&answers[i]);
    }
    WAIT_FOR(&harness, http_connections(harness.server) == 0);
}

static void a_detached_request_gets_the_same_response(void **state)
{
    (void)state;
    compare("GET %s HTTP/1.1\r\nHost: h\r\n\r\n", true);
    compare("POST %s HTTP/1.1\r\nHost: h\r\nContent-Length: 2\r\n\r\nab", true);
    compare("GET %s HTTP/1.1\r\nHost: h\r\nConnection: Keep-Alive, x\r\n\r\n", true);
    compare("HEAD %s HTTP/1.1\r\nHost: h\r\n\r\n", true);
    compare("GET %s HTTP/1.1\r\nHost: h\r\nConnection: x ,Close\r\n\r\n", false);
    compare("GET %s HTTP/1.1\r\nHost: h\r\nConnection: x\r\nConnection: close\r\n\r\n", false);
    compare("GET %s HTTP/1.0\r\nHost: h\r\n\r\n", false);
    compare("HEAD %s HTTP/1.0\r\nHost: h\r\n\r\n", false);
    compare("GET %s HTTP/1.0\r\nHost: h\r\nConnection: keep-alive\r\n\r\n", true);
}

static void a_detached_request_stays_readable_by_its_handler(void **state)
{
    (void)state;
    open_waiting(&clients[0], "PATCH /wait/x?a=b HTTP/1.1\r\nHost: h\r\nContent-Length: 4\r\n\r\nbody");
    const struct exchange *exchange = harness.parked[0];
    assert_true(slice_equal(exchange_method(exchange), slice_of("PATCH")));
    assert_true(slice_equal(exchange_path(exchange), slice_of("/wait/x")));
    assert_true(slice_equal(exchange_body(exchange), slice_of("body")));
    size_t n;
    (void)exchange_query(exchange, &n);
    assert_int_equal(n, harness_is_compat(&harness));
    assert_false(exchange_is_gone(exchange));
    harness_answer_parked(&harness, 0, "ok");
    WAIT_FOR(&harness, client_answers(&clients[0]) == 1);
    client_close(&clients[0]);
}

static void a_connection_waits_again_and_again(void **state)
{
    (void)state;
    client_open(&clients[0], &harness);
    for (size_t i = 0; i < 20; i++) {
        client_send(&clients[0], i % 3 == 2 ? GET WAIT : WAIT);
        WAIT_FOR(&harness, harness.n_parked == i + 1 && has_settled(harness.parked[i]));
        harness_settle(&harness); /* the loop must go idle */
        assert_int_equal(http_connections(harness.server), 1);
        harness_answer_parked(&harness, i, "ok");
        size_t answers = i + 1 + (i + 1) / 3;
        WAIT_FOR(&harness, client_answers(&clients[0]) == answers);
    }
    client_close(&clients[0]);
    WAIT_FOR(&harness, http_connections(harness.server) == 0);
}

static void a_request_with_a_quick_response_is_not_detached(void **state)
{
    (void)state;
    client_open(&clients[0], &harness);
    for (size_t i = 0; i < 100; i++) {
        client_send(&clients[0], WAIT);
        WAIT_FOR(&harness, harness.n_parked == i + 1);
        harness_answer_parked(&harness, i, "ok");
        WAIT_FOR(&harness, client_answers(&clients[0]) == i + 1);
    }
    client_close(&clients[0]);
}

/* ---- further input during the wait ---- */

static void requests_sent_during_a_wait_are_served_afterwards(void **state)
{
    (void)state;
    open_waiting(&clients[0], WAIT);
    client_send(&clients[0], GET GET "GET / HT");
    harness_settle(&harness);
    harness_answer_parked(&harness, 0, "first");
    WAIT_FOR(&harness, client_answers(&clients[0]) == 3);
    assert_true(slice_equal(client_body(&clients[0], 0), slice_of("first")));
    client_send(&clients[0], "TP/1.1\r\nHost: h\r\n\r\n");
    WAIT_FOR(&harness, client_answers(&clients[0]) == 4);
    client_close(&clients[0]);
}

/* A request is not detached if libmicrohttpd may have buffered bytes that follow it. */
static void a_request_that_cannot_be_detached_gets_its_response(void **state)
{
    (void)state;
    static const char *const requests[] = {
        (WAIT GET),
        (WAIT "G"),
        ("\r\n" WAIT),
        "POST /wait HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n",
    };
    for (size_t i = 0; i < _Countof(requests); i++) {
        client_open(&clients[i], &harness);
        client_send(&clients[i], requests[i]);
    }
    WAIT_FOR(&harness, harness.n_parked == 4);
    open_waiting(&clients[4], WAIT); /* once this one is detached, the earlier ones have been considered too */
    for (size_t i = 0; i < 4; i++) {
        assert_false(is_away(harness.parked[i]));
    }
    client_send(&clients[1], "ET / HTTP/1.1\r\nHost: h\r\n\r\n");
    for (size_t i = 0; i < 5; i++) {
        harness_answer_parked(&harness, i, "ok");
    }
    for (size_t i = 0; i < 5; i++) {
        WAIT_FOR(&harness, client_answers(&clients[i]) == (i < 2 ? 2 : 1));
        client_close(&clients[i]);
    }
}

/* ---- responses larger than the socket buffer ---- */

static struct buffer large;

static void answer_largely(size_t i)
{
    buffer_init(&large);
    memset(buffer_extend(&large, LARGE_BYTES), 'x', LARGE_BYTES);
    exchange_answer(harness.parked[i], 200, nullptr, 0, buffer_slice(&large));
    buffer_close(&large); /* it was copied */
}

static void an_answer_larger_than_the_socket_arrives_whole(void **state)
{
    (void)state;
    open_waiting(&clients[0], WAIT);
    answer_largely(0);
    harness_settle(&harness); /* the loop must go idle while the socket is full */
    assert_int_equal(http_pending(harness.server), 1);
    WAIT_FOR(&harness, client_answers(&clients[0]) == 1);
    assert_int_equal(client_body(&clients[0], 0).len, LARGE_BYTES);
    client_send(&clients[0], GET);
    WAIT_FOR(&harness, client_answers(&clients[0]) == 2);
    client_close(&clients[0]);
}

static void a_client_that_does_not_read_its_response_is_disconnected(void **state)
{
    (void)state;
    restart(&(struct http_options){.request_timeout_ms = 200});
    open_waiting(&clients[0], WAIT);
    const struct connection *connection = harness.parked[0]->connection;
    answer_largely(0);
    if (harness_is_compat(&harness)) { /* libmicrohttpd's own timeout applies, which is too long for a test */
        WAIT_FOR(&harness, connection->place == CONNECTION_SENDING);
        assert_int_equal(MHD_set_connection_option(connection->mhd, MHD_CONNECTION_OPTION_TIMEOUT, 1u), MHD_YES);
        server_wake(harness.server);
    }
    WAIT_FOR(&harness, http_connections(harness.server) == 0);
    assert_int_equal(http_pending(harness.server), 0);
    client_close(&clients[0]);
}

static void a_disconnect_during_the_response_frees_the_connection(void **state)
{
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        open_waiting(&clients[i], WAIT);
        answer_largely(i);
        harness_settle(&harness);
        assert_int_equal(http_pending(harness.server), 1);
        (i == 0 ? client_close : client_reset)(&clients[i]);
        WAIT_FOR(&harness, http_connections(harness.server) == 0);
    }
}

/* ---- hanging up ---- */

static size_t told;

static void on_gone(void *arg)
{
    assert_ptr_equal(arg, &told);
    told++;
}

static void take_and_watch(struct harness *of, struct exchange *exchange)
{
    take(of, exchange);
    exchange_watch(exchange, on_gone, &told);
}

static void a_hang_up_is_reported_once_and_the_loop_sleeps(void **state)
{
    (void)state;
    told = 0;
    harness.take = take_and_watch;
    for (size_t i = 0; i < 3; i++) {
        open_waiting(&clients[i], WAIT);
        harness_settle(&harness);
        assert_int_equal(told, i);
        if (i == 0) {
            assert_int_equal(shutdown(clients[i].fd, SHUT_WR), 0);
        } else {
            (i == 1 ? client_close : client_reset)(&clients[i]);
        }
        WAIT_FOR(&harness, told == i + 1);
        assert_true(exchange_is_gone(harness.parked[i]));
        harness_settle(&harness);
        harness_answer_parked(&harness, i, "to nobody");
        WAIT_FOR(&harness, http_connections(harness.server) == 0 && http_pending(harness.server) == 0);
    }
    assert_int_equal(told, 3);
    client_close(&clients[0]);
}

/* ---- bounds ---- */

static void detached_connections_count_towards_the_limit(void **state)
{
    (void)state;
    restart(&(struct http_options){.connections = 3});
    for (size_t i = 0; i < 3; i++) {
        open_waiting(&clients[i], WAIT);
    }
    client_open(&clients[3], &harness); /* waits in the kernel's accept queue */
    client_send(&clients[3], GET);
    harness_settle(&harness);
    assert_int_equal(http_connections(harness.server), 3);
    for (size_t i = 0; i < 3; i++) { /* detached connections are taken back although the server is full */
        harness_answer_parked(&harness, i, "ok");
        WAIT_FOR(&harness, client_answers(&clients[i]) == 1);
        client_send(&clients[i], GET);
        WAIT_FOR(&harness, client_answers(&clients[i]) == 2);
    }
    assert_int_equal(client_answers(&clients[3]), 0);
    client_close(&clients[0]);
    WAIT_FOR(&harness, client_answers(&clients[3]) == 1);
    for (size_t i = 1; i < 4; i++) {
        client_close(&clients[i]);
    }
}

static void without_descriptors_a_connection_is_not_detached(void **state)
{
    (void)state;
    client_open(&clients[0], &harness);
    client_open(&clients[1], &harness);
    WAIT_FOR(&harness, http_connections(harness.server) == 2);
    struct rlimit limit;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    int next = dup(0);
    assert_int_equal(close(next), 0);
    const struct rlimit none = {.rlim_cur = (rlim_t)next, .rlim_max = limit.rlim_max};
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &none), 0);
    client_send(&clients[0], WAIT);
    WAIT_FOR(&harness, harness.n_parked == 1);
    uint64_t until_ms = uv_now(&harness.loop) + 100;
    WAIT_FOR(&harness, uv_now(&harness.loop) > until_ms);
    assert_false(is_away(harness.parked[0]));
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
    client_send(&clients[1], WAIT);
    WAIT_FOR(&harness, harness.n_parked == 2 && has_settled(harness.parked[1]));
    for (size_t i = 0; i < 2; i++) {
        harness_answer_parked(&harness, i, "ok");
        WAIT_FOR(&harness, client_answers(&clients[i]) == 1);
        client_close(&clients[i]);
    }
}

static size_t count_away(void)
{
    size_t n = 0;
    for (size_t i = 0; i < harness.n_parked; i++) {
        n += has_settled(harness.parked[i]);
    }
    return n;
}

static size_t count_answered(void)
{
    size_t n = 0;
    for (size_t i = 0; i < CROWD; i++) {
        n += client_answers(&clients[i]);
    }
    return n;
}

static void many_connections_are_detached_and_reattached_in_batches(void **state)
{
    (void)state;
    for (size_t i = 0; i < CROWD; i++) {
        client_open(&clients[i], &harness);
        client_send(&clients[i], WAIT);
    }
    for (size_t before = 0; before < CROWD; before = count_away()) {
        harness_turn(&harness);
        assert_uint_in_range(count_away(), before, before + LIMIT_HTTP_ACCEPTS + LIMIT_HTTP_CALLS);
        assert_uint_in_range(harness.n_parked - count_away(), 0,
                             LIMIT_HTTP_KEPT + LIMIT_HTTP_ACCEPTS + LIMIT_HTTP_CALLS);
    }
    harness_settle(&harness);
    for (size_t i = 0; i < CROWD; i++) {
        harness_answer_parked(&harness, i, "ok");
    }
    for (size_t before = 0; before < CROWD; before = count_answered()) {
        harness_turn(&harness);
        assert_uint_in_range(count_answered(), before, harness_is_compat(&harness) ? CROWD : before + LIMIT_HTTP_MOVES);
    }
    /* Each connection that the library has costs a buffer. */
    assert_int_equal(MHD_get_daemon_info(harness.server->daemon, MHD_DAEMON_INFO_CURRENT_CONNECTIONS)->num_connections,
                     harness_is_compat(&harness) ? CROWD : 0);
    for (size_t i = 0; i < CROWD; i++) {
        client_close(&clients[i]);
    }
    WAIT_FOR(&harness, http_connections(harness.server) == 0);
}

/* ---- shutdown ---- */

static void a_server_that_quiesces_ends_the_connection_behind_the_answer(void **state)
{
    (void)state;
    open_waiting(&clients[0], WAIT);
    open_waiting(&clients[1], WAIT);
    client_send(&clients[1], GET); /* unread when the connection closes; the answer arrives all the same */
    harness_answer_parked(&harness, 0, "before");
    http_quiesce(harness.server);
    harness_answer_parked(&harness, 1, "after");
    for (size_t i = 0; i < 2; i++) {
        WAIT_FOR(&harness, client_ended(&clients[i]));
        assert_int_equal(client_answers(&clients[i]), 1);
        assert_int_equal(client_has_header(&clients[i], 0, "Connection: close"), i == 1 || harness_is_compat(&harness));
        client_close(&clients[i]);
    }
    assert_int_equal(http_connections(harness.server), 0);
}

static void a_server_that_closes_sends_what_is_taken_at_once(void **state)
{
    (void)state;
    for (size_t i = 0; i < 3; i++) {
        open_waiting(&clients[i], WAIT);
    }
    answer_largely(0);
    harness_settle(&harness);
    harness_answer_parked(&harness, 1, "ok");
    answer_largely(2);
    harness_begin_close(&harness);
    WAIT_FOR(&harness, harness.closed);
    for (size_t i = 0; i < 3; i++) {
        client_wait_for_end(&clients[i]);
        assert_int_equal(client_answers(&clients[i]), i == 1);
        assert_int_not_equal(clients[i].received.len, 0);
        client_close(&clients[i]);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    harness_allow_descriptors(2 * CROWD + 200);
    const struct CMUnitTest tests[] = {
        TEST(a_detached_request_gets_the_same_response),
        TEST(a_detached_request_stays_readable_by_its_handler),
        TEST(a_connection_waits_again_and_again),
        TEST(a_request_with_a_quick_response_is_not_detached),
        TEST(requests_sent_during_a_wait_are_served_afterwards),
        TEST(a_request_that_cannot_be_detached_gets_its_response),
        TEST(an_answer_larger_than_the_socket_arrives_whole),
        TEST(a_client_that_does_not_read_its_response_is_disconnected),
        TEST(a_disconnect_during_the_response_frees_the_connection),
        TEST(a_hang_up_is_reported_once_and_the_loop_sleeps),
        TEST(detached_connections_count_towards_the_limit),
        TEST(without_descriptors_a_connection_is_not_detached),
        TEST(many_connections_are_detached_and_reattached_in_batches),
        TEST(a_server_that_quiesces_ends_the_connection_behind_the_answer),
        TEST(a_server_that_closes_sends_what_is_taken_at_once),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
