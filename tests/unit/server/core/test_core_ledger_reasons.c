/* What an abandoned grant, a late refusal, a drain and a paused parent do to the reason of a firing that never started. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "core/ledger/settle.h"
#include "core/ledger/view.h"
#include "core/model/feature_version.h"
#include "core/store/draft.h"
#include "firings.h"

#define WINDOW_S 20

static const struct timetable_definition hourly = {.every_ms = HOUR_MS, .window_ms = WINDOW_S * (uint64_t)1000};

enum ending { LAPSES, GIVEN_BACK, CONFIRMED_AND_GIVEN_BACK, REPORTS_EXIT_CODE, REPORTS_MESSAGE, ENDINGS };

static bool is_reported(enum ending ending)
{
    return ending == REPORTS_EXIT_CODE || ending == REPORTS_MESSAGE;
}

static uint64_t grant(struct fixture *f, enum ending ending)
{
    uint64_t token = firings_grant(f, (struct firing_ask){.is_provisional = true});
    if (ending != LAPSES && ending != GIVEN_BACK) {
        expect_code(fixture_renew(f, "job", token, 0), OUTCOME_DONE);
        expect_ledger(f, "0 running");
    }
    return token;
}

static void abandon(struct fixture *f, uint64_t token, enum ending ending)
{
    if (ending == LAPSES) {
        f->now_ms += LIMIT_PROVISIONAL_MS;
        expect_code(fixture_renew(f, "job", token, 0), OUTCOME_LOCK_LOST);
        return;
    }
    const struct run_report report = {.has_exit_code = ending == REPORTS_EXIT_CODE,
                                      .exit_code = ending == REPORTS_EXIT_CODE ? 127 : 0,
                                      .message = slice_of(ending == REPORTS_MESSAGE ? "no such user" : nullptr)};
    expect_code(firings_report(f, token, RUN_ABANDONED, report), OUTCOME_DONE);
}

/* The first tick after an outage that began before the firing and has just ended. */
static void tick_after_outage(struct fixture *f)
{
    int64_t instants_s[LIMIT_TICK_INSTANTS];
    struct command command = firings_tick_command(f, instants_s);
    command.tick.outage_from_ms = (T0_S - 1) * 1000LL;
    command.tick.outage_to_ms = firings_wall_ms(f);
    assert_false(fixture_apply(f, &command)->repeated);
}

static void expect_one_miss_by_outage(struct fixture *f)
{
    firings_tick_at(f, 60);
    expect_ledger(f, "0 missed service_down");
    expect_firing_events("missed 0 service_down");
    fixture_close(f);
}

static void a_late_grant_leaves_the_record_as_it_was(void **state)
{
    (void)state;
    struct fixture f;
    for (enum ending ending = 0; ending < ENDINGS; ending++) {
        for (int is_closed = 0; is_closed <= 1; is_closed++) {
            firings_open_with(&f, hourly);
            firings_at(&f, is_closed ? WINDOW_S + 2 : WINDOW_S);
            tick_after_outage(&f);
            abandon(&f, grant(&f, ending), ending);
            expect_ledger(&f, is_closed ? "0 missed service_down" : "0 open service_down");
            expect_one_miss_by_outage(&f);
        }
    }
}

static void a_late_grant_before_the_tick_does_not_hide_the_outage(void **state)
{
    (void)state;
    struct fixture f;
    for (enum ending ending = 0; ending < ENDINGS; ending++) {
        for (int ends_first = 0; ends_first <= 1; ends_first++) {
            firings_open_with(&f, hourly);
            firings_at(&f, WINDOW_S + 10);
            uint64_t token = grant(&f, ending);
            if (ends_first) {
                abandon(&f, token, ending);
            }
            tick_after_outage(&f);
            if (!ends_first) {
                abandon(&f, token, ending);
            }
            expect_one_miss_by_outage(&f);
        }
    }
}

