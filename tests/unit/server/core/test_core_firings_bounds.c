/* The bounds of timetables, ledgers, reports, downtime and non-expiring grants: in loaded images and in commands. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/model/permit.h"
#include "firings.h"
#include "specimen.h"

/* ---- images ---- */

static struct firing_image records[FIRINGS_MAX + 1];
static struct declarer_image declarers[LIMIT_DECLARERS + 1];
static struct side_image sides[LIMIT_SIDES + 1];

/* Indexes into the specimen's ledger (newest first), and into its runs (oldest first). */
enum { TRIGGER, RANGE, SHOWN };
enum { ENDED, LIVE };

static void specimen_open(struct specimen *specimen)
{
    struct fixture *f = &specimen->f;
    struct schedule_image *image = &specimen->image;
    *specimen = (struct specimen){0};
    firings_open_with(f, MINUTELY);
    firings_tick_at(f, 0);
    firings_run(f, 0, RUN_FAILED);
    expect_code(firings_trigger(f, "k"), OUTCOME_DONE);
    (void)fixture_grant(f, (struct ask){.ttl_ms = MINUTE_MS});
    specimen_take(specimen);
    assert_int_equal(image->n_firings, 2);
    records[TRIGGER] = image->firings[0];
    records[TRIGGER].planned_s = records[TRIGGER].first_s = T0_S + 180;
    records[RANGE] = (struct firing_image){.planned_s = T0_S + 120,
                                           .first_s = T0_S + 60,
                                           .count = 2,
                                           .state = FIRING_MISSED,
                                           .reason = FIRING_REASON_FROZEN};
    records[SHOWN] = image->firings[1];
    image->firings = records;
    image->n_firings = 3;
    declarers[0] = declarers[1] = image->timetable.declarers[0];
    image->timetable.declarers = declarers;
}

/* Fills the ledger with `n_ahead` records that are marked is_ahead, followed by `n_others` that are not. */
static int fill_ledger(struct schedule_image *image, size_t n_ahead, size_t n_others)
{
    const struct firing_image model = records[SHOWN];
    image->n_firings = n_ahead + n_others;
    for (size_t i = 0; i < image->n_firings; i++) {
        records[i] = model;
        records[i].planned_s = records[i].first_s = T0_S - 60 * (int64_t)i;
        records[i].is_ahead = i < n_ahead;
    }
    return 0;
}

#define TIMETABLE (image->timetable)
#define DOWNTIME  (specimen->numbers.downtime)
#define NOW_MS    (specimen->numbers.now_ms)
#define UNPLANNED(occurrence, holder)                                                                                  \
    (TIMETABLE.unplanned_occurrence = (occurrence), TIMETABLE.unplanned_holder = (holder))
#define OUTAGE(at, lost) (DOWNTIME.n_outages = 1, DOWNTIME.outages[0] = (struct outage){(at), (lost)})

