/* Retries in libbaton: which requests are repeated, to which endpoint, and with which idempotency key. */
#include <fcntl.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "baton.h"
#include "lib/acquire_batch.h"
#include "lib/acquire_body.h"
#include "lib/call.h"
#include "lib/deadline.h"
#include "server.h"

#define DEAD          "http://127.0.0.1:1"
#define LOCK          "{\"schedule_id\":\"s\",\"holder\":\"a\",\"token\":7,\"ttl_ms\":60000,\"remaining_ms\":60000}"
#define PROBLEM(code) "{\"code\":\"" code "\",\"detail\":\"because\"}"

/* A scripted response. The server sends them in order and repeats the last. Status 0 closes the connection without a
 * response. */
struct reply {
    int status;
    const char *more;
    const char *body;
};

static void answer_in_turn(struct server *server, int connection, size_t n)
{
    const struct reply *reply = server_context(server);
    while (n > 0 && reply[1].body != nullptr) {
        reply++;
        n--;
    }
    if (reply->status != 0) {
        server_reply(connection, reply->status, reply->more, reply->body);
    }
}

static struct baton *open_at(const char *first, const char *second, const char *token_file)
{
    char endpoints[256];
    (void)snprintf(endpoints, sizeof endpoints, "%s%s%s", first, second != nullptr ? "," : "",
                   second != nullptr ? second : "");
    struct baton_options options = {.endpoints = endpoints, .holder = "a", .token_file = token_file};
    struct baton *client = nullptr;
    assert_int_equal(baton_open(&options, &client, nullptr), BATON_OK);
    return client;
}

static struct baton_lock *acquire(struct baton *client)
{
    struct baton_lock *lock = nullptr;
    struct baton_result result;
    struct baton_request request = {.schedule = "s", .ttl_ms = 60000};
    if (baton_acquire(client, &request, &lock, &result) != BATON_OK) {
        fail_msg("%s", result.text);
    }
    assert_int_equal(baton_lock_token(lock), 7);
    return lock;
}

static void assert_same_key(struct server *server, size_t a, size_t b, bool is_same)
{
    char one[256];
    char other[256];
    assert_int_equal(strlen(header_of(server_request(server, a), "Idempotency-Key", one, sizeof one)), 32);
    (void)header_of(server_request(server, b), "Idempotency-Key", other, sizeof other);
    assert_int_equal(strcmp(one, other) == 0, is_same);
}

static void test_what_may_have_taken_effect_is_repeated_with_its_key(void **state)
{
    (void)state;
    static const struct reply firsts[] = {{504, "", PROBLEM("outcome_unknown")},
                                          {503, "", PROBLEM("no_leader")},
                                          {502, "", "bad gateway"},
                                          {200, "", "nonsense"},
                                          {0, "", ""}};
    for (size_t i = 0; i < _Countof(firsts); i++) {
        struct reply replies[] = {firsts[i], {201, "", LOCK}, {0}};
        struct server *server = server_open(answer_in_turn, replies);
        struct baton *client = open_at(server_url(server), nullptr, nullptr);
        (void)acquire(client);
        assert_int_equal(server_count(server), 2);
        assert_same_key(server, 0, 1, true);
        baton_close(client);
        server_close(server);
    }
}