static void only_a_report_replaces_a_pending_reason(void **state)
{
    (void)state;
    struct fixture f;
    for (enum ending ending = 0; ending < ENDINGS; ending++) {
        firings_open_with(&f, hourly);
        firings_at(&f, 2);
        tick_after_outage(&f);
        abandon(&f, grant(&f, ending), ending);
        expect_ledger(&f, is_reported(ending) ? "0 open could_not_start" : "0 open service_down");
        fixture_close(&f);
    }
}

static void a_returned_grant_leaves_the_reason_as_it_was(void **state)
{
    (void)state;
    struct fixture f;
    const struct run_report returned = {.failure = FIRING_REASON_RETURNED, .message = slice_of("not its turn")};
    for (int was_down = 0; was_down <= 1; was_down++) {
        firings_open_with(&f, hourly);
        if (was_down) {
            firings_at(&f, 2);
            tick_after_outage(&f);
        }
        uint64_t token = grant(&f, GIVEN_BACK);
        expect_code(firings_report(&f, token, RUN_SUCCEEDED, returned), OUTCOME_INVALID_FIELD);
        expect_code(firings_report(&f, token, RUN_ABANDONED, returned), OUTCOME_DONE);
        expect_ledger(&f, was_down ? "0 open service_down" : "0 open nobody_asked");
        firings_tick_at(&f, 60);
        expect_firing_events(was_down ? "missed 0 service_down" : "missed 0 nobody_asked");
        fixture_close(&f);
    }
}

static void a_grant_that_has_lapsed_cannot_be_returned(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, hourly);
    uint64_t token = grant(&f, LAPSES);
    abandon(&f, token, LAPSES);
    const struct run_report returned = {.failure = FIRING_REASON_RETURNED};
    assert_true(firings_report(&f, token, RUN_ABANDONED, returned)->repeated);
    expect_ledger(&f, "0 open could_not_start");
    fixture_close(&f);
}

/* Cluster time stands still without a leader, and the wall clock goes on. */
static void an_outage_after_the_grant_is_the_reason_if_it_outlasts_the_window(void **state)
{
    (void)state;
    struct fixture f;
    for (int64_t outage_s = WINDOW_S - 1; outage_s <= WINDOW_S; outage_s++) {
        firings_open_with(&f, hourly);
        firings_tick_at(&f, 0);
        uint64_t token = grant(&f, LAPSES);
        f.wall_ahead_ms += outage_s * 1000;
        abandon(&f, token, LAPSES);
        expect_firing_events(outage_s < WINDOW_S ? "missed 0 could_not_start" : "missed 0 service_down");
        fixture_close(&f);
    }
}

static void a_refusal_after_the_window_is_no_reason(void **state)
{
    (void)state;
    struct fixture f;
    for (uint32_t version = RULES_VERSION_FIRINGS; version <= RULES_VERSION_KEPT_REASONS; version++) {
        firings_open_under(&f, version, hourly);
        firings_at(&f, WINDOW_S);
        tick_after_outage(&f);
        (void)firings_grant(&f, (struct firing_ask){.occurrence = "manual"});
        expect_code(firings_acquire(&f, (struct firing_ask){.holder = "h2"}), OUTCOME_LOCK_HELD);
        expect_ledger(&f, version == RULES_VERSION_FIRINGS ? "0 open previous_running" : "0 open service_down");
        fixture_close(&f);
    }
}

static void under_version_4_every_abandoned_grant_is_could_not_start(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_under(&f, RULES_VERSION_FIRINGS, hourly);
    firings_at(&f, WINDOW_S + 2);
    tick_after_outage(&f);
    abandon(&f, grant(&f, CONFIRMED_AND_GIVEN_BACK), CONFIRMED_AND_GIVEN_BACK);
    expect_firing_events("missed 0 service_down, missed 0 could_not_start");
    fixture_close(&f);
}

/* ---- a drain after a pause ---- */

