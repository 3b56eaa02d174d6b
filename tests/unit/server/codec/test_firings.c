/* Timetables and firings in commands and outcomes: their limits, and compatibility with members of 0.3.0. Their golden
 * bytes, truncations and altered bytes are tested in test_entry.c and test_frame.c. */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "fixture.h"

#define DECODE(f, outcome) fixture_decode_outcome(f, outcome, sizeof(outcome) - 1)

static struct command sample_of(struct fixture *f, enum command_kind kind)
{
    struct entry entry;
    sample_firings_entry(&f->sample_arena, &entry);
    size_t i = entry.n_commands - 1;
    while (entry.commands[i].kind != kind) {
        i--;
    }
    return entry.commands[i];
}

static void a_definition_has_bounded_texts(void **state)
{
    struct fixture *f = *state;
    struct command command = sample_of(f, COMMAND_PUT_TIMETABLE);
    struct timetable_definition *definition = &command.put_timetable.declaration.definition;
    for (size_t over = 0; over < 2; over++) {
        definition->cron = sample_long(&f->sample_arena, LIMIT_CRON_BYTES + over);
        definition->timezone = slice_of("UTC");
        assert_int_equal(fixture_command_is_taken(f, command), over == 0);
        definition->cron = slice_of("@daily");
        definition->timezone = sample_long(&f->sample_arena, LIMIT_TIMEZONE_BYTES + over);
        assert_int_equal(fixture_command_is_taken(f, command), over == 0);
    }
    definition->timezone = slice_of("\xff");
    assert_false(fixture_command_is_taken(f, command));
}

static void a_definition_out_of_range_does_not_stop_its_acquire(void **state)
{
    struct fixture *f = *state;
    struct command command = sample_of(f, COMMAND_ACQUIRE);
    command.acquire.declaration = &(struct declaration){.definition = {.every_ms = UINT64_MAX}};
    assert_true(fixture_command_is_taken(f, command));
}

static void an_acquire_does_not_contradict_itself(void **state)
{
    struct fixture *f = *state;
    const struct command good = sample_of(f, COMMAND_ACQUIRE);
    struct command command = good;
    command.acquire.is_endless = true;
    assert_false(fixture_command_is_taken(f, command));
    command = good;
    command.acquire.wants_firing = true;
    command.acquire.occurrence = slice_of("x");
    assert_false(fixture_command_is_taken(f, command));
    command = good;
    command.acquire.declaration = &(struct declaration){.is_admin = true};
    assert_false(fixture_command_is_taken(f, command));
    command = good;
    command.acquire.facts.next_s = INT64_MAX;
    assert_false(fixture_command_is_taken(f, command));
}

static void a_tick_has_a_bounded_number_of_instants(void **state)
{
    struct fixture *f = *state;
    int64_t instants_s[LIMIT_TICK_INSTANTS + 1] = {0};
    struct command command = sample_of(f, COMMAND_TICK);
    command.tick.instants_s = instants_s;
    command.tick.n_instants = LIMIT_TICK_INSTANTS;
    assert_true(fixture_command_is_taken(f, command));
    command.tick.n_instants++;
    assert_false(fixture_command_is_taken(f, command));
    command.tick.n_instants = 1;
    instants_s[0] = INT64_MIN;
    assert_false(fixture_command_is_taken(f, command));
}

static void expect_survives_the_log(struct fixture *f, const struct command *command)
{
    struct entry entry;
    buffer_clear(&f->body);
    entry_encode(&(struct entry){.commands = command, .n_commands = 1}, &f->body);
    assert_int_equal(entry_decode(buffer_slice(&f->body), &f->sample_arena, &entry, nullptr), ERROR_NONE);
    assert_command_equal(&entry.commands[0], command);
}

static void local_times_survive_the_log(void **state)
{
    struct fixture *f = *state;
    static const int64_t locals_s[] = {1803873600, 1803873660};
    struct command commands[] = {sample_of(f, COMMAND_TICK), sample_of(f, COMMAND_ACQUIRE)};
    commands[0].tick.locals_s = locals_s;
    commands[1].acquire.facts.local_s = locals_s[0];
    for (size_t i = 0; i < 2; i++) {
        expect_survives_the_log(f, &commands[i]);
    }
}