/* The lost response may have asked for a new stage, and the service would then take the repeat's number for it. */
static void test_after_a_lost_response_no_stage_is_repeated(void **state)
{
    (void)state;
    static const struct {
        struct reply first;
        const char *decline;
        bool repeats_stage;
    } cases[] = {{{0, "", ""}, nullptr, false},
                 {{504, "", PROBLEM("outcome_unknown")}, nullptr, false},
                 {{503, "", PROBLEM("no_leader")}, nullptr, true},
                 {{0, "", ""}, "declined", true}};
    const struct baton_constraints constraints = {.job = "s", .stage = 3, .flags = BATON_REPORTED_STAGE};
    for (size_t i = 0; i < 2 * _Countof(cases); i++) {
        bool is_batch = i % 2 == 1;
        struct reply replies[] = {cases[i / 2].first, {409, "", PROBLEM("frozen")}, {0}};
        struct server *server = server_open(answer_in_turn, replies);
        struct baton *client = open_at(server_url(server), nullptr, nullptr);
        struct baton_request request = {
            .schedule = "s@a", .ttl_ms = 60000, .constraints = &constraints, .decline = cases[i / 2].decline};
        struct acquire_item item = {.schedule = "s@a", .key = "k", .repeat_until_ns = UINT64_MAX};
        item.body = acquire_body_make("a", &request, &item.reply.result);
        assert_non_null(item.body);
        if (is_batch) {
            acquire_batch_send(client, (struct acquire_item *[]){&item}, 1);
        } else {
            acquire_item_send(client, &item);
        }
        assert_int_equal(server_count(server), 2);
        assert_non_null(strstr(server_request(server, 0), "\"stage\":3"));
        assert_int_equal(strstr(server_request(server, 1), "\"stage\":3") != nullptr, cases[i / 2].repeats_stage);
        assert_non_null(strstr(server_request(server, 1), "\"stage\":\"reported\""));
        json_decref(item.body);
        json_decref(item.reply.response);
        baton_close(client);
        server_close(server);
    }
}

static void test_retry_after_is_waited_out(void **state)
{
    (void)state;
    struct reply replies[] = {{503, "Retry-After: 1\r\n", PROBLEM("overloaded")}, {201, "", LOCK}, {0}};
    struct server *server = server_open(answer_in_turn, replies);
    struct baton *client = open_at(server_url(server), nullptr, nullptr);
    uint64_t begin_ns = deadline_now_ns();
    (void)acquire(client);
    assert_true(deadline_now_ns() - begin_ns >= 1000000000u);
    baton_close(client);
    server_close(server);
    /* Retry-After exceeds the client's timeout, so the client doesn't wait. */
    struct reply never[] = {{503, "Retry-After: 999\r\n", PROBLEM("overloaded")}, {0}};
    server = server_open(answer_in_turn, never);
    client = open_at(server_url(server), nullptr, nullptr);
    struct baton_lock *lock = nullptr;
    struct baton_result result;
    assert_int_equal(baton_acquire(client, &(struct baton_request){.schedule = "s", .ttl_ms = 60000}, &lock, &result),
                     BATON_UNAVAILABLE);
    assert_string_equal(result.code, "overloaded");
    assert_uint_in_range(result.remaining_ms, 500000, 600001);
    assert_int_equal(server_count(server), 1);
    baton_close(client);
    server_close(server);
}

static void test_the_errors_of_endpoints_are_joined_without_full_stops(void **state)
{
    (void)state;
    struct reply replies[] = {{503, "", "{\"code\":\"no_leader\",\"detail\":\"No leader.\"}"}, {0}};
    struct server *first = server_open(answer_in_turn, replies);
    struct server *second = server_open(answer_in_turn, replies);
    struct baton *client = open_at(server_url(first), server_url(second), nullptr);
    struct baton_result result;
    struct baton_call call = {.method = "GET", .path = "/status", .timeout_ms = 2000, .may_repeat = true};
    assert_int_equal(baton_call(client, &call, nullptr, &result), BATON_UNAVAILABLE);
    assert_non_null(strstr(result.text, "No leader; http"));
    baton_close(client);
    server_close(first);
    server_close(second);
}

static void refuse_then_stay_silent(struct server *server, int connection, size_t n)
{
    (void)server;
    if (n == 0) {
        server_reply(connection, 503, "", PROBLEM("no_leader"));
    } else {
        (void)poll(&(struct pollfd){.fd = connection, .events = POLLIN}, 1, -1); /* until the client hangs up */
    }
}