static void a_drain_replaces_a_pause_only_while_the_hosts_wait_for_the_firing(void **state)
{
    (void)state;
    static const struct {
        uint64_t last_request_within_ms; /* not 0: `if_blocked: skip` */
        int64_t asks_at_s;
        const char *ledger;
    } cases[] = {{0, WINDOW_S - 1, "0 open drained"}, {0, WINDOW_S, "0 open frozen"}, {MINUTE_MS, 1, "0 open frozen"}};
    const struct put_drain_command drain = {slice_of("h1"), slice_of("ops"), slice_of("why"), 0};
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct fixture f;
        const struct declaration declaration = {.definition = every(hourly),
                                                .has_expected_every = true,
                                                .info.last_request_within_ms = cases[i].last_request_within_ms};
        firings_open(&f);
        expect_code(firings_put(&f, "h1", declaration), OUTCOME_DONE);
        expect_code(fixture_put_freeze(&f, "job", HOUR_MS), OUTCOME_DONE);
        firings_tick_at(&f, 0);
        expect_code(fixture_delete_freeze(&f, "job"), OUTCOME_DONE);
        expect_code(fixture_apply(&f, &(struct command){COMMAND_PUT_DRAIN, .put_drain = drain}), OUTCOME_DONE);
        firings_at(&f, cases[i].asks_at_s);
        expect_code(firings_acquire(&f, (struct firing_ask){0}), OUTCOME_DRAINED);
        expect_ledger(&f, cases[i].ledger);
        fixture_close(&f);
    }
}

/* ---- paused parents ---- */

static void a_paused_parent_does_not_explain_a_firing_from_before_the_parent_existed(void **state)
{
    (void)state;
    struct fixture f;
    for (int is_newer = 0; is_newer <= 1; is_newer++) {
        firings_open(&f);
        firings_add_job(&f, "job", hourly, slice_of("parent\n"));
        expect_code(fixture_put_freeze(&f, "parent", HOUR_MS), OUTCOME_DONE);
        firings_at(&f, is_newer ? 1 : -1);
        firings_add_job(&f, "parent", hourly, slice_of(nullptr));
        firings_tick_at(&f, 2);
        expect_ledger(&f, is_newer ? "0 open nobody_asked" : "0 open frozen");
        fixture_close(&f);
    }
}

static void a_cycle_through_the_job_does_not_hide_its_paused_parent(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    firings_add_job(&f, "job", hourly, slice_of("cycle\nparent\n"));
    firings_add_job(&f, "cycle", hourly, slice_of("job\n"));
    firings_add_job(&f, "parent", hourly, slice_of(nullptr));
    expect_code(fixture_put_freeze(&f, "parent", HOUR_MS), OUTCOME_DONE);
    firings_tick_at(&f, 0);
    expect_ledger(&f, "0 open frozen");
    expect_text(firings_record(&f, 0).message, "parent was paused");
    fixture_close(&f);
}

#define OWN_PAUSE    nullptr
#define PARENT_PAUSE "parent was paused"

/* Refuses the draft's firing at `position` for a pause. Returns whether the draft has changed. */
static bool refuse_for_pause(struct fixture *f, size_t position, const char *message)
{
    char name[FIRING_NAME_BYTES];
    const struct occurrence_key key =
        occurrence_key_of(firing_name(&f->table->draft.firings[position], name), f->table->numbers.rules_version);
    const struct firing_request request = {.key = &key, .holder = slice_of("h1"), .message = slice_of(message)};
    return firing_note_refusal(f->table, &request, FIRING_REASON_FROZEN);
}

static bool has_paused_parent(const struct fixture *f, size_t position)
{
    return firing_has_paused_parent(&f->table->draft, &f->table->draft.firings[position]);
}

