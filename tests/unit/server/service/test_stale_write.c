/* Which requests a node drops as stale when it reads them after its process was stalled. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fake_world.h"
#include "service/stale_write.h"

enum { RESUMED_MS = 60000 };

static const struct command policy = {.kind = COMMAND_PUT_SCHEDULE};

/* Returns whether the request is dropped by a loop that stalled for a second, and has iterated every 10 ms since. */
static bool is_dropped(uint64_t since_pause_ms, const struct command *command, const struct exchange *exchange)
{
    struct loop_stalls pauses = {0};
    loop_stalls_note_turn(&pauses, RESUMED_MS - 1000);
    for (uint64_t ms = 0; ms < since_pause_ms; ms += 10) {
        loop_stalls_note_turn(&pauses, RESUMED_MS + ms);
    }
    return stale_write_on_arrival(&pauses, RESUMED_MS + since_pause_ms, command, exchange);
}

static void a_write_is_dropped_if_it_waited_and_its_client_is_gone(void **state)
{
    (void)state;
    assert_true(is_dropped(0, &policy, &(struct exchange){.is_gone = true, .age_ms = 900}));
    assert_true(is_dropped(500, &policy, &(struct exchange){.is_gone = true, .age_ms = 900}));
    assert_false(is_dropped(0, &policy, &(struct exchange){.age_ms = 900}));
}

static void closing_a_tls_connection_does_not_make_a_write_new(void **state)
{
    (void)state;
    assert_true(is_dropped(0, &policy, &(struct exchange){.is_gone = true, .age_ms = 1}));
    assert_true(is_dropped(50, &policy, &(struct exchange){.is_gone = true, .age_ms = 51}));
}

static void a_client_may_close_its_sending_half(void **state)
{
    (void)state;
    assert_false(is_dropped(500, &policy, &(struct exchange){.is_gone = true, .age_ms = 1}));
    assert_false(is_dropped(5000, &policy, &(struct exchange){.is_gone = true, .age_ms = 900}));
}

static void a_long_deferral_counts_as_a_pause(void **state)
{
    (void)state;
    assert_true(is_dropped(5000, &policy, &(struct exchange){.is_gone = true, .age_ms = 1, .deferred_ms = 100}));
    assert_false(is_dropped(5000, &policy, &(struct exchange){.is_gone = true, .age_ms = 99, .deferred_ms = 99}));
    assert_false(is_dropped(5000, &policy, &(struct exchange){.age_ms = 900, .deferred_ms = 900}));
}

static void an_old_write_is_dropped_even_if_no_close_arrived(void **state)
{
    (void)state;
    const struct command acquire = {.kind = COMMAND_ACQUIRE, .acquire = {.idempotency_key = slice_of("k")}};
    assert_true(is_dropped(0, &policy, &(struct exchange){.age_ms = 5000}));
    assert_false(is_dropped(0, &policy, &(struct exchange){.age_ms = 4999}));
    assert_false(is_dropped(0, &acquire, &(struct exchange){.age_ms = 5000}));
}

static void requests_with_a_fencing_token_are_never_dropped(void **state)
{
    (void)state;
    const struct command commands[] = {
        {.kind = COMMAND_RENEW},
        {.kind = COMMAND_RENEW_BATCH},
        {.kind = COMMAND_RELEASE, .release = {.token = 7}},
        {.kind = COMMAND_REVOKE, .revoke = {.token = 7}},
    };
    for (size_t i = 0; i < _Countof(commands); i++) {
        assert_false(is_dropped(0, &commands[i], &(struct exchange){.is_gone = true, .age_ms = 5000}));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_write_is_dropped_if_it_waited_and_its_client_is_gone),
        cmocka_unit_test(closing_a_tls_connection_does_not_make_a_write_new),
        cmocka_unit_test(a_client_may_close_its_sending_half),
        cmocka_unit_test(a_long_deferral_counts_as_a_pause),
        cmocka_unit_test(an_old_write_is_dropped_even_if_no_close_arrived),
        cmocka_unit_test(requests_with_a_fencing_token_are_never_dropped),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