static void test_silence_does_not_hide_the_refusal_before_it(void **state)
{
    (void)state;
    struct server *server = server_open(refuse_then_stay_silent, nullptr);
    struct baton *client = open_at(server_url(server), nullptr, nullptr);
    struct baton_result result;
    struct baton_call call = {.method = "GET", .path = "/status", .timeout_ms = 2000, .may_repeat = true};
    assert_int_equal(baton_call(client, &call, nullptr, &result), BATON_UNAVAILABLE);
    assert_non_null(strstr(result.text, "no response in time; it last responded: because"));
    baton_close(client);
    server_close(server);
}

static bool is_third_time(const void *context)
{
    return ++*(int *)context == 3;
}

/* Runs three rounds of a report under a 60 s lock, with the server responding 429. Returns the number of requests. */
static size_t count_reports(const char *retry_after)
{
    struct reply replies[] = {{201, "", LOCK}, {429, retry_after, ""}, {0}};
    struct server *server = server_open(answer_in_turn, replies);
    struct baton *client = open_at(server_url(server), nullptr, nullptr);
    int rounds = 0;
    const struct baton_ending ending = {.gives_up = is_third_time, .context = &rounds};
    assert_int_equal(baton_report(acquire(client), &ending, nullptr), BATON_UNAVAILABLE);
    size_t reports = (size_t)server_count(server) - 1;
    baton_close(client);
    server_close(server);
    return reports;
}

static void test_a_report_waits_for_retry_after_unless_that_outlasts_the_lock(void **state)
{
    (void)state;
    assert_int_equal(count_reports("Retry-After: 30\r\n"), 1);
    assert_int_equal(count_reports("Retry-After: Fri, 01 Jan 2038 00:00:00 GMT\r\n"), 3);
}

static void test_what_may_not_be_repeated_is_sent_once(void **state)
{
    (void)state;
    struct reply replies[] = {
        {503, "", PROBLEM("no_leader")}, {504, "", PROBLEM("outcome_unknown")}, {200, "", "{}"}, {0}};
    struct server *server = server_open(answer_in_turn, replies);
    struct baton *client = open_at(DEAD, server_url(server), nullptr);
    struct baton_call call = {.method = "POST", .path = "/locks/s/revoke"};
    struct baton_result result;
    assert_int_equal(baton_call(client, &call, nullptr, &result), BATON_UNAVAILABLE);
    assert_string_equal(result.code, "outcome_unknown");
    /* The call is retried after the 503, which changed nothing, but not after the 504. */
    assert_int_equal(server_count(server), 2);
    assert_true(call.first_sent_ns != 0 && call.first_sent_ns == call.last_sent_ns);
    baton_close(client);
    server_close(server);
}

static void test_it_stays_with_the_endpoint_that_answers(void **state)
{
    (void)state;
    struct reply silent[] = {{0, "", ""}, {0}};
    struct reply right[] = {{201, "", LOCK}, {200, "", LOCK}, {0}};
    struct server *bad = server_open(answer_in_turn, silent);
    struct server *good = server_open(answer_in_turn, right);
    struct baton *client = open_at(server_url(bad), server_url(good), nullptr);
    struct baton_lock *lock = acquire(client);
    assert_int_equal(baton_renew(lock, 0, nullptr), BATON_OK);
    assert_int_equal(baton_renew(lock, 0, nullptr), BATON_OK);
    assert_int_equal(server_count(bad), 1);
    assert_int_equal(server_count(good), 3);
    baton_close(client);
    server_close(good);
    server_close(bad);
}

