/* The node's identity: stored before any peer is contacted, and marked complete as the last step of bootstrap. Also
 * tests the directory's lock, and the stored term and vote. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "member.h"
#include "storage/storage_private.h"

static int setup(void **state)
{
    struct world *world = calloc(1, sizeof *world);
    CHECK(world != nullptr);
    world_init(world, 2);
    *state = member_new(world);
    return 0;
}

static int teardown(void **state)
{
    struct member *member = *state;
    struct world *world = member->world;
    member_free(member);
    world_close(world);
    free(world);
    return 0;
}

static void an_empty_directory_is_fresh_and_stays_empty(void **state)
{
    struct member *member = *state;
    assert_int_equal(member_open(member), ERROR_NONE);
    assert_null(storage_identity(member->storage));
    member_stop(member, true);
    assert_int_equal(member_open(member), ERROR_NONE);
    assert_null(storage_identity(member->storage));
    assert_int_equal(member->world->count, 0);
}

static void name_spec_and_incarnation_come_first(void **state)
{
    struct member *member = *state;
    struct storage_identity identity;
    member_identity(&identity);
    assert_int_equal(member_open(member), ERROR_NONE);
    assert_int_equal(storage_identity_begin(member->storage, &identity, &member->text), ERROR_NONE);
    member_crash(member, WORLD_LOSE); /* durable on return */
    assert_int_equal(member_open(member), ERROR_NONE);
    const struct storage_identity *found = storage_identity(member->storage);
    assert_non_null(found);
    assert_string_equal(found->name, "n1");
    assert_memory_equal(found->incarnation, identity.incarnation, 16);
    assert_true(slice_equal(found->spec, identity.spec));
    assert_false(found->initialised);
    assert_int_equal(found->node_id, 0);
    assert_memory_equal(found->cluster_id, (uint8_t[16]){0}, 16);
    struct storage_identity changed = *found; /* its slices point into the identity that the next call replaces */
    changed.founders = slice_of("somebody else");
    assert_int_equal(storage_identity_begin(member->storage, &changed, &member->text), ERROR_NONE);
    assert_true(slice_equal(storage_identity(member->storage)->founders, slice_of("somebody else")));
    assert_true(slice_equal(storage_identity(member->storage)->spec, identity.spec));
}

/* The process dies between the rename and the sync of the directory. The next process may announce the incarnation to
 * peers, so it must make the identity durable first. */
static void an_identity_that_was_found_is_not_lost(void **state)
{
    struct member *member = *state;
    struct storage_identity identity;
    member_identity(&identity);
    assert_int_equal(member_open(member), ERROR_NONE);
    member->world->fail_at = member->world->count + 5; /* create, write, sync, rename, sync of the directory */
    assert_int_equal(storage_identity_begin(member->storage, &identity, &member->text), ERROR_IO);
    member->world->fail_at = 0;
    member_crash(member, WORLD_DIE);
    assert_int_equal(member_open(member), ERROR_NONE);
    assert_non_null(storage_identity(member->storage));
    member_crash(member, WORLD_LOSE);
    assert_int_equal(member_open(member), ERROR_NONE);
    assert_non_null(storage_identity(member->storage));
    assert_memory_equal(storage_identity(member->storage)->incarnation, identity.incarnation, 16);
    member_stop(member, true);
    member->world->fail_at = member->world->count + 1;
    assert_int_equal(member_open(member), ERROR_IO);
    member->world->fail_at = 0;
    world_restart(member->world);
}

static void bootstrap_completes_the_identity(void **state)
{
    struct member *member = *state;
    struct storage_identity identity;
    member_identity(&identity);
    assert_int_equal(member_open(member), ERROR_NONE);
    assert_int_equal(member_bootstrap(member), ERROR_NONE);
    member_crash(member, WORLD_LOSE);
    assert_int_equal(member_open(member), ERROR_NONE);
    const struct storage_identity *found = storage_identity(member->storage);
    assert_true(found->initialised);
    assert_int_equal(found->node_id, 1);
    assert_memory_equal(found->cluster_id, identity.cluster_id, 16);
    assert_true(slice_equal(found->founders, identity.founders));
    member_check(member);
}

static void absent_slices_stay_absent(void **state)
{
    struct member *member = *state;
    struct storage_identity identity;
    member_identity(&identity);
    identity.founders = (struct slice){0};
    identity.spec = slice_of("");
    assert_int_equal(member_open(member), ERROR_NONE);
    assert_int_equal(storage_identity_begin(member->storage, &identity, &member->text), ERROR_NONE);
    member_crash(member, WORLD_LOSE);
    assert_int_equal(member_open(member), ERROR_NONE);
    assert_false(slice_is_present(storage_identity(member->storage)->founders));
    assert_true(slice_is_present(storage_identity(member->storage)->spec));
}