static void own_firings_and_gaps_survive_the_log(void **state)
{
    struct fixture *f = *state;
    struct command commands[] = {sample_of(f, COMMAND_ACQUIRE), sample_of(f, COMMAND_ACQUIRE)};
    commands[0].acquire.facts.own = (struct own_firing){0, 1803873600, FIRING_NEVER_S};
    commands[1].acquire.facts.gap = (struct firing_gap){UINT64_MAX, 0, 1803873600, FIRING_NEVER_S};
    for (size_t i = 0; i < 2; i++) {
        expect_survives_the_log(f, &commands[i]);
    }
    commands[0].acquire.facts.own.previous_s = INT64_MIN;
    assert_false(fixture_command_is_taken(f, commands[0]));
    commands[1].acquire.facts.gap.end_s = INT64_MAX;
    assert_false(fixture_command_is_taken(f, commands[1]));
}

static void a_frame_has_a_bounded_number_of_zones(void **state)
{
    struct fixture *f = *state;
    static const uint64_t numbers[LIMIT_COMPARED_ZONES];
    const struct frame frame = {.kind = FRAME_ZONES,
                                .zones = {.keys = numbers, .digests = numbers, .n_zones = LIMIT_COMPARED_ZONES}};
    static const uint8_t one_more[2][9] = {{0x11}, {0x19}}; /* one extra key; one extra digest */
    struct buffer body;
    buffer_init(&body);
    frame_encode(&frame, &body);
    assert_uint_in_range(body.len, 16 * LIMIT_COMPARED_ZONES, LIMIT_FRAME_ZONES_BYTES);
    assert_true(fixture_decode(f, FRAME_ZONES, buffer_slice(&body)));
    for (size_t i = 0; i < 2; i++) {
        buffer_append(&body, one_more[i], sizeof one_more[i]);
        assert_false(fixture_decode(f, FRAME_ZONES, buffer_slice(&body)));
    }
    buffer_close(&body);
}

static void a_report_has_a_bounded_message_and_a_reason_of_failure(void **state)
{
    struct fixture *f = *state;
    struct command command = sample_of(f, COMMAND_RELEASE);
    command.release.report.message = sample_long(&f->sample_arena, LIMIT_REASON_BYTES);
    assert_true(fixture_command_is_taken(f, command));
    command.release.report.message = sample_long(&f->sample_arena, LIMIT_REASON_BYTES + 1);
    assert_false(fixture_command_is_taken(f, command));
    command.release.report = (struct run_report){.failure = FIRING_REASON_FROZEN};
    assert_false(fixture_command_is_taken(f, command));
}

/* Facts without a hash don't raise the command's feature version above 1, so a member of 0.3.0 may have to decode
 * it. */
static void facts_without_a_hash_leave_no_bytes(void **state)
{
    struct command command = {
        .kind = COMMAND_ACQUIRE,
        .acquire = {.schedule_id = slice_of("s"), .holder = slice_of("h"), .idempotency_key = slice_of("k")}};
    struct entry_commands plain = {0};
    struct entry_commands stale = {0};
    (void)state;
    assert_true(entry_commands_add(&plain, &command));
    command.acquire.facts =
        (struct firing_facts){.declared_hash = 1, .declared_next_s = 2, .instant_s = 3, .is_planned = true};
    assert_true(entry_commands_add(&stale, &command));
    assert_int_equal(stale.rules_version, 1);
    assert_slice_equal(buffer_slice(&plain.bytes), buffer_slice(&stale.bytes));
    buffer_close(&plain.bytes);
    buffer_close(&stale.bytes);
}

static void only_a_timetable_that_can_be_rendered_is_sent(void **state)
{
    struct fixture *f = *state;
    struct timetable_view *view = sample_timetable_view(&f->sample_arena);
    const struct timetable_view good = *view;
    const struct outcome outcome = {.timetable = view};
    assert_true(fixture_outcome_is_sent(&outcome));
    view->last_firing.record.planned_s = FIRING_NEVER_S;
    assert_false(fixture_outcome_is_sent(&outcome));
    *view = good;
    view->triggers[0].record.state = (enum firing_state)(FIRING_MISSED + 1);
    assert_false(fixture_outcome_is_sent(&outcome));
    *view = good;
    view->last_problem.record.reason = (enum firing_reason)FIRING_REASONS;
    assert_false(fixture_outcome_is_sent(&outcome));
    *view = good;
    view->declarers[0].name = slice_of("a b");
    assert_false(fixture_outcome_is_sent(&outcome));
    *view = good;
    view->plan.definition.max_attempts = 0;
    assert_false(fixture_outcome_is_sent(&outcome));
}

