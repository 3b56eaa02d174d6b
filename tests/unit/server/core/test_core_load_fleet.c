/* Snapshots with agents, drains, halts and other fields of feature versions 5 to 8 that no command would produce are
 * refused. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "core/model/wall_end.h"
#include "core/store/table.h"
#include "firings.h"
#include "specimen.h"

#define LONG_NAME long_slice(LIMIT_NAME_BYTES + 1)
#define BAD_WALL  INT64_MAX

/* ---- schedules ---- */

static struct declarer_image declarer;
static struct firing_image record;

/* Opens a specimen at feature version 4 that has a timetable and a failed trigger. */
static void open_old(struct specimen *specimen)
{
    char name[FIRING_NAME_BYTES];
    firings_open_under(&specimen->f, RULES_VERSION_FIRINGS, MINUTELY);
    (void)firing_name(&firings_trigger(&specimen->f, "key")->firing->record, name);
    (void)fixture_run(&specimen->f, name, RUN_FAILED);
    specimen_take(specimen);
    declarer = specimen->image.timetable.declarers[0];
    record = specimen->image.firings[0];
    specimen->image.timetable.declarers = &declarer;
    specimen->image.firings = &record;
}

#define HALT ((struct halt_image){.holder = TEXT("h1"), .token = 1, .reason = FIRING_REASON_EXIT_CODE})
#define NOTE ((struct refusal_note){.message = TEXT("busy"), .planned_s = T0_S, .reason = FIRING_REASON_DECLINED})

static void open_new(struct specimen *specimen)
{
    open_old(specimen);
    specimen->numbers.rules_version = rules_version_newest();
}

static void open_halted(struct specimen *specimen)
{
    open_new(specimen);
    specimen->image.rolling.halt = HALT;
    specimen->image.timetable.note = NOTE;
}