#define HOSTILE(X)                                                                                                     \
    X(no_attempts, TIMETABLE.definition.max_attempts = 0)                                                              \
    X(negative_cursor, TIMETABLE.next_s = -1)                                                                          \
    X(negative_idle_time, TIMETABLE.idle_since_s = -1)                                                                 \
    X(too_many_declarers, TIMETABLE.n_declarers = LIMIT_DECLARERS + 1)                                                 \
    X(declarer_twice, TIMETABLE.n_declarers = 2)                                                                       \
    X(declarer_too_long, declarers[0].name = long_slice(LIMIT_NAME_BYTES + 1))                                         \
    X(declarer_seen_never, declarers[0].seen_wall_ms = INT64_MAX)                                                      \
    X(time_of_no_change, TIMETABLE.changed_ms = 1)                                                                     \
    X(inherited_never, TIMETABLE.changed_wall_ms = INT64_MAX)                                                          \
    X(changed_in_the_future, (TIMETABLE.has_changed = true, TIMETABLE.changed_ms = NOW_MS + 1))                        \
    X(changed_never, (TIMETABLE.has_changed = true, TIMETABLE.changed_wall_ms = INT64_MAX))                            \
    X(unplanned_holder_alone, UNPLANNED(NOTHING, TEXT("h")))                                                           \
    X(unplanned_occurrence_alone, UNPLANNED(TEXT("o"), NOTHING))                                                       \
    X(unplanned_occurrence_too_long, UNPLANNED(long_slice(LIMIT_OCCURRENCE_BYTES + 1), TEXT("h")))                     \
    X(exit_code_of_no_run, records[RANGE].exit_code = 1)                                                               \
    X(exit_of_no_run, records[RANGE].has_exit_code = true)                                                             \
    X(run_without_holder, records[SHOWN].holder = NOTHING)                                                             \
    X(run_started_never, records[SHOWN].started_wall_ms = INT64_MAX)                                                   \
    X(run_ended_never, records[SHOWN].ended_wall_ms = INT64_MAX)                                                       \
    X(exit_code_without_exit, records[SHOWN].exit_code = 1)                                                            \
    X(open_range, records[RANGE].state = FIRING_OPEN)                                                                  \
    X(empty_range, records[RANGE].count = 0)                                                                           \
    X(endless_range, records[RANGE].count = UINT64_MAX)                                                                \
    X(triggered_range, records[RANGE].trigger = 1)                                                                     \
    X(range_with_key, records[RANGE].trigger_key = 1)                                                                  \
    X(range_ahead, records[RANGE].is_ahead = true)                                                                     \
    X(claimed_range, records[RANGE].is_claimed = true)                                                                 \
    X(missed_twice, records[RANGE].was_missed = true)                                                                  \
    X(key_of_no_trigger, records[SHOWN].trigger_key = 1)                                                               \
    X(future_trigger, records[TRIGGER].trigger = specimen->numbers.next_token)                                         \
    X(trigger_ahead, records[TRIGGER].is_ahead = true)                                                                 \
    X(negative_window, records[SHOWN].window_end_ms = -1)                                                              \
    X(too_many_ahead, fill_ledger(image, LIMIT_AHEAD_FIRINGS + 1, 0))                                                  \
    X(too_many_records, fill_ledger(image, 0, LIMIT_FIRINGS + 1))                                                      \
    X(too_many_of_both, fill_ledger(image, LIMIT_AHEAD_FIRINGS, LIMIT_FIRINGS + 1))                                    \
    X(unconfirmed_failure, runs[ENDED].is_unconfirmed = true)                                                          \
    X(named_without_occurrence, runs[LIVE].is_named = true)                                                            \
    X(report_of_live_run, runs[LIVE].report.has_exit_code = true)                                                      \
    X(empty_message, runs[ENDED].report.message = long_slice(0))                                                       \
    X(message_too_long, runs[ENDED].report.message = long_slice(LIMIT_REASON_BYTES + 1))                               \
    X(reported_code_without_exit, runs[ENDED].report.exit_code = 1)                                                    \
    X(reported_revocation, runs[ENDED].report.failure = FIRING_REASON_REVOKED)                                         \
    X(unknown_outcome, runs[ENDED].outcome = (enum run_outcome)(RUN_ENDED + 1))                                        \
    X(time_of_no_anchor, DOWNTIME = ((struct downtime){.anchor_ms = 1}))                                               \
    X(wall_time_of_no_anchor, DOWNTIME = ((struct downtime){.anchor_wall_ms = 1}))                                     \
    X(outage_without_anchor, DOWNTIME = ((struct downtime){.n_outages = 1}))                                           \
    X(future_anchor, DOWNTIME.anchor_ms = NOW_MS + 1)                                                                  \
    X(anchored_never, DOWNTIME.anchor_wall_ms = INT64_MAX)                                                             \
    X(too_many_outages, DOWNTIME.n_outages = LIMIT_OUTAGES + 1)                                                        \
    X(future_outage, OUTAGE(NOW_MS, OUTAGE_MIN_MS))                                                                    \
    X(outage_too_short, OUTAGE(0, OUTAGE_MIN_MS - 1))                                                                  \
    X(outage_too_long, OUTAGE(0, LIMIT_NUMBER_MAX + 1))
HOSTILE(CHANGE_DEFINE)

static void images_out_of_bounds_are_refused(void **state)
{
    (void)state;
    static const struct change changes[] = {HOSTILE(CHANGE_ROW)};
    expect_hostile(specimen_open, changes, _Countof(changes));
}

