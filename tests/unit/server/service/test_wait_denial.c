/* Acquires that may not wait, and waiters whose API token is removed just as their lock is granted. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "auth/tokens.h"
#include "base/limits.h"
#include "service_rig.h"

#define WAIT_BODY "{\"holder\": \"h\", \"ttl_ms\": 60000, \"wait_ms\": 90000}"
/* ABC is the SHA-256 of the token "abc". OTHER matches no token that the tests send. */
#define ABC       "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
#define OTHER     "0000000000000000000000000000000000000000000000000000000000000000"

static struct rig rig;
static struct tokens *tokens;
static struct exchange exchange;

static void load_tokens(const char *text)
{
    struct tokens *newer;
    struct error_text error;
    assert_int_equal(tokens_parse(slice_of(text), &newer, &error), ERROR_NONE);
    if (tokens == nullptr) {
        tokens = newer;
    } else {
        tokens_replace(&tokens, newer);
    }
    service_use_tokens(rig.service, tokens);
}

static int setup(void **state)
{
    (void)state;
    rig_open(&rig, LIMIT_REQUESTS);
    tokens = nullptr;
    load_tokens("t lock a* " ABC);
    exchange_open(&exchange, "POST", "/locks/a", WAIT_BODY);
    exchange_add_header(&exchange, "Authorization", "Bearer abc");
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    exchange_close(&exchange);
    rig_close(&rig);
    tokens_close(tokens);
    return 0;
}

static void waiters_without_room_are_tried_once_and_one_at_a_time(void **state)
{
    (void)state;
    struct exchange second;
    exchange.finds_no_connection = true;
    service_request(rig.service, &exchange);
    assert_int_equal(rig.replica.operations[0]->wait_ms, 0);
    exchange_open(&second, "POST", "/locks/a", WAIT_BODY);
    exchange_add_header(&second, "Authorization", "Bearer abc");
    second.finds_no_connection = true;
    service_request(rig.service, &second);
    assert_int_equal(second.status, 503);
    assert_int_equal(rig.replica.n_operations, 1);
    fake_replica_decide(&rig.replica, OPERATION_APPLIED, &(struct outcome){.code = OUTCOME_LOCK_HELD});
    assert_int_equal(exchange.status, 503);
    assert_true(exchange_has_header(&exchange, "Retry-After: 1"));
    exchange_close(&second);
}

static void wait_and_lose_the_token(void)
{
    service_request(rig.service, &exchange);
    load_tokens("u lock a* " OTHER);
    load_tokens("v lock a* " OTHER);
    assert_int_equal(rig.replica.cancels, 1);
    assert_int_equal(exchange.answers, 0);
}

static void assert_released(void)
{
    assert_int_equal(rig.replica.n_operations, 1);
    assert_int_equal(rig.replica.operations[0]->command.kind, COMMAND_RELEASE);
    assert_int_equal(rig.replica.operations[0]->command.release.token, outcome_granted().grant.token);
    fake_replica_decide(&rig.replica, OPERATION_APPLIED, &(struct outcome){.code = OUTCOME_LOCK_LOST});
}

static void a_grant_that_beats_the_cancellation_is_released(void **state)
{
    (void)state;
    const struct outcome granted = outcome_granted();
    wait_and_lose_the_token();
    fake_replica_decide(&rig.replica, OPERATION_APPLIED, &granted);
    assert_int_equal(exchange.status, 401);
    assert_released();
}

static void a_grant_that_may_exist_is_found_and_released(void **state)
{
    (void)state;
    const struct outcome granted = outcome_granted();
    wait_and_lose_the_token();
    fake_replica_decide(&rig.replica, OPERATION_UNKNOWN, nullptr);
    assert_int_equal(exchange.status, 401);
    fake_replica_decide(&rig.replica, OPERATION_APPLIED, &granted);
    assert_released();
}

/* The client may have retried with its key at another node and received the grant there. */
static void a_grant_under_the_clients_key_is_withheld_but_not_released(void **state)
{
    (void)state;
    const struct outcome granted = outcome_granted();
    exchange_add_header(&exchange, "Idempotency-Key", "k");
    wait_and_lose_the_token();
    fake_replica_decide(&rig.replica, OPERATION_APPLIED, &granted);
    assert_int_equal(exchange.status, 401);
    assert_int_equal(rig.replica.n_operations, 0);
    assert_true(fake_loop_logged(&rig.world, "stays until its TTL expires"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(waiters_without_room_are_tried_once_and_one_at_a_time),
        TEST(a_grant_that_beats_the_cancellation_is_released),
        TEST(a_grant_that_may_exist_is_found_and_released),
        TEST(a_grant_under_the_clients_key_is_withheld_but_not_released),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
