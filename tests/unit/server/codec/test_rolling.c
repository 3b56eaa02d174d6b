/* Constraints, declines, stops, reruns, halts, stages, reboots and sides in entries, frames and snapshots. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "codec/snapshot.h"
#include "core/model/feature_version.h"
#include "fixture.h"

#define NOW_S      1767225600
#define TEXT(text) {.base = (const uint8_t *)(text), .len = sizeof(text) - 1}
#define HOURLY     .declaration.definition = {.every_ms = 3600000, .timezone = TEXT("UTC"), .max_attempts = 1}
#define MEMBER                                                                                                         \
    .has_constraints = true,                                                                                           \
    .constraints = {TEXT("j"), TEXT("ring"), .pause_ms = 9, .parallel = PARALLEL_ALL, .halts = true}
#define ASKS(id, host)                                                                                                 \
    TEXT(id), TEXT(host), .occurrence = TEXT("trigger-1"), .idempotency_key = TEXT("k"), .has_ttl = true,              \
        .ttl_ms = 90000

static const struct command rolling_commands[] = {
    {COMMAND_PUT_TIMETABLE, .put_timetable = {TEXT("j@a"), TEXT("a"), HOURLY, MEMBER}},
    {COMMAND_PUT_TIMETABLE, .put_timetable = {TEXT("j@b"), TEXT("b"), HOURLY, MEMBER}},
    {COMMAND_PUT_TIMETABLE,
     .put_timetable = {TEXT("c"), TEXT("a"), HOURLY, .has_constraints = true, .constraints.after = TEXT("j\nk\n")}},
    {COMMAND_PUT_TIMETABLE, .put_timetable = {TEXT("k"), TEXT("a"), HOURLY, .has_constraints = true}},
    {COMMAND_TRIGGER, .trigger = {TEXT("j"), TEXT("k"), .rerun_of_s = NOW_S - 7200, .is_forced = true}},
    {COMMAND_ACQUIRE, .acquire = {ASKS("j@b", "b"), .knows_reruns = true, .decline = FIRING_REASON_DECLINED,
                                  .decline_message = TEXT("primary")}},
    {COMMAND_ACQUIRE, .acquire = {ASKS("j@a", "a"), MEMBER, .knows_reruns = true}},
    {COMMAND_REVOKE, .revoke = {TEXT("j@a"), TEXT("ops"), TEXT("why"), .is_stop = true}},
    {COMMAND_RELEASE, .release = {TEXT("j@a"), 2, .has_outcome = true, .outcome = RUN_FAILED}},
    {COMMAND_ACQUIRE, .acquire = {ASKS("c", "a"), .parents = {7, NOW_S, {0, NOW_S - 60}}}},
    {COMMAND_RELEASE,
     .release = {TEXT("c"), 9, .has_outcome = true, .outcome = RUN_ABANDONED, .report.failure = FIRING_REASON_SKIPPED}},
    {COMMAND_RESUME, .resume.schedule_id = TEXT("k")},
};

#define REPORTS                                                                                                        \
    .has_constraints = true, .constraints = {TEXT("j"),                                                                \
                                             .parallel = 100,                                                          \
                                             .parallel_is_percent = true,                                              \
                                             .halts = true,                                                            \
                                             .max_failures = 10,                                                       \
                                             .max_failures_is_percent = true,                                          \
                                             .reboots = true,                                                          \
                                             .staging = STAGING_REPORTED}
#define STAGED                                                                                                         \
    .has_constraints = true, .constraints = {TEXT("j"), .parallel = 1, .staging = STAGING_FIXED, .stage = LIMIT_STAGE}

static const struct command round_commands[] = {
    {COMMAND_PUT_TIMETABLE, .put_timetable = {TEXT("j@a"), TEXT("a"), HOURLY, REPORTS}},
    {COMMAND_PUT_TIMETABLE, .put_timetable = {TEXT("j@b"), TEXT("b"), HOURLY, STAGED}},
    {COMMAND_TRIGGER, .trigger = {TEXT("j"), .idempotency_key = TEXT("k")}},
    {COMMAND_ACQUIRE, .acquire = {ASKS("j@a", "a"), REPORTS, .has_stage = true, .stage = 3, .wait_age = WAIT_BRIEF}},
    {COMMAND_ACQUIRE, .acquire = {ASKS("j@b", "b"), .wait_age = WAIT_LONG}},
    {COMMAND_ACQUIRE, .acquire = {ASKS("c", "a")}},
    {COMMAND_RENEW, .renew = {TEXT("j@a"), 2, .phase = PHASE_REBOOTING}},
    {COMMAND_RELEASE,
     .release = {TEXT("c"), 3, .has_outcome = true, .outcome = RUN_FAILED, .report.failure = FIRING_REASON_UNVERIFIED}},
    {COMMAND_ACQUIRE, .acquire = {ASKS("j@b", "b"), REPORTS, .has_stage = true}},
    {COMMAND_RESUME, .resume = {TEXT("j"), TEXT("a")}},
    {COMMAND_REVOKE, .revoke = {TEXT("j@b"), TEXT("ops"), TEXT("why"), .is_stop = true}},
    {COMMAND_TRIGGER, .trigger = {TEXT("j"), TEXT("l"), .is_for_remaining = true}},
    {COMMAND_TRIGGER, .trigger = {TEXT("j"), TEXT("m"), .is_for_remaining = true}},
    {COMMAND_TRIGGER, .trigger = {TEXT("j@b"), .idempotency_key = TEXT("n")}},
};

static const struct command script_commands[] = {
    {COMMAND_PUT_TIMETABLE, .put_timetable = {TEXT("c"), TEXT("a"), HOURLY}},
    {COMMAND_TRIGGER, .trigger = {TEXT("c"), .idempotency_key = TEXT("k")}},
    {COMMAND_ACQUIRE, .acquire = {TEXT("c"), TEXT("a"), .idempotency_key = TEXT("k"), .has_ttl = true, .ttl_ms = 90000,
                                  .wants_firing = true, .lets_expire = true}},
};

/* Two hosts that declare different times ask for two firings each, in turns. */
#define ASKS_EVERY(host, period_s, instant, at_s)                                                                      \
    TEXT("c"), TEXT(host), .occurrence = TEXT(instant), .idempotency_key = TEXT(instant), .has_ttl = true,             \
        .ttl_ms = 90000,                                                                                               \
        .declaration =                                                                                                 \
            &(const struct declaration){                                                                               \
                .definition = {.every_ms = (period_s) * 1000L, .timezone = TEXT("UTC"), .max_attempts = 1}},           \
        .facts.hash = 1, .facts.own = {NOW_S + (at_s) - (period_s), NOW_S + (at_s), NOW_S + (at_s) + (period_s)}