/* The specimen has two sides. Further entries of `sides` are copies of the second. */
static void sided_specimen_open(struct specimen *specimen)
{
    *specimen = (struct specimen){0};
    firings_open(&specimen->f);
    firings_ask_as_side(&specimen->f, 30);
    firings_ask_as_side(&specimen->f, 60);
    specimen_take(specimen);
    assert_int_equal(specimen->image.timetable.n_sides, 2);
    for (size_t i = 0; i <= LIMIT_SIDES; i++) {
        sides[i] = specimen->image.timetable.sides[i > 0];
    }
    specimen->image.timetable.sides = sides;
}

#define UNSOUND_SIDES(X)                                                                                               \
    X(too_many_sides, TIMETABLE.n_sides = LIMIT_SIDES + 1)                                                             \
    X(side_without_attempts, sides[1].definition.max_attempts = 0)                                                     \
    X(side_without_holder, sides[1].holder = NOTHING)                                                                  \
    X(side_holder_too_long, sides[1].holder = long_slice(LIMIT_NAME_BYTES + 1))                                        \
    X(side_without_first_firing, sides[1].first_s = 0)                                                                 \
    X(side_asked_before_first, sides[1].first_s = T0_S + 1)                                                            \
    X(side_asked_for_next, sides[1].next_s = T0_S)                                                                     \
    X(side_next_after_never, sides[1].next_s = FIRING_NEVER_S + 1)                                                     \
    X(side_asked_never, sides[1].asked_wall_ms = INT64_MAX)                                                            \
    X(side_alternates_with_itself, sides[1].alternates_with = SIDE_BIT(1))                                             \
    X(side_differs_from_no_side, sides[1].differs_from = SIDE_BIT(2))                                                  \
    X(side_of_unknown_presence, sides[1].presence = (enum side_presence)(SIDE_RETURNED + 1))
UNSOUND_SIDES(CHANGE_DEFINE)

#define SOUND_SIDES(X)                                                                                                 \
    X(all_sides, TIMETABLE.n_sides = LIMIT_SIDES)                                                                      \
    X(side_with_window, sides[1].definition.window_ms = 1000)                                                          \
    X(side_with_longest_holder, sides[1].holder = long_slice(LIMIT_NAME_BYTES))                                        \
    X(side_asked_before, sides[1].first_s = T0_S - 60)                                                                 \
    X(side_asked_later, sides[1].asked_s = T0_S + 59)                                                                  \
    X(side_without_next, sides[1].next_s = FIRING_NEVER_S)                                                             \
    X(side_asked_at_another_time, sides[1].asked_wall_ms = 1)                                                          \
    X(side_alternates, sides[1].alternates_with = SIDE_BIT(0))                                                         \
    X(side_differs, sides[1].differs_from = SIDE_BIT(0))                                                               \
    X(side_has_returned, sides[1].presence = SIDE_RETURNED)
SOUND_SIDES(CHANGE_DEFINE)

static void only_sound_sides_are_loaded(void **state)
{
    (void)state;
    static const struct change unsound[] = {UNSOUND_SIDES(CHANGE_ROW)};
    static const struct change sound[] = {SOUND_SIDES(CHANGE_ROW)};
    expect_hostile(sided_specimen_open, unsound, _Countof(unsound));
    expect_sound(sided_specimen_open, sound, _Countof(sound));
}

static void endless_specimen_open(struct specimen *specimen)
{
    const struct command command = {
        .kind = COMMAND_ACQUIRE,
        .acquire = {.schedule_id = TEXT("job"), .holder = TEXT("h"), .idempotency_key = TEXT("k"), .is_endless = true}};
    *specimen = (struct specimen){0};
    fixture_open_newest(&specimen->f);
    expect_code(fixture_apply(&specimen->f, &command), OUTCOME_DONE);
    specimen_take(specimen);
}

#define NOT_ENDLESS(X)                                                                                                 \
    X(endless_but_revoking, (grants[0].is_revoking = true, runs[0].outcome = RUN_REVOKED, runs[0].ended_ms = NOW_MS))  \
    X(endless_but_unconfirmed, runs[0].is_unconfirmed = true)                                                          \
    X(endless_with_ttl, grants[0].ttl_ms = 1)                                                                          \
    X(endless_with_granted_ttl, grants[0].granted_ttl_ms = 1)                                                          \
    X(endless_with_estimate, grants[0].estimate_ms = 1)                                                                \
    X(endless_with_too_long_a_margin, grants[0].margin_ms = grants[0].max_ttl_ms + 1)                                  \
    X(endless_with_too_long_a_limit, grants[0].max_ttl_ms = LIMIT_TTL_MS + 1)                                          \
    X(endless_from_the_future, grants[0].granted_ms = runs[0].granted_ms = NOW_MS + 1)
