#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "agent/sync/pace.h"

enum { DRAWS = 400000, MINUTE_MS = 60000 };

static void test_heartbeats_keep_their_period_once_they_are_spread(void **state)
{
    (void)state;
    unsigned by_second[10] = {0};
    for (uint64_t draw = 0; draw < DRAWS; draw++) {
        assert_int_equal(pace_heartbeat_ms(&(struct pace_heartbeat){0}, draw), 10000);
        uint64_t ms = pace_heartbeat_ms(&(struct pace_heartbeat){.is_in_step = true}, draw);
        assert_uint_in_range(ms, 1, 10000);
        by_second[(ms - 1) / 1000]++;
    }
    for (int i = 0; i < 10; i++) {
        assert_uint_in_range(by_second[i], DRAWS / 12, DRAWS / 8);
    }
}

static void test_a_failed_heartbeat_is_retried_within_seconds(void **state)
{
    (void)state;
    for (uint64_t draw = 0; draw < DRAWS; draw += 7) {
        assert_uint_in_range(pace_heartbeat_ms(&(struct pace_heartbeat){.failures = 1}, draw), 750, 1250);
        assert_uint_in_range(pace_heartbeat_ms(&(struct pace_heartbeat){.failures = 1000}, draw), 3000, 5000);
    }
    assert_int_equal(pace_heartbeat_ms(&(struct pace_heartbeat){.failures = 1, .retry_after_ms = 7000}, 0), 7000);
    assert_int_equal(pace_heartbeat_ms(&(struct pace_heartbeat){.failures = 1, .retry_after_ms = 600000}, 0), 10000);
}

static void test_only_heartbeats_let_a_stream_wait_for_minutes(void **state)
{
    (void)state;
    const struct pace_stream broken = {.has_heartbeats = true};
    const struct pace_stream refused = {.has_heartbeats = true, .is_refused = true};
    const struct pace_stream hopeless = {.has_heartbeats = true, .rounds = 100};
    const struct pace_stream needed = {.is_refused = true, .rounds = 100};
    for (uint64_t draw = 0; draw < DRAWS; draw += 7) {
        assert_uint_in_range(pace_stream_ms(&broken, draw), 100, 1000);
        assert_uint_in_range(pace_stream_ms(&refused, draw), 7 * MINUTE_MS, 13 * MINUTE_MS);
        assert_uint_in_range(pace_stream_ms(&hopeless, draw), 7 * MINUTE_MS, 13 * MINUTE_MS);
        assert_uint_in_range(pace_stream_ms(&needed, draw), 24000, 40000);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_heartbeats_keep_their_period_once_they_are_spread),
        cmocka_unit_test(test_a_failed_heartbeat_is_retried_within_seconds),
        cmocka_unit_test(test_only_heartbeats_let_a_stream_wait_for_minutes),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