#define UNSOUND(X)                                                                                                     \
    X(state_of_no_notifier, image->notifier_state = TEXT("{}"))                                                        \
    X(long_state, (image->is_notifier = true, image->notifier_state = long_slice(LIMIT_NOTIFIER_BYTES + 1)))           \
    X(long_source, image->timetable.info.source = LONG_NAME)                                                           \
    X(long_description, image->timetable.info.description = long_slice(LIMIT_REASON_BYTES + 1))                        \
    X(long_estimate, image->timetable.info.estimate_ms = LIMIT_TTL_MS + 1)                                             \
    X(long_expectation, image->timetable.info.expected_every_ms = LIMIT_NUMBER_MAX + 1)                                \
    X(late_expectation, (image->timetable.info.expected_every_ms = 1, image->timetable.expected_wall_ms = BAD_WALL))   \
    X(time_of_no_expectation, image->timetable.expected_wall_ms = 1)                                                   \
    X(late_first_request, image->timetable.info.first_request_within_ms = LIMIT_NUMBER_MAX + 1)                        \
    X(late_last_request, image->timetable.info.last_request_within_ms = LIMIT_NUMBER_MAX + 1)                          \
    X(partly_unlisted, image->timetable.unlisted = long_slice(1))                                                      \
    X(many_unlisted, image->timetable.unlisted = long_slice(DRAFT_UNLISTED_BYTES + UNLISTED_BYTES))                    \
    X(early_loss, image->timetable.hostless_wall_ms = -1)                                                              \
    X(late_loss, image->timetable.hostless_wall_ms = BAD_WALL)                                                         \
    X(instant_of_no_note, image->timetable.note.planned_s = 1)                                                         \
    X(trigger_of_no_note, image->timetable.note.trigger = 1)                                                           \
    X(reason_of_no_note, image->timetable.note.reason = FIRING_REASON_DECLINED)                                        \
    X(cause_of_no_note, image->timetable.note.cause.has_stage_failed = true)                                           \
    X(forced_instant, (record.is_forced = true, record.trigger = record.trigger_key = 0))                              \
    X(missed_success, (record.was_missed = true, record.state = FIRING_SUCCEEDED, record.reason = FIRING_REASON_NONE)) \
    X(open_without_reason, (record.state = FIRING_OPEN, record.reason = FIRING_REASON_NONE))                           \
    X(exit_code_of_no_run,                                                                                             \
      record = ((struct firing_image){                                                                                 \
          .count = 1, .reason = FIRING_REASON_FROZEN, .state = FIRING_OPEN, .has_exit_code = true}))                   \
    X(end_of_no_run, (record.token = 0, record.holder = NOTHING, record.started_wall_ms = 0))                          \
    X(holder_of_no_run, record.token = 0)                                                                              \
    X(start_of_no_run, (record.token = 0, record.holder = NOTHING))                                                    \
    X(unreported_exit_code, (record.token = 0, record.holder = NOTHING,                                                \
                             record.started_wall_ms = record.ended_wall_ms = 0, record.exit_code = 1))                 \
    X(first_of_no_instant, record.first_s = -1)                                                                        \
    X(last_of_no_instant, record.planned_s = -1)                                                                       \
    X(rerun_of_no_instant, record.rerun_of_s = -1)                                                                     \
    X(holder_of_no_halt, image->rolling.halt.holder = TEXT("h1"))                                                      \
    X(group_of_no_halt, image->rolling.halt.group = TEXT("g"))                                                         \
    X(time_of_no_halt, image->rolling.halt.since_wall_ms = 1)                                                          \
    X(reason_of_no_halt, image->rolling.halt.reason = FIRING_REASON_EXIT_CODE)                                         \
    X(member_of_no_job, image->rolling.participation = PARTICIPATION_ACTIVE)                                           \
    X(parallel_of_no_job, image->rolling.constraints.parallel = 1)                                                     \
    X(pause_of_no_job, image->rolling.constraints.pause_ms = 1)                                                        \
    X(halts_of_no_job, image->rolling.constraints.halts = true)                                                        \
    X(own_job, image->rolling.constraints.job = TEXT("job"))                                                           \
    X(other_job, image->rolling.constraints.job = TEXT("x"))                                                           \
    X(prefix_as_job, image->rolling.constraints.job = TEXT("j"))                                                       \
    X(long_group, image->rolling.constraints.group = LONG_NAME)                                                        \
    X(missing_group, image->rolling.constraints.group = TEXT("g"))                                                     \
    X(no_parents, image->rolling.constraints.after = TEXT(""))                                                         \
    X(empty_parent, image->rolling.constraints.after = TEXT("\n"))                                                     \
    X(own_parent, image->rolling.constraints.after = TEXT("job\n"))                                                    \
    X(unended_parent, image->rolling.constraints.after = TEXT("a\nb"))                                                 \
    X(long_pause, image->rolling.pause_end_ms = specimen->numbers.now_ms + LIMIT_TTL_MS + 1)                           \
    X(group_of_no_pause, image->rolling.pause_group = TEXT("g"))                                                       \
    X(long_pause_group, (image->rolling.pause_end_ms = 1, image->rolling.pause_group = LONG_NAME))
UNSOUND(CHANGE_DEFINE)

#define UNSOUND_HALTED(X)                                                                                              \
    X(halt_without_runs, image->n_runs = 0)                                                                            \
    X(halt_token, image->rolling.halt.token = specimen->numbers.next_token)                                            \
    X(halt_holder, image->rolling.halt.holder = NOTHING)                                                               \
    X(halt_group, image->rolling.halt.group = LONG_NAME)                                                               \
    X(halt_time, image->rolling.halt.since_wall_ms = BAD_WALL)                                                         \
    X(halt_reason, image->rolling.halt.reason = FIRING_REASON_FROZEN)                                                  \
    X(note_message, image->timetable.note.message = TEXT(""))                                                          \
    X(note_host, image->timetable.note.cause.halting_host = LONG_NAME)                                                 \
    X(note_time, image->timetable.note.wall_ms = BAD_WALL)                                                             \
    X(note_instant, image->timetable.note.planned_s = -1)                                                              \
    X(note_trigger, image->timetable.note.trigger = specimen->numbers.next_token)                                      \
    X(note_reason, image->timetable.note.reason = FIRING_REASON_EXIT_CODE)
