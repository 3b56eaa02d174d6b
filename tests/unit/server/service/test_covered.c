/* Paging for an API token that covers only some ids: the pages equal the full list without the uncovered ids, for any
 * prefix, cursor and limit. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "auth/scoped_list.h"
#include "base/limits.h"
#include "service_rig.h"

static const char *const ids[] = {"a", "app", "app.1", "app.2", "app.2.x", "b", "web", "web.1", "x"};
#define N_IDS _Countof(ids)

static const struct slice prefixes[] = {
    {(const uint8_t *)"app.", 4}, {(const uint8_t *)"c", 1}, {(const uint8_t *)"web", 3}};
static const struct permit some = {.role = PERMIT_READ, .prefixes = prefixes, .n_prefixes = 3};

static void rig_fill(struct rig *rig)
{
    rig_open(rig, 1);
    rig_use_newest_rules(rig);
    for (size_t i = 0; i < N_IDS; i++) {
        struct slice id = slice_of(ids[i]);
        const struct policy policy = {.max_ttl_ms = LIMIT_TTL_MS, .slots = 2, .max_attempts = 1};
        rig_apply(rig, 2, &(struct command){.kind = COMMAND_PUT_GROUP, .put_group = {.name = id, .slots = 1}});
        rig_apply(
            rig, 2,
            &(struct command){.kind = COMMAND_PUT_SCHEDULE, .put_schedule = {.schedule_id = id, .policy = policy}});
        for (size_t slot = 0; slot < 2; slot++) {
            struct slice holder = slice_of(slot == 0 ? "h0" : "h1");
            const struct acquire_command acquire = {
                .schedule_id = id, .holder = holder, .idempotency_key = holder, .has_ttl = true, .ttl_ms = 60000};
            rig_apply(rig, 2, &(struct command){.kind = COMMAND_ACQUIRE, .acquire = acquire});
        }
    }
}

/* Pages through the whole list, and checks the names. */
static void expect_all(struct rig *rig, struct list_query query)
{
    struct policy_view policies[N_IDS];
    struct group_view groups[N_IDS];
    size_t n = 0;
    for (bool more = true; more;) {
        bool more_groups;
        size_t n_page = scoped_list_policies(rig->replica.table, &some, &query, policies, &more);
        assert_int_equal(scoped_list_groups(rig->replica.table, &some, &query, groups, &more_groups), n_page);
        assert_true(n_page <= query.limit && more == more_groups && (!more || n_page == query.limit));
        for (size_t i = 0; i < n_page; i++, n++) {
            while (n < N_IDS && (!permit_covers(&some, slice_of(ids[n])) ||
                                 strncmp(ids[n], (const char *)query.prefix.base, query.prefix.len) != 0)) {
                n++;
            }
            assert_true(n < N_IDS && slice_equal(policies[i].schedule_id, slice_of(ids[n])));
            assert_true(slice_equal(groups[i].name, slice_of(ids[n])));
            query.after_id = slice_of(ids[n]);
        }
    }
    for (; n < N_IDS; n++) {
        assert_false(permit_covers(&some, slice_of(ids[n])) &&
                     strncmp(ids[n], (const char *)query.prefix.base, query.prefix.len) == 0);
    }
}

static void pages_list_only_the_ids_that_the_token_covers(void **state)
{
    (void)state;
    static const char *const asked[] = {"", "a", "app.", "app.2", "w", "web.1", "b", "z"};
    struct rig rig;
    rig_fill(&rig);
    for (size_t i = 0; i < _Countof(asked); i++) {
        for (size_t limit = 1; limit <= N_IDS; limit++) {
            expect_all(&rig, (struct list_query){.prefix = slice_of(asked[i]), .limit = limit});
        }
    }
    rig_close(&rig);
}

static void a_page_of_locks_may_end_within_a_schedule(void **state)
{
    (void)state;
    struct rig rig;
    struct grant_view locks[N_IDS * 2];
    enum list_rest rest;
    rig_fill(&rig);
    struct list_query query = {.limit = 3};
    assert_int_equal(scoped_list_locks(rig.replica.table, &some, &query, locks, &rest), 3);
    assert_int_equal(rest, LIST_REST_SAME);
    assert_true(slice_equal(locks[2].schedule_id, slice_of("app.2")));
    query = (struct list_query){.limit = 3, .after_id = slice_of("app.2"), .after_token = locks[2].token};
    assert_int_equal(scoped_list_locks(rig.replica.table, &some, &query, locks, &rest), 3);
    assert_true(slice_equal(locks[0].schedule_id, slice_of("app.2")) && slice_equal(locks[2].holder, slice_of("h1")));
    assert_int_equal(rest, LIST_REST_OTHERS); /* more locks follow under another prefix */
    query = (struct list_query){.limit = 4, .after_id = slice_of("app.2.x"), .holder = slice_of("h1")};
    assert_int_equal(scoped_list_locks(rig.replica.table, &some, &query, locks, &rest), 2);
    assert_int_equal(rest, LIST_REST_NONE);
    rig_close(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pages_list_only_the_ids_that_the_token_covers),
        cmocka_unit_test(a_page_of_locks_may_end_within_a_schedule),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