static const struct command side_commands[] = {
    {COMMAND_ACQUIRE, .acquire = {ASKS_EVERY("a", 60, "2026-01-01T00:01:00Z", 60)}},
    {COMMAND_ACQUIRE,
     .acquire = {ASKS_EVERY("b", 90, "2026-01-01T00:01:30Z", 90), .facts.gap = {7, NOW_S, NOW_S + 60, NOW_S + 120}}},
    {COMMAND_ACQUIRE, .acquire = {ASKS_EVERY("a", 60, "2026-01-01T00:02:00Z", 120)}},
    {COMMAND_ACQUIRE, .acquire = {ASKS_EVERY("b", 90, "2026-01-01T00:03:00Z", 180)}},
    {COMMAND_DELETE_TIMETABLE, .delete_timetable = {TEXT("c"), .holder = TEXT("a")}},
};

/* The second trigger is not needed, and the third joins the first. */
static const struct command seen_commands[] = {
    {COMMAND_PUT_TIMETABLE, .put_timetable = {TEXT("c"), TEXT("a"), HOURLY}},
    {COMMAND_TRIGGER, .trigger = {TEXT("c"), TEXT("k"), .has_seen = true}},
    {COMMAND_TRIGGER, .trigger = {TEXT("c"), TEXT("l"), .has_seen = true}},
    {COMMAND_TRIGGER, .trigger = {TEXT("c"), TEXT("m"), .has_seen = true, .seen_token = 1}},
};