static void the_message_of_a_paused_firing_follows_its_last_refusal(void **state)
{
    (void)state;
    struct fixture f;
    for (uint32_t version = RULES_VERSION_PAUSE_NOTES - 1; version <= RULES_VERSION_PAUSE_NOTES; version++) {
        bool follows = version == RULES_VERSION_PAUSE_NOTES;
        firings_open_under(&f, version, hourly);
        firings_tick_at(&f, 0);
        (void)table_open_draft(f.table, slice_of("job"));
        assert_false(has_paused_parent(&f, 0));
        assert_true(refuse_for_pause(&f, 0, PARENT_PAUSE));
        assert_false(refuse_for_pause(&f, 0, PARENT_PAUSE));
        assert_int_equal(refuse_for_pause(&f, 0, OWN_PAUSE), follows);
        assert_false(refuse_for_pause(&f, 0, OWN_PAUSE));
        assert_int_equal(has_paused_parent(&f, 0), !follows);
        assert_int_equal(refuse_for_pause(&f, 0, PARENT_PAUSE), follows);
        assert_true(has_paused_parent(&f, 0));
        fixture_close(&f);
    }
}

/* Each change costs a log entry, and the hosts repeat their requests for as long as they wait. */
static void firings_that_wait_for_a_paused_parent_do_not_take_turns_at_the_message(void **state)
{
    (void)state;
    struct fixture f;
    firings_open_with(&f, hourly);
    firings_tick_at(&f, 0);
    firings_at(&f, 1);
    expect_code(firings_trigger(&f, "first"), OUTCOME_DONE);
    expect_code(firings_trigger(&f, "second"), OUTCOME_DONE);
    (void)table_open_draft(f.table, slice_of("job"));
    for (size_t i = 0; i < 3; i++) {
        assert_true(refuse_for_pause(&f, i, PARENT_PAUSE));
    }
    assert_true(refuse_for_pause(&f, 0, PARENT_PAUSE));
    for (size_t i = 0; i < 3; i++) {
        assert_false(refuse_for_pause(&f, i, PARENT_PAUSE));
        assert_int_equal(has_paused_parent(&f, i), i == 0);
    }
    fixture_close(&f);
}

static void a_refusal_whose_message_has_no_room_changes_nothing(void **state)
{
    (void)state;
    struct fixture f;
    for (uint32_t version = RULES_VERSION_UNSTORED_NOTES - 1; version <= RULES_VERSION_UNSTORED_NOTES; version++) {
        firings_open_under(&f, version, hourly);
        firings_tick_at(&f, 0);
        (void)table_open_draft(f.table, slice_of("job"));
        assert_true(refuse_for_pause(&f, 0, OWN_PAUSE));
        uint64_t state_bytes = f.table->state_bytes;
        f.table->state_bytes = LIMIT_STATE_BYTES;
        assert_int_equal(refuse_for_pause(&f, 0, PARENT_PAUSE), version < RULES_VERSION_UNSTORED_NOTES);
        f.table->state_bytes = state_bytes;
        assert_true(refuse_for_pause(&f, 0, PARENT_PAUSE));
        assert_true(has_paused_parent(&f, 0));
        fixture_close(&f);
    }
}

static void the_search_for_a_paused_ancestor_visits_64_jobs(void **state)
{
    (void)state;
    struct fixture f;
    for (unsigned n_ancestors = 64; n_ancestors <= 65; n_ancestors++) {
        char id[16] = "job";
        firings_open(&f);
        for (unsigned i = 1; i <= n_ancestors; i++) {
            char after[16];
            (void)snprintf(after, sizeof after, "up%u\n", i);
            firings_add_job(&f, id, hourly, slice_of(after));
            (void)snprintf(id, sizeof id, "up%u", i);
        }
        firings_add_job(&f, id, hourly, slice_of(nullptr));
        expect_code(fixture_put_freeze(&f, id, HOUR_MS), OUTCOME_DONE);
        firings_tick_at(&f, 0);
        expect_ledger(&f, n_ancestors == 64 ? "0 open frozen" : "0 open nobody_asked");
        fixture_close(&f);
    }
}