static void test_the_leader_is_followed_only_to_an_endpoint(void **state)
{
    (void)state;
    struct reply right[] = {{201, "", LOCK}, {200, "", LOCK}, {0}};
    struct server *leader = server_open(answer_in_turn, right);
    char hint[128];
    (void)snprintf(hint, sizeof hint, "Baton-Leader: %s\r\n", server_address(leader));
    struct reply follower_says[] = {{201, hint, LOCK}, {200, hint, LOCK}, {0}};
    for (int is_known = 0; is_known < 2; is_known++) {
        struct server *follower = server_open(answer_in_turn, follower_says);
        size_t before = server_count(leader);
        struct baton *client = open_at(server_url(follower), is_known ? server_url(leader) : nullptr, nullptr);
        assert_int_equal(baton_renew(acquire(client), 0, nullptr), BATON_OK);
        assert_int_equal(server_count(follower), is_known ? 1 : 2);
        assert_int_equal(server_count(leader) - before, is_known);
        baton_close(client);
        server_close(follower);
    }
    server_close(leader);
}

static void test_redirects_are_not_followed(void **state)
{
    (void)state;
    struct reply right[] = {{201, "", LOCK}, {0}};
    struct server *other = server_open(answer_in_turn, right);
    char location[128];
    (void)snprintf(location, sizeof location, "Location: %s/locks/s\r\n", server_url(other));
    struct reply away[] = {{307, location, ""}, {0}};
    struct server *server = server_open(answer_in_turn, away);
    struct baton_options options = {.endpoints = server_url(server), .holder = "a"};
    struct baton *client = nullptr;
    struct baton_lock *lock = nullptr;
    assert_int_equal(baton_open(&options, &client, nullptr), BATON_OK);
    assert_int_equal(baton_acquire(client, &(struct baton_request){.schedule = "s", .ttl_ms = 60000}, &lock, nullptr),
                     BATON_UNAVAILABLE);
    assert_int_equal(server_count(other), 0);
    baton_close(client);
    server_close(server);
    server_close(other);
}

static void test_a_grant_that_ended_unseen(void **state)
{
    (void)state;
    struct reply replies[] = {{504, "", PROBLEM("outcome_unknown")},
                              {409, "", "{\"code\":\"grant_ended\",\"run\":{\"outcome\":\"expired\"}}"},
                              {201, "", LOCK},
                              {0}};
    struct server *server = server_open(answer_in_turn, replies);
    struct baton *client = open_at(server_url(server), nullptr, nullptr);
    (void)acquire(client); /* no job ran under the ended grant, so the client acquires again */
    assert_same_key(server, 0, 1, true);
    assert_same_key(server, 1, 2, false);
    baton_close(client);
    server_close(server);
    /* An operator revoked the grant, so the client must not acquire again. */
    replies[1].body = "{\"code\":\"grant_ended\",\"run\":{\"outcome\":\"revoked\"}}";
    server = server_open(answer_in_turn, replies);
    client = open_at(server_url(server), nullptr, nullptr);
    struct baton_lock *lock = nullptr;
    struct baton_result result;
    assert_int_equal(baton_acquire(client, &(struct baton_request){.schedule = "s", .ttl_ms = 60000}, &lock, &result),
                     BATON_REFUSED);
    assert_string_equal(result.code, "grant_ended");
    assert_int_equal(server_count(server), 2);
    baton_close(client);
    server_close(server);
}

static void test_a_lost_renewal_may_have_shortened_the_lock(void **state)
{
    (void)state;
    struct reply replies[] = {{201, "", LOCK}, {504, "Retry-After: 999\r\n", PROBLEM("outcome_unknown")}, {0}};
    struct server *server = server_open(answer_in_turn, replies);
    struct baton *client = open_at(server_url(server), nullptr, nullptr);
    struct baton_lock *lock = acquire(client);
    uint64_t before_ns = baton_lock_deadline_ns(lock);
    /* A failed renewal with a longer TTL leaves the deadline unchanged. */
    assert_int_equal(baton_renew(lock, 90000, nullptr), BATON_UNAVAILABLE);
    assert_int_equal(baton_lock_deadline_ns(lock), before_ns);
    assert_int_equal(baton_renew(lock, 30000, nullptr), BATON_UNAVAILABLE);
    assert_true(baton_lock_left_ms(lock) < 30000);
    baton_close(client);
    server_close(server);
}