/* The commands of one feature version, and their golden files. */
struct script {
    uint32_t rules_version;
    const struct command *commands;
    size_t n_commands;
    const char *entry_file;
    const char *snapshot_file;
};

static const struct script scripts[] = {
    {RULES_VERSION_ROLLING, rolling_commands, _Countof(rolling_commands), "entry_rolling", "chunks_rolling"},
    {RULES_VERSION_ROUNDS, round_commands, _Countof(round_commands), "entry_rounds", "chunks_rounds"},
    {RULES_VERSION_PLANNED_EXPIRY, script_commands, _Countof(script_commands), "entry_scripts", "chunks_scripts"},
    {RULES_VERSION_SIDES, side_commands, _Countof(side_commands), "entry_sides", "chunks_sides"},
    {12, seen_commands, _Countof(seen_commands), "entry_seen", "chunks_seen"},
};
#define N_SCRIPTS _Countof(scripts)

static void the_commands_keep_their_bytes(void **state)
{
    struct fixture *f = *state;
    for (const struct script *script = scripts; script < scripts + N_SCRIPTS; script++) {
        const struct entry entry = {
            .rules_version = script->rules_version, .commands = script->commands, .n_commands = script->n_commands};
        buffer_clear(&f->body);
        entry_encode(&entry, &f->body);
        assert_golden(script->entry_file, buffer_slice(&f->body));
        for (size_t i = 0; i < script->n_commands; i++) {
            assert_true(fixture_command_is_taken(f, script->commands[i]));
        }
    }
}

static void malformed_commands_are_not_sent(void **state)
{
    static const struct acquire_command wrong[] = {
        {ASKS("c", "a"), .has_constraints = true, .constraints.job = TEXT("a b")},
        {ASKS("c", "a"), .has_constraints = true, .constraints.group = TEXT("")},
        {ASKS("c", "a"), .has_constraints = true, .constraints.after = TEXT("a\nb")},
        {ASKS("c", "a"), .has_constraints = true, .constraints.after = TEXT("1\n2\n3\n4\n5\n6\n7\n8\n9\n")},
        {ASKS("c", "a"), .decline = FIRING_REASON_HALTED},
        {ASKS("c", "a"), .decline_message = TEXT("why")},
        {ASKS("c", "a"), .decline = FIRING_REASON_SKIPPED, .decline_message = TEXT("\xff")},
        {ASKS("c", "a"), .parents = {7, NOW_S, {[LIMIT_PARENTS - 1] = INT64_MAX}}},
        {ASKS("c", "a"), .has_stage = true, .stage = LIMIT_STAGE + 1},
        {ASKS("c", "a"), .wait_age = WAIT_LONG + 1},
    };
    for (size_t i = 0; i < _Countof(wrong); i++) {
        assert_false(fixture_command_is_taken(*state, (struct command){COMMAND_ACQUIRE, .acquire = wrong[i]}));
    }
    assert_false(fixture_command_is_taken(
        *state, (struct command){COMMAND_TRIGGER, .trigger = {TEXT("j"), TEXT("k"), .rerun_of_s = INT64_MIN}}));
    assert_false(fixture_command_is_taken(
        *state, (struct command){COMMAND_RENEW, .renew = {TEXT("j"), 1, .phase = PHASE_REBOOTING + 1}}));
    assert_false(
        fixture_command_is_taken(*state, (struct command){COMMAND_RESUME, .resume = {TEXT("j"), TEXT("a b")}}));
}

