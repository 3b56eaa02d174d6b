/* Agents, drains and notifiers in entries, frames and snapshots. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "codec/frame_wire.h"
#include "codec/snapshot.h"
#include "core/model/feature_version.h"
#include "fixture.h"

#define TEXT(text) {.base = (const uint8_t *)(text), .len = sizeof(text) - 1}
#define DEFINITION {.every_ms = 60000, .timezone = TEXT("UTC"), .max_attempts = 1}
#define REPORT                                                                                                         \
    {.version = TEXT("1.0"),                                                                                           \
     .forget_after_ms = 1000,                                                                                          \
     .jobs = TEXT("db.a\ndb.b\n"),                                                                                     \
     .cannot_start = TEXT("db.b not found\n")}

static const struct command commands[] = {
    {COMMAND_HEARTBEAT,
     .heartbeat = {TEXT("h1"), TEXT("a"), .report = REPORT, .prefixes = TEXT("db.*"), .max_agents = 9}},
    {COMMAND_HEARTBEAT, .heartbeat = {TEXT("h2"), TEXT("a"), .report = REPORT}},
    {COMMAND_HEARTBEAT, .heartbeat = {TEXT("h3"), TEXT("a"), .revision = 77, .is_stopping = true}},
    {COMMAND_PUT_TIMETABLE,
     .put_timetable = {TEXT("db.a"), TEXT("h1"),
                       .declaration = {DEFINITION, {5, TEXT("what"), .source = TEXT("f:1")}, .has_estimate = true}}},
    {COMMAND_AGENT_TIMEOUT, .agent_timeout = {TEXT("h2"), TEXT("a"), .last_seen_wall_ms = 5}},
    {COMMAND_AGENT_TIMEOUT, .agent_timeout = {TEXT("h3"), TEXT("a"), .forgets = true}},
    {COMMAND_PUT_DRAIN, .put_drain = {TEXT("h1"), TEXT("ops"), TEXT("reboot"), 0}},
    {COMMAND_PUT_DRAIN, .put_drain = {TEXT("h4"), TEXT("ops"), TEXT("reboot"), 5000}},
    {COMMAND_DELETE_DRAIN, .delete_drain = {TEXT("h5")}},
    {COMMAND_FORGET_HOST, .forget_host = {TEXT("h5")}},
    {COMMAND_DELETE_TIMETABLE, .delete_timetable = {TEXT("db.b"), TEXT("h1"), .agent = TEXT("a")}},
    {COMMAND_PUT_NOTIFIER, .put_notifier = {TEXT("n"), .quota_prefixes = TEXT("n*"), .max_schedules = 3}},
    {COMMAND_ACQUIRE,
     .acquire = {TEXT("n"), TEXT("h1"), .idempotency_key = TEXT("k"), .has_ttl = true, .ttl_ms = 9000}},
    {COMMAND_PUT_NOTIFIER, .put_notifier = {TEXT("n"), 1, TEXT("{}"), .bound_holder = TEXT("h1")}},
};
#define N_COMMANDS _Countof(commands)

static void the_commands_keep_their_bytes(void **state)
{
    struct fixture *f = *state;
    struct entry entry = {.rules_version = RULES_VERSION_FLEET, .commands = commands, .n_commands = N_COMMANDS};
    struct buffer again;
    buffer_init(&again);
    entry_encode(&entry, &f->body);
    assert_golden("entry_fleet", buffer_slice(&f->body));
    assert_int_equal(entry_decode(buffer_slice(&f->body), &f->sample_arena, &entry, nullptr), ERROR_NONE);
    entry_encode(&entry, &again);
    assert_slice_equal(buffer_slice(&again), buffer_slice(&f->body));
    buffer_close(&again);
}

static void the_details_of_a_report_keep_their_bytes(void **state)
{
    struct fixture *f = *state;
    struct command newer[] = {commands[1], commands[3]};
    newer[0].heartbeat.report.definitions = slice_of("0123abcd");
    newer[0].heartbeat.report.rejection = slice_of("f:1: unknown key");
    newer[0].heartbeat.report.instance = 7;
    newer[0].heartbeat.is_displaced = newer[0].heartbeat.keeps_report = true;
    newer[1].put_timetable.declaration.has_expected_every = true;
    struct entry entry = {.rules_version = 6, .commands = newer, .n_commands = 2};
    entry_encode(&entry, &f->body);
    assert_golden("entry_reports", buffer_slice(&f->body));
    assert_int_equal(entry_decode(buffer_slice(&f->body), &f->sample_arena, &entry, nullptr), ERROR_NONE);
    assert_slice_equal(entry.commands[0].heartbeat.report.definitions, slice_of("0123abcd"));
}

static void causes_keep_their_bytes(void **state)
{
    struct fixture *f = *state;
    struct command newer[] = {commands[1],
                              {COMMAND_ACQUIRE, .acquire = {.schedule_id = slice_of("a"),
                                                            .holder = slice_of("h"),
                                                            .idempotency_key = slice_of("k"),
                                                            .decline = FIRING_REASON_DECLINED,
                                                            .has_stage_failed = true}}};
    newer[0].heartbeat.report.rejection = slice_of("too many");
    newer[0].heartbeat.report.rejection_kind = REJECTION_OVER_LIMIT;
    struct entry entry = {.rules_version = RULES_VERSION_CAUSES, .commands = newer, .n_commands = 2};
    entry_encode(&entry, &f->body);
    assert_golden("entry_causes", buffer_slice(&f->body));
    assert_int_equal(entry_decode(buffer_slice(&f->body), &f->sample_arena, &entry, nullptr), ERROR_NONE);
}

static void host_facts_keep_their_bytes(void **state)
{
    struct fixture *f = *state;
    struct command newer[] = {commands[1], {COMMAND_PUT_NODE, .put_node = {TEXT("n1"), TEXT("boot")}}};
    newer[0].heartbeat.report.boot_id = slice_of("boot");
    newer[0].heartbeat.report.warnings = slice_of("db.a no program\n");
    struct entry entry = {.rules_version = 7, .commands = newer, .n_commands = 2};
    entry_encode(&entry, &f->body);
    assert_golden("entry_host_facts", buffer_slice(&f->body));
    assert_int_equal(entry_decode(buffer_slice(&f->body), &f->sample_arena, &entry, nullptr), ERROR_NONE);
}

static void the_prefixes_of_a_rejection_survive_the_log(void **state)
{
    struct fixture *f = *state;
    struct command newer = commands[1];
    newer.heartbeat.report.rejection = slice_of("a.yaml:1: invalid YAML");
    newer.heartbeat.report.rejection_prefixes = slice_of("db.*web.*");
    struct entry entry = {.rules_version = 8, .commands = &newer, .n_commands = 1};
    entry_encode(&entry, &f->body);
    assert_int_equal(entry_decode(buffer_slice(&f->body), &f->sample_arena, &entry, nullptr), ERROR_NONE);
    assert_true(slice_equal(entry.commands[0].heartbeat.report.rejection_prefixes, slice_of("db.*web.*")));
}

static struct lock_table *table_of_commands(void)
{
    struct lock_table *table = lock_table_open();
    const struct apply_context context = {.index = 3, .now_ms = 1000, .wall_ms = 1767225600000};
    struct outcome outcome;
    lock_table_advance(table, &context);
    lock_table_apply(table, &context, &(struct command){COMMAND_RULES, .rules = {RULES_VERSION_FLEET}}, &outcome);
    for (size_t i = 0; i < N_COMMANDS; i++) {
        struct command command = commands[i];
        if (command.kind == COMMAND_PUT_TIMETABLE) {
            command.put_timetable.facts.declared_hash =
                timetable_instants_hash(&command.put_timetable.declaration.definition);
        }
        lock_table_apply(table, &context, &command, &outcome);
    }
    assert_int_equal(outcome.code, OUTCOME_DONE);
    return table;
}

static void a_snapshot_keeps_all_of_it(void **state)
{
    struct fixture *f = *state;
    struct lock_table *table = table_of_commands();
    struct lock_table *copy = lock_table_open();
    struct lock_table_snapshot *snapshot = lock_table_take_snapshot(table);
    struct snapshot_encoder *encoder = snapshot_encoder_open(snapshot);
    struct snapshot_decoder *decoder = snapshot_decoder_open(copy);
    assert_int_equal(lock_table_snapshot_fleet_items(snapshot), 5);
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

static void a_frame_has_a_bounded_number_of_agents(void **state)
{
    struct fixture *f = *state;
    static const uint64_t keys[LIMIT_AGENTS];
    assert_true(fixture_round_trip(f, &(struct frame){.kind = FRAME_SEEN, .seen = {keys, LIMIT_AGENTS}}));
    assert_uint_in_range(f->body.len, 8 * LIMIT_AGENTS, LIMIT_FRAME_SEEN_BYTES);
    buffer_append(&f->body, (const uint8_t[9]){0x09}, 9);
    assert_false(fixture_decode(f, FRAME_SEEN, buffer_slice(&f->body)));
}

/* Whether a report with `count` equal reasons of these lengths is accepted. */
static bool health_is_accepted(struct fixture *f, uint32_t count, size_t code_len, size_t text_len)
{
    uint8_t letters[LIMIT_HEALTH_TEXT_BYTES + 1];
    memset(letters, 'a', sizeof letters);
    Wire__HealthReason reason = WIRE__HEALTH_REASON__INIT;
    reason.code = wire_fixed(letters, code_len);
    reason.has_node = true;
    reason.node = wire_fixed(letters, LIMIT_NAME_BYTES);
    reason.text = wire_fixed(letters, text_len);
    reason.alert_after_ms = UINT32_MAX;
    reason.has_verb = reason.has_host = reason.has_action_job = reason.has_action_host = reason.has_action_node = true;
    reason.verb = reason.code;
    reason.host = reason.action_job = reason.action_host = reason.action_node = reason.node;
    Wire__HealthReason *reasons[LIMIT_HEALTH_REASONS + 1];
    for (size_t i = 0; i < count; i++) {
        reasons[i] = &reason;
    }
    Wire__Health health = WIRE__HEALTH__INIT;
    health.n_reasons = health.count = count;
    health.reasons = reasons;
    buffer_clear(&f->body);
    wire_append(&health.base, &f->body);
    assert_uint_in_range(f->body.len, 1, LIMIT_FRAME_HEALTH_BYTES);
    return fixture_decode(f, FRAME_HEALTH, buffer_slice(&f->body));
}

static void a_health_report_is_bounded(void **state)
{
    struct fixture *f = *state;
    assert_true(health_is_accepted(f, 0, 1, 1));
    assert_true(health_is_accepted(f, LIMIT_HEALTH_REASONS, LIMIT_PROBLEM_CODE_BYTES, LIMIT_HEALTH_TEXT_BYTES));
    assert_false(health_is_accepted(f, LIMIT_HEALTH_REASONS + 1, 1, 1));
    assert_false(health_is_accepted(f, 1, LIMIT_PROBLEM_CODE_BYTES + 1, 1));
    assert_false(health_is_accepted(f, 1, 1, LIMIT_HEALTH_TEXT_BYTES + 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_commands_keep_their_bytes, fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(the_details_of_a_report_keep_their_bytes, fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(causes_keep_their_bytes, fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(host_facts_keep_their_bytes, fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(the_prefixes_of_a_rejection_survive_the_log, fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(a_snapshot_keeps_all_of_it, fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(a_frame_has_a_bounded_number_of_agents, fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(a_health_report_is_bounded, fixture_setup, fixture_teardown),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