UNSOUND_HALTED(CHANGE_DEFINE)

static void unsound_schedules_are_refused(void **state)
{
    (void)state;
    static const struct change unsound[] = {UNSOUND(CHANGE_ROW)};
    static const struct change halted[] = {UNSOUND_HALTED(CHANGE_ROW)};
    expect_hostile(open_new, unsound, _Countof(unsound));
    expect_hostile(open_halted, halted, _Countof(halted));
}

/* ---- agents, job lists and drains ---- */

static struct lock_table *table;
static struct drain_image drain;
static struct job_list_image list;
static struct agent_image agent;
static struct action_image action;
static struct node_image node;
static struct removal_image removal;
static struct planned_pause plan;

static bool load(enum fleet_item_kind kind)
{
    const struct fleet_item items[] = {{FLEET_DRAIN, .drain = drain},       {FLEET_JOB_LIST, .list = list},
                                       {FLEET_AGENT, .agent = agent},       {FLEET_ACTION, .action = action},
                                       {FLEET_NODE, .node = node},          {FLEET_REMOVAL, .removal = removal},
                                       {FLEET_PLANNED_PAUSE, .pause = plan}};
    return lock_table_load_fleet_item(table, &items[kind]) == ERROR_NONE;
}

/* Resets the table and the items to valid values, and loads the kinds of item that come before `kind`. */
static void load_until(enum fleet_item_kind kind)
{
    const struct table_image numbers = {
        .rules_version = rules_version_newest(), .now_ms = 10, .next_token = 1, .next_member_id = 1};
    lock_table_close(table);
    table = lock_table_open();
    assert_int_equal(lock_table_load_table(table, &numbers), ERROR_NONE);
    drain = (struct drain_image){TEXT("h2"), TEXT("ops"), TEXT("why"), .ttl_ms = 5, .deadline_ms = 15};
    list = (struct job_list_image){.jobs = TEXT("job\n")};
    agent = (struct agent_image){TEXT("h1"),
                                 TEXT("a"),
                                 TEXT("1"),
                                 TEXT(""),
                                 .forget_after_ms = 1000,
                                 .jobs_hash = job_lines_hash(list.jobs, list.definitions)};
    action = (struct action_image){.kind = ACTION_ACK,
                                   .subject = TEXT("job"),
                                   .origin = {TEXT("ops"), .reason = TEXT("why")},
                                   .at_ms = 10,
                                   .causes = long_slice(ACK_CAUSE_BYTES)};
    node = (struct node_image){.name = TEXT("n1"), .boot_id = TEXT("x"), .host = TEXT("h1")};
    removal = (struct removal_image){TEXT("old"), TEXT("h1"), 1};
    plan = (struct planned_pause){TEXT("job"), TEXT("ops"), TEXT("why"), .start_s = T0_S, .ttl_ms = 1000};
    for (enum fleet_item_kind before = FLEET_DRAIN; before < kind; before++) {
        assert_true(load(before));
    }
}

#define expect_refused(kind, change) (load_until(kind), (void)(change), assert_false(load(kind)))

/* Expects an item to be refused at its limit. The macro raises the table's counter instead of loading that many
 * items. */
#define expect_bounded(kind, counter, limit)                                                                           \
    (expect_refused(kind, (counter) += (limit)), (counter) -= (limit), assert_true(load(kind)))

/* Returns `before`, an overlong name and `after`, concatenated. */
static struct slice around_long_name(const char *before, const char *after)
{
    static char text[2 * LIMIT_NAME_BYTES];
    (void)snprintf(text, sizeof text, "%s%.*s%s", before, SLICE_PRINT(LONG_NAME), after);
    return slice_of(text);
}