static void a_second_process_is_refused(void **state)
{
    struct member *member = *state;
    member_start(member);
    struct member *second = member_new(member->world);
    uint64_t sum = world_sum(member->world);
    assert_int_equal(member_open(second), ERROR_LOCKED);
    assert_non_null(strstr(second->text.text, "lock"));
    assert_int_equal(world_sum(member->world), sum);
    member_free(second);
}

static void files_without_an_identity_are_refused(void **state)
{
    struct member *member = *state;
    member_start(member);
    member_stop(member, true);
    world_remove(member->world, "identity");
    assert_int_equal(member_open(member), ERROR_CORRUPT);
    assert_non_null(strstr(member->text.text, "identity"));
    world_restart(member->world);
}

static void each_io_error_in_storing_the_identity_is_reported(void **state)
{
    struct member *member = *state;
    struct storage_identity identity;
    member_identity(&identity);
    assert_int_equal(member_open(member), ERROR_NONE);
    for (unsigned at = 1; at <= 5; at++) { /* create, write, sync, rename, sync of the directory; later also unlink */
        member->world->fail_at = member->world->count + at;
        assert_int_equal(storage_identity_begin(member->storage, &identity, &member->text), ERROR_IO);
        assert_non_null(strstr(member->text.text, "failed"));
    }
    member->world->fail_at = 0;
    assert_int_equal(storage_identity_begin(member->storage, &identity, &member->text), ERROR_NONE);
}

static void other_segment_sizes_are_refused_as_another_version(void **state)
{
    struct member *member = *state;
    member_start(member);
    member_stop(member, true);
    member->segment_bytes *= 2;
    assert_int_equal(member_open(member), ERROR_VERSION);
    world_restart(member->world);
}

static void an_identity_over_its_bound_is_refused_unread(void **state)
{
    struct member *member = *state;
    member_start(member);
    member_stop(member, true);
    world_resize(member->world, "identity", LIMIT_IDENTITY_BYTES + 1);
    assert_int_equal(member_open(member), ERROR_CORRUPT);
    assert_non_null(strstr(member->text.text, "too large"));
    world_restart(member->world);
}

/* ---- term and vote ---- */

static void a_vote_is_durable_before_the_call_returns(void **state)
{
    struct member *member = *state;
    member_start(member);
    for (uint64_t term = 2; term < 12; term++) {
        member_set_term(member, term);
        member_crash(member, WORLD_LOSE);
        member_start(member);
        member_check(member);
        member_set_vote(member, term % 3 + 1);
        member_crash(member, WORLD_LOSE);
        member_start(member);
        assert_int_equal(member->vote, term % 3 + 1);
        member_check(member);
    }
}

static void a_crash_between_the_copies_keeps_the_newer(void **state)
{
    struct member *member = *state;
    member_start(member);
    member_set_term(member, 4);
    for (unsigned at = 1; at <= 4; at++) { /* write, sync; write, sync */
        member->world->fail_at = member->world->count + at;
        member->world->stop_at_fault = true;
        member_set_vote(member, 7 + at);
        assert_int_equal(member->fatals, 1);
        assert_string_equal(member->fatal_path, "vote");
        member_crash(member, WORLD_LOSE);
        member_start(member);
        struct storage_loaded loaded;
        storage_loaded(member->storage, &loaded);
        assert_int_equal(loaded.vote, at > 2 ? 7 + at : member->vote);
        member_check(member);
        /* Recovery has repaired both copies, so either one may now be corrupted. */
        member_stop(member, true);
        world_flip(member->world, "vote", at % 2 * LIMIT_BLOCK_BYTES + 60, 1);
        member_start(member);
        member_check(member);
    }
}

/* storage_foresee_vote stores a term and a vote in advance. An election that goes as foreseen then needs no write, and
 * any other vote is still stored. */
static void an_election_that_was_foreseen_writes_nothing(void **state)
{
    struct member *member = *state;
    member_start(member);
    member_set_term(member, 4);
    member_set_vote(member, 1);
    storage_foresee_vote(member->storage, 4, 2); /* ignored, because term 4 has begun */
    storage_foresee_vote(member->storage, 5, 3);
    unsigned count = member->world->count;
    storage_foresee_vote(member->storage, 5, 2);
    member_set_term(member, 5);
    member_set_vote(member, 3);
    assert_int_equal(member->world->count, count);
    member_crash(member, WORLD_LOSE);
    member_start(member);
    member_check(member);
    storage_foresee_vote(member->storage, 6, 3);
    member_set_term(member, 6);
    member_set_vote(member, 1);
    member_crash(member, WORLD_LOSE);
    member_start(member);
    member_check(member);
}

