/* Whatever occupies the connections of a full server, a new client with a short request gets its response. */
#include <sys/resource.h>
#include <unistd.h>

#include "harness.h"

#define GET  "GET / HTTP/1.1\r\nHost: h\r\n\r\n"
#define WAIT "GET /wait HTTP/1.1\r\nHost: h\r\n\r\n"

enum { CONNECTIONS = 16, RESERVE = 4, LONG = CONNECTIONS - RESERVE, FLOOD = 40 * CONNECTIONS };

static struct harness harness;
static struct client clients[FLOOD];
static size_t n_clients;

static void take(struct harness *of, struct exchange *exchange)
{
    static const uint8_t large[LARGE_BYTES];
    struct slice path = exchange_path(exchange);
    if (!slice_equal(path, slice_of("/wait"))) {
        size_t len = slice_equal(path, slice_of("/large")) ? sizeof large : 0;
        exchange_answer(exchange, 200, nullptr, 0, (struct slice){.base = large, .len = len});
    } else if (exchange_admit_long(exchange)) {
        exchange_expect_wait(exchange);
        of->parked[of->n_parked++] = exchange;
    } else {
        exchange_answer(exchange, 503, nullptr, 0, slice_of("full"));
    }
}

/* The request time-out is longer than a test waits, so only evictions make room. */
static int setup(void **state)
{
    (void)state;
    harness_open(&harness,
                 &(struct http_options){.connections = CONNECTIONS, .reserve = RESERVE, .request_timeout_ms = 60000});
    harness.take = take;
    n_clients = 0;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    for (size_t i = 0; i < harness.n_parked; i++) {
        if (harness.parked[i] != nullptr) {
            harness_answer_parked(&harness, i, "ok");
        }
    }
    harness_close(&harness);
    for (size_t i = 0; i < n_clients; i++) {
        client_close(&clients[i]);
    }
    return 0;
}

static struct client *connect_and_send(const char *text)
{
    struct client *client = &clients[n_clients++];
    client_open(client, &harness);
    client_send(client, text);
    return client;
}

static void assert_served(void)
{
    struct client *client = connect_and_send(GET);
    WAIT_FOR(&harness, client_answers(client) == 1);
    assert_int_equal(client_status(client, 0), 200);
    assert_uint_in_range(http_connections(harness.server), 0, CONNECTIONS);
}

static void fill_with_waiters(void)
{
    for (size_t i = 0; i < LONG; i++) {
        (void)connect_and_send(WAIT);
        WAIT_FOR(&harness, harness.n_parked == i + 1);
    }
}

static void long_requests_stay_outside_the_reserve(void **state)
{
    (void)state;
    fill_with_waiters();
    for (size_t i = 0; i < 2 * (size_t)CONNECTIONS; i++) {
        struct client *client = connect_and_send(WAIT);
        WAIT_FOR(&harness, client_answers(client) == 1);
        assert_int_equal(client_status(client, 0), 503);
    }
    assert_served();
    assert_int_equal(http_load(harness.server).long_requests, LONG);
    assert_int_equal(http_load(harness.server).long_requests_limit, LONG);
    harness_answer_parked(&harness, 0, "ok");
    WAIT_FOR(&harness, http_load(harness.server).long_requests == LONG - 1);
    (void)connect_and_send(WAIT);
    WAIT_FOR(&harness, harness.n_parked == LONG + 1);
}

static void keep_alive_ends_at_half_of_the_reserve(void **state)
{
    (void)state;
    for (size_t i = 1; i <= CONNECTIONS; i++) {
        struct client *client = connect_and_send(GET);
        WAIT_FOR(&harness, client_answers(client) == 1);
        assert_int_equal(client_has_header(client, 0, "Connection: close"), i > CONNECTIONS - RESERVE / 2);
    }
    assert_int_equal(http_load(harness.server).evictions, 0);
}

static void a_waiter_in_a_full_server_closes_after_its_response(void **state)
{
    (void)state;
    fill_with_waiters();
    for (size_t i = 0; i < RESERVE; i++) {
        (void)connect_and_send("");
    }
    uint64_t detached_ms = uv_now(&harness.loop) + 50;
    WAIT_FOR(&harness, http_connections(harness.server) == CONNECTIONS && uv_now(&harness.loop) > detached_ms);
    harness_answer_parked(&harness, 0, "ok");
    WAIT_FOR(&harness, client_ended(&clients[0]));
    assert_true(client_has_header(&clients[0], 0, "Connection: close"));
}

