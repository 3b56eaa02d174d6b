/* Listing locks by holder when two holders have the same hash in the index. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fixture.h"

#include "core/store/index.h"

/* These two names have the same hash under seed 0. */
#define ONE   "host-4173357"
#define OTHER "host-960818"

static void open_with_collision(struct fixture *f)
{
    fixture_open_newest(f);
    f->table->index.holder_seed = 0;
    assert_int_equal(index_holder_hash(f->table, slice_of(ONE)), index_holder_hash(f->table, slice_of(OTHER)));
}

/* Expects the holder's list to contain only the lock with this token, or nothing if `token` is 0. */
static void expect_held(struct fixture *f, const char *holder, uint64_t token)
{
    struct grant_view view;
    enum list_rest rest;
    const struct list_query query = {.holder = slice_of(holder), .limit = 1};
    assert_int_equal(lock_table_list_locks(f->table, &query, &view, &rest), token != 0);
    assert_int_equal(rest, LIST_REST_NONE);
    assert_true(token == 0 || view.token == token);
}

static void each_holder_sees_only_its_own_locks(void **state)
{
    (void)state;
    struct fixture f;
    open_with_collision(&f);
    uint64_t one = fixture_grant(&f, (struct ask){.id = "a", .holder = ONE, .ttl_ms = MINUTE_MS});
    expect_held(&f, OTHER, 0);
    uint64_t other = fixture_grant(&f, (struct ask){.id = "b", .holder = OTHER, .ttl_ms = MINUTE_MS});
    expect_held(&f, ONE, one);
    expect_held(&f, OTHER, other);
    fixture_close(&f);
}

static void a_shared_holding_stays_until_both_grants_end(void **state)
{
    (void)state;
    struct fixture f;
    open_with_collision(&f);
    fixture_slots(&f, 2);
    uint64_t one = fixture_take(&f, ONE);
    uint64_t other = fixture_take(&f, OTHER);
    expect_held(&f, ONE, one);
    expect_code(fixture_release(&f, "job", one, RUN_SUCCEEDED), OUTCOME_DONE);
    expect_held(&f, ONE, 0);
    expect_held(&f, OTHER, other);
    (void)fixture_take(&f, ONE);
    expect_code(fixture_revoke(&f, (struct revoke_ask){.force = true}), OUTCOME_DONE);
    assert_int_equal(f.table->index.holdings.count, 0);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_holder_sees_only_its_own_locks),
        cmocka_unit_test(a_shared_holding_stays_until_both_grants_end),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