static struct slice numbered_lines(size_t n)
{
    static char text[8 * (LIMIT_AGENT_JOBS + 2)];
    for (size_t i = 0; i < n; i++) {
        (void)snprintf(text + 8 * i, 9, "%05zu x\n", i % 100000);
    }
    return slice_of(text);
}

static void unsound_drains_are_refused(void **state)
{
    (void)state;
    expect_refused(FLEET_DRAIN, drain.host = TEXT(""));
    expect_refused(FLEET_DRAIN, drain.host = LONG_NAME);
    expect_refused(FLEET_DRAIN, drain.actor = TEXT(""));
    expect_refused(FLEET_DRAIN, drain.actor = LONG_NAME);
    expect_refused(FLEET_DRAIN, drain.reason = TEXT(""));
    expect_refused(FLEET_DRAIN, drain.reason = long_slice(LIMIT_REASON_BYTES + 1));
    expect_refused(FLEET_DRAIN, drain.ttl_ms = LIMIT_FREEZE_MS + 1);
    expect_refused(FLEET_DRAIN, drain.ttl_ms = 0);
    expect_refused(FLEET_DRAIN, drain.deadline_ms = 10);
    expect_refused(FLEET_DRAIN, drain.deadline_ms = 16);
    expect_refused(FLEET_DRAIN, drain.created_wall_ms = BAD_WALL);
    expect_refused(FLEET_DRAIN, load(FLEET_DRAIN));
    expect_refused(FLEET_DRAIN, load(FLEET_JOB_LIST));
    expect_bounded(FLEET_DRAIN, table->fleet.drains.count, LIMIT_DRAINS);
    expect_bounded(FLEET_DRAIN, table->state_bytes, LIMIT_STATE_BYTES);
}

static void unsound_job_lists_are_refused(void **state)
{
    (void)state;
    expect_refused(FLEET_JOB_LIST, list.jobs = NOTHING);
    expect_refused(FLEET_JOB_LIST, list.jobs = long_slice(LIMIT_AGENT_JOBS_BYTES + 1));
    expect_refused(FLEET_JOB_LIST, list.jobs = TEXT("\n"));
    expect_refused(FLEET_JOB_LIST, list.jobs = TEXT("b\na\n"));
    expect_refused(FLEET_JOB_LIST, list.jobs = TEXT("a\nb"));
    expect_refused(FLEET_JOB_LIST, list.jobs = around_long_name("", "\n"));
    expect_refused(FLEET_JOB_LIST, list.jobs = numbered_lines(LIMIT_AGENT_JOBS + 1));
    expect_refused(FLEET_JOB_LIST, list.definitions = TEXT("09a/"));
    expect_refused(FLEET_JOB_LIST, list.definitions = TEXT("09a:"));
    expect_refused(FLEET_JOB_LIST, list.definitions = TEXT("09ag"));
    expect_refused(FLEET_JOB_LIST, list.definitions = TEXT("09a"));
    expect_refused(FLEET_JOB_LIST, list.jobs = list.definitions = TEXT(""));
    expect_refused(FLEET_JOB_LIST, list.lost_wall_ms = -1);
    expect_refused(FLEET_JOB_LIST, list.lost_wall_ms = BAD_WALL);
    expect_refused(FLEET_JOB_LIST, list.orphan_index = LIMIT_NUMBER_MAX + 1);
    expect_refused(FLEET_JOB_LIST, load(FLEET_JOB_LIST));
    expect_bounded(FLEET_JOB_LIST, table->fleet.lists.count, LIMIT_AGENTS);
    expect_bounded(FLEET_JOB_LIST, table->fleet.listings.count, LIMIT_LISTED_JOBS);
    expect_bounded(FLEET_JOB_LIST, table->state_bytes, LIMIT_STATE_BYTES);
}