static void an_unknown_obstacle_is_refused(void **state)
{
    assert_true(fixture_decode_outcome(*state, "\x08\x0b\x92\x01\x02\x58\x02", 7));
    assert_false(fixture_decode_outcome(*state, "\x08\x0b\x92\x01\x02\x58\x0e", 7));
}

/* Applies the script's commands to a new table, and checks that each outcome survives a round trip through a frame. */
static struct lock_table *table_of_commands(struct fixture *f, const struct script *script)
{
    struct lock_table *table = lock_table_open();
    const struct apply_context context = {
        .index = 3, .now_ms = 1000, .wall_ms = NOW_S * INT64_C(1000), .wall_is_agreed = true};
    struct frame_operation_result result = {.status = OPERATION_APPLIED};
    const struct frame frame = {FRAME_OUTCOMES, .outcomes = {.results = &result, .n_results = 1}};
    lock_table_advance(table, &context);
    lock_table_apply(table, &context, &(struct command){COMMAND_RULES, .rules = {script->rules_version}},
                     &result.outcome);
    struct apply_context next = context;
    next.index++;
    lock_table_advance(table, &next);
    for (size_t i = 0; i < script->n_commands; i++) {
        struct command command = script->commands[i];
        if (command.kind == COMMAND_PUT_TIMETABLE) {
            command.put_timetable.facts.declared_hash =
                timetable_instants_hash(&command.put_timetable.declaration.definition);
        } else if (command.kind == COMMAND_ACQUIRE && command.acquire.declaration != nullptr) {
            command.acquire.facts.declared_hash = timetable_instants_hash(&command.acquire.declaration->definition);
        }
        lock_table_apply(table, &next, &command, &result.outcome);
        assert_true(fixture_round_trip(f, &frame));
        assert_frame_equal(&frame, &f->frame);
    }
    return table;
}

/* In the golden file each chunk is preceded by its length, which is the format that the fuzzer reads. */
static void assert_snapshot_is_complete(struct fixture *f, const struct script *script)
{
    struct lock_table *table = table_of_commands(f, script);
    struct lock_table *copy = lock_table_open();
    struct lock_table_snapshot *snapshot = lock_table_take_snapshot(table);
    struct snapshot_encoder *encoder = snapshot_encoder_open(snapshot);
    struct snapshot_decoder *decoder = snapshot_decoder_open(copy);
    struct buffer chunks;
    buffer_init(&chunks);
    while (snapshot_encoder_next(encoder, &f->body)) {
        assert_int_equal(snapshot_decoder_chunk(decoder, buffer_slice(&f->body), nullptr), ERROR_NONE);
        buffer_append(&chunks, (const uint8_t[]){(uint8_t)f->body.len, (uint8_t)(f->body.len >> 8)}, 2);
        buffer_append(&chunks, f->body.base, f->body.len);
    }
    assert_int_equal(snapshot_decoder_finish(decoder, nullptr), ERROR_NONE);
    assert_golden(script->snapshot_file, buffer_slice(&chunks));
    buffer_close(&chunks);
    snapshot_encoder_close(encoder);
    snapshot_decoder_close(decoder);
    lock_table_release_snapshot(table, snapshot);
    lock_table_check(copy);
    const struct digest128 digests[] = {lock_table_digest(table), lock_table_digest(copy)};
    assert_true(digest128_equal(&digests[0], &digests[1]));
    lock_table_close(table);
    lock_table_close(copy);
}

static void outcomes_and_a_snapshot_keep_all_of_it(void **state)
{
    for (size_t i = 0; i < N_SCRIPTS; i++) {
        assert_snapshot_is_complete(*state, &scripts[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_commands_keep_their_bytes, fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(malformed_commands_are_not_sent, fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(an_unknown_obstacle_is_refused, fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(outcomes_and_a_snapshot_keep_all_of_it, fixture_setup, fixture_teardown),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