static void test_a_lost_lock_has_no_time_left_unless_it_is_still_reserved(void **state)
{
    (void)state;
    static const struct {
        const char *problem;
        uint64_t least_ms;
        uint64_t most_ms;
    } cases[] = {{PROBLEM("lock_lost"), 0, 0},
                 {"{\"code\":\"lock_lost\",\"run\":{\"outcome\":\"revoked\"}}", 0, 0},
                 {"{\"code\":\"lock_lost\",\"holder\":\"a\",\"run\":{\"outcome\":\"expired\"}}", 0, 0},
                 {"{\"code\":\"lock_lost\",\"holder\":\"a\",\"run\":{\"outcome\":\"revoked\"}}", 1, 60000}};
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct reply replies[] = {{201, "", LOCK}, {409, "", cases[i].problem}, {0}};
        struct server *server = server_open(answer_in_turn, replies);
        struct baton *client = open_at(server_url(server), nullptr, nullptr);
        struct baton_lock *lock = acquire(client);
        assert_int_equal(baton_renew(lock, 0, nullptr), BATON_REFUSED);
        assert_uint_in_range(baton_lock_left_ms(lock), cases[i].least_ms, cases[i].most_ms);
        baton_close(client);
        server_close(server);
    }
}

static void test_after_a_wait_the_lock_is_renewed_first(void **state)
{
    (void)state;
    struct reply lost[] = {{201, "", LOCK}, {409, "", PROBLEM("lock_lost")}, {200, "", "{}"}, {0}};
    struct server *server = server_open(answer_in_turn, lost);
    struct baton *client = open_at(server_url(server), nullptr, nullptr);
    struct baton_request request = {.schedule = "s", .ttl_ms = 60000, .wait_ms = 1000};
    struct baton_lock *lock = nullptr;
    struct baton_result result;
    assert_int_equal(baton_acquire(client, &request, &lock, &result), BATON_REFUSED);
    assert_string_equal(result.code, "lock_lost");
    assert_null(lock);
    assert_non_null(strstr(server_request(server, 0), "\"wait_ms\":"));
    assert_non_null(strstr(server_request(server, 1), "POST /locks/s/renew "));
    assert_non_null(strstr(server_request(server, 2), "DELETE /locks/s?token=7&outcome=abandoned "));
    baton_close(client);
    server_close(server);
    /* With its own idempotency key, the caller may get this same grant again, so the library must not release it. */
    server = server_open(answer_in_turn, lost);
    client = open_at(server_url(server), nullptr, nullptr);
    request.idempotency_key = "mine";
    assert_int_equal(baton_acquire(client, &request, &lock, &result), BATON_REFUSED);
    assert_null(lock);
    assert_int_equal(server_count(server), 2);
    baton_close(client);
    server_close(server);
}

static void confirm_slowly(struct server *server, int connection, size_t n)
{
    (void)server;
    if (n == 1) {
        (void)poll(nullptr, 0, 700);
    }
    server_reply(connection, n == 0 ? 201 : 200, "",
                 "{\"schedule_id\":\"s\",\"holder\":\"a\",\"token\":7,\"ttl_ms\":2000,\"remaining_ms\":2000,"
                 "\"provisional\":true}");
}

static void test_a_slow_confirmation_is_repeated_before_the_job_starts(void **state)
{
    (void)state;
    struct server *server = server_open(confirm_slowly, nullptr);
    struct baton *client = open_at(server_url(server), nullptr, nullptr);
    (void)acquire(client);
    assert_true(server_count(server) >= 3);
    assert_non_null(strstr(server_request(server, 2), "POST /locks/s/renew "));
    baton_close(client);
    server_close(server);
}