static void unsound_agents_are_refused(void **state)
{
    (void)state;
    expect_refused(FLEET_AGENT, agent.host = TEXT(""));
    expect_refused(FLEET_AGENT, agent.host = LONG_NAME);
    expect_refused(FLEET_AGENT, agent.name = TEXT(""));
    expect_refused(FLEET_AGENT, agent.name = LONG_NAME);
    expect_refused(FLEET_AGENT, agent.version = NOTHING);
    expect_refused(FLEET_AGENT, agent.version = long_slice(LIMIT_AGENT_VERSION_BYTES + 1));
    expect_refused(FLEET_AGENT, agent.forget_after_ms = 999);
    expect_refused(FLEET_AGENT, agent.forget_after_ms = LIMIT_AGENT_FORGET_MS + 1);
    expect_refused(FLEET_AGENT, agent.cannot_start = NOTHING);
    expect_refused(FLEET_AGENT, agent.cannot_start = TEXT("job\n"));
    expect_refused(FLEET_AGENT, agent.cannot_start = TEXT(" why\n"));
    expect_refused(FLEET_AGENT, agent.cannot_start = TEXT("job why"));
    expect_refused(FLEET_AGENT, agent.cannot_start = around_long_name("", " why\n"));
    expect_refused(FLEET_AGENT, agent.cannot_start = around_long_name("job ", "\n"));
    expect_refused(FLEET_AGENT, agent.cannot_start = numbered_lines(LIMIT_CANNOT_START + 1));
    expect_refused(FLEET_AGENT, agent.state = AGENT_DOWN + 1);
    expect_refused(FLEET_AGENT, agent.up_index = LIMIT_NUMBER_MAX + 1);
    expect_refused(FLEET_AGENT, agent.since_wall_ms = BAD_WALL);
    expect_refused(FLEET_AGENT, agent.seen_wall_ms = BAD_WALL);
    expect_refused(FLEET_AGENT, agent.last_down_wall_ms = BAD_WALL);
    expect_refused(FLEET_AGENT, agent.rejected_wall_ms = BAD_WALL);
    expect_refused(FLEET_AGENT, agent.cloned_wall_ms = BAD_WALL);
    expect_refused(FLEET_AGENT, agent.clone_seen_wall_ms = BAD_WALL);
    expect_refused(FLEET_AGENT, agent.rejection = TEXT(""));
    expect_refused(FLEET_AGENT, agent.rejection_kind = REJECTION_FILE);
    expect_refused(FLEET_AGENT, (agent.rejection = TEXT("why"), agent.rejection_kind = REJECTION_CRON_CHANGED + 1));
    expect_refused(FLEET_AGENT, agent.rejection = long_slice(LIMIT_REASON_BYTES + 1));
    expect_refused(FLEET_AGENT, agent.boot_id = TEXT(""));
    expect_refused(FLEET_AGENT, agent.boot_id = LONG_NAME);
    expect_refused(FLEET_AGENT, agent.instance = LIMIT_NUMBER_MAX + 1);
    expect_refused(FLEET_AGENT, agent.jobs_hash++);
    expect_refused(FLEET_AGENT, load(FLEET_AGENT));
    expect_bounded(FLEET_AGENT, table->fleet.agents.count, LIMIT_AGENTS);
    expect_bounded(FLEET_AGENT, table->state_bytes, LIMIT_STATE_BYTES);
    for (size_t n = 1; n <= LIMIT_HOST_AGENTS; n++) {
        agent.name = long_slice(n);
        assert_int_equal(load(FLEET_AGENT), n < LIMIT_HOST_AGENTS);
    }
}

static void a_job_list_needs_an_available_agent_or_the_time_of_its_loss(void **state)
{
    (void)state;
    load_until(FLEET_AGENT);
    assert_int_equal(lock_table_load_end(table), ERROR_CORRUPT);
    for (enum agent_state given = AGENT_UP; given <= AGENT_DOWN; given++) {
        load_until(FLEET_AGENT);
        agent.state = given;
        assert_true(load(FLEET_AGENT));
        assert_int_equal(lock_table_load_end(table), given == AGENT_UP ? ERROR_NONE : ERROR_CORRUPT);
    }
}

/* ---- feature version 6 ---- */