NOT_ENDLESS(CHANGE_DEFINE)

static void a_grant_without_a_deadline_has_no_other_terms(void **state)
{
    (void)state;
    static const struct change changes[] = {NOT_ENDLESS(CHANGE_ROW)};
    expect_hostile(endless_specimen_open, changes, _Countof(changes));
}

/* ---- commands ---- */

static void expect_invalid(struct fixture *f, const struct command *command, const char *field)
{
    expect_code(fixture_apply(f, command), OUTCOME_INVALID_FIELD);
    assert_string_equal(f->outcome.field, field);
}

/* Expects a copy of the command `valid`, with `change` applied, to be refused because of `field`. */
#define EXPECT_INVALID(field, change)                                                                                  \
    do {                                                                                                               \
        struct command command = valid;                                                                                \
        (void)(change);                                                                                                \
        expect_invalid(&f, &command, field);                                                                           \
    } while (0)
#define PUT        (command.put_timetable)
#define DEFINITION (PUT.declaration.definition)

static void a_declaration_out_of_bounds_names_the_field(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    const struct command valid = firings_put_command(&f, "h1", (struct declaration){.definition = every(MINUTELY)});
    EXPECT_INVALID("schedule_id", PUT.schedule_id = long_slice(0));
    EXPECT_INVALID("schedule_id", PUT.schedule_id = long_slice(LIMIT_NAME_BYTES + 1));
    EXPECT_INVALID("holder", PUT.holder = long_slice(LIMIT_NAME_BYTES + 1));
    EXPECT_INVALID("cron", (DEFINITION.every_ms = 0, DEFINITION.cron = long_slice(0)));
    EXPECT_INVALID("every_ms", DEFINITION.every_ms = 1500);
    EXPECT_INVALID("every_ms", DEFINITION.every_ms = LIMIT_WINDOW_MS + 1000);
    EXPECT_INVALID("retry_delay_ms", DEFINITION.retry_delay_ms = LIMIT_WINDOW_MS + 1);
    EXPECT_INVALID("timezone", PUT.facts.declared_next_s = -1);
    EXPECT_INVALID("timezone", PUT.facts.declared_next_s = FIRING_NEVER_S + 1);
    expect_code(fixture_apply(&f, &valid), OUTCOME_DONE);
    fixture_close(&f);
}

static void a_trigger_out_of_bounds_is_refused(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    const struct command valid = {.kind = COMMAND_TRIGGER,
                                  .trigger = {.schedule_id = TEXT("job"), .idempotency_key = TEXT("k")}};
    EXPECT_INVALID("idempotency_key", command.trigger.idempotency_key = NOTHING);
    EXPECT_INVALID("idempotency_key", command.trigger.idempotency_key = long_slice(LIMIT_OCCURRENCE_BYTES + 1));
    EXPECT_INVALID("actor", command.trigger.actor = long_slice(LIMIT_NAME_BYTES + 1));
    EXPECT_INVALID("reason", command.trigger.reason = long_slice(LIMIT_REASON_BYTES + 1));
    f.no_growth = true;
    expect_code(fixture_apply(&f, &valid), OUTCOME_CAPACITY);
    f.wall_ahead_ms = -1 - (int64_t)f.now_ms;
    expect_code(fixture_apply(&f, &valid), OUTCOME_NOT_READY);
    f.wall_ahead_ms = FIRING_NEVER_S * 1000 - (int64_t)f.now_ms;
    expect_code(fixture_apply(&f, &valid), OUTCOME_NOT_READY);
    fixture_close(&f);
}

static void an_acquire_with_contradictory_fields_is_refused(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    const struct command valid = firings_acquire_command(&f, (struct firing_ask){.wants_firing = true});
    EXPECT_INVALID("occurrence", command.acquire.occurrence = TEXT("x"));
    EXPECT_INVALID("occurrence", command.acquire.is_endless = true);
    EXPECT_INVALID("provisional", (command.acquire.wants_firing = false, command.acquire.is_endless = true,
                                   command.acquire.is_provisional = true));
    fixture_close(&f);
}