/* One tick may open several firings, and so note a paused parent more than once. */
static void a_paused_parent_replaces_the_note_only_if_it_is_the_reason_and_the_state_has_room(void **state)
{
    (void)state;
    static const struct {
        enum firing_reason before;
        bool is_full;
        enum firing_reason after;
        const char *note;
    } cases[] = {{FIRING_REASON_NOBODY_ASKED, false, FIRING_REASON_FROZEN, "b was paused"},
                 {FIRING_REASON_NOBODY_ASKED, true, FIRING_REASON_FROZEN, "a was paused"},
                 {FIRING_REASON_DECLINED, false, FIRING_REASON_DECLINED, "a was paused"}};
    struct fixture f;
    for (size_t i = 0; i < _Countof(cases); i++) {
        firings_open_with(&f, hourly);
        (void)table_open_draft(f.table, slice_of("job"));
        struct firing_image first = firing_new(T0_S, (T0_S + WINDOW_S) * 1000LL);
        struct firing_image second = firing_new(T0_S + 3600, first.window_end_ms + 3600000);
        second.reason = cases[i].before;
        firing_note_paused_parent(f.table, &first, slice_of("a"));
        uint64_t state_bytes = f.table->state_bytes;
        f.table->state_bytes = cases[i].is_full ? LIMIT_STATE_BYTES : state_bytes;
        firing_note_paused_parent(f.table, &second, slice_of("b"));
        f.table->state_bytes = state_bytes;
        assert_int_equal(second.reason, cases[i].after);
        expect_text(f.table->draft.image.timetable.note.message, cases[i].note);
        fixture_close(&f);
    }
}

static void a_refused_ttl_is_recorded_without_its_holder_if_the_state_is_full(void **state)
{
    (void)state;
    struct fixture f;
    for (int is_full = 0; is_full <= 1; is_full++) {
        firings_open_with(&f, hourly);
        firings_tick_at(&f, 0);
        struct command command = firings_acquire_command(&f, (struct firing_ask){.holder = "h2"});
        command.acquire.ttl_ms = 1;
        uint64_t filler = is_full ? LIMIT_STATE_BYTES - f.table->state_bytes : 0;
        f.table->state_bytes += filler;
        lock_table_apply(f.table, &f.context, &command, &f.outcome);
        f.table->state_bytes -= filler;
        lock_table_check(f.table);
        expect_code(&f.outcome, OUTCOME_TTL_TOO_SHORT);
        assert_int_equal(firings_record(&f, 0).record.ttl_refusal, TTL_REFUSAL_TOO_SHORT);
        (void)table_open_draft(f.table, slice_of("job"));
        expect_text(f.table->draft.image.timetable.ttl_refused_holder, is_full ? nullptr : "h2");
        fixture_close(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_late_grant_leaves_the_record_as_it_was),
        cmocka_unit_test(a_late_grant_before_the_tick_does_not_hide_the_outage),
        cmocka_unit_test(only_a_report_replaces_a_pending_reason),
        cmocka_unit_test(a_returned_grant_leaves_the_reason_as_it_was),
        cmocka_unit_test(a_grant_that_has_lapsed_cannot_be_returned),
        cmocka_unit_test(an_outage_after_the_grant_is_the_reason_if_it_outlasts_the_window),
        cmocka_unit_test(a_refusal_after_the_window_is_no_reason),
        cmocka_unit_test(under_version_4_every_abandoned_grant_is_could_not_start),
        cmocka_unit_test(a_drain_replaces_a_pause_only_while_the_hosts_wait_for_the_firing),
        cmocka_unit_test(a_paused_parent_does_not_explain_a_firing_from_before_the_parent_existed),
        cmocka_unit_test(a_cycle_through_the_job_does_not_hide_its_paused_parent),
        cmocka_unit_test(the_message_of_a_paused_firing_follows_its_last_refusal),
        cmocka_unit_test(firings_that_wait_for_a_paused_parent_do_not_take_turns_at_the_message),
        cmocka_unit_test(a_refusal_whose_message_has_no_room_changes_nothing),
        cmocka_unit_test(the_search_for_a_paused_ancestor_visits_64_jobs),
        cmocka_unit_test(a_paused_parent_replaces_the_note_only_if_it_is_the_reason_and_the_state_has_room),
        cmocka_unit_test(a_refused_ttl_is_recorded_without_its_holder_if_the_state_is_full),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