static void open_declared(struct specimen *specimen)
{
    firings_open_with(&specimen->f, MINUTELY);
    specimen_take(specimen);
}

#define EXPECTATIONS(X)                                                                                                \
    X(expectation, image->timetable.info.expected_every_ms = LIMIT_NUMBER_MAX)                                         \
    X(first_request, image->timetable.info.first_request_within_ms = LIMIT_NUMBER_MAX)                                 \
    X(last_request, image->timetable.info.last_request_within_ms = LIMIT_NUMBER_MAX)
EXPECTATIONS(CHANGE_DEFINE)

static void expectations_show_in_the_digest(void **state)
{
    (void)state;
    static const struct change changes[] = {EXPECTATIONS(CHANGE_ROW)};
    expect_sound(open_declared, changes, _Countof(changes));
}

static void unsound_acks_are_refused(void **state)
{
    (void)state;
    expect_refused(FLEET_ACTION, action.at_ms++);
    expect_refused(FLEET_ACTION, action.wall_ms = BAD_WALL);
    expect_refused(FLEET_ACTION, action.kind = ACTION_PAUSE);
    expect_refused(FLEET_ACTION, action.causes = NOTHING);
    expect_refused(FLEET_ACTION, action.causes = long_slice(ACK_CAUSE_BYTES + 1));
    expect_refused(FLEET_ACTION, load(FLEET_ACTION));
    expect_bounded(FLEET_ACTION, table->state_bytes, LIMIT_STATE_BYTES);
}

static void recorded_actions_ascend_and_are_bounded(void **state)
{
    (void)state;
    load_until(FLEET_ACTION);
    action.causes = NOTHING;
    for (action.number = 1; action.number <= LIMIT_SUBJECT_ACTIONS; action.number++) {
        assert_true(load(FLEET_ACTION));
        assert_false(load(FLEET_ACTION));
    }
    assert_false(load(FLEET_ACTION));
    action.subject = TEXT("other");
    action.number = LIMIT_NUMBER_MAX + 1;
    assert_false(load(FLEET_ACTION));
    action.number--;
    assert_true(load(FLEET_ACTION));
}

/* ---- feature version 7 ---- */

static void new_facts_of_an_agent_show_in_the_digest(void **state)
{
    (void)state;
    const struct agent_image facts[] = {{.rejection_kind = REJECTION_UNSTATED},
                                        {.rejection_kind = REJECTION_FILE},
                                        {.clock_error_ms = 5000},
                                        {.boot_id = TEXT("x")},
                                        {.warnings = TEXT("job why\n")}};
    struct digest128 digests[_Countof(facts)];
    for (size_t i = 0; i < _Countof(facts); i++) {
        load_until(FLEET_AGENT);
        agent.rejection = TEXT("why");
        agent.rejection_kind = facts[i].rejection_kind;
        agent.clock_error_ms = facts[i].clock_error_ms;
        agent.boot_id = facts[i].boot_id;
        agent.warnings = facts[i].warnings;
        assert_true(load(FLEET_AGENT));
        assert_int_equal(lock_table_load_end(table), ERROR_NONE);
        digests[i] = lock_table_digest(table);
        assert_int_equal(digest128_equal(&digests[i], &digests[0]), i == 0);
    }
}

static void unsound_nodes_are_refused(void **state)
{
    (void)state;
    expect_refused(FLEET_NODE, node.name = TEXT(""));
    expect_refused(FLEET_NODE, node.name = LONG_NAME);
    expect_refused(FLEET_NODE, node.boot_id = TEXT(""));
    expect_refused(FLEET_NODE, node.boot_id = LONG_NAME);
    expect_refused(FLEET_NODE, node.host = TEXT("unknown"));
    expect_refused(FLEET_NODE, load(FLEET_NODE));
    expect_bounded(FLEET_NODE, table->fleet.nodes.n, LIMIT_MEMBERS);
}