static void test_nothing_is_sent_after_the_last_useful_moment(void **state)
{
    (void)state;
    struct reply replies[] = {{503, "", PROBLEM("no_leader")}, {201, "", LOCK}, {0}};
    struct server *server = server_open(answer_in_turn, replies);
    struct baton *client = open_at(server_url(server), nullptr, nullptr);
    struct baton_call call = {
        .method = "POST", .path = "/locks/s", .may_repeat = true, .repeat_until_ns = deadline_now_ns()};
    assert_int_equal(baton_call(client, &call, nullptr, nullptr), BATON_UNAVAILABLE);
    assert_int_equal(server_count(server), 1);
    baton_close(client);
    server_close(server);
}

static void test_the_secret_is_read_at_each_request(void **state)
{
    (void)state;
    char path[] = "/tmp/baton-secret-XXXXXX";
    int file = mkstemp(path);
    struct reply replies[] = {{201, "", LOCK}, {200, "", LOCK}, {0}};
    struct server *server = server_open(answer_in_turn, replies);
    struct baton *client = open_at(server_url(server), nullptr, path);
    assert_int_equal(write(file, "one\n", 4), 4);
    struct baton_lock *lock = acquire(client);
    assert_int_equal(pwrite(file, "two\n", 4, 0), 4);
    assert_int_equal(baton_renew(lock, 0, nullptr), BATON_OK);
    char value[64];
    assert_string_equal(header_of(server_request(server, 0), "Authorization", value, sizeof value), "Bearer one");
    assert_string_equal(header_of(server_request(server, 1), "Authorization", value, sizeof value), "Bearer two");
    assert_int_equal(pwrite(file, "a\nb\n", 4, 0), 4); /* a newline in the secret must not inject a header */
    struct baton_result result;
    struct baton_call call = {.method = "GET", .path = "/", .timeout_ms = 100};
    assert_int_equal(baton_call(client, &call, nullptr, &result), BATON_INVALID);
    assert_non_null(strstr(result.text, "one line"));
    call.is_for_held_lock = true;
    assert_int_equal(baton_call(client, &call, nullptr, &result), BATON_UNAVAILABLE);
    assert_non_null(strstr(result.text, "one line"));
    assert_int_equal(server_count(server), 2);
    (void)close(file);
    (void)unlink(path);
    baton_close(client);
    server_close(server);
}

/* A proxy that ends every stream of events as soon as it has begun. */
static void answer_briefly(struct server *server, int connection, size_t n)
{
    const char *request = server_request(server, n);
    if (strncmp(request, "POST", 4) == 0) {
        server_reply(connection, 201, "", LOCK);
    } else if (strstr(request, "/events") != nullptr) {
        server_reply(connection, 200, "Baton-Leader: x:1\r\n", ":\n\n");
    } else {
        server_reply(connection, 200, "", "{\"holders\":[" LOCK "]}");
    }
}

static void test_reconnects_to_a_closing_stream_are_rate_limited(void **state)
{
    (void)state;
    struct server *server = server_open(answer_briefly, nullptr);
    struct baton *client = open_at(server_url(server), nullptr, nullptr);
    struct baton_lock *lock = acquire(client);
    assert_int_equal(baton_keep(lock, nullptr, nullptr), BATON_OK);
    uint64_t begin_ns = deadline_now_ns();
    while (deadline_now_ns() - begin_ns <
           1500000000u) { /* counts requests in a fixed time; a slow machine only sends fewer */
        (void)poll(nullptr, 0, 50);
    }
    assert_uint_in_range(server_count(server), 2, 16);
    baton_close(client);
    server_close(server);
}

static void signal_expiry(void *fd, struct baton_lock *lock, enum baton_event event, const struct baton_result *result)
{
    (void)lock;
    (void)result;
    if (event == BATON_OVER) {
        (void)eventfd_write(*(const int *)fd, 1);
    }
}

static void answer_until_outage(struct server *server, int connection, size_t n)
{
    if (atomic_load((atomic_bool *)server_context(server))) {
        server_reply(connection, 503, "", PROBLEM("no_leader"));
    } else {
        server_reply(connection, n == 0 ? 201 : 200, "",
                     "{\"schedule_id\":\"s\",\"holder\":\"a\",\"token\":7,\"ttl_ms\":2000,\"remaining_ms\":2000}");
    }
}

