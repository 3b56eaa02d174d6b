/* What request_authorize does to the command of a request that needs no token. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "service/authorize.h"
#include "service/service_private.h"

static struct service service;

static int tokens_on(void **state)
{
    struct error_text error;
    struct tokens *tokens = nullptr;
    struct slice file = slice_of("ops admin * ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb");
    assert_int_equal(tokens_parse(file, &tokens, &error), ERROR_NONE);
    service.tokens = *state = tokens;
    return 0;
}

static int tokens_off(void **state)
{
    tokens_close(*state);
    service.tokens = nullptr;
    return 0;
}

/* The commands share a union, so a field of acquire may lie inside any other command. */
static void assert_command_untouched(enum api_route route, enum command_kind kind)
{
    struct request request = {.service = &service, .parsed.route = route};
    uint8_t before[sizeof request.parsed.command];
    memset(&request.parsed.command, 0xa5, sizeof before);
    request.parsed.command.kind = kind;
    memcpy(before, &request.parsed.command, sizeof before);
    assert_true(request_authorize(&request));
    assert_memory_equal(&request.parsed.command, before, sizeof before);
}

static bool needs_policy(enum api_route route)
{
    struct request request = {.service = &service, .parsed = {.route = route, .command.kind = COMMAND_ACQUIRE}};
    request.parsed.command.acquire.holder = slice_of("h");
    assert_true(request_authorize(&request));
    return request.parsed.command.acquire.needs_policy;
}

static void without_tokens_no_command_is_changed(void **state)
{
    (void)state;
    assert_command_untouched(API_SCHEDULE_PUT, COMMAND_PUT_SCHEDULE);
    assert_command_untouched(API_RENEW, COMMAND_RENEW);
    assert_false(needs_policy(API_ACQUIRE));
    assert_false(needs_policy(API_FLEETLOCK_LOCK));
}

static void with_tokens_only_a_fleetlock_lock_needs_a_policy(void **state)
{
    (void)state;
    assert_command_untouched(API_FLEETLOCK_UNLOCK, COMMAND_RELEASE);
    assert_true(needs_policy(API_FLEETLOCK_LOCK));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(without_tokens_no_command_is_changed),
        cmocka_unit_test_setup_teardown(with_tokens_only_a_fleetlock_lock_needs_a_policy, tokens_on, tokens_off),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