static void removals_and_planned_pauses_are_bounded(void **state)
{
    (void)state;
    expect_refused(FLEET_REMOVAL, removal.wall_ms = BAD_WALL);
    expect_bounded(FLEET_REMOVAL, table->fleet.removals.count, LIMIT_REMOVALS);
    expect_bounded(FLEET_PLANNED_PAUSE, table->state_bytes, LIMIT_STATE_BYTES);
}

/* ---- feature version 8 ---- */

static void the_wall_clock_end_of_a_drain_needs_a_ttl(void **state)
{
    (void)state;
    load_until(FLEET_DRAIN);
    drain.end_wall_ms = 5;
    assert_true(load(FLEET_DRAIN));
    expect_refused(FLEET_DRAIN, (drain.ttl_ms = 0, drain.deadline_ms = SCHEDULE_NEVER_MS, drain.end_wall_ms = 5));
    drain.end_wall_ms = WALL_END_NONE;
    assert_true(load(FLEET_DRAIN));
}

static void rejection_prefixes_show_in_the_digest(void **state)
{
    (void)state;
    const struct slice prefixes[] = {NOTHING, TEXT("db.*"), TEXT("db.*web.*")};
    struct digest128 digests[_Countof(prefixes)];
    for (size_t i = 0; i < _Countof(prefixes); i++) {
        load_until(FLEET_AGENT);
        agent.rejection = TEXT("why");
        agent.rejection_prefixes = prefixes[i];
        assert_true(load(FLEET_AGENT));
        assert_int_equal(lock_table_load_end(table), ERROR_NONE);
        digests[i] = lock_table_digest(table);
        for (size_t j = 0; j < i; j++) {
            assert_false(digest128_equal(&digests[i], &digests[j]));
        }
    }
}

/* Whether an agent loads whose rejection has `n` prefixes of `len` bytes each. */
static bool loads_with_prefixes(size_t n, size_t len)
{
    static uint8_t text[(LIMIT_TOKEN_PREFIXES + 1) * (LIMIT_NAME_BYTES + 2)];
    for (size_t i = 0; i < n * (len + 1); i++) {
        text[i] = i % (len + 1) == len ? '*' : 'x';
    }
    load_until(FLEET_AGENT);
    agent.rejection = TEXT("why");
    agent.rejection_prefixes = (struct slice){.base = text, .len = n * (len + 1)};
    return load(FLEET_AGENT);
}

static void rejection_prefixes_are_bounded(void **state)
{
    (void)state;
    assert_true(loads_with_prefixes(1, 1));
    assert_true(loads_with_prefixes(LIMIT_TOKEN_PREFIXES, LIMIT_NAME_BYTES));
    assert_false(loads_with_prefixes(0, 1));
    assert_false(loads_with_prefixes(LIMIT_TOKEN_PREFIXES + 1, 1));
    assert_false(loads_with_prefixes(1, 0));
    assert_false(loads_with_prefixes(1, LIMIT_NAME_BYTES + 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(unsound_schedules_are_refused),
        cmocka_unit_test(unsound_drains_are_refused),
        cmocka_unit_test(unsound_job_lists_are_refused),
        cmocka_unit_test(unsound_agents_are_refused),
        cmocka_unit_test(a_job_list_needs_an_available_agent_or_the_time_of_its_loss),
        cmocka_unit_test(expectations_show_in_the_digest),
        cmocka_unit_test(unsound_acks_are_refused),
        cmocka_unit_test(recorded_actions_ascend_and_are_bounded),
        cmocka_unit_test(new_facts_of_an_agent_show_in_the_digest),
        cmocka_unit_test(unsound_nodes_are_refused),
        cmocka_unit_test(removals_and_planned_pauses_are_bounded),
        cmocka_unit_test(the_wall_clock_end_of_a_drain_needs_a_ttl),
        cmocka_unit_test(rejection_prefixes_show_in_the_digest),
        cmocka_unit_test(rejection_prefixes_are_bounded),
    };
    int n_failed = cmocka_run_group_tests(tests, nullptr, nullptr);
    lock_table_close(table);
    return n_failed;
}