/* The client's timeout is far longer than the lock, so only the deadline can end a renewal that is being retried. */
static void test_a_renewal_in_an_outage_does_not_delay_the_expiry(void **state)
{
    (void)state;
    atomic_bool is_down = false;
    struct server *server = server_open(answer_until_outage, &is_down);
    struct baton *client = nullptr;
    struct baton_lock *lock = nullptr;
    const struct baton_options options = {.endpoints = server_url(server), .holder = "a", .timeout_ms = 3600000};
    assert_int_equal(baton_open(&options, &client, nullptr), BATON_OK);
    assert_int_equal(baton_acquire(client, &(struct baton_request){.schedule = "s", .ttl_ms = 2000}, &lock, nullptr),
                     BATON_OK);
    atomic_store(&is_down, true);
    struct pollfd expired = {.fd = eventfd(0, EFD_CLOEXEC), .events = POLLIN};
    assert_int_equal(baton_keep(lock, signal_expiry, &expired.fd), BATON_OK);
    int ready = poll(&expired, 1, 30000);
    baton_close(client);
    server_close(server);
    (void)close(expired.fd);
    assert_int_equal(ready, 1);
}

/* Counts this process's sockets that a child would inherit across exec. */
static int count_inherited(void)
{
    int count = 0;
    for (int file = 3; file < 256; file++) {
        int domain = 0;
        socklen_t size = sizeof domain;
        bool is_connection = getsockopt(file, SOL_SOCKET, SO_DOMAIN, &domain, &size) == 0 && domain == AF_INET;
        count += is_connection && (fcntl(file, F_GETFD) & FD_CLOEXEC) == 0;
    }
    return count;
}

static void test_no_proxy_stands_before_loopback(void **state)
{
    (void)state;
    struct reply right[] = {{201, "", LOCK}, {0}};
    struct server *proxy = server_open(answer_in_turn, right);
    struct server *server = server_open(answer_in_turn, right);
    assert_int_equal(setenv("http_proxy", server_url(proxy), 1), 0);
    struct baton *client = open_at(server_url(server), nullptr, nullptr);
    (void)acquire(client);
    assert_int_equal(unsetenv("http_proxy"), 0);
    assert_int_equal(server_count(proxy), 0);
    baton_close(client);
    server_close(server);
    server_close(proxy);
}

static void test_a_child_has_no_connection(void **state)
{
    (void)state;
    struct reply replies[] = {{201, "", LOCK}, {200, "", LOCK}, {0}};
    struct server *server = server_open(answer_in_turn, replies);
    struct baton *client = open_at(server_url(server), nullptr, nullptr);
    struct baton_lock *lock = acquire(client);
    assert_int_equal(count_inherited(), 0);
    pid_t child = fork();
    if (child == 0) {
        bool is_right = baton_renew(lock, 0, nullptr) == BATON_INVALID &&
                        baton_release(lock, 0, nullptr) == BATON_INVALID &&
                        baton_keep(lock, nullptr, nullptr) == BATON_INVALID && baton_lock_token(lock) == 7 &&
                        baton_lock_left_ms(lock) > 0;
        baton_close(client);
        _exit(is_right ? 0 : 1);
    }
    int status = -1;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    assert_int_equal(baton_renew(lock, 0, nullptr), BATON_OK);
    assert_int_equal(server_count(server), 2);
    baton_close(client);
    server_close(server);
}