static void an_acquire_cannot_declare_as_an_admin(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    for (int is_admin = 0; is_admin < 2; is_admin++) {
        struct declaration declaration = {.definition = every(MINUTELY), .is_admin = is_admin};
        declaration.definition.is_enforced = !is_admin;
        const struct command command = firings_acquire_command(&f, (struct firing_ask){.declaration = &declaration});
        (void)fixture_apply(&f, &command);
        assert_false(lock_table_plan(f.table, TEXT("job"), &(struct timetable_plan){0}));
        expect_code(fixture_try(&f, "x"), OUTCOME_LOCK_HELD);
        assert_false(lock_table_refuses(f.table, &f.context, &command.acquire, nullptr));
    }
    fixture_close(&f);
}

static void a_lock_token_changes_timetables_but_not_as_an_admin(void **state)
{
    (void)state;
    const struct slice prefix = TEXT("j");
    const struct permit permit = {.role = PERMIT_LOCK, .prefixes = &prefix, .n_prefixes = 1};
    for (int is_admin = 0; is_admin < 2; is_admin++) {
        const struct command commands[] = {
            {.kind = COMMAND_PUT_TIMETABLE,
             .put_timetable = {.schedule_id = TEXT("job"), .holder = TEXT("h"), .declaration.is_admin = is_admin}},
            {.kind = COMMAND_DELETE_TIMETABLE, .delete_timetable = {TEXT("job"), TEXT("h"), .is_admin = is_admin}},
        };
        for (size_t i = 0; i < _Countof(commands); i++) {
            assert_int_equal(permit_refuse(&permit, &commands[i]) != nullptr, is_admin);
        }
    }
}

static void only_the_exact_name_of_a_trigger_runs_it(void **state)
{
    (void)state;
    static const char *const others[] = {"trigger-01", "trigger-1x", "trigger-2", "trigger-18446744073709551617"};
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    expect_code(firings_trigger(&f, "k"), OUTCOME_DONE);
    for (size_t i = 0; i < _Countof(others); i++) {
        (void)fixture_run(&f, others[i], RUN_SUCCEEDED);
        assert_int_equal(firings_record(&f, 0).record.state, FIRING_OPEN);
    }
    (void)fixture_run(&f, "trigger-1", RUN_SUCCEEDED);
    assert_int_equal(firings_record(&f, 0).record.state, FIRING_SUCCEEDED);
    fixture_close(&f);
}

static void a_gap_has_no_more_firings_than_seconds(void **state)
{
    (void)state;
    struct fixture f;
    int64_t instants_s[LIMIT_TICK_INSTANTS];
    firings_open_with(&f, MINUTELY);
    firings_at(&f, 3600);
    struct command command = firings_tick_command(&f, instants_s);
    command.tick.gap_count = 3601;
    assert_true(fixture_apply(&f, &command)->repeated);
    expect_ledger(&f, "");
    fixture_close(&f);
}

static void a_token_that_needs_a_policy_declares_only_under_one(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    struct command command = firings_put_command(&f, "h1", (struct declaration){.definition = every(MINUTELY)});
    PUT.needs_policy = true;
    expect_code(fixture_apply(&f, &command), OUTCOME_FORBIDDEN);
    fixture_slots(&f, 1);
    expect_code(fixture_apply(&f, &command), OUTCOME_DONE);
    fixture_close(&f);
}

static void nothing_out_of_bounds_is_answered_without_an_entry(void **state)
{
    (void)state;
    struct fixture f;
    struct outcome outcome;
    firings_open_with(&f, MINUTELY);
    (void)fixture_take(&f, "other");
    const struct command acquire = firings_acquire_command(&f, (struct firing_ask){.is_bare = true});
    struct apply_context contexts[] = {f.context, f.context, f.context};
    contexts[0].now_ms--;
    contexts[1].now_ms = UINT64_MAX;
    contexts[2].wall_ms = INT64_MAX;
    assert_true(lock_table_refuses(f.table, &f.context, &acquire.acquire, &outcome));
    for (size_t i = 0; i < _Countof(contexts); i++) {
        assert_false(lock_table_refuses(f.table, &contexts[i], &acquire.acquire, &outcome));
    }
    struct command command = firings_put_command(&f, "h1", (struct declaration){.definition = every(MINUTELY)});
    assert_true(lock_table_put_is_unchanged(f.table, &PUT, f.context.wall_ms, &outcome));
    assert_false(lock_table_put_is_unchanged(f.table, &PUT, INT64_MAX, &outcome));
    DEFINITION.max_attempts = 0;
    assert_false(lock_table_put_is_unchanged(f.table, &PUT, f.context.wall_ms, &outcome));
    fixture_close(&f);
}

