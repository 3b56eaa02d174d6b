/* Removed jobs and planned pauses in a snapshot. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "codec/snapshot.h"
#include "core/model/feature_version.h"
#include "core/store/removals.h"

static struct lock_table *copy_by_snapshot(struct lock_table *table)
{
    struct buffer chunk = {0};
    struct lock_table *copy = lock_table_open();
    struct lock_table_snapshot *snapshot = lock_table_take_snapshot(table);
    struct snapshot_encoder *encoder = snapshot_encoder_open(snapshot);
    struct snapshot_decoder *decoder = snapshot_decoder_open(copy);
    while (snapshot_encoder_next(encoder, &chunk)) {
        assert_int_equal(snapshot_decoder_chunk(decoder, buffer_slice(&chunk), nullptr), ERROR_NONE);
    }
    assert_int_equal(snapshot_decoder_finish(decoder, nullptr), ERROR_NONE);
    snapshot_encoder_close(encoder);
    snapshot_decoder_close(decoder);
    lock_table_release_snapshot(table, snapshot);
    buffer_close(&chunk);
    return copy;
}

static void the_newest_removals_are_kept_and_survive_a_snapshot(void **state)
{
    (void)state;
    struct lock_table *table = lock_table_open();
    const struct apply_context context = {.index = 3, .now_ms = 1000, .wall_ms = 1767225600000};
    const struct removal_image second = {slice_of("job1"), slice_of("web-1"), context.wall_ms};
    struct outcome outcome;
    lock_table_advance(table, &context);
    lock_table_apply(table, &context, &(struct command){COMMAND_RULES, .rules = {RULES_VERSION_REMOVALS}}, &outcome);
    for (unsigned i = 0; i <= LIMIT_REMOVALS; i++) {
        char job[16];
        (void)snprintf(job, sizeof job, "job%u", i);
        removals_put(table, &(struct removal_image){slice_of(job), slice_of("web-1"), context.wall_ms + i});
    }
    struct lock_table *copy = copy_by_snapshot(table);
    const struct digest128 digests[] = {lock_table_digest(table), lock_table_digest(copy)};
    assert_true(digest128_equal(&digests[0], &digests[1]));
    assert_false(removals_drop(copy, slice_of("job0")));
    assert_true(removals_drop(copy, slice_of("job2")));
    assert_false(removals_load(copy, &second)); /* a duplicate */
    lock_table_close(table);
    lock_table_close(copy);
}

static void planned_pauses_and_their_actions_survive_a_snapshot(void **state)
{
    (void)state;
    struct lock_table *table = lock_table_open();
    struct apply_context context = {.index = 3, .now_ms = 1000, .wall_ms = 1767225600000, .wall_is_agreed = true};
    struct command plan = {COMMAND_PUT_FREEZE,
                           .put_freeze = {slice_of("job"), slice_of("ops"), slice_of("why"), 5000, 1767225600},
                           .origin.actor = slice_of("ops")};
    struct outcome outcome;
    lock_table_advance(table, &context);
    lock_table_apply(table, &context, &(struct command){COMMAND_RULES, .rules = {7}}, &outcome);
    context.index++;
    lock_table_advance(table, &context);
    lock_table_apply(table, &context, &plan, &outcome); /* it begins at once */
    plan.put_freeze.start_s += 60;
    lock_table_apply(table, &context, &plan, &outcome);
    struct lock_table *copy = copy_by_snapshot(table);
    const struct digest128 digests[] = {lock_table_digest(table), lock_table_digest(copy)};
    assert_true(digest128_equal(&digests[0], &digests[1]));
    assert_int_equal(copy->fleet.pauses.count, 2);
    lock_table_close(table);
    lock_table_close(copy);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_newest_removals_are_kept_and_survive_a_snapshot),
                                       cmocka_unit_test(planned_pauses_and_their_actions_survive_a_snapshot)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