static void nothing_is_done_after_a_failed_vote(void **state)
{
    struct member *member = *state;
    member_start(member);
    member->world->fail_at = member->world->count + 2;
    member_set_vote(member, 2);
    assert_int_equal(member->fatals, 1);
    assert_string_equal(member->fatal_what, "sync");
    member_set_term(member, 9);
    storage_foresee_vote(member->storage, 9, 2);
    member_append(member, 2, 1, 50);
    storage_flush(member->storage);
    world_advance(member->world, 5000);
    assert_int_equal(member->fatals, 1);
    assert_int_equal(member->n_acked, 0);
    assert_int_equal(member->world->after_fault, 0); /* no disk operation followed the failure */
    member_crash(member, WORLD_LOSE);
}

static enum error join(struct member *member)
{
    struct storage_identity identity;
    member_identity(&identity);
    identity.founders = (struct slice){0};
    return storage_bootstrap(member->storage, &identity, nullptr, &member->text);
}

/* A node that joins gets all of its log from the others. */
static void a_log_may_begin_empty(void **state)
{
    struct member *member = *state;
    struct storage_loaded loaded;
    assert_int_equal(member_open(member), ERROR_NONE);
    assert_int_equal(join(member), ERROR_NONE);
    for (int i = 0; i < 2; i++) {
        storage_loaded(member->storage, &loaded);
        assert_int_equal(loaded.term, 1);
        assert_int_equal(loaded.first_index, 1);
        assert_int_equal(loaded.n_entries, 0);
        assert_int_equal(storage_next_index(member->storage), 1);
        member_crash(member, WORLD_LOSE);
        assert_int_equal(member_open(member), ERROR_NONE);
    }
    member_append(member, 1, 3, 50);
    storage_flush(member->storage);
    world_run(member->world);
    assert_int_equal(member->n_acked, 1);
    member_crash(member, WORLD_LOSE);
    assert_int_equal(member_open(member), ERROR_NONE);
    storage_loaded(member->storage, &loaded);
    assert_int_equal(loaded.n_entries, 3);
}

/* After a crash at any step, the join is either complete or can be started again. */
static void joining_survives_a_crash_at_each_step(void **state)
{
    struct member *member = *state;
    bool complete = false;
    for (uint64_t n = 1; !complete; n++) {
        assert_true(n < 100);
        assert_int_equal(member_open(member), ERROR_NONE);
        const struct storage_identity *identity = storage_identity(member->storage);
        complete = identity != nullptr && identity->initialised; /* true if only the final sync failed */
        if (!complete) {
            member->world->fail_at = member->world->count + n;
            complete = join(member) == ERROR_NONE;
            member->world->fail_at = 0;
        }
        member_crash(member, WORLD_LOSE);
    }
    assert_int_equal(member_open(member), ERROR_NONE);
    assert_true(storage_identity(member->storage)->initialised);
    assert_false(slice_is_present(storage_identity(member->storage)->founders));
}

static void a_removal_is_remembered(void **state)
{
    struct member *member = *state;
    member_start(member);
    assert_false(storage_identity(member->storage)->removed);
    assert_int_equal(storage_identity_remove(member->storage, &member->text), ERROR_NONE);
    member_crash(member, WORLD_LOSE);
    assert_int_equal(member_open(member), ERROR_NONE);
    assert_true(storage_identity(member->storage)->removed);
    assert_string_equal(storage_identity(member->storage)->name, "n1");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_empty_directory_is_fresh_and_stays_empty),
        TEST(name_spec_and_incarnation_come_first),
        TEST(an_identity_that_was_found_is_not_lost),
        TEST(bootstrap_completes_the_identity),
        TEST(absent_slices_stay_absent),
        TEST(a_second_process_is_refused),
        TEST(files_without_an_identity_are_refused),
        TEST(each_io_error_in_storing_the_identity_is_reported),
        TEST(other_segment_sizes_are_refused_as_another_version),
        TEST(an_identity_over_its_bound_is_refused_unread),
        TEST(a_vote_is_durable_before_the_call_returns),
        TEST(a_crash_between_the_copies_keeps_the_newer),
        TEST(an_election_that_was_foreseen_writes_nothing),
        TEST(nothing_is_done_after_a_failed_vote),
        TEST(a_log_may_begin_empty),
        TEST(joining_survives_a_crash_at_each_step),
        TEST(a_removal_is_remembered),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