static void expect_answers_only_itself(struct fixture *f, struct command *command, struct slice *schedule_id)
{
    assert_false(outcome_answers(&(struct outcome){.code = OUTCOME_DONE}, command));
    expect_code(fixture_apply(f, command), OUTCOME_DONE);
    assert_true(outcome_answers(&f->outcome, command));
    *schedule_id = TEXT("other");
    assert_false(outcome_answers(&f->outcome, command));
}

static void an_outcome_of_another_schedule_is_no_answer(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    struct command command = firings_put_command(&f, "h1", (struct declaration){.definition = every(MINUTELY)});
    expect_answers_only_itself(&f, &command, &PUT.schedule_id);
    command = (struct command){.kind = COMMAND_TRIGGER,
                               .trigger = {.schedule_id = TEXT("job"), .idempotency_key = TEXT("k")}};
    expect_answers_only_itself(&f, &command, &command.trigger.schedule_id);
    fixture_close(&f);
}

static void a_refused_acquire_declares_nothing_that_it_may_not(void **state)
{
    (void)state;
    struct fixture f;
    struct outcome outcome;
    const struct declaration declaration = {.definition = every(MINUTELY)};
    firings_open(&f);
    (void)fixture_take(&f, "other");
    struct command command = firings_acquire_command(&f, (struct firing_ask){.declaration = &declaration});
    command.acquire.needs_policy = true;
    expect_code(fixture_apply(&f, &command), OUTCOME_FORBIDDEN);
    command.acquire.needs_policy = false;
    command.acquire.holder = long_slice(0);
    assert_false(lock_table_refuses(f.table, &f.context, &command.acquire, &outcome));
    expect_invalid(&f, &command, "holder");
    assert_false(lock_table_plan(f.table, TEXT("job"), &(struct timetable_plan){0}));
    fixture_close(&f);
}

static void a_token_that_needs_a_policy_learns_nothing_of_a_timetable(void **state)
{
    (void)state;
    struct fixture f;
    struct outcome outcome;
    const struct declaration declaration = {.definition = every(MINUTELY)};
    firings_open_with(&f, MINUTELY);
    struct command command = firings_acquire_command(&f, (struct firing_ask){.declaration = &declaration});
    command.acquire.needs_policy = true;
    assert_true(lock_table_refuses(f.table, &f.context, &command.acquire, &outcome));
    expect_code(&outcome, OUTCOME_FORBIDDEN);
    assert_int_equal(outcome.notes.declaration, DECLARATION_NONE);
    fixture_close(&f);
}

static void the_service_names_no_instant_that_is_not_a_firing(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, MINUTELY);
    struct command command = firings_acquire_command(&f, (struct firing_ask){.wants_firing = true});
    command.acquire.facts.is_planned = false;
    expect_code(fixture_apply(&f, &command), OUTCOME_OUTSIDE_WINDOW);
    assert_int_equal(f.outcome.notes.next_s, T0_S);
    expect_ledger(&f, "");
    fixture_close(&f);
}

static void a_local_time_out_of_range_is_not_recorded(void **state)
{
    (void)state;
    static const int64_t locals_s[] = {-1, FIRING_NEVER_S};
    struct fixture f;
    int64_t instants_s[LIMIT_TICK_INSTANTS];
    firings_open_with(&f, MINUTELY);
    firings_at(&f, 0);
    for (size_t i = 0; i < 2; i++) {
        struct command command = firings_acquire_command(&f, (struct firing_ask){.wants_firing = true});
        command.acquire.facts.local_s = locals_s[i];
        expect_code(fixture_apply(&f, &command), OUTCOME_NOT_READY);
        command = firings_tick_command(&f, instants_s);
        command.tick.locals_s = &locals_s[i];
        assert_true(fixture_apply(&f, &command)->repeated);
    }
    expect_ledger(&f, "");
    fixture_close(&f);
}