#define CONFLICTS_8 "\x52\0\x52\0\x52\0\x52\0\x52\0\x52\0\x52\0\x52\0"

static void hostile_notes_are_refused(void **state)
{
    struct fixture *f = *state;
    assert_true(DECODE(f, "\x08\1\x92\1\2\x48\6"));
    assert_false(DECODE(f, "\x08\1\x92\1\2\x48\7"));   /* an unknown status */
    assert_false(DECODE(f, "\x08\1\x92\1\3\xf8\1\1")); /* an unknown field */
    assert_true(DECODE(f, "\x08\1\x92\1\x20" CONFLICTS_8 CONFLICTS_8));
    assert_false(DECODE(f, "\x08\1\x92\1\x22" CONFLICTS_8 CONFLICTS_8 "\x52\0"));
}

/* Returns whether the decoder accepts a hand-written outcome whose timetable has `n` copies of the list item. */
static bool is_taken_with(struct fixture *f, struct slice item, size_t n)
{
    static const char head[] = "\x0a\1s\x12\x0a\x10\xe8\7\x1a\3UTC\x30\1\x19\1\0\0\0\0\0\0\0\x20\0\x28\0";
    struct buffer body = {0};
    buffer_append(&body, head, sizeof head - 1);
    for (size_t i = 0; i < n; i++) {
        buffer_append_slice(&body, item);
    }
    struct frame frame = {.kind = FRAME_OUTCOMES};
    buffer_clear(&f->body);
    frame_encode(&frame, &f->body);
    /* The headers of the enclosing result, outcome and timetable. Each length takes two bytes. */
    const uint8_t wrap[] = {0x1a,
                            (uint8_t)((body.len + 20) | 0x80),
                            (uint8_t)((body.len + 20) >> 7),
                            0x09,
                            1,
                            0,
                            0,
                            0,
                            0,
                            0,
                            0,
                            0,
                            0x10,
                            1,
                            0x1a,
                            (uint8_t)((body.len + 6) | 0x80),
                            (uint8_t)((body.len + 6) >> 7),
                            0x08,
                            1,
                            0x9a,
                            1,
                            (uint8_t)(body.len | 0x80),
                            (uint8_t)(body.len >> 7)};
    buffer_append(&f->body, wrap, sizeof wrap);
    buffer_append_slice(&f->body, buffer_slice(&body));
    buffer_close(&body);
    return fixture_decode(f, FRAME_OUTCOMES, buffer_slice(&f->body));
}

static void lists_of_a_timetable_are_bounded(void **state)
{
    static const uint8_t declarer[] = {0x3a, 4, 0x0a, 0, 0x10, 0};
    static const uint8_t trigger[] = {0x62, 11, 0x0a, 1, 's', 0x12, 6, 0x08, 0, 0x20, 0, 0x38, 0};
    struct fixture *f = *state;
    for (size_t over = 0; over < 2; over++) {
        assert_int_equal(is_taken_with(f, (struct slice){declarer, sizeof declarer}, LIMIT_DECLARERS + over),
                         over == 0);
        assert_int_equal(is_taken_with(f, (struct slice){trigger, sizeof trigger}, LIMIT_TRIGGERS + over), over == 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)
        TEST(a_definition_has_bounded_texts),
        TEST(a_definition_out_of_range_does_not_stop_its_acquire),
        TEST(an_acquire_does_not_contradict_itself),
        TEST(a_tick_has_a_bounded_number_of_instants),
        TEST(local_times_survive_the_log),
        TEST(own_firings_and_gaps_survive_the_log),
        TEST(a_frame_has_a_bounded_number_of_zones),
        TEST(a_report_has_a_bounded_message_and_a_reason_of_failure),
        TEST(facts_without_a_hash_leave_no_bytes),
        TEST(only_a_timetable_that_can_be_rendered_is_sent),
        TEST(hostile_notes_are_refused),
        TEST(lists_of_a_timetable_are_bounded),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