/* Floods a full server with clients that send `text`. If each queued client got its own grace period, the last one
 * would time the test out. */
static void flood(const char *text)
{
    fill_with_waiters();
    while (n_clients < FLOOD - 1) {
        (void)connect_and_send(text);
    }
    assert_served();
    assert_true(http_load(harness.server).evictions >= FLOOD - CONNECTIONS);
    for (size_t i = 0; i < LONG; i++) {
        assert_false(client_ended(&clients[i]));
    }
}

static void silent_clients_are_evicted(void **state)
{
    (void)state;
    flood("");
}

static void clients_that_stall_in_their_headers_are_evicted(void **state)
{
    (void)state;
    flood("GET / HTTP/1.1\r\nHo");
}

static void clients_that_stall_in_their_bodies_are_evicted(void **state)
{
    (void)state;
    flood("POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 9\r\n\r\nab");
    assert_int_equal(harness.requests, LONG + 1);
}

/* Sends one byte from the next client. Always true, for use in WAIT_FOR. */
static bool trickle(size_t *n_sent)
{
    (void)client_try_send(&clients[(*n_sent)++ % CONNECTIONS], "x", 1);
    harness_turn(&harness);
    return true;
}

static void clients_that_trickle_are_evicted(void **state)
{
    (void)state;
    for (size_t i = 0; i < CONNECTIONS; i++) {
        (void)connect_and_send("GET / HTTP/1.1\r\nX: ");
    }
    struct client *last = connect_and_send(GET);
    size_t n_sent = 0;
    WAIT_FOR(&harness, trickle(&n_sent) && client_answers(last) == 1);
    assert_int_equal(http_load(harness.server).evictions, 1);
}

static void clients_that_do_not_read_are_evicted(void **state)
{
    (void)state;
    fill_with_waiters();
    for (size_t i = 0; i < RESERVE; i++) {
        (void)connect_and_send("GET /large HTTP/1.1\r\nHost: h\r\n\r\n");
    }
    WAIT_FOR(&harness, harness.requests == CONNECTIONS);
    assert_served();
    assert_int_equal(http_load(harness.server).evictions, 1);
}

static void idle_clients_give_way_to_waiters(void **state)
{
    (void)state;
    for (size_t i = 0; i < LONG; i++) {
        assert_served();
    }
    fill_with_waiters();
    assert_served();
    assert_true(http_load(harness.server).evictions >= LONG - RESERVE);
}

static void a_flood_displaces_its_own_kind(void **state)
{
    (void)state;
    assert_served();
    while (n_clients < FLOOD - 1) {
        (void)connect_and_send("");
    }
    assert_served();
    client_send(&clients[0], GET);
    WAIT_FOR(&harness, client_answers(&clients[0]) == 2);
}

static void a_full_server_evicts_nobody_without_need(void **state)
{
    (void)state;
    for (size_t i = 0; i < CONNECTIONS; i++) {
        (void)connect_and_send("");
    }
    uint64_t stalled_ms = uv_now(&harness.loop) + 2 * (uint64_t)LIMIT_HTTP_STALL_MS;
    WAIT_FOR(&harness, uv_now(&harness.loop) > stalled_ms);
    harness_settle(&harness);
    assert_int_equal(http_connections(harness.server), CONNECTIONS);
    assert_int_equal(http_load(harness.server).evictions, 0);
}

static void out_of_descriptors_it_evicts_too(void **state)
{
    (void)state;
    (void)connect_and_send("");
    WAIT_FOR(&harness, http_connections(harness.server) == 1);
    struct client *last = connect_and_send(GET);
    int lowest_free = dup(0);
    assert_int_equal(close(lowest_free), 0);
    struct rlimit limit;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){(rlim_t)lowest_free, limit.rlim_max}), 0);
    WAIT_FOR(&harness, client_answers(last) == 1);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
    client_wait_for_end(&clients[0]);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(long_requests_stay_outside_the_reserve),
        TEST(keep_alive_ends_at_half_of_the_reserve),
        TEST(a_waiter_in_a_full_server_closes_after_its_response),
        TEST(silent_clients_are_evicted),
        TEST(clients_that_stall_in_their_headers_are_evicted),
        TEST(clients_that_stall_in_their_bodies_are_evicted),
        TEST(clients_that_trickle_are_evicted),
        TEST(clients_that_do_not_read_are_evicted),
        TEST(idle_clients_give_way_to_waiters),
        TEST(a_flood_displaces_its_own_kind),
        TEST(a_full_server_evicts_nobody_without_need),
        TEST(out_of_descriptors_it_evicts_too),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