/* A tick records `count` missed firings from 0 to 120 s as one range. They then run late, the middle one first. */
static void run_a_range_of(uint64_t count)
{
    struct fixture f;
    int64_t instants_s[LIMIT_TICK_INSTANTS];
    firings_open_with(&f, MINUTELY);
    firings_at(&f, 170);
    struct command command = firings_tick_command(&f, instants_s);
    command.tick.n_instants = 0;
    command.tick.gap_first_s = T0_S;
    command.tick.gap_last_s = T0_S + 120;
    command.tick.gap_count = count;
    assert_false(fixture_apply(&f, &command)->repeated);
    firings_run(&f, 60, RUN_SUCCEEDED);
    firings_run(&f, 120, RUN_SUCCEEDED);
    firings_run(&f, 0, RUN_SUCCEEDED);
    expect_ledger(&f, "120 succeeded, 60 succeeded, 0 succeeded");
    fixture_close(&f);
}

static void a_range_is_gone_when_all_its_firings_have_run(void **state)
{
    (void)state;
    run_a_range_of(3);
    run_a_range_of(4);
}

static void an_enforced_timetable_names_no_grant_without_a_deadline(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, (struct timetable_definition){.is_enforced = true});
    struct command command = firings_acquire_command(&f, (struct firing_ask){.is_bare = true});
    command.acquire.is_endless = true;
    command.acquire.has_ttl = false;
    command.acquire.ttl_ms = 0;
    expect_code(fixture_apply(&f, &command), OUTCOME_DONE);
    expect_ledger(&f, "");
    fixture_close(&f);
}

static void a_purge_reports_a_timetable_only_if_there_was_one(void **state)
{
    (void)state;
    struct fixture f;
    const struct command purge = {.kind = COMMAND_PURGE_SCHEDULE, .purge_schedule.schedule_id = TEXT("job")};
    firings_open_with(&f, MINUTELY);
    expect_code(fixture_apply(&f, &purge), OUTCOME_DONE);
    expect_firing_events("timetable gone");
    fixture_slots(&f, 1);
    expect_code(fixture_apply(&f, &purge), OUTCOME_DONE);
    expect_firing_events("");
    fixture_close(&f);
}

static void an_older_feature_version_refuses_without_notes(void **state)
{
    (void)state;
    struct fixture f;
    struct outcome outcome;
    fixture_open(&f);
    f.wall_is_agreed = true;
    (void)fixture_take(&f, "other");
    const struct command command = firings_acquire_command(&f, (struct firing_ask){.occurrence = "x"});
    assert_true(lock_table_refuses(f.table, &f.context, &command.acquire, &outcome));
    expect_code(&outcome, OUTCOME_LOCK_HELD);
    assert_false(outcome.notes.has_attempts_left);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(images_out_of_bounds_are_refused),
        cmocka_unit_test(only_sound_sides_are_loaded),
        cmocka_unit_test(a_declaration_out_of_bounds_names_the_field),
        cmocka_unit_test(a_trigger_out_of_bounds_is_refused),
        cmocka_unit_test(an_acquire_with_contradictory_fields_is_refused),
        cmocka_unit_test(an_acquire_cannot_declare_as_an_admin),
        cmocka_unit_test(a_lock_token_changes_timetables_but_not_as_an_admin),
        cmocka_unit_test(a_grant_without_a_deadline_has_no_other_terms),
        cmocka_unit_test(only_the_exact_name_of_a_trigger_runs_it),
        cmocka_unit_test(a_gap_has_no_more_firings_than_seconds),
        cmocka_unit_test(a_token_that_needs_a_policy_declares_only_under_one),
        cmocka_unit_test(nothing_out_of_bounds_is_answered_without_an_entry),
        cmocka_unit_test(an_outcome_of_another_schedule_is_no_answer),
        cmocka_unit_test(a_refused_acquire_declares_nothing_that_it_may_not),
        cmocka_unit_test(a_token_that_needs_a_policy_learns_nothing_of_a_timetable),
        cmocka_unit_test(a_local_time_out_of_range_is_not_recorded),
        cmocka_unit_test(the_service_names_no_instant_that_is_not_a_firing),
        cmocka_unit_test(a_range_is_gone_when_all_its_firings_have_run),
        cmocka_unit_test(an_enforced_timetable_names_no_grant_without_a_deadline),
        cmocka_unit_test(a_purge_reports_a_timetable_only_if_there_was_one),
        cmocka_unit_test(an_older_feature_version_refuses_without_notes),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
