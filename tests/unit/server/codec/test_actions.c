/* Origins, acknowledgements and recorded actions in entries and snapshots. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "codec/copy.h"
#include "codec/snapshot.h"
#include "core/model/feature_version.h"
#include "fixture.h"

#define TEXT(text) {.base = (const uint8_t *)(text), .len = sizeof(text) - 1}

static const struct command commands[] = {
    {COMMAND_PUT_FREEZE, .put_freeze = {TEXT("db.*"), TEXT("ops"), TEXT("why"), .ttl_ms = 5000},
     .origin = {.actor = TEXT("ops"), .reason = TEXT("why")}},
    {COMMAND_DELETE_FREEZE, .delete_freeze = {.scope = TEXT("db.*")},
     .origin = {TEXT("bob"), .token_name = TEXT("admin")}},
    {COMMAND_DELETE_ACK, .delete_ack = {TEXT("db.a")}, .origin = {.actor = TEXT("bob")}},
    {COMMAND_PUT_ACK,
     .put_ack = {TEXT("db.a"),
                 TEXT("\0\xff"
                      "345678"),
                 60000},
     .origin = {TEXT("bob"), TEXT("known"), TEXT("admin")}},
};
#define N_COMMANDS _Countof(commands)

static void the_commands_keep_their_bytes(void **state)
{
    struct fixture *f = *state;
    struct entry entry = {.rules_version = 6, .commands = commands, .n_commands = N_COMMANDS};
    entry_encode(&entry, &f->body);
    assert_golden("entry_actions", buffer_slice(&f->body));
    assert_int_equal(entry_decode(buffer_slice(&f->body), &f->sample_arena, &entry, nullptr), ERROR_NONE);
    for (size_t i = 0; i < N_COMMANDS; i++) {
        struct command copy;
        assert_true(copy_command(&f->sample_arena, &entry.commands[i], &copy));
        assert_ptr_not_equal(copy.origin.actor.base, entry.commands[i].origin.actor.base);
        assert_slice_equal(copy.origin.actor, commands[i].origin.actor);
        assert_slice_equal(copy.origin.reason, commands[i].origin.reason);
        assert_slice_equal(copy.origin.token_name, commands[i].origin.token_name);
    }
}

static void the_causes_of_an_ack_are_bounded(void **state)
{
    static const uint8_t hashes[(LIMIT_ACK_CAUSES + 1) * ACK_CAUSE_BYTES];
    const struct {
        size_t len;
        bool is_taken;
    } cases[] = {
        {sizeof hashes - ACK_CAUSE_BYTES, true}, {sizeof hashes, false}, {ACK_CAUSE_BYTES + 1, false}, {0, false}};
    for (size_t i = 0; i < _Countof(cases); i++) {
        const struct command ack = {COMMAND_PUT_ACK,
                                    .put_ack = {TEXT("j"), .causes = {.base = hashes, .len = cases[i].len}}};
        assert_int_equal(fixture_command_is_taken(*state, ack), cases[i].is_taken);
    }
}

static void a_snapshot_keeps_actions_and_acks(void **state)
{
    struct fixture *f = *state;
    struct lock_table *table = lock_table_open();
    const struct apply_context context = {.index = 3, .now_ms = 1000, .wall_ms = 1767225600000};
    struct outcome outcome;
    lock_table_advance(table, &context);
    lock_table_apply(table, &context, &(struct command){COMMAND_RULES, .rules = {6}}, &outcome);
    for (size_t i = 0; i < N_COMMANDS; i++) {
        lock_table_apply(table, &context, &commands[i], &outcome);
    }
    struct lock_table *copy = lock_table_open();
    struct lock_table_snapshot *snapshot = lock_table_take_snapshot(table);
    struct snapshot_encoder *encoder = snapshot_encoder_open(snapshot);
    struct snapshot_decoder *decoder = snapshot_decoder_open(copy);
    assert_int_equal(lock_table_snapshot_fleet_items(snapshot), 4);
    while (snapshot_encoder_next(encoder, &f->body)) {
        assert_int_equal(snapshot_decoder_chunk(decoder, buffer_slice(&f->body), nullptr), ERROR_NONE);
    }
    assert_int_equal(snapshot_decoder_finish(decoder, nullptr), ERROR_NONE);
    snapshot_encoder_close(encoder);
    snapshot_decoder_close(decoder);
    lock_table_release_snapshot(table, snapshot);
    lock_table_check(copy);
    const struct digest128 digests[] = {lock_table_digest(table), lock_table_digest(copy)};
    assert_true(digest128_equal(&digests[0], &digests[1]));
    lock_table_close(table);
    lock_table_close(copy);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_commands_keep_their_bytes, fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(the_causes_of_an_ack_are_bounded, fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(a_snapshot_keeps_actions_and_acks, fixture_setup, fixture_teardown),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