static void test_a_child_sees_its_parents_renewal_and_release(void **state)
{
    (void)state;
    struct reply replies[] = {{201, "", LOCK}, {200, "", LOCK}, {0}};
    struct server *server = server_open(answer_in_turn, replies);
    struct baton *client = open_at(server_url(server), nullptr, nullptr);
    struct baton_lock *lock = acquire(client);
    uint64_t granted_ns = baton_lock_deadline_ns(lock);
    int ends[2];
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
    char turn = 0;
    pid_t child = fork();
    if (child == 0) {
        close(ends[0]);
        bool saw_renewal = read(ends[1], &turn, 1) == 1 && baton_lock_deadline_ns(lock) > granted_ns;
        bool saw_release =
            write(ends[1], &turn, 1) == 1 && read(ends[1], &turn, 1) == 0 && baton_lock_left_ms(lock) == 0;
        _exit(saw_renewal && saw_release ? 0 : 1);
    }
    close(ends[1]);
    assert_int_equal(baton_renew(lock, 0, nullptr), BATON_OK);
    assert_int_equal(write(ends[0], &turn, 1), 1);
    assert_int_equal(read(ends[0], &turn, 1), 1);
    assert_int_equal(baton_release(lock, BATON_SUCCEEDED, nullptr), BATON_OK);
    close(ends[0]);
    int status = -1;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    baton_close(client);
    server_close(server);
}

/* Refuses the release unless the lock in the context has no time left when the request arrives. */
static void answer_if_time_is_up(struct server *server, int connection, size_t n)
{
    struct baton_lock *_Atomic *lock = server_context(server);
    server_reply(connection, n == 0 ? 201 : baton_lock_left_ms(*lock) == 0 ? 200 : 409, "", LOCK);
}

/* Another host may start as soon as the service has the release, however late the response comes. */
static void test_a_lock_has_no_time_left_before_its_release_is_sent(void **state)
{
    (void)state;
    struct baton_lock *_Atomic lock = nullptr;
    struct server *server = server_open(answer_if_time_is_up, (void *)&lock);
    struct baton *client = open_at(server_url(server), nullptr, nullptr);
    lock = acquire(client);
    assert_int_equal(baton_release(lock, BATON_SUCCEEDED, nullptr), BATON_OK);
    baton_close(client);
    server_close(server);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_may_have_taken_effect_is_repeated_with_its_key),
        cmocka_unit_test(test_after_a_lost_response_no_stage_is_repeated),
        cmocka_unit_test(test_retry_after_is_waited_out),
        cmocka_unit_test(test_the_errors_of_endpoints_are_joined_without_full_stops),
        cmocka_unit_test(test_silence_does_not_hide_the_refusal_before_it),
        cmocka_unit_test(test_a_report_waits_for_retry_after_unless_that_outlasts_the_lock),
        cmocka_unit_test(test_what_may_not_be_repeated_is_sent_once),
        cmocka_unit_test(test_it_stays_with_the_endpoint_that_answers),
        cmocka_unit_test(test_the_leader_is_followed_only_to_an_endpoint),
        cmocka_unit_test(test_redirects_are_not_followed),
        cmocka_unit_test(test_a_grant_that_ended_unseen),
        cmocka_unit_test(test_a_lost_renewal_may_have_shortened_the_lock),
        cmocka_unit_test(test_a_lost_lock_has_no_time_left_unless_it_is_still_reserved),
        cmocka_unit_test(test_after_a_wait_the_lock_is_renewed_first),
        cmocka_unit_test(test_a_slow_confirmation_is_repeated_before_the_job_starts),
        cmocka_unit_test(test_nothing_is_sent_after_the_last_useful_moment),
        cmocka_unit_test(test_the_secret_is_read_at_each_request),
        cmocka_unit_test(test_no_proxy_stands_before_loopback),
        cmocka_unit_test(test_reconnects_to_a_closing_stream_are_rate_limited),
        cmocka_unit_test(test_a_renewal_in_an_outage_does_not_delay_the_expiry),
        cmocka_unit_test(test_a_child_has_no_connection),
        cmocka_unit_test(test_a_child_sees_its_parents_renewal_and_release),
        cmocka_unit_test(test_a_lock_has_no_time_left_before_its_release_is_sent),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
