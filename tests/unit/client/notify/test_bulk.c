/* Which lock ids `baton notify` summarizes. tests/fleet/scenarios/notifier.c follows a summary through its messages. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "notify/bulk.h"

/* A page of GET /status. */
static json_t *page_open(void)
{
    return json_pack("{s:[], s:[]}", "jobs", "problems");
}

static json_t *page_add(json_t *page, const char *id, const char *state, const char *reason)
{
    json_t *job = json_pack("{s:s, s:s, s:{s:s}}", "id", id, "state", state, "last_problem", "reason", reason);
    json_array_append_new(json_object_get(page, "jobs"), job);
    json_array_append_new(json_object_get(page, "problems"), json_pack("{s:s, s:s}", "kind", "job", "name", id));
    return job;
}

/* Adds `count` failing ids: `prefix`, a four-digit number written in the alphabet `digits`, and `suffix`. */
static void page_add_many(json_t *page, const char *prefix, const char digits[10], const char *suffix, int count)
{
    for (int i = 0; i < count; i++) {
        char id[64];
        (void)snprintf(id, sizeof id, "%s%c%c%c%c%s", prefix, digits[i / 1000], digits[i / 100 % 10],
                       digits[i / 10 % 10], digits[i % 10], suffix);
        page_add(page, id, "failing", "expired");
    }
}

/* Builds an observation from the page's jobs and problems, and frees the page. The caller closes the result. */
static struct observation observe(json_t *page, size_t problems_wanted)
{
    struct observation observation = {0};
    const struct record record = {0};
    json_t *problems = json_array();
    struct bulk *bulk = bulk_open(&observation, &record);
    bulk_add_page(bulk, page, problems);
    bulk_add_page(bulk, page, nullptr);
    bulk_finish(bulk, problems);
    observation_sort(&observation);
    assert_int_equal(json_array_size(problems), problems_wanted);
    json_decref(problems);
    json_decref(page);
    return observation;
}

static void test_only_a_frequent_pattern_is_summarized(void **state)
{
    (void)state;
    json_t *page = page_open();
    page_add_many(page, "shard-", "0123456789", "", BULK_PATTERN_IDS);
    page_add_many(page, "r1:", "0123456789", "", BULK_PATTERN_IDS + 1);
    page_add_many(page, "key.", "abcdef0123", "", BULK_PATTERN_IDS + 1);
    page_add_many(page, "key.X7", "ghijklmnop", "", BULK_PATTERN_IDS);
    json_object_set_new(page_add(page, "r2:1", "failing", "expired"), "cron", json_string("@daily"));
    json_object_set_new(page_add(page, "r2:2", "failing", "expired"), "source", json_string("jobs.yaml"));
    json_object_set_new(page_add(page, "r2:3", "failing", "expired"), "acknowledgement", json_object());
    struct observation observation = observe(page, BULK_PATTERN_IDS + 3);
    assert_int_equal(observation.count, 2 + BULK_PATTERN_IDS + 3);
    assert_string_equal(observation.list[0].key, "ckey.*");
    assert_string_equal(observation.list[1].key, "cr*:*");
    assert_int_equal(observation.summarized, 3 * BULK_PATTERN_IDS + 2);
    observation_close(&observation);
}

static void test_ids_without_a_pattern_hide_no_job_of_another_kind(void **state)
{
    (void)state;
    json_t *page = page_open();
    page_add_many(page, "user-", "ghijklmnop", "-1", 2 * BULK_KIND_IDS);
    page_add(page, "weekly", "failing", "expired");
    page_add(page, "web-1", "failing", "exit_code");
    struct observation observation = observe(page, 2);
    assert_int_equal(observation.count, 3);
    assert_string_equal(observation.list[0].key, "c*");
    assert_int_equal(observation.summarized, 2 * BULK_KIND_IDS);
    observation_close(&observation);
}

static void page_add_formerly_ok(json_t *page, const char *id)
{
    json_object_set_new(page_add(page, id, "failing", "expired"), "last_success_at",
                        json_string("2026-01-01T00:00:00.000Z"));
}

static void test_a_job_that_used_to_succeed_is_not_hidden_by_unrelated_ids(void **state)
{
    (void)state;
    json_t *page = page_open();
    page_add_many(page, "user-", "ghijklmnop", "", 2 * BULK_KIND_IDS);
    page_add_many(page, "", "abcdef0123", "", BULK_PATTERN_IDS + 1);
    page_add_many(page, "order-", "0123456789", "", BULK_PATTERN_IDS + 1);
    page_add_formerly_ok(page, "weekly");
    page_add_formerly_ok(page, "generateMonthlyInvoices");
    page_add_formerly_ok(page, "order-7");
    struct observation observation = observe(page, 2);
    assert_non_null(observation_find(&observation, "jweekly"));
    assert_non_null(observation_find(&observation, "jgenerateMonthlyInvoices"));
    assert_int_equal(observation.count, 4);
    observation_close(&observation);
}

static void test_ids_that_have_recovered_are_summarized_as_clear(void **state)
{
    (void)state;
    json_t *page = page_open();
    for (int i = 0; i <= BULK_PATTERN_IDS; i++) {
        char id[32];
        (void)snprintf(id, sizeof id, "order-%d", i);
        page_add(page, id, "ok", "expired");
    }
    struct observation observation = observe(page, 0);
    assert_int_equal(observation.count, 1);
    assert_int_equal(observation.list[0].state, STATE_CLEAR);
    observation_close(&observation);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_a_frequent_pattern_is_summarized),
        cmocka_unit_test(test_ids_without_a_pattern_hide_no_job_of_another_kind),
        cmocka_unit_test(test_a_job_that_used_to_succeed_is_not_hidden_by_unrelated_ids),
        cmocka_unit_test(test_ids_that_have_recovered_are_summarized_as_clear),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
